//! A promo code's reduction, as the fields of a request.

use marquee_ledger::pricing::Reduction;

/// Returns `percent_off`, `amount_off` and `set_price`.
#[must_use]
pub fn reduction_fields(reduction: Option<Reduction>) -> (Option<String>, Option<i64>, Option<i64>) {
    match reduction {
        Some(Reduction::Percent(percent)) => (Some(percent.to_string()), None, None),
        Some(Reduction::Amount(amount)) => (None, Some(amount), None),
        Some(Reduction::SetPrice(price)) => (None, None, Some(price)),
        None => (None, None, None),
    }
}
