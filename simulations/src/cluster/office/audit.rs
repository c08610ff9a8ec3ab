//! Checks the recorded responses against the ledgers once all allotments are returned and all conflicts are
//! settled.
//!
//! * Each acknowledged sale is an order of its venue with the same seats. It is booked unless it was
//!   refunded, and there are no other orders.
//! * If a seat was sold twice, one of the sales is listed as a conflict or a clash. So is a sale that was
//!   refunded twice.
//! * Each cash drawer and each order accounts for the cash that clerks took and did not refund. The journal has the
//!   same cash for each order, and the floats of the venue's own tills.
//! * The ledger admitted no ticket twice and has a record of every entry.
//!
//! After a promotion (a forced failover), the box office's unreplicated sales, returns and scans must reach the venue's
//! new owner, and the operator decides only about clashes. The audit excludes unreplicated receipts, and counts the
//! tickets that both sides admitted separately.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::command::SeatOrArea;
use marquee_ledger::money::Tender;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::operations::migration::ConflictVerdict;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Order, TillId};
use marquee_services::box_office::read_ledger;

use super::VenueWithBranch;
use super::after_sales::{Records, check_ledger};
use super::records::{OfficeRecords, TillSale};
use super::staff::OPENING_FLOAT;
use crate::cluster::journal::VenueJournal;
use crate::cluster::world::{CONVERGENCE_TIMEOUT_MS, World};

/// Runs the checks and reports violations to the world's auditor.
pub(super) fn check_ledgers(world: &mut World, houses: [VenueWithBranch; 2], books: &mut OfficeRecords) {
    world.run_while(CONVERGENCE_TIMEOUT_MS, |world| world.why_unsettled().is_some());
    let mut audit = OfficeAudit { books, wrong: Vec::new() };
    for house in houses {
        if audit.check_venue(world, house).is_none() {
            audit.wrong.push(format!("venue {} cannot be audited", house.venue()));
        }
    }
    audit.wrong.into_iter().for_each(|what| world.auditor.record_violation(what));
}

/// Checks only the sales of a venue's tills.
pub(super) fn check_sales(world: &World, house: VenueWithBranch, books: &mut OfficeRecords) {
    let leaders = world.leaders();
    let owner = world.directory_view().and_then(|view| leaders.get(&view.group_of_venue(house.venue())));
    let mut audit = OfficeAudit { books, wrong: Vec::new() };
    if owner
        .is_none_or(|owner| read_ledger(&owner.replica, |ledger| audit.check_orders(ledger, house)).is_err())
    {
        audit.wrong.push(format!("venue {} cannot be audited", house.venue()));
    }
    audit.wrong.into_iter().for_each(|what| world.auditor.record_violation(what));
}

/// Checks the records of the after-sales workloads, which ran at the venue of `house`.
pub(super) fn check_after_sales(world: &World, house: VenueWithBranch, finished: &[Records]) {
    let leaders = world.leaders();
    let gateway = world.gateway.totals_by_order();
    let owner = world.directory_view().and_then(|view| leaders.get(&view.group_of_venue(house.venue())));
    for records in finished {
        let checked = owner.and_then(|owner| {
            read_ledger(&owner.replica, |ledger| check_ledger(ledger, records, &gateway)).ok()
        });
        for violation in checked.unwrap_or_else(|| vec![format!("venue {} cannot be audited", house.venue())])
        {
            world.auditor.record_violation(violation);
        }
    }
}

struct OfficeAudit<'b> {
    books: &'b mut OfficeRecords,
    wrong: Vec<String>,
}

impl OfficeAudit<'_> {
    fn check_venue(&mut self, world: &World, house: VenueWithBranch) -> Option<()> {
        let homes = world.leaders();
        let owner = &homes.get(&world.directory_view()?.group_of_venue(house.venue()))?.replica;
        let branch = &homes.get(&house.branch_group())?.replica;
        read_ledger(owner, |ledger| self.check_orders(ledger, house)).ok()?;
        read_ledger(owner, |ledger| self.check_admissions(ledger, house)).ok()?;
        for (till, _side) in house.tills() {
            read_ledger(if till.office().is_venue_office() { owner } else { branch }, |ledger| {
                self.check_drawer(ledger, till)
            })
            .ok()?;
        }
        Some(())
    }

    fn check_orders(&mut self, ledger: &Reader<'_>, house: VenueWithBranch) -> Result<(), FatalError> {
        let allotments = ledger.allotments(house.performance)?.into_iter();
        self.books.clashes.extend(allotments.flat_map(|allotment| allotment.clashes));
        let books = &*self.books;
        let is_listed = |id| books.clashes.contains(&id) || books.conflicts.contains_key(&id);
        let orders = ledger.performance_orders(house.performance, None, usize::MAX)?;
        let mut owners = BTreeMap::new();
        let journal = VenueJournal::read(ledger, house.venue())?;
        for order in &orders {
            let cash = order.balance(PostingAccount::Gateway);
            self.wrong.extend(journal.check_movements(Some(order.id), &[(Tender::Cash, cash)]));
            // If a sale's response was lost before a forced failover, the retry goes to a group that does not
            // know its key.
            if !books.sales.contains_key(&order.id) && !books.conflicts.contains_key(&order.id) {
                self.wrong.push(format!("{} matches no acknowledged sale", order.id));
            }
            for (_index, ticket) in order.valid_tickets() {
                if let Some(other) = owners.insert(ticket.place.place, order.id) {
                    self.wrong.push(format!("{other} and {} have tickets for the same seat", order.id));
                }
            }
        }
        for (id, sold) in books.venue_sales(house.venue()) {
            let order = orders.iter().find(|order| order.id == id);
            if let Some(flaw) = order.map_or(Some("is lost"), |order| find_discrepancy(books, sold, order)) {
                self.wrong.push(format!("{id} {flaw}: {sold:?}, {:?}", books.conflicts.get(&id)));
            }
            for other in books
                .overlapping_sales(id)
                .filter(|other| id < *other && !is_listed(id) && !is_listed(*other))
            {
                self.wrong.push(format!(
                    "{id} and {other} share a seat, but neither is listed as a conflict or clash"
                ));
            }
        }
        // A branch's void of a used ticket keeps the seat off sale, and lists the order.
        let used_returns = ledger.used_returns(house.venue(), None, usize::MAX)?;
        let may_be_killed = |seat: u32| {
            let tickets = used_returns
                .iter()
                .filter(|order| order.performance == house.performance)
                .flat_map(|order| &order.tickets);
            tickets.map(|ticket| ticket.place.place).any(|place| place == SeatOrArea::Seat(seat))
        };
        let kills = ledger.killed_seats(house.performance)?;
        let occupied = kills.iter().flat_map(|kill| &kill.seats).filter(|seat| may_be_killed(**seat)).count();
        let free = ledger.performance(house.performance)?.map(|performance| performance.seats.free);
        if free != Some(super::SEAT_COUNT - (owners.len() + occupied) as u32) {
            self.wrong.push(format!(
                "{} has {} valid tickets but {free:?} free seats",
                house.performance,
                owners.len()
            ));
        }
        Ok(())
    }

    fn check_admissions(&mut self, ledger: &Reader<'_>, house: VenueWithBranch) -> Result<(), FatalError> {
        let books = &*self.books;
        let venue = house.venue();
        let mut expected = BTreeSet::new();
        for (ticket, entries) in books.entries.iter().filter(|(ticket, _all)| ticket.partition() == venue) {
            let kept = || entries.iter().filter(|(_key, entered)| !books.is_unreplicated(venue, entered.by));
            let admitted = || entries.values().filter(|entered| entered.is_admitted);
            let groups: BTreeSet<_> = admitted().map(|entered| entered.by.group).collect();
            if kept().filter(|(_key, entered)| entered.is_admitted).count() > 1
                || groups.len() < admitted().count()
            {
                self.wrong.push(format!("{ticket} was admitted twice: {entries:?}"));
            }
            // Scans are merged with their order. The box office may lack an order of its branch or of the new owner.
            let sold = &books.sales[&ticket.order()];
            let is_merged = books.conflicts.contains_key(&ticket.order())
                || (sold.till.office().is_venue_office() && sold.by.group == super::BOX_OFFICE_GROUP);
            let stored = entries
                .iter()
                .filter(|(_key, entered)| is_merged || !books.is_unreplicated(venue, entered.by));
            expected.extend(stored.map(|(key, _entered)| (*ticket, *key)));
        }
        for (ticket, attendance) in ledger.attendances(house.performance)? {
            for passage in
                attendance.passages.iter().filter(|passage| !expected.remove(&(ticket, passage.key)))
            {
                // If the box office's response was lost, the new owner may have denied the retry.
                let was_retried = books.conflicts.contains_key(&ticket.order())
                    && books.scans.contains(&(ticket, passage.key));
                if !was_retried {
                    self.wrong.push(format!("{ticket} has an entry that matches no scan: {passage:?}"));
                }
            }
        }
        self.wrong.extend(expected.iter().map(|(ticket, key)| format!("scan {key} of {ticket} is lost")));
        Ok(())
    }

    fn check_drawer(&mut self, ledger: &Reader<'_>, till: TillId) -> Result<(), FatalError> {
        let venue = till.office().venue();
        let counts = |at, by| at == till && !self.books.is_unreplicated(venue, by);
        let mut cash = OPENING_FLOAT;
        for (_id, sold) in self.books.venue_sales(venue) {
            let returns = sold.returns.iter().filter(|(at, by)| counts(*at, *by)).count();
            cash += sold.price() * (i64::from(counts(sold.till, sold.by)) - returns as i64);
        }
        if till.office().is_venue_office() {
            self.wrong.extend(VenueJournal::read(ledger, venue)?.check_float(till, OPENING_FLOAT));
        }
        let booked = ledger.till(till)?.session.map(|session| session.drawer_balance());
        if booked != Some(cash) {
            self.wrong.push(format!("the drawer of {till} holds {cash}, but the ledger records {booked:?}"));
        }
        Ok(())
    }
}

/// Describes the first way in which an order contradicts its recorded sale, if any.
fn find_discrepancy(books: &OfficeRecords, sold: &TillSale, order: &Order) -> Option<&'static str> {
    let conflict = books.conflicts.get(&order.id);
    let is_clash = books.clashes.contains(&order.id);
    let verdict = conflict.and_then(|conflict| conflict.verdict);
    let is_booked = order.status == OrderStatus::Booked;
    let is_returned = !sold.returns.is_empty();
    // The box office may have refunded the sale without the new owner or the clerk learning of it.
    let is_in_doubt = conflict.is_some() && sold.returns_asked > 0;
    let may_be_cancelled = is_returned || is_clash || is_in_doubt || verdict == Some(ConflictVerdict::Refund);
    let postings = order.postings.iter().flat_map(|posting| &posting.lines);
    let cash: i64 =
        postings.filter(|(account, _amount)| *account == PostingAccount::Gateway).map(|line| line.1).sum();
    // A branch can void a sale that the venue has refunded too, and the order then records both payouts.
    let kept = sold.returns.iter().filter(|(_till, by)| !books.is_unreplicated(order.id.partition(), *by));
    let payouts = kept.count().max(usize::from(is_returned));
    let is_used = books.entries.keys().any(|ticket| ticket.order() == order.id);
    let may_clash = sold.returns.len() > 1 || (is_returned && is_used) || books.may_be_resold(order.id);
    let flaws = [
        (
            !order.tickets.iter().map(|ticket| &ticket.place.place).eq(&sold.places),
            "has different seats than were sold",
        ),
        (!is_booked && !may_be_cancelled, "was cancelled without a refund or conflict"),
        (
            is_booked && is_returned && verdict != Some(ConflictVerdict::Leave),
            "was refunded but is still valid",
        ),
        (
            is_booked && verdict == Some(ConflictVerdict::Refund),
            "was refunded as a conflict but is still valid",
        ),
        (
            sold.returns.len() > 1 && !is_clash && conflict.is_none(),
            "was refunded twice but is not listed as a conflict or clash",
        ),
        (
            verdict == Some(ConflictVerdict::Leave)
                && is_booked
                && !is_used
                && sold.till.office().is_venue_office(),
            "was returned only at the box office, but not merged",
        ),
        (is_clash && !may_clash, "is listed as a clash without a cause"),
        (
            !is_in_doubt && cash != sold.price() * (1 - payouts as i64),
            "records a different amount of cash than the tills took",
        ),
    ];
    flaws.into_iter().find_map(|(is_so, flaw)| is_so.then_some(flaw))
}
