//! JSON representations of orders and tickets.

use marquee_formats::timestamps::{format_local_time, format_timestamp};
use marquee_http::App;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::catalog::terms::RefundPolicy;
use marquee_ledger::command::CancellingParty;
use marquee_ledger::money::PurchaseView;
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::{Order, PaymentStatus, Ticket};
use marquee_ledger::orders::purchase::PurchaseRecord;
use marquee_ledger::tickets::attendees::Attendees;
use marquee_ledger::{AccountId, BookingNumber, EventId, OrderId, OrderKind, PerformanceId, TicketId};
use marquee_services::catalog::hall::HallMap;
use marquee_services::door::order_status::DoorStatus;
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::orders::permissions::{CallerCredentials, OrderRole, TicketRole, transfer_token};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::orders::view::{OrderView, order_status_name, refund_status_name, ticket_status_name};
use marquee_services::problem::Problem;
use marquee_services::sales::{PerformanceDetails, SalesService};
use serde::Serialize;
use serde_json::Number;
use utoipa::ToSchema;

use super::history::{HistoryEntryBody, action_name, name_api_keys, render_history};
use super::purchase_body::{ChargebackBalanceBody, PurchaseBody};
use crate::customers::bodies::MarketingConsentBody;
use crate::exchanges::body::ExchangeBody;
use crate::orders::lines::{OrderAnswerBody, OrderLineBody, PriceBreakdown, TaxTotalBody};
use crate::references::MoneyBody;

/// An order.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Order)]
pub struct OrderBody {
    /// Unique id of the order.
    #[schema(value_type = String, example = "ord_01kc0000000000000000000000")]
    id: OrderId,
    /// Booking number, short enough to read aloud. It does not grant access to the order.
    #[schema(example = "7-4K2PQ")]
    number: String,
    /// A guest's access token for the order. Returned only when the order is created.
    token: Option<String>,
    /// `awaiting_payment`, `lapsed`, `booked`, `declined`, `unfulfilled` or `cancelled`.
    #[schema(example = "booked")]
    status: &'static str,
    /// The performance.
    #[schema(value_type = String)]
    performance_id: PerformanceId,
    /// The event.
    #[schema(value_type = String)]
    event_id: EventId,
    /// Title of the event.
    event_title: String,
    /// The venue's name.
    venue_name: String,
    /// Present if the order is for gift cards or passes. Its `tickets` are then those cards, `event_title` is the
    /// product's name, and there is no event or performance to look up.
    #[serde(skip_serializing_if = "Option::is_none")]
    card_product_id: Option<String>,
    /// The buyer's message on those cards. Present only in the account's export.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) card_message: Option<String>,
    /// Start time of the performance. For gift cards and passes, the time of sale.
    starts_at: String,
    /// Start time in the venue's time zone.
    local_starts_at: String,
    /// Time at which the order was placed.
    placed_at: String,
    /// The price when the order was placed, including tax and fees. Cancellations do not change it or its lines.
    total: MoneyBody,
    /// The total without tax. Null if the tax is not recorded.
    net: Option<MoneyBody>,
    /// The tax in the total. Null if the tax is not recorded.
    tax: Option<MoneyBody>,
    /// The sums of the lines by tax rate.
    tax_totals: Vec<TaxTotalBody>,
    /// The promo code that was applied.
    promo_code: Option<String>,
    /// The items that sum to the total. Empty if the tax is not recorded.
    lines: Vec<OrderLineBody>,
    /// The buyer's answers to the checkout questions.
    answers: Vec<OrderAnswerBody>,
    /// The recipient of the invoice, as lines of text.
    billing_address: Option<String>,
    /// The unpaid part of the invoice. Present only for an order sold on invoice or paid by bank transfer.
    #[serde(skip_serializing_if = "Option::is_none")]
    amount_due: Option<MoneyBody>,
    /// How to pay. Present only while the order awaits a bank transfer.
    #[serde(skip_serializing_if = "Option::is_none")]
    bank_transfer: Option<BankTransferBody>,
    /// Sum of the refunds that are owed to the buyer but failed, wait for a dispute, or must be paid by staff.
    /// Omitted if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    amount_owed: Option<MoneyBody>,
    /// The open amounts after a lost dispute, if any. Visible to the event's organizer and support.
    #[serde(skip_serializing_if = "Option::is_none")]
    chargeback: Option<ChargebackBalanceBody>,
    /// Name of the seller.
    #[serde(skip_serializing_if = "Option::is_none")]
    seller: Option<String>,
    /// The operator's fee on an order that was charged on the seller's own gateway account. Visible to the event's
    /// organizer and support.
    #[serde(skip_serializing_if = "Option::is_none")]
    platform_fee: Option<MoneyBody>,
    /// The part of `platform_fee` that refunds have returned to the seller.
    #[serde(skip_serializing_if = "Option::is_none")]
    platform_fee_refunded: Option<MoneyBody>,
    /// The marketing consent that was given or withdrawn with this order. Omitted if the buyer made no choice.
    #[serde(skip_serializing_if = "Option::is_none")]
    marketing_consent: Option<MarketingConsentBody>,
    /// Status of the payment.
    payment: PaymentBody,
    /// The order's tickets.
    tickets: Vec<TicketBody>,
    /// The order's refunds.
    refunds: Vec<RefundBody>,
    /// Buyer changes, and cancellations without a refund. Visible to the event's organizer and support.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<OrderRemarkBody>,
    /// Everything that happened to the order, oldest first. Visible to the event's organizer and support.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    history: Vec<HistoryEntryBody>,
    /// The refund policy agreed at purchase.
    refund_policy: RefundPolicyBody,
    /// Deadline for cancellation by the buyer. For a free order, it is usually the start of the performance.
    cancel_until: String,
    /// Ids of the tickets that the buyer can cancel now. Excludes used and transferred tickets, and those sold
    /// by a box office or reseller. Tickets with a group discount may have to be canceled together.
    #[schema(value_type = Vec<String>)]
    cancellable_tickets: Vec<TicketId>,
    /// Amount refunded if the buyer cancels all `cancellable_tickets` now.
    refund_if_cancelled_now: MoneyBody,
    /// Ids of the tickets that the buyer can exchange now. Omitted if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>)]
    exchangeable_tickets: Vec<TicketId>,
    /// The exchange that the order was placed for. It took place if the order is or was `booked`.
    #[serde(skip_serializing_if = "Option::is_none")]
    exchange: Option<ExchangeBody>,
    /// All orders, lines and payments of the purchase, if it has split payments or changed after its sale.
    /// May be omitted in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    purchase: Option<PurchaseBody>,
    /// Position and hash of the entry in the hash-chained journal that records the order's current state.
    receipt: Option<JournalReceiptBody>,
}

/// The status of a payment.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Payment)]
struct PaymentBody {
    /// `free`, `pending`, `action_required`, `captured`, `declined`, or `invoiced` until an invoice is paid. An
    /// exchange for which nothing was due is `free`. So is an order that gift cards paid in full; see `purchase`.
    #[schema(example = "captured")]
    status: &'static str,
    /// URL at which the buyer must complete the payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
    /// Machine-readable reason for a declined payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
    /// The gateway's reason for a declined payment, in English. It may be worded for developers, so choose the buyer's
    /// text by `code`.
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<String>,
}

/// The bank transfer that an order awaits.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BankTransfer)]
pub struct BankTransferBody {
    /// The seller's bank details, as lines of text.
    instructions: String,
    /// The text that the transfer must carry: the booking number.
    #[schema(example = "7-4K2PQ")]
    reference: String,
    /// Time by which the money must arrive. The order expires after a grace period.
    due_at: String,
    /// The seller's IBAN without spaces, or null. It is also part of `instructions`.
    iban: Option<String>,
    /// The sum of the partial payments.
    amount_received: MoneyBody,
}

impl OrderBody {
    /// Removes the link with which anybody could complete a pending payment.
    pub(crate) fn remove_payment_url(&mut self) {
        self.payment.url = None;
    }
}

impl BankTransferBody {
    /// Returns the payment instructions, or `None` if no bank transfer is due.
    pub fn for_order(selling: &SalesService, order: &Order) -> Option<Self> {
        let due = order.transfer_due()?;
        let bank = selling.bank_details(order.performance);
        Some(Self {
            instructions: due.instructions_with(bank.as_ref()),
            reference: BookingNumber::from(order.id).to_string(),
            due_at: format_timestamp(due.due_at_ms),
            iban: bank.map(|bank| bank.iban.as_str().to_owned()),
            amount_received: MoneyBody::new(order.transfer_received(), order.currency),
        })
    }
}

/// A ticket of an order.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Ticket)]
pub struct TicketBody {
    /// Unique id of the ticket.
    #[schema(value_type = String, example = "tkt_01kc0000000000000000000001")]
    id: TicketId,
    /// `pending`, `valid`, `cancelled`, or `blocked` if the payment is disputed or staff deny entry.
    #[schema(example = "valid")]
    status: &'static str,
    /// Whether the ticket was used for entry. Visible to the event's organizer and support.
    #[serde(skip_serializing_if = "Option::is_none")]
    used: Option<bool>,
    /// The order that replaced the ticket. An exchanged ticket is `cancelled`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    exchanged_for: Option<OrderId>,
    /// The section's name.
    section: String,
    /// The row; null in an area.
    row: Option<String>,
    /// The seat's number; null in an area.
    number: Option<String>,
    /// The area's name; null for a seat.
    area: Option<String>,
    /// `wheelchair` for a wheelchair space, or `companion` for a companion seat. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    seat_kind: Option<&'static str>,
    /// The price category's key.
    price_category: String,
    /// The concession's key.
    concession: String,
    /// Price of the ticket.
    price: MoneyBody,
    /// The code scanned at the door. Null unless the ticket is valid and the caller holds it.
    /// Also null during a pending transfer. After a transfer, only the new holder sees the code.
    code: Option<String>,
    /// The seat's barcode for all performances of its fixed series, if it admits to this one. It needs the same access
    /// as `code`, and lists that span venues may omit it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "series_barcode")]
    subscription_barcode: Option<String>,
    /// The event's note for visitors. Omitted if there is none, or if `code` is null.
    #[serde(skip_serializing_if = "Option::is_none")]
    visitor_note: Option<String>,
    /// The name that was entered for this ticket. Omitted if there is none; the ticket then shows its holder's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    attendee: Option<String>,
    /// The ticket holder, if not the buyer.
    holder: Option<TicketHolderBody>,
    /// Name of the person who transferred the ticket to its holder.
    #[serde(rename = "given_by")]
    transferred_by: Option<String>,
    /// The pending transfer. Visible to its sender, its recipient, the seller and support.
    offer: Option<PendingTransferBody>,
}

/// The holder of a transferred ticket.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TicketHolder)]
struct TicketHolderBody {
    /// The holder's name.
    name: String,
    /// The holder's e-mail address. Visible only to the holder, the seller and support.
    email: Option<String>,
}

/// A pending ticket transfer. The ticket admits nobody until it is accepted or cancelled.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TicketOffer)]
struct PendingTransferBody {
    /// The recipient's name.
    name: String,
    /// The recipient's e-mail address. Null if the caller uses the transfer link.
    email: Option<String>,
    /// Token that accepts the transfer; send it to the recipient. Visible only to the sender.
    token: Option<String>,
    /// Path of the page that accepts the transfer. Visible only to the sender.
    #[schema(example = "/tickets/tkt_01kc0000000000000000000001?key=3q2-7wAAAAAAAAAAAAAAAA")]
    link: Option<String>,
}

/// A refund.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Refund)]
struct RefundBody {
    /// Number of the refund within its order.
    id: u16,
    /// The refunded amount.
    amount: MoneyBody,
    /// The reason shown to the buyer.
    reason: String,
    /// `requested`, `settled`, `held` (waits for a dispute), `failed`, `retried` (a later refund replaces it),
    /// `dropped` (the money was returned by a chargeback or at the gateway), `paid_otherwise` or `written_off`;
    /// for chargebacks `disputed`, `dispute_won` or `dispute_lost`.
    #[schema(example = "settled")]
    status: &'static str,
    /// Time at which the refund was requested.
    requested_at: String,
    /// Account that issued the refund, if not the buyer. Visible to the event's organizer and support.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    by: Option<AccountId>,
}

/// A change to an order that involved no payment or refund.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderRemark)]
struct OrderRemarkBody {
    /// `cancelled` (tickets cancelled without a refund) or `buyer_changed` (new name or e-mail address).
    #[schema(example = "buyer_changed")]
    what: &'static str,
    /// The reason that was given.
    reason: String,
    /// Time of the change.
    at: String,
    /// Account that made the change, if not the buyer.
    #[schema(value_type = Option<String>)]
    by: Option<AccountId>,
}

/// The cancellation deadline and refund share for a buyer.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderRefundPolicy)]
struct RefundPolicyBody {
    /// Cancellation deadline, in hours before the start.
    #[schema(value_type = f64, example = 48)]
    until_hours_before: Number,
    /// Percentage of the price that is refunded.
    #[schema(value_type = f64, example = 100)]
    share_percent: Number,
}

/// The entry in the hash-chained journal that records the order's current state.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Receipt)]
struct JournalReceiptBody {
    /// Index of the journal entry.
    index: u64,
    /// Hash of the journal up to this entry, in hexadecimal.
    chain: String,
}

/// The performance, venue and seat map needed to render an order.
pub struct OrderRenderer<'a> {
    app: &'a App,
    details: PerformanceDetails,
    map: std::sync::Arc<HallMap>,
    records: &'a RemoteRecords,
}

impl<'a> OrderRenderer<'a> {
    /// Prepares to render the orders of one performance, which may be unpublished.
    ///
    /// # Errors
    /// If this node's catalog copy lacks the performance, or its seat map cannot be read.
    pub fn for_performance(app: &'a App, performance: PerformanceId) -> Result<Self, Problem> {
        // A performance that has orders is never removed from the catalog.
        let details = app
            .selling
            .performance_details_or_draft(performance)
            .ok_or_else(|| Problem::not_found("performance"))?;
        let map = app.selling.seat_map(&details.performance)?;
        Ok(Self { app, details, map, records: RemoteRecords::none() })
    }

    /// Adds the records that are needed to render an order away from its venue's leader.
    pub fn with_records(self, records: &'a RemoteRecords) -> Self {
        Self { records, ..self }
    }

    /// Renders the order for the caller. Set `with_token` only for the guest who has just placed it.
    pub fn render_order(
        &self,
        stored: &OrderWithReceipt,
        credentials: &CallerCredentials,
        with_token: bool,
    ) -> Result<OrderBody, Problem> {
        let OrderWithReceipt { order, receipt } = stored;
        let view = OrderView::new(order);
        let money = |amount| MoneyBody::new(amount, order.currency);
        let PerformanceDetails { performance, event, venue, zone, .. } = &self.details;
        let starts_at_ms = self.details.supplied_at_ms(order);
        let selling = &self.app.selling;
        let now_ms = self.app.now_ms();
        let is_for_seller = selling.may_manage_order(order, credentials);
        let door = self.records.door_status(selling, order)?;
        let cancellable = order.cancellable_by_buyer(&door.used, now_ms);
        let purchase = self.records.purchase_view(selling, order)?;
        let refund = purchase.cancellation_refund(&cancellable, CancellingParty::Buyer, now_ms);
        let owed: i64 = order.debts().iter().map(|debt| debt.amount).sum();
        let history = if is_for_seller {
            let attendances = self.records.ticket_attendances(selling, order)?;
            let mut entries =
                render_history(order, &attendances, &self.records.answer_changes(selling, order)?);
            name_api_keys(&self.app.replica.catalog_cache().read(), &mut entries);
            entries
        } else {
            Vec::new()
        };
        // An index fits in a `u8`, because an order has at most 200 tickets.
        let cancellable_tickets = cancellable.iter().map(|index| order.id.ticket(*index as u8)).collect();
        let exchangeable = order.exchangeable_by_buyer(performance.rules(), &door.used, now_ms);
        let attendees = self.records.attendees(selling, order)?;
        let tickets = (0..).zip(&order.tickets);
        let tickets = tickets
            .map(|(index, ticket)| self.render_ticket(&view, index, ticket, &door, &attendees, credentials));
        let platform_fee = view.platform_fee.filter(|_fee| is_for_seller);
        let PriceBreakdown { net, tax, tax_totals, promo_code, lines } =
            PriceBreakdown::new(order.pricing.as_deref(), order.currency);
        Ok(OrderBody {
            id: order.id,
            number: BookingNumber::from(order.id).to_string(),
            token: with_token.then(|| guest_tokens::encode(order.secret)),
            status: order_status_name(order.status),
            performance_id: order.performance,
            event_id: order.event,
            event_title: event.facts.title.clone(),
            venue_name: venue.facts.name.clone(),
            card_product_id: (order.kind() == OrderKind::GiftCardSale).then(|| order.performance.to_string()),
            card_message: None,
            starts_at: format_timestamp(starts_at_ms),
            local_starts_at: format_local_time(starts_at_ms, zone),
            placed_at: format_timestamp(order.placed_at_ms),
            total: money(order.total),
            net,
            tax,
            tax_totals,
            promo_code,
            lines,
            answers: view.answers.iter().map(OrderAnswerBody::from).collect(),
            billing_address: view.billing_address.map(str::to_owned),
            marketing_consent: order
                .choice
                .marketing
                .map(|choice| MarketingConsentBody::new(choice, order.placed_at_ms)),
            amount_due: view.amount_due.map(money),
            bank_transfer: BankTransferBody::for_order(selling, order),
            amount_owed: (owed > 0).then(|| money(owed)),
            chargeback: ChargebackBalanceBody::for_account(
                purchase.account().filter(|_account| is_for_seller),
                order.currency,
            ),
            seller: Some(selling.order_seller_name(order)).filter(|seller| !seller.is_empty()),
            platform_fee: platform_fee.map(money),
            platform_fee_refunded: platform_fee.map(|_fee| money(order.refunded_platform_fee())),
            payment: render_payment(&view),
            tickets: tickets.collect(),
            refunds: render_refunds(order, is_for_seller),
            remarks: if is_for_seller { render_remarks(order) } else { Vec::new() },
            history,
            refund_policy: render_refund_policy(order.refund_policy),
            cancel_until: format_timestamp(if order.kind() == OrderKind::GiftCardSale {
                order.placed_at_ms
            } else {
                order.cancel_until_ms
            }),
            cancellable_tickets,
            refund_if_cancelled_now: money(refund),
            exchangeable_tickets: exchangeable.iter().map(|index| order.id.ticket(*index as u8)).collect(),
            exchange: order.replacement().map(|old| ExchangeBody::new(old, order.total, order.currency)),
            purchase: self.render_purchase(&purchase)?,
            receipt: receipt.as_ref().map(|link| JournalReceiptBody {
                index: link.index,
                chain: data_encoding::HEXLOWER.encode(&link.hash),
            }),
        })
    }

    fn render_purchase(&self, purchase: &PurchaseView<'_>) -> Result<Option<PurchaseBody>, Problem> {
        let order = purchase.order();
        let state = purchase.state();
        let record = match state.filter(|state| state.is_stored) {
            Some(state) => Some(PurchaseRecord::with_cards(
                order.purchase_id(),
                state.orders.clone(),
                Some(&state.purchase),
            )),
            None => self.records.purchase(&self.app.selling, order)?,
        };
        Ok(record.map(|record| PurchaseBody::new(record, state.map(|state| &state.purchase), order.currency)))
    }

    /// Renders one ticket for the caller.
    pub(crate) fn render_ticket(
        &self,
        view: &OrderView<'_>,
        index: u8,
        ticket: &Ticket,
        door: &DoorStatus,
        attendees: &Attendees,
        credentials: &CallerCredentials,
    ) -> TicketBody {
        let order = view.order;
        let place = &ticket.place;
        let performance = &self.details.performance;
        let derived = view.ticket(index.into(), performance, &self.map, Some(door));
        let role = self.app.selling.ticket_role(order, index, credentials);
        let code = self.app.selling.ticket_code(order, index, performance, credentials);
        let subscription_barcode = code
            .as_ref()
            .filter(|_code| order.is_package())
            .and_then(|_code| self.app.selling.subscription_barcode(order, index).ok()?);
        TicketBody {
            id: order.id.ticket(index),
            // The API reports an exchanged ticket as canceled.
            status: derived.exchanged_for.map_or(derived.status, |_later| ticket_status_name(ticket.status)),
            used: self
                .app
                .selling
                .may_manage_order(order, credentials)
                .then(|| door.is_used(usize::from(index))),
            exchanged_for: derived.exchanged_for,
            section: derived.section.to_owned(),
            row: derived.row.map(str::to_owned),
            number: derived.number.map(str::to_owned),
            area: derived.area.map(str::to_owned),
            seat_kind: self.map.seat_kind(place.place),
            price_category: self.map.category(place.category).to_owned(),
            concession: derived.concession.to_owned(),
            price: MoneyBody::new(place.price, order.currency),
            visitor_note: code.as_ref().and_then(|_code| self.app.selling.visitor_note(order.event)),
            code,
            subscription_barcode,
            attendee: attendees
                .get(index.into())
                .filter(|_name| role != Some(TicketRole::Invited))
                .map(str::to_owned),
            transferred_by: ticket.transferred.as_ref().map(|transferred| transferred.from.name.clone()),
            holder: ticket.transferred.as_ref().map(|transferred| TicketHolderBody {
                name: transferred.holder.name.clone(),
                email: role
                    .is_some_and(TicketRole::may_see_email_addresses)
                    .then(|| transferred.holder.email.clone()),
            }),
            offer: role.and_then(|role| render_pending_transfer(order, index, ticket, role)),
        }
    }

    pub(crate) const fn details(&self) -> &PerformanceDetails {
        &self.details
    }
}

/// Renders the parts of a pending transfer that the caller may see. Once the buyer has transferred a ticket,
/// the buyer cannot see transfers by its new holder.
fn render_pending_transfer(
    order: &Order,
    index: u8,
    ticket: &Ticket,
    role: TicketRole,
) -> Option<PendingTransferBody> {
    let to = ticket.offered.as_ref().filter(|_to| role != TicketRole::Of(OrderRole::Buyer))?;
    let token =
        transfer_token(order, index).filter(|_token| role == TicketRole::Holder).map(guest_tokens::encode);
    Some(PendingTransferBody {
        name: to.name.clone(),
        email: role.may_see_email_addresses().then(|| to.email.clone()),
        link: token.as_ref().map(|token| ticket_link(order.id.ticket(index), token)),
        token,
    })
}

/// Returns the path of a ticket's page, including its access token.
pub fn ticket_link(id: TicketId, token: &str) -> String {
    format!("/tickets/{id}?key={token}")
}

fn render_payment(view: &OrderView<'_>) -> PaymentBody {
    let mut body = PaymentBody { status: view.payment_status, url: None, code: None, message: None };
    if let PaymentStatus::ActionRequired { url } = &view.order.payment {
        body.url = Some(url.clone());
    } else if let PaymentStatus::Declined { code, message } = &view.order.payment {
        body.code = Some(code.clone());
        body.message = Some(message.clone());
    }
    body
}

fn render_refunds(order: &Order, is_for_seller: bool) -> Vec<RefundBody> {
    let refunds = (0..).zip(&order.refunds).map(|(id, refund)| RefundBody {
        id,
        amount: MoneyBody::new(refund.amount, order.currency),
        reason: refund.reason.clone(),
        status: refund_status_name(&refund.status),
        requested_at: format_timestamp(refund.requested_at_ms),
        by: refund.by.filter(|_by| is_for_seller),
    });
    refunds.collect()
}

fn render_remarks(order: &Order) -> Vec<OrderRemarkBody> {
    let remarks = order.remarks().filter(|(_at_ms, remark)| {
        matches!(remark.action, OrderAction::Cancelled { .. } | OrderAction::BuyerChanged { .. })
    });
    let remarks = remarks.map(|(at_ms, remark)| OrderRemarkBody {
        what: action_name(remark.action),
        reason: remark.reason.clone(),
        at: format_timestamp(at_ms),
        by: remark.by,
    });
    remarks.collect()
}

fn render_refund_policy(policy: RefundPolicy) -> RefundPolicyBody {
    RefundPolicyBody {
        until_hours_before: divide_to_json_number(policy.until_ms_before, 3_600_000),
        share_percent: divide_to_json_number(u64::from(policy.share_basis_points), 100),
    }
}

/// Divides, returning an integer if the result is exact.
fn divide_to_json_number(number: u64, by: u64) -> Number {
    let exact = || number.is_multiple_of(by).then(|| Number::from(number / by));
    exact().or_else(|| Number::from_f64(number as f64 / by as f64)).unwrap_or_else(|| Number::from(0))
}
