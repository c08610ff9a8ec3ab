//! The JSON that the sandbox's server and client exchange.

use serde::{Deserialize, Serialize};

/// The header with the metadata of a charge or refund. An older server ignores it, but would reject a new field.
pub(super) const METADATA_HEADER: &str = "x-metadata";

/// The header with the connected account that a request acts on.
pub(super) const ACCOUNT_HEADER: &str = "x-account";
/// The header with the operator's fee, in minor units.
pub(super) const FEE_HEADER: &str = "x-application-fee";
/// The page size of `GET /v1/accounts`.
pub(super) const ACCOUNTS_PAGE_SIZE: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum AccountState {
    Onboarding,
    Ready,
    Disconnected,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct AccountView {
    pub(super) id: String,
    pub(super) status: AccountState,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) organization: Option<String>,
}

/// The body of `POST /v1/accounts/{id}/link`.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct LinkBody {
    pub(super) return_url: String,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct LinkView {
    pub(super) url: String,
}

/// The connected account of an intent, and the operator's fee on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ConnectedView {
    pub(super) account: String,
    pub(super) fee_minor: i64,
    pub(super) fee_refunded_minor: i64,
}

/// The response to `GET /v1/intents/{id}/record`.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct PaymentRecordView {
    pub(super) intent: IntentView,
    pub(super) metadata: String,
    pub(super) refunds: Vec<(RefundView, String)>,
    /// The refunds' ids, ordered by failure or else by creation. An older sandbox omits them.
    #[serde(default)]
    pub(super) history: Vec<String>,
}

/// The body of `POST /v1/intents`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct IntentBody {
    pub(super) order: String,
    pub(super) amount_minor: i64,
    pub(super) currency: String,
    pub(super) method: String,
    pub(super) email: String,
    pub(super) return_url: String,
    #[serde(default)]
    pub(super) capture: CaptureMode,
}

/// Whether an approved intent is captured automatically or by a separate call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum CaptureMode {
    #[default]
    Automatic,
    Manual,
}

/// The body of `POST /v1/intents/{id}/capture`. The amount defaults to the full amount.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct CaptureBody {
    pub(super) amount_minor: Option<i64>,
}

/// The body of `POST /v1/refunds`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RefundBody {
    pub(super) intent: String,
    pub(super) order: String,
    pub(super) amount_minor: i64,
    pub(super) currency: String,
    pub(super) reason: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum IntentState {
    Processing,
    RequiresAction,
    RequiresCapture,
    Succeeded,
    Failed,
    Canceled,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum RefundState {
    Pending,
    Succeeded,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct IntentView {
    pub(super) id: String,
    pub(super) order: String,
    pub(super) amount_minor: i64,
    pub(super) currency: String,
    pub(super) captured_minor: i64,
    pub(super) refunded_minor: i64,
    pub(super) status: IntentState,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) action_url: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) connected: Option<Box<ConnectedView>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) failure: Option<ErrorDetail>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RefundView {
    pub(super) id: String,
    pub(super) intent: String,
    pub(super) order: String,
    pub(super) key: String,
    pub(super) amount_minor: i64,
    pub(super) currency: String,
    pub(super) status: RefundState,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) failure: Option<ErrorDetail>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum DisputeState {
    Open,
    Won,
    Lost,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DisputeView {
    pub(super) id: String,
    pub(super) intent: String,
    pub(super) order: String,
    pub(super) amount_minor: i64,
    pub(super) currency: String,
    pub(super) status: DisputeState,
}

/// The body of `POST /control/intents/{id}/dispute`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct DisputeBody {
    pub(super) status: DisputeState,
    /// Defaults to the amount that is already disputed, or else to the captured amount.
    pub(super) amount_minor: Option<i64>,
}

/// An error code and message, used in failed objects and in error responses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ErrorDetail {
    pub(super) code: String,
    pub(super) message: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ErrorBody {
    pub(super) error: ErrorDetail,
}

/// A list response. Each endpoint documents the order of `data`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ListResponse<T> {
    pub(super) data: Vec<T>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct EventView {
    pub(super) id: String,
    pub(super) created_ms: i64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) account: Option<String>,
    #[serde(flatten)]
    pub(super) subject: EventPayload,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", content = "object")]
pub(super) enum EventPayload {
    #[serde(rename = "intent.updated")]
    Intent(IntentView),
    #[serde(rename = "refund.updated")]
    Refund(RefundView),
    #[serde(rename = "dispute.updated")]
    Dispute(DisputeView),
    #[serde(rename = "account.updated")]
    Account(AccountView),
}

/// The body of a webhook. It is generic so that events can be serialized by reference.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct WebhookBody<E> {
    #[serde(rename = "type")]
    pub(super) kind: WebhookKind,
    pub(super) timestamp: jiff::Timestamp,
    pub(super) data: Vec<E>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum WebhookKind {
    Events,
}
