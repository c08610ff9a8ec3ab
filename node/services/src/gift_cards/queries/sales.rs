//! The gift cards and passes that a purchase has sold, for its booking page, PDF and e-mail.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::gift_cards::CardState;
use marquee_ledger::ids::CardId;
use marquee_ledger::{Order, OrderId};
use serde::{Deserialize, Serialize};

/// Reads the card sales in an order's purchase.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CardSalesQuery(OrderId);

/// An order for gift cards or passes.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CardSale {
    /// The order, which has a ticket for each card.
    pub order: Order,
    /// The buyer's message. May be empty.
    pub message: String,
    /// The cards in the order of the tickets. Empty until the order is sold.
    pub cards: Vec<CardState>,
}

impl CardSalesQuery {
    /// Returns the query, unless the order's purchase cannot include cards.
    #[must_use]
    pub fn for_order(order: &Order) -> Option<Self> {
        (order.is_card_sale() || order.has_other_orders()).then_some(Self(order.id))
    }
}

remote_query!(CardSales(CardSalesQuery));

impl ReadQuery for CardSalesQuery {
    type Answer = Vec<CardSale>;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let orders = ledger.purchase(self.0)?.map(|purchase| purchase.orders).unwrap_or_default();
        let mut sales = Vec::new();
        for order in orders.into_iter().filter(Order::is_card_sale) {
            let mut cards = Vec::new();
            for (_ticket, index) in order.tickets.iter().zip(0_u8..) {
                cards.extend(ledger.card(CardId::sold_as(order.id.ticket(index)), replica.now_ms())?);
            }
            sales.push(CardSale { message: ledger.order_supplement(order.id)?.card_message, order, cards });
        }
        Ok(sales)
    }
}
