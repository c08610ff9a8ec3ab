//! Reads the gift cards and passes of a purchase from the local ledger. The caller checks permissions.

use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::replica::Failure;
use marquee_ledger::gift_cards::{Card, CardState};
use marquee_ledger::ids::CardId;
use marquee_ledger::{Order, TicketId};

use crate::gift_cards::queries::sales::{CardSale, CardSalesQuery};
use crate::sales::SalesService;

impl SalesService {
    /// Returns the gift cards and passes that an order's purchase sold or issued as credit, with their state at `now_ms`.
    pub fn purchase_gift_cards(&self, order: &Order, now_ms: u64) -> Result<Vec<CardState>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.cards_of_purchase(order, now_ms)?)
    }

    /// Returns the gift card or pass that was sold as `ticket`.
    pub fn sold_gift_card(&self, ticket: TicketId) -> Result<Option<CardState>, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.card(CardId::sold_as(ticket), self.0.replica.clock_ms())?)
    }

    /// Returns the sales of gift cards and passes in an order's purchase, or `None` if it cannot have any.
    pub fn gift_card_sales(&self, order: &Order) -> Result<Option<Vec<CardSale>>, Failure> {
        let Some(query) = CardSalesQuery::for_order(order) else { return Ok(None) };
        query.read(&self.0.replica, &self.0.replica.snapshot()?).map(Some)
    }

    /// Returns whether a gift card of `order` stays with its holder when the order gets another buyer.
    pub fn gift_card_stays_with_holder(&self, order: &Order, card: &Card) -> Result<bool, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.card_stays_with_holder(card, self.order_level(order))?)
    }
}
