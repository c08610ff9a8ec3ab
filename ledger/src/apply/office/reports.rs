//! Turning a branch's reported sales into orders at the venue. A branch runs on an untrusted machine, so
//! every entry is validated.

use std::collections::BTreeSet;

use super::invalid;
use crate::apply::effects::{FREE, booked, places_of};
use crate::apply::performances::killed;
use crate::apply::refunds::Why;
use crate::apply::{Decided, LedgerEntry, Stop};
use crate::broken::Broken;
use crate::change::Notice;
use crate::command::{CancelGround, Outcome, Place};
use crate::ids::{OrderId, TICKETS_PER_ORDER_MAX, TicketId};
use crate::layout::SeatIndex;
use crate::money::Account;
use crate::office::OfficeOutcome;
use crate::office::allotment::{Allotment, AllotmentStatus, CounterSale, Entry, SEATS_MAX};
use crate::office::door::Attendance;
use crate::office::rows::{Lots, OfficeRows, Reported};
use crate::order::{Order, OrderStatus, TicketStatus};
use crate::tables::{self, Kill};
use crate::terms::PRICE_MAX;

const CLASH: &str = "The seats had been taken back from the box office that sold them, and were sold again.";
const VOID: &str = "Voided where it was sold.";

impl LedgerEntry<'_> {
    pub(super) fn take_report(&mut self, mut allotment: Allotment, first: u32, entries: &[Entry]) -> Decided {
        let known = allotment
            .reported
            .checked_sub(first)
            .filter(|_known| allotment.status != AllotmentStatus::Reclaimed);
        let entries = known.and_then(|known| entries.get(known as usize..)).unwrap_or_default();
        let lots = self.tables.offices.one::<Lots>(allotment.performance.office().0, allotment.id.0)?;
        let seats: Option<BTreeSet<_>> = lots.map(|Lots(lots)| lots.iter().map(|lot| lot.seat).collect());
        for entry in entries {
            Self::check_entry(&allotment, seats.as_ref(), entry)?;
        }
        // All checks passed; no rejection past this point.
        let mut kill = tables::record_of::<Kill>(&*self.tables.kills, allotment.id.0)?;
        for entry in entries {
            let (order, is_sound) = match entry {
                Entry::Sold(sale) => (sale.order, self.book_reported(&mut allotment, kill.as_mut(), sale)?),
                Entry::Voided(order) => (*order, self.void_reported(&allotment, *order)?),
            };
            if !is_sound && !allotment.clashes.contains(&order) {
                allotment.clashes.push(order);
            }
            allotment.reported += 1;
        }
        if !entries.is_empty() {
            if let Some(kill) = kill {
                self.save_kill(allotment.id.0, &kill)?;
            }
            self.save_allotment(&allotment)?;
        }
        Ok(OfficeOutcome::Reported(allotment.reported).into())
    }

    fn check_entry(
        allotment: &Allotment,
        seats: Option<&BTreeSet<SeatIndex>>,
        entry: &Entry,
    ) -> Result<(), Stop> {
        // If the allotment's record was lost, its seats are unknown, so only the global limit applies.
        let orders = if seats.is_none() { SEATS_MAX } else { allotment.seats };
        let is_sound = match entry {
            Entry::Voided(order) => allotment.id.has_order(*order, orders),
            Entry::Sold(sale) => {
                allotment.id.has_order(sale.order, orders)
                    && (1..=TICKETS_PER_ORDER_MAX).contains(&sale.places.len())
                    && sale.places.is_sorted_by(|one, next| one.place < next.place)
                    && sale.places.iter().all(|place| {
                        matches!(place.place, Place::Seat(seat) if seats.is_none_or(|seats| seats.contains(&seat))) && (0..=PRICE_MAX).contains(&place.price)
                    })
            }
        };
        if is_sound { Ok(()) } else { Err(invalid("an entry is none of this allotment")) }
    }

    /// Creates the order for a reported sale. Returns whether the order got its seats.
    fn book_reported(
        &mut self,
        allotment: &mut Allotment,
        kill: Option<&mut Kill>,
        sale: &CounterSale,
    ) -> Result<bool, Broken> {
        if let Some(known) = tables::order_of(&*self.tables.orders, sale.order)? {
            // The order may already have been adopted when a conflict was resolved after a takeover.
            let is_same = known.first_secret() == sale.secret && known.is_paid_at_counter();
            if is_same {
                self.tables.offices.keep(known.performance.0, sale.order.0, &Reported(allotment.id))?;
            }
            return Ok(is_same);
        }
        let (performance, now_ms) = (allotment.performance, self.at.now_ms);
        let inventory = self.inventory_mut(performance)?;
        // The branch's clock may be wrong, so clamp the sale time to between the allotment and this report.
        let sale = CounterSale { at_ms: sale.at_ms.max(allotment.id.millis()).min(now_ms), ..sale.clone() };
        let mut order = sale.to_order(performance, &inventory.offer.terms);
        let from = if allotment.is_open() { killed(allotment.id.0) } else { FREE };
        let is_there = |place| matches!(place, Place::Seat(seat) if inventory.status(seat).zip(inventory.owner(seat)) == Some(from));
        let gets_seats = places_of(&sale.places).all(is_there);
        let mut notice = Notice::Booked;
        if gets_seats {
            inventory.pass(places_of(&sale.places), from, booked(order.id))?;
            allotment.sold += sale.places.len() as u32;
            if let Some(kill) = kill {
                kill.seats.retain(|seat| inventory.owner(*seat) == Some(allotment.id.0));
            }
            if let Some(called_off) = inventory.offer.called_off.clone() {
                let all: Vec<usize> = (0..order.tickets.len()).collect();
                let (refund, _amount) = self.cancel(
                    &mut order,
                    &all,
                    CancelGround::Seller,
                    &Why { reason: &called_off.reason, by: None },
                )?;
                notice = Notice::Cancelled { refund };
            }
        } else {
            order.status = OrderStatus::Cancelled;
            order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Cancelled);
            let total = order.total;
            self.post(&mut order, &[(Account::Sales, total), (Account::Owed, -total)]);
            notice = Notice::Cancelled {
                refund: self.request_refund(&mut order, total, &Why { reason: CLASH, by: None })?,
            };
        }
        self.tables.offices.keep(performance.0, order.id.0, &Reported(allotment.id))?;
        self.count_hold(performance, order.hold)?;
        self.list_order(&mut order, notice)?;
        Ok(gets_seats)
    }

    /// Cancels an order that the branch voided and refunded. Returns `false` if the void needs manual
    /// attention: the order is not from this allotment, a ticket was already used, or the refundable amount
    /// differs from the order's total.
    fn void_reported(&mut self, allotment: &Allotment, id: OrderId) -> Result<bool, Broken> {
        let scope = allotment.performance.0;
        let is_own = self.tables.offices.one(scope, id.0)?.is_some_and(|Reported(by)| by == allotment.id);
        let Some(mut order) = tables::order_of(&*self.tables.orders, id)?.filter(|_order| is_own) else {
            return Ok(false);
        };
        let used = self.tables.offices.some::<Attendance>(scope, id.0, 1)?;
        let is_unused = used.iter().all(|(ticket, _used)| TicketId(*ticket).order() != id);
        let is_owed = order.back_at_counter(-order.balance(Account::Sales)) == order.total;
        let valid: Vec<usize> = order.valid_tickets().map(|(index, _ticket)| index).collect();
        self.pay_out(&mut order, &valid, VOID)?;
        Ok(is_unused && is_owed)
    }

    /// Handles an order imported after a takeover (`theirs`) that a branch has also reported here (`known`).
    /// If the imported order is cancelled, cancels the local one too. Rejects the import if only the local
    /// order is cancelled.
    pub(in crate::apply) fn adopt_reported(&mut self, mut known: Order, theirs: &Order) -> Decided {
        let valid: Vec<usize> = known.valid_tickets().map(|(index, _ticket)| index).collect();
        match (valid.is_empty(), theirs.is_live()) {
            (true, true) => {
                return Err(invalid(
                    "its branch has reported it to the venue's owner, where it is cancelled",
                ));
            }
            (false, false) if theirs.back_at_counter(0) == 0 => self.pay_out(&mut known, &valid, VOID)?,
            (false, false) => {
                self.cancel(&mut known, &valid, CancelGround::Seller, &Why { reason: VOID, by: None })?;
                self.save_order(&mut known)?;
            }
            (true, false) | (false, true) => {}
        }
        Ok(Outcome::Done)
    }
}
