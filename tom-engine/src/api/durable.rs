//! Which requests change the store, so that their replies must wait for it. Spec DRV-34.

use super::Request;

/// What a request writes to the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Only a durable node stores it.
    Mail,
    Decision,
}

impl Request {
    pub(crate) const fn change(&self) -> Option<Change> {
        match self {
            Self::Join(_)
            | Self::CancelInvite(_)
            | Self::OpenPort(_)
            | Self::ClosePort(_)
            | Self::Block(_)
            | Self::Unblock(_)
            | Self::Retire(_)
            | Self::Unpin(_)
            | Self::SetName(_)
            | Self::RemoveName(_)
            | Self::SetVerified(_)
            | Self::Grant(_)
            | Self::Revoke(_)
            | Self::ConfirmGrants(_)
            | Self::CreateGroup(_)
            | Self::InviteMember(_)
            | Self::AcceptInvitation(_)
            | Self::RemoveMember(_)
            | Self::SetAdmin(_)
            | Self::LeaveGroup(_) => Some(Change::Decision),
            Self::Recall(_)
            | Self::SendFile(_)
            | Self::GetFile(_)
            | Self::CancelTransfer(_)
            | Self::DeclineInvitation(_)
            | Self::Post(_)
            | Self::PostFile(_)
            | Self::FetchFile(_) => Some(Change::Mail),
            Self::SlowStrangers(request) if request.only_taken => None,
            Self::SlowStrangers(_) => Some(Change::Decision),
            // It changes nothing while it waits for room. Its reply is held once its message is accepted.
            Self::Submit(_) => None,
            // The core signs an anchor only once its record is stored.
            Self::SetAnchor(_) => None,
            Self::Read(_)
            | Self::Outbox(_)
            | Self::Outcomes(_)
            | Self::Path(_)
            | Self::Encryption(_)
            | Self::Prepare(_)
            | Self::Deposit(_)
            | Self::Broadcast(_)
            | Self::Status(_)
            | Self::Peers(_)
            | Self::LookUp(_)
            | Self::Invite(_)
            | Self::Invites(_)
            | Self::Keep(_)
            | Self::Dial(_)
            | Self::Anchor(_)
            | Self::Ports(_)
            | Self::Blocked(_)
            | Self::SignRetirement(_)
            | Self::Retirements(_)
            | Self::Contacts(_)
            | Self::People(_)
            | Self::SafetyNumber(_)
            | Self::Serve(_)
            | Self::Unserve(_)
            | Self::Services(_)
            | Self::Accept(_)
            | Self::ReplyTo(_)
            | Self::Connect(_)
            | Self::Call(_)
            | Self::StreamRead(_)
            | Self::StreamWrite(_)
            | Self::StreamWait(_)
            | Self::StreamClose(_)
            | Self::Find(_)
            | Self::Grants(_)
            | Self::Transfers(_)
            | Self::TransferStatus(_)
            | Self::Offers(_)
            | Self::Groups(_)
            | Self::Members(_)
            | Self::Posts(_)
            | Self::Proofs(_)
            | Self::Subscribe(_)
            | Self::Unsubscribe(_)
            | Self::Subscriptions(_)
            | Self::Publish(_)
            | Self::Publications(_) => None,
        }
    }
}
