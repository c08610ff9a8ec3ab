//! `marquee export`: exports a stopped node's data in third-party formats.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::{Args, Subcommand, ValueEnum};
use marquee_config::Settings;
use marquee_formats::drawing::to_drawing;
use marquee_formats::jsonld::{DetailLevel, build_graph_with_availability};
use marquee_formats::pretix::{self, LostFeatures};
use marquee_formats::{calendar, csv_table};
use marquee_ledger::HallId;
use marquee_server::node::Node;
use marquee_state::catalog::EntityKind;
use marquee_state::catalog::entity::{Event, Performance};
use marquee_state::quoted::QuotedText;
use marquee_views::catalog::availability::tickets_left;

use super::import::find_organizer;
use super::seller_export::{self, SellerArgs};
use super::{CliError, DataDirArgs, build_runtime, output};

const BATCH_SIZE: usize = 100;
const CALENDAR_FOOTER: &str = "END:VCALENDAR\r\n";
const GRAPH_HEADER: &str = "{\n  \"@context\": \"https://schema.org\",\n  \"@graph\": [";

/// The data to export.
#[derive(Debug, Subcommand)]
pub(super) enum ExportCommand {
    #[command(flatten)]
    Catalog(CatalogCommand),
    /// Export a seller's catalog, customers, orders, tickets, subscribers, gift cards, journal and documents.
    ///
    /// Reads a backup or the archive, so the nodes can keep running. The files have personal data and the codes of
    /// tickets and gift cards, and only their owner can read them. The command fails and writes nothing if the backup
    /// may lack some of the seller's data.
    #[command(
        after_help = "Example:\n  marquee export seller --owner organizer@marquee.example --from /backups/monday --key /root/backup.key --config node.toml --to riverside"
    )]
    Seller(SellerArgs),
}

/// The exports that read a stopped node.
#[derive(Debug, Subcommand)]
pub(super) enum CatalogCommand {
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

pub(super) fn run(command: ExportCommand) -> Result<ExitCode, CliError> {
    match command {
        ExportCommand::Catalog(command) => export_catalog(&command),
        ExportCommand::Seller(arguments) => seller_export::run(arguments),
    }
}

fn export_catalog(command: &CatalogCommand) -> Result<ExitCode, CliError> {
    let wanted = match command {
        CatalogCommand::Performances { wanted, .. } | CatalogCommand::Hall { wanted, .. } => wanted,
    };
    let settings: Settings = wanted.folder.settings()?;
    build_runtime()?.block_on(async {
        let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
        let result = write_export(&node, command).await;
        node.close().await?;
        result
    })?;
    Ok(ExitCode::SUCCESS)
}

async fn write_export(node: &Node, command: &CatalogCommand) -> Result<(), CliError> {
    let replica = &node.app().replica;
    match command {
        CatalogCommand::Performances { wanted, format, front, all } => {
            let owner = find_organizer(replica, &wanted.owner).await?;
            let now_ms = replica.now_ms();
            let catalog = replica.catalog_cache().read();
            let mut shown: Vec<(Arc<Event>, Arc<Performance>)> = Vec::new();
            let own = catalog.events_and_drafts().filter(|event| event.stamp.owner == owner);
            // Omit drafts from calendars and JSON-LD, which are published on websites and would show them as
            // on sale.
            for event in own.filter(|event| *format == PerformancesFormat::Csv || !event.is_draft()) {
                let performances = catalog
                    .performances_of(event.id)
                    .filter(|known| *format == PerformancesFormat::Csv || !known.schedule.is_planned());
                let wanted = performances.filter(|known| *all || known.schedule.starts_at_ms > now_ms);
                shown.extend(wanted.map(|performance| (Arc::clone(event), Arc::clone(performance))));
            }
            shown.sort_by_key(|(_event, performance)| (performance.schedule.starts_at_ms, performance.id));
            drop(catalog);
            write_output(wanted.output.as_deref(), &|out| {
                write_performances(out, node, &shown, *format, front)
            })
        }
        CatalogCommand::Hall { hall, wanted, format } => {
            let owner = find_organizer(replica, &wanted.owner).await?;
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
            write_output(wanted.output.as_deref(), &|out| writeln!(out, "{written}"))
        }
    }
}

/// Writes to a file or to standard output. A file that could not be completed is deleted.
fn write_output(
    path: Option<&Path>,
    write: &dyn Fn(&mut dyn Write) -> io::Result<()>,
) -> Result<(), CliError> {
    let Some(path) = path else {
        return match write(&mut io::stdout()).and_then(|()| io::stdout().flush()) {
            // The reader has enough, as in `marquee export … | head`.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            result => Ok(result?),
        };
    };
    let result = write(&mut File::create(path)?);
    if result.is_err() && path.symlink_metadata().is_ok_and(|metadata| metadata.is_file()) {
        _ = fs::remove_file(path);
    }
    Ok(result?)
}

fn write_performances(
    out: &mut dyn Write,
    node: &Node,
    performances: &[(Arc<Event>, Arc<Performance>)],
    format: PerformancesFormat,
    front: &str,
) -> io::Result<()> {
    let app = node.app();
    let new_calendar = || calendar::new_calendar("Marquee");
    let (header, footer) = match format {
        PerformancesFormat::Csv => (csv_table::format_header_row(), ""),
        PerformancesFormat::Ics => (new_calendar().to_string().replace(CALENDAR_FOOTER, ""), CALENDAR_FOOTER),
        PerformancesFormat::Jsonld => (GRAPH_HEADER.to_owned(), "\n  ]\n}\n"),
    };
    out.write_all(header.as_bytes())?;
    let now_ms = app.replica.now_ms();
    let mut separator = "";
    let left =
        |performance: &Performance| tickets_left(&app.replica.public_availability(performance, now_ms));
    for batch in performances.chunks(BATCH_SIZE) {
        let catalog = app.replica.catalog_cache().read();
        let text = match format {
            PerformancesFormat::Csv => {
                let batch: Vec<_> =
                    batch.iter().map(|(_event, performance)| Arc::clone(performance)).collect();
                csv_table::format_rows(&app.replica, &batch, &BTreeMap::new()).map_err(io::Error::other)?
            }
            PerformancesFormat::Ics => {
                let mut document = new_calendar();
                for (event, performance) in batch {
                    document.push(calendar::to_calendar_entry(&catalog, event, performance, front));
                }
                document.to_string().trim_start_matches(header.as_str()).trim_end_matches(footer).to_owned()
            }
            PerformancesFormat::Jsonld => {
                let batch = batch.iter().map(|(event, performance)| (&**event, performance));
                let document =
                    build_graph_with_availability(&catalog, batch, &left, now_ms, front, DetailLevel::Fully);
                let mut text = String::new();
                for item in document["@graph"].as_array().into_iter().flatten() {
                    text.push_str(&format!("{separator}\n{item:#}").replace('\n', "\n    "));
                    separator = ",";
                }
                text
            }
        };
        drop(catalog);
        out.write_all(text.as_bytes())?;
    }
    out.write_all(footer.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_export_leaves_no_partial_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("performances.csv");
        assert!(write_output(Some(&path), &|out| out.write_all(b"all rows")).is_ok());
        assert_eq!(fs::read(&path).unwrap(), b"all rows");
        let result = write_output(Some(&path), &|out| {
            out.write_all(b"first row")?;
            Err(io::ErrorKind::StorageFull.into())
        });
        assert!(result.is_err() && !path.exists());
    }
}
