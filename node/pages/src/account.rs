//! `/account`: view, edit and delete the signed-in account.

use std::time::Duration;

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::accounts::{guess, typed};
use marquee_http::extract::{Client, Query};
use marquee_http::told::device_words;
use marquee_services::accounts::Patch;
use marquee_state::accounts::{Account, Claims, EmailAddress, Password, Session, SessionId};
use serde::Deserialize;

use super::problems::ProblemView;
use super::signing_in::{farewell, name, zip};
use super::visit::{Frame, Here, Posted, Visit, age_words, go_to};

#[derive(Template)]
#[template(path = "account.html")]
struct AccountPage {
    frame: Frame,
    problem: Option<ProblemView>,
    /// Translation key of the success message shown after a form was submitted.
    saved: Option<&'static str>,
    version: u64,
    email: String,
    /// `None` if e-mail delivery is not configured.
    proof: Option<Proof>,
    name: String,
    zip: String,
    stays: Vec<Stay>,
}

/// Verification state of the account's e-mail address.
struct Proof {
    is_proved: bool,
    /// The new e-mail address that is awaiting verification.
    next: Option<String>,
}

/// An active session.
struct Stay {
    id: String,
    /// For example `Firefox, Linux`.
    device: String,
    /// Time since last use. `None` for the current session.
    last_used: Option<String>,
}

/// Query flag that is set by the redirect after a save.
#[derive(Debug, Deserialize)]
pub(super) struct Saved {
    saved: Option<String>,
}

/// Shows the account page.
pub(super) async fn account(visit: Visit, Query(Saved { saved }): Query<Saved>) -> Result<Response, Problem> {
    let (signed, account) = own(&visit)?;
    let saved = saved.map(|what| match what.as_str() {
        "proved" => "address-proved-words",
        "sent" => "letter-address-sent",
        _else => "saved",
    });
    visit.show(&page(&visit, &signed, account, None, saved)?)
}

pub(super) fn own(visit: &Visit) -> Result<(Claims, Account), Problem> {
    let signed = *visit.caller.caller().account()?;
    let account = visit.app.accounts().read(&signed, signed.account)?;
    Ok((signed, account))
}

fn page(
    visit: &Visit,
    by: &Claims,
    account: Account,
    problem: Option<&Problem>,
    saved: Option<&'static str>,
) -> Result<AccountPage, Problem> {
    let sessions = visit.app.accounts().sessions(by)?;
    Ok(AccountPage {
        frame: visit.frame(Here::Account),
        problem: problem.map(ProblemView::new),
        saved,
        version: account.version,
        email: readable(&account.email),
        proof: visit.app.settings.cluster.mail.is_sent().then(|| Proof {
            is_proved: account.address.is_proved,
            next: account.address.next.as_ref().map(readable),
        }),
        name: account.name.as_str().to_owned(),
        zip: account.zip.map_or_else(String::new, |zip| zip.as_str().to_owned()),
        stays: sessions.iter().map(|session| stay(visit, by, session)).collect(),
    })
}

/// Formats an e-mail address in its human-readable form.
fn readable(email: &EmailAddress) -> String {
    email.readable().as_ref().unwrap_or(email).to_string()
}

fn stay(visit: &Visit, by: &Claims, session: &Session) -> Stay {
    let texts = visit.texts();
    let age = Duration::from_millis(visit.app.now_ms().saturating_sub(session.refreshed_ms));
    Stay {
        id: session.id.to_string(),
        device: device_words(texts, &session.agent),
        last_used: (session.id != by.session).then(|| age_words(texts, age)),
    }
}

/// Downloads all data stored about the signed-in account.
pub(super) async fn export(visit: Visit) -> Result<Response, Problem> {
    let signed = *visit.caller.caller().account()?;
    marquee_http::export::answer(&visit.app, &signed).await
}

/// Form with the profile details.
#[derive(Deserialize)]
pub(super) struct FactsForm {
    version: u64,
    name: String,
    #[serde(default)]
    zip: String,
}

/// Saves the profile details.
pub(super) async fn save(visit: Visit, posted: Posted<FactsForm>) -> Result<Response, Problem> {
    let (signed, account) = own(&visit)?;
    let form = posted.form;
    let saved = async {
        let patch = Patch {
            name: Some(name(&form.name)?),
            zip: Some(zip(&visit, &form.zip, account.zip.as_ref())?),
            ..Patch::default()
        };
        visit.app.accounts().update(&signed, signed.account, Some(form.version), patch).await?;
        Ok(())
    };
    let saved = saved.await;
    finish(&visit, &signed, account, saved)
}

/// Form that changes the password.
#[derive(Deserialize)]
pub(super) struct PasswordForm {
    version: u64,
    #[serde(deserialize_with = "typed")]
    current_password: Password,
    #[serde(deserialize_with = "typed")]
    password: Password,
}

/// Changes the password.
pub(super) async fn change_password(
    visit: Visit,
    Client(address): Client,
    posted: Posted<PasswordForm>,
) -> Result<Response, Problem> {
    let (signed, account) = own(&visit)?;
    let PasswordForm { version, current_password, password: wanted } = posted.form;
    let saved = async {
        let guess = guess(&visit.app, signed.account, address)?;
        let patch =
            Patch { password: Some(wanted), current_password: Some(current_password), ..Patch::default() };
        guess.judge(visit.app.accounts().update(&signed, signed.account, Some(version), patch).await)?;
        Ok(())
    };
    finish(&visit, &signed, account, saved.await)
}

pub(super) fn finish(
    visit: &Visit,
    by: &Claims,
    account: Account,
    saved: Result<(), Problem>,
) -> Result<Response, Problem> {
    match saved {
        Ok(()) => Ok(go_to("/account?saved=yes")),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = page(visit, by, account, Some(&problem), None)?;
            visit.show_refused(problem.status(), &page)
        }
    }
}

/// Form that ends one session or all other sessions.
#[derive(Deserialize)]
pub(super) struct EndForm {
    /// Session id, or empty for all other sessions.
    session: String,
}

/// Ends one session or all other sessions.
pub(super) async fn end_sessions(visit: Visit, posted: Posted<EndForm>) -> Result<Response, Problem> {
    let by = *visit.caller.caller().account()?;
    if posted.form.session.is_empty() {
        visit.app.accounts().end_sessions(&by, true).await?;
    } else {
        let session: SessionId =
            posted.form.session.parse().map_err(|_error| Problem::not_found("session"))?;
        visit.app.accounts().end_session(&by, session).await?;
    }
    Ok(go_to("/account?saved=yes#sessions"))
}

/// Form that deletes the account.
#[derive(Deserialize)]
pub(super) struct DeletionForm {
    #[serde(deserialize_with = "typed")]
    current_password: Password,
}

/// Deletes the account.
pub(super) async fn delete(
    visit: Visit,
    Client(address): Client,
    posted: Posted<DeletionForm>,
) -> Result<Response, Problem> {
    let (signed, account) = own(&visit)?;
    let proof = posted.form.current_password;
    let deleted = match guess(&visit.app, signed.account, address) {
        Ok(guess) => guess.judge(visit.app.accounts().delete(&signed, signed.account, Some(proof)).await),
        Err(problem) => Err(problem),
    };
    match deleted {
        Ok(()) => Ok(farewell(&visit.app)),
        Err(problem) => finish(&visit, &signed, account, Err(problem)),
    }
}
