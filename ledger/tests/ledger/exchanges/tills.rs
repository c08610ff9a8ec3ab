//! Exchanges at a till, and returns of the orders that they create.

use marquee_ledger::Command;
use marquee_ledger::accounting::JournalAccount;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    DeviceJob, Operation, RequestedSeats, Return, Sale, Tender, Till, TillCommand, TillTransaction,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome, OfficeRefusal};
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::door::{Denial, DoorCommand, Scan};
use marquee_ledger::money::{PaymentReversal, TillSettlement};
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement, UNCONFIRMED_REFUND};
use marquee_ledger::pricing::{Donation, FeeScope, Percent, Tax, TaxRounding};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::refunds::command::RefundCommand;
use marquee_schema::Level;

use super::*;
use crate::imports::imported_orders::books;

const CASH: Tender = Tender::Cash { given: None };

fn sale(performance: PerformanceId, seats: &[u32]) -> Sale {
    let selection = fixture::hold_seats("till", seats).selection;
    let places = RequestedSeats::Free(selection);
    let secret = fixture::secret_for("till");
    Sale {
        performance,
        places,
        buyer: Buyer::default(),
        secret,
        seller: String::new(),
        options: None,
        has_marketing_consent: false,
    }
}

fn till_transaction(sale: Option<Sale>, order: Option<OrderId>, tender: Tender) -> Box<TillTransaction> {
    let back =
        order.map(|order| Return { order, tickets: None, reason: String::new(), frees_used_seats: false });
    Box::new(TillTransaction { sale, back, tender, expected: None })
}

impl Theater {
    fn with_till(cash_increment: i64) -> Self {
        let mut theater = Self::new();
        let currency = fixture::default_terms().currency;
        theater.ring(Operation::OpenWithRounding(currency, 0, cash_increment)).unwrap();
        theater
    }

    fn with_current_till(cash_increment: i64) -> Self {
        let mut theater = Self::with_till(cash_increment);
        theater.0.level = levels::TRANSACTIONS;
        theater
    }

    fn at_till(&mut self, command: TillCommand) -> Result<Outcome, Refusal> {
        self.apply(Command::Office(PERFORMANCE.office(), Box::new(OfficeCommand::Till(1, command))))
    }

    fn till(&self) -> Till {
        self.0.read(|reader| reader.till(PERFORMANCE.office().till(1))).unwrap()
    }

    /// Returns the receipt's amount and the order that it sold.
    fn ring(&mut self, operation: Operation) -> Result<(i64, Option<OrderId>), Refusal> {
        let job = DeviceJob::default();
        let permissions = ClerkPermissions::default();
        self.at_till(TillCommand::Ring { clerk: "Kim".to_owned(), operation, job, permissions })?;
        let number = self.till().receipts;
        let found = self.0.read(|reader| reader.till_receipt(PERFORMANCE.office().till(1), number));
        let receipt = found.unwrap().unwrap().0;
        Ok((receipt.amount, receipt.ticket_order_id()))
    }

    fn sell(&mut self, seats: &[u32], tender: Tender) -> OrderId {
        self.ring(Operation::Transact(till_transaction(Some(sale(PERFORMANCE, seats)), None, tender)))
            .unwrap()
            .1
            .unwrap()
    }

    fn swap(&mut self, order: OrderId, sale: Sale, tender: Tender) -> Result<(i64, OrderId), Refusal> {
        let (amount, new) =
            self.ring(Operation::Exchange(till_transaction(Some(sale), Some(order), tender)))?;
        Ok((amount, new.unwrap()))
    }

    fn take_back(&mut self, order: OrderId, tender: Tender) -> Result<i64, Refusal> {
        Ok(self.ring(Operation::Transact(till_transaction(None, Some(order), tender)))?.0)
    }

    /// Confirms the pending card payments and returns their amounts.
    fn confirm_cards(&mut self) -> Vec<i64> {
        let unpaid = self.till().unpaid;
        for payment in &unpaid {
            self.at_till(TillCommand::Paid(payment.receipt, payment.amount, String::new())).unwrap();
        }
        unpaid.iter().map(|payment| payment.amount).collect()
    }

    /// Returns the drawer's balance and the card total, after comparing them with the orders' journal accounts.
    #[track_caller]
    fn takings(&self, orders: &[OrderId]) -> [i64; 2] {
        let session = self.till().session.unwrap();
        let posted = [JournalAccount::Cash, JournalAccount::Terminal].map(|account| {
            let lines = orders.iter().flat_map(|id| self.order(*id).position());
            lines.filter(|line| line.account == account).map(|line| line.amount).sum::<i64>()
        });
        assert_eq!([session.drawer_balance(), session.card], posted);
        posted
    }
}

#[test]
fn the_receipt_for_an_imported_ticket_has_the_tax_of_the_difference() {
    for tender in [CASH, Tender::Card] {
        let mut theater = Theater::with_till(0);
        let old = theater.import_taxed(true, 0, 1_000);
        theater.swap(old, sale(PERFORMANCE, &[10]), tender).unwrap();
        theater.confirm_cards();
        let totals =
            theater.0.read(|reader| reader.receipts_tax(PERFORMANCE.office().till(1), 1, 9)).unwrap();
        assert_eq!(Vec::from_iter(totals.iter().map(|total| (total.net, total.tax))), [(800, 200)]);
        assert_eq!(theater.sales_and_tax(), [1_000, 800, 200]);
    }
}

#[test]
fn online_order_pays_the_difference_and_is_refunded_where_it_paid() {
    let mut theater = Theater::with_till(0);
    let old = theater.buy(&[0]);
    let sent = theater.notices().len();
    let (amount, new) = theater.swap(old, sale(LATER, &[0]), CASH).unwrap();
    assert_eq!((amount, theater.valid([old, new]), theater.sent([old])), (2_000, [0, 1], [0]));
    assert_eq!(theater.order(new).buyer, theater.order(old).buyer);
    assert_eq!(theater.notices()[sent..], [(new, OrderNotice::Exchanged)]);
    assert_eq!(theater.takings(&[old, new]), [2_000, 0]);

    assert_eq!(theater.take_back(new, CASH), Ok(-2_000));
    assert_eq!((theater.sent([old, new]), theater.takings(&[old, new])), ([1_000, 0], [0, 0]));
}

#[test]
fn lower_price_of_an_online_order_is_refunded_by_the_gateway() {
    let mut theater = Theater::with_till(0);
    let old = theater.buy(&[10]);
    let (amount, new) = theater.swap(old, sale(PERFORMANCE, &[0]), CASH).unwrap();
    assert_eq!((amount, theater.sent([old]), theater.takings(&[old, new])), (0, [1_000], [0, 0]));
}

#[test]
fn till_refunds_each_payment_of_a_purchase_by_its_own_method() {
    refund_each_payment(Theater::with_till(300));
    refund_each_payment(Theater::with_current_till(300));
}

fn refund_each_payment(mut theater: Theater) {
    let first = theater.sell(&[10], CASH);
    let split = Tender::Split { card: 600, given: None };
    let (amount, second) = theater.swap(first, sale(LATER, &[0]), split.clone()).unwrap();
    assert_eq!((amount, theater.confirm_cards()), (1_000, vec![600]));
    assert_eq!(theater.takings(&[first, second]), [2_400, 600]);

    let refused = theater.swap(second, sale(PERFORMANCE, &[0]), CASH);
    assert_eq!(refused, Err(Refusal::Office(OfficeRefusal::OtherTender { method: "split".to_owned() })));
    let (amount, third) = theater.swap(second, sale(PERFORMANCE, &[0]), split).unwrap();
    assert_eq!((amount, theater.confirm_cards()), (-2_000, vec![-600]));
    let orders = [first, second, third];
    assert_eq!(theater.takings(&orders), [1_200, 0]);

    assert_eq!(theater.take_back(third, CASH), Ok(-1_000));
    assert_eq!((theater.takings(&orders), theater.sent(orders)), ([0, 0], [0; 3]));
}

#[test]
fn void_after_a_declined_card_refunds_only_the_earlier_payment() {
    let mut theater = Theater::with_till(0);
    let old = theater.sell(&[0], Tender::Card);
    assert!(theater.swap(old, sale(LATER, &[0]), Tender::Card).is_err(), "its card payment is open");
    theater.confirm_cards();
    assert!(theater.swap(old, sale(LATER, &[0, 1]), Tender::Card).is_err(), "the ticket counts differ");
    let (_amount, new) = theater.swap(old, sale(LATER, &[0]), Tender::Card).unwrap();
    assert_eq!(theater.take_back(new, Tender::Card), Ok(-3_000));
    assert_eq!((theater.confirm_cards(), theater.takings(&[old, new])), (vec![-1_000], [0, 0]));
}

#[test]
fn exchange_by_the_seller_does_not_open_a_till_sale_to_online_cancellation() {
    let mut theater = Theater::with_till(0);
    let old = theater.sell(&[0], CASH);
    let order = theater.exchange(ExchangeRequest { by: SUPPORT, ..request(old, PERFORMANCE, &[1]) });
    let tickets = Vec::new();
    let ground = CancellingParty::Buyer;
    let reason = String::new();
    let result = theater.apply(Command::CancelTickets { order, tickets, ground, reason, by: None });
    assert_eq!(result, Err(Refusal::TooLateToCancel { until_ms: 0 }));
}

#[test]
fn card_exchange_swaps_and_notifies_only_on_confirmation() {
    let mut theater = Theater::with_current_till(0);
    let old = theater.buy(&[0]);
    let other = theater.buy(&[1]);
    let sent = theater.notices().len();
    let (amount, new) = theater.swap(old, sale(LATER, &[0]), Tender::Card).unwrap();
    assert_eq!((amount, theater.valid([old]), theater.notices().len()), (2_000, [1], sent));
    assert!(theater.swap(other, sale(LATER, &[0]), CASH).is_err(), "the new seat is held");
    assert!(theater.swap(old, sale(LATER, &[1]), CASH).is_err(), "its first exchange is open");
    assert_eq!(theater.ring(Operation::Close(0)), Err(Refusal::Office(OfficeRefusal::CardsOpen)));

    assert_eq!(theater.confirm_cards(), [2_000]);
    theater.at_till(TillCommand::Paid(2, 2_000, String::new())).unwrap();
    assert_eq!((theater.valid([old, new]), theater.takings(&[old, new])), ([0, 1], [0, 2_000]));
    assert_eq!(theater.notices()[sent..], [(new, OrderNotice::Exchanged)]);
}

#[test]
fn voided_card_exchange_leaves_the_old_tickets_and_moves_no_money() {
    for (tender, card) in [(Tender::Card, 2_000), (Tender::Split { card: 600, given: None }, 600)] {
        let mut theater = Theater::with_current_till(300);
        let old = theater.buy(&[0]);
        let before = (theater.order(old), theater.tasks().len());
        let (_amount, new) = theater.swap(old, sale(LATER, &[0]), tender.clone()).unwrap();
        assert!(theater.take_back(new, CASH).is_err(), "the card's part must not be paid out in cash");
        assert_eq!(theater.take_back(new, tender), Ok(-2_000));
        assert_eq!((theater.till().unpaid.len(), theater.takings(&[old])), (0, [0, 0]));

        // The terminal approves the payment after all.
        theater.at_till(TillCommand::Paid(2, card, String::new())).unwrap();
        assert_eq!(theater.confirm_cards(), [-card]);
        assert_eq!((theater.order(old), theater.tasks().len()), before);
        theater.swap(old, sale(LATER, &[0]), CASH).unwrap();
    }
}

#[test]
fn card_is_refunded_if_the_old_tickets_changed_before_its_confirmation() {
    let mut theater = Theater::with_current_till(0);
    let old = theater.buy(&[0]);
    let (_amount, new) = theater.swap(old, sale(LATER, &[0]), Tender::Card).unwrap();
    theater.cancel(old, &[], CancellingParty::Seller);
    theater.confirm_cards();
    assert_eq!(theater.0.read(|reader| reader.order(new)).unwrap(), None);
    assert_eq!(theater.take_back(new, Tender::Card), Ok(-2_000));
    assert_eq!((theater.confirm_cards(), theater.takings(&[old])), (vec![-2_000], [0, 0]));
    theater.ring(Operation::Close(0)).unwrap();
}

#[test]
fn card_sale_is_announced_only_on_confirmation() {
    let mut theater = Theater::with_current_till(0);
    let paid = theater.sell(&[0], Tender::Card);
    let declined = theater.sell(&[1], Tender::Card);
    theater.take_back(declined, Tender::Card).unwrap();
    assert!(theater.notices().is_empty());
    theater.confirm_cards();
    assert_eq!(theater.notices(), [(paid, OrderNotice::Booked)]);
}

#[test]
fn one_payout_settles_all_till_payments_of_a_purchase() {
    let mut theater = Theater::with_current_till(0);
    let old = theater.sell(&[0], CASH);
    let (_amount, new) = theater.swap(old, sale(LATER, &[0]), CASH).unwrap();
    theater.cancel(new, &[], CancellingParty::Seller);
    assert_eq!(theater.take_back(new, CASH), Ok(-3_000));
    assert_eq!((theater.sent([old, new]), theater.takings(&[old, new])), ([0, 0], [0, 0]));
}

#[test]
fn reseating_at_a_till_keeps_the_online_rights() {
    for (share, cost) in [(10_000, 0), (0, 1_000)] {
        let mut theater = Theater::with_current_till(0);
        let mut terms = terms_with(exchange_rules());
        terms.refund.share_basis_points = share;
        theater.amend(terms);
        let old = theater.buy(&[0]);
        let (_amount, new) = theater.swap(old, sale(PERFORMANCE, &[1]), CASH).unwrap();
        theater.hold(request(new, PERFORMANCE, &[2])).unwrap();
        theater.cancel(new, &[], CancellingParty::Buyer);
        assert_eq!(theater.cost(old), cost);

        let old = theater.sell(&[5], CASH);
        let (_amount, new) = theater.swap(old, sale(PERFORMANCE, &[6]), CASH).unwrap();
        assert!(!theater.order(new).has_online_terms());
    }
}

/// Rings up a card sale of 30.00 with the return of a ticket of 10.00. Returns the old and the new order.
fn sell_and_return(is_online: bool) -> (Theater, OrderId, OrderId) {
    let mut theater = Theater::with_till(0);
    theater.0.level = levels::CARD_CONFIRMATION;
    let old = if is_online { theater.buy(&[0]) } else { theater.sell(&[0], Tender::Card) };
    theater.confirm_cards();
    let before = (theater.order(old), theater.tasks().len());
    let both = till_transaction(Some(sale(LATER, &[0])), Some(old), Tender::Card);
    let new = theater.ring(Operation::Transact(both)).unwrap().1.unwrap();
    assert_eq!((theater.order(old), theater.tasks().len()), before);
    (theater, old, new)
}

#[test]
fn return_waits_for_the_card_of_an_independent_sale() {
    for (is_online, due) in [(true, 3_000), (false, 2_000)] {
        let (mut theater, old, new) = sell_and_return(is_online);
        assert_eq!(theater.confirm_cards(), [due]);
        assert_eq!((theater.valid([old, new]), theater.sent([old])), ([0, 1], [due - 2_000]));
        assert_eq!((theater.takings(&[old, new]), theater.order(new).has_exchanges()), ([0, 3_000], false));

        let (mut theater, old, new) = sell_and_return(is_online);
        assert_eq!(theater.take_back(new, Tender::Card), Ok(-due));
        assert_eq!((theater.valid([old]), theater.takings(&[old])), ([1], [0, 3_000 - due]));
        assert!(theater.till().unpaid.is_empty());
    }
}

#[test]
fn independent_sale_is_voided_if_its_return_is_no_longer_possible() {
    let (mut theater, old, new) = sell_and_return(true);
    theater.cancel(old, &[], CancellingParty::Seller);
    theater.confirm_cards();
    assert_eq!(theater.take_back(new, Tender::Card), Ok(-3_000));
    assert_eq!((theater.confirm_cards(), theater.sent([old])), (vec![-3_000], [1_000]));
}

#[test]
fn independent_sale_is_voided_if_the_tax_of_its_return_has_changed() {
    for is_refunded in [false, true] {
        let mut theater = Theater::with_till(0);
        theater.0.level = levels::CARD_CONFIRMATION;
        let tax = Some(Tax { rate: Percent(70_000), is_included: true, rounding: TaxRounding::Line });
        let donation = Some(Donation { name: "Roof".to_owned(), suggested: Vec::new() });
        let taxed = theater.open_third(terms_with(SalesRules { tax, donation, ..exchange_rules() }));
        let options = Some(HoldOptions { donation: 500, ..HoldOptions::default() }.into());
        let with_donation = till_transaction(Some(Sale { options, ..sale(taxed, &[0]) }), None, Tender::Card);
        let first = theater.ring(Operation::Transact(with_donation)).unwrap().1.unwrap();
        theater.confirm_cards();
        let old = theater.exchange(ExchangeRequest { by: SUPPORT, ..request(first, taxed, &[10]) });
        let both = till_transaction(Some(sale(LATER, &[0])), Some(old), Tender::Card);
        let new = theater.ring(Operation::Transact(both)).unwrap().1.unwrap();
        if is_refunded {
            // The till still refunds 15.00, but the untaxed donation is now a larger part of it.
            theater.report(old, 400, GatewayRefundState::Refunded);
        }
        assert_eq!(theater.confirm_cards(), [1_500]);
        assert_eq!(theater.valid([old]), [usize::from(is_refunded)]);
        if is_refunded {
            assert_eq!(theater.take_back(new, Tender::Card), Ok(-1_500));
            assert_eq!((theater.confirm_cards(), theater.takings(&[first, old])), (vec![-1_500], [0, 1_500]));
        }
    }
}

#[test]
fn card_exchange_is_voided_if_only_the_tax_of_its_credit_has_changed() {
    for (level, is_swapped) in [(levels::CARD_CONFIRMATION, true), (levels::OPEN_CARDS, false)] {
        let mut theater = Theater::with_till(0);
        theater.0.level = level;
        let tax = Some(Tax { rate: Percent(70_000), is_included: true, rounding: TaxRounding::Line });
        theater.amend(terms_with(SalesRules { tax, ..exchange_rules() }));
        let order = theater.buy(&[0, 1]);
        let refund = |name: &str| Command::NoteAtGateway {
            order,
            intent: format!("pi-{order}"),
            name: name.to_owned(),
            amount: 14,
            act: GatewayRefundState::Refunded,
        };
        theater.apply(refund("first")).unwrap();
        theater.apply(refund("second")).unwrap();
        let mut exchange = till_transaction(Some(sale(LATER, &[0])), Some(order), Tender::Card);
        exchange.back.as_mut().unwrap().tickets = Some(vec![order.ticket(0)]);
        theater.ring(Operation::Exchange(exchange)).unwrap();
        // Two reductions of 0.07 without tax give way to one of 0.14, which has 0.01.
        theater.cancel(order, &[1], CancellingParty::Seller);
        theater.apply(refund("third")).unwrap();
        theater.confirm_cards();
        assert_eq!(theater.valid([order]), [usize::from(!is_swapped)]);
    }
}

#[test]
fn card_sale_admits_only_on_confirmation() {
    let mut theater = Theater::with_till(0);
    theater.0.level = levels::CARD_CONFIRMATION;
    let order = theater.sell(&[0], Tender::Card);
    theater.0.now_ms = fixture::default_terms().starts_at_ms;
    for expected in [Some(Denial::Blocked), None] {
        let scan = OfficeCommand::Door(DoorCommand::Scan(Scan {
            key: 1,
            ticket: order.ticket(0),
            performance: PERFORMANCE,
            serial: 0,
            gate: String::new(),
            is_exit: false,
            passed_at_ms: None,
            by: String::new(),
            day: None,
        }));
        let result = theater.apply(Command::Office(PERFORMANCE.office(), Box::new(scan)));
        let Ok(Outcome::Office(outcome)) = result else { panic!("{result:?}") };
        assert!(
            matches!(&*outcome, OfficeOutcome::Scanned(scanned) if scanned.denial == expected),
            "{outcome:?}"
        );
        theater.confirm_cards();
    }
}

#[test]
fn a_till_shares_the_stock_with_the_web() {
    let mut theater = Theater::with_current_till(0).with_stock();
    theater.buy(&[0]);
    let with_parking = |seats: &[u32]| {
        let sale = Sale { options: stock::parking(2).boxed(), ..sale(PERFORMANCE, seats) };
        Operation::Transact(till_transaction(Some(sale), None, CASH))
    };
    let (amount, order) = theater.ring(with_parking(&[1, 2])).unwrap();
    assert_eq!((amount, theater.counts()), (1_600, [(0, 2), (0, 1), (0, 2)]));
    assert_eq!(theater.ring(with_parking(&[3])), Err(stock::parking_left(0)));
    theater.take_back(order.unwrap(), CASH).unwrap();
    assert_eq!(theater.counts(), [(0, 1), (0, 0), (0, 0)]);
}

#[test]
fn order_fee_keeps_its_own_tax_rate_beside_a_ticket_fee_of_the_same_name() {
    let mut theater = Theater::with_till(0);
    let rate = Percent(190_000);
    theater.0.level = levels::FEE_SCOPES;
    let mut fees = [FeeScope::Ticket, FeeScope::Order].map(|scope| prices::fee(scope, 119, "0"));
    fees[1].tax_rate = Some(rate);
    let tax = Some(Tax { rate, is_included: true, rounding: TaxRounding::Line });
    theater.amend(terms_with(SalesRules { tax, fees: fees.into(), ..exchange_rules() }));
    let old = theater.buy(&[0]);
    let (_amount, new) = theater.swap(old, sale(LATER, &[0]), CASH).unwrap();
    assert_eq!(theater.order(new).lines().iter().map(|line| line.tax).collect::<Vec<_>>(), [0, 0, 19]);
}

/// Returns a restored theater and the orders to adopt. Its drawer took 20.00 before the backup. The discarded history
/// refunded that and sold for 40.00, in the same session or in a later one.
fn restore_without_cash_sales(level: Level, is_session_lost: bool) -> (Theater, [OrderId; 2]) {
    let [(mut lost, known), (mut restored, _known)] = [(); 2].map(|()| {
        let mut theater = Theater::with_till(0);
        theater.0.level = level;
        let known = theater.sell(&[10], CASH);
        if is_session_lost {
            theater.ring(Operation::Close(2_000)).unwrap();
        }
        (theater, known)
    });
    lost.0.now_ms += 1_000;
    if is_session_lost {
        lost.ring(Operation::Open(fixture::default_terms().currency, 2_000)).unwrap();
    }
    assert_eq!(lost.take_back(known, CASH), Ok(-2_000));
    let sold = lost.sell(&[18, 19], CASH);
    restored.0.now_ms += 2_000;
    restored.apply(Command::RecordRollback { cause: RollbackCause::Restore, clock_ms: 1 }).unwrap();
    restored.apply(Command::ReopenSales).unwrap();
    restored.record_changes_of(&lost);
    (restored, [known, sold])
}

fn cash_accounts(theater: &Theater) -> [i64; 3] {
    let balances = books(&theater.0);
    ["cash", "cash_in_transit", "drawer_differences"]
        .map(|account| balances.iter().find(|balance| balance.0 == account).map_or(0, |balance| balance.1))
}

#[test]
fn adopted_cash_is_counted_once_whether_the_till_closes_before_or_after() {
    for (level, expected) in [(levels::ADOPTED_CASH, [0, 4_000, 0]), (Level(18), [2_000, 4_000, -2_000])] {
        for closes_first in [false, true] {
            let (mut theater, orders) = restore_without_cash_sales(level, false);
            if closes_first {
                theater.ring(Operation::Close(4_000)).unwrap();
            }
            for order in orders {
                theater.adopt_change(order).unwrap();
            }
            if !closes_first {
                theater.ring(Operation::Close(4_000)).unwrap();
            }
            assert_eq!(cash_accounts(&theater), expected, "{level:?}, closes first: {closes_first}");
        }
    }
}

#[test]
fn adopted_cash_of_a_lost_session_goes_to_the_safe() {
    let (mut theater, [refunded, sold]) = restore_without_cash_sales(levels::ADOPTED_CASH, true);
    theater.adopt_change(sold).unwrap();
    assert_eq!(cash_accounts(&theater), [0, 6_000, 0]);
    // A session that opens after the restore does not expect the adopted cash either.
    theater.ring(Operation::Open(fixture::default_terms().currency, 4_000)).unwrap();
    theater.adopt_change(refunded).unwrap();
    theater.ring(Operation::Close(4_000)).unwrap();
    assert_eq!(cash_accounts(&theater), [0, 4_000, 0]);
}

#[test]
fn a_till_pays_a_failed_card_refund_once_unless_the_gateway_may_have_paid_it() {
    for (message, is_payable) in [("The card has expired.", true), (UNCONFIRMED_REFUND, false)] {
        let mut theater = Theater::with_till(0);
        theater.0.level = levels::PURCHASE_CORRECTIONS;
        theater.sell(&[10], CASH);
        let order = theater.buy(&[0]);
        theater.cancel(order, &[], CancellingParty::Seller);
        let till = PERFORMANCE.office().till(1);
        let payout = TillSettlement::new(till, order, -1_000, CASH, "Kim".to_owned(), ClerkPermissions::ALL);
        let payout = Command::SettleAtTill(Box::new(payout));
        assert!(theater.0.submit(None, &payout).is_err(), "the refund is still pending");
        let refund = RefundId(0);
        theater.apply(Command::SettleRefund { order, refund, result: Err(message.to_owned()) }).unwrap();
        for is_accepted in [is_payable, false] {
            assert_eq!(theater.0.submit(None, &payout).is_ok(), is_accepted);
        }
        theater.0.audit();
    }
}

#[test]
fn a_return_never_pays_out_the_credit_for_a_reopened_invoice() {
    let mut theater = Theater::with_till(0);
    theater.0.level = levels::PURCHASE_CORRECTIONS;
    theater.sell(&[11], CASH);
    let order = theater.sell(&[0, 1], Tender::Invoice { to: "School".to_owned() });
    let by = AccountId(5);
    let payment = DebtSettlement { order, action: DebtAction::InvoicePaid(None), reason: String::new(), by };
    theater.apply(Command::SettleDebt(payment)).unwrap();
    let mut exchange = till_transaction(Some(sale(PERFORMANCE, &[10])), Some(order), CASH);
    exchange.back.as_mut().unwrap().tickets = Some(vec![order.ticket(0)]);
    let upgrade = theater.ring(Operation::Exchange(exchange)).unwrap().1;
    let reversal = PaymentReversal::new(order, None, String::new(), by);
    theater.0.submit(None, &Command::ReversePayment(Box::new(reversal))).unwrap();
    let result = theater.ring(Operation::Transact(till_transaction(None, upgrade, CASH)));
    assert!(matches!(result, Err(Refusal::Invalid(_))), "{result:?}");
}

#[test]
fn a_line_of_an_invoice_that_was_written_off_cannot_be_refunded() {
    let mut theater = Theater::with_till(0);
    theater.0.level = levels::PURCHASE_CORRECTIONS;
    let order = theater.sell(&[0], Tender::Invoice { to: "School".to_owned() });
    let refund =
        RefundCommand::Lines { order, lines: vec![0], amount: Some(100), reason: String::new(), by: SUPPORT };
    let refund = Command::Refund(Box::new(refund));
    theater.0.submit(None, &refund).unwrap();
    let write_off = DebtSettlement {
        order,
        action: DebtAction::WriteOffInvoice,
        reason: String::new(),
        by: AccountId(5),
    };
    theater.apply(Command::SettleDebt(write_off)).unwrap();
    assert!(theater.0.submit(None, &refund).is_err());
}
