//! `/forgotten-password`, `/new-password` and `/find-bookings`: account and booking recovery by e-mail.

use askama::Template;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::accounts::typed;
use marquee_http::extract::{Client, Query};
use marquee_http::sessions::sign_in_forms;
use marquee_http::{Problem, kinds};
use marquee_services::links::AccountLink;
use marquee_services::recovery;
use marquee_state::accounts::{EmailAddress, Password};
use serde::Deserialize;

use super::problems::ProblemView;
use super::signing_in::sign_in_again;
use super::visit::{Frame, Here, Posted, Visit};

#[derive(Template)]
#[template(path = "by_mail.html")]
struct ByMailPage {
    frame: Frame,
    problem: Option<ProblemView>,
    title: String,
    words: String,
    /// The form's action URL.
    action: &'static str,
    email: String,
    is_sent: bool,
}

#[derive(Template)]
#[template(path = "new_password.html")]
struct NewPasswordPage {
    frame: Frame,
    problem: Option<ProblemView>,
    token: String,
    /// Whether the link is expired or invalid.
    is_over: bool,
}

/// The kind of recovery e-mail requested.
#[derive(Clone, Copy)]
enum Wanted {
    Password,
    Bookings,
}

impl Wanted {
    /// Builds the page with the form or its result.
    fn page(self, visit: &Visit, email: String, is_sent: bool, problem: Option<&Problem>) -> ByMailPage {
        let texts = visit.texts();
        let (title, words, action) = match self {
            Self::Password => ("forgotten-password", "forgotten-password-words", "/forgotten-password"),
            Self::Bookings => ("find-bookings", "find-bookings-words", "/find-bookings"),
        };
        ByMailPage {
            frame: visit.frame(Here::SignIn),
            problem: problem.map(ProblemView::new),
            title: texts.t(title).into_owned(),
            words: texts.t(words).into_owned(),
            action,
            email,
            is_sent,
        }
    }

    fn show(self, visit: &Visit) -> Result<Response, Problem> {
        sends(visit)?;
        visit.show(&self.page(visit, String::new(), false, None))
    }

    fn send(self, visit: &Visit, address: Client, email: String) -> Result<Response, Problem> {
        sends(visit)?;
        match self.write(visit, address, &email) {
            Ok(()) => visit.show(&self.page(visit, email, true, None)),
            Err(problem) if problem.status().is_server_error() => Err(problem),
            Err(problem) => {
                visit.show_refused(problem.status(), &self.page(visit, email, false, Some(&problem)))
            }
        }
    }

    fn write(self, visit: &Visit, Client(address): Client, email: &str) -> Result<(), Problem> {
        let to: EmailAddress =
            email.parse().map_err(|error| Problem::invalid("/email", &format!("{error}")))?;
        visit.app.limits.sign_up(address)?;
        let (replica, language) = (visit.app.replica.clone(), visit.texts().language().tag());
        let forms = sign_in_forms(email)?.0;
        // Send in the background, so that the response time does not reveal whether the e-mail address is
        // known.
        tokio::spawn(async move {
            let written = match self {
                Self::Password => recovery::forgot_password(&replica, &forms, language).await,
                Self::Bookings => recovery::find_bookings(&replica, to, language).await,
            };
            if let Err(failure) = written {
                tracing::warn!(%failure, "failed to queue a recovery e-mail; the visitor must request it again");
            }
        });
        Ok(())
    }
}

/// Fails as not found if e-mail delivery is not configured.
pub(super) fn sends(visit: &Visit) -> Result<(), Problem> {
    visit.app.settings.cluster.mail.is_sent().then_some(()).ok_or_else(|| Problem::new(kinds::NOT_FOUND))
}

/// Form that requests a recovery e-mail.
#[derive(Deserialize)]
pub(super) struct Asked {
    #[serde(default)]
    email: String,
}

/// Shows the forgotten password form.
pub(super) async fn forgotten(visit: Visit) -> Result<Response, Problem> {
    Wanted::Password.show(&visit)
}

/// Sends a password reset link.
pub(super) async fn remind(
    visit: Visit,
    address: Client,
    posted: Posted<Asked>,
) -> Result<Response, Problem> {
    Wanted::Password.send(&visit, address, posted.form.email)
}

/// Shows the form for recovering booking links.
pub(super) async fn lost(visit: Visit) -> Result<Response, Problem> {
    Wanted::Bookings.show(&visit)
}

/// Sends the links to all bookings made with an e-mail address.
pub(super) async fn find(visit: Visit, address: Client, posted: Posted<Asked>) -> Result<Response, Problem> {
    Wanted::Bookings.send(&visit, address, posted.form.email)
}

/// The token of an e-mailed link.
#[derive(Deserialize)]
pub(super) struct Token {
    #[serde(default)]
    pub(super) token: String,
}

/// Shows the new password form.
pub(super) async fn new_password(
    visit: Visit,
    Query(Token { token }): Query<Token>,
) -> Result<Response, Problem> {
    sends(&visit)?;
    let link = AccountLink::read_password(&token, &visit.app.request_secret, visit.app.now_ms());
    let over = link.is_none().then(|| Problem::new(kinds::LINK_OVER));
    let problem = over.as_ref().map(ProblemView::new);
    let page = NewPasswordPage { frame: visit.frame(Here::SignIn), problem, token, is_over: over.is_some() };
    visit.show(&page)
}

/// Form that sets a new password.
#[derive(Deserialize)]
pub(super) struct Chosen {
    #[serde(default)]
    pub(super) token: String,
    #[serde(deserialize_with = "typed")]
    pub(super) password: Password,
}

/// Sets the new password and signs in.
pub(super) async fn choose(
    visit: Visit,
    Client(address): Client,
    headers: HeaderMap,
    posted: Posted<Chosen>,
) -> Result<Response, Problem> {
    let secret = posted.secret();
    let Chosen { token, password } = posted.form;
    let chosen = async {
        visit.app.limits.sign_up(address)?;
        let link = AccountLink::read_password(&token, &visit.app.request_secret, visit.app.now_ms());
        let email = visit.app.accounts().choose_password(link, password.clone()).await?;
        sign_in_again(&visit, &headers, secret, email, password).await
    };
    match chosen.await {
        Ok(signed_in) => Ok(signed_in),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = NewPasswordPage {
                frame: visit.frame(Here::SignIn),
                problem: Some(ProblemView::new(&problem)),
                token,
                is_over: problem.code() == kinds::LINK_OVER.code,
            };
            visit.show_refused(problem.status(), &page)
        }
    }
}
