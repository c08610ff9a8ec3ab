//! The first argument of every use case: the caller, and the node that serves the request.

pub mod access;
pub mod dns_resolver;
pub(crate) mod providers;
pub mod quotas;
pub(crate) mod seller_host;
mod website;

use std::net::{IpAddr, Ipv4Addr};
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::geo::GeoRouter;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_config::{Settings, TillDevices};
use marquee_ledger::command::{Holder, Secret};
use marquee_ledger::{AccountId, OfficeId, Order, OrganizationId, PerformanceId, RequestKey, TillId};
use marquee_replication::NodeId;
use marquee_state::accounts::{Claims, Role};
use marquee_state::keys::SecretKey;
use marquee_state::organizations::{Capability, Grant, Permission, Refusal, Resource};
use marquee_texts::{Language, Locale, Texts};

use self::website::Website;
use crate::accounts::AccountService;
use crate::accounts::second_factor::{self, ChangeRequest};
use crate::box_office::staff::MemberKey;
use crate::catalog::images::ImageService;
use crate::holds::unpaid_limit::ClientNetwork;
use crate::holds::use_cases::hold_owner;
use crate::operations::HealthBoard;
use crate::orders::permissions::{CallerCredentials, OrderRole};
use crate::organizations::OrganizationService;
use crate::outbox::Outbox;
use crate::sales::SalesService;
use crate::search::SearchService;
use crate::tickets::wallets::PassComposer;
use crate::{Problem, SellerHost, kinds, organizations};

/// The parts of a node that use cases need. Only the HTTP layer's `App` is meant to implement it.
pub trait NodeServices: Send + Sync {
    /// Returns the local replica of the group that serves the request.
    fn replica(&self) -> &Replica;
    /// Returns the settings in effect.
    fn settings(&self) -> Arc<Settings>;
    /// Returns the cluster secret that keys request hashes and signed links.
    fn request_secret(&self) -> &SecretKey;
    /// Returns the node's public base URL, without a trailing slash.
    fn public_url(&self) -> &str;
    /// Returns the router that knows the nodes' URLs and locations.
    fn geo(&self) -> &GeoRouter;
    /// Returns the service for holds, orders and tickets.
    fn selling(&self) -> &SalesService;
    /// Returns the builder of a wallet pass's content.
    fn pass_composer(&self) -> Arc<dyn PassComposer>;
    /// Returns the connections to other nodes, if this node has any.
    fn cluster_network(&self) -> Option<&ClusterNetwork>;
    /// Returns whether another node is alive, or only suspected of having failed.
    fn is_peer_alive(&self, node: NodeId) -> bool;
    /// Returns whether this node is a confined box office, which lacks the cluster's secrets.
    fn is_confined_box_office(&self) -> bool;
    /// Returns this node's latest observations for the cluster status.
    fn health(&self) -> &HealthBoard;
    /// Returns the time since the node started.
    fn uptime(&self) -> Duration;
    /// Returns the outbox, which calls the payment gateway.
    fn outbox(&self) -> &Outbox;
    /// Returns the node's search index.
    fn finder(&self) -> &Arc<SearchService>;
    /// Returns the service for images.
    fn images(&self) -> &ImageService;
    /// Returns the service for accounts and sessions.
    fn accounts(&self) -> AccountService<'_>;
    /// Returns the service for organizations.
    fn organizations(&self) -> OrganizationService<'_>;
    /// Returns whether a venue's box office node is offline, so that its seats are sold only at the counter.
    fn is_box_office_only(&self, venue: u32) -> bool;
    /// Returns whether the directory's change feed has reached this node lately.
    fn is_directory_current(&self) -> bool;
    /// Returns the devices configured for a till on this node.
    fn till_devices(&self, till: TillId) -> Option<&TillDevices>;
    /// Wakes the workers that sign and print receipts, because a till has a new job.
    fn wake_till_devices(&self);
    /// Counts a request with the key of the box office member that has this number.
    ///
    /// # Errors
    /// `rate-limited`.
    fn count_staff_request(&self, office: OfficeId, member: u64) -> Result<(), Problem>;
    /// Returns the network of an IP address, or `None` if it is exempt from the limits.
    fn limited_network(&self, ip: IpAddr) -> Option<ClientNetwork>;
    /// Counts a sign-up, or another guest request that sends an e-mail or hashes a password.
    ///
    /// # Errors
    /// `rate-limited`.
    fn count_sign_up(&self, ip: IpAddr) -> Result<(), Problem>;
    /// Counts a new place in a scheduled waiting room.
    ///
    /// # Errors
    /// `rate-limited`.
    fn count_queue_join(&self, _network: ClientNetwork) -> Result<(), Problem> {
        Ok(())
    }
    /// Counts a password check against the sign-in limits, and returns a function that uncounts it.
    ///
    /// # Errors
    /// `rate-limited`.
    fn count_password_check(
        &self,
        subject: &str,
        ip: IpAddr,
        is_known_browser: bool,
    ) -> Result<Box<dyn FnOnce() + Send + '_>, Problem>;
}

/// The caller of a use case. Dereferences to the [`NodeServices`].
#[derive(Clone)]
pub struct RequestContext {
    node: Arc<dyn NodeServices>,
    /// The verified account or API key, after the staff policy was applied. `None` for guests and a website's visitors.
    pub claims: Option<Claims>,
    /// The identity in a guest's cookie.
    pub guest: Option<u128>,
    /// The client's IP address. For a Website key, it is that of the website's server.
    pub ip: IpAddr,
    /// The network that limits and quotas count against; `None` if it is exempt.
    pub network: Option<ClientNetwork>,
    /// The complete language that stands in for the caller's [`locale`](Self::locale).
    pub language: Language,
    /// A guest's access token for an order or a conversation. It is not verified.
    pub token: Option<Secret>,
    /// The access token for a ticket or its transfer. It is not verified.
    pub ticket_token: Option<Secret>,
    /// The key of a box office's clerk, scanner or reseller. It is not verified.
    pub member_key: Option<MemberKey>,
    /// The seller's host name that received the request; `None` on the platform's hosts.
    pub seller_host: Option<SellerHost>,
    /// The Website key that acts for the guest.
    pub(crate) website: Option<Arc<Website>>,
    locale: Locale,
    code: Option<String>,
    is_confirmed: bool,
}

impl Deref for RequestContext {
    type Target = dyn NodeServices;

    fn deref(&self) -> &Self::Target {
        &*self.node
    }
}

impl RequestContext {
    /// Creates a context in English, without a network or guest tokens.
    #[must_use]
    pub fn new(node: impl NodeServices + 'static, claims: Option<Claims>) -> Self {
        Self {
            node: Arc::new(node),
            claims,
            guest: None,
            ip: Ipv4Addr::UNSPECIFIED.into(),
            network: None,
            language: Language::English,
            token: None,
            ticket_token: None,
            member_key: None,
            seller_host: None,
            website: None,
            locale: Language::English.into(),
            code: None,
            is_confirmed: false,
        }
    }

    /// Sets the client's IP address and its network.
    #[must_use]
    pub fn with_ip(self, ip: IpAddr) -> Self {
        Self { ip, network: self.limited_network(ip), ..self }
    }

    /// Sets the caller's language.
    #[must_use]
    pub fn with_language(self, language: Language) -> Self {
        self.with_locale(language.into())
    }

    /// Sets the caller's locale.
    #[must_use]
    pub fn with_locale(self, locale: Locale) -> Self {
        Self { language: locale.language(), locale, ..self }
    }

    /// Returns the caller's locale, or that of the `language` field if another language was assigned to it.
    #[must_use]
    pub fn locale(&self) -> Locale {
        if self.locale.language() == self.language { self.locale } else { self.language.into() }
    }

    /// Returns the translations for the caller.
    #[must_use]
    pub fn texts(&self) -> Texts {
        Texts::for_locale(self.locale())
    }

    /// Sets the one-time code that [`confirm`](Self::confirm) checks.
    #[must_use]
    pub fn with_code(self, code: Option<&str>) -> Self {
        Self { code: code.map(str::to_owned), ..self }
    }

    /// Returns the node, for functions that do not depend on the caller.
    #[must_use]
    pub fn node(&self) -> &dyn NodeServices {
        &*self.node
    }

    /// Returns the Unix time in milliseconds, from the clock that timestamps this node's commands.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.replica().clock_ms()
    }

    /// Returns the caller's account or API key.
    ///
    /// # Errors
    /// `unauthenticated` for guests.
    pub fn account(&self) -> Result<&Claims, Problem> {
        self.claims.as_ref().ok_or_else(|| Problem::new(kinds::UNAUTHENTICATED))
    }

    /// Returns the account id, or `None` for guests.
    #[must_use]
    pub fn account_id(&self) -> Option<AccountId> {
        self.claims.map(|claims| claims.account)
    }

    /// Returns the owner of a new hold that has this secret.
    #[must_use]
    pub fn hold_owner(&self, secret: Secret) -> Holder {
        hold_owner(self.account_id(), self.guest, secret)
    }

    /// Returns the caller's credentials for an order, a ticket or a conversation.
    #[must_use]
    pub fn credentials(&self) -> CallerCredentials {
        let account = self.claims.map(|claims| (claims.account, claims.roles));
        CallerCredentials { account, token: self.token, ticket_token: self.ticket_token }
    }

    /// Returns the network whose seat limits and quotas apply, or `None` for staff and exempt networks.
    #[must_use]
    pub(crate) fn buyer_network(&self) -> Option<ClientNetwork> {
        access::buyer_network(self.claims.as_ref(), self.network)
    }

    /// Returns the network whose unpaid-seat limit applies. Unlike `buyer_network`, it is also
    /// `None` for the team that sells the performance.
    #[must_use]
    pub fn seat_limit_network(&self, performance: PerformanceId) -> Option<ClientNetwork> {
        self.buyer_network()
            .filter(|_network| !access::is_team_member(self.replica(), self.claims.as_ref(), performance))
    }

    /// Returns the language tag for account e-mails, or an empty string if the cluster cannot send them.
    #[must_use]
    pub(crate) fn email_language(&self) -> String {
        let can_send = self.settings().cluster.mail.is_enabled();
        if can_send { self.locale().tag().to_owned() } else { String::new() }
    }

    /// Returns the caller's account if it may act in a role of the platform.
    ///
    /// # Errors
    /// `unauthenticated` for guests; otherwise see [`access::require_role`].
    pub fn require(&self, role: Role) -> Result<&Claims, Problem> {
        let claims = self.account()?;
        access::require_role(claims, role).map(|()| claims)
    }

    /// Checks that the caller has a permission for a resource of an organization.
    ///
    /// # Errors
    /// `unauthenticated` for guests; otherwise the reason for the denial.
    pub fn authorize(&self, permission: Permission, resource: Resource) -> Result<Grant, Problem> {
        access::authorize(self.replica(), self.account()?, permission, resource)
            .map_err(|denial| access::explain(self.replica(), denial, permission, resource))
    }

    /// See [`access::require_capability`].
    pub(crate) fn require_capability(
        &self,
        capability: Capability,
        id: OrganizationId,
    ) -> Result<(), Problem> {
        access::require_capability(self.replica(), self.account()?, capability, id)
    }

    /// Like [`authorize`](Self::authorize), but logs nothing, so it suits lists and links.
    #[must_use]
    pub fn is_allowed(&self, permission: Permission, resource: Resource) -> bool {
        self.claims.is_some_and(|claims| access::is_allowed(self.replica(), &claims, permission, resource))
    }

    /// Checks that a caller who acts as an order's seller has a permission. Buyers and support staff pass.
    ///
    /// # Errors
    /// See [`authorize`](Self::authorize).
    pub fn authorize_seller(
        &self,
        permission: Permission,
        order: &Order,
        role: OrderRole,
    ) -> Result<(), Problem> {
        if role != OrderRole::Seller || self.account()?.roles.may_act_as(Role::Support) {
            return Ok(());
        }
        self.authorize(permission, Resource::sale(order)).map(drop)
    }

    /// Checks that the caller is a signed-in person.
    ///
    /// # Errors
    /// `unauthenticated` for guests; `forbidden` for an API key.
    pub fn refuse_api_key(&self) -> Result<(), Problem> {
        if self.account()?.is_api_key() {
            return Err(organizations::Error::Refused(Refusal::NotByApiKey).into());
        }
        Ok(())
    }

    /// Uses up the one-time code to confirm a sensitive change. Passes if the account has no second factor.
    ///
    /// Pass an idempotency key only if the change itself is idempotent under that key, because a retry with the same
    /// key and code passes again.
    ///
    /// # Errors
    /// `unauthenticated`, `code-required`, `code-wrong` or `too-many-codes`.
    #[compile_once]
    pub async fn confirm(&self, key: Option<RequestKey>) -> Result<(), Problem> {
        let request = self.change_request(key)?;
        if !self.is_confirmed {
            second_factor::confirm(self.replica(), request).await?;
        }
        Ok(())
    }

    /// Returns whether the caller's account has a second factor, so that a form must ask for a code. Returns `false` if
    /// that is unknown.
    pub async fn has_second_factor(&self) -> bool {
        let Some(claims) = &self.claims else { return false };
        second_factor::is_enrolled(self.replica(), claims).await.unwrap_or(false)
    }

    pub(crate) fn change_request(&self, key: Option<RequestKey>) -> Result<ChangeRequest<'_>, Problem> {
        Ok(ChangeRequest { by: self.account()?, key, code: self.code.as_deref() })
    }
}
