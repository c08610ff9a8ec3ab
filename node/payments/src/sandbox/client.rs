//! The sandbox as a [`PaymentGateway`].

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, Method, Request, StatusCode, header};
use bytes::Bytes;
use http_body_util::Full;
use jiff::Timestamp;
use marquee_outbound::{Secret, StandardWebhook, WebhookError};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::records::url_origin;
use super::wire::{
    ACCOUNT_HEADER, ACCOUNTS_PAGE_SIZE, AccountState, AccountView, CaptureMode, DisputeState, DisputeView,
    ErrorBody, ErrorDetail, EventPayload, EventView, FEE_HEADER, IntentBody, IntentState, IntentView,
    LinkBody, LinkView, ListResponse, METADATA_HEADER, PaymentRecordView, RefundBody, RefundState,
    RefundView, WebhookBody,
};
use crate::gateway::validate_path_segment;
use crate::http::{HttpClient, bearer_header, parse_base_url};
use crate::{
    AccountOptions, AccountPage, AccountRequest, AccountScope, BalancePage, ChargeRequest, ConnectedAccount,
    DatedEvent, DatedEventPage, Dispute, DisputeId, DisputeStatus, DomainStatus, EventId, EventKind,
    EventPage, FormCspSources, GatewayError, GatewayEvent, GatewayFuture, Intent, IntentId, IntentStatus,
    InvalidOptions, Money, OnboardingRequest, PaymentForm, PaymentGateway, PaymentRecord, PurchaseDetails,
    Refund, RefundId, RefundRequest, RefundStatus, WebhookDelivery,
};

/// The page size for listing events.
const EVENTS_PAGE_SIZE: usize = 500;

/// Connection settings of a [`Client`].
#[derive(Clone, Debug)]
pub struct ClientOptions {
    /// The server's base URL, such as `http://127.0.0.1:8081`.
    pub base_url: String,
    /// The base URL for browsers, if it differs.
    pub public_url: Option<String>,
    /// The server's API key.
    pub api_key: Secret,
    /// The server's webhook signing secret: `whsec_` followed by base64.
    pub webhook_secret: Secret,
    /// The timeout of each call.
    pub deadline: Duration,
}

/// The gateway adapter for a sandbox [`Server`](super::Server).
#[derive(Clone)]
pub struct Client {
    http: HttpClient,
    deadline: Duration,
    base_url: String,
    public_url: String,
    authorization: HeaderValue,
    webhooks: Arc<StandardWebhook>,
    /// The connected account that calls act on; `None` for the operator's.
    scope: Option<AccountScope>,
}

impl Client {
    /// Creates a client. Connections are opened on first use.
    pub fn new(options: &ClientOptions) -> Result<Self, InvalidOptions> {
        Ok(Self {
            http: HttpClient::new(options.deadline),
            deadline: options.deadline,
            base_url: parse_base_url(&options.base_url)?,
            public_url: parse_base_url(options.public_url.as_ref().unwrap_or(&options.base_url))?,
            authorization: bearer_header(&options.api_key)?,
            webhooks: Arc::new(StandardWebhook::new(&options.webhook_secret)?),
            scope: None,
        })
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, GatewayError> {
        self.call(Method::GET, path, None, "", Bytes::new()).await
    }

    async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        key: Option<&str>,
        metadata: &str,
        body: &impl Serialize,
    ) -> Result<T, GatewayError> {
        // The bodies contain only strings and numbers.
        let body = serde_json::to_vec(body).expect("a struct of strings and numbers serializes to JSON");
        self.call(Method::POST, path, key, metadata, body.into()).await
    }

    async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        key: Option<&str>,
        metadata: &str,
        body: Bytes,
    ) -> Result<T, GatewayError> {
        let mut request = Request::builder()
            .method(method)
            .uri([self.base_url.as_str(), path].concat())
            .header(header::AUTHORIZATION, self.authorization.clone());
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        if let Some(scope) = &self.scope {
            request =
                request.header(ACCOUNT_HEADER, scope.account.as_str()).header(FEE_HEADER, scope.fee_minor);
        }
        if !metadata.is_empty() {
            request = request.header(METADATA_HEADER, metadata);
        }
        let request = request
            .header(header::CONTENT_TYPE, HeaderValue::from_static("application/json"))
            .body(Full::new(body))
            .map_err(|error| GatewayError::refused("invalid_request", error.to_string()))?;
        let answer = self.http.call_gateway(request).await?;
        if answer.status.is_success() {
            return answer.json();
        }
        // An older sandbox has fewer routes, and responds to unknown ones without an error body.
        let is_unknown = matches!(answer.status, StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED);
        let reported = answer.json();
        if is_unknown && reported.is_err() {
            return Err(GatewayError::refused("not_found", format!("there is no {path}")));
        }
        let ErrorBody { error: ErrorDetail { code, message } } = reported?;
        match answer.status {
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => Err(GatewayError::Unauthorized { message }),
            _ => Err(GatewayError::Refused { code, message }),
        }
    }
}

impl PaymentGateway for Client {
    fn name(&self) -> &'static str {
        "sandbox"
    }

    fn charge(&self, request: ChargeRequest) -> GatewayFuture<'_, Intent> {
        self.charge_with_metadata(request, None, String::new())
    }

    fn charge_with_metadata(
        &self,
        request: ChargeRequest,
        _details: Option<PurchaseDetails>,
        metadata: String,
    ) -> GatewayFuture<'_, Intent> {
        Box::pin(async move {
            let body = IntentBody {
                order: request.order,
                amount_minor: request.amount.minor,
                currency: request.amount.currency,
                method: request.method,
                email: request.email,
                return_url: request.return_url,
                capture: CaptureMode::Automatic,
            };
            let view: IntentView = self.post("/v1/intents", Some(&request.key), &metadata, &body).await?;
            Ok(view.into())
        })
    }

    fn intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        Box::pin(async move {
            let path = format!("/v1/intents/{}", validate_path_segment(intent.as_str())?);
            Ok(self.get::<IntentView>(&path).await?.into())
        })
    }

    fn find(&self, order: String) -> GatewayFuture<'_, Option<Intent>> {
        Box::pin(async move {
            let query = form_urlencoded::Serializer::new(String::new()).append_pair("order", &order).finish();
            let mut found: ListResponse<IntentView> = self.get(&format!("/v1/intents?{query}")).await?;
            let paid = found.data.iter().position(|intent| intent.status == IntentState::Succeeded);
            let place = paid.unwrap_or(0);
            Ok((place < found.data.len()).then(|| found.data.swap_remove(place).into()))
        })
    }

    fn refund(&self, request: RefundRequest) -> GatewayFuture<'_, Refund> {
        self.refund_with_metadata(request, String::new())
    }

    fn refund_with_metadata(&self, request: RefundRequest, metadata: String) -> GatewayFuture<'_, Refund> {
        Box::pin(async move {
            let body = RefundBody {
                intent: request.intent.as_str().to_owned(),
                order: request.order,
                amount_minor: request.amount.minor,
                currency: request.amount.currency,
                reason: request.reason,
            };
            let view: RefundView = self.post("/v1/refunds", Some(&request.key), &metadata, &body).await?;
            Ok(view.into())
        })
    }

    /// Returns the call timeout. The sandbox's search does not lag, but a charge request may still be in
    /// flight for that long.
    fn search_lag(&self) -> Duration {
        self.deadline
    }

    fn find_refund(&self, intent: IntentId, key: String) -> GatewayFuture<'_, Option<Refund>> {
        Box::pin(async move {
            let query = form_urlencoded::Serializer::new(String::new()).append_pair("key", &key).finish();
            let found: ListResponse<RefundView> = self.get(&format!("/v1/refunds?{query}")).await?;
            Ok(found.data.into_iter().map(Refund::from).find(|refund| refund.intent == intent))
        })
    }

    fn payment_record(&self, intent: IntentId) -> GatewayFuture<'_, PaymentRecord> {
        Box::pin(async move {
            let path = format!("/v1/intents/{}/record", validate_path_segment(intent.as_str())?);
            let view: PaymentRecordView = self.get(&path).await?;
            let refunds = view.refunds.into_iter().map(|(refund, metadata)| (refund.into(), metadata));
            Ok(PaymentRecord {
                intent: view.intent.into(),
                metadata: view.metadata,
                refunds: refunds.collect(),
            })
        })
    }

    fn refund_history(&self, intent: IntentId) -> GatewayFuture<'_, Vec<Refund>> {
        Box::pin(async move {
            let path = format!("/v1/intents/{}/record", validate_path_segment(intent.as_str())?);
            let PaymentRecordView { mut refunds, history, .. } = self.get(&path).await?;
            refunds.sort_by_cached_key(|(refund, _metadata)| history.iter().position(|id| *id == refund.id));
            Ok(refunds.into_iter().map(|(refund, _metadata)| refund.into()).collect())
        })
    }

    fn refund_status(&self, refund: RefundId) -> GatewayFuture<'_, Refund> {
        Box::pin(async move {
            let path = format!("/v1/refunds/{}", validate_path_segment(refund.as_str())?);
            Ok(self.get::<RefundView>(&path).await?.into())
        })
    }

    fn cancel_intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        Box::pin(async move {
            let path = format!("/v1/intents/{}/cancel", validate_path_segment(intent.as_str())?);
            Ok(self.post::<IntentView>(&path, None, "", &serde_json::Map::new()).await?.into())
        })
    }

    fn dispute(&self, dispute: DisputeId) -> GatewayFuture<'_, Dispute> {
        Box::pin(async move {
            let path = format!("/v1/disputes/{}", validate_path_segment(dispute.as_str())?);
            Ok(self.get::<DisputeView>(&path).await?.into())
        })
    }

    fn events(&self, since: Timestamp, after: Option<EventId>) -> GatewayFuture<'_, EventPage> {
        Box::pin(async move {
            let DatedEventPage { events, next } = self.dated_events(since..Timestamp::MAX, after).await?;
            let events = events.into_iter().map(|dated| dated.event).collect();
            Ok(EventPage { events, unreadable: Vec::new(), next })
        })
    }

    fn balance_transactions(
        &self,
        time: Range<Timestamp>,
        after: Option<String>,
    ) -> GatewayFuture<'_, BalancePage> {
        Box::pin(async move {
            let query = form_urlencoded::Serializer::new(String::new())
                .append_pair("from_ms", &time.start.as_millisecond().to_string())
                .append_pair("until_ms", &time.end.as_millisecond().to_string())
                .extend_pairs(after.as_deref().map(|last| ("after", last)))
                .finish();
            self.get(&format!("/v1/balance_transactions?{query}")).await
        })
    }

    fn dated_events(
        &self,
        time: Range<Timestamp>,
        after: Option<EventId>,
    ) -> GatewayFuture<'_, DatedEventPage> {
        Box::pin(async move {
            let query = form_urlencoded::Serializer::new(String::new())
                .append_pair("limit", &EVENTS_PAGE_SIZE.to_string())
                .extend_pairs(after.iter().map(|last| ("after", last.as_str())))
                .finish();
            let listed: ListResponse<EventView> = self.get(&format!("/v1/events?{query}")).await?;
            let is_last = listed.data.len() < EVENTS_PAGE_SIZE;
            let next =
                listed.data.last().map(|event| EventId::new(event.id.clone())).filter(|_last| !is_last);
            let time_ms = time.start.as_millisecond()..time.end.as_millisecond();
            let selected = listed.data.into_iter().filter(|event| time_ms.contains(&event.created_ms));
            Ok(DatedEventPage { events: selected.filter_map(to_dated_event).collect(), next })
        })
    }

    fn for_account(&self, scope: AccountScope) -> Option<Arc<dyn PaymentGateway>> {
        Some(Arc::new(Self { scope: Some(scope), ..self.clone() }))
    }

    fn create_account(&self, request: AccountRequest) -> GatewayFuture<'_, ConnectedAccount> {
        self.create_account_with(request, AccountOptions::default())
    }

    fn create_account_with(
        &self,
        request: AccountRequest,
        options: AccountOptions,
    ) -> GatewayFuture<'_, ConnectedAccount> {
        Box::pin(async move {
            let key = request.idempotency_key(&options);
            Ok(self
                .post::<AccountView>(
                    "/v1/accounts",
                    Some(&key),
                    &request.organization,
                    &serde_json::Map::new(),
                )
                .await?
                .into())
        })
    }

    fn onboarding_link(&self, request: OnboardingRequest) -> GatewayFuture<'_, String> {
        Box::pin(async move {
            let path = format!("/v1/accounts/{}/link", validate_path_segment(&request.account)?);
            let body = LinkBody { return_url: request.return_url };
            Ok(self.post::<LinkView>(&path, None, "", &body).await?.url)
        })
    }

    fn account(&self, account: String) -> GatewayFuture<'_, ConnectedAccount> {
        Box::pin(async move {
            let path = format!("/v1/accounts/{}", validate_path_segment(&account)?);
            Ok(self.get::<AccountView>(&path).await?.into())
        })
    }

    fn connected_accounts(&self, after: Option<String>) -> GatewayFuture<'_, AccountPage> {
        Box::pin(async move {
            let query = form_urlencoded::Serializer::new(String::new())
                .extend_pairs(after.iter().map(|last| ("after", last.as_str())))
                .finish();
            let listed: ListResponse<AccountView> = self.get(&format!("/v1/accounts?{query}")).await?;
            let has_more = listed.data.len() == ACCOUNTS_PAGE_SIZE;
            let accounts = listed.data.into_iter().map(|mut view| {
                let organization = view.organization.take();
                (view.into(), organization)
            });
            Ok(AccountPage::new(accounts.collect(), has_more))
        })
    }

    /// The sandbox's form works on every domain and has no wallets, so none is unavailable.
    fn register_domain(&self, domain: String) -> GatewayFuture<'_, DomainStatus> {
        Box::pin(async move { Ok(DomainStatus { domain, wallets: Vec::new() }) })
    }

    fn form(&self, amount: &Money) -> Option<PaymentForm> {
        let origin = url_origin(&self.public_url)?;
        Some(PaymentForm {
            script: format!("{}/form.js", self.public_url),
            function: "MarqueeSandbox",
            key: String::new(),
            amount: amount.minor,
            currency: amount.currency.to_ascii_lowercase(),
            excluded: &[],
            sources: FormCspSources { scripts: origin.clone(), frames: origin, connections: String::new() },
        })
    }

    fn webhook(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<Vec<GatewayEvent>, WebhookError> {
        Ok(self.webhook_delivery(headers, body, now)?.into_operator_events())
    }

    fn webhook_delivery(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<WebhookDelivery, WebhookError> {
        self.webhooks.verify(headers, body, now)?;
        let delivery: WebhookBody<EventView> =
            serde_json::from_slice(body).map_err(WebhookError::Malformed)?;
        let mut parsed = WebhookDelivery::default();
        parsed.events.reserve(delivery.data.len());
        for mut event in delivery.data {
            if let EventPayload::Account(view) = &event.subject {
                parsed.accounts.push(view.clone().into());
            }
            let account = event.account.take();
            parsed.events.extend(to_payment_event(event).map(|event| (account, event)));
        }
        Ok(parsed)
    }
}

impl From<IntentView> for Intent {
    fn from(view: IntentView) -> Self {
        Self {
            status: to_intent_status(&view),
            id: IntentId::new(view.id),
            order: view.order,
            amount: Money { minor: view.amount_minor, currency: view.currency },
        }
    }
}

impl From<RefundView> for Refund {
    fn from(view: RefundView) -> Self {
        Self {
            status: match view.status {
                RefundState::Pending => RefundStatus::Pending,
                RefundState::Succeeded => RefundStatus::Succeeded,
                RefundState::Failed => RefundStatus::Failed {
                    code: view.failure.map_or_else(|| "failed".to_owned(), |failure| failure.code),
                },
            },
            id: RefundId::new(view.id),
            intent: IntentId::new(view.intent),
            key: Some(view.key),
            amount: Money { minor: view.amount_minor, currency: view.currency },
        }
    }
}

impl From<DisputeView> for Dispute {
    fn from(view: DisputeView) -> Self {
        Self {
            id: DisputeId::new(view.id),
            intent: IntentId::new(view.intent),
            amount: Money { minor: view.amount_minor, currency: view.currency },
            status: match view.status {
                DisputeState::Open => DisputeStatus::Open,
                DisputeState::Won => DisputeStatus::Won,
                DisputeState::Lost => DisputeStatus::Lost,
            },
        }
    }
}

impl From<AccountView> for ConnectedAccount {
    fn from(view: AccountView) -> Self {
        Self { id: view.id, is_ready: view.status == AccountState::Ready }
    }
}

fn to_dated_event(event: EventView) -> Option<DatedEvent> {
    let intent_amount = if let EventPayload::Intent(view) = &event.subject {
        Some(Money { minor: view.amount_minor, currency: view.currency.clone() })
    } else {
        None
    };
    Some(DatedEvent { created_ms: event.created_ms, intent_amount, event: to_payment_event(event)? })
}

fn to_payment_event(event: EventView) -> Option<GatewayEvent> {
    let id = EventId::new(event.id);
    Some(match event.subject {
        EventPayload::Intent(view) => GatewayEvent {
            id,
            kind: EventKind::Intent(to_intent_status(&view)),
            intent: IntentId::new(view.id),
            order: Some(view.order),
        },
        EventPayload::Refund(view) => GatewayEvent {
            id,
            intent: IntentId::new(view.intent.clone()),
            order: Some(view.order.clone()),
            kind: EventKind::Refund(view.into()),
        },
        EventPayload::Dispute(view) => GatewayEvent {
            id,
            intent: IntentId::new(view.intent.clone()),
            order: Some(view.order.clone()),
            kind: EventKind::Dispute(view.into()),
        },
        EventPayload::Account(_) => return None,
    })
}

fn to_intent_status(view: &IntentView) -> IntentStatus {
    match (view.status, &view.action_url) {
        (IntentState::RequiresAction, Some(url)) => IntentStatus::RequiresAction { url: url.clone() },
        (IntentState::Processing | IntentState::RequiresCapture | IntentState::RequiresAction, _) => {
            IntentStatus::Processing
        }
        (IntentState::Succeeded, _) => IntentStatus::Succeeded,
        (IntentState::Failed, _) => {
            let failure = view.failure.clone();
            let unexplained =
                || ErrorDetail { code: "failed".to_owned(), message: "The payment failed.".to_owned() };
            let ErrorDetail { code, message } = failure.unwrap_or_else(unexplained);
            IntentStatus::Failed { code, message }
        }
        (IntentState::Canceled, _) => IntentStatus::Canceled,
    }
}
