//! Hall selection and initial values for the performance forms.

use std::sync::Arc;

use jiff::tz::TimeZone;
use marquee_ledger::{EventId, HallId};
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::entity::{Hall, Venue};
use marquee_state::catalog::terms::TermsRequest;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldOption, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::pricing::terms_editor::performance_input;

/// Query parameter that preselects a hall.
#[derive(Debug, Deserialize)]
pub(crate) struct HallQuery {
    #[serde(default)]
    hall: String,
}

/// A hall with the venue data that the form needs.
#[derive(Clone)]
pub(crate) struct SelectedHall {
    pub(crate) hall: Arc<Hall>,
    pub(crate) venue: Arc<Venue>,
    pub(crate) zone: TimeZone,
    /// The seat map version.
    pub(crate) version: u32,
}

impl SelectedHall {
    /// Loads a hall with the given seat map version, or with its latest.
    pub(crate) fn load(organizer: &OrganizerContext, id: HallId, version: Option<u32>) -> Option<Self> {
        let catalog = organizer.app.replica.catalog_cache().read();
        let hall = Arc::clone(catalog.hall(id)?);
        let version = version.filter(|version| hall.map_summary(*version).is_some());
        Some(Self {
            venue: Arc::clone(catalog.venue(hall.venue)?),
            zone: catalog.time_zone(hall.venue),
            version: version.unwrap_or(hall.latest_map_version()),
            hall,
        })
    }

    /// Loads the hall selected in the form.
    ///
    /// # Errors
    /// `unknown-hall`, or `forbidden` if it belongs to another organizer.
    pub(super) fn from_form(organizer: &OrganizerContext, fields: &FormValues) -> Result<Self, Problem> {
        let id = fields.get("hall").parse::<HallId>().map_err(|_no_id| Problem::new(kinds::UNKNOWN_HALL))?;
        let selected = Self::load(organizer, id, None).ok_or_else(|| Problem::new(kinds::UNKNOWN_HALL))?;
        if !may_schedule_in(organizer, id) {
            return Err(Problem::forbidden("the hall belongs to another organizer"));
        }
        Ok(selected)
    }

    /// Builds the hall drop-down.
    pub(super) fn dropdown_field(organizer: &OrganizerContext) -> Field {
        Field::select("hall", organizer.localizer.t("org-hall"), Self::dropdown_options(organizer))
            .full_width()
            .required()
    }

    /// Returns the caller's halls as options.
    pub(crate) fn dropdown_options(organizer: &OrganizerContext) -> Vec<FieldOption> {
        let catalog = organizer.app.replica.catalog_cache().read();
        let own = catalog.halls().filter(|hall| organizer.grant.may_schedule_in(&catalog, hall.id));
        let mut choices: Vec<FieldOption> = own
            .map(|hall| {
                let facts = catalog.venue(hall.venue).map(|venue| &venue.facts);
                let place = facts.map_or_else(String::new, |facts| format!("{}, {}", facts.name, facts.city));
                let capacity = hall.map_summary(hall.latest_map_version()).map_or(0, |map| map.capacity());
                let places = organizer.localizer.count("org-places", capacity);
                FieldOption::new(hall.id.to_string(), format!("{place} · {} · {places}", hall.name))
            })
            .collect();
        choices.sort_by(|a, b| a.label.cmp(&b.label));
        choices
    }

    /// Returns the state of a new form for this hall.
    pub(super) fn blank_form(&self) -> FormState {
        let mut fields = performance_input::blank_fields();
        fields.push("hall", self.hall.id.to_string());
        FormState::from_fields(fields)
    }

    /// Describes a new performance here. Until the form has a start, it shows the terms for the current time.
    pub(super) fn new_request(
        &self,
        organizer: &OrganizerContext,
        event: EventId,
    ) -> Result<TermsRequest, Problem> {
        let catalog = organizer.app.replica.catalog_cache().read();
        let request = TermsRequest::new(&catalog, event, self.hall.id, organizer.localizer.now_ms());
        request.map(TermsRequest::or_last_performance).ok_or_else(|| Problem::not_found("event"))
    }
}

fn may_schedule_in(organizer: &OrganizerContext, hall: HallId) -> bool {
    organizer.grant.may_schedule_in(&organizer.app.replica.catalog_cache().read(), hall)
}

/// Returns a new form's hall: the requested one, that of the event's last performance, or else the caller's first.
pub(super) fn initial_hall(
    organizer: &OrganizerContext,
    event: EventId,
    query: &HallQuery,
) -> Option<SelectedHall> {
    let catalog = organizer.app.replica.catalog_cache().read();
    let last = catalog.event_schedule(event, 0..u64::MAX).next_back().map(|last| last.hall);
    let preferred =
        query.hall.parse::<HallId>().ok().into_iter().chain(last).find(|id| may_schedule_in(organizer, *id));
    let id = preferred.or_else(|| SelectedHall::dropdown_options(organizer).first()?.value.parse().ok())?;
    SelectedHall::load(organizer, id, None)
}
