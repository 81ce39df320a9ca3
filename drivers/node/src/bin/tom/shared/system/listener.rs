//! The connections to a TCP port.

use futures_util::{Stream, stream};
use tokio::net::{TcpListener, TcpStream};

pub(crate) fn connections(listener: TcpListener) -> impl Stream<Item = TcpStream> {
    stream::unfold(listener, async |listener| {
        let (socket, _) = tom::local_api::accepted(|| listener.accept()).await;
        Some((socket, listener))
    })
}
