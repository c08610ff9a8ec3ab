//! Sequences in which payment links for several performances or a series are paid, declined, resent, sold at a till,
//! released and outwaited. The model predicts every seat and refund.

use std::collections::BTreeSet;

use marquee_ledger::box_office::till::{DeskCommand, RequestedSeats};
use marquee_ledger::box_office::till_basket::{BasketItem, BasketSale, BasketTransaction, TillBasket};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::checkout::basket::{BasketHold, BasketOrder, PlacedBasket};
use marquee_ledger::command::Secret;
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::{Command, HoldId, Outcome, Refusal};

use crate::box_office::basket_till::{BasketTill, CASH, GIFT_CARD, SERIES, seat, tickets, till_id};
use crate::checkout::baskets::{MINUTE_MS, Shop, performance, terms};
use crate::checkout::phone_orders::link_command;
use crate::fixture::{self, guest_buyer, secret_for};
use crate::mixed_features::coverage::Seeds;
use crate::mixed_features::{SEARCH_SEQUENCES_MAX, selected_seeds};

const STEPS: usize = 24;
const PHONE: &str = "312 555 0188";

type Action = fn(&mut Model) -> Option<()>;

const ACTIONS: &[(usize, Action)] = &[
    (6, Model::call),
    (8, Model::check_out),
    (3, Model::pay),
    (3, Model::decline),
    (2, Model::resend),
    (2, Model::collect),
    (1, Model::release),
    (3, Model::outwait),
];

struct Model {
    shop: Shop,
    rng: fastrand::Rng,
    links: Vec<Link>,
    reached: BTreeSet<&'static str>,
}

#[derive(Debug)]
struct Link {
    dates: Vec<usize>,
    seat: u32,
    is_fixed: bool,
    holds: Vec<HoldId>,
    /// The till's quote.
    total: i64,
    recipient: &'static str,
    deadline_ms: u64,
    state: State,
    /// Attempts that timed out, and whose payment can still arrive.
    abandoned: Vec<PlacedBasket>,
}

#[derive(Debug, Clone, PartialEq)]
enum State {
    Open,
    /// With the time at which the attempt ends.
    Paying(PlacedBasket, u64),
    Sold,
    Ended,
}

#[test]
fn random_sequences_sell_a_link_whole_and_at_most_once() {
    let goals = [
        "SeriesPaid",
        "TicketsPaid",
        "SeriesCollected",
        "PaidLate",
        "Refunded",
        "Expired",
        "Released",
        "Revoked",
    ];
    let actions: Vec<Action> =
        ACTIONS.iter().flat_map(|(weight, action)| std::iter::repeat_n(*action, *weight)).collect();
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let rng = fastrand::Rng::with_seed(seed);
        let mut model = Model { shop: open_shop(), rng, links: Vec::new(), reached: BTreeSet::new() };
        for _step in 0..STEPS {
            let action = actions[model.rng.usize(..actions.len())];
            _ = action(&mut model);
            model.wait(0);
            model.check();
        }
        model.reached
    });
}

#[test]
fn a_link_excludes_cards_and_a_series_among_other_tickets() {
    let mut shop = open_shop();
    for item in [BasketItem::Card(GIFT_CARD, Some(2_500), None), series(0)] {
        let items = [tickets(&[1], 0), vec![item]].concat();
        assert!(shop.submit(&at_till(link_transaction(items, 60), None)).is_err());
        assert_eq!(shop.seat_letters(1), ".....");
    }
}

#[test]
fn the_rest_of_a_series_can_be_paid_after_a_cancellation() {
    let mut shop = open_shop();
    let holds = reserved_holds(&mut shop, vec![series(0)], 60, None).unwrap();
    shop.cancel_performance(0);
    let placed = shop.place(checkout(&holds[1..], "ann")).unwrap();
    shop.capture(&placed);
    assert_eq!(shop.seat_letters(2), "b....");
    assert!(shop.0.read(|reader| reader.reservations(performance(0))).unwrap().is_empty());
}

#[test]
fn an_earlier_start_ends_the_whole_link() {
    let mut shop = open_shop();
    reserved_holds(&mut shop, tickets(&[0, 1], 0), 60, None).unwrap();
    let starts_at_ms = shop.0.now_ms + 10 * MINUTE_MS;
    let terms = Terms { starts_at_ms, on_sale_until_ms: starts_at_ms, ..terms(1) };
    shop.apply(Command::AmendPerformance { performance: performance(1), terms, keeps_kinds: true }).unwrap();
    shop.wait(10 * MINUTE_MS);
    assert_eq!(shop.seat_letters(0), ".....");
}

#[test]
fn a_declined_attempt_does_not_learn_the_secret_of_the_booking() {
    let mut shop = open_shop();
    let holds = reserved_holds(&mut shop, tickets(&[0, 1], 0), 60, None).unwrap();
    let declined = shop.place(checkout(&holds, "ann")).unwrap().first_order;
    shop.decline(declined);
    let paid = shop.place(checkout(&holds, "ann")).unwrap();
    let secrets: Vec<Secret> = paid.orders.iter().map(|order| shop.order(*order).secret).collect();
    assert_eq!(secrets[0], secrets[1]);
    assert!(![secrets[0], secret_for("ann")].contains(&shop.order(declined).secret));
}

fn open_shop() -> Shop {
    BasketTill::open_at_newest_level().0
}

fn series(number: u32) -> BasketItem {
    BasketItem::Package(SERIES, None, vec![(performance(0), seat(number))])
}

fn sale(items: Vec<BasketItem>) -> BasketSale {
    BasketSale { items, ..BasketSale::default() }
}

fn link_transaction(items: Vec<BasketItem>, minutes: u32) -> BasketTransaction {
    let mut sale = sale(items);
    sale.buyer = guest_buyer("ann");
    sale.buyer.name = "Ann".to_owned();
    sale.contact = ContactInput::filled(PHONE, "", "");
    BasketTransaction::PaymentLink { sale, minutes, until_ms_before: 0 }
}

fn till_request(till_transaction: BasketTransaction, expected: Option<i64>) -> TillBasket {
    let mut request = TillBasket::new(till_id(), till_transaction, CASH, secret_for("ann"), "Kim".to_owned());
    request.expected = expected;
    request
}

fn at_till(till_transaction: BasketTransaction, expected: Option<i64>) -> Command {
    Command::TransactAtTill(Box::new(till_request(till_transaction, expected)))
}

/// Sends Ann a link, and returns its holds.
fn reserved_holds(
    shop: &mut Shop,
    items: Vec<BasketItem>,
    minutes: u32,
    total: Option<i64>,
) -> Option<Vec<HoldId>> {
    let outcome = shop.submit(&at_till(link_transaction(items, minutes), total)).ok()?;
    let Outcome::Office(outcome) = outcome else { panic!("{outcome:?}") };
    let OfficeOutcome::Reserved(first) = *outcome else { panic!("{outcome:?}") };
    Some(shop.0.read(|reader| reader.phone_order(first)).unwrap().unwrap().link.holds)
}

fn checkout(holds: &[HoldId], who: &str) -> BasketOrder {
    let holds = holds.iter().map(|hold| BasketHold::new(*hold, secret_for(who))).collect();
    BasketOrder::new(holds, guest_buyer(who), fixture::sandbox_payment())
}

impl Model {
    fn call(&mut self) -> Option<()> {
        let seat = self.rng.u32(..5);
        let is_fixed = self.rng.bool();
        let dates = if is_fixed { vec![0, 2] } else { (self.rng.usize(..2)..3).collect() };
        let items = if is_fixed { vec![series(seat)] } else { tickets(&dates, seat) };
        let mut quote = till_request(BasketTransaction::Sale(sale(items.clone())), None);
        quote.is_quote = true;
        let quoted = self.shop.submit(&Command::TransactAtTill(Box::new(quote)));
        let total = if let Ok(Outcome::TillQuote(quote)) = quoted { Some(quote.amount) } else { None };
        let minutes = self.rng.u32(1..40);
        let holds = reserved_holds(&mut self.shop, items, minutes, total);
        assert_eq!(holds.is_some(), dates.iter().all(|date| self.letter(*date, seat) == '.'));
        self.links.push(Link {
            dates,
            seat,
            is_fixed,
            holds: holds?,
            total: total?,
            recipient: "ann",
            deadline_ms: self.shop.0.now_ms + u64::from(minutes) * MINUTE_MS,
            state: State::Open,
            abandoned: Vec::new(),
        });
        Some(())
    }

    fn check_out(&mut self) -> Option<()> {
        let link = self.rng.choice(self.links.iter_mut())?;
        assert!(self.shop.place(checkout(&link.holds[1..], link.recipient)).is_err());
        assert!(self.shop.join(&link.holds, true).is_err());
        if link.recipient != "ann" && link.state == State::Open {
            assert!(self.shop.place(checkout(&link.holds, "ann")).is_err());
            self.reached.insert("Revoked");
        }
        let placed = self.shop.place(checkout(&link.holds, link.recipient));
        assert_eq!(placed.is_ok(), link.state == State::Open, "{placed:?} {link:?}");
        let placed = placed.ok()?;
        assert_eq!(placed.total.amount, link.total);
        link.state = State::Paying(placed, self.shop.0.now_ms + terms(0).payment_ms);
        Some(())
    }

    fn pay(&mut self) -> Option<()> {
        let is_awaited =
            |link: &&mut Link| matches!(link.state, State::Paying(..)) || !link.abandoned.is_empty();
        let link = self.links.iter_mut().find(is_awaited)?;
        let (placed, is_booked) = match (link.abandoned.pop(), &link.state) {
            (Some(late), state) => (late, *state == State::Open),
            (None, State::Paying(placed, _until_ms)) => (placed.clone(), true),
            (None, State::Open | State::Sold | State::Ended) => return None,
        };
        self.shop.capture(&placed);
        assert_eq!(
            self.shop.returned(placed.first_order),
            if is_booked { 0 } else { link.total },
            "{link:?}"
        );
        if !is_booked {
            self.reached.insert("Refunded");
            return None;
        }
        self.reached.extend((link.state == State::Open).then_some("PaidLate"));
        self.reached.insert(if link.is_fixed { "SeriesPaid" } else { "TicketsPaid" });
        link.state = State::Sold;
        for order in placed.orders {
            let supplement = self.shop.0.read(|reader| reader.order_supplement(order)).unwrap();
            assert_eq!(supplement.taken_by.as_deref(), Some("Kim"));
            assert_eq!(supplement.contact.phone.text, PHONE);
            assert_eq!(supplement.package.is_some(), link.is_fixed);
        }
        Some(())
    }

    fn decline(&mut self) -> Option<()> {
        let link = self.rng.choice(self.links.iter_mut())?;
        let State::Paying(placed, _until_ms) = &link.state else { return None };
        self.shop.decline(placed.first_order);
        link.state = State::Open;
        Some(())
    }

    fn resend(&mut self) -> Option<()> {
        let link = self.rng.choice(self.links.iter_mut())?;
        let minutes = self.rng.u32(1..40);
        let sent = self.shop.submit(&link_command(*self.rng.choice(&link.holds)?, "bob", minutes));
        assert_eq!(sent.is_ok(), link.state == State::Open, "{sent:?} {link:?}");
        sent.ok()?;
        link.recipient = "bob";
        link.deadline_ms = self.shop.0.now_ms + u64::from(minutes) * MINUTE_MS;
        Some(())
    }

    fn collect(&mut self) -> Option<()> {
        let link = self.rng.choice(self.links.iter_mut())?;
        let reserved = |(date, hold): (&usize, &HoldId)| {
            BasketItem::Tickets(performance(*date), RequestedSeats::Reserved(*hold), None)
        };
        let items: Vec<BasketItem> = link.dates.iter().zip(&link.holds).map(reserved).collect();
        let mut sell = |items: &[BasketItem], total| -> Result<Outcome, Refusal> {
            self.shop.submit(&at_till(BasketTransaction::Sale(sale(items.to_vec())), total))
        };
        assert!(sell(&items[1..], None).is_err());
        let sold = sell(&items, Some(link.total));
        assert_eq!(sold.is_ok(), link.state == State::Open, "{sold:?} {link:?}");
        sold.ok()?;
        link.state = State::Sold;
        self.reached.extend(link.is_fixed.then_some("SeriesCollected"));
        Some(())
    }

    fn release(&mut self) -> Option<()> {
        let link = self.rng.choice(self.links.iter_mut())?;
        let release = OfficeCommand::Desk(DeskCommand::Release(*self.rng.choice(&link.holds)?));
        let released = self.shop.apply(Command::Office(till_id().office(), Box::new(release)));
        assert_eq!(released.is_ok(), link.state == State::Open, "{released:?} {link:?}");
        released.ok()?;
        link.state = State::Ended;
        self.reached.insert("Released");
        Some(())
    }

    #[allow(clippy::unnecessary_wraps, reason = "all actions have one signature")]
    fn outwait(&mut self) -> Option<()> {
        self.wait(terms(0).payment_ms);
        Some(())
    }

    fn wait(&mut self, duration_ms: u64) {
        self.shop.wait(duration_ms);
        let now_ms = self.shop.0.now_ms;
        for link in &mut self.links {
            if let State::Paying(placed, until_ms) = &link.state
                && *until_ms <= now_ms
            {
                link.abandoned.push(placed.clone());
                link.state = State::Open;
            }
            if link.state == State::Open && link.deadline_ms <= now_ms {
                link.state = State::Ended;
                self.reached.insert("Expired");
            }
        }
    }

    fn check(&self) {
        for date in 0..3 {
            let expected: String = (0..5).map(|seat| self.letter(date, seat)).collect();
            assert_eq!(self.shop.seat_letters(date), expected, "performance {date}: {:#?}", self.links);
            // The caller's name and phone number are deleted with the last hold.
            let reservations = self.shop.0.read(|reader| reader.reservations(performance(date))).unwrap();
            assert_eq!(reservations.len(), expected.matches('h').count());
        }
        let subscribers = self.links.iter().filter(|link| link.is_fixed && link.state == State::Sold).count();
        let package = self.shop.0.read(|reader| reader.package(SERIES)).unwrap().unwrap();
        assert_eq!(package.subscriptions as usize, subscribers);
    }

    /// Predicts a letter of `Shop::seat_letters`.
    fn letter(&self, date: usize, seat: u32) -> char {
        let has_seat =
            |link: &&Link| link.seat == seat && link.dates.contains(&date) && link.state != State::Ended;
        self.links.iter().find(has_seat).map_or('.', |link| if link.state == State::Sold { 'b' } else { 'h' })
    }
}
