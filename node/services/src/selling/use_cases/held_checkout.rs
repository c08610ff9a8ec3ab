//! The one checkout for held seats. A single hold is a basket of one.
//!
//! Payments count toward the limit on declines. Free holds have their own quotas, because they are booked at once and so
//! escape the unpaid-seat limit.

use marquee_ledger::basket::{BasketOrder, PlacedBasket};
use marquee_ledger::{Hold, HoldId, RequestKey};
use marquee_state::accounts::Claims;

use crate::office::read_ledger;
use crate::quotas::Quotas;
use crate::selling::baskets::basket_limit;
use crate::selling::decline_limit::PaymentPermit;
use crate::selling::unpaid_limit::ClientNetwork;
use crate::{NodeServices, Problem, RequestContext};

/// The ledger command that places the orders.
#[derive(Clone, Copy)]
pub(super) enum OrderCommand {
    /// Takes one hold and no cards, at every feature level.
    Single,
    /// Its rejections name the hold that caused them.
    Basket,
}

/// A request to order holds.
pub(super) struct HeldCheckout<'a> {
    pub(super) node: &'a dyn NodeServices,
    /// `None` for exempt clients.
    pub(super) network: Option<ClientNetwork>,
    pub(super) claims: Option<&'a Claims>,
    pub(super) key: Option<RequestKey>,
    pub(super) command: OrderCommand,
}

/// The holds of a basket that count toward the quotas for free bookings.
#[derive(Default)]
struct FreeHolds {
    holds: Vec<(HoldId, Hold)>,
    /// Whether the ledger accepts the basket only if it costs nothing.
    is_whole_basket: bool,
}

impl<'a> HeldCheckout<'a> {
    pub(super) fn new(context: &'a RequestContext, key: Option<RequestKey>, command: OrderCommand) -> Self {
        let claims = context.claims.as_ref();
        Self { node: context.node(), network: context.buyer_network(), claims, key, command }
    }

    /// Places an order for every hold, or for none. The one payment is in progress when this returns.
    pub(super) async fn place(&self, mut basket: BasketOrder) -> Result<PlacedBasket, Problem> {
        let selling = self.node.selling();
        let free = self.find_free_holds(&mut basket)?;
        let permit = if free.is_whole_basket {
            PaymentPermit::Exempt
        } else {
            selling.admit_basket_payment(self.network, self.key, &mut basket).await?
        };
        let placed = self.submit_within_quotas(basket, free.holds).await;
        selling.finish_payment(permit, placed.as_ref().map(|placed| placed.first_order))?;
        placed.map_err(|problem| selling.explain_missing_gateway(problem))
    }

    /// Also ties the order to the total that is read here, so that a concurrent change cannot make it free.
    fn find_free_holds(&self, basket: &mut BasketOrder) -> Result<FreeHolds, Problem> {
        if self.network.is_none() {
            return Ok(FreeHolds::default());
        }
        let (ids, holds) = read_ledger(self.node.replica(), |ledger| {
            let mut ids = Vec::new();
            let mut holds = Vec::new();
            for item in &basket.holds {
                // The ledger handles a missing hold: it replays a retry and rejects anything else.
                if let Some(hold) = ledger.hold(item.hold)?.filter(|hold| hold.secret == item.secret) {
                    ids.push(item.hold);
                    holds.push(hold);
                }
            }
            if holds.len() > 1 {
                ledger.price_basket_at_level(self.node.replica().feature_level(), &mut holds)?;
            }
            Ok((ids, holds))
        })?;
        if holds.is_empty() {
            return Ok(FreeHolds::default());
        }
        let total: i64 = holds.iter().map(Hold::total).sum();
        let total = *basket.payment.checkout.get_or_insert_default().expected_total.get_or_insert(total);
        let is_free = |hold: &Hold| hold.exchange.is_none() && (total == 0 || hold.total() == 0);
        let holds: Vec<_> = ids.into_iter().zip(holds).filter(|(_id, hold)| is_free(hold)).collect();
        Ok(FreeHolds { is_whole_basket: total == 0 && !holds.is_empty(), holds })
    }

    async fn submit_within_quotas(
        &self,
        basket: BasketOrder,
        free: Vec<(HoldId, Hold)>,
    ) -> Result<PlacedBasket, Problem> {
        let selling = self.node.selling();
        let mut quotas = Quotas::for_payment(self.node, &basket.payment, &basket.buyer);
        // A free hold has the same total at any size, so it must not grow after it has been counted.
        let ids: Vec<HoldId> = free.iter().map(|(id, _hold)| *id).collect();
        let _guards = selling.lock_sizes(&ids).await;
        if let Some(network) = self.network {
            for (id, hold) in free {
                let Hold { performance, places, .. } = selling.find_hold(id)?.unwrap_or(hold);
                let seats = u32::try_from(places.len()).unwrap_or(u32::MAX);
                // Boxed, so that paid orders do not carry this large future.
                let booking =
                    Box::pin(Quotas::for_free_booking(self.node, network, performance, seats, &basket.buyer));
                quotas.merge(booking.await.exempt_team(self.claims, performance));
            }
        }
        quotas.enforce(self.key, Box::pin(self.submit(basket))).await
    }

    async fn submit(&self, basket: BasketOrder) -> Result<PlacedBasket, Problem> {
        let selling = self.node.selling();
        match self.command {
            OrderCommand::Single => {
                let placement = basket.into_placement().ok_or_else(basket_limit)?;
                Ok(selling.submit_placement(None, self.key, placement).await?)
            }
            OrderCommand::Basket => Box::pin(selling.submit_basket(self.key, basket)).await,
        }
    }
}
