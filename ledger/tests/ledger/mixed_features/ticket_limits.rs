//! A few people use aliases, accounts, passes and every command of a buyer to get more tickets than the limit.
//!
//! The model knows who is behind each order, and counts valid tickets. It never reads the ledger's keys or counts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::catalog::terms::{HallOccupancy, Terms};
use marquee_ledger::change::SeatStatus;
use marquee_ledger::command::{
    BuyerChange, CancellingParty, HoldRequest, Holder, OrderRequest, PaymentResult, Secret,
};
use marquee_ledger::exchanges::ExchangeRequest;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::pricing::SalesRules;
use marquee_ledger::privacy::erasure::Erasure;
use marquee_ledger::waiting_room::RoomPass;
use marquee_ledger::waitlist::{Party, WaitlistCommand};
use marquee_ledger::{AccountId, Command, HoldId, Order, OrderId, Outcome, PerformanceId, levels};
use marquee_schema::Level;

use super::coverage::Seeds;
use super::{SEARCH_SEQUENCES_MAX, selected_seeds};
use crate::fixture::{self, HALL, PERFORMANCE, SHOW_START_MS, TestLedger, VENUE};

const LIMIT: usize = 3;
const STEPS: usize = 60;
const PERFORMANCES: [PerformanceId; 2] = [PERFORMANCE, PerformanceId::from_parts(3, VENUE, 3)];
/// The e-mail addresses of each person. Each of them has an account.
const ALIASES: [[&str; 3]; 3] = [
    ["ann@example.org", "Ann+1@example.org", "ann+2+3@EXAMPLE.org"],
    ["bobbaker@gmail.com", "bob.baker+x@gmail.com", "b.o.b.baker@googlemail.com"],
    ["a.nn@example.org", "a.nn+1@example.org", "a.nn+@example.org"],
];
const SECRET: Secret = Secret(7);

type Action = fn(&mut Market) -> Option<()>;

const ACTIONS: [(&str, usize, Action); 11] = [
    ("buy", 6, Market::buy),
    ("pay", 3, Market::pay),
    ("abandon", 2, Market::abandon),
    ("cancel", 2, Market::cancel),
    ("erase", 2, Market::erase),
    ("correct", 2, Market::correct_email),
    ("transfer", 1, Market::transfer),
    ("exchange", 3, Market::exchange),
    ("link", 1, Market::link_account),
    ("join", 2, Market::join_waitlist),
    ("accept", 2, Market::accept_offer),
];

struct Market {
    rng: fastrand::Rng,
    ledger: TestLedger,
    /// The people who took part in the purchase of each order.
    buyers: BTreeMap<OrderId, BTreeSet<usize>>,
    log: Vec<String>,
}

#[test]
fn no_command_of_a_buyer_takes_a_person_above_the_limit() {
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&ACTIONS.map(|action| action.0), |seed| {
        let mut market = Market::new(seed, if seed % 2 == 0 { levels::PEOPLE } else { levels::ORDER_LINES });
        // Odd seeds start with orders from before an upgrade.
        for _order in 0..4 {
            market.buy();
        }
        while market.pay().is_some() {}
        market.ledger.level = levels::PEOPLE;
        let mut succeeded = Vec::new();
        for _step in 0..STEPS {
            let Some((action, is_exceeded)) = market.step() else { continue };
            assert!(
                !is_exceeded,
                "{}\n`{action}` exceeded the limit with seed {seed}",
                market.log.join("\n")
            );
            succeeded.push(action);
        }
        market.ledger.audit();
        succeeded
    });
}

#[test]
fn the_model_finds_the_ways_around_the_limit_of_feature_level_12() {
    let goals = ["buy", "pay", "correct", "exchange", "accept"];
    let seeds = Seeds { selected: 0..0, known: &[58], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let mut exceeding = Vec::new();
        let mut market = Market::new(seed, levels::ORDER_LINES);
        for _step in 0..STEPS {
            if let Some((action, true)) = market.step() {
                exceeding.push(action);
            }
        }
        exceeding
    });
}

impl Market {
    fn new(seed: u64, level: Level) -> Self {
        let mut ledger = TestLedger::new();
        ledger.level = level;
        ledger.durability = redb::Durability::None;
        let layout = fixture::parse_layout("... ... ..");
        ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        let terms = Terms {
            ticket_limit: LIMIT as u16,
            occupancy: Some(HallOccupancy {
                until_ms: SHOW_START_MS + 1,
                is_shared: true,
                ends_sale: true,
                moved: None,
            }),
            rules: Some(Arc::new(SalesRules { allows_exchange: true, ..SalesRules::default() })),
            ..fixture::default_terms()
        };
        for performance in PERFORMANCES {
            ledger.apply_command(Command::OpenPerformance { performance, terms: terms.clone() }).unwrap();
        }
        Self { rng: fastrand::Rng::with_seed(seed), ledger, buyers: BTreeMap::new(), log: Vec::new() }
    }

    /// Runs an action. Returns its name and whether it took a person above the limit, or `None` if it was rejected.
    fn step(&mut self) -> Option<(&'static str, bool)> {
        let weighted = ACTIONS.iter().flat_map(|action| std::iter::repeat_n(action, action.1));
        let (name, _weight, action) = *self.rng.choice(Vec::from_iter(weighted))?;
        let before = self.ticket_counts();
        self.ledger.now_ms += 1_000;
        let is_done = action(self).is_some();
        let has_grown = |key, count: &usize| before.get(key).is_none_or(|before| before < count);
        let after = self.ticket_counts();
        let is_exceeded = after.iter().any(|(key, count)| *count > LIMIT && has_grown(key, count));
        (is_done || is_exceeded).then_some((name, is_exceeded))
    }

    fn ticket_counts(&self) -> BTreeMap<(PerformanceId, usize), usize> {
        let mut counts = BTreeMap::new();
        for order in self.orders() {
            for person in &self.buyers[&order.id] {
                *counts.entry((order.performance, *person)).or_default() += order.valid_tickets().count();
            }
        }
        counts
    }

    /// Buys under an alias, or with the person's pass under an unrelated e-mail address.
    fn buy(&mut self) -> Option<()> {
        let (person, mut buyer) = self.pick_person();
        let quantity = self.rng.usize(1..=2);
        let mut hold = self.pick_seats(quantity)?;
        let has_pass = self.rng.u8(..4) == 0;
        let pass =
            has_pass.then(|| RoomPass { room: 1, owner: CustomerKey::from_mailbox(&buyer.email), place: 0 });
        if has_pass {
            buyer = self.stranger();
        }
        hold.holder = buyer.account.map_or(hold.holder, Holder::Account);
        self.order(
            Command::Buy { hold, buyer, payment: fixture::sandbox_payment() }.with_pass(pass),
            [person].into(),
        )
    }

    /// Pays an order, even if it has expired or was declined.
    fn pay(&mut self) -> Option<()> {
        let order = self.pick_order(|order| order.capture_posting().is_none())?;
        self.apply(fixture::capture_command(order.id, order.amount_due())).map(drop)
    }

    fn abandon(&mut self) -> Option<()> {
        let order = self.pick_order(|order| order.charge_task.is_some())?.id;
        if self.rng.bool() {
            let result = PaymentResult::Declined { code: "declined".to_owned(), message: String::new() };
            return self.apply(Command::SettlePayment { order, result }).map(drop);
        }
        self.ledger.now_ms += fixture::default_terms().hold_ms;
        self.apply(Command::ExpireHolds { limit: 99 }).map(drop)
    }

    fn cancel(&mut self) -> Option<()> {
        let order = self.pick_booking()?.id;
        let ground = CancellingParty::Buyer;
        self.apply(Command::CancelTickets {
            order,
            tickets: Vec::new(),
            ground,
            reason: String::new(),
            by: None,
        })
        .map(drop)
    }

    fn erase(&mut self) -> Option<()> {
        let order = self.pick_order(|_order| true)?;
        let account = order.buyer.account;
        let erasure =
            account.is_none().then(|| Erasure { scope: order.buyer_erasure_scope(), invoices_before_ms: 0 });
        self.apply(Command::Anonymise { orders: vec![order.id], account, erasure }).map(drop)
    }

    fn correct_email(&mut self) -> Option<()> {
        let order = self.pick_booking()?.id;
        let (person, alias) = self.pick_person();
        let is_known = self.rng.bool();
        let buyer = if is_known { alias } else { self.stranger() };
        let change =
            BuyerChange { order, buyer, secret: SECRET, reason: String::new(), by: None, kind: None };
        self.apply(Command::CorrectBuyer(change))?;
        self.buyers.get_mut(&order)?.extend(is_known.then_some(person));
        Some(())
    }

    /// A transferred ticket keeps counting for its buyer.
    fn transfer(&mut self) -> Option<()> {
        let ticket = self.pick_booking()?.id.ticket(0);
        let holder = self.stranger();
        let offered = self.apply(Command::TransferTicket { ticket, to: holder.clone() })?;
        let Outcome::Transferred { serial } = offered else { panic!("{offered:?}") };
        self.apply(Command::AcceptTicket { ticket, serial, holder, secret: SECRET }).map(drop)
    }

    fn exchange(&mut self) -> Option<()> {
        let old = self.pick_booking()?;
        let hold = self.pick_seats(old.valid_tickets().count())?;
        let request = ExchangeRequest {
            order: old.id,
            tickets: Vec::new(),
            hold,
            pass: None,
            by: None,
            waives_difference: false,
        };
        let Outcome::Held(held) = self.apply(Command::Exchange(Box::new(request)))? else {
            panic!("no hold")
        };
        self.order_hold(held.hold, SECRET, self.buyers[&old.id].clone())
    }

    fn link_account(&mut self) -> Option<()> {
        let order =
            self.pick_order(|order| order.buyer.account.is_none() && owner_of(&order.buyer).is_some())?;
        let account = account_of(&order.buyer.email);
        let email = order.buyer.email;
        self.apply(Command::JoinAccount { orders: vec![order.id], email, account }).map(drop)
    }

    fn join_waitlist(&mut self) -> Option<()> {
        let party = Party { size: self.rng.u8(1..=3), category: None, may_sit_apart: false };
        let join = WaitlistCommand::Join { party, contact: self.pick_person().1, secret: SECRET };
        let performance = self.rng.choice(PERFORMANCES)?;
        self.apply(Command::Waitlist(performance, Box::new(join))).map(drop)
    }

    fn accept_offer(&mut self) -> Option<()> {
        let (id, secret, person) = self.ledger.read(|reader| {
            let mut entries = PERFORMANCES.into_iter().flat_map(|id| reader.party_entries(id).unwrap());
            entries.find_map(|entry| {
                Some((entry.offer?, reader.hold(entry.offer?).unwrap()?.secret, owner_of(&entry.contact)?))
            })
        })?;
        self.order_hold(id, secret, [person].into())
    }

    fn order_hold(&mut self, hold: HoldId, secret: Secret, people: BTreeSet<usize>) -> Option<()> {
        let request =
            OrderRequest { hold, secret, buyer: self.stranger(), payment: fixture::sandbox_payment() };
        self.order(Command::PlaceOrder(request), people)
    }

    /// Places an order, and usually pays it at once.
    fn order(&mut self, command: Command, people: BTreeSet<usize>) -> Option<()> {
        let Outcome::Ordered { order, .. } = self.apply(command)? else { panic!("no order") };
        self.buyers.insert(order, people);
        let due = self.ledger.read(|reader| reader.order(order)).unwrap()?.amount_due();
        if due > 0 && self.rng.u8(..3) > 0 {
            self.apply(fixture::capture_command(order, due));
        }
        Some(())
    }

    fn apply(&mut self, command: Command) -> Option<Outcome> {
        let text = format!("{command:?}");
        let result = self.ledger.apply_command(command);
        self.log.push(format!("{text} -> {result:?}"));
        result.ok()
    }

    fn pick_person(&mut self) -> (usize, Buyer) {
        let person = self.rng.usize(..ALIASES.len());
        let email = ALIASES[person][self.rng.usize(..3)];
        let account = self.rng.bool().then(|| account_of(email));
        (person, Buyer { account, email: email.to_owned(), ..Buyer::default() })
    }

    fn stranger(&self) -> Buyer {
        fixture::guest_buyer(&format!("s{}", self.ledger.index))
    }

    /// Requests free seats of either performance in a new guest session.
    fn pick_seats(&mut self, quantity: usize) -> Option<HoldRequest> {
        let performance = self.rng.choice(PERFORMANCES)?;
        let statuses = self.ledger.read(|reader| reader.availability(performance)).unwrap()?.statuses;
        let mut seats: Vec<u32> =
            (0..statuses.len() as u32).filter(|seat| statuses[*seat as usize] == SeatStatus::Free).collect();
        self.rng.shuffle(&mut seats);
        let request = fixture::hold_seats(&format!("h{}", self.ledger.index), seats.get(..quantity)?);
        Some(HoldRequest { performance, secret: SECRET, ..request })
    }

    fn pick_booking(&mut self) -> Option<Order> {
        self.pick_order(|order| order.valid_tickets().count() > 0)
    }

    fn pick_order(&mut self, fits: impl Fn(&Order) -> bool) -> Option<Order> {
        let orders = Vec::from_iter(self.orders().into_iter().filter(fits));
        self.rng.choice(orders)
    }

    fn orders(&self) -> Vec<Order> {
        self.ledger.read(|reader| self.buyers.keys().map(|id| reader.order(*id).unwrap().unwrap()).collect())
    }
}

fn owner_of(buyer: &Buyer) -> Option<usize> {
    ALIASES.iter().position(|aliases| aliases.contains(&buyer.email.as_str()))
}

fn account_of(email: &str) -> AccountId {
    let number = ALIASES.as_flattened().iter().position(|alias| *alias == email).unwrap();
    AccountId::from_parts(1, 0, number as u64 + 1)
}
