//! The model's baskets and cards, and the amounts that follow from them. Cards and baskets refer to each other by index.

use std::collections::BTreeSet;

use marquee_ledger::gift_cards::CardState;
use marquee_ledger::gift_cards::products::{CardProduct, CardProductKind};
use marquee_ledger::ids::CardId;
use marquee_ledger::orders::order::GatewayRefundState;
use marquee_ledger::{Command, EventId, HoldId, OrderId};
use marquee_schema::Level;

use crate::box_office::basket_till::BasketTill;
use crate::checkout::baskets::{Shop, performance, terms};
use crate::fixture::{TestLedger, VENUE};
use crate::gift_cards::SELLER;
use crate::mixed_features::transactions::final_level;

pub(super) const SEATS: u32 = 7;
/// The indices of the card products' performances.
pub(super) const GIFT_CARD: usize = 10;
pub(super) const PASS: usize = 11;
/// The price of both products. A pass has three visits, and pays for one ticket per performance.
pub(super) const CARD_PRICE: i64 = 3_600;
pub(super) const VISIT_VALUE: i64 = 1_200;
pub(super) const COVERED_PRICE: i64 = 1_500;

pub(super) struct Model {
    pub(super) till: BasketTill,
    pub(super) rng: fastrand::Rng,
    pub(super) baskets: Vec<Basket>,
    pub(super) cards: Vec<Card>,
    pub(super) canceled: BTreeSet<usize>,
    pub(super) epoch: u64,
    pub(super) reached: BTreeSet<&'static str>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Basket {
    pub(super) lines: Vec<Line>,
    /// The first order, once the basket is ordered.
    pub(super) payer: Option<OrderId>,
    pub(super) channel: Channel,
    pub(super) is_paid: bool,
    /// The order fee that the lines share.
    pub(super) fee: i64,
    /// Each gift card with the part that has not returned to it.
    pub(super) parts: Vec<(usize, i64)>,
    /// The amount that cards and passes leave to pay, and how much of it went back as money.
    pub(super) rest: i64,
    pub(super) refunded: i64,
    pub(super) retained: i64,
    pub(super) dispute: Option<GatewayRefundState>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Channel {
    #[default]
    Gateway,
    Transfer,
    Till,
}

/// One ticket or card.
#[derive(Debug, Clone, Copy)]
pub(super) struct Line {
    pub(super) performance: usize,
    pub(super) seat: u32,
    pub(super) price: i64,
    /// The percentage fee, at the levels at which it stays with its performance.
    pub(super) fee: i64,
    pub(super) is_in_series: bool,
    pub(super) pass: Option<usize>,
    pub(super) hold: HoldId,
    pub(super) order: OrderId,
    /// Whether the line is held, or booked once the basket is paid.
    pub(super) is_live: bool,
}

pub(super) struct Card {
    pub(super) id: CardId,
    /// The value that the card got, with its corrections, and without its payouts and the reversal of its sale.
    pub(super) value: i64,
    /// The sum of the corrections.
    pub(super) corrections: i64,
    pub(super) is_adjusted: bool,
    pub(super) is_canceled: bool,
    pub(super) is_pass: bool,
    pub(super) is_blocked: bool,
    pub(super) funded_by: Option<usize>,
}

impl Line {
    pub(super) fn new(performance: usize, seat: u32, price: i64) -> Self {
        Self {
            performance,
            seat,
            price,
            fee: 0,
            is_in_series: false,
            pass: None,
            hold: HoldId(0),
            order: OrderId(0),
            is_live: true,
        }
    }

    pub(super) fn is_card(&self) -> bool {
        self.performance >= GIFT_CARD
    }

    /// Returns the price, or the surcharge if a pass pays, with the line's own fee.
    pub(super) fn money(&self) -> i64 {
        self.fee + if self.pass.is_some() { (self.price - COVERED_PRICE).max(0) } else { self.price }
    }
}

impl Basket {
    pub(super) fn awaits_payment(&self) -> bool {
        self.payer.is_some() && !self.is_paid
    }

    pub(super) fn has_tickets(&self) -> bool {
        self.lines.iter().any(|line| line.is_live && !line.is_card())
    }

    pub(super) fn uses_cards(&self) -> bool {
        !self.parts.is_empty() || self.lines.iter().any(|line| line.pass.is_some())
    }

    pub(super) fn is_disputed(&self) -> bool {
        self.dispute.is_some_and(|state| state != GatewayRefundState::DisputeWon)
    }

    pub(super) fn set_live(&mut self, is_live: bool) {
        self.lines.iter_mut().for_each(|line| line.is_live = is_live);
    }

    /// Returns the price of the remaining lines. The shared fee stays while there is a ticket.
    pub(super) fn worth(&self) -> i64 {
        let live = self.lines.iter().filter(|line| line.is_live);
        let prices: i64 = live.map(|line| line.money() + line.pass.map_or(0, |_pass| VISIT_VALUE)).sum();
        prices + if self.has_tickets() { self.fee } else { 0 }
    }

    /// Returns whether the cards' parts are spent, or reserved because the first order still has its hold.
    pub(super) fn claims_cards(&self) -> bool {
        self.is_paid || self.lines.iter().any(|line| line.is_live && Some(line.order) == self.payer)
    }

    /// Returns the performances that a pass pays for.
    pub(super) fn visits(&self, pass: usize) -> Vec<usize> {
        let lines =
            self.lines.iter().filter(|line| line.pass == Some(pass) && (line.is_live || !self.is_paid));
        lines.map(|line| line.performance).collect()
    }

    pub(super) fn taken_from(&self, card: usize) -> i64 {
        let parts: i64 = self.parts.iter().filter(|part| part.0 == card).map(|part| part.1).sum();
        parts + self.visits(card).len() as i64 * VISIT_VALUE
    }
}

impl Model {
    pub(super) fn new(seed: u64) -> Self {
        let mut till = BasketTill::open();
        till.0.0.level = final_level(seed);
        let gift_card = CardProductKind::GiftCard { suggested: vec![CARD_PRICE], min: 100, max: 10_000 };
        let pass = CardProductKind::Pass {
            visits: 3,
            visit_value: VISIT_VALUE,
            per_performance: 1,
            covers_up_to: Some(COVERED_PRICE),
        };
        for (performance, kind) in [(performance(GIFT_CARD), gift_card), (performance(PASS), pass)] {
            let product = Box::new(CardProduct::new("Card".to_owned(), terms(0).currency, kind));
            till.0.submit(&Command::OfferCards { performance, product }).unwrap();
            let events = vec![(EventId::for_card_product(performance), SELLER)];
            till.0.submit(&Command::RecordSellers { venue: VENUE, venue_owner: SELLER, events }).unwrap();
        }
        let rng = fastrand::Rng::with_seed(seed);
        Self {
            till,
            rng,
            baskets: Vec::new(),
            cards: Vec::new(),
            canceled: BTreeSet::new(),
            epoch: 0,
            reached: BTreeSet::new(),
        }
    }

    pub(super) fn shop(&mut self) -> &mut Shop {
        &mut self.till.0
    }

    pub(super) fn require_level(&self, level: Level) -> Option<()> {
        (self.ledger().level >= level).then_some(())
    }

    pub(super) fn ledger(&self) -> &TestLedger {
        &self.till.0.0
    }

    pub(super) fn state(&self, card: usize) -> CardState {
        self.ledger().read(|reader| reader.card(self.cards[card].id, self.ledger().now_ms)).unwrap().unwrap()
    }

    pub(super) fn add_card(&mut self, id: CardId, value: i64, is_pass: bool, funded_by: Option<usize>) {
        self.cards.push(Card {
            id,
            value,
            corrections: 0,
            is_adjusted: false,
            is_canceled: false,
            is_pass,
            is_blocked: false,
            funded_by,
        });
    }

    /// A bank transfer debits the cards at checkout. The result is negative if a spent card was charged back.
    pub(super) fn balance(&self, card: usize) -> i64 {
        let debited = self.claims().filter(|known| known.is_paid || known.channel == Channel::Transfer);
        self.cards[card].value - debited.map(|known| known.taken_from(card)).sum::<i64>()
    }

    pub(super) fn available(&self, card: usize) -> i64 {
        (self.cards[card].value - self.claims().map(|known| known.taken_from(card)).sum::<i64>()).max(0)
    }

    pub(super) fn has_visited(&self, pass: usize, performance: usize) -> bool {
        self.claims().any(|known| known.visits(pass).contains(&performance))
    }

    pub(super) fn is_valid(&self, card: usize) -> bool {
        let card = &self.cards[card];
        !card.is_blocked && card.funded_by.is_none_or(|index| !self.baskets[index].is_disputed())
    }

    pub(super) fn is_active(&self, card: usize) -> bool {
        self.is_valid(card) && self.available(card) > 0
    }

    pub(super) fn is_free(&self, wanted: &Line) -> bool {
        let mut lines = self.baskets.iter().flat_map(|known| &known.lines);
        let is_taken = lines
            .any(|line| line.is_live && (line.performance, line.seat) == (wanted.performance, wanted.seat));
        wanted.is_card() || !(is_taken || self.canceled.contains(&wanted.performance))
    }

    pub(super) fn pick(&mut self, fits: impl Fn(&Basket) -> bool) -> Option<usize> {
        let indices: Vec<usize> =
            (0..self.baskets.len()).filter(|index| fits(&self.baskets[*index])).collect();
        self.rng.choice(indices)
    }

    pub(super) fn reach(&mut self, state: &'static str, is_reached: bool) -> Option<()> {
        self.reached.extend(is_reached.then_some(state));
        Some(())
    }

    fn claims(&self) -> impl Iterator<Item = &Basket> {
        self.baskets.iter().filter(|known| known.claims_cards())
    }
}
