//! Turning a branch's reported sales into orders at the venue. A branch runs on an untrusted machine, so
//! every entry is validated.

use std::collections::BTreeSet;

use super::invalid_refusal;
use crate::apply::state_updates::{FREE_SEAT, booked_by, without_prices};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::OfficeOutcome;
use crate::box_office::allotment::{
    Allotment, AllotmentStatus, CounterSale, MAX_ALLOTMENT_SEATS, SalesLogEntry,
};
use crate::box_office::counter_pricing::price_by_terms;
use crate::box_office::payments::SPLIT_METHOD;
use crate::catalog::layout::SeatIndex;
use crate::catalog::rules::setup::killed_by;
use crate::catalog::terms::PRICE_MAX;
use crate::change::OrderNotice;
use crate::command::{CancellingParty, Outcome, SeatOrArea};
use crate::door::TicketAttendance;
use crate::ids::{OrderId, TICKETS_PER_ORDER_MAX, TicketId};
use crate::levels;
use crate::money::PurchaseChange;
use crate::money::commit::SeatRelease;
use crate::money::currency::PostingAccount;
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::orders::rules::history::Cause;
use crate::pricing::{QuantityLimits, SaleKind};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{AllottedSeatList, OfficeRows, ReportedOrder, UnconfirmedSale};
use crate::store::tables;
use crate::store::tables::KillRecord;

const CLASH_REFUND_REASON: &str =
    "The seats had been taken back from the box office that sold them, and were sold again.";
const WRITE_OFF_REFUND_REASON: &str =
    "The box office reported this sale after the venue had written off its seats.";
const VOID_REASON: &str = "Voided where it was sold.";

impl LedgerEntry<'_> {
    pub(super) fn apply_branch_report(
        &mut self,
        mut allotment: Allotment,
        first: u32,
        entries: &[SalesLogEntry],
    ) -> CommandResult {
        let known = allotment
            .reported
            .checked_sub(first)
            .filter(|_known| allotment.status != AllotmentStatus::Reclaimed);
        let entries = known.and_then(|known| entries.get(known as usize..)).unwrap_or_default();
        let lots =
            self.tables.offices.one::<AllottedSeatList>(allotment.performance.office().0, allotment.id.0)?;
        let seats: Option<BTreeSet<_>> =
            lots.map(|AllottedSeatList(lots)| lots.iter().map(|lot| lot.seat).collect());
        for entry in entries {
            Self::check_reported_entry(&allotment, seats.as_ref(), entry)?;
            if let SalesLogEntry::Sold(sale) = entry {
                self.steps.check_sale_plan(self, &allotment, sale)?;
            }
        }
        // All checks passed; no rejection past this point.
        let office = allotment.performance.office();
        let unannounced = self.steps.voided_sales(self, entries)?;
        for order in &unannounced {
            self.tables.offices.put_record(office.0, order.0, &UnconfirmedSale)?;
        }
        let mut kill = tables::read_record::<KillRecord>(&*self.tables.kills, allotment.id.0)?;
        for entry in entries {
            let (order, is_sound) = match entry {
                SalesLogEntry::Sold(sale) => {
                    (sale.order, self.book_reported_sale(&mut allotment, kill.as_mut(), sale)?)
                }
                SalesLogEntry::Voided(order) => {
                    (*order, self.void_reported_sale(&allotment, *order, &Actor::System)?)
                }
                SalesLogEntry::VoidedBy(order, actor) => {
                    (*order, self.void_reported_sale(&allotment, *order, actor)?)
                }
            };
            if !is_sound && !allotment.clashes.contains(&order) {
                allotment.clashes.push(order);
            }
            allotment.reported += 1;
        }
        for order in unannounced {
            self.tables.offices.delete_record::<UnconfirmedSale>(office.0, order.0)?;
        }
        if !entries.is_empty() {
            if let Some(kill) = kill {
                self.save_kill(allotment.id.0, &kill)?;
            }
            self.save_allotment(&allotment)?;
        }
        Ok(OfficeOutcome::Reported(allotment.reported).into())
    }

    /// Rejects a reported sale that no plan can book. A refusal would be fatal once the sale is being booked.
    pub(crate) fn check_sale_plan(
        &mut self,
        allotment: &Allotment,
        sale: &CounterSale,
    ) -> Result<(), ApplyError> {
        let terms = &self.inventory(allotment.performance)?.offer.terms;
        let order = sale.to_order(allotment.performance, terms);
        self.plan(&order, PurchaseChange::Sale, &Cause::by(Actor::System)).map(drop)
    }

    /// Returns the new card sales that the next entry voids, as after a declined card. They get no notification.
    pub(crate) fn voided_sales(&self, entries: &[SalesLogEntry]) -> Result<Vec<OrderId>, FatalError> {
        let mut orders = Vec::new();
        for pair in entries.windows(2) {
            if let [SalesLogEntry::Sold(sale), SalesLogEntry::Voided(id) | SalesLogEntry::VoidedBy(id, _)] =
                pair
                && sale.order == *id
                && matches!(sale.method.as_str(), "card" | SPLIT_METHOD)
                && tables::read_order(&*self.tables.orders, *id)?.is_none()
            {
                orders.push(*id);
            }
        }
        Ok(orders)
    }

    /// Applies a report from a branch that survived a restore. Its restored copy may have used the same entry numbers,
    /// so the orders decide which entries are duplicates. The outcome is the number of the next entry to send.
    pub(super) fn apply_recovered_report(
        &mut self,
        mut allotment: Allotment,
        first: u32,
        entries: &[SalesLogEntry],
    ) -> CommandResult {
        let Some(overlap) = allotment.reported.checked_sub(first) else {
            return Ok(OfficeOutcome::Reported(allotment.reported).into());
        };
        let mut missing = Vec::new();
        for (position, entry) in entries.iter().enumerate() {
            let is_booked = self.is_entry_booked(entry)?;
            if position >= overlap as usize {
                missing.push(entry.clone());
            } else if !is_booked {
                // Applying the entry counts its number again.
                allotment.reported -= 1;
                missing.push(entry.clone());
            }
        }
        let next = allotment.reported;
        self.apply_branch_report(allotment, next, &missing)?;
        Ok(OfficeOutcome::Reported(first + entries.len() as u32).into())
    }

    /// Returns whether the venue's orders reflect an entry. Rejects a sale whose order id belongs to another sale.
    fn is_entry_booked(&self, entry: &SalesLogEntry) -> Result<bool, ApplyError> {
        match entry {
            SalesLogEntry::Sold(sale) => match tables::read_order(&*self.tables.orders, sale.order)? {
                Some(order) if order.original_secret() != sale.secret => Err(Refusal::AlreadyExists.into()),
                order => Ok(order.is_some()),
            },
            SalesLogEntry::Voided(id) | SalesLogEntry::VoidedBy(id, _) => {
                let order = tables::read_order(&*self.tables.orders, *id)?;
                Ok(order.is_some_and(|order| order.valid_ticket_indices().is_empty()))
            }
        }
    }

    fn check_reported_entry(
        allotment: &Allotment,
        seats: Option<&BTreeSet<SeatIndex>>,
        entry: &SalesLogEntry,
    ) -> Result<(), ApplyError> {
        // If the allotment's record was lost, its seats are unknown, so only the global limit applies.
        let orders = if seats.is_none() { MAX_ALLOTMENT_SEATS } else { allotment.seats };
        let is_sound = match entry {
            SalesLogEntry::Voided(order) => allotment.id.has_order(*order, orders),
            SalesLogEntry::VoidedBy(order, actor) => allotment.id.has_order(*order, orders) && is_branch_actor(actor),
            SalesLogEntry::Sold(sale) => {
                allotment.id.has_order(sale.order, orders)
                    && sale.sold_by.as_ref().is_none_or(is_branch_actor)
                    && (1..=TICKETS_PER_ORDER_MAX).contains(&sale.places.len())
                    && sale.places.is_sorted_by(|one, next| one.place < next.place)
                    && sale.places.iter().all(|place| {
                        matches!(place.place, SeatOrArea::Seat(seat) if seats.is_none_or(|seats| seats.contains(&seat))) && (0..=PRICE_MAX).contains(&place.price)
                    })
                    && sale.has_valid_amounts()
            }
        };
        if is_sound { Ok(()) } else { Err(invalid_refusal("an entry is none of this allotment")) }
    }

    /// Creates the order for a reported sale. Returns `false` if the sale is a clash: the order did not get its
    /// seats, or its buyer may have shared them with another buyer.
    fn book_reported_sale(
        &mut self,
        allotment: &mut Allotment,
        kill: Option<&mut KillRecord>,
        sale: &CounterSale,
    ) -> Result<bool, FatalError> {
        if let Some(known) = tables::read_order(&*self.tables.orders, sale.order)? {
            // The order may already have been adopted when a conflict was resolved after a takeover.
            let is_same = known.original_secret() == sale.secret && known.is_paid_at_counter();
            if is_same {
                self.tables.offices.put_record(
                    known.performance.0,
                    sale.order.0,
                    &ReportedOrder(allotment.id),
                )?;
            }
            return Ok(is_same);
        }
        let performance = allotment.performance;
        let now_ms = self.at.now_ms;
        let level = self.level;
        // A cancellation below returns the uses.
        self.consume_code(performance, sale.pricing.as_deref())?;
        let inventory = self.inventory_mut(performance)?;
        // The branch's clock may be wrong, so clamp the sale time to between the allotment and this report.
        let sale = CounterSale { at_ms: sale.at_ms.max(allotment.id.millis()).min(now_ms), ..sale.clone() };
        let terms = &inventory.offer.terms;
        let mut order = sale.to_order(performance, terms);
        if level >= levels::ORDER_LINES && order.pricing.is_none() && terms.rules.is_none() {
            // Without rules, the calculation only writes one line per ticket at its reported price.
            let plain = price_by_terms(
                level,
                terms,
                sale.places.clone(),
                (SaleKind::Counter, sale.at_ms),
                None,
                None,
                &QuantityLimits::default(),
            );
            order.pricing = plain.ok().and_then(|plain| plain.pricing);
        }
        self.book_sale(&mut order, false)?;
        let inventory = self.inventory_mut(performance)?;
        let from = if allotment.is_open() { killed_by(allotment.id.0) } else { FREE_SEAT };
        let is_there = |place| matches!(place, SeatOrArea::Seat(seat) if inventory.status(seat).zip(inventory.owner(seat)) == Some(from));
        let gets_seats = !allotment.is_written_off && without_prices(&sale.places).all(is_there);
        let mut notice = OrderNotice::Booked;
        let mut is_clash = !gets_seats;
        if gets_seats {
            inventory.transition_seats(without_prices(&sale.places), from, booked_by(order.id))?;
            allotment.sold += sale.places.len() as u32;
            if let Some(kill) = kill {
                kill.seats.retain(|seat| inventory.owner(*seat) == Some(allotment.id.0));
            }
            if let Some(called_off) = inventory.offer.called_off.clone() {
                // Canceling a performance frees used seats without listing them as used returns. A seized seat
                // that is free may therefore have been sold again and occupied twice.
                is_clash = !allotment.is_open()
                    && !self.used_among(&order, &order.valid_ticket_indices())?.is_empty();
                self.mark_cancelled_with_performance(&mut order);
                notice =
                    OrderNotice::Cancelled { refund: self.cancel_order(&mut order, &called_off.reason)? };
            }
        } else {
            let tickets = order.valid_ticket_indices();
            let reason = if allotment.is_written_off { WRITE_OFF_REFUND_REASON } else { CLASH_REFUND_REASON };
            let cause = Cause::system(reason);
            let seats = SeatRelease::NeverBooked;
            let refund =
                self.book_cancellation(&mut order, &tickets, CancellingParty::Seller, seats, &cause)?.refund;
            if refund.is_none() && self.has_after_sales_rules() {
                self.add_cancellation_remark(&mut order, &tickets, &cause);
            }
            notice = OrderNotice::Cancelled { refund };
        }
        self.tables.offices.put_record(performance.0, order.id.0, &ReportedOrder(allotment.id))?;
        self.count_order_hold(&order)?;
        self.save_counter_order(&mut order, notice)?;
        Ok(!is_clash)
    }

    /// Cancels an order that the branch voided and refunded. Returns `false` if the void needs manual
    /// attention: the order is not from this allotment, a ticket was already used, or the refundable amount
    /// differs from the order's total.
    fn void_reported_sale(
        &mut self,
        allotment: &Allotment,
        id: OrderId,
        actor: &Actor,
    ) -> Result<bool, FatalError> {
        let scope = allotment.performance.0;
        let is_own =
            self.tables.offices.one(scope, id.0)?.is_some_and(|ReportedOrder(by)| by == allotment.id);
        let Some(mut order) = tables::read_order(&*self.tables.orders, id)?.filter(|_order| is_own) else {
            return Ok(false);
        };
        // An order's tickets are adjacent rows, and differ only in the last byte of their ids.
        let scanned = self.tables.offices.some::<TicketAttendance>(scope, id.0, 256)?;
        let is_unused =
            scanned.iter().all(|(ticket, scans)| TicketId(*ticket).order() != id || !scans.is_used());
        let is_owed = order.counter_refund_amount(-order.balance(PostingAccount::Sales)) == order.total;
        let valid = order.valid_ticket_indices();
        let cause = Cause { reason: VOID_REASON, actor: actor.clone() };
        self.refund_at_till(&mut order, &valid, false, 0, &cause)?;
        self.steps.book_branch_void(self, &mut order, &cause)?;
        Ok(is_unused && is_owed)
    }

    pub(crate) fn book_branch_void(
        &mut self,
        order: &mut Order,
        cause: &Cause<'_>,
    ) -> Result<(), FatalError> {
        let plan = self.plan_checked(order, PurchaseChange::BranchVoid, cause)?;
        if self.commit(order, plan, SeatRelease::All, cause)? {
            self.save_order(order)?;
        }
        Ok(())
    }

    /// Handles an order imported after a takeover (`theirs`) that a branch has also reported here (`known`).
    /// If the imported order is cancelled, cancels the local one too. Rejects the import if only the local
    /// order is cancelled.
    pub(crate) fn adopt_reported_order(&mut self, mut known: Order, theirs: &Order) -> CommandResult {
        let valid = known.valid_ticket_indices();
        match (valid.is_empty(), theirs.occupies_seats()) {
            (true, true) => {
                return Err(invalid_refusal(
                    "its branch has reported it to the venue's owner, where it is cancelled",
                ));
            }
            (false, false) if theirs.counter_refund_amount(0) == 0 => {
                self.refund_at_till(&mut known, &valid, false, 0, &Cause::system(VOID_REASON))?
            }
            (false, false) => {
                self.cancel_order(&mut known, VOID_REASON)?;
                self.save_order(&mut known)?;
            }
            (true, false) | (false, true) => {}
        }
        Ok(Outcome::Done)
    }
}

/// Returns whether a branch may name `actor`. It must not attribute its actions to an account or to the buyer.
const fn is_branch_actor(actor: &Actor) -> bool {
    matches!(actor, Actor::Clerk { .. } | Actor::Reseller(_))
}
