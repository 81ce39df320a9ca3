use super::files::Folder;
use crate::scenario::ScenarioError;

fn messages(text: &str) -> Result<Vec<(f64, u32, u32)>, ScenarioError> {
    let writes = Folder::new(&[("t", text.as_bytes())]).files().writes("t")?;
    Ok(writes
        .iter()
        .map(|write| (write.at_s, write.from, write.to))
        .collect())
}

#[test]
fn a_trace_is_read_as_people_write_it() {
    for text in [
        "00:00:00,Ann,Bob\n00:01:30,bob,Cy\n",
        "0,A,C\n90,C,S\n",
        "\u{feff}Chat of 2024\r\nWho;Sender;Recipient;When\r\n-;\"Ann; Jr\";Bob;14:00:00\r\n-;Bob;Cy;14:01:30\r\n",
        "time (ms)\tfrom\tto\n0\t0\t1\n90000\t1.0\t2.0\n",
        "0s 0 1\n1min30s 1 2\n",
        "1700000000,0,1\n1700000090,1,2\n",
        "2024-02-29T23:59:00Z,0,1\n2024-03-01T02:00:30+02:00,1,2\n",
        "29.02.2024 23:59;0;1\n01.03.2024 00:00:30;1;2\n",
        "31/01/2024 23:59:00,0,1\n01/02/2024 00:00:30,1,2\n",
        "date,time,from,to\n1/2/24,11:59 PM,0,1\n1/3/24,12:00:30 AM,1,2\n",
    ] {
        assert_eq!(
            messages(text),
            Ok(vec![(0.0, 0, 1), (90.0, 1, 2)]),
            "{text}"
        );
    }
}

#[test]
fn a_row_that_cannot_be_read_is_an_error_with_its_line() {
    for (text, line, problem) in [
        ("", 1, "has no message"),
        ("time,from,to\n", 1, "has no message"),
        ("noon,Ann,Bob\n5,Bob,Ann\n", 1, "is no message"),
        ("time,from,to\nnoon,Ann,Bob\n5,Bob,Ann\n", 2, "is no time"),
        ("1,Ann,Bob\n2,Bob\n", 2, "is no message"),
        ("1,0,1\n2,1,n/a\n", 2, "is no node"),
        ("1,0,1,\"hello\n2,1,0,hi\n", 1, "quote"),
        ("10:30,Ann,Bob\n", 1, "is no time"),
        ("23:59:00,0,1\n00:01:00,1,0\n", 2, "next day"),
        (
            "01/02/2024 10:00,0,1\n01/03/2024 10:00,1,0\n",
            2,
            "its day or its month",
        ),
        (
            "2024-02-28 10:00,0,1\n2024-02-30 10:00,1,0\n",
            2,
            "is no time",
        ),
        ("2024-02-28 10:00 Ann Bob\n", 1, "is no node"),
    ] {
        let error = messages(text).expect_err(text);
        assert!(
            error.line == line && error.problem.contains(problem),
            "{text}: {error}"
        );
    }
}

#[test]
fn the_traces_of_a_scenario_share_their_names_and_their_start() {
    let folder = Folder::new(&[
        (
            "meetings",
            b"09:00:00,Ann,Bob,up\n09:05:00,Ann,Bob,down\n".as_slice(),
        ),
        ("messages", b"09:01:00,Bob,Ann\n".as_slice()),
    ]);
    let files = folder.files();
    let meeting = files.contacts("meetings").unwrap()[0];
    let message = files.writes("messages").unwrap()[0];
    assert_eq!(
        (message.at_s, message.from, message.to),
        (60.0, meeting.b, meeting.a)
    );
}
