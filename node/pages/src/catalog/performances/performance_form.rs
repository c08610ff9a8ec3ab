//! `/organizer/events/{id}/performances/new` and `/organizer/performances/{id}/edit`: the time, hall and
//! sales terms of a performance.

use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_formats::forms::TimesForm;
use marquee_formats::forms::recurrence::format_local_minute;
use marquee_http::extract::{Id, Query};
use marquee_ledger::{EventId, PerformanceId, RequestKey};
use marquee_services::catalog::capacity::{AreaEdit, CapacityPlan, change_capacity};
use marquee_services::catalog::standing::standing_capacity;
use marquee_services::catalog::strict_times;
use marquee_services::pricing::terms::move_first_terms_to_event;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::command::{Action, CreatedEntity, Outcome, PerformanceOffer};
use marquee_state::catalog::entity::{Event, Schedule};
use marquee_state::catalog::terms::{RecordSupplement, TermsRequest};
use marquee_state::catalog::validation::FieldFaults;

use super::hall_selection::{HallQuery, SelectedHall, initial_hall};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::catalog::capacity::performance::changed_number;
use crate::pricing::terms_editor::performance_input;
use crate::pricing::terms_editor::performance_input::{EnteredTerms, field_for_pointer};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

/// The hidden field that has the capacity with which the form was loaded. The version does not cover it.
const SHOWN_CAPACITY: &str = "shown-capacity";

#[derive(Template)]
#[template(path = "catalog/staff/offer.html")]
struct PerformanceFormPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    lead: String,
    problem: Option<ProblemView>,
    /// `None` if the organizer has no hall yet.
    form: Option<FormView>,
    /// Notes on how changes affect tickets already sold. Empty for a new performance.
    notes: Vec<String>,
    /// Link to the rescheduling page, once there are orders.
    reschedule: Option<String>,
    /// Link to the page for prices and sales rules. `None` for a new performance.
    rules_href: Option<String>,
    /// Action URL of the delete form. `None` if the performance is new or has orders.
    deletion: Option<String>,
}

/// Shows the form for a new performance.
pub(crate) async fn show_new_performance(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    Query(query): Query<HallQuery>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    let Some(hall) = initial_hall(&organizer, id, &query) else {
        return organizer.render(&build_new_page(&organizer, &event, None, &FormState::default()));
    };
    let mut state = hall.blank_form();
    let terms = read_form(&organizer, &hall, hall.new_request(&organizer, id)?, None, &mut state);
    organizer.render(&build_new_page(&organizer, &event, Some(&*terms), &state.without_errors()))
}

/// Creates a performance and puts it on sale.
pub(crate) async fn create_performance(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    let hall = SelectedHall::from_form(&organizer, &posted.form)?;
    let mut state = FormState::from_submission(&posted);
    let terms = read_form(&organizer, &hall, hall.new_request(&organizer, id)?, None, &mut state);
    if performance_input::is_refresh(&state.fields) {
        return organizer.render(&build_new_page(&organizer, &event, Some(&*terms), &state.without_errors()));
    }
    if let Some(offer) = terms.confirmed_new_offer(&organizer, &mut state) {
        let key = state.fields.get_non_empty("key");
        let action =
            Action::CreatePerformance { key, event: id, event_owner: None, hall: hall.hall.id, offer };
        let result = organizer
            .writer
            .write_with_terms(posted.idempotency_key(), action, terms.editor.resolved.supplement())
            .await;
        if let Some(outcome) = state.record_result(result, field_for_pointer)? {
            move_first_terms_to_event(&organizer.context(), id, Some(hall.hall.id)).await;
            if let Outcome::Created(created) = &outcome
                && let [CreatedEntity::Performance(id)] = created.as_slice()
            {
                return Ok(redirect_to(&format!("/organizer/performances/{id}")));
            }
            return Err(Problem::unexpected(&outcome));
        }
    }
    organizer.show_rejected_form(&state, &build_new_page(&organizer, &event, Some(&*terms), &state))
}

/// Shows the form for editing a performance's times and terms.
pub(crate) async fn show_edit_performance(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let (terms, state) = stored_form(&organizer, &details)?;
    organizer.render(&build_edit_page(&organizer, &details, &terms, &state)?)
}

/// Updates a performance's times, terms and standing capacity.
pub(crate) async fn update_performance(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let performance = &details.performance;
    let mut state = FormState::from_submission(&posted);
    let stored = stored_form(&organizer, &details)?.1.fields;
    if has_orders(&organizer, id)? {
        for name in ["starts_at", "doors_at"] {
            state.fields.remove_matching(|known| known == name);
            state.fields.push(name, stored.get(name));
        }
    }
    let map_version = state.fields.parse_number("seat_map_version", &mut state.errors);
    let shown_capacity = state.fields.get(SHOWN_CAPACITY);
    let capacity = changed_number(&mut state, "capacity", &shown_capacity);
    let (hall, request) = existing_request(&organizer, &details, map_version)?;
    let terms = read_form(&organizer, &hall, request, Some(performance.schedule), &mut state);
    if performance_input::is_refresh(&state.fields) {
        return organizer.render(&build_edit_page(&organizer, &details, &terms, &state.without_errors())?);
    }
    let current = organizer.app.replica.catalog_cache().read().current_terms(performance);
    if let Some(offer) = terms.confirmed_offer(&organizer.localizer, &current, &mut state) {
        let here = format!("/organizer/performances/{id}");
        let action = Action::UpdatePerformance { performance: id, version: None, offer: offer.clone() };
        if let Some(page) = organizer.confirm_package_impact(&posted.form, vec![action], &here).await? {
            return Ok(page);
        }
        let supplement = terms.editor.resolved.supplement();
        let update = Update { version: state.version(), offer, supplement, capacity };
        let result = update.save(&organizer, &details, posted.idempotency_key()).await;
        if state.record_result(result, field_for_pointer)?.is_some() {
            return Ok(redirect_to(&here));
        }
    }
    state.refresh_after_conflict(stored);
    organizer.show_rejected_form(&state, &build_edit_page(&organizer, &details, &terms, &state)?)
}

/// The valid input of the edit form.
struct Update {
    version: Option<u64>,
    offer: PerformanceOffer,
    supplement: RecordSupplement,
    /// Set if the user changed the capacity of a standing hall.
    capacity: Option<u32>,
}

impl Update {
    /// Checks the capacity before the first write, and sets it last, because a new seat map version can reset it.
    async fn save(
        self,
        organizer: &OrganizerContext,
        details: &PerformanceDetails,
        key: Option<RequestKey>,
    ) -> Result<(), Problem> {
        let Self { version, offer, supplement, capacity } = self;
        let context = organizer.context();
        let performance = &details.performance;
        let edits = Vec::from_iter(capacity.map(|capacity| AreaEdit::new(None, Some(capacity), None)));
        if !edits.is_empty() {
            CapacityPlan::check(&context, &[Arc::clone(performance)], edits.clone()).await?;
        }
        let action = Action::UpdatePerformance { performance: performance.id, version, offer };
        organizer.writer.write_with_terms(key, action, supplement).await?;
        if !edits.is_empty() {
            let updated = organizer.load_performance(performance.id)?.performance;
            change_capacity(&context, key, &[updated], edits).await?;
        }
        Ok(())
    }
}

/// Deletes a performance that never had an order.
pub(crate) async fn delete_performance(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let action = Action::DeletePerformance { performance: id, version: None };
    let back = format!("/organizer/performances/{id}");
    // A deletion that would be rejected needs no confirmation.
    if organizer.app.selling.is_performance_deletable(id)?
        && let Some(page) =
            organizer.confirm_package_impact(&posted.form, vec![action.clone()], &back).await?
    {
        return Ok(page);
    }
    organizer.writer.write(posted.idempotency_key(), action).await?;
    Ok(redirect_to(&format!("/organizer/events/{}", details.event.id)))
}

/// Parses the times, and records their errors. `current` is the schedule of an existing performance.
pub(crate) fn parse_schedule(
    organizer: &OrganizerContext,
    zone: &TimeZone,
    current: Option<Schedule>,
    state: &mut FormState,
) -> Option<Schedule> {
    let fields = &state.fields;
    let now_ms = organizer.localizer.now_ms();
    let mut faults = FieldFaults::default();
    let times = TimesForm {
        starts_at: fields.get("starts_at"),
        doors_at: fields.get_non_empty("doors_at"),
        on_sale_from: fields.get_non_empty("on_sale_from"),
        on_sale_until: fields.get_non_empty("on_sale_until"),
    };
    let from_ms = current.map_or(now_ms, |current| current.default_sale_start_ms());
    let ends_before = organizer.app.settings().cluster.selling.sale_ends_before;
    let schedule = times.to_schedule(zone, from_ms, ends_before, &mut faults);
    if let Some(schedule) = &schedule {
        strict_times::check(schedule, current.map(|current| current.starts_at_ms), now_ms, &mut faults);
    }
    state.errors.add_faults(faults, first_pointer_segment);
    schedule
}

pub(crate) fn time_field(name: &str, label: String) -> Field {
    Field::with_kind("datetime-local", name, label).with_max_chars(40)
}

pub(crate) fn time_zone_hint(localizer: &Localizer, zone: &TimeZone) -> String {
    localizer.with("org-when-hint", "zone", zone.iana_name().unwrap_or("UTC"))
}

/// Builds the collapsed group with the door time and the sales period.
pub(crate) fn sale_group(localizer: &Localizer) -> FieldGroup {
    let fields = vec![
        time_field("on_sale_from", localizer.t("org-on-sale-from"))
            .with_hint(localizer.t("org-on-sale-from-hint")),
        time_field("on_sale_until", localizer.t("org-on-sale-until"))
            .with_hint(localizer.t("org-on-sale-until-hint")),
        time_field("doors_at", localizer.t("org-doors-at")),
    ];
    FieldGroup::new(localizer.t("form-sale-and-doors"), fields).collapsed()
}

fn read_form(
    organizer: &OrganizerContext,
    hall: &SelectedHall,
    request: TermsRequest,
    current: Option<Schedule>,
    state: &mut FormState,
) -> Box<EnteredTerms> {
    let country = &hall.venue.facts.country;
    organizer.localizer.normalize_time_fields(country, &mut state.fields);
    let schedule = parse_schedule(organizer, &hall.zone, current, state);
    EnteredTerms::read(organizer, request, schedule, country, state)
}

fn build_new_page(
    organizer: &OrganizerContext,
    event: &Event,
    terms: Option<&EnteredTerms>,
    state: &FormState,
) -> PerformanceFormPage {
    let localizer = &organizer.localizer;
    let here = format!("/organizer/events/{}", event.id);
    let form = terms.map(|terms| {
        let hall = Field { is_wide: false, ..SelectedHall::dropdown_field(organizer) };
        let mut fields = vec![hall, time_field("starts_at", localizer.t("org-starts-at")).required()];
        fields.extend(terms.formats_field(localizer, event.facts.kind));
        let mut groups = vec![
            FieldGroup::new(localizer.t("form-where-and-when"), fields)
                .with_hint(time_zone_hint(localizer, &terms.request.zone)),
            terms.price_group(organizer, &state.fields, false),
            sale_group(localizer),
        ];
        groups.extend(terms.collapsed_groups(localizer));
        let form = terms.form_view(localizer, format!("{here}/performances/new"), groups, state);
        form.with_submit_label(localizer.t("org-performance-make")).with_cancel_link(here.clone())
    });
    PerformanceFormPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer), Breadcrumb::new(here, event.facts.title.clone())],
        heading: localizer.t("org-performance-new"),
        lead: event.facts.title.clone(),
        problem: state.problem_view(),
        form,
        notes: Vec::new(),
        reschedule: None,
        rules_href: None,
        deletion: None,
    }
}

/// Describes a performance with its own or another seat map version.
fn existing_request(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    version: Option<u32>,
) -> Result<(SelectedHall, TermsRequest), Problem> {
    let performance = &details.performance;
    let catalog = organizer.app.replica.catalog_cache().read();
    let hall =
        SelectedHall::load(organizer, performance.hall, version.or(Some(performance.seat_map_version)));
    let (hall, request) = hall
        .zip(TermsRequest::for_performance(&catalog, performance))
        .ok_or_else(|| Problem::new(kinds::UNKNOWN_HALL))?;
    let request = request.in_hall(&catalog, &hall.hall, Some(hall.version));
    Ok((hall, request))
}

fn stored_form(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
) -> Result<(Box<EnteredTerms>, FormState), Problem> {
    let performance = &details.performance;
    let schedule = details.performance.schedule;
    let (hall, request) = existing_request(organizer, details, None)?;
    let mut fields = performance_input::stored_fields(organizer, &request);
    let times = [
        ("starts_at", Some(schedule.starts_at_ms)),
        ("doors_at", schedule.doors_at_ms),
        ("on_sale_from", (!schedule.is_planned()).then_some(schedule.on_sale_from_ms)),
        ("on_sale_until", Some(schedule.on_sale_until_ms)),
    ];
    for (name, at_ms) in times {
        fields.push(name, at_ms.map(|at_ms| format_local_minute(at_ms, &details.zone)).unwrap_or_default());
    }
    // The default end stays empty, so that it follows a changed start.
    let ends_before = organizer.app.settings().cluster.selling.sale_ends_before;
    if schedule.starts_at_ms.checked_sub(schedule.on_sale_until_ms).map(u128::from)
        == Some(ends_before.as_millis())
    {
        fields.remove_matching(|name| name == "on_sale_until");
    }
    if schedule.shares_hall() {
        fields.push("shares_hall", "yes");
    }
    if !is_standalone(organizer, performance.id) {
        fields.push("price_list", request.inheritance.price_list.to_string());
    }
    if standing_capacity(organizer.writer.replica(), &hall.hall, hall.version).is_some()
        && let Some(area) = organizer.app.selling.area_counts(performance.id)?.first()
    {
        fields.push("capacity", area.capacity.to_string());
        fields.push(SHOWN_CAPACITY, area.capacity.to_string());
    }
    fields.push("version", performance.stamp.version.to_string());
    fields.push("seat_map_version", performance.seat_map_version.to_string());
    let mut state = FormState::from_fields(fields);
    let terms = EnteredTerms::read(organizer, request, Some(schedule), &hall.venue.facts.country, &mut state);
    Ok((terms, state.without_errors()))
}

fn is_standalone(organizer: &OrganizerContext, id: PerformanceId) -> bool {
    organizer.app.replica.catalog_cache().read().performance_supplement(id).inheritance.is_none()
}

fn has_orders(organizer: &OrganizerContext, id: PerformanceId) -> Result<bool, Problem> {
    Ok(organizer.app.selling.ledger_performance(id)?.is_some_and(|sold| sold.has_orders))
}

fn build_edit_page(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    terms: &EnteredTerms,
    state: &FormState,
) -> Result<PerformanceFormPage, Problem> {
    let localizer = &organizer.localizer;
    let performance = &details.performance;
    let here = format!("/organizer/performances/{}", performance.id);
    let is_ordered = has_orders(organizer, performance.id)?;
    let zone_hint = time_zone_hint(localizer, &details.zone);
    let mut fields = Vec::new();
    let mut sale = sale_group(localizer).with_hint(zone_hint.clone());
    // With orders, the start and doors change only by rescheduling, which shows the effect on ticket holders.
    if is_ordered {
        sale.fields.retain(|field| field.name != "doors_at");
        sale.legend = localizer.t("org-sale");
    } else {
        fields.push(time_field("starts_at", localizer.t("org-starts-at")).required().with_hint(zone_hint));
    }
    if state.fields.contains("capacity") {
        fields.push(Field::number("capacity", localizer.t("org-capacity")).required());
    }
    fields.extend(terms.formats_field(localizer, details.event.facts.kind));
    let current = performance.seat_map_version;
    let latest = details.hall.latest_map_version();
    if latest > current {
        let option = |version: u32, key: &str| {
            FieldOption::new(version.to_string(), localizer.with(key, "version", &version.to_string()))
        };
        let options = vec![option(current, "org-seat-map-current"), option(latest, "org-seat-map-latest")];
        let field = Field::select("seat_map_version", localizer.t("org-seat-map"), options);
        fields.push(field.with_hint(localizer.t("org-seat-map-hint")).required());
    }
    let prices = terms.price_group(organizer, &state.fields, is_standalone(organizer, performance.id));
    let mut groups = vec![FieldGroup::new(localizer.t("form-where-and-when"), fields), prices, sale];
    groups.retain(|group| !group.fields.is_empty());
    groups.extend(terms.collapsed_groups(localizer));
    let mut form = terms
        .form_view(localizer, format!("{here}/edit"), groups, state)
        .with_hidden_field("version", state.fields.get("version"));
    if let Some(capacity) = state.fields.get_non_empty(SHOWN_CAPACITY) {
        form = form.with_hidden_field(SHOWN_CAPACITY, capacity);
    }
    if latest <= current {
        form = form.with_hidden_field("seat_map_version", current.to_string());
    }
    let when = localizer.format_time(performance.schedule.starts_at_ms, &details.zone);
    let is_removable = organizer.app.selling.is_performance_deletable(performance.id)?;
    Ok(PerformanceFormPage {
        frame: organizer.layout(NavItem::Organize),
        trail: Breadcrumb::performance_trail(localizer, details, &when),
        heading: localizer.t("org-performance-edit"),
        lead: format!("{}, {}", details.event.facts.title, when.text),
        problem: state.problem_view(),
        form: Some(form.with_cancel_link(here.clone())),
        notes: vec![localizer.t("org-note-prices"), localizer.t("org-note-refunds")],
        reschedule: is_ordered.then(|| format!("{here}/reschedule")),
        rules_href: Some(format!("{here}/rules")),
        deletion: is_removable.then(|| format!("{here}/deletion")),
    })
}
