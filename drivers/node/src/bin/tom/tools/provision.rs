//! `tom provision`: writes the page that makes one firmware image serve a fleet. Spec: sleep, "The page".

use std::io::Read;
use std::net::SocketAddrV4;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::{ArgGroup, Args, value_parser};
use serde_json::json;
use tom_device::{Channel, Page};

use crate::shared::options::headings;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::radio::options::ChannelArgs;
use crate::shared::{Common, DONE, WrongInput};

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("links").args(["udp", "radio"]).required(true).multiple(true)))]
pub(crate) struct ProvisionArgs {
    /// The file to write, for your flashing tool
    file: PathBuf,
    /// The gateway: its address, as `tom id` prints it there, or a name from `tom names`
    #[arg(long, value_name = "WHO")]
    gateway: String,
    /// Who gets the readings, and may send commands [default: the gateway]
    #[arg(long, value_name = "WHO")]
    to: Option<String>,
    /// The time between two readings
    #[arg(long, value_name = "SECONDS", default_value_t = 3_600, value_parser = value_parser!(u32).range(1..=86_400))]
    every: u32,
    /// Sensors reach the gateway at this IPv4 address
    #[arg(long, value_name = "IP:PORT", value_parser = reachable)]
    udp: Option<SocketAddrV4>,
    /// Sensors reach the gateway over LoRa. Give the same options as to its `tom node --radio`
    #[arg(long, help_heading = headings::RADIO)]
    radio: bool,
    #[command(flatten)]
    channel: ChannelArgs,
}

fn reachable(text: &str) -> Result<SocketAddrV4, &'static str> {
    let address = text.parse::<SocketAddrV4>().ok();
    let address = address.filter(|address| address.port() != 0 && !address.ip().is_unspecified());
    address.ok_or("write an address that sensors can dial, such as 192.168.1.1:4433")
}

pub(crate) fn run(common: &Common, args: &ProvisionArgs) -> anyhow::Result<u8> {
    let gateway = who::entitled(common, &args.gateway, "the gateway")?.address;
    let recipient = match &args.to {
        Some(to) => who::entitled(common, to, "the recipient")?.address,
        None => gateway,
    };
    let mut page = Page::new(recipient, gateway);
    page.interval = args.every;
    page.address = args.udp;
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
    std::fs::write(&args.file, page.to_bytes()).with_context(|| format!("cannot write {file}"))?;
    let json = json!({ "file": file.to_string(), "bytes": Page::LEN });
    let text = format!("wrote {} bytes to {file}", Page::LEN);
    common.report(json, text);
    Ok(DONE)
}

/// Somebody may name the firmware's image, in the belief that the page is added to it.
fn holds_something_else(path: &Path) -> bool {
    let len = path.metadata().map_or(0, |metadata| metadata.len());
    let mut bytes = [0; Page::LEN];
    let mut read = || std::fs::File::open(path)?.read_exact(&mut bytes);
    len > 0 && (len != Page::LEN as u64 || read().is_err() || Page::parse(&bytes).is_none())
}
