use super::*;
use crate::Peer;
use crate::api::{Address, Recipient};
use crate::testing::key;

/// One for each thing that an invite can end with.
fn invites() -> Vec<String> {
    let (start, relay) = (format!("tom://{}@192.0.2.7:4433", key(1)), key(2));
    let queries = [
        String::new(),
        "?name=Ann".into(),
        "?name=Zo%C3%AB%20K.".into(),
        "?name=Ann&at=%5B2001:db8::1%5D:4433".into(),
        format!("?name=A.&at=10.0.0.7:2&via={relay}@relay.example:443"),
    ];
    queries.map(|query| format!("{start}{query}")).into()
}

#[track_caller]
fn assert_finds(link: &str, text: &str) {
    let invite = text.parse::<Invite>().map(|invite| invite.to_string());
    assert_eq!(invite.as_deref(), Ok(link), "{text:?}");
    assert_eq!(Peer::parse(text), Peer::parse(link), "{text:?}");
    assert_eq!(text.parse(), Ok(Address(key(1))), "{text:?}");
    assert!(
        text.parse::<Recipient>().unwrap().peer.is_some(),
        "{text:?}"
    );
}

#[test]
fn an_invite_is_found_in_prose_and_in_markup() {
    let texts = [
        "LINK.",
        "LINK...",
        "LINK?!",
        "LINK;",
        "Here is my invite: LINK",
        "Write to ann@example.org, or use LINK, please. See you at 5",
        "A tom:// link (LINK) is all you need.",
        "LINK 5 pm?",
        "LINK\nAnn",
        "LINK\nthanks",
        "LINK,\nAnn",
        "LINK\n12:30",
        "LINK\n\n-- \nann@example.org",
        "LINK\n=====",
        "LINK\nhttps://example.org/?a=b",
        "<LINK>\n2027",
        "请加我：LINK。谢谢",
        "'LINK'.",
        "`LINK`",
        "**LINK**",
        "_LINK_",
        "~~LINK~~",
        "[my invite](LINK).",
        "[LINK](LINK)",
        "[SHORT…](LINK \"title\")",
        "<LINK|my invite>",
        "<p>Use <a href=\"HTML\">this</a>.</p>",
        "<a href='HTML'>SHORT</a>",
        "HTML<br>Ann",
        "&quot;HTML&quot;&nbsp;Ann",
        "{\"invite\":\"LINK\",\"name\":\"Ann\"}",
        "Open https://example.org/chat/#LINK.",
        "Post #1: <https://example.org/#ESCAPED|here>",
        "Open https://example.org/#ESCAPED. Thanks",
    ];
    for link in invites() {
        let escaped: String = link.bytes().map(|byte| format!("%{byte:02X}")).collect();
        for text in texts {
            let text = text
                .replace("SHORT", &link[..82])
                .replace("HTML", &link.replace('&', "&amp;"))
                .replace("LINK", &link)
                .replace("ESCAPED", &escaped);
            assert_finds(&link, &text);
        }
    }
}

#[test]
fn an_invite_is_found_however_its_lines_are_wrapped() {
    for link in invites() {
        for width in MIN_LINE..=84 {
            let lines = link.as_bytes().chunks(width);
            let lines: Vec<_> = lines.map(|line| str::from_utf8(line).unwrap()).collect();
            for line_break in ["\n", "\r\n> ", " "] {
                let text = lines.join(line_break);
                assert_finds(&link, &text);
                // After a full line, nothing tells a signature from the rest of a name.
                if link.len() % width != 0 {
                    assert_finds(&link, &format!("My invite:\n{text}\nAnn"));
                }
            }
        }
    }
}

#[test]
fn of_two_invites_the_first_counts() {
    let link = &invites()[1];
    assert_finds(link, &format!("{link}\n> tom://{}@a.example:1", key(2)));
}

#[test]
fn a_damaged_invite_in_a_sentence_is_refused_with_its_own_fault() {
    let link = &invites()[4];
    for (text, says) in [
        (format!("Use {} today", &link[..60]), "there is no @"),
        (
            format!("A tom:// link: {}.", &link[..79]),
            "port is missing",
        ),
        (
            format!("{}\n{}", &link[..82], &link[82..130]),
            "there is no @",
        ),
        (
            format!("Use {link}&colour=red."),
            "nothing an invite can say",
        ),
    ] {
        let error = text.parse::<Invite>().unwrap_err().to_string();
        assert!(error.contains(says), "{text}: {error}");
    }
}

#[test]
fn a_name_keeps_its_own_final_punctuation() {
    for name in ["Ann B.", "ann_", "-", "..."] {
        let peer = Peer::parse(&invites()[0]).unwrap();
        let text = format!("{}.", Invite::new(peer, Some(name)));
        assert_eq!(text.parse::<Invite>().unwrap().name.as_deref(), Some(name));
    }
}

#[test]
fn a_text_that_is_full_of_schemes_is_refused() {
    for unit in ["tom://", "tom://\n", "#tom%3A%2F%2F\n"] {
        assert!(unit.repeat(20_000).parse::<Invite>().is_err());
    }
}
