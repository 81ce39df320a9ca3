//! What a radio means for a message. Spec: radio, "Airtime".

use std::time::Duration;

use super::Client;
use crate::{Error, MessageId};

impl Client {
    /// How long the radio's duty cycle holds back the last packet of this message. Losses and a busy channel can add to
    /// that time. Returns `None` if the message is not waiting for the radio.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn radio_wait(&self, id: MessageId) -> Result<Option<Duration>, Error> {
        if !self.inner.has_radio {
            return Ok(None);
        }
        self.in_pump(move |pump| pump.radio_wait(id)).await
    }
}
