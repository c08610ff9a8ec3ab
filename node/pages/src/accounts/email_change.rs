//! `/account/address/…` and `/keep-address`: change, verify and restore an account's e-mail address.
//!
//! A `GET` on these pages changes nothing, because mail scanners also follow links.

use askama::Template;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::accounts::{deserialize_password, second_factor, start_password_attempt};
use marquee_http::extract::{ClientIp, Query};
use marquee_http::{Problem, accounts::account_emails, kinds};
use marquee_services::accounts::AccountPatch;
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::quotas::Quotas;
use marquee_state::accounts::Password;
use serde::Deserialize;

use crate::accounts::profile::{load_own_account, redirect_or_show_error};
use crate::accounts::recovery::{LinkTokenParams, NewPasswordForm, require_email_enabled};
use crate::accounts::sessions::{parse_email, sign_in_after_reset};
use crate::selling::waiting_room::return_to_queue;
use crate::web::error_pages::ProblemView;
use crate::web::visit::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "prove_address.html")]
struct VerifyEmailPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    token: String,
}

#[derive(Template)]
#[template(path = "keep_address.html")]
struct RestoreEmailPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    token: String,
    /// Whether the link is expired or invalid.
    is_over: bool,
}

fn parse_account_link(visit: &PageContext, token: &str, right: LinkAction) -> Option<AccountLink> {
    AccountLink::parse_email_token(token, right, &visit.app.request_secret, visit.app.now_ms())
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
    visit: PageContext,
    ClientIp(address): ClientIp,
    posted: PostedForm<ChangeEmailForm>,
) -> Result<Response, Problem> {
    let (signed, account) = load_own_account(&visit)?;
    let ChangeEmailForm { version, email: wanted, current_password, code } = posted.form;
    let changed = async {
        let (email, network) = (parse_email(&wanted)?, visit.app.limits.limited_network(address));
        second_factor::confirm(&visit.app, &signed, code.as_deref(), None).await?;
        let quotas = Quotas::for_email_change(&visit.app, network, &account, &email);
        let patch = AccountPatch {
            email: Some(email),
            current_password: Some(current_password),
            language: account_emails::email_language(&visit.app, visit.texts().language()),
            ..AccountPatch::default()
        };
        let update = async {
            let guess = start_password_attempt(&visit.app, signed.account, address)?;
            guess.record_result(
                visit.app.accounts().update(&signed, signed.account, Some(version), patch).await,
            )
        };
        quotas.enforce(None, update).await?;
        Ok(())
    };
    let changed = changed.await;
    redirect_or_show_error(&visit, &signed, account, changed)
}

/// Resends the verification link.
pub(crate) async fn resend_verification(
    visit: PageContext,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    require_email_enabled(&visit)?;
    let (_signed, account) = load_own_account(&visit)?;
    account_emails::queue_confirmation_email(&visit.app, account, visit.texts().language());
    Ok(redirect_to("/account?saved=sent"))
}

/// Shows the confirmation form for a verification link.
pub(crate) async fn show_verify_email(
    visit: PageContext,
    Query(LinkTokenParams { token }): Query<LinkTokenParams>,
) -> Result<Response, Problem> {
    require_email_enabled(&visit)?;
    let over = parse_account_link(&visit, &token, LinkAction::ProveAddress)
        .is_none()
        .then(|| Problem::new(kinds::LINK_OVER));
    let problem = over.as_ref().map(ProblemView::new);
    visit.render(&VerifyEmailPage { frame: visit.layout(NavItem::Account), problem, token })
}

/// Verifies the e-mail address.
pub(crate) async fn verify_email(
    visit: PageContext,
    headers: HeaderMap,
    posted: PostedForm<LinkTokenParams>,
) -> Result<Response, Problem> {
    require_email_enabled(&visit)?;
    let (by, token) = (*visit.caller.caller().account()?, posted.form.token);
    let link = parse_account_link(&visit, &token, LinkAction::ProveAddress);
    match visit.app.accounts().verify_email(&by, link).await.map_err(Problem::from) {
        Ok(_proved) => {
            Ok(return_to_queue(&visit.app, &headers).unwrap_or_else(|| redirect_to("/account?saved=proved")))
        }
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let (frame, view) = (visit.layout(NavItem::Account), Some(ProblemView::new(&problem)));
            visit.render_with_status(problem.status(), &VerifyEmailPage { frame, problem: view, token })
        }
    }
}

/// Shows the form that undoes a change of e-mail address.
pub(crate) async fn show_restore_email(
    visit: PageContext,
    Query(LinkTokenParams { token }): Query<LinkTokenParams>,
) -> Result<Response, Problem> {
    require_email_enabled(&visit)?;
    let over = parse_account_link(&visit, &token, LinkAction::KeepAddress)
        .is_none()
        .then(|| Problem::new(kinds::LINK_OVER));
    let problem = over.as_ref().map(ProblemView::new);
    visit.render(&RestoreEmailPage {
        frame: visit.layout(NavItem::SignIn),
        problem,
        token,
        is_over: over.is_some(),
    })
}

/// Restores the previous e-mail address, sets a new password and signs in.
pub(crate) async fn restore_email(
    visit: PageContext,
    ClientIp(address): ClientIp,
    headers: HeaderMap,
    posted: PostedForm<NewPasswordForm>,
) -> Result<Response, Problem> {
    let secret = posted.derive_secret();
    let NewPasswordForm { token, password } = posted.form;
    let kept = async {
        visit.app.limits.count_sign_up(address)?;
        let link = parse_account_link(&visit, &token, LinkAction::KeepAddress);
        let email = visit.app.accounts().revert_email_change(link, password.clone()).await?;
        sign_in_after_reset(&visit, &headers, secret, email, password).await
    };
    match kept.await {
        Ok(signed_in) => Ok(signed_in),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = RestoreEmailPage {
                frame: visit.layout(NavItem::SignIn),
                problem: Some(ProblemView::new(&problem)),
                token,
                is_over: problem.code() == kinds::LINK_OVER.code,
            };
            visit.render_with_status(problem.status(), &page)
        }
    }
}
