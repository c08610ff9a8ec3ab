//! Customer records, in the shop with [two seasons](crate::packages). The ledger is audited after every command.

mod changes;
mod consent;
mod corrections;
mod identity;
mod markers;
mod merges;
mod payers;
mod recovery;
mod sharing;

use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    DeskCommand, DeviceJob, Operation, RequestedSeats, Reservation, Sale, TillCommand, TillTransaction,
};
use marquee_ledger::box_office::till_basket::{BasketItem, BasketSale, BasketTransaction, TillBasket};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::command::Secret;
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{Customer, CustomerAction, CustomerCommand, CustomerOutcome, CustomerRef};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{
    Command, CustomerId, EventId, HoldId, OrderId, OrganizationId, Outcome, Refusal, TableVisitor, levels,
};
use redb::{Key, ReadTransaction, ReadableTable, TableDefinition, Value};

use crate::box_office::basket_till::{CASH, seat, till_id};
use crate::checkout::baskets::{Shop, basket, performance, seat_request};
use crate::fixture::{self, VENUE};
use crate::gift_cards::SELLER;
use crate::packages::SERIES;

/// Sells the event of [`GUEST_SHOW`].
const GUEST_SELLER: OrganizationId = OrganizationId(2);
const GUEST_SHOW: usize = 7;

fn new_shop() -> Shop {
    let mut shop = Shop::with_seasons();
    shop.0.level = levels::CUSTOMERS;
    let mut terms = fixture::default_terms();
    terms.event = EventId::from_parts(3, VENUE, 9);
    let open = Operation::Open(terms.currency, 0);
    let mut events: Vec<_> = (3..9).map(|event| (EventId::from_parts(3, VENUE, event), SELLER)).collect();
    events.push((terms.event, GUEST_SELLER));
    shop.apply(Command::OpenPerformance { performance: performance(GUEST_SHOW), terms }).unwrap();
    shop.submit(&Command::RecordSellers { venue: VENUE, venue_owner: SELLER, events }).unwrap();
    shop.apply(ring(open)).unwrap();
    shop
}

fn buyer(name: &str, email: &str) -> Buyer {
    Buyer { name: name.to_owned(), email: email.to_owned(), ..Buyer::default() }
}

fn ann() -> Buyer {
    fixture::guest_buyer("ann")
}

fn note(text: &str) -> ContactInput {
    ContactInput::filled("", "", text)
}

fn ring(operation: Operation) -> Command {
    let permissions = ClerkPermissions::default();
    let ring =
        TillCommand::Ring { clerk: "Kim".to_owned(), operation, job: DeviceJob::default(), permissions };
    Command::Office(till_id().office(), Box::new(OfficeCommand::Till(till_id().number(), ring)))
}

fn sale(date: usize, places: RequestedSeats, buyer: Buyer) -> Command {
    let performance = performance(date);
    let sale = Sale {
        performance,
        places,
        buyer,
        secret: Secret(8),
        seller: String::new(),
        options: None,
        has_marketing_consent: false,
    };
    let till_transaction = TillTransaction { sale: Some(sale), back: None, tender: CASH, expected: None };
    ring(Operation::Transact(Box::new(till_transaction)))
}

fn reservation(number: u32, name: &str, phone: &str) -> Command {
    let reservation = Reservation { name: name.to_owned(), phone: phone.to_owned(), until_ms_before: 0 };
    let reserve = DeskCommand::Reserve {
        performance: performance(0),
        selection: seat(number),
        reservation,
        secret: Secret(9),
    };
    Command::Office(till_id().office(), Box::new(OfficeCommand::Desk(reserve)))
}

fn with_contact(command: Command, contact: ContactInput) -> Command {
    Command::WithContact { command: Box::new(command), contact }
}

fn with_pick(command: Command, customer: CustomerId) -> Command {
    Command::WithCustomer { command: Box::new(command), customer, contact: ContactInput::default() }
}

impl Shop {
    fn newest_order(&self, date: usize) -> OrderId {
        let orders = self.0.read(|reader| reader.performance_orders(performance(date), None, usize::MAX));
        orders.unwrap().iter().map(|order| order.id).max().unwrap()
    }

    fn sell_to(&mut self, date: usize, number: u32, buyer: Buyer, contact: ContactInput) -> OrderId {
        self.submit(&with_contact(sale(date, RequestedSeats::Free(seat(number)), buyer), contact)).unwrap();
        self.newest_order(date)
    }

    /// The items must include the first performance, whose order is returned.
    fn sell_items_to(&mut self, items: Vec<BasketItem>, buyer: Buyer, contact: ContactInput) -> OrderId {
        let sale = BasketSale { items, buyer, contact, ..BasketSale::default() };
        let request =
            TillBasket::new(till_id(), BasketTransaction::Sale(sale), CASH, Secret(7), "Kim".to_owned());
        self.submit(&Command::TransactAtTill(Box::new(request))).unwrap();
        self.newest_order(0)
    }

    fn sell_series_to(&mut self, number: u32, buyer: Buyer, contact: ContactInput) -> OrderId {
        let series = BasketItem::Package(SERIES, None, vec![(performance(0), seat(number))]);
        self.sell_items_to(vec![series], buyer, contact)
    }

    fn reserve_by(&mut self, command: &Command) -> HoldId {
        let outcome = self.submit(command).unwrap();
        let Outcome::Office(made) = &outcome else { panic!("{outcome:?}") };
        let OfficeOutcome::Reserved(hold) = **made else { panic!("{outcome:?}") };
        hold
    }

    fn pay_online(&mut self, holds: &[HoldId], buyer: Buyer) -> OrderId {
        let mut request = basket(holds);
        request.buyer = buyer;
        let placed = self.place(request).unwrap();
        self.capture(&placed);
        placed.first_order
    }

    fn buy_online_as(&mut self, number: u32, buyer: Buyer) -> OrderId {
        let hold = self.hold(seat_request(0, number)).unwrap();
        self.pay_online(&[hold], buyer)
    }

    fn customer_in(&self, record: CustomerRecord) -> Option<Customer> {
        self.0.read(|reader| reader.customer_of(&reader.record_person(record).unwrap()?).unwrap())
    }

    fn customer_of(&self, order: OrderId) -> Customer {
        self.customer_in(CustomerRecord::Order(order)).unwrap()
    }

    fn all_customers(&self) -> Vec<Customer> {
        self.0.read(|reader| reader.customers(VENUE, None, usize::MAX)).unwrap()
    }

    fn submit_customer(&mut self, command: CustomerCommand) -> Result<CustomerOutcome, Refusal> {
        let outcome = self.submit(&Command::Customer(Box::new(command)))?;
        let Outcome::Customer(outcome) = outcome else { panic!("{outcome:?}") };
        Ok(outcome)
    }

    fn change_customer(
        &mut self,
        id: CustomerId,
        action: CustomerAction,
    ) -> Result<CustomerOutcome, Refusal> {
        self.submit_customer(CustomerCommand::new(SELLER, CustomerRef::Id(id), action))
    }

    fn erase_customer(&mut self, customer: &Customer) {
        assert_eq!(self.submit_customer(CustomerCommand::erasure(customer, 0)), Ok(CustomerOutcome::Erased));
    }

    /// Counts the rows of all tables that contain each text.
    fn rows_with<const N: usize>(&self, texts: [&str; N]) -> [usize; N] {
        let mut rows = AllRows { state: self.0.snapshot(), values: Vec::new() };
        self.0.ledger.visit_tables(&mut rows).unwrap();
        texts.map(|text| rows.values.iter().filter(|value| value.contains(text)).count())
    }
}

struct AllRows {
    state: ReadTransaction,
    values: Vec<String>,
}

impl TableVisitor for AllRows {
    type Error = redb::Error;

    fn table<K: Key + 'static, V: Value + 'static>(
        &mut self,
        definition: TableDefinition<'_, K, V>,
    ) -> Result<(), Self::Error> {
        let table = match self.state.open_table(definition) {
            Err(redb::TableError::TableDoesNotExist(_)) => return Ok(()),
            table => table?,
        };
        for row in table.iter()? {
            self.values.push(String::from_utf8_lossy(V::as_bytes(&row?.1.value()).as_ref()).into_owned());
        }
        Ok(())
    }
}
