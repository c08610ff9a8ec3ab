//! Actions at the venue's tills, at a branch that has a till and a reseller, and at the door.

use std::ops::Range;

use marquee_ledger::box_office::allotment::{
    AllotmentCommand, AllotmentSeats, Branch, BranchCommand, BranchRequest, RecoveredSales, SalesLogEntry,
};
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    DeviceJob, Operation, Receipt, RequestedSeats, Return, Sale, Session, Tender, TillCommand,
    TillTransaction,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::command::Selection;
use marquee_ledger::door::{Denial, DoorCommand, Scan, ScanUndo};
use marquee_ledger::pricing::OrderLine;
use marquee_ledger::{AllotmentId, Command, Currency, OfficeId, OrderId, Outcome, TillId, levels};

use super::performances::locate;
use crate::fixture::{NEWEST_LEVEL, PERFORMANCE, TestLedger, VENUE, guest_buyer, secret_for};
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::oracle::{Identifier, Invariant};
use crate::mixed_features::tills::CardExchange;
use crate::mixed_features::world::{Admission, Incident, Message, Method, Purchase, World};
use crate::mixed_features::{SEARCH_SEQUENCES_MAX, take_steps};

pub(crate) const BRANCH_SEATS: Range<SeatIndex> = 5..9;
pub(crate) const OPENING_FLOAT: i64 = 100_000;
const VENUE_OFFICE: OfficeId = OfficeId::for_venue(VENUE);
/// The branch's index in [`Counters::tills`]. The other tills are the venue's.
pub(crate) const BRANCH_TILL: usize = 2;
/// The smallest cash amount of each till from feature level 12 on.
const CASH_INCREMENTS: [i64; 3] = [1, 5, 10];

#[derive(Clone)]
pub(crate) struct Counters {
    pub(crate) tills: [TillContents; 3],
    pub(crate) unsold_at_branch: Vec<SeatIndex>,
    pub(crate) card_exchanges: Vec<CardExchange>,
    /// The branch's closed sessions.
    pub(crate) branch_closings: Vec<Session>,
    /// The branch's sales that the venue had booked at the upgrade.
    pub(crate) older_branch_sales: Vec<Receipt>,
    pub(crate) is_seized: bool,
    pub(crate) is_written_off: bool,
    /// Whether a recovery has closed the seized allotment, so that the venue ignores ordinary reports.
    is_reclaimed: bool,
    branch: OfficeId,
    allotment: AllotmentId,
    /// Number of the branch's log entries that the venue has confirmed.
    reported: u32,
}

/// The money that a clerk has handled, in minor units.
#[derive(Clone)]
pub(crate) struct TillContents {
    pub(crate) id: TillId,
    pub(crate) drawer: i64,
    pub(crate) terminal: i64,
    /// The cash and card takings of the open session that predate feature level 15.
    pub(crate) before_upgrade: [i64; 2],
    /// The smallest cash amount.
    pub(super) increment: i64,
}

impl Counters {
    /// Founds the branch, allots seats to it and opens the tills.
    pub(crate) fn open(ledger: &mut TestLedger, currency: Currency) -> Self {
        let name = Branch { name: "Kiosk".to_owned(), limit: None, rule: None };
        let run = |ledger: &mut TestLedger, office, command| {
            office_outcome(ledger.apply_command(Command::Office(office, Box::new(command))).unwrap())
        };
        let named = run(ledger, VENUE_OFFICE, OfficeCommand::Venue(AllotmentCommand::Name(2, name)));
        let Some(OfficeOutcome::Branch(branch)) = named else { panic!("{named:?}") };
        run(ledger, branch, OfficeCommand::Branch(BranchCommand::Found("Kiosk".to_owned())));
        let block = AllotmentSeats::Seats(BRANCH_SEATS.collect());
        let allot = AllotmentCommand::Allot { branch, performance: PERFORMANCE, block, back_ms_before: None };
        let allotted = run(ledger, VENUE_OFFICE, OfficeCommand::Venue(allot));
        let Some(OfficeOutcome::Allotted(allotment)) = allotted else { panic!("{allotted:?}") };
        let grant = ledger.read(|reader| reader.allotment_grant(allotment)).unwrap().unwrap();
        run(ledger, branch, OfficeCommand::Branch(BranchCommand::Accept(Box::new(grant))));
        let tills = [VENUE_OFFICE.till(1), VENUE_OFFICE.till(2), branch.till(1)];
        let tills = std::array::from_fn(|till| {
            let id = tills[till];
            let increment = if ledger.level >= levels::ORDER_LINES { CASH_INCREMENTS[till] } else { 1 };
            let open = match increment > 1 {
                true => Operation::OpenWithRounding(currency, OPENING_FLOAT, increment),
                false => Operation::Open(currency, OPENING_FLOAT),
            };
            run(ledger, id.office(), ring(id, open, ClerkPermissions::default()));
            TillContents { id, drawer: OPENING_FLOAT, terminal: 0, before_upgrade: [0; 2], increment }
        });
        Self {
            tills,
            unsold_at_branch: BRANCH_SEATS.collect(),
            card_exchanges: Vec::new(),
            branch_closings: Vec::new(),
            older_branch_sales: Vec::new(),
            is_seized: false,
            is_written_off: false,
            is_reclaimed: false,
            branch,
            allotment,
            reported: 0,
        }
    }

    pub(crate) fn is_branch_order(&self, order: OrderId) -> bool {
        self.allotment.has_order(order, BRANCH_SEATS.len() as u32)
    }
}

impl World {
    pub(crate) fn sell_at_till(&mut self) -> Option<()> {
        let seats = self.pick_seats(false)?;
        let till = self.rng.usize(..BRANCH_TILL);
        let method = self.pick_method();
        self.till_transaction(till, method, Some(seats), None, ClerkPermissions::default())
    }

    /// Returns or exchanges tickets of any channel, or pays out a refund that is owed.
    pub(crate) fn return_at_till(&mut self) -> Option<()> {
        let is_open =
            |purchase: &Purchase| purchase.order.as_ref().is_some_and(|order| !order.debts().is_empty());
        let index = self.pick_purchase(|purchase| purchase.has_valid_ticket() || is_open(purchase))?;
        let mut tickets: Vec<usize> = self.purchases[index].valid_tickets().collect();
        self.rng.shuffle(&mut tickets);
        tickets.truncate([0, 1, 2, 2][self.rng.usize(..4)]);
        let method = match self.purchases[index].method {
            _ if self.purchases[index].replaces.is_some() => self.pick_method(),
            Method::Web | Method::Transfer | Method::Imported | Method::Comp => self.pick_method(),
            Method::Reseller => Method::Invoice,
            method @ (Method::Cash | Method::Card | Method::Split | Method::Invoice) => method,
        };
        let is_supervisor = self.has_after_sales() && self.chance(40);
        let permissions = if is_supervisor { ClerkPermissions::ALL } else { ClerkPermissions::default() };
        let is_used = self.admissions.iter().any(|one| {
            one.purchase == index && tickets.contains(&one.ticket) && one.is_reported && !one.is_undone
        });
        let order = self.purchases[index].id;
        let tickets = Some(tickets.iter().map(|ticket| order.ticket(*ticket as u8)).collect());
        let back = Return {
            order,
            tickets,
            reason: String::new(),
            frees_used_seats: is_supervisor && self.chance(50),
        };
        let seats = self.chance(35).then(|| self.pick_seats(false)).flatten();
        let till = self.rng.usize(..BRANCH_TILL);
        self.till_transaction(till, method, seats, Some((index, back)), permissions)?;
        if is_used {
            self.purchases[index].incidents.insert(Incident::UsedTicketReturned);
            self.check(is_supervisor, Invariant::UsedReturnNeedsPermission, index);
        }
        Some(())
    }

    /// Replaces tickets of any channel in an exchange, which settles only the difference.
    pub(crate) fn exchange_at_till(&mut self) -> Option<()> {
        let index = self.pick_purchase(Purchase::has_valid_ticket)?;
        let mut seats = self.pick_new_seats()?;
        let order = self.purchases[index].id;
        let valid = self.purchases[index].valid_tickets().take(seats.len());
        let tickets: Vec<_> = valid.map(|ticket| order.ticket(ticket as u8)).collect();
        seats.truncate(tickets.len());
        let back = Return { order, tickets: Some(tickets), reason: String::new(), frees_used_seats: false };
        let till = self.rng.usize(..BRANCH_TILL);
        let method = [Method::Cash, Method::Card, Method::Split][self.rng.usize(..3)];
        self.ring_up(
            Operation::Exchange,
            till,
            method,
            Some((sale(&seats), seats)),
            Some((index, back)),
            ClerkPermissions::ALL,
        )?;
        self.reached.insert("ExchangedAtTill");
        Some(())
    }

    pub(crate) fn sell_at_branch(&mut self) -> Option<()> {
        let seats = self.pick_seats(true)?;
        if self.chance(40) {
            let resell = OfficeCommand::Branch(BranchCommand::Resell(Box::new(sale(&seats))));
            let OfficeOutcome::Resold(order) = self.apply_at(self.counters.branch, resell)? else {
                panic!("no order")
            };
            self.add_purchase(order, Method::Reseller, seats.clone());
        } else {
            let method = self.pick_method();
            self.till_transaction(
                BRANCH_TILL,
                method,
                Some(seats.clone()),
                None,
                ClerkPermissions::default(),
            )?;
        }
        self.counters.unsold_at_branch.retain(|seat| !seats.contains(seat));
        Some(())
    }

    /// Returns the lines of a sale in the branch's log.
    pub(crate) fn branch_lines(&self, order: OrderId) -> Vec<OrderLine> {
        let Counters { branch, allotment, .. } = self.counters;
        let log =
            self.ledger.read(|reader| reader.sales_log_entries(branch, allotment, 0, u32::MAX)).unwrap();
        let pricing = log.into_iter().find_map(|entry| {
            let SalesLogEntry::Sold(sale) = entry else { return None };
            sale.pricing.filter(|_pricing| sale.order == order)
        });
        pricing.map(|pricing| pricing.lines).unwrap_or_default()
    }

    /// Voids a sale at the branch, which does not know what has happened to the order at the venue.
    pub(crate) fn void_at_branch(&mut self) -> Option<()> {
        let counters = self.counters.clone();
        let index =
            self.pick_purchase(|purchase| counters.is_branch_order(purchase.id) && !purchase.is_lost)?;
        let Purchase { id: order, method, .. } = self.purchases[index];
        if method == Method::Reseller {
            let void = OfficeCommand::Branch(BranchCommand::Void(order));
            self.apply(Command::Office(self.counters.branch, Box::new(void)))?;
            self.purchases[index].collected -= self.purchases[index].total();
        } else {
            let back = Return { order, tickets: None, reason: String::new(), frees_used_seats: false };
            self.till_transaction(
                BRANCH_TILL,
                method,
                None,
                Some((index, back)),
                ClerkPermissions::default(),
            )?;
        }
        self.purchases[index].is_voided_at_branch = true;
        Some(())
    }

    /// Reports a part of the branch's log, which may overlap with an earlier report.
    pub(crate) fn report_branch_sales(&mut self) -> Option<()> {
        let first = self.counters.reported.saturating_sub(self.rng.u32(..2));
        let limit = self.rng.u32(1..4);
        self.report_sales_log(first, limit)
    }

    pub(crate) fn report_sales_log(&mut self, first: u32, limit: u32) -> Option<()> {
        let Counters { branch, allotment, .. } = self.counters;
        let entries =
            self.ledger.read(|reader| reader.sales_log_entries(branch, allotment, first, limit)).unwrap();
        // A void stays in transit until the upgrade, because the older rules do not book a second payout.
        if self.reaches_transactions
            && !self.has_transactions()
            && !entries.iter().all(|entry| matches!(entry, SalesLogEntry::Sold(_)))
        {
            return None;
        }
        let is_recovery = self.ledger.level >= levels::BRANCH_RECOVERY && self.log.len().is_multiple_of(3);
        if !entries.is_empty() && (is_recovery || self.counters.is_reclaimed) {
            self.recover_branch_sales(first, entries);
            return Some(());
        }
        let report = (!entries.is_empty()).then_some(BranchRequest::Report(allotment, first, entries))?;
        let outcome = self.apply_at(
            VENUE_OFFICE,
            OfficeCommand::Venue(AllotmentCommand::Claim(branch, PERFORMANCE, report)),
        );
        let Some(OfficeOutcome::Reported(count)) = outcome else { panic!("{}", self.trace()) };
        self.counters.reported = count;
        Some(())
    }

    /// Delivers entries as a re-enrolling box office does.
    fn recover_branch_sales(&mut self, first: u32, entries: Vec<SalesLogEntry>) {
        let Counters { branch, allotment, .. } = self.counters;
        let consignment = self.ledger.read(|reader| reader.consignment(branch, allotment)).unwrap().unwrap();
        let next = first + entries.len() as u32;
        let sales = RecoveredSales::new(branch, "Kiosk", &consignment, first, entries);
        let result = self.submit(Command::RecoverBranchSales(Box::new(sales)));
        assert_eq!(result, Ok(OfficeOutcome::Reported(next).into()), "{}", self.trace());
        self.counters.reported = self.counters.reported.max(next);
        self.counters.is_reclaimed = self.counters.is_seized;
        self.reached.insert("BranchSalesRecovered");
    }

    /// Takes the allotment back while the branch keeps selling it.
    pub(crate) fn seize_allotment(&mut self) -> Option<()> {
        let seize = (!self.counters.is_seized).then_some(AllotmentCommand::Seize(self.counters.allotment))?;
        self.apply(Command::Office(VENUE_OFFICE, Box::new(OfficeCommand::Venue(seize))))?;
        self.counters.is_seized = true;
        Some(())
    }

    /// Stops waiting for the branch's reports. Usually seizes the allotment first, as the ledger requires.
    pub(crate) fn write_off_allotment(&mut self) -> Option<()> {
        if self.counters.is_reclaimed {
            return None;
        }
        if self.chance(60) {
            self.seize_allotment();
        }
        let write_off = OfficeCommand::Venue(AllotmentCommand::WriteOff(self.counters.allotment));
        self.counters.is_written_off =
            self.apply(Command::Office(VENUE_OFFICE, Box::new(write_off))).is_some();
        if self.counters.is_written_off != self.counters.is_seized {
            self.report(Invariant::WriteOffNeedsSeizure, format!("seized: {}", self.counters.is_seized));
        }
        Some(())
    }

    /// Presents a code, which may be outdated or canceled. An offline scanner admits it regardless.
    pub(crate) fn scan_ticket(&mut self) -> Option<()> {
        let is_any = self.chance(25);
        let purchase = self.pick_purchase(|purchase| is_any || purchase.has_valid_ticket())?;
        let ticket = self.rng.usize(..self.purchases[purchase].seats.len());
        let current = self.purchases[purchase].order.as_ref().map_or(0, |order| order.tickets[ticket].serial);
        let is_offline = self.chance(25);
        let mut scan = self.new_scan(purchase, ticket);
        scan.serial = if self.chance(85) { current } else { 0 };
        scan.passed_at_ms = is_offline.then_some(self.ledger.now_ms);
        if !is_offline {
            let outcome = self.apply_at(VENUE_OFFICE, OfficeCommand::Door(DoorCommand::Scan(scan.clone())));
            let Some(OfficeOutcome::Scanned(result)) = outcome else { panic!("{}", self.trace()) };
            self.check_door_decision(purchase, ticket, scan.serial, result.denial.is_none());
            result.denial.is_none().then_some(())?;
        }
        self.in_transit.extend(is_offline.then_some(Message::OfflineScan(self.admissions.len())));
        self.admissions.push(Admission {
            purchase,
            ticket,
            scan,
            is_reported: !is_offline,
            is_undone: false,
        });
        Some(())
    }

    /// The ledger must object to exactly those entries that an online scanner would deny now.
    pub(crate) fn report_offline_scan(&mut self, index: usize) {
        let Admission { purchase, ticket, scan, is_reported, .. } = self.admissions[index].clone();
        let outcome = self.apply_at(VENUE_OFFICE, OfficeCommand::Door(DoorCommand::Scan(scan.clone())));
        let Some(OfficeOutcome::Scanned(result)) = outcome else { panic!("{}", self.trace()) };
        if !is_reported {
            self.check_door_decision(purchase, ticket, scan.serial, result.denial.is_none());
            self.admissions[index].is_reported = true;
        }
    }

    pub(crate) fn undo_scan(&mut self) -> Option<()> {
        let can_undo = |index: &usize| self.has_after_sales() && self.admissions[*index].is_reported;
        let index = self.pick((0..self.admissions.len()).filter(can_undo).collect())?;
        let Scan { ticket, performance, key, .. } = self.admissions[index].scan;
        let undo = ScanUndo { ticket, performance, key: Some(key), by: "Kim".to_owned() };
        self.apply_at(VENUE_OFFICE, OfficeCommand::Door(DoorCommand::Undo(undo))).unwrap();
        self.admissions[index].is_undone = true;
        self.reached.insert("UndoneScan");
        Some(())
    }

    fn pick_method(&mut self) -> Method {
        if self.has_order_lines() && self.chance(25) {
            return Method::Split;
        }
        [
            Method::Cash,
            Method::Cash,
            Method::Card,
            Method::Card,
            Method::Invoice,
            Method::Invoice,
            Method::Comp,
        ][self.rng.usize(..7)]
    }

    /// Rings up a sale, a return or both.
    fn till_transaction(
        &mut self,
        till: usize,
        method: Method,
        seats: Option<Vec<SeatIndex>>,
        back: Option<(usize, Return)>,
        permissions: ClerkPermissions,
    ) -> Option<()> {
        let sale = seats.map(|seats| (Sale { options: self.pick_options(), ..sale(&seats) }, seats));
        self.ring_up(Operation::Transact, till, method, sale, back, permissions)
    }

    /// Applies a trade or an exchange. The clerk then takes or pays out the amount on the receipt.
    pub(super) fn ring_up(
        &mut self,
        operation: fn(Box<TillTransaction>) -> Operation,
        till: usize,
        method: Method,
        sale: Option<(Sale, Vec<SeatIndex>)>,
        back: Option<(usize, Return)>,
        permissions: ClerkPermissions,
    ) -> Option<()> {
        let tender = match method {
            Method::Cash => Tender::Cash { given: None },
            Method::Card => Tender::Card,
            Method::Split => Tender::Split { card: self.payable(333), given: None },
            Method::Invoice => Tender::Invoice { to: "School".to_owned() },
            Method::Comp => Tender::Free { reason: "press".to_owned() },
            Method::Web | Method::Transfer | Method::Imported | Method::Reseller => {
                panic!("a till has no tender {method:?}")
            }
        };
        let id = self.counters.tills[till].id;
        let (returned, back) = back.unzip();
        let (sale, seats) = sale.unzip();
        let has_code =
            sale.iter().flat_map(|sale| &sale.options).any(|options| !options.promo_code.is_empty());
        let till_transaction = TillTransaction { sale, back, tender, expected: None };
        let quoted = self.quote_return(till, &till_transaction);
        let defers_return = self.ledger.level >= levels::CARD_CONFIRMATION
            && till_transaction.back.iter().flat_map(|back| &back.tickets).any(|tickets| !tickets.is_empty());
        let operation = operation(Box::new(till_transaction));
        let waits_for_card = self.has_transactions() && matches!(operation, Operation::Exchange(_));
        let outcome = self.apply_at(id.office(), ring(id, operation, permissions))?;
        let OfficeOutcome::Receipt(number) = outcome else { panic!("unexpected outcome {outcome:?}") };
        self.check_unique(Identifier::Receipt(id, number));
        let receipt = self.receipt(till, number);
        let paid = receipt.payment_totals();
        let cash = paid.cash + paid.rounding;
        let increment = self.counters.tills[till].increment;
        let is_right = match method {
            Method::Cash => (paid.cash, paid.card) == (receipt.amount, 0),
            Method::Card => (cash, paid.card) == (0, receipt.amount),
            Method::Split => paid.cash + paid.card == receipt.amount,
            Method::Invoice
            | Method::Comp
            | Method::Web
            | Method::Transfer
            | Method::Imported
            | Method::Reseller => (cash, paid.card) == (0, 0),
        };
        if !is_right || cash % increment != 0 {
            self.report(Invariant::BooksMatchMoney, format!("{receipt:?} moves {paid:?}"));
        }
        self.reached.extend((paid.rounding != 0).then_some("CashRounded"));
        self.reached.extend((paid.cash > 0 && paid.card > 0).then_some("SplitPayment"));
        self.reached.extend((paid.cash < 0 && paid.card < 0).then_some("SplitRefund"));
        self.reached.extend((has_code && till == BRANCH_TILL).then_some("CodeAtBranch"));
        self.require(
            quoted.is_none_or(|quoted| quoted == -receipt.amount),
            Invariant::QuoteIsBooked,
            &quoted,
        );
        self.counters.tills[till].drawer += cash;
        if (waits_for_card || defers_return) && paid.card > 0 {
            self.counters.card_exchanges.push(CardExchange { till, method, seats: seats?, receipt });
            return self.chance(50).then(|| self.finish_card_exchange())?;
        }
        if self.has_transactions() && till != BRANCH_TILL {
            self.check_receipt(id, &receipt);
        } else if self.has_transactions() {
            self.check_branch_receipt(id, &receipt);
        }
        let bought = receipt
            .ticket_order_id()
            .zip(seats)
            .map(|(order, seats)| self.add_purchase(order, method, seats));
        if let Some(returned) = returned {
            let paid_out = bought.map_or(0, |index| self.purchases[index].due()) - receipt.amount;
            // A reversal reopens a transfer or an exchanged invoice, which a return then credits.
            let linked = self.linked(returned);
            let mut chain = linked.iter().filter_map(|other| self.purchases[*other].order.as_ref());
            let is_credit = method == Method::Invoice
                && !waits_for_card
                && chain.any(marquee_ledger::Order::has_reversed_payment);
            self.record_till_refund(till, returned, if is_credit { 0 } else { paid_out });
            self.reached.extend(bought.map(|_index| "Exchange"));
        } else if let Some(index) = bought {
            self.check(receipt.amount == self.purchases[index].total(), Invariant::BooksMatchMoney, index);
        }
        if till == BRANCH_TILL && paid.card > 0 && self.ledger.level >= levels::OPEN_CARDS && self.chance(50)
        {
            self.charge_card_at_connected_branch(bought?, &receipt);
        } else if paid.card != 0 {
            self.charge_card(till, &receipt);
        }
        Some(())
    }

    /// The door must block the sale until the card is confirmed, whether or not the branch has reported it.
    fn charge_card_at_connected_branch(&mut self, purchase: usize, receipt: &Receipt) {
        self.report_open_cards();
        if self.chance(50) {
            self.report_sales_log(self.counters.reported, 99);
        }
        if !self.counters.is_seized && !self.is_cancelled {
            let scan = OfficeCommand::Door(DoorCommand::Scan(self.new_scan(purchase, 0)));
            let outcome = self.apply_at(VENUE_OFFICE, scan);
            let is_blocked = matches!(outcome, Some(OfficeOutcome::Scanned(result)) if result.denial == Some(Denial::Blocked));
            self.check(is_blocked, Invariant::DoorAdmitsValidTickets, purchase);
            self.reached.insert("BranchCardBlocked");
        }
        self.charge_card(BRANCH_TILL, receipt);
        if self.chance(10) {
            self.seize_allotment();
        }
        self.report_open_cards();
    }

    fn report_open_cards(&mut self) {
        let Counters { branch, allotment, .. } = self.counters;
        let held = self.ledger.read(|reader| reader.consignment(branch, allotment)).unwrap().unwrap();
        let open = self.ledger.read(|reader| reader.open_card_sales(branch, &held)).unwrap();
        self.submit(Command::ReportOpenCards { branch, allotment, open, decided: held.orders }).unwrap();
    }

    fn new_scan(&mut self, purchase: usize, ticket: usize) -> Scan {
        Scan {
            key: self.rng.u128(..),
            ticket: self.purchases[purchase].id.ticket(ticket as u8),
            performance: self.purchases[purchase].performance(),
            serial: 0,
            gate: String::new(),
            is_exit: false,
            passed_at_ms: None,
            by: String::new(),
            day: None,
        }
    }

    pub(crate) fn record_till_refund(&mut self, till: usize, returned: usize, paid_out: i64) {
        let payers = if till == BRANCH_TILL && self.reaches_transactions {
            Vec::new()
        } else {
            self.till_payers(returned)
        };
        let payer = payers.first().copied().unwrap_or(returned);
        // A credit note for an invoice moves no money.
        if self.purchases[payer].method != Method::Invoice {
            self.purchases[payer].collected -= paid_out;
        }
    }

    /// Returns the payout that a venue's till shows before a return without a sale.
    fn quote_return(&self, till: usize, till_transaction: &TillTransaction) -> Option<i64> {
        let back = till_transaction.back.as_ref().filter(|_back| till_transaction.sale.is_none())?;
        let mut tickets: Vec<usize> =
            back.tickets.as_ref()?.iter().filter_map(|id| id.index().map(usize::from)).collect();
        tickets.sort_unstable();
        let order = &self.books.orders.get(&back.order)?.order;
        let increment = self.counters.tills[till].increment;
        let quote = self.ledger.read(|reader| {
            reader.quote_till_return_at_level(self.ledger.level, VENUE_OFFICE, order, &tickets, increment)
        });
        Some(quote.unwrap().map_or(0, |priced| priced.lines.amount))
    }

    pub(crate) fn apply_at(&mut self, office: OfficeId, command: OfficeCommand) -> Option<OfficeOutcome> {
        office_outcome(self.apply(Command::Office(office, Box::new(command)))?)
    }
}

fn office_outcome(outcome: Outcome) -> Option<OfficeOutcome> {
    if let Outcome::Office(outcome) = outcome { Some(*outcome) } else { None }
}

pub(crate) fn ring(till: TillId, operation: Operation, permissions: ClerkPermissions) -> OfficeCommand {
    let ring =
        TillCommand::Ring { clerk: "Kim".to_owned(), operation, job: DeviceJob::default(), permissions };
    OfficeCommand::Till(till.number(), ring)
}

pub(super) fn sale(seats: &[SeatIndex]) -> Sale {
    let (performance, seats) = locate(seats);
    Sale {
        performance,
        places: RequestedSeats::Free(Selection::Seats(seats.iter().map(|seat| (*seat, 0)).collect())),
        buyer: guest_buyer("walk-in"),
        secret: secret_for("till"),
        seller: String::new(),
        options: None,
        has_marketing_consent: false,
    }
}

/// The general sequences rarely admit the holder of a lost branch sale and then sell that seat again.
#[test]
fn a_seizure_lists_the_guest_who_entered_on_a_lost_branch_sale() {
    let seeds = Seeds { selected: 0..0, known: &[0], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&["DisplacedBySeizure"], |seed| {
        let mut world = World::new(seed, NEWEST_LEVEL, true);
        world.take_backup().unwrap();
        take_steps(&mut world, &[&[(1, World::sell_at_branch)]], 0..3);
        world.roll_back().unwrap();
        while world.continue_recovery().is_some() {}
        take_steps(&mut world, &[&[(4, World::scan_ticket), (1, World::deliver_message)]], 0..20);
        world.seize_allotment();
        take_steps(&mut world, &[&[(1, World::sell_at_till), (3, World::scan_ticket)]], 0..40);
        world.deliver_everything();
        world.check_final_state();
        assert!(world.violations.is_empty(), "{:#?}", world.violations);
        std::mem::take(&mut world.reached)
    });
}
