//! `marquee export`: exports a stopped node's data in third-party formats.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use clap::{Args, Subcommand, ValueEnum};
use marquee_config::Settings;
use marquee_formats::drawing::trace;
use marquee_formats::jsonld::{Told, graph};
use marquee_formats::pretix::{self, Lost};
use marquee_formats::{calendar, table};
use marquee_ledger::{HallId, PerformanceId};
use marquee_state::catalog::EntityKind;
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::entity::{Event, Performance};
use marquee_state::quoted::Quoted;

use super::import::owner_of;
use super::{Failed, Folder, output, runtime};
use crate::node::Node;

/// The data to export.
#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Export an organizer's upcoming performances as CSV, iCalendar or schema.org JSON-LD.
    #[command(
        after_help = "Example:\n  marquee export performances --data data/demo --owner organizer@marquee.example --format csv > performances.csv"
    )]
    Performances {
        #[command(flatten)]
        wanted: Wanted,
        /// Output format.
        #[arg(long, value_enum, default_value = "csv")]
        format: ListFormat,
        /// Base URL for links to events.
        #[arg(long, default_value = "", value_name = "URL")]
        front: String,
        /// Include past performances.
        #[arg(long)]
        all: bool,
    },
    /// Export a hall as a pretix seating plan or a Marquee drawing.
    #[command(
        after_help = "Example:\n  marquee export hall fox-hall --data data/demo --owner organizer@marquee.example > plan.json"
    )]
    Hall {
        /// The hall's key or id.
        hall: String,
        #[command(flatten)]
        wanted: Wanted,
        /// Output format.
        #[arg(long, value_enum, default_value = "pretix")]
        format: HallFormat,
    },
}

/// Options common to all exports.
#[derive(Debug, Args)]
pub(super) struct Wanted {
    #[command(flatten)]
    folder: Folder,
    /// E-mail address of the organizer account that owns the data.
    #[arg(long, value_name = "EMAIL")]
    owner: String,
    /// Output file. Default: standard output.
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// Export formats for performances.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum ListFormat {
    /// One row per performance; can be imported again.
    Csv,
    /// iCalendar.
    Ics,
    /// JSON-LD with the schema.org vocabulary.
    Jsonld,
}

/// Export formats for a hall.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum HallFormat {
    /// A pretix seating plan.
    Pretix,
    /// The drawing format that the API accepts.
    Drawing,
}

pub(super) fn run(command: &Command) -> Result<ExitCode, Failed> {
    let wanted = match command {
        Command::Performances { wanted, .. } | Command::Hall { wanted, .. } => wanted,
    };
    let settings: Settings = wanted.folder.settings()?;
    let text = runtime()?.block_on(async {
        let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
        let text = written(&node, command).await;
        node.close().await?;
        text
    })?;
    match &wanted.output {
        Some(file) => std::fs::write(file, text)?,
        None => output::text(&text),
    }
    Ok(ExitCode::SUCCESS)
}

async fn written(node: &Node, command: &Command) -> Result<String, Failed> {
    let replica = &node.app().replica;
    match command {
        Command::Performances { wanted, format, front, all } => {
            let owner = owner_of(node, &wanted.owner).await?;
            let now_ms = replica.now_ms();
            let catalog = replica.catalog_copy().read();
            let mut shown: Vec<(Arc<Event>, Arc<Performance>)> = Vec::new();
            let own = catalog.events_and_drafts().filter(|event| event.stamp.owner == owner);
            // Omit drafts from calendars and JSON-LD, which are published on websites and would show them as
            // on sale.
            for event in own.filter(|event| *format == ListFormat::Csv || !event.is_draft()) {
                let performances = catalog.performances_of(event.id);
                let wanted = performances.filter(|known| *all || known.schedule.starts_at_ms > now_ms);
                shown.extend(wanted.map(|performance| (Arc::clone(event), Arc::clone(performance))));
            }
            shown.sort_by_key(|(_event, performance)| (performance.schedule.starts_at_ms, performance.id));
            drop(catalog);
            let full = node.app().selling.full(shown.iter().map(|(_event, performance)| performance.id))?;
            let catalog = replica.catalog_copy().read();
            Ok(list(&catalog, &shown, &full, *format, front, now_ms))
        }
        Command::Hall { hall, wanted, format } => {
            let owner = owner_of(node, &wanted.owner).await?;
            let catalog = replica.catalog_copy().read();
            let keyed = catalog.keyed(owner, EntityKind::Hall, hall).map(HallId);
            let known = keyed.or_else(|| hall.parse().ok()).and_then(|id| catalog.hall(id)).cloned();
            drop(catalog);
            let known = known.ok_or_else(|| Failed::usage(format!("there is no hall {}", Quoted(hall))))?;
            let map = replica.seat_map(known.id, known.latest_map())?;
            let map = map.ok_or_else(|| {
                Failed::new(format!("the seat map of {} is not available on this node", Quoted(hall)))
            })?;
            let written = match format {
                HallFormat::Pretix => {
                    // Warn on standard error, because standard output carries the plan.
                    let lost = Lost::of(&map);
                    if lost != Lost::default() {
                        output::notice(&format!(
                            "A pretix plan cannot represent {lost}. Use --format drawing to keep everything."
                        ));
                    }
                    serde_json::to_string_pretty(&pretix::write(&known.name, &map))?
                }
                HallFormat::Drawing => serde_json::to_string_pretty(&trace(&map))?,
            };
            Ok(format!("{written}\n"))
        }
    }
}

fn list(
    catalog: &CatalogIndex,
    shown: &[(Arc<Event>, Arc<Performance>)],
    full: &BTreeSet<PerformanceId>,
    format: ListFormat,
    front: &str,
    now_ms: u64,
) -> String {
    match format {
        ListFormat::Csv => {
            let performances: Vec<_> =
                shown.iter().map(|(_event, performance)| Arc::clone(performance)).collect();
            table::write(catalog, &performances)
        }
        ListFormat::Ics => {
            let mut document = calendar::begin("Marquee");
            for (event, performance) in shown {
                document.push(calendar::entry(catalog, event, performance, front));
            }
            document.to_string()
        }
        ListFormat::Jsonld => {
            let shown = shown.iter().map(|(event, performance)| (&**event, performance));
            let document = graph(catalog, shown, full, now_ms, front, Told::Fully);
            format!("{document:#}\n")
        }
    }
}
