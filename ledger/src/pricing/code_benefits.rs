//! Choosing the tickets that benefit from a promo code. Only they count as uses.

use std::cmp::Reverse;

use super::calculation::{Basket, CodeDiscount, PriceList, SaleKind, TicketPrice};
use super::sales_rules::{Fee, FeeScope};

/// The part of a promo code's limits that one sale may take.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CodeAllowance<'a> {
    /// Number of tickets.
    pub(crate) uses: u32,
    /// The sum of their discounts, including tax.
    pub(crate) budget: i64,
    /// Indices of the seats that cannot be bought without the code.
    pub(crate) unlocked: &'a [usize],
}

impl CodeAllowance<'_> {
    pub(crate) const UNLIMITED: Self = Self { uses: u32::MAX, budget: i64::MAX, unlocked: &[] };
}

impl<'r> PriceList<'r> {
    /// Applies the basket's code and the group discounts to tickets that have their list prices.
    pub(super) fn apply_discounts(
        &self,
        mut tickets: Vec<TicketPrice<'r>>,
        basket: &Basket<'r>,
        allowance: CodeAllowance<'_>,
    ) -> Vec<TicketPrice<'r>> {
        let Some(code) = basket.code else {
            self.apply_group_discounts(&mut tickets);
            return tickets;
        };
        let chosen = self.choose_tickets(&tickets, code, allowance);
        let mut with_code = tickets.clone();
        for index in &chosen {
            let ticket = &mut with_code[*index];
            let paid = self.price_with_code(ticket, code);
            if paid < ticket.paid {
                ticket.name = &code.code;
                ticket.paid = paid;
                ticket.is_discounted_by_code = true;
                ticket.is_used = true;
            }
        }
        self.apply_group_discounts(&mut with_code);
        self.apply_group_discounts(&mut tickets);
        let sum = |tickets: &[TicketPrice<'_>]| tickets.iter().map(|ticket| ticket.paid).sum::<i64>();
        if sum(&with_code) < sum(&tickets) {
            tickets = with_code;
        }

        let is_whole_order =
            tickets.iter().enumerate().all(|(index, ticket)| !ticket.pays_fees || chosen.contains(&index));
        for index in chosen {
            let ticket = &mut tickets[index];
            let is_waived = code.waives_fees && ticket.pays_fees;
            ticket.pays_fees &= !is_waived;
            ticket.is_code_use = ticket.is_discounted_by_code
                || allowance.unlocked.contains(&index)
                || (is_waived && self.waiver_saves(ticket.paid, basket.kind, is_whole_order));
            if ticket.is_code_use && ticket.name.is_empty() {
                ticket.name = &code.code;
            }
        }
        tickets
    }

    /// Returns the unlocked tickets, then those that save the most, as far as the allowance reaches. The result
    /// exceeds an allowance that is too small for the unlocked tickets or for any ticket at all, so that the check of
    /// the limits rejects the sale instead of silently ignoring the code.
    fn choose_tickets(
        &self,
        tickets: &[TicketPrice<'_>],
        code: &CodeDiscount,
        allowance: CodeAllowance<'_>,
    ) -> Vec<usize> {
        let mut candidates = Vec::new();
        for (index, ticket) in tickets.iter().enumerate().filter(|(_index, ticket)| ticket.is_covered_by_code)
        {
            let paid = self.price_with_code(ticket, code);
            let discount = self.with_tax(ticket.paid, None) - self.with_tax(paid, None);
            let is_unlocked = allowance.unlocked.contains(&index);
            if is_unlocked || discount > 0 || (code.waives_fees && ticket.pays_fees) {
                candidates.push((is_unlocked, discount, index));
            }
        }
        candidates.sort_by_key(|&(is_unlocked, discount, index)| {
            Reverse((is_unlocked, discount, tickets[index].list))
        });
        let mut chosen = Vec::new();
        let mut budget = allowance.budget;
        for &(is_unlocked, discount, index) in &candidates {
            if is_unlocked || (chosen.len() < allowance.uses as usize && discount <= budget) {
                chosen.push(index);
                budget -= discount;
            }
        }
        if chosen.is_empty() {
            chosen.extend(candidates.first().map(|&(_is_unlocked, _discount, index)| index));
        }
        chosen
    }

    fn price_with_code(&self, ticket: &TicketPrice<'_>, code: &CodeDiscount) -> i64 {
        code.reduction.map_or(ticket.paid, |reduction| self.reduce(ticket.paid, reduction))
    }

    /// Returns whether waiving the fees of a ticket that costs `price` saves money. The fixed part of an order fee is
    /// saved only if the whole order is waived.
    fn waiver_saves(&self, price: i64, kind: SaleKind, is_whole_order: bool) -> bool {
        let remaining = |fee: &Fee| if is_whole_order { 0 } else { self.fee_amount(fee, 0) };
        self.fees(FeeScope::Ticket, kind).any(|fee| self.fee_amount(fee, price) > 0)
            || self.fees(FeeScope::Order, kind).any(|fee| self.fee_amount(fee, price) > remaining(fee))
    }
}
