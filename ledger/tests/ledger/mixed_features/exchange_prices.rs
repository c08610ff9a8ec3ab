//! The order lines of an exchange, computed from the rules in `docs/exchanges.md` and the model's books.

use std::cmp::Reverse;

use marquee_ledger::PerformanceId;
use marquee_ledger::checkout::input::HoldOptions;
use marquee_ledger::pricing::{CodeUse, LineKind, LineRefund, OrderLine, Pricing};

use super::books::OrderBooks;
use super::policy::{group_of, policy_refund};
use super::prices::{Quote, TicketOffer, ticket_lines};
use super::sale_prices::{Fare, Tariff, TicketType, set_amount};
use super::steps::codes::code_use;

pub(super) struct Exchange<'e> {
    pub(super) tariff: Tariff<'e>,
    pub(super) performance: PerformanceId,
    pub(super) seats: Vec<TicketType>,
    /// The purchase, starting with its first order. Empty below feature level 15.
    pub(super) chain: &'e [OrderBooks],
    pub(super) old: &'e OrderBooks,
    /// The replaced tickets, in ascending order.
    pub(super) tickets: Vec<usize>,
    pub(super) is_by_buyer: bool,
    pub(super) waives_difference: bool,
    pub(super) has_full_refund: bool,
    /// From feature level 22 on, the donation stays with its order.
    pub(super) moves_donation: bool,
    /// The unused part of the code `BUDGET`.
    pub(super) budget: i64,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Likeness {
    SameCategory,
    SameListPrice,
    SameConcession,
    Different,
}

/// The replaced ticket of a new seat.
type Pair = (Likeness, usize);

impl Exchange<'_> {
    pub(super) fn quote(&self) -> Quote {
        let pairs = self.pair();
        let mut quote = self.choose_grouping(&pairs);
        let lines = &mut quote.pricing.lines;
        lines.extend(self.carried_lines(None));
        let tickets = self.tickets.iter().copied().map(Some);
        let old = Vec::from_iter(tickets.chain([None]).flat_map(|ticket| self.carried_lines(ticket)));
        let mut growth = vec![0_i64; quote.offers.len()];
        for (index, offer) in quote.offers.iter_mut().enumerate() {
            let excess = if self.waives_difference { total(&*lines) - total(&old) } else { 0 };
            let mut own = Vec::from_iter(lines.iter_mut().filter(|line| line.ticket() == Some(index)));
            let increase = total(own.iter().map(|line| &**line)) - self.old.ticket_amounts(offer.origin)[1];
            let waived = excess.min(increase).max(0);
            offer.price -= waived.min(own[0].amount());
            offer.needs_group &= waived == 0;
            deduct(own.iter_mut().map(|line| &mut **line), waived);
            let discount = (own[0].discount - offer.inherited).max(0);
            offer.group_discount = if own[0].name == "Group" { discount } else { 0 };
            if own[0].name == self.code() {
                // A ticket that keeps its price has only the waivers of earlier exchanges.
                let inherited = self.old.tickets[offer.origin].inherited;
                let is_unchanged = ticket_lines(&self.old.order).get(offer.origin).is_some_and(|before| {
                    before.name == own[0].name
                        && before.list_price == own[0].list_price
                        && discount <= before.discount - inherited
                });
                if let Some(earlier) = offer.code_discount.filter(|_earlier| !is_unchanged) {
                    growth[index] = (discount - earlier).max(0);
                }
            } else if own[0].name == "Tier" && discount > 0 && quote.pricing.forbids_partial_returns {
                own[0].name.clear();
            }
        }
        let taken = quote.pricing.code.as_ref().map_or(0, |taken| taken.discount);
        self.share_budget(&mut quote.offers, &growth, taken);
        self.tariff.split_tax(lines);
        // Money that was not refundable must not pay for a fee that is.
        let kept = |lines: &[OrderLine]| -> i64 {
            lines
                .iter()
                .map(|line| line.amount() - policy_refund(&self.old.order, line.refund, line.amount()))
                .sum()
        };
        if self.is_by_buyer
            && !self.has_full_refund
            && kept(&old) - kept(lines) > (total(&old) - total(&*lines)).max(0)
        {
            for line in lines
                .iter_mut()
                .filter(|line| line.refund == LineRefund::Refunded && line.kind != LineKind::Donation)
            {
                line.refund = LineRefund::ByPolicy;
            }
        }
        quote
    }

    /// Raises the tickets' code discounts by the `budget` that the exchange takes, in proportion to the `growth` of their
    /// lines' discounts. The rest of that growth was waived.
    fn share_budget(&self, offers: &mut [TicketOffer], growth: &[i64], mut budget: i64) {
        let step = self.old.order.currency.price_step();
        for (index, offer) in offers.iter_mut().enumerate() {
            let rest: i64 = growth[index..].iter().sum();
            let share =
                if rest > budget { growth[index] * budget / rest / step * step } else { growth[index] };
            offer.code_discount = offer.code_discount.map(|earlier| earlier + share);
            budget -= share;
        }
    }

    /// Below feature level 15, the replaced tickets count for their price, as far as the old order's `funds` reach. A buyer
    /// gets the surplus as in a cancellation.
    pub(super) fn older_quote(&self, funds: i64) -> Quote {
        let order = &self.old.order;
        let replaced = Vec::from_iter(
            order
                .lines()
                .iter()
                .filter(|line| {
                    line.ticket().map_or_else(|| self.takes_last_ticket(), |own| self.tickets.contains(&own))
                })
                .cloned(),
        );
        let available = funds.clamp(0, total(&replaced));
        let pricing = self.older_pricing(available);
        let credit = available.min(total(&pricing.lines));
        let surplus = available - credit;
        let mut fee = 0;
        if self.is_by_buyer && !self.has_full_refund {
            let retained =
                |lines: &[OrderLine]| total(lines.iter().filter(|line| line.refund == LineRefund::Retained));
            let dropped_fees = (retained(&replaced) - retained(&pricing.lines)).clamp(0, surplus);
            fee = surplus - policy_refund(order, LineRefund::ByPolicy, surplus - dropped_fees);
            fee -= fee % order.currency.price_step();
        }
        Quote {
            older_settlement: Some([total(&replaced), credit, surplus - fee, fee]),
            moves_extras: self.takes_last_ticket(),
            ..Quote::of_sale(pricing, true)
        }
    }

    /// A seat of equal list price keeps a ticket's lines, and the others are a sale without a code. A waiver lowers the
    /// total to the `available` credit.
    fn older_pricing(&self, available: i64) -> Pricing {
        let tariff = self.tariff;
        let order = &self.old.order;
        let mut unpaired = self.tickets.clone();
        let lines_of = |lines: &[OrderLine], ticket| {
            Vec::from_iter(lines.iter().filter(|line| line.ticket() == ticket).cloned())
        };
        let kept = Vec::from_iter(self.seats.iter().map(|seat| {
            let is_equal = |old: &usize| {
                order.tickets[*old].place.concession == seat.1 && self.has_list_price(*seat, *old)
            };
            Some(unpaired.remove(unpaired.iter().position(is_equal)?))
        }));
        let others =
            Vec::from_iter(self.seats.iter().zip(&kept).filter(|pair| pair.1.is_none()).map(|pair| *pair.0));
        let mut pricing = tariff.price_sale(&others, &HoldOptions::default(), (0, 0));
        let sold = std::mem::take(&mut pricing.lines);
        let mut positions = 0..;
        for (index, origin) in kept.iter().enumerate() {
            let mut lines = if origin.is_some() {
                lines_of(order.lines(), *origin)
            } else {
                lines_of(&sold, positions.next())
            };
            if std::mem::replace(&mut lines[0].tax_rate, tariff.rate()) != tariff.rate() {
                let amount = lines[0].amount();
                set_amount(&mut lines[0], amount);
            }
            pricing.lines.extend(renumber(lines, index));
            pricing.forbids_partial_returns |=
                origin.is_some() && order.pricing.as_ref().unwrap().forbids_partial_returns;
        }
        pricing
            .lines
            .extend(lines_of(order.lines(), None).into_iter().filter(|_extra| self.takes_last_ticket()));
        if self.waives_difference {
            let excess = total(&pricing.lines) - available;
            let mut lines = Vec::from_iter(&mut pricing.lines);
            lines.sort_by_key(|line| line.ticket().is_none_or(|index| kept[index].is_some()));
            deduct(lines, excess);
        }
        pricing
    }

    /// Pairs the most similar seats and tickets first, and among those the most expensive seats.
    fn pair(&self) -> Vec<Pair> {
        let mut pairs: Vec<Option<Pair>> = vec![None; self.seats.len()];
        let mut unpaired = self.tickets.clone();
        while !unpaired.is_empty() {
            let open = self.seats.iter().enumerate().filter(|(index, _seat)| pairs[*index].is_none());
            let candidates = open.flat_map(|(index, seat)| {
                unpaired.iter().map(move |old| {
                    (self.likeness(*seat, *old), Reverse(self.tariff.configured_price(*seat)), index, *old)
                })
            });
            let (likeness, _price, index, old) = candidates.min().unwrap();
            pairs[index] = Some((likeness, old));
            unpaired.retain(|other| *other != old);
        }
        pairs.into_iter().flatten().collect()
    }

    fn likeness(&self, seat: TicketType, ticket: usize) -> Likeness {
        let old = self.old.order.tickets[ticket].place;
        if seat.1 != old.concession {
            Likeness::Different
        } else if (self.performance, seat.0) == (self.old.order.performance, old.category) {
            Likeness::SameCategory
        } else if self.has_list_price(seat, ticket) {
            Likeness::SameListPrice
        } else {
            Likeness::SameConcession
        }
    }

    fn has_list_price(&self, seat: TicketType, ticket: usize) -> bool {
        self.tariff.gross(self.tariff.fare(seat).list) == self.carried_lines(Some(ticket))[0].list_price
    }

    /// Equal seats give up their prices if their whole group is priced again, or if they earn a new group's discount.
    fn choose_grouping(&self, pairs: &[Pair]) -> Quote {
        let [mut separate, together] = [false, true].map(|regroups| self.price_tickets(pairs, regroups));
        let group = group_of(self.chain, self.old.order.id);
        let furthest = pairs.iter().max().unwrap().0;
        separate.pricing.forbids_partial_returns |= !group.is_empty();
        let regroups = if group.is_empty() {
            let saves = |counts: fn(&&OrderLine) -> bool| {
                total(together.pricing.lines.iter().filter(counts))
                    < total(separate.pricing.lines.iter().filter(counts))
            };
            furthest > Likeness::SameCategory
                && saves(|_line| true)
                && saves(|line| matches!(line.kind, LineKind::Ticket(_)))
        } else {
            furthest > Likeness::SameListPrice
                && group.iter().flat_map(|books| books.order.valid_tickets()).count() == pairs.len()
                && group.iter().flat_map(|books| &books.lines).all(|line| line.withheld == 0)
        };
        if regroups { together } else { separate }
    }

    fn price_tickets(&self, pairs: &[Pair], regroups: bool) -> Quote {
        let is_repriced = |(likeness, origin): Pair| {
            let line = &self.carried_lines(Some(origin))[0];
            let has_code = line.discount > 0 && !line.name.is_empty() && line.name == self.code();
            likeness > Likeness::SameListPrice || (regroups && !has_code)
        };
        let repriced = Vec::from_iter(
            self.seats.iter().copied().zip(pairs.iter().copied()).filter(|seat| is_repriced(seat.1)),
        );
        let (fares, discount) = self.fares(&repriced);
        let mut fresh = self.tariff.ticket_lines(&fares).into_iter().zip(&fares);
        let mut pricing = self.tariff.pricing(Vec::new(), &fares);
        let mut offers = Vec::new();
        for (index, pair @ (_likeness, origin)) in pairs.iter().copied().enumerate() {
            let before = self.old.tickets[origin];
            let [price, open] = self.old.ticket_amounts(origin);
            let mut offer = TicketOffer { origin, inherited: before.inherited + price - open, ..before };
            let mut lines = self.carried_lines(Some(origin));
            offer.is_repriced = is_repriced(pair);
            if offer.is_repriced {
                let (mut new, fare) = fresh.next().unwrap();
                offer.list = new[0].list_price;
                offer.price = new[0].amount();
                offer.needs_group = fare.is_in_group && pricing.forbids_partial_returns;
                deduct(&mut new, offer.inherited);
                // A nonrefundable fee moves to the new ticket, unless that has one that is at least as high.
                if let Some(fee) =
                    lines.pop().filter(|fee| fee.refund == LineRefund::Retained && !self.has_full_refund)
                    && fee.amount() > total(&new[1..])
                {
                    new = vec![new.swap_remove(0), fee];
                }
                lines = new;
            }
            pricing.lines.extend(renumber(lines, index));
            offers.push(offer);
        }
        pricing.lines.extend(self.missing_order_fee(&fares));
        if offers.iter().any(|offer| offer.code_discount.is_some()) {
            pricing.code = Some(Box::new(CodeUse { code: self.code().to_owned(), tickets: 0, discount }));
        }
        Quote {
            pricing,
            offers,
            is_older: false,
            older_settlement: None,
            has_full_refund: self.has_full_refund,
            moves_extras: self.takes_last_ticket(),
            is_ordered: false,
        }
    }

    /// Returns the fares of the seats that are priced again, and the budget that their code's higher discounts take.
    fn fares(&self, seats: &[(TicketType, Pair)]) -> (Vec<Fare>, i64) {
        let tariff = self.tariff;
        let listed = seats.iter().map(|&(seat, (likeness, origin))| {
            if likeness != Likeness::SameCategory || self.has_list_price(seat, origin) {
                return tariff.fare(seat);
            }
            let list = tariff.configured_for(self.old.tickets[origin].list);
            Fare { list, paid: list, ..Fare::default() }
        });
        let counted = |index: usize| self.old.tickets[seats[index].1.1].code_discount;
        let covered = Vec::from_iter((0..seats.len()).filter(|index| counted(*index).is_some()));
        let mut fares = tariff.discount(listed.collect(), self.code(), &covered);
        let mut taken = 0;
        for (index, fare) in fares.iter_mut().enumerate().filter(|(_index, fare)| fare.has_code_discount) {
            let without_budget = tariff.gross(fare.list) - counted(index).unwrap();
            if self.code() == "BUDGET" {
                fare.paid = fare.paid.max(tariff.configured_for(without_budget - (self.budget - taken)));
            }
            taken += (without_budget - tariff.gross(fare.paid)).max(0);
        }
        (fares, taken)
    }

    /// A buyer pays what a direct purchase would have cost more in order fees.
    fn missing_order_fee(&self, fares: &[Fare]) -> Option<OrderLine> {
        let mut fee = self.tariff.order_fee(fares).filter(|_fee| self.is_by_buyer)?;
        let lines = self.chain.iter().flat_map(|books| books.order.lines().iter().zip(&books.lines));
        let paid = lines.filter(|(ordered, line)| ordered.kind == LineKind::OrderFee && line.is_sold);
        fee.list_price -= paid.map(|(ordered, _line)| ordered.list_price).sum::<i64>();
        (fee.list_price > 0).then_some(OrderLine { net: fee.list_price, ..fee })
    }

    /// Returns the lines of an old ticket, or the extras that move, at their open amounts and the new tax rate.
    fn carried_lines(&self, ticket: Option<usize>) -> Vec<OrderLine> {
        let old = &self.old.order;
        let old_rate = old.pricing.as_ref().and_then(|pricing| pricing.tax).map(|tax| tax.rate);
        let mut carried = Vec::new();
        let mut chain = Vec::from_iter(self.chain.iter().filter(|books| books.order.id != old.id));
        chain.insert(chain.partition_point(|books| books.order.id < old.id), self.old);
        for OrderBooks { order, lines, .. } in chain {
            for (index, booked) in lines.iter().enumerate().filter(|(_index, line)| line.ticket == ticket) {
                let plain = || self.tariff.line(LineKind::Ticket(0), "", booked.price.gross(), 0);
                let mut line = order.lines().get(index).cloned().unwrap_or_else(plain);
                if line.tax_rate == old_rate && !matches!(line.kind, LineKind::OrderFee | LineKind::Donation)
                {
                    line.tax_rate = self.tariff.rate();
                }
                set_amount(&mut line, booked.open.gross());
                let moves = if booked.is_add_on && self.performance != old.performance {
                    booked.is_sold && order.performance == old.performance && self.moves_add_ons()
                } else if line.kind == LineKind::Donation && !self.moves_donation {
                    false
                } else {
                    order.id == old.id && (ticket.is_some() || (booked.is_sold && self.takes_last_ticket()))
                };
                carried.extend(moves.then_some(line));
            }
        }
        carried
    }

    /// Add-ons leave a performance with its last ticket, if the new one offers them.
    fn moves_add_ons(&self) -> bool {
        let here = self.chain.iter().filter(|books| books.order.performance == self.old.order.performance);
        here.flat_map(|books| books.order.valid_tickets()).count() == self.tickets.len()
            && !self.tariff.terms.rules().add_ons.is_empty()
    }

    fn takes_last_ticket(&self) -> bool {
        self.old.order.valid_ticket_indices() == self.tickets
    }

    fn code(&self) -> &str {
        code_use(&self.chain[0].order).map_or("", |taken| &taken.code)
    }
}

fn total<'l>(lines: impl IntoIterator<Item = &'l OrderLine>) -> i64 {
    lines.into_iter().map(OrderLine::amount).sum()
}

/// Takes up to `amount` off the lines, one after the other.
fn deduct<'l>(lines: impl IntoIterator<Item = &'l mut OrderLine>, mut amount: i64) {
    for line in lines {
        let part = amount.min(line.amount());
        if part > 0 {
            set_amount(line, line.amount() - part);
            amount -= part;
        }
    }
}

fn renumber(lines: Vec<OrderLine>, ticket: usize) -> impl Iterator<Item = OrderLine> {
    let kinds = [LineKind::Ticket(ticket as u8), LineKind::TicketFee(ticket as u8)];
    lines.into_iter().zip(kinds).map(|(line, kind)| OrderLine { kind, ..line })
}
