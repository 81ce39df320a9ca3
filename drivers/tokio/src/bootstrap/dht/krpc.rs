//! The packets of the BitTorrent DHT that a read-only node needs: BEP 5, 42, 43 and 44.

use std::net::SocketAddrV4;

use tom_core::identity::{Keys, PublicKey, Signature};

pub(super) type NodeId = [u8; 20];
pub(super) type Transaction = [u8; 4];

/// libtorrent's tokens have 4 bytes. A long one would only inflate the request that repeats it.
const MAX_TOKEN: usize = 64;
const OLD_SEQUENCE_NUMBER: i64 = 302;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Node {
    pub(super) id: NodeId,
    pub(super) addr: SocketAddrV4,
}

/// What a mutable item is stored under.
#[derive(Clone, Debug)]
pub(super) struct Name {
    pub(super) key: PublicKey,
    pub(super) salt: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Item {
    pub(super) sequence: i64,
    pub(super) value: Vec<u8>,
    signature: [u8; 64],
}

impl Name {
    pub(super) fn target(&self) -> NodeId {
        let mut hasher = sha1_smol::Sha1::from(self.key.as_bytes());
        hasher.update(self.salt.as_bytes());
        hasher.digest().bytes()
    }

    fn salt_entry(&self) -> Vec<u8> {
        if self.salt.is_empty() {
            return Vec::new();
        }
        entry("salt", self.salt.as_bytes())
    }

    fn signed_bytes(&self, sequence: i64, value: &[u8]) -> Vec<u8> {
        [
            self.salt_entry(),
            sequence_entry(sequence),
            entry("v", value),
        ]
        .concat()
    }

    pub(super) fn sign(&self, keys: &dyn Keys, sequence: i64, value: Vec<u8>) -> Item {
        let signature = keys.sign(&self.signed_bytes(sequence, &value)).0;
        Item {
            sequence,
            value,
            signature,
        }
    }

    pub(super) fn has_signed(&self, item: &Item) -> bool {
        let signed = self.signed_bytes(item.sequence, &item.value);
        self.key.verify(&signed, &Signature(item.signature)).is_ok()
    }
}

fn entry(key: &str, value: &[u8]) -> Vec<u8> {
    let head = format!("{}:{key}{}:", key.len(), value.len());
    [head.as_bytes(), value].concat()
}

fn sequence_entry(sequence: i64) -> Vec<u8> {
    format!("3:seqi{sequence}e").into()
}

#[derive(Clone, Debug)]
pub(super) struct Query {
    method: &'static str,
    /// The entries that follow `id`, in the order of their keys.
    arguments: Vec<u8>,
}

impl Query {
    pub(super) fn find_node(target: &NodeId) -> Self {
        Self {
            method: "find_node",
            arguments: entry("target", target),
        }
    }

    /// The reply leaves out an item that is no newer than `known`.
    pub(super) fn get(name: &Name, known: Option<&Item>) -> Self {
        let mut arguments = known.map_or(Vec::new(), |item| sequence_entry(item.sequence));
        arguments.extend(entry("target", &name.target()));
        Self {
            method: "get",
            arguments,
        }
    }

    pub(super) fn put(name: &Name, item: &Item, token: &[u8]) -> Self {
        let arguments = [
            entry("k", name.key.as_bytes()),
            name.salt_entry(),
            sequence_entry(item.sequence),
            entry("sig", &item.signature),
            // BEP 44 has no target here, but nodes of the crate `mainline` require it.
            entry("target", &name.target()),
            entry("token", token),
            entry("v", &item.value),
        ];
        Self {
            method: "put",
            arguments: arguments.concat(),
        }
    }

    pub(super) fn packet(&self, own: &NodeId, transaction: Transaction) -> Vec<u8> {
        let parts: [&[u8]; 8] = [
            b"d1:ad",
            &entry("id", own),
            &self.arguments,
            b"e",
            &entry("q", self.method.as_bytes()),
            b"2:roi1e",
            &entry("t", &transaction),
            b"1:y1:qe",
        ];
        parts.concat()
    }
}

/// What replies and errors have in common.
#[derive(Debug)]
pub(super) struct Head {
    pub(super) transaction: Transaction,
    /// Where its sender sees this node.
    pub(super) seen_at: Option<SocketAddrV4>,
}

impl Head {
    pub(super) fn parse(packet: &[u8]) -> Option<Self> {
        Some(Self {
            transaction: string(packet, "t")?.try_into().ok()?,
            seen_at: string(packet, "ip").and_then(address),
        })
    }
}

#[derive(Debug)]
pub(super) enum Answer {
    Reply(Reply),
    Error(i64),
}

impl Answer {
    /// `None` for a query, and anything malformed.
    pub(super) fn parse(packet: &[u8]) -> Option<Self> {
        // libtorrent's errors have an `r` too.
        match field(packet, "e") {
            Some(error) => take_number(&mut error.strip_prefix(b"li")?, b'e').map(Self::Error),
            None => Reply::parse(packet).map(Self::Reply),
        }
    }

    /// Whether the node has the item now, or one that has overtaken it.
    pub(super) const fn confirms_put(&self) -> bool {
        matches!(self, Self::Reply(_) | Self::Error(OLD_SEQUENCE_NUMBER))
    }
}

#[derive(Debug)]
pub(super) struct Reply {
    pub(super) id: NodeId,
    pub(super) nodes: Vec<Node>,
    pub(super) token: Option<Vec<u8>>,
    /// Its signature is not verified yet.
    pub(super) item: Option<Item>,
}

impl Reply {
    fn parse(packet: &[u8]) -> Option<Self> {
        let body = field(packet, "r")?;
        let nodes = string(body, "nodes").unwrap_or_default();
        let token = string(body, "token").filter(|token| token.len() <= MAX_TOKEN);
        Some(Self {
            id: string(body, "id")?.try_into().ok()?,
            nodes: nodes.as_chunks().0.iter().filter_map(node).collect(),
            token: token.map(Into::into),
            item: item(body),
        })
    }
}

fn address(bytes: &[u8]) -> Option<SocketAddrV4> {
    let (ip, port) = bytes.split_first_chunk::<4>()?;
    Some(SocketAddrV4::new(
        (*ip).into(),
        u16::from_be_bytes(port.try_into().ok()?),
    ))
}

fn node(bytes: &[u8; 26]) -> Option<Node> {
    let (id, addr) = bytes.split_first_chunk()?;
    Some(Node {
        id: *id,
        addr: address(addr)?,
    })
}

fn item(body: &[u8]) -> Option<Item> {
    Some(Item {
        sequence: take_number(&mut field(body, "seq")?.strip_prefix(b"i")?, b'e')?,
        value: string(body, "v")?.into(),
        signature: string(body, "sig")?.try_into().ok()?,
    })
}

fn string<'a>(dictionary: &'a [u8], key: &str) -> Option<&'a [u8]> {
    take_string(&mut field(dictionary, key)?)
}

/// The bytes from this key's value on.
fn field<'a>(dictionary: &'a [u8], key: &str) -> Option<&'a [u8]> {
    let mut rest = dictionary.strip_prefix(b"d")?;
    while take_string(&mut rest)? != key.as_bytes() {
        skip_value(&mut rest)?;
    }
    Some(rest)
}

fn take_number(rest: &mut &[u8], end: u8) -> Option<i64> {
    let len = rest.iter().position(|byte| *byte == end)?;
    let digits = rest.split_off(..len)?;
    rest.split_off_first();
    str::from_utf8(digits).ok()?.parse().ok()
}

fn take_string<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let len = usize::try_from(take_number(rest, b':')?).ok()?;
    rest.split_off(..len)
}

/// Without recursion, since a stranger chooses the depth.
fn skip_value(rest: &mut &[u8]) -> Option<()> {
    let mut depth = 0_usize;
    loop {
        if rest.first()?.is_ascii_digit() {
            take_string(rest)?;
        } else {
            match rest.split_off_first()? {
                b'i' => _ = take_number(rest, b'e')?,
                b'd' | b'l' => depth += 1,
                b'e' => depth = depth.checked_sub(1)?,
                _ => return None,
            }
        }
        if depth == 0 {
            return Some(());
        }
    }
}

#[cfg(test)]
mod tests {
    use tom_core::identity::SoftKeys;

    use super::*;

    #[test]
    fn an_error_is_no_reply_even_if_it_has_an_id() {
        let id = entry("id", &[2; 20]);
        let parts: [&[u8]; 3] = [
            b"d1:eli203e13:invalid tokene1:rd",
            &id,
            b"e1:t4:abcd1:y1:ee",
        ];
        let answer = Answer::parse(&parts.concat()).unwrap();
        assert!(matches!(answer, Answer::Error(203)) && !answer.confirms_put());
    }

    #[test]
    fn no_damage_to_a_reply_yields_another_item() {
        let keys = SoftKeys::from_seed([1; 32]);
        let name = Name {
            key: *keys.public(),
            salt: "tom".into(),
        };
        let item = name.sign(&keys, 7, b"here".into());
        let parts: [&[u8]; 6] = [
            b"d2:ip6:\xc0\0\x02\x07\0\x091:rd",
            &entry("id", &[2; 20]),
            b"1:pld1:xi-1eee3:seqi7e",
            &entry("sig", &item.signature),
            b"1:v4:heree",
            b"1:t4:abcd1:y1:re",
        ];
        let packet = parts.concat();
        let reply = Reply::parse(&packet).unwrap();
        assert_eq!(
            Head::parse(&packet).unwrap().seen_at,
            "192.0.2.7:9".parse().ok()
        );
        assert_eq!(reply.item.as_ref(), Some(&item));
        for at in 0..packet.len() {
            for byte in *b"el9:" {
                let mut damaged = packet.clone();
                damaged[at] = byte;
                let found = Reply::parse(&damaged).and_then(|reply| reply.item);
                assert!(found.is_none_or(|found| found == item || !name.has_signed(&found)));
            }
        }
        assert!(Reply::parse(&[&b"d1:a"[..], &[b'l'; 65_000]].concat()).is_none());
    }
}
