//! Finds and caches the data files that a scenario names.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use super::error::{Bad, ScenarioError};
use super::readers::{self, Contact, Matrix, Point, UpDown, Write};
use super::traces::Traces;

/// The environment variable that names the directory data files are in.
pub(crate) const DATA: &str = "TOM_SIM_DATA";
/// The longest file that is read, in bytes, unpacked.
const LONGEST: u64 = 512 << 20;

/// The file `file` of the scenario at `scenario`: beside it, or in the data directory.
pub(crate) fn find(scenario: &Path, file: &str) -> Option<PathBuf> {
    let beside = scenario.parent().unwrap_or(Path::new("")).join(file);
    let data = std::env::var_os(DATA).map(|dir| Path::new(&dir).join(file));
    [Some(beside), data]
        .into_iter()
        .flatten()
        .find(|path| path.is_file())
}

/// The data files of a scenario; each is read once.
#[derive(Debug, Default)]
pub struct Files {
    scenario: PathBuf,
    read: Mutex<BTreeMap<String, Known>>,
    traces: Mutex<Traces>,
}

/// Parsed files, by format.
#[derive(Clone, Debug)]
enum Known {
    Matrix(Arc<Matrix>),
    Points(Arc<[Point]>),
    Contacts(Arc<[Contact]>),
    UpDowns(Arc<[UpDown]>),
    Writes(Arc<[Write]>),
}

/// One method per kind of file.
macro_rules! kinds {
    ($($(#[$doc:meta])* $name:ident: $kind:ident($type:ty) by $reader:expr;)+) => {
        impl Files {
            $($(#[$doc])*
            ///
            /// # Errors
            /// The file is absent, too long, or a line of it is wrong.
            pub fn $name(&self, file: &str) -> Result<Arc<$type>, ScenarioError> {
                let key = format!("{} {file}", stringify!($kind));
                let mut read = self.read.lock().unwrap_or_else(PoisonError::into_inner);
                if let Some(Known::$kind(known)) = read.get(&key) {
                    return Ok(Arc::clone(known));
                }
                let mut traces = self.traces.lock().unwrap_or_else(PoisonError::into_inner);
                let reader: fn(&mut Traces, &str, &str) -> Result<_, ScenarioError> = $reader;
                let known: Arc<$type> = reader(&mut traces, &self.text(file)?, file)?.into();
                read.insert(key, Known::$kind(Arc::clone(&known)));
                Ok(known)
            })+
        }
    };
}

kinds! {
    /// Reads a square matrix of round-trip times.
    matrix: Matrix(Matrix) by |_, text, file| readers::matrix(text, file);
    /// Reads coordinates whose distances are one-way delays in milliseconds.
    points: Points([Point]) by |_, text, file| readers::points(text, file);
    /// Reads a trace of who meets whom, in time order.
    contacts: Contacts([Contact]) by Traces::contacts;
    /// Reads a trace of nodes going up and down, in time order.
    up_downs: UpDowns([UpDown]) by Traces::up_downs;
    /// Reads a trace of who writes to whom, in time order.
    writes: Writes([Write]) by Traces::writes;
}

impl Files {
    /// The data files of the scenario at this path. They are looked for beside it, then in the directory
    /// `TOM_SIM_DATA`.
    #[must_use]
    pub fn of(scenario: impl AsRef<Path>) -> Self {
        Self {
            scenario: scenario.as_ref().to_owned(),
            ..Self::default()
        }
    }

    /// Reads a capacity trace.
    pub(crate) fn opportunities(&self, file: &str) -> Result<Vec<u32>, ScenarioError> {
        readers::opportunities(&self.text(file)?, file)
    }

    /// All of a file, unpacked when it is packed with gzip.
    fn text(&self, file: &str) -> Result<String, ScenarioError> {
        let Some(path) = find(&self.scenario, file) else {
            let remedy = format!("put it beside the scenario, or into the directory {DATA} names");
            let mut error = Bad::new("this data file is not there", remedy).at(file, 1);
            error.absent = true;
            return Err(error);
        };
        let failed = |why: std::io::Error| {
            let remedy = "see that it can be read, and is whole";
            Bad::new(format!("this data file cannot be read: {why}"), remedy).at(file, 1)
        };
        let long = || {
            let problem = format!("this data file is longer than {} MiB", LONGEST >> 20);
            Bad::new(problem, "take a part of it").at(file, 1)
        };
        let mut bytes = Vec::new();
        let raw = std::fs::File::open(path).map_err(failed)?;
        raw.take(LONGEST + 1)
            .read_to_end(&mut bytes)
            .map_err(failed)?;
        if bytes.starts_with(&[0x1F, 0x8B]) {
            let packed = std::mem::take(&mut bytes);
            flate2::read::MultiGzDecoder::new(packed.as_slice())
                .take(LONGEST + 1)
                .read_to_end(&mut bytes)
                .map_err(failed)?;
        }
        if bytes.len() as u64 > LONGEST {
            return Err(long());
        }
        tom_host::text::decode(&bytes).map_err(|error| {
            Bad::new("this is not text in UTF-8 or UTF-16", "convert it").at(file, error.line)
        })
    }
}
