//! A node behind a SOCKS proxy. `checks/cases/proxy/` shows with a real one that nothing goes around it.

use std::collections::BTreeSet;
use std::io;
use std::sync::Mutex;

use tokio::net::TcpListener;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tom::api::Event;

use super::*;

const NAME: &str = "relay.onion:4433";
const SUCCEEDED: u8 = 0;
const REFUSED: u8 = 5;

/// A proxy that connects only to [`NAME`], and notes what it is asked for.
struct Socks {
    named: SocketAddr,
    /// Before each connection, and before each piece of data.
    connect_delay: Duration,
    data_delay: Duration,
    asked: Mutex<Vec<String>>,
    /// It asks for a password if one is offered, and answers with this.
    password_status: u8,
    passwords: Mutex<BTreeSet<Vec<u8>>>,
}

impl Socks {
    fn new(named: SocketAddr) -> Self {
        Self {
            named,
            connect_delay: Duration::ZERO,
            data_delay: Duration::ZERO,
            asked: Mutex::default(),
            password_status: SUCCEEDED,
            passwords: Mutex::default(),
        }
    }

    /// Returns it with the settings of a node that uses it.
    async fn start(self) -> (Arc<Self>, Builder) {
        let listener = TcpListener::bind(HERE).await.unwrap();
        let proxy = format!("socks5h://{}", listener.local_addr().unwrap());
        let socks = Arc::new(self);
        let serving = socks.clone();
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(serving.clone().serve(client));
            }
        });
        let builder = Client::builder().identity(Identity::generate().unwrap());
        (
            socks,
            builder.patience(LIMIT).proxy(Some(proxy.parse().unwrap())),
        )
    }

    async fn serve(self: Arc<Self>, mut client: TcpStream) -> io::Result<()> {
        self.greet(&mut client).await?;
        let target = read_request(&mut client).await?;
        let reply = if target == NAME { SUCCEEDED } else { REFUSED };
        self.asked.lock().unwrap().push(target);
        sleep(self.connect_delay).await;
        client
            .write_all(&[5, reply, 0, 1, 0, 0, 0, 0, 0, 0])
            .await?;
        if reply == SUCCEEDED {
            let (from_server, to_server) = TcpStream::connect(self.named).await?.into_split();
            let (from_client, to_client) = client.into_split();
            tokio::try_join!(
                self.carry(from_client, to_server),
                self.carry(from_server, to_client)
            )?;
        }
        Ok(())
    }

    /// RFC 1929.
    async fn greet(&self, client: &mut TcpStream) -> io::Result<()> {
        client.read_u8().await?;
        if !read_counted(client).await?.contains(&2) {
            return client.write_all(&[5, 0]).await;
        }
        client.write_all(&[5, 2]).await?;
        client.read_u8().await?;
        let _name = read_counted(client).await?;
        let password = read_counted(client).await?;
        self.passwords.lock().unwrap().insert(password);
        client.write_all(&[1, self.password_status]).await
    }

    async fn carry(&self, mut from: OwnedReadHalf, mut to: OwnedWriteHalf) -> io::Result<()> {
        let mut piece = vec![0; 65_536];
        while let len @ 1.. = from.read(&mut piece).await? {
            sleep(self.data_delay).await;
            to.write_all(&piece[..len]).await?;
        }
        Ok(())
    }

    fn asked(&self) -> Vec<String> {
        self.asked.lock().unwrap().clone()
    }
}

async fn read_counted(client: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; client.read_u8().await?.into()];
    client.read_exact(&mut bytes).await?;
    Ok(bytes)
}

/// The `HOST:PORT` of a request with an IPv4 address or a name (RFC 1928).
async fn read_request(client: &mut TcpStream) -> io::Result<String> {
    let [.., address_type] = client.read_u32().await?.to_be_bytes();
    let host = if address_type == 1 {
        Ipv4Addr::from(client.read_u32().await?).to_string()
    } else {
        String::from_utf8(read_counted(client).await?).unwrap()
    };
    Ok(format!("{host}:{}", client.read_u16().await?))
}

fn at(node: &Client, places: &str) -> Peer {
    format!("{}@{places}", node.address()).parse().unwrap()
}

#[tokio::test]
async fn a_dial_may_take_longer_than_a_direct_one_and_its_round_trip_over_a_second() {
    let (server, tcp) = server().await;
    let slow = Socks {
        connect_delay: Duration::from_secs(9),
        data_delay: Duration::from_millis(800),
        ..Socks::new(tcp)
    };
    let (_socks, proxied) = slow.start().await;
    let client = proxied.open(false).start().await.unwrap();
    assert!(client.dial(&at(&server, NAME)).await.unwrap());
    deliver(&client, &server, 1, 1).await;
}

// Covers: NLK-54
#[tokio::test]
async fn each_node_has_a_password_of_its_own_and_does_without_where_that_is_refused() {
    let (server, tcp) = server().await;
    for password_status in [SUCCEEDED, REFUSED] {
        let (socks, proxied) = Socks {
            password_status,
            ..Socks::new(tcp)
        }
        .start()
        .await;
        for _ in 0..2 {
            let builder = proxied.clone().identity(Identity::generate().unwrap());
            let client = builder.peer(at(&server, NAME)).start().await.unwrap();
            deliver(&client, &server, 1, 1).await;
        }
        assert_eq!(socks.passwords.lock().unwrap().len(), 2);
    }
}

#[tokio::test]
async fn a_peer_that_takes_no_tcp_is_reported_with_the_remedy() {
    let server = builder().start().await.unwrap();
    let (_socks, proxied) = Socks::new(HERE).start().await;
    let client = proxied.open(false).start().await.unwrap();
    let mut events = client.api_events();
    client
        .keep(&at(&server, "198.51.100.7:4433"))
        .await
        .unwrap();
    loop {
        let event = timeout(LIMIT, events.next()).await.unwrap().unwrap();
        if let Event::Unreachable { reason, .. } = event {
            assert!(reason.contains("tom node --tcp"), "{reason}");
            break;
        }
    }
    assert!(!client.report().await.unwrap().proxy_fails);
}

// Covers: NLK-52, NLK-53
#[tokio::test]
async fn addresses_that_others_name_lead_neither_to_the_proxys_machine_nor_to_its_network() {
    let relay = builder().open(true).listen_tcp(HERE).start().await.unwrap();
    let (socks, proxied) = Socks::new(relay.report().await.unwrap().tcp[0])
        .start()
        .await;
    let dir = Dir::new("proxied");
    let invite = tom::Invite::new(at(&relay, NAME), None);
    let hidden = proxied.data(dir.path()).join(invite).start().await.unwrap();

    // The claimant stays out of the open network, so only the proxied node hears of these.
    let claimed = ["127.0.0.1:4433", "10.0.0.1:4433", "198.51.100.7:4433"];
    let claimant = builder()
        .advertise(claimed.map(|addr| addr.parse().unwrap()).into())
        .peer(at(&relay, &relay.local_addr().to_string()));
    let claimant = claimant.start().await.unwrap();
    let talk = async {
        while !socks.asked().iter().any(|target| target == claimed[2]) {
            deliver(&claimant, &hidden, 1, 1).await;
            deliver(&hidden, &claimant, 1, 1).await;
            sleep(Duration::from_millis(100)).await;
        }
    };
    timeout(LIMIT, talk).await.unwrap();

    let asked = socks.asked();
    let is_allowed = |target: &String| target == NAME || target.starts_with("198.51.100.7:");
    assert!(asked.iter().all(is_allowed), "{asked:?}");
    assert_eq!(hidden.report().await.unwrap().candidates, []);
    let remembered = tom::Cache::open(dir.path().join("peers"));
    assert_eq!(remembered.peers(), [at(&relay, NAME)]);
}

// Covers: NLK-51
#[tokio::test(flavor = "multi_thread")]
async fn a_saved_proxy_binds_programs_too_and_no_flag_overrides_it_but_none() {
    let dir = Dir::new("saved");
    let unused = TcpListener::bind(HERE).await.unwrap();
    let proxy = format!("socks5h://{}", unused.local_addr().unwrap());
    let node = Node::start(&dir, &["--proxy", &proxy]);
    assert_eq!(status(&dir)["proxy"], *proxy);
    let (code, _, err) = dir.run(&["send", crate::common::SOMEBODY, "hi", "--proxy", "none"]);
    assert!(code == 2 && err.contains("tom stop"), "{err}");
    drop(node);

    let (code, _, err) = dir.run(&["node", LOCAL[0], LOCAL[1]]);
    assert!(code != 0 && err.contains("rules out listening"), "{err}");
    let program = Client::builder().data(dir.path()).start().await.unwrap();
    assert_eq!(program.report().await.unwrap().proxy, proxy.parse().ok());
    program.shutdown().await;

    drop(Node::start(&dir, &["--proxy", "none", LOCAL[0], LOCAL[1]]));
    let _direct = Node::start(&dir, &LOCAL);
    assert!(status(&dir)["proxy"].is_null());
}
