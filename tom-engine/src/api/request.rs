//! What an application can ask of a node. In JSON a request is an object with its name in the field `do`.

use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::declare::requests;
use super::{Address, Hex, Id, ReceivedId};

requests! {
    /// Puts a message into the outbox, or fails if that is full. Events report its progress.
    "submit" Submit -> reply::Submitted {
        /// The recipient.
        to: Address,
        /// The payload.
        hex: Hex,
        [/** The lifetime in seconds, from 1 to 86,100, which is the default. */ life_s: Option<u64>],
        [/** Asks relays to name themselves. `path` shows them once the message is proven. */ trace: bool],
        [/** The name of the recipient's port. It has to be open, and a node of release 0.2 has none. */ port: Option<String>],
        [/** Neither end tells the other its addresses. A node of release 0.2 drops such a message. */ quiet: bool],
        [/** The user has not asked for it, as with a bot's answer, so it makes its recipient no contact. */ automatic: bool],
        [/** For how many milliseconds to wait for room in the outbox. Messages that wait for one port of one recipient are accepted in order. */ wait_ms: u32],
    }
    /// Sends a read receipt.
    "read" Read -> reply::Done {
        /// The sender of the message.
        from: Address,
        /// The message.
        id: ReceivedId,
    }
    /// Lists the messages under way, oldest first.
    "outbox" Outbox -> Vec<reply::Unsettled> {}
    /// Stops sending a message, and tells its holders to delete it.
    "recall" Recall -> reply::Done {
        /// The message.
        id: Id,
    }
    /// Gives the attempts made for a message, or null if the node has forgotten it.
    "path" Path -> Option<reply::Path> {
        /// The message.
        id: Id,
    }
    /// Sends up to 1,000 bytes to everybody in the open network. Nothing proves that they arrive.
    "broadcast" Broadcast -> reply::Done {
        /// The payload.
        hex: Hex,
    }
    /// Gives the node's address, links, role, score and counters.
    "status" Status -> reply::Status {}
    /// Lists the peer records that the node knows, with the names that their owners claim.
    "peers" Peers -> Vec<reply::KnownPeer> {}
    /// Starts a lookup, whose results appear in `peers`.
    "look_up" LookUp -> reply::Done {
        /// The handle to look near: 16 digits.
        handle: Hex,
    }
    /// Makes an invite to this node.
    "invite" Invite -> reply::Invite {
        [/** Each `HOST:PORT` to name. Default: every way to the node, with relays if it is behind a NAT. */ at: Vec<String>],
        [/** The name to claim. Default: the node's own. */ name: Option<String>],
    }
    /// Dials the maker of an invite until they answer, and again whenever they are lost.
    "join" Join -> reply::Joining {
        /// `tom://...`
        invite: String,
    }
    /// Stays linked with a peer.
    "keep" Keep -> reply::Done {
        /// `ADDRESS@HOST:PORT`
        peer: String,
    }
    /// Dials a peer once, unless there is a link. `ok` says whether there is one.
    "dial" Dial -> reply::Done {
        /// `ADDRESS@HOST:PORT`
        peer: String,
        [/** Answers within 5 s, and goes on trying as `join` does. */ retry: bool],
    }
    /// Reads an anchor. The reply says nothing if `answered` is 0.
    "anchor" Anchor -> reply::Anchor {
        [/** Its owner. Default: this node. */ of: Option<Address>],
    }
    /// Publishes the next version of this node's anchor, and reads it back.
    "set_anchor" SetAnchor -> reply::Anchor {
        /// The state: 32 bytes.
        hex: Hex,
        [/** Answers as soon as it is signed, without reading it back. */ unconfirmed: bool],
    }
    /// Opens a port for messages, or changes who may write to it. It stays open across restarts.
    "open_port" OpenPort -> reply::OpenedPort {
        /// Its name, such as `org.example.chat`.
        port: String,
        [/** Who may write to it. */ allow: Vec<Address>],
        [/** Everybody may. */ public: bool],
    }
    /// Closes a port. Messages that have arrived can still be read.
    "close_port" ClosePort -> reply::Done {
        /// Its name.
        port: String,
    }
    /// Lists the open ports.
    "ports" Ports -> Vec<reply::OpenedPort> {}
    /// Closes every port and service to an address. Its messages get no proof, and it is not told.
    "block" Block -> reply::Done {
        /// The address.
        address: Address,
    }
    /// Lifts a block. Messages that have not expired may then arrive.
    "unblock" Unblock -> reply::Done {
        /// The address.
        address: Address,
    }
    /// Lists the blocked addresses.
    "blocked" Blocked -> Vec<Address> {}
    /// Takes streams and calls under a name. Only this node, those allowed and holders of grants get in.
    [skip] "serve" Serve -> reply::Done {
        /// `NAME`, or `NAME@ADDRESS` if that address's grants count too.
        service: String,
        [/** Who may use it. */ allow: Vec<Address>],
        [/** Everybody may. */ public: bool],
        [/** Enters it in the directory. */ list: bool],
        [/** What to find it by there. */ tags: Vec<String>],
        [/** The owner's grant with right 31, to list another's name. */ grant: Option<Hex>],
        [/** Makes it a tool of `tom mcp`, and says what it does. */ description: Option<String>],
        [/** That tool's JSON Schema, as text. */ input_schema: Option<String>],
    }
    /// Ends a service. Streams that were accepted go on.
    [skip] "unserve" Unserve -> reply::Done {
        /// Its name.
        service: String,
    }
    /// Lists this node's services.
    [skip] "services" Services -> Vec<reply::Served> {}
    /// Waits for the next stream or call of a service.
    [skip] "accept" Accept -> reply::Accepted {
        /// Its name.
        service: String,
    }
    /// Answers a call, and closes its stream.
    [skip] "reply" ReplyTo -> reply::Done {
        /// The call.
        stream: u64,
        /// At most 120,000 bytes.
        hex: Hex,
    }
    /// Opens a stream to a service.
    [skip] "connect" Connect -> reply::Connected {
        /// `NAME` or `NAME@ADDRESS`
        service: String,
        [/** The providers, in the order of trying. Default: those in the directory. */ to: Vec<Address>],
        [/** What those must all have. */ tags: Vec<String>],
        [/** What lets this node in. */ grant: Option<Hex>],
        [/** Default: 10,000. */ deadline_ms: Option<u32>],
    }
    /// Sends a request to a service, and waits for the outcome.
    [skip] "call" Call -> reply::Called {
        /// `NAME` or `NAME@ADDRESS`
        service: String,
        /// At most 120,000 bytes.
        hex: Hex,
        [/** The providers, in the order of trying. Default: those in the directory. */ to: Vec<Address>],
        [/** What those must all have. */ tags: Vec<String>],
        [/** What lets this node in. */ grant: Option<Hex>],
        [/** Default: 10,000. */ deadline_ms: Option<u32>],
        [/** It may run more than once, so a silent provider can be replaced. */ idempotent: bool],
    }
    /// Waits for bytes of a stream, or for its end.
    [skip] "stream_read" StreamRead -> reply::Chunk {
        /// The stream.
        stream: u64,
    }
    /// Writes to a stream, and waits until there is room for more.
    [skip] "stream_write" StreamWrite -> reply::Done {
        /// The stream.
        stream: u64,
        /// At most 120,000 bytes.
        hex: Hex,
        [/** These are the last. */ end: bool],
    }
    /// Waits until the other application has read up to the end. Nothing else proves that.
    [skip] "stream_wait" StreamWait -> reply::Done {
        /// The stream.
        stream: u64,
    }
    /// Lets go of a stream. If its end was written, all of it still leaves. Otherwise it is reset.
    [skip] "stream_close" StreamClose -> reply::Done {
        /// The stream.
        stream: u64,
    }
    /// Finds providers in the directory. Anybody can offer a name without an owner.
    [skip] "find" Find -> Vec<reply::Provider> {
        /// `NAME` or `NAME@ADDRESS`
        service: String,
        [/** What they must all have. */ tags: Vec<String>],
    }
    /// Signs a right to use a service. It is of no use to anybody but its holder.
    [skip] "grant" Grant -> reply::Granted {
        /// Who gets it.
        holder: Address,
        /// The service's name.
        service: String,
        [/** Bits that the service gives a meaning. Default: all but 31, which allows listing. */ rights: Option<u32>],
        [/** Default: a day. At most 30. */ life_s: Option<u64>],
        [/** How often it may be passed on, up to 3. */ depth: u8],
        [/** A grant that this node holds, to pass on. */ parent: Option<Hex>],
        [/** It does not let its holder publish in the topic of that name. */ only_service: bool],
        [/** It lets its holder publish in the topic of that name, and opens no service. */ only_topic: bool],
    }
    /// Lists the valid grants that this node has signed.
    [skip] "grants" Grants -> Vec<reply::Granted> {}
    /// Revokes a grant that this node has signed, and all made from it. Another provider honours it until its message arrives.
    [skip] "revoke" Revoke -> reply::Done {
        /// The grant.
        grant: Hex,
        [/** Whom to tell, besides its issuer. */ providers: Vec<Address>],
    }
    /// Opens grants that are shut because a revocation may have been lost. Without fields: those that `grants` lists.
    [skip] "confirm_grants" ConfirmGrants -> reply::Done {
        [/** These, but nothing that was passed on from them. */ grants: Vec<Hex>],
        [/** Every grant that these have issued, even one whose revocation was lost. */ issuers: Vec<Address>],
    }
    /// Offers a file or a folder. The node serves it, across restarts, until it has arrived or has rested for a day.
    [skip] "send_file" SendFile -> reply::Transfer {
        /// The recipient.
        to: Address,
        /// Its whole path.
        path: String,
    }
    /// Accepts an offer, or resumes a transfer that has failed. It writes over nothing.
    [skip] "get_file" GetFile -> reply::Transfer {
        /// Its id.
        transfer: Hex,
        /// The whole path of an existing folder.
        into: String,
    }
    /// Declines an offer, or ends a transfer.
    [skip] "cancel_transfer" CancelTransfer -> reply::Transfer {
        /// Its id.
        transfer: Hex,
    }
    /// Lists offers and transfers, the one that has rested longest first.
    [skip] "transfers" Transfers -> Vec<reply::Transfer> {}
    /// Makes a group, with this node as its owner.
    [skip] "create_group" CreateGroup -> reply::Group {
        /// Up to 64 bytes.
        name: String,
    }
    /// Lists this node's groups, and its invitations.
    [skip] "groups" Groups -> Vec<reply::Group> {}
    /// Lists the members of a group, and whom this node has invited.
    [skip] "members" Members -> Vec<reply::Member> {
        /// The group.
        group: Hex,
    }
    /// Invites somebody, who has a day to answer. It needs the owner or an admin.
    [skip] "invite_member" InviteMember -> reply::Done {
        /// The group.
        group: Hex,
        /// Whom to invite.
        address: Address,
    }
    /// Accepts an invitation. This node is a member once its inviter has heard of that.
    [skip] "accept_invitation" AcceptInvitation -> reply::Group {
        /// The group.
        group: Hex,
    }
    /// Declines an invitation, and tells its inviter.
    [skip] "decline_invitation" DeclineInvitation -> reply::Done {
        /// The group.
        group: Hex,
    }
    /// Removes a member, or withdraws an invitation. They get no post whose author knows of that.
    [skip] "remove_member" RemoveMember -> reply::Done {
        /// The group.
        group: Hex,
        /// Whom to remove.
        address: Address,
    }
    /// Makes a member an admin, or ends that. It needs the owner.
    [skip] "set_admin" SetAdmin -> reply::Done {
        /// The group.
        group: Hex,
        /// The member.
        address: Address,
        /// Whether they are to be one.
        admin: bool,
        [/** Also takes back all that they did from their first removal on. */ undo: bool],
    }
    /// Leaves a group. If its owner leaves, its admins stay as they are.
    [skip] "leave_group" LeaveGroup -> reply::Done {
        /// The group.
        group: Hex,
        [/** Even if some of this node's posts are not proven. */ force: bool],
    }
    /// Posts to a group. It is delivered to a member only once `proofs` says so.
    [skip] "post" Post -> reply::Post {
        /// The group.
        group: Hex,
        /// At most 16,384 bytes, or 800 if a member is on a radio.
        hex: Hex,
    }
    /// Gives the next posts in the order of arrival, with this node's own. Ask again for more.
    [skip] "posts" Posts -> Vec<reply::Post> {
        /// The group.
        group: Hex,
        [/** The `place` of the last one that you have had. */ after: u64],
        [/** Answers only once there is one. */ wait: bool],
    }
    /// Says for each member whether it has proven one of this node's posts.
    [skip] "proofs" Proofs -> Vec<reply::Proof> {
        /// The group.
        group: Hex,
        /// Its id.
        post: Hex,
    }
    /// Hashes a file or a folder, and then posts it. Members fetch it from whoever has it.
    [skip] "post_file" PostFile -> reply::Post {
        /// The group.
        group: Hex,
        /// Its whole path.
        path: String,
    }
    /// Fetches a post's file, and answers when it is whole. `transfers` shows its progress.
    [skip] "fetch_file" FetchFile -> reply::Transfer {
        /// The group.
        group: Hex,
        /// Its id.
        post: Hex,
        /// The whole path of an existing folder.
        into: String,
    }
    /// Subscribes to a topic, until as many `unsubscribe` have come or the node stops.
    [skip] "subscribe" Subscribe -> reply::Subscription {
        /// `NAME`, or `NAME@ADDRESS` if only that address and those with its grant may publish.
        name: String,
        [/** Makes it private to those who know this. Choose one that nobody can guess. */ secret: Option<String>],
    }
    /// Ends a subscription.
    [skip] "unsubscribe" Unsubscribe -> reply::Done {
        /// Its id.
        topic: Hex,
    }
    /// Lists this node's topics.
    [skip] "subscriptions" Subscriptions -> Vec<reply::Subscription> {}
    /// Publishes in a topic that this node has subscribed to. Nothing proves that it arrives.
    [skip] "publish" Publish -> reply::Subscription {
        /// Its id.
        topic: Hex,
        /// At most 16,384 bytes.
        hex: Hex,
        [/** The owner's, for the topic's name and with right 0. */ grant: Option<Hex>],
    }
    /// Gives the next publications in the order of arrival, with this node's own.
    [skip] "publications" Publications -> Vec<reply::Publication> {
        /// Its id.
        topic: Hex,
        [/** The `place` of the last one that you have had. */ after: u64],
        [/** Answers only once there is one. */ wait: bool],
    }
}
