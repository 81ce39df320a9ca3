//! Grants: signing a link, and checking a chain.

use anyhow::Result;
use serde_json::{Value, json};
use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::{Keys, SoftKeys};

use super::{NO_POINT, Sheet, WEAK_KEY, bad, cut, good, trailing};
use crate::craft::*;

const LABEL: &[u8] = b"ToM1-grant";
/// The order of the base point, little endian.
const ORDER: [u8; 32] = [
    0xed, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58, 0xd6, 0x9c, 0xf7, 0xa2, 0xde, 0xf9, 0xde, 0x14,
    0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x10,
];

/// A link without its signature.
#[derive(Clone, Copy)]
struct Terms {
    holder: [u8; 32],
    service: [u8; 8],
    rights: u32,
    expiry: u32,
    depth: u8,
}

impl Terms {
    fn bytes(self) -> Vec<u8> {
        let (rights, expiry) = (self.rights.to_le_bytes(), self.expiry.to_le_bytes());
        cat![self.holder, self.service, rights, expiry, [self.depth]]
    }

    fn fields(self) -> Value {
        json!({
            "holder": hex(&self.holder), "service": hex(&self.service),
            "rights": self.rights, "expiry": self.expiry, "depth": self.depth,
        })
    }

    fn but(mut self, change: Change) -> Self {
        change(&mut self);
        self
    }
}

type Change = fn(&mut Terms);

/// The ways in which a second link fails to narrow the first.
const WIDER: [(&str, Change); 5] = [
    ("another service", |it| it.service[7] ^= 1),
    ("a further right in a smaller number", |it| it.rights = 1),
    ("a later expiry", |it| it.expiry = UNIX + 1),
    ("the same depth", |it| it.depth = 4),
    ("a greater depth", |it| it.depth = 255),
];

/// A grant, well formed or not.
#[derive(Clone)]
struct Chain {
    bytes: Vec<u8>,
    last_id: Vec<u8>,
    links: Vec<Value>,
}

impl Chain {
    fn new(issuer: &[u8]) -> Self {
        Self {
            bytes: issuer.to_vec(),
            last_id: issuer.to_vec(),
            links: Vec::new(),
        }
    }

    fn then(&self, signer: &Peer, terms: Terms) -> Result<Self> {
        let keys = SoftKeys::from_seed(unhex(&json!(signer.seed))?.as_slice().try_into()?);
        let id = Tom1::sha256(&[LABEL, &self.last_id, &terms.bytes()]);
        let link = with(json!({ "id": hex(&id) }), terms.fields());
        Ok(Self {
            bytes: cat![self.bytes, terms.bytes(), keys.sign(&cat![LABEL, id]).0],
            last_id: id.to_vec(),
            links: [&self.links[..], &[link]].concat(),
        })
    }

    fn add_valid(&self, sheet: &mut Sheet, comment: &str, flag: &str) -> Result<()> {
        let fields = json!({ "issuer": hex(&self.bytes[..32]), "links": self.links });
        good(sheet, comment, flag, (self.bytes.clone(), fields))
    }
}

/// Five links that each narrow the one before. `signers[n]` adds `terms[n]` to `chains[n]`.
struct Line {
    signers: Vec<Peer>,
    terms: Vec<Terms>,
    chains: Vec<Chain>,
}

impl Line {
    fn draw(sheet: &mut Sheet) -> Result<Self> {
        let (issuer, service) = (sheet.peer()?, sheet.array());
        let mut line = Self {
            chains: vec![Chain::new(&issuer.key()?)],
            signers: vec![issuer],
            terms: Vec::new(),
        };
        for (n, rights) in [0x8000_010e, 0x8000_0106, 6, 2, 0].into_iter().enumerate() {
            let holder = sheet.peer()?;
            line.terms.push(Terms {
                holder: holder.key()?.as_slice().try_into()?,
                service,
                rights,
                expiry: UNIX - 300 * n as u32,
                depth: 4 - n as u8,
            });
            line.signers.push(holder);
            line.chains.push(line.changed(n, |_| {})?);
        }
        Ok(line)
    }

    /// The chain up to link `n`, counted from 0, which is changed before it is signed.
    fn changed(&self, n: usize, change: Change) -> Result<Chain> {
        self.chains[n].then(&self.signers[n], self.terms[n].but(change))
    }

    /// The request that `signer` add `terms` to the first `n` links.
    fn request(&self, n: usize, signer: usize, terms: Terms) -> Value {
        let grant = if n == 0 {
            &[][..]
        } else {
            &self.chains[n].bytes
        };
        let head = json!({ "seed": self.signers[signer].seed, "grant": hex(grant) });
        with(head, terms.fields())
    }
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    let line = Line::draw(sheet)?;
    sheet.at("services.md#grants", &["SRV-6"]);
    sheet.group("signGrant");
    signing(sheet, &line)?;
    sheet.group("grant");
    for n in [1, 2, 4] {
        line.chains[n].add_valid(sheet, &format!("a chain of {n}"), "WellFormed")?;
    }
    let same = line.changed(1, |it| (it.rights, it.expiry) = (0x8000_010e, UNIX))?;
    same.add_valid(sheet, "only the depth is smaller", "Edge")?;
    let least = line.changed(1, |it| (it.rights, it.expiry, it.depth) = (0, 0, 0))?;
    least.add_valid(sheet, "a second link that leaves nothing", "Edge")?;
    let most = line.changed(0, |it| (it.rights, it.expiry, it.depth) = (!0, !0, !0))?;
    most.add_valid(sheet, "a first link that allows everything", "Edge")?;
    malformed(sheet, &line)?;
    forged(sheet, &line)
}

fn signing(sheet: &mut Sheet, line: &Line) -> Result<()> {
    for n in [0, 1, 3] {
        let (ask, is) = (line.request(n, n, line.terms[n]), &line.chains[n + 1]);
        sheet.valid(&format!("link {}", n + 1), "Derived", ask, of(&is.bytes))?;
    }
    let wider = line.terms[1].but(|it| it.rights = 1);
    let weak = line.terms[0].but(|it| it.holder = WEAK_KEY);
    for (comment, flag, n, signer, terms) in [
        ("link 5", "OutOfRange", 4, 4, line.terms[4]),
        (
            "a signer who is not the holder",
            "Forged",
            1,
            0,
            line.terms[1],
        ),
        ("a further right", "Wider", 1, 1, wider),
        ("a holder of small order", "BadKey", 0, 0, weak),
    ] {
        sheet.refused(comment, flag, line.request(n, signer, terms))?;
    }
    Ok(())
}

fn malformed(sheet: &mut Sheet, line: &Line) -> Result<()> {
    bad(sheet, "no bytes", "Cut", &[])?;
    bad(sheet, "only the issuer", "Cut", &line.chains[0].bytes)?;
    cut(sheet, "a chain of 2", &line.chains[2].bytes)?;
    trailing(sheet, "a chain of 1", &line.chains[1].bytes)?;
    bad(sheet, "a chain of 5", "OutOfRange", &line.chains[5].bytes)?;
    for (comment, change) in WIDER {
        bad(sheet, comment, "Wider", &line.changed(1, change)?.bytes)?;
    }
    let regained = line.changed(2, |it| it.rights = 8)?;
    bad(
        sheet,
        "a right that link 2 gave up",
        "Wider",
        &regained.bytes,
    )?;
    let last = line.changed(0, |it| it.depth = 0)?;
    let after = last.then(&line.signers[1], line.terms[1].but(|it| it.depth = 0))?;
    bad(sheet, "a link after depth 0", "Wider", &after.bytes)?;
    let weak = line.changed(0, |it| it.holder = WEAK_KEY)?;
    bad(sheet, "a holder of small order", "BadKey", &weak.bytes)?;
    let none = line.changed(1, |it| it.holder = NO_POINT)?;
    bad(sheet, "a holder that is no point", "BadKey", &none.bytes)?;
    // With the base point as R and 1 as S, this key's equation holds for any message.
    let signature = cat![[0x58], [0x66; 31], [1], [0; 31]];
    let bytes = cat![WEAK_KEY, line.terms[0].bytes(), signature];
    bad(sheet, "an issuer of small order", "BadKey", &bytes)
}

fn forged(sheet: &mut Sheet, line: &Line) -> Result<()> {
    let (one, two) = (&line.chains[1].bytes, &line.chains[2].bytes);
    let by_issuer = line.chains[1].then(&line.signers[0], line.terms[1])?;
    let other_first = line.changed(0, |it| it.expiry += 1)?;
    let moved = patched(two, 0, &other_first.bytes);
    for (comment, bytes) in [
        ("another issuer", patched(one, 0, &line.signers[2].key()?)),
        ("a depth changed after signing", flipped(one, 80, 1)),
        ("a wrong first signature", flipped(two, 113, 1)),
        ("a wrong last signature", flipped(two, 226, 1)),
        ("link 2 signed by the issuer", by_issuer.bytes),
        ("link 2 moved to another link 1", moved),
        ("an S that is not canonical", with_order_added(one)),
    ] {
        bad(sheet, comment, "Forged", &bytes)?;
    }
    Ok(())
}

/// Adds the order to the S of the last signature, which leaves its equation true.
pub(crate) fn with_order_added(signed: &[u8]) -> Vec<u8> {
    let (mut bytes, mut carry) = (signed.to_vec(), 0);
    for (byte, more) in bytes[signed.len() - 32..].iter_mut().zip(ORDER) {
        [*byte, carry] = (u16::from(*byte) + u16::from(more) + u16::from(carry)).to_le_bytes();
    }
    bytes
}
