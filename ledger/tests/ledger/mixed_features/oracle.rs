//! Compares the ledger with the model. It uses neither the ledger's rule table nor its quotes.
//!
//! From feature level 15 on, [`policy`](super::policy) and [`reports`](super::reports) replace the bounds on each
//! purchase's proceeds, which allow for the faults of the older rules.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use marquee_ledger::audit::audit;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::order::{OrderStatus, RefundId};
use marquee_ledger::{Order, OrderId, TicketId, TillId};

use super::steps::counter::BRANCH_SEATS;
use super::steps::gateway::{GatewayItem, ItemKind, Stage};
use super::world::{Admission, Incident, Method, Purchase, SEAT_COUNT, World};
use crate::fixture::{NAMESPACE, PERFORMANCE, VENUE};
use crate::recovery::rollbacks::id_counter;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Invariant {
    /// Every posting sums to zero, and the revenue is the price of the valid tickets.
    BooksBalance,
    OneValidTicketPerSeat,
    /// No refund is requested while the ledger knows of an open dispute.
    RefundWaitsForDispute,
    /// No refund is requested that, with everything else the ledger knows of, returns more than the buyer paid.
    RefundIsCovered,
    UsedReturnNeedsPermission,
    /// An online scanner admits exactly the valid, undisputed and unused codes. Other offline entries get an objection.
    DoorAdmitsValidTickets,
    /// The gateway, the drawers, the terminals, the bank account and the unpaid invoices equal the books.
    BooksMatchMoney,
    /// For every amount paid, the buyer has a valid ticket, an agreed fee, or a debt that is listed or written off.
    BuyerLosesNothing,
    /// The buyer gains only what the seller granted or a bank took.
    SellerLosesNothing,
    DoubleAdmissionIsListed,
    EveryChangeNamesItsActor,
    SalesTotalsMatch,
    AuditIsClean,
    /// No [`Identifier`] is issued twice, even if a rollback discarded its first use.
    IdentifiersAreUnique,
    RestorePausesOnlineSales,
    /// A lost payment is rebooked or refunded as the operator chose. Only a taken seat or a canceled performance
    /// prevents a rebooking.
    LostPaymentIsRecovered,
    /// After a rollback, the id ranges that offline scanners refuse contain exactly the sales that the ledger lacks.
    LostRangesMatch,
    WriteOffNeedsSeizure,
    /// A sale that the branch reports after the write-off has no valid ticket and is listed as a clash.
    LateReportIsClash,
    /// With a waiting room, a web purchase needs the pass of an admitted place.
    WebSaleNeedsPass,
    /// A waiting room stops neither admitted buyers, nor tills, resellers, branches or rebookings.
    RoomStopsNothingElse,
    /// An order, its charge and its refunds have the account and fee of the purchase, even after a rollback.
    AccountNeverChanges,
    /// The refunded part of the operator's fee is proportional to the paid refunds, and at most the fee.
    FeeRefundIsProRata,
    /// Only the buyer's choices set an order's marketing consent. A recovered payment has none.
    ConsentFollowsBuyer,
    /// An order's lines never change, sum to its total, and have the tax that applied when it was placed.
    LinesAddUp,
    /// The old tickets of an exchange are canceled exactly when the new ones become valid, and stay canceled.
    OldOrNewTicketsAreValid,
    /// A promo code exceeds its limit only through orders that a rollback lost.
    CodeKeepsItsLimit,
    /// Freed seats are offered at once to the earliest waiting party that fits them.
    NoPartyIsPassedOver,
    /// A number never names two documents or two journal entries, even across rollbacks.
    RecordsNeverChange,
    /// An order's documents credit no line twice.
    LineIsCreditedOnce,
    /// The journal has the money that was collected, and the revenue of the lines that are not reversed.
    JournalMatchesOrders,
    ClosedPeriodNeverChanges,
    /// A refund at the gateway is a multiple of the currency's step.
    RefundIsPayable,
    RefusalChangesNothing,
    /// The net amount and the tax of a line's charges each stay between zero and those of its price.
    TaxIsNeverNegative,
    /// A cancellation or reduction returns what the policy or the seller granted.
    RefundFollowsPolicy,
    BuyerPaysOfferedPrice,
    /// An exchange books its quote, keeps no more than a cancellation would, and costs nothing for equal seats.
    ExchangeIsFair,
    ExchangeWaitsForPayment,
    LostDisputeCreatesNoRefund,
    LateWinUndoesChargeback,
    QuoteIsBooked,
    /// The journal, till reports and documents have the same amounts by tax rate and tender.
    ReportsAgree,
    ConversionChangesNothing,
    /// A recovery books only the reductions and fees of a discarded history.
    RecoveryInventsNothing,
    /// A recovery cancels the tickets that the discarded history did, for the same fee.
    RecoveryRepeatsHistory,
    /// Unless a seat is taken, adoption leads to the tickets and books of the discarded history.
    AdoptionRestoresPurchase,
    /// An import and its preview have the expected verdicts and barcodes. Neither it nor its undo creates a debt.
    ImportFollowsExport,
}

/// A value that a buyer or the gateway has received, and that the ledger must therefore never issue again.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Identifier {
    Order(OrderId),
    BookingNumber(String),
    Receipt(TillId, u64),
    /// An order, a refund number and a rollback epoch.
    RefundKey(OrderId, RefundId, u64),
    /// The serial of a code that replaced an earlier one.
    TicketCode(TicketId, u32),
}

#[derive(Debug)]
pub(super) struct Violation {
    pub(super) invariant: Invariant,
    pub(super) incidents: BTreeSet<Incident>,
    #[expect(dead_code, reason = "shown through `Debug`")]
    details: String,
}

/// The lists in which an organizer finds the orders that need attention.
struct Listings {
    open_balances: Vec<Order>,
    used_returns: Vec<OrderId>,
    clashes: Vec<OrderId>,
    /// The ticket and key of each entry that is listed with an objection.
    scan_conflicts: Vec<(TicketId, u128)>,
}

impl Listings {
    fn has_scan_conflict(&self, Admission { scan, .. }: &Admission) -> bool {
        self.scan_conflicts.contains(&(scan.ticket, scan.key))
    }

    fn is_listed(&self, admission: &Admission) -> bool {
        let order = admission.scan.ticket.order();
        self.has_scan_conflict(admission)
            || self.used_returns.contains(&order)
            || self.clashes.contains(&order)
    }
}

/// What the seller has from a purchase, and may have. Exchanges move money between purchases, so only the sum over a
/// chain of exchanges is bounded.
#[derive(Clone, Copy, Default)]
struct Proceeds {
    net: i64,
    min: i64,
    max: i64,
}

impl Purchase {
    pub(super) fn valid_value(&self) -> i64 {
        self.value_of(&Vec::from_iter(self.valid_tickets()))
    }

    pub(super) fn unpaid_invoice(&self) -> i64 {
        let is_open = self.method == Method::Invoice && !self.is_invoice_written_off;
        if is_open { (self.valid_value() - self.transferred_in).max(0) } else { 0 }
    }

    pub(super) fn written_off_invoice(&self) -> i64 {
        if self.is_invoice_written_off { (self.valid_value() - self.transferred_in).max(0) } else { 0 }
    }

    /// Returns the owed refunds that no gateway is working on.
    pub(super) fn debts(&self) -> i64 {
        self.order.iter().flat_map(Order::debts).map(|debt| debt.amount).sum()
    }
}

impl World {
    pub(super) fn check(&mut self, holds: bool, invariant: Invariant, purchase: usize) {
        if !holds {
            let Purchase { id, method, collected, fees, goodwill, order, incidents, .. } =
                &self.purchases[purchase];
            let books = order.as_ref().map(|order| (&order.refunds, &order.postings));
            let details = format!(
                "{id:?} by {method:?}: collected {collected}, fees {fees}, goodwill {goodwill}, {books:?}"
            );
            self.violations.push(Violation { invariant, incidents: incidents.clone(), details });
        }
    }

    #[track_caller]
    pub(super) fn require(&mut self, holds: bool, invariant: Invariant, details: &dyn Debug) {
        if !holds {
            let check = std::panic::Location::caller();
            self.report(invariant, format!("{check}, after command {}: {details:?}", self.log.len()));
        }
    }

    pub(super) fn check_unique(&mut self, identifier: Identifier) {
        if let Some(known) = self.issued.replace(identifier) {
            self.report(Invariant::IdentifiersAreUnique, format!("{known:?}"));
        }
    }

    pub(super) fn check_changed_order(&mut self, index: usize, before: Option<&Order>) {
        let purchase = &self.purchases[index];
        let Some(order) = &purchase.order else { return };
        let versions = order.tickets.iter().zip(before.iter().flat_map(|before| &before.tickets));
        let new_codes: Vec<Identifier> = versions
            .zip(0..)
            .filter(|((new, old), _ticket)| new.serial != old.serial)
            .map(|((new, _old), ticket)| Identifier::TicketCode(order.id.ticket(ticket), new.serial))
            .collect();
        let is_late =
            before.is_none() && self.counters.is_written_off && self.counters.is_branch_order(order.id);
        let sold = match self.books.orders.get(&order.id) {
            Some(books) => {
                books.lines.iter().filter(|line| line.is_sold).map(|line| line.price.gross()).sum()
            }
            None => purchase.valid_value(),
        };
        let is_balanced =
            order.postings.iter().all(|posting| posting.lines.iter().map(|line| line.1).sum::<i64>() == 0)
                && balance(order, PostingAccount::Sales) == -sold;
        let adds_up = order.total == purchase.total()
            && order.pricing.as_ref().is_none_or(|pricing| pricing.lines == purchase.lines)
            && purchase.lines.iter().all(|line| line.list_price - line.discount == line.net + line.tax);
        self.check(is_balanced, Invariant::BooksBalance, index);
        self.check(adds_up, Invariant::LinesAddUp, index);
        new_codes.into_iter().for_each(|code| self.check_unique(code));
        if is_late {
            self.purchases[index].is_reported_after_write_off = true;
            self.reached.insert("ReportedAfterWriteOff");
            self.check(!self.purchases[index].has_valid_ticket(), Invariant::LateReportIsClash, index);
        }
    }

    /// Checks the seats. Call it once all orders that a command changed are reloaded.
    pub(super) fn check_seats(&mut self) {
        let mut is_taken = [false; 2 * SEAT_COUNT as usize];
        for index in 0..self.purchases.len() {
            let purchase = &self.purchases[index];
            let mut seats = purchase.valid_tickets().map(|ticket| purchase.seats[ticket] as usize);
            let is_unique = seats.all(|seat| !std::mem::replace(&mut is_taken[seat], true));
            drop(seats);
            self.check(is_unique, Invariant::OneValidTicketPerSeat, index);
        }
    }

    pub(super) fn check_refund_request(&mut self, index: usize, is_new: bool) {
        self.check(!self.has_delivered_dispute(index, Stage::Open), Invariant::RefundWaitsForDispute, index);
        if !is_new {
            // The gateway knows the idempotency key, so the request moves no money.
            return;
        }
        let returned = self.sum_items(index, |item| match item.kind {
            // The ledger knows an unconfirmed refund as a debt.
            ItemKind::Refund(_) if item.has_timed_out => item.delivered == Some(Stage::Paid),
            ItemKind::Refund(_) => !item.is_held && item.delivered != Some(Stage::Reversed),
            ItemKind::LostRefund | ItemKind::DashboardRefund | ItemKind::Dispute => {
                item.delivered == Some(Stage::Paid)
            }
        });
        let purchase = &self.purchases[index];
        self.check(
            returned + (purchase.transferred_out - purchase.transferred_in).max(0) <= purchase.due(),
            Invariant::RefundIsCovered,
            index,
        );
    }

    pub(super) fn check_door_decision(
        &mut self,
        index: usize,
        ticket: usize,
        serial: u32,
        is_admitted: bool,
    ) {
        let purchase = &self.purchases[index];
        let is_valid = match &purchase.order {
            Some(order) => {
                let code = &order.tickets[ticket];
                purchase.valid_tickets().any(|valid| valid == ticket)
                    && code.serial == serial
                    && code.offered.is_none()
            }
            None => self.is_trusted_branch_sale(purchase),
        };
        let is_used = |one: &Admission| {
            (one.purchase, one.ticket) == (index, ticket) && one.is_reported && !one.is_undone
        };
        // From feature level 15 on, the tickets that a chargeback leaves are blocked only while they are unpaid.
        let is_unpaid =
            self.books.orders.get(&purchase.id).is_none_or(|books| books.balances.charged_back > 0);
        let is_blocked = self.is_performance_cancelled(purchase)
            || self.admissions.iter().any(is_used)
            || self.has_delivered_dispute(index, Stage::Open)
            || (is_unpaid && self.has_delivered_dispute(index, Stage::Paid));
        self.check(is_admitted == (is_valid && !is_blocked), Invariant::DoorAdmitsValidTickets, index);
    }

    /// Requires a reason: a canceled performance, or a seat that is sold, held, allotted or possibly occupied.
    pub(super) fn check_rejected_rebooking(&mut self, index: usize) {
        let is_taken = |seat| {
            let has_seat = |other: &Purchase| {
                let is_held =
                    other.order.as_ref().is_some_and(|order| order.status == OrderStatus::AwaitingPayment);
                (is_held && other.seats.contains(seat))
                    || other.valid_tickets().any(|ticket| other.seats[ticket] == *seat)
            };
            self.purchases.iter().any(has_seat)
                || self.shop.holds.iter().any(|hold| hold.seats.contains(seat))
                || self.counters.card_exchanges.iter().any(|exchange| exchange.seats.contains(seat))
                || (BRANCH_SEATS.contains(seat) && !self.counters.is_seized)
                || self.admissions.iter().any(|one| self.purchases[one.purchase].seats[one.ticket] == *seat)
        };
        let has_reason = self.is_cancelled || self.purchases[index].seats.iter().any(is_taken);
        self.check(has_reason, Invariant::LostPaymentIsRecovered, index);
    }

    pub(super) fn check_lost_ranges(&mut self) {
        let ranges: BTreeMap<_, _> = self
            .ledger
            .read(|reader| self.performances().map(|id| (id, reader.lost_counters(id).unwrap())).collect());
        for index in 0..self.purchases.len() {
            let purchase = &self.purchases[index];
            let is_missing = purchase.order.is_none()
                && !self.is_trusted_branch_sale(purchase)
                && !self.recovery.restored_exchanges.contains(&purchase.id);
            let is_refused =
                ranges[&purchase.performance()].iter().any(|range| range.contains(&id_counter(purchase.id)));
            self.check(
                is_refused == (is_missing && self.recovery.has_rolled_back),
                Invariant::LostRangesMatch,
                index,
            );
        }
    }

    /// Checks the invariants that hold once all messages have arrived.
    pub(super) fn check_final_state(&mut self) {
        let listings = self.ledger.read(|reader| Listings {
            open_balances: reader.open_balances(VENUE, None, usize::MAX).unwrap(),
            used_returns: reader
                .used_returns(VENUE, None, usize::MAX)
                .unwrap()
                .iter()
                .map(|order| order.id)
                .collect(),
            clashes: reader
                .allotments(PERFORMANCE)
                .unwrap()
                .into_iter()
                .flat_map(|one| one.clashes)
                .collect(),
            scan_conflicts: self
                .performances()
                .flat_map(|id| reader.scan_conflicts(id).unwrap())
                .flat_map(|(ticket, attendance)| {
                    let entries = attendance.passages.into_iter().filter(|entry| entry.objection.is_some());
                    entries.map(move |entry| (ticket, entry.key))
                })
                .collect(),
        });
        self.reached.extend((!listings.clashes.is_empty()).then_some("Clash"));
        (0..self.purchases.len()).for_each(|index| self.check_final_order(index, &listings));
        if self.has_transactions() {
            (0..self.purchases.len()).for_each(|index| self.check_money(index, &listings.open_balances));
            self.check_reports();
        } else {
            self.check_proceeds(&listings);
        }
        self.check_tills();
        self.check_lost_ranges();
        self.check_admissions(&listings);
        self.check_audit();
    }

    pub(super) fn check_audit(&mut self) {
        self.check_old_barcodes();
        let report = audit(&self.ledger.snapshot(), NAMESPACE, &mut |_progress| {}).unwrap();
        report.violations.into_iter().for_each(|details| self.report(Invariant::AuditIsClean, details));
    }

    fn check_final_order(&mut self, index: usize, listings: &Listings) {
        let purchase = &self.purchases[index];
        let is_listed = !purchase.is_reported_after_write_off || listings.clashes.contains(&purchase.id);
        let has_actors = purchase.order.iter().all(|order| {
            order.refunds.iter().all(|refund| refund.actor.is_some())
                && order.remarks().all(|(_at_ms, remark)| remark.actor.is_some())
        });
        self.check(
            !(self.is_performance_cancelled(purchase) && purchase.has_valid_ticket()),
            Invariant::BuyerLosesNothing,
            index,
        );
        self.check(is_listed, Invariant::LateReportIsClash, index);
        self.check(has_actors, Invariant::EveryChangeNamesItsActor, index);
        self.check_fee_and_consent(index);
    }

    /// Checks the money below feature level 15.
    fn check_proceeds(&mut self, listings: &Listings) {
        let mut chains: BTreeMap<OrderId, Proceeds> = BTreeMap::new();
        for index in 0..self.purchases.len() {
            let own = self.check_purchase(index, listings);
            let sum = chains.entry(self.purchases[index].first_order).or_default();
            *sum = Proceeds { net: sum.net + own.net, min: sum.min + own.min, max: sum.max + own.max };
        }
        for (first, Proceeds { net, min, max }) in &chains {
            self.check(net <= max, Invariant::BuyerLosesNothing, self.index_of(*first));
            self.check(net >= min, Invariant::SellerLosesNothing, self.index_of(*first));
        }
        let net = chains.values().map(|chain| chain.net).sum();
        self.check_sales_totals(net);
    }

    fn check_purchase(&mut self, index: usize, listings: &Listings) -> Proceeds {
        let purchase = &self.purchases[index];
        let exchange_fee = purchase.replaces.as_ref().map_or(0, |replacement| replacement.fee);
        // A lost refund can restore the fee of a lost exchange.
        let lost_fees = purchase.lost_fees + if self.recovery.has_rolled_back { exchange_fee } else { 0 };
        let Some(order) = &purchase.order else {
            let is_settled = purchase.is_lost
                && (purchase.method != Method::Web || purchase.collected <= 0 || purchase.replaces.is_some());
            self.check(is_settled, Invariant::BuyerLosesNothing, index);
            return Proceeds { max: lost_fees, ..Proceeds::default() };
        };
        let is_clash = |other: &Purchase| other.is_voided_at_branch && listings.clashes.contains(&other.id);
        if self.linked(index).into_iter().any(|other| is_clash(&self.purchases[other])) {
            // The branch and the venue may both have paid. The organizer resolves that from the list.
            return Proceeds { net: order.net_revenue(), min: i32::MIN.into(), max: i32::MAX.into() };
        }
        let listed = listings.open_balances.iter().find(|listed| listed.id == order.id);
        let debts: i64 = listed.iter().flat_map(|order| order.debts()).map(|debt| debt.amount).sum();
        let bank = purchase.transferred_in - purchase.transferred_out;
        let unpaid = purchase.unpaid_invoice();
        let pool = self.money_pool(index);
        let pooled =
            pool.iter().flat_map(|one| &one.order).map(|order| balance(order, PostingAccount::Gateway)).sum();
        let books =
            [pooled, balance(order, PostingAccount::Bank), balance(order, PostingAccount::Receivable)];
        let collected = pool.iter().map(|one| one.collected).sum();
        let net = purchase.collected + bank + unpaid - debts;
        let earned = purchase.valid_value()
            + purchase.fees
            + purchase.debts_written_off
            + if purchase.was_booked() { exchange_fee } else { 0 };
        // Known limitation: the recovery books a lost refund that followed a chargeback as goodwill. The seller can lose
        // the price of a ticket that is valid again, or a cancellation fee, but never returns more than the payment.
        let is_lost_remainder = |item: &GatewayItem| {
            item.kind == ItemKind::LostRefund && item.stage == Stage::Paid && item.follows_chargeback
        };
        // Known limitation: a lost refund names only the tickets of the order whose payment it drew on. It is booked as
        // goodwill if it was for another order of the chain.
        let is_in_chain = self
            .purchases
            .iter()
            .any(|other| other.first_order == purchase.first_order && other.replaces.is_some());
        let granted = purchase.goodwill
            + self.sum_items(index, |item| is_in_chain && item.kind == ItemKind::LostRefund)
            + self.sum_items(index, is_lost_remainder).min(earned)
            + self.sum_items(index, |item| item.kind == ItemKind::DashboardRefund)
            + self.sum_items(index, |item| item.kind == ItemKind::Dispute && item.stage == Stage::Paid)
            + purchase.written_off_invoice();
        let is_right = books == [collected, bank, unpaid] && (unpaid == 0 || listed.is_some());
        self.check(is_right, Invariant::BooksMatchMoney, index);
        Proceeds { net, min: earned - granted, max: earned + lost_fees }
    }

    fn check_sales_totals(&mut self, net: i64) {
        let totals = self.ledger.read(|reader| reader.sales_totals(PERFORMANCE)).unwrap().unwrap();
        let sums = totals.sales.get(&self.terms.currency).map(|sales| sales.sums).unwrap_or_default();
        let sold: i64 = self
            .purchases
            .iter()
            .filter(|purchase| {
                purchase.order.is_some() && (purchase.method != Method::Transfer || purchase.was_booked())
            })
            .map(Purchase::due)
            .sum();
        if (sums.net, sums.refunded) != (net, sold - net) {
            self.report(
                Invariant::SalesTotalsMatch,
                format!("{sums:?}, but {sold} was sold and {net} is left"),
            );
        }
    }

    fn check_tills(&mut self) {
        let counted = self.counters.tills.each_ref().map(|till| (till.drawer, till.terminal, 0));
        let booked = self.counters.tills.each_ref().map(|till| {
            let till = self.ledger.read(|reader| reader.till(till.id)).unwrap();
            let session = till.session.unwrap();
            (session.drawer_balance(), session.card, till.unpaid.len())
        });
        if counted != booked {
            self.report(
                Invariant::BooksMatchMoney,
                format!("the tills hold {counted:?}, but their sessions record {booked:?}"),
            );
        }
    }

    /// Of the people who sit on one seat, all but one must appear in a list of conflicts.
    fn check_admissions(&mut self, listings: &Listings) {
        self.check_scan_conflicts(listings);
        for seat in 0..2 * SEAT_COUNT {
            let sits_there =
                |one: &&Admission| !one.is_undone && self.purchases[one.purchase].seats[one.ticket] == seat;
            let mut seated: Vec<Admission> = self.admissions.iter().filter(sits_there).cloned().collect();
            if seated.len() < 2 {
                continue;
            }
            self.reached.insert("DoubleAdmission");
            if seated.iter().any(|one| !self.has_stored_objection(one) && listings.has_scan_conflict(one))
                && seated.iter().any(|one| self.purchases[one.purchase].order.is_some())
            {
                self.reached.insert("DisplacedBySeizure");
            }
            seated.retain(|one| !listings.is_listed(one));
            if seated.len() > 1 {
                self.check(false, Invariant::DoubleAdmissionIsListed, seated[0].purchase);
            }
        }
    }

    /// The scan conflicts are exactly the entries that the door objected to, and those on seized sales without an order.
    fn check_scan_conflicts(&mut self, listings: &Listings) {
        for index in 0..self.admissions.len() {
            let admission = &self.admissions[index];
            let purchase = &self.purchases[admission.purchase];
            let is_lost = purchase.order.is_none()
                && self.counters.is_branch_order(purchase.id)
                && self.counters.is_seized;
            let is_conflict = self.has_stored_objection(admission)
                || (is_lost && admission.is_reported && !admission.is_undone);
            let holds = listings.has_scan_conflict(admission) == is_conflict;
            let purchase = admission.purchase;
            self.check(holds, Invariant::DoubleAdmissionIsListed, purchase);
        }
    }

    fn has_stored_objection(&self, Admission { scan, .. }: &Admission) -> bool {
        let attendance = self.ledger.read(|reader| reader.attendance(scan.performance, scan.ticket)).unwrap();
        attendance.passages.iter().any(|passage| passage.key == scan.key && passage.objection.is_some())
    }

    pub(super) fn report(&mut self, invariant: Invariant, details: String) {
        self.violations.push(Violation { invariant, incidents: BTreeSet::new(), details });
    }

    /// The venue trusts the codes of a branch's unreported sales until it seizes the allotment.
    fn is_trusted_branch_sale(&self, purchase: &Purchase) -> bool {
        self.counters.is_branch_order(purchase.id) && !self.counters.is_seized
    }

    /// Returns whether the ledger knows of such a dispute of the purchase, or of one that is linked to it.
    pub(super) fn has_delivered_dispute(&self, purchase: usize, stage: Stage) -> bool {
        let counts = |item: &GatewayItem| item.kind == ItemKind::Dispute && item.delivered == Some(stage);
        self.linked(purchase).into_iter().any(|index| self.sum_items(index, counts) > 0)
    }

    pub(super) fn sum_items(&self, purchase: usize, counts: impl Fn(&GatewayItem) -> bool) -> i64 {
        self.gateway
            .iter()
            .filter(|item| item.purchase == purchase && counts(item))
            .map(|item| item.amount)
            .sum()
    }
}

fn balance(order: &Order, account: PostingAccount) -> i64 {
    let lines = order.postings.iter().flat_map(|posting| &posting.lines);
    lines.filter(|line| line.0 == account).map(|line| line.1).sum()
}
