//! The middleware that turns a successful request into an audit log entry.

use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures_util::future::BoxFuture;
use marquee_cluster::audit_notes::{self, AuditNotes};
use marquee_cluster::replica::{follow_leader, request_writes};
use marquee_cluster::trace;
use marquee_ledger::{ConversationId, OrderId, OrganizationId, TicketId};
use marquee_services::context::access::is_allowed;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::problem::{Problem, kinds};
use marquee_services::support::queries::ConversationById;
use marquee_state::accounts::{Claims, Role};
use marquee_state::audit::{AuditEntry, Capacity, TEXT_BYTES_MAX};
use marquee_state::organizations::{Permission, Resource};
use marquee_state::partition::Partition;

use super::delivery;
use super::reports::{self, AuditReport, ReportRequested};
use crate::App;
use crate::credentials::cookies;
use crate::extract::{Access, Caller, PageCaller};
use crate::routing::{AccessRule, Auditing, Route, RouteFlag, decoded_id};

/// The longest wait for a conversation. Without it, an entry reaches only the platform's log.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

/// A request by a seller or by platform staff, or one that may make the caller a member.
struct AuditedRequest {
    app: App,
    route: &'static Route,
    action: &'static str,
    by: Claims,
    /// The path's `{id}`, or empty. Other parameters can be secrets.
    id: String,
    /// The organization that the route's guard authorized.
    granted: Option<OrganizationId>,
}

/// Runs a request, and records it if it is privileged and succeeds. It must run after the route's guard.
pub(crate) async fn record_request(
    State((app, route, action)): State<(App, &'static Route, &'static str)>,
    request: Request,
    next: Next,
) -> Response {
    let (mut parts, body) = request.into_parts();
    let caller = match parts.extensions.get::<PageCaller>() {
        Some(caller) => Some(*caller.caller()),
        // The handler reports invalid credentials.
        None => Caller::authenticate(&mut parts, &app).ok(),
    };
    let by = caller.and_then(|caller| caller.account().ok().copied());
    let Some(by) = by.filter(|by| may_be_recorded(route, by)) else {
        return next.run(Request::from_parts(parts, body)).await;
    };
    let id = decoded_id(&parts.method, parts.uri.path()).into_owned();
    let granted = parts.extensions.get::<Access>().map(|access| access.0.organization);
    let is_reported = parts.extensions.get::<ReportRequested>().is_some() && app.is_confined_box_office();
    let request = AuditedRequest { app: app.clone(), route, action, by, id, granted };
    let handled = async move {
        let (mut response, notes) = audit_notes::collect(next.run(Request::from_parts(parts, body))).await;
        let created = request.created_id(&response);
        if let Some(entry) = request.entry_from_notes(response.status(), created, notes).await {
            if is_reported {
                AuditReport::write(&entry, response.headers_mut());
            } else {
                delivery::store(&request.app, entry).await;
            }
        }
        response
    };
    run_to_completion(&app, route, Box::pin(handled)).await
}

/// Like [`record_request`], for a request that this node may forward to a confined box office, whose own entries
/// are not trusted. The caller and the action come from the request, and the rest from the box office's [`AuditReport`].
pub(crate) async fn record_forwarded<F: Future<Output = Response> + Send + 'static>(
    app: &App,
    route: &'static Route,
    mut parts: Parts,
    forward: impl FnOnce(Parts) -> F,
) -> Response {
    let by = || token_claims(app, &parts.headers).filter(|by| may_be_recorded(route, by));
    let Some((action, by)) = route.policy().auditing.action().and_then(|action| Some((action, by()?))) else {
        return forward(parts).await;
    };
    let id = decoded_id(&parts.method, parts.uri.path()).into_owned();
    let request = AuditedRequest { app: app.clone(), route, action, by, id, granted: None };
    reports::request_report(&mut parts.headers);
    let forwarded = forward(parts);
    let handled = async move {
        let mut response = forwarded.await;
        if let Some(report) = response.extensions_mut().remove::<AuditReport>()
            && let Some(entry) = request.entry_from_report(&response, report)
        {
            delivery::store(&request.app, entry).await;
        }
        response
    };
    run_to_completion(app, route, Box::pin(handled)).await
}

/// Gives a write its own task, so that a client cannot avoid the entry by disconnecting.
async fn run_to_completion(app: &App, route: &Route, handled: BoxFuture<'static, Response>) -> Response {
    if route.method.is_safe() {
        return handled.await;
    }
    let handled = request_writes::track(handled);
    let handled = follow_leader::inherit(tokio::time::timeout(app.settings.limits.request_timeout, handled));
    match tokio::spawn(trace::scope(trace::current(), handled)).await {
        Ok(Ok(response)) => response,
        Ok(Err(_elapsed)) => Problem::new(kinds::TIMED_OUT).into_response(),
        Err(error) => Problem::unexpected(&error).into_response(),
    }
}

fn may_be_recorded(route: &Route, by: &Claims) -> bool {
    route.policy().auditing.includes_members() || by.roles.may_act_as(Role::Support)
}

/// Identifies the caller without authorizing anything. The handler checks the CSRF token and the rate limit.
fn token_claims(app: &App, headers: &HeaderMap) -> Option<Claims> {
    let token = match headers.get(header::AUTHORIZATION) {
        Some(value) => value.to_str().ok()?.split_once(' ')?.1.trim(),
        None => cookies::get(headers, cookies::ACCESS_TOKEN_COOKIE)?,
    };
    app.tokens.check(token, app.now_ms()).ok()
}

impl AuditedRequest {
    /// Returns the entry of a request that this node has handled, if it needs one.
    async fn entry_from_notes(
        &self,
        status: StatusCode,
        created: Option<String>,
        notes: AuditNotes,
    ) -> Option<AuditEntry> {
        if !self.has_succeeded(status, &notes) {
            return None;
        }
        let (capacity, organization) = self.attribution(&notes).await?;
        let key = notes.key.filter(|_key| !self.route.method.is_safe());
        let id = key.map_or_else(|| self.app.random(), |key| key.id ^ key.body);
        let changed = notes.organization.filter(|_id| self.id.is_empty());
        let target = created.or(changed.map(|id| id.to_string()));
        Some(self.entry(id, capacity, organization, target, notes.details.join("; ")))
    }

    /// The box office may be stolen, so it can neither choose the id nor name an organization that the caller is not in.
    fn entry_from_report(&self, response: &Response, report: AuditReport) -> Option<AuditEntry> {
        let AuditReport { id, organization, detail } = report;
        let is_member = organization.is_some_and(|organization| {
            is_allowed(&self.app.replica, &self.by, Permission::View, Resource::AnyVenueOf(organization))
        });
        let capacity = self.capacity(is_member)?;
        let hash = blake3::hash(format!("{} {} {} {id}", self.by.account, self.action, self.id).as_bytes());
        let id = u128::from_be_bytes(*hash.as_bytes().first_chunk()?);
        Some(self.entry(id, capacity, organization, self.created_id(response), detail))
    }

    /// The default `target` is the id in the path.
    fn entry(
        &self,
        id: u128,
        capacity: Capacity,
        organization: Option<OrganizationId>,
        target: Option<String>,
        detail: String,
    ) -> AuditEntry {
        AuditEntry {
            id,
            at_ms: self.app.now_ms(),
            actor: self.by.account,
            capacity,
            organization,
            action: self.action.to_owned(),
            target: truncate(target.unwrap_or_else(|| self.id.clone())),
            request_id: trace::current().map(|trace| trace.request_id().to_owned()).unwrap_or_default(),
            detail: truncate(detail),
            reported_by: None,
        }
    }

    /// A form that returns a page without proposing a command is a preview.
    fn has_succeeded(&self, status: StatusCode, notes: &AuditNotes) -> bool {
        // A dry run succeeds without a change, and an import that fails midway keeps its changes.
        if matches!(self.route.policy().auditing, Auditing::Import(_)) {
            return notes.has_command;
        }
        if self.route.method.is_safe() || (self.route.is_api() && !self.route.has(RouteFlag::DryRun)) {
            return status.is_success();
        }
        status == StatusCode::SEE_OTHER || (status.is_success() && notes.has_command)
    }

    fn created_id(&self, response: &Response) -> Option<String> {
        let location = response.headers().get(header::LOCATION).and_then(|value| value.to_str().ok());
        location
            .filter(|_url| self.id.is_empty() || response.status() == StatusCode::CREATED)
            .and_then(|url| url.rsplit(['/', '?']).find(|id| Resource::from_id(id).is_some()))
            .map(str::to_owned)
    }

    /// Returns the caller's capacity and the affected organization, or `None` if the caller acted as a customer.
    async fn attribution(&self, notes: &AuditNotes) -> Option<(Capacity, Option<OrganizationId>)> {
        let Self { app, route, by, id, granted, .. } = self;
        let is_own_account = id == "me" || *id == by.account.to_string();
        if is_own_account && route.who == AccessRule::SignedIn {
            return None;
        }
        // The use case comes first, because the guards of its page and its API route may see different resources.
        let mut organization = notes.organization.or(*granted);
        let mut is_member = organization.is_some();
        if organization.is_none() {
            if !by.roles.may_act_as(Role::Support) && !app.is_seller(by) {
                return None;
            }
            if let Some(resource) = self.resource().await? {
                organization = resource.organization(&app.replica.catalog_cache().read());
                is_member = is_allowed(&app.replica, by, Permission::View, resource);
            }
        }
        Some((self.capacity(is_member)?, organization))
    }

    /// Returns `None` if the route does not record such a caller.
    fn capacity(&self, is_member: bool) -> Option<Capacity> {
        let Self { app, route, by, .. } = self;
        let capacity = if by.roles.contains(Role::Operator) {
            Capacity::Operator
        } else if is_member && route.who != AccessRule::Support {
            let is_key = app.replica.catalog_cache().read().organizations().api_key(by.account).is_some();
            if is_key { Capacity::ApiKey } else { Capacity::Member }
        } else if by.roles.contains(Role::Support) {
            Capacity::Support
        } else {
            return None;
        };
        let is_recorded = capacity.is_platform_staff() || route.policy().auditing.includes_members();
        is_recorded.then_some(capacity)
    }

    /// Returns the resource that the path names, if it is known. The outer `None` means that the path names an order
    /// or conversation in which the caller is the customer.
    async fn resource(&self) -> Option<Option<Resource>> {
        let Self { app, by, id, .. } = self;
        if let Ok(order) = id.parse::<OrderId>().or_else(|_other_kind| id.parse().map(TicketId::order)) {
            let Ok(Some(found)) = app.selling.order_with_receipt(order) else { return Some(None) };
            let is_staff = app.selling.may_manage_order(&found.order, &CallerCredentials::from_claims(by));
            return is_staff.then_some(Some(Resource::sale(&found.order)));
        }
        let Ok(conversation) = id.parse::<ConversationId>() else { return Some(Resource::from_id(id)) };
        let context = app.replica.context();
        let group = context.owning_group(Partition::Shard(conversation.partition()), app.replica.id());
        let query = Box::pin(context.query(group, ConversationById(conversation)));
        let Ok(Ok(Some(thread))) = tokio::time::timeout(LOOKUP_TIMEOUT, query).await else {
            return Some(None);
        };
        let is_agent = thread.conversation.requester.account != Some(by.account);
        is_agent.then_some(thread.conversation.event.map(Resource::Event))
    }
}

fn truncate(mut text: String) -> String {
    while text.len() > TEXT_BYTES_MAX {
        text.pop();
    }
    text
}
