//! The checkout's fields for the name on each ticket. A package has one set of fields for all its performances.

use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_views::orders::performance_text::describe_performance;

use super::basket::{Basket, BasketLine};
use super::form::{CheckoutForm, Feedback};
use crate::site::page_context::PageContext;
use crate::tickets::attendees::{
    NameField, NameGroup, describe_name_rules, is_blank, missing_name, ticket_label,
};

/// Returns the fields of each line that asks for names.
pub(super) fn name_groups(
    page_context: &PageContext,
    basket: &Basket,
    form: &CheckoutForm,
    feedback: &Feedback,
) -> Result<Vec<NameGroup>, Problem> {
    let texts = page_context.texts();
    let now_ms = page_context.app.now_ms();
    let mut groups = Vec::new();
    for line in &basket.lines {
        let Some(until_ms) = deadline_ms(page_context, basket, line) else { continue };
        let earlier = declined_names(page_context, line)?;
        let mut fields = Vec::new();
        for (index, seat) in line.hold.places.iter().enumerate() {
            let name = field_name(line, index);
            let value = form.optional_field(&name).or(earlier.get(index).map(String::as_str));
            fields.push(NameField {
                label: ticket_label(page_context, &line.details, index, seat)?,
                value: value.unwrap_or_default().to_owned(),
                fault: feedback.fault_at(&name),
                is_required: true,
                name,
            });
        }
        let until = (now_ms < until_ms).then(|| texts.format_time(until_ms, &line.details.zone, now_ms).text);
        let performance = || describe_performance(texts, &line.details, now_ms);
        groups.push(NameGroup {
            legend: line.package_name().map_or_else(performance, str::to_owned),
            hint: describe_name_rules(texts, until.as_deref(), line.kind.is_in_package()),
            fields,
        });
    }
    Ok(groups)
}

/// Returns the submitted names of a line's tickets, or none if the line asks for none.
pub(super) fn submitted_names(
    page_context: &PageContext,
    basket: &Basket,
    line: &BasketLine,
    form: &CheckoutForm,
) -> Result<Vec<String>, Problem> {
    if deadline_ms(page_context, basket, line).is_none() {
        return Ok(Vec::new());
    }
    let names = (0..line.hold.places.len()).map(|index| {
        let field = field_name(line, index);
        let name = form.field(&field);
        if is_blank(name) { Err(line.blame(missing_name(&field))) } else { Ok(name.to_owned()) }
    });
    names.collect()
}

/// Returns the buyer's deadline for names if the line has fields for them. An exchange keeps its names.
fn deadline_ms(page_context: &PageContext, basket: &Basket, line: &BasketLine) -> Option<u64> {
    let set = basket.set_of(line);
    if line.hold.exchange.is_some() || !line.kind.is_admission() || set.first()?.id != line.id {
        return None;
    }
    set.iter().filter_map(|other| page_context.app.selling.name_deadline_ms(&other.details.performance)).min()
}

fn field_name(line: &BasketLine, index: usize) -> String {
    line.field(&format!("attendee.{index}"))
}

/// Returns the names from the buyer's last attempt to pay for a line. Several people may have the link to a reservation.
fn declined_names(page_context: &PageContext, line: &BasketLine) -> Result<Vec<String>, Problem> {
    let app = &page_context.app;
    let Some(paid) = page_context.paid.filter(|_order| !line.hold.is_reservation()) else {
        return Ok(Vec::new());
    };
    let Some(paid) = app.selling.find_order(paid)? else { return Ok(Vec::new()) };
    let orders = app.selling.purchase_orders(&paid, RemoteRecords::none())?;
    let Some(order) = orders.iter().find(|order| order.hold == line.id) else { return Ok(Vec::new()) };
    let attendees = RemoteRecords::none().attendees(&app.selling, order)?;
    Ok((0..order.tickets.len()).map(|index| attendees.get(index).unwrap_or_default().to_owned()).collect())
}
