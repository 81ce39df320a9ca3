//! Stands in for `reader.rs` on a system that does not tell what is left in a pipe. What is written counts as read.

use super::say;

#[derive(Debug)]
pub(crate) struct Reader;

impl Reader {
    pub(crate) fn open() -> anyhow::Result<Self> {
        Ok(Self)
    }

    pub(crate) const fn window(&self) -> usize {
        1
    }

    pub(crate) async fn read(&self, line: String) -> anyhow::Result<()> {
        Ok(tokio::task::spawn_blocking(move || say::write(&line)).await??)
    }

    pub(crate) async fn gone(&self) {
        std::future::pending().await
    }
}
