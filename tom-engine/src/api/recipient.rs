//! An invite may stand wherever a request takes an address.
//!
//! The node joins only by the invites of those whom a request has to reach. A dial shows its IP address and makes a
//! contact, which a block, a name or a grant must not.

use alloc::string::{String, ToString};
use alloc::{format, vec::Vec};
use core::str::FromStr;

use serde::Deserialize;
use tom_core::identity::PublicKey;

use super::values::IN_INVITE;
use super::{Address, Code, Request, RequestError};
use crate::Peer;
use crate::invite::maker_in;

/// Somebody to reach, given as an address, a peer or an invite.
#[derive(Clone, Debug)]
pub struct Recipient {
    /// Who it is.
    pub address: PublicKey,
    /// Where they are, unless the text was only an address.
    pub peer: Option<Peer>,
}

impl FromStr for Recipient {
    type Err = RequestError;

    fn from_str(text: &str) -> Result<Self, RequestError> {
        let peer = maker_in(text).map(|_| Peer::parse(text)).transpose();
        let peer = peer.map_err(|why| RequestError::bad_invite(format!("{IN_INVITE}{why}")))?;
        let Address(address) = text.parse().map_err(RequestError::input)?;
        Ok(Self { address, peer })
    }
}

#[derive(Deserialize)]
struct One {
    #[serde(alias = "address")]
    to: String,
}

#[derive(Deserialize)]
struct Several {
    to: Vec<String>,
}

fn recipients_in(json: &str) -> Vec<String> {
    if let Ok(One { to }) = serde_json::from_str(json) {
        return [to].into();
    }
    serde_json::from_str(json).map_or(Vec::new(), |Several { to }| to)
}

fn unreadable(error: &dyn ToString) -> RequestError {
    let why = error.to_string();
    if why.starts_with(IN_INVITE) {
        return RequestError::bad_invite(why);
    }
    RequestError::coded(Code::Unreadable, format!("not a request: {why}"))
}

impl Request {
    /// Reads a request's JSON. Unlike `Deserialize`, this keeps the invites of its recipients, so that the node joins
    /// by them.
    ///
    /// # Errors
    /// The text is not a request, or an invite in it is damaged.
    pub fn parse(json: &[u8]) -> Result<Self, RequestError> {
        // The local API reads text too, and a parser for bytes would be a second copy of the code.
        let json = str::from_utf8(json).map_err(|why| unreadable(&why))?;
        let mut request: Self = serde_json::from_str(json).map_err(|why| unreadable(&why))?;
        // An invite has one of these, however it is escaped. Most requests are thus read only once.
        if let Some(invites) = request.invites()
            && b"@/\\".iter().any(|mark| json.as_bytes().contains(mark))
        {
            for text in recipients_in(json) {
                invites.extend(text.parse::<Recipient>()?.peer);
            }
        }
        Ok(request)
    }

    /// `None` if the request dials nobody.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others reach nobody")]
    pub(crate) const fn invites(&mut self) -> Option<&mut Vec<Peer>> {
        match self {
            Self::Submit(request) if !request.quiet => Some(&mut request.invites),
            Self::Connect(request) => Some(&mut request.invites),
            Self::Call(request) => Some(&mut request.invites),
            Self::SendFile(request) => Some(&mut request.invites),
            Self::InviteMember(request) => Some(&mut request.invites),
            _ => None,
        }
    }
}
