//! `/bookings/{order}/attendees`: the buyer changes the names on the tickets.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::command::PricedSeat;
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::orders::access;
use marquee_services::orders::access::ActingAs;
use marquee_services::problem::Problem;
use marquee_services::sales::input::NAME_CHARS_MAX;
use marquee_services::sales::{PerformanceDetails, input};
use marquee_services::tickets::attendee_use_cases;
use marquee_texts::Texts;
use marquee_views::catalog::display_text::format_line_item;
use marquee_views::orders::purchase_details::PurchaseDetails;

use crate::back_office::forms::form::{Field, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageContext, PageLayout, PostedForm, random_token, redirect_to};

/// The field error for an empty name. Only pages require names.
const MISSING_NAME: &str = "enter the name of each attendee";

/// The name fields of one performance or package, for `attendee_fields.html`.
pub(crate) struct NameGroup {
    pub(crate) legend: String,
    pub(crate) hint: String,
    pub(crate) fields: Vec<NameField>,
}

pub(crate) struct NameField {
    /// The field's name and element id.
    pub(crate) name: String,
    pub(crate) label: String,
    pub(crate) value: String,
    pub(crate) fault: String,
    pub(crate) is_required: bool,
}

#[derive(Template)]
#[template(path = "tickets/attendees.html")]
struct AttendeesPage {
    frame: PageLayout,
    back: String,
    /// Empty if no name can be changed.
    attendees: Vec<NameGroup>,
    problem: Option<ProblemView>,
    request: String,
    original: String,
}

/// Shows the names that the buyer can still change.
pub(crate) async fn show_names_form(
    page_context: PageContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let (order, _role) = access::authorize_order(&page_context.context(), id, ActingAs::Buyer, &[])?;
    page_context.render(&build_page(&page_context, &order, &FormValues::default(), None)?)
}

/// Saves the names, and redirects to the booking.
pub(crate) async fn submit_names(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = page_context.context();
    let (order, _role) = access::authorize_order(&context, id, ActingAs::Buyer, &[])?;
    let form = FormState::from_submission(&posted).merged_with(&stored_names(&page_context, &order, false)?);
    let names = ticket_names(form.fields.iter());
    let checked = form.check_conflicts(&Localizer::new(&page_context), || {
        let fields = (0..=u8::MAX).take(order.tickets.len()).map(|index| {
            let label = page_context.texts().with("attendees-ticket", "number", usize::from(index) + 1);
            Field::text(&order.id.ticket(index).to_string(), label)
        });
        fields.collect()
    });
    let result = match checked.and_then(|()| check_none_removed(&page_context, &order, &names)) {
        Ok(()) => {
            attendee_use_cases::name_tickets(&context, posted.idempotency_key(), id, ActingAs::Buyer, names)
                .await
        }
        Err(problem) => Err(problem),
    };
    match result {
        Ok(()) => Ok(redirect_to(&format!("/bookings/{id}#{id}"))),
        Err(problem) => page_context
            .reject(problem, |problem| build_page(&page_context, &order, &form.fields, Some(&problem))),
    }
}

/// Returns the names that the buyer, or else staff, can change. Each field is named after its ticket.
pub(crate) fn stored_names(
    page_context: &PageContext,
    order: &Order,
    is_staff: bool,
) -> Result<FormValues, Problem> {
    let tickets = attendee_use_cases::nameable_tickets(&page_context.app, order, is_staff)?;
    let names = tickets.into_iter().map(|ticket| (order.id.ticket(ticket.index).to_string(), ticket.name));
    Ok(FormValues::from_pairs(names))
}

/// Returns the values of the form fields that are named after a ticket.
pub(crate) fn ticket_names<'f>(fields: impl Iterator<Item = (&'f str, &'f str)>) -> Vec<(TicketId, String)> {
    fields.filter_map(|(field, name)| Some((field.parse().ok()?, name.to_owned()))).collect()
}

/// Tells a ticket from the others of its order by its number, its seat or area, and its type.
pub(crate) fn ticket_label(
    page_context: &PageContext,
    details: &PerformanceDetails,
    index: usize,
    seat: &PricedSeat,
) -> Result<String, Problem> {
    let texts = page_context.texts();
    let hall = page_context.app.selling.seat_map(&details.performance)?;
    let line = format_line_item(texts, &hall, &details.performance.sale, seat);
    let mut parts = vec![texts.with("attendees-ticket", "number", index + 1), line.place, line.kind];
    parts.retain(|part| !part.is_empty());
    parts.dedup();
    Ok(parts.join(" · "))
}

/// States until when the buyer can change names, and that one name covers a package.
pub(crate) fn describe_name_rules(texts: Texts, until: Option<&str>, is_package: bool) -> String {
    let deadline = match until {
        Some(until) => texts.with("attendees-until", "until", until),
        None => texts.t("attendees-final").into_owned(),
    };
    if is_package { format!("{} {deadline}", texts.t("attendees-package")) } else { deadline }
}

/// Returns the error for an empty name field.
pub(crate) fn missing_name(field: &str) -> Problem {
    Problem::invalid(&format!("/{field}"), MISSING_NAME)
}

/// A ticket that was sold without a name, for example at a till, may stay without one.
fn check_none_removed(
    page_context: &PageContext,
    order: &Order,
    names: &[(TicketId, String)],
) -> Result<(), Problem> {
    for ticket in attendee_use_cases::nameable_tickets(&page_context.app, order, false)? {
        let id = order.id.ticket(ticket.index);
        if !ticket.name.is_empty() && names.iter().any(|(listed, name)| *listed == id && is_blank(name)) {
            return Err(missing_name(&format!("names/{id}")));
        }
    }
    Ok(())
}

/// Returns whether nothing is left of a name once it is normalized.
pub(crate) fn is_blank(name: &str) -> bool {
    input::validate_line(name, "", NAME_CHARS_MAX).is_ok_and(|name| name.is_empty())
}

fn build_page(
    page_context: &PageContext,
    order: &Order,
    typed: &FormValues,
    problem: Option<&Problem>,
) -> Result<AttendeesPage, Problem> {
    let texts = page_context.texts();
    let purchase = PurchaseDetails::new(&page_context.app, texts, vec![order.clone()])?;
    let item = purchase.leading_item();
    let notice = problem.map(ProblemView::new);
    let pointer = problem.and_then(|problem| problem.errors().first()).map(|error| error.pointer.as_str());
    let tickets = attendee_use_cases::nameable_tickets(&page_context.app, order, false)?;
    let until_ms = tickets.iter().filter_map(|ticket| ticket.until_ms).min();
    let mut fields = Vec::new();
    for ticket in tickets {
        let index = usize::from(ticket.index);
        let name = order.id.ticket(ticket.index).to_string();
        let fault = notice.as_ref().filter(|_notice| pointer.is_some_and(|pointer| pointer.ends_with(&name)));
        fields.push(NameField {
            label: ticket_label(page_context, &item.performance, index, &order.tickets[index].place)?,
            is_required: !ticket.name.is_empty(),
            value: if typed.contains(&name) { typed.get(&name) } else { ticket.name },
            fault: fault.map(|notice| notice.translate(texts).words).unwrap_or_default(),
            name,
        });
    }
    let group = until_ms.map(|until_ms| {
        let until = texts.format_time(until_ms, &item.performance.zone, page_context.app.now_ms());
        NameGroup {
            legend: purchase.package.clone().unwrap_or_else(|| item.label()),
            hint: describe_name_rules(texts, Some(&until.text), item.kind.is_in_package()),
            fields,
        }
    });
    Ok(AttendeesPage {
        frame: page_context.order_layout(order),
        back: format!("/bookings/{}", order.id),
        attendees: group.into_iter().collect(),
        problem: notice,
        request: random_token(),
        original: stored_names(page_context, order, false)?.original(),
    })
}
