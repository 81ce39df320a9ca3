//! The jobs of a recipient before and after its writes. Spec: files, "Pulling", "Names", "Attributes".
//!
//! Files grow in a hidden folder inside the chosen one, and get their name when all is there.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::{format, vec, vec::Vec};

use super::Contents;
use super::attributes::Attributes;
use super::cause::Fault;
use super::comparison::{Comparison, Verdict};
use super::names::{self, Doubt, last_component};
use super::sink::Sink;
use crate::api::{Code, Hex};
use crate::output::{FileAnswer, FileError, FileStep, Found};
use crate::sorted::sort_by;
use crate::wire::manifest::Entry;

/// This many bytes of the root are in the name of the hidden folder.
const ROOT_BYTES_IN_NAME: usize = 8;
/// The most names that are tried in place of one that is taken.
const MAX_SUBSTITUTES: u32 = 1_000;
/// Each step holds a path.
const MAX_ATTRIBUTES_PER_JOB: usize = 16_384;
const OWNER_ONLY: u16 = 0o700;

/// What a recipient's running or next job does, apart from syncs. They come in this order.
#[derive(Debug, Default)]
pub(super) enum Stage {
    /// Sees that the name is free.
    #[default]
    Reserve,
    /// Looks at what has the name, if it is not.
    Compare {
        comparison: Box<Comparison>,
        refusal: FileError,
    },
    /// Makes the hidden folder.
    Prepare,
    /// Shuts others out of it, since it may get private files.
    Shield,
    /// Tries a doubtful name, once the manifest is there.
    Probe,
    /// Removes what a probe has left that the disk has refused.
    Tidy(Doubt),
    /// Writes pieces. There are many of these jobs.
    Write,
    /// Scans what was written.
    Check,
    /// Sets the attributes of the entries from this one on.
    Finish {
        first: usize,
    },
    /// Gives it its name.
    Rename,
    Done,
}

/// How a recipient chooses its names. This is stored.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Naming {
    pub(super) may_rename: bool,
    /// How many names have been given up for the file or folder itself.
    pub(super) given_up: u32,
}

impl Naming {
    /// Where the file or folder is once it is whole.
    pub(super) fn path(self, into: &str, contents: &Contents) -> String {
        match self.given_up.checked_sub(1) {
            None => format!("{into}/{}", contents.name),
            Some(copy) => format!("{into}/{}", names::substitute(&contents.name, copy)),
        }
    }
}

/// It is named after the contents, so that a later transfer of them finds what an earlier one has left.
pub(super) fn hidden_folder(into: &str, contents: &Contents) -> String {
    let root = Hex(contents.root[..ROOT_BYTES_IN_NAME].into());
    format!("{into}/.tom-{root}.part")
}

/// Names are tried as folders in here, since every driver can remove those. No contents are named after their own root.
fn probe_folder(into: &str, contents: &Contents) -> String {
    let root = Hex(contents.root.into());
    format!("{}/{root}", hidden_folder(into, contents))
}

impl Doubt {
    fn probe(&self, folder: String) -> Vec<FileStep> {
        let inside = |path: &str| format!("{folder}/{}", last_component(path));
        let mut steps = vec![
            FileStep::MakeFolder(folder.clone()),
            FileStep::MakeFolder(inside(&self.path)),
        ];
        if let Some(twin) = &self.twin {
            steps.push(FileStep::ExpectFree(inside(twin)));
        }
        steps.extend(self.tidy(folder));
        steps
    }

    fn tidy(&self, folder: String) -> [FileStep; 2] {
        let tried = format!("{folder}/{}", last_component(&self.path));
        [tried, folder].map(FileStep::RemoveFolder)
    }

    fn refusal(&self) -> Fault {
        let path = &self.path;
        let why = match &self.twin {
            Some(twin) => {
                format!("the disk takes `{path}` and `{twin}` for one name; choose another disk")
            }
            None => format!("the disk cannot hold the name `{path}`; choose another disk"),
        };
        Fault::new(Code::NameTaken, why)
    }
}

/// Whether a scan has found every entry. What else it has found, the system has added, such as `.DS_Store`.
fn is_whole(entries: &[Entry], mut found: Vec<Found>) -> bool {
    sort_by(&mut found, |one, other| one.path.cmp(&other.path));
    let top_len = entries[0].path.len();
    let is_found = |entry: &Entry| {
        let inner = &entry.path[top_len..];
        let place = found.binary_search_by(|file| file.path.as_str().cmp(inner));
        place.is_ok_and(|place| found[place].size == entry.size)
    };
    if entries.iter().all(is_found) {
        return true;
    }
    // Some file systems respell names, as HFS+ does with accents.
    let found_bytes: u64 = found.iter().map(|file| file.size).sum();
    let listed_bytes: u64 = entries.iter().map(|entry| entry.size).sum();
    found.len() == entries.len() && found_bytes == listed_bytes
}

impl Sink {
    /// Whether the name is free and the hidden folder is there, so that pieces are worth pulling.
    pub(super) const fn has_folder(&self) -> bool {
        !matches!(
            self.stage,
            Stage::Reserve | Stage::Compare { .. } | Stage::Prepare
        )
    }

    fn entries(&self) -> &[Entry] {
        match &self.manifest {
            Some(manifest) => &manifest.entries,
            None => &[],
        }
    }

    /// Leaves the stages that do not end with a job's answer.
    fn advance(&mut self, contents: &Contents) {
        if matches!(self.stage, Stage::Probe) && self.manifest.is_some() && self.doubts.is_empty() {
            self.stage = Stage::Write;
        }
        let has_all = self.durable == contents.shape().pieces() && self.attributes.is_some();
        if matches!(self.stage, Stage::Write) && has_all {
            self.stage = Stage::Check;
        }
    }

    /// The steps of the next job that is no write and no sync, if its time has come.
    pub(super) fn next_steps(&mut self, contents: &Contents, into: &str) -> Option<Vec<FileStep>> {
        self.advance(contents);
        if matches!(self.stage, Stage::Write) {
            // This is the case in nearly every round.
            return None;
        }
        let folder = hidden_folder(into, contents);
        let target = self.naming.path(into, contents);
        let growing = self
            .entries()
            .first()
            .map(|top| format!("{folder}/{}", top.path));
        Some(match &mut self.stage {
            Stage::Reserve => vec![FileStep::ExpectFree(target)],
            Stage::Compare { comparison, .. } => {
                let mut steps = comparison.next_steps(&target, contents);
                if matches!(steps.last(), Some(FileStep::Sync(_))) {
                    steps.push(FileStep::Sync(into.into()));
                    steps.push(FileStep::RemoveFolder(folder));
                }
                steps
            }
            Stage::Prepare => vec![FileStep::MakeFolder(folder), FileStep::Sync(into.into())],
            Stage::Shield => vec![FileStep::SetAttributes {
                path: folder,
                mode: OWNER_ONLY,
                modified_ns: None,
            }],
            Stage::Probe => self.doubts.first()?.probe(probe_folder(into, contents)),
            Stage::Tidy(doubt) => {
                let mut steps = Vec::from(doubt.tidy(probe_folder(into, contents)));
                steps.push(FileStep::RemoveFolder(folder));
                steps
            }
            Stage::Check => vec![FileStep::Scan(growing?)],
            &mut Stage::Finish { first } => self.finishing_steps(&folder, growing?, first),
            Stage::Rename => vec![
                FileStep::Rename(growing?, target),
                FileStep::Sync(into.into()),
                FileStep::RemoveFolder(folder),
            ],
            Stage::Write | Stage::Done => return None,
        })
    }

    /// Spec FIL-11.
    fn finishing_steps(&self, folder: &str, growing: String, first: usize) -> Vec<FileStep> {
        let mut steps = Vec::new();
        if first == 0 {
            // Before the times are set, since on Windows the mark is a write.
            steps.push(FileStep::MarkReceived(growing));
        }
        let all = self.attributes.as_deref().unwrap_or_default();
        let entries = self.entries().iter().enumerate();
        for (index, entry) in entries.skip(first).take(MAX_ATTRIBUTES_PER_JOB) {
            if let Some(attributes) = Attributes::read(all, index) {
                steps.push(FileStep::SetAttributes {
                    path: format!("{folder}/{}", entry.path),
                    mode: attributes.mode,
                    modified_ns: attributes.modified_ns,
                });
            }
        }
        steps
    }

    /// Takes the answer to the stage's job, and goes on to the next stage.
    pub(super) fn take_answer(
        &mut self,
        answer: Result<FileAnswer, FileError>,
        contents: &Contents,
    ) -> Result<(), Fault> {
        self.stage = match core::mem::take(&mut self.stage) {
            Stage::Reserve => match answer {
                Ok(_) => Stage::Prepare,
                Err(refusal) if self.is_restored => Stage::Compare {
                    comparison: Box::default(),
                    refusal,
                },
                Err(refusal) => self.give_up_name(refusal)?,
            },
            Stage::Compare {
                mut comparison,
                refusal,
            } => match answer.map(|answer| comparison.take_answer(answer, contents)) {
                Ok(Verdict::Open) => Stage::Compare {
                    comparison,
                    refusal,
                },
                Ok(Verdict::Same) => Stage::Done,
                Ok(Verdict::Other) | Err(_) => self.give_up_name(refusal)?,
            },
            Stage::Prepare => {
                answer?;
                Stage::Shield
            }
            // A driver need not know the steps of this job, nor those of `Finish`.
            Stage::Shield => Stage::Probe,
            Stage::Probe => {
                let doubt = self.doubts.remove(0);
                match answer {
                    Ok(_) => Stage::Probe,
                    Err(_) => Stage::Tidy(doubt),
                }
            }
            Stage::Tidy(doubt) => self.give_up_flawed_names(&doubt)?,
            Stage::Write => {
                answer?;
                self.end_write();
                Stage::Write
            }
            Stage::Check => {
                if !is_whole(self.entries(), answer?.found) {
                    return Err(Fault::Changed);
                }
                Stage::Finish { first: 0 }
            }
            Stage::Finish { first } => {
                let first = first + MAX_ATTRIBUTES_PER_JOB;
                if first < self.entries().len() {
                    Stage::Finish { first }
                } else {
                    Stage::Rename
                }
            }
            Stage::Rename | Stage::Done => {
                answer?;
                Stage::Done
            }
        };
        Ok(())
    }

    /// Goes on to the next name for the file or folder itself, if the user allows that. Spec FIL-12.
    fn give_up_name(&mut self, refusal: FileError) -> Result<Stage, Fault> {
        if !self.naming.may_rename || self.naming.given_up >= MAX_SUBSTITUTES {
            return Err(Fault::of_driver(Code::NameTaken, refusal));
        }
        self.naming.given_up += 1;
        Ok(Stage::Reserve)
    }

    /// Starts over with names that any disk can hold, if the user allows that. Spec FIL-12.
    fn give_up_flawed_names(&mut self, doubt: &Doubt) -> Result<Stage, Fault> {
        if !self.naming.may_rename {
            return Err(doubt.refusal());
        }
        if let Some(manifest) = &mut self.manifest {
            names::make_portable(&mut manifest.entries);
        }
        self.doubts.clear();
        self.naming.given_up = self.naming.given_up.max(1);
        Ok(Stage::Reserve)
    }
}
