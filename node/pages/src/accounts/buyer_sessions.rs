//! Signing in to a seller's host through the platform's host, which alone sees the password.

use askama::Template;
use axum::http::header;
use axum::response::Response;
use marquee_http::extract::{Id, Query};
use marquee_http::pipeline::seller_hosts;
use marquee_http::{App, routes};
use marquee_ledger::OrganizationId;
use marquee_services::SellerHost;
use marquee_services::accounts::buyer_sessions;
use marquee_services::organizations::branding::Branding;
use marquee_services::organizations::host_checks::url_host;
use marquee_services::problem::{Problem, kinds};
use serde::Deserialize;

use crate::site::page_context::{
    NavItem, PageContext, PageLayout, PostedForm, hash_parts, redirect_to, safe_redirect_path, truncate_hash,
};

#[derive(Template)]
#[template(path = "accounts/continue_to_seller.html")]
struct ConfirmationPage {
    frame: PageLayout,
    host: SellerHost,
    seller: String,
    email: String,
    browser: String,
    then: String,
    signed_out: bool,
}

/// The parameters that travel between the two hosts.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct SignInParameters {
    /// On the way to the platform: the [`browser_id`].
    browser: String,
    /// On the way back.
    code: String,
    /// The path on the seller's host to open afterward.
    then: String,
    /// Set after signing out on the seller's host.
    signed_out: bool,
}

/// On a seller's host: redirects to the platform's sign-in or sign-up form at `form_path`.
pub(super) fn redirect_to_platform(
    page_context: &PageContext,
    host: &SellerHost,
    form_path: &str,
    then: &str,
) -> Response {
    let browser = browser_id(page_context).unwrap_or_default();
    let confirmation =
        format!("/continue/{}?browser={browser}&then={}", host.organization, encode_path(then));
    redirect_to(&format!("{}{form_path}?then={}", page_context.app.shop_url(), encode_path(&confirmation)))
}

/// Returns the page that offers to end the platform session too, which on a shared computer could sign in again.
pub(super) fn signed_out_url(app: &App, host: &SellerHost) -> String {
    format!("{}/continue/{}?signed_out=true", app.shop_url(), host.organization)
}

/// On the platform's host: asks whether to continue to the seller, or to sign out here too.
pub(crate) async fn show_confirmation(
    page_context: PageContext,
    Id(id): Id<OrganizationId>,
    Query(parameters): Query<SignInParameters>,
) -> Result<Response, Problem> {
    let app = &page_context.app;
    let (host, _cipher) = SellerHost::find(app, id).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let email = page_context.load_account().await?.map(|account| account.email.to_string());
    let policy = app.siblings.redirecting_form_csp(&app.geo, &host.url);
    let brand = Branding::for_seller(&app.selling, id);
    // A seller without a brand gets the site's name, which on this page would mean the platform.
    let seller = if brand.seller.is_some() { brand.name } else { url_host(&host.url) };
    let mut response = page_context.render(&ConfirmationPage {
        frame: page_context.layout(NavItem::SignIn),
        host,
        seller,
        email: email.unwrap_or_default(),
        then: safe_redirect_path(&parameters.then).to_owned(),
        browser: parameters.browser,
        signed_out: parameters.signed_out,
    })?;
    response.headers_mut().extend(policy.map(|policy| (header::CONTENT_SECURITY_POLICY, policy)));
    Ok(response)
}

/// On the platform's host: redirects to the seller's host with a code.
pub(crate) async fn confirm(
    page_context: PageContext,
    Id(id): Id<OrganizationId>,
    posted: PostedForm<SignInParameters>,
) -> Result<Response, Problem> {
    let (host, code) = buyer_sessions::issue_code(&page_context.context(), id, &posted.form.browser).await?;
    let path = routes::PAGE_SIGN_IN_RETURN.path;
    let then = encode_path(&posted.form.then);
    Ok(redirect_to(&format!("{}{path}?code={code}&then={then}", host.url)))
}

/// On a seller's host: exchanges the code for a session.
pub(crate) async fn finish(
    page_context: PageContext,
    Query(parameters): Query<SignInParameters>,
) -> Result<Response, Problem> {
    page_context.seller_host().ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let browser = browser_id(&page_context).ok_or_else(|| Problem::new(kinds::LINK_OVER))?;
    let token = buyer_sessions::redeem_code(&page_context.context(), &parameters.code, &browser)
        .await
        .ok_or_else(|| Problem::new(kinds::LINK_OVER))?;
    let mut response = redirect_to(safe_redirect_path(&parameters.then));
    let cookie = seller_hosts::session_cookie(&page_context.app, &token);
    response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}

/// Identifies the browser in a URL, without revealing the identity that owns its holds.
fn browser_id(page_context: &PageContext) -> Option<String> {
    let hash =
        hash_parts(&page_context.app.request_secret, &[b"browser", &page_context.visitor?.0.to_be_bytes()]);
    Some(format!("{:x}", truncate_hash(&hash)))
}

fn encode_path(path: &str) -> String {
    form_urlencoded::byte_serialize(safe_redirect_path(path).as_bytes()).collect()
}
