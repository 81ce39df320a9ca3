//! A node may hold back a proof to send it with others. Spec: delivery, "Receiving".

use std::collections::BTreeSet;

/// How long an ACK or a TAKEN may wait, in milliseconds.
pub(super) const BUNDLING_MS: u64 = 20;

/// A proof that a step expected and did not get.
struct Debt {
    proof: String,
    deadline: u64,
    paid: bool,
}

/// The proofs that may still come.
#[derive(Default)]
pub(super) struct Owed {
    debts: Vec<Debt>,
}

impl Owed {
    /// Notes the expected proofs that are missing. Returns those that came and nothing explains.
    pub(super) fn settle(
        &mut self,
        now: u64,
        expected: &BTreeSet<String>,
        got: &BTreeSet<String>,
    ) -> BTreeSet<String> {
        self.debts.retain(|debt| !debt.paid || now <= debt.deadline);
        let mut unexpected = got - expected;
        // One proof may answer two copies, or each may get its own.
        for debt in self
            .debts
            .iter_mut()
            .filter(|debt| got.contains(&debt.proof))
        {
            debt.paid = true;
            unexpected.remove(&debt.proof);
        }
        self.debts
            .extend(expected.difference(got).map(|proof| Debt {
                proof: proof.clone(),
                deadline: now + BUNDLING_MS,
                paid: false,
            }));
        unexpected
    }

    /// Forgets the proofs that can no longer be sent.
    pub(super) fn keep(&mut self, can_be_sent: impl Fn(&str) -> bool) {
        self.debts.retain(|debt| can_be_sent(&debt.proof));
    }

    /// The first proof that had to come before `now`, and the time of the step that expected it.
    pub(super) fn overdue(&self, now: u64) -> Option<(u64, &str)> {
        let debt = self
            .debts
            .iter()
            .find(|debt| !debt.paid && debt.deadline < now)?;
        Some((debt.deadline - BUNDLING_MS, &debt.proof))
    }
}
