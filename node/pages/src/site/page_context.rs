//! The request context of a page: the visitor, and the data that every page needs.

use std::borrow::Cow;
use std::fmt::Display;
use std::net::IpAddr;
use std::time::Duration;

use askama::Template;
use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{Html, IntoResponse, Redirect, Response};
use data_encoding::BASE64URL_NOPAD;
use futures_util::Stream;
use marquee_cluster::audit_notes;
use marquee_http::App;
use marquee_http::caches::page_locale;
use marquee_http::credentials::bookings_cookie::ORDER_COOKIE_SECONDS;
use marquee_http::credentials::cookies::VisitorId;
use marquee_http::credentials::{cookies, csrf, guest_tokens};
use marquee_http::extract::{
    Access, Caller, CanonicalUrl, ClientIp, ETag, IfNoneMatch, PageCaller, RawBody, selected_organization,
};
use marquee_http::pipeline::{request_secrets, seller_hosts, staleness};
use marquee_http::responses::streaming;
use marquee_http::responses::streaming::HeaderFooter;
use marquee_http::routing::{Caching, Route, RouteFlag, find_route};
use marquee_ledger::command::{Holder, Secret};
use marquee_ledger::orders::buyer_correction::BUYER_CORRECTION_WINDOW_MS;
use marquee_ledger::{
    AccountId, ConversationId, HoldId, OrderId, OrganizationId, PerformanceId, RequestKey, TicketId,
};
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::{Problem, kinds};
use marquee_services::support::AgentScope;
use marquee_services::{RequestContext, SellerHost};
use marquee_state::accounts::{Account, Role};
use marquee_state::keys::SecretKey;
use marquee_state::organizations::{Grant, Permission};
use marquee_texts::{Countable, Language, LinkedText, Locale, Texts};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::back_office::navigation::OrganizerNavigation;
use crate::catalog::preview::DraftPreview;
use crate::checkout::basket_cookie::BasketCookie;
use crate::operations::demo::Tour;
use crate::orders::remembered_bookings::RememberedBookings;
use crate::site::branding::StorefrontLinks;
use crate::site::{assets, style_sheets};

/// The visitor and the context of a page request.
pub(crate) struct PageContext {
    pub(crate) app: App,
    pub(crate) caller: PageCaller,
    ip: IpAddr,
    seller_host: Option<SellerHost>,
    /// On an organizer page, the visitor's authorization and the route's permission.
    pub(crate) access: Option<Box<(Grant, Permission)>>,
    /// The organization that the browser has selected. It is not authorized.
    pub(crate) organization: Option<OrganizationId>,
    /// Identifies the browser. It survives signing in, so holds placed as a guest stay accessible.
    pub(crate) visitor: Option<VisitorId>,
    /// The holder of a waitlist offer that this browser has accepted. Read from a cookie.
    offer_holder: Option<Secret>,
    /// A guest's access token for the booking or conversation at this path.
    order_token: Option<Secret>,
    /// On a booking's pages, the proof that this browser placed the order. Read from a cookie, and not verified.
    pub(crate) buyer_proof: Option<Secret>,
    /// Under `/bookings`, the guest bookings that this browser has opened.
    pub(crate) remembered: RememberedBookings,
    pub(crate) basket: BasketCookie,
    /// On a checkout page, the order that this browser has already placed there. Read from a cookie.
    pub(crate) paid: Option<OrderId>,
    /// On a checkout page, the proof that this browser placed the hold or its order. Read from a cookie, and not verified.
    pub(crate) checkout_proof: Option<Secret>,
    /// On a checkout page, the performance whose seats were held. Read from a cookie.
    pub(crate) held: Option<PerformanceId>,
    /// The token for the ticket at this path, or for its pending transfer.
    ticket_token: Option<Secret>,
    texts: Texts,
    /// The page to return to after a detour such as signing in.
    back: String,
    /// The CSRF token for this page's forms.
    csrf: String,
    path: String,
    /// `None` if the request matches no route.
    pub(crate) route: Option<&'static Route>,
    front: String,
    has: IfNoneMatch,
    /// Set if this request previews a draft.
    pub(crate) preview: Option<DraftPreview>,
}

/// Data for the layout shared by all pages.
#[derive(Clone)]
pub(crate) struct PageLayout {
    /// URL prefix of the assets.
    pub(crate) assets: &'static str,
    /// The canonical URL of the page, without its query.
    pub(crate) address: String,
    /// Whether search engines must not index the page.
    pub(crate) unlisted: bool,
    /// The CSRF token for the page's forms. Empty on a public page.
    pub(crate) csrf: String,
    pub(crate) signed_in: bool,
    /// Whether the host serves the forms that change an account. A seller's host does not.
    pub(crate) has_account_forms: bool,
    /// Whether the visitor has a notifications page.
    pub(crate) has_notifications: bool,
    /// Account id of an organizer, to tell apart organizers who share a browser.
    pub(crate) person: Option<String>,
    /// Whether there are other nodes to fail over to.
    pub(crate) other_nodes: bool,
    /// Whether to link to the operator pages.
    pub(crate) operator: bool,
    /// Whether this is an operator's or organizer's page, and payments move no money.
    pub(crate) shows_sandbox_notice: bool,
    /// Whether that notice links to the demo's things to try.
    pub(crate) is_demo: bool,
    /// Whether to link to the organizer pages.
    pub(crate) organizer: bool,
    /// Whether the visitor is an operator or a support agent.
    pub(crate) is_platform_staff: bool,
    /// Whether to link to the till and the scanner: for a clerk, and for every visitor of a box office node.
    pub(crate) shows_staff_links: bool,
    /// The path pattern of the page's route. Empty if it has none.
    pub(crate) route_path: &'static str,
    /// Set on an organizer page, and on a member's support pages.
    pub(crate) navigation: Option<Box<OrganizerNavigation>>,
    pub(crate) branding: Branding,
    /// `None` on the marketplace's pages.
    pub(super) storefront: Option<StorefrontLinks>,
    /// The path of the seller's gift cards, if any are on sale.
    pub(crate) card_shop: Option<String>,
    /// The footer's line that names the legal seller or the operator. May be empty.
    pub(crate) legal_notice: String,
    /// The text in the header's search box.
    pub(crate) search_words: String,
    /// Age of this node's data, if it is stale enough to warn about.
    pub(crate) stale: Option<String>,
    /// Text of the draft preview banner.
    pub(crate) preview: Option<String>,
    /// Whether to link to the support queue.
    pub(crate) support: bool,
    /// The current item of the main navigation.
    pub(crate) here: &'static str,
    /// Path and query of this page, for returning after a detour such as signing in.
    pub(crate) back: String,
    /// Set on a checkout, whose form the language menu submits so that its input is kept.
    pub(crate) checkout: Option<HoldId>,
    texts: Texts,
    /// Whether the page exists only in the complete languages.
    is_staff_page: bool,
}

/// Translation helpers for templates.
impl PageLayout {
    pub(crate) fn texts(&self) -> Texts {
        self.texts
    }

    pub(crate) fn language(&self) -> Language {
        self.texts.language()
    }

    /// Returns the entries of the language menu.
    pub(crate) fn locales(&self) -> Vec<Locale> {
        if self.is_staff_page { Language::ALL.map(Locale::from).into() } else { Locale::all().collect() }
    }

    /// Returns the HTML element with the operator's texts for scripts. It is usually empty.
    pub(crate) fn inline_script_messages(&self) -> &'static str {
        self.texts.locale().inline_script_messages(self.is_staff_page)
    }

    pub(crate) fn t(&self, key: &str) -> Cow<'static, str> {
        self.texts.t(key)
    }

    pub(crate) fn count(&self, key: &str, count: impl Countable) -> String {
        self.texts.count(key, count)
    }

    pub(crate) fn with(&self, key: &str, name: &str, value: impl Display) -> String {
        self.texts.with(key, name, value)
    }

    pub(crate) fn with2(
        &self,
        key: &str,
        first: &str,
        value: impl Display,
        second: &str,
        other: impl Display,
    ) -> String {
        self.texts.with2(key, first, value, second, other)
    }

    /// Formats a rating given in tenths of a star, 0 to 50.
    pub(crate) fn format_stars(&self, tenths: impl Countable) -> String {
        let mean = tenths.number() as f64 / 10.0;
        self.with("stars-of-five", "stars", self.texts.decimal(mean, 1))
    }

    /// Translates a message and splits it around its `[bracketed]` link text.
    pub(crate) fn cut(&self, key: &str) -> LinkedText {
        self.texts.cut(key)
    }

    /// Like `cut`, with one argument.
    pub(crate) fn cut_with(&self, key: &str, name: &str, value: impl Display) -> LinkedText {
        self.texts.cut_with(key, name, value)
    }

    /// Returns whether the member's role has the permission for the organizer page with this route path.
    pub(crate) fn may_open(&self, path: &str) -> bool {
        let permission = find_route(&Method::GET, path).and_then(|found| found.route.permission);
        permission
            .is_some_and(|permission| self.navigation.as_ref().is_none_or(|own| own.permits(permission)))
    }

    /// Returns whether the search box posts its text, because it also finds cards by their codes.
    pub(crate) fn posts_search(&self) -> bool {
        self.navigation.as_ref().is_some_and(|own| own.searches_cards)
    }

    /// Returns whether a link leads to an organizer page that the member may not open.
    pub(crate) fn is_denied(&self, path: &str) -> bool {
        find_route(&Method::GET, path).is_some_and(|found| found.route.permission.is_some())
            && !self.may_open(path)
    }

    /// Returns the style sheet that all pages include.
    pub(crate) fn shared_style_sheet(&self) -> &'static str {
        style_sheets::shared_style_sheet()
    }

    /// Returns a feature's style sheet.
    pub(crate) fn style_sheet(&self, name: &str) -> &'static str {
        style_sheets::style_sheet(name)
    }

    /// Returns the URLs of a module and all its static imports.
    pub(crate) fn preload_urls(&self, entry: &str) -> Vec<String> {
        assets::modules_to_preload(entry).into_iter().map(|name| format!("{}/{name}", self.assets)).collect()
    }
}

/// The item of the main navigation that a page belongs to.
#[derive(Clone, Copy)]
pub(crate) enum NavItem {
    Events,
    Bookings,
    Account,
    Notifications,
    SignIn,
    Cluster,
    Organize,
    Support,
    Elsewhere,
}

impl PageContext {
    /// Returns the visitor as the caller of a use case.
    pub(crate) fn context(&self) -> RequestContext {
        let mut context =
            self.app.context(self.caller.caller()).with_ip(self.ip).with_locale(self.texts.locale());
        context.token = self.order_token;
        context.ticket_token = self.ticket_token;
        context.seller_host = self.seller_host().cloned();
        context
    }

    /// Returns the seller's host name that received the request, or `None` on the platform's hosts.
    pub(crate) const fn seller_host(&self) -> Option<&SellerHost> {
        self.seller_host.as_ref()
    }

    /// Returns the translations for the visitor's language.
    pub(crate) fn texts(&self) -> Texts {
        self.texts
    }

    /// Returns the signed-in account if it may use the organizer pages.
    fn organizer_id(&self) -> Option<AccountId> {
        let signed = self.caller.claims()?;
        self.app.is_seller(signed).then_some(signed.account)
    }

    /// Builds the layout data without storefront links or a legal notice.
    pub(super) fn branded_layout(&self, here: NavItem, branding: Branding) -> PageLayout {
        let organizer = self.organizer_id();
        PageLayout {
            assets: assets::url_prefix(),
            address: format!("{}{}", self.front, self.path),
            unlisted: !self.route.is_some_and(|route| route.has(RouteFlag::Indexed)),
            csrf: self.csrf.clone(),
            signed_in: self.caller.claims().is_some(),
            has_account_forms: self.seller_host.is_none(),
            has_notifications: self.seller_host.is_none()
                && self.caller.claims().is_some()
                && self.app.settings().cluster.mail.is_enabled(),
            person: organizer.map(|account| account.to_string()),
            other_nodes: self.seller_host.is_none() && self.app.siblings.has_peers(&self.app.geo),
            operator: self.caller.claims().is_some_and(|signed| signed.roles.contains(Role::Operator)),
            shows_sandbox_notice: self.app.is_test_mode(),
            is_demo: Tour::for_page(self).is_some(),
            organizer: organizer.is_some(),
            is_platform_staff: self
                .caller
                .claims()
                .is_some_and(|signed| signed.roles.may_act_as(Role::Support)),
            shows_staff_links: self.app.is_box_office()
                || self.caller.claims().is_some_and(|signed| signed.roles.contains(Role::BoxOffice)),
            route_path: self.route.map_or("", |route| route.path),
            navigation: OrganizerNavigation::for_page(self, here).map(Box::new),
            branding,
            card_shop: None,
            storefront: None,
            legal_notice: String::new(),
            search_words: String::new(),
            support: self
                .caller
                .claims()
                .is_some_and(|signed| AgentScope::from_claims(&self.app.replica, signed).is_some()),
            stale: staleness::stale_data_age(&self.app).map(|age| format_age(self.texts, age)),
            preview: self.preview.as_ref().map(|preview| preview.banner.clone()),
            here: match here {
                NavItem::Events => "events",
                NavItem::Bookings => "bookings",
                NavItem::Account => "account",
                NavItem::Notifications => "notifications",
                NavItem::SignIn => "sign-in",
                NavItem::Cluster => "cluster",
                NavItem::Organize => "organize",
                NavItem::Support => "support",
                NavItem::Elsewhere => "",
            },
            back: self.back.clone(),
            checkout: None,
            texts: self.texts,
            is_staff_page: page_locale::is_staff_page(&self.path),
        }
    }

    /// Renders a page. For pages that are not personal, responds with 304 if the browser's copy is current.
    ///
    /// # Errors
    /// `internal` if the template fails to render, which should never happen.
    pub(crate) fn render(&self, page: &impl Template) -> Result<Response, Problem> {
        Ok(self.respond_with_page(render_template(page)?))
    }

    fn respond_with_page(&self, html: String) -> Response {
        if self.route.is_none_or(|route| route.policy().caching == Caching::NoStore) {
            return self.with_language_headers(Html(html));
        }
        if self.caller.is_anonymous() {
            // The page cache adds the `ETag` and the caching headers.
            return Html(html).into_response();
        }
        // The CSRF token is masked differently on every render, so compute the `ETag` from its unmasked
        // value. The token in a cached page stays valid while that value is unchanged.
        let proof = csrf::unmasked_token(&self.app, &self.caller);
        let tag = ETag::from_parts(&[&proof, html.replace(&self.csrf, "").as_bytes()]);
        let mut response = self.with_language_headers(self.has.respond(&tag, || Html(html)));
        response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
        response
    }

    /// Renders a personal page and streams a long list in place of [`ROWS_PLACEHOLDER`].
    ///
    /// # Errors
    /// See [`render`](Self::render).
    pub(crate) fn render_streamed<R: Send + 'static>(
        &self,
        page: &impl Template,
        batches: impl Stream<Item = Result<Vec<R>, Problem>> + Send + 'static,
        write: impl Fn(Vec<R>) -> Result<String, Problem> + Send + Sync + 'static,
    ) -> Result<Response, Problem> {
        let ends = HeaderFooter::split_at_placeholder(ROWS_PLACEHOLDER, &render_template(page)?);
        Ok(self.with_language_headers(Html(streaming::streamed_body(ends, batches, write))))
    }

    /// Shows a rejected form again, with the problem's status. `build_page` adds the problem to the form's page.
    ///
    /// # Errors
    /// Passes on a server error, which different input would not fix.
    pub(crate) fn reject<P: Template>(
        &self,
        problem: Problem,
        build_page: impl FnOnce(Problem) -> Result<P, Problem>,
    ) -> Result<Response, Problem> {
        let status = problem.status();
        if status.is_server_error() {
            return Err(problem);
        }
        self.render_with_status(status, &build_page(problem)?)
    }

    /// Renders a page with the given status, and without an `ETag`.
    ///
    /// # Errors
    /// See [`render`](Self::render).
    pub(crate) fn render_with_status(
        &self,
        status: StatusCode,
        page: &impl Template,
    ) -> Result<Response, Problem> {
        // Avoid 401, which can make browsers show their own password prompt.
        let status = if status == StatusCode::UNAUTHORIZED { StatusCode::FORBIDDEN } else { status };
        Ok(self.with_language_headers((status, Html(render_template(page)?))))
    }

    /// Adds the `Content-Language` and `Vary` headers.
    fn with_language_headers(&self, page: impl IntoResponse) -> Response {
        let language = [
            (header::CONTENT_LANGUAGE, HeaderValue::from_static(self.texts.tag())),
            (header::VARY, HeaderValue::from_static("accept-language, cookie")),
        ];
        (language, page).into_response()
    }

    /// Loads the signed-in account.
    ///
    /// # Errors
    /// Fails if its home node does not respond, or if it has just been deleted.
    pub(crate) async fn load_account(&self) -> Result<Option<Account>, Problem> {
        let Some(signed) = self.caller.claims() else { return Ok(None) };
        let replica = &self.app.replica;
        // This may query another node: the Raft group that serves a venue's pages does not always store the
        // account.
        let account = replica.context().account(replica.id(), signed.account).await?;
        Ok(Some(account.ok_or(marquee_state::accounts::Refusal::UnknownAccount)?))
    }

    /// Returns the owner for a new hold.
    pub(crate) fn hold_owner(&self, secret: Secret) -> Holder {
        self.caller.caller().hold_owner(secret)
    }

    /// Returns whether a hold belongs to this account or browser.
    pub(crate) fn owns_hold(&self, holder: Holder) -> bool {
        match holder {
            Holder::Account(account) => self.caller.caller().account_id() == Some(account),
            Holder::Guest(guest) => {
                self.visitor.is_some_and(|visitor| visitor.0 == guest)
                    || self.offer_holder == Some(Secret(guest))
            }
        }
    }

    /// Returns the caller's credentials for accessing an order or ticket.
    pub(crate) fn credentials(&self) -> CallerCredentials {
        let account = self.caller.claims().map(|signed| (signed.account, signed.roles));
        CallerCredentials { account, token: self.order_token, ticket_token: self.ticket_token }
    }

    /// Returns the absolute URL of a path.
    pub(crate) fn absolute_url(&self, path: &str) -> String {
        format!("{}{path}", self.front)
    }

    /// Builds the cookie that grants access to a guest's booking. It is scoped to the booking's path.
    pub(crate) fn order_cookie(&self, order: OrderId, secret: Secret) -> Option<HeaderValue> {
        self.scoped_cookie(ORDER_COOKIE, &guest_tokens::encode(secret), &format!("/bookings/{order}"))
    }

    /// Builds the header that deletes the cookie of [`order_cookie`](Self::order_cookie).
    pub(crate) fn expired_order_cookie(&self, order: OrderId) -> Option<HeaderValue> {
        self.cookie_with_max_age(0, ORDER_COOKIE, "", &format!("/bookings/{order}"))
    }

    /// Builds the cookie that proves that this browser placed an order.
    pub(crate) fn buyer_cookie(&self, order: OrderId, proof: Secret) -> Option<HeaderValue> {
        let seconds = BUYER_CORRECTION_WINDOW_MS / 1_000;
        let path = format!("/bookings/{order}");
        self.cookie_with_max_age(seconds, BUYER_COOKIE, &guest_tokens::encode(proof), &path)
    }

    /// Builds the cookie that grants access to a guest's support conversation. It is scoped to the
    /// conversation's path.
    pub(crate) fn conversation_cookie(&self, id: ConversationId, secret: Secret) -> Option<HeaderValue> {
        self.scoped_cookie(ORDER_COOKIE, &guest_tokens::encode(secret), &format!("/conversations/{id}"))
    }

    /// Returns whether the request matched `route`.
    pub(crate) fn is_route(&self, route: &Route) -> bool {
        self.route.is_some_and(|matched| matched.index == route.index)
    }

    /// Builds the cookie that grants access to the checkout of an exchange.
    pub(crate) fn exchange_cookie(&self, hold: HoldId, secret: Secret) -> Option<HeaderValue> {
        let token = guest_tokens::encode(secret);
        let path = format!("/checkout/{hold}");
        self.cookie_with_max_age(HELD_COOKIE_SECONDS, ORDER_COOKIE, &token, &path)
    }

    /// Builds the cookie that redirects a completed checkout to its booking.
    pub(crate) fn paid_checkout_cookie(&self, hold: HoldId, order: OrderId) -> Option<HeaderValue> {
        self.scoped_cookie(PAID_CHECKOUT_COOKIE, &order.to_string(), &format!("/checkout/{hold}"))
    }

    /// Builds the cookie that grants a guest access to a ticket or its pending transfer.
    pub(crate) fn ticket_cookie(&self, ticket: TicketId, secret: Secret) -> Option<HeaderValue> {
        self.scoped_cookie(TICKET_COOKIE, &guest_tokens::encode(secret), &format!("/tickets/{ticket}"))
    }

    /// Builds the header that deletes the cookie of [`ticket_cookie`](Self::ticket_cookie).
    pub(crate) fn expired_ticket_cookie(&self, ticket: TicketId) -> Option<HeaderValue> {
        self.cookie_with_max_age(0, TICKET_COOKIE, "", &format!("/tickets/{ticket}"))
    }

    /// Builds the cookie that lets a checkout link to its performance after the ledger has dropped the
    /// expired hold.
    pub(crate) fn held_performance_cookie(
        &self,
        hold: HoldId,
        performance: PerformanceId,
    ) -> Option<HeaderValue> {
        self.cookie_with_max_age(
            HELD_COOKIE_SECONDS,
            HELD_PERFORMANCE_COOKIE,
            &performance.to_string(),
            &format!("/checkout/{hold}"),
        )
    }

    /// Builds the cookie that makes this browser the owner of a waitlist offer's hold below `path`.
    pub(crate) fn offer_cookie(&self, holder: u128, path: &str) -> Option<HeaderValue> {
        self.cookie_with_max_age(
            HELD_COOKIE_SECONDS,
            OFFER_COOKIE,
            &guest_tokens::encode(Secret(holder)),
            path,
        )
    }

    fn scoped_cookie(&self, name: &str, value: &str, path: &str) -> Option<HeaderValue> {
        self.cookie_with_max_age(ORDER_COOKIE_SECONDS, name, value, path)
    }

    fn cookie_with_max_age(&self, seconds: u64, name: &str, value: &str, path: &str) -> Option<HeaderValue> {
        cookies::set_host_cookie_header(&self.app, name, value, path, seconds)
    }
}

/// Formats a duration, such as `12 seconds`, `3 minutes`, `2 hours` or `5 days`.
pub(crate) fn format_age(texts: Texts, age: Duration) -> String {
    match age.as_secs() {
        seconds @ 0..120 => texts.count("seconds", seconds),
        seconds @ 120..7_200 => texts.count("minutes", seconds / 60),
        seconds @ 7_200..172_800 => texts.count("hours", seconds / 3_600),
        seconds => texts.count("days", seconds / 86_400),
    }
}

/// Returns the path and query of the requested page. For a form submission, returns those of the referring
/// page.
fn return_path(method: &Method, uri: &Uri, headers: &HeaderMap) -> String {
    if method == Method::GET {
        return uri.path_and_query().map_or_else(String::new, ToString::to_string);
    }
    let referer = headers.get(header::REFERER).and_then(|referer| referer.to_str().ok());
    let referer = referer.and_then(|referer| referer.parse::<Uri>().ok());
    referer.and_then(|page| page.path_and_query().map(ToString::to_string)).unwrap_or_default()
}

/// Placeholder for the rows of a streamed list. User input cannot contain it, because templates escape `<`.
pub(crate) const ROWS_PLACEHOLDER: &str = "<!--rows-->";

/// Renders a template to a string.
pub(crate) fn render_template(page: &impl Template) -> Result<String, Problem> {
    page.render().map_err(|error| Problem::internal(&error))
}

/// Names and lifetimes of the path-scoped cookies for bookings, tickets and checkouts. A confined box office can set
/// only the cookies that are listed in `confined_relay.rs`.
const ORDER_COOKIE: &str = "marquee_order";
const BUYER_COOKIE: &str = "marquee_buyer";
const PAID_CHECKOUT_COOKIE: &str = "marquee_paid";
const TICKET_COOKIE: &str = "marquee_ticket";
const OFFER_COOKIE: &str = "marquee_offer";
const HELD_PERFORMANCE_COOKIE: &str = "marquee_held";
pub(crate) const CHECKOUT_COOKIE: &str = "marquee_checkout";
pub(crate) const HELD_COOKIE_SECONDS: u64 = 24 * 60 * 60;

/// Awaits data that a page can do without. Returns `None` on failure or after 1.5 seconds.
pub(crate) async fn ok_within_timeout<T, E>(read: impl Future<Output = Result<T, E>>) -> Option<T> {
    const PATIENCE: Duration = Duration::from_millis(1_500);
    tokio::time::timeout(PATIENCE, read).await.ok()?.ok()
}

/// Returns a unique, unguessable string.
pub(crate) fn random_token() -> String {
    BASE64URL_NOPAD.encode(&marquee_state::keys::random_bytes::<16>())
}

/// Redirects after a form submission.
pub(crate) fn redirect_to(address: &str) -> Response {
    Redirect::to(address).into_response()
}

/// Returns `address` if it is a local path, and `/` otherwise. This prevents open redirects.
pub(crate) fn safe_redirect_path(address: &str) -> &str {
    let is_ours = address.starts_with('/')
        && !address.starts_with("//")
        && address.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if is_ours { address } else { "/" }
}

impl FromRequestParts<App> for PageContext {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let caller = PageCaller::from_request_parts(parts, app).await?;
        // On a first visit the cookie is only in the response, not in the request.
        let visitor = cookies::visitor_id(&parts.headers).or(match caller.caller() {
            Caller::Guest(visitor) => *visitor,
            Caller::Account(_) => None,
        });
        let [order_token, ticket_token, buyer_proof, checkout_proof] =
            [ORDER_COOKIE, TICKET_COOKIE, BUYER_COOKIE, CHECKOUT_COOKIE]
                .map(|name| cookies::get(&parts.headers, name).and_then(guest_tokens::decode));
        let locale = page_locale::negotiate(parts.uri.path(), &parts.headers);
        let back = return_path(&parts.method, &parts.uri, &parts.headers);
        let texts = Texts::for_locale(locale).with_browser_country(&parts.headers);
        let csrf = csrf::token(app, &caller);
        let Ok(CanonicalUrl(front)) = CanonicalUrl::from_request_parts(parts, app).await;
        let Ok(ClientIp(ip)) = ClientIp::from_request_parts(parts, app).await;
        let Ok(has) = IfNoneMatch::from_request_parts(parts, app).await;
        let path = parts.uri.path().to_owned();
        let route = find_route(&parts.method, &path).map(|found| found.route);
        let remembered = RememberedBookings::from_headers(&parts.headers);
        Ok(Self {
            access: parts.extensions.get::<Access>().and_then(|Access(grant)| {
                let permission = route?.permission?;
                Some(Box::new((grant.clone(), permission)))
            }),
            organization: selected_organization(&parts.headers),
            app: app.clone(),
            caller,
            ip,
            seller_host: seller_hosts::from_headers(&parts.headers),
            visitor,
            offer_holder: cookies::get(&parts.headers, OFFER_COOKIE).and_then(guest_tokens::decode),
            order_token: remembered.token_for_path(app, &path, order_token),
            buyer_proof,
            checkout_proof,
            remembered,
            basket: BasketCookie::from_headers(&parts.headers),
            paid: cookies::get(&parts.headers, PAID_CHECKOUT_COOKIE).and_then(|order| order.parse().ok()),
            held: cookies::get(&parts.headers, HELD_PERFORMANCE_COOKIE).and_then(|held| held.parse().ok()),
            ticket_token,
            texts,
            back,
            csrf,
            path,
            route,
            front,
            has,
            preview: None,
        })
    }
}

/// A submitted form that has passed the CSRF check and been parsed.
pub(crate) struct PostedForm<T> {
    pub(crate) form: T,
    sent: Option<SubmissionHashes>,
}

/// A form with no fields besides its CSRF token.
#[derive(Deserialize)]
pub(crate) struct EmptyForm {}

/// Hashes that identify a form submission. `id` covers the sender and the form's `request` field; `body`
/// covers the path and the content.
struct SubmissionHashes {
    id: [u8; 32],
    body: [u8; 32],
}

impl SubmissionHashes {
    fn key(&self) -> RequestKey {
        RequestKey { id: truncate_hash(&self.id), body: truncate_hash(&self.body) }
    }

    fn content_key(&self) -> RequestKey {
        let id = blake3::Hasher::new_keyed(&self.id).update(b"key").update(&self.body).finalize();
        RequestKey { id: truncate_hash(id.as_bytes()), ..self.key() }
    }
}

impl<T> PostedForm<T> {
    /// Returns the idempotency key for the form's command.
    pub(crate) fn idempotency_key(&self) -> Option<RequestKey> {
        let key = self.sent.as_ref().map(SubmissionHashes::key);
        audit_notes::note_key(key);
        key
    }

    /// Returns an idempotency key that also covers the content, for forms whose `request` value is stable for
    /// a while. Resubmitting the same content from a reloaded page then has no further effect.
    pub(crate) fn content_idempotency_key(&self) -> Option<RequestKey> {
        audit_notes::note_key(self.idempotency_key());
        self.sent.as_ref().map(SubmissionHashes::content_key)
    }

    /// Derives a secret for the object that the form creates. A resubmission yields the same secret.
    pub(crate) fn derive_secret(&self) -> [u8; 32] {
        audit_notes::note_key(self.idempotency_key());
        match &self.sent {
            Some(sent) => *blake3::keyed_hash(&sent.id, &sent.body).as_bytes(),
            None => marquee_state::keys::random_bytes(),
        }
    }

    /// Derives an access token from [`derive_secret`](Self::derive_secret). A resubmission yields the same token.
    pub(crate) fn derive_token(&self) -> Secret {
        Secret(truncate_hash(&self.derive_secret()))
    }
}

/// Fields that every form has.
#[derive(Default)]
struct CommonFormFields {
    csrf: String,
    request: String,
}

impl<T: DeserializeOwned> FromRequest<App> for PostedForm<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &App) -> Result<Self, Problem> {
        let (mut parts, body) = request.into_parts();
        let caller = PageCaller::from_request_parts(&mut parts, app).await?;
        let path = parts.uri.path().to_owned();
        let RawBody(bytes) = RawBody::from_request(Request::from_parts(parts.clone(), body), app).await?;
        let mut common = CommonFormFields::default();
        // Leave the CSRF token out of the content hash, because it is masked differently on every render.
        let content = {
            let mut content = form_urlencoded::Serializer::new(String::new());
            for (name, value) in form_urlencoded::parse(&bytes) {
                match &*name {
                    "csrf" => common.csrf = value.into_owned(),
                    "request" => common.request = value.into_owned(),
                    _other => _ = content.append_pair(&name, &value),
                }
            }
            content.finish()
        };
        // In a cluster, the receiving node adds this header, so that the form can be sent again after a failover.
        if common.request.is_empty()
            && let Some(key) = parts.headers.get("idempotency-key")
        {
            common.request = String::from_utf8_lossy(key.as_bytes()).into_owned();
        }
        csrf::check_form(app, &caller, &parts, &common.csrf)?;
        let principal = caller.caller().idempotency_namespace().to_be_bytes();
        let hash = |secret: &[u8; 32]| SubmissionHashes {
            id: hash_parts(secret, &[b"form", &principal, common.request.as_bytes()]),
            body: hash_parts(secret, &[b"form's content", path.as_bytes(), content.as_bytes()]),
        };
        let mut sent = None;
        if !common.request.is_empty() {
            let key_ids = |secret: &SecretKey| {
                let hashes = hash(secret);
                vec![hashes.key().id, hashes.content_key().id]
            };
            let secret = request_secrets::for_idempotency(app, &parts.extensions, &key_ids).await?;
            sent = Some(hash(&secret));
        }
        let form = serde_urlencoded::from_bytes(&bytes)
            .map_err(|error| Problem::new(kinds::INVALID_BODY).detail(error.to_string()))?;
        Ok(Self { form, sent })
    }
}

/// Hashes length-prefixed parts, keyed with a request secret.
pub(crate) fn hash_parts(secret: &[u8; 32], parts: &[&[u8]]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_keyed(secret);
    for part in parts {
        hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
    }
    *hasher.finalize().as_bytes()
}

pub(crate) fn truncate_hash(hash: &[u8; 32]) -> u128 {
    let mut half = [0; 16];
    half.copy_from_slice(&hash[..16]);
    u128::from_be_bytes(half)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ages_use_the_largest_unit_that_is_precise_enough() {
        for (seconds, words) in [
            (6, "6 seconds"),
            (119, "119 seconds"),
            (120, "2 minutes"),
            (7_199, "119 minutes"),
            (7_200, "2 hours"),
        ] {
            assert_eq!(
                format_age(Texts::for_language(Language::English), Duration::from_secs(seconds)),
                words
            );
        }
    }

    #[test]
    fn redirects_go_only_to_local_paths() {
        for ours in ["/", "/bookings", "/checkout/hld_1?x=1"] {
            assert_eq!(safe_redirect_path(ours), ours);
        }
        for other in
            ["", "https://evil.example", "//evil.example", "/\\evil.example", "javascript:1", "/a\r\nb"]
        {
            assert_eq!(safe_redirect_path(other), "/", "{other:?}");
        }
    }
}
