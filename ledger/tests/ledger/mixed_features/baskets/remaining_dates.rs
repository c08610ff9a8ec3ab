//! Refunding all remaining dates of a basket, which must cost the same as canceling them one by one.

use marquee_ledger::command::Secret;
use marquee_ledger::gift_cards::CreditSource;
use marquee_ledger::ids::CardId;
use marquee_ledger::{Command, OrderId, Refusal, levels};

use super::model::Model;
use crate::packages::remaining_dates::remaining;

impl Model {
    pub(super) fn refund_remaining(&mut self) -> Option<()> {
        self.require_level(levels::WHOLE_PURCHASES)?;
        let index = self
            .pick(|paid| paid.is_paid && !paid.is_disputed() && paid.lines.iter().any(|line| line.is_live))?;
        let lines = self.baskets[index].lines.clone();
        let tickets: Vec<usize> = (0..lines.len())
            .filter(|position| lines[*position].is_live && !lines[*position].is_card())
            .collect();
        let order = self.rng.choice(&lines)?.order;
        let payer = self.baskets[index].payer?;
        let cards_before = self.cards_of(payer).len();
        let is_credit = self.rng.bool();
        let command = if is_credit {
            let source = Box::new(CreditSource::Refund(remaining(order)));
            Command::RefundToCredit { source, secret: Secret(2) }
        } else {
            Command::Refund(Box::new(remaining(order)))
        };
        let result = self.shop().submit(&command);
        if tickets.is_empty() {
            assert_eq!(result, Err(Refusal::NotBooked));
            return None;
        }
        result.unwrap();
        let money: i64 = tickets.iter().map(|position| self.baskets[index].refund_line(*position)).sum();
        let cards = self.cards_of(payer);
        let has_credit = is_credit && money > 0;
        assert_eq!(cards.len(), cards_before + usize::from(has_credit));
        if has_credit {
            let credit = cards.into_iter().find(|id| self.cards.iter().all(|known| known.id != *id))?;
            self.add_card(credit, money, false, Some(index));
        } else {
            self.baskets[index].refunded += money;
        }
        self.reach("RemainingAsCredit", has_credit && tickets.len() > 1);
        self.reach("RemainingBesideCard", lines.iter().any(|line| line.is_live && line.is_card()))
    }

    fn cards_of(&self, payer: OrderId) -> Vec<CardId> {
        let order = self.till.0.order(payer);
        let cards = self.ledger().read(|reader| reader.cards_of_purchase(&order, 0)).unwrap();
        cards.iter().map(|state| state.card.id).collect()
    }
}
