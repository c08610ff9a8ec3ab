//! `marquee export`: exports a stopped node's data in third-party formats.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use clap::{Args, Subcommand, ValueEnum};
use marquee_config::Settings;
use marquee_formats::drawing::to_drawing;
use marquee_formats::jsonld::{DetailLevel, build_graph};
use marquee_formats::pretix::{self, LostFeatures};
use marquee_formats::{calendar, csv_table};
use marquee_ledger::{HallId, PerformanceId};
use marquee_state::catalog::EntityKind;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Event, Performance};
use marquee_state::quoted::QuotedText;

use super::import::find_organizer;
use super::{CliError, DataDirArgs, build_runtime, output};
use crate::node::Node;

/// The data to export.
#[derive(Debug, Subcommand)]
pub(super) enum ExportCommand {
    /// Export an organizer's upcoming performances as CSV, iCalendar or schema.org JSON-LD.
    #[command(
        after_help = "Example:\n  marquee export performances --data data/demo --owner organizer@marquee.example --format csv > performances.csv"
    )]
    Performances {
        #[command(flatten)]
        wanted: ExportArgs,
        /// Output format.
        #[arg(long, value_enum, default_value = "csv")]
        format: PerformancesFormat,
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
        wanted: ExportArgs,
        /// Output format.
        #[arg(long, value_enum, default_value = "pretix")]
        format: HallFormat,
    },
}

/// Options common to all exports.
#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    #[command(flatten)]
    folder: DataDirArgs,
    /// Organization id, or e-mail address of the organizer account, that owns the data.
    #[arg(long, value_name = "EMAIL")]
    owner: String,
    /// Output file. Default: standard output.
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// Export formats for performances.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum PerformancesFormat {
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

pub(super) fn run(command: &ExportCommand) -> Result<ExitCode, CliError> {
    let wanted = match command {
        ExportCommand::Performances { wanted, .. } | ExportCommand::Hall { wanted, .. } => wanted,
    };
    let settings: Settings = wanted.folder.settings()?;
    let text = build_runtime()?.block_on(async {
        let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
        let text = render_export(&node, command).await;
        node.close().await?;
        text
    })?;
    match &wanted.output {
        Some(file) => std::fs::write(file, text)?,
        None => output::raw(&text),
    }
    Ok(ExitCode::SUCCESS)
}

async fn render_export(node: &Node, command: &ExportCommand) -> Result<String, CliError> {
    let replica = &node.app().replica;
    match command {
        ExportCommand::Performances { wanted, format, front, all } => {
            let owner = find_organizer(node, &wanted.owner).await?;
            let now_ms = replica.now_ms();
            let catalog = replica.catalog_cache().read();
            let mut shown: Vec<(Arc<Event>, Arc<Performance>)> = Vec::new();
            let own = catalog.events_and_drafts().filter(|event| event.stamp.owner == owner);
            // Omit drafts from calendars and JSON-LD, which are published on websites and would show them as
            // on sale.
            for event in own.filter(|event| *format == PerformancesFormat::Csv || !event.is_draft()) {
                let performances = catalog.performances_of(event.id);
                let wanted = performances.filter(|known| *all || known.schedule.starts_at_ms > now_ms);
                shown.extend(wanted.map(|performance| (Arc::clone(event), Arc::clone(performance))));
            }
            shown.sort_by_key(|(_event, performance)| (performance.schedule.starts_at_ms, performance.id));
            drop(catalog);
            let full = node
                .app()
                .selling
                .sold_out_performances(shown.iter().map(|(_event, performance)| performance.id))?;
            let catalog = replica.catalog_cache().read();
            Ok(render_performances(&catalog, &shown, &full, *format, front, now_ms))
        }
        ExportCommand::Hall { hall, wanted, format } => {
            let owner = find_organizer(node, &wanted.owner).await?;
            let catalog = replica.catalog_cache().read();
            let keyed = catalog.id_by_external_key(owner, EntityKind::Hall, hall).map(HallId);
            let known = keyed.or_else(|| hall.parse().ok()).and_then(|id| catalog.hall(id)).cloned();
            drop(catalog);
            let known =
                known.ok_or_else(|| CliError::usage(format!("there is no hall {}", QuotedText(hall))))?;
            let map = replica.seat_map(known.id, known.latest_map_version())?;
            let map = map.ok_or_else(|| {
                CliError::new(format!("the seat map of {} is not available on this node", QuotedText(hall)))
            })?;
            let written = match format {
                HallFormat::Pretix => {
                    // Warn on standard error, because standard output carries the plan.
                    let lost = LostFeatures::from_seat_map(&map);
                    if lost != LostFeatures::default() {
                        output::notice(&format!(
                            "A pretix plan cannot represent {lost}. Use --format drawing to keep everything."
                        ));
                    }
                    serde_json::to_string_pretty(&pretix::write(&known.name, &map))?
                }
                HallFormat::Drawing => serde_json::to_string_pretty(&to_drawing(&map))?,
            };
            Ok(format!("{written}\n"))
        }
    }
}

fn render_performances(
    catalog: &CatalogIndex,
    shown: &[(Arc<Event>, Arc<Performance>)],
    full: &BTreeSet<PerformanceId>,
    format: PerformancesFormat,
    front: &str,
    now_ms: u64,
) -> String {
    match format {
        PerformancesFormat::Csv => {
            let performances: Vec<_> =
                shown.iter().map(|(_event, performance)| Arc::clone(performance)).collect();
            csv_table::write(catalog, &performances)
        }
        PerformancesFormat::Ics => {
            let mut document = calendar::new_calendar("Marquee");
            for (event, performance) in shown {
                document.push(calendar::to_calendar_entry(catalog, event, performance, front));
            }
            document.to_string()
        }
        PerformancesFormat::Jsonld => {
            let shown = shown.iter().map(|(event, performance)| (&**event, performance));
            let document = build_graph(catalog, shown, full, now_ms, front, DetailLevel::Fully);
            format!("{document:#}\n")
        }
    }
}
