//! Detects a file's format and dispatches to its parser.

use std::path::Path;
use std::str::FromStr;

use marquee_config::SalesDefaults;

use super::{calendar, csv_table, jsonld, pretix};
use crate::forms::TermsForm;
use crate::import::builder::{FilePosition, ImportBuilder, ImportContext};
use crate::import::{CheckedImport, Diagnostic, SourceFile, check, pointer_line_column};
use crate::json_document::{JsonDocument, JsonLimits};

/// An import format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ImportFormat {
    /// Native catalog documents.
    Catalog,
    /// A pretix seating plan.
    Pretix,
    /// Events as schema.org JSON-LD.
    JsonLd,
    /// Performances as CSV, or as a workbook that was converted to CSV.
    Csv,
    /// Performances of one event as iCalendar.
    Calendar,
}

/// Error for an unknown format name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("write one of: catalog pretix jsonld csv xlsx ics")]
pub struct UnknownFormat;

impl FromStr for ImportFormat {
    type Err = UnknownFormat;

    fn from_str(text: &str) -> Result<Self, UnknownFormat> {
        match text.trim().to_ascii_lowercase().as_str() {
            "catalog" => Ok(Self::Catalog),
            "pretix" => Ok(Self::Pretix),
            "jsonld" | "json-ld" => Ok(Self::JsonLd),
            "csv" | "tsv" | "xlsx" => Ok(Self::Csv),
            "ics" | "ical" => Ok(Self::Calendar),
            _ => Err(UnknownFormat),
        }
    }
}

impl ImportFormat {
    /// Detects the format from the file extension, or else from the start of the text. JSON formats are
    /// distinguished by their top-level members.
    #[must_use]
    pub fn detect(source: &SourceFile) -> Self {
        let extension = Path::new(&source.name).extension().and_then(|extension| extension.to_str());
        match extension.unwrap_or_default().to_ascii_lowercase().as_str() {
            "csv" | "tsv" => return Self::Csv,
            "ics" | "ical" => return Self::Calendar,
            "jsonld" | "html" | "htm" => return Self::JsonLd,
            _ => {}
        }
        if jsonld::is_html_page(&source.text) {
            return Self::JsonLd;
        }
        let text = source.text.trim_start();
        if text.starts_with("BEGIN:VCALENDAR") {
            return Self::Calendar;
        }
        if !text.starts_with(['{', '[']) && csv_table::has_header_row(text) {
            return Self::Csv;
        }
        // Invalid or unrecognized JSON is treated as a catalog document, whose parser reports the error.
        let Ok(document) = JsonDocument::parse(&source.text, JsonLimits::NONE) else { return Self::Catalog };
        let root = document.root();
        let first = root.items().next().unwrap_or(root);
        let has = |name: &str| first.get(name).is_some();
        match () {
            () if has("marquee_catalog") => Self::Catalog,
            () if has("zones") => Self::Pretix,
            () if has("@context") || has("@graph") || has("@type") => Self::JsonLd,
            () => Self::Catalog,
        }
    }
}

/// Import parameters that supplement the files.
#[derive(Debug, Clone, Default)]
pub struct ImportParams {
    /// Key or id of the venue that a seating plan's hall belongs to.
    pub venue: Option<String>,
    /// For a seating plan, the name of the hall. For performances, the key or id of their hall.
    pub hall: Option<String>,
    /// Key or id of the event for a calendar, or for a CSV file that does not name an existing event.
    pub event: Option<String>,
    /// Default currency for prices that specify none.
    pub currency: Option<String>,
    /// Sale terms for performances that have none in the file.
    pub terms: Option<TermsForm>,
}

/// Parses files in the given format. Only catalog documents can be split across several files.
///
/// # Errors
/// Returns all errors with their positions. A missing import parameter is reported as an error of the whole
/// file.
pub fn parse_files(
    sources: &[SourceFile],
    format: ImportFormat,
    given: &ImportParams,
    reader: ImportContext<'_>,
    selling: &SalesDefaults,
) -> Result<CheckedImport, Vec<Diagnostic>> {
    let (Some(source), false) = (sources.first(), format == ImportFormat::Catalog) else {
        return check(sources, selling);
    };
    let lacking = |words: &str| {
        let mut intake = ImportBuilder::new(reader, &source.name);
        intake.add_error(&FilePosition::default(), words);
        intake.finish()
    };
    if sources.len() > 1 {
        return lacking("only catalog documents can be imported as a folder: import other files one by one");
    }
    match format {
        ImportFormat::Catalog => check(sources, selling),
        ImportFormat::Pretix => match &given.venue {
            Some(venue) => import_seating_plan(source, venue, given.hall.as_deref(), reader),
            None => lacking("a seating plan needs a venue: specify it with --venue"),
        },
        ImportFormat::JsonLd => {
            let ImportParams { hall, currency, terms, .. } = given.clone();
            jsonld::read(&source.text, &source.name, &jsonld::JsonLdParams { hall, currency, terms }, reader)
        }
        ImportFormat::Csv => csv_table::read(&source.text, &source.name, given, reader),
        ImportFormat::Calendar => match (&given.event, &given.hall) {
            (Some(event), Some(hall)) => {
                let terms = given.terms.clone();
                let given = calendar::CalendarParams { event: event.clone(), hall: hall.clone(), terms };
                calendar::read(&source.text, &source.name, &given, reader)
            }
            _lacking => lacking("a calendar needs an event and a hall: specify them with --event and --hall"),
        },
    }
}

/// Imports a seating plan as a hall. The hall's key is `venue/name`, so a repeated import finds it.
fn import_seating_plan(
    source: &SourceFile,
    venue: &str,
    hall: Option<&str>,
    reader: ImportContext<'_>,
) -> Result<CheckedImport, Vec<Diagnostic>> {
    let mut intake = ImportBuilder::new(reader, &source.name);
    let document: pretix::PlanDocument = match serde_json::from_str(&source.text) {
        Ok(document) => document,
        Err(error) => {
            let spot = FilePosition { line: error.line(), column: error.column(), field: String::new() };
            intake.add_error(&spot, format!("invalid JSON: {error}"));
            return intake.finish();
        }
    };
    let index = match intake.resolve_venue(venue) {
        Ok(index) => Some(index),
        Err(words) => {
            intake.add_error(&FilePosition::default(), words);
            None
        }
    };
    match (document.read(), index) {
        (Ok(plan), Some(index)) => {
            let name = hall.map_or_else(|| plan.name.clone(), str::to_owned);
            let name = if name.trim().is_empty() { "Hall".to_owned() } else { name };
            if intake.resolve_exported_hall(index, &name, &plan.map) {
                return intake.finish();
            }
            for fault in plan.left_out.into_iter().chain(plan.notes) {
                let (line, column) = pointer_line_column(&source.text, &fault.pointer);
                intake.add_note(&FilePosition { line, column, field: fault.pointer }, fault.detail);
            }
            intake.add_hall(index, format!("{venue}/{name}"), name, plan.map);
        }
        (Ok(_plan), None) => {}
        (Err(faults), _) => {
            for fault in faults {
                let (line, column) = pointer_line_column(&source.text, &fault.pointer);
                intake.add_error(&FilePosition { line, column, field: fault.pointer }, fault.detail);
            }
        }
    }
    intake.finish()
}
