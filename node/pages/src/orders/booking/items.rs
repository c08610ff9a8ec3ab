//! The items of the booking page: a performance with its tickets and actions, or gift cards.

use std::borrow::Cow;

use marquee_ledger::OrderId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::orders::eligibility::Party;
use marquee_ledger::orders::order::TicketStatus;
use marquee_services::door::order_status::DoorStatus;
use marquee_services::orders::permissions::{CallerCredentials, OrderRole};
use marquee_services::orders::view::OrderView;
use marquee_services::problem::Problem;
use marquee_services::tickets::attendee_use_cases;
use marquee_texts::FormattedTime;
use marquee_views::catalog::display_text::{
    directions_url, distinct_hall_name, format_door_time, format_order_refund_terms, format_venue,
};
use marquee_views::orders::purchase_details::{ItemState, PurchaseItem, PurchaseTicket};

use super::access::OpenedPurchase;
use super::gift_cards::BookingCards;
use super::status::StatusBadge;
use super::tickets::TicketView;
use crate::exchanges::buyer_exchange::exchangeable_tickets;
use crate::exchanges::review::ExchangeLink;
use crate::refunds::buyer_cancellation::cancellable_tickets;
use crate::site::page_context::PageContext;

/// An item with more seats shows only their number until it is unfolded.
const NAMED_SEATS_MAX: usize = 4;

/// The data of `booking_item.html`.
pub(super) struct ItemView {
    pub(super) id: OrderId,
    /// The path below which the item's actions are.
    pub(super) here: String,
    pub(super) title: String,
    pub(super) start: Option<FormattedTime>,
    pub(super) status: StatusBadge,
    pub(super) has_ended: bool,
    /// The seats with their attendees, or the number of tickets or cards.
    pub(super) contents: String,
    /// The open amount of the item's own invoice.
    pub(super) unpaid: Option<String>,
    /// `None` if the item is always unfolded.
    pub(super) fold: Option<Fold>,
    /// `None` for cards.
    pub(super) place: Option<Place>,
    /// The organizer's reason, which may be empty, if the performance is canceled.
    pub(super) cancellation_reason: Option<String>,
    /// Whether the buyer might still go to the performance, unaware that it is canceled.
    pub(super) needs_cancellation_notice: bool,
    /// Set if the performance was rescheduled after the purchase.
    pub(super) moved: Option<RescheduleNotice>,
    pub(super) tickets: Vec<TicketView>,
    /// The seller's note for visitors, while the tickets are valid.
    pub(super) note: Option<String>,
    pub(super) cards: BookingCards,
    /// Names the item, if the page has others.
    pub(super) covers: Option<String>,
    pub(super) can_cancel: bool,
    pub(super) can_exchange: bool,
    pub(super) can_change_names: bool,
    /// Set for a season ticket, whose terms do not state it.
    pub(super) exchange_deadline: Option<String>,
    /// The refund policy. `None` if no tickets are left to cancel.
    pub(super) policy: Option<String>,
    pub(super) exchanges: Vec<ExchangeLink>,
    /// Whether staff moved the subscriber to these seats.
    pub(super) is_seat_move: bool,
    /// Whether moves have replaced all tickets. The page then shows only the new ones.
    pub(super) is_moved_away: bool,
}

/// The disclosure that hides an item's tickets or cards.
pub(super) struct Fold {
    pub(super) label: Cow<'static, str>,
    pub(super) is_open: bool,
}

/// Where and from when a performance admits.
pub(super) struct Place {
    pub(super) venue: String,
    pub(super) street: String,
    pub(super) map_link: String,
    pub(super) doors: Option<String>,
}

/// Notice of a rescheduled performance, with the buyer's options.
pub(super) struct RescheduleNotice {
    pub(super) anchor: String,
    pub(super) words: String,
    /// Whether the buyer can confirm attendance.
    pub(super) can_confirm: bool,
    pub(super) has_confirmed: bool,
    pub(super) can_refund: bool,
    pub(super) is_free: bool,
}

/// An item as one visitor sees it.
pub(super) struct ItemContext<'p> {
    pub(super) page_context: &'p PageContext,
    purchase: &'p OpenedPurchase,
    pub(super) item: &'p PurchaseItem,
    /// The item's position in the purchase.
    pub(super) position: usize,
    /// The codes of the whole purchase.
    pub(super) codes: &'p [PurchaseTicket],
    pub(super) credentials: CallerCredentials,
    pub(super) door: DoorStatus,
    role: OrderRole,
    /// Whether the page's URL names the item's order.
    is_viewed: bool,
}

impl ItemView {
    /// Lists the items in the sequence of the purchase.
    pub(super) fn list(
        page_context: &PageContext,
        purchase: &OpenedPurchase,
        codes: &[PurchaseTicket],
        viewed: OrderId,
    ) -> Result<Vec<Self>, Problem> {
        let selling = &page_context.app.selling;
        let mut items = Vec::new();
        for (position, item) in purchase.details.items.iter().enumerate() {
            let credentials = purchase.credentials(item.order.id);
            items.push(Self::new(&ItemContext {
                page_context,
                purchase,
                item,
                position,
                codes,
                credentials,
                door: selling.door_status(&item.order)?,
                role: selling
                    .order_role(&item.order, &credentials)
                    .ok_or_else(|| Problem::not_found("order"))?,
                is_viewed: item.order.id == viewed,
            })?);
        }
        Ok(items)
    }

    fn new(context: &ItemContext<'_>) -> Result<Self, Problem> {
        let ItemContext { page_context, item, credentials, role, .. } = context;
        let texts = page_context.texts();
        let now_ms = page_context.app.now_ms();
        let order = &item.order;
        let performance = &item.performance.performance;
        let is_dated = item.date.is_some();
        let is_off = performance.status == PerformanceStatus::Cancelled;
        let can_cancel = is_dated && cancellable_tickets(order, *role, &context.door, now_ms).is_ok();
        let can_exchange = is_dated
            && *role == OrderRole::Buyer
            && credentials.token.is_none_or(|token| !page_context.app.selling.is_member_link(order, token))
            && !exchangeable_tickets(page_context, order, Party::Buyer)?.is_empty();
        let tickets = if is_dated { TicketView::list(context)? } else { Vec::new() };
        let has_tickets = order.tickets.iter().any(|ticket| ticket.status != TicketStatus::Cancelled);
        Ok(Self {
            id: order.id,
            here: format!("/bookings/{}", order.id),
            title: item.title.clone(),
            start: item.date.as_ref().map(|date| date.start.clone()),
            status: StatusBadge {
                key: OrderView::new(order).status,
                name: item.state_text(texts),
                kind: item.state.tag_class(),
            },
            has_ended: item.state.has_ended(),
            contents: context.contents()?,
            unpaid: (context.purchase.has_separate_invoices() && order.receivable() > 0)
                .then(|| texts.money(order.receivable(), order.currency)),
            fold: context.fold(&tickets),
            place: is_dated.then(|| context.place()),
            cancellation_reason: is_off.then(|| performance.cancelled_because.clone()),
            needs_cancellation_notice: item.state == ItemState::PerformanceCanceled
                && now_ms < performance.schedule.ticket_expiry_ms(),
            moved: context
                .reschedule_notice(can_cancel)?
                .filter(|_notice| !is_off && !item.state.has_ended()),
            tickets,
            note: page_context
                .app
                .selling
                .visitor_note(order.event)
                .filter(|_note| item.state == ItemState::Valid),
            cards: if is_dated {
                BookingCards::default()
            } else {
                BookingCards::load(page_context, order, credentials)?
            },
            covers: context.covers(),
            // A subscriber would give up the seat for nothing, unless the performance was rescheduled.
            can_cancel: can_cancel && (!item.kind.is_in_package() || now_ms < order.whole_until_ms),
            can_exchange,
            can_change_names: *role == OrderRole::Buyer
                && !attendee_use_cases::nameable_tickets(&page_context.app, order, false)?.is_empty(),
            exchange_deadline: (can_exchange && item.kind.is_in_package())
                .then(|| context.time(order.cancel_until_ms).text),
            policy: has_tickets.then(|| context.refund_terms()),
            exchanges: context.exchanges(),
            is_seat_move: order.is_seat_move(),
            is_moved_away: order.exchanged_ticket_count() == order.tickets.len()
                && order.successors().iter().all(|later| {
                    context.purchase.details.item(later.order).is_some_and(|new| new.order.is_seat_move())
                }),
        })
    }
}

impl ItemContext<'_> {
    /// Names the item, if an action could be taken to cover others too.
    pub(super) fn covers(&self) -> Option<String> {
        (self.purchase.details.items.len() > 1).then(|| self.item.label())
    }

    pub(super) fn subscription_scope(&self, code: &PurchaseTicket) -> String {
        self.purchase.details.subscription_scope(self.page_context.texts(), &code.items)
    }

    fn time(&self, at_ms: u64) -> FormattedTime {
        let now_ms = self.page_context.app.now_ms();
        self.page_context.texts().format_time(at_ms, &self.item.performance.zone, now_ms)
    }

    fn refund_terms(&self) -> String {
        let now_ms = self.page_context.app.now_ms();
        format_order_refund_terms(
            self.page_context.texts(),
            &self.item.order,
            |at_ms| self.time(at_ms),
            now_ms,
        )
    }

    fn contents(&self) -> Result<String, Problem> {
        let seats = self.item.named_seats(&self.page_context.app)?;
        let has_repeats = seats.windows(2).any(|pair| pair[0] == pair[1]);
        Ok(if (1..=NAMED_SEATS_MAX).contains(&seats.len()) && !has_repeats {
            seats.join(" · ")
        } else {
            self.item.quantity_text(self.page_context.texts())
        })
    }

    fn fold(&self, tickets: &[TicketView]) -> Option<Fold> {
        let texts = self.page_context.texts();
        let items = &self.purchase.details.items;
        if self.item.date.is_none() {
            // A card's code is like cash, and the tickets are shown to door staff.
            let has_tickets = items.iter().any(|item| item.date.is_some());
            return has_tickets.then(|| Fold { label: texts.t("booking-show-cards"), is_open: false });
        }
        let has_series_code = tickets.iter().any(|ticket| ticket.is_fixed && ticket.qr.is_some());
        let needs_own_code = self.codes.iter().any(|code| code.is_fixed)
            && tickets.iter().any(|ticket| !ticket.is_fixed && ticket.qr.is_some());
        (items.len() > 1).then(|| Fold {
            label: texts.t(if needs_own_code { "booking-show-own-codes" } else { "booking-show-tickets" }),
            is_open: self.item.state == ItemState::Valid && (self.is_viewed || has_series_code),
        })
    }

    fn place(&self) -> Place {
        let details = &self.item.performance;
        let hall = distinct_hall_name(details);
        let venue = format_venue(details);
        let is_off = details.performance.status == PerformanceStatus::Cancelled;
        Place {
            venue: if hall.is_empty() { venue } else { format!("{hall}, {venue}") },
            street: details.venue.facts.address.clone(),
            map_link: directions_url(&details.venue.facts),
            doors: format_door_time(self.page_context.texts(), details).filter(|_doors| !is_off),
        }
    }

    fn exchanges(&self) -> Vec<ExchangeLink> {
        let order = &self.item.order;
        // The first link of a seat move would lead to the item that it hides.
        let mut links = ExchangeLink::list(self.page_context, order, |id| self.exchange_link(id))
            .split_off(usize::from(order.is_seat_move()));
        for link in &mut links {
            if let Some(other) = self.purchase.details.item(link.order) {
                link.refer_to_item(self.page_context.texts(), &other.label());
            }
        }
        links
    }

    /// Returns the link to the other side of an exchange. Signing in may open one that is not on the page.
    fn exchange_link(&self, other: OrderId) -> Option<String> {
        if self.purchase.details.item(other).is_some() {
            return Some(format!("#{other}"));
        }
        let found = self.page_context.app.selling.order_with_receipt(other).ok()??;
        found.order.buyer.account.map(|_account| format!("/sign-in?then=/bookings/{other}"))
    }

    /// While a full refund is available, the notice asks the buyer to confirm attendance.
    fn reschedule_notice(&self, can_cancel: bool) -> Result<Option<RescheduleNotice>, Problem> {
        let app = &self.page_context.app;
        let order = &self.item.order;
        // Only buyers who ordered before the performance was rescheduled have this deadline.
        let moved_from_ms = self.item.performance.performance.moved_from_ms;
        let Some(from_ms) = moved_from_ms.filter(|_from| order.whole_until_ms > 0) else { return Ok(None) };
        let mut notice = RescheduleNotice {
            anchor: if self.is_viewed { "moved".to_owned() } else { format!("moved-{}", order.id) },
            words: self.page_context.texts().with("moved-from", "before", self.time(from_ms).text),
            can_confirm: false,
            has_confirmed: false,
            can_refund: false,
            is_free: order.is_free_of_charge(),
        };
        if order.valid_tickets().next().is_some() && app.now_ms() < order.whole_until_ms {
            let terms = app.selling.ledger_performance(order.performance)?.map(|sold| sold.terms);
            let moved_ms = terms
                .and_then(|terms| terms.last_rescheduling())
                .map_or(u64::MAX, |moved| moved.bought_before_ms);
            let is_buyer = self.role == OrderRole::Buyer;
            notice.words = format!("{} {}", notice.words, self.refund_terms());
            notice.has_confirmed = order.valid_tickets().any(|(_index, ticket)| ticket.comes_ms == moved_ms);
            notice.can_confirm = is_buyer
                && !notice.has_confirmed
                && order.valid_tickets().any(|(_index, ticket)| ticket.transferred.is_none());
            notice.can_refund = is_buyer && can_cancel;
        }
        Ok(Some(notice))
    }
}
