//! Ports, streams, services and files, between two ends and over a relay that has no ports.

mod calls;
mod carriers;
mod codes;
mod decisions;
mod disk;
mod file_faults;
mod file_syncs;
mod files;
mod former_admins;
mod gateways;
mod grants;
mod group_cost;
mod group_files;
mod group_sources;
mod groups;
mod guard;
mod handover;
mod hybrid;
mod many_files;
mod merging;
mod offer_ends;
mod people;
mod ports;
mod post_ends;
mod retirement;
mod rosters;
mod sent_again;
mod shares;
mod streams;
mod topics;
mod upgrade;
mod waits;
mod window;

use super::*;
use crate::api::{Address, Code, Hex, Outcome, reply, request};
pub(super) use disk::Files;

const RELAY: u8 = 2;

/// Takes a reply of one kind.
macro_rules! reply_of {
    ($kind:ident, $result:expr) => {
        match $result {
            Ok(Reply::$kind(reply)) => reply,
            other => panic!("{other:?}"),
        }
    };
}
use reply_of;

fn address(number: u8) -> Address {
    key(number).into()
}

/// Nodes that are linked only with the relay.
fn star(nodes: impl IntoIterator<Item = u8>) -> Net {
    let mut net = Net::new();
    net.start(
        RELAY,
        Settings::default(),
        Config {
            ports: false,
            ..Config::default()
        },
    );
    nodes.into_iter().for_each(|number| net.start_end(number));
    net.run(1);
    net
}

impl Net {
    fn start_end(&mut self, number: u8) {
        let (spool, now) = (Some(self.spool), self.now);
        self.start(
            number,
            Settings::default()
                .durable(true)
                .hybrid(self.policies.get(&number).copied()),
            Config {
                spool,
                files: true,
                ..Config::default()
            },
        );
        self.host(number).engine.advertise(now, &[]);
        self.keep(number, RELAY);
    }

    fn begin(&mut self, number: u8, request: impl Into<Request>) -> RequestId {
        let (now, host) = (self.now, self.host(number));
        let id = host.engine.request(now, request.into()).unwrap();
        host.drain(now);
        id
    }

    fn has_reply(&self, number: u8, id: RequestId) -> bool {
        self.hosts[&number].replies.contains_key(&id)
    }

    #[track_caller]
    fn finish(&mut self, number: u8, id: RequestId) -> Result<Reply, RequestError> {
        self.run_until(200, |net| net.has_reply(number, id));
        self.host(number).replies.remove(&id).unwrap()
    }

    #[track_caller]
    fn ok(&mut self, number: u8, request: impl Into<Request>) {
        self.call(number, request).unwrap();
    }

    #[track_caller]
    fn refuses(&mut self, number: u8, request: impl Into<Request>, why: &str) {
        let error = self.call(number, request).unwrap_err().to_string();
        assert!(error.contains(why), "{error}");
    }

    #[track_caller]
    fn fails(&mut self, number: u8, request: impl Into<Request>, code: Code, why: &str) {
        let error = self.call(number, request).unwrap_err();
        assert_eq!(error.code(), code, "{error}");
        assert!(error.to_string().contains(why), "{error}");
    }

    /// The code and the reason of each message in the outbox.
    fn waits(&mut self, number: u8) -> Vec<(Code, String)> {
        let outbox = reply_of!(Outbox, self.call(number, request::Outbox::new()));
        outbox.into_iter().map(|it| (it.code, it.reason)).collect()
    }

    /// Node 3 serves `echo`.
    fn serve(&mut self, allow: &[u8], public: bool) {
        self.ok(
            3,
            request::Serve::new("echo".into())
                .allow(allow.iter().copied().map(address).collect())
                .public(public),
        );
    }

    fn accept(&mut self) -> reply::Accepted {
        reply_of!(Accepted, self.call(3, request::Accept::new("echo".into())))
    }
}

fn connect() -> request::Connect {
    request::Connect::new("echo".into()).to(vec![address(3)])
}

fn call(bytes: &[u8]) -> request::Call {
    request::Call::new("echo".into(), Hex(bytes.into())).to(vec![address(3)])
}

fn noise(len: usize) -> Vec<u8> {
    let mut rng = rng();
    (0..len.div_ceil(32))
        .flat_map(|_| rng.array::<32>())
        .take(len)
        .collect()
}
