//! Reads and extends a performance's [guest list](marquee_ledger::checkout::guest_list), on the venue's home node.

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::checkout::guest_list::{
    Guest, GuestAddition, GuestPlacement, MAX_GUEST_TICKETS, MAX_GUESTS, is_same_guest,
};
use marquee_ledger::command::Secret;
use marquee_ledger::orders::order::{Buyer, TicketStatus};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Command, FatalError, Order, OrderId, Outcome, PerformanceId, RequestKey, TicketId};
use marquee_state::accounts::EmailAddress;
use marquee_state::organizations::Permission;
use marquee_state::partition::Partition;
use marquee_state::sales_index::SalesIndex;

use super::guest_lines::GuestLine;
use super::guest_text;
use crate::box_office::read_ledger;
use crate::context::quotas::Quotas;
use crate::holds::use_cases::seat_problem;
use crate::orders::access::{ActingAs, authorize_performance};
use crate::orders::queries::orders::{UnreachableBuyers, UnreachableBuyersQuery};
use crate::organizations::suspension;
use crate::refunds::use_cases::{RefundInput, refund};
use crate::sales::SalesError;
use crate::sales::input::{NAME_CHARS_MAX, validate_reason};
use crate::{Problem, RequestContext, kinds};

const ORDER_BATCH_SIZE: usize = 500;

/// An entry of a guest list.
#[derive(Debug)]
pub struct ListedGuest {
    /// The guest's order, whose buyer is the guest.
    pub order: Order,
    /// Number of valid tickets.
    pub tickets: usize,
    /// The valid tickets that have not been checked in.
    pub unused: Vec<TicketId>,
}

/// The guests to add to a list.
#[derive(Debug)]
pub struct NewGuests {
    /// The entries. More than [`MAX_GUESTS`] are rejected.
    pub lines: Vec<GuestLine>,
    /// The titles, column headings and totals of a pasted table that were not read.
    pub ignored: Vec<String>,
    /// The numbers of the lines that the caller leaves out.
    pub left_out: BTreeSet<usize>,
    /// The id of a general-admission area.
    pub area: Option<String>,
    /// The name of a section. Without an area or a section, guests get seats, or else the first area.
    pub section: Option<String>,
    /// A note that only staff see; may be empty.
    pub reason: String,
}

/// The effect of one line of [`NewGuests`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LineStatus {
    /// The guest gets tickets.
    New,
    /// Skipped, because the guest is on the list.
    Listed,
    /// Skipped, because an earlier line has the guest.
    Repeated,
    /// Skipped, because the caller decided so.
    LeftOut,
    /// The name is missing or too long.
    InvalidName,
    /// The quantity is unreadable, 0, or more than an order can have.
    InvalidQuantity,
    /// The e-mail address is malformed.
    InvalidEmail,
}

/// The result of checking [`NewGuests`] against the list.
#[derive(Debug)]
pub struct GuestPreview {
    /// Every line with its effect.
    pub lines: Vec<(GuestLine, LineStatus)>,
    /// See [`NewGuests::ignored`].
    pub ignored: Vec<String>,
    /// The number of tickets that the new guests need.
    pub tickets: u32,
    /// The free and withheld tickets of the area, or the hall's free seats.
    pub available: u32,
    /// By line number, the tickets of each listed guest whose line asks for another quantity.
    pub listed_quantities: BTreeMap<usize, usize>,
    placement: GuestPlacement,
    reason: String,
    checked_until: Option<OrderId>,
    listed: Vec<ListedGuest>,
}

impl ListedGuest {
    /// Returns the number of valid tickets that were checked in.
    #[must_use]
    pub const fn arrived(&self) -> usize {
        self.tickets - self.unused.len()
    }
}

impl NewGuests {
    /// Reads no more of `lines` than it takes to find that there are too many.
    pub fn new(lines: impl Iterator<Item = GuestLine>, reason: String) -> Self {
        let lines = lines.take(MAX_GUESTS + 1).collect();
        Self { lines, ignored: Vec::new(), left_out: BTreeSet::new(), area: None, section: None, reason }
    }

    /// Reads a pasted list, which has one guest per line and may have a header row.
    #[must_use]
    pub fn from_text(text: &str, reason: String) -> Self {
        let (lines, ignored) = guest_text::parse(text);
        Self { ignored, ..Self::new(lines.into_iter(), reason) }
    }
}

impl GuestPreview {
    /// Returns the numbers of the lines that would be added, although they may have been misread.
    pub fn doubtful_lines(&self) -> impl Iterator<Item = usize> {
        let doubtful =
            self.lines.iter().filter(|(line, status)| line.doubt.is_some() && *status == LineStatus::New);
        doubtful.map(|(line, _status)| line.number)
    }

    /// Takes the [`list`] that the lines were checked against, which saves reading the orders again.
    ///
    /// # Errors
    /// If the caller may not view the performance's orders.
    pub fn take_list(
        &mut self,
        context: &RequestContext,
        performance: PerformanceId,
    ) -> Result<Vec<ListedGuest>, Problem> {
        authorize_performance(context, Permission::ViewOrders, performance)?;
        Ok(std::mem::take(&mut self.listed))
    }
}

impl LineStatus {
    /// Returns the name that the API uses.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::New => "new",
            Self::Listed => "listed",
            Self::Repeated => "repeated",
            Self::LeftOut => "left_out",
            Self::InvalidName => "invalid_name",
            Self::InvalidQuantity => "invalid_quantity",
            Self::InvalidEmail => "invalid_email",
        }
    }

    /// Returns whether the line keeps the whole list from being added.
    #[must_use]
    pub const fn is_invalid(self) -> bool {
        self.fault().is_some()
    }

    const fn fault(self) -> Option<&'static str> {
        match self {
            Self::New | Self::Listed | Self::Repeated | Self::LeftOut => None,
            Self::InvalidName => Some("the name is missing or too long"),
            Self::InvalidQuantity => Some("the quantity must be one number that fits into an order"),
            Self::InvalidEmail => Some("the e-mail address is invalid"),
        }
    }
}

/// Returns a performance's guests in alphabetical order.
///
/// # Errors
/// If the caller may not view the performance's orders.
#[compile_once]
pub async fn list(context: &RequestContext, performance: PerformanceId) -> Result<Vec<ListedGuest>, Problem> {
    authorize_performance(context, Permission::ViewOrders, performance)?;
    let (guests, _newest) = load(context, performance, Order::is_on_guest_list).await?;
    Ok(guests)
}

/// Returns the guests that a canceled performance had, with the number of tickets that they lost.
///
/// # Errors
/// See [`list`].
#[compile_once]
pub async fn list_canceled(
    context: &RequestContext,
    performance: PerformanceId,
) -> Result<Vec<ListedGuest>, Problem> {
    authorize_performance(context, Permission::ViewOrders, performance)?;
    let (mut guests, _newest) = load(context, performance, |order| count_lost_tickets(order) > 0).await?;
    for guest in &mut guests {
        guest.tickets = count_lost_tickets(&guest.order);
    }
    Ok(guests)
}

/// Orders are canceled in batches, so a canceled performance can still have valid tickets.
fn count_lost_tickets(order: &Order) -> usize {
    let tickets = order.tickets.iter();
    tickets.filter(|ticket| ticket.cancelled_with_performance || ticket.status == TicketStatus::Valid).count()
}

/// Returns the guests and other buyers who have valid tickets but no e-mail address. It runs on any node, and finds none
/// while the venue's home node has an older version.
///
/// # Errors
/// If the caller may not view the performance's orders, or the venue's home node does not respond.
#[compile_once]
pub async fn list_without_email(
    context: &RequestContext,
    performance: PerformanceId,
) -> Result<UnreachableBuyers, Problem> {
    authorize_performance(context, Permission::ViewOrders, performance)?;
    let replica = context.replica();
    let venue = Partition::Venue(performance.partition());
    match replica.context().query_owner(replica.id(), venue, UnreachableBuyersQuery(performance)).await {
        Err(Failure::TooNew { .. }) => Ok(UnreachableBuyers::default()),
        result => Ok(result?),
    }
}

/// Checks new guests without adding them.
///
/// # Errors
/// If the caller is not authorized, or anything but a single line is invalid.
#[compile_once]
pub async fn preview(
    context: &RequestContext,
    performance: PerformanceId,
    new: NewGuests,
) -> Result<GuestPreview, Problem> {
    authorize_performance(context, Permission::EditOrders, performance)?;
    if !(1..=MAX_GUESTS).contains(&new.lines.len()) {
        return Err(Problem::invalid("/guests", &format!("add 1 to {MAX_GUESTS} guests at a time")));
    }
    let reason = validate_reason(&new.reason)?;
    let (placement, available) = resolve_placement(context, performance, &new)?;
    let (listed, checked_until) = load(context, performance, Order::is_on_guest_list).await?;
    let quantity_max = context.selling().max_seats_per_hold();
    let mut lines = Vec::new();
    let mut added: Vec<Buyer> = Vec::new();
    let mut tickets = 0;
    let mut listed_quantities = BTreeMap::new();
    for line in new.lines {
        let person = to_person(context, &line);
        let quantity = u32::from(line.quantity.unwrap_or(0));
        let same = listed.iter().filter(|guest| is_same_guest(&guest.order.buyer, &person));
        let listed_quantity: usize = same.map(|guest| guest.tickets).sum();
        let status = if new.left_out.contains(&line.number) {
            LineStatus::LeftOut
        } else if !(1..=NAME_CHARS_MAX).contains(&line.name.chars().count()) {
            LineStatus::InvalidName
        } else if !(1..=quantity_max).contains(&quantity) {
            LineStatus::InvalidQuantity
        } else if person.email.is_empty() && !line.email.is_empty() {
            LineStatus::InvalidEmail
        } else if listed_quantity > 0 {
            if listed_quantity != quantity as usize {
                listed_quantities.insert(line.number, listed_quantity);
            }
            LineStatus::Listed
        } else if added.iter().any(|earlier| is_same_guest(earlier, &person)) {
            LineStatus::Repeated
        } else {
            added.push(person);
            tickets += quantity;
            LineStatus::New
        };
        lines.push((line, status));
    }
    if tickets > MAX_GUEST_TICKETS {
        return Err(Problem::invalid(
            "/guests",
            &format!("add at most {MAX_GUEST_TICKETS} tickets at a time"),
        ));
    }
    Ok(GuestPreview {
        lines,
        ignored: new.ignored,
        tickets,
        available,
        listed_quantities,
        placement,
        reason,
        checked_until,
        listed,
    })
}

/// Books tickets for all new guests of a preview or for none, and returns their orders. Guests with an e-mail address get
/// their tickets in the caller's language. The orders' secrets are derived from `secret`.
///
/// # Errors
/// If a line is invalid, the seller is suspended, a quota is used up, or too few tickets are left.
#[compile_once]
pub async fn add(
    context: &RequestContext,
    key: Option<RequestKey>,
    secret: Secret,
    performance: PerformanceId,
    preview: &GuestPreview,
) -> Result<Vec<OrderId>, Problem> {
    authorize_performance(context, Permission::EditOrders, performance)?;
    let mut invalid = Problem::new(kinds::INVALID);
    let by = context.account()?.account;
    let mut addition = GuestAddition::new(performance, preview.placement, preview.reason.clone(), by);
    addition.checked_until = preview.checked_until;
    for (line, status) in &preview.lines {
        if let Some(fault) = status.fault() {
            invalid = invalid.with_field_error_at(line.number, "/guests", fault);
        } else if let (LineStatus::New, Some(quantity)) = (status, line.quantity) {
            addition.guests.push(Guest::new(to_person(context, line), quantity, secret_for(secret, line)));
        }
    }
    if !invalid.errors().is_empty() {
        return Err(invalid);
    }
    if suspension::is_suspended(&context.replica().catalog_cache().read(), performance) {
        return Err(SalesError::Suspended.into());
    }
    let quotas = Quotas::for_guests(context.node(), by, &addition.guests).await?;
    let submit = async {
        let command = Command::AddGuests(Box::new(addition));
        match context.replica().submit(key, command).await?.result {
            Ok(Outcome::GuestsAdded(orders)) => Ok(orders),
            Ok(other) => Err(Problem::unexpected(&other)),
            Err(refusal) => Err(seat_problem(context.selling(), performance, SalesError::Refused(refusal))),
        }
    };
    quotas.enforce(key, submit).await
}

/// Cancels the tickets of a guest that have not been checked in. It does nothing if the list has no such guest.
///
/// # Errors
/// If the caller may not cancel the order.
pub async fn remove(
    context: &RequestContext,
    key: Option<RequestKey>,
    performance: PerformanceId,
    order: OrderId,
) -> Result<(), Problem> {
    authorize_performance(context, Permission::ViewOrders, performance)?;
    let guest = read_ledger(context.replica(), |ledger| {
        let found =
            ledger.order(order)?.filter(|found| found.performance == performance && found.is_on_guest_list());
        found.map(|found| read_guest(ledger, found)).transpose()
    })?;
    let Some(guest) = guest.filter(|guest| !guest.unused.is_empty()) else {
        return Ok(());
    };
    refund(context, key, order, RefundInput::cancellation(ActingAs::Seller, guest.unused)).await
}

/// Returns the placement with the number of tickets that it has left.
fn resolve_placement(
    context: &RequestContext,
    id: PerformanceId,
    new: &NewGuests,
) -> Result<(GuestPlacement, u32), Problem> {
    let details = context.selling().performance_details(id).filter(|details| !details.is_undated());
    let details = details.ok_or_else(|| Problem::not_found("performance"))?;
    let hall = context.selling().seat_map(&details.performance)?;
    let areas = read_ledger(context.replica(), |ledger| ledger.area_counts(id))?;
    let counts = read_ledger(context.replica(), |ledger| ledger.performance(id))?;
    let free_seats = counts.map_or(0, |counts| counts.seats.free);
    let in_area = |index: u16| {
        let left = areas.get(usize::from(index)).map_or(0, |area| area.unsold());
        (GuestPlacement::Area(index), left)
    };
    match (&new.area, &new.section) {
        (Some(_area), Some(_section)) => Err(Problem::invalid("/section", "specify an area or a section")),
        (Some(area), None) => {
            hall.area_index(area).map(in_area).ok_or_else(|| Problem::invalid("/area", "no such area"))
        }
        (None, Some(section)) => hall
            .section_index(section)
            .map(|index| (GuestPlacement::Seats(Some(index)), free_seats))
            .ok_or_else(|| Problem::invalid("/section", "no such section")),
        (None, None) if details.has_seats() => Ok((GuestPlacement::Seats(None), free_seats)),
        (None, None) => Ok(in_area(0)),
    }
}

/// A person without a valid e-mail address gets no language either, so that the ledger queues no e-mail.
fn to_person(context: &RequestContext, line: &GuestLine) -> Buyer {
    let mut person = Buyer { name: line.name.clone(), ..Buyer::default() };
    if let Ok(email) = line.email.parse::<EmailAddress>() {
        email.as_str().clone_into(&mut person.email);
        person.language = context.locale().tag().to_owned();
    }
    person
}

/// One guest's secret must not reveal another's.
fn secret_for(secret: Secret, line: &GuestLine) -> Secret {
    let mut bytes = [0; 16];
    let mut hasher = blake3::Hasher::new_derive_key("marquee 2027 guest secrets");
    hasher.update(&secret.0.to_be_bytes()).update(&(line.number as u64).to_be_bytes());
    hasher.finalize_xof().fill(&mut bytes);
    Secret(u128::from_be_bytes(bytes))
}

/// Returns the buyers of the comps that `is_listed` accepts in alphabetical order, and the performance's newest order.
async fn load(
    context: &RequestContext,
    performance: PerformanceId,
    is_listed: fn(&Order) -> bool,
) -> Result<(Vec<ListedGuest>, Option<OrderId>), Failure> {
    let replica = context.replica().clone();
    let read = move || -> Result<_, Failure> {
        let snapshot = replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let mut guests = Vec::new();
        for order in read_comps(&snapshot.sales_index()?, &ledger, performance)?.into_iter().filter(is_listed)
        {
            guests.push(read_guest(&ledger, order)?);
        }
        guests.sort_by_cached_key(|guest| guest.order.buyer.name.to_lowercase());
        let newest = ledger.newest_performance_order(performance)?;
        Ok((guests, newest))
    };
    tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)?
}

/// While the index is being built, this reads all orders of the performance.
fn read_comps(
    index: &SalesIndex,
    ledger: &Reader<'_>,
    performance: PerformanceId,
) -> Result<Vec<Order>, FatalError> {
    if let Some(ids) = index.comps(performance)? {
        return ids.into_iter().filter_map(|id| ledger.order(id).transpose()).collect();
    }
    let mut comps = Vec::new();
    let mut after = None;
    loop {
        let orders = ledger.performance_orders(performance, after, ORDER_BATCH_SIZE)?;
        let Some(last) = orders.last() else { return Ok(comps) };
        after = Some(last.id);
        comps.extend(orders.into_iter().filter(Order::is_comp));
    }
}

fn read_guest(ledger: &Reader<'_>, order: Order) -> Result<ListedGuest, FatalError> {
    let used = ledger.used_tickets(&order)?;
    let valid = order.valid_ticket_indices();
    // An order has at most 200 tickets, so an index fits in a `u8`.
    let unused =
        valid.iter().filter(|index| !used.contains(index)).map(|index| order.id.ticket(*index as u8));
    let unused = unused.collect();
    Ok(ListedGuest { order, tickets: valid.len(), unused })
}
