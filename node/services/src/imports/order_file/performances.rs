//! Finds the performance of a row among those that the caller sells.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_cluster::replica::Replica;
use marquee_formats::csv_table::start_time::StartTimeCells;
use marquee_formats::datetime;
use marquee_formats::datetime::ConventionDetector;
use marquee_formats::import::builder::format_local_time;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{PerformanceId, VenueId};
use marquee_search::fold::fold;
use marquee_state::catalog::EntityKind;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::organizations::{Grant, Resource};
use marquee_state::quoted::QuotedText;

use super::CellError;
use super::columns::Field;
use super::mapping::{Decision, LEAVE_OUT};
use super::table::{Row, Table};

/// Maximum number of performances in a file, including unknown ones.
pub(super) const PERFORMANCES_MAX: usize = 10_000;
/// The fields that together name a row's performance.
pub(super) const PERFORMANCE_FIELDS: [Field; 6] =
    [Field::Performance, Field::Event, Field::StartsAt, Field::Date, Field::Time, Field::Hall];
/// A country that writes the day first, and one that writes the month first.
pub(super) const DATE_ORDER_COUNTRIES: [&str; 2] = ["GB", "US"];

type Lookup = Result<Arc<Performance>, CellError>;

pub(super) struct PerformanceFinder<'a> {
    replica: &'a Replica,
    grant: &'a Grant,
    /// The performance for the whole file.
    chosen: Option<Arc<Performance>>,
    /// Whether the rows name more than one performance.
    is_mixed: bool,
    pub(super) conventions: ConventionDetector,
    /// The seller's venues by country and time zone, which determine the meaning of a local time.
    locales: BTreeMap<(String, String), Vec<VenueId>>,
    /// The results so far, by [`cache_key`].
    cache: HashMap<String, Decision<Arc<Performance>>>,
    labels: BTreeMap<PerformanceId, String>,
    /// The guesses so far, each with its first line.
    pub(super) notes: BTreeMap<&'static str, usize>,
}

impl<'a> PerformanceFinder<'a> {
    pub(super) fn new(
        replica: &'a Replica,
        grant: &'a Grant,
        table: &Table,
        chosen: Option<&str>,
    ) -> Result<Self, String> {
        let mut conventions = ConventionDetector::default();
        let mut keys = HashSet::new();
        for row in table.rows() {
            if keys.insert(cache_key(&row)) {
                conventions.add_sample(&start_cells(&row).combined_text());
            }
            // Order dates show the order of day and month, but their times may use another clock.
            if let Some((date, _has_time)) = datetime::leading_date(row.get(Field::OrderDate)) {
                conventions.add_sample(&date);
            }
            if keys.len() > PERFORMANCES_MAX {
                return Err(format!("the file has more than {PERFORMANCES_MAX} performances: split it"));
            }
        }
        let mut finder = Self {
            replica,
            grant,
            chosen: None,
            is_mixed: keys.len() > 1,
            conventions,
            locales: BTreeMap::new(),
            cache: HashMap::new(),
            labels: BTreeMap::new(),
            notes: BTreeMap::new(),
        };
        let catalog = replica.catalog_cache().read();
        if let Some(reference) = chosen {
            let unknown = || format!("{} is not one of your scheduled performances", QuotedText(reference));
            finder.chosen = Some(finder.by_reference(&catalog, reference).ok_or_else(unknown)?);
        }
        for venue in catalog.seller_venues(grant.organization) {
            let locale = (venue.facts.country.clone(), venue.facts.time_zone.clone());
            finder.locales.entry(locale).or_default().push(venue.id);
        }
        Ok(finder)
    }

    /// `target` is the seller's choice for the row's performance.
    pub(super) fn find(&mut self, row: &Row<'_>, target: Option<&str>) -> Decision<Arc<Performance>> {
        let key = cache_key(row);
        if let Some(known) = self.cache.get(&key) {
            return known.clone();
        }
        let found = match target {
            Some(LEAVE_OUT) => Ok(None),
            Some(reference) => {
                let found = self.by_reference(&self.replica.catalog_cache().read(), reference);
                found.map(Some).ok_or_else(|| {
                    (
                        Field::Performance,
                        format!("{} is not one of your scheduled performances", QuotedText(reference)),
                    )
                })
            }
            None => self.preselect(row),
        };
        self.cache.insert(key, found.clone());
        found
    }

    /// Returns a performance's local start, title and hall.
    pub(super) fn label(&mut self, performance: &Performance) -> String {
        let replica = self.replica;
        let label = self.labels.entry(performance.id).or_insert_with(|| {
            let catalog = replica.catalog_cache().read();
            let start =
                format_local_time(performance.schedule.starts_at_ms, &catalog.time_zone(performance.venue));
            let title =
                catalog.event_or_draft(performance.event).map_or("", |event| event.facts.title.as_str());
            let hall = catalog.hall(performance.hall).map_or("", |hall| hall.name.as_str());
            format!("{} · {title} · {hall}", start.replace('T', " "))
        });
        label.clone()
    }

    fn preselect(&mut self, row: &Row<'_>) -> Decision<Arc<Performance>> {
        let dates = DATE_ORDER_COUNTRIES.map(|country| self.stated_date(row, country));
        if matches!(dates, [Some(day_first), Some(month_first)] if day_first != month_first) {
            let note = "day and month are read in the order of the venue's country: check the performances";
            self.notes.entry(note).or_insert(row.line);
        }
        let mismatch = || {
            let value = row.value(&PERFORMANCE_FIELDS);
            let detail =
                format!("{} is not the chosen performance: choose where its rows go", QuotedText(&value));
            (Field::Performance, detail)
        };
        // An ambiguous date must be past in both readings.
        let latest = dates.into_iter().flatten().max();
        let is_past = latest.zip(self.today()).is_some_and(|(date, today)| date < today);
        let now_ms = self.replica.clock_ms();
        match (self.look_up(row), &self.chosen) {
            (Ok(found), Some(chosen)) if found.id == chosen.id => Ok(Some(found)),
            // The only date of a file is never left out, because its performance may have been postponed.
            (found, Some(chosen)) if !self.is_mixed => {
                if found.is_ok() || self.contradicts(row, chosen) {
                    Err(mismatch())
                } else {
                    Ok(Some(Arc::clone(chosen)))
                }
            }
            // A performance that began on an earlier day may still admit.
            (found, _)
                if is_past && found.iter().all(|found| found.schedule.ticket_expiry_ms() <= now_ms) =>
            {
                self.notes.entry("rows for past dates are left out").or_insert(row.line);
                Ok(None)
            }
            (Ok(_other), Some(_chosen)) => Err(mismatch()),
            (found, _) => found.map(Some),
        }
    }

    /// Returns whether the row states another day, or the start of another performance. Any other time on the same
    /// day may be the time of admission.
    fn contradicts(&self, row: &Row<'_>, chosen: &Performance) -> bool {
        let catalog = self.replica.catalog_cache().read();
        let starting = self.by_start(&catalog, row).unwrap_or_default();
        if !starting.is_empty() {
            return starting.iter().all(|other| other.id != chosen.id);
        }
        let country = catalog.venue(chosen.venue).map_or("", |venue| venue.facts.country.as_str());
        let date = local_date(chosen.schedule.starts_at_ms, &catalog.time_zone(chosen.venue));
        datetime::leading_date(&start_cells(row).combined_text()).is_some()
            && self.stated_date(row, country) != date
    }

    fn stated_date(&self, row: &Row<'_>, country: &str) -> Option<Date> {
        let (text, _has_time) = datetime::leading_date(&start_cells(row).combined_text())?;
        datetime::parse_date(&text, self.conventions.day_month_order(country)).ok()
    }

    /// Returns the earliest current date at the seller's venues.
    fn today(&self) -> Option<Date> {
        let now_ms = self.replica.clock_ms();
        let catalog = self.replica.catalog_cache().read();
        self.locales.values().filter_map(|venues| local_date(now_ms, &catalog.time_zone(venues[0]))).min()
    }

    fn look_up(&self, row: &Row<'_>) -> Lookup {
        let catalog = self.replica.catalog_cache().read();
        let reference = row.get(Field::Performance);
        let start = start_cells(row).combined_text();
        if let Some(found) = self.by_reference(&catalog, reference) {
            return Ok(found);
        }
        if start.is_empty() && reference.is_empty() {
            let detail = "choose a performance, or the column with its id or start time";
            return Err((Field::Performance, detail.to_owned()));
        }
        if start.is_empty() || reference.parse::<PerformanceId>().is_ok() {
            return Err(row.error(Field::Performance, "is not one of your scheduled performances"));
        }
        let title = if row.get(Field::Event).is_empty() { reference } else { row.get(Field::Event) };
        let mut found = self.by_start(&catalog, row).map_err(|detail| (Field::StartsAt, detail))?;
        found.retain(|performance| {
            let event = catalog.event_or_draft(performance.event);
            title.is_empty() || event.is_some_and(|event| fold(&event.facts.title) == fold(title))
        });
        if found.len() > 1 && !row.get(Field::Hall).is_empty() {
            let name = fold(row.get(Field::Hall));
            found.retain(|performance| {
                catalog.hall(performance.hall).is_some_and(|hall| fold(&hall.name) == name)
                    || catalog.venue(performance.venue).is_some_and(|venue| fold(&venue.facts.name) == name)
            });
        }
        let detail = match found.as_slice() {
            [only] => return Ok(Arc::clone(only)),
            [] => "is not one of your scheduled performances",
            _several => "matches several performances: add a column for the hall or the performance's id",
        };
        Err((Field::Performance, format!("{} {detail}", QuotedText(format!("{title} {start}").trim()))))
    }

    fn by_reference(&self, catalog: &CatalogIndex, reference: &str) -> Option<Arc<Performance>> {
        let keyed =
            catalog.id_by_external_key(self.grant.organization.owner(), EntityKind::Performance, reference);
        let id = keyed.map(PerformanceId).or_else(|| reference.parse().ok())?;
        catalog.performance_or_draft(id).filter(|found| self.is_available(catalog, found)).cloned()
    }

    fn by_start(&self, catalog: &CatalogIndex, row: &Row<'_>) -> Result<Vec<Arc<Performance>>, String> {
        let mut found = Vec::new();
        let mut error = None;
        for ((country, _zone), venues) in &self.locales {
            match self.start_ms(row, country, &catalog.time_zone(venues[0])) {
                Ok(at_ms) => found.extend(
                    catalog
                        .organization_schedule(self.grant.organization, at_ms..at_ms + 1)
                        .filter(|other| venues.contains(&other.venue) && self.is_available(catalog, other))
                        .cloned(),
                ),
                Err(detail) => error = Some(detail),
            }
        }
        error.filter(|_detail| found.is_empty()).map_or(Ok(found), Err)
    }

    fn start_ms(&self, row: &Row<'_>, country: &str, zone: &TimeZone) -> Result<u64, String> {
        let cells = start_cells(row);
        if let Some(detail) = cells.validation_error(self.conventions, zone) {
            return Err(detail);
        }
        let local = datetime::parse_to_iso(&cells.combined_text(), self.conventions.conventions(country));
        datetime::parse_start_time_ms(&local.map_err(|error| error.to_string())?, zone)
    }

    /// Other sellers' performances are reported as if they did not exist.
    fn is_available(&self, catalog: &CatalogIndex, performance: &Performance) -> bool {
        let seller = self.grant.organization;
        performance.status == PerformanceStatus::Scheduled
            && Resource::Performance(performance.id).organization(catalog) == Some(seller)
            && self.grant.covers(seller.owner(), Some(performance.id.partition()))
    }
}

fn local_date(at_ms: u64, zone: &TimeZone) -> Option<Date> {
    let at = Timestamp::from_millisecond(i64::try_from(at_ms).ok()?).ok()?;
    Some(zone.to_datetime(at).date())
}

fn cache_key(row: &Row<'_>) -> String {
    PERFORMANCE_FIELDS.map(|field| row.get(field)).join("\n")
}

fn start_cells<'r>(row: &'r Row<'_>) -> StartTimeCells<'r> {
    let time = row.has(Field::Time).then(|| row.get(Field::Time));
    StartTimeCells { start: row.get(Field::StartsAt), date: row.get(Field::Date), time }
}
