//! An order as counter and door staff see it.

use marquee_cluster::replica::Replica;
use marquee_ledger::box_office::till::DoorNote;
use marquee_ledger::customers::CustomerRef;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::orders::order::PaymentStatus;
use marquee_ledger::packages::MovableSubscription;
use marquee_ledger::pricing::{LineKind, OrderLine};
use marquee_ledger::{BookingNumber, OfficeId, Order, OrderId, Refusal};
use marquee_state::organizations::Resource;

use super::contact_privacy::DetailsGuard;
use super::read_ledger;
use super::seating::Seating;
use super::tills::quotes::quote_return;
use crate::orders::permissions::CallerCredentials;
use crate::orders::shown_number::read_numbered_order;
use crate::{NodeServices, Problem};

/// An order with the ledger's records about it.
pub struct StaffOrder {
    /// The order itself.
    pub order: Order,
    /// The booking number on the order's tickets.
    pub number: BookingNumber,
    /// The order's performance.
    pub seating: Seating,
    /// One entry for each of the order's tickets.
    pub tickets: Vec<StaffTicket>,
    /// The note for door staff.
    pub note: DoorNote,
    /// The refund for cancelled tickets that a till still has to pay out, in minor units.
    pub owed: i64,
    /// The amount that a till pays out if all valid tickets are returned, including `owed`.
    pub return_amount: i64,
    /// The debt that a payment on the order lowers, in minor units.
    pub invoice_due: i64,
    /// The clerk who sent the payment link of a phone order.
    pub taken_by: Option<String>,
    /// The name and quantity of each add-on.
    pub add_ons: Vec<(String, u16)>,
    /// Present only in the results of a search by counter staff.
    pub counter: Option<CounterDetails>,
}

/// The holder, use and code of a ticket.
pub struct StaffTicket {
    /// The attendee's name, or else the holder's.
    pub name: String,
    /// The number of entries scanned.
    pub entries: u32,
    /// The number of exits scanned.
    pub exits: u32,
    /// Present only if the ticket is being sold or handed out.
    pub code: Option<String>,
}

/// The details of an order that door staff do not see.
pub struct CounterDetails {
    /// The buyer's e-mail address; may be empty.
    pub email: String,
    /// The buyer's contact details, as far as the caller may see them.
    pub contact: Option<ContactDetails>,
    /// Names the buyer in another sale, unless they are anonymous or asked for erasure.
    pub customer: Option<CustomerRef>,
    /// The recipient of the unpaid invoice, once that is issued.
    pub invoice_recipient: Option<String>,
    /// The most that a till's settlement can take, in minor units.
    pub due_at_till: i64,
    /// The further refunds that a till's settlement pays out, in minor units.
    pub owed_at_till: i64,
    /// The order's series, if its subscriber can move to other seats.
    pub movable_subscription: Option<MovableSubscription>,
}

impl StaffOrder {
    /// Includes the codes of the tickets at the indices `disclosed`, as far as the buyer may see them.
    pub(crate) fn load(
        node: &dyn NodeServices,
        office: OfficeId,
        order: Order,
        disclosed: &[usize],
    ) -> Result<Self, Problem> {
        let seating = Seating::published_or_draft(node, order.performance)?;
        let buyer = buyer_credentials(&order);
        let (tickets, note, taken_by) = read_ledger(node.replica(), |ledger| {
            let attendees = ledger.attendees(order.id)?;
            let mut tickets = Vec::with_capacity(order.tickets.len());
            for index in (0..=u8::MAX).take(order.tickets.len()) {
                let used = ledger.attendance(order.performance, order.id.ticket(index))?;
                let code = || node.selling().ticket_code(&order, index, &seating.performance, &buyer);
                tickets.push(StaffTicket {
                    name: attendees.ticket_name(&order, index.into()).to_owned(),
                    entries: used.entries,
                    exits: used.exits,
                    code: disclosed.contains(&usize::from(index)).then(code).flatten(),
                });
            }
            Ok((tickets, ledger.door_note(&order)?, ledger.order_supplement(order.id)?.taken_by))
        })?;
        let return_amount = |tickets: &[usize]| -> Result<i64, Problem> {
            if order.awaits_transfer() {
                return Ok(0);
            }
            Ok(quote_return(node.replica(), office, &order, tickets, 0)?.lines.amount)
        };
        Ok(Self {
            number: read_ledger(node.replica(), |ledger| read_numbered_order(ledger, &order))?.into(),
            owed: return_amount(&[])?,
            return_amount: return_amount(&order.valid_ticket_indices())?,
            invoice_due: read_invoice_due(node, &order)?,
            add_ons: add_ons(&node.selling().sold_extras(&order)?),
            order,
            seating,
            tickets,
            note,
            taken_by,
            counter: None,
        })
    }

    /// Previews the order of an exchange that waits for its card payment, for tills that print their own tickets.
    pub(super) fn of_pending_exchange(
        node: &dyn NodeServices,
        office: OfficeId,
        id: OrderId,
    ) -> Result<Option<Self>, Problem> {
        let pending = read_ledger(node.replica(), |ledger| {
            Ok(ledger.pending_exchange_order(office, id)?.zip(ledger.quote_exchange_void(office, id)?))
        })?;
        let Some((order, void)) = pending else { return Ok(None) };
        let disclosed = order.valid_ticket_indices();
        Ok(Some(Self { return_amount: void.lines.amount, ..Self::load(node, office, order, &disclosed)? }))
    }

    /// Loads a search result. `guard` is `None` for door staff.
    pub(super) fn found(
        node: &dyn NodeServices,
        order: Order,
        guard: Option<&DetailsGuard>,
    ) -> Result<Self, Problem> {
        let mut found = Self::load(node, order.performance.office(), order, &[])?;
        found.counter = guard.map(|guard| found.counter_details(node, guard)).transpose()?;
        Ok(found)
    }

    fn counter_details(
        &self,
        node: &dyn NodeServices,
        guard: &DetailsGuard,
    ) -> Result<CounterDetails, Problem> {
        let order = &self.order;
        let replica = node.replica();
        let purchase = node.selling().purchase_view(order)?;
        let billed = node.selling().billed_order(order)?;
        let due_at_till = if billed.id == order.id {
            purchase.due_at_till()
        } else {
            node.selling().purchase_view(&billed)?.due_at_till()
        };
        let is_named = !order.buyer.name.is_empty() || !order.buyer.email.is_empty();
        let (movable_subscription, invoice, is_known) = read_ledger(replica, |ledger| {
            let series = if order.is_package() {
                ledger.movable_subscription(order.id, replica.clock_ms())?
            } else {
                None
            };
            let invoice = if self.invoice_due > 0 { ledger.current_document(billed.id)? } else { None };
            Ok((series, invoice, is_named && !ledger.is_erasure_requested(order)?))
        })?;
        let seller = Resource::sale(order).organization(&replica.catalog_cache().read());
        let record = CustomerRecord::Order(order.id);
        Ok(CounterDetails {
            email: order.buyer.email.clone(),
            contact: seller.map(|seller| guard.show_buyer(node, seller, record, &order.buyer)).transpose()?,
            customer: is_known.then_some(CustomerRef::Record(record)),
            invoice_recipient: invoice.map(|invoice| invoice.recipient),
            due_at_till,
            owed_at_till: purchase.owed_at_till(),
            movable_subscription,
        })
    }
}

/// Returns the buyer's credentials, which give access to the order's tickets that were not transferred.
#[must_use]
pub const fn buyer_credentials(order: &Order) -> CallerCredentials {
    CallerCredentials { account: None, token: Some(order.secret), ticket_token: None }
}

/// Returns the checkout questions that are meant for door staff, each with the buyer's answer.
#[must_use]
pub fn door_answers(order: &Order) -> Vec<(String, String)> {
    let answers = order.details.iter().flat_map(|details| &details.answers);
    let shown = answers.filter(|answer| answer.is_shown_at_door);
    shown.map(|answer| (answer.label.clone(), answer.answer.clone())).collect()
}

/// Returns the name and quantity of each add-on among an order's extras.
pub(crate) fn add_ons(extras: &[OrderLine]) -> Vec<(String, u16)> {
    let add_on = |line: &OrderLine| {
        let LineKind::AddOn { quantity, .. } = line.kind else { return None };
        Some((line.name.clone(), quantity))
    };
    extras.iter().filter_map(add_on).collect()
}

pub(super) fn load_order(replica: &Replica, office: OfficeId, id: OrderId) -> Result<Order, Problem> {
    Ok(read_ledger(replica, |ledger| ledger.office_order(office, id))?.ok_or(Refusal::UnknownOrder)?)
}

/// Returns the debt that a payment on `order` lowers, which another order of its purchase may have.
fn read_invoice_due(node: &dyn NodeServices, order: &Order) -> Result<i64, Problem> {
    let order = node.selling().billed_order(order)?;
    if order.payer_id() == order.id || order.payment != PaymentStatus::Invoiced {
        return Ok(order.receivable());
    }
    let payer = read_ledger(node.replica(), |ledger| ledger.order(order.payer_id()))?;
    Ok(payer.map_or(0, |payer| payer.receivable()))
}
