use super::{Addon, Extension, Profile, Selection, Wanted};

fn wanted(text: &str) -> Result<Wanted, String> {
    text.parse()
}

#[test]
fn a_profile_has_a_version_and_add_ons() {
    assert_eq!(wanted("relay"), Ok(Profile::Relay.into()));
    assert_eq!(wanted("relay@0.1"), Ok(Profile::Relay.into()));
    let both = wanted("relay+stream@0.1").expect("a profile with an add-on");
    assert_eq!(both.profile, Profile::Relay);
    assert_eq!(both.addons, [Addon::Stream].into());
    assert_eq!(both.to_string(), "relay+stream@0.1");
    let radio = wanted("leaf+radio").map(|it| it.addons);
    assert_eq!(radio, Ok([Addon::Radio].into()));
}

#[test]
fn what_this_suite_does_not_have_is_said_and_not_taken_for_something_else() {
    for (text, why) in [
        ("relay@0.2", "this suite has the profiles of version 0.1"),
        ("router", "there are codec, leaf, relay and full"),
        (
            "leaf+tcp",
            "the add-ons are stream, open, custody and radio",
        ),
    ] {
        assert_eq!(wanted(text), Err(why.to_owned()), "{text}");
    }
}

#[test]
fn traversal_is_named_like_any_other_add_on() {
    let both: Selection = "leaf+traversal+open".parse().expect("two add-ons");
    assert_eq!(both.extensions, [Extension::Traversal].into());
    assert_eq!(both.to_string(), "leaf+open+traversal@0.1");
    assert!("traversal".parse::<Selection>().is_err());
    let unknown = "leaf+tcp".parse::<Selection>();
    assert!(unknown.is_err_and(|why| why.contains("traversal")));
}

#[test]
fn ports_has_the_cases_of_four_chapters() {
    for chapter in ["ports", "streams", "services", "files"] {
        let extension = Extension::of(&format!("{chapter}.md#frames"));
        assert_eq!(extension, Some(Extension::Ports), "{chapter}");
    }
    let both: Selection = "codec+ports+stream".parse().expect("two add-ons");
    assert_eq!(both.extensions, [Extension::Ports].into());
    assert_eq!(both.wanted.addons, [Addon::Stream].into());
}

#[test]
fn groups_has_the_cases_of_two_chapters() {
    for chapter in ["groups", "topics"] {
        let extension = Extension::of(&format!("{chapter}.md#frames"));
        assert_eq!(extension, Some(Extension::Groups), "{chapter}");
    }
}
