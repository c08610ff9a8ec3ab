//! `/account/address/…` and `/keep-address`: change, verify and restore an account's e-mail address.
//!
//! A `GET` on these pages changes nothing, because mail scanners also follow links.

use askama::Template;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::accounts::{guess, typed};
use marquee_http::extract::{Client, Query};
use marquee_http::{Problem, account_letters, kinds};
use marquee_services::accounts::Patch;
use marquee_services::links::{AccountLink, Right};
use marquee_state::accounts::Password;
use serde::Deserialize;

use super::account::{finish, own};
use super::by_mail::{Chosen, Token, sends};
use super::problems::ProblemView;
use super::signing_in::{email, sign_in_again};
use super::visit::{Frame, Here, NoFields, Posted, Visit, go_to};

#[derive(Template)]
#[template(path = "prove_address.html")]
struct ProofPage {
    frame: Frame,
    problem: Option<ProblemView>,
    token: String,
}

#[derive(Template)]
#[template(path = "keep_address.html")]
struct KeepPage {
    frame: Frame,
    problem: Option<ProblemView>,
    token: String,
    /// Whether the link is expired or invalid.
    is_over: bool,
}

fn link(visit: &Visit, token: &str, right: Right) -> Option<AccountLink> {
    AccountLink::read_address(token, right, &visit.app.request_secret, visit.app.now_ms())
}

/// Form that changes the e-mail address.
#[derive(Deserialize)]
pub(super) struct AddressForm {
    version: u64,
    #[serde(default)]
    email: String,
    #[serde(deserialize_with = "typed")]
    current_password: Password,
}

/// Changes the e-mail address: after verification, or immediately if e-mail delivery is not configured.
pub(super) async fn change(
    visit: Visit,
    Client(address): Client,
    posted: Posted<AddressForm>,
) -> Result<Response, Problem> {
    let (signed, account) = own(&visit)?;
    let AddressForm { version, email: wanted, current_password } = posted.form;
    let changed = async {
        let patch = Patch {
            email: Some(email(&wanted)?),
            current_password: Some(current_password),
            language: account_letters::language(&visit.app, visit.texts().language()),
            ..Patch::default()
        };
        let guess = guess(&visit.app, signed.account, address)?;
        guess.judge(visit.app.accounts().update(&signed, signed.account, Some(version), patch).await)?;
        Ok(())
    };
    finish(&visit, &signed, account, changed.await)
}

/// Resends the verification link.
pub(super) async fn write_again(visit: Visit, _posted: Posted<NoFields>) -> Result<Response, Problem> {
    sends(&visit)?;
    let (_signed, account) = own(&visit)?;
    account_letters::ask_for_proof(&visit.app, account, visit.texts().language());
    Ok(go_to("/account?saved=sent"))
}

/// Shows the confirmation form for a verification link.
pub(super) async fn ask(visit: Visit, Query(Token { token }): Query<Token>) -> Result<Response, Problem> {
    sends(&visit)?;
    let over = link(&visit, &token, Right::ProveAddress).is_none().then(|| Problem::new(kinds::LINK_OVER));
    let problem = over.as_ref().map(ProblemView::new);
    visit.show(&ProofPage { frame: visit.frame(Here::Account), problem, token })
}

/// Verifies the e-mail address.
pub(super) async fn prove(visit: Visit, posted: Posted<Token>) -> Result<Response, Problem> {
    sends(&visit)?;
    let (by, token) = (*visit.caller.caller().account()?, posted.form.token);
    let link = link(&visit, &token, Right::ProveAddress);
    match visit.app.accounts().prove_address(&by, link).await.map_err(Problem::from) {
        Ok(_proved) => Ok(go_to("/account?saved=proved")),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let (frame, view) = (visit.frame(Here::Account), Some(ProblemView::new(&problem)));
            visit.show_refused(problem.status(), &ProofPage { frame, problem: view, token })
        }
    }
}

/// Shows the form that undoes a change of e-mail address.
pub(super) async fn still_there(
    visit: Visit,
    Query(Token { token }): Query<Token>,
) -> Result<Response, Problem> {
    sends(&visit)?;
    let over = link(&visit, &token, Right::KeepAddress).is_none().then(|| Problem::new(kinds::LINK_OVER));
    let problem = over.as_ref().map(ProblemView::new);
    visit.show(&KeepPage { frame: visit.frame(Here::SignIn), problem, token, is_over: over.is_some() })
}

/// Restores the previous e-mail address, sets a new password and signs in.
pub(super) async fn keep(
    visit: Visit,
    Client(address): Client,
    headers: HeaderMap,
    posted: Posted<Chosen>,
) -> Result<Response, Problem> {
    let secret = posted.secret();
    let Chosen { token, password } = posted.form;
    let kept = async {
        visit.app.limits.sign_up(address)?;
        let link = link(&visit, &token, Right::KeepAddress);
        let email = visit.app.accounts().keep_address(link, password.clone()).await?;
        sign_in_again(&visit, &headers, secret, email, password).await
    };
    match kept.await {
        Ok(signed_in) => Ok(signed_in),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = KeepPage {
                frame: visit.frame(Here::SignIn),
                problem: Some(ProblemView::new(&problem)),
                token,
                is_over: problem.code() == kinds::LINK_OVER.code,
            };
            visit.show_refused(problem.status(), &page)
        }
    }
}
