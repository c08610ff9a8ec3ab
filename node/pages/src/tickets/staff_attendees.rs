//! `/organizer/orders/{id}/attendees`: corrects or removes the names on an order's tickets.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::{Order, OrderId};
use marquee_services::orders::access::ActingAs;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_services::sales::input::NAME_CHARS_MAX;
use marquee_services::tickets::attendee_use_cases;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageLayout, PostedForm, redirect_to};
use crate::tickets::attendees::{stored_names, ticket_label, ticket_names};

#[derive(Template)]
#[template(path = "tickets/staff/attendees.html")]
struct AttendeesPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    has_tickets: bool,
    form: FormView,
}

pub(crate) async fn show_names_form(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    let state = FormState::for_edit(stored_names(&organizer.page_context, &stored.order, true)?);
    organizer.render(&build_page(&organizer, &stored.order, &details, &state)?)
}

pub(crate) async fn submit_names(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    let current = stored_names(&organizer.page_context, &stored.order, true)?;
    let mut state = FormState::from_submission(&posted).merged_with(&current);
    if !state.has_conflict() {
        let names = ticket_names(state.fields.iter());
        let context = organizer.context();
        let result =
            attendee_use_cases::name_tickets(&context, posted.idempotency_key(), id, ActingAs::Seller, names)
                .await;
        if state.record_result(result, |pointer| pointer.trim_start_matches("names/").to_owned())?.is_some() {
            return Ok(redirect_to(&organizer.order_path(id)));
        }
    }
    organizer.show_rejected_form(&state, &build_page(&organizer, &stored.order, &details, &state)?)
}

fn build_page(
    organizer: &OrganizerContext,
    order: &Order,
    details: &PerformanceDetails,
    state: &FormState,
) -> Result<AttendeesPage, Problem> {
    let localizer = &organizer.localizer;
    let back = organizer.order_path(order.id);
    let start = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let mut trail = organizer.order_breadcrumbs(details, &start);
    trail.push(Breadcrumb::new(back.clone(), localizer.t("org-order")));
    let mut fields = Vec::new();
    for ticket in attendee_use_cases::nameable_tickets(&organizer.app, order, true)? {
        let index = usize::from(ticket.index);
        let label = ticket_label(&organizer.page_context, details, index, &order.tickets[index].place)?;
        let name = order.id.ticket(ticket.index).to_string();
        let field = Field::text(&name, label).with_max_chars(NAME_CHARS_MAX).full_width();
        fields.push(if ticket.is_locked {
            field.with_hint(localizer.t("attendees-staff-locked"))
        } else {
            field
        });
    }
    let has_tickets = !fields.is_empty();
    let mut group = FieldGroup::new(details.event.facts.title.clone(), fields);
    if order.is_package() {
        group = group.with_hint(localizer.t("attendees-package"));
    }
    Ok(AttendeesPage {
        frame: organizer.order_page_layout(),
        trail,
        heading: localizer.t("attendees-title"),
        problem: state.problem_view(),
        has_tickets,
        form: FormView::new(localizer, format!("{back}/attendees"), vec![group], state)
            .with_cancel_link(back),
    })
}
