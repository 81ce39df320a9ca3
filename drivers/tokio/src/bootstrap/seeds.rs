//! The file `seeds`: one peer a line, `#` begins a comment. A line that was wrapped when it was pasted continues on
//! the next.

use std::path::PathBuf;

use crate::Peer;

/// The maximum number of lines read.
const MAX_SEEDS: usize = 256;

/// The file, and what was in it when it was last read.
#[derive(Debug)]
pub(crate) struct SeedFile {
    path: PathBuf,
    text: String,
    fails: bool,
}

impl SeedFile {
    pub(crate) fn new(path: PathBuf) -> Self {
        Self {
            path,
            text: String::new(),
            fails: false,
        }
    }

    /// The peers in the file, if it has changed. A missing file has none. An invalid line is reported once and skipped,
    /// so that one typo cannot isolate a node.
    pub(crate) fn read_changed(&mut self) -> Option<Vec<Peer>> {
        let read = crate::folder::read_to_string(&self.path);
        let failed_before = std::mem::replace(&mut self.fails, read.is_err());
        let text = match read {
            Ok(text) => text,
            Err(error) => {
                if !failed_before && error.kind() != std::io::ErrorKind::NotFound {
                    tracing::warn!(file = %self.path.display(), %error, "the seeds cannot be read");
                }
                String::new()
            }
        };
        if text == self.text {
            return None;
        }
        let (seeds, wrong) = parse(&text);
        for (line, why) in wrong {
            tracing::warn!("{}, line {line}: {why}", self.path.display());
        }
        self.text = text;
        Some(seeds)
    }
}

/// The peers, and the number and error of each invalid line.
fn parse(text: &str) -> (Vec<Peer>, Vec<(usize, String)>) {
    let (mut seeds, mut wrong) = (Vec::<Peer>::new(), Vec::<(usize, String)>::new());
    let mut before = String::new();
    for (at, line) in text.lines().enumerate() {
        let line = line.split('#').next().unwrap_or_default().trim();
        if line.is_empty() || seeds.len() == MAX_SEEDS {
            continue;
        }
        let alone = line.parse::<Peer>();
        let wrapped = format!("{before}{line}");
        if let (Err(_), Ok(peer)) = (&alone, wrapped.parse::<Peer>()) {
            // The previous line was parsed as a peer with a truncated port, or rejected.
            seeds.pop_if(|seed| seed.address == peer.address);
            wrong.pop_if(|(line, _)| *line == at);
            seeds.push(peer);
            before = wrapped;
            continue;
        }
        before = line.to_owned();
        match alone {
            Ok(peer) => seeds.push(peer),
            Err(why) => wrong.push((at + 1, why.to_string())),
        }
    }
    (seeds, wrong)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Identity;

    #[test]
    fn a_wrong_line_is_named_and_the_others_count() {
        let address = Identity::from_seed([1; 32]).address();
        let text = format!(
            "# ours\n\n{address}@seed.example:4433  # the first\nnonsense\n  {address}@[::1]:1\n"
        );
        let (seeds, wrong) = parse(&text);
        let places: Vec<&str> = seeds.iter().map(|seed| seed.place.as_str()).collect();
        assert_eq!(places, ["seed.example:4433", "[::1]:1"]);
        assert_eq!(wrong.len(), 1);
        assert_eq!(wrong[0].0, 4);
        assert!(wrong[0].1.contains("ADDRESS@HOST:PORT"));
    }

    #[test]
    fn a_wrapped_line_is_one_peer() {
        let address = Identity::from_seed([1; 32]).address();
        let text = format!("tom://{address}@192.0.2.7:43210?at=192.0.2.8:1");
        for at in [30, 80, 83] {
            let (line, rest) = text.split_at(at);
            let (seeds, wrong) = parse(&format!("{line}\n{rest}\n"));
            let places: Vec<&str> = seeds.iter().map(|seed| seed.place.as_str()).collect();
            assert_eq!(
                (places, wrong),
                (vec!["192.0.2.7:43210,192.0.2.8:1"], vec![]),
                "{at}"
            );
        }
    }

    #[test]
    fn the_file_is_read_again_and_need_not_be_there() {
        let path = std::env::temp_dir().join(format!("tom-seeds-{}", std::process::id()));
        let mut file = SeedFile::new(path.clone());
        assert_eq!(file.read_changed(), None);
        let address = Identity::from_seed([1; 32]).address();
        std::fs::write(&path, format!("{address}@a.example:1")).unwrap();
        assert_eq!(file.read_changed().unwrap().len(), 1);
        std::fs::remove_file(&path).unwrap();
        assert_eq!(file.read_changed(), Some(Vec::new()));
    }
}
