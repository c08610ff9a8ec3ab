//! `/account`: view, edit and delete the signed-in account.

use std::time::Duration;

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Query;
use marquee_services::accounts::{AccountPatch, use_cases};
use marquee_services::problem::Problem;
use marquee_state::accounts::{Claims, EmailAddress, Password, Session, SessionId};
use marquee_views::accounts::bodies::deserialize_password;
use marquee_views::accounts::export::export_response;
use marquee_views::messaging::notification_text::describe_device;
use serde::Deserialize;

use crate::accounts::sessions::{clear_session_cookies, parse_name, parse_zip};
use crate::privacy::account_deletion::confirmation_path;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, format_age, redirect_to};

#[derive(Template)]
#[template(path = "accounts/account.html")]
struct AccountPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    /// Translation key of the success message shown after a form was submitted.
    saved: Option<&'static str>,
    version: u64,
    email: String,
    /// `None` if e-mail delivery is not configured.
    proof: Option<EmailVerificationView>,
    name: String,
    zip: String,
    stays: Vec<SessionView>,
    has_second_factor: bool,
}

/// Verification state of the account's e-mail address.
struct EmailVerificationView {
    is_proved: bool,
    /// The new e-mail address that is awaiting verification.
    next: Option<String>,
}

/// An active session.
struct SessionView {
    id: String,
    /// For example `Firefox, Linux`.
    device: String,
    /// Time since last use. `None` for the current session.
    last_used: Option<String>,
}

/// Query flag that is set by the redirect after a save.
#[derive(Debug, Deserialize)]
pub(crate) struct AccountPageQuery {
    saved: Option<String>,
}

/// Shows the account page.
pub(crate) async fn show_account(
    page_context: PageContext,
    Query(AccountPageQuery { saved }): Query<AccountPageQuery>,
) -> Result<Response, Problem> {
    let saved = saved.map(|what| match what.as_str() {
        "proved" => "address-proved-words",
        "password" => "password-was-reset",
        "sent" => "letter-address-sent",
        _else => "saved",
    });
    page_context.render(&build_page(&page_context, None, saved)?)
}

fn build_page(
    page_context: &PageContext,
    problem: Option<&Problem>,
    saved: Option<&'static str>,
) -> Result<AccountPage, Problem> {
    let context = page_context.context();
    let by = context.account()?;
    let account = use_cases::own_account(&context)?;
    let sessions = page_context.app.accounts().sessions(by)?;
    Ok(AccountPage {
        frame: page_context.layout(NavItem::Account),
        problem: problem.map(ProblemView::new),
        saved,
        version: account.version,
        has_second_factor: account.has_second_factor,
        email: display_email(&account.email),
        proof: page_context.app.settings().cluster.mail.is_enabled().then(|| EmailVerificationView {
            is_proved: account.address.is_proved,
            next: account.address.next.as_ref().map(display_email),
        }),
        name: account.name.as_str().to_owned(),
        zip: account.zip.map_or_else(String::new, |zip| zip.as_str().to_owned()),
        stays: sessions.iter().map(|session| session_view(page_context, by, session)).collect(),
    })
}

/// Formats an e-mail address in its human-readable form.
fn display_email(email: &EmailAddress) -> String {
    email.with_unicode_domain().as_ref().unwrap_or(email).to_string()
}

fn session_view(page_context: &PageContext, by: &Claims, session: &Session) -> SessionView {
    let texts = page_context.texts();
    let age = Duration::from_millis(page_context.app.now_ms().saturating_sub(session.refreshed_ms));
    SessionView {
        id: session.id.to_string(),
        device: describe_device(texts, &session.agent),
        last_used: (session.id != by.session).then(|| format_age(texts, age)),
    }
}

/// Downloads all data stored about the signed-in account.
pub(crate) async fn export_account_data(page_context: PageContext) -> Result<Response, Problem> {
    export_response(&page_context.app, &page_context.context()).await
}

/// Form with the profile details.
#[derive(Deserialize)]
pub(crate) struct ProfileForm {
    version: u64,
    name: String,
    #[serde(default)]
    zip: String,
}

/// Saves the profile details.
pub(crate) async fn save_profile(
    page_context: PageContext,
    posted: PostedForm<ProfileForm>,
) -> Result<Response, Problem> {
    let account = use_cases::own_account(&page_context.context())?;
    let form = posted.form;
    let patch = parse_name(&form.name).and_then(|name| {
        let zip = parse_zip(&page_context, &form.zip, account.zip.as_ref())?;
        Ok(AccountPatch { name: Some(name), zip: Some(zip), ..AccountPatch::default() })
    });
    update_own_account(&page_context, form.version, None, patch).await
}

/// Form that changes the password.
#[derive(Deserialize)]
pub(crate) struct PasswordForm {
    version: u64,
    #[serde(deserialize_with = "deserialize_password")]
    current_password: Password,
    #[serde(deserialize_with = "deserialize_password")]
    password: Password,
    /// Only for accounts with two-factor authentication.
    code: Option<String>,
}

/// Changes the password.
pub(crate) async fn change_password(
    page_context: PageContext,
    posted: PostedForm<PasswordForm>,
) -> Result<Response, Problem> {
    let PasswordForm { version, current_password, password, code } = posted.form;
    let password = Some(password);
    let current_password = Some(current_password);
    let patch = AccountPatch { password, current_password, ..AccountPatch::default() };
    update_own_account(&page_context, version, code.as_deref(), Ok(patch)).await
}

pub(super) async fn update_own_account(
    page_context: &PageContext,
    version: u64,
    code: Option<&str>,
    patch: Result<AccountPatch, Problem>,
) -> Result<Response, Problem> {
    let context = page_context.context().with_code(code);
    let id = context.account()?.account;
    let update = async { use_cases::update(&context, id, Some(version), patch?).await };
    match update.await {
        Ok(_account) => Ok(redirect_to("/account?saved=yes")),
        Err(problem) => show_error(page_context, problem),
    }
}

fn show_error(page_context: &PageContext, problem: Problem) -> Result<Response, Problem> {
    page_context.reject(problem, |problem| build_page(page_context, Some(&problem), None))
}

/// Form that ends one session or all other sessions.
#[derive(Deserialize)]
pub(crate) struct EndSessionsForm {
    /// Session id, or empty for all other sessions.
    session: String,
}

/// Ends one session or all other sessions.
pub(crate) async fn end_sessions(
    page_context: PageContext,
    posted: PostedForm<EndSessionsForm>,
) -> Result<Response, Problem> {
    let by = *page_context.caller.caller().account()?;
    if posted.form.session.is_empty() {
        page_context.app.accounts().end_sessions(&by, true).await?;
    } else {
        let session: SessionId =
            posted.form.session.parse().map_err(|_error| Problem::not_found("session"))?;
        page_context.app.accounts().end_session(&by, session).await?;
    }
    Ok(redirect_to("/account?saved=yes#sessions"))
}

/// Form that deletes the account.
#[derive(Deserialize)]
pub(crate) struct DeletionForm {
    #[serde(deserialize_with = "deserialize_password")]
    current_password: Password,
    /// Only for accounts with two-factor authentication.
    code: Option<String>,
}

/// Deletes the account.
pub(crate) async fn delete_account(
    page_context: PageContext,
    posted: PostedForm<DeletionForm>,
) -> Result<Response, Problem> {
    let context = page_context.context().with_code(posted.form.code.as_deref());
    let key = posted.content_idempotency_key();
    let id = context.account()?.account;
    match use_cases::delete(&context, key, id, Some(posted.form.current_password)).await {
        Ok(retained) => {
            Ok(clear_session_cookies(&page_context.app, redirect_to(&confirmation_path(retained))))
        }
        Err(problem) => show_error(&page_context, problem),
    }
}
