//! `tom web`: serves the demo page on loopback. The node in the page joins through this machine's.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, ensure};
use bytes::Bytes;
use clap::Args;
use futures_util::StreamExt;
use http_body_util::Full;
use hyper::body::{Body, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use serde_json::json;
use tokio::net::TcpListener;
use tom::api::request;

use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::system::ending;
use crate::shared::system::listener::connections;
use crate::shared::{Common, DONE, Join, WrongInput};

const MAX_CONNECTIONS: usize = 64;
/// A connection without a request gives up its place after this time.
const IDLE: Duration = Duration::from_secs(10);
const TYPES: [(&str, &str); 7] = [
    ("html", "text/html; charset=utf-8"),
    ("js", "text/javascript"),
    ("css", "text/css"),
    ("wasm", "application/wasm"),
    ("svg", "image/svg+xml"),
    ("png", "image/png"),
    ("json", "application/json"),
];

#[derive(Debug, Args)]
pub(crate) struct WebArgs {
    /// The folder of the page, which `examples/web/run` builds in a checkout
    #[arg(long, value_name = "DIR", default_value = "examples/web/dist")]
    page: PathBuf,
    /// The port on 127.0.0.1, or 0 for any. A browser keeps an identity for each port
    #[arg(long, value_name = "PORT", default_value_t = 8_066)]
    port: u16,
    /// Open the link in the default browser
    #[arg(long)]
    open: bool,
    #[command(flatten)]
    join: Join,
}

pub(crate) async fn run(common: &Common, args: WebArgs) -> anyhow::Result<u8> {
    let page = &args.page;
    ensure!(
        page.join("index.html").is_file(),
        WrongInput(format!(
            "{} has no index.html; build the page with examples/web/run in a checkout, or name its folder with --page",
            page.display()
        ))
    );
    let at = SocketAddr::from(([127, 0, 0, 1], args.port));
    let listener = TcpListener::bind(at).await;
    let listener =
        listener.with_context(|| format!("cannot listen on {at}; choose another --port"))?;
    let ended = ending::requested(false);
    let host = Host::alone(common, &args.join).await?;
    if host.status().await?.driver.proxy.is_some() {
        host.end().await;
        let why = "this node uses a proxy, but a tab would dial without it and reveal your address";
        return Err(WrongInput(why.into()).into());
    }
    let made = host.talk().await?.call(request::Invite::new()).await?;
    let url = format!("http://{}/#{}", listener.local_addr()?, made.invite);
    say::never_wait();
    if common.json {
        say::line(json!({ "url": url }));
    } else {
        say::aside("open this link. A private window, or another browser, is a second person");
        say::line(&url);
    }
    if args.open {
        open(&url);
    }
    let serving = serve(listener, async |request| {
        answer(page, request.uri().path()).await
    });
    tokio::select! {
        () = serving => {}
        () = ended => {}
    }
    host.end().await;
    Ok(DONE)
}

/// Answers the HTTP requests to this listener, and never ends.
pub(crate) async fn serve<B>(
    listener: TcpListener,
    answer: impl AsyncFn(Request<Incoming>) -> Response<B>,
) where
    B: Body<Error = Infallible> + 'static,
{
    let answer = &answer;
    let service = service_fn(|request| async move { Ok::<_, Infallible>(answer(request).await) });
    let serving = connections(listener).for_each_concurrent(MAX_CONNECTIONS, |socket| async move {
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new()).header_read_timeout(IDLE);
        let _the_client_has_gone = http.serve_connection(TokioIo::new(socket), service).await;
    });
    serving.await;
}

fn open(url: &str) {
    let program = match std::env::consts::OS {
        "macos" => "open",
        "windows" => "explorer",
        _ => "xdg-open",
    };
    if let Err(error) = crate::shared::system::process::without_secrets(program)
        .arg(url)
        .spawn()
    {
        say::aside(format_args!(
            "tom: cannot run {program}: {error}; open the link yourself"
        ));
    }
}

/// Every local user can reach the port, so it gives only files of a page's types from that one folder.
async fn answer(folder: &Path, path: &str) -> Response<Full<Bytes>> {
    let name = if path == "/" {
        "index.html"
    } else {
        path.trim_start_matches('/')
    };
    let known = name.split_once('.').and_then(|(stem, ending)| {
        let is_plain = stem.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        TYPES.iter().find(|(known, _)| is_plain && *known == ending)
    });
    let mut response = Response::default();
    *response.status_mut() = StatusCode::NOT_FOUND;
    if let Some((_, kind)) = known
        && let Ok(bytes) = tokio::fs::read(folder.join(name)).await
    {
        response = Response::new(bytes.into());
        let kind = hyper::header::HeaderValue::from_static(kind);
        response
            .headers_mut()
            .insert(hyper::header::CONTENT_TYPE, kind);
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_files_of_an_installable_page_are_served_and_no_others() {
        let folder = std::env::temp_dir().join(format!("tom-page-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        for (name, expected) in [
            ("manifest.json", Some("application/json")),
            ("icon-192.png", Some("image/png")),
            ("icon-unread.svg", Some("image/svg+xml")),
            ("sw.js", Some("text/javascript")),
            ("notes.txt", None),
            (".hidden.json.json", None),
        ] {
            std::fs::write(folder.join(name), "").unwrap();
            let response = answer(&folder, &format!("/{name}")).await;
            let kind = response.headers().get(hyper::header::CONTENT_TYPE);
            assert_eq!(kind.map(|kind| kind.to_str().unwrap()), expected, "{name}");
        }
        std::fs::remove_dir_all(folder).unwrap();
    }
}
