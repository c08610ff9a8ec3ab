//! `/organizer/performances/{id}/comps`: issues complimentary tickets.

use askama::Template;
use axum::response::Response;
use marquee_formats::numbers::parse_integer;
use marquee_http::extract::Id;
use marquee_ledger::PerformanceId;
use marquee_services::catalog::hall::HallMap;
use marquee_services::holds::inventory;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_services::sales::input::{Contact, REASON_CHARS_MAX};
use marquee_views::exchanges::body;
use serde_json::{Value, json};

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

/// Maximum number of seat numbers that are read from the form.
const MAX_NAMED_SEATS: usize = 200;

#[derive(Template)]
#[template(path = "checkout/staff/comps.html")]
struct CompsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    guest_list_href: String,
    problem: Option<ProblemView>,
    form: FormView,
}

/// Shows the form for issuing complimentary tickets.
pub(crate) async fn show_comp_form(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let hall = organizer.app.selling.seat_map(&details.performance)?;
    let form_state = FormState::from_fields(FormValues::from_pairs([("quantity", "2")]));
    organizer.render(&build_page(&organizer, &details, &hall, &form_state))
}

/// Books the tickets and redirects to their order.
pub(crate) async fn submit_comps(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let hall = organizer.app.selling.seat_map(&details.performance)?;
    let mut form_state = FormState::from_submission(&posted);
    if let Some(body) = parse_selection(&organizer, &hall, &mut form_state) {
        let issued = async {
            let selection = body::parse_selection(&organizer.app, id, &body.to_string())?;
            let [email, name, reason] = ["email", "name", "reason"].map(|name| posted.form.get(name));
            let key = posted.idempotency_key();
            let secret = posted.derive_token();
            let recipient = Contact::new(Some(email), Some(name));
            inventory::issue_comps(&organizer.context(), key, secret, id, selection, recipient, &reason).await
        };
        let field_of = |pointer: &str| match first_pointer_segment(pointer).as_str() {
            "best_available" | "areas" => "quantity".to_owned(),
            other => other.to_owned(),
        };
        if let Some(order) = form_state.record_result(issued.await, field_of)? {
            return Ok(redirect_to(&organizer.order_path(order)));
        }
    }
    organizer.show_rejected_form(&form_state, &build_page(&organizer, &details, &hall, &form_state))
}

/// Returns the choice of a section or an area, or `None` if the hall is a single area.
pub(super) fn place_field(localizer: &Localizer, hall: &HallMap) -> Option<Field> {
    let has_seats = hall.seat(0).is_some();
    let mut places = Vec::new();
    if has_seats {
        places.push(FieldOption::new("", localizer.t("comps-any-section")));
        let sections = hall.map.sections.iter();
        places.extend(
            sections.map(|section| FieldOption::new(format!("section:{}", section.name), &section.name)),
        );
    }
    places.extend((0..).zip(&hall.map.areas).map(|(index, area)| {
        let label =
            if has_seats { localizer.with("comps-area", "name", &area.name) } else { area.name.clone() };
        FieldOption::new(format!("area:{}", hall.id_prefix().area_id(index)), label)
    }));
    let label = localizer.t(if has_seats { "comps-place" } else { "comps-only-area" });
    (places.len() > 1).then(|| Field::select("place", label, places))
}

/// Returns the chosen seats as the API's JSON, or `None` after recording an error.
fn parse_selection(
    organizer: &OrganizerContext,
    hall: &HallMap,
    form_state: &mut FormState,
) -> Option<Value> {
    let FormState { fields, errors, .. } = form_state;
    let place = fields.get("place");
    let row = fields.get("row");
    let numbers = fields.get_list("seats");
    let section = place.strip_prefix("section:");
    if row.is_empty() && numbers.is_empty() {
        let Some(quantity @ 1..) = parse_integer::<u16>(&fields.get("quantity"), "quantity") else {
            errors.add("quantity", "must be greater than zero");
            return None;
        };
        let only_area = hall.seat(0).is_none().then(|| hall.id_prefix().area_id(0).to_string());
        return Some(match place.strip_prefix("area:").or(only_area.as_deref()) {
            Some(area) => json!({"areas": [{"area": area, "quantity": quantity}]}),
            None => json!({"best_available": {"quantity": quantity, "section": section}}),
        });
    }
    if numbers.is_empty() {
        errors.add("seats", "must not be empty");
        return None;
    }
    let seats = (0..).map_while(|index| Some((index, hall.seat(index)?)));
    let in_row: Vec<_> = seats
        .filter(|(_index, seat)| {
            section.is_none_or(|section| section == seat.section)
                && seat.table.unwrap_or(seat.row).eq_ignore_ascii_case(&row)
        })
        .collect();
    let mut ids = Vec::new();
    for number in numbers.iter().take(MAX_NAMED_SEATS + 1) {
        let mut found = in_row.iter().filter(|(_index, seat)| seat.number.eq_ignore_ascii_case(number));
        let (Some((index, _seat)), None) = (found.next(), found.next()) else {
            errors.add(
                "seats",
                organizer.localizer.with("comps-unknown-seat", "seat", &format!("{row} {number}")),
            );
            return None;
        };
        ids.push(hall.id_prefix().seat_id(*index).to_string());
    }
    Some(json!({"seats": ids}))
}

fn build_page(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    hall: &HallMap,
    form_state: &FormState,
) -> CompsPage {
    let localizer = &organizer.localizer;
    let mut tickets = FieldGroup::new(localizer.t("org-tickets-word"), Vec::new());
    tickets.fields.extend(place_field(localizer, hall));
    tickets.fields.push(Field::number("quantity", localizer.t("comps-quantity")));
    if details.has_seats() {
        let seats = Field::text("seats", localizer.t("comps-seats")).repeated();
        tickets.fields.push(Field::text("row", localizer.t("comps-row")));
        tickets.fields.push(seats.with_hint(localizer.t("comps-seats-hint")));
        tickets.hint = localizer.t("comps-tickets-hint");
    } else {
        tickets.fields.iter_mut().for_each(|field| field.is_required = true);
    }
    let reason =
        Field::text("reason", localizer.t("org-reason")).with_max_chars(REASON_CHARS_MAX).full_width();
    let recipient = vec![
        Field::text("name", localizer.t("name")),
        Field::with_kind("email", "email", localizer.t("email")).required(),
        reason.with_hint(localizer.t("comps-reason-hint")).required(),
    ];
    let groups = vec![tickets, FieldGroup::new(localizer.t("comps-recipient"), recipient)];
    let form = FormView::new(
        localizer,
        format!("/organizer/performances/{}/comps", details.performance.id),
        groups,
        form_state,
    );
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    CompsPage {
        frame: organizer.layout(NavItem::Organize),
        trail: Breadcrumb::performance_trail(localizer, details, &when),
        heading: localizer.t("comps-title"),
        guest_list_href: format!("/organizer/performances/{}/guests", details.performance.id),
        problem: form_state.problem_view(),
        form: form.with_submit_label(localizer.t("comps-issue")),
    }
}
