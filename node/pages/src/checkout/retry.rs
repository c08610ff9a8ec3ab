//! Fills the checkout form from a declined order, so that the buyer only has to pay again. The hold keeps the choices
//! that change the price, and a cookie keeps the gift cards.

use marquee_ledger::Order;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;

use super::access::previous_attempt;
use super::attendees::attendee_field;
use super::basket::{Basket, BasketLine};
use super::form::{CheckoutForm, question_field};
use super::repeats::confirmation_field;
use crate::site::page_context::PageContext;

/// Copies the input of this browser's last attempt to pay for the basket, if there is one.
pub(super) fn restore_attempt(
    page_context: &PageContext,
    basket: &Basket,
    form: &mut CheckoutForm,
) -> Result<(), Problem> {
    let Some(attempt) = previous_attempt(page_context, basket)? else { return Ok(()) };
    form.email.clone_from(&attempt.buyer.email);
    form.name.clone_from(&attempt.buyer.name);
    // An earlier consent was given to a clerk, not with the checkbox.
    if attempt
        .choice
        .marketing
        .is_some_and(|choice| choice.is_granted && choice.at_ms == attempt.placed_at_ms)
    {
        form.marketing_consent = "yes".to_owned();
    }
    if let Some(details) = &attempt.details {
        form.fields.insert("billing_address".to_owned(), details.billing_address.clone());
    }
    let selling = &page_context.app.selling;
    let orders = selling.purchase_orders(&attempt, RemoteRecords::none())?;
    for order in &orders {
        let Some(line) = basket.line(order.hold) else { continue };
        restore_answers(basket, line, order, form);
        for (index, name) in RemoteRecords::none().attendees(selling, order)?.named() {
            form.fields.insert(attendee_field(line, usize::from(index)), name.to_owned());
        }
        let was_ordered = |earlier: &BasketLine| orders.iter().any(|other| other.hold == earlier.id);
        if basket.earlier_choices(line).into_iter().all(was_ordered) {
            form.fields.insert(confirmation_field(line), "yes".to_owned());
        }
    }
    Ok(())
}

fn restore_answers(basket: &Basket, line: &BasketLine, order: &Order, form: &mut CheckoutForm) {
    let Some(details) = &order.details else { return };
    for question in &line.details.performance.rules().questions {
        if let Some(answered) = details.answers.iter().find(|answered| answered.key == question.key) {
            form.fields.insert(question_field(basket, question), answered.answer.clone());
        }
    }
}
