//! The mutants fit the sources.

use std::path::Path;

use tom_conformance::mutants;

#[test]
fn each_mutant_changes_what_stands_once_in_its_file() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let all = mutants::read(&mutants::home()).unwrap();
    assert!(all.len() >= 40);
    for mutant in all {
        let text = std::fs::read_to_string(root.join(mutant.path())).unwrap();
        let count = text.matches(&mutant.find).count();
        assert_eq!(count, 1, "{}", mutant.name);
        assert_ne!(mutant.find, mutant.replace, "{}", mutant.name);
    }
}
