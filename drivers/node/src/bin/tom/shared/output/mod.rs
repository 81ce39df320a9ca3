//! What commands print, and how.

#[cfg_attr(not(unix), path = "plain_reader.rs")]
pub(crate) mod reader;
pub(crate) mod say;
pub(crate) mod text;
pub(crate) mod warnings;

impl reader::Reader {
    /// Returns once all these lines have been read. The last comes by itself, since a pipe's reader may take more than
    /// it uses.
    pub(crate) async fn read_all(&self, lines: impl Iterator<Item = String>) -> anyhow::Result<()> {
        let mut lines = Vec::from_iter(lines);
        let Some(last) = lines.pop() else {
            return Ok(());
        };
        if !lines.is_empty() {
            self.read(lines.join("\n")).await?;
        }
        self.read(last).await
    }
}
