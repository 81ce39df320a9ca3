//! Forges the frames of accounts, presence and audits.

use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::wire::Candidates;
use tom_core::wire::open::{Claim, Locator, Order, Presence, RoleFrame, RoleFrameType, Vitals};

use super::ring::{made, route};
use super::world::EPOCH;

/// `None`: this whole frame is not a valid frame of these chapters.
pub fn parse(frame: &[u8]) -> Option<RoleFrame<'_>> {
    RoleFrame::parse(RoleFrameType::from_code(frame[0])?, &frame[3..]).ok()
}

pub fn bytes(frame: RoleFrame<'_>) -> Vec<u8> {
    made(|out| frame.emit(out))
}

/// An order to audit a member that has a private address.
pub fn order(by: &SoftKeys, member: &PublicKey, time: u32, back: u64) -> Order<'static> {
    let locator = Locator {
        service: 3,
        coordinates: [0; 3],
        addresses: Candidates::parse(&[1, 4, 6, 10, 0, 0, 2, 9, 0]).expect("a list"),
    };
    Order {
        signature: [0; 64],
        observer: [0; 32],
        time,
        back,
        member: *member.as_bytes(),
        locator,
    }
    .signed_by(by)
}

/// A well-formed frame with valid signatures, and often with extreme values.
pub fn any(kind: u8, by: &SoftKeys, about: &PublicKey, with: u8) -> RoleFrame<'static> {
    let (today, point) = (
        (EPOCH / 86_400) as u16,
        u64::from_be_bytes(about.handle().0),
    );
    let pick = |shift: u8| usize::from(with >> shift & 3);
    let claim = |n: u8| {
        let day = [today, today, today - 40, 0][pick(2 + n)];
        Claim::sign(by, day, [0, 1, 2, u32::MAX][pick(6)], [with ^ n; 32])
    };
    match kind % 5 {
        0 => RoleFrame::Vitals(Vitals {
            standing: with % 101,
            probation: with & 1 == 1,
            balance: with.cast_signed() % 101,
            prompt: (with % 18).checked_sub(1),
            delay: with.checked_sub(1),
            lost: (with / 15).checked_sub(1),
        }),
        1 => RoleFrame::PresenceAsk(*about.as_bytes()),
        2 => RoleFrame::Presence(Presence {
            key: *by.public().as_bytes(),
            first: [0, 1, today, u16::MAX][pick(3)],
            days: [0, 1, 2, u16::MAX][pick(5)],
            claims: [0, 1, 2].map(|n| (n < with % 4).then(|| claim(n))),
        }),
        3 => RoleFrame::Audit(order(by, about, EPOCH as u32 + 2 * u32::from(with), point)),
        _ => RoleFrame::Audited {
            point,
            passed: with & 1 == 1,
        },
    }
}

/// Such a frame, in a ROUTE if it needs one.
pub fn lie(kind: u8, by: &SoftKeys, about: &PublicKey, with: u8) -> Vec<u8> {
    let frame = any(kind, by, about, with);
    let target = match frame {
        RoleFrame::Audit(order) => order.point(),
        RoleFrame::Audited { point, .. } => point,
        _ => return bytes(frame),
    };
    route(with.into(), with % 3, target, &bytes(frame))
}
