//! `/organizer/halls/{id}/capacity`: a hall's default capacity, and its upcoming performances, which keep theirs unless
//! the user applies it. A hall with seats or several areas gets its defaults from the seat map editor.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::{EventId, HallId, RequestKey};
use marquee_services::catalog::capacity::{AreaEdit, CapacityPlan, editable_performances};
use marquee_services::catalog::standing::{check_capacity, set_default_capacity, standing_capacity};
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::{Hall, Performance, Venue};
use marquee_state::catalog::seat_map::StandingArea;

use super::CapacityPage;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::PostedForm;

struct HallForm {
    hall: Arc<Hall>,
    venue: Arc<Venue>,
    /// The areas of the latest seat map version.
    areas: Vec<StandingArea>,
    /// `None` unless the hall is a single area.
    capacity: Option<u32>,
    upcoming: Vec<Arc<Performance>>,
}

pub(crate) async fn show_form(organizer: OrganizerContext, Id(id): Id<HallId>) -> Result<Response, Problem> {
    let form = HallForm::load(&organizer, id)?;
    organizer.render(&form.page_with_form(&organizer, &FormState::for_edit(form.stored_values())))
}

pub(crate) async fn submit_form(
    organizer: OrganizerContext,
    Id(id): Id<HallId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let form = HallForm::load(&organizer, id)?;
    let mut state = FormState::from_submission(&posted).merged_with(&form.stored_values());
    let capacity =
        form.capacity.map(|_old| state.fields.parse_number("capacity", &mut state.errors).unwrap_or(0));
    if state.errors.is_empty()
        && let Some(Err(detail)) = capacity.map(check_capacity)
    {
        state.errors.add("capacity", detail);
    }
    if !state.has_conflict() && state.errors.is_empty() {
        let applies = state.fields.contains("apply");
        let result = form.save(&organizer, posted.idempotency_key(), capacity, applies).await;
        let field = if capacity.is_some() { "capacity" } else { "apply" };
        if let Some(notice) = state.record_result(result, |_pointer| field.to_owned())? {
            return organizer.render(&form.page(&organizer).with_notice(notice));
        }
    }
    organizer.show_rejected_form(&state, &form.page_with_form(&organizer, &state))
}

impl HallForm {
    fn load(organizer: &OrganizerContext, id: HallId) -> Result<Self, Problem> {
        let replica = &organizer.app.replica;
        let hall =
            replica.catalog_cache().read().hall(id).cloned().ok_or_else(|| Problem::not_found("hall"))?;
        let venue = organizer.load_venue(hall.venue)?;
        let map = replica.seat_map(id, hall.latest_map_version())?;
        let upcoming = {
            let catalog = replica.catalog_cache().read();
            let at_venue = catalog.venue_schedule(hall.venue, organizer.localizer.now_ms()..u64::MAX);
            at_venue.filter(|performance| performance.hall == id).cloned().collect()
        };
        Ok(Self {
            areas: map.map(|map| map.areas).unwrap_or_default(),
            capacity: standing_capacity(replica, &hall, hall.latest_map_version()),
            upcoming: editable_performances(&organizer.context(), upcoming),
            hall,
            venue,
        })
    }

    fn stored_values(&self) -> FormValues {
        FormValues::from_pairs(self.capacity.map(|capacity| ("capacity", capacity.to_string())))
    }

    /// Returns the translated result.
    async fn save(
        &self,
        organizer: &OrganizerContext,
        key: Option<RequestKey>,
        capacity: Option<u32>,
        applies: bool,
    ) -> Result<String, Problem> {
        let context = organizer.context();
        let localizer = &organizer.localizer;
        let edit = |area: &StandingArea| {
            AreaEdit::new(Some(area.key.clone()), capacity.or(Some(area.capacity)), None)
        };
        let edits: Vec<AreaEdit> = self.areas.iter().map(edit).collect();
        let plan =
            if applies { Some(CapacityPlan::check(&context, &self.upcoming, edits).await?) } else { None };
        if let Some(capacity) = capacity {
            set_default_capacity(&organizer.writer, &self.hall, capacity).await?;
        }
        Ok(match plan {
            Some(plan) => localizer.count("bulk-changed", plan.apply(&context, key).await? as u64),
            None => localizer.t("capacity-hall-saved"),
        })
    }

    /// Lists the events of the upcoming performances, each with its number of performances.
    fn list_events(&self, organizer: &OrganizerContext) -> String {
        let mut counts = BTreeMap::<EventId, u64>::new();
        for performance in &self.upcoming {
            *counts.entry(performance.event).or_default() += 1;
        }
        let catalog = organizer.app.replica.catalog_cache().read();
        let events = counts.into_iter().filter_map(|(id, count)| {
            let event = catalog.event_or_draft(id)?;
            Some(format!("{} ({})", event.facts.title, organizer.localizer.format_number(count)))
        });
        events.collect::<Vec<_>>().join(" · ")
    }

    fn page(&self, organizer: &OrganizerContext) -> CapacityPage {
        let name = &self.venue.facts.name;
        let venue = Breadcrumb::new(format!("/organizer/venues/{}", self.venue.id), name.clone());
        let trail = vec![Breadcrumb::dashboard(&organizer.localizer), venue];
        CapacityPage::new(organizer, trail, format!("{name}, {}", self.hall.name))
    }

    fn page_with_form(&self, organizer: &OrganizerContext, state: &FormState) -> CapacityPage {
        let localizer = &organizer.localizer;
        if self.areas.is_empty() {
            return self.page(organizer).with_notice(localizer.t("capacity-no-areas"));
        }
        let mut group = FieldGroup::new(String::new(), Vec::new());
        if self.capacity.is_some() {
            let field = Field::number("capacity", localizer.t("org-capacity"));
            group.fields.push(field.with_hint(localizer.t("capacity-hall-hint")).required());
        } else {
            let describe = |area: &StandingArea| {
                format!("{}: {}", area.name, localizer.format_number(area.capacity.into()))
            };
            let areas: Vec<String> = self.areas.iter().map(describe).collect();
            group.hint = localizer.with("capacity-hall-areas", "areas", &areas.join(" · "));
        }
        if !self.upcoming.is_empty() {
            let label = localizer.count("capacity-hall-apply", self.upcoming.len() as u64);
            let events = localizer.with("capacity-hall-apply-events", "events", &self.list_events(organizer));
            let hint = format!("{} {events}", localizer.t("capacity-hall-apply-hint"));
            group.fields.push(Field::checkbox("apply", label).with_hint(hint));
        }
        if group.fields.is_empty() {
            return self.page(organizer).with_notice(group.hint);
        }
        let action = format!("/organizer/halls/{}/capacity", self.hall.id);
        self.page(organizer).with_form(FormView::new(localizer, action, vec![group], state), state)
    }
}
