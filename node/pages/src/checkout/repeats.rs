//! The question whether a second choice of a performance, package or card adds to the first or replaces it.
//!
//! A buyer who goes back and chooses again usually means to replace. Browsers do not submit the order until the buyer has
//! answered. The form carries the answer, and the holds do not store it.

use marquee_ledger::HoldId;
use marquee_texts::Texts;
use marquee_views::orders::performance_text::describe_performance;

use super::basket::{Basket, BasketLine, format_holds};
use super::form::CheckoutForm;
use crate::site::page_context::PageContext;

/// One question in `checkout_notices.html`.
pub(super) struct RepeatedChoice {
    /// A hold of the latest choice.
    pub(crate) hold: HoldId,
    /// The holds that replacing releases.
    pub(super) earlier_holds: String,
    pub(crate) name: String,
    pub(super) earlier: String,
    pub(super) latest: String,
    pub(super) together: String,
    /// The name of the checkbox that confirms all choices.
    pub(crate) field: String,
    pub(super) is_confirmed: bool,
}

impl RepeatedChoice {
    pub(crate) fn list(page_context: &PageContext, basket: &Basket, form: &CheckoutForm) -> Vec<Self> {
        let texts = page_context.texts();
        let mut newest_first: Vec<&BasketLine> = basket.lines.iter().collect();
        newest_first.sort_by_key(|line| std::cmp::Reverse(line.id));
        let mut covered = Vec::<HoldId>::new();
        let mut questions = Vec::new();
        for line in newest_first {
            let earlier = basket.earlier_choices(line);
            if earlier.is_empty() || covered.contains(&line.id) {
                continue;
            }
            let latest = basket.set_of(line);
            let together = [earlier.as_slice(), latest.as_slice()].concat();
            covered.extend(together.iter().map(|line| line.id));
            let field = confirmation_field(line);
            questions.push(Self {
                hold: line.id,
                earlier_holds: format_holds(&earlier.iter().map(|line| line.id).collect::<Vec<_>>()),
                name: line.package_name().map_or_else(
                    || describe_performance(texts, &line.details, page_context.app.now_ms()),
                    str::to_owned,
                ),
                earlier: describe_choice(texts, line, &earlier),
                latest: describe_choice(texts, line, &latest),
                together: describe_choice(texts, line, &together),
                is_confirmed: form.field(&field) == "yes",
                field,
            });
        }
        questions
    }
}

/// Returns the name of the checkbox that confirms `line` together with its earlier choices.
pub(super) fn confirmation_field(line: &BasketLine) -> String {
    format!("keep_all.{}", line.id)
}

/// Returns the price of `lines` without extras, after the number of tickets if `product` is a single performance.
fn describe_choice(texts: Texts, product: &BasketLine, lines: &[&BasketLine]) -> String {
    let seats = || lines.iter().flat_map(|line| &line.hold.places);
    let price = texts.money(seats().map(|seat| seat.price).sum(), product.details.performance.sale.currency);
    if product.has_fixed_price() {
        price
    } else {
        format!("{}, {price}", texts.count("summary-tickets", seats().count() as u64))
    }
}
