use super::{MessageState, Record, RecordKey, RecordKind};

#[test]
fn every_state_has_a_number_and_a_name_of_its_own() {
    for (number, state) in MessageState::ALL.iter().copied().enumerate() {
        assert_eq!(state as usize, number);
        assert_eq!(MessageState::from_name(state.name()), Some(state));
    }
    assert_eq!(
        MessageState::from_name("failed"),
        None,
        "nothing ever fails: DLV-2"
    );
}

#[test]
fn every_kind_of_record_has_keys_of_its_own() {
    let id = core::array::from_fn(|at| at as u8);
    for &kind in RecordKind::ALL {
        let key = RecordKey { kind, id };
        assert_eq!(RecordKey::from_bytes(key.to_bytes()), Some(key));
        assert_eq!(key.to_bytes()[0], kind as u8);
    }
    assert_eq!(RecordKey::from_bytes([0; 17]), None);
    assert_eq!(RecordKey::from_bytes([255; 17]), None);
}

/// What cannot be read has no end: nobody removes it unasked.
#[test]
fn a_record_that_says_nothing_has_no_end() {
    for &kind in RecordKind::ALL {
        let key = RecordKey { kind, id: [1; 16] };
        for bytes in [&[][..], &[1, 2, 3], &[0xFF; 400]] {
            let record = Record {
                key,
                version: 1,
                bytes,
            };
            assert_eq!(record.end(), None, "{kind:?}");
        }
    }
}
