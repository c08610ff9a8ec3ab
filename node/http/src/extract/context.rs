//! Builds the [`RequestContext`] of an API request.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::FromRequestParts;
use axum::http::Method;
use axum::http::request::Parts;
use marquee_cluster::geo::GeoRouter;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::replica::Replica;
use marquee_config::{Settings, TillDevices};
use marquee_ledger::{OfficeId, TillId};
use marquee_replication::NodeId;
use marquee_services::accounts::AccountService;
use marquee_services::catalog::images::ImageService;
use marquee_services::holds::unpaid_limit::ClientNetwork;
use marquee_services::operations::HealthBoard;
use marquee_services::organizations::OrganizationService;
use marquee_services::outbox::Outbox;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::SalesService;
use marquee_services::search::SearchService;
use marquee_services::tickets::wallets::PassComposer;
use marquee_services::{NodeServices, RequestContext};
use marquee_state::accounts::Claims;
use marquee_state::keys::SecretKey;
use marquee_texts::Locale;

use super::{Caller, ClientIp};
use crate::App;
use crate::credentials::api_keys::await_new_key;
use crate::credentials::guest_tokens;
use crate::credentials::guest_tokens::{X_ORDER_TOKEN, X_TICKET_TOKEN};
use crate::extract::headers::{code_from, parse_member_key};
use crate::pipeline::seller_hosts;
use crate::pipeline::staleness::is_directory_current;

/// The header in which a Website key reports its visitor's IP address.
const VISITOR_IP_HEADER: &str = "marquee-visitor-ip";

impl FromRequestParts<App> for RequestContext {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let caller = Caller::from_request_parts(parts, app).await?;
        let Ok(ClientIp(ip)) = ClientIp::from_request_parts(parts, app).await;
        let headers = &parts.headers;
        let locale = Locale::negotiate(headers, None);
        let mut context = app.context(&caller).with_ip(ip).with_code(code_from(headers)).with_locale(locale);
        context.token = guest_tokens::from_header(headers, X_ORDER_TOKEN);
        context.ticket_token = guest_tokens::from_header(headers, X_TICKET_TOKEN);
        context.member_key = parse_member_key(headers);
        context.seller_host = seller_hosts::from_headers(headers);
        let Some(key) = context.claims.filter(Claims::is_website_key) else { return Ok(context) };
        let visitor = visitor_ip(parts, ip)?;
        // A forwarded request can arrive before the record of its key.
        Box::pin(await_new_key(app, key.account)).await;
        context.into_website_visitor(key.account, visitor)
    }
}

/// Returns the IP address that a Website key reports. Only a `POST` needs one; otherwise it defaults to the `sender`.
fn visitor_ip(parts: &Parts, sender: IpAddr) -> Result<IpAddr, Problem> {
    let visitor = match parts.headers.get(VISITOR_IP_HEADER) {
        Some(value) => value.to_str().ok().and_then(|text| text.trim().parse().ok()),
        None => (parts.method != Method::POST).then_some(sender),
    };
    visitor.ok_or_else(|| {
        Problem::new(kinds::INVALID_HEADER)
            .detail("with a Website key, Marquee-Visitor-IP must be the visitor's IPv4 or IPv6 address")
    })
}

impl App {
    /// Returns a context that has only the caller's identity. Handlers extract a complete one instead.
    #[must_use]
    pub fn context(&self, caller: &Caller) -> RequestContext {
        let mut context = RequestContext::new(self.clone(), caller.optional_account().copied());
        context.guest = caller.guest_id();
        context
    }
}

impl NodeServices for App {
    fn replica(&self) -> &Replica {
        &self.replica
    }
    fn settings(&self) -> Arc<Settings> {
        self.replica.context().settings()
    }
    fn request_secret(&self) -> &SecretKey {
        &self.request_secret
    }
    fn public_url(&self) -> &str {
        &self.public_url
    }
    fn geo(&self) -> &GeoRouter {
        &self.geo
    }
    fn selling(&self) -> &SalesService {
        &self.selling
    }
    fn pass_composer(&self) -> Arc<dyn PassComposer> {
        (self.new_pass_composer)(self.clone())
    }
    fn cluster_network(&self) -> Option<&ClusterNetwork> {
        self.net.as_deref()
    }
    fn is_peer_alive(&self, node: NodeId) -> bool {
        Self::is_peer_alive(self, node)
    }
    fn is_confined_box_office(&self) -> bool {
        Self::is_confined_box_office(self)
    }
    fn health(&self) -> &HealthBoard {
        &self.health.0
    }
    fn uptime(&self) -> Duration {
        self.staleness.uptime()
    }
    fn outbox(&self) -> &Outbox {
        &self.outbox
    }
    fn finder(&self) -> &Arc<SearchService> {
        &self.finder
    }
    fn images(&self) -> &ImageService {
        &self.images
    }
    fn accounts(&self) -> AccountService<'_> {
        Self::accounts(self)
    }
    fn organizations(&self) -> OrganizationService<'_> {
        Self::organizations(self)
    }
    fn is_box_office_only(&self, venue: u32) -> bool {
        Self::is_box_office_only(self, venue)
    }
    fn is_directory_current(&self) -> bool {
        is_directory_current(self)
    }
    fn till_devices(&self, till: TillId) -> Option<&TillDevices> {
        self.settings.tills.iter().find(|devices| devices.id.parse() == Ok(till))
    }
    fn wake_till_devices(&self) {
        self.devices.wake_workers();
    }
    fn count_staff_request(&self, office: OfficeId, member: u64) -> Result<(), Problem> {
        self.limits.count_staff_request((office.0, member))
    }
    fn limited_network(&self, ip: IpAddr) -> Option<ClientNetwork> {
        self.limits.limited_network(ip)
    }
    fn count_sign_up(&self, ip: IpAddr) -> Result<(), Problem> {
        self.limits.count_sign_up(ip)
    }
    fn count_queue_join(&self, network: ClientNetwork) -> Result<(), Problem> {
        self.limits.count_queue_join(network)
    }
    fn count_password_check(
        &self,
        subject: &str,
        ip: IpAddr,
        is_known_browser: bool,
    ) -> Result<Box<dyn FnOnce() + Send + '_>, Problem> {
        let mut attempt = self.limits.start_auth_attempt(subject, ip, is_known_browser)?;
        Ok(Box::new(move || attempt.return_tokens()))
    }
}
