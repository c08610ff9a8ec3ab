//! The checkout's fields for the name on each ticket. A package has one set of fields for all its performances.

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
        let mut fields = Vec::new();
        for (index, seat) in line.hold.places.iter().enumerate() {
            let name = attendee_field(line, index);
            fields.push(NameField {
                label: ticket_label(page_context, &line.details, index, seat)?,
                value: form.field(&name).to_owned(),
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
        let field = attendee_field(line, index);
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

pub(super) fn attendee_field(line: &BasketLine, index: usize) -> String {
    line.field(&format!("attendee.{index}"))
}
