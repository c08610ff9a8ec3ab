//! Erasure of personal data: scopes, deferral, the retention cursor and redacted receipts.

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    DeviceJob, Operation, RequestedSeats, Sale, Tender, TillCommand, TillTransaction,
};
use marquee_ledger::change::OutboxTask;
use marquee_ledger::command::{BuyerChange, PaymentChoice, Selection};
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::orders::order::{Buyer, RefundId};
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::{AccountId, Command, Order, OrderId, Outcome, levels};

use crate::fixture::{self, HALL, PERFORMANCE, TestLedger, VENUE, guest_buyer, secret_for};

const BUYER: ErasureScope = ErasureScope::Buyer { changes: 0 };

fn open_ledger() -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.level = levels::ERASURE;
    let layout = fixture::parse_layout("........");
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = fixture::default_terms();
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    ledger
}

fn buy(ledger: &mut TestLedger, who: &str, seat: u32) -> OrderId {
    let hold = fixture::hold_seats(who, &[seat]);
    let buyer = guest_buyer(who);
    let bought = ledger.apply_command(Command::Buy { hold, buyer, payment: fixture::sandbox_payment() });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    order
}

fn pay(ledger: &mut TestLedger, id: OrderId) {
    let total = read_order(ledger, id).total;
    ledger.apply_command(fixture::capture_command(id, total)).unwrap();
}

fn read_order(ledger: &TestLedger, id: OrderId) -> Order {
    ledger.read(|reader| reader.order(id)).unwrap().unwrap()
}

/// Returns whether the person was erased at once.
fn erase(ledger: &mut TestLedger, id: OrderId, scope: ErasureScope, invoices_before_ms: u64) -> bool {
    let erasure = Some(Erasure { scope, invoices_before_ms });
    let outcome = ledger.apply_command(Command::Anonymise { orders: vec![id], account: None, erasure });
    outcome.unwrap() == Outcome::Treated { count: 1 }
}

fn is_deferred(ledger: &TestLedger, id: OrderId) -> bool {
    ledger.read(|reader| reader.deferred_erasures(VENUE, None, 100)).unwrap().iter().any(|row| row.0 == id)
}

fn mentions(ledger: &TestLedger, id: OrderId, name: &str) -> bool {
    format!("{:?}", read_order(ledger, id)).to_lowercase().contains(name)
}

#[derive(Default)]
struct ModelOrder {
    is_paid: bool,
    refunds: u16,
    is_refunding: bool,
    is_deferred: bool,
    is_erased: bool,
}

#[test]
fn random_requests_match_a_model() {
    const NAMES: [&str; 3] = ["ulla", "vito", "wanda"];
    for seed in 0..8 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut ledger = open_ledger();
        let ids: Vec<OrderId> = (0..).zip(NAMES).map(|(seat, who)| buy(&mut ledger, who, seat)).collect();
        let mut models: [ModelOrder; 3] = Default::default();
        for _step in 0..25 {
            let index = rng.usize(..3);
            let order = ids[index];
            let name = NAMES[index];
            let model = &mut models[index];
            match (rng.u8(..3), model.is_paid, model.is_refunding) {
                (0, ..) => {
                    let is_settled = model.is_paid && !model.is_refunding;
                    assert_eq!(erase(&mut ledger, order, BUYER, 0), is_settled, "seed {seed}");
                    model.is_deferred = !is_settled;
                    model.is_erased |= is_settled;
                }
                (_, false, _) => {
                    pay(&mut ledger, order);
                    model.is_paid = true;
                }
                (_, true, false) => {
                    let reason = if model.is_erased { String::new() } else { format!("{name} is ill") };
                    ledger
                        .apply_command(Command::RefundOrder { order, amount: Some(1), reason, by: None })
                        .unwrap();
                    model.is_refunding = true;
                }
                (_, true, true) => {
                    let refund = RefundId(model.refunds);
                    let result = Ok(());
                    ledger.apply_command(Command::SettleRefund { order, refund, result }).unwrap();
                    model.refunds += 1;
                    model.is_refunding = false;
                }
            }
            assert_eq!(mentions(&ledger, order, name), !model.is_erased, "seed {seed}");
            assert_eq!(is_deferred(&ledger, order), model.is_deferred, "seed {seed}");
        }
        ledger.audit();
    }
}

#[test]
fn a_request_erases_one_person_and_never_a_successor() {
    let mut ledger = open_ledger();
    let order = buy(&mut ledger, "ulla", 0);
    pay(&mut ledger, order);
    let ticket = order.ticket(0);
    let transfer = |ledger: &mut TestLedger, who: &str| {
        ledger.apply_command(Command::TransferTicket { ticket, to: guest_buyer(who) }).unwrap();
        let serial = read_order(ledger, order).tickets[0].serial;
        let holder = guest_buyer(who);
        ledger
            .apply_command(Command::AcceptTicket { ticket, serial, holder, secret: secret_for(who) })
            .unwrap();
        read_order(ledger, order).holder_erasure_scope(0)
    };
    let vito = transfer(&mut ledger, "vito");
    assert!(erase(&mut ledger, order, vito, 0));
    assert!(!mentions(&ledger, order, "vito") && mentions(&ledger, order, "ulla"));
    let forget =
        OutboxTask::ForgetRecipient { order, email: "vito@example.org".to_owned(), was_buyer: false };
    assert!(ledger.read(|reader| reader.tasks(0, 100)).unwrap().iter().any(|task| task.1 == forget));

    transfer(&mut ledger, "wanda");
    assert!(!erase(&mut ledger, order, vito, 0), "a replayed request is stale");
    // A restore replays the requests of people whom the restored order does not have yet.
    for later in [ErasureScope::Holder { ticket: 0, transfers: 3 }, ErasureScope::Buyer { changes: 1 }] {
        assert!(!erase(&mut ledger, order, later, 0), "{later:?}");
    }
    assert!(erase(&mut ledger, order, BUYER, 0));
    assert!(!mentions(&ledger, order, "ulla") && mentions(&ledger, order, "wanda"));
    ledger.audit();
}

#[test]
fn marketing_consent_ends_with_a_withdrawal_an_erasure_or_another_email_address() {
    let mut ledger = open_ledger();
    ledger.level = levels::ORGANIZATIONS;
    let [withdrawn, erased, changed, unpaid] =
        [("ada", 0), ("bob", 1), ("cyd", 2), ("dan", 3)].map(|(who, seat)| {
            let hold = fixture::hold_seats(who, &[seat]);
            let buyer = guest_buyer(who);
            let marketing = MarketingChoice::at_checkout(true);
            let payment = PaymentChoice { marketing, ..fixture::sandbox_payment() };
            let bought = ledger.apply_command(Command::Buy { hold, buyer, payment });
            let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
            order
        });
    for order in [withdrawn, erased, changed] {
        pay(&mut ledger, order);
    }
    let choice = |ledger: &TestLedger, order| read_order(ledger, order).choice.marketing;
    let granted =
        Some(MarketingChoice { is_granted: true, at_ms: read_order(&ledger, changed).placed_at_ms });

    for _attempt in 0..2 {
        ledger.now_ms += 1;
        let at_ms = ledger.now_ms;
        ledger.apply_command(Command::WithdrawMarketingConsent { order: withdrawn, by: None }).unwrap();
        assert_eq!(choice(&ledger, withdrawn), Some(MarketingChoice { is_granted: false, at_ms }));
        assert_eq!(read_order(&ledger, withdrawn).remarks().count(), 1);
    }

    assert!(erase(&mut ledger, erased, BUYER, 0));
    assert_eq!(choice(&ledger, erased), None);
    assert!(!erase(&mut ledger, unpaid, BUYER, 0), "the pending payment defers the erasure");
    assert!(!choice(&ledger, unpaid).unwrap().is_granted);

    let renamed = Buyer { name: "Cydney".to_owned(), ..guest_buyer("cyd") };
    for (buyer, expected) in [(renamed, granted), (guest_buyer("eve"), None)] {
        let secret = secret_for(&buyer.name);
        let change =
            BuyerChange { order: changed, buyer, secret, reason: String::new(), by: None, kind: None };
        ledger.apply_command(Command::ChangeBuyer(change)).unwrap();
        assert_eq!(choice(&ledger, changed), expected);
    }
    ledger.audit();
}

#[test]
fn retention_visits_an_order_again_after_a_buyer_change() {
    let mut ledger = open_ledger();
    let order = buy(&mut ledger, "ulla", 0);
    pay(&mut ledger, order);
    let retained =
        |ledger: &TestLedger| ledger.read(|reader| reader.retained_orders(PERFORMANCE, 9)).unwrap().len();
    ledger.now_ms += 400 * 24 * 3_600_000;
    assert_eq!(retained(&ledger), 1);
    assert!(erase(&mut ledger, order, ErasureScope::Expired, 0));
    assert_eq!(retained(&ledger), 0);
    let buyer = guest_buyer("vito");
    let secret = secret_for("vito");
    let change = BuyerChange { order, buyer, secret, reason: String::new(), by: None, kind: None };
    ledger.apply_command(Command::ChangeBuyer(change)).unwrap();
    assert!(!erase(&mut ledger, order, BUYER, 0), "the request was for the previous buyer");
    assert_eq!(retained(&ledger), 1);
}

#[test]
fn an_invoice_is_erased_once_it_is_paid_and_its_legal_period_has_ended() {
    let mut ledger = open_ledger();
    let till = PERFORMANCE.office().till(1);
    let sale = Sale {
        performance: PERFORMANCE,
        places: RequestedSeats::Free(Selection::Seats(vec![(0, 0)])),
        buyer: guest_buyer("ulla"),
        secret: secret_for("ulla"),
        seller: String::new(),
        options: None,
        has_marketing_consent: false,
    };
    let tender = Tender::Invoice { to: "ulla".to_owned() };
    let till_transaction = TillTransaction { sale: Some(sale), back: None, tender, expected: None };
    for operation in [
        Operation::Open(fixture::default_terms().currency, 0),
        Operation::Transact(Box::new(till_transaction)),
    ] {
        let job = DeviceJob::default();
        let permissions = ClerkPermissions::default();
        let ring = TillCommand::Ring { clerk: "Cy".to_owned(), operation, job, permissions };
        ledger.apply_command(Command::Office(till.office(), Box::new(OfficeCommand::Till(1, ring)))).unwrap();
    }
    let receipt =
        |ledger: &TestLedger| ledger.read(|reader| reader.till_receipt(till, 2)).unwrap().unwrap().0;
    let issued = receipt(&ledger);
    let order = issued.ticket_order_id().unwrap();
    assert!(!erase(&mut ledger, order, BUYER, u64::MAX), "the invoice is unpaid");
    let action = DebtAction::InvoicePaid(None);
    let by = AccountId::from_parts(1, 0, 1);
    ledger
        .apply_command(Command::SettleDebt(DebtSettlement { order, action, reason: String::new(), by }))
        .unwrap();
    assert!(!erase(&mut ledger, order, BUYER, issued.at_ms), "the legal period has not ended");
    assert!(is_deferred(&ledger, order) && receipt(&ledger) == issued);

    assert!(erase(&mut ledger, order, BUYER, issued.at_ms + 1));
    let redacted = receipt(&ledger);
    assert!(!mentions(&ledger, order, "ulla") && !format!("{redacted:?}").contains("ulla"));
    assert!(!is_deferred(&ledger, order) && redacted.hash() == issued.hash());
    ledger.audit();
}
