//! Resolves a person on the command line. Every command accepts an address, a petname, a name that `tom peers` shows,
//! an invite or `ADDRESS@HOST:PORT`. One that gives a right takes no name that somebody else has chosen.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use serde_json::{Value, json};
use tom::api::reply::KnownPeer;
use tom::api::{Code, request};
use tom::local_api::Failure;
use tom::names::{Names, claimed, is_claimed};
use tom::{Address, Invite, InviteError, ParsePeerError, Peer};

use super::cached::Cached;
use super::invited;
use super::invitees::Invitees;
use crate::shared::control::{Connection, add_fields};
use crate::shared::output::say;
use crate::shared::{Common, Join, WrongInput};

const NAMES: &str = "names";
/// The file of peers that `tom peers` has shown: one `ADDRESS NAME` per line, the latest first.
const SHOWN: &str = "shown";
/// Its maximum number of lines.
const MAX_SHOWN: usize = 1_000;
/// The most lines of one address, which may have renamed itself.
const MAX_SHOWN_EACH: usize = 4;
/// The most people that an error suggests.
const MAX_SUGGESTED: usize = 3;
/// What follows the name of a verified address. No petname and no claimed name has brackets.
pub(crate) const VERIFIED: &str = " (verified)";
/// What follows that of a retired key instead.
pub(crate) const RETIRED: &str = " (retired)";

/// A resolved person.
#[derive(Clone, Debug)]
pub(crate) struct Who {
    pub(crate) address: Address,
    /// The petname, or else the claimed name with its mark. [`VERIFIED`] may follow.
    pub(crate) shown: String,
    pub(crate) is_verified: bool,
    /// The candidates given for them.
    pub(crate) invite: Option<Invite>,
}

impl Who {
    /// Their name, and always their address.
    pub(crate) fn in_full(&self) -> String {
        with_address(&self.shown, &self.address.to_string())
    }

    /// Has the running node dial them until they answer, and says so if they do not at first.
    pub(crate) async fn introduce(&self, node: &mut Connection) -> anyhow::Result<()> {
        if let Some(invite) = &self.invite {
            let dial = request::Dial::new(invite.peer.to_string()).retry(true);
            if !node.call(dial).await?.ok {
                invited::say_unanswered(invite, &node.status().await?);
            }
        }
        Ok(())
    }
}

fn with_address(name: &str, address: &str) -> String {
    if name.starts_with(address) {
        name.to_owned()
    } else {
        format!("{name} {address}")
    }
}

/// [`RETIRED`], [`VERIFIED`], or nothing.
pub(crate) fn verified_suffix(names: &Names, address: &Address) -> &'static str {
    if names.is_retired(address) {
        RETIRED
    } else if names.is_verified(address) {
        VERIFIED
    } else {
        ""
    }
}

/// The JSON about somebody, with the field `verified` if they are.
pub(crate) fn with_verified(mut object: Value, is_verified: bool) -> Value {
    if is_verified {
        add_fields(&mut object, json!({ "verified": true }));
    }
    object
}

/// The same, or with the field `retired` if their key is.
pub(crate) fn with_marks(mut object: Value, names: &Names, address: &Address) -> Value {
    if names.is_retired(address) {
        add_fields(&mut object, json!({ "retired": true }));
    }
    with_verified(object, names.is_verified(address))
}

/// A name as it was shown, without what [`verified_suffix`] has added.
pub(crate) fn without_suffix(name: &str) -> String {
    name.replace(VERIFIED, "").replace(RETIRED, "")
}

/// A claimed name with its mark, in a form that every keyboard has and every command takes.
pub(crate) fn typable(shown: &str) -> String {
    shown.replace('·', ".")
}

/// Your names for people.
pub(crate) fn names(dir: &Path) -> anyhow::Result<Names> {
    Ok(Names::open(dir.join(NAMES))?)
}

/// The same, for looking up many addresses.
#[derive(Debug)]
struct Petnames {
    names: Names,
    by_address: BTreeMap<Address, String>,
}

impl Petnames {
    fn current(dir: &Path) -> anyhow::Result<Arc<Self>> {
        static LAST: Cached<Petnames> = Cached::new();
        LAST.get(&dir.join(NAMES), || {
            let names = names(dir)?;
            let mut by_address = BTreeMap::new();
            for (name, address) in names.iter() {
                by_address.entry(*address).or_insert_with(|| name.into());
            }
            Ok(Self { names, by_address })
        })
    }

    fn of(&self, address: &Address) -> Option<&str> {
        self.by_address.get(address).map(String::as_str)
    }
}

/// The peers that `tom peers` has shown.
fn shown_earlier(dir: &Path) -> Arc<Vec<Other>> {
    static LAST: Cached<Vec<Other>> = Cached::new();
    let read = || Ok(shown(dir, Vec::new()));
    LAST.get(&dir.join(SHOWN), read).unwrap_or_default()
}

/// What every command calls people. Opening it again costs little while the files are unchanged.
#[derive(Debug)]
pub(crate) struct Directory {
    petnames: Arc<Petnames>,
    dir: std::path::PathBuf,
    present: Vec<Other>,
    /// Read when it is first needed.
    earlier: OnceLock<Arc<Vec<Other>>>,
    /// Only a running node says who the user is.
    user: Option<User>,
}

#[derive(Debug)]
struct User {
    address: String,
    /// No petname and no claimed name has brackets.
    shown: String,
}

impl Directory {
    /// `present` are the peers that a running node knows. They are saved, so that a name that was shown keeps its meaning.
    pub(crate) fn open(dir: &Path, mut present: Vec<Other>) -> anyhow::Result<Self> {
        present.retain(|(_, name)| !name.is_empty());
        let is_news = || {
            let before = shown_earlier(dir);
            present
                .iter()
                .take(MAX_SHOWN)
                .any(|other| !before.contains(other))
        };
        if !present.is_empty() && is_news() {
            let _only_while_present = remember(dir, present.clone());
        }
        Ok(Self {
            petnames: Petnames::current(dir)?,
            dir: dir.into(),
            present,
            earlier: OnceLock::new(),
            user: None,
        })
    }

    pub(crate) async fn ask(dir: &Path, node: Option<&mut Connection>) -> anyhow::Result<Self> {
        let Some(node) = node else {
            return Self::open(dir, Vec::new());
        };
        let mut people = Self::open(dir, present(&node.call(request::Peers::new()).await?))?;
        let status = node.status().await?;
        let shown = match &status.name {
            Some(name) => format!("{} (you)", say::printable(name)),
            None => "(you)".to_owned(),
        };
        people.user = Some(User {
            address: status.address,
            shown,
        });
        Ok(people)
    }

    /// How the user appears, if this is their address.
    fn own_name(&self, address: &str) -> Option<&str> {
        let user = self.user.as_ref().filter(|user| user.address == address)?;
        Some(&user.shown)
    }

    #[cfg(feature = "cli")]
    pub(crate) fn is_own(&self, address: &str) -> bool {
        self.own_name(address).is_some()
    }

    pub(crate) fn reread_petnames(&mut self) -> anyhow::Result<()> {
        self.petnames = Petnames::current(&self.dir)?;
        Ok(())
    }

    /// Everybody who has a petname.
    #[cfg(feature = "cli")]
    pub(crate) fn named(&self) -> impl Iterator<Item = &Address> {
        self.petnames.names.iter().map(|(_, address)| address)
    }

    pub(crate) fn petname(&self, address: &str) -> Option<&str> {
        self.petnames.of(&address.parse().ok()?)
    }

    pub(crate) fn is_verified(&self, address: &str) -> bool {
        let key = address.parse();
        key.is_ok_and(|key| self.petnames.names.is_verified(&key))
    }

    /// The node's JSON about somebody, with the field `verified` or `retired` if they are.
    #[cfg(feature = "cli")]
    pub(crate) fn json_about(&self, address: &tom::api::Address, object: &Value) -> Value {
        with_marks(object.clone(), &self.petnames.names, &address.0)
    }

    /// The user's own name or a petname, or else the claimed name with its mark, or else the address. [`VERIFIED`] may
    /// follow.
    pub(crate) fn name(&self, address: &str) -> String {
        if let Some(name) = self.own_name(address) {
            return name.to_owned();
        }
        let Ok(key) = address.parse() else {
            return address.to_owned();
        };
        let suffix = verified_suffix(&self.petnames.names, &key);
        if let Some(petname) = self.petnames.of(&key) {
            return format!("{petname}{suffix}");
        }
        match self.claim_of(&key) {
            Some(claim) => claimed(claim, &key) + suffix,
            None => format!("{address}{suffix}"),
        }
    }

    /// What somebody calls themselves in the open network, or else in an invite that the user has written to.
    fn claim_of(&self, key: &Address) -> Option<&str> {
        let earlier = self.earlier.get_or_init(|| shown_earlier(&self.dir));
        let in_network = self.present.iter().chain(earlier.iter());
        let in_network = in_network.map(|(address, name)| (name.as_str(), address));
        let mut all = in_network.chain(self.petnames.names.answered());
        let (name, _) = all.find(|(name, address)| *address == key && !name.is_empty())?;
        Some(name)
    }

    /// The same with the address after a claimed name, whose mark anybody can copy.
    pub(crate) fn full_name(&self, address: &str) -> String {
        match self.own_name(address).or_else(|| self.petname(address)) {
            Some(_) => self.name(address),
            None => self.name_and_address(address),
        }
    }

    /// For somebody who has a right: that stays with the address if the name is given to another.
    pub(crate) fn name_and_address(&self, address: &str) -> String {
        with_address(&self.name(address), address)
    }
}

/// An address and its claimed name.
pub(crate) type Other = (Address, String);

/// Resolves a person.
pub(crate) async fn find(common: &Common, text: &str) -> anyhow::Result<Who> {
    find_among(common, text, Bare::Refused).await
}

/// Resolves somebody by what the user alone controls: an address, or a name that the user has given or joined by.
/// Returns `None` for a claimed name, with or without its mark.
pub(crate) fn certain(dir: &Path, text: &str) -> anyhow::Result<Option<Who>> {
    let names = names(dir)?;
    let person = text.rsplit_once('@').map_or(text, |(person, _)| person);
    let is_certain = Peer::parse(text).is_ok()
        || Peer::address_in(person).is_ok()
        || names.get(person.trim()).is_some();
    Ok(known(dir, &names, text)?.filter(|_| is_certain))
}

/// Resolves somebody who is to get a right, and prints their address after the words in `right`.
pub(crate) fn entitled(common: &Common, text: &str, right: &str) -> anyhow::Result<Who> {
    let dir = common.dir()?;
    let Some(who) = certain(&dir, text)? else {
        let names = names(&dir)?;
        let near = names.near(text).join(" or ");
        let claimant = find_offline(&dir, &names, text);
        let advice = if let Ok(Who { address, .. }) = claimant {
            format!("if {address} is their address, name it with `tom name NAME {address}`")
        } else if near.is_empty() {
            "ask them for their address, and write that or name it with `tom name`".to_owned()
        } else {
            format!("did you mean {near}?")
        };
        return Err(wrong(format!(
            "`{text}` is no name that you have given or joined by, and anybody can claim a name or copy its mark; \
             {advice}"
        )));
    };
    let fields = json!({ "right": right, "address": who.address.to_string() });
    say::note(fields, &format!("{right}: {}", who.in_full()));
    Ok(who)
}

/// Resolves the recipient, and stores the names in all invites given.
pub(crate) async fn recipient(
    common: &Common,
    join: &Join,
    text: &str,
    bare: Bare,
) -> anyhow::Result<Who> {
    let dir = common.dir()?;
    invited::store_names(&dir, &join.invites);
    let who = find_among(common, text, bare).await?;
    if let Some(invite) = &who.invite {
        invited::store_answered(&dir, invite);
    }
    Ok(who)
}

/// How to treat a claimed name given without its mark. Anybody can claim any name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bare {
    /// Accepted with a note only for an [invitee](super::invitees) who alone claims it.
    Refused,
    /// The same, but a similar petname does not make it a typing error.
    ToName,
    /// Accepted with a note if only one person claims it: for a chat, which shows the full name.
    Told,
}

/// Resolves a person, and treats a claimed name without its mark as `bare` says.
pub(crate) async fn find_among(common: &Common, text: &str, bare: Bare) -> anyhow::Result<Who> {
    if !tom::flavour::ROUTER && tom_engine::wire::retirement::Statement::is_meant(text) {
        return Err(wrong(
            "that text says that a key is retired: give it to `tom retire`, and then any new invite on its own".to_owned(),
        ));
    }
    let dir = &common.dir()?;
    let names = names(dir)?;
    if let Some(mut who) = known(dir, &names, text)? {
        let address = who.address.to_string();
        if who.shown.starts_with(&address) {
            who.shown = Directory::open(dir, Vec::new())?.name(&address);
        }
        return Ok(who);
    }
    let mut known_now = Vec::new();
    if let Some(mut node) = Connection::find(common).await? {
        known_now = present(&node.call(request::Peers::new()).await?);
        let links = node.status().await?.links;
        let callers = links.iter().filter(|link| !link.dialed);
        Invitees::admit(dir, callers.filter_map(|link| link.peer.parse().ok()));
    }
    let others = shown(dir, known_now);
    let who = claiming(dir, &names, text, &others, bare)?;
    let is_bare = others.contains(&(who.address, text.trim().to_owned()));
    let is_answered = names.answered().any(|(_, other)| *other == who.address);
    if is_bare && !is_answered && bare != Bare::ToName {
        let fields = json!({ "address": who.address.to_string(), "claimed": true });
        let note = format!(
            "{} is who calls themselves so; `tom name` makes the name yours",
            who.shown
        );
        say::note(fields, &note);
    }
    Ok(who)
}

/// Resolves a claimed name among those that were shown earlier.
fn find_offline(dir: &Path, names: &Names, text: &str) -> anyhow::Result<Who> {
    claiming(dir, names, text, &shown(dir, Vec::new()), Bare::Refused)
}

/// Resolves a peer for a node that is about to start: an invite, or `ADDRESS@HOST:PORT`, where a name may stand for
/// the address.
pub(crate) fn peer(dir: &Path, text: &str) -> anyhow::Result<Peer> {
    match (Peer::parse(text), text.rsplit_once('@')) {
        (Ok(peer), _) => Ok(peer),
        (Err(ParsePeerError::Address(_)), Some((who, place))) => {
            let names = names(dir)?;
            let who = match known(dir, &names, who)? {
                Some(who) => who,
                None => find_offline(dir, &names, who)?,
            };
            let peer = format!("{}@{place}", who.address).parse();
            peer.map_err(wrong)
        }
        (Err(error), _) => Err(wrong(error)),
    }
}

/// The peers that a running node knows.
pub(crate) fn present(peers: &[KnownPeer]) -> Vec<Other> {
    let claim = |peer: &KnownPeer| (peer.address.0, peer.name.clone());
    peers.iter().map(claim).collect()
}

/// The known peers, then those that `tom peers` showed earlier, so that offline people can be addressed too. An earlier
/// name stays, or it would come to mean another key that has copied it and its mark.
fn shown(dir: &Path, mut present: Vec<Other>) -> Vec<Other> {
    let text = tom::folder::read_to_string(&dir.join(SHOWN)).unwrap_or_default();
    for line in text.lines() {
        let Some((address, name)) = line.split_once(' ') else {
            continue;
        };
        let Ok(address) = address.parse() else {
            continue;
        };
        let mut claims = present.iter().filter(|(other, _)| *other == address);
        let has_room = claims.clone().count() < MAX_SHOWN_EACH;
        if has_room && claims.all(|(_, claim)| claim != name) {
            present.push((address, name.to_owned()));
        }
    }
    present.truncate(MAX_SHOWN);
    present
}

/// Saves the peers that `tom peers` shows, so that their names keep their meaning.
pub(crate) fn remember(dir: &Path, present: Vec<Other>) -> anyhow::Result<()> {
    let _turn = tom::folder::take_turn(&dir.join(SHOWN))?;
    let lines = shown(dir, present)
        .into_iter()
        .map(|(address, name)| format!("{address} {name}\n"));
    Ok(tom::folder::replace(
        &dir.join(SHOWN),
        &lines.collect::<String>(),
    )?)
}

/// Resolves an address in the text, or a petname.
fn known(dir: &Path, names: &Names, text: &str) -> anyhow::Result<Option<Who>> {
    let invite = match text.parse::<Invite>() {
        Err(InviteError::Scheme) if text.contains('@') => Some(Invite::new(peer(dir, text)?, None)),
        Err(InviteError::Scheme) => None,
        invite => Some(invite.map_err(|why| Failure::input(Code::BadInvite, why.to_string()))?),
    };
    let address = match (&invite, Peer::address_in(text)) {
        (Some(invite), _) => invite.peer.address,
        (None, Ok(address)) => address,
        (None, Err(error)) => match names.get(text.trim()) {
            Some(address) => address,
            // Nobody's name begins like this, so it was meant to be an address.
            None if text.trim().to_lowercase().starts_with("tom1") => {
                return Err(wrong(format!(
                    "`{text}` is no address: {error}; copy all of it, as `tom id` prints it"
                )));
            }
            None => return Ok(None),
        },
    };
    let claims = invite.as_ref().and_then(|invite| invite.name.as_deref());
    if let Some(other) = claims.and_then(|name| names.mistaken_for(name, &address)) {
        say::aside(format_args!(
            "tom: whoever made this invite is not `{other}`, whose name theirs looks like"
        ));
    }
    let theirs = || claims.map_or_else(|| address.to_string(), |name| claimed(name, &address));
    let name = names.of(&address).map_or_else(theirs, str::to_owned);
    Ok(Some(Who {
        address,
        shown: name + verified_suffix(names, &address),
        is_verified: names.is_verified(&address),
        invite,
    }))
}

/// Resolves a claimed name.
fn claiming(
    dir: &Path,
    names: &Names,
    text: &str,
    others: &[Other],
    bare: Bare,
) -> anyhow::Result<Who> {
    let text = text.trim();
    // A name with its mark comes first, then a likely typing error in a petname, and a bare claim last.
    let answered: Vec<Other> = names
        .answered()
        .map(|(name, address)| (*address, name.to_owned()))
        .collect();
    let is_marked = |(address, name): &Other| is_claimed(text, name, address);
    let is_answered = |other: &&Other| other.1 == text || is_marked(other);
    let mut found: Vec<&Other> = others.iter().filter(|other| is_marked(other)).collect();
    found.extend(answered.iter().filter(is_answered));
    found.dedup_by_key(|(address, _)| *address);
    if found.is_empty() {
        found = others.iter().filter(|(_, name)| name == text).collect();
        let mut near: Vec<String> = names.near(text).into_iter().map(str::to_owned).collect();
        if !near.is_empty() && bare != Bare::ToName {
            if let [(address, name)] = found[..] {
                near.push(typable(&claimed(name, address)));
            }
            let near = near.join(" or ");
            return Err(wrong(format!(
                "`{text}` is no name in `tom names`; did you mean {near}?"
            )));
        }
        if let [(address, name)] = found[..] {
            let marked = typable(&claimed(name, address));
            if bare != Bare::Told && !Invitees::load(dir).has(address) {
                return Err(wrong(format!(
                    "`{text}` is no name in `tom names`; if you mean who calls themselves so, write `{marked}`"
                )));
            }
        }
    }
    match found[..] {
        [] => Err(wrong(format!(
            "`{text}` is no name in `tom names` or `tom peers`; if it is an address, copy all of it, as `tom id` \
             prints it. For a group, see `tom group --help`"
        ))),
        [(address, name)] => Ok(Who {
            address: *address,
            shown: claimed(name, address) + verified_suffix(names, address),
            is_verified: names.is_verified(address),
            invite: None,
        }),
        _ => {
            let marked: Vec<String> = found
                .iter()
                .take(MAX_SUGGESTED)
                .map(|(address, name)| typable(&claimed(name, address)))
                .collect();
            Err(wrong(format!(
                "several call themselves `{text}`; take one with its mark, such as {}, or their address",
                marked.join(" or ")
            )))
        }
    }
}

fn wrong(why: impl ToString) -> anyhow::Error {
    WrongInput(why.to_string()).into()
}

/// Resolves the owner in `SERVICE[@OWNER]`.
#[cfg(feature = "cli")]
pub(crate) async fn service(common: &Common, text: &str) -> anyhow::Result<String> {
    Ok(match text.split_once('@') {
        Some((name, owner)) => format!("{name}@{}", find_owner(common, owner).await?),
        None => text.to_owned(),
    })
}

/// The user may own it too. Their own name comes after the names that they have given, and before those that others claim.
#[cfg(feature = "cli")]
async fn find_owner(common: &Common, text: &str) -> anyhow::Result<String> {
    if certain(&common.dir()?, text)?.is_none()
        && let Some(mut node) = Connection::find(common).await?
    {
        let status = node.status().await?;
        if status
            .name
            .is_some_and(|name| name.to_lowercase() == text.to_lowercase())
        {
            return Ok(status.address);
        }
    }
    Ok(find(common, text).await?.address.to_string())
}
