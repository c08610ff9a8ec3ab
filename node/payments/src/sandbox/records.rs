//! The sandbox's records and validated requests. Requests are parsed into these types before any state
//! changes.

use std::sync::Arc;

use axum::http::{StatusCode, Uri};

use super::wire::{CaptureMode, DisputeState, ErrorDetail, IntentBody, IntentState, RefundBody, RefundState};
use crate::{AccountScope, HOSTED_PAGE_METHOD, accounts::ACCOUNT_INVALID, currency};

/// The test cards, described in the `sandbox` module's documentation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TestCardKind {
    Ok,
    Declined,
    TwoStep,
    Slow,
    Late,
    Twice,
    Lost,
    RefundFails,
}

impl TestCardKind {
    pub(super) fn parse(method: &str) -> Option<Self> {
        Some(match method {
            "card_ok" => Self::Ok,
            "card_declined" => Self::Declined,
            "card_two_step" | HOSTED_PAGE_METHOD => Self::TwoStep,
            "card_slow" => Self::Slow,
            "card_late" => Self::Late,
            "card_twice" => Self::Twice,
            "card_lost" => Self::Lost,
            "card_refund_fails" => Self::RefundFails,
            _ => return None,
        })
    }
}

/// A request for an intent whose amount, currency, card and return URL are valid.
pub(super) struct NewIntent {
    pub(super) fingerprint: RequestHash,
    pub(super) order: Arc<str>,
    pub(super) amount_minor: i64,
    pub(super) currency: String,
    pub(super) card: TestCardKind,
    pub(super) capture: CaptureMode,
    pub(super) return_url: String,
    pub(super) metadata: Box<str>,
    pub(super) scope: Option<AccountScope>,
}

/// A hash of a request body, which distinguishes a retry from a different request with the same key.
pub(super) type RequestHash = blake3::Hash;

impl NewIntent {
    pub(super) fn parse(body: IntentBody) -> Result<Self, Rejection> {
        let fingerprint = hash_request(&body);
        let card = TestCardKind::parse(&body.method).ok_or(Rejection::UnknownMethod(body.method))?;
        if body.amount_minor <= 0 {
            return Err(Rejection::InvalidAmount);
        }
        if !currency::is_code(&body.currency) {
            return Err(Rejection::InvalidCurrency);
        }
        if body.order.is_empty() || body.order.len() > KEY_BYTES_MAX {
            return Err(Rejection::InvalidOrder);
        }
        if url_origin(&body.return_url).is_none() {
            return Err(Rejection::InvalidReturnUrl);
        }
        Ok(Self {
            fingerprint,
            order: body.order.into(),
            amount_minor: body.amount_minor,
            currency: body.currency,
            card,
            capture: body.capture,
            return_url: body.return_url,
            metadata: Box::default(),
            scope: None,
        })
    }
}

/// A refund request that still has to be checked against its intent.
pub(super) struct NewRefund {
    pub(super) fingerprint: RequestHash,
    pub(super) intent: String,
    pub(super) order: String,
    pub(super) amount_minor: i64,
    pub(super) currency: String,
    pub(super) metadata: Box<str>,
    pub(super) scope: Option<AccountScope>,
}

impl NewRefund {
    pub(super) fn parse(body: RefundBody) -> Result<Self, Rejection> {
        if body.amount_minor <= 0 {
            return Err(Rejection::InvalidAmount);
        }
        Ok(Self {
            fingerprint: hash_request(&body),
            intent: body.intent,
            order: body.order,
            amount_minor: body.amount_minor,
            currency: body.currency,
            metadata: Box::default(),
            scope: None,
        })
    }
}

/// The maximum length of idempotency keys and order ids.
pub(super) const KEY_BYTES_MAX: usize = 255;

/// A timer's due time in Unix milliseconds, and a sequence number that breaks ties.
pub(super) type TimerKey = (i64, u64);

/// A stored intent.
pub(super) struct IntentRecord {
    pub(super) fingerprint: RequestHash,
    pub(super) order: Arc<str>,
    /// The previous intent of the same order.
    pub(super) previous_of_order: Option<u64>,
    pub(super) amount_minor: i64,
    pub(super) captured_minor: i64,
    /// The refunded total, excluding failed refunds.
    pub(super) refunded_minor: i64,
    pub(super) currency: String,
    pub(super) card: TestCardKind,
    pub(super) capture: CaptureMode,
    pub(super) status: IntentState,
    pub(super) timer: Option<TimerKey>,
    /// The state of the dispute, if there is one.
    pub(super) dispute: Option<DisputeState>,
    /// The disputed amount; 0 without a dispute.
    pub(super) disputed_minor: i64,
    /// The redirect target of the approval page. Stored only for `card_two_step`.
    pub(super) return_url: Option<Box<str>>,
    pub(super) metadata: Box<str>,
    /// The numbers of its refunds, oldest first.
    pub(super) refunds: Vec<u64>,
    /// The same numbers, ordered by failure or else by creation.
    pub(super) refund_history: Vec<u64>,
    /// The connected account and the operator's fee.
    pub(super) scope: Option<Box<AccountScope>>,
    /// The part of `refunded_minor` for which the fee is returned.
    pub(super) refunded_with_fee_minor: i64,
}

impl IntentRecord {
    /// Returns whether the intent has a final status.
    pub(super) fn is_settled(&self) -> bool {
        match self.status {
            IntentState::Succeeded | IntentState::Failed | IntentState::Canceled => true,
            IntentState::Processing | IntentState::RequiresAction | IntentState::RequiresCapture => false,
        }
    }

    /// Returns the failure of a failed intent, which is always a decline.
    pub(super) fn failure(&self) -> Option<ErrorDetail> {
        (self.status == IntentState::Failed).then(|| ErrorDetail {
            code: "card_declined".to_owned(),
            message: "The card was declined.".to_owned(),
        })
    }
}

/// A stored refund.
pub(super) struct RefundRecord {
    pub(super) fingerprint: RequestHash,
    /// The number of the intent, or `None` for one from before a restart.
    pub(super) intent: Option<u64>,
    /// The connected account.
    pub(super) account: Option<String>,
    pub(super) intent_id: String,
    pub(super) order: String,
    pub(super) key: Arc<str>,
    pub(super) amount_minor: i64,
    pub(super) currency: String,
    pub(super) status: RefundState,
    pub(super) returns_fee: bool,
    pub(super) metadata: Box<str>,
    pub(super) timer: Option<TimerKey>,
}

/// The reason the sandbox rejected a request. A rejected request changes nothing.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Rejection {
    #[error(
        "there is no test card {0:?}; the sandbox knows card_ok, card_declined, card_two_step, card_slow, card_late, card_twice, card_lost and card_refund_fails"
    )]
    UnknownMethod(String),
    #[error("the header Idempotency-Key is missing, empty or longer than 255 characters")]
    InvalidKey,
    #[error("this idempotency key was used with another body")]
    KeyReused,
    #[error("amount_minor must be above zero")]
    InvalidAmount,
    #[error("currency must be an ISO 4217 code in capitals")]
    InvalidCurrency,
    #[error("order must have 1 to 255 characters")]
    InvalidOrder,
    #[error("return_url must be an absolute http or https address")]
    InvalidReturnUrl,
    #[error("there is no such intent, or it is too old to be kept")]
    NoSuchIntent,
    #[error("there is no such refund, or it is too old to be kept")]
    NoSuchRefund,
    #[error("there is no such dispute, or its payment is too old to be kept")]
    NoSuchDispute,
    #[error("there is no such payout")]
    NoSuchPayout,
    #[error("the intent has no captured money")]
    NotCaptured,
    #[error("the intent is not awaiting capture")]
    NotCapturable,
    #[error("the intent is no longer pending")]
    NotOpen,
    #[error("only {left_minor} minor units are left to refund, capture or dispute")]
    AmountTooLarge { left_minor: i64 },
    #[error("the intent is in another currency")]
    CurrencyMismatch,
    #[error("the connected account does not exist or is disconnected")]
    AccountInvalid,
    #[error("the seller has not completed onboarding")]
    AccountNotReady,
}

impl Rejection {
    pub(super) fn code(&self) -> &'static str {
        match self {
            Self::UnknownMethod(_) => "unknown_method",
            Self::InvalidKey => "invalid_idempotency_key",
            Self::KeyReused => "idempotency_key_reused",
            Self::InvalidAmount => "invalid_amount",
            Self::InvalidCurrency => "invalid_currency",
            Self::InvalidOrder => "invalid_order",
            Self::InvalidReturnUrl => "invalid_return_url",
            Self::NoSuchIntent => "no_such_intent",
            Self::NoSuchRefund => "no_such_refund",
            Self::NoSuchDispute => "no_such_dispute",
            Self::NoSuchPayout => "no_such_payout",
            Self::NotCaptured => "not_captured",
            Self::NotCapturable => "not_capturable",
            Self::NotOpen => "not_open",
            Self::AmountTooLarge { .. } => "amount_too_large",
            Self::CurrencyMismatch => "currency_mismatch",
            Self::AccountInvalid => ACCOUNT_INVALID,
            Self::AccountNotReady => "account_not_ready",
        }
    }

    pub(super) fn status(&self) -> StatusCode {
        match self {
            Self::NoSuchIntent | Self::NoSuchRefund | Self::NoSuchDispute | Self::NoSuchPayout => {
                StatusCode::NOT_FOUND
            }
            Self::KeyReused | Self::NotCaptured | Self::NotCapturable | Self::NotOpen => StatusCode::CONFLICT,
            Self::UnknownMethod(_)
            | Self::InvalidKey
            | Self::InvalidAmount
            | Self::InvalidCurrency
            | Self::InvalidOrder
            | Self::InvalidReturnUrl
            | Self::AmountTooLarge { .. }
            | Self::AccountInvalid
            | Self::AccountNotReady
            | Self::CurrencyMismatch => StatusCode::UNPROCESSABLE_ENTITY,
        }
    }
}

/// Returns the origin (scheme, host and port) of an absolute HTTP URL, if it is safe to put in a security
/// header.
pub(super) fn url_origin(url: &str) -> Option<String> {
    let uri: Uri = url.parse().ok()?;
    let scheme = uri.scheme_str().filter(|scheme| matches!(*scheme, "http" | "https"))?;
    let authority = uri.authority()?.as_str();
    let plain = authority.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-:[]".contains(&byte));
    plain.then(|| format!("{scheme}://{authority}"))
}

fn hash_request(body: &impl serde::Serialize) -> RequestHash {
    let mut hasher = blake3::Hasher::new();
    // Writing to a hasher cannot fail, and the bodies contain only strings and numbers.
    serde_json::to_writer(&mut hasher, body).expect("a struct of strings and numbers serializes to JSON");
    hasher.finalize()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_safe_http_urls_have_an_origin() {
        for (url, expected) in [
            ("https://shop.example/orders/1?x=y", Some("https://shop.example")),
            ("http://127.0.0.1:8080/a", Some("http://127.0.0.1:8080")),
            ("http://[::1]:8080/a", Some("http://[::1]:8080")),
            ("/orders/1", None),
            ("javascript:alert(1)", None),
            ("https://a.example;script-src *", None),
            ("https://a.example;x/", None),
            ("https://user@a.example/", None),
            ("ftp://a.example/", None),
        ] {
            assert_eq!(url_origin(url).as_deref(), expected, "{url}");
        }
    }
}
