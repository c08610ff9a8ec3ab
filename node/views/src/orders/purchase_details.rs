//! The one view of a purchase, which the buyer's pages, the back office, the till, support and e-mails render.
//!
//! It is built from the orders that the reader may see, so it never reveals another one.

use std::borrow::Cow;

use marquee_compile_once::compile_once;
use marquee_http::App;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::tickets::attendees::Attendees;
use marquee_ledger::{BookingNumber, Order, OrderId, OrderKind};
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::purchases::before_seat_moves;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::orders::view::OrderView;
use marquee_services::packages::queries::SubscriptionBarcodesQuery;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::partition::Partition;
use marquee_texts::{FormattedTime, Texts};

use super::purchase_summary::PurchaseSummary;
use crate::catalog::display_text::{format_seat_with_kind, title_with_formats, with_attendee};
use crate::catalog::start_text::format_start;
use crate::packages::pass_wording::pass_key;

/// A purchase, worded in the reader's language.
#[derive(Clone)]
pub struct PurchaseDetails {
    /// The order that identifies the purchase to this reader, and whose number is the purchase's.
    pub id: OrderId,
    /// The name of the package or the title of the next item, followed by the number of further products.
    pub title: String,
    /// The package's name, if all items belong to that package.
    pub package: Option<String>,
    /// The most relevant state of any item, so a purchase is valid while any item is.
    pub state: ItemState,
    /// The current items by date, then the current undated ones, then the ended ones by date. Never empty.
    pub items: Vec<PurchaseItem>,
}

/// One order of a purchase: the tickets for a performance, or gift cards.
#[derive(Clone)]
pub struct PurchaseItem {
    /// The stored order.
    pub order: Order,
    /// The product that the order sells.
    pub kind: OrderKind,
    /// Whether the item can still be used.
    pub state: ItemState,
    /// The event's title with the performance's formats, or the name of a card product.
    pub title: String,
    /// The start, unless the item is undated.
    pub date: Option<ItemDate>,
    /// The seat or area of each valid ticket. Empty for an undated item.
    pub seats: Vec<String>,
    /// The tickets that were canceled and not exchanged. Only an e-mail to the buyer fills it in.
    pub(crate) canceled_seats: Vec<String>,
    /// The number of tickets or cards that are not canceled, or the original number if all are.
    pub quantity: usize,
    /// The catalog's records. Take the start from `date`, because an undated item has a placeholder here.
    pub performance: PerformanceDetails,
    /// The names on the tickets. Empty until [`PurchaseDetails::fetch_attendees`] has read them.
    pub attendees: Attendees,
}

/// The start of an item's performance.
#[derive(Clone)]
pub struct ItemDate {
    /// Unix milliseconds.
    pub starts_at_ms: u64,
    /// The start in the venue's time zone.
    pub start: FormattedTime,
}

/// The state of an item, from the most to the least relevant for its buyer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ItemState {
    /// Booked, and the performance has not ended.
    Valid,
    /// The payment is outstanding.
    Unpaid,
    /// Booked, and the performance has ended.
    Past,
    /// The payment was declined, or the seats were gone when it arrived.
    Failed,
    /// The seller canceled the performance.
    PerformanceCanceled,
    /// Every ticket was canceled.
    Canceled,
    /// No ticket is left, and exchanges replaced at least one.
    Exchanged,
}

/// A code that admits its bearer.
#[derive(Clone)]
pub struct PurchaseTicket {
    /// The content of the QR code.
    pub code: String,
    /// Whether the code is a seat's barcode for a whole series.
    pub is_fixed: bool,
    /// The ticket's index, which is the same in each of its items.
    pub index: u8,
    /// The positions of the [items](PurchaseDetails::items) to which the code admits, ascending. Never empty.
    pub items: Vec<usize>,
}

impl PurchaseDetails {
    /// Builds the view of some orders of one purchase. It leaves out those whose performance this node does not know.
    ///
    /// # Errors
    /// `unknown-order` if no order is left, or if a seat map cannot be read.
    pub fn new(app: &App, texts: Texts, orders: Vec<Order>) -> Result<Self, Problem> {
        let mut items = Vec::new();
        for order in orders {
            items.extend(PurchaseItem::new(app, texts, order)?);
        }
        items.sort_by_key(|item| {
            let starts_at_ms = item.date.as_ref().map_or(u64::MAX, |date| date.starts_at_ms);
            (item.state.has_ended(), starts_at_ms, item.order.id)
        });
        let identifying =
            items.iter().min_by_key(|item| (item.order.id != item.order.purchase_id(), item.order.id));
        let id = identifying.ok_or_else(|| Problem::not_found("order"))?.order.id;
        let products = product_names(&items);
        let is_one_package = products.len() == 1 && items.iter().all(|item| item.kind.is_in_package());
        Ok(Self {
            id,
            title: match products.len() {
                1 => products[0].to_owned(),
                count => texts.count_with("basket-and-more", count - 1, "title", products[0]),
            },
            package: is_one_package.then(|| products[0].to_owned()),
            state: items.iter().map(|item| item.state).min().unwrap_or(ItemState::Failed),
            items,
        })
    }

    /// Reads the purchase of `order`, and builds the view of `order` and of the others that `is_visible` accepts. A
    /// request that runs on a replica of the order's venue passes [`RemoteRecords::none`].
    ///
    /// # Errors
    /// As for [`new`](Self::new), and if storage fails.
    pub fn load(
        app: &App,
        texts: Texts,
        order: &Order,
        records: &RemoteRecords,
        is_visible: &dyn Fn(&Order) -> bool,
    ) -> Result<Self, Problem> {
        let mut orders = app.selling.purchase_orders(order, records)?;
        orders.retain(|other| other.id == order.id || is_visible(other));
        Self::new(app, texts, orders)
    }

    /// Reads the names on the tickets, on any node.
    ///
    /// # Errors
    /// If the venue does not respond.
    #[compile_once]
    pub async fn fetch_attendees(&mut self, app: &App) -> Result<(), Problem> {
        let ids: Vec<OrderId> = self.items.iter().map(|item| item.order.id).collect();
        let records = RemoteRecords::fetch(&app.replica, &ids).await?;
        for item in &mut self.items {
            item.attendees = records.attendees(&app.selling, &item.order)?;
        }
        Ok(())
    }

    /// Returns the booking number that stands for the purchase.
    #[must_use]
    pub fn number(&self) -> BookingNumber {
        self.id.into()
    }

    /// Returns the item of an order.
    #[must_use]
    pub fn item(&self, order: OrderId) -> Option<&PurchaseItem> {
        self.items.iter().find(|item| item.order.id == order)
    }

    /// Returns the order that has the debt for the tickets of `order`, if the reader may see it.
    #[must_use]
    pub fn debtor(&self, order: &Order) -> Option<&Order> {
        let payer = before_seat_moves(order, |id| self.item(id).map(|item| &item.order))?.payer_id();
        self.item(payer).map(|item| &item.order)
    }

    /// Returns the first item that is in the purchase's state, such as the next valid date.
    #[must_use]
    pub fn leading_item(&self) -> &PurchaseItem {
        self.items.iter().find(|item| item.state == self.state).unwrap_or(&self.items[0])
    }

    /// Returns whether the purchase has a package, and none of its dates has seats.
    #[must_use]
    pub fn is_pass(&self) -> bool {
        let mut dates = self.items.iter().filter(|item| item.kind.is_in_package()).peekable();
        dates.peek().is_some() && dates.all(|item| !item.performance.has_seats())
    }

    /// Returns the items' orders, oldest first.
    #[must_use]
    pub fn orders(&self) -> Vec<Order> {
        let mut orders: Vec<Order> = self.items.iter().map(|item| item.order.clone()).collect();
        orders.sort_by_key(|order| order.id);
        orders
    }

    /// Returns the payments, refunds and open amounts. It must run on a replica of the purchase's venue.
    ///
    /// # Errors
    /// If storage fails.
    pub fn money(&self, app: &App, texts: Texts) -> Result<PurchaseSummary, Problem> {
        PurchaseSummary::new(app, texts, &self.leading_item().order, &self.orders())
    }

    /// Returns the codes that a reader may see with the `credentials` for each order, in the sequence of the items. It
    /// must run on a replica of the purchase's venue; elsewhere, use [`fetch_tickets`](Self::fetch_tickets).
    ///
    /// # Errors
    /// If storage fails.
    pub fn tickets(
        &self,
        app: &App,
        credentials: &dyn Fn(&Order) -> CallerCredentials,
    ) -> Result<Vec<PurchaseTicket>, Problem> {
        let series = match self.subscription_query() {
            Some(query) => app.selling.subscription_barcodes(query)?,
            None => Vec::new(),
        };
        Ok(self.tickets_with(app, credentials, &series))
    }

    /// Like [`tickets`](Self::tickets), on any node and with one caller's credentials.
    ///
    /// # Errors
    /// If the venue's group does not respond.
    #[compile_once]
    pub async fn fetch_tickets(
        &self,
        app: &App,
        caller: &CallerCredentials,
    ) -> Result<Vec<PurchaseTicket>, Problem> {
        let venue = Partition::Venue(self.id.partition());
        let series = match self.subscription_query() {
            Some(query) => app.replica.context().query_owner(app.replica.id(), venue, query).await?,
            None => Vec::new(),
        };
        let orders = self.orders();
        Ok(self.tickets_with(app, &|order| caller.within_purchase(&orders, order), &series))
    }

    /// States what a series barcode admits to, and names the season ticket's coming performances that it does not cover.
    /// `covered` are the positions of its [items](PurchaseTicket::items).
    #[must_use]
    pub fn subscription_scope(&self, texts: Texts, covered: &[usize]) -> String {
        // An exchange of another seat adds a second item for the same performance.
        let mut listed: Vec<_> =
            covered.iter().map(|position| self.items[*position].order.performance).collect();
        let mut exceptions = Vec::new();
        for item in
            self.items.iter().filter(|item| item.state == ItemState::Valid && item.kind.is_in_package())
        {
            if !listed.contains(&item.order.performance) {
                listed.push(item.order.performance);
                exceptions.push(item.label());
            }
        }
        if exceptions.is_empty() {
            texts.t(pass_key("season-code", self.is_pass())).into_owned()
        } else {
            texts.with(pass_key("booking-series-code-except", self.is_pass()), "items", exceptions.join("; "))
        }
    }

    fn subscription_query(&self) -> Option<SubscriptionBarcodesQuery> {
        let in_packages = self.items.iter().filter(|item| item.kind.is_in_package());
        let orders: Vec<OrderId> = in_packages.map(|item| item.order.id).collect();
        (!orders.is_empty()).then(|| SubscriptionBarcodesQuery::new(orders))
    }

    fn tickets_with(
        &self,
        app: &App,
        credentials: &dyn Fn(&Order) -> CallerCredentials,
        series: &[(OrderId, u8, String)],
    ) -> Vec<PurchaseTicket> {
        let mut tickets = Vec::<PurchaseTicket>::new();
        for (position, PurchaseItem { order, performance, .. }) in self.items.iter().enumerate() {
            let caller = credentials(order);
            for (_ticket, index) in order.tickets.iter().zip(0_u8..) {
                let Some(own) = app.selling.ticket_code(order, index, &performance.performance, &caller)
                else {
                    continue;
                };
                let barcode = series.iter().find(|(id, seat, _barcode)| (*id, *seat) == (order.id, index));
                let code = barcode.map_or(own, |(_id, _seat, barcode)| barcode.clone());
                match tickets.iter_mut().find(|ticket| ticket.code == code) {
                    Some(ticket) => ticket.items.push(position),
                    None => tickets.push(PurchaseTicket {
                        code,
                        is_fixed: barcode.is_some(),
                        index,
                        items: vec![position],
                    }),
                }
            }
        }
        tickets
    }
}

impl PurchaseItem {
    /// Returns the title, followed by the start if there is one.
    #[must_use]
    pub fn label(&self) -> String {
        match &self.date {
            Some(date) => format!("{}, {}", self.title, date.start.text),
            None => self.title.clone(),
        }
    }

    /// Returns the [seats](Self::seats), each with its attendee. It must run on a replica of the purchase's venue.
    ///
    /// # Errors
    /// If storage fails.
    pub fn named_seats(&self, app: &App) -> Result<Vec<String>, Problem> {
        let attendees = RemoteRecords::none().attendees(&app.selling, &self.order)?;
        let seats = self.order.valid_tickets().zip(&self.seats);
        Ok(seats.map(|((index, _ticket), seat)| with_attendee(seat, attendees.get(index))).collect())
    }

    /// Returns the number of tickets or cards in words.
    #[must_use]
    pub fn quantity_text(&self, texts: Texts) -> String {
        match self.date {
            Some(_) => texts.count("summary-tickets", self.quantity),
            None => {
                texts.with2("labeled-value", "label", texts.t("card-sale-quantity"), "value", self.quantity)
            }
        }
    }

    /// Returns the name of the state.
    #[must_use]
    pub fn state_text(&self, texts: Texts) -> Cow<'static, str> {
        texts.t(match self.state {
            ItemState::Valid => "order-booked",
            ItemState::Unpaid if self.order.status == OrderStatus::Expired => "order-lapsed",
            ItemState::Unpaid => "order-awaiting-payment",
            ItemState::Past => "purchase-item-past",
            ItemState::Failed if self.order.status == OrderStatus::Unfulfilled => "order-unfulfilled",
            ItemState::Failed if self.performance.performance.status == PerformanceStatus::Cancelled => {
                "purchase-item-performance-canceled"
            }
            ItemState::Failed if self.order.has_missed_transfer() => "bank-transfer-ended",
            ItemState::Failed => "order-declined",
            ItemState::PerformanceCanceled => "purchase-item-performance-canceled",
            ItemState::Canceled => "order-cancelled",
            ItemState::Exchanged => "exchange-status",
        })
    }

    fn new(app: &App, texts: Texts, order: Order) -> Result<Option<Self>, Problem> {
        let Some(performance) = app.selling.performance_details_or_draft(order.performance) else {
            return Ok(None);
        };
        let kind = order.kind();
        let mut date = None;
        let mut seats = Vec::new();
        if kind.is_admission() {
            let starts_at_ms = performance.performance.schedule.starts_at_ms;
            let start = format_start(texts, starts_at_ms, &performance.zone, app.now_ms());
            date = Some(ItemDate { starts_at_ms, start });
            let hall = app.selling.seat_map(&performance.performance)?;
            seats.extend(
                order
                    .valid_tickets()
                    .map(|(_index, ticket)| format_seat_with_kind(texts, &hall, ticket.place.place)),
            );
        }
        Ok(Some(Self {
            kind,
            state: ItemState::new(&order, &performance, app.now_ms()),
            title: title_with_formats(texts, &performance),
            date,
            seats,
            canceled_seats: Vec::new(),
            quantity: OrderView::new(&order).ticket_count,
            performance,
            attendees: Attendees::default(),
            order,
        }))
    }
}

impl ItemState {
    /// Returns whether the item cannot be used anymore.
    #[must_use]
    pub const fn has_ended(self) -> bool {
        match self {
            Self::Valid | Self::Unpaid => false,
            Self::Past | Self::Failed | Self::PerformanceCanceled | Self::Canceled | Self::Exchanged => true,
        }
    }

    /// Returns the CSS class of the state's tag.
    #[must_use]
    pub const fn tag_class(self) -> &'static str {
        match self {
            Self::Valid => "good",
            Self::Unpaid => "warn",
            Self::Past | Self::Exchanged => "",
            Self::Failed | Self::PerformanceCanceled | Self::Canceled => "bad",
        }
    }

    fn new(order: &Order, details: &PerformanceDetails, now_ms: u64) -> Self {
        let schedule = &details.performance.schedule;
        let is_performance_canceled = details.performance.status == PerformanceStatus::Cancelled;
        match order.status {
            OrderStatus::AwaitingPayment | OrderStatus::Expired => Self::Unpaid,
            OrderStatus::Declined | OrderStatus::Unfulfilled => Self::Failed,
            OrderStatus::Cancelled if OrderView::new(order).is_exchanged => Self::Exchanged,
            OrderStatus::Booked | OrderStatus::Cancelled if is_performance_canceled => {
                Self::PerformanceCanceled
            }
            OrderStatus::Cancelled => Self::Canceled,
            OrderStatus::Booked
                if now_ms >= schedule.known_end_ms().unwrap_or(schedule.ticket_expiry_ms()) =>
            {
                Self::Past
            }
            OrderStatus::Booked => Self::Valid,
        }
    }
}

/// Returns the distinct names of the packages, and then those of the other items. An exchanged item counts only if the
/// reader does not see its replacement.
fn product_names(items: &[PurchaseItem]) -> Vec<&str> {
    let has_only_exchanged = items.iter().all(|item| item.state == ItemState::Exchanged);
    let mut named: Vec<&PurchaseItem> =
        items.iter().filter(|item| has_only_exchanged || item.state != ItemState::Exchanged).collect();
    named.sort_by_key(|item| !item.kind.is_in_package());
    let mut names = Vec::new();
    for item in named {
        let name = item.order.package_name().unwrap_or(&item.title);
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}
