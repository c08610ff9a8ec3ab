//! Hall selection and initial values for the performance forms.

use std::sync::Arc;

use jiff::tz::TimeZone;
use marquee_http::{Problem, kinds};
use marquee_ledger::{EventId, HallId};
use marquee_state::catalog::command::PerformanceOffer;
use marquee_state::catalog::entity::{Hall, PriceCategory, Venue};
use marquee_state::catalog::rules::RuleChange;
use serde::Deserialize;

use super::access::OrganizerContext;
use super::form::{Field, FieldOption, FormValues};
use super::form_state::FormState;
use super::terms_form;

/// Query parameter that preselects a hall.
#[derive(Debug, Deserialize)]
pub(super) struct HallQuery {
    #[serde(default)]
    hall: String,
}

/// A hall with the venue data that the form needs.
#[derive(Clone)]
pub(super) struct SelectedHall {
    pub(super) hall: Arc<Hall>,
    pub(super) venue: Arc<Venue>,
    pub(super) zone: TimeZone,
    /// The seat map version.
    pub(super) version: u32,
}

impl SelectedHall {
    /// Loads a hall with the given seat map version, or with its latest.
    pub(super) fn load(organizer: &OrganizerContext, id: HallId, version: Option<u32>) -> Option<Self> {
        let catalog = organizer.page_context.app.replica.catalog_cache().read();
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
        let stage = Self::load(organizer, id, None).ok_or_else(|| Problem::new(kinds::UNKNOWN_HALL))?;
        if !may_schedule_in(organizer, id) {
            return Err(Problem::forbidden("the hall belongs to another organizer"));
        }
        Ok(stage)
    }

    /// Builds the hall drop-down.
    pub(super) fn dropdown_field(organizer: &OrganizerContext) -> Field {
        Field::select("hall", organizer.localizer.t("org-hall"), Self::dropdown_options(organizer))
            .with_hint(organizer.localizer.t("org-hall-hint"))
            .full_width()
            .required()
    }

    /// Returns the caller's halls as options.
    pub(super) fn dropdown_options(organizer: &OrganizerContext) -> Vec<FieldOption> {
        let catalog = organizer.page_context.app.replica.catalog_cache().read();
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

    pub(super) fn price_categories(&self) -> &[PriceCategory] {
        self.hall.map_summary(self.version).map_or(&[], |map| &map.categories)
    }
}

fn may_schedule_in(organizer: &OrganizerContext, hall: HallId) -> bool {
    organizer.grant.may_schedule_in(&organizer.page_context.app.replica.catalog_cache().read(), hall)
}

/// Returns a form's initial hall and terms: those of the event's last performance, or the defaults. The hall
/// is `None` if the organizer has none.
pub(super) fn initial_form_state(
    organizer: &OrganizerContext,
    event: EventId,
    wanted: &HallQuery,
) -> (Option<SelectedHall>, FormState) {
    match initial_hall_and_fields(organizer, event, wanted.hall.parse().ok()) {
        Some((stage, fields)) => (Some(stage), FormState::from_fields(fields)),
        None => (None, FormState::default()),
    }
}

/// Gives a new performance the sales rules of the performance that its form was filled in from. The form itself
/// sets only which ticket types need a code.
pub(super) fn copy_rules(
    organizer: &OrganizerContext,
    event: EventId,
    hall: HallId,
    offer: &mut PerformanceOffer,
) {
    let catalog = organizer.page_context.app.replica.catalog_cache().read();
    let last = catalog.event_schedule(event, 0..u64::MAX).next_back().filter(|last| last.hall == hall);
    let copied = last.map(|last| last.sale.rule_changes_in(offer.currency)).unwrap_or_default();
    offer.rules.extend(copied.into_iter().filter(|rule| !matches!(rule, RuleChange::Visibility { .. })));
}

fn initial_hall_and_fields(
    organizer: &OrganizerContext,
    event: EventId,
    wanted: Option<HallId>,
) -> Option<(SelectedHall, FormValues)> {
    let last = {
        let catalog = organizer.page_context.app.replica.catalog_cache().read();
        catalog.event_schedule(event, 0..u64::MAX).next_back().cloned()
    };
    let stage_of =
        |id: HallId| SelectedHall::load(organizer, id, None).filter(|_stage| may_schedule_in(organizer, id));
    let like = last.as_ref().filter(|last| wanted.is_none_or(|wanted| wanted == last.hall));
    let (stage, mut fields) = match like.and_then(|last| Some((last, stage_of(last.hall)?))) {
        Some((last, stage)) => {
            let as_sold = SelectedHall::load(organizer, last.hall, Some(last.seat_map_version))?;
            let mut fields = terms_form::terms_to_fields(last, &as_sold);
            // Accessibility features such as captions apply to one performance, so do not copy them.
            fields.remove_matching(|name| name == "accessibility");
            (stage, fields)
        }
        None => {
            let first = || {
                SelectedHall::dropdown_options(organizer).first().and_then(|choice| choice.value.parse().ok())
            };
            let stage = wanted.and_then(stage_of).or_else(|| stage_of(first()?))?;
            let usual =
                terms_form::default_fields(&organizer.page_context.app.settings().cluster.selling, &stage);
            (stage, usual)
        }
    };
    fields.push("hall", stage.hall.id.to_string());
    terms_form::reshape_price_grid(&mut fields, &stage);
    Some((stage, fields))
}
