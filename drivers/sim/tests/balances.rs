//! The balances of default engines in a whole network. Spec ACC-14, ACC-16.

use std::ops::Range;

use tom_engine::Setup;
use tom_engine::api::reply::Score;
use tom_sim::scenario::model::Nat;
use tom_sim::sim::{Error, Sim};

use crate::ring::{deliver, status, wait};

/// These three kinds all have public addresses, so only their settings tell them apart.
const COMPUTERS: Range<u32> = 0..12;
const SERVERS: Range<u32> = 12..15;
const PHONES: Range<u32> = 15..18;
/// They are behind NATs that cannot be punched, so all that they send is relayed.
const USERS: Range<u32> = 18..30;
/// As in the everyday network, for a user who is always online.
const MESSAGES_A_DAY: u32 = 72;
const MESSAGE: [u8; 200] = [0; 200];

fn setup_by_means(node: u32) -> Setup {
    if SERVERS.contains(&node) {
        Setup::native().server()
    } else if PHONES.contains(&node) {
        Setup::native().phone()
    } else {
        Setup::native()
    }
}

/// Each user has written a day's messages. That takes only minutes here, so nothing has faded.
fn network_after_ordinary_use(setup_of: fn(u32) -> Setup) -> Result<Sim, Error> {
    let mut sim = Sim::new(1);
    sim.add_node()?;
    for node in 1..USERS.end {
        let nat = if USERS.contains(&node) {
            Nat::Symmetric
        } else {
            Nat::None
        };
        sim.add_node_with(setup_of(node), nat)?;
        sim.join(node, (node / 2).min(COMPUTERS.end - 1))?;
        wait(&mut sim, 5)?;
    }
    wait(&mut sim, 300)?;
    for _ in 0..MESSAGES_A_DAY {
        for user in USERS {
            deliver(&mut sim, user, user ^ 1, &MESSAGE)?;
        }
    }
    wait(&mut sim, 5)?;
    Ok(sim)
}

fn scores(sim: &mut Sim, nodes: Range<u32>) -> Result<Vec<Score>, Error> {
    nodes.map(|node| Ok(status(sim, node)?.score)).collect()
}

fn balances(sim: &mut Sim, nodes: Range<u32>) -> Result<Vec<i8>, Error> {
    Ok(scores(sim, nodes)?.iter().map(|it| it.balance).collect())
}

fn mean_given_bytes(sim: &mut Sim, nodes: Range<u32>) -> Result<u64, Error> {
    let scores = scores(sim, nodes)?;
    let sum: u64 = scores.iter().map(|score| score.given_bytes).sum();
    Ok(sum / scores.len() as u64)
}

#[test]
fn ordinary_use_leaves_every_balance_near_zero_and_heavy_use_does_not() -> Result<(), Error> {
    let mut sim = network_after_ordinary_use(setup_by_means)?;
    for score in scores(&mut sim, USERS)? {
        assert!(score.taken_bytes > u64::from(MESSAGES_A_DAY) * MESSAGE.len() as u64);
    }
    let ordinary = balances(&mut sim, 0..USERS.end)?;
    println!("balances {ordinary:?}");
    assert!(ordinary.iter().all(|balance| balance.abs() <= 5));

    let heavy_user = USERS.start;
    let mut relay = 0;
    for _ in 0..100 {
        relay = deliver(&mut sim, heavy_user, heavy_user ^ 1, &vec![0; 50_000])?;
    }
    wait(&mut sim, 5)?;
    assert!(status(&mut sim, heavy_user)?.score.balance < -50);
    assert!(status(&mut sim, relay)?.score.balance > 50);
    Ok(())
}

#[test]
fn a_server_gives_more_than_a_computer_and_a_phone_less() -> Result<(), Error> {
    let given = |setup_of| -> Result<[u64; 3], Error> {
        let mut sim = network_after_ordinary_use(setup_of)?;
        let means = [
            mean_given_bytes(&mut sim, SERVERS)?,
            mean_given_bytes(&mut sim, COMPUTERS)?,
            mean_given_bytes(&mut sim, PHONES)?,
        ];
        println!("servers, computers and phones give {means:?}");
        Ok(means)
    };
    let [server, computer, phone] = given(setup_by_means)?;
    // The same nodes, if all of them are computers.
    let [in_servers_place, _, in_phones_place] = given(|_| Setup::native())?;
    assert!(server > 2 * computer);
    assert!(phone < computer / 10);
    assert!(server > 2 * in_servers_place);
    assert!(phone < in_phones_place / 10);
    Ok(())
}
