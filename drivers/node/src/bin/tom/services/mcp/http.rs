//! The node's MCP server over streamable HTTP. Every local user and web page can reach loopback, so it takes a secret.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::{Context, ensure};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::header::AUTHORIZATION;
use hyper::{Request, Response, StatusCode};
use rmcp::transport::streamable_http_server::session::never::NeverSessionManager;
use rmcp::transport::{StreamableHttpServerConfig, StreamableHttpService};
use serde_json::json;
use subtle::ConstantTimeEq;
use tokio::net::TcpListener;

use super::server::Server;
use crate::conversations::web;
use crate::services::tunnel;
use crate::shared::WrongInput;
use crate::shared::output::say;
use crate::shared::system::process::MCP_TOKEN as TOKEN;

/// A token has 128 bits, which are twice as many hexadecimal digits as bytes.
const TOKEN_BYTES: usize = 16;

pub(super) fn loopback(text: &str) -> Result<SocketAddr, &'static str> {
    let at = Some(tunnel::local(text)?).filter(|at| at.ip().is_loopback());
    at.ok_or(
        "it is not encrypted, so use 127.0.0.1 or [::1]; `tom mcp serve` reaches other machines",
    )
}

fn token() -> anyhow::Result<String> {
    let Some(token) = std::env::var_os(TOKEN) else {
        return Ok(say::hex(&tom_host::random::<TOKEN_BYTES>()?));
    };
    let token = token.to_string_lossy().into_owned();
    ensure!(
        token.len() >= 2 * TOKEN_BYTES && token.bytes().all(|byte| byte.is_ascii_alphanumeric()),
        WrongInput(format!(
            "{TOKEN} needs 32 or more letters and digits, as from `openssl rand -hex 16`"
        ))
    );
    Ok(token)
}

fn has_token(request: &Request<Incoming>, token: &str) -> bool {
    let header = request.headers().get(AUTHORIZATION);
    let bearer = header.and_then(|header| header.to_str().ok()?.split_once(' '));
    let bearer = bearer.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
    let in_path = request.uri().path().strip_prefix("/mcp/");
    let mut given = in_path.into_iter().chain(bearer.map(|(_, token)| token));
    given.any(|given| given.as_bytes().ct_eq(token.as_bytes()).into())
}

pub(super) async fn serve(server: Server, at: SocketAddr) -> anyhow::Result<()> {
    let token = token()?;
    let listener = TcpListener::bind(at)
        .await
        .with_context(|| format!("cannot listen on {at}"))?;
    let at = listener.local_addr()?;
    let url = format!("http://{at}/mcp/{token}");
    say::never_wait();
    say::line(if server.common.json {
        json!({ "url": url }).to_string()
    } else {
        url
    });
    let hosts = [at.to_string(), format!("localhost:{}", at.port())];
    let config = StreamableHttpServerConfig::default()
        .with_legacy_session_mode(false)
        .with_allowed_origins(hosts.iter().map(|host| format!("http://{host}")))
        .with_allowed_hosts(hosts);
    let sessions = Arc::new(NeverSessionManager::default());
    let mcp = StreamableHttpService::new(move || Ok(server.clone()), sessions, config);
    let answer = async |request| {
        if has_token(&request, &token) {
            return mcp.handle(request).await;
        }
        // With 401 a client would start to look for an OAuth server.
        let mut refusal =
            Response::new(Full::from("use the URL that `tom mcp` has printed\n").boxed());
        *refusal.status_mut() = StatusCode::FORBIDDEN;
        refusal
    };
    web::serve(listener, answer).await;
    Ok(())
}
