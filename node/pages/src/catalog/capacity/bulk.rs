//! The bulk edit of an event that changes capacities. Its form carries the selection "all upcoming" instead of their
//! ids, so it is not limited to the 200 performances of the other bulk edits.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::Response;
use marquee_ledger::{HallId, PerformanceId};
use marquee_services::catalog::capacity::{AreaEdit, change_capacity, editable_performances};
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::{Event, Performance};
use marquee_views::catalog::display_text::format_venue_and_hall;

use super::{CapacityPage, withheld_field};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::catalog::events::performance_table::parse_day_start;
use crate::site::page_context::PostedForm;

/// The fields that select the performances and the kind of change.
const SELECTION_FIELDS: [&str; 4] = ["change", "p", "upcoming", "from"];

/// The selected performances that have a general admission area.
struct Selection {
    performances: Vec<Arc<Performance>>,
    /// The labels of their areas, by hall and key.
    areas: BTreeMap<(HallId, String), String>,
}

/// Returns whether a request to the bulk edit is for this form.
pub(crate) fn is_requested(fields: &FormValues) -> bool {
    fields.get("change") == "capacity"
}

pub(crate) fn show_form(
    organizer: &OrganizerContext,
    event: &Event,
    fields: FormValues,
) -> Result<Response, Problem> {
    let selection = Selection::load(organizer, event, &fields)?;
    let page = selection.page(organizer, event);
    if selection.performances.is_empty() {
        let page = page.with_notice(organizer.localizer.t("capacity-select-some"));
        return organizer.render_with_status(StatusCode::UNPROCESSABLE_ENTITY, &page);
    }
    let state = FormState::from_fields(fields);
    organizer.render(&page.with_form(selection.form(organizer, event, &state), &state))
}

pub(crate) async fn submit_form(
    organizer: &OrganizerContext,
    event: &Event,
    posted: &PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let selection = Selection::load(organizer, event, &posted.form)?;
    if selection.performances.is_empty() {
        return show_form(organizer, event, posted.form.clone());
    }
    let mut state = FormState::from_submission(posted);
    let capacity = state.fields.parse_number("capacity", &mut state.errors);
    let withheld = state.fields.parse_number("withheld", &mut state.errors);
    if state.errors.is_empty() && capacity.is_none() && withheld.is_none() {
        state.errors.add("capacity", organizer.localizer.t("bulk-fault-blank"));
    }
    let chosen = state.fields.get("area");
    let area = selection.areas.keys().find(|area| selection.areas.len() == 1 || option_value(area) == chosen);
    if area.is_none() {
        state.errors.add("area", "must be one of the listed values");
    }
    if let Some((hall, key)) = area
        && state.errors.is_empty()
    {
        let in_hall: Vec<_> =
            selection.performances.iter().filter(|known| known.hall == *hall).cloned().collect();
        let edits = vec![AreaEdit::new(Some(key.clone()), capacity, withheld)];
        let result = change_capacity(&organizer.context(), posted.idempotency_key(), &in_hall, edits).await;
        if let Some(count) = state.record_result(result, first_pointer_segment)? {
            let notice = organizer.localizer.count("bulk-changed", count as u64);
            return organizer.render(&selection.page(organizer, event).with_notice(notice));
        }
    }
    let page = selection.page(organizer, event).with_form(selection.form(organizer, event, &state), &state);
    organizer.show_rejected_form(&state, &page)
}

fn option_value((hall, key): &(HallId, String)) -> String {
    format!("{hall}/{key}")
}

impl Selection {
    fn load(organizer: &OrganizerContext, event: &Event, fields: &FormValues) -> Result<Self, Problem> {
        let selling = &organizer.app.selling;
        let selected = if fields.contains("upcoming") {
            let catalog = organizer.app.replica.catalog_cache().read();
            let day_ms = parse_day_start(&catalog, event.id, &fields.get("from")).ok().flatten().unwrap_or(0);
            catalog.upcoming_for_event(event.id, day_ms.max(organizer.localizer.now_ms())).cloned().collect()
        } else {
            let ids: BTreeSet<PerformanceId> =
                fields.get_all("p").iter().filter_map(|id| id.parse().ok()).collect();
            let known = ids.into_iter().filter_map(|id| selling.performance_or_draft(id));
            known.filter(|performance| performance.event == event.id).collect()
        };
        let mut selection = Self { performances: Vec::new(), areas: BTreeMap::new() };
        for performance in editable_performances(&organizer.context(), selected) {
            let map = selling.seat_map(&performance)?;
            for area in &map.map.areas {
                selection.areas.entry((performance.hall, area.key.clone())).or_insert_with(|| {
                    let details = selling.performance_details_or_draft(performance.id);
                    let place = details
                        .map(|details| format_venue_and_hall(&details.venue.facts.name, &details.hall.name));
                    format!("{}: {}", place.unwrap_or_default(), area.name)
                });
            }
            if !map.map.areas.is_empty() {
                selection.performances.push(performance);
            }
        }
        Ok(selection)
    }

    fn page(&self, organizer: &OrganizerContext, event: &Event) -> CapacityPage {
        let localizer = &organizer.localizer;
        let here = Breadcrumb::new(format!("/organizer/events/{}", event.id), event.facts.title.clone());
        let lead = localizer.count("bulk-selected", self.performances.len() as u64);
        CapacityPage::new(organizer, vec![Breadcrumb::dashboard(localizer), here], lead)
    }

    fn form(&self, organizer: &OrganizerContext, event: &Event, state: &FormState) -> FormView {
        let localizer = &organizer.localizer;
        let mut fields = Vec::new();
        if self.areas.len() > 1 {
            let options = self.areas.iter().map(|(area, label)| FieldOption::new(option_value(area), label));
            fields.push(
                Field::select("area", localizer.t("capacity-area"), options.collect())
                    .full_width()
                    .required(),
            );
        }
        fields.push(Field::number("capacity", localizer.t("org-capacity")));
        fields.push(withheld_field(localizer, "withheld"));
        let group = FieldGroup::new(String::new(), fields).with_hint(localizer.t("bulk-blank-hint"));
        let mut form =
            FormView::new(localizer, format!("/organizer/events/{}/bulk-edit", event.id), vec![group], state);
        for (name, value) in state.fields.iter().filter(|(name, _value)| SELECTION_FIELDS.contains(name)) {
            form = form.with_hidden_field(name, value);
        }
        form.with_submit_label(localizer.t("capacity-bulk"))
    }
}
