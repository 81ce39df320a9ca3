//! The client's side of SOCKS5 (RFC 1928), with a name and a password (RFC 1929).

use std::io;
use std::net::{IpAddr, SocketAddr};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const VERSION: u8 = 5;
const NO_AUTHENTICATION: u8 = 0;
const PASSWORD: u8 = 2;
const PASSWORD_VERSION: u8 = 1;
const CONNECT: u8 = 1;
const IPV4: u8 = 1;
const NAME: u8 = 3;
const IPV6: u8 = 4;
const SUCCEEDED: u8 = 0;

fn not_socks() -> io::Error {
    io::Error::other("it does not speak SOCKS5")
}

fn counted(text: &str) -> io::Result<Vec<u8>> {
    let len = u8::try_from(text.len()).map_err(|_| io::Error::other("the name is too long"))?;
    Ok([&[len], text.as_bytes()].concat())
}

/// `token` serves as both name and password. Returns false if the proxy has asked for it, and then refused it.
pub(super) async fn greet(tcp: &mut TcpStream, token: Option<&str>) -> io::Result<bool> {
    let greeting: &[u8] = match token {
        Some(_) => &[VERSION, 2, NO_AUTHENTICATION, PASSWORD],
        None => &[VERSION, 1, NO_AUTHENTICATION],
    };
    tcp.write_all(greeting).await?;
    match (tcp.read_u16().await?.to_be_bytes(), token) {
        ([VERSION, NO_AUTHENTICATION], _) => Ok(true),
        ([VERSION, PASSWORD], Some(token)) => {
            let token = counted(token)?;
            tcp.write_all(&[&[PASSWORD_VERSION], &token[..], &token].concat())
                .await?;
            let [_version, status] = tcp.read_u16().await?.to_be_bytes();
            Ok(status == SUCCEEDED)
        }
        ([VERSION, _], _) => Err(io::Error::other("it needs a name and a password")),
        _ => Err(not_socks()),
    }
}

/// Asks for a connection. With a `host`, only the port of `to` counts.
pub(super) async fn connect(
    tcp: &mut TcpStream,
    host: Option<&str>,
    to: SocketAddr,
) -> io::Result<()> {
    let (kind, address) = match (host, to.ip()) {
        (Some(host), _) => (NAME, counted(host)?),
        (None, IpAddr::V4(ip)) => (IPV4, ip.octets().into()),
        (None, IpAddr::V6(ip)) => (IPV6, ip.octets().into()),
    };
    let request = [
        &[VERSION, CONNECT, 0, kind],
        &address[..],
        &to.port().to_be_bytes(),
    ];
    tcp.write_all(&request.concat()).await?;
    // Some proxies answer a refusal in this way.
    let hung_up = |_| io::Error::other("it has hung up without an answer");
    let bound_len = match tcp.read_u32().await.map_err(hung_up)?.to_be_bytes() {
        [VERSION, SUCCEEDED, _, IPV4] => 4,
        [VERSION, SUCCEEDED, _, IPV6] => 16,
        [VERSION, SUCCEEDED, _, NAME] => usize::from(tcp.read_u8().await?),
        [VERSION, reply @ 1..=u8::MAX, ..] => {
            let why = format!("{} (SOCKS reply {reply:#04x})", meaning(reply));
            return Err(io::Error::new(io::ErrorKind::ConnectionRefused, why));
        }
        _ => return Err(not_socks()),
    };
    tcp.read_exact(&mut vec![0; bound_len + size_of::<u16>()])
        .await?;
    Ok(())
}

/// The codes from 0xF0 on are those of Tor's `ExtendedErrors`.
const fn meaning(reply: u8) -> &'static str {
    match reply {
        2 => "its rules forbid that connection",
        3 => "it cannot reach that network",
        4 => "it cannot find or reach that host",
        5 => "the port is closed; the other node has to accept TCP, as `tom node --tcp` does",
        6 | 0xF7 => "it has given up waiting",
        7 | 8 => "it does not take such requests or addresses",
        0xF0 | 0xF1 => "the onion service is not published",
        0xF2 | 0xF3 => "the onion service does not answer",
        0xF4 | 0xF5 => "the onion service needs a client's key",
        0xF6 => "the onion address is invalid",
        _ => "it has failed, and gives no reason",
    }
}
