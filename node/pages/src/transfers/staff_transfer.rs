//! `/organizer/orders/{id}/transfer`: offers tickets of one performance to the person who attends instead.

use askama::Template;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, Query};
use marquee_ledger::command::Secret;
use marquee_ledger::orders::eligibility::{Action, Party, Prohibition};
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_services::orders::permissions::transfer_token;
use marquee_services::problem::Problem;
use marquee_services::sales::input::{Contact, NAME_CHARS_MAX};
use marquee_services::transfers::use_cases::transfer_as_staff;
use marquee_views::orders::body::ticket_link;
use marquee_views::orders::purchase_details::PurchaseDetails;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageLayout, PostedForm, random_token, redirect_to};
use crate::transfers::buyer_transfer::{CANCELED_NOTICE, confirms_cancellation};

#[derive(Template)]
#[template(path = "transfers/staff/transfer.html")]
struct TransferPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    /// Whether a transfer was just canceled.
    has_new_code: bool,
    /// The performance's title and start.
    date: String,
    action: String,
    back: String,
    pending: Vec<PendingTransfer>,
    /// Explains which tickets cannot be transferred.
    obstacles: Vec<String>,
    /// `None` if no ticket can be transferred.
    form: Option<FormView>,
}

/// An offer that the recipient has not accepted yet.
struct PendingTransfer {
    ticket: TicketId,
    seat: String,
    recipient: String,
    /// The URL at which the recipient accepts, in case the e-mail does not arrive. Only for an offer by staff.
    link: Option<String>,
    request: String,
}

/// Names the result of the form that redirected here.
#[derive(Debug, Deserialize)]
pub(crate) struct TransferPageQuery {
    #[serde(default)]
    notice: String,
}

pub(crate) async fn show_transfer_form(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    Query(TransferPageQuery { notice }): Query<TransferPageQuery>,
) -> Result<Response, Problem> {
    let (stored, _details) = organizer.load_order(id)?;
    let mut page = build_page(&organizer, &stored.order, &FormState::default())?;
    page.has_new_code = confirms_cancellation(&notice, &stored.order);
    organizer.render(&page)
}

/// Offers the selected tickets, or cancels the transfer of the ticket in `withdraw`.
pub(crate) async fn submit_transfer(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let (stored, _details) = organizer.load_order(id)?;
    let mut state = FormState::from_submission(&posted);
    let fields = &state.fields;
    let (selected, recipient) = match fields.get_non_empty("withdraw") {
        Some(ticket) => (vec![ticket], None),
        None => {
            (fields.get_all("ticket"), Some(Contact::from_page(&fields.get("email"), &fields.get("name"))))
        }
    };
    let tickets = selected.iter().map(|ticket| ticket.parse::<TicketId>()).collect::<Result<Vec<_>, _>>();
    let tickets = tickets.map_err(|_error| Problem::not_found("ticket"))?;
    let query = if recipient.is_none() { format!("?notice={CANCELED_NOTICE}") } else { String::new() };
    let context = organizer.context();
    let result = transfer_as_staff(&context, posted.idempotency_key(), id, tickets, recipient).await;
    let field_of = |pointer: &str| first_pointer_segment(pointer).replace("tickets", "ticket");
    if state.record_result(result, field_of)?.is_some() {
        return Ok(redirect_to(&format!("{}/transfer{query}", organizer.order_path(id))));
    }
    organizer.show_rejected_form(&state, &build_page(&organizer, &stored.order, &state)?)
}

fn build_page(
    organizer: &OrganizerContext,
    order: &Order,
    state: &FormState,
) -> Result<TransferPage, Problem> {
    let app = &organizer.app;
    let localizer = &organizer.localizer;
    let purchase = PurchaseDetails::new(app, localizer.texts(), vec![order.clone()])?;
    let item = purchase.leading_item();
    let back = organizer.order_path(order.id);
    let start =
        localizer.format_time(item.performance.performance.schedule.starts_at_ms, &item.performance.zone);
    let mut trail = organizer.order_breadcrumbs(&item.performance, &start);
    trail.push(Breadcrumb::new(back.clone(), localizer.t("org-order")));
    let mut page = TransferPage {
        frame: organizer.order_page_layout(),
        trail,
        heading: localizer.t("org-transfer"),
        problem: state.problem_view(),
        has_new_code: false,
        date: item.label(),
        action: format!("{back}/transfer"),
        back,
        pending: Vec::new(),
        obstacles: Vec::new(),
        form: None,
    };
    if item.seats.is_empty() {
        page.obstacles.push(localizer.t("org-transfer-no-ticket"));
    } else {
        page.add_tickets(organizer, order, &item.named_seats(app)?, state)?;
    }
    Ok(page)
}

impl TransferPage {
    /// Lists each valid ticket as pending, as an obstacle or in the form. `seats` has their names.
    fn add_tickets(
        &mut self,
        organizer: &OrganizerContext,
        order: &Order,
        seats: &[String],
        state: &FormState,
    ) -> Result<(), Problem> {
        let localizer = &organizer.localizer;
        let used = organizer.app.selling.door_status(order)?.used;
        let mut options = Vec::new();
        for ((index, ticket), seat) in order.valid_tickets().zip(seats) {
            // The cast is safe: an order has at most 200 tickets.
            let id = order.id.ticket(index as u8);
            if let (Some(to), None) = (&ticket.offered, &ticket.transferred) {
                let link = staff_offer_token(order, index as u8)
                    .map(|token| ticket_link(id, &guest_tokens::encode(token)));
                self.pending.push(PendingTransfer {
                    ticket: id,
                    seat: seat.clone(),
                    recipient: format!("{} ({})", to.name, to.email),
                    link: link.map(|path| organizer.absolute_url(&path)),
                    request: random_token(),
                });
                continue;
            }
            // Staff act for the buyer, who has no say over a ticket that somebody else holds.
            let key = match order.permits(Action::Transfer, Party::Buyer, index, used.contains(&index)) {
                Ok(()) => {
                    options.push(FieldOption::new(id.to_string(), seat));
                    continue;
                }
                Err(Prohibition::TicketUsed) => "org-transfer-used",
                Err(Prohibition::TicketTransferred) => "org-transfer-held",
                Err(Prohibition::Disputed) => "problem-payment-disputed",
                Err(_other) => "problem-not-possible",
            };
            self.obstacles.push(format!("{seat}: {}", localizer.t(key)));
        }
        if options.is_empty() {
            return Ok(());
        }
        let fields = vec![
            Field { options, ..Field::with_kind("checks", "ticket", localizer.t("org-transfer-tickets")) }
                .full_width(),
            Field::text("name", localizer.t("name")).with_max_chars(NAME_CHARS_MAX).required(),
            Field::with_kind("email", "email", localizer.t("email")).required(),
        ];
        let groups = vec![FieldGroup::new(localizer.t("org-transfer-recipient"), fields)];
        let form = FormView::new(localizer, self.action.clone(), groups, state);
        self.form =
            Some(form.with_submit_label(localizer.t("org-transfer-send")).with_cancel_link(&self.back));
        Ok(())
    }
}

/// Returns the token of a pending transfer that staff started. With the token of the buyer's own offer, staff could
/// take the ticket without appearing in the order's history.
fn staff_offer_token(order: &Order, index: u8) -> Option<Secret> {
    let offers =
        order.remarks().filter(|(_at_ms, remark)| remark.action == OrderAction::TransferOffered(index));
    let (_at_ms, latest) = offers.last()?;
    latest.by.and_then(|_staff| transfer_token(order, index))
}
