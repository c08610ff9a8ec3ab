//! The promo code at checkout. It is typed once, and tried on each line of the basket.

use marquee_ledger::HoldId;
use marquee_services::problem::{Problem, kinds};
use marquee_state::sanitize::{normalize_promo_code, parse_promo_code};

use super::basket::Basket;
use super::form::{CheckoutForm, Feedback};
use crate::site::page_context::PageContext;

/// The code's controls in `checkout_extras.html`.
pub(super) struct CodeView {
    /// Whether a line can still take a code.
    pub(super) can_enter: bool,
    /// The codes of all lines, or empty.
    pub(super) applied: String,
    /// Explains that the code benefits only some tickets or none. Otherwise empty.
    pub(crate) note: String,
    /// A code that was entered and rejected, or empty.
    pub(super) rejected: String,
    pub(crate) fault: String,
}

impl CodeView {
    pub(crate) fn new(
        page_context: &PageContext,
        basket: &Basket,
        form: &CheckoutForm,
        feedback: &Feedback,
    ) -> Self {
        let texts = page_context.texts();
        let applied = applied_codes(basket);
        let taken = basket.lines.iter().filter_map(|line| line.hold.pricing.as_ref()?.code.as_deref());
        let uses = taken.map(|taken| taken.tickets as usize).reduce(|sum, uses| sum + uses);
        let tickets: usize = basket.lines.iter().map(|line| line.hold.places.len()).sum();
        // After any error, an entered code stays in its field unless it was applied.
        let is_rejected = feedback.is_error() && !applied.contains(&normalize_promo_code(form.field("code")));
        Self {
            can_enter: basket
                .lines
                .iter()
                .any(|line| !line.has_fixed_price() && line.hold.options().promo_code.is_empty()),
            applied: applied.join(", "),
            note: match uses.filter(|uses| *uses < tickets) {
                Some(0) => texts.t("checkout-code-unused").into_owned(),
                Some(uses) => texts.with("checkout-code-partial", "uses", uses),
                None => String::new(),
            },
            rejected: if is_rejected { form.field("code").to_owned() } else { String::new() },
            fault: feedback.fault_at("code"),
        }
    }
}

pub(super) fn applied_codes(basket: &Basket) -> Vec<String> {
    let codes = basket.lines.iter().map(|line| line.hold.options().promo_code);
    let mut codes: Vec<String> = codes.filter(|code| !code.is_empty()).collect();
    codes.sort();
    codes.dedup();
    codes
}

/// Returns the holds whose event has this code. Trying it on the others would count as wrong guesses. This lookup is
/// not rate-limited, so a response must not reveal its result.
pub(super) fn holds_for_code(
    page_context: &PageContext,
    basket: &Basket,
    entered: &str,
) -> Result<Vec<HoldId>, Problem> {
    let mut holds = Vec::new();
    let Some(code) = parse_promo_code(entered) else { return Ok(holds) };
    let app = &page_context.app;
    for line in basket.lines.iter().filter(|line| !line.has_fixed_price()) {
        let found = app.selling.valid_promo_code(line.hold.performance, &code, app.now_ms())?;
        holds.extend(found.map(|_code| line.id));
    }
    Ok(holds)
}

/// Returns the holds on which to try a typed code. A wrong code goes to one hold, which counts and rejects the guess.
pub(super) fn holds_to_try(
    page_context: &PageContext,
    basket: &Basket,
    entered: &str,
) -> Result<Vec<HoldId>, Problem> {
    let holds = holds_for_code(page_context, basket, entered)?;
    if entered.is_empty() || !holds.is_empty() {
        return Ok(holds);
    }
    let line = basket.lines.iter().find(|line| !line.has_fixed_price());
    line.map(|line| vec![line.id]).ok_or_else(|| Problem::new(kinds::PROMO_CODE_INVALID))
}

pub(super) fn is_about_code(problem: &Problem) -> bool {
    problem.code().starts_with("promo-code-")
}
