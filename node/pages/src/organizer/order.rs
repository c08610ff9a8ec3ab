//! `/organizer/orders/{id}`: the seller's view of an order, with tickets, payment, refunds and history.

use askama::Template;
use axum::response::Response;
use marquee_cluster::replica::{Failure, Replica};
use marquee_http::api::display_text::{distinct_hall_name, format_venue};
use marquee_http::extract::{CanonicalUrl, Id};
use marquee_http::selling::card_text::with_card_part;
use marquee_http::selling::purchase_summary::{PurchaseSummary, till_payment_key};
use marquee_http::{Problem, hashed_text, selling::guest_tokens};
use marquee_ledger::change::OrderNotice;
use marquee_ledger::commerce::PurchaseView;
use marquee_ledger::gateway_calls::GatewayCall;
use marquee_ledger::ids::CardId;
use marquee_ledger::office::door::TicketAttendance;
use marquee_ledger::order::{GatewayRefundState, OrderStatus, PaymentStatus, RefundStatus};
use marquee_ledger::rules::{Action, DisputeState, Party};
use marquee_ledger::{BookingNumber, Order, OrderId, TicketId, levels};
use marquee_services::messaging::email_delivery;
use marquee_services::messaging::subjects::DecodedSubject;
use marquee_services::office::{door, read_ledger};
use marquee_services::selling::order_view::{OrderView, refund_status_name};
use marquee_services::selling::permissions::{OrderRole, TicketRole};
use marquee_services::selling::use_cases;
use marquee_state::messages::{MessageStatus, MessageSubject};
use marquee_state::organizations::{Permission, Resource};
use marquee_texts::FormattedTime;
use serde::Deserialize;

use super::super::selling::booking::purchase_refunds;
use super::super::selling::documents::DocumentsSection;
use super::super::selling::exchange::exchangeable_tickets;
use super::super::selling::exchange_review::ExchangeLink;
use super::super::selling::transfers::describe_recipient;
use super::super::support::staff_names::load_account_names;
use super::super::web::visit::{PageContext, PageLayout, PostedForm, redirect_to};
use super::access::OrganizerContext;
use super::exchange::may_exchange;
use super::form::FormValues;
use super::localizer::Localizer;
use super::order_history::{HistoryEntry, OrderHistory, acting_accounts};
use super::order_lines::OrderLinesView;
use super::orders::order_badge;
use super::refunds::can_refund;
use super::settlement::{OpenBalance, open_balances, reversal_path};
use super::view_models::{Badge, Breadcrumb};

#[derive(Template)]
#[template(path = "organizer/order.html")]
struct OrderPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    here: String,
    number: String,
    title: String,
    when: FormattedTime,
    is_card_sale: bool,
    place: String,
    status: Badge,
    placed: FormattedTime,
    buyer: String,
    email: String,
    has_account: bool,
    tickets: Vec<TicketRow>,
    total: String,
    breakdown: OrderLinesView,
    /// The operator's fee and its refunded part, for an order on a connected account.
    platform_fee: Option<(String, String)>,
    payment: String,
    /// The number and URL of the order that has a basket's payment, if that is another one.
    payer: Option<(String, String)>,
    gateway: String,
    is_paid_at_counter: bool,
    /// The message key of the label for `gateway`.
    reference_label: &'static str,
    refundable: String,
    /// The buyer's cancellation deadline, if the buyer has tickets that they may cancel.
    cancel_until: Option<FormattedTime>,
    refunds: Vec<RefundRow>,
    balances: Vec<OpenBalance>,
    documents: Option<DocumentsSection>,
    /// Link to the venue's documents. `None` for support agents.
    documents_href: Option<String>,
    /// The note that scanners show for this order; may be empty.
    door_note: String,
    history: Vec<(FormattedTime, HistoryEntry)>,
    can_undo_scans: bool,
    purchase: PurchaseSummary,
    /// Link to the form that takes back a recorded payment, if there is one.
    reversal_href: Option<String>,
    /// Link to the refund page. `None` if there is nothing to refund or cancel.
    refund_href: Option<String>,
    /// Link to the page that changes the buyer. `None` unless the order is booked.
    buyer_href: Option<String>,
    can_correct_answers: bool,
    can_exchange: bool,
    exchanges: Vec<ExchangeLink>,
    letters: Vec<EmailRow>,
    /// The buyer's link to the booking.
    link: String,
}

struct TicketRow {
    place: String,
    kind: String,
    price: String,
    status: Badge,
    /// The holder or the recipient of a pending transfer, if that is not the buyer.
    whose: Option<String>,
    /// The gift card or pass that was sold as this ticket.
    card: Option<CardId>,
}

struct RefundRow {
    amount: String,
    reason: String,
    at: FormattedTime,
    status: Badge,
    failure: String,
    /// The actor who caused the refund; empty if that was not recorded.
    by: String,
}

/// An e-mail about the order.
struct EmailRow {
    id: String,
    about: String,
    at: FormattedTime,
    status: Badge,
    /// The reason it was not delivered.
    because: String,
    /// Whether it is still queued and can be stopped.
    waits: bool,
}

/// Form that resends or stops an e-mail.
#[derive(Deserialize)]
pub(super) struct EmailActionForm {
    letter: String,
    /// `stop` stops the e-mail; any other value resends it.
    #[serde(rename = "do", default)]
    what: String,
}

/// Resends an e-mail, or stops a queued one.
pub(super) async fn resend_or_stop_email(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<EmailActionForm>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize_for_orders(page_context)?;
    let stops = posted.form.what == "stop";
    use_cases::resend_or_stop_email(&organizer.page_context.context(), id, &posted.form.letter, stops)
        .await?;
    Ok(redirect_to(&organizer.order_path(id)))
}

/// Undoes a mistaken scan. Repeating the request has no further effect, because it names the scan.
pub(super) async fn undo_scan(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let performance = organizer.load_order(id)?.0.order.performance;
    let ticket = posted.form.get("ticket").parse::<TicketId>().ok().filter(|ticket| ticket.order() == id);
    let scan = posted.form.get("scan").parse::<u128>().ok();
    let (ticket, scan) = ticket.zip(scan).ok_or_else(|| Problem::not_found("ticket"))?;
    door::undo_any_scan(&organizer.page_context.context(), None, ticket, performance, Some(scan)).await?;
    Ok(redirect_to(&organizer.order_path(id)))
}

/// Shows an order.
pub(super) async fn show_order(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    storefront: CanonicalUrl,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize_for_orders(page_context)?;
    let (stored, details) = organizer.load_order(id)?;
    let order = &stored.order;
    let (localizer, view, door) =
        (&organizer.localizer, OrderView::new(order), organizer.page_context.app.selling.door_status(order)?);
    let money = |amount| localizer.format_money(amount, order.currency);
    let hall = organizer.page_context.app.selling.seat_map(&details.performance)?;
    let (hall_name, venue) = (distinct_hall_name(&details), format_venue(&details));
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let at = |at_ms: u64| localizer.format_time(at_ms, &details.zone);
    let (note, attendance, answer_changes) = read_ledger(&organizer.page_context.app.replica, |ledger| {
        let mut attendance: Vec<TicketAttendance> = Vec::with_capacity(order.tickets.len());
        for (index, _ticket) in (0..).zip(&order.tickets) {
            attendance.push(ledger.attendance(order.performance, id.ticket(index))?);
        }
        Ok((ledger.door_note(order)?, attendance, ledger.answer_changes(id)?))
    })?;
    let purchase = organizer.page_context.app.selling.purchase_view(order)?;
    let mut accounts: Vec<_> =
        purchase.orders().iter().flat_map(|member| acting_accounts(member, &attendance)).collect();
    accounts.extend(answer_changes.iter().map(|change| change.by));
    let names = load_account_names(&organizer.page_context, accounts.into_iter()).await;
    let letters = email_delivery::emails_for_order(&organizer.page_context.app.replica, order).await;
    let tickets = order.tickets.iter().enumerate().map(|(index, ticket)| {
        let words = localizer.format_ticket_line(&hall, &details.performance.sale, &ticket.place);
        let status = view.ticket(index, &details.performance, &hall, Some(&door)).status;
        TicketRow {
            place: words.place,
            kind: words.kind,
            card: u8::try_from(index)
                .ok()
                .filter(|_index| {
                    order.is_card_sale()
                        && matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled)
                })
                .map(|index| CardId::sold_as(order.id.ticket(index))),
            price: localizer.format_money(ticket.place.price, order.currency),
            status: ticket_badge(localizer, status, attendance[index].is_used()),
            whose: describe_recipient(
                organizer.page_context.texts(),
                ticket,
                Some(TicketRole::Of(OrderRole::Seller)),
            ),
        }
    });
    let tickets: Vec<TicketRow> = tickets.collect();
    // The e-mail about a basket's first order covers the others.
    let is_skipped = |state: &MessageStatus| matches!(state, MessageStatus::GivenUp { because, .. } if because == email_delivery::SKIPPED_REASON);
    let letters = letters.iter().filter(|letter| !(order.is_basket_member() && is_skipped(&letter.state)));
    let letters = letters.map(|letter| {
        let (status, because) = email_status_badge(localizer, &letter.state);
        let (id, at) = (letter.draft.id.to_string(), at(letter.written_ms));
        let waits = matches!(letter.state, MessageStatus::Waiting { .. });
        EmailRow { id, about: email_kind_label(localizer, &letter.draft.about), at, status, because, waits }
    });
    // Show payment gateway calls only to support agents, because they may contain details that organizers
    // must not see.
    let calls = if organizer.is_support_agent() {
        load_gateway_calls(&organizer.page_context.app.replica, id)?
    } else {
        Vec::new()
    };
    let seats: Vec<String> = tickets.iter().map(|ticket| ticket.place.clone()).collect();
    let history = OrderHistory {
        localizer,
        order,
        seats: &seats,
        attendance: &attendance,
        calls: &calls,
        answer_changes: &answer_changes,
        names: &names,
    };
    let refunds = purchase_refunds(purchase.orders()).into_iter().map(|(payer, refund)| {
        let (status, failure) = refund_badge(localizer, payer, &refund.status);
        RefundRow {
            amount: localizer.format_money(refund.amount, order.currency),
            reason: hashed_text::display(&refund.reason),
            at: at(refund.requested_at_ms),
            status,
            failure,
            by: history.actor(refund.actor.as_ref(), refund.by),
        }
    });
    let can_buyer_cancel = attendance
        .iter()
        .enumerate()
        .any(|(index, scans)| order.permits(Action::Cancel, Party::Buyer, index, scans.is_used()).is_ok());
    let can_edit = organizer.grant.has(Permission::EditOrders);
    let page = OrderPage {
        frame: organizer.order_page_layout(),
        trail: organizer.order_breadcrumbs(&details, &when),
        here: organizer.order_path(id),
        number: BookingNumber::from(id).to_string(),
        title: details.event.facts.title.clone(),
        is_card_sale: order.is_card_sale(),
        place: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
        status: order_badge(localizer, order),
        placed: at(order.placed_at_ms),
        buyer: order.buyer.name.clone(),
        email: order.buyer.email.clone(),
        has_account: order.buyer.account.is_some(),
        tickets,
        total: localizer.format_money(order.total, order.currency),
        breakdown: OrderLinesView::new(localizer, &purchase, &seats),
        platform_fee: view.platform_fee.map(|fee| (money(fee), money(order.refunded_platform_fee()))),
        payment: with_card_part(localizer.texts(), order, describe_payment(localizer, order)),
        payer: order.is_basket_member().then(|| {
            (BookingNumber::from(order.payer_id()).to_string(), organizer.order_path(order.payer_id()))
        }),
        gateway: order.intent.clone().unwrap_or_default(),
        is_paid_at_counter: order.is_paid_at_counter(),
        reference_label: reference_label(order),
        refundable: money(purchase.max_refund(&[])),
        cancel_until: can_buyer_cancel.then(|| at(order.cancel_until_ms)),
        refunds: refunds.collect(),
        balances: open_balances(&organizer, &purchase),
        documents: DocumentsSection::load(&organizer.page_context, order, organizer.order_path(id))?,
        documents_href: (!organizer.is_support_agent())
            .then(|| format!("/organizer/venues/{}/documents", details.venue.id)),
        door_note: note.text,
        history: history.entries().into_iter().map(|entry| (at(entry.at_ms), entry)).collect(),
        can_undo_scans: !organizer.is_support_agent()
            && can_edit
            && organizer.is_allowed(Permission::EditOrders, Resource::Venue(details.venue.id)),
        purchase: summarize_purchase(&organizer, &purchase)?,
        reversal_href: (purchase.reversible_payment() > 0 && organizer.grant.has(Permission::SettleBalances))
            .then(|| reversal_path(&organizer, id)),
        refund_href: (can_refund(&purchase) && organizer.grant.has(Permission::Refund))
            .then(|| format!("{}/refund", organizer.order_path(id))),
        buyer_href: (can_edit && order.status == OrderStatus::Booked)
            .then(|| format!("{}/buyer", organizer.order_path(id))),
        can_correct_answers: can_edit
            && organizer.page_context.app.replica.feature_level() >= levels::ANSWER_CORRECTIONS
            && !order.correctable_questions(&details.performance.rules().questions).is_empty(),
        can_exchange: may_exchange(&organizer)
            && !exchangeable_tickets(&organizer.page_context, order, Party::Seller)?.is_empty(),
        exchanges: ExchangeLink::list(&organizer.page_context, order, |other, _is_newer| {
            Some(organizer.order_path(other))
        }),
        letters: letters.collect(),
        // A guest's link shows the ticket codes and can cancel the order. Card codes are for the buyer alone.
        link: if can_edit && !purchase.orders().iter().any(Order::is_card_sale) {
            booking_url(&organizer, order, &storefront)
        } else {
            String::new()
        },
        when,
    };
    organizer.page_context.render(&page)
}

fn summarize_purchase(
    organizer: &OrganizerContext,
    purchase: &PurchaseView<'_>,
) -> Result<PurchaseSummary, Problem> {
    let page_context = &organizer.page_context;
    let mut summary =
        PurchaseSummary::new(&page_context.app, page_context.texts(), purchase.order(), purchase.orders())?;
    for booking in &mut summary.bookings {
        booking.href = (booking.id != purchase.order().id).then(|| organizer.order_path(booking.id));
    }
    Ok(summary)
}

/// Returns the booking URL. A guest's includes the token; account holders sign in instead.
fn booking_url(organizer: &OrganizerContext, order: &Order, storefront: &CanonicalUrl) -> String {
    let here = format!("{}/bookings/{}", storefront.0, order.id);
    let is_platform_staff = organizer.is_support_agent() || organizer.is_operator();
    let token = if is_platform_staff {
        Some(order.secret)
    } else {
        organizer.page_context.app.selling.member_link_token(order, organizer.grant.account)
    };
    match token.filter(|_token| order.buyer.account.is_none()) {
        Some(token) => format!("{here}?key={}", guest_tokens::encode(token)),
        None => here,
    }
}

fn ticket_badge(localizer: &Localizer, status: &'static str, is_used: bool) -> Badge {
    let (key, words, kind) = match (status, is_used) {
        ("pending", _) => (status, "org-ticket-pending", "warn"),
        ("exchanged", _) => (status, "exchange-status", ""),
        ("blocked", _) => (status, "org-ticket-blocked", "bad"),
        ("valid", true) => ("used", "org-ticket-used", ""),
        ("valid", false) => (status, "org-ticket-valid", "good"),
        (_canceled, true) => (status, "org-ticket-used-cancelled", "bad"),
        (_canceled, false) => (status, "org-ticket-cancelled", "bad"),
    };
    Badge { key, name: localizer.t(words), kind }
}

/// Returns a refund's badge, and the gateway's error message or id.
fn refund_badge(localizer: &Localizer, order: &Order, status: &RefundStatus) -> (Badge, String) {
    let mut detail = String::new();
    let (words, kind) = match status {
        RefundStatus::Requested if order.is_refunded_by_transfer() => ("org-refund-owed", "warn"),
        RefundStatus::Requested if order.is_paid_at_counter() => ("counter-owed", "warn"),
        RefundStatus::Requested => ("org-refund-requested", "warn"),
        RefundStatus::Settled => ("org-refund-settled", "good"),
        RefundStatus::Held => ("org-refund-held", "warn"),
        RefundStatus::Retried => ("org-refund-retried", ""),
        RefundStatus::Dropped => ("org-refund-dropped", ""),
        RefundStatus::PaidOtherwise => ("org-refund-paid-otherwise", "good"),
        RefundStatus::WrittenOff => ("org-refund-written-off", ""),
        RefundStatus::Failed { message } | RefundStatus::Unpaid { message } => {
            detail = hashed_text::display(message);
            ("org-refund-failed", "bad")
        }
        RefundStatus::AtGateway { name, act } => {
            detail.clone_from(name);
            match act {
                GatewayRefundState::Refunded => ("org-refund-at-gateway", "good"),
                GatewayRefundState::RefundFailed => ("org-refund-failed", "bad"),
                GatewayRefundState::Disputed => ("dispute-open", "warn"),
                GatewayRefundState::DisputeWon => ("dispute-won", "good"),
                GatewayRefundState::DisputeLost => ("dispute-lost", "bad"),
            }
        }
    };
    (Badge { key: refund_status_name(status), name: localizer.t(words), kind }, detail)
}

fn email_kind_label(localizer: &Localizer, about: &MessageSubject) -> String {
    if let DecodedSubject::Dismissal(_) = DecodedSubject::from_subject(about) {
        return localizer.t("email-dismissed-kind");
    }
    localizer.t(match about {
        MessageSubject::Order { notice: OrderNotice::Booked, .. } => "org-letter-booked",
        MessageSubject::Order { notice: OrderNotice::Unfulfilled, .. } => "org-letter-unfulfilled",
        MessageSubject::Order { notice: OrderNotice::Cancelled { .. }, .. } => "org-letter-cancelled",
        MessageSubject::Order {
            notice: OrderNotice::Refunded { .. } | OrderNotice::RefundSent { .. },
            ..
        } => "org-letter-refunded",
        MessageSubject::Order { notice: OrderNotice::RefundFailed { .. }, .. } => "org-letter-refund-failed",
        MessageSubject::Order { notice: OrderNotice::ChargedBack, .. } => "org-letter-charged-back",
        MessageSubject::Order { notice: OrderNotice::Reissued, .. } => "org-letter-reissued",
        MessageSubject::Order { notice: OrderNotice::Exchanged, .. } => "exchange-email-kind",
        MessageSubject::Order { notice: OrderNotice::Moved { .. }, .. } => "org-letter-moved",
        MessageSubject::Order { notice: OrderNotice::VenueChanged(_), .. } => "org-letter-venue-changed",
        MessageSubject::Order { notice: OrderNotice::Declined, .. } => "org-letter-unpaid",
        MessageSubject::Order { notice: OrderNotice::PaymentDue, .. } => "bank-transfer-awaited",
        MessageSubject::Order { notice: OrderNotice::Expired, .. } => "bank-transfer-ended",
        MessageSubject::Order { notice: OrderNotice::Ticket { .. }, .. } => "org-letter-given",
        MessageSubject::Reminder(_) => "org-letter-reminder",
        MessageSubject::Announcement { .. } => "org-letter-announcement",
        MessageSubject::Returned => "org-letter-returned",
        MessageSubject::Password { .. }
        | MessageSubject::Bookings
        | MessageSubject::Conversation { .. }
        | MessageSubject::News { .. }
        | MessageSubject::Dispute { .. }
        | MessageSubject::RefundAlert { .. }
        | MessageSubject::Address { .. }
        | MessageSubject::AddressChange { .. }
        | MessageSubject::SecondFactor(_)
        | MessageSubject::SignIn { .. }
        | MessageSubject::WaitlistCancelled
        | MessageSubject::Waitlist(_)
        | MessageSubject::Invitation { .. }
        | MessageSubject::OrganizationDecision { .. }
        | MessageSubject::Question { .. } => return String::new(),
    })
}

fn email_status_badge(localizer: &Localizer, state: &MessageStatus) -> (Badge, String) {
    match state {
        MessageStatus::Waiting { because, .. } => {
            (Badge { key: "waiting", name: localizer.t("org-letter-waiting"), kind: "warn" }, because.clone())
        }
        MessageStatus::Sent { .. } => {
            (Badge { key: "sent", name: localizer.t("org-letter-sent"), kind: "good" }, String::new())
        }
        MessageStatus::GivenUp { because, .. } if because == email_delivery::STOPPED_REASON => {
            (Badge { key: "stopped", name: localizer.t("org-letter-stopped"), kind: "" }, String::new())
        }
        MessageStatus::GivenUp { because, .. } => (
            Badge { key: "given-up", name: localizer.t("org-letter-given-up"), kind: "bad" },
            hashed_text::display(because),
        ),
        MessageStatus::Bounced { because, .. } => {
            (Badge { key: "bounced", name: localizer.t("org-letter-bounced"), kind: "bad" }, because.clone())
        }
        MessageStatus::Unwanted { .. } => {
            (Badge { key: "unwanted", name: localizer.t("org-letter-unwanted"), kind: "" }, String::new())
        }
    }
}

fn reference_label(order: &Order) -> &'static str {
    if order.is_imported() {
        "org-imported-reference"
    } else if order.is_paid_at_counter() {
        "counter-reference"
    } else {
        "org-gateway"
    }
}

fn describe_payment(localizer: &Localizer, order: &Order) -> String {
    match &order.payment {
        _ if order.awaits_transfer() => localizer.t("bank-transfer-awaited"),
        _ if order.has_missed_transfer() => localizer.t("bank-transfer-ended"),
        _ if order.is_undone_import() => localizer.t("org-payment-import-undone"),
        _ if order.is_imported() => localizer.t("org-payment-imported"),
        _ if order.is_comp() => localizer.t("comps-title"),
        PaymentStatus::Captured { .. } if order.is_on_invoice() => localizer.t("org-payment-invoice-paid"),
        PaymentStatus::Captured { .. } if order.is_paid_at_counter() => localizer.t(till_payment_key(order)),
        PaymentStatus::Invoiced => localizer.with(
            "org-payment-invoiced",
            "amount",
            &localizer.format_money(order.receivable(), order.currency),
        ),
        PaymentStatus::Free if order.replacement().is_some() => localizer.t("exchange-paid-by-credit"),
        PaymentStatus::Free if order.total > 0 => localizer.t("invoicing-tender-gift-card"),
        PaymentStatus::Free => localizer.t("org-payment-free"),
        PaymentStatus::Pending => localizer.t("org-payment-pending"),
        PaymentStatus::ActionRequired { .. } => localizer.t("org-payment-action"),
        PaymentStatus::Captured { .. } => match order.dispute_state() {
            DisputeState::Undisputed if order.is_charged_back() => {
                localizer.t("org-payment-partly-charged-back")
            }
            DisputeState::Undisputed => localizer.t("org-payment-captured"),
            DisputeState::Open => localizer.t("org-payment-disputed"),
            DisputeState::Lost => localizer.t("dispute-lost"),
        },
        PaymentStatus::Declined { message, .. } => localizer.with("org-payment-declined", "message", message),
    }
}

fn load_gateway_calls(replica: &Replica, order: OrderId) -> Result<Vec<GatewayCall>, Failure> {
    Ok(replica.snapshot()?.ledger()?.gateway_calls(order)?)
}
