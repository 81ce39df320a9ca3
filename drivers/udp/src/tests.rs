use std::io::ErrorKind;
use std::net::{SocketAddr, UdpSocket};

use crate::extras::RESERVE;
use crate::routes::{LIFE, MAX_CHECKS, MAX_ROUTES};
use crate::*;

fn at(port: usize) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], u16::try_from(port).unwrap()))
}

/// A table whose sockets have each sent a check to port 7. A socket is only its address here.
fn opened(count: u16) -> Extras<SocketAddr> {
    let mut extras = Extras::new(at(1));
    for socket in 0..=count {
        extras.for_check(socket, ANY_PORT, at(7), Ok);
    }
    extras
}

#[test]
fn an_extra_socket_admits_only_those_it_has_checked() {
    let mut routes = Routes::default();
    routes.checked(3, at(7));
    assert!(!routes.admit(3, at(8)) && !routes.admit(4, at(7)));
    assert_eq!(routes.socket(at(7)), LISTENER);
    assert!(routes.admit(3, at(7)) && routes.admit(LISTENER, at(8)));
    assert_eq!(routes.socket(at(7)), 3);
}

#[test]
fn a_route_returns_to_the_listener_only_after_its_link_or_a_new_check() {
    let releases: [fn(&mut Routes); 2] = [
        |routes| routes.checked(LISTENER, at(7)),
        |routes| (0..2).for_each(|_| routes.sweep()),
    ];
    for release in releases {
        let mut routes = Routes::default();
        routes.set(3, at(7));
        routes.hold(at(7));
        routes.sweep();
        assert!(!routes.admit(LISTENER, at(7)));
        release(&mut routes);
        assert_eq!(routes.socket(at(7)), 3);
        assert!(routes.admit(LISTENER, at(7)));
        assert_eq!(routes.socket(at(7)), LISTENER);
    }
}

#[test]
fn only_a_socket_with_a_link_outlives_its_checks() {
    let mut extras = opened(5);
    assert!(extras.connect(2, at(7)));
    for sweep in 0..=u8::MAX {
        assert_eq!(extras.len(), if sweep <= LIFE { 5 } else { 1 });
        extras.routes.hold(at(7));
        extras.sweep();
    }
    assert!(!extras.connect(3, at(7)) && extras.towards(at(7)).is_some());
    (0..LIFE).for_each(|_| extras.sweep());
    assert!(extras.is_empty());
}

#[test]
fn every_table_stops_at_its_capacity() {
    assert_eq!(opened(u16::MAX).len(), usize::from(MAX_SOCKET));
    let mut routes = Routes::default();
    (0..=MAX_CHECKS)
        .rev()
        .for_each(|port| routes.checked(1, at(port)));
    assert_eq!(routes.checking_sockets().count(), MAX_CHECKS);
    assert!(routes.admit(1, at(0)), "the newest check counts");
    assert!((1..MAX_ROUTES).all(|port| routes.set(1, at(port))));
    assert!(!routes.admit(1, at(MAX_ROUTES)));
    assert!(routes.set(2, at(0)), "a route may still change");
}

#[test]
fn some_descriptors_are_given_back_when_they_run_out() {
    let mut extras = opened(100);
    assert!(extras.connect(100, at(7)));
    for socket in 101..=MAX_SOCKET {
        extras.for_check(socket, ANY_PORT, at(7), |_| Err(ErrorKind::Other.into()));
    }
    assert_eq!(extras.len(), 100 - RESERVE);
    assert!(extras.towards(at(7)).is_some());
    assert!(extras.for_check(99, ANY_PORT, at(7), Ok).is_none());
    extras.sweep();
    assert!(extras.for_check(99, ANY_PORT, at(7), Ok).is_some());
}

#[test]
fn a_busy_port_is_skipped() {
    let bind = |addr: SocketAddr| match addr.port() {
        ..=700 => Ok(addr),
        _ => Err(ErrorKind::AddrInUse.into()),
    };
    assert_eq!(
        opened(0).for_check(1, 600..=1_023, at(7), bind),
        Some(&at(700))
    );
    let busy = UdpSocket::bind(at(0)).unwrap();
    let port = busy.local_addr().unwrap().port();
    assert!(!can_bind(at(1), port..=port) && can_bind(at(1), ANY_PORT));
}

#[test]
fn busy_sockets_are_read_in_turn() {
    let mut extras = opened(3);
    let order = [(); 4].map(|()| extras.read(|_| Some(())).unwrap().0);
    assert_eq!(order, [1, 2, 3, 1]);
}
