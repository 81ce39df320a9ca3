//! Writes the entries of a roster. Each case states its members itself: nothing here merges.

use std::cmp::Reverse;

use anyhow::Result;
use serde_json::{Value, json};
use tom_core::crypto::{Suite, Tom1};

use super::{Sheet, charters, listed, pk_of, signature};
use crate::cases::Expected::{Invalid, Valid};
use crate::craft::*;

pub(super) const ADD: u8 = 1;
pub(super) const REMOVE: u8 = 2;
pub(super) const OPEN: u8 = 3;
pub(super) const CLOSE: u8 = 4;
pub(super) const SEAL: u8 = 5;

/// Somebody whose seed is this byte, repeated.
#[derive(Clone, Copy)]
pub(super) struct Person(u8);

pub(super) const OWNER: Person = Person(1);
pub(super) const ANN: Person = Person(2);
pub(super) const BOB: Person = Person(3);
pub(super) const CAT: Person = Person(4);
pub(super) const DAN: Person = Person(5);

impl Person {
    pub(super) fn pk(self) -> [u8; 32] {
        pk_of([self.0; 32])
    }

    /// As a member who is no admin.
    pub(super) fn member(self, stay: u32, class: u8) -> Member {
        let (pk, admin) = (self.pk(), false);
        Member {
            pk,
            stay,
            class,
            admin,
        }
    }

    /// As a member in its first stay, with the class of a computer.
    pub(super) fn plain(self) -> Member {
        self.member(1, 2)
    }

    pub(super) fn admin(self) -> Member {
        Member {
            admin: true,
            ..self.plain()
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Member {
    pub(super) pk: [u8; 32],
    pub(super) stay: u32,
    pub(super) class: u8,
    pub(super) admin: bool,
}

/// An entry or a root, and who signs the entries after it.
#[derive(Clone, Copy)]
pub(super) struct Place {
    pub(super) hash: [u8; 32],
    pub(super) signer: Person,
}

impl Place {
    /// The root of the log that this OPEN begins.
    pub(super) fn root(self, signer: Person) -> Self {
        let hash = Tom1::sha256(&[b"ToM1-log", &self.hash]);
        Self { hash, signer }
    }

    pub(super) const fn signed_by(self, signer: Person) -> Self {
        Self { signer, ..self }
    }
}

/// What an entry says, valid or not.
#[derive(Clone, Copy)]
pub(super) struct Says {
    pub(super) kind: u8,
    pub(super) subject: [u8; 32],
    pub(super) number: u32,
    pub(super) class: u8,
}

impl Says {
    pub(super) const fn new(kind: u8, subject: [u8; 32], number: u32, class: u8) -> Self {
        Self {
            kind,
            subject,
            number,
            class,
        }
    }
}

/// A charter, and entries in their order of arrival.
#[derive(Clone)]
pub(super) struct Script {
    charter: Vec<u8>,
    pub(super) entries: Vec<Vec<u8>>,
    /// The places of those that are to be refused.
    pub(super) refused: Vec<usize>,
    /// The heads of the view that is asked for.
    view: Option<Vec<Place>>,
}

impl Script {
    /// A group without entries, and the root of its owner's log.
    pub(super) fn new() -> (Self, Place) {
        let charter = cat![OWNER.pk(), [0; 8], [2], b"club"];
        let (hash, signer) = (charters::hash_of(&charter), OWNER);
        let (entries, refused, view) = Default::default();
        (
            Self {
                charter,
                entries,
                refused,
                view,
            },
            Place { hash, signer },
        )
    }

    /// A group in which Ann is an admin, and her OPEN.
    pub(super) fn with_admin() -> (Self, Place) {
        let (mut script, root) = Self::new();
        let added = script.add(root, ANN);
        let opened = script.open(added, ANN);
        (script, opened)
    }

    pub(super) fn write(&mut self, parent: Place, says: Says) -> Place {
        let number = says.number.to_le_bytes();
        let signed = cat![parent.hash, [says.kind], says.subject, number, [says.class]];
        let hash = Tom1::sha256(&[b"ToM1-entry", &signed]);
        let signature = signature([parent.signer.0; 32], b"ToM1-entry", &hash);
        self.entries.push(cat![signed, signature]);
        Place { hash, ..parent }
    }

    pub(super) fn add(&mut self, parent: Place, who: Person) -> Place {
        self.add_as(parent, who.plain())
    }

    pub(super) fn add_as(&mut self, parent: Place, member: Member) -> Place {
        self.write(parent, Says::new(ADD, member.pk, member.stay, member.class))
    }

    pub(super) fn remove(&mut self, parent: Place, who: Person, stay: u32) -> Place {
        self.write(parent, Says::new(REMOVE, who.pk(), stay, 0))
    }

    pub(super) fn open(&mut self, parent: Place, who: Person) -> Place {
        self.write(parent, Says::new(OPEN, who.pk(), 0, 0))
    }

    pub(super) fn close(&mut self, parent: Place, last: Place) -> Place {
        self.write(parent, Says::new(CLOSE, last.hash, UNIX, 0))
    }

    pub(super) fn seal(&mut self, parent: Place, last: Place) -> Place {
        self.write(parent, Says::new(SEAL, last.hash, 0, 0))
    }

    /// The same entries, arriving in this order.
    pub(super) fn in_order(&self, places: &[usize]) -> Self {
        let entries = places.iter().map(|&it| self.entries[it].clone()).collect();
        Self {
            entries,
            ..self.clone()
        }
    }

    /// The same entries, of which the roster at a view is asked for.
    pub(super) fn at(&self, heads: &[Place]) -> Self {
        Self {
            view: Some(heads.into()),
            ..self.clone()
        }
    }

    pub(super) fn request(&self) -> Value {
        let entries = Vec::from_iter(self.entries.iter().map(|it| hex(it)));
        let view = self.view.as_deref().map(short_ids);
        json!({ "charter": hex(&self.charter), "entries": entries, "view": view })
    }

    /// Adds a case in which every entry is taken.
    pub(super) fn gives(
        &self,
        sheet: &mut Sheet,
        comment: &str,
        heads: &[Place],
        members: &[Member],
    ) -> Result<()> {
        self.case(sheet, comment, "Merged", heads, members)
    }

    pub(super) fn answer(&self, heads: &[Place], members: &[Member]) -> Value {
        let (group, mut members) = (charters::hash_of(&self.charter), members.to_vec());
        members.sort_unstable();
        let mut rank = Vec::from_iter(0..members.len());
        rank.sort_by_key(|&number| {
            let Member { pk, class, .. } = members[number];
            (Reverse(class), Tom1::sha256(&[b"ToM1-rank", &group, &pk]))
        });
        let members = members.iter().map(
            |it| json!({ "pk": hex(&it.pk), "stay": it.stay, "class": it.class, "admin": it.admin }),
        );
        let is = json!({
            "refused": self.refused, "heads": short_ids(heads),
            "members": Vec::from_iter(members), "rank": rank,
        });
        json!({ "is": is })
    }

    pub(super) fn case(
        &self,
        sheet: &mut Sheet,
        comment: &str,
        flag: &str,
        heads: &[Place],
        members: &[Member],
    ) -> Result<()> {
        let result = if self.refused.is_empty() {
            Valid
        } else {
            Invalid
        };
        sheet.add(
            comment,
            &[flag],
            result,
            self.request(),
            &[self.answer(heads, members)],
        )
    }
}

fn short_ids(heads: &[Place]) -> Vec<String> {
    let mut ids = Vec::from_iter(heads.iter().map(|it| &it.hash[..8]));
    ids.sort_unstable();
    listed(&ids.concat(), 8)
}
