//! Entering and correcting the names on tickets.
//!
//! One name covers all performances of a pass or season ticket, so a change to one of its tickets changes the others.

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::tickets::attendees::{Attendees, NameChange, NamingRefusal};
use marquee_ledger::{Command, Order, OrderId, Refusal, RequestKey, TicketId};
use marquee_state::organizations::Permission;

use crate::box_office::read_ledger;
use crate::orders::access::{ActingAs, authorize_order};
use crate::orders::remote_records::RemoteRecords;
use crate::sales::SalesService;
use crate::sales::input::{NAME_CHARS_MAX, validate_line};
use crate::{NodeServices, Problem, RequestContext, kinds};

/// A ticket whose name the buyer or staff can change now.
pub struct NameableTicket {
    /// The ticket's index in its order.
    pub index: u8,
    /// The current attendee, or an empty text.
    pub name: String,
    /// Whether the ticket cannot get another name, so that staff can only remove this one.
    pub is_locked: bool,
    /// The buyer's deadline, in Unix milliseconds. `None` for staff.
    pub until_ms: Option<u64>,
}

/// The purchase of an order whose names are to be changed.
struct NamedPurchase<'a> {
    selling: &'a SalesService,
    now_ms: u64,
    order: &'a Order,
    attendees: Attendees,
    /// The orders of the purchase, each with the indices of its used tickets.
    orders: Vec<(Order, Vec<usize>)>,
    /// The orders as which the package was sold. Empty for other tickets.
    set: Vec<OrderId>,
}

/// A ticket that has the same attendee as another.
struct LinkedTicket<'p> {
    order: &'p Order,
    index: u8,
    is_used: bool,
}

/// Returns the tickets of an order whose names the buyer, or else staff, can change now.
///
/// # Errors
/// If storage fails.
pub fn nameable_tickets(
    node: &dyn NodeServices,
    order: &Order,
    is_by_staff: bool,
) -> Result<Vec<NameableTicket>, Problem> {
    let attendees = read_ledger(node.replica(), |ledger| ledger.attendees(order.id))?;
    let asks_for_names = node.selling().ticket_policy(order.event).asks_for_names;
    if attendees.is_empty() && !asks_for_names {
        return Ok(Vec::new());
    }
    let purchase = NamedPurchase::load(node, order)?;
    let mut tickets = Vec::new();
    for (index, _ticket) in (0..=u8::MAX).zip(&order.tickets) {
        let name = attendees.get(index.into()).unwrap_or_default().to_owned();
        let permitted = purchase.check(index, is_by_staff);
        if permitted.is_ok() || (is_by_staff && !name.is_empty()) {
            let is_locked = permitted.is_err();
            tickets.push(NameableTicket { index, name, is_locked, until_ms: permitted.ok().flatten() });
        }
    }
    Ok(tickets)
}

/// Changes the names on the listed tickets of an order. An empty name removes the attendee, which staff can do for any
/// ticket.
///
/// # Errors
/// `invalid` with the pointer `/names/TICKET`, `name-locked`, or if the caller is not authorized.
#[compile_once]
pub async fn name_tickets(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    acting: ActingAs,
    names: Vec<(TicketId, String)>,
) -> Result<(), Problem> {
    let (order, role) = authorize_order(context, id, acting, &[Permission::EditOrders])?;
    let is_by_staff = role.may_act_for_seller();
    let changes = NamedPurchase::load(context.node(), &order)?.plan(&names, is_by_staff)?;
    if changes.is_empty() {
        return Ok(());
    }
    let note = format!("names changed: {}", changes.len());
    let change = NameChange::new(id.partition(), changes, is_by_staff);
    context.replica().submit(key, Command::NameTickets(Box::new(change))).await?.result?;
    audit_notes::note_change(None, note);
    Ok(())
}

/// Validates and normalizes the names of a checkout. It returns none if all are empty.
pub(crate) fn validate_names(names: &[String]) -> Result<Vec<String>, Problem> {
    let mut valid = Vec::with_capacity(names.len());
    for (index, name) in names.iter().enumerate() {
        valid.push(validate_line(name, &format!("/attendees/{index}"), NAME_CHARS_MAX)?);
    }
    if valid.iter().all(String::is_empty) {
        return Ok(Vec::new());
    }
    Ok(valid)
}

impl<'a> NamedPurchase<'a> {
    fn load(node: &'a dyn NodeServices, order: &'a Order) -> Result<Self, Problem> {
        let selling = node.selling();
        let mut orders = Vec::new();
        for other in selling.purchase_orders(order, RemoteRecords::none())? {
            let used = selling.door_status(&other)?.used;
            orders.push((other, used));
        }
        let supplement = read_ledger(node.replica(), |ledger| ledger.order_supplement(order.id))?;
        let sold = supplement.package.into_iter().flat_map(|sale| sale.orders);
        let set = sold.map(|(_performance, order)| order).collect();
        Ok(Self {
            selling,
            now_ms: node.replica().now_ms(),
            order,
            attendees: supplement.attendees,
            orders,
            set,
        })
    }

    /// Returns the new name of each ticket that changes. An unchanged name needs no permission, so a retry succeeds.
    fn plan(
        &self,
        names: &[(TicketId, String)],
        is_by_staff: bool,
    ) -> Result<Vec<(TicketId, String)>, Problem> {
        let mut changes = Vec::new();
        for (ticket, name) in names {
            let pointer = format!("/names/{ticket}");
            let is_own = |index: &u8| {
                ticket.order() == self.order.id && usize::from(*index) < self.order.tickets.len()
            };
            let unknown = || Problem::invalid(&pointer, "is not a ticket of this booking");
            let index = ticket.index().filter(is_own).ok_or_else(unknown)?;
            let name = validate_line(name, &pointer, NAME_CHARS_MAX)?;
            if name == self.attendees.get(index.into()).unwrap_or_default() {
                continue;
            }
            let mut linked = self.linked(index);
            if !(is_by_staff && name.is_empty()) {
                self.check(index, is_by_staff)?;
                linked.retain(|other| other.check(is_by_staff).is_ok());
            }
            changes.extend(linked.iter().map(|other| (other.order.id.ticket(other.index), name.clone())));
        }
        Ok(changes)
    }

    /// Checks that a ticket can get another name, and returns the buyer's deadline. For a pass, that is the earliest
    /// deadline of its performances, and the buyer cannot pass it on after its first use.
    fn check(&self, index: u8, is_by_staff: bool) -> Result<Option<u64>, Problem> {
        let refuse = |refusal| Problem::from(Refusal::Naming(refusal));
        let mut linked = self.linked(index);
        let own = linked.iter().find(|other| other.order.id == self.order.id && other.index == index);
        own.map_or(Err(NamingRefusal::NotValid), |own| own.check(is_by_staff)).map_err(refuse)?;
        if is_by_staff {
            return Ok(None);
        }
        linked
            .retain(|other| other.order.tickets[usize::from(other.index)].status != TicketStatus::Cancelled);
        if linked.iter().any(|other| other.is_used) {
            return Err(refuse(NamingRefusal::Used));
        }
        let deadlines = linked.iter().filter_map(|other| {
            let performance = self.selling.performance_or_draft(other.order.performance)?;
            self.selling.name_deadline_ms(&performance)
        });
        match deadlines.min() {
            Some(until_ms) if self.now_ms < until_ms => Ok(Some(until_ms)),
            Some(_passed) => {
                Err(Problem::new(kinds::NAME_LOCKED).detail("the deadline for names has passed"))
            }
            None => Err(Problem::new(kinds::NAME_LOCKED).detail("the event does not ask for names")),
        }
    }

    /// Returns a ticket, the same ticket for the other performances of its package, and those that exchanges have replaced
    /// or issued for them. Tickets with another holder are left out.
    fn linked(&self, index: u8) -> Vec<LinkedTicket<'_>> {
        let (sold_as, position) = self.origin(self.order, index);
        let holder = self.order.holder(&self.order.tickets[usize::from(index)]);
        let mut linked = Vec::new();
        for (order, used) in &self.orders {
            for (index, ticket) in (0..=u8::MAX).zip(&order.tickets) {
                let (first, first_position) = self.origin(order, index);
                let is_same = first_position == position && (first == sold_as || self.set.contains(&first));
                if is_same && order.holder(ticket).email == holder.email {
                    linked.push(LinkedTicket { order, index, is_used: used.contains(&usize::from(index)) });
                }
            }
        }
        linked
    }

    /// Follows a ticket's exchanges back to the order and the index with which it was sold.
    fn origin(&self, order: &Order, index: u8) -> (OrderId, u8) {
        let replaced = order.completed_replacement().and_then(|replacement| {
            let (old, _used) = self.orders.iter().find(|(old, _used)| old.id == replacement.order)?;
            Some((old, replacement.tickets.get(usize::from(index))?.index))
        });
        replaced.map_or((order.id, index), |(old, index)| self.origin(old, index))
    }
}

impl LinkedTicket<'_> {
    fn check(&self, is_by_staff: bool) -> Result<(), NamingRefusal> {
        self.order.check_naming(self.index.into(), is_by_staff, self.is_used)
    }
}
