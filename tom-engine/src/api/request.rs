//! What an application can ask of a node. In JSON a request is an object with its name in the field `do`.

use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::declare::requests;
use super::{Address, Hex, Id};

requests! {
    /// Puts a message into the outbox, or fails if the outbox is still full after `wait_ms`. Events report its progress.
    "submit" Submit -> reply::Submitted {
        /// The recipient's address.
        to: Address,
        /// The message's payload.
        hex: Hex,
        [/** The message's lifetime in seconds, from 1 to 86,100. Default: 86,100. */ life_s: Option<u64>],
        [/** Whether to ask relays to name themselves. The request `path` lists them once the message is proven. */ trace: bool],
        [/** The name of the recipient's port, which has to be open. */ port: Option<String>],
        [/** Whether both ends keep their IP addresses from each other. */ quiet: bool],
        [/** Whether a program sends this unasked, as a bot does. The recipient then does not become a contact, and a bot there does not answer. */ automatic: bool],
        [/** Whether the message waits, and may expire, rather than leave without hybrid encryption. */ require_hybrid: bool],
        [/** For how many milliseconds to wait for room in the outbox. Messages that wait for the same port of one recipient are accepted in order. Default: 0. */ wait_ms: u32],
        ..invites
    }
    /// Tells the sender of a received message that it was read.
    "read" Read -> reply::Done {
        /// The sender of the message.
        from: Address,
        /// The id of the message that was read.
        id: Id,
    }
    /// Lists the outgoing messages that are still under way, oldest first.
    "outbox" Outbox -> Vec<reply::Unsettled> {}
    /// Lists how the messages have ended whose outcome no program has seen, also in earlier runs: the proven ones and then the others, each oldest first.
    "outcomes" Outcomes -> Vec<reply::Ended> {
        [/** Whether those that it lists count as seen, and are not listed again. The request `path` does that for one. */ seen: bool],
    }
    /// Stops sending a message, and tells the nodes that hold it to delete it. The request `path` says whether they have.
    "recall" Recall -> reply::Done {
        /// The id of the message to recall.
        id: Id,
    }
    /// Returns the attempts to deliver a message, or null if the node has forgotten the message. If it has ended, its outcome counts as seen.
    "path" Path -> Option<reply::Path> {
        /// The id of an outgoing message.
        id: Id,
    }
    /// Returns how messages to a peer are encrypted.
    "encryption" Encryption -> reply::Encryption {
        /// The peer's address.
        address: Address,
    }
    /// Starts to fetch a key for hybrid encryption, so that the first message to a peer need not wait for one. The peer's node sees the interest.
    "prepare" Prepare -> reply::Done {
        /// The peer's address.
        address: Address,
    }
    /// Gives the unproven messages and the recalls to holders now, before the node stops or sleeps. The reply comes within 2 s, or later over a slow carrier, and is `ok` if each message is proven or has a holder, and the holders have confirmed each recall.
    "deposit" Deposit -> reply::Done {}
    /// Forgets the pair keys with a peer, so that messages to it may be classical again. Only the user should decide this.
    "unpin" Unpin -> reply::Done {
        /// The peer's address.
        address: Address,
    }
    /// Sends up to 1,000 bytes to everybody in the open network, without proof of delivery.
    "broadcast" Broadcast -> reply::Done {
        /// The broadcast's payload.
        hex: Hex,
    }
    /// Returns the node's address, links, role, score and counters.
    "status" Status -> reply::Status {}
    /// Lists the peer records that the node knows, with the names that their owners claim.
    "peers" Peers -> Vec<reply::KnownPeer> {}
    /// Starts a search for peer records. The request `peers` lists the results.
    "look_up" LookUp -> reply::Done {
        /// The handle to search near, as 16 hexadecimal digits.
        handle: Hex,
    }
    /// Creates an invite with which others can reach this node.
    "invite" Invite -> reply::Invite {
        [/** Each `HOST:PORT` to put in the invite. Default: all of the node's addresses, and relays if it is behind a NAT. */ at: Vec<String>],
        [/** The name to claim in the invite. Default: the node's own name. */ name: Option<String>],
    }
    /// Lists this node's invites that have a secret and still work, oldest first. Only one that was made with `meet` on and without `at` has a secret.
    [skip] "invites" Invites -> Vec<reply::OpenInvite> {}
    /// Ends an invite's secret, with which its holders find this node through the DHT. The address, places and relays in it stay true, and those who have met this node stay in touch.
    [skip] "cancel_invite" CancelInvite -> reply::Done {
        /// The invite, or its id.
        invite: String,
    }
    /// Dials the maker of an invite until they answer, and again whenever the link is lost.
    "join" Join -> reply::Joining {
        /// The invite, which begins with `tom://`.
        invite: String,
    }
    /// Dials a peer now, and again whenever the link is lost.
    "keep" Keep -> reply::Done {
        /// The peer, as `ADDRESS@HOST:PORT`.
        peer: String,
    }
    /// Dials a peer once, unless it is linked already. The reply's `ok` says whether there is a link now.
    "dial" Dial -> reply::Done {
        /// The peer, as `ADDRESS@HOST:PORT`.
        peer: String,
        [/** Whether to keep dialling, as the request `join` does. The reply then comes within 5 s. */ retry: bool],
    }
    /// Reads the 32 bytes that an identity has published. If the reply's `answered` is 0, nothing is known.
    "anchor" Anchor -> reply::Anchor {
        [/** The address of the anchor's owner. Default: this node. */ of: Option<Address>],
    }
    /// Publishes the next version of this node's anchor, and reads it back from the observers.
    "set_anchor" SetAnchor -> reply::Anchor {
        /// The anchor's new state, which has 32 bytes.
        hex: Hex,
        [/** Whether to reply as soon as the anchor is signed, without reading it back. */ unconfirmed: bool],
    }
    /// Opens a port for messages, or changes who may write to it. The port stays open across restarts.
    "open_port" OpenPort -> reply::OpenedPort {
        /// The port's name, such as `org.example.chat`.
        port: String,
        [/** The addresses that may write to the port. */ allow: Vec<Address>],
        [/** Whether everybody may write to the port. */ public: bool],
        [/** Whether the port takes only messages with hybrid encryption, and this node sends only such to that port of others. Default: no, or as before if the port is open. */ require_hybrid: Option<bool>],
    }
    /// Closes a port. Messages that have already arrived can still be read.
    "close_port" ClosePort -> reply::Done {
        /// The port's name.
        port: String,
    }
    /// Lists the open ports.
    "ports" Ports -> Vec<reply::OpenedPort> {}
    /// Closes every port and service to an address. Its messages get no proof, and it is not told of the block. The invites whose secret it has used are cancelled.
    "block" Block -> reply::Done {
        /// The address to block.
        address: Address,
    }
    /// Lifts a block. Messages from that address that have not expired may then arrive. A retired key stays shut out.
    "unblock" Unblock -> reply::Done {
        /// The address to unblock.
        address: Address,
    }
    /// Lists the blocked addresses.
    "blocked" Blocked -> Vec<Address> {}
    /// Sets whether a stranger's messages are taken ever more slowly. Contacts and named ports are never slowed. It is on in `tom node` and off in a library. Once it is turned off, it stays off across restarts.
    "slow_strangers" SlowStrangers -> reply::Done {
        /// Whether to slow strangers.
        on: bool,
        [/** Whether the messages that a program has taken count too, as they should if a person has to read them. Over the local API this ends with the connection. */ taken: bool],
        [/** Whether to change only `taken`, and leave slowing on or off as it is. */ only_taken: bool],
    }
    /// Lists the contacts: those whom the user has written to, offered a file, invited to a group or joined.
    [skip] "contacts" Contacts -> Vec<reply::Contact> {}
    /// Lists the address book: everybody who has a name or is verified.
    [skip] "people" People -> Vec<reply::Person> {
        [/** Further addresses to list, for their marks. */ also: Vec<Address>],
    }
    /// Gives an address one of the user's own names, which makes it a contact. Whoever had that name loses it.
    [skip] "set_name" SetName -> reply::Person {
        /// The name. A node with a `names` file takes one word of up to 32 letters, digits, `-`, `_` and `.`.
        name: String,
        /// The person's address.
        address: Address,
    }
    /// Removes one of the user's own names.
    [skip] "remove_name" RemoveName -> reply::Person {
        /// The name.
        name: String,
    }
    /// Records that the user has compared the safety number with somebody, or takes that back.
    [skip] "set_verified" SetVerified -> reply::Person {
        /// The person's address.
        address: Address,
        /// Whether the address is verified from now on.
        verified: bool,
    }
    /// Returns the digits that two people compare, to be sure that each has the other's address. Nothing is sent or stored.
    [skip] "safety_number" SafetyNumber -> reply::SafetyNumber {
        /// The other person's address.
        address: Address,
    }
    /// Signs the statement that retires this node's key, and lists whom to tell. Nothing is sent or stored. Whoever has the statement can retire the key, for good.
    [skip] "sign_retirement" SignRetirement -> reply::Retirement {}
    /// Retires a key at this node, for good, and tells others until each has proven it. Nothing goes to that key any more, and nothing is taken from it.
    [skip] "retire" Retire -> reply::Retirement {
        /// A text with the statement, which begins with `tom-retired:`.
        statement: String,
        [/** Whom to tell, besides those who are being told. Default: nobody, or when this node's own key is first retired, everybody that `sign_retirement` lists. */ tell: Vec<Address>],
        [/** Whether to give up on those who have not proven it so far. */ stop_telling: bool],
    }
    /// Lists the retired keys that this node has heard of.
    [skip] "retirements" Retirements -> Vec<reply::Retirement> {}
    /// Offers a service, which takes streams and calls. It admits only this node, allowed addresses and holders of grants.
    [skip] "serve" Serve -> reply::Done {
        /// The service's name: `NAME`, or `NAME@ADDRESS` to honour that address's grants too.
        service: String,
        [/** The addresses that may use the service without a grant. */ allow: Vec<Address>],
        [/** Whether everybody may use the service. */ public: bool],
        [/** Whether to list the service in the directory. */ list: bool],
        [/** The tags by which others can find the service in the directory. */ tags: Vec<String>],
        [/** A grant from the name's owner with right 31. It is needed to list a name that another address owns. */ grant: Option<Hex>],
        [/** What the service does. With a description, `tom mcp` offers the service as a tool. */ description: Option<String>],
        [/** The JSON Schema of the MCP tool's arguments, as text. */ input_schema: Option<String>],
        [/** Whether a stream's caller waits until its first read or write. Closing the stream before that refuses it, and the caller tries its next provider. */ deferred: bool],
        [/** Whether it takes only streams. The node then refuses each call, so that its caller knows that it has not run. */ no_calls: bool],
    }
    /// Stops offering a service. Streams that were already accepted stay open.
    [skip] "unserve" Unserve -> reply::Done {
        /// The service's name.
        service: String,
    }
    /// Lists the services that this node offers.
    [skip] "services" Services -> Vec<reply::Served> {}
    /// Waits for the next stream or call to one of this node's services.
    [skip] "accept" Accept -> reply::Accepted {
        /// The service's name.
        service: String,
    }
    /// Answers a call, and closes the call's stream.
    [skip] "reply" ReplyTo -> reply::Done {
        /// The number of the call's stream, as the request `accept` gave it.
        stream: u64,
        /// The answer, of at most 120,000 bytes.
        hex: Hex,
    }
    /// Opens a stream to a service.
    [skip] "connect" Connect -> reply::Connected {
        /// The service's name: `NAME` or `NAME@ADDRESS`.
        service: String,
        [/** The providers to try, in this order. Default: the providers in the directory. */ to: Vec<Address>],
        [/** The tags that a provider from the directory must all have. */ tags: Vec<String>],
        [/** A grant that admits this node to the service. */ grant: Option<Hex>],
        [/** How long to try, in milliseconds. Default: 10,000, and more on a slow way. */ deadline_ms: Option<u32>],
        ..invites
    }
    /// Sends a request to a service, and waits for the outcome.
    [skip] "call" Call -> reply::Called {
        /// The service's name: `NAME` or `NAME@ADDRESS`.
        service: String,
        /// The request, of at most 120,000 bytes.
        hex: Hex,
        [/** The providers to try, in this order. Default: the providers in the directory. */ to: Vec<Address>],
        [/** The tags that a provider from the directory must all have. */ tags: Vec<String>],
        [/** A grant that admits this node to the service. */ grant: Option<Hex>],
        [/** How long to wait for the reply, in milliseconds. Default: 10,000, and more on a slow way. */ deadline_ms: Option<u32>],
        [/** Whether the call may safely run more than once. If so, another provider is tried when one stays silent. */ idempotent: bool],
        ..invites
    }
    /// Waits for the next bytes of a stream, or for its end.
    [skip] "stream_read" StreamRead -> reply::Chunk {
        /// The stream's number.
        stream: u64,
    }
    /// Writes to a stream, and waits until there is room for more.
    [skip] "stream_write" StreamWrite -> reply::Done {
        /// The stream's number.
        stream: u64,
        /// The bytes to write, at most 120,000.
        hex: Hex,
        [/** Whether these are the last bytes in this direction. */ end: bool],
        [/** Reply only once the other node has all bytes so far. A reset then loses none of them. */ flush: bool],
    }
    /// Waits until the application at the other end has read a stream to its end. Nothing else proves that it has.
    [skip] "stream_wait" StreamWait -> reply::Done {
        /// The stream's number.
        stream: u64,
    }
    /// Releases a stream. If its end was written, the remaining bytes are still sent. Otherwise the stream is reset.
    [skip] "stream_close" StreamClose -> reply::Done {
        /// The stream's number.
        stream: u64,
    }
    /// Finds a service's providers in the directory. Anybody can offer a name that has no owner.
    [skip] "find" Find -> Vec<reply::Provider> {
        /// The service's name: `NAME` or `NAME@ADDRESS`.
        service: String,
        [/** The tags that a provider must all have. */ tags: Vec<String>],
    }
    /// Signs a grant, which lets one address use a service. The grant is useless to anybody else.
    [skip] "grant" Grant -> reply::Granted {
        /// The address that gets the grant.
        holder: Address,
        /// The service's name.
        service: String,
        [/** The rights, one bit each. The service defines bits 0 to 30, and bit 31 allows listing it. Default: bits 0 to 30. */ rights: Option<u32>],
        [/** The grant's lifetime in seconds, at most 30 days. Default: one day. */ life_s: Option<u64>],
        [/** How many times the grant may be passed on, at most 3. */ depth: u8],
        [/** A grant that this node holds and passes on. */ parent: Option<Hex>],
        [/** Whether the grant is only for the service, and not for publishing in the topic of the same name. */ only_service: bool],
        [/** Whether the grant is only for publishing in the topic of this name, and not for the service. */ only_topic: bool],
    }
    /// Lists the valid grants that this node has signed.
    [skip] "grants" Grants -> Vec<reply::Granted> {
        [/** Whether to list a revoked grant too, until each provider has proven that it knows. */ revoking: bool],
    }
    /// Revokes a grant that this node has signed, and all grants derived from it. Other providers honour it until they are told.
    [skip] "revoke" Revoke -> reply::Done {
        /// The grant to revoke.
        grant: Hex,
        [/** The providers or subscribers to tell, besides the grant's issuer. */ providers: Vec<Address>],
    }
    /// Accepts grants again that are refused because a revocation may have been lost. Default: all that the request `grants` lists.
    [skip] "confirm_grants" ConfirmGrants -> reply::Done {
        [/** The grants to accept again. Grants that were derived from them stay refused. */ grants: Vec<Hex>],
        [/** The issuers whose grants are all accepted again, including any whose revocation was lost. */ issuers: Vec<Address>],
    }
    /// Offers a file or a folder. The node serves it, across restarts, until it has arrived or has been idle for a day.
    [skip] "send_file" SendFile -> reply::Transfer {
        /// The recipient's address.
        to: Address,
        /// The absolute path of the file or folder.
        path: String,
        [/** Leave out what cannot be sent, such as links inside the folder, instead of failing. */ skip_unsendable: bool],
        [/** How many paths follow that are sent together with this one. They are offered in that order, and the recipient learns to expect them. */ more: u32],
        [/** For how many milliseconds to wait if too many transfers are being read or under way. Paths that wait for one recipient are taken in order. Default: 0. */ wait_ms: u32],
        ..invites
    }
    /// Accepts an offered file or folder, or resumes a failed transfer. It never overwrites anything.
    [skip] "get_file" GetFile -> reply::Transfer {
        /// The transfer's id.
        transfer: Hex,
        /// The absolute path of the existing folder to write into.
        into: String,
        [/** Choose another name where one is taken or the disk cannot hold it, instead of failing. */ rename: bool],
        [/** For how many milliseconds to wait if too many transfers are under way. Default: 0. */ wait_ms: u32],
    }
    /// Declines an offered file, or cancels a transfer.
    [skip] "cancel_transfer" CancelTransfer -> reply::Transfer {
        /// The transfer's id.
        transfer: Hex,
    }
    /// Lists offers and transfers of files, oldest first. Of those that have ended, it has only the last 256.
    [skip] "transfers" Transfers -> Vec<reply::Transfer> {}
    /// Returns one transfer, also if `transfers` no longer lists it. The node keeps the last 16,384 outcomes for 30 days, but that of a file that it has received for a day.
    [skip] "transfer_status" TransferStatus -> reply::Transfer {
        /// The transfer's id.
        transfer: Hex,
        [/** Whether to wait until it is done, has failed or is cancelled. */ wait: bool],
    }
    /// Lists the offers of files that this node has not answered, oldest first.
    [skip] "offers" Offers -> Vec<reply::Transfer> {
        [/** The ids in the previous reply. */ known: Vec<Hex>],
        [/** Whether to wait, if the offers are exactly those in `known`, until an incoming transfer is new or has changed. */ wait: bool],
    }
    /// Creates a group that this node owns.
    [skip] "create_group" CreateGroup -> reply::Group {
        /// The group's name, of at most 64 bytes.
        name: String,
    }
    /// Lists this node's groups, and the invitations that it has received.
    [skip] "groups" Groups -> Vec<reply::Group> {}
    /// Lists the members of a group, and the addresses that this node has invited to it.
    [skip] "members" Members -> Vec<reply::Member> {
        /// The group's id.
        group: Hex,
    }
    /// Invites somebody to a group. They have a day to answer. Only the owner and admins may invite.
    [skip] "invite_member" InviteMember -> reply::Done {
        /// The group's id.
        group: Hex,
        /// The address to invite.
        address: Address,
        ..invites
    }
    /// Accepts an invitation to a group. This node becomes a member once its inviter has received the answer.
    [skip] "accept_invitation" AcceptInvitation -> reply::Group {
        /// The group's id.
        group: Hex,
    }
    /// Declines an invitation to a group, and tells the inviter.
    [skip] "decline_invitation" DeclineInvitation -> reply::Done {
        /// The group's id.
        group: Hex,
    }
    /// Removes a member, or withdraws an invitation. Once an author knows of the removal, its posts no longer go to that address.
    [skip] "remove_member" RemoveMember -> reply::Done {
        /// The group's id.
        group: Hex,
        /// The address to remove.
        address: Address,
    }
    /// Promotes a member to admin or to owner, or demotes an admin. Only the group's owner may do this.
    [skip] "set_admin" SetAdmin -> reply::Done {
        /// The group's id.
        group: Hex,
        /// The member's address.
        address: Address,
        /// Whether the member is to be an admin.
        admin: bool,
        [/** Whether demoting also reverts all that the admin did, from their first removal of a member on. */ undo: bool],
        [/** Whether promoting hands the group over, so that the member is its owner and this node an admin. */ owner: bool],
        [/** Has no effect. */ force: bool],
    }
    /// Leaves a group. An owner first hands it over to the earliest admin, or else to the earliest member.
    [skip] "leave_group" LeaveGroup -> reply::Done {
        /// The group's id.
        group: Hex,
        [/** Whether to leave even if some of this node's posts are not proven by every member, or nobody who stays can invite. */ force: bool],
    }
    /// Posts to a group. The post is delivered to a member only once the request `proofs` says so.
    [skip] "post" Post -> reply::Post {
        /// The group's id.
        group: Hex,
        /// The post's bytes: at most 16,384, or 800 if a member is on a radio.
        hex: Hex,
    }
    /// Returns a group's next posts in the order of arrival, including this node's own. Repeat the request for more. A post stays for its day, and then until it is handled.
    [skip] "posts" Posts -> Vec<reply::Post> {
        /// The group's id.
        group: Hex,
        [/** The `place` of the last post that you have seen. Default: 0, which starts at the oldest. */ after: u64],
        [/** Whether to wait until there is at least one post. */ wait: bool],
        [/** The `place` up to which you have handled every post. Default: `after`. Give 0 to look without confirming any. */ handled: Option<u64>],
    }
    /// Says for each member of a group whether it has proven that it has one of this node's posts. That is also known after the post's day, for the last 1,024 in each group.
    [skip] "proofs" Proofs -> Vec<reply::Proof> {
        /// The group's id.
        group: Hex,
        /// The post's id.
        post: Hex,
    }
    /// Hashes a file or a folder, and then posts it to a group. Members fetch it from any member that has it.
    [skip] "post_file" PostFile -> reply::Post {
        /// The group's id.
        group: Hex,
        /// The absolute path of the file or folder.
        path: String,
        [/** As for `send_file`. The request `transfers` lists what was left out. */ skip_unsendable: bool],
    }
    /// Fetches the file of a post, and replies once it is complete. The request `transfers` shows its progress.
    [skip] "fetch_file" FetchFile -> reply::Transfer {
        /// The group's id.
        group: Hex,
        /// The post's id.
        post: Hex,
        /// The absolute path of the existing folder to write into.
        into: String,
        [/** As for `get_file`. */ rename: bool],
    }
    /// Subscribes to a topic, until each `subscribe` has had its `unsubscribe` or the node stops.
    [skip] "subscribe" Subscribe -> reply::Subscription {
        /// The topic's name: `NAME`, or `NAME@ADDRESS` if only that address and the holders of its grants may publish.
        name: String,
        [/** Makes the topic private to those who know this secret. Choose one that nobody can guess. */ secret: Option<String>],
    }
    /// Ends a subscription to a topic.
    [skip] "unsubscribe" Unsubscribe -> reply::Done {
        /// The topic's id.
        topic: Hex,
    }
    /// Lists the topics that this node has subscribed to.
    [skip] "subscriptions" Subscriptions -> Vec<reply::Subscription> {}
    /// Publishes in a topic that this node has subscribed to, without proof of delivery.
    [skip] "publish" Publish -> reply::Subscription {
        /// The topic's id.
        topic: Hex,
        /// The publication's bytes, at most 16,384.
        hex: Hex,
        [/** A grant from the topic's owner, made for the topic's name and with right 0. */ grant: Option<Hex>],
    }
    /// Returns a topic's next publications in the order of arrival, including this node's own.
    [skip] "publications" Publications -> Vec<reply::Publication> {
        /// The topic's id.
        topic: Hex,
        [/** The `place` of the last publication that you have seen. Default: 0, which starts at the oldest. */ after: u64],
        [/** Whether to wait until there is at least one publication. */ wait: bool],
        [/** The `cursor` of the last reply. After the node's restart, subscribe again and give it with an `after` of 0: the replay is then compared with what you have had. */ cursor: Option<Hex>],
    }
}
