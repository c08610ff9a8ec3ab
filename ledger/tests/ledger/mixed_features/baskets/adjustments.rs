//! Corrections and payouts by staff, some of which the ledger must refuse.

use marquee_ledger::gift_cards::{BalanceCorrection, CardAction, CardCommand, CardPayout};
use marquee_ledger::{AccountId, Command, levels};

use super::model::{Model, VISIT_VALUE};
use crate::fixture::VENUE;
use crate::gift_cards::SELLER;

impl Model {
    pub(super) fn correct_card(&mut self) -> Option<()> {
        let (card, seen, amount) = self.choose_adjustment()?;
        let balance = self.balance(card);
        let reserved = balance - self.available(card);
        let is_current = self.is_funded(card) && seen == balance;
        let action = CardAction::Correct(self.cards[card].id, BalanceCorrection::new(seen, amount));
        self.reach("ConcurrentCorrection", seen != balance && self.is_funded(card));
        self.adjust(card, action, is_current && amount >= reserved && amount != balance)?;
        self.cards[card].value += amount - balance;
        self.cards[card].corrections += amount - balance;
        self.reach(if amount > balance { "CorrectedUp" } else { "CorrectedDown" }, true)
    }

    pub(super) fn pay_out_card(&mut self) -> Option<()> {
        let (card, seen, amount) = self.choose_adjustment()?;
        let is_paid_for = self.cards[card].funded_by.is_some() && self.is_funded(card);
        let payable = self.available(card) - self.cards[card].corrections.max(0);
        let mut payout = CardPayout::new(seen, amount);
        payout.is_cash = self.rng.bool();
        let action = CardAction::PayOut(self.cards[card].id, payout);
        self.adjust(
            card,
            action,
            is_paid_for && seen == self.balance(card) && (1..=payable).contains(&amount),
        )?;
        self.cards[card].value -= amount;
        self.reach("PaidOut", true)
    }

    /// Returns a card, the balance that staff saw, and an amount. The balance may be outdated, and the amount negative.
    fn choose_adjustment(&mut self) -> Option<(usize, i64, i64)> {
        self.require_level(levels::CARD_CORRECTIONS)?;
        let card = self.rng.choice(0..self.cards.len())?;
        let seen = self.balance(card).max(0) + i64::from(self.rng.u8(..5) == 0);
        let amount = if self.cards[card].is_pass {
            VISIT_VALUE * self.rng.i64(-1..5)
        } else {
            self.rng.i64(-300..4_500)
        };
        Some((card, seen, amount))
    }

    fn is_funded(&self, card: usize) -> bool {
        let card = &self.cards[card];
        !card.is_canceled && card.funded_by.is_none_or(|index| !self.baskets[index].is_disputed())
    }

    /// Returns `None` after a refusal, which must change nothing.
    fn adjust(&mut self, card: usize, action: CardAction, is_allowed: bool) -> Option<()> {
        let before = self.state(card).card;
        let command = CardCommand::new(VENUE, SELLER, action, AccountId(5));
        let result = self.shop().submit(&Command::Card(Box::new(command.clone())));
        assert_eq!(result.is_ok(), is_allowed, "{command:?} on {before:?}: {result:?}");
        assert_eq!(self.state(card).card != before, is_allowed, "{command:?} on {before:?}");
        self.cards[card].is_adjusted |= is_allowed;
        is_allowed.then_some(())
    }
}
