//! The middleware that turns a successful request into an audit log entry.

use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use marquee_cluster::audit_notes::{self, AuditNotes};
use marquee_cluster::queries::support::ConversationById;
use marquee_cluster::replica::follow_leader;
use marquee_cluster::trace;
use marquee_ledger::{ConversationId, OrderId, RequestKey, TicketId};
use marquee_services::access::is_allowed;
use marquee_services::selling::permissions::CallerCredentials;
use marquee_state::accounts::{Claims, Role};
use marquee_state::audit::{AuditEntry, Capacity, TEXT_BYTES_MAX};
use marquee_state::organizations::{OrganizationId, Permission, Resource};
use marquee_state::partition::Partition;

use super::delivery;
use crate::extract::{Access, Caller, PageCaller};
use crate::routing::{AccessRule, Auditing, Route, RouteFlag, decoded_id};
use crate::web::cookies;
use crate::web::dispatch::IDEMPOTENCY_KEY;
use crate::{App, Problem, kinds};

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
    let handled = audit_notes::collect(next.run(Request::from_parts(parts, body)));
    AuditedRequest { app, route, action, by, id, granted }.run(handled).await
}

/// Like [`record_request`], for a request that this node forwards to a confined box office, which may not write entries.
/// The entry has no details, because only the box office knows them.
pub(crate) async fn record_forwarded<F: Future<Output = Response> + Send + 'static>(
    app: &App,
    route: &'static Route,
    venue: u32,
    parts: Parts,
    forward: impl FnOnce(Parts) -> F,
) -> Response {
    let by = || token_claims(app, &parts.headers).filter(|by| may_be_recorded(route, by));
    let Some((action, by)) = route.policy().auditing.action().and_then(|action| Some((action, by()?))) else {
        return forward(parts).await;
    };
    let id = decoded_id(&parts.method, parts.uri.path()).into_owned();
    let venue = app.replica.catalog_cache().read().venue_by_number(venue).map(|venue| venue.id);
    let granted = Resource::from_id(&id)
        .or(venue.map(Resource::Venue))
        .filter(|resource| is_allowed(&app.replica, &by, Permission::View, *resource))
        .and_then(|resource| resource.organization(&app.replica.catalog_cache().read()));
    let key = parts.headers.get(IDEMPOTENCY_KEY).map(|key| {
        let hash = blake3::hash(format!("{} {} {key:?}", by.account, parts.uri).as_bytes());
        RequestKey { id: hash.as_bytes().first_chunk().copied().map_or(0, u128::from_be_bytes), body: 0 }
    });
    let response = forward(parts);
    let handled = async move { (response.await, AuditNotes { key, ..AuditNotes::default() }) };
    AuditedRequest { app: app.clone(), route, action, by, id, granted }.run(handled).await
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
    async fn run(self, handled: impl Future<Output = (Response, AuditNotes)> + Send + 'static) -> Response {
        let (is_read, timeout) = (self.route.method.is_safe(), self.app.settings.limits.request_timeout);
        let run = Box::pin(async move {
            let (response, notes) = handled.await;
            self.record(response, notes).await
        });
        if is_read {
            return run.await;
        }
        // A write has its own task, so that a client cannot avoid the entry by disconnecting.
        let run = follow_leader::inherit(tokio::time::timeout(timeout, run));
        match tokio::spawn(trace::scope(trace::current(), run)).await {
            Ok(Ok(response)) => response,
            Ok(Err(_elapsed)) => Problem::new(kinds::TIMED_OUT).into_response(),
            Err(error) => Problem::unexpected(&error).into_response(),
        }
    }

    async fn record(self, response: Response, notes: AuditNotes) -> Response {
        if !self.has_succeeded(response.status(), &notes) {
            return response;
        }
        let target = self.target(&response, &notes);
        if let Some((capacity, organization)) = self.attribution(&notes).await {
            let key = notes.key.filter(|_key| !self.route.method.is_safe());
            let entry = AuditEntry {
                id: key.map_or_else(|| self.app.random(), |key| key.id ^ key.body),
                at_ms: self.app.now_ms(),
                actor: self.by.account,
                capacity,
                organization,
                action: self.action.to_owned(),
                target: truncate(target),
                request_id: trace::current().map(|trace| trace.request_id().to_owned()).unwrap_or_default(),
                detail: truncate(notes.details.join("; ")),
            };
            delivery::store(&self.app, entry).await;
        }
        response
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

    /// Returns the id of the created object, or else the id in the path.
    fn target(&self, response: &Response, notes: &AuditNotes) -> String {
        let location = response.headers().get(header::LOCATION).and_then(|value| value.to_str().ok());
        let created = location
            .filter(|_url| self.id.is_empty() || response.status() == StatusCode::CREATED)
            .and_then(|url| url.rsplit(['/', '?']).find(|id| Resource::from_id(id).is_some()));
        match (created, notes.organization) {
            (Some(id), _) => id.to_owned(),
            (None, Some(organization)) if self.id.is_empty() => organization.to_string(),
            (None, _) => self.id.clone(),
        }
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
        is_recorded.then_some((capacity, organization))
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
