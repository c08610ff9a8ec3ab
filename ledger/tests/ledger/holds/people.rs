//! Limits count a person's aliases together, and an erasure follows the exact buyer through a purchase.

use std::sync::Arc;

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::{
    AreaRequest, BuyerChange, OrderRequest, PaymentChoice, PaymentResult, Selection,
};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::holds::person::mailbox;
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, Buyer, OrderStatus};
use marquee_ledger::payments::bank_transfer::BankTransferRefusal;
use marquee_ledger::pricing::{PayLater, SalesRules};
use marquee_ledger::privacy::erasure::Erasure;
use marquee_ledger::waiting_room::RoomPass;
use marquee_ledger::{AccountId, Command, Order, OrderId, Outcome, Refusal, Request, levels};

use crate::fixture::{self, HALL, PERFORMANCE, SHOW_START_MS, TestLedger, VENUE, guest_buyer, secret_for};

const ACCOUNT: AccountId = AccountId::from_parts(1, 0, 1);

fn open_ledger(ticket_limit: u16) -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.level = levels::PEOPLE;
    let layout = fixture::parse_layout("........ ,,");
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let terms = terms_with_limit(ticket_limit);
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    ledger
}

fn terms_with_limit(ticket_limit: u16) -> Terms {
    let pay_later = Some(PayLater { days: 7, max_tickets: 9, instructions: "IBAN DE00".to_owned() });
    let rules = Some(Arc::new(SalesRules { allows_exchange: true, pay_later, ..SalesRules::default() }));
    Terms { ticket_limit, rules, ..fixture::default_terms() }
}

fn order(ledger: &mut TestLedger, command: Command) -> Result<OrderId, Refusal> {
    let Outcome::Ordered { order, .. } = ledger.apply_command(command)? else { panic!("no order") };
    Ok(order)
}

fn place(ledger: &mut TestLedger, buyer: Buyer, seats: &[u32]) -> Result<OrderId, Refusal> {
    let hold = fixture::hold_seats(&ledger.index.to_string(), seats);
    order(ledger, Command::Buy { hold, buyer, payment: fixture::sandbox_payment() })
}

fn pay(ledger: &mut TestLedger, id: OrderId) -> OrderStatus {
    ledger.apply_command(fixture::capture_command(id, read(ledger, id).amount_due())).unwrap();
    ledger.audit();
    read(ledger, id).status
}

fn expire_holds(ledger: &mut TestLedger) {
    let terms = fixture::default_terms();
    ledger.now_ms += terms.hold_ms + terms.payment_ms;
    ledger.apply_command(Command::ExpireHolds { limit: 99 }).unwrap();
}

fn buy(ledger: &mut TestLedger, buyer: Buyer, seats: &[u32]) -> Result<OrderId, Refusal> {
    let id = place(ledger, buyer, seats)?;
    ledger.apply_command(fixture::capture_command(id, read(ledger, id).total)).map(|_outcome| id)
}

fn exchange(ledger: &mut TestLedger, old: OrderId, ticket: u8, seat: u32) -> OrderId {
    let tickets = vec![old.ticket(ticket)];
    let hold = fixture::hold_seats("swap", &[seat]);
    let request =
        ExchangeRequest { order: old, tickets, hold, pass: None, by: None, waives_difference: false };
    let held = ledger.apply_command(Command::Exchange(Box::new(request)));
    let Ok(Outcome::Held(held)) = held else { panic!("{held:?}") };
    let secret = secret_for("swap");
    let payment = fixture::sandbox_payment();
    order(
        ledger,
        Command::PlaceOrder(OrderRequest { hold: held.hold, secret, buyer: Buyer::default(), payment }),
    )
    .unwrap()
}

fn read(ledger: &TestLedger, id: OrderId) -> Order {
    ledger.read(|reader| reader.order(id)).unwrap().unwrap()
}

/// Repeats the deferred requests that are due, as the leader does. Returns the number of orders that still have one.
fn complete_deferred(ledger: &mut TestLedger) -> usize {
    let deferred =
        |ledger: &TestLedger| ledger.read(|reader| reader.deferred_erasures(VENUE, None, 99)).unwrap();
    for (id, requests) in deferred(ledger) {
        let is_due =
            ledger.read(|reader| reader.is_erasure_due(&read(ledger, id), 0, ledger.now_ms)).unwrap();
        for request in requests.into_iter().filter(|_request| is_due) {
            let erasure = Some(Erasure { scope: request.scope, invoices_before_ms: 0 });
            ledger
                .apply_command(Command::Anonymise { orders: vec![id], account: request.account, erasure })
                .unwrap();
        }
    }
    deferred(ledger).len()
}

#[test]
fn a_mailbox_ignores_case_tags_and_only_the_dots_of_gmail() {
    for (email, expected) in [
        (" Ann+1+2@Example.com", "ann@example.com"),
        ("a.nn@example.com", "a.nn@example.com"),
        ("A.n.n+x@googlemail.com", "ann@gmail.com"),
        ("+4930123+x@sms.example", "+4930123@sms.example"),
    ] {
        assert_eq!(mailbox(email), expected);
    }
}

#[test]
fn a_deleted_accounts_tickets_count_until_the_sale_ends() {
    let mut ledger = open_ledger(2);
    ledger.level = levels::ORDER_LINES;
    let first = buy(&mut ledger, Buyer { account: Some(ACCOUNT), ..guest_buyer("ann+1") }, &[0, 1]).unwrap();
    ledger.level = levels::PEOPLE;
    ledger
        .apply_command(Command::Anonymise { orders: vec![first], account: Some(ACCOUNT), erasure: None })
        .unwrap();
    assert_eq!(read(&ledger, first).buyer, Buyer::default());
    let second = exchange(&mut ledger, first, 0, 2);
    assert_eq!(complete_deferred(&mut ledger), 2);
    assert_eq!(buy(&mut ledger, guest_buyer("ann+2"), &[3]), Err(Refusal::TicketLimit { limit: 2 }));
    ledger.audit();

    ledger.now_ms = SHOW_START_MS;
    assert_eq!(complete_deferred(&mut ledger), 0);
    assert!([first, second].iter().all(|id| read(&ledger, *id).customers.is_empty()));
    ledger.audit();
}

#[test]
fn a_linked_order_counts_for_its_account_but_an_alias_is_not_linked() {
    let mut ledger = open_ledger(2);
    let id = buy(&mut ledger, guest_buyer("ann"), &[0, 1]).unwrap();
    for (who, count) in [("ann+1", 0), ("ann", 1)] {
        let link = Command::JoinAccount { orders: vec![id], email: guest_buyer(who).email, account: ACCOUNT };
        assert_eq!(ledger.apply_command(link), Ok(Outcome::Treated { count }));
    }
    let signed_in = Buyer { account: Some(ACCOUNT), ..guest_buyer("other") };
    assert_eq!(buy(&mut ledger, signed_in, &[2]), Err(Refusal::TicketLimit { limit: 2 }));
    ledger.audit();
}

#[test]
fn erasing_any_order_erases_its_buyer_from_the_whole_purchase() {
    for start in 0..4 {
        let mut ledger = open_ledger(0);
        let first = buy(&mut ledger, guest_buyer("ann"), &[0, 1, 2]).unwrap();
        let second = exchange(&mut ledger, first, 0, 3);
        let third = exchange(&mut ledger, second, 0, 4);
        let unpaid = exchange(&mut ledger, third, 0, 8);
        let given = exchange(&mut ledger, first, 1, 5);
        let buyer = guest_buyer("ann+friend");
        let secret = secret_for("friend");
        let change =
            BuyerChange { order: given, buyer, secret, reason: String::new(), by: Some(ACCOUNT), kind: None };
        ledger.apply_command(Command::ChangeBuyer(change)).unwrap();

        let ids = [first, second, third, unpaid, given];
        let erasure =
            Some(Erasure { scope: read(&ledger, ids[start]).buyer_erasure_scope(), invoices_before_ms: 0 });
        ledger
            .apply_command(Command::Anonymise { orders: vec![ids[start]], account: None, erasure })
            .unwrap();
        assert_eq!(ids.map(|id| read(&ledger, id).buyer.name), ["", "", "", "ann", "ann+friend"]);
        let result = PaymentResult::Declined { code: "declined".to_owned(), message: String::new() };
        ledger.apply_command(Command::SettlePayment { order: unpaid, result }).unwrap();
        assert_eq!(complete_deferred(&mut ledger), 0);
        assert_eq!(ids.map(|id| read(&ledger, id).buyer.name), ["", "", "", "", "ann+friend"]);
        ledger.audit();
    }
}

#[test]
fn the_accounts_of_one_mailbox_share_the_cap_on_open_bank_transfers() {
    let mut ledger = open_ledger(0);
    for (seat, who) in (0..).zip(["ann+1", "ann+2", "ann+3", "ann+4", "bob"]) {
        ledger.level = if seat == 0 { levels::ORDER_LINES } else { levels::PEOPLE };
        let buyer = Buyer { account: Some(AccountId(fixture::name_to_number(who))), ..guest_buyer(who) };
        let payment =
            PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..fixture::sandbox_payment() };
        let result =
            order(&mut ledger, Command::Buy { hold: fixture::hold_seats(who, &[seat]), buyer, payment });
        assert_eq!(result.err(), (who == "ann+4").then(|| BankTransferRefusal::TooManyOpenOrders.into()));
    }
    ledger.audit();
}

#[test]
fn a_strangers_unpaid_order_does_not_block_an_account_and_is_refunded_above_the_limit() {
    let owner = Buyer { account: Some(ACCOUNT), ..guest_buyer("ann") };
    let pass = RoomPass { room: 1, owner: CustomerKey::from_mailbox(&owner.email), place: 0 };
    let purchase = |buyer: Buyer, seats: &[u32]| Command::Buy {
        hold: fixture::hold_seats(&buyer.name, seats),
        buyer,
        payment: fixture::sandbox_payment(),
    };
    for (account, pass) in [(None, None), (None, Some(pass)), (Some(AccountId::from_parts(1, 0, 2)), None)] {
        let mut ledger = open_ledger(2);
        let unpaid =
            order(&mut ledger, purchase(Buyer { account, ..guest_buyer("ann+x") }, &[0, 1])).unwrap();
        assert_eq!(buy(&mut ledger, guest_buyer("ann+y"), &[4]), Err(Refusal::TicketLimit { limit: 2 }));
        let own = order(&mut ledger, purchase(owner.clone(), &[2, 3]).with_pass(pass)).unwrap();
        for (id, status) in [(own, OrderStatus::Booked), (unpaid, OrderStatus::Unfulfilled)] {
            ledger.audit();
            let capture = fixture::capture_command(id, read(&ledger, id).total);
            assert_eq!(ledger.apply_command(capture), Ok(Outcome::Settled { status }));
        }
        assert_eq!(read(&ledger, unpaid).refunds.len(), 1);
        buy(&mut ledger, guest_buyer("bob"), &[0, 1]).unwrap();
        ledger.audit();
    }
}

#[test]
fn an_erased_buyers_count_ends_with_the_sale_even_if_the_order_has_a_new_buyer() {
    for by in [None, Some(ACCOUNT)] {
        let mut ledger = open_ledger(2);
        let first = buy(&mut ledger, guest_buyer("ann"), &[0, 1]).unwrap();
        let erasure =
            Some(Erasure { scope: read(&ledger, first).buyer_erasure_scope(), invoices_before_ms: 0 });
        ledger.apply_command(Command::Anonymise { orders: vec![first], account: None, erasure }).unwrap();
        let buyer = guest_buyer("bob");
        let secret = secret_for("bob");
        let change = BuyerChange { order: first, buyer, secret, reason: String::new(), by, kind: None };
        ledger.apply_command(Command::ChangeBuyer(change)).unwrap();
        let second = exchange(&mut ledger, first, 0, 2);
        assert_eq!(complete_deferred(&mut ledger), 2);
        ledger.now_ms = SHOW_START_MS;
        assert_eq!(complete_deferred(&mut ledger), 0);
        for order in [first, second].map(|id| read(&ledger, id)) {
            assert_eq!((order.buyer, order.customers), (guest_buyer("bob"), Vec::new()));
        }
        ledger.audit();
    }
}

#[test]
fn reseating_other_tickets_does_not_refund_a_payment() {
    for is_late in [false, true] {
        let mut ledger = open_ledger(2);
        let first = buy(&mut ledger, guest_buyer("ann"), &[0]).unwrap();
        let pending = place(&mut ledger, guest_buyer("ann"), &[1]).unwrap();
        if is_late {
            expire_holds(&mut ledger);
        }
        let dearer = exchange(&mut ledger, first, 0, 8);
        assert_eq!([pending, dearer].map(|id| pay(&mut ledger, id)), [OrderStatus::Booked; 2]);
    }
}

#[test]
fn reseating_makes_no_room_for_a_payment_above_the_limit() {
    // Seat 8 costs more than the old seat, and seat 3 the same.
    for (seat, pays_difference) in [(3, false), (8, false), (8, true)] {
        let mut ledger = open_ledger(2);
        let pending = place(&mut ledger, guest_buyer("ann"), &[0, 1]).unwrap();
        let own = buy(&mut ledger, Buyer { account: Some(ACCOUNT), ..guest_buyer("ann") }, &[2]).unwrap();
        let reseated = exchange(&mut ledger, own, 0, seat);
        if pays_difference {
            assert_eq!(pay(&mut ledger, reseated), OrderStatus::Booked);
        }
        assert_eq!(pay(&mut ledger, pending), OrderStatus::Unfulfilled);
    }
}

#[test]
fn a_lowered_limit_applies_only_to_the_payments_of_later_orders() {
    for is_late in [false, true] {
        let mut ledger = open_ledger(3);
        buy(&mut ledger, guest_buyer("ann"), &[0]).unwrap();
        let within = place(&mut ledger, guest_buyer("ann"), &[1, 2]).unwrap();
        for terms in [2, 1].map(terms_with_limit) {
            ledger
                .apply_command(Command::AmendPerformance {
                    performance: PERFORMANCE,
                    terms,
                    keeps_kinds: true,
                })
                .unwrap();
        }
        let above = place(&mut ledger, guest_buyer("bob"), &[3]).unwrap();
        buy(&mut ledger, Buyer { account: Some(ACCOUNT), ..guest_buyer("bob") }, &[4]).unwrap();
        if is_late {
            expire_holds(&mut ledger);
        }
        assert_eq!(pay(&mut ledger, within), OrderStatus::Booked);
        assert_eq!(pay(&mut ledger, above), OrderStatus::Unfulfilled);
    }
}

#[test]
fn the_earlier_orders_of_thousands_of_buyers_count_once_for_their_mailboxes() {
    let mut ledger = TestLedger::new();
    ledger.level = levels::ORDER_LINES;
    let layout = fixture::parse_layout(".. area:6000");
    let mut terms = terms_with_limit(2);
    // Free orders are booked at once.
    terms.prices[0].amount = 0;
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    for (tag, level, refusal) in [
        ("a", levels::ORDER_LINES, None),
        ("b", levels::PEOPLE, None),
        ("c", levels::PEOPLE, Some(Refusal::TicketLimit { limit: 2 })),
    ] {
        ledger.level = level;
        let requests = Vec::from_iter((0..2_000).map(|person| {
            let name = format!("p{person}+{tag}");
            let admission = AreaRequest { area: 0, concession: 0, quantity: 1 };
            let hold = fixture::hold_request(&name, Selection::Areas(vec![admission]));
            let command =
                Command::Buy { hold, buyer: guest_buyer(&name), payment: fixture::sandbox_payment() };
            Request { key: None, command }
        }));
        for answer in ledger.apply_entry(&requests) {
            assert_eq!(answer.result.err(), refusal);
        }
    }
    ledger.audit();
}
