//! Logging to standard error.

use std::fmt;
use std::io::IsTerminal;

use marquee_cluster::trace;
use marquee_config::{LogFormat, Logging};
use marquee_ledger::OrderId;
use tracing::Event;
use tracing::field::Field;
use tracing_subscriber::fmt::format::{Format, Json, JsonFields, Writer};
use tracing_subscriber::fmt::{FmtContext, FormatEvent};
use tracing_subscriber::{EnvFilter, Registry};

use super::CliError;

/// `openraft` logs every sync and every missed heartbeat. `tantivy` warns when it discards a merge because a commit
/// has removed one of its segments, which loses nothing.
const QUIET_LIBRARIES: &str = "openraft=off,tantivy::indexer::segment_manager=off";

/// Initializes logging from the configuration. The `MARQUEE_LOG` environment variable overrides the filter.
pub(super) fn start(logging: &Logging) -> Result<(), CliError> {
    let filter = std::env::var("MARQUEE_LOG").unwrap_or_else(|_unset| logging.filter.clone());
    // The operator's filter comes later and takes precedence.
    let filter = EnvFilter::try_new(format!("{QUIET_LIBRARIES},{filter}"))
        .map_err(|error| CliError::usage(format!("invalid logging.filter {filter:?}: {error}")))?;
    let lines = tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr);
    // Disable colors for files and journals.
    let lines = if std::io::stderr().is_terminal() { lines } else { lines.with_ansi(false) };
    match logging.format {
        LogFormat::Text => lines.init(),
        LogFormat::Json => lines.json().map_event_format(JsonWithIds).init(),
    }
    Ok(())
}

/// The standard JSON format, followed by the top-level fields `request_id`, `trace_id` and `order_id`.
struct JsonWithIds(Format<Json>);

impl FormatEvent<Registry, JsonFields> for JsonWithIds {
    fn format_event(
        &self,
        context: &FmtContext<'_, Registry, JsonFields>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::new();
        self.0.format_event(context, Writer::new(&mut line), event)?;
        writer.write_str(line.trim_end().strip_suffix('}').ok_or(fmt::Error)?)?;
        // None of the ids needs escaping.
        if let Some(trace) = trace::current() {
            write!(writer, r#","request_id":"{}","trace_id":"{}""#, trace.request_id(), trace.trace_id())?;
        }
        if let Some(order) = order_of(event) {
            write!(writer, r#","order_id":"{order}""#)?;
        }
        writer.write_str("}\n")
    }
}

/// Returns the order id in the event's `order` field.
fn order_of(event: &Event<'_>) -> Option<OrderId> {
    let mut order = None;
    event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
        if field.name() == "order" {
            order = format!("{value:?}").trim_matches('"').parse().ok();
        }
    });
    order
}
