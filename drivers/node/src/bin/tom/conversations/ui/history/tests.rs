use super::*;

fn entry(chat: &str, id: usize, len: usize) -> Entry {
    Entry {
        chat: chat.into(),
        id: id.to_string(),
        time: Timestamp::now().as_second(),
        text: "x".repeat(len),
        ..Entry::default()
    }
}

fn folder(name: &str) -> PathBuf {
    std::env::temp_dir().join(format!("tom-history-{}-{name}", std::process::id()))
}

#[test]
fn a_crowd_of_strangers_and_a_busy_friend_push_out_only_their_own() {
    let dir = folder("full");
    let mut history = History::open(&dir, true).unwrap();
    let strangers: BTreeSet<_> = (0..300).map(|number| number.to_string()).collect();
    history.add(entry("ann", 0, 60_000));
    for (id, stranger) in strangers.iter().enumerate() {
        history.add(entry(stranger, id, 49_500));
        history.add(entry("ben", id, 49_500));
        history.trim(&strangers);
        history.save().unwrap();
    }
    let of = |chat: &'static str| {
        history
            .entries()
            .iter()
            .filter(move |entry| entry.chat == chat)
    };
    assert_eq!((of("ann").count(), of("ben").count()), (1, 138));
    assert_eq!(history.entries().len(), 1 + 138 + 20);
    assert_eq!(of("ben").next_back().unwrap().id, "299");
    assert!(fs::metadata(&history.path).unwrap().len() < 2 * MAX_BYTES as u64);
    fs::remove_dir_all(dir).unwrap();
}

#[test]
fn trimming_drops_no_unread_message_or_post() {
    let dir = folder("unread");
    let mut history = History::open(&dir, false).unwrap();
    let strangers = BTreeSet::from(["eve".to_owned()]);
    history.add(entry("ben", 0, 5));
    for (chat, author) in [("eve", "eve"), ("ann", "ann"), ("club", "ben")] {
        for id in 0..60 {
            history.add(Entry {
                author: author.into(),
                unread: true,
                ..entry(chat, id, 49_500)
            });
        }
    }
    history.trim(&strangers);
    assert_eq!(history.entries().len(), 3 * 60);
    assert!(history.entries().iter().all(|entry| entry.unread));
    fs::remove_dir_all(dir).unwrap();
}

#[test]
fn half_a_last_line_is_dropped_but_a_damaged_one_is_left_alone() {
    let dir = folder("cut");
    let first = entry("ann", 0, 1);
    let mut history = History::open(&dir, true).unwrap();
    history.add(first.clone());
    history.change(&first.key(), |entry| entry.late = true);
    history.unsaved += r#"{"chat":"an"#;
    history.save().unwrap();
    drop(history);
    let history = History::open(&dir, true).unwrap();
    assert!(matches!(history.entries(), [Entry { late: true, .. }]));
    drop(history);
    fs::write(dir.join("history"), "damaged\n").unwrap();
    let error = History::open(&dir, true).err().unwrap();
    assert!(format!("{error:#}").contains("line 1"));
    assert_eq!(fs::read(dir.join("history")).unwrap(), b"damaged\n");
    fs::remove_dir_all(dir).unwrap();
}

#[test]
fn a_trimmed_entry_stays_away_after_a_restart_and_a_post_is_not_taken_again() {
    let dir = folder("trimmed");
    let nobody = BTreeSet::new();
    let post = |id: usize| Entry {
        order: format!("{id:03}"),
        ..entry("club", id, 49_500)
    };
    let mut history = History::open(&dir, true).unwrap();
    for id in 0..170 {
        history.add(post(id));
        history.save().unwrap();
    }
    history.trim(&nobody);
    history.save().unwrap();
    let kept = history.entries().to_vec();
    assert_eq!(kept.len(), 160);
    // The first start reads what was appended, and the second what the first has rewritten.
    for _ in 0..2 {
        drop(history);
        history = History::open(&dir, true).unwrap();
        (0..170).for_each(|id| history.add(post(id)));
        assert!(history.entries() == kept);
    }
    fs::remove_dir_all(dir).unwrap();
}

#[test]
fn only_the_latest_trimmed_posts_are_remembered() {
    let dir = folder("remembered");
    let mut history = History::open(&dir, false).unwrap();
    for id in 0..=MAX_TRIMMED_POSTS {
        let order = "1".into();
        history.remember_trimmed(Entry {
            order,
            ..entry("club", id, 0)
        });
        history.remember_trimmed(entry("eve", id, 0));
    }
    history.remember_trimmed(Entry {
        order: "old".into(),
        ..Entry::default()
    });
    assert_eq!(history.trimmed_posts.len(), MAX_TRIMMED_POSTS);
    assert_eq!(history.trimmed_posts[0].id, "1");
    fs::remove_dir_all(dir).unwrap();
}

#[test]
fn somebody_stays_answered_when_the_answer_is_trimmed() {
    let dir = folder("answered");
    let nobody = BTreeSet::new();
    let mut history = History::open(&dir, false).unwrap();
    let from = |chat: &str, id| Entry {
        author: chat.into(),
        ..entry(chat, id, 49_500)
    };
    history.add(from("eve", 0));
    history.add(entry("ann", 0, 5));
    (0..170).for_each(|id| history.add(from("ann", id)));
    history.trim(&nobody);
    assert!(!history.entries().iter().any(Entry::is_own));
    assert_eq!(Vec::from_iter(history.unanswered()), ["eve"]);
    fs::remove_dir_all(dir).unwrap();
}

#[test]
fn in_a_locked_folder_it_is_rewritten_and_appended_to_without_showing_a_word() {
    let dir = folder("locked");
    let passphrase = tom::folder::PassphraseKey::new([1; 16], &[1; 32]);
    let mut history = History::open(&dir, true).unwrap();
    history.add(entry("annabelle", 0, 20));
    history.save().unwrap();
    let refusal = tom::folder::lock(&dir, &passphrase).unwrap_err();
    assert!(refusal.to_string().contains("`tom ui`"), "{refusal}");
    drop(history);

    tom::folder::lock(&dir, &passphrase).unwrap();
    for id in 1..3 {
        let mut history = History::open(&dir, true).unwrap();
        assert_eq!(history.entries().len(), id);
        history.add(entry("annabelle", id, 20));
        history.save().unwrap();
        let file = fs::read_to_string(&history.path).unwrap();
        assert!(!file.contains("annabelle") && !file.contains("xxx"));
    }
    fs::remove_dir_all(dir).unwrap();
}

#[test]
fn a_message_that_comes_again_is_recognised_by_its_author_and_its_reference() {
    let dir = folder("again");
    tom_host::private_dir(&dir).unwrap();
    // A node of 0.7 writes the reference twice.
    let stored =
        r#"{"chat":"ann","author":"ann","id":"5f0c9a41d27be3865f0c9a41d27be386","text":"hi"}"#;
    fs::write(dir.join("history"), format!("{stored}\n")).unwrap();
    let mut history = History::open(&dir, true).unwrap();
    history.add(Entry::new("ann", "ann", "5f0c9a41d27be386aaaaaaaaaaaaaaaa"));
    history.add(Entry::new("eve", "eve", "5f0c9a41d27be386eeeeeeeeeeeeeeee"));
    let authors: Vec<_> = history.entries().iter().map(|it| &it.author).collect();
    assert_eq!(authors, ["ann", "eve"]);
    fs::remove_dir_all(dir).unwrap();
}
