//! Matches the performances in a file to existing ones, and validates them.

use std::sync::Arc;

use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{Currency, OrganizationId, PerformanceId};
use marquee_state::catalog::EntityKind;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Performance, Schedule};
use marquee_state::catalog::terms::{ListChoice, TermsRequest};
use marquee_state::catalog::validation::{FieldFault, FieldFaults};
use marquee_state::organizations::{VenueShare, share_terms};
use marquee_state::quoted::QuotedText;

use super::{FilePosition, ImportBuilder, KEY_CHARS_MAX, ParsedPerformance, format_local_time, names_match};
use crate::csv_table::PLANNED;
use crate::datetime;
use crate::forms::share_terms::check_start;
use crate::import::check::CheckedPerformance;
use crate::import::patch::{PatchTarget, PriceScope, TermsPatch};
use crate::import::start_time::StartTime;

impl ImportBuilder<'_> {
    /// Adds a performance with the terms that the file states, instead of `parsed.terms`.
    pub(crate) fn add_patch(
        &mut self,
        mut parsed: ParsedPerformance,
        patch: Arc<TermsPatch>,
    ) -> Result<(), Vec<FieldFault>> {
        if self.is_over_upload_limit() {
            return Ok(());
        }
        if self.checked.performances.len() >= self.performances_max() {
            // Report the limit only once.
            let fault = FieldFault { pointer: String::new(), detail: self.too_many_performances() };
            return if std::mem::replace(&mut self.is_cut, true) { Ok(()) } else { Err(vec![fault]) };
        }
        let zone = self.time_zone(parsed.hall).clone();
        let mut faults = FieldFaults::default();
        parsed.starts_at = datetime::normalize_date_time(&parsed.starts_at, None);
        let at_ms = faults.ok_or_record("/starts_at", datetime::parse_instant_ms(&parsed.starts_at, &zone));
        if at_ms.is_some() && !parsed.starts_at.contains(':') {
            let detail = match parsed.starts_at.split_once(['T', 't', ' ']) {
                Some((_day, time)) => datetime::ParseDateTimeError::NoTime(time.to_owned()).to_string(),
                None => format!(
                    "{0} is a date: a performance needs a time of day, such as {0}T19:30",
                    parsed.starts_at
                ),
            };
            faults.add("/starts_at", detail);
        } else if at_ms.is_some_and(|at_ms| at_ms <= self.reader.now_ms) {
            self.over += 1;
            return Ok(());
        }
        let on_sale_from = parsed.on_sale_from.as_deref().map(|text| {
            if text == PLANNED {
                Ok(Schedule::NO_SALE_START)
            } else {
                datetime::parse_instant_ms(text, &zone)
            }
        });
        let on_sale_from_ms = faults.ok_or_record("/on_sale_from", on_sale_from.transpose()).flatten();
        // An invalid start does not hide the errors in the terms.
        let has_start = at_ms.is_some();
        let at_ms = at_ms.unwrap_or(self.reader.now_ms);
        let stored = self.find_stored(&parsed, at_ms, &mut faults);
        let stored = stored.as_deref();
        self.check_terms(&parsed, &patch, stored, at_ms, &mut faults);
        self.check_capacity(parsed.hall, &patch, stored, &mut faults);
        let key = parsed.key.clone().unwrap_or_else(|| self.default_key(&parsed, at_ms));
        faults.check_external_key(Some(&key));
        if stored.map_or(self.keys.contains(&key), |stored| self.matched.contains(&stored.id)) {
            faults.add("/key", format!("there is another performance {} in this file", QuotedText(&key)));
        }
        let until_ms = at_ms + self.event_facts(parsed.event).length_ms();
        if has_start
            && !self.check_share_terms(parsed.hall, patch.allows_overlap(stored), stored, at_ms, &mut faults)
            && let Some(detail) = self.find_hall_conflict(parsed.hall, stored, at_ms, until_ms)
        {
            faults.add("/starts_at", detail);
        }
        faults.finish()?;
        if stored.is_none_or(|stored| stored.status == PerformanceStatus::Scheduled) {
            self.times.put(self.checked.performances.len(), parsed.hall, at_ms, until_ms);
        }
        let known = stored.map(|stored| stored.id);
        self.matched.extend(known);
        self.keys.insert(key.clone());
        self.checked.performances.push(CheckedPerformance {
            key,
            event: parsed.event,
            hall: parsed.hall,
            terms: patch,
            start: StartTime::Fixed(parsed.starts_at),
            doors_minutes: parsed.doors_minutes,
            on_sale_days: parsed.on_sale_days,
            on_sale_from_ms,
            known,
        });
        Ok(())
    }

    /// Resolves `auto`, `none`, or the id or name of a price list.
    pub(crate) fn resolve_price_list(&self, event: usize, word: &str) -> Result<ListChoice, String> {
        let catalog = self.reader.replica.catalog().read();
        let mut similar = Vec::new();
        for (id, list) in catalog.price_lists(self.seller(&catalog, event)) {
            if list.name == word {
                return Ok(ListChoice::List(id));
            }
            similar.extend(names_match(&list.name, word).then_some(id));
        }
        let name = QuotedText(word);
        match similar[..] {
            [id] => Ok(ListChoice::List(id)),
            [] => word.to_lowercase().parse::<ListChoice>().map_err(|_unknown| {
                format!("there is no price list {name}: use a list's name or id, auto or none")
            }),
            _ => Err(format!("several price lists are called {name}: use the exact name")),
        }
    }

    /// Returns the currency of amounts for which the file names none.
    pub(crate) fn inherited_currency(
        &self,
        parsed: &ParsedPerformance,
        patch: &TermsPatch,
    ) -> Option<Currency> {
        let at_ms = datetime::parse_instant_ms(&parsed.starts_at, self.time_zone(parsed.hall));
        let at_ms = at_ms.unwrap_or(self.reader.now_ms);
        let stored = self.find_stored(parsed, at_ms, &mut FieldFaults::default());
        let catalog = self.reader.replica.catalog().read();
        let target = self.patch_target(&catalog, parsed, stored.as_deref(), at_ms);
        patch.inherited_currency(&target, self.country(parsed.hall))
    }

    /// Resolves the hall of an existing performance.
    pub(crate) fn resolve_hall_of(&mut self, id: PerformanceId) -> Option<usize> {
        let hall = self.reader.replica.catalog().read().performance_or_draft(id)?.hall;
        self.resolve_hall(&hall.to_string()).ok()
    }

    fn seller(&self, catalog: &CatalogIndex, event: usize) -> OrganizationId {
        let event = self.checked.events[event].known.and_then(|id| catalog.event_or_draft(id));
        OrganizationId::from_owner(event.map_or(self.reader.owner, |event| event.stamp.owner))
    }

    fn default_key(&self, parsed: &ParsedPerformance, at_ms: u64) -> String {
        let start = format_local_time(at_ms, self.time_zone(parsed.hall));
        let rest = format!("/{}/{start}", self.checked.halls[parsed.hall].key);
        // The hall and start are enough to keep keys distinct, so a long event key can be truncated.
        let room = KEY_CHARS_MAX.saturating_sub(rest.chars().count());
        self.checked.events[parsed.event].key.chars().take(room).chain(rest.chars()).collect()
    }

    /// Finds the existing performance by its id, its key, its start, or the start with which it was imported.
    fn find_stored(
        &self,
        parsed: &ParsedPerformance,
        at_ms: u64,
        faults: &mut FieldFaults,
    ) -> Option<Arc<Performance>> {
        let catalog = self.reader.replica.catalog().read();
        let event = self.checked.events[parsed.event].known;
        let hall = self.checked.halls[parsed.hall].known;
        let by_key = |key: &str| {
            catalog.id_by_external_key(self.reader.owner, EntityKind::Performance, key).map(PerformanceId)
        };
        let by_start = || {
            let found = catalog.event_schedule(event?, at_ms..at_ms + 1).find(|other| {
                Some(other.hall) == hall
                    && other.status == PerformanceStatus::Scheduled
                    && (parsed.key.is_none() || other.stamp.key.is_none())
                    && !self.matched.contains(&other.id)
            });
            found.map(|found| found.id)
        };
        let id = parsed
            .id
            .filter(|id| catalog.performance_or_draft(*id).is_some())
            .or_else(|| by_key(parsed.key.as_deref()?))
            .or_else(by_start)
            .or_else(|| by_key(&self.default_key(parsed, at_ms)))?;
        let stored = catalog.performance_or_draft(id)?;
        if (event, hall) == (Some(stored.event), Some(stored.hall)) {
            return Some(Arc::clone(stored));
        }
        if parsed.id == Some(id) {
            faults.add("/id", format!("{id} is a performance of another event, or in another hall"));
        } else if self.scope.allows_performance(&catalog, id) {
            faults.add("/key", "this key belongs to a performance of another event, or in another hall");
        } else {
            faults.add("/key", "this key belongs to a performance at a venue that you cannot edit");
        }
        None
    }

    fn patch_target<'c>(
        &'c self,
        catalog: &'c CatalogIndex,
        parsed: &ParsedPerformance,
        stored: Option<&'c Performance>,
        at_ms: u64,
    ) -> PatchTarget<'c> {
        let request = stored.and_then(|stored| TermsRequest::for_performance(catalog, stored));
        let request = request.unwrap_or_else(|| {
            let hall = &self.checked.halls[parsed.hall];
            let venue = &self.checked.venues[hall.venue];
            let seller = self.seller(catalog, parsed.event);
            let mut request =
                TermsRequest::unsaved(seller, hall.map.categories.clone(), venue.zone.clone(), at_ms);
            request.event = self.checked.events[parsed.event].known;
            request.venue = venue.known;
            request.hall = hall.known;
            request.country = Some(venue.facts.country.clone());
            request
        });
        PatchTarget { catalog, selling: self.reader.selling, stored, request }
    }

    /// Applies the patch as the plan will, so that its errors get a position in the file.
    fn check_terms(
        &mut self,
        parsed: &ParsedPerformance,
        patch: &TermsPatch,
        stored: Option<&Performance>,
        at_ms: u64,
        faults: &mut FieldFaults,
    ) {
        let patched = {
            let catalog = self.reader.replica.catalog().read();
            let target = self.patch_target(&catalog, parsed, stored, at_ms);
            patch.apply(&target, Schedule { starts_at_ms: at_ms, ..Schedule::PLACEHOLDER })
        };
        let patched = match patched {
            Ok(patched) => patched,
            Err(errors) => {
                return errors.into_iter().for_each(|fault| faults.add(fault.pointer, fault.detail));
            }
        };
        self.charge(&(patch, &patched.offer));
        if stored.is_some() && patch.price_scope == PriceScope::NewPerformances {
            self.add_note_once("the specified prices apply only to new performances");
        }
        for (field, _source) in patched.resolved.iter().flat_map(|resolved| resolved.skipped()) {
            let name = field.name();
            let currency = patched.offer.currency;
            self.add_note_once(&format!(
                "performances in {currency} do not inherit {name} in another currency"
            ));
        }
    }

    /// Applies the capacities as the plan will, so that their errors get a position in the file.
    fn check_capacity(
        &mut self,
        hall: usize,
        patch: &TermsPatch,
        stored: Option<&Performance>,
        faults: &mut FieldFaults,
    ) {
        let seller = OrganizationId::from_owner(self.reader.owner);
        let hall = &self.checked.halls[hall];
        if let Err(fault) = patch.capacity.apply(self.reader.replica, seller, hall, stored) {
            faults.add(fault.pointer, fault.detail);
        } else if hall.map.areas.is_empty() && !patch.capacity.is_empty() {
            self.add_note_once("capacity and withheld are ignored in a hall without general admission");
        }
    }

    fn add_note_once(&mut self, detail: &str) {
        if self.checked.notes.iter().all(|note| note.detail != detail) {
            self.add_note(&FilePosition { line: 1, column: 1, field: String::new() }, detail);
        }
    }

    /// Returns an error message if another performance uses the hall at that time. An existing performance whose start
    /// is unchanged causes no conflict.
    fn find_hall_conflict(
        &self,
        hall: usize,
        stored: Option<&Performance>,
        at_ms: u64,
        until_ms: u64,
    ) -> Option<String> {
        if stored.is_some_and(|stored| stored.schedule.starts_at_ms == at_ms) {
            return None;
        }
        let other = match self.times.find_overlap(None, hall, at_ms, until_ms) {
            Some(other) => self.checked.performances[other].key.clone(),
            None => {
                let catalog = self.reader.replica.catalog().read();
                let hall = catalog.hall(self.checked.halls[hall].known?)?;
                let other =
                    catalog.find_hall_conflict(hall, stored.map(|stored| stored.id), at_ms, until_ms)?;
                if !self.scope.allows_performance(&catalog, other.id) {
                    return Some(
                        "another organizer uses the hall at that time: choose another time".to_owned(),
                    );
                }
                // An earlier entry has moved the other performance to another time.
                if self.matched.contains(&other.id) {
                    return None;
                }
                other.stamp.key.clone().unwrap_or_else(|| other.id.to_string())
            }
        };
        let other = QuotedText(&other);
        Some(format!("the hall is in use by {other} at that time: choose another time, or set shares_hall"))
    }

    /// Checks a performance against the terms of a shared venue, and returns whether it may overlap others.
    fn check_share_terms(
        &self,
        hall: usize,
        shares_hall: bool,
        stored: Option<&Performance>,
        at_ms: u64,
        faults: &mut FieldFaults,
    ) -> bool {
        let catalog = self.reader.replica.catalog().read();
        let Some(hall) = self.checked.halls[hall].known.and_then(|id| catalog.hall(id)) else {
            return shares_hall;
        };
        let guest = OrganizationId::from_owner(self.reader.owner);
        let terms = share_terms(&catalog, VenueShare { venue: hall.venue, guest });
        check_start(terms, stored, at_ms, shares_hall, faults);
        shares_hall
            && (terms.allows_overlap || stored.is_none_or(|stored| stored.schedule.starts_at_ms == at_ms))
    }
}
