//! The library as C calls it, with the driver kit inside.

use std::cell::{Cell, RefCell};
use std::ffi::c_void;
use std::mem::MaybeUninit;
use std::{ptr, slice};

use tom_core::driver_check::{self, Plan};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::radio::MeshSettings;
use tom_device::{Channel, Page};

use crate::calls::*;
use crate::handle::Handle;
use crate::start::{tom_device_start_radio, tom_device_start_udp};
use crate::structs::{Callbacks, Code, Command, Config, Flash, Id, SizedFlash, SleepFields};

const MEMORY: usize = 65_536;
const FLASH: usize = 16_384;

type Starter = unsafe extern "C" fn(*mut c_void, usize, *const Config<'_>, u64) -> Code;

struct Board {
    number: u8,
    memory: *mut Handle,
    flash: RefCell<Vec<u8>>,
    is_worn: Cell<bool>,
    packets: RefCell<Vec<Vec<u8>>>,
    received: Cell<u32>,
    proven: Cell<u32>,
    command_ids: RefCell<Vec<Id>>,
    outcome_ids: RefCell<Vec<Id>>,
}

fn board<'a>(context: *mut c_void) -> &'a Board {
    // SAFETY: each context is a board that is never freed.
    unsafe { &*context.cast() }
}

fn copied(bytes: *const u8, len: usize) -> Vec<u8> {
    // SAFETY: the library lends these bytes to the callback.
    unsafe { slice::from_raw_parts(bytes, len) }.to_vec()
}

extern "C" fn transmit(context: *mut c_void, packet: *const u8, len: usize) {
    board(context)
        .packets
        .borrow_mut()
        .push(copied(packet, len));
}

extern "C" fn is_clear(_: *mut c_void) -> bool {
    true
}

extern "C" fn on_message(context: *mut c_void, _: &[u8; 32], _: *const u8, _: usize) {
    board(context).received.update(|count| count + 1);
}

extern "C" fn on_command(context: *mut c_void, command: &Command<'_>) {
    board(context).command_ids.borrow_mut().push(*command.id);
}

extern "C" fn on_outcome(context: *mut c_void, id: &Id, is_proven: bool) {
    board(context).outcome_ids.borrow_mut().push(*id);
    assert_eq!(board(context).run(u64::MAX).0, Code::Busy);
    board(context)
        .proven
        .update(|count| count + u32::from(is_proven));
}

extern "C" fn read(context: *mut c_void, at: u32, bytes: *mut u8, len: usize) -> bool {
    // SAFETY: the library lends these bytes to the callback.
    let bytes = unsafe { slice::from_raw_parts_mut(bytes, len) };
    bytes.copy_from_slice(&board(context).flash.borrow()[at as usize..][..len]);
    true
}

extern "C" fn write(context: *mut c_void, at: u32, bytes: *const u8, len: usize) -> bool {
    board(context).flash.borrow_mut()[at as usize..][..len].copy_from_slice(&copied(bytes, len));
    !board(context).is_worn.get()
}

extern "C" fn erase(context: *mut c_void, at: u32, len: usize) -> bool {
    board(context).flash.borrow_mut()[at as usize..][..len].fill(0xFF);
    true
}

fn key(number: u8) -> PublicKey {
    *SoftKeys::from_seed([number; 32]).public()
}

impl Board {
    /// Its peer has the number that differs in the lowest bit.
    fn new(number: u8) -> &'static Self {
        Box::leak(Box::new(Self {
            number,
            memory: vec![0_u128; MEMORY / 16].leak().as_mut_ptr().cast(),
            flash: RefCell::new(vec![0xFF; FLASH]),
            is_worn: Cell::new(false),
            packets: RefCell::default(),
            received: Cell::new(0),
            proven: Cell::new(0),
            command_ids: RefCell::default(),
            outcome_ids: RefCell::default(),
        }))
    }

    fn start(
        &'static self,
        starter: Starter,
        now: u64,
        change: impl FnOnce(&mut Config<'_>, &mut usize),
    ) -> Code {
        let context = ptr::from_ref(self).cast_mut().cast();
        let mut page = Page::new(key(self.number ^ 1), key(self.number ^ 1));
        page.channel = Channel::new(869_525_000, 14, &MeshSettings::lora(7).duty(100));
        let flash = Flash {
            size: size_of::<SizedFlash>() as u32,
            len: FLASH as u32,
            context,
            read: Some(read),
            write: Some(write),
            erase: Some(erase),
        };
        let flash = SizedFlash {
            flash,
            write_len: 0,
            erase_len: 0,
        };
        let (secret, page) = ([self.number; 32], page.to_bytes());
        let mut config = Config {
            size: size_of::<Config<'_>>() as u32,
            sleeps: false,
            unix_time: 1_800_000_000 + now / 1_000,
            slept_ms: 0,
            callbacks: Callbacks {
                context,
                transmit: Some(transmit),
                is_clear: Some(is_clear),
                on_message: Some(on_message),
                on_outcome: Some(on_outcome),
            },
            secret: Some(&secret),
            // The boot counter has to make it new.
            entropy: Some(&secret),
            page: Some(&page),
            memo: None,
            flash: &raw const flash,
            on_command: None,
            only_owner: 0,
        };
        let mut len = MEMORY;
        change(&mut config, &mut len);
        // SAFETY: the memory has that length, and is never freed.
        unsafe { starter(self.memory.cast(), len, &config, now) }
    }

    fn send(&self, now: u64, to: u8, payload: &[u8], lifetime: u32) -> Code {
        // SAFETY: the payload has that length.
        unsafe {
            tom_device_send(
                self.memory,
                now,
                Some(key(to).as_bytes()),
                payload.as_ptr(),
                payload.len(),
                lifetime,
                None,
            )
        }
    }

    fn run(&self, now: u64) -> (Code, u64) {
        let mut sleep = SleepFields {
            size: size_of::<SleepFields>() as u32,
            ..SleepFields::default()
        };
        // SAFETY: the struct has that size.
        (
            unsafe { tom_device_run(self.memory, now, &mut sleep) },
            sleep.wake_at_ms,
        )
    }
}

/// Runs two boards, each only when it is due or has a packet.
fn talk(boards: [&Board; 2], mut now: u64, until: u64) {
    let mut due = [now; 2];
    while now < until {
        for (own, other) in [(0, 1), (1, 0)] {
            for mut packet in boards[other].packets.take() {
                // SAFETY: the packet has that length.
                let code = unsafe {
                    tom_device_receive(
                        boards[own].memory,
                        now,
                        packet.as_mut_ptr(),
                        packet.len(),
                        0,
                    )
                };
                assert_eq!(code, Code::Ok);
                due[own] = boards[own].run(now).1;
            }
            if due[own] <= now {
                due[own] = boards[own].run(now).1;
            }
        }
        if boards[1].packets.borrow().is_empty() {
            now = due[0].min(due[1]).max(now);
        }
    }
}

#[test]
fn both_links_pass_the_driver_kit_through_restarts() {
    let starters: [(u8, Starter); 2] = [(10, tom_device_start_udp), (12, tom_device_start_radio)];
    for (number, starter) in starters {
        let report = driver_check::expect(&key(number), Plan::full(7));
        report.also_expect(&key(number + 1));
        let boards = [Board::new(number), Board::new(number + 1)];
        for round in 0..12 {
            let now = round * 600_000;
            for board in boards {
                if round % 4 == 0 {
                    assert_eq!(board.start(starter, now, |_, _| {}), Code::Ok);
                }
                board.run(now);
                assert_eq!(board.send(now, board.number ^ 1, b"21.5 C", 0), Code::Ok);
            }
            talk(boards, now, now + 600_000);
            let counts =
                boards.map(|board| [board.received.get(), board.proven.get()].map(u64::from));
            assert_eq!(counts, [[round + 1; 2]; 2], "boards from {number}");
        }
        report.assert_clean();
    }
}

#[test]
fn each_misuse_has_its_code() {
    let (board, udp) = (Board::new(20), tom_device_start_udp);
    assert_eq!(board.start(udp, 0, |_, len| *len = 999), Code::Memory);
    assert_eq!(board.start(udp, 0, |config, _| config.size = 8), Code::Size);
    assert_eq!(
        board.start(udp, 0, |config, _| config.entropy = None),
        Code::Null
    );
    assert_eq!(
        board.start(udp, 0, |config, _| config.callbacks.transmit = None),
        Code::Null
    );
    assert_eq!(
        board.start(udp, 0, |config, _| config.page = Some(&[0xFF; Page::LEN])),
        Code::Page
    );
    for blank in [&[0; 32], &[0xFF; 32]] {
        let code = board.start(udp, 0, |config, _| config.secret = Some(blank));
        assert_eq!(code, Code::Secret);
    }
    assert_eq!(board.run(0).0, Code::NotStarted);
    assert_eq!(
        board.start(udp, 0, |config, _| config.unix_time = 0),
        Code::Ok
    );
    assert_eq!(board.send(0, 21, b"", 0), Code::NoTime);
    assert_eq!(board.start(udp, 5, |_, _| {}), Code::Ok);
    assert_eq!(board.run(4).0, Code::Clock);
    assert_eq!(board.send(5, 20, b"", 0), Code::Recipient);
    assert_eq!(board.send(5, 21, &[0; 1_200], 0), Code::TooLong);
    assert_eq!(board.send(5, 21, b"", 86_101), Code::Lifetime);
    assert_eq!(
        [(); 3].map(|()| board.send(5, 21, b"", 0)),
        [Code::Ok, Code::Ok, Code::Full]
    );
    // SAFETY: null is allowed everywhere.
    unsafe {
        assert_eq!(
            tom_device_memo(board.memory, 5, Some(&mut MaybeUninit::uninit())),
            Code::Unsupported
        );
        assert_eq!(tom_device_time(board.memory, 5, None), Code::Null);
        assert_eq!(tom_device_run(ptr::null(), 5, ptr::null_mut()), Code::Null);
    }
}

/// DRV-30.
#[test]
fn an_accepted_message_outlives_a_power_cut_right_after_the_call() {
    let boards = [Board::new(30), Board::new(31)];
    assert_eq!(
        boards[0].start(tom_device_start_udp, 0, |_, _| {}),
        Code::Ok
    );
    assert_eq!(boards[0].send(0, 31, b"21.5 C", 0), Code::Ok);
    for board in boards {
        assert_eq!(
            board.start(tom_device_start_udp, 1_000, |_, _| {}),
            Code::Ok
        );
    }
    talk(boards, 1_000, 60_000);
    assert_eq!(boards[1].received.get(), 1);
}

#[test]
fn a_message_that_the_flash_refuses_is_not_called_accepted() {
    let board = Board::new(40);
    assert_eq!(board.start(tom_device_start_udp, 0, |_, _| {}), Code::Ok);
    board.is_worn.set(true);
    assert_eq!(board.send(0, 41, b"21.5 C", 0), Code::Storage);
    assert_eq!(board.run(0).0, Code::Storage);
}

#[test]
fn a_command_has_the_id_that_its_sender_sees() {
    let (boards, udp) = ([Board::new(50), Board::new(51)], tom_device_start_udp);
    for board in boards {
        let code = board.start(udp, 0, |config, _| config.on_command = Some(on_command));
        assert_eq!(code, Code::Ok);
    }
    let (to, mut id) = (key(51), MaybeUninit::uninit());
    let (sender, to) = (boards[0].memory, Some(to.as_bytes()));
    // SAFETY: the payload has that length, and a send that succeeds writes the id.
    let id = unsafe {
        let code = tom_device_send(sender, 0, to, b"on".as_ptr(), 2, 0, Some(&mut id));
        assert_eq!(code, Code::Ok);
        id.assume_init()
    };
    talk(boards, 0, 60_000);
    assert_eq!(*boards[1].command_ids.borrow(), [id]);
    assert_eq!(*boards[0].outcome_ids.borrow(), [id]);
    assert_eq!(boards[1].received.get(), 0);
}

#[test]
fn a_flash_may_have_other_sizes_but_no_impossible_ones() {
    let sizes = [
        (16, 4_096, Code::Ok),
        (32, 8_192, Code::Ok),
        (24, 4_096, Code::Storage),
        (128, 4_096, Code::Storage),
        (8, 16_384, Code::Storage),
        (8, 5_001, Code::Storage),
    ];
    for (write_len, erase_len, expected) in sizes {
        let code = Board::new(70).start(tom_device_start_udp, 0, |config, _| {
            // SAFETY: the board has put its flash there.
            let flash = unsafe { (*config.flash).flash };
            config.flash = Box::leak(Box::new(SizedFlash {
                flash,
                write_len,
                erase_len,
            }));
        });
        assert_eq!(code, expected, "{write_len} and {erase_len}");
    }
}
