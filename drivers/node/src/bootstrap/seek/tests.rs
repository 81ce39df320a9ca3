use super::*;
use crate::Identity;

fn somebody(n: u8) -> PublicKey {
    Identity::from_seed([n; 32]).address()
}

fn seeds(count: u8) -> Sources {
    let peer = |n| Peer::at(somebody(n), &[SocketAddr::from(([127, 0, 0, 1], 9))]);
    Sources {
        seeds: (1..=count).map(peer).collect(),
        ..Sources::default()
    }
}

/// What a node without links is asked to dial within this time. Dials end at once or never.
async fn dialled(sources: Sources, span: Duration, end: bool) -> Vec<PublicKey> {
    let (commands, mut asked) = mpsc::channel(64);
    let (company, network) = (watch::Sender::default(), watch::Sender::default());
    let node = Node {
        open: true,
        invites: mpsc::channel(1).1,
        address: somebody(0),
        commands: commands.downgrade(),
        company: company.subscribe(),
        network: network.subscribe(),
    };
    let task = tokio::spawn(seek(sources, node, SocketAddr::from(([127, 0, 0, 1], 1))));
    let (mut peers, mut open) = (Vec::new(), Vec::new());
    let _over = tokio::time::timeout(span, async {
        while let Some(command) = asked.recv().await {
            let Command::Dial { peer, ended, .. } = command else {
                continue;
            };
            peers.push(peer);
            if !end {
                open.push(ended);
            }
        }
    })
    .await;
    drop((company, network));
    tokio::time::timeout(Duration::from_secs(5), task)
        .await
        .expect("it ends with the node")
        .unwrap();
    peers
}

#[tokio::test]
async fn a_seed_that_refuses_is_tried_less_and_less() {
    // At 0, 0.2, 0.6, 1.4 and 3.0 s, or up to half as early.
    let count = dialled(seeds(1), Duration::from_millis(1_300), true)
        .await
        .len();
    assert!((2..=4).contains(&count), "{count}");
}

#[tokio::test]
async fn all_who_may_be_there_are_tried_at_once_and_friends_first() {
    let mut sources = seeds(20);
    sources.friends = [18, 19, 20].map(somebody).into();
    let peers = dialled(sources, Duration::from_millis(1_500), false).await;
    let (friends, others) = peers.split_at(3);
    assert_eq!(friends, [18, 19, 20].map(somebody));
    assert_eq!(others, (1..=17).map(somebody).collect::<Vec<_>>());
}

#[tokio::test]
async fn a_node_does_not_dial_itself() {
    let sources = Sources {
        seeds: vec![Peer::at(
            somebody(0),
            &[SocketAddr::from(([127, 0, 0, 1], 9))],
        )],
        ..Sources::default()
    };
    assert!(
        dialled(sources, Duration::from_millis(300), true)
            .await
            .is_empty()
    );
}
