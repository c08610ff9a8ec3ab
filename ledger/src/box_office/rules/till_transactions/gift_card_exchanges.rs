//! An exchange at a till whose difference gift cards pay.

use super::baskets::OpenTill;
use super::validate_tender;
use crate::apply::{CommandResult, LedgerEntry};
use crate::box_office::rules::tills::Clerk;
use crate::box_office::till::{Return, Sale, TillTransaction};
use crate::box_office::till_basket::{BasketAmounts, ReceiptSupplement};
use crate::command::Outcome;
use crate::gift_cards::{CardCredential, CardRefusal, SaleItem, SplitRules};
use crate::levels;
use crate::refusal::Refusal;

impl LedgerEntry<'_> {
    pub(super) fn exchange_with_cards(
        &mut self,
        mut at: OpenTill<'_>,
        sale: &Sale,
        back: &Return,
        entered: &[CardCredential],
    ) -> CommandResult {
        let request = at.request;
        let clerk = Clerk { actor: at.clerk(0), permissions: request.permissions };
        let till_transaction = TillTransaction {
            sale: Some(sale.clone()),
            back: Some(back.clone()),
            tender: request.tender.clone(),
            expected: request.expected,
        };
        let mut checked = self.check_till_exchange(request.till, &at.session, &till_transaction, &clerk)?;
        if self.level < levels::SHARED_RECOVERY {
            self.check_sales_open(sale.performance.partition())?;
        }
        let selling = &mut checked.selling;
        let item = SaleItem {
            performance: sale.performance,
            event: self.inventory(sale.performance)?.offer.terms.event,
            places: &mut selling.priced.places,
            pricing: selling.priced.pricing.get_or_insert_default().as_mut(),
            exchange_credit: Some(checked.replacement.credit),
        };
        let rules = SplitRules { currency: selling.currency, minimum_charge: 0, is_online: false };
        selling.cards = self.card_rows().split(entered, &mut [item], rules)??;
        if selling.cards.parts.is_empty() {
            return Err(Refusal::Card { index: 0, reason: CardRefusal::NotApplicable }.into());
        }
        selling.payments =
            till_transaction.tender.sale_payments(selling.cards.rest, at.session.cash_increment)?;
        if request.is_quote {
            let (amount, _by_terminal) = validate_tender(
                &at.till,
                &at.session,
                &till_transaction,
                Some(&*selling),
                Some(&checked.returning),
            )?;
            return Ok(Outcome::TillQuote(Box::new(BasketAmounts {
                amount,
                payments: till_transaction.tender.totals(amount, &selling.payments).to_payments(),
                cards: selling.cards.paid_for(0),
                prices: selling.priced.places.iter().map(|place| place.price).collect(),
                lines: selling.priced.lines().to_vec(),
            })));
        }
        let number = at.receipt(0);
        let cards = selling.cards.parts.iter().map(|part| (part.card, part.amount)).collect();
        let supplement = ReceiptSupplement {
            first_receipt: number,
            last_receipt: number,
            cards,
            issued: None,
            confirmed_at_ms: None,
        };
        let (amount, event) = self.settle_till_exchange(
            request.till,
            &mut at.till,
            &at.session,
            &till_transaction,
            &clerk,
            checked,
        )?;
        self.issue_basket_receipt(&mut at, amount, event, &supplement)
    }
}
