//! The checks that a single hold and a basket share at checkout.
//!
//! Payments count toward the limit on declines. Free holds have their own quotas, because they are booked at once and so
//! escape the unpaid-seat limit.

use marquee_ledger::checkout::basket::{BasketHold, PlacedBasket};
use marquee_ledger::checkout::order_input::OrderSeats;
use marquee_ledger::command::Secret;
use marquee_ledger::{Hold, HoldId, RequestKey};

use super::use_cases::ValidatedInput;
use crate::box_office::read_ledger;
use crate::checkout::decline_limit::PaymentPermit;
use crate::context::quotas::Quotas;
use crate::holds::unpaid_limit::ClientNetwork;
use crate::{Problem, RequestContext};

/// The holds to order, which decide the ledger's command.
pub(super) enum OrderedHolds {
    /// Takes no gift cards.
    Single(HoldId, Secret),
    /// Its rejections name the hold that caused them.
    Basket(Vec<BasketHold>),
}

/// A request to order holds.
pub(super) struct HeldCheckout<'a> {
    pub(crate) context: &'a RequestContext,
    pub(super) key: Option<RequestKey>,
    pub(super) holds: OrderedHolds,
    pub(super) input: ValidatedInput,
}

/// The holds that count toward the quotas for free bookings.
#[derive(Default)]
struct FreeHolds {
    holds: Vec<(HoldId, Hold)>,
    /// Whether the ledger accepts the purchase only if it costs nothing.
    is_whole_purchase: bool,
}

impl HeldCheckout<'_> {
    /// Places an order for every hold, or for none. The one payment is in progress when this returns.
    pub(super) async fn place(mut self) -> Result<PlacedBasket, Problem> {
        let selling = self.context.selling();
        let network = self.context.buyer_network();
        let secrets = match &self.holds {
            OrderedHolds::Single(hold, secret) => vec![(*hold, *secret)],
            OrderedHolds::Basket(items) => items.iter().map(|item| (item.hold, item.secret)).collect(),
        };
        if self.context.website.is_some() {
            for (id, secret) in &secrets {
                // The ledger handles a missing hold or a wrong secret.
                if let Some(hold) = selling.find_hold(*id)?.filter(|hold| hold.secret == *secret) {
                    self.context.check_website_sells(hold.performance)?;
                }
            }
        }
        let free = if network.is_some() { self.find_free_holds(&secrets)? } else { FreeHolds::default() };
        let permit = if free.is_whole_purchase || self.input.is_prepaid() {
            PaymentPermit::Exempt
        } else {
            let ValidatedInput { buyer, payment, .. } = &mut self.input;
            selling.admit_held_payment(network, self.key, &secrets, buyer, payment).await?
        };
        let placed = self.submit_within_quotas(network, free.holds).await;
        selling.finish_payment(permit, placed.as_ref().map(|placed| placed.first_order))?;
        placed.map_err(|problem| selling.explain_missing_gateway(problem))
    }

    /// Also ties the order to the total that is read here, so that a concurrent change cannot make it free.
    fn find_free_holds(&mut self, secrets: &[(HoldId, Secret)]) -> Result<FreeHolds, Problem> {
        let replica = self.context.replica();
        let (ids, holds) = read_ledger(replica, |ledger| {
            let mut ids = Vec::new();
            let mut holds = Vec::new();
            for &(id, secret) in secrets {
                // The ledger handles a missing hold: it replays a retry and rejects anything else.
                if let Some(hold) = ledger.hold(id)?.filter(|hold| hold.secret == secret) {
                    ids.push(id);
                    holds.push(hold);
                }
            }
            if holds.len() > 1 {
                ledger.price_basket_at_level(replica.feature_level(), &mut holds)?;
            }
            Ok((ids, holds))
        })?;
        if holds.is_empty() {
            return Ok(FreeHolds::default());
        }
        let total: i64 = holds.iter().map(Hold::total).sum();
        let total = *self.input.payment.checkout.get_or_insert_default().expected_total.get_or_insert(total);
        let is_free = |hold: &Hold| hold.exchange.is_none() && (total == 0 || hold.total() == 0);
        let holds: Vec<_> = ids.into_iter().zip(holds).filter(|(_id, hold)| is_free(hold)).collect();
        Ok(FreeHolds { is_whole_purchase: total == 0 && !holds.is_empty(), holds })
    }

    async fn submit_within_quotas(
        self,
        network: Option<ClientNetwork>,
        free: Vec<(HoldId, Hold)>,
    ) -> Result<PlacedBasket, Problem> {
        let node = self.context.node();
        let buyer = &self.input.buyer;
        let mut quotas = Quotas::for_payment(node, &self.input.payment, buyer);
        // A free hold has the same total at any size, so it must not grow after it has been counted.
        let ids: Vec<HoldId> = free.iter().map(|(id, _hold)| *id).collect();
        let _guards = node.selling().lock_sizes(&ids).await;
        if let Some(network) = network {
            for (id, hold) in free {
                let Hold { performance, places, .. } = node.selling().find_hold(id)?.unwrap_or(hold);
                let seats = u32::try_from(places.len()).unwrap_or(u32::MAX);
                // Boxed, so that paid orders do not carry this large future.
                let booking = Box::pin(Quotas::for_free_booking(node, network, performance, seats, buyer));
                quotas.merge(booking.await.exempt_team(self.context.claims.as_ref(), performance));
            }
        }
        quotas.enforce(self.key, Box::pin(self.submit())).await
    }

    async fn submit(self) -> Result<PlacedBasket, Problem> {
        let Self { context, key, holds, input } = self;
        match holds {
            OrderedHolds::Single(hold, secret) => {
                let placement = input.into_placement(OrderSeats::Held { hold, secret });
                Ok(context.selling().submit_placement(None, key, placement).await?)
            }
            OrderedHolds::Basket(holds) => {
                Box::pin(context.selling().submit_basket(key, input.into_basket(holds))).await
            }
        }
    }
}
