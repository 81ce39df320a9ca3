//! `tom provision`: writes the page that makes one firmware image serve a fleet. Spec: devices, "The page".

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::{ArgGroup, Args};
use serde_json::json;
use tom_device::{Channel, Host, Page, Recovery, SecondGateway};
use tom_host::duration;

use crate::shared::options::headings;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::radio::options::ChannelArgs;
use crate::shared::{Common, DONE, WrongInput, unlock};

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("links").args(["udp", "radio"]).required(true).multiple(true)))]
pub(crate) struct ProvisionArgs {
    /// The file to write, for your flashing tool
    file: PathBuf,
    /// The gateway: its address, as `tom id` prints it there, or a name from `tom names`
    #[arg(long, value_name = "WHO")]
    gateway: String,
    /// The owner, who gets the readings, and alone may send commands and new pages [default: the gateway]
    #[arg(long, value_name = "WHO")]
    to: Option<String>,
    /// A key that can give the device another owner; keep it offline. Repeat it on every page. `none` removes it, on a page that it sends itself
    #[arg(long, value_name = "WHO")]
    recovery: Option<String>,
    /// The time between two readings
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = interval_s)]
    every: u32,
    /// Sensors reach the gateway there. Their firmware has to resolve a name or an IPv6 address
    #[arg(long, value_name = "HOST:PORT", value_parser = reachable)]
    udp: Option<Place>,
    /// The gateway to which a device turns when the first one fails
    #[arg(long, value_name = "WHO")]
    second_gateway: Option<String>,
    /// Where sensors reach that one
    #[arg(long, value_name = "HOST:PORT", value_parser = reachable, requires_all = ["udp", "second_gateway"])]
    second_udp: Option<Place>,
    /// Sensors reach the gateway over LoRa. Give the same options as to its `tom node --radio`
    #[arg(long, help_heading = headings::RADIO)]
    radio: bool,
    #[command(flatten)]
    channel: ChannelArgs,
}

/// With a host, only the address's port counts.
#[derive(Clone, Copy, Debug)]
struct Place {
    address: SocketAddrV4,
    host: Option<Host>,
}

fn interval_s(text: &str) -> Result<u32, &'static str> {
    duration::whole_seconds(duration::or_seconds(text)?, 86_400)
        .ok_or("that time is whole seconds, from 1s to 1d")
}

fn reachable(text: &str) -> Result<Place, &'static str> {
    const FORM: &str = "write an address that sensors can dial, such as 192.168.1.1:4433 or gateway.example.org:4433";
    let (name, port) = match text.parse::<SocketAddr>() {
        Ok(address) if address.port() == 0 || address.ip().is_unspecified() => return Err(FORM),
        Ok(SocketAddr::V4(address)) => {
            return Ok(Place {
                address,
                host: None,
            });
        }
        Ok(address) => (address.ip().to_string(), address.port()),
        Err(_) => {
            let (name, port) = text.split_once(':').ok_or(FORM)?;
            let port = port.parse().ok().filter(|port| *port != 0);
            // Digits alone are a mistyped address.
            let is_name = name.contains(|it: char| it.is_ascii_alphabetic());
            (name.to_owned(), port.filter(|_| is_name).ok_or(FORM)?)
        }
    };
    let host =
        Host::new(&name).ok_or("a host name has at most 43 letters, digits, dots and hyphens")?;
    Ok(Place {
        address: SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, port),
        host: Some(host),
    })
}

fn second_gateway(common: &Common, args: &ProvisionArgs) -> anyhow::Result<Option<SecondGateway>> {
    let Some(who) = &args.second_gateway else {
        return Ok(None);
    };
    if args.udp.is_some() && args.second_udp.is_none() {
        return Err(WrongInput(
            "say with --second-udp where sensors reach the second gateway".into(),
        )
        .into());
    }
    let mut second = SecondGateway::new(who::entitled(common, who, "the second gateway")?.address);
    second.address = args.second_udp.map(|place| place.address);
    second.host = args.second_udp.and_then(|place| place.host);
    Ok(Some(second))
}

fn recovery(common: &Common, who: &str, page: &Page) -> anyhow::Result<Recovery> {
    let unix_ms = tom_host::clock::unix_ms();
    if who == "none" {
        return Ok(Recovery::new(None, unix_ms));
    }
    let key = who::entitled(common, who, "the recovery key")?.address;
    let second = page.second.map(|second| second.key);
    if key == page.recipient || key == page.gateway || Some(key) == second {
        let text = "the recovery key has to stay offline, so it can be neither the owner nor a gateway; \
                    make one with `tom --data FOLDER id`";
        return Err(WrongInput(text.into()).into());
    }
    let text = "only firmware of release 0.7 or later that takes new pages obeys a recovery key; \
                earlier firmware refuses this page, and does not start with it";
    say::note(json!({ "recovery": key.to_string() }), text);
    Ok(Recovery::new(Some(&key), unix_ms))
}

pub(crate) fn run(common: &Common, args: &ProvisionArgs) -> anyhow::Result<u8> {
    let gateway = who::entitled(common, &args.gateway, "the gateway")?.address;
    let recipient = match &args.to {
        Some(to) => who::entitled(common, to, "the recipient")?.address,
        None => gateway,
    };
    let mut page = Page::new(recipient, gateway);
    page.interval = args.every;
    page.address = args.udp.map(|place| place.address);
    page.host = args.udp.and_then(|place| place.host);
    page.second = second_gateway(common, args)?;
    if let Some(who) = &args.recovery {
        page.recovery = Some(recovery(common, who, &page)?);
    }
    if args.radio {
        args.channel.check()?;
        if let Some(text) = args.channel.assumption() {
            say::note(json!({}), &text);
        }
        let settings = args.channel.settings();
        page.channel = Channel::new(settings.frequency, settings.power, &settings.mesh());
    }
    let file = args.file.display();
    if holds_something_else(&args.file) {
        return Err(WrongInput(format!("{file} exists, and is no page; name another file")).into());
    }
    let mut room = [0; Page::LONG_LEN];
    let bytes = page.write(&mut room);
    std::fs::write(&args.file, bytes).with_context(|| format!("cannot write {file}"))?;
    if unlock::address_in_folder(common) != Some(recipient) {
        let text = format!(
            "the owner is not this node, so only {recipient} can command or move a device with this page; \
             --to names the owner"
        );
        say::note(json!({ "other_owner": recipient.to_string() }), &text);
    }
    let owner = recipient.to_string();
    let text = format!(
        "wrote {} bytes to {file}; the owner is {owner}",
        bytes.len()
    );
    let json = json!({ "file": file.to_string(), "bytes": bytes.len(), "owner": owner });
    common.report(json, text);
    Ok(DONE)
}

/// Somebody may name the firmware's image, in the belief that the page is added to it.
fn holds_something_else(path: &Path) -> bool {
    let len = path.metadata().map_or(0, |metadata| metadata.len());
    let has_page_len = [Page::LEN, Page::LONG_LEN]
        .map(|it| it as u64)
        .contains(&len);
    let is_page = || std::fs::read(path).is_ok_and(|bytes| Page::read(&bytes).is_some());
    len > 0 && !(has_page_len && is_page())
}
