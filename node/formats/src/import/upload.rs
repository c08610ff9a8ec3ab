//! Restricts the import of an uploaded file to what its sender may edit, and to what fits in one request.

use std::fmt;
use std::time::Duration;

use marquee_ledger::{AccountId, EventId, HallId, PerformanceId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Event, Hall};
use marquee_state::organizations::{Grant, Resource, is_hall_shared_with};
use rustix::time::{ClockId, clock_gettime};

use super::builder::{ImportBuilder, ImportContext};
use super::input::note_at;
use super::{CheckedImport, Diagnostic, ImportInput};
use crate::calendar::{self, CalendarParams};
use crate::csv_table;
use crate::file_format::{ImportFormat, ImportParams};
use crate::jsonld::{self, JsonLdParams};

/// Maximum size of an uploaded file, and of the text that it decodes to.
pub const UPLOAD_BYTES_MAX: usize = 4 << 20;
/// Maximum number of performances, and of events, in an uploaded file.
pub(crate) const UPLOAD_ITEMS_MAX: usize = 1_000;
/// Maximum CPU time to parse an uploaded file. Its size does not bound this, because rules expand to many dates.
const PARSE_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum size of the data that an upload expands to, as counted by [`UploadScope::charge`]. Planning and the
/// response take about four times as much.
const EXPANDED_BYTES_MAX: usize = 16 << 20;

/// Scales a limit for uploads to the size of a text, so that the memory to parse a local file is proportional to its size.
/// A local file may be twice as dense, which fits a calendar of minimal entries. An upload's limit is fixed, because
/// decoding can make its text longer than the file.
pub(crate) fn scale_limit(upload_limit: usize, text: &str, is_upload: bool) -> usize {
    if is_upload { upload_limit } else { upload_limit * text.len().div_ceil(UPLOAD_BYTES_MAX / 2).max(1) }
}

impl ImportInput {
    /// Like [`Self::check`], within the upload limits. Objects that `grant` does not cover are reported as if
    /// they did not exist.
    ///
    /// # Errors
    /// Returns all errors with their positions. Catalog documents and seating plans are rejected.
    pub fn check_upload(
        &self,
        params: &ImportParams,
        context: ImportContext<'_>,
        grant: &Grant,
    ) -> Result<CheckedImport, Vec<Diagnostic>> {
        let error = |detail: &str| vec![note_at("", 1, detail.to_owned())];
        let [source] = self.sources.as_slice() else { return Err(error("upload exactly one file")) };
        if source.text.len() > UPLOAD_BYTES_MAX {
            return Err(error(&format!("the file has more than {UPLOAD_BYTES_MAX} bytes of text: split it")));
        }
        let scope = UploadScope {
            grant: Some(grant),
            deadline: Some(thread_cpu_time() + PARSE_TIMEOUT),
            expanded_bytes: 0,
        };
        let intake = ImportBuilder::with_scope(context, &source.name, scope);
        let ImportParams { event, hall, currency, terms, .. } = params.clone();
        let checked = match self.format {
            ImportFormat::Csv => csv_table::read_into(&source.text, params, intake),
            ImportFormat::JsonLd => {
                jsonld::read_into(&source.text, &JsonLdParams { hall, currency, terms }, intake)
            }
            ImportFormat::Calendar => match event.zip(hall) {
                Some((event, hall)) => {
                    calendar::read_into(&source.text, &CalendarParams { event, hall, terms }, intake)
                }
                None => Err(error("a calendar needs an event and a hall: specify both")),
            },
            ImportFormat::Catalog | ImportFormat::Pretix => {
                Err(error("this is not a table with a header row, a calendar or valid JSON-LD"))
            }
        };
        checked.map(|checked| self.with_notes(checked))
    }
}

/// Unlike the wall clock, this does not count a busy machine against the file.
fn thread_cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default()
}

/// The restrictions on an import. The default, for the command line, has none.
#[derive(Clone, Copy, Default)]
pub(super) struct UploadScope<'g> {
    grant: Option<&'g Grant>,
    /// A value of [`thread_cpu_time`].
    deadline: Option<Duration>,
    expanded_bytes: usize,
}

impl UploadScope<'_> {
    pub(super) const fn is_upload(&self) -> bool {
        self.grant.is_some()
    }

    /// Counts data whose size the file does not bound: copies from the catalog, and copies for each date of a series.
    /// The length of the debug output serves as the size, because it covers every field.
    pub(super) fn charge(&mut self, data: &dyn fmt::Debug) {
        if self.is_upload() {
            self.expanded_bytes += format!("{data:?}").len();
        }
    }

    /// Returns an error message if parsing took too long, or found too much data or too many events.
    pub(super) fn exceeded_limit(&self, events: usize) -> Option<String> {
        if self.expanded_bytes > EXPANDED_BYTES_MAX {
            let mebibytes = EXPANDED_BYTES_MAX >> 20;
            return Some(format!(
                "the file expands to more than {mebibytes} MiB of events, dates and prices: split it"
            ));
        }
        if self.deadline.is_some_and(|deadline| thread_cpu_time() >= deadline) {
            return Some("the file takes too long to read: split it, or remove past series".to_owned());
        }
        (self.is_upload() && events > UPLOAD_ITEMS_MAX)
            .then(|| format!("at most {UPLOAD_ITEMS_MAX} events can be imported at once: split the file"))
    }

    pub(super) fn allows_hall(&self, catalog: &CatalogIndex, id: HallId) -> bool {
        self.grant.is_none_or(|grant| grant.may_schedule_in(catalog, id))
    }

    /// Returns whether a file may refer to a hall by its name.
    pub(super) fn lists_hall(&self, catalog: &CatalogIndex, hall: &Hall, owner: AccountId) -> bool {
        let is_shared = |grant: &Grant| is_hall_shared_with(catalog, hall.id, grant.organization);
        let is_own = Resource::Hall(hall.id).organization(catalog).is_some_and(|id| id.owner() == owner);
        (is_own || hall.stamp.owner == owner || self.grant.is_some_and(is_shared))
            && self.allows_hall(catalog, hall.id)
    }

    pub(super) fn allows_event(&self, event: &Event) -> bool {
        self.grant.is_none_or(|grant| grant.covers(event.stamp.owner, None))
    }

    pub(super) fn may_edit_event(&self, catalog: &CatalogIndex, id: EventId) -> bool {
        self.grant.is_none_or(|grant| grant.is_within_venue_limit(catalog, Resource::Event(id)))
    }

    pub(super) fn allows_performance(&self, catalog: &CatalogIndex, id: PerformanceId) -> bool {
        self.grant.is_none_or(|grant| {
            let organization = Resource::Performance(id).organization(catalog);
            organization.is_some_and(|organization| grant.covers(organization.owner(), Some(id.partition())))
        })
    }
}
