//! Receipts, invoices and credit notes.

mod invoices;

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::accounting::JournalAccount;
use marquee_ledger::accounting::documents::DocumentKind::{CreditNote, Invoice, Receipt};
use marquee_ledger::accounting::documents::{
    Document, DocumentCommand, DocumentHeading, DocumentKind, DocumentRequest, MAX_CORRECTIONS, TicketLabel,
};
use marquee_ledger::checkout::input::Checkout;
use marquee_ledger::command::{BuyerChange, CancellingParty, OrderRequest, PaymentChoice, Secret};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::orders::order::BANK_TRANSFER_GATEWAY;
use marquee_ledger::pricing::{Fee, FeeScope, LineRefund, PayLater, Percent, SalesRules, Tax, TaxRounding};
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::recovery::rollback::RollbackCause;
use marquee_ledger::{AccountId, Command, OrderId, OrganizationId, Outcome, Refusal, levels};

use crate::fixture::{self, HALL, PERFORMANCE, START_MS, TestLedger, VENUE};

/// Tickets cost 10.00 including 19 % tax, and a buyer who cancels gets 80 % back.
fn open_ledger() -> TestLedger {
    open_ledger_with_fees(Vec::new())
}

fn open_ledger_with_fees(fees: Vec<Fee>) -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.level = levels::ORDER_LINES;
    let layout = fixture::parse_layout("........");
    ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
    let mut terms = fixture::default_terms();
    terms.refund.share_basis_points = 8_000;
    terms.rules = Some(Arc::new(SalesRules {
        tax: Some(Tax { rate: Percent(190_000), is_included: true, rounding: TaxRounding::Line }),
        pay_later: Some(PayLater { days: 7, max_tickets: 8, instructions: "IBAN DE00".to_owned() }),
        fees,
        ..SalesRules::default()
    }));
    ledger.apply_command(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
    ledger
}

/// Orders the seat `first` and the next one.
fn place_order(ledger: &mut TestLedger, first: u32, payment: PaymentChoice) -> OrderId {
    let hold = fixture::hold_seats("ann", &[first, first + 1]);
    let buyer = fixture::guest_buyer("ann");
    let bought = ledger.apply_command(Command::Buy { hold, buyer, payment });
    let Ok(Outcome::Ordered { order, .. }) = bought else { panic!("{bought:?}") };
    order
}

fn buy(ledger: &mut TestLedger, first: u32) -> OrderId {
    let order = place_order(ledger, first, fixture::sandbox_payment());
    ledger.apply_command(fixture::capture_command(order, 2_000)).unwrap();
    order
}

fn issue(ledger: &mut TestLedger, seller: u128, order: OrderId, address: &str) -> Result<Outcome, Refusal> {
    ledger.apply_command(Command::Document(DocumentCommand::Issue(Box::new(document_request(
        seller, order, address,
    )))))
}

pub(crate) fn document_request(seller: u128, order: OrderId, address: &str) -> DocumentRequest {
    let heading = DocumentHeading {
        organization: OrganizationId(seller),
        seller: "Riverside Ltd".to_owned(),
        street_address: String::new(),
        tax_number: String::new(),
        event: "Hamlet".to_owned(),
        venue: "Riverside".to_owned(),
        language: "en".to_owned(),
        utc_offset_s: 0,
        supply_utc_offset_s: 0,
    };
    let tickets = vec![TicketLabel::default(); 2];
    DocumentRequest { order, billing_address: address.to_owned(), heading, tickets }
}

fn cancel(ledger: &mut TestLedger, order: OrderId, ticket: u8, ground: CancellingParty) {
    let tickets = vec![order.ticket(ticket)];
    let reason = String::new();
    ledger.apply_command(Command::CancelTickets { order, tickets, ground, reason, by: None }).unwrap();
}

fn documents(ledger: &TestLedger, order: OrderId) -> Vec<Document> {
    ledger.audit();
    ledger.read(|reader| reader.order_documents(order)).unwrap()
}

/// Returns the kind, total and tax of each document.
fn amounts(ledger: &TestLedger, order: OrderId) -> Vec<(DocumentKind, i64, i64)> {
    let tax = |document: &Document| -> i64 { document.lines.iter().map(|line| line.tax).sum() };
    documents(ledger, order).iter().map(|document| (document.kind, document.total(), tax(document))).collect()
}

#[test]
fn every_reversal_is_credited_with_its_tax() {
    let mut ledger = open_ledger();
    let order = buy(&mut ledger, 0);
    cancel(&mut ledger, order, 0, CancellingParty::Buyer);
    assert_eq!(amounts(&ledger, order), []);
    for _request in 0..2 {
        issue(&mut ledger, 1, order, "").unwrap();
    }
    let goodwill = Command::RefundOrder { order, amount: Some(300), reason: String::new(), by: None };
    ledger.apply_command(goodwill).unwrap();
    // Only 9.00 of the payment is left to refund.
    cancel(&mut ledger, order, 1, CancellingParty::Seller);
    assert_eq!(
        amounts(&ledger, order),
        [(Receipt, 2_000, 320), (CreditNote, -800, -128), (CreditNote, -300, -48), (CreditNote, -900, -144)]
    );
    assert!(documents(&ledger, order).iter().all(|document| document.recipient.is_empty()));
}

#[test]
fn documents_and_the_journal_agree_on_tax_with_two_rates() {
    let mut ledger = open_ledger_with_fees(vec![Fee {
        name: "Service".to_owned(),
        scope: FeeScope::Ticket,
        fixed: 300,
        percent: Percent(0),
        is_grossed_up: false,
        tax_rate: Some(Percent(70_000)),
        refund: LineRefund::Retained,
        is_online_only: false,
    }]);
    let order = place_order(&mut ledger, 0, fixture::sandbox_payment());
    ledger.apply_command(fixture::capture_command(order, 2_600)).unwrap();
    issue(&mut ledger, 1, order, "").unwrap();
    let agreed_tax = |ledger: &TestLedger| {
        let position = ledger.read(|reader| reader.order(order)).unwrap().unwrap().position();
        let taxes = position.iter().filter(|line| line.account == JournalAccount::Tax);
        let journaled: i64 = taxes.map(|line| -line.amount).sum();
        let billed: i64 = amounts(ledger, order).iter().map(|(_kind, _total, tax)| tax).sum();
        assert_eq!(billed, journaled);
        billed
    };
    cancel(&mut ledger, order, 0, CancellingParty::Buyer);
    agreed_tax(&ledger);
    cancel(&mut ledger, order, 1, CancellingParty::Seller);
    assert!(agreed_tax(&ledger) > 0);
    // The seller refunds the retained fee and share as well.
    let rest = Command::RefundOrder { order, amount: Some(500), reason: String::new(), by: None };
    ledger.apply_command(rest).unwrap();
    assert_eq!(agreed_tax(&ledger), 0);
}

#[test]
fn an_unpaid_transfer_is_invoiced_and_credited_when_it_expires() {
    let mut ledger = open_ledger();
    let by_card = place_order(&mut ledger, 0, fixture::sandbox_payment());
    assert_eq!(issue(&mut ledger, 1, by_card, ""), Err(Refusal::NotBooked));
    let payment = PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..fixture::sandbox_payment() };
    let order = place_order(&mut ledger, 2, payment);
    issue(&mut ledger, 1, order, "").unwrap();
    let payment = documents(&ledger, order).remove(0).payment;
    assert_eq!((payment.amount_due, payment.bank_details.as_str()), (2_000, "IBAN DE00"));
    ledger.now_ms = payment.due_at_ms.unwrap() + 1;
    ledger.apply_command(Command::ExpireHolds { limit: 10 }).unwrap();
    assert_eq!(amounts(&ledger, order), [(Invoice, 2_000, 320), (CreditNote, -2_000, -320)]);
}

#[test]
fn each_seller_year_and_rollback_has_its_own_series() {
    let mut ledger = open_ledger();
    let orders = [0, 2, 4].map(|first| buy(&mut ledger, first));
    for (seller, order) in [5, 6, 5].into_iter().zip(orders) {
        issue(&mut ledger, seller, order, "").unwrap();
    }
    let numbers = orders.map(|order| documents(&ledger, order)[0].number.to_string());
    assert_eq!(numbers, ["7-1-2027-00001", "7-2-2027-00001", "7-1-2027-00002"]);
    ledger.now_ms += 365 * 86_400_000;
    issue(&mut ledger, 5, orders[0], "Acme").unwrap();
    assert_eq!(documents(&ledger, orders[0])[2].number.to_string(), "7-1-2028-00002");
    let listed = ledger.read(|reader| reader.venue_documents(VENUE, OrganizationId(5), Some(2027), None, 9));
    assert_eq!(listed.unwrap().len(), 2);

    // Each ledger continues from the same state, like several restores of one backup.
    let rollback = |cause, clock_ms| Some(Command::RecordRollback { cause, clock_ms });
    let operations = [
        None,
        rollback(RollbackCause::Restore, START_MS + 1),
        rollback(RollbackCause::Restore, START_MS + 2),
        rollback(RollbackCause::Recovery, START_MS + 3),
        Some(Command::Document(DocumentCommand::RestartSequence { venue: VENUE, epoch: START_MS })),
    ];
    let numbers = operations.map(|operation| {
        let mut ledger = open_ledger();
        let order = buy(&mut ledger, 0);
        issue(&mut ledger, 1, order, "").unwrap();
        if let Some(operation) = operation {
            ledger.apply_command(operation).unwrap();
        }
        issue(&mut ledger, 1, order, "Acme").unwrap();
        documents(&ledger, order)[1].number
    });
    assert_eq!(numbers.map(|number| number.sequence), [2, 1, 1, 1, 1]);
    assert_eq!(BTreeSet::from(numbers).len(), 5);
}

#[test]
fn a_new_buyer_does_not_inherit_the_billing_address() {
    let mut ledger = open_ledger();
    let checkout = Checkout { billing_address: "Acme".to_owned(), ..Checkout::default() };
    let payment = PaymentChoice { checkout: Some(Box::new(checkout)), ..fixture::sandbox_payment() };
    let order = place_order(&mut ledger, 0, payment);
    ledger.apply_command(fixture::capture_command(order, 2_000)).unwrap();
    issue(&mut ledger, 1, order, "").unwrap();
    let staff = Some(AccountId(9));
    for (name, by, is_kept) in [("ann", staff, true), ("anne", None, true), ("eve", staff, false)] {
        let buyer = fixture::guest_buyer(name);
        let change = BuyerChange { order, buyer, secret: Secret(7), reason: String::new(), by, kind: None };
        ledger.apply_command(Command::ChangeBuyer(change)).unwrap();
        let stored = ledger.read(|reader| reader.order(order)).unwrap().unwrap();
        assert_eq!(stored.details.is_some(), is_kept, "{name}");
        assert_eq!(documents(&ledger, order)[0].names_former_buyer, !is_kept, "{name}");
    }
    issue(&mut ledger, 1, order, "Eve Ltd").unwrap();
    let marks: Vec<_> =
        documents(&ledger, order).iter().map(|known| (known.kind, known.names_former_buyer)).collect();
    assert_eq!(marks, [(Invoice, true), (CreditNote, true), (Invoice, false)]);
}

#[test]
fn corrections_are_limited_and_erasure_waits_for_the_legal_period() {
    let mut ledger = open_ledger();
    let order = buy(&mut ledger, 0);
    for nth in 0..=MAX_CORRECTIONS {
        for _request in 0..2 {
            issue(&mut ledger, 1, order, &format!("Acme {nth}")).unwrap();
        }
    }
    assert_eq!(issue(&mut ledger, 1, order, "Other"), Err(Refusal::HistoryFull));
    let issued = documents(&ledger, order);
    assert_eq!(issued.len(), 1 + 2 * usize::from(MAX_CORRECTIONS));
    let recipients: Vec<_> = issued[..3].iter().map(|known| (known.kind, known.recipient.as_str())).collect();
    assert_eq!(recipients, [(Invoice, "Acme 0"), (CreditNote, "Acme 0"), (Invoice, "Acme 1")]);

    let erase = |invoices_before_ms| {
        let erasure = Some(Erasure { scope: ErasureScope::Buyer { changes: 0 }, invoices_before_ms });
        Command::Anonymise { orders: vec![order], account: None, erasure }
    };
    assert_eq!(ledger.apply_command(erase(START_MS)), Ok(Outcome::Treated { count: 0 }));
    assert_eq!(documents(&ledger, order), issued);
    assert_eq!(ledger.apply_command(erase(START_MS + 1)), Ok(Outcome::Treated { count: 1 }));
    assert!(documents(&ledger, order).iter().all(|known| known.is_redacted && known.recipient.is_empty()));
}

#[test]
fn an_erasure_keeps_only_the_recipient_of_an_invoice() {
    let mut ledger = open_ledger();
    let order = buy(&mut ledger, 0);
    issue(&mut ledger, 1, order, "Example School").unwrap();
    let issued = documents(&ledger, order);
    let erase = |invoices_before_ms| {
        let erasure = Some(Erasure { scope: ErasureScope::Buyer { changes: 0 }, invoices_before_ms });
        Command::Anonymise { orders: vec![order], account: None, erasure }
    };
    let read = |ledger: &TestLedger| ledger.read(|reader| reader.order(order)).unwrap().unwrap();
    let is_due = |ledger: &TestLedger, before_ms| {
        ledger.read(|reader| reader.is_erasure_due(&read(ledger), before_ms, START_MS)).unwrap()
    };
    ledger.apply_command(erase(0)).unwrap();
    ledger.level = levels::PEOPLE;
    assert!(is_due(&ledger, 0), "the request from feature level 12 has left the buyer");
    ledger.apply_command(erase(0)).unwrap();
    assert_eq!((read(&ledger).buyer.email.as_str(), documents(&ledger, order)), ("", issued));
    assert_eq!((is_due(&ledger, START_MS), is_due(&ledger, START_MS + 1)), (false, true));
    ledger.apply_command(erase(START_MS + 1)).unwrap();
    assert!(documents(&ledger, order)[0].is_redacted);
    assert_eq!(ledger.read(|reader| reader.deferred_erasures(VENUE, None, 9)).unwrap(), []);
}

#[test]
fn the_receipt_of_an_even_exchange_names_the_credit() {
    let mut ledger = open_ledger();
    let order = buy(&mut ledger, 0);
    let hold = fixture::hold_seats("swap", &[2, 3]);
    let by = Some(AccountId(5));
    let request =
        ExchangeRequest { order, tickets: Vec::new(), hold, pass: None, by, waives_difference: false };
    let held = ledger.apply_command(Command::Exchange(Box::new(request)));
    let Ok(Outcome::Held(held)) = held else { panic!("{held:?}") };
    let secret = fixture::secret_for("swap");
    let buyer = fixture::guest_buyer("ann");
    let request = OrderRequest { hold: held.hold, secret, buyer, payment: fixture::sandbox_payment() };
    let ordered = ledger.apply_command(Command::PlaceOrder(request));
    let Ok(Outcome::Ordered { order, .. }) = ordered else { panic!("{ordered:?}") };
    issue(&mut ledger, 1, order, "").unwrap();
    assert_eq!(documents(&ledger, order)[0].payment.method.as_str(), "exchange_credit");
}

#[test]
fn the_invoice_of_an_unpaid_transfer_is_credited_once_when_the_order_ends() {
    let mut ledger = open_ledger();
    let payment = PaymentChoice { gateway: BANK_TRANSFER_GATEWAY.to_owned(), ..fixture::sandbox_payment() };
    let orders = [0, 2].map(|first| place_order(&mut ledger, first, payment.clone()));
    for order in orders {
        issue(&mut ledger, 1, order, "").unwrap();
    }
    let tickets = Vec::new();
    let reason = String::new();
    let ground = CancellingParty::Buyer;
    ledger
        .apply_command(Command::CancelTickets { order: orders[0], tickets, ground, reason, by: None })
        .unwrap();
    ledger
        .apply_command(Command::CancelPerformance { performance: PERFORMANCE, reason: "Ill".to_owned() })
        .unwrap();
    for order in orders {
        let totals: Vec<i64> = documents(&ledger, order).iter().map(Document::total).collect();
        assert_eq!(totals, [2_000, -2_000]);
    }
}

#[test]
fn an_erased_buyers_invoice_is_redacted_even_if_the_order_has_a_new_buyer() {
    let mut ledger = open_ledger();
    ledger.level = levels::PEOPLE;
    let order = buy(&mut ledger, 0);
    issue(&mut ledger, 1, order, "Example School").unwrap();
    let erase = |scope, invoices_before_ms| Command::Anonymise {
        orders: vec![order],
        account: None,
        erasure: Some(Erasure { scope, invoices_before_ms }),
    };
    ledger.apply_command(erase(ErasureScope::Buyer { changes: 0 }, 0)).unwrap();
    let buyer = fixture::guest_buyer("bob");
    let secret = fixture::secret_for("bob");
    let change = BuyerChange { order, buyer, secret, reason: String::new(), by: None, kind: None };
    ledger.apply_command(Command::ChangeBuyer(change)).unwrap();
    issue(&mut ledger, 2, order, "Bob's Bakery").unwrap();
    let deferred =
        |ledger: &TestLedger| ledger.read(|reader| reader.deferred_erasures(VENUE, None, 9)).unwrap();
    for (before_ms, is_due, recipient) in
        [(0, true, "Example School"), (START_MS, false, "Example School"), (START_MS + 1, true, "")]
    {
        let stored = ledger.read(|reader| reader.order(order)).unwrap().unwrap();
        assert_eq!(
            ledger.read(|reader| reader.is_erasure_due(&stored, before_ms, START_MS)).unwrap(),
            is_due
        );
        for request in deferred(&ledger).remove(0).1 {
            ledger.apply_command(erase(request.scope, before_ms)).unwrap();
        }
        let recipients =
            Vec::from_iter(documents(&ledger, order).into_iter().map(|document| document.recipient));
        assert_eq!(recipients, [recipient, recipient, "Bob's Bakery"]);
    }
    assert_eq!(deferred(&ledger), []);
}
