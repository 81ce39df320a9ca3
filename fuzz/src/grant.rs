//! Grants: the links that are read make up the same bytes, and a link is signed only if it narrows.

use tom_core::identity::{Keys, SoftKeys};
use tom_engine::wire::grant::{Grant, Terms};

use crate::Reader;

/// No engine finds a signature, so the bytes also serve as the terms of links that are signed here.
pub fn run(bytes: &[u8]) -> u64 {
    let grants = Grant::parse(bytes).into_iter().chain(signed(bytes));
    grants.inspect(check).count() as u64
}

fn check(grant: &Grant) {
    let mut written = grant.issuer().as_bytes().to_vec();
    for link in grant.links() {
        let terms = link.terms;
        written.extend(terms.holder.as_bytes());
        written.extend(terms.service);
        written.extend([terms.rights, terms.expiry].map(u32::to_le_bytes).concat());
        written.push(terms.depth);
        // A link does not keep its signature.
        written.extend(&grant.as_bytes()[written.len()..][..64]);
    }
    assert_eq!(written, grant.as_bytes());
}

/// Four bytes give a link. The chain ends before the first that is refused.
fn signed(bytes: &[u8]) -> Option<Grant> {
    let (mut reader, mut grant) = (Reader(bytes), None::<Grant>);
    let mut signer = SoftKeys::from_seed([0; 32]);
    for number in 1..=5 {
        if reader.is_empty() {
            break;
        }
        let holder = SoftKeys::from_seed([number; 32]);
        let terms = Terms {
            holder: *holder.public(),
            service: [reader.u8(); 8],
            rights: u32::from(reader.u8()).rotate_right(4),
            expiry: u32::from(reader.u8()) << 24,
            depth: reader.u8(),
        };
        let narrows = grant.as_ref().is_none_or(|grant| {
            let before = grant.last().terms;
            (terms.service, terms.rights | before.rights) == (before.service, before.rights)
                && terms.expiry <= before.expiry
                && terms.depth < before.depth
        });
        let longer = Grant::sign(&signer, grant.as_ref(), terms);
        assert_eq!(longer.is_some(), narrows && number <= 4);
        let Some(longer) = longer else { break };
        assert_eq!(longer.last().terms, terms);
        (grant, signer) = (Some(longer), holder);
    }
    grant
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let terms = [
        [1, 15, 9, 4],
        [1, 7, 9, 3],
        [1, 3, 8, 2],
        [1, 1, 7, 1],
        [1, 0, 6, 0],
    ]
    .concat();
    let chain = |links: usize| signed(&terms[..4 * links]).unwrap();
    crate::named([
        ("one-link", chain(1).as_bytes()),
        ("four-links", chain(4).as_bytes()),
        ("terms-of-five", &terms),
        ("terms-that-widen", &[1, 2, 9, 4, 1, 1, 9, 3]),
    ])
}
