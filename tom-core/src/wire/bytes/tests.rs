use std::string::ToString;

use super::*;

#[test]
fn fields_are_read_one_behind_the_other() {
    let bytes: [u8; 12] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];
    let mut reader = Reader::new(&bytes);
    assert_eq!(reader.u8(), Ok(1));
    assert_eq!(reader.u16(), Ok(0x0302));
    assert_eq!(reader.u32(), Ok(0x0706_0504));
    assert_eq!(reader.array(), Ok([8, 9]));
    assert_eq!(reader.announced(0), Ok(&[][..]));
    assert_eq!(reader.announced(2), Ok(&[10, 11][..]));
    assert!(!reader.is_empty());
    assert_eq!(reader.end(), Err(DropReason::BadLength), "one byte is left");
    assert_eq!(reader.rest(), [12]);
    assert_eq!(reader.u8(), Ok(12));
    assert!(reader.is_empty());
    assert_eq!(reader.end(), Ok(()));
}

/// A truncated field and a bad length are different errors. Neither consumes any input.
#[test]
fn what_is_not_there_is_not_read() {
    let mut reader = Reader::new(&[1, 2, 3]);
    assert_eq!(reader.u32(), Err(DropReason::Truncated));
    assert_eq!(reader.array::<4>(), Err(DropReason::Truncated));
    assert_eq!(reader.announced(4), Err(DropReason::BadLength));
    assert_eq!(reader.rest(), [1, 2, 3]);
    assert_eq!(reader.announced(3), Ok(&[1, 2, 3][..]));
    assert_eq!(reader.u8(), Err(DropReason::Truncated));
    assert_eq!(reader.u16(), Err(DropReason::Truncated));
}

#[test]
fn fields_are_written_one_behind_the_other() {
    let mut out = [0xEE; 12];
    let mut w = Writer::new(&mut out);
    assert_eq!(w.len(), 0);
    w.u8(1).expect("room");
    w.u16(0x0302).expect("room");
    w.u32(0x0706_0504).expect("room");
    w.skip(2).expect("room");
    w.put(&[10, 11]).expect("room");
    assert_eq!(w.len(), 11);
    w.put(&[]).expect("no bytes always fit");
    assert_eq!(w.skip(2), Err(TooShort));
    assert_eq!(w.put(&[12, 13]), Err(TooShort));
    assert_eq!(w.len(), 11, "nothing was written");
    w.skip(1).expect("the last byte");
    assert_eq!(w.u8(1), Err(TooShort));
    assert_eq!(w.len(), 12);
    assert_eq!(out, [1, 2, 3, 4, 5, 6, 7, 0xEE, 0xEE, 10, 11, 0xEE]);
}

#[test]
fn no_length_is_too_long_to_be_refused() {
    let mut out = [0; 4];
    let mut w = Writer::new(&mut out);
    w.u8(1).expect("room");
    for len in [4, usize::MAX - 1, usize::MAX] {
        assert_eq!(w.skip(len), Err(TooShort));
    }
    assert_eq!(w.patch(usize::MAX, &[1]), Err(TooShort));
}

/// A patch can overwrite only written bytes, even if the buffer has more room.
#[test]
fn patches_stay_within_what_was_written() {
    let mut out = [0; 8];
    let mut w = Writer::new(&mut out);
    w.put(&[1, 2, 3, 4]).expect("room");
    w.patch(1, &[9, 9]).expect("written");
    w.patch(3, &[8]).expect("the last one");
    w.patch(4, &[]).expect("no bytes at the end");
    for (at, bytes) in [(3, &[7, 7][..]), (4, &[7]), (0, &[7; 5])] {
        assert_eq!(w.patch(at, bytes), Err(TooShort), "{at}");
    }
    assert_eq!(w.len(), 4);
    assert_eq!(out, [1, 9, 9, 8, 0, 0, 0, 0]);
}

#[test]
fn too_short_says_of_what() {
    assert!(TooShort.to_string().contains("buffer"));
}
