//! A pipe between a node's carrier and Python, which copies it from and to asyncio's streams.

use std::sync::Arc;

use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, ReadHalf, WriteHalf};
use tokio::sync::Mutex;
use tom::{Attachment, Carrier, Client, Error};

use crate::call::{Call, lock};
use crate::convert::{invalid, raised};

/// Python's end of the pipe. Dropping it ends the carrier.
#[pyclass(frozen, module = "tom_protocol._native")]
pub(crate) struct Line {
    output: Arc<Mutex<ReadHalf<DuplexStream>>>,
    input: Arc<Mutex<WriteHalf<DuplexStream>>>,
    attachment: std::sync::Mutex<Option<Attachment>>,
}

impl Line {
    pub(crate) async fn attach(client: Client, carrier: Carrier) -> PyResult<Self> {
        let (ours, nodes) = tokio::io::duplex(Self::BUFFER);
        let attachment = match client.attach(carrier, nodes).await {
            Ok(attachment) => attachment,
            Err(Error::Carrier(why)) => return Err(invalid(why)),
            Err(why) => return Err(raised(why)),
        };
        let (output, input) = tokio::io::split(ours);
        Ok(Self {
            output: Arc::new(output.into()),
            input: Arc::new(input.into()),
            attachment: Some(attachment).into(),
        })
    }
}

#[pymethods]
impl Line {
    /// The bytes that the pipe holds in each direction.
    #[classattr]
    const BUFFER: usize = 2 << 10;

    /// The node's next output. It is empty once the node has dropped the carrier.
    fn read(&self) -> Call {
        let output = self.output.clone();
        Call::new(async move {
            let mut data = Vec::with_capacity(Self::BUFFER);
            output.lock().await.read_buf(&mut data).await?;
            Ok(data)
        })
    }

    /// Waits until the pipe has taken all of `data`.
    fn write(&self, data: PyBackedBytes) -> Call {
        let (input, data) = (self.input.clone(), data.to_vec());
        Call::new(async move {
            // `read` reports the end, after the node's last output.
            let _or_dropped = input.lock().await.write_all(&data).await;
            Ok(())
        })
    }

    fn detach(&self) -> Call {
        let attachment = lock(&self.attachment).take();
        Call::new(async move {
            if let Some(attachment) = attachment {
                attachment.detach().await;
            }
            Ok(())
        })
    }
}
