//! The fields of Stripe's objects that the adapter reads, and their conversion to Marquee's types.

use axum::http::StatusCode;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::{amount::from_stripe, checkout};
use crate::{
    Dispute, DisputeId, DisputeStatus, DomainStatus, GatewayError, Intent, IntentId, IntentStatus, Refund,
    RefundId, RefundStatus,
};

/// A Payment Intent.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct IntentObject {
    pub(super) id: String,
    amount: i64,
    currency: String,
    pub(super) created: i64,
    pub(super) status: String,
    #[serde(default, deserialize_with = "null_as_default")]
    pub(super) metadata: Metadata,
    next_action: Option<NextAction>,
    last_payment_error: Option<ErrorObject>,
}

/// A Refund.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct RefundObject {
    pub(super) id: String,
    amount: i64,
    currency: String,
    payment_intent: Option<String>,
    status: Option<String>,
    failure_reason: Option<String>,
    /// In Unix seconds.
    #[serde(default)]
    pub(super) created: i64,
    /// The balance transaction that returned a failed refund's money. Absent if none had been withdrawn.
    pub(super) failure_balance_transaction: Option<String>,
    #[serde(default, deserialize_with = "null_as_default")]
    pub(super) metadata: Metadata,
}

/// The metadata that the adapter sets on an object.
#[derive(Clone, Debug, Default, Deserialize)]
pub(super) struct Metadata {
    pub(super) order: Option<String>,
    pub(super) key: Option<String>,
    pub(super) page: Option<String>,
    #[serde(flatten)]
    pub(super) others: serde_json::Map<String, Value>,
}

/// Reads `metadata`, which Stripe's schema allows to be null.
pub(super) fn null_as_default<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Metadata, D::Error> {
    Ok(Option::<Metadata>::deserialize(deserializer)?.unwrap_or_default())
}

/// The customer's next step. The name of the field with its URL depends on the payment method.
#[derive(Clone, Debug, Deserialize)]
struct NextAction {
    #[serde(rename = "type")]
    kind: Option<String>,
    redirect_to_url: Option<RedirectToUrl>,
    alipay_handle_redirect: Option<RedirectToUrl>,
    cashapp_handle_redirect_or_display_qr_code: Option<HostedInstructions>,
    swish_handle_redirect_or_display_qr_code: Option<HostedInstructions>,
    upi_handle_redirect_or_display_qr_code: Option<HostedInstructions>,
}

#[derive(Clone, Debug, Deserialize)]
struct HostedInstructions {
    hosted_instructions_url: String,
}

impl NextAction {
    /// Returns whether the customer can complete the step: on a page, or in an app that prompts them, as with
    /// MB WAY (`mb_way_await_authorization`) and Bizum (`await_authorization`).
    fn is_supported(&self) -> bool {
        self.url().is_some() || self.kind.as_deref().is_some_and(|kind| kind.ends_with("await_authorization"))
    }

    fn url(&self) -> Option<&str> {
        let page = [&self.redirect_to_url, &self.alipay_handle_redirect].into_iter().flatten().next();
        let hosted = [
            &self.cashapp_handle_redirect_or_display_qr_code,
            &self.swish_handle_redirect_or_display_qr_code,
            &self.upi_handle_redirect_or_display_qr_code,
        ];
        let hosted =
            hosted.into_iter().flatten().next().map(|hosted| hosted.hosted_instructions_url.as_str());
        page.map(|page| page.url.as_str()).or(hosted)
    }
}

#[derive(Clone, Debug, Deserialize)]
struct RedirectToUrl {
    url: String,
}

/// A Dispute.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct DisputeObject {
    id: String,
    amount: i64,
    currency: String,
    payment_intent: Option<String>,
    status: String,
}

/// A page of events or other unparsed objects, newest first.
#[derive(Debug, Deserialize)]
pub(super) struct EventList {
    pub(super) data: Vec<Value>,
    pub(super) has_more: bool,
}

/// A Payment Method Domain.
#[derive(Debug, Deserialize)]
pub(super) struct DomainObject {
    pub(super) id: String,
    domain_name: String,
    apple_pay: WalletObject,
    google_pay: WalletObject,
    link: WalletObject,
}

#[derive(Debug, Deserialize)]
struct WalletObject {
    status: String,
    status_details: Option<WalletDetails>,
}

#[derive(Debug, Deserialize)]
struct WalletDetails {
    error_message: Option<String>,
}

/// The response to a search.
#[derive(Debug, Deserialize)]
pub(super) struct SearchResult {
    pub(super) data: Vec<IntentObject>,
}

/// A page of refunds, newest first.
#[derive(Debug, Deserialize)]
pub(super) struct RefundList {
    pub(super) data: Vec<RefundObject>,
    pub(super) has_more: bool,
}

/// The body of an error response.
#[derive(Debug, Deserialize)]
pub(super) struct ErrorBody {
    pub(super) error: ErrorObject,
}

/// The decline codes (<https://docs.stripe.com/declines/codes>) that tell a buyer what to do. All others, including those
/// for lost, stolen and suspicious cards, stay `card_declined`, because buyers can read the code in the API.
const PUBLIC_DECLINE_CODES: [&str; 14] = [
    "authentication_required",
    "card_not_supported",
    "currency_not_supported",
    "expired_card",
    "incorrect_address",
    "incorrect_cvc",
    "incorrect_number",
    "incorrect_zip",
    "insufficient_funds",
    "invalid_cvc",
    "invalid_expiry_month",
    "invalid_expiry_year",
    "issuer_not_available",
    "processing_error",
];

/// An error, also as an intent's `last_payment_error`.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct ErrorObject {
    #[serde(rename = "type")]
    kind: String,
    code: Option<String>,
    decline_code: Option<String>,
    message: Option<String>,
    param: Option<String>,
    pub(super) payment_intent: Option<Box<IntentObject>>,
}

impl ErrorObject {
    /// Returns the reason for a decline if the buyer may see it, or else Stripe's error code, or else the error type.
    pub(super) fn code(&self) -> String {
        let reason = self.decline_code.as_deref().filter(|reason| PUBLIC_DECLINE_CODES.contains(reason));
        reason.or(self.code.as_deref()).unwrap_or(&self.kind).to_owned()
    }

    /// Returns Stripe's error message. For card errors it may be shown to the customer.
    pub(super) fn message(&self) -> String {
        self.message.clone().unwrap_or_else(|| "Stripe gave no reason.".to_owned())
    }

    /// Returns whether Stripe does not know the parameter `name`.
    pub(super) fn is_unknown_parameter(&self, name: &str) -> bool {
        let message = self.message();
        let is_unknown = self.code() == "parameter_unknown" || message.contains("unknown parameter");
        is_unknown && self.param.as_ref().unwrap_or(&message).contains(name)
    }

    /// Returns whether the payment method was declined. Stripe words only these errors for buyers.
    pub(super) fn is_decline(&self) -> bool {
        self.kind == "card_error"
    }

    /// Returns whether a refund exceeds the rest of its payment. Stripe sends no code for that.
    fn is_excess_refund(&self) -> bool {
        self.code.is_none()
            && self.message.as_ref().is_some_and(|message| {
                message.starts_with("Refund amount") && message.contains("is greater than")
            })
    }

    /// Converts a 4xx error response.
    pub(super) fn into_gateway_error(self, status: StatusCode) -> GatewayError {
        match status {
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                GatewayError::Unauthorized { message: self.message() }
            }
            // Another call with the same key is in progress, and its outcome applies to this one too.
            StatusCode::CONFLICT => GatewayError::unknown(self.message()),
            _ if self.kind == "idempotency_error" => GatewayError::refused(super::KEY_REUSED, self.message()),
            _ if self.is_excess_refund() => GatewayError::refused("amount_too_large", self.message()),
            _ => GatewayError::Refused { code: self.code(), message: self.message() },
        }
    }
}

impl IntentObject {
    /// Returns whether the intent was created by Checkout, where the customer can retry until the session
    /// ends.
    pub(super) fn is_from_checkout(&self) -> bool {
        self.metadata.page.as_deref() == Some(checkout::CHECKOUT_MARKER)
    }

    /// Returns whether the intent requires an action that Marquee cannot present, such as scanning a code.
    /// Such an intent would stay open for days.
    pub(super) fn needs_unsupported_action(&self) -> bool {
        let next = self.next_action.as_ref();
        let is_stuck = self.status == "requires_action" && !next.is_some_and(NextAction::is_supported);
        is_stuck && !self.is_from_checkout()
    }

    fn status(&self) -> Result<IntentStatus, GatewayError> {
        Ok(match (self.status.as_str(), &self.last_payment_error, &self.next_action) {
            ("succeeded", _, _) => IntentStatus::Succeeded,
            ("canceled", _, _) => IntentStatus::Canceled,
            ("requires_payment_method" | "requires_action", _, _) if self.is_from_checkout() => {
                IntentStatus::Processing
            }
            ("requires_payment_method", Some(error), _) => {
                IntentStatus::Failed { code: error.code(), message: error.message() }
            }
            // Without a URL, the customer approves in an app, or else the caller cancels the intent.
            ("requires_action", _, next) => next
                .as_ref()
                .and_then(NextAction::url)
                .map_or(IntentStatus::Processing, |url| IntentStatus::RequiresAction { url: url.to_owned() }),
            (
                "processing" | "requires_confirmation" | "requires_capture" | "requires_payment_method",
                _,
                _,
            ) => IntentStatus::Processing,
            (other, _, _) => return Err(unknown_status(&self.id, other)),
        })
    }
}

impl TryFrom<IntentObject> for Intent {
    type Error = GatewayError;

    /// Fails for an intent that Marquee did not create, or for an unknown status.
    fn try_from(object: IntentObject) -> Result<Self, GatewayError> {
        let order = object.metadata.order.clone().ok_or_else(|| {
            GatewayError::refused("not_ours", format!("{} has no Marquee order in its metadata", object.id))
        })?;
        let status = object.status()?;
        Ok(Self {
            id: IntentId::new(object.id),
            order,
            amount: from_stripe(object.amount, &object.currency),
            status,
        })
    }
}

impl TryFrom<RefundObject> for Refund {
    type Error = GatewayError;

    /// Fails for a refund without a payment intent, which cannot be Marquee's, or for an unknown status.
    fn try_from(object: RefundObject) -> Result<Self, GatewayError> {
        let intent = object.payment_intent.ok_or_else(|| {
            GatewayError::refused("not_ours", format!("{} belongs to no payment intent", object.id))
        })?;
        let status = match object.status.as_deref() {
            Some("pending" | "requires_action") | None => RefundStatus::Pending,
            Some("succeeded") => RefundStatus::Succeeded,
            Some("failed") => {
                RefundStatus::Failed { code: object.failure_reason.unwrap_or_else(|| "unknown".to_owned()) }
            }
            Some("canceled") => RefundStatus::Failed { code: "canceled".to_owned() },
            Some(other) => return Err(unknown_status(&object.id, other)),
        };
        Ok(Self {
            id: RefundId::new(object.id),
            intent: IntentId::new(intent),
            key: object.metadata.key,
            amount: from_stripe(object.amount, &object.currency),
            status,
        })
    }
}

impl TryFrom<DisputeObject> for Dispute {
    type Error = GatewayError;

    /// Fails for a dispute without a payment intent, which cannot be Marquee's, or for an unknown status.
    fn try_from(object: DisputeObject) -> Result<Self, GatewayError> {
        let intent = object.payment_intent.ok_or_else(|| {
            GatewayError::refused("not_ours", format!("{} has no payment intent", object.id))
        })?;
        let status = match object.status.as_str() {
            // During an appeal the money stays withdrawn, and the result is `won` or `lost`.
            "needs_response" | "under_review" | "appeal_needs_response" | "appeal_under_review" => {
                DisputeStatus::Open
            }
            "won" => DisputeStatus::Won,
            "lost" => DisputeStatus::Lost,
            "prevented" => DisputeStatus::Inquiry,
            inquiry if inquiry.starts_with("warning_") => DisputeStatus::Inquiry,
            other => return Err(unknown_status(&object.id, other)),
        };
        Ok(Self {
            id: DisputeId::new(object.id),
            intent: IntentId::new(intent),
            amount: from_stripe(object.amount, &object.currency),
            status,
        })
    }
}

impl From<DomainObject> for DomainStatus {
    fn from(object: DomainObject) -> Self {
        let stands = |wallet: WalletObject| match wallet.status.as_str() {
            "active" => Ok(()),
            _ => {
                Err(wallet.status_details.and_then(|details| details.error_message).unwrap_or(wallet.status))
            }
        };
        Self {
            domain: object.domain_name,
            wallets: vec![
                ("Apple Pay", stands(object.apple_pay)),
                ("Google Pay", stands(object.google_pay)),
                ("Link", stands(object.link)),
            ],
        }
    }
}

/// Logs a status that the adapter does not know, and returns the error for it.
fn unknown_status(id: &str, status: &str) -> GatewayError {
    tracing::warn!(
        id,
        status,
        "Stripe reported an unknown status, which is not recorded; check it in Stripe's dashboard"
    );
    GatewayError::unknown(format!("{id} has the unknown status {status:?}"))
}
