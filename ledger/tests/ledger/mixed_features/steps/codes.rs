//! Promo codes and their limits.

use marquee_ledger::holds::hold::Hold;
use marquee_ledger::pricing::promo_codes::{CodeEdit, CodeUsage, PromoAction, PromoCode, PromoCommand};
use marquee_ledger::pricing::{CodeUse, LineKind, Percent, Reduction};
use marquee_ledger::store::read::Reader;
use marquee_ledger::store::record;
use marquee_ledger::{Command, Currency, Order, OrderId};
use redb::{ReadableTable, TableDefinition};

use super::checkout::VENUE_ID;
use crate::fixture::{NAMESPACE, TestLedger, VENUE, default_terms};
use crate::mixed_features::oracle::Invariant;
use crate::mixed_features::policy::Intent;
use crate::mixed_features::prices::ticket_lines;
use crate::mixed_features::quotes::quote_key;
use crate::mixed_features::world::{Purchase, World};

const CODES: [&str; 3] = ["FEW", "BUDGET", "ANY"];
/// Number of tickets that the code `FEW` discounts.
const USES_MAX: usize = 2;
/// Total discount that the code `BUDGET` grants, in minor units.
const BUDGET: i64 = 900;
pub(crate) const CODE_DISCOUNT: Percent = Percent(333_000);

/// Creates a code with few uses, one with a budget, and an unlimited one.
pub(crate) fn create_codes(ledger: &mut TestLedger, currency: Currency) {
    let event = default_terms().event;
    let any = unlimited_code();
    for (text, code) in [
        ("FEW", code_with_uses(USES_MAX)),
        ("BUDGET", PromoCode { budget: Some(BUDGET), currency: Some(currency), ..any.clone() }),
        ("ANY", any),
    ] {
        let action = PromoAction::Create(Box::new(code), vec![text.to_owned()]);
        ledger
            .apply_command(Command::Promo(Box::new(PromoCommand { partition: VENUE, event, action })))
            .unwrap();
    }
}

impl World {
    pub(crate) fn edit_code(&mut self) -> Option<()> {
        let code =
            PromoCode { code: "FEW".to_owned(), ..code_with_uses(USES_MAX + self.shop.added_uses + 1) };
        self.submit(Command::EditCode(Box::new(CodeEdit::new(VENUE, self.terms.event, code, false)))).ok()?;
        self.shop.added_uses += 1;
        self.reached.insert("CodeEdited");
        Some(())
    }

    /// Counts the discounted tickets of all orders. An exchange carries a discount over without using the code again.
    pub(crate) fn check_code_limits(&mut self) {
        let discounts = |code: &str| -> Vec<i64> {
            let counts = |purchase: &&Purchase| {
                purchase.was_booked() && purchase.replaces.is_none() && !purchase.is_lost
            };
            let lines = self.purchases.iter().filter(counts).flat_map(|purchase| &purchase.lines);
            let lines = lines.filter(|line| matches!(line.kind, LineKind::Ticket(_)) && line.name == code);
            lines.map(|line| line.discount).collect()
        };
        let uses = discounts("FEW").len();
        let spent = discounts("BUDGET").iter().sum::<i64>();
        if uses > USES_MAX || spent > BUDGET {
            self.report(Invariant::CodeKeepsItsLimit, format!("{uses} uses, and a discount of {spent}"));
        }
    }

    /// Returns the uses and the budget that a code has left for a hold that has `reserved` a part of a code.
    pub(crate) fn code_allowance(&self, code: &str, reserved: Option<&CodeUse>) -> (usize, i64) {
        let own = reserved.filter(|reserved| reserved.code == code).cloned().unwrap_or_default();
        let [few, budget, _any] = self.shop.code_usage;
        match code {
            "FEW" => (
                (USES_MAX + self.shop.added_uses).saturating_sub(few.tickets() as usize)
                    + own.tickets as usize,
                i64::MAX,
            ),
            "BUDGET" => (usize::MAX, (BUDGET - budget.discount()).max(0) + own.discount),
            _ => (usize::MAX, i64::MAX),
        }
    }

    /// Returns whether `FEW` has no use left.
    pub(super) fn is_code_used_up(&self) -> bool {
        self.shop.code_usage[0].tickets() as usize >= USES_MAX + self.shop.added_uses
    }

    /// Returns the use of a ticket that the seller canceled, and of the tickets that it replaced.
    pub(crate) fn return_code_use(&mut self, order: OrderId, ticket: usize) {
        let books = self.books.orders.get_mut(&order).unwrap();
        books.returned_uses.insert(ticket);
        if let Some(replacement) = books.order.replacement() {
            let old = replacement.order;
            let origin = books.tickets[ticket].origin;
            self.return_code_use(old, origin);
        }
    }

    /// Compares the codes' counters with the holds and tickets, from feature level 15 on. Only a recovered order may exceed a
    /// limit, because its buyer has already paid.
    pub(crate) fn check_code_usage(&mut self, intent: Intent) {
        let snapshot = self.ledger.snapshot();
        let mut expected = [CodeUsage::default(); 3];
        let position = |taken: &CodeUse| CODES.iter().position(|code| *code == taken.code).unwrap();
        let holds = snapshot
            .open_table(TableDefinition::<&[u8; 16], &[u8]>::new(&format!("{NAMESPACE}/ledger_holds")))
            .unwrap();
        for row in holds.iter().unwrap() {
            let hold: Hold = record::decode(row.unwrap().1.value()).unwrap();
            // A waiting party's new offer has no code, and gets its quote after this check.
            if hold.pricing.is_some_and(|pricing| pricing.code.is_some()) {
                let ordered = hold.order.and_then(|order| self.quotes.get(&order));
                let quote = ordered
                    .unwrap_or_else(|| &self.shop.quotes[&quote_key(hold.performance, hold.places[0])].1);
                let taken = quote.pricing.code.clone().unwrap();
                expected[position(&taken)].held += taken.tickets;
                expected[position(&taken)].held_discount += taken.discount;
            }
        }
        for books in self.books.orders.values().filter(|books| books.was_booked()) {
            let Some(taken) = self.quotes[&books.order.id].pricing.code.as_deref() else { continue };
            let (named, unnamed): (Vec<_>, Vec<_>) =
                ticket_lines(&books.order).into_iter().partition(|line| line.name == taken.code);
            let [kept, kept_unnamed] = [&named, &unnamed].map(|lines| {
                Vec::from_iter(
                    lines.iter().filter(|line| !books.returned_uses.contains(&line.ticket().unwrap())),
                )
            });
            let usage = &mut expected[position(taken)];
            let discount = kept.iter().map(|line| line.discount).sum::<i64>();
            if let Some(replacement) = books.order.replacement() {
                // An exchange takes no further use, and only the growth of the discount.
                let old = &self.books.orders[&replacement.order].tickets;
                let offers = kept.iter().map(|line| books.tickets[line.ticket().unwrap()]);
                let growth = offers
                    .map(|new| new.code_discount.unwrap_or(0) - old[new.origin].code_discount.unwrap_or(0));
                usage.used_discount += if books.returned_uses.is_empty() {
                    taken.discount.min(discount)
                } else {
                    taken.discount.min(growth.sum())
                };
            } else {
                // A ticket that only saves its fees has the name of its group or tier.
                usage.used +=
                    (kept.len() + kept_unnamed.len().min(taken.tickets as usize - named.len())) as u32;
                usage.used_discount += discount;
            }
        }
        let reader = Reader::open(&snapshot, NAMESPACE).unwrap();
        let counted = CODES.map(|code| reader.code_usage(VENUE, self.terms.event, code).unwrap());
        let before = std::mem::replace(&mut self.shop.code_usage, expected);
        let is_within = expected[0].tickets()
            <= before[0].tickets().max((USES_MAX + self.shop.added_uses) as u32)
            && expected[1].discount() <= before[1].discount().max(BUDGET);
        let holds = counted == expected && (is_within || matches!(intent, Intent::Recovers | Intent::Adopts));
        self.reached.extend((expected[0].used < before[0].used).then_some("CodeUseReturned"));
        self.require(holds, Invariant::CodeKeepsItsLimit, &(counted, expected));
    }
}

pub(crate) fn code_use(order: &Order) -> Option<&CodeUse> {
    order.pricing.as_ref()?.code.as_deref()
}

fn unlimited_code() -> PromoCode {
    let reduction = Some(Reduction::Percent(CODE_DISCOUNT));
    PromoCode { reduction, venue: Some(VENUE_ID), is_active: true, ..PromoCode::default() }
}

fn code_with_uses(uses: usize) -> PromoCode {
    PromoCode { max_uses: Some(uses as u32), waives_fees: true, ..unlimited_code() }
}
