//! Voiding a till's basket, and returning tickets for credit.

use super::baskets::{OpenTill, ReceiptPart};
use super::{CheckedReturn, ReturnTarget};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::member::ClerkPermission;
use crate::box_office::payments::SPLIT_METHOD;
use crate::box_office::rules::tills::check_currency;
use crate::box_office::rules::{check_same_venue, not_found_refusal};
use crate::box_office::till::{INVOICE_METHOD, PendingCardPayment, Receipt, Return, Tender};
use crate::box_office::till_basket::{BasketAmounts, ReceiptSupplement};
use crate::box_office::till_exchange::PricedReturn;
use crate::command::Outcome;
use crate::ids::CardId;
use crate::orders::order::Order;
use crate::orders::rules::history::Cause;
use crate::refunds::rules::cancellations::resolve_ticket_indices;
use crate::refusal::Refusal;
use crate::store::rows::OfficeRows;

/// Stands for the new credit until all checks have passed.
const NEW_CREDIT: CardId = CardId(0);

impl LedgerEntry<'_> {
    pub(super) fn void_till_basket(
        &mut self,
        at: OpenTill<'_>,
        receipt: u64,
        reason: &str,
        frees_used_seats: bool,
    ) -> CommandResult {
        let till = at.request.till;
        let basket: Option<ReceiptSupplement> = self.tables.offices.one(till.0, receipt.into())?;
        let mut tickets = Vec::new();
        for number in basket.iter().flat_map(|basket| basket.first_receipt..=basket.last_receipt) {
            let receipt: Option<Receipt> = self.tables.offices.one(till.0, number.into())?;
            if let Some(id) = receipt.and_then(|receipt| receipt.ticket_order_id()) {
                let order = self.load_order(id)?;
                tickets.push((order.valid_ticket_indices(), order));
            }
        }
        let (returns, amounts) = self.check_returns(&at, tickets, None, frees_used_seats)?;
        if at.request.is_quote {
            return Ok(Outcome::TillQuote(Box::new(amounts)));
        }
        // All checks passed; no rejection past this point.
        self.apply_returns(at, returns, reason)
    }

    pub(super) fn return_for_credit(&mut self, at: OpenTill<'_>, back: &Return) -> CommandResult {
        let request = at.request;
        check_same_venue(request.till.office(), back.order.partition(), Refusal::UnknownOrder)?;
        request.permissions.require(ClerkPermission::Refund)?;
        let order = self.load_order(back.order)?;
        self.check_sale_confirmed(&order)?;
        self.check_refunds_open(&order)?;
        let tickets = resolve_ticket_indices(&order, back.tickets.as_deref().unwrap_or_default())?;
        if back.tickets.as_ref().is_some_and(Vec::is_empty) {
            return Err(Refusal::EmptySelection.into());
        }
        let (returns, amounts) =
            self.check_returns(&at, vec![(tickets, order)], Some(NEW_CREDIT), back.frees_used_seats)?;
        if request.is_quote {
            return Ok(Outcome::TillQuote(Box::new(amounts)));
        }
        // All checks passed; no rejection past this point.
        self.with_credit(back.order.partition(), request.secret, |entry| {
            entry.apply_returns(at, returns, &back.reason)
        })
    }

    /// Checks returns from orders of one purchase. Each is priced as if the earlier ones were made.
    fn check_returns(
        &self,
        at: &OpenTill<'_>,
        tickets: Vec<(Vec<usize>, Order)>,
        credit: Option<CardId>,
        frees_used_seats: bool,
    ) -> Result<(Vec<CheckedReturn>, BasketAmounts), ApplyError> {
        let mut state = self.load_purchase(&tickets.first().ok_or_else(|| not_found_refusal("basket"))?.1)?;
        let mut amounts = BasketAmounts::default();
        let mut returns = Vec::new();
        let mut has_effect = false;
        for (chosen, order) in tickets {
            let currency = order.currency;
            check_currency(&at.session, currency)?;
            self.check_pending_card_payment(at.request.till, order.id)?;
            let (mut priced, after) = PricedReturn::plan_return(
                &order,
                state,
                &chosen,
                at.session.cash_increment,
                self.steps,
                credit,
            )?;
            state = after;
            // The cast is safe: an order has at most 200 tickets.
            priced.lines.used = self.used_among(&order, &chosen)?.len() as u16;
            let totals = refund_tender(&priced).totals(-priced.lines.amount, &priced.lines.payments);
            amounts.payments.extend(totals.to_payments());
            amounts.amount -= priced.lines.amount;
            amounts.cards += priced.paid_by_cards();
            let is_empty = chosen.is_empty() && priced.lines.amount == 0;
            let undo = ReturnTarget::Tickets(Box::new(order), chosen);
            let checked = CheckedReturn { priced, currency, undo, frees_used_seats };
            if !is_empty {
                self.check_return_rules(
                    at.request.till,
                    &at.session,
                    &checked,
                    false,
                    at.request.permissions,
                )?;
                has_effect = true;
            }
            returns.push(checked);
        }
        if !has_effect {
            return Err(Refusal::NotBooked.into());
        }
        at.check_totals(amounts.amount, amounts.payments.iter().collect(), None)?;
        Ok((returns, amounts))
    }

    fn apply_returns(
        &mut self,
        mut at: OpenTill<'_>,
        returns: Vec<CheckedReturn>,
        reason: &str,
    ) -> CommandResult {
        let id = at.request.till;
        let mut parts = Vec::with_capacity(returns.len());
        let mut card_due = 0;
        for (index, mut back) in returns.into_iter().enumerate() {
            if let ReturnTarget::Tickets(order, _chosen) = &mut back.undo {
                // An earlier return may have refunded from this order's payment.
                **order = self.load_linked_order(order.id)?;
            }
            let mut cards = back.priced.cards.clone();
            let mut issued = None;
            for part in cards.iter_mut().filter(|part| part.0 == NEW_CREDIT) {
                issued = self.credit.map(|(card, _secret)| card);
                part.0 = issued.unwrap_or(NEW_CREDIT);
            }
            let tender = refund_tender(&back.priced);
            let cause = Cause { reason, actor: at.clerk(index) };
            let receipt = at.receipt(index);
            let lines =
                self.apply_return(id, &mut at.till, receipt, back, at.session.cash_increment, &cause)?;
            card_due += tender.totals(-lines.amount, &lines.payments).card;
            parts.push(ReceiptPart { lines, tender, cards, issued });
        }
        let receipt = at.receipt(parts.len() - 1);
        let order = parts[parts.len() - 1].lines.order;
        let due = PendingCardPayment { receipt, order, amount: card_due };
        self.open_card_payment(id, &mut at.till, due, Some(order))?;
        self.announce_confirmed_sale(id, &at.till, order)?;
        self.issue_basket_receipts(at, parts, Some(reason))
    }
}

fn refund_tender(priced: &PricedReturn) -> Tender {
    match priced.method.as_deref() {
        Some(SPLIT_METHOD) => Tender::Split { card: 0, given: None },
        Some("card") => Tender::Card,
        Some(INVOICE_METHOD) => Tender::Invoice { to: String::new() },
        _cash => Tender::Cash { given: None },
    }
}
