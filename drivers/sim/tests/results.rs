//! No command replaces a result unasked.

use crate::command::Folder;

const SCENARIO: &str = "scenario = { name = 'a', duration = '40s' }
    topology = { nodes = 3 }
    traffic = [{ kind = 'list', messages = [['15s', 0, 1]] }]
";

#[test]
fn a_sweep_adds_to_its_folder_and_keeps_another_result() {
    let folder = Folder::with(SCENARIO);
    folder.expect(0, "sweep a.toml --seeds 1..3 --out out");
    folder.expect(0, "sweep a.toml --seeds 3..4 --out out");
    let outcomes = folder.read("out/outcomes.jsonl");
    assert_eq!(outcomes.lines().count(), 4);
    assert_eq!(folder.read("out/outcomes.csv").lines().count(), 5);

    let said = folder.expect(2, "sweep a.toml --seeds 1 --nodes 4 --out out");
    assert!(said.contains("another result of a seed 1"), "{said}");
    assert_eq!(folder.read("out/outcomes.jsonl"), outcomes);
    folder.expect(0, "sweep a.toml --seeds 1 --nodes 4 --out out --overwrite");
    assert_eq!(folder.read("out/outcomes.jsonl").lines().count(), 1);
}

#[test]
fn a_sweep_continues_after_an_unfinished_line() {
    let folder = Folder::with(SCENARIO);
    folder.expect(0, "sweep a.toml --seeds 1 --out out");
    let whole = folder.read("out/outcomes.jsonl");
    folder.write("out/outcomes.jsonl", &format!("{whole}{}", &whole[..40]));
    folder.expect(0, "sweep a.toml --seeds 2 --out out");
    folder.expect(0, "run a.toml --seed 3 --out out");
    let report = folder.expect(0, "report out --markdown");
    assert!(report.contains("3 planned"), "{report}");
}

#[test]
fn a_file_with_another_result_is_kept() {
    let folder = Folder::with(SCENARIO);
    folder.expect(0, "sweep a.toml --seeds 1 --out swept");
    for (command, file) in [
        ("run a.toml --out .", "a-1.json"),
        ("run a.toml --html a.html", "a.html"),
        ("run a.toml --perfetto a.trace", "a.trace"),
        ("run a.toml --repro a.repro", "a.repro"),
        ("report swept --out report.html", "report.html"),
    ] {
        folder.expect(0, command);
        folder.expect(0, command);
        folder.write(file, "earlier");
        assert!(folder.expect(2, command).contains("--overwrite"));
        assert_eq!(folder.read(file), "earlier");
        assert!(folder.path(&format!("{file}.1")).exists());
        folder.expect(0, &format!("{command} --overwrite"));
        assert_ne!(folder.read(file), "earlier");
    }
    assert!(
        folder
            .expect(2, "shrink a.toml --out a.repro")
            .contains("exists")
    );
}
