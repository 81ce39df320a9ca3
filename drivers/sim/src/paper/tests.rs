use super::hall::Hall;
use super::play::estimate;
use super::size::Growth;
use super::{Estimate, Extent, Row, Table};
use crate::load::Loaded;

#[test]
fn a_median_lies_in_its_interval() {
    let values = [3.0, 1.0, 2.0, 10.0, 4.0];
    let got = estimate(&values).unwrap();
    assert!(got.low <= got.median && got.median <= got.high, "{got:?}");
    assert!((got.median - 3.0).abs() < 1e-9);
    assert_eq!(estimate(&values), estimate(&values), "no chance in it");
    assert_eq!(estimate(&[]), None);
}

#[test]
fn look_ups_find_running_nodes() {
    for row in super::claims::look_ups(&[40], &(1..=1)).unwrap() {
        assert_eq!(row.holds, Some(true), "{row:?}");
    }
}

#[test]
fn all_in_a_hall_hear_what_is_said_and_those_gone_do_not_count() {
    let say = include_str!("../../scenarios/say.toml");
    let loaded = Loaded::of_text(say, "say.toml", None, None).unwrap();
    let mut hall = Hall::new(&loaded.of_size(Some(24)).unwrap(), 1).unwrap();
    let all = hall.broadcasts(3);
    assert!((all.reached - 1.0).abs() < 1e-9, "{all:?}");
    assert!(all.last_hop >= 1.0 && all.took_ms >= 10.0, "{all:?}");
    assert!(
        all.redundancy >= 0.0,
        "nobody hears what was not sent: {all:?}"
    );
    hall.crash(12);
    hall.wait(crate::time::Span::from_secs(60));
    let left = hall.broadcasts(3);
    assert!((left.reached - 1.0).abs() < 1e-9, "{left:?}");
}

#[test]
fn a_claim_that_does_not_hold_shows() {
    let row = Row {
        what: "it".to_owned(),
        published: "1".to_owned(),
        ours: Some(Estimate::exact(0.5)),
        seeds: 3,
        holds: Some(false),
        command: "tom-sim".to_owned(),
    };
    assert!(Table(&[row]).to_string().contains("not yet"));
}

#[test]
fn what_changes_with_size_is_drawn_with_every_figure_of_its_table() {
    let growth = Growth::select(&[], &[12, 30], Extent::Usual, &(1..=1)).unwrap();
    let picture = growth.plot();
    assert_eq!(picture, growth.plot(), "drawn again it is the same");
    assert!(
        !picture.contains("NaN") && !picture.contains("inf"),
        "{picture}"
    );
    // Two groups, two sizes, two measures.
    assert_eq!(picture.matches("<circle").count(), 2 * 2 * 2, "{picture}");
    assert_eq!(picture.matches("<path").count(), 2 * 2 * 2, "{picture}");
    let drawn = |row: &Row| {
        row.ours
            .is_some_and(|ours| picture.contains(&ours.to_string()))
    };
    let rows = growth.rows();
    assert!(rows.iter().all(|row| row.ours.is_some()), "{rows:?}");
    let limited = |row: &Row| row.published == "<= 25" && row.holds.is_some();
    assert!(rows.iter().any(limited));
    let measured = rows.iter().filter(|row| row.what.contains("path, median"));
    assert!(
        measured.clone().count() == 4 && measured.clone().all(drawn),
        "{rows:?}"
    );
}
