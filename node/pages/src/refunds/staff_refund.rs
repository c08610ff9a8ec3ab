//! `/organizer/orders/{id}/refund`: refunds selected tickets, the order's date, all remaining dates of its purchase,
//! selected extras, or an amount that leaves the tickets valid. The total is shown before confirmation.

use askama::Template;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use marquee_formats::forms::amount::parse_amount;
use marquee_http::extract::Id;
use marquee_ledger::command::CancellingParty;
use marquee_ledger::money::{OrderAccount, PurchaseView, RefundPreview};
use marquee_ledger::orders::eligibility::{Action, Party};
use marquee_ledger::refunds::remaining_dates::{RemainingDate, RemainingRefund};
use marquee_ledger::{Order, OrderId, Refusal, TicketId};
use marquee_services::gift_cards::credit_restriction;
use marquee_services::orders::access::ActingAs;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_services::refunds::use_cases;
use marquee_services::refunds::use_cases::{RefundInput, RefundScope};
use marquee_services::sales::{PerformanceDetails, input};
use marquee_views::catalog::display_text::with_attendee;
use marquee_views::gift_cards::sold_cards::wording;
use marquee_views::orders::purchase_details::PurchaseDetails;

use super::review::{RefundReview, build_review};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{FormValues, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageLayout, PostedForm, random_token, redirect_to};

#[derive(Template)]
#[template(path = "refunds/staff/refund.html")]
struct RefundPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    back: String,
    action: String,
    problem: Option<ProblemView>,
    buyer: String,
    /// The order's title and start.
    date: String,
    has_valid: bool,
    /// Describes the choice of all remaining dates, if it is offered.
    remaining: Option<String>,
    /// Cards are refunded only in full.
    is_card_sale: bool,
    what: String,
    tickets: Vec<ItemCheckbox>,
    /// The chosen refund of a cancellation, as entered.
    refund_amount: String,
    allows_choices: bool,
    allows_credit: bool,
    is_credit: bool,
    /// The tickets that an amount can be refunded for, with their open amounts.
    refund_tickets: Vec<ItemCheckbox>,
    /// The add-ons, fees and donations that can be refunded, with their open amounts.
    extras: Vec<ItemCheckbox>,
    /// The chosen refund for extras, as entered.
    line_amount: String,
    amount: String,
    refundable: String,
    reason: String,
    faults: Vec<(&'static str, String)>,
    review: Option<RefundReview>,
    request: String,
}

pub(super) struct ItemCheckbox {
    pub(crate) id: String,
    pub(crate) place: String,
    pub(crate) price: String,
    is_chosen: bool,
    pub(crate) is_used: bool,
}

/// The requested refund.
pub(super) struct RefundSelection {
    /// Whether the tickets are canceled. Otherwise their price is lowered.
    pub(super) cancels: bool,
    pub(crate) tickets: Vec<usize>,
    /// The indices of the refunded order lines. Empty unless the refund names extras.
    pub(crate) lines: Vec<u16>,
    /// `None` for a full refund.
    amount: Option<i64>,
    pub(super) is_credit: bool,
    pub(crate) preview: RefundPreview,
    /// Empty unless all remaining dates are refunded.
    dates: Vec<RemainingDate>,
}

impl RefundSelection {
    /// Returns the amount that must not change after the review. For several dates, it includes what is taken off invoices.
    pub(super) const fn reviewed_amount(&self) -> i64 {
        self.preview.quote.amount + if self.dates.is_empty() { 0 } else { self.preview.quote.credited }
    }
}

/// Returns whether the seller can cancel a ticket of the order or refund an amount.
pub(crate) fn can_refund(purchase: &PurchaseView<'_>) -> bool {
    !cancellable_tickets(purchase.order()).is_empty() || purchase.max_refund(&[]) > 0
}

/// Shows the refund form, or the review step if the query has `review`.
pub(crate) async fn show_refund_form(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    let mut form = FormState::from_fields(FormValues::from_query(&uri));
    let fields = &mut form.fields;
    if !fields.contains("what") {
        let all = cancellable_tickets(&stored.order);
        for index in &all {
            fields.push("ticket", ticket_id(&stored.order, *index).to_string());
        }
        fields.push("what", if all.is_empty() { "amount" } else { "all" });
    }
    let purchase = organizer.app.selling.purchase_view(&stored.order)?;
    let is_review = fields.contains("review");
    let selection = if is_review { parse_refund_form(&organizer, &purchase, &mut form)? } else { None };
    let page = build_page(&organizer, &purchase, &details, &form, selection.as_ref())?;
    if form.errors.is_empty() { organizer.render(&page) } else { organizer.show_rejected_form(&form, &page) }
}

/// Issues the refund.
pub(crate) async fn issue_refund(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    let order = &stored.order;
    if organizer.app.selling.recorded_outcome(id.partition(), posted.idempotency_key()).await?.is_some() {
        return Ok(redirect_to(&organizer.order_path(id)));
    }
    let mut form = FormState::from_submission(&posted);
    let ticket_field = match posted.form.get("what").as_str() {
        "amount" => "refund_ticket",
        "lines" => "line",
        _tickets => "ticket",
    };
    for ticket in posted.form.get("tickets").split_whitespace() {
        form.fields.push(ticket_field, ticket);
    }
    let purchase = organizer.app.selling.purchase_view(order)?;
    let Some(selection) = parse_refund_form(&organizer, &purchase, &mut form)? else {
        return organizer
            .show_rejected_form(&form, &build_page(&organizer, &purchase, &details, &form, None)?);
    };
    // If the amount changed after the review, show the review again.
    if form.fields.get("expected").parse() != Ok(selection.reviewed_amount()) {
        let page = build_page(&organizer, &purchase, &details, &form, Some(&selection))?;
        return organizer.render_with_status(StatusCode::CONFLICT, &page);
    }
    let tickets: Vec<TicketId> = selection.tickets.iter().map(|index| ticket_id(order, *index)).collect();
    let tickets = (!tickets.is_empty()).then_some(tickets);
    let amount = selection.amount;
    let scope = if !selection.dates.is_empty() {
        RefundScope::RemainingDates
    } else if selection.cancels {
        let frees_used_seats = form.fields.contains("frees_used_seats");
        RefundScope::Tickets { acting: ActingAs::Seller, tickets, amount, frees_used_seats }
    } else {
        RefundScope::Amount {
            amount,
            tickets,
            lines: Some(selection.lines).filter(|lines| !lines.is_empty()),
        }
    };
    let input =
        RefundInput { scope, reason: Some(form.fields.get("reason")), is_credit: selection.is_credit };
    let done = use_cases::refund(&organizer.context(), posted.idempotency_key(), id, input).await;
    match form.record_result(done, first_pointer_segment)? {
        Some(()) => Ok(redirect_to(&organizer.order_path(id))),
        None => {
            organizer.show_rejected_form(&form, &build_page(&organizer, &purchase, &details, &form, None)?)
        }
    }
}

fn parse_refund_form(
    organizer: &OrganizerContext,
    purchase: &PurchaseView<'_>,
    form: &mut FormState,
) -> Result<Option<RefundSelection>, Problem> {
    let FormState { fields, errors, .. } = form;
    if let Err(problem) = input::validate_reason(&fields.get("reason")) {
        _ = errors.add_from_problem(problem, first_pointer_segment);
    }
    let selection = if fields.get("what") == "remaining" {
        let remaining =
            organizer.app.selling.preview_remaining_refund(purchase.order(), organizer.localizer.now_ms())?;
        let selection = remaining.map(|RemainingRefund { dates, total, .. }| RefundSelection {
            cancels: true,
            tickets: Vec::new(),
            lines: Vec::new(),
            amount: None,
            is_credit: fields.contains("credit") && !total.payouts.is_empty(),
            preview: total,
            dates,
        });
        selection.ok_or_else(|| ("what", organizer.localizer.t("org-refund-none-remaining")))
    } else {
        parse_selection(organizer, purchase, fields)
    };
    Ok(match selection {
        Ok(selection) => errors.is_empty().then_some(selection),
        Err((field, message)) => {
            errors.add(field, message);
            None
        }
    })
}

/// Returns the selection, or the name of the invalid field with its error message.
fn parse_selection(
    organizer: &OrganizerContext,
    purchase: &PurchaseView<'_>,
    fields: &FormValues,
) -> Result<RefundSelection, (&'static str, String)> {
    let order = purchase.order();
    let localizer = &organizer.localizer;
    let what = fields.get("what");
    let (cancels, amount_field) = match what.as_str() {
        "amount" | "remainder" => (false, "amount"),
        "lines" => (false, "line_amount"),
        _tickets => (true, "refund_amount"),
    };
    let parse =
        |text: String| parse_amount(&text, order.currency).map_err(|error| (amount_field, error.to_string()));
    let chosen_refund = || fields.get_non_empty(amount_field).map(parse).transpose();
    let named = |field: &'static str, mut tickets: Vec<usize>| {
        let ids = fields.get_all(field);
        tickets.retain(|index| ids.contains(&ticket_id(order, *index).to_string()));
        tickets
    };
    let mut lines = Vec::<u16>::new();
    let (tickets, amount) = match what.as_str() {
        "lines" => {
            lines.extend(purchase.refundable_extras().into_iter().map(|(index, _open)| index));
            lines.retain(|index| fields.get_all("line").contains(&index.to_string()));
            if lines.is_empty() {
                return Err(("what", localizer.t("org-refund-no-extra")));
            }
            (Vec::new(), chosen_refund()?)
        }
        "amount" => {
            (named("refund_ticket", (0..order.tickets.len()).collect()), Some(parse(fields.get("amount"))?))
        }
        "remainder" => (Vec::new(), Some(purchase.account().map_or(0, OrderAccount::remainder))),
        "tickets" => (named("ticket", cancellable_tickets(order)), chosen_refund()?),
        _all => (cancellable_tickets(order), chosen_refund()?),
    };
    let preview = match (cancels, tickets.is_empty()) {
        (true, true) if what == "tickets" => return Err(("ticket", "choose at least one ticket".to_owned())),
        (true, true) => return Err(("what", "there is no valid ticket left to cancel".to_owned())),
        (true, false) => {
            purchase.preview_cancellation(&tickets, CancellingParty::Seller, amount, localizer.now_ms())
        }
        (false, _) if amount == Some(0) => {
            return Err((amount_field, "must be greater than zero".to_owned()));
        }
        (false, _) if !lines.is_empty() => purchase.preview_line_refund(amount, &lines),
        (false, _) => purchase.preview_refund(amount, &tickets),
    };
    let preview = preview.map_err(|refusal| {
        let Refusal::RefundTooHigh { max } = refusal else {
            return (amount_field, Problem::from(refusal).message());
        };
        (
            amount_field,
            localizer.with("org-refund-most", "amount", &localizer.format_money(max, order.currency)),
        )
    })?;
    let is_credit = fields.contains("credit") && !preview.payouts.is_empty();
    Ok(RefundSelection { cancels, tickets, lines, amount, is_credit, preview, dates: Vec::new() })
}

/// Returns the indices of the tickets that the seller can cancel. The seller can also cancel used tickets.
fn cancellable_tickets(order: &Order) -> Vec<usize> {
    let is_allowed = |index: &usize| order.permits(Action::Cancel, Party::Seller, *index, false).is_ok();
    (0..order.tickets.len()).filter(is_allowed).collect()
}

pub(super) fn ticket_id(order: &Order, index: usize) -> TicketId {
    // An order has at most 200 tickets, so the index fits in a `u8`.
    order.id.ticket(index as u8)
}

fn build_page(
    organizer: &OrganizerContext,
    purchase: &PurchaseView<'_>,
    details: &PerformanceDetails,
    form: &FormState,
    selection: Option<&RefundSelection>,
) -> Result<RefundPage, Problem> {
    let FormState { fields, errors, .. } = form;
    let localizer = &organizer.localizer;
    let hall = organizer.app.selling.seat_map(&details.performance)?;
    let order = purchase.order();
    let used = organizer.app.selling.door_status(order)?.used;
    let view = PurchaseDetails::new(&organizer.app, localizer.texts(), purchase.orders().to_vec())?;
    let item = view.item(order.id).ok_or_else(|| Problem::not_found("order"))?;
    let is_card_sale = !item.kind.is_admission();
    let attendees = RemoteRecords::none().attendees(&organizer.app.selling, order)?;
    let checkbox = |field: &'static str, index: usize, price: i64| {
        let id = ticket_id(order, index).to_string();
        let words =
            localizer.format_ticket_line(&hall, &details.performance.sale, &order.tickets[index].place);
        ItemCheckbox {
            is_chosen: fields.get_all(field).contains(&id),
            is_used: used.contains(&index),
            place: if is_card_sale {
                format!("{} {}/{}", words.place, index + 1, order.tickets.len())
            } else {
                with_attendee(&format!("{} ({})", words.place, words.kind), attendees.get(index))
            },
            price: localizer.format_money(price, order.currency),
            id,
        }
    };
    let tickets: Vec<ItemCheckbox> = cancellable_tickets(order)
        .into_iter()
        .map(|index| checkbox("ticket", index, order.tickets[index].place.price))
        .collect();
    let refund_tickets: Vec<ItemCheckbox> = (0..order.tickets.len())
        .map(|index| (index, purchase.max_refund(&[index])))
        .filter(|(_index, max)| purchase.allows_choices() && *max > 0)
        .map(|(index, max)| checkbox("refund_ticket", index, max))
        .collect();
    let extra = |(index, open): (u16, i64)| {
        let line = order.lines().get(usize::from(index))?;
        Some(ItemCheckbox {
            id: index.to_string(),
            place: match (line.add_on(), line.ticket()) {
                (Some((_key, quantity)), _) => format!("{quantity} × {}", line.name),
                (None, Some(ticket)) => format!("{}: {}", line.name, checkbox("ticket", ticket, 0).place),
                (None, None) => line.name.clone(),
            },
            price: localizer.format_money(open, order.currency),
            is_chosen: fields.get_all("line").contains(&index.to_string()),
            is_used: false,
        })
    };
    let extras: Vec<ItemCheckbox> = purchase.refundable_extras().into_iter().filter_map(extra).collect();
    let mut review = selection.map(|selection| {
        let reduced = if selection.lines.is_empty() { &refund_tickets } else { &extras };
        let listed = if selection.cancels { &tickets } else { reduced };
        build_review(organizer, purchase, listed, selection, |key| wording(key, is_card_sale))
    });
    if let (Some(review), Some(selection)) = (&mut review, selection)
        && !selection.dates.is_empty()
    {
        review.add_remaining_dates(organizer, &view, &selection.dates)?;
    }
    // For a single date, the choice would only repeat the one for this date, unless a link has preselected it.
    let remaining = organizer.app.selling.preview_remaining_refund(order, localizer.now_ms())?;
    let remaining = remaining.filter(|remaining| {
        fields.get("what") == "remaining"
            || item.kind.is_in_package()
            || remaining.dates.iter().any(|date| date.order != order.id)
    });
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let here = organizer.order_path(order.id);
    let mut trail = organizer.order_breadcrumbs(details, &when);
    trail.push(Breadcrumb::new(here.clone(), localizer.t("org-order")));
    let names = ["what", "ticket", "refund_amount", "line_amount", "amount", "reason"];
    let faults = names.into_iter().filter_map(|name| Some((name, errors.message_for(name, localizer)?)));
    Ok(RefundPage {
        frame: organizer.order_page_layout(),
        trail,
        action: format!("{here}/refund"),
        back: here,
        problem: form.problem_view(),
        buyer: order.buyer.name.clone(),
        date: item.label(),
        has_valid: !tickets.is_empty(),
        remaining: remaining
            .map(|refund| localizer.count("org-refund-remaining-words", refund.dates.len() as u64)),
        is_card_sale,
        what: fields.get("what"),
        tickets,
        refund_amount: fields.get("refund_amount"),
        allows_choices: purchase.allows_choices() && !is_card_sale,
        allows_credit: !is_card_sale && credit_restriction(&organizer.app.replica, order.id)?.is_none(),
        is_credit: fields.contains("credit"),
        refund_tickets,
        extras,
        line_amount: fields.get("line_amount"),
        amount: fields.get("amount"),
        refundable: localizer.format_money(purchase.max_refund(&[]), order.currency),
        reason: fields.get("reason"),
        faults: faults.collect(),
        review,
        request: random_token(),
    })
}

impl RefundPage {
    fn text_key(&self, key: &'static str) -> &'static str {
        wording(key, self.is_card_sale)
    }

    /// Returns the validation error of a field.
    fn field_error(&self, name: &str) -> Option<&str> {
        self.faults.iter().find(|(known, _)| *known == name).map(|(_, fault)| fault.as_str())
    }
}
