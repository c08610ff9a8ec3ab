//! `/account`: view, edit and delete the signed-in account.

use std::time::Duration;

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::accounts::{deserialize_password, second_factor, start_password_attempt};
use marquee_http::extract::{ClientIp, Query};
use marquee_http::messaging::notification_text::describe_device;
use marquee_services::accounts::AccountPatch;
use marquee_state::accounts::{Account, Claims, EmailAddress, Password, Session, SessionId};
use serde::Deserialize;

use crate::accounts::sessions::{parse_name, parse_zip, signed_out_redirect};
use crate::web::error_pages::ProblemView;
use crate::web::visit::{NavItem, PageContext, PageLayout, PostedForm, format_age, redirect_to};

#[derive(Template)]
#[template(path = "account.html")]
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
    visit: PageContext,
    Query(AccountPageQuery { saved }): Query<AccountPageQuery>,
) -> Result<Response, Problem> {
    let (signed, account) = load_own_account(&visit)?;
    let saved = saved.map(|what| match what.as_str() {
        "proved" => "address-proved-words",
        "password" => "password-was-reset",
        "sent" => "letter-address-sent",
        _else => "saved",
    });
    visit.render(&build_page(&visit, &signed, account, None, saved)?)
}

pub(crate) fn load_own_account(visit: &PageContext) -> Result<(Claims, Account), Problem> {
    let signed = *visit.caller.caller().account()?;
    let account = visit.app.accounts().read(&signed, signed.account)?;
    Ok((signed, account))
}

fn build_page(
    visit: &PageContext,
    by: &Claims,
    account: Account,
    problem: Option<&Problem>,
    saved: Option<&'static str>,
) -> Result<AccountPage, Problem> {
    let sessions = visit.app.accounts().sessions(by)?;
    Ok(AccountPage {
        frame: visit.layout(NavItem::Account),
        problem: problem.map(ProblemView::new),
        saved,
        version: account.version,
        has_second_factor: account.has_second_factor,
        email: display_email(&account.email),
        proof: visit.app.settings.cluster.mail.is_enabled().then(|| EmailVerificationView {
            is_proved: account.address.is_proved,
            next: account.address.next.as_ref().map(display_email),
        }),
        name: account.name.as_str().to_owned(),
        zip: account.zip.map_or_else(String::new, |zip| zip.as_str().to_owned()),
        stays: sessions.iter().map(|session| session_view(visit, by, session)).collect(),
    })
}

/// Formats an e-mail address in its human-readable form.
fn display_email(email: &EmailAddress) -> String {
    email.with_unicode_domain().as_ref().unwrap_or(email).to_string()
}

fn session_view(visit: &PageContext, by: &Claims, session: &Session) -> SessionView {
    let texts = visit.texts();
    let age = Duration::from_millis(visit.app.now_ms().saturating_sub(session.refreshed_ms));
    SessionView {
        id: session.id.to_string(),
        device: describe_device(texts, &session.agent),
        last_used: (session.id != by.session).then(|| format_age(texts, age)),
    }
}

/// Downloads all data stored about the signed-in account.
pub(crate) async fn export_account_data(visit: PageContext) -> Result<Response, Problem> {
    let signed = *visit.caller.caller().account()?;
    marquee_http::accounts::export::export_response(&visit.app, &signed).await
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
    visit: PageContext,
    posted: PostedForm<ProfileForm>,
) -> Result<Response, Problem> {
    let (signed, account) = load_own_account(&visit)?;
    let form = posted.form;
    let saved = async {
        let patch = AccountPatch {
            name: Some(parse_name(&form.name)?),
            zip: Some(parse_zip(&visit, &form.zip, account.zip.as_ref())?),
            ..AccountPatch::default()
        };
        visit.app.accounts().update(&signed, signed.account, Some(form.version), patch).await?;
        Ok(())
    };
    let saved = saved.await;
    redirect_or_show_error(&visit, &signed, account, saved)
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
    visit: PageContext,
    ClientIp(address): ClientIp,
    posted: PostedForm<PasswordForm>,
) -> Result<Response, Problem> {
    let (signed, account) = load_own_account(&visit)?;
    let PasswordForm { version, current_password, password: wanted, code } = posted.form;
    let saved = async {
        second_factor::confirm(&visit.app, &signed, code.as_deref(), None).await?;
        let guess = start_password_attempt(&visit.app, signed.account, address)?;
        let patch = AccountPatch {
            password: Some(wanted),
            current_password: Some(current_password),
            ..AccountPatch::default()
        };
        guess.record_result(
            visit.app.accounts().update(&signed, signed.account, Some(version), patch).await,
        )?;
        Ok(())
    };
    redirect_or_show_error(&visit, &signed, account, saved.await)
}

pub(crate) fn redirect_or_show_error(
    visit: &PageContext,
    by: &Claims,
    account: Account,
    saved: Result<(), Problem>,
) -> Result<Response, Problem> {
    match saved {
        Ok(()) => Ok(redirect_to("/account?saved=yes")),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = build_page(visit, by, account, Some(&problem), None)?;
            visit.render_with_status(problem.status(), &page)
        }
    }
}

/// Form that ends one session or all other sessions.
#[derive(Deserialize)]
pub(crate) struct EndSessionsForm {
    /// Session id, or empty for all other sessions.
    session: String,
}

/// Ends one session or all other sessions.
pub(crate) async fn end_sessions(
    visit: PageContext,
    posted: PostedForm<EndSessionsForm>,
) -> Result<Response, Problem> {
    let by = *visit.caller.caller().account()?;
    if posted.form.session.is_empty() {
        visit.app.accounts().end_sessions(&by, true).await?;
    } else {
        let session: SessionId =
            posted.form.session.parse().map_err(|_error| Problem::not_found("session"))?;
        visit.app.accounts().end_session(&by, session).await?;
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
    visit: PageContext,
    ClientIp(address): ClientIp,
    posted: PostedForm<DeletionForm>,
) -> Result<Response, Problem> {
    let (signed, account) = load_own_account(&visit)?;
    let DeletionForm { current_password: proof, code } = posted.form;
    let confirmed = second_factor::confirm(&visit.app, &signed, code.as_deref(), None).await;
    let deleted = match confirmed.and_then(|()| start_password_attempt(&visit.app, signed.account, address)) {
        Ok(guess) => {
            guess.record_result(visit.app.accounts().delete(&signed, signed.account, Some(proof)).await)
        }
        Err(problem) => Err(problem),
    };
    match deleted {
        Ok(()) => Ok(signed_out_redirect(&visit.app)),
        Err(problem) => redirect_or_show_error(&visit, &signed, account, Err(problem)),
    }
}
