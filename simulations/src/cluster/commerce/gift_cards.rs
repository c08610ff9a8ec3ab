//! The [cases](super::cases) in which a gift card or pass is sold and spent. Each has its own product and card.

use marquee_cluster::replica::Replica;
use marquee_ledger::accounting::Account;
use marquee_ledger::checkout::basket::{BasketHold, PlacedBasket};
use marquee_ledger::command::{Holder, Secret};
use marquee_ledger::gift_cards::Card;
use marquee_ledger::gift_cards::products::{CardHoldRequest, CardProduct, CardProductKind};
use marquee_ledger::ids::CardId;
use marquee_ledger::money::Tender;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Command, EventId, FatalError, Order, OrderId, Outcome, PerformanceId};
use marquee_services::box_office::read_ledger;
use marquee_state::partition::Partition;

use super::baskets::basket_order;
use super::books::FinalState;
use super::buyers::Shopper;
use super::cases::cancel_first_ticket;
use super::venue::{GUEST, HOST};
use crate::cluster::admin::START_MS;
use crate::cluster::frontend::RequestError;
use crate::cluster::gateway::{CARD_OK, CARD_SLOW};
use crate::cluster::journal::VenueJournal;

/// The value of a gift card and of a visit. Every ticket costs more.
const VALUE: i64 = 100;
const VISITS: u16 = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CardCase {
    /// Two buyers order with the same balance before either has paid.
    Contested,
    /// The seller cancels a ticket that a gift card paid a part of.
    Refunded,
    /// A pass pays for both performances, and the seller cancels one visit.
    Pass,
}

impl Shopper {
    pub(super) async fn spend_card(&mut self, seat: u32, case: CardCase) -> Option<(OrderId, FinalState)> {
        let card = self.buy_card(seat, case == CardCase::Pass).await?;
        let mut placed = Vec::new();
        for performance in self.venue.guest.into_iter().take(if case == CardCase::Refunded { 1 } else { 2 }) {
            placed.extend(self.order_with_card(performance, seat, &card).await);
        }
        let mut booked: Vec<Order> = Vec::new();
        for basket in &placed {
            booked.extend(self.await_basket(basket).await.into_iter().flatten());
        }
        // If both buyers of a contested card succeed, the expected balance is negative, and the audit fails.
        for order in &booked {
            self.record_card_payment(order.id, card.id, VALUE);
        }
        let order = booked.pop()?;
        if case == CardCase::Contested {
            return Some((order.id, FinalState::with_tickets(1)));
        }
        self.require(Command::Cancel(cancel_first_ticket(order.id))).await?;
        self.record_card_payment(order.id, card.id, -VALUE);
        Some((order.id, FinalState { refunded: order.total - VALUE, ..FinalState::default() }))
    }

    async fn buy_card(&mut self, seat: u32, is_pass: bool) -> Option<Card> {
        let venue = self.venue.id.partition();
        let performance = PerformanceId::from_parts(START_MS, venue, 1_000 + u64::from(seat));
        let kind = if is_pass {
            CardProductKind::Pass {
                visits: VISITS,
                visit_value: VALUE,
                per_performance: 1,
                covers_up_to: Some(2_500),
            }
        } else {
            CardProductKind::GiftCard { suggested: vec![VALUE], min: VALUE, max: VALUE }
        };
        let product = Box::new(CardProduct::new("Card".to_owned(), "USD".parse().ok()?, kind));
        self.require(Command::OfferCards { performance, product }).await?;
        let events = vec![(EventId::for_card_product(performance), GUEST)];
        self.require(Command::RecordSellers { venue, venue_owner: HOST, events }).await?;

        let price = if is_pass { VALUE * i64::from(VISITS) } else { VALUE };
        let secret = Secret(self.client.dice.next_u128());
        let mut request = CardHoldRequest::new(performance, Holder::Guest(secret.0), secret);
        request.amount = Some(price);
        let held = self.client.submit(Command::HoldCards(Box::new(request))).await?;
        let Ok(Outcome::Held(held)) = held else { return None };
        let placed =
            self.place_basket(basket_order(vec![BasketHold::new(held.hold, secret)], CARD_OK)).await?;
        self.await_basket(&placed).await?;
        let id = CardId::sold_as(placed.first_order.ticket(0));
        self.audit.update_books(|books| books.card_balances.insert(id, price));
        self.find_card(id).await
    }

    async fn order_with_card(
        &mut self,
        performance: PerformanceId,
        seat: u32,
        card: &Card,
    ) -> Option<PlacedBasket> {
        let mut request = basket_order(vec![self.hold_seat(performance, seat).await?], CARD_SLOW);
        request.cards.push(card.code_for_buyer()?.credential(""));
        self.place_basket(request).await
    }

    fn record_card_payment(&self, order: OrderId, card: CardId, amount: i64) {
        self.audit.record_movement(Some(order), Tender::StoredValue, amount);
        self.audit.update_books(|books| *books.card_balances.entry(card).or_default() -= amount);
    }

    /// Waits until a replica of the venue has the card.
    async fn find_card(&mut self, id: CardId) -> Option<Card> {
        let find = move |own: Replica| {
            let context = own.context();
            let replica = context.replica(context.owning_group(Partition::Venue(id.partition()), own.id()));
            let state =
                replica.and_then(|replica| read_ledger(&replica, |ledger| ledger.card(id, 0)).ok().flatten());
            std::future::ready(state.map(|state| state.card).ok_or(RequestError::NotDone))
        };
        self.client.call_with_retries("looking up a card".to_owned(), find).await
    }
}

/// Checks that no balance is negative, and that the balances equal the liability account.
pub(super) fn check_liability(
    ledger: &Reader<'_>,
    venue: u32,
    journal: &VenueJournal,
) -> Result<Option<String>, FatalError> {
    let balances: Vec<i64> = ledger.cards(venue, None, usize::MAX)?.iter().map(|card| card.balance).collect();
    let lines = journal.rows.iter().flat_map(|(_number, row)| row.lines());
    let liability: i64 =
        lines.filter(|line| line.account == Account::StoredValue).map(|line| -line.amount).sum();
    let is_right = balances.iter().all(|balance| *balance >= 0) && balances.iter().sum::<i64>() == liability;
    Ok((!is_right).then(|| format!("the cards hold {balances:?}, but the liability is {liability}")))
}
