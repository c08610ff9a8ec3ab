//! `/account/address/…` and `/keep-address`: change, verify and restore an account's e-mail address.
//!
//! A `GET` on these pages changes nothing, because mail scanners also follow links.

use askama::Template;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::extract::Query;
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::accounts::{AccountPatch, authentication, emails, use_cases};
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::Password;
use marquee_views::accounts::bodies::deserialize_password;
use serde::Deserialize;

use crate::accounts::profile::update_own_account;
use crate::accounts::recovery::{LinkTokenParams, NewPasswordForm, require_email_enabled};
use crate::accounts::sessions::{continue_sign_in, parse_email, session_request};
use crate::organizations::seller_sign_up::return_to_sign_up;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};
use crate::waiting_room::queue::return_to_queue;

#[derive(Template)]
#[template(path = "accounts/prove_address.html")]
struct VerifyEmailPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    token: String,
}

#[derive(Template)]
#[template(path = "accounts/keep_address.html")]
struct RestoreEmailPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    token: String,
    /// Whether the link is expired or invalid.
    is_over: bool,
}

fn parse_account_link(page_context: &PageContext, token: &str, right: LinkAction) -> Option<AccountLink> {
    AccountLink::parse_email_token(token, right, &page_context.app.request_secret, page_context.app.now_ms())
}

/// Form that changes the e-mail address.
#[derive(Deserialize)]
pub(crate) struct ChangeEmailForm {
    version: u64,
    #[serde(default)]
    email: String,
    #[serde(deserialize_with = "deserialize_password")]
    current_password: Password,
    /// Only for accounts with two-factor authentication.
    code: Option<String>,
}

/// Changes the e-mail address: after verification, or immediately if e-mail delivery is not configured.
pub(crate) async fn change_email(
    page_context: PageContext,
    posted: PostedForm<ChangeEmailForm>,
) -> Result<Response, Problem> {
    let ChangeEmailForm { version, email, current_password, code } = posted.form;
    let patch = AccountPatch { current_password: Some(current_password), ..AccountPatch::default() };
    let patch = parse_email(&email).map(|email| AccountPatch { email: Some(email), ..patch });
    update_own_account(&page_context, version, code.as_deref(), patch).await
}

/// Resends the verification link.
pub(crate) async fn resend_verification(
    page_context: PageContext,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    require_email_enabled(&page_context)?;
    let context = page_context.context();
    emails::queue_confirmation(&context, use_cases::own_account(&context)?);
    Ok(redirect_to("/account?saved=sent"))
}

/// Shows the confirmation form for a verification link.
pub(crate) async fn show_verify_email(
    page_context: PageContext,
    Query(LinkTokenParams { token }): Query<LinkTokenParams>,
) -> Result<Response, Problem> {
    require_email_enabled(&page_context)?;
    let over = parse_account_link(&page_context, &token, LinkAction::ProveAddress)
        .is_none()
        .then(|| Problem::new(kinds::LINK_OVER));
    let problem = over.as_ref().map(ProblemView::new);
    page_context.render(&VerifyEmailPage { frame: page_context.layout(NavItem::Account), problem, token })
}

/// Verifies the e-mail address.
pub(crate) async fn verify_email(
    page_context: PageContext,
    headers: HeaderMap,
    posted: PostedForm<LinkTokenParams>,
) -> Result<Response, Problem> {
    require_email_enabled(&page_context)?;
    let by = *page_context.caller.caller().account()?;
    let token = posted.form.token;
    let link = parse_account_link(&page_context, &token, LinkAction::ProveAddress);
    match page_context.app.accounts().verify_email(&by, link).await.map_err(Problem::from) {
        Ok(_proved) => Ok(return_to_queue(&page_context.app, &headers)
            .or_else(|| return_to_sign_up(&page_context.app, &headers))
            .unwrap_or_else(|| redirect_to("/account?saved=proved"))),
        Err(problem) => page_context.reject(problem, |problem| {
            Ok(VerifyEmailPage {
                frame: page_context.layout(NavItem::Account),
                problem: Some(ProblemView::new(&problem)),
                token,
            })
        }),
    }
}

/// Shows the form that undoes a change of e-mail address.
pub(crate) async fn show_restore_email(
    page_context: PageContext,
    Query(LinkTokenParams { token }): Query<LinkTokenParams>,
) -> Result<Response, Problem> {
    require_email_enabled(&page_context)?;
    let over = parse_account_link(&page_context, &token, LinkAction::KeepAddress)
        .is_none()
        .then(|| Problem::new(kinds::LINK_OVER));
    let problem = over.as_ref().map(ProblemView::new);
    page_context.render(&RestoreEmailPage {
        frame: page_context.layout(NavItem::SignIn),
        problem,
        token,
        is_over: over.is_some(),
    })
}

/// Restores the previous e-mail address, sets a new password and signs in.
pub(crate) async fn restore_email(
    page_context: PageContext,
    headers: HeaderMap,
    posted: PostedForm<NewPasswordForm>,
) -> Result<Response, Problem> {
    let request = session_request(&headers, posted.derive_secret());
    let NewPasswordForm { token, password } = posted.form;
    let link = parse_account_link(&page_context, &token, LinkAction::KeepAddress);
    match authentication::revert_email_change(&page_context.context(), request, link, password).await {
        Ok(step) => continue_sign_in(&page_context, &headers, step, "/account?saved=password"),
        Err(problem) => page_context.reject(problem, |problem| {
            Ok(RestoreEmailPage {
                frame: page_context.layout(NavItem::SignIn),
                problem: Some(ProblemView::new(&problem)),
                token,
                is_over: problem.code() == kinds::LINK_OVER.code,
            })
        }),
    }
}
