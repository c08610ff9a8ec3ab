//! Explains a failed payment to its buyer.
//!
//! The text follows from the stored code. The gateway's message is in English and may be meant for developers, so only
//! staff see it.

use std::borrow::Cow;

use marquee_ledger::Order;
use marquee_ledger::orders::order::{OrderStatus, PaymentStatus};
use marquee_texts::Texts;

/// Returns whether the order's payment has failed. One that fails after its hold has expired leaves the order lapsed.
pub const fn has_failed_payment(order: &Order) -> bool {
    matches!(
        (&order.status, &order.payment),
        (OrderStatus::Declined, _) | (OrderStatus::Expired, PaymentStatus::Declined { .. })
    )
}

/// Returns whether the order only records a failed attempt to pay, which a buyer's lists omit. A missed bank transfer is
/// listed, because the buyer has its payment instructions and may have paid.
#[must_use]
pub fn is_failed_attempt(order: &Order) -> bool {
    has_failed_payment(order) && !order.is_paid_by_transfer()
}

/// States why a payment failed, and what the buyer can do about it.
pub fn describe_payment_failure(texts: Texts, payment: &PaymentStatus) -> Cow<'static, str> {
    let code = if let PaymentStatus::Declined { code, .. } = payment { code.as_str() } else { "" };
    texts.t(text_key(code))
}

/// The codes are Stripe's (<https://docs.stripe.com/error-codes>), the sandbox's and the outbox's.
fn text_key(code: &str) -> &'static str {
    match code {
        // A lost, stolen or blocked card must read like any other decline, or a fraudster learns what was detected.
        "card_declined"
        | "card_decline_rate_limit_exceeded"
        | "lost_card"
        | "stolen_card"
        | "pickup_card"
        | "fraudulent"
        | "merchant_blacklist" => "payment-failure-declined",
        "expired_card" | "expired_payment_method" => "payment-failure-expired",
        "incorrect_cvc" | "invalid_cvc" => "payment-failure-security-code",
        "incorrect_number" | "invalid_number" | "invalid_expiry_month" | "invalid_expiry_year" => {
            "payment-failure-card-details"
        }
        "incorrect_address" | "incorrect_postal_code" | "incorrect_zip" => "payment-failure-billing-address",
        "insufficient_funds" => "payment-failure-funds",
        "authentication_failure"
        | "authentication_required"
        | "payment_intent_authentication_failure"
        | "three_d_secure_authentication_upstream_error" => "payment-failure-authentication",
        "payment_method_provider_decline" => "payment-failure-provider",
        "canceled" | "payment_intent_payment_attempt_expired" | "payment_method_customer_decline" => {
            "payment-failure-abandoned"
        }
        "action_not_supported"
        | "card_not_supported"
        | "currency_not_supported"
        | "invalid_card_type"
        | "payment_method_unactivated"
        | "three_d_secure_authentication_not_supported" => "payment-failure-method",
        "gateway_unreachable"
        | "issuer_not_available"
        | "payment_method_not_available"
        | "payment_method_provider_timeout"
        | "processing_error" => "payment-failure-temporary",
        _ => "payment-failure-other",
    }
}

#[cfg(test)]
mod tests {
    use marquee_texts::Language;

    use super::*;

    fn describe(language: Language, code: &str) -> Cow<'static, str> {
        let payment = PaymentStatus::Declined { code: code.to_owned(), message: "Gateway text".to_owned() };
        describe_payment_failure(Texts::for_language(language), &payment)
    }

    #[test]
    fn the_code_selects_a_text_in_the_buyers_language() {
        for (language, code, expected) in [
            (Language::German, "card_declined", "Die Karte wurde abgelehnt."),
            (Language::Spanish, "expired_card", "La tarjeta ha caducado."),
            (Language::English, "incorrect_cvc", "security code"),
            (Language::English, "payment_intent_authentication_failure", "Your bank could not confirm"),
            (Language::English, "card_not_supported", "cannot be used here"),
            (Language::English, "canceled", "was not completed"),
            (Language::English, "a_future_code", "could not be processed"),
        ] {
            let text = describe(language, code);
            assert!(text.contains(expected) && !text.contains("Gateway text"), "{code}: {text}");
        }
    }

    #[test]
    fn suspected_fraud_reads_like_any_decline() {
        for code in ["lost_card", "stolen_card", "pickup_card", "fraudulent", "merchant_blacklist"] {
            assert_eq!(
                describe(Language::English, code),
                describe(Language::English, "card_declined"),
                "{code}"
            );
        }
    }
}
