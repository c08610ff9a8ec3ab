//! Reservations with a payment link. They are for two standing tickets, so a second sale would find free places.

use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::phone_orders::PaymentLinkRequest;
use marquee_ledger::box_office::till::{
    DeskCommand, DeviceJob, Operation, RequestedSeats, Reservation, Sale, Tender, TillCommand,
    TillTransaction,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::input::{HoldOptions, Repricing};
use marquee_ledger::command::{AreaRequest, OrderRequest, PaymentResult, Selection};
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, HoldId, Order, OrderId, Outcome, Refusal, levels};

use crate::exchanges::exchange_as_support;
use crate::fixture::{self, HALL, PERFORMANCE, TestLedger, guest_buyer, secret_for};

const TOTAL: i64 = 2_000;

struct Call {
    ledger: TestLedger,
    hold: HoldId,
}

pub(crate) fn reserve_command(selection: Selection) -> OfficeCommand {
    let reservation = Reservation { name: "Ann".to_owned(), phone: "555".to_owned(), until_ms_before: 0 };
    OfficeCommand::Desk(DeskCommand::Reserve {
        performance: PERFORMANCE,
        selection,
        reservation,
        secret: secret_for("desk"),
    })
}

/// The hold's secret becomes that of `who`.
pub(crate) fn link_command(hold: HoldId, who: &str, minutes: u32) -> Command {
    let request =
        PaymentLinkRequest::new(hold, guest_buyer(who).email, "Kim".to_owned(), minutes, secret_for(who));
    Command::IssuePaymentLink(Box::new(request))
}

impl Call {
    /// Reserves more tickets than the online limit allows, and gives Ann an hour to pay.
    fn new() -> Self {
        let mut call = Self { ledger: TestLedger::new(), hold: HoldId(0) };
        call.ledger.level = levels::ORDER_SUPPLEMENTS;
        let layout = fixture::parse_layout(".... area:9");
        call.apply(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        let terms = Terms { ticket_limit: 1, ..fixture::default_terms() };
        call.ring(Operation::Open(terms.currency, 0)).unwrap();
        call.apply(Command::OpenPerformance { performance: PERFORMANCE, terms }).unwrap();
        call.apply(Command::CountTurnover {
            performance: PERFORMANCE,
            clock: UtcOffsets::default(),
            limit: 9,
        })
        .unwrap();
        let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 2 }]);
        let Ok(Outcome::Office(outcome)) = call.at_office(reserve_command(selection)) else {
            panic!("not reserved")
        };
        let OfficeOutcome::Reserved(hold) = *outcome else { panic!("{outcome:?}") };
        call.hold = hold;
        call.ledger.submit(None, &link_command(hold, "ann", 60)).unwrap();
        call
    }

    fn apply(&mut self, command: Command) -> Result<Outcome, Refusal> {
        let result = self.ledger.apply_command(command);
        self.ledger.audit();
        result
    }

    fn at_office(&mut self, command: OfficeCommand) -> Result<Outcome, Refusal> {
        self.apply(Command::Office(PERFORMANCE.office(), Box::new(command)))
    }

    fn ring(&mut self, operation: Operation) -> Result<Outcome, Refusal> {
        let permissions = ClerkPermissions::default();
        let ring =
            TillCommand::Ring { clerk: "Kim".to_owned(), operation, job: DeviceJob::default(), permissions };
        self.at_office(OfficeCommand::Till(1, ring))
    }

    fn pay_at_till(&mut self) -> Result<Outcome, Refusal> {
        let sale = Sale {
            performance: PERFORMANCE,
            places: RequestedSeats::Reserved(self.hold),
            buyer: guest_buyer("ann"),
            secret: secret_for("till"),
            seller: String::new(),
            options: None,
            has_marketing_consent: false,
        };
        let till_transaction = TillTransaction {
            sale: Some(sale),
            back: None,
            tender: Tender::Cash { given: None },
            expected: None,
        };
        self.ring(Operation::Transact(Box::new(till_transaction)))
    }

    fn check_out(&mut self, who: &str) -> Result<OrderId, Refusal> {
        let request = OrderRequest {
            hold: self.hold,
            secret: secret_for(who),
            buyer: guest_buyer(who),
            payment: fixture::sandbox_payment(),
        };
        let Outcome::Ordered { order, .. } = self.apply(Command::PlaceOrder(request))? else {
            panic!("no order")
        };
        Ok(order)
    }

    fn capture(&mut self, id: OrderId) -> Order {
        self.apply(fixture::capture_command(id, TOTAL)).unwrap();
        self.ledger.read(|reader| reader.order(id)).unwrap().unwrap()
    }

    fn amend(&mut self, terms: Terms) {
        self.apply(Command::AmendPerformance { performance: PERFORMANCE, terms, keeps_kinds: true }).unwrap();
    }

    fn is_held_after(&mut self, minutes: u64) -> bool {
        self.ledger.now_ms += minutes * 60_000;
        self.apply(Command::ExpireHolds { limit: 9 }).unwrap();
        self.ledger.read(|reader| reader.hold(self.hold)).unwrap().is_some()
    }
}

#[test]
fn a_payment_by_link_excludes_the_till() {
    let mut call = Call::new();
    let order = call.check_out("ann").unwrap();
    assert_eq!(call.pay_at_till(), Err(Refusal::HoldOrdered { order }));
    assert_eq!(call.capture(order).status, OrderStatus::Booked);
    assert_eq!(call.pay_at_till(), Err(Refusal::UnknownHold));
}

#[test]
fn a_till_sells_after_an_abandoned_payment_whose_late_capture_is_refunded() {
    let mut call = Call::new();
    let order = call.check_out("ann").unwrap();
    assert!(call.is_held_after(6));
    call.pay_at_till().unwrap();
    assert_eq!(call.check_out("ann"), Err(Refusal::UnknownHold));
    let late = call.capture(order);
    assert_eq!(late.status, OrderStatus::Unfulfilled);
    assert_eq!(late.refunds[0].amount, TOTAL);
}

#[test]
fn seats_stay_until_the_deadline_despite_a_decline_and_a_postponement() {
    let mut call = Call::new();
    let order = call.check_out("ann").unwrap();
    let result = PaymentResult::Declined { code: "card_declined".to_owned(), message: String::new() };
    call.apply(Command::SettlePayment { order, result }).unwrap();
    assert!(call.is_held_after(59));
    call.amend(Terms { starts_at_ms: fixture::SHOW_START_MS + 3_600_000, ..fixture::default_terms() });
    assert!(!call.is_held_after(2));
    assert_eq!(call.ledger.read(|reader| reader.payment_link(PERFORMANCE, call.hold)).unwrap(), None);
}

#[test]
fn correcting_the_email_address_revokes_the_first_link() {
    let mut call = Call::new();
    call.ledger.submit(None, &link_command(call.hold, "bob", 60)).unwrap();
    assert_eq!(call.check_out("ann"), Err(Refusal::UnknownHold));
    call.check_out("bob").unwrap();
}

#[test]
fn the_customer_changes_neither_the_deadline_nor_the_ticket_types() {
    let mut call = Call::new();
    let hold = call.hold;
    let secret = secret_for("ann");
    assert_eq!(call.apply(Command::ExtendHold { hold, secret }), Err(Refusal::NotExtendable));
    for (concession, is_allowed) in [(1, false), (0, true)] {
        let repricing = Repricing {
            hold,
            secret,
            concessions: Some(vec![concession; 2]),
            options: HoldOptions::default(),
        };
        assert_eq!(call.apply(Command::Reprice(Box::new(repricing))).is_ok(), is_allowed);
    }
}

#[test]
fn canceling_the_performance_ends_a_payment_in_progress() {
    let mut call = Call::new();
    let order = call.check_out("ann").unwrap();
    call.apply(Command::CancelPerformance { performance: PERFORMANCE, reason: "Illness".to_owned() })
        .unwrap();
    assert_eq!(call.capture(order).status, OrderStatus::Unfulfilled);
    assert!(!call.is_held_after(0));
}

#[test]
fn a_paid_link_keeps_the_phone_number_from_feature_level_21_on() {
    for (level, phone) in [(levels::ORDER_SUPPLEMENTS, ""), (levels::CONTACT_DETAILS, "555")] {
        let mut call = Call::new();
        call.ledger.level = level;
        let order = call.check_out("ann").unwrap();
        call.capture(order);
        assert_eq!(
            call.ledger.read(|reader| reader.order_supplement(order)).unwrap().contact.phone.text,
            phone
        );
    }
}

#[test]
fn another_payer_of_a_link_gets_only_the_phone_number() {
    for (payer, note) in [("ann", "Aisle"), ("bob", "")] {
        let mut call = Call::new();
        call.ledger.level = levels::CONTACT_DETAILS;
        let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 2 }]);
        let command = Box::new(Command::Office(PERFORMANCE.office(), Box::new(reserve_command(selection))));
        let contact = ContactInput::filled("", "", "Aisle");
        call.ledger.submit(None, &Command::WithContact { command, contact }).unwrap();
        let open = call.ledger.read(|reader| reader.reservations(PERFORMANCE)).unwrap();
        let hold = open.iter().map(|(id, ..)| *id).find(|id| *id != call.hold).unwrap();
        call.ledger.submit(None, &link_command(hold, "ann", 60)).unwrap();
        let payment = fixture::sandbox_payment();
        let request = OrderRequest { hold, secret: secret_for("ann"), buyer: guest_buyer(payer), payment };
        let Ok(Outcome::Ordered { order, .. }) = call.apply(Command::PlaceOrder(request)) else {
            panic!("no order")
        };
        let stored = call.ledger.read(|reader| reader.order_supplement(order)).unwrap().contact;
        assert_eq!(stored.texts(), ["555", "", note]);
    }
}

#[test]
fn an_exchange_inherits_the_order_extension() {
    let mut call = Call::new();
    let order = call.check_out("ann").unwrap();
    call.capture(order);
    call.amend(fixture::default_terms());
    let new = exchange_as_support(&mut call.ledger, order, &[0, 1]);
    let supplement = call.ledger.read(|reader| reader.order_supplement(new)).unwrap();
    assert_eq!(supplement.taken_by.as_deref(), Some("Kim"));
}
