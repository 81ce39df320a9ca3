//! `tom invite`: prints an invite to the running node, and its QR code.

use std::io::IsTerminal;

use anyhow::anyhow;
use clap::Args;
use qrcode::render::unicode::Dense1x2;
use qrcode::types::QrError;
use qrcode::{EcLevel, QrCode};
use terminal_size::{Height, Width};
use tom::Invite;
use tom::api::request;

use crate::shared::control::Connection;
use crate::shared::output::say;
use crate::shared::people::invitees::Invitees;
use crate::shared::{Common, DONE, meet};

/// The margin that a camera needs, in modules of the code.
const QUIET: usize = 4;
/// Black on white, from the 256 colours, which no theme changes.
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
    /// Turn --meet on in the running node and for later starts, so that the invite works from behind a NAT
    #[arg(long, conflicts_with = "at", hide = tom::flavour::ROUTER)]
    meet: bool,
    /// Print the QR code even if this is not a terminal
    #[arg(long)]
    qr: bool,
    /// Print a link that opens the invite in the web page at this URL, for a phone's camera
    #[arg(long, value_name = "URL", value_parser = page_url)]
    page: Option<String>,
}

fn page_url(text: &str) -> Result<String, &'static str> {
    if text.contains(|c: char| c == '#' || c.is_whitespace() || c.is_control()) {
        return Err("a page's address has no `#` and no spaces");
    }
    // The build for routers has no room for this library.
    #[cfg(feature = "cli")]
    if !url::Url::parse(text).is_ok_and(|url| ["http", "https"].contains(&url.scheme())) {
        return Err("give the page's whole address, such as https://example.org/chat/");
    }
    Ok(text.into())
}

pub(crate) async fn run(common: &Common, args: InviteArgs) -> anyhow::Result<u8> {
    let mut node = Connection::running(common).await?;
    if args.meet {
        meet::turn_on(common, &mut node).await?;
    }
    // A page cannot use the DHT, and --at says where the node is reached.
    let may_meet = args.at.is_empty() && args.page.is_none();
    let request = request::Invite::new().at(args.at).name(args.name);
    let mut made = node.call_with_json(request.clone()).await?;
    let mut invite: Invite = made.invite.parse()?;
    if may_meet
        && invite.peer.ticket().is_none()
        && meet::is_needed_for(&invite)
        && meet::ask(common)?
    {
        meet::turn_on(common, &mut node).await?;
        made = node.call_with_json(request).await?;
        invite = made.invite.parse()?;
    }
    Invitees::expect(&common.dir()?);
    let page = args.page.as_deref();
    let link = link(&invite, page);
    if common.json {
        if page.is_some() {
            made.json["url"] = link.into();
        }
        say::line(made);
        return Ok(DONE);
    }
    for warning in &made.warnings {
        say::aside(format_args!("tom: {warning}"));
    }
    let stdout = std::io::stdout();
    if !args.qr && !stdout.is_terminal() {
        say::line(&link);
        return Ok(DONE);
    }
    if let Some(id) = &made.id {
        say::aside(format_args!(
            "`tom invites --cancel {id}` ends this invite's use of the DHT"
        ));
    }
    say::aside(match page {
        Some(_) => "open this link, or point a phone's camera at the code",
        None => {
            "join with `tom node --join LINK`, or beside a running node with `tom name NAME LINK`"
        }
    });
    say::line(&link);
    let code = code(&invite, page)
        .map_err(|_| anyhow!("the invite is too long for a QR code; give fewer --at"))?;
    let window = terminal_size::terminal_size_of(&stdout);
    match window.and_then(|(Width(columns), Height(rows))| too_large(&code, columns, rows)) {
        // Last, so that nothing pushes it out of the window.
        None => say::line(picture(&code)),
        Some(why) => say::aside(format_args!("tom: {why}")),
    }
    Ok(DONE)
}

/// The invite, behind the address of a page if there is one. A browser sends no server what follows the `#`.
fn link(invite: &Invite, page: Option<&str>) -> String {
    match page {
        Some(page) => format!("{page}#{invite}"),
        None => invite.to_string(),
    }
}

/// The QR code of an invite. Capital letters take less room in it, and an address may have them.
fn code(invite: &Invite, page: Option<&str>) -> Result<QrCode, QrError> {
    let mut link = link(invite, page);
    // A page may compare the link's text with what it has stored.
    if page.is_none() {
        let address = invite.peer.address.to_string();
        link = link.replacen(&address, &address.to_uppercase(), 1);
    }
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

/// Draws two rows of the code per line. The colours are always black on white, since cameras do not read an inverted
/// code.
pub(crate) fn picture(code: &QrCode) -> String {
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

    fn invite(places: &str) -> Invite {
        let address = tom::Identity::from_seed([1; 32]).address();
        let peer = format!("{address}@{places}").parse().unwrap();
        Invite::new(peer, Some("Zoë"))
    }

    /// What a camera reads in the picture of a code.
    fn scan(code: &QrCode) -> String {
        let picture = picture(code);
        let mut rows: Vec<Vec<bool>> = Vec::new();
        for line in picture.lines() {
            let cells = line.strip_prefix(COLOURS).unwrap();
            let cells: Vec<char> = cells.strip_suffix("\x1b[0m").unwrap().chars().collect();
            rows.push(cells.iter().map(|c| "█▀".contains(*c)).collect());
            rows.push(cells.iter().map(|c| "█▄".contains(*c)).collect());
        }
        const SCALE: usize = 4;
        let width = SCALE * rows[0].len();
        let height = SCALE * rows.len();
        let shade = |x: usize, y: usize| {
            if rows[y / SCALE][x / SCALE] {
                0
            } else {
                255_u8
            }
        };
        let mut seen = rqrr::PreparedImage::prepare_from_greyscale(width, height, shade);
        let (_, link) = seen.detect_grids()[0].decode().unwrap();
        link
    }

    #[test]
    fn a_camera_reads_the_picture() {
        let invite = invite("192.0.2.7:4433,[2001:db8::1]:4433");
        assert_eq!(scan(&code(&invite, None).unwrap()).parse(), Ok(invite));
    }

    #[test]
    fn a_camera_reads_the_link_to_a_page() {
        let invite = invite("192.0.2.7:4433,[2001:db8::1]:4433");
        let code = code(&invite, Some("https://example.org/Chat/")).unwrap();
        assert_eq!(scan(&code), format!("https://example.org/Chat/#{invite}"));
    }

    #[test]
    fn a_code_fits_an_ordinary_window_or_says_what_to_do() {
        let one = code(&invite("192.168.178.20:43210"), None).unwrap();
        assert_eq!(too_large(&one, 80, 24), None);
        for (columns, rows) in [(80, 20), (40, 24)] {
            let why = too_large(&one, columns, rows).unwrap();
            assert!(why.contains("larger") && why.contains("--at"), "{why}");
        }
    }
}
