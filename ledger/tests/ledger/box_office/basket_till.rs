//! An open till for the [basket shop](crate::checkout::baskets), which rounds cash to 0.35.
//!
//! Every trade is quoted first. Afterward, the till's totals must equal the journal and its receipts' tax.

use std::ops::ControlFlow;

use marquee_ledger::accounting::{Account, JournalSelection};
use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{
    DeviceJob, Operation, RequestedSeats, Return, Sale, Session, Tender, Till, TillCommand, TillTransaction,
};
use marquee_ledger::box_office::till_basket::{BasketItem, BasketSale, BasketTransaction, TillBasket};
use marquee_ledger::command::{Secret, Selection};
use marquee_ledger::gift_cards::products::{CardProduct, CardProductKind};
use marquee_ledger::gift_cards::{CardCode, CardCredential, CardState};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{PackageAction, PackageCommand, PackageDefinition, PackageKind, PackagePrice};
use marquee_ledger::{Command, EventId, OrderId, Outcome, PackageId, PerformanceId, Refusal, TillId, levels};

use crate::checkout::baskets::{Shop, performance, terms};
use crate::fixture::VENUE;
use crate::gift_cards::SELLER;

pub(crate) const CASH: Tender = Tender::Cash { given: None };
pub(crate) const GIFT_CARD: PerformanceId = PerformanceId::from_parts(2, VENUE, 30);
/// Ten visits for 8.00 each, and at most five per performance.
pub(crate) const PASS: PerformanceId = PerformanceId::from_parts(2, VENUE, 31);
/// The first and the third performance for 32.00.
pub(crate) const SERIES: PackageId = PackageId::from_parts(2, VENUE, 32);
const CASH_INCREMENT: i64 = 35;

pub(crate) struct BasketTill(pub(crate) Shop);

/// The result of a trade.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Slip {
    pub(crate) receipt: u64,
    pub(crate) orders: Vec<OrderId>,
    pub(crate) amount: i64,
    pub(crate) by_cards: i64,
}

pub(crate) fn till_id() -> TillId {
    performance(0).office().till(1)
}

pub(crate) fn code(text: &str) -> CardCredential {
    CardCode::parse(text).unwrap().credential("")
}

pub(crate) fn seat(number: u32) -> Selection {
    Selection::Seats(vec![(number, 0)])
}

pub(crate) fn tickets(performances: &[usize], number: u32) -> Vec<BasketItem> {
    let item =
        |index: &usize| BasketItem::Tickets(performance(*index), RequestedSeats::Free(seat(number)), None);
    performances.iter().map(item).collect()
}

pub(crate) fn series_definition() -> PackageDefinition {
    let prices = vec![PackagePrice::new("A".to_owned(), "type-0".to_owned(), 3_200)];
    PackageDefinition::new(
        "Series".to_owned(),
        PackageKind::Fixed,
        vec![performance(0), performance(2)],
        prices,
    )
}

pub(crate) fn whole(order: OrderId) -> Return {
    Return { order, tickets: None, reason: "Ill".to_owned(), frees_used_seats: false }
}

impl BasketTill {
    pub(crate) fn open() -> Self {
        let mut till = Self(Shop::new());
        let currency = terms(0).currency;
        let mut events: Vec<_> = (0..4).map(|index| (terms(index).event, SELLER)).collect();
        for (performance, kind) in [
            (GIFT_CARD, CardProductKind::GiftCard { suggested: Vec::new(), min: 500, max: 10_000 }),
            (
                PASS,
                CardProductKind::Pass {
                    visits: 10,
                    visit_value: 800,
                    per_performance: 5,
                    covers_up_to: None,
                },
            ),
        ] {
            let product = Box::new(CardProduct::new("Card".to_owned(), currency, kind));
            till.0.submit(&Command::OfferCards { performance, product }).unwrap();
            events.push((EventId::for_card_product(performance), SELLER));
        }
        till.0.submit(&Command::RecordSellers { venue: VENUE, venue_owner: SELLER, events }).unwrap();
        till.change_package(PackageAction::Save { seller: SELLER, definition: series_definition() });
        till.ring(Operation::OpenWithRounding(currency, 1_000, CASH_INCREMENT)).unwrap();
        till
    }

    pub(crate) fn open_at_newest_level() -> Self {
        let mut till = Self::open();
        till.0.0.level = levels::WHOLE_PURCHASES;
        till
    }

    pub(crate) fn change_package(&mut self, action: PackageAction) {
        self.0.submit(&Command::Package(Box::new(PackageCommand::new(SERIES, action)))).unwrap();
    }

    pub(crate) fn sell(
        &mut self,
        items: Vec<BasketItem>,
        cards: &[&str],
        tender: Tender,
    ) -> Result<Slip, Refusal> {
        let sale =
            BasketSale { items, cards: cards.iter().copied().map(code).collect(), ..BasketSale::default() };
        self.till_transaction(BasketTransaction::Sale(sale), tender)
    }

    /// Activates the preprinted cards `GIFT`, with 25.00, and `PASS`.
    pub(crate) fn sell_cards(&mut self, tender: Tender) -> Result<Slip, Refusal> {
        let transferred = BasketItem::Card(GIFT_CARD, Some(2_500), Some(code("GIFT")));
        self.sell(vec![transferred, BasketItem::Card(PASS, None, Some(code("PASS")))], &[], tender)
    }

    /// Exchanges an order for a seat of the performance at `index`.
    pub(crate) fn exchange(
        &mut self,
        order: OrderId,
        index: usize,
        number: u32,
        cards: &[&str],
        tender: Tender,
    ) -> Result<Slip, Refusal> {
        let sale = Sale {
            performance: performance(index),
            places: RequestedSeats::Free(seat(number)),
            buyer: Buyer::default(),
            secret: Secret(8),
            seller: String::new(),
            options: None,
            has_marketing_consent: false,
        };
        if !cards.is_empty() {
            let cards = cards.iter().copied().map(code).collect();
            return self
                .till_transaction(BasketTransaction::Exchange(Box::new(sale), whole(order), cards), tender);
        }
        let till_transaction =
            TillTransaction { sale: Some(sale), back: Some(whole(order)), tender, expected: None };
        self.ring(Operation::Exchange(Box::new(till_transaction)))?;
        Ok(self.check_slip(self.state().receipts))
    }

    pub(crate) fn void(&mut self, sale: &Slip) -> Result<Slip, Refusal> {
        let void = BasketTransaction::Void {
            receipt: sale.receipt,
            reason: "Mistake".to_owned(),
            frees_used_seats: false,
        };
        self.till_transaction(void, CASH)
    }

    pub(crate) fn till_transaction(
        &mut self,
        till_transaction: BasketTransaction,
        tender: Tender,
    ) -> Result<Slip, Refusal> {
        let before = self.state();
        let mut request = TillBasket::new(till_id(), till_transaction, tender, Secret(7), "Kim".to_owned());
        request.is_quote = true;
        let quote = self.0.0.submit(None, &Command::TransactAtTill(Box::new(request.clone())));
        assert_eq!(self.state(), before);
        request.is_quote = false;
        self.0.submit(&Command::TransactAtTill(Box::new(request)))?;
        let Ok(Outcome::TillQuote(quote)) = quote else { panic!("{quote:?}") };
        let slip = self.check_slip(before.receipts + 1);
        assert_eq!((quote.amount, quote.cards), (slip.amount, slip.by_cards));
        Ok(slip)
    }

    /// Returns one order, with the tender that its quote names.
    pub(crate) fn take_back(&mut self, id: OrderId) -> Result<Slip, Refusal> {
        let order = self.0.order(id);
        let tickets = order.valid_ticket_indices();
        let quote = self.0.0.read(|reader| {
            reader.quote_till_return_at_level(
                self.0.0.level,
                till_id().office(),
                &order,
                &tickets,
                CASH_INCREMENT,
            )
        });
        let method = quote.unwrap()?.method;
        let others =
            [Tender::Card, Tender::Split { card: 0, given: None }, Tender::Invoice { to: String::new() }];
        let tender =
            others.into_iter().find(|tender| Some(tender.method()) == method.as_deref()).unwrap_or(CASH);
        self.return_by(id, tender)
    }

    pub(crate) fn return_by(&mut self, id: OrderId, tender: Tender) -> Result<Slip, Refusal> {
        let till_transaction = TillTransaction { sale: None, back: Some(whole(id)), tender, expected: None };
        self.ring(Operation::Transact(Box::new(till_transaction)))?;
        Ok(self.check_slip(self.state().receipts))
    }

    pub(crate) fn ring(&mut self, operation: Operation) -> Result<(), Refusal> {
        let permissions = ClerkPermissions::default();
        self.submit(TillCommand::Ring {
            clerk: "Kim".to_owned(),
            operation,
            job: DeviceJob::default(),
            permissions,
        })
    }

    pub(crate) fn approve(&mut self, receipt: u64, amount: i64) {
        self.submit(TillCommand::Paid(receipt, amount, "OK".to_owned())).unwrap();
    }

    /// Approves the terminal's open amounts, and returns them.
    pub(crate) fn approve_all(&mut self) -> Vec<i64> {
        let unpaid = self.state().unpaid;
        unpaid.iter().for_each(|due| self.approve(due.receipt, due.amount));
        unpaid.iter().map(|due| due.amount).collect()
    }

    pub(crate) fn card(&self, text: &str) -> CardState {
        self.0.0.read(|reader| reader.find_card(VENUE, &code(text), false, self.0.0.now_ms)).unwrap().unwrap()
    }

    pub(crate) fn session(&self) -> Session {
        self.state().session.unwrap()
    }

    fn state(&self) -> Till {
        self.0.0.read(|reader| reader.till(till_id())).unwrap()
    }

    fn submit(&mut self, command: TillCommand) -> Result<(), Refusal> {
        self.0.apply(Command::Office(till_id().office(), Box::new(OfficeCommand::Till(1, command)))).map(drop)
    }

    fn check_slip(&self, first: u64) -> Slip {
        let session = self.session();
        let last = self.state().receipts;
        self.0.0.read(|reader| {
            let mut lines = Vec::new();
            let rest =
                reader.scan_journal_rows(VENUE, &JournalSelection::Numbers(1..=9_999), 0, |_number, row| {
                    lines.extend(row.lines());
                    ControlFlow::Continue(())
                });
            assert_eq!(rest.unwrap(), None);
            let balances = [Account::Cash, Account::Terminal].map(|account| {
                lines.iter().filter(|line| line.account == account).map(|line| line.amount).sum::<i64>()
            });
            // The journal gets an exchange only when its terminal payment is confirmed.
            let mut expected = [session.drawer_balance(), session.card];
            for due in reader.till(till_id()).unwrap().unpaid {
                if reader.quote_exchange_void(till_id().office(), due.order).unwrap().is_some() {
                    let totals =
                        reader.till_receipt(till_id(), due.receipt).unwrap().unwrap().0.payment_totals();
                    expected[0] -= totals.cash + totals.rounding;
                    expected[1] -= totals.card;
                }
            }
            assert_eq!(balances, expected);
            let by_cards = |from| reader.receipts_paid_by_cards(till_id(), from, last).unwrap();
            let (by_rate, cards_sold) = reader.receipts_takings(till_id(), 1, last).unwrap();
            let takings = session.cash + session.card + session.invoice + by_cards(1) - cards_sold;
            assert_eq!(by_rate.iter().map(|total| total.net + total.tax).sum::<i64>(), takings);

            let mut slip = Slip { receipt: last, orders: Vec::new(), amount: 0, by_cards: by_cards(first) };
            for number in first..=last {
                let (receipt, _annotations) = reader.till_receipt(till_id(), number).unwrap().unwrap();
                slip.amount += receipt.amount;
                slip.orders.extend(receipt.ticket_order_id());
            }
            slip
        })
    }
}
