//! The board's LAN9118, as far as QEMU needs it. It is polled every millisecond.

use core::task::Context;

use embassy_net::driver::{self, Capabilities, HardwareAddress, LinkState};

const BASE: usize = 0x4020_0000;
const RX_DATA: usize = 0x00;
const TX_DATA: usize = 0x20;
const RX_STATUS: usize = 0x40;
const TX_CONFIG: usize = 0x70;
const RX_INFO: usize = 0x7C;
const MAC_COMMAND: usize = 0xA4;
const MAC_DATA: usize = 0xA8;

const PROMISCUOUS_TX_RX: u32 = 0x4_000C;
const WRITE_MAC_CONTROL: u32 = 0x8000_0001;
const TX_ON: u32 = 2;
const FIRST_AND_LAST_SEGMENT: u32 = 0x3000;
const CHECKSUM_LEN: usize = 4;
const MAX_FRAME: usize = 1_514;

type Frame = [[u8; 4]; MAX_FRAME.div_ceil(4)];

pub(crate) struct Ethernet(());

pub(crate) struct Token(());

impl Ethernet {
    pub(crate) fn start() -> Self {
        store(MAC_DATA, PROMISCUOUS_TX_RX);
        store(MAC_COMMAND, WRITE_MAC_CONTROL);
        store(TX_CONFIG, TX_ON);
        Self(())
    }
}

impl driver::Driver for Ethernet {
    type RxToken<'a> = Token;
    type TxToken<'a> = Token;

    fn receive(&mut self, _: &mut Context<'_>) -> Option<(Token, Token)> {
        let waiting = load(RX_INFO) >> 16 & 0xFF;
        (waiting > 0).then_some((Token(()), Token(())))
    }

    fn transmit(&mut self, _: &mut Context<'_>) -> Option<Token> {
        Some(Token(()))
    }

    fn link_state(&mut self, _: &mut Context<'_>) -> LinkState {
        LinkState::Up
    }

    fn capabilities(&self) -> Capabilities {
        let mut capabilities = Capabilities::default();
        capabilities.max_transmission_unit = MAX_FRAME;
        capabilities
    }

    fn hardware_address(&self) -> HardwareAddress {
        HardwareAddress::Ethernet([2, 0, 0, 0, 0, 1])
    }
}

impl driver::RxToken for Token {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, read: F) -> R {
        let len = (load(RX_STATUS) >> 16 & 0x3FFF) as usize;
        let mut frame: Frame = [[0; 4]; _];
        for at in 0..len.div_ceil(4) {
            let word = load(RX_DATA);
            if let Some(slot) = frame.get_mut(at) {
                *slot = word.to_le_bytes();
            }
        }
        let bytes = frame.as_flattened_mut();
        read(
            bytes
                .get_mut(..len.saturating_sub(CHECKSUM_LEN))
                .unwrap_or_default(),
        )
    }
}

impl driver::TxToken for Token {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, len: usize, write: F) -> R {
        let mut frame: Frame = [[0; 4]; _];
        let result = write(frame.as_flattened_mut().get_mut(..len).unwrap_or_default());
        store(TX_DATA, FIRST_AND_LAST_SEGMENT | len as u32);
        store(TX_DATA, len as u32);
        for word in frame.iter().take(len.div_ceil(4)) {
            store(TX_DATA, u32::from_le_bytes(*word));
        }
        result
    }
}

#[expect(unsafe_code, reason = "reading a device register")]
fn load(register: usize) -> u32 {
    // SAFETY: only called with the constants above: aligned registers of a device that is there.
    unsafe { core::ptr::with_exposed_provenance::<u32>(BASE + register).read_volatile() }
}

#[expect(unsafe_code, reason = "writing a device register")]
fn store(register: usize, value: u32) {
    // SAFETY: as above.
    unsafe { core::ptr::with_exposed_provenance_mut::<u32>(BASE + register).write_volatile(value) }
}
