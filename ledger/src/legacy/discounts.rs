//! The choice of discounts below feature level 15. Recorded logs replay through it, so it must not change.
//!
//! Group discounts are tried in their configured order and stay on the cheapest tickets. Every ticket that a code
//! covers is a use.

use crate::pricing::{CodeDiscount, PriceList, Reduction, TicketPrice};

pub(crate) fn apply_discounts<'n>(
    list: &PriceList<'n>,
    mut without_code: Vec<TicketPrice<'n>>,
    code: Option<&'n CodeDiscount>,
) -> Vec<TicketPrice<'n>> {
    for ticket in without_code.iter_mut().filter(|ticket| ticket.is_covered_by_code) {
        ticket.is_code_use = true;
        ticket.pays_fees &= !code.is_some_and(|code| code.waives_fees);
    }
    let with_code = code.and_then(|code| Some((code, code.reduction?))).map(|(code, reduction)| {
        let mut tickets = without_code.clone();
        for ticket in tickets.iter_mut().filter(|ticket| ticket.is_covered_by_code && !ticket.is_used) {
            ticket.paid = list.reduce(ticket.list, reduction);
            if ticket.paid < ticket.list {
                ticket.name = &code.code;
                ticket.is_discounted_by_code = true;
                ticket.is_used = true;
            }
        }
        apply_group_discounts(list, &mut tickets);
        tickets
    });
    apply_group_discounts(list, &mut without_code);
    let sum = |tickets: &[TicketPrice<'_>]| tickets.iter().map(|ticket| ticket.paid).sum::<i64>();
    with_code.filter(|tickets| sum(tickets) <= sum(&without_code)).unwrap_or(without_code)
}

fn apply_group_discounts<'n>(list: &PriceList<'n>, tickets: &mut [TicketPrice<'n>]) {
    for group in &list.rules.group_discounts {
        let mut unused: Vec<_> = tickets.iter_mut().filter(|ticket| !ticket.is_used).collect();
        unused.sort_by_key(|ticket| ticket.list);
        let size = usize::from(group.min_tickets.max(1));
        let (used, discounted) = match (unused.len() / size, usize::from(group.cheapest)) {
            (0, _) => continue,
            (_, 0) => (unused.len(), unused.len()),
            (groups, cheapest) => (groups * size, groups * cheapest),
        };
        for (rank, ticket) in unused.into_iter().take(used).enumerate() {
            ticket.is_used = true;
            ticket.forbids_partial_returns = !group.allows_partial_returns;
            if rank < discounted {
                ticket.paid = list.reduce(ticket.list, Reduction::Percent(group.percent));
                ticket.name = &group.name;
            }
        }
    }
}
