//! `/organizer/performances/{id}/capacity`: the numbers of one performance.

use std::sync::Arc;

use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::PerformanceId;
use marquee_ledger::store::tables::AreaCount;
use marquee_services::catalog::capacity::{AreaEdit, change_capacity, read_areas};
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::seat_map::StandingArea;

use super::{CapacityPage, withheld_field};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::{PostedForm, redirect_to};

pub(crate) async fn show_form(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let areas = read_areas(&organizer.context(), &details.performance).await?;
    organizer.render(&build_page(&organizer, &details, &areas, &FormState::for_edit(stored_values(&areas))))
}

pub(crate) async fn submit_form(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let context = organizer.context();
    let areas = read_areas(&context, &details.performance).await?;
    let current = stored_values(&areas);
    let mut state = FormState::from_submission(&posted).merged_with(&current);
    let mut edits = Vec::new();
    for (nth, (area, _count)) in areas.iter().enumerate() {
        let [capacity, withheld] = ["capacity", "withheld"].map(|field| {
            let name = AreaEdit::field_name(field, nth);
            changed_number(&mut state, &name, &current.get(&name))
        });
        let is_released = state.fields.get(&AreaEdit::field_name("release", nth)) == "true";
        let withheld = withheld.or(is_released.then_some(0));
        edits.push(AreaEdit::new(Some(area.key.clone()), capacity, withheld));
    }
    if !state.has_conflict() && state.errors.is_empty() {
        let performances = [Arc::clone(&details.performance)];
        let result = change_capacity(&context, posted.idempotency_key(), &performances, edits).await;
        if state.record_result(result, first_pointer_segment)?.is_some() {
            return Ok(redirect_to(&format!("/organizer/performances/{id}?done=capacity")));
        }
    }
    organizer.show_rejected_form(&state, &build_page(&organizer, &details, &areas, &state))
}

fn stored_values(areas: &[(StandingArea, AreaCount)]) -> FormValues {
    let mut fields = FormValues::default();
    for (nth, (_area, count)) in areas.iter().enumerate() {
        fields.push(AreaEdit::field_name("capacity", nth), count.capacity.to_string());
        fields.push(AreaEdit::field_name("withheld", nth), count.withheld.to_string());
    }
    fields
}

/// Returns a field's number unless it is the `unchanged` one, and 0 if the user erased it. Sending an unchanged number
/// would undo the comps and changes since it was read.
pub(crate) fn changed_number(state: &mut FormState, name: &str, unchanged: &str) -> Option<u32> {
    let text = state.fields.get(name);
    if !state.fields.contains(name) || text == unchanged {
        return None;
    }
    if text.is_empty() { Some(0) } else { state.fields.parse_number(name, &mut state.errors) }
}

fn build_page(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    areas: &[(StandingArea, AreaCount)],
    state: &FormState,
) -> CapacityPage {
    let localizer = &organizer.localizer;
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let trail = Breadcrumb::performance_trail(localizer, details, &when);
    let page = CapacityPage::new(organizer, trail, format!("{}, {}", details.event.facts.title, when.text));
    if areas.is_empty() {
        return page.with_notice(localizer.t("capacity-no-areas"));
    }
    let number = |count: u32| localizer.format_number(count.into());
    let groups = areas.iter().enumerate().map(|(nth, (area, count))| {
        let capacity = Field::number(&AreaEdit::field_name("capacity", nth), localizer.t("org-capacity"))
            .with_hint(localizer.t("capacity-own-hint"))
            .required();
        let withheld = withheld_field(localizer, &AreaEdit::field_name("withheld", nth));
        let is_named = areas.len() > 1 || details.has_seats();
        let legend = if is_named { area.name.clone() } else { String::new() };
        let counts = [("sold", count.booked), ("held", count.held), ("free", count.free())];
        let hint =
            localizer.texts().with_all("capacity-counts", &counts.map(|(name, count)| (name, number(count))));
        let mut fields = vec![capacity, withheld];
        // The user cannot change the number to 0 if comps have already taken it there.
        if count.withheld == 0 && count.withheld_with_comps() > 0 {
            fields.push(Field::checkbox(
                &AreaEdit::field_name("release", nth),
                localizer.t("capacity-release"),
            ));
        }
        FieldGroup::new(legend, fields).with_hint(hint)
    });
    let action = format!("/organizer/performances/{}/capacity", details.performance.id);
    page.with_form(FormView::new(localizer, action, groups.collect(), state), state)
}
