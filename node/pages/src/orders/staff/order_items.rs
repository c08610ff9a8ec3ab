//! The items of a purchase on the seller's order page, each with its tickets and the actions that cover only it.

use marquee_ledger::door::TicketAttendance;
use marquee_ledger::orders::answers::AnswerChange;
use marquee_ledger::orders::eligibility::{Action, Party};
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::door::order_status::StaffRecords;
use marquee_services::orders::permissions::{OrderRole, TicketRole};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::orders::view::OrderView;
use marquee_services::problem::Problem;
use marquee_services::tickets::attendee_use_cases;
use marquee_state::organizations::Permission;
use marquee_texts::FormattedTime;
use marquee_views::catalog::display_text::{distinct_hall_name, format_seat_with_kind, format_venue};
use marquee_views::orders::purchase_details::{ItemState, PurchaseDetails, PurchaseItem};

use super::order_lines::OrderLinesView;
use super::order_list::{has_unpaid_invoice, order_badge, unpaid_badge};
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Badge;
use crate::exchanges::buyer_exchange::exchangeable_tickets;
use crate::exchanges::review::ExchangeLink;
use crate::exchanges::staff_exchange::may_exchange;
use crate::gift_cards::balance::CardView;
use crate::refunds::staff_refund::can_refund;
use crate::site::page_context::PageContext;
use crate::transfers::buyer_transfer::describe_recipient;

pub(super) struct ItemSection {
    pub(crate) id: OrderId,
    pub(crate) path: String,
    pub(crate) number: BookingNumber,
    pub(crate) title: String,
    pub(crate) when: Option<FormattedTime>,
    pub(crate) place: String,
    pub(crate) status: Badge,
    /// The name and e-mail address of the item's buyer, if they differ from those beside the purchase.
    pub(super) other_buyer: Option<String>,
    pub(crate) tickets: Vec<TicketRow>,
    pub(crate) total: String,
    /// The open amount of the item's own invoice.
    pub(super) unpaid: Option<String>,
    pub(crate) exchanges: Vec<ExchangeLink>,
    /// The note that scanners show; may be empty.
    pub(super) door_note: String,
    /// The buyer's cancellation deadline, if the buyer has tickets that they may cancel.
    pub(super) cancel_until: Option<FormattedTime>,
    pub(super) breakdown: OrderLinesView,
    /// States the refundable amount, or why there is none.
    pub(super) refundable: String,
    /// The message key of the link to the refund form. `None` if there is nothing to refund or cancel.
    pub(super) refund_key: Option<&'static str>,
    pub(super) can_exchange: bool,
    pub(super) can_transfer: bool,
    pub(super) can_change_names: bool,
    pub(super) can_correct_answers: bool,
    /// The buyer's link to the item, if it differs from that of the purchase.
    pub(crate) link: Option<String>,
    pub(crate) attendance: Vec<TicketAttendance>,
    pub(super) answer_changes: Vec<AnswerChange>,
}

pub(super) struct TicketRow {
    pub(crate) place: String,
    pub(crate) kind: String,
    /// Names the ticket in the order's lines and history.
    pub(crate) label: String,
    pub(crate) price: String,
    pub(crate) status: Badge,
    pub(super) attendee: Option<String>,
    /// The holder or the recipient of a pending transfer, if that is not the buyer.
    pub(super) whose: Option<String>,
    /// The gift card or pass that was sold as this ticket.
    pub(crate) card: Option<CardView>,
    /// The message key of the reason why that card cannot be refunded.
    refund_obstacle: Option<&'static str>,
}

/// Returns whether a purchase has several items, and a valid one has not started.
pub(crate) fn has_remaining_dates(page_context: &PageContext, purchase: &PurchaseDetails) -> bool {
    let now_ms = page_context.app.now_ms();
    let is_remaining = |item: &PurchaseItem| {
        item.state == ItemState::Valid && item.date.as_ref().is_some_and(|date| date.starts_at_ms > now_ms)
    };
    has_several_products(purchase) && purchase.items.iter().any(is_remaining)
}

/// Names the item that an order's payment is for. It is empty if the payment also covers other items, or there are none.
pub(super) fn payment_scope(purchase: &PurchaseDetails, item: &PurchaseItem) -> String {
    let covered = purchase.items.iter().filter(|other| other.order.payer_id() == item.order.id).count();
    if covered > 1 || purchase.items.len() == 1 { String::new() } else { item.label() }
}

/// An exchanged item does not count, because its replacement does.
fn has_several_products(purchase: &PurchaseDetails) -> bool {
    purchase.items.iter().filter(|item| item.state != ItemState::Exchanged).count() > 1
}

impl ItemSection {
    /// `opened` is the order in the page's URL.
    pub(crate) fn new(
        organizer: &OrganizerContext,
        purchase: &PurchaseDetails,
        item: &PurchaseItem,
        opened: &Order,
    ) -> Result<Self, Problem> {
        let page_context = &organizer.page_context;
        let localizer = &organizer.localizer;
        let order = &item.order;
        let details = &item.performance;
        let money = |amount| localizer.format_money(amount, order.currency);
        let StaffRecords { door_note, attendance, answer_changes } =
            page_context.app.selling.staff_records(order)?;
        let view = page_context.app.selling.purchase_view(order)?;
        let tickets = ticket_rows(organizer, item, &attendance)?;
        let valid = tickets.iter().filter(|ticket| ticket.status.key == "valid");
        let obstacle = valid.map(|ticket| ticket.refund_obstacle).reduce(Option::and).flatten();
        let seats: Vec<String> = tickets.iter().map(|ticket| ticket.place.clone()).collect();
        // The deadline of a season ticket is one for exchanges.
        let can_buyer_cancel = !item.kind.is_in_package()
            && attendance.iter().enumerate().any(|(index, scans)| {
                order.permits(Action::Cancel, Party::Buyer, index, scans.is_used()).is_ok()
            });
        let can_edit = organizer.grant.has(Permission::EditOrders);
        let hall = distinct_hall_name(details);
        let venue = format_venue(details);
        let buyer = &order.buyer;
        Ok(Self {
            id: order.id,
            path: organizer.order_path(order.id),
            number: order.id.into(),
            title: item.title.clone(),
            when: item.date.as_ref().map(|date| localizer.format_time(date.starts_at_ms, &details.zone)),
            place: if hall.is_empty() || item.date.is_none() { venue } else { format!("{hall}, {venue}") },
            status: unpaid_badge(localizer, purchase, item).unwrap_or_else(|| item_badge(localizer, item)),
            other_buyer: (buyer.name != opened.buyer.name || buyer.email != opened.buyer.email)
                .then(|| format!("{} {}", buyer.name, buyer.email)),
            tickets,
            total: money(order.total),
            unpaid: (has_unpaid_invoice(order) && !payment_scope(purchase, item).is_empty())
                .then(|| money(order.receivable())),
            exchanges: ExchangeLink::list(page_context, order, |other| {
                purchase.item(other).map(|_item| format!("#item-{other}"))
            }),
            door_note: door_note.text,
            cancel_until: can_buyer_cancel
                .then(|| localizer.format_time(order.cancel_until_ms, &details.zone)),
            breakdown: OrderLinesView::new(localizer, &view, &seats),
            refundable: match obstacle {
                Some(key) => localizer.t(key),
                None => localizer.with("org-refundable", "amount", &money(view.max_refund(&[]))),
            },
            refund_key: (can_refund(&view) && obstacle.is_none() && organizer.grant.has(Permission::Refund))
                .then(|| match (has_several_products(purchase), item.date.is_some()) {
                    (false, _) => "org-refund",
                    (true, true) => "org-purchase-refund-date",
                    (true, false) => "org-purchase-refund-cards",
                }),
            can_exchange: may_exchange(organizer)
                && !exchangeable_tickets(page_context, order, Party::Seller)?.is_empty(),
            can_transfer: can_edit && item.state == ItemState::Valid && !item.seats.is_empty(),
            can_change_names: can_edit
                && !attendee_use_cases::nameable_tickets(&page_context.app, order, true)?.is_empty(),
            can_correct_answers: can_edit
                && !order.correctable_questions(&details.performance.rules().questions).is_empty(),
            link: None,
            attendance,
            answer_changes,
        })
    }
}

/// Returns the order's badge, unless the state of its performance says more.
fn item_badge(localizer: &Localizer, item: &PurchaseItem) -> Badge {
    let badge = order_badge(localizer, &item.order);
    if !matches!(item.state, ItemState::Past | ItemState::PerformanceCanceled) {
        return badge;
    }
    Badge { name: item.state_text(localizer.texts()).into_owned(), kind: item.state.tag_class(), ..badge }
}

fn ticket_rows(
    organizer: &OrganizerContext,
    item: &PurchaseItem,
    attendance: &[TicketAttendance],
) -> Result<Vec<TicketRow>, Problem> {
    let selling = &organizer.app.selling;
    let localizer = &organizer.localizer;
    let order = &item.order;
    let performance = &item.performance.performance;
    let hall = selling.seat_map(performance)?;
    let door = selling.door_status(order)?;
    let view = OrderView::new(order);
    let attendees = RemoteRecords::none().attendees(selling, order)?;
    let has_cards =
        !item.kind.is_admission() && matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled);
    let rows = (0..=u8::MAX).zip(&order.tickets).zip(attendance).map(|((index, ticket), scans)| {
        let words = localizer.format_ticket_line(&hall, &performance.sale, &ticket.place);
        let status = view.ticket(usize::from(index), performance, &hall, Some(&door)).status;
        let state = if has_cards { selling.sold_gift_card(order.id.ticket(index))? } else { None };
        let card = state.as_ref().map(|state| CardView::new(&organizer.page_context, state));
        let mut status = ticket_badge(localizer, status, scans.is_used());
        if let Some(card) = card.as_ref().filter(|card| !card.is_active && status.key == "valid") {
            status.name.clone_from(&card.status);
            status.kind = "warn";
        }
        Ok::<_, Problem>(TicketRow {
            place: words.place,
            kind: words.kind,
            label: format_seat_with_kind(localizer.texts(), &hall, ticket.place.place),
            card,
            refund_obstacle: state.and_then(|state| {
                if state.card.is_adjusted {
                    return Some("office-refused-card-adjusted");
                }
                (state.available < ticket.place.price).then_some("office-refused-card-spent")
            }),
            price: localizer.format_money(ticket.place.price, order.currency),
            status,
            attendee: attendees.get(index.into()).map(str::to_owned),
            whose: describe_recipient(localizer.texts(), ticket, Some(TicketRole::Of(OrderRole::Seller))),
        })
    });
    rows.collect()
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
