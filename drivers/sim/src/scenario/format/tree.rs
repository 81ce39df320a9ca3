//! What reading and printing share: the tree of a TOML text, and how it names variants.

use toml::Spanned;
use toml::de::DeValue;

/// A TOML value and its position in the text.
pub(in crate::scenario) type Item<'a> = Spanned<DeValue<'a>>;

/// The key that selects the variant in the table called `key`, if it has variants.
pub(super) fn tag(key: &str) -> Option<&'static str> {
    match key {
        "shape" | "churn" | "fault" | "traffic" | "adversary" | "event" | "into" => Some("kind"),
        "latency" | "jitter" | "loss" | "up" | "down" => Some("model"),
        _ => None,
    }
}

/// The variant that a bare value stands for, as in `latency = "20ms"`.
pub(super) fn shorthand(key: &str) -> Option<&'static str> {
    match key {
        "latency" | "up" | "down" => Some("constant"),
        "loss" => Some("bernoulli"),
        _ => None,
    }
}

/// The entries of a table in the order of the text. Other values have none.
pub(super) fn entries<'a>(item: &'a Item<'a>) -> Vec<(&'a str, &'a Item<'a>)> {
    let table = item.get_ref().as_table().into_iter().flatten();
    let mut entries: Vec<_> = table.map(|(k, v)| (k.get_ref().as_ref(), v)).collect();
    entries.sort_by_key(|(_, value)| value.span().start);
    entries
}
