//! `tom-sim paper`.

use std::path::PathBuf;

use anyhow::bail;

use super::output::Output;
use super::say;
use super::sweep::seeds;
use crate::oracle::data_dir;
use crate::paper::relays::Relays;
use crate::paper::{Claim, Extent, Growth, Part, Seeds, Table, roles, rows};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Measure only these claims
    #[arg(value_parser = claim, value_name = "look-up|crash|churn|size|broadcast|crowd|load|attack|cities|away|month|roles|relays")]
    claims: Vec<Topic>,
    /// The seeds of each row, both ends included
    #[arg(long, value_parser = seeds, default_value = "1..5", value_name = "A..B")]
    seeds: Seeds,
    /// The directory of data files; overrides TOM_SIM_DATA
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Larger networks: 20,000 nodes for crowd, 30,000 for size too (slow, and many GB)
    #[arg(long)]
    full: bool,
    /// Measure only these parts of the size claim
    #[arg(long, value_delimiter = ',', value_name = "PART,..")]
    parts: Vec<Part>,
    /// Measure the size claim with these numbers of nodes
    #[arg(long, value_delimiter = ',', value_name = "N,..")]
    sizes: Vec<u32>,
    /// Plot the claim size, or else relays, into this SVG file
    #[arg(long, value_name = "FILE")]
    plot: Option<PathBuf>,
    /// Run only these experiments of the roles claim
    #[arg(long, value_delimiter = ',', value_name = "NAME,..")]
    only: Vec<roles::Experiment>,
    #[command(flatten)]
    output: Output,
}

/// A claim, or a group of rows that [`Claim`] does not list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Topic {
    Claim(Claim),
    Roles,
    Relays,
}

impl Topic {
    const SIZE: Self = Self::Claim(Claim::Size);

    fn all() -> impl Iterator<Item = Self> {
        Claim::ALL
            .into_iter()
            .map(Self::Claim)
            .chain([Self::Roles, Self::Relays])
    }

    fn name(self) -> &'static str {
        match self {
            Self::Claim(claim) => claim.name(),
            Self::Roles => "roles",
            Self::Relays => "relays",
        }
    }
}

fn claim(name: &str) -> Result<Topic, String> {
    let known = Topic::all().find(|claim| claim.name() == name);
    known.ok_or_else(|| {
        "one of look-up, crash, churn, size, broadcast, crowd, load, attack, cities, away, month, roles, relays"
            .to_owned()
    })
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let data = args.data.clone().or_else(data_dir);
    let claims = match args.claims.as_slice() {
        [] => Topic::all().collect(),
        some => some.to_vec(),
    };
    let extent = if args.full {
        Extent::Full
    } else {
        Extent::Usual
    };
    if args.plot.is_some() && !claims.contains(&Topic::SIZE) && !claims.contains(&Topic::Relays) {
        bail!("only `size` is drawn, or else `relays`: name one too, or leave --plot out");
    }
    if args.parts.len() + args.sizes.len() > 0 && !claims.contains(&Topic::SIZE) {
        bail!("--parts and --sizes apply to `size` only: name it too, or leave them out");
    }
    if !args.only.is_empty() && !claims.contains(&Topic::Roles) {
        bail!("--only applies to `roles` only: name it too, or leave --only out");
    }
    let mut table = Vec::new();
    let mut plot = None;
    for claim in claims {
        say::error(&format!("{} ...", claim.name()));
        if claim == Topic::Relays {
            let relays = Relays::measure(&args.seeds)?;
            plot = plot.or(args.plot.as_ref().map(|path| (path, relays.plot())));
            table.extend(relays.rows());
            continue;
        }
        let Topic::Claim(claim) = claim else {
            table.extend(roles::rows(&args.only, &args.seeds)?);
            continue;
        };
        if claim != Claim::Size {
            table.extend(rows(claim, extent, &args.seeds, data.as_deref())?);
            continue;
        }
        let growth = Growth::select(&args.parts, &args.sizes, extent, &args.seeds)?;
        plot = args.plot.as_ref().map(|path| (path, growth.plot()));
        table.extend(growth.rows());
    }
    say::line(Table(&table).to_string().trim_end());
    if let Some((path, svg)) = plot {
        args.output.write(path, &svg)?;
    }
    let held = table.iter().all(|row| row.holds != Some(false));
    Ok(u8::from(!held))
}
