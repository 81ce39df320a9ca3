//! Hybrid encryption, without a node.
//!
//! | module | subject |
//! |---|---|
//! | `pads` | the bodies of the exchange's PADs |
//! | `exchange` | keys, ciphertexts and the pair key |
//! | `seals` | handshakes under a pair key |

mod exchange;
mod pads;
mod seals;

use anyhow::Result;

use super::sheet::Sheet;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    pads::cases(sheet)?;
    exchange::cases(sheet)?;
    seals::cases(sheet)
}
