//! As much of STUN as tells a browser its outside address. Spec WEB-6.

use alloc::vec::Vec;
use core::net::{IpAddr, SocketAddr};

use crate::wire::Reader;

// The numbers of RFC 8489, in which all integers are big-endian.
const BINDING_REQUEST: [u8; 2] = [0x00, 0x01];
const BINDING_SUCCESS: [u8; 2] = [0x01, 0x01];
const MAGIC_COOKIE: [u8; 4] = [0x21, 0x12, 0xa4, 0x42];
const XOR_MAPPED_ADDRESS: [u8; 2] = [0x00, 0x20];
/// The family of an address, after a reserved byte.
const FAMILY_IPV4: [u8; 2] = [0, 1];
const FAMILY_IPV6: [u8; 2] = [0, 2];

/// The magic cookie and the transaction's id. An answer repeats them, and masks the address with them.
type Transaction = [u8; 16];

/// `None`: this is no Binding request. Its attributes are ignored.
fn read_request(bytes: &[u8]) -> Option<Transaction> {
    let mut reader = Reader(bytes);
    let message_type = reader.array()?;
    let attributes_len = u16::from_be_bytes(reader.array()?);
    let transaction: Transaction = reader.array()?;
    let is_request = message_type == BINDING_REQUEST
        && transaction.starts_with(&MAGIC_COOKIE)
        && reader.rest().len() == usize::from(attributes_len);
    is_request.then_some(transaction)
}

/// Whether this is a Binding request.
#[must_use]
pub fn is_request(bytes: &[u8]) -> bool {
    read_request(bytes).is_some()
}

/// The value of an XOR-MAPPED-ADDRESS.
fn masked_address(source: SocketAddr, transaction: &Transaction) -> Vec<u8> {
    let masked = |bytes: &[u8]| -> Vec<u8> {
        let pairs = bytes.iter().zip(transaction);
        pairs.map(|(byte, mask)| byte ^ mask).collect()
    };
    let port = masked(&source.port().to_be_bytes());
    // A socket for both families shows an IPv4 address as one of IPv6.
    match source.ip().to_canonical() {
        IpAddr::V4(ip) => [&FAMILY_IPV4[..], &port, &masked(&ip.octets())].concat(),
        IpAddr::V6(ip) => [&FAMILY_IPV6[..], &port, &masked(&ip.octets())].concat(),
    }
}

/// The answer, if this is a request.
#[must_use]
pub fn answer(request: &[u8], source: SocketAddr) -> Option<Vec<u8>> {
    let transaction = read_request(request)?;
    let address = masked_address(source, &transaction);
    let address_len = (address.len() as u16).to_be_bytes();
    let attribute = [&XOR_MAPPED_ADDRESS[..], &address_len, &address].concat();
    let attribute_len = (attribute.len() as u16).to_be_bytes();
    Some(
        [
            &BINDING_SUCCESS[..],
            &attribute_len,
            &transaction,
            &attribute,
        ]
        .concat(),
    )
}
