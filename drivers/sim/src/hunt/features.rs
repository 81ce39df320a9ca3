//! What the people of a hunt do.

use tom_engine::api::Request;

use super::Story;
use crate::play::SETTLING;
use crate::scenario::model::Priority;
use crate::scenario::{Action, RequestName};
use crate::time::Span;

/// Requests that succeed only in this order. The second person makes those that begin with `>`.
const ROUTINES: [&str; 12] = [
    "submit >read path encryption outbox unpin submit",
    "prepare submit deposit",
    "serve >connect accept >stream_write stream_write",
    ">block submit recall >unblock",
    "open_port ports close_port grant grants revoke confirm_grants",
    "set_anchor >anchor look_up invite >join keep dial broadcast",
    "serve >find accept >call reply unserve",
    "serve accept >connect >stream_write stream_read >stream_write stream_read >stream_wait >stream_close stream_close",
    "send_file cancel_transfer create_group invite_member >decline_invitation",
    "create_group invite_member >accept_invitation post >posts proofs set_admin leave_group",
    "create_group invite_member >accept_invitation post_file >fetch_file members remove_member",
    "subscribe >subscribe publish >publications unsubscribe",
];
/// Any of the cast may make these about any other, once there is a group.
const GROUP_REQUESTS: [&str; 7] = [
    "invite_member",
    "accept_invitation",
    "accept_invitation",
    "decline_invitation",
    "remove_member",
    "set_admin",
    "leave_group",
];
const DAY: Span = Span::from_secs(86_400);

#[derive(Clone, Copy, PartialEq, strum::VariantArray)]
pub(super) enum Feature {
    Messages,
    Ports,
    Files,
    Calls,
    Grants,
    Group,
    Topic,
    AnyRequest,
}

pub(super) fn ask(node: u32, name: &str, peer: Option<u32>) -> Action {
    let request = RequestName::new(name).expect("the hunt names only requests that exist");
    Action::Ask {
        node,
        request,
        peer,
    }
}

pub(super) const fn message(from: u32, to: u32, size: u32, port: Option<u32>) -> Action {
    Action::Send {
        from,
        to,
        size,
        lifetime: None,
        priority: Priority::Normal,
        port,
    }
}

impl Story {
    pub(super) fn send(&mut self, from: u32, to: u32) {
        self.add(message(from, to, 200, None));
    }

    /// Each node's public service has the node's number.
    const fn private_service(&self, provider: u32) -> u32 {
        self.nodes + provider
    }

    /// A provider, the holder of its grant, and the one to whom that has passed it on.
    fn chain_of(&self, provider: u32) -> [u32; 3] {
        let mut chain = self.cast;
        let place = chain.iter().position(|node| *node == provider);
        chain.rotate_left(place.unwrap_or(0));
        chain
    }

    pub(super) fn prepare(&mut self, feature: Feature) {
        let is_founding = |action| matches!(action, Action::Group { .. });
        match feature {
            Feature::Messages | Feature::Ports | Feature::Files | Feature::AnyRequest => {}
            Feature::Calls => {
                for node in self.cast {
                    self.serve(node, node, true);
                }
            }
            Feature::Grants => {
                for provider in self.cast {
                    let [_, second, third] = self.chain_of(provider);
                    let service = self.private_service(provider);
                    self.serve(provider, service, false);
                    self.grant(service, provider, second, Span(30 * DAY.0));
                    let days = self.dice.pick(&[1, 20, 29]);
                    self.grant(service, second, third, Span(days * DAY.0));
                }
            }
            Feature::Group if self.events.iter().any(|event| is_founding(event.action)) => {}
            Feature::Group => self.add(Action::Group {
                people: self.nodes,
                invited: None,
                hesitation: None,
            }),
            Feature::Topic => {
                if self.nodes < super::CROWD && self.dice.one_in(2) {
                    self.own_topic();
                }
                self.renew_subscriptions();
            }
        }
    }

    pub(super) fn use_once(&mut self, feature: Feature, (from, to): (u32, u32)) {
        match feature {
            Feature::Messages => {
                let size = self.dice.pick(&[16, 200, 200, 1_200, 60_000]);
                let times = self.dice.pick(&[1, 1, 1, 3, 10]);
                self.repeat(message(from, to, size, None), times, Span::from_millis(10));
                if self.dice.one_in(4) {
                    // Holders have it after 5 s, or 10 s if it waits for a key.
                    let seconds = self.dice.pick(&[0, 6, 12]);
                    self.wait(Span::from_secs(seconds));
                    self.add(ask(from, "recall", Some(to)));
                }
            }
            Feature::Ports => self.use_ports(from, to),
            Feature::Files => {
                let size = self.dice.pick(&[100, 10_000, 100_000]);
                self.add(Action::SendFile { from, to, size });
            }
            Feature::Calls => {
                let provider = (!self.dice.one_in(4)).then_some(to);
                self.call(from, provider, to);
            }
            Feature::Grants => self.use_grants(from, to),
            Feature::Group => self.use_group(from, to),
            Feature::Topic => {
                self.renew_subscriptions();
                if self.has_owned_topic() && self.dice.one_in(3) {
                    self.add(Action::RevokePublisher { node: from });
                    self.wait_a_moment();
                }
                self.publish(from);
            }
            Feature::AnyRequest => self.make_requests(from, to),
        }
    }

    /// Some of them unsettle the network, so it waits afterwards.
    pub(super) fn try_requests(&mut self) {
        if self.features.contains(&Feature::AnyRequest) {
            let (from, to) = self.pair();
            self.make_requests(from, to);
            self.wait(SETTLING);
        }
    }

    /// Uses each feature once more, by the cast or by a crowd. Files cost much, so only a thorough round has any.
    pub(super) fn try_everything(&mut self, is_thorough: bool) {
        let (from, to) = self.focus;
        let users: Vec<_> = if self.dice.one_in(3) {
            (0..self.nodes).filter(|node| *node != to).collect()
        } else {
            vec![from]
        };
        // The seed nodes are nobody's contacts.
        for writer in (0..self.nodes.min(super::CROWD)).filter(|node| *node != to) {
            self.send(writer, to);
        }
        self.send(to, from);
        for feature in self.features.clone() {
            match feature {
                Feature::Messages | Feature::AnyRequest => {}
                Feature::Files if !is_thorough => {}
                Feature::Ports => self.add(message(from, to, 200, Some(1))),
                Feature::Files | Feature::Calls => {
                    for user in &users {
                        self.use_once(feature, (*user, to));
                    }
                }
                Feature::Grants => {
                    for (holder, provider) in self.pairs() {
                        self.call(holder, Some(provider), self.private_service(provider));
                    }
                }
                Feature::Group => {
                    self.post(from);
                    self.post(to);
                    if is_thorough {
                        self.share_file(to, (users.len() == 1).then_some(from));
                    }
                }
                Feature::Topic => {
                    for node in self.cast {
                        self.publish(node);
                    }
                    let (from, size) = (Some(from), 100);
                    self.repeat(Action::Publish { from, size }, 3, Span::from_millis(10));
                }
            }
        }
    }

    fn has_owned_topic(&self) -> bool {
        let mut actions = self.events.iter().map(|event| event.action);
        actions.any(|action| matches!(action, Action::OwnTopic { .. }))
    }

    fn own_topic(&mut self) {
        let [owner, others @ ..] = self.cast;
        self.add(Action::OwnTopic { node: owner });
        for node in others {
            self.add(Action::AdmitPublisher { node });
        }
    }

    fn use_ports(&mut self, peer: u32, node: u32) {
        let only = self.dice.pick(&[None, Some(self.cast[0])]);
        let decision = self.dice.pick(&[
            Action::OpenPort {
                node,
                port: 1,
                only,
            },
            Action::Block { node, peer },
            Action::Unblock { node, peer },
            ask(node, "close_port", Some(peer)),
        ]);
        self.add(decision);
        self.wait_a_moment();
        let port = self.dice.pick(&[None, Some(1)]);
        self.add(message(peer, node, 200, port));
    }

    fn serve(&mut self, node: u32, service: u32, public: bool) {
        let takes = self.dice.pick(&[None, Some(Span::from_secs(1))]);
        self.add(Action::Serve {
            node,
            service,
            public,
            takes,
        });
    }

    fn call(&mut self, from: u32, to: Option<u32>, service: u32) {
        let idempotent = self.dice.one_in(4);
        self.add(Action::Call {
            from,
            service,
            to,
            idempotent,
            grant_of: None,
        });
    }

    fn grant(&mut self, service: u32, node: u32, holder: u32, life: Span) {
        self.add(Action::Grant {
            node,
            holder,
            service,
            rights: 1,
            life,
        });
        self.wait(Span::from_secs(1));
    }

    /// A signer may revoke what it has given, and anybody may call. Nobody revokes twice: once has to be enough.
    fn use_grants(&mut self, node: u32, peer: u32) {
        let provider = if self.dice.one_in(8) { node } else { peer };
        let service = self.private_service(provider);
        let chain = self.chain_of(provider);
        let mut later = chain.into_iter().skip_while(|other| *other != node);
        let revoke = later.nth(1).map(|holder| Action::Revoke {
            node,
            holder,
            service,
        });
        let is_new = |revoke: &Action| self.events.iter().all(|event| event.action != *revoke);
        match revoke.filter(is_new).filter(|_| self.dice.one_in(2)) {
            Some(revoke) => self.add(revoke),
            None => self.call(node, Some(provider), service),
        }
    }

    fn use_group(&mut self, from: u32, member: u32) {
        match self.dice.below(8) {
            0 => self.add(Action::Remove { node: 0, member }),
            1 => self.add(Action::Invite { node: 0, member }),
            2 => self.add(Action::Admin { member, is: true }),
            3 => self.share_file(from, Some(member)),
            _ => self.post(from),
        }
    }

    fn post(&mut self, from: u32) {
        let size = self.dice.pick(&[100, 100, 16_000]);
        let from = Some(from);
        self.add(Action::Post { from, size });
    }

    fn share_file(&mut self, from: u32, node: Option<u32>) {
        let size = self.dice.pick(&[100, 20_000, 250_000]);
        self.add(Action::PostFile { from, size });
        self.wait(Span::from_secs(3));
        self.add(Action::FetchFile { node });
    }

    /// A node that has restarted has none.
    pub(super) fn renew_subscriptions(&mut self) {
        if self.features.contains(&Feature::Topic) {
            let over = Span::from_secs(2);
            let people = self.nodes;
            self.add(Action::Subscribe { people, over });
            self.wait(over);
        }
    }

    fn publish(&mut self, from: u32) {
        let size = self.dice.pick(&[100, 100, 16_000]);
        let from = Some(from);
        self.add(Action::Publish { from, size });
    }

    fn make_requests(&mut self, first: u32, second: u32) {
        if self.dice.one_in(4) {
            return self.change_group(first, second);
        }
        let routine = self.dice.pick(&ROUTINES).split(' ');
        let at_random = [(); 4].map(|()| self.dice.pick(Request::NAMES));
        for word in routine.chain(at_random) {
            self.add(match word.strip_prefix('>') {
                Some(name) => ask(second, name, Some(first)),
                None => ask(first, word, Some(second)),
            });
            self.wait(Span::from_secs(2));
        }
    }

    fn change_group(&mut self, founder: u32, guest: u32) {
        self.add(ask(founder, "create_group", Some(guest)));
        self.wait(Span::from_secs(1));
        self.add(ask(founder, "invite_member", Some(guest)));
        for _ in 0..6 {
            self.wait(Span::from_secs(2));
            let others = self.pair();
            let (node, peer) = self
                .dice
                .pick(&[(founder, guest), (guest, founder), others]);
            let request = self.dice.pick(&GROUP_REQUESTS);
            self.add(ask(node, request, Some(peer)));
        }
    }
}
