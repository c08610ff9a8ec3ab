//! Whether a buyer may exchange, for which event, and the unpaid amounts that prevent it. The rules that all actions after
//! the sale share are in [`orders::eligibility`](crate::orders::eligibility).

use marquee_schema::Level;

use crate::ids::EventId;
use crate::legacy::Steps;
use crate::levels;
use crate::money::currency::PostingAccount;
use crate::orders::eligibility::{Action, Party, PaymentState, Prohibition};
use crate::orders::order::Order;
use crate::pricing::SalesRules;
use crate::refusal::Refusal;

impl Order {
    /// Returns the indices of the tickets that the buyer can exchange at `now_ms`. `rules` are those of the order's
    /// performance, and `used` lists the tickets that were used for entry. The order needs its current deadlines.
    #[must_use]
    pub fn exchangeable_by_buyer(&self, rules: &SalesRules, used: &[usize], now_ms: u64) -> Vec<usize> {
        if !self.offers_exchange(rules)
            || self.check_cancellation_deadline(now_ms).is_err()
            || self.has_unpaid_invoice()
            || self.owes_returned_money()
        {
            return Vec::new();
        }
        let is_allowed = |index: &usize| {
            self.permits(Action::Exchange, Party::Buyer, *index, used.contains(index)).is_ok()
        };
        (0..self.tickets.len()).filter(is_allowed).collect()
    }

    /// Returns whether the buyer may exchange at all. A subscriber always may, since they cannot return tickets for money.
    pub(crate) fn offers_exchange(&self, rules: &SalesRules) -> bool {
        rules.allows_exchange || self.is_package()
    }

    /// Rejects an exchange that would carry a package's price to another event, unless staff make it.
    pub(crate) fn check_exchange_event(
        &self,
        event: EventId,
        party: Party,
        level: Level,
    ) -> Result<(), Refusal> {
        let may_swap = party != Party::Buyer && level >= levels::SUBSCRIBER_MOVES;
        if self.is_package() && event != self.event && !may_swap {
            return Err(Refusal::Invalid(
                "a season ticket can only be exchanged within its event".to_owned(),
            ));
        }
        Ok(())
    }

    /// Returns whether the order's invoice prevents an exchange. A written-off remainder does not, because it is
    /// deducted from any later refund of the purchase.
    pub(crate) fn has_unpaid_invoice(&self) -> bool {
        self.payment_state() == PaymentState::Invoiced
    }

    /// Rejects an exchange of tickets whose money has not arrived or was taken back, because the new order would keep it
    /// as credit. `others` are the other orders of the purchase.
    pub(crate) fn check_paid_for_exchange(&self, others: &[Self], steps: Steps) -> Result<(), Refusal> {
        if steps.has_unpaid_invoice(self) {
            Err(Prohibition::InvoiceUnpaid.into())
        } else if steps.has_unpaid_chargeback(self, others) {
            Err(Prohibition::Disputed.into())
        } else if steps.has_recovered_balance(self, others) {
            Err(Refusal::Invalid("the purchase has an unpaid balance".to_owned()))
        } else {
            Ok(())
        }
    }

    /// Returns whether another order of the purchase has the unpaid part of a chargeback, which stays with its payment.
    pub(crate) fn has_unpaid_chargeback(&self, others: &[Self]) -> bool {
        self.is_charged_back() && others.iter().any(Self::owes_returned_money)
    }

    /// Returns whether the buyer owes returned money for any order. After a rollback, that needs no dispute.
    pub(crate) fn has_recovered_balance(&self, others: &[Self]) -> bool {
        std::iter::once(self).chain(others).any(Self::owes_returned_money)
    }

    fn owes_returned_money(&self) -> bool {
        self.balance(PostingAccount::Chargebacks) > 0
    }
}
