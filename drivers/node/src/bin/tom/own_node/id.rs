//! `tom id`: prints this node's address.

use serde_json::json;

use crate::shared::control::Connection;
use crate::shared::{Common, DONE, unlock};

pub(crate) fn run(common: &Common) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let file = dir.join("identity");
    let address = match unlock::locked_identity(&dir)? {
        Some(locked) => locked.address(),
        None => tom::Identity::load_or_create(&file)?.address(),
    };
    let json = json!({
        "address": address.to_string(),
        "handle": address.handle().to_string(),
        "file": file.display().to_string(),
    });
    common.report(json, address);
    Ok(DONE)
}

/// With `--api-file`, the identity is not in this data directory.
pub(crate) async fn ask(common: &Common) -> anyhow::Result<u8> {
    let mut node = Connection::running(common).await?;
    let status = node.status().await?;
    let json = json!({ "address": status.address, "handle": status.handle, "file": null });
    common.report(json, status.address);
    Ok(DONE)
}
