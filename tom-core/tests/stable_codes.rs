//! Numbers and names that other programs rely on. These lists may grow, but never change.

use tom_core::api::{
    Command, Event, Input, LinkId, MessageState, Output, RecordKind, Role, WakeReason,
};
use tom_core::error::{DropReason, Misuse, Refusal, TableName};
use tom_core::identity::{Keys, SoftKeys};

macro_rules! pinned {
    ($enum:ty, $list:literal) => {
        for pair in $list.split_whitespace() {
            let (code, name) = pair.split_once('=').unwrap();
            let value = <$enum>::from_code(code.parse().unwrap()).expect(pair);
            assert_eq!(format!("{}={}", value.code(), value.name()), pair);
            assert_eq!(<$enum>::from_name(name), Some(value));
        }
        assert!(<$enum>::ALL.is_sorted_by_key(|value| value.code()));
        assert_eq!(<$enum>::from_code(255), None);
        assert_eq!(<$enum>::from_name(""), None);
    };
}

#[test]
fn plain_enums_keep_their_numbers_and_names() {
    pinned!(
        MessageState,
        "0=pending 1=sent 2=relayed 3=passed 4=delivered 5=read 6=expired"
    );
    pinned!(
        RecordKind,
        "1=Session 2=Outbox 3=Inbox 4=Opened 5=Custody 6=Prekey 7=Accounts 8=Presence 9=Anchor 10=Pair"
    );
    pinned!(Role, "0=client 1=observer 2=relay 3=guardian 4=validator");
    pinned!(
        WakeReason,
        "0=Delivery 1=Ask 2=Forward 3=Housekeeping 4=Overlay 5=Custody 6=Punch"
    );
    pinned!(
        TableName,
        "0=Links 1=Contacts 2=Sessions 3=Pending 4=Outbox 5=Proofs 6=Inbox 7=Opened 8=Delivered
         9=Forwards 10=Returns 11=Routes 12=Asks 13=Jobs 14=Blocks 15=Peers 16=Heard 17=Custody
         18=Punches 19=Accounts 20=AddressBlocks 21=Presence 22=Readings 23=Acquaintances"
    );
    pinned!(
        DropReason,
        "1=Truncated 2=BadLength 3=UnknownFrame 4=NotCanonical 5=BadVersion 6=BadFlags 7=BadKind
         8=TooBig 9=BadCount 10=BadHop 11=BadDst 12=BadContent 20=Expired 21=ExpiryTooFar
         22=NoHops 23=Duplicate 24=NoRoute 25=ForwardFull 26=Backpressure 27=UnknownLink
         28=WrongLink 29=RateLimited 40=BadSeal 41=BadCommit 42=BadTag 43=UnknownSession
         44=Replay 45=TooOld 46=TooFarAhead 47=SealBudget 48=OpenedFull 49=ContactsFull
         50=InboxFull 51=UnknownKid 52=WeakKey 53=AlreadyOpened 54=AlreadyDelivered
         55=UnknownContent 60=RespUnknown 61=RespMismatch 62=BadResp 63=AckUnknown 64=BadProof
         65=AckRepeat 66=NackUnknown 67=BadNack 68=NackLimited 69=ReceiptUnknown 70=ReachUnknown
         71=BadBeat 72=StaleBeat"
    );
}

#[test]
fn variants_with_data_have_numbers_and_names() {
    macro_rules! is {
        ($value:expr, $code:literal, $name:literal) => {
            assert_eq!(($value.code(), $value.name()), ($code, $name));
        };
    }
    let by = *SoftKeys::from_seed([1; 32]).public();
    is!(Input::Tick, 1, "Tick");
    is!(Command::Gossip(b""), 5, "Gossip");
    is!(Output::Close(LinkId(1)), 3, "Close");
    is!(Event::Twin { by }, 8, "Twin");
    is!(Command::SetAnchor([0; 32]), 7, "SetAnchor");
    is!(Command::ReadAnchor(by), 8, "ReadAnchor");
    is!(Command::Unpin(by), 11, "Unpin");
    is!(Command::Pin(by), 12, "Pin");
    is!(Command::Prepare(by), 13, "Prepare");
    is!(Command::Deposit, 14, "Deposit");
    is!(
        Command::report_gap(by, tom_core::wire::Reference([0; 8]), 1),
        9,
        "ReportGap"
    );
    is!(Event::Role { role: Role::Relay }, 10, "Role");
    is!(Event::AnchorSet { version: 1 }, 11, "AnchorSet");
    is!(Event::AnchorRead { peer: by }, 12, "AnchorRead");
    is!(Refusal::NoClock, 4, "NoClock");
    is!(Misuse::NotOpen, 8, "NotOpen");
    is!(Misuse::OutOfOrder, 9, "OutOfOrder");
    is!(Misuse::NotDurable, 10, "NotDurable");
}
