//! Sequences in which baskets compete for a few cards and passes while payments fail, come late or are disputed.
//!
//! The model predicts every balance, charge and refund, and reads only ids and codes from the ledger. The audit after
//! each command compares the balances with the liability account.

use std::collections::BTreeSet;

use marquee_ledger::card_products::{CardHoldRequest, CardProduct, CardProductKind};
use marquee_ledger::cards::{CardAction, CardCommand, CardState, CardStatus, CardTerms, CreditSource};
use marquee_ledger::command::{CancellingParty, Holder, Secret};
use marquee_ledger::ids::CardId;
use marquee_ledger::order::{GatewayRefundState, OrderStatus};
use marquee_ledger::sandbox::SandboxSales;
use marquee_ledger::{
    AccountId, Command, EventId, ExtendedCommand, ExtendedOutcome, ExtendedRefusal, OrderId, Outcome,
};

use super::coverage::Seeds;
use super::{SEARCH_SEQUENCES_MAX, selected_seeds};
use crate::baskets::{MINUTE_MS, PRICES, Shop, basket, by_transfer, performance, seat_request, terms};
use crate::cards::{SELLER, cancellation};
use crate::fixture::{TestLedger, VENUE, capture_command, guest_buyer, secret_for};
use crate::migration_coordinator::TestCoordinator;

const STEPS: usize = 45;
/// The price of both products. A pass has three visits.
const CARD_PRICE: i64 = 3_600;
const VISIT_VALUE: i64 = 1_200;
const COVERED_PRICE: i64 = 1_500;
/// The index of the gift card's performance. That of the pass follows.
const FIRST_PRODUCT: usize = 10;

type Action = fn(&mut Model) -> Option<()>;

const ACTIONS: &[(usize, Action)] = &[
    (3, Model::issue),
    (4, Model::sell_card),
    (14, Model::order),
    (8, Model::pay),
    (3, Model::abandon_payment),
    (1, Model::expire),
    (8, Model::cancel_ticket),
    (1, Model::toggle_block),
    (3, Model::dispute),
    (1, Model::move_venue),
];

struct Model {
    shop: Shop,
    rng: fastrand::Rng,
    cards: Vec<Card>,
    sales: Vec<Sale>,
    next_seats: [u32; 3],
    epoch: u64,
    reached: BTreeSet<&'static str>,
}

#[derive(Debug)]
struct Card {
    id: CardId,
    /// The value that the card got, minus a chargeback.
    value: i64,
    is_pass: bool,
    is_blocked: bool,
    funded_by: Option<usize>,
}

#[derive(Debug)]
struct Sale {
    payer: OrderId,
    stage: Stage,
    is_transfer: bool,
    /// The tickets that are not canceled.
    tickets: Vec<Ticket>,
    fee: i64,
    /// Each gift card with the part that has not returned to it.
    parts: Vec<(usize, i64)>,
    rest: i64,
    refunded: i64,
    dispute: Option<GatewayRefundState>,
    sold_card: Option<usize>,
}

#[derive(Debug)]
struct Ticket {
    order: OrderId,
    performance: usize,
    /// The price without the value of a visit.
    money: i64,
    pass: Option<usize>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    Pending,
    Abandoned,
    Booked,
    Unfulfilled,
}

#[test]
fn random_sequences_keep_every_card_balance_right() {
    let goals = [
        "Refused",
        "SeveralCards",
        "BookedLate",
        "BalanceGone",
        "TransferWithdrawn",
        "VisitReturned",
        "SplitRefund",
        "CreditSpent",
        "SpentCardChargedBack",
        "Moved",
    ];
    let actions: Vec<Action> =
        ACTIONS.iter().flat_map(|(weight, action)| std::iter::repeat_n(*action, *weight)).collect();
    let seeds = Seeds { selected: selected_seeds(), known: &[], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let mut model = Model::new(seed);
        for _step in 0..STEPS {
            let action = actions[model.rng.usize(..actions.len())];
            action(&mut model);
            model.check();
        }
        model.go_live();
        model.reached
    });
}

impl Sale {
    fn new(payer: OrderId, rest: i64) -> Self {
        Self {
            payer,
            stage: Stage::Booked,
            is_transfer: false,
            tickets: Vec::new(),
            fee: 0,
            parts: Vec::new(),
            rest,
            refunded: 0,
            dispute: None,
            sold_card: None,
        }
    }

    fn taken_from(&self, card: usize) -> i64 {
        let visits = self.tickets.iter().filter(|ticket| ticket.pass == Some(card)).count() as i64;
        visits * VISIT_VALUE + self.parts.iter().filter(|part| part.0 == card).map(|part| part.1).sum::<i64>()
    }

    fn is_disputed(&self) -> bool {
        self.dispute.is_some_and(|state| state != GatewayRefundState::DisputeWon)
    }
}

impl Model {
    fn new(seed: u64) -> Self {
        let mut shop = Shop::new();
        let mut events: Vec<_> = (0..3).map(|index| (terms(index).event, SELLER)).collect();
        let kinds = [
            CardProductKind::GiftCard { suggested: vec![CARD_PRICE], min: 100, max: 10_000 },
            CardProductKind::Pass {
                visits: 3,
                visit_value: VISIT_VALUE,
                per_performance: 1,
                covers_up_to: Some(COVERED_PRICE),
            },
        ];
        for (performance, kind) in (FIRST_PRODUCT..).map(performance).zip(kinds) {
            let product = Box::new(CardProduct::new("Card".to_owned(), terms(0).currency, kind));
            shop.apply_extended(&ExtendedCommand::OfferCards { performance, product }).unwrap();
            events.push((EventId::for_card_product(performance), SELLER));
        }
        shop.apply_extended(&ExtendedCommand::RecordSellers { venue: VENUE, venue_owner: SELLER, events })
            .unwrap();
        Self {
            shop,
            rng: fastrand::Rng::with_seed(seed),
            cards: Vec::new(),
            sales: Vec::new(),
            next_seats: [0; 3],
            epoch: 0,
            reached: BTreeSet::new(),
        }
    }

    fn issue(&mut self) -> Option<()> {
        let value = self.rng.i64(1..4_000);
        let id = self.staff(CardAction::Issue(CardTerms::new(terms(0).currency, value), Secret(1)));
        self.cards.push(Card { id, value, is_pass: false, is_blocked: false, funded_by: None });
        Some(())
    }

    fn sell_card(&mut self) -> Option<()> {
        let is_pass = self.rng.bool();
        let product = performance(FIRST_PRODUCT + usize::from(is_pass));
        let mut request = CardHoldRequest::new(product, Holder::Guest(1), secret_for("ann"));
        request.amount = Some(CARD_PRICE);
        let held = self.shop.apply_extended(&ExtendedCommand::HoldCards(Box::new(request)));
        let Ok(ExtendedOutcome::Base(Outcome::Held(held))) = held else { panic!("{held:?}") };
        let placed = self.shop.place(basket(&[held.hold])).unwrap();
        self.shop.capture(&placed);
        self.sales
            .push(Sale { sold_card: Some(self.cards.len()), ..Sale::new(placed.first_order, CARD_PRICE) });
        self.add_funded_card(self.sales.len() - 1, CARD_PRICE, is_pass);
        Some(())
    }

    fn order(&mut self) -> Option<()> {
        let mut entered: Vec<usize> = (0..self.cards.len()).collect();
        if self.rng.u8(..5) > 0 {
            entered.retain(|card| self.is_active(*card));
        }
        self.rng.shuffle(&mut entered);
        entered.truncate(self.rng.usize(1..=3));
        let chosen: Vec<usize> =
            (0..3).filter(|index| self.next_seats[*index] < 10 && self.rng.bool()).collect();
        entered.first().and(chosen.first())?;
        let mut holds = Vec::new();
        for index in &chosen {
            holds.push(self.shop.hold(seat_request(*index, self.next_seats[*index])).unwrap());
            self.next_seats[*index] += 1;
        }
        let expected = self.split(&chosen, &entered);
        let mut request = basket(&holds);
        request.buyer = guest_buyer(&format!("buyer{}", self.sales.len()));
        request.cards =
            entered.iter().map(|card| self.state(*card).card.code().unwrap().credential("")).collect();
        request.expected_rest = expected.as_ref().map(|sale| sale.rest);
        let is_transfer = self.rng.u8(..4) == 0;
        let result = self.shop.place(if is_transfer { by_transfer(request) } else { request });
        let Some(mut sale) = expected else {
            assert!(matches!(result, Err(ExtendedRefusal::Card { .. })), "{result:?}");
            return self.reach("Refused", true);
        };
        let placed = result.unwrap();
        sale.payer = placed.first_order;
        sale.tickets.iter_mut().zip(placed.orders).for_each(|(ticket, order)| ticket.order = order);
        sale.is_transfer = is_transfer;
        sale.stage = if sale.rest == 0 { Stage::Booked } else { Stage::Pending };
        let mut funding = sale.parts.iter().filter_map(|part| self.cards[part.0].funded_by);
        let spends_credit = funding.any(|index| self.sales[index].sold_card.is_none());
        self.reach("CreditSpent", spends_credit);
        self.reach("SeveralCards", sale.parts.len() > 1);
        self.sales.push(sale);
        Some(())
    }

    /// Returns the sale that the buyer expects, or `None` if a card must be refused.
    fn split(&self, performances: &[usize], entered: &[usize]) -> Option<Sale> {
        entered.iter().all(|card| self.is_active(*card)).then_some(())?;
        let mut sale = Sale::new(OrderId(0), 0);
        let total: i64 = performances.iter().map(|index| PRICES[*index]).sum();
        for &performance in performances {
            sale.fee = sale.fee.max([100, total / 10, 0][performance]);
            sale.tickets.push(Ticket {
                order: OrderId(0),
                performance,
                money: PRICES[performance],
                pass: None,
            });
        }
        for &pass in entered.iter().filter(|card| self.cards[**card].is_pass) {
            let is_needed = sale.tickets.iter().any(|ticket| ticket.pass.is_none());
            let open = sale
                .tickets
                .iter_mut()
                .filter(|ticket| ticket.pass.is_none() && !self.has_visited(pass, ticket.performance));
            for ticket in open.take((self.available(pass) / VISIT_VALUE) as usize) {
                ticket.pass = Some(pass);
                ticket.money = (ticket.money - COVERED_PRICE).max(0);
            }
            if is_needed && sale.taken_from(pass) == 0 {
                return None;
            }
        }
        sale.rest = sale.fee + sale.tickets.iter().map(|ticket| ticket.money).sum::<i64>();
        for &card in entered.iter().filter(|card| !self.cards[**card].is_pass) {
            let part = sale.rest.min(self.available(card));
            sale.rest -= part;
            sale.parts.extend((part > 0).then_some((card, part)));
        }
        Some(sale)
    }

    fn pay(&mut self) -> Option<()> {
        let index = self.pick(|sale| matches!(sale.stage, Stage::Pending | Stage::Abandoned))?;
        let sale = &self.sales[index];
        let is_late = sale.stage == Stage::Abandoned;
        let can_pay = |card: usize| {
            let mut visits = sale.tickets.iter().filter(|ticket| ticket.pass == Some(card));
            let is_free = self.available(card) >= sale.taken_from(card)
                && !visits.any(|ticket| self.has_visited(card, ticket.performance));
            self.is_valid(card) && (!is_late || is_free)
        };
        // A bank transfer debits the cards at checkout, and returns their parts when it ends.
        let is_booked = if sale.is_transfer {
            !is_late
        } else {
            (0..self.cards.len()).filter(|card| sale.taken_from(*card) > 0).all(can_pay)
        };
        let sale = &mut self.sales[index];
        if sale.is_transfer {
            self.shop.record_transfer(sale.payer, Some(sale.rest));
        } else {
            self.shop.apply(capture_command(sale.payer, sale.rest)).unwrap();
        }
        sale.stage = if is_booked { Stage::Booked } else { Stage::Unfulfilled };
        sale.refunded = if is_booked { 0 } else { sale.rest };
        let is_late_capture = is_late && !sale.is_transfer;
        self.reach(if is_booked { "BookedLate" } else { "BalanceGone" }, is_late_capture)
    }

    fn abandon_payment(&mut self) -> Option<()> {
        let index = self.pick(|sale| sale.stage == Stage::Pending)?;
        let Sale { payer, is_transfer, .. } = self.sales[index];
        if is_transfer {
            self.shop.cancel(payer);
        } else {
            self.shop.decline(payer);
        }
        self.sales[index].stage = Stage::Abandoned;
        self.reach("TransferWithdrawn", is_transfer)
    }

    fn expire(&mut self) -> Option<()> {
        self.shop.wait(30 * MINUTE_MS);
        for sale in self.sales.iter_mut().filter(|sale| sale.stage == Stage::Pending && !sale.is_transfer) {
            sale.stage = Stage::Abandoned;
        }
        Some(())
    }

    fn cancel_ticket(&mut self) -> Option<()> {
        let index =
            self.pick(|sale| sale.stage == Stage::Booked && !sale.tickets.is_empty() && !sale.is_disputed())?;
        let sale = &mut self.sales[index];
        let ticket = sale.tickets.remove(self.rng.usize(..sale.tickets.len()));
        let mut money = ticket.money + if sale.tickets.is_empty() { sale.fee } else { 0 };
        for (_card, part) in sale.parts.iter_mut().rev() {
            let returned = money.min(*part);
            *part -= returned;
            money -= returned;
        }
        let request = cancellation(ticket.order, CancellingParty::Seller);
        if self.rng.bool() {
            self.shop.apply(Command::Cancel(request)).unwrap();
            sale.refunded += money;
        } else {
            let source = Box::new(CreditSource::Cancellation(request));
            self.shop.apply_extended(&ExtendedCommand::RefundToCredit { source, secret: Secret(2) }).unwrap();
            if money > 0 {
                self.add_funded_card(index, money, false);
            }
        }
        self.reach("SplitRefund", (1..ticket.money).contains(&money));
        self.reach("VisitReturned", ticket.pass.is_some())
    }

    fn toggle_block(&mut self) -> Option<()> {
        let card = self.rng.choice(&mut self.cards)?;
        card.is_blocked = !card.is_blocked;
        let action = CardAction::SetBlocked(card.id, card.is_blocked);
        self.staff(action);
        Some(())
    }

    /// Opens or decides a dispute. The sale of a card is first lost, and then won after all.
    fn dispute(&mut self) -> Option<()> {
        use GatewayRefundState::{DisputeLost, DisputeWon, Disputed};
        let index = self.pick(|sale| sale.stage == Stage::Booked && sale.rest > 0 && !sale.is_transfer)?;
        let sale = &mut self.sales[index];
        let state = match sale.dispute {
            None => Disputed,
            Some(Disputed) if sale.sold_card.is_some() => DisputeLost,
            Some(_) => DisputeWon,
        };
        self.shop.report(sale.payer, sale.rest, state);
        sale.dispute = Some(state);
        let card = sale.sold_card?;
        self.cards[card].value = if state == DisputeLost { 0 } else { CARD_PRICE };
        self.reach("SpentCardChargedBack", self.balance(card) < 0)
    }

    fn move_venue(&mut self) -> Option<()> {
        let from = &mut self.shop.0;
        let mut to = TestLedger {
            level: from.level,
            now_ms: from.now_ms + 1,
            durability: from.durability,
            ..TestLedger::new()
        };
        self.epoch += 2;
        TestCoordinator::start_attempt(from, self.epoch, 1_000).finish_migration(from, &mut to);
        self.shop = Shop(to);
        self.reach("Moved", true)
    }

    fn go_live(&mut self) {
        for step in
            self.shop.0.read(|reader| reader.plan_sandbox_removal(&mut SandboxSales::default())).unwrap()
        {
            self.shop.0.apply_extended(None, &ExtendedCommand::RemoveSandboxSales(step)).unwrap();
        }
        self.shop.0.audit();
        assert!(self.shop.0.read(|reader| reader.cards(VENUE, None, 1)).unwrap().is_empty());
    }

    fn check(&self) {
        for card in 0..self.cards.len() {
            let state = self.state(card);
            assert_eq!(
                (state.card.balance, state.available, state.status == CardStatus::Active),
                (self.balance(card).max(0), self.available(card), self.is_active(card)),
                "card {card}: {state:?} {:#?}",
                self.sales
            );
        }
        for sale in &self.sales {
            let refunds = self.shop.order(sale.payer).refunds;
            let owed: i64 =
                refunds.iter().filter(|refund| refund.status.is_owed()).map(|refund| refund.amount).sum();
            assert_eq!(owed, sale.refunded, "{sale:?}");
            for ticket in &sale.tickets {
                let status = self.shop.order(ticket.order).status;
                assert_eq!(status == OrderStatus::Booked, sale.stage == Stage::Booked, "{sale:?}");
            }
        }
    }

    fn open_sales(&self) -> impl Iterator<Item = &Sale> {
        self.sales.iter().filter(|sale| matches!(sale.stage, Stage::Pending | Stage::Booked))
    }

    fn balance(&self, card: usize) -> i64 {
        let debited = self.open_sales().filter(|sale| sale.stage == Stage::Booked || sale.is_transfer);
        self.cards[card].value - debited.map(|sale| sale.taken_from(card)).sum::<i64>()
    }

    fn available(&self, card: usize) -> i64 {
        (self.cards[card].value - self.open_sales().map(|sale| sale.taken_from(card)).sum::<i64>()).max(0)
    }

    fn has_visited(&self, pass: usize, performance: usize) -> bool {
        self.open_sales()
            .flat_map(|sale| &sale.tickets)
            .any(|ticket| ticket.pass == Some(pass) && ticket.performance == performance)
    }

    fn is_valid(&self, card: usize) -> bool {
        let card = &self.cards[card];
        !card.is_blocked && card.funded_by.is_none_or(|sale| !self.sales[sale].is_disputed())
    }

    fn is_active(&self, card: usize) -> bool {
        self.is_valid(card) && self.available(card) > 0
    }

    fn state(&self, card: usize) -> CardState {
        self.shop.0.read(|reader| reader.card(self.cards[card].id, self.shop.0.now_ms)).unwrap().unwrap()
    }

    fn add_funded_card(&mut self, sale: usize, value: i64, is_pass: bool) {
        let order = self.shop.order(self.sales[sale].payer);
        let id =
            self.shop.0.read(|reader| reader.cards_of_purchase(&order, 0)).unwrap().pop().unwrap().card.id;
        self.cards.push(Card { id, value, is_pass, is_blocked: false, funded_by: Some(sale) });
    }

    fn staff(&mut self, action: CardAction) -> CardId {
        let command = CardCommand::new(VENUE, SELLER, action, AccountId(5));
        let result = self.shop.apply_extended(&ExtendedCommand::Card(Box::new(command)));
        let Ok(ExtendedOutcome::Card(state)) = result else { panic!("{result:?}") };
        state.card.id
    }

    fn pick(&mut self, fits: impl Fn(&Sale) -> bool) -> Option<usize> {
        let indices: Vec<usize> = (0..self.sales.len()).filter(|index| fits(&self.sales[*index])).collect();
        self.rng.choice(indices)
    }

    fn reach(&mut self, state: &'static str, is_reached: bool) -> Option<()> {
        self.reached.extend(is_reached.then_some(state));
        Some(())
    }
}
