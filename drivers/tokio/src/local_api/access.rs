//! The file that grants access to a node's local API over TCP.

use std::fs::File;
use std::io::{BufReader, Read};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{anyhow, ensure};
use serde::{Deserialize, Serialize};
use subtle::ConstantTimeEq;

use tom_engine::api::Hex;

/// No more than this is read from the file.
const MAX_FILE: u64 = 4 << 10;

/// A secret that is valid for one run of a node.
#[derive(Clone, Serialize, Deserialize)]
pub struct Token(String);

impl Token {
    fn generate() -> anyhow::Result<Self> {
        Ok(Self(Hex(tom_host::random::<32>()?.into()).to_string()))
    }
}

impl PartialEq for Token {
    /// The time taken depends only on the lengths, which are public.
    fn eq(&self, other: &Self) -> bool {
        self.0.as_bytes().ct_eq(other.0.as_bytes()).into()
    }
}

impl std::fmt::Debug for Token {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Token(..)")
    }
}

/// The contents of the file.
#[derive(Debug, Serialize, Deserialize)]
pub struct Access {
    /// Where the node listens.
    pub address: SocketAddr,
    /// The client sends this.
    pub token: Token,
    /// The node answers with this. A program that takes over the port of a dead node does not know it.
    pub node_token: Token,
}

impl Access {
    /// Where the file of a data directory is.
    pub fn file(dir: &Path) -> PathBuf {
        dir.join("api.json")
    }

    /// Draws new tokens, and writes a file that only its owner can read.
    pub(super) fn create(file: &Path, address: SocketAddr) -> anyhow::Result<Self> {
        let access = Self {
            address,
            token: Token::generate()?,
            node_token: Token::generate()?,
        };
        tom_host::replace(file, &(serde_json::to_string(&access)? + "\n"))?;
        Ok(access)
    }

    /// Reads a file that only its owner can read.
    pub fn load(file: &Path) -> anyhow::Result<Self> {
        let file = File::open(file)?;
        ensure!(
            tom_host::is_private(&file.metadata()?),
            "other users can open the file; protect it with `chmod 600`"
        );
        // The parser's own error might quote a token.
        let access: Self = serde_json::from_reader(BufReader::new(file.take(MAX_FILE)))
            .map_err(|_| anyhow!("it is not a file that `tom node --api` wrote"))?;
        on_loopback(access.address)?;
        Ok(access)
    }
}

/// Parses the address of `--api`.
pub fn loopback(text: &str) -> anyhow::Result<SocketAddr> {
    let wrong = |_| anyhow!("write IP:PORT, for example 127.0.0.1:0 for any free port");
    on_loopback(text.parse().map_err(wrong)?)
}

fn on_loopback(address: SocketAddr) -> anyhow::Result<SocketAddr> {
    ensure!(
        address.ip().is_loopback(),
        "{address} is not on loopback, and the local API is not encrypted; use 127.0.0.1 or [::1]"
    );
    Ok(address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_addresses_are_accepted() {
        for text in ["127.0.0.1:0", "127.9.9.9:1", "[::1]:1"] {
            assert!(loopback(text).is_ok(), "{text}");
        }
        for text in [
            "0.0.0.0:1",
            "[::]:1",
            "192.0.2.1:1",
            "[::ffff:192.0.2.1]:1",
            "localhost:1",
            "",
        ] {
            assert!(loopback(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_file_that_names_another_machine_is_refused() {
        let file = std::env::temp_dir().join(format!("tom-test-{}-access", std::process::id()));
        Access::create(&file, ([192, 0, 2, 1], 1).into()).unwrap();
        let loaded = Access::load(&file);
        std::fs::remove_file(file).unwrap();
        assert!(loaded.unwrap_err().to_string().contains("not on loopback"));
    }
}
