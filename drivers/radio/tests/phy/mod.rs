//! The real drivers of `lora-phy` on models of both families of chips.

mod model;

use std::cell::RefCell;
use std::task::Poll;

use embassy_futures::{block_on, poll_once};
use lora_phy::mod_params::RadioError;
use lora_phy::{sx126x, sx127x};
use tom_core::radio::Lora;
use tom_radio::Radio;
use tom_radio::like_rnode;
use tom_radio::phy::{Chip, Phy, Sx126x, Sx127x, Tuning};

use model::{Mode, Model, Signal, Wires};

fn sx126x(model: &RefCell<Model>) -> impl Chip {
    Sx126x {
        spi: Wires(model),
        pins: Wires(model),
        config: || sx126x::Config {
            chip: sx126x::Sx1262,
            tcxo_ctrl: Some(sx126x::TcxoCtrlVoltage::Ctrl1V8),
            use_dcdc: true,
            rx_boost: false,
        },
    }
}

fn sx127x(model: &RefCell<Model>) -> impl Chip {
    Sx127x {
        spi: Wires(model),
        pins: Wires(model),
        config: || sx127x::Config {
            chip: sx127x::Sx1276,
            tcxo_used: false,
            tx_boost: true,
            rx_boost: false,
        },
    }
}

/// Runs the body for each family, with a new model and the radio that tuning it gave.
macro_rules! on_both {
    ($lora:expr, $missing:expr, |$model:ident, $radio:pat_param| $body:block) => {
        on_both!(sx126x, true, $lora, $missing, $model, $radio, $body);
        on_both!(sx127x, false, $lora, $missing, $model, $radio, $body);
    };
    (|$model:ident, $radio:ident| $body:block) => {
        on_both!(Lora::sf(9), false, |$model, radio| {
            let mut $radio = radio.unwrap();
            $body
        });
    };
    ($chip:ident, $is:expr, $lora:expr, $missing:expr, $model:ident, $radio:pat_param, $body:block) => {{
        let $model = &Model::new($is);
        $model.borrow_mut().missing = $missing;
        let tuning = Tuning {
            lora: like_rnode($lora),
            frequency: 868_100_000,
            power: 14,
            busy_above: -80,
        };
        let $radio = block_on(Phy::new($chip($model), Wires($model), tuning));
        $body
    }};
}

/// Polls for a packet once, and drops the future as a station does when its timer fires.
fn heard(radio: &mut impl Radio) -> Option<(Vec<u8>, i8)> {
    let mut buf = [0; 255];
    let Poll::Ready(heard) = poll_once(radio.receive(&mut buf)) else {
        return None;
    };
    let heard = heard.expect("a radio that works");
    Some((buf[..heard.len].into(), heard.snr))
}

#[test]
fn a_packet_leaves_as_an_rnode_would_send_it() {
    for (spreading, preamble, low_rate) in [(7, 24, false), (11, 18, false), (12, 18, true)] {
        on_both!(Lora::sf(spreading), false, |model, radio| {
            block_on(radio.unwrap().send(b"hi")).unwrap();
            let signal = Signal {
                sync: 0x12,
                preamble,
                spreading,
                low_rate,
                header_and_checksum: true,
            };
            assert_eq!(model.borrow().sent, [(signal, b"\0hi".into())]);
            assert_eq!(model.borrow().mode, Mode::Listening);
        });
    }
}

#[test]
fn a_packet_that_leaves_no_room_for_the_lead_byte_is_refused() {
    on_both!(|model, radio| {
        let refused = RadioError::PayloadSizeUnexpected(255);
        assert_eq!(block_on(radio.send(&[7; 255])), Err(refused));
        block_on(radio.send(&[7; 254])).unwrap();
        assert_eq!(model.borrow().sent.len(), 1);
    });
}

#[test]
fn a_packet_survives_dropped_futures_and_a_wish_to_send() {
    on_both!(|model, radio| {
        assert_eq!(heard(&mut radio), None);
        model.borrow_mut().begin();
        assert!(!model.borrow().irq(), "woken before the packet's end");
        assert_eq!(heard(&mut radio), None);
        assert_eq!(block_on(radio.is_clear()), Ok(false));
        model.borrow_mut().end(b"\xA0hi", true);
        assert_eq!(block_on(radio.is_clear()), Ok(false));
        assert_eq!(heard(&mut radio), Some((b"hi".into(), 6)));
        assert_eq!(heard(&mut radio), None);
        assert_eq!(block_on(radio.is_clear()), Ok(true));
    });
}

#[test]
fn a_chip_that_has_slept_sends_and_listens_as_before() {
    on_both!(|model, radio| {
        for _ in 0..2 {
            assert_eq!(block_on(radio.is_clear()), Ok(true));
            block_on(radio.send(b"hi")).unwrap();
            block_on(radio.sleep()).unwrap();
            assert_eq!(model.borrow().mode, Mode::Asleep);
        }
        assert_eq!(model.borrow().sent[0], model.borrow().sent[1]);
        assert_eq!(heard(&mut radio), None);
        assert_eq!(model.borrow().mode, Mode::Listening);
    });
}

#[test]
fn damaged_empty_and_split_packets_are_dropped() {
    on_both!(|model, radio| {
        for (packet, intact) in [(&b"\0hi"[..], false), (b"", true), (b"\xA1half", true)] {
            model.borrow_mut().begin();
            model.borrow_mut().end(packet, intact);
            assert_eq!(heard(&mut radio), None);
        }
        model.borrow_mut().begin();
        model.borrow_mut().end(b"\0hi", true);
        assert_eq!(heard(&mut radio), Some((b"hi".into(), 6)));
    });
}

#[test]
fn a_strong_signal_or_a_faint_chirp_makes_the_channel_busy() {
    on_both!(|model, radio| {
        for (rssi, active, clear) in [(-79, false, false), (-120, true, false), (-80, false, true)]
        {
            model.borrow_mut().rssi = rssi;
            model.borrow_mut().active = active;
            assert_eq!(block_on(radio.is_clear()), Ok(clear));
            assert_eq!(heard(&mut radio), None);
            assert_eq!(model.borrow().mode, Mode::Listening);
        }
    });
}

#[test]
fn a_false_preamble_does_not_block_the_channel_for_good() {
    on_both!(|model, radio| {
        model.borrow_mut().raise(0x04, 0);
        let _once = block_on(radio.is_clear());
        assert_eq!(block_on(radio.is_clear()), Ok(true));
    });
}

#[test]
fn a_transmitter_that_hangs_is_switched_off() {
    on_both!(|model, radio| {
        model.borrow_mut().hangs = true;
        let timeout = RadioError::TransmitTimeout;
        assert_eq!(block_on(radio.send(b"hi")), Err(timeout));
        assert_eq!(model.borrow().mode, Mode::Standby);
    });
}

#[test]
fn a_missing_chip_or_an_odd_bandwidth_is_an_error() {
    on_both!(Lora::sf(9), true, |model, radio| {
        assert_eq!(radio.err(), Some(RadioError::Reset));
    });
    on_both!(Lora::sf(9).bandwidth(100_000), false, |model, radio| {
        assert_eq!(radio.err(), Some(RadioError::UnavailableBandwidth));
    });
}
