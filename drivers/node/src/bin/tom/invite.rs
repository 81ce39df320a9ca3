//! `tom invite`

use std::io::IsTerminal;
use std::net::SocketAddr;

use anyhow::anyhow;
use clap::Args;
use qrcode::render::unicode::Dense1x2;
use qrcode::types::QrError;
use qrcode::{EcLevel, QrCode};
use serde_json::{Value, json};
use terminal_size::{Height, Width};
use tom::api::request;
use tom::{Invite, Peer};

use super::control::Conversation;
use super::{Common, DONE, WrongInput, say};

/// The margin that a camera needs, in modules of the code.
const QUIET: usize = 4;
const COLOURS: &str = "\x1b[38;5;16;48;5;231m";

#[derive(Debug, Args)]
pub(crate) struct InviteArgs {
    /// Where others reach this node, instead of the addresses it knows: a name, or the outer
    /// address of a forwarded port; may be given several times
    #[arg(long, value_name = "HOST:PORT")]
    at: Vec<String>,
    /// What you call yourself; by default the node's --name
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Print the QR code even if this is not a terminal
    #[arg(long)]
    qr: bool,
}

pub(crate) async fn run(common: &Common, args: InviteArgs) -> anyhow::Result<u8> {
    let status = Conversation::running(common)
        .await?
        .call(request::Status::new())
        .await?;
    let at = |path| status.pointer(path).and_then(Value::as_str);
    let known = || {
        let list = status.pointer("/candidates").and_then(Value::as_array);
        places(list.into_iter().flatten().filter_map(Value::as_str))
    };
    let places = if args.at.is_empty() { known() } else { args.at };
    if places.is_empty() {
        return Err(anyhow!(
            "this node tells nobody where it is; say it with --at HOST:PORT"
        ));
    }
    let address = at("/address").unwrap_or_default();
    let peer = Peer::parse(&format!("{address}@{}", places.join(",")))
        .map_err(|error| WrongInput(error.to_string()))?;
    let invite = Invite::new(peer, args.name.as_deref().or(at("/name")));
    if args.name.is_some() && invite.name.is_none() {
        let what = "the name must have 1 to 64 bytes and no control characters";
        return Err(WrongInput(what.into()).into());
    }
    if common.json {
        say::line(json!({
            "invite": invite.to_string(),
            "address": address,
            "places": places,
            "name": invite.name,
        }));
        return Ok(DONE);
    }
    if places.iter().all(|place| is_near(place)) {
        eprintln!(
            "tom: these addresses work in this network alone; for others give --at with an outer one"
        );
    }
    let stdout = std::io::stdout();
    if !args.qr && !stdout.is_terminal() {
        say::line(&invite);
        return Ok(DONE);
    }
    eprintln!("join with `tom node --join LINK`");
    say::line(&invite);
    let code = code(&invite)
        .map_err(|_| anyhow!("the invite is too long for a QR code; give fewer --at"))?;
    let window = terminal_size::terminal_size_of(&stdout);
    match window.and_then(|(Width(columns), Height(rows))| too_large(&code, columns, rows)) {
        // Last, so that nothing pushes it out of the window.
        None => say::line(picture(&code)),
        Some(why) => eprintln!("tom: {why}"),
    }
    Ok(DONE)
}

/// The QR code of an invite. Capital letters take less room in it, and an address may have them.
fn code(invite: &Invite) -> Result<QrCode, QrError> {
    let address = invite.peer.address.to_string();
    let link = invite.to_string();
    let link = link.replacen(&address, &address.to_uppercase(), 1);
    QrCode::with_error_correction_level(link, EcLevel::L)
}

/// What to do if the code, and the line for the next command, do not fit a window.
fn too_large(code: &QrCode, columns: u16, rows: u16) -> Option<String> {
    let side = code.width() + 2 * QUIET;
    let lines = side.div_ceil(2) + 1;
    if side <= columns.into() && lines <= rows.into() {
        return None;
    }
    Some(format!(
        "the QR code does not fit this window of {columns} columns and {rows} lines: it takes {side} and {lines}. \
         Make the window larger or its letters smaller and try again; with one address alone, as in `--at \
         HOST:PORT`, the code is smaller"
    ))
}

/// The addresses to share. Loopback addresses are used only if there are no others.
fn places<'a>(known: impl Iterator<Item = &'a str>) -> Vec<String> {
    let addrs: Vec<SocketAddr> = known.filter_map(|addr| addr.parse().ok()).collect();
    let away = addrs.iter().any(|addr| !addr.ip().is_loopback());
    addrs
        .iter()
        .filter(|addr| !away || !addr.ip().is_loopback())
        .map(ToString::to_string)
        .collect()
}

/// Whether a candidate is reachable only from this machine or its local network.
fn is_near(place: &str) -> bool {
    match place.parse::<SocketAddr>() {
        Ok(SocketAddr::V4(v4)) => {
            let ip = v4.ip();
            ip.is_private() || ip.is_loopback() || ip.is_link_local()
        }
        Ok(SocketAddr::V6(v6)) => {
            let ip = v6.ip();
            ip.is_loopback() || ip.is_unique_local() || ip.is_unicast_link_local()
        }
        Err(_) => false,
    }
}

/// Draws two rows of the code per line. The colours are always black on white, since cameras do not read an inverted
/// code.
fn picture(code: &QrCode) -> String {
    let picture = code.render::<Dense1x2>().build();
    let lines = picture.lines();
    let lines: Vec<String> = lines
        .map(|line| format!("{COLOURS}{line}\x1b[0m"))
        .collect();
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loopback_is_told_only_when_there_is_nothing_else() {
        let known = |list: &[&str]| places(list.iter().copied());
        assert_eq!(known(&["127.0.0.1:7", "10.0.0.7:7"]), ["10.0.0.7:7"]);
        assert_eq!(known(&["127.0.0.1:7"]), ["127.0.0.1:7"]);
        assert!(known(&[]).is_empty());
    }

    fn invite(places: &str) -> Invite {
        let address = tom::Identity::from_seed([1; 32]).address();
        let peer = format!("{address}@{places}").parse().unwrap();
        Invite::new(peer, Some("Zoë"))
    }

    #[test]
    fn a_camera_reads_the_picture() {
        let invite = invite("192.0.2.7:4433,[2001:db8::1]:4433");
        let picture = picture(&code(&invite).unwrap());
        let mut rows: Vec<Vec<bool>> = Vec::new();
        for line in picture.lines() {
            let cells = line.strip_prefix(COLOURS).unwrap();
            let cells: Vec<char> = cells.strip_suffix("\x1b[0m").unwrap().chars().collect();
            rows.push(cells.iter().map(|c| "█▀".contains(*c)).collect());
            rows.push(cells.iter().map(|c| "█▄".contains(*c)).collect());
        }
        const SCALE: usize = 4;
        let (width, height) = (SCALE * rows[0].len(), SCALE * rows.len());
        let shade = |x: usize, y: usize| {
            if rows[y / SCALE][x / SCALE] {
                0
            } else {
                255_u8
            }
        };
        let mut seen = rqrr::PreparedImage::prepare_from_greyscale(width, height, shade);
        let (_, link) = seen.detect_grids()[0].decode().unwrap();
        assert_eq!(link.parse(), Ok(invite));
    }

    #[test]
    fn a_code_fits_an_ordinary_window_or_says_what_to_do() {
        let one = code(&invite("192.168.178.20:43210")).unwrap();
        assert_eq!(too_large(&one, 80, 24), None);
        for (columns, rows) in [(80, 20), (40, 24)] {
            let why = too_large(&one, columns, rows).unwrap();
            assert!(why.contains("larger") && why.contains("--at"), "{why}");
        }
    }
}
