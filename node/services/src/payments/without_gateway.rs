//! Online sales of an installation without a payment gateway. Buyers can pay by bank transfer, gift card or pass, or
//! book free tickets. The ledger rejects every other order, so none waits for a payment that cannot come.

use marquee_cluster::replica::Replica;
use marquee_ledger::PerformanceId;
use marquee_ledger::checkout::basket::BasketOrder;
use marquee_ledger::orders::order::BANK_TRANSFER_GATEWAY;
use marquee_state::partition::Partition;

use crate::gift_cards::products::has_cards;
use crate::sales::SalesService;
use crate::{Problem, kinds};

/// The ways to book a performance online while there is no gateway.
#[derive(Debug, Clone, Copy, Default)]
pub struct PaymentOptions {
    /// Whether the performance offers bank transfers, and enough time is left for one.
    pub has_bank_transfer: bool,
    /// Whether buyers may have gift cards or passes of the venue.
    pub has_cards: bool,
    /// Whether some tickets cost nothing.
    pub has_free_tickets: bool,
}

impl PaymentOptions {
    /// Returns whether paid tickets can be bought online.
    #[must_use]
    pub const fn can_pay(self) -> bool {
        self.has_bank_transfer || self.has_cards
    }
}

impl SalesService {
    /// Returns `None` if there is a gateway, or the performance has no paid tickets.
    #[must_use]
    pub fn options_without_gateway(&self, id: PerformanceId) -> Option<PaymentOptions> {
        payment_options(&self.0.replica, id)
    }

    /// Returns whether nothing of a performance or card product can be booked online, because there is no gateway.
    #[must_use]
    pub fn is_sold_only_at_box_office(&self, id: PerformanceId) -> bool {
        self.options_without_gateway(id)
            .is_some_and(|options| !options.can_pay() && !options.has_free_tickets)
    }

    /// Returns whether the recipient of a payment link for these performances can pay it, even without a gift card.
    #[must_use]
    pub fn accepts_payment_link(&self, performances: &[PerformanceId]) -> bool {
        performances
            .iter()
            .filter_map(|id| self.options_without_gateway(*id))
            .all(|options| options.has_bank_transfer)
    }

    /// Makes the ledger reject a basket whose cards leave something to charge. Returns whether it changed the basket.
    pub(crate) fn require_cards_to_pay_all(&self, basket: &mut BasketOrder) -> bool {
        !self.0.replica.context().has_gateway()
            && !basket.cards.is_empty()
            && basket.payment.method != BANK_TRANSFER_GATEWAY
            && basket.expected_rest.replace(0) != Some(0)
    }

    /// Without a gateway, no amount can be charged, so the ledger reports every charge as below the minimum.
    pub(crate) fn explain_missing_gateway(&self, problem: Problem) -> Problem {
        if problem.code() == kinds::BELOW_MINIMUM_CHARGE.code && !self.0.replica.context().has_gateway() {
            return Problem::new(kinds::NO_PAYMENT_GATEWAY);
        }
        problem
    }
}

/// Returns whether anyone on a performance's waitlist could accept an offer. An offer keeps its seats from the till.
pub(crate) fn accepts_offers(replica: &Replica, id: PerformanceId) -> bool {
    payment_options(replica, id).is_none_or(|options| options.has_bank_transfer || options.has_free_tickets)
}

fn payment_options(replica: &Replica, id: PerformanceId) -> Option<PaymentOptions> {
    if replica.context().has_gateway() {
        return None;
    }
    let performance = replica.catalog_cache().read().performance_or_draft(id).cloned()?;
    // Only a gateway can pay for gift cards and passes.
    if performance.is_undated() {
        return Some(PaymentOptions::default());
    }
    let prices = &performance.sale.prices;
    let owner = replica.replica_for(Partition::Venue(id.partition()));
    let transfer = performance.rules().pay_later.as_ref();
    prices.iter().any(|price| price.amount > 0).then(|| PaymentOptions {
        has_bank_transfer: transfer.is_some_and(|terms| {
            terms.due_at_ms(replica.now_ms(), performance.schedule.starts_at_ms).is_some()
        }),
        // A node that cannot read the venue's ledger must not turn card holders away.
        has_cards: owner.is_none_or(|owner| has_cards(&owner, performance.venue).unwrap_or(true)),
        has_free_tickets: prices.iter().any(|price| price.amount == 0),
    })
}
