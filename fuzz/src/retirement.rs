//! Statements of retirement, as bytes and in pasted text: only a genuine one is read, and it is written the same again.

use tom_core::identity::SoftKeys;
use tom_engine::wire::retirement::Statement;

fn genuine() -> Statement {
    Statement::sign(&SoftKeys::from_seed([1; 32]))
}

pub fn run(bytes: &[u8]) -> u64 {
    let parsed = Statement::parse(bytes).inspect(|it| assert_eq!(it.to_bytes(), bytes));
    let found = Statement::find(&String::from_utf8_lossy(bytes));
    let Some(statement) = parsed.or(found) else {
        return 0;
    };
    // The corpus has one signature, and a mutation must not make another.
    assert_eq!(statement, genuine());
    assert_eq!(Statement::find(&statement.to_text()), Some(statement));
    1
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let pasted = format!("> My laptop is gone: {}.", genuine().to_text());
    crate::named([
        ("bytes", &genuine().to_bytes()[..]),
        ("pasted", pasted.as_bytes()),
    ])
}
