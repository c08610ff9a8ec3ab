//! `/sign-in`, `/sign-up` and `/sign-out`.

use askama::Template;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::Response;
use marquee_http::accounts::typed;
use marquee_http::cookies;
use marquee_http::extract::{Client, Query};
use marquee_http::sessions::{agent, sign_in_forms};
use marquee_http::{App, Problem, account_letters};
use marquee_services::accounts::{NewAccount, SignedIn};
use marquee_state::accounts::{EmailAddress, Password, PersonName, ZipCode};
use serde::Deserialize;

use super::problems::ProblemView;
use super::visit::{Frame, Here, NoFields, Posted, Visit, go_to, local};

#[derive(Template)]
#[template(path = "sign_in.html")]
struct SignInPage {
    frame: Frame,
    problem: Option<ProblemView>,
    /// The page to redirect to afterwards.
    then: String,
    email: String,
    /// Whether password reset by e-mail is available.
    sends_mail: bool,
}

#[derive(Template)]
#[template(path = "sign_up.html")]
struct SignUpPage {
    frame: Frame,
    problem: Option<ProblemView>,
    then: String,
    name: String,
    email: String,
    zip: String,
}

/// Query with the page to redirect to afterwards.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Then {
    #[serde(default)]
    then: String,
}

/// Shows the sign-in form.
pub(super) async fn sign_in_page(
    visit: Visit,
    Query(Then { then }): Query<Then>,
) -> Result<Response, Problem> {
    if visit.caller.signed().is_some() {
        return Ok(go_to(local(&then)));
    }
    visit.show(&SignInPage {
        frame: visit.frame(Here::SignIn),
        problem: None,
        then: local(&then).to_owned(),
        email: String::new(),
        sends_mail: visit.app.settings.cluster.mail.is_sent(),
    })
}

/// Shows the sign-up form.
pub(super) async fn sign_up_page(
    visit: Visit,
    Query(Then { then }): Query<Then>,
) -> Result<Response, Problem> {
    if visit.caller.signed().is_some() {
        return Ok(go_to(local(&then)));
    }
    let frame = visit.frame(Here::SignIn);
    let [name, email, zip] = std::array::from_fn(|_field| String::new());
    visit.show(&SignUpPage { frame, problem: None, then: local(&then).to_owned(), name, email, zip })
}

/// The sign-in form.
#[derive(Deserialize)]
pub(super) struct SignInForm {
    email: String,
    #[serde(deserialize_with = "typed")]
    password: Password,
    #[serde(default)]
    then: String,
}

/// Signs in.
pub(super) async fn sign_in(
    visit: Visit,
    Client(address): Client,
    headers: HeaderMap,
    posted: Posted<SignInForm>,
) -> Result<Response, Problem> {
    let secret = posted.secret();
    let SignInForm { email, password, then } = posted.form;
    let signed_in = async {
        let (forms, folded) = sign_in_forms(&email)?;
        let is_known = cookies::knows(&visit.app, &headers, &folded);
        let attempt = visit.app.limits.attempt(&folded, address, is_known)?;
        let accounts = visit.app.accounts();
        let signed_in = accounts.sign_in(None, secret, &forms, password, agent(&headers)).await;
        let signed_in = attempt.judge(signed_in)?;
        if !is_known {
            let by = (&headers, Client(address));
            account_letters::tell_of_sign_in(&visit.app, &signed_in, by, visit.texts().language());
        }
        Ok::<_, Problem>((signed_in, folded))
    };
    match signed_in.await {
        Ok((signed_in, folded)) => Ok(welcome(&visit.app, &signed_in, (&headers, &folded), &then)),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = SignInPage {
                frame: visit.frame(Here::SignIn),
                problem: Some(ProblemView::new(&problem)),
                then: local(&then).to_owned(),
                email,
                sends_mail: visit.app.settings.cluster.mail.is_sent(),
            };
            visit.show_refused(problem.status(), &page)
        }
    }
}

/// The sign-up form.
#[derive(Deserialize)]
pub(super) struct SignUpForm {
    #[serde(default)]
    name: String,
    #[serde(default)]
    email: String,
    #[serde(deserialize_with = "typed")]
    password: Password,
    #[serde(default)]
    zip: String,
    #[serde(default)]
    then: String,
}

impl SignUpForm {
    fn page(&self, visit: &Visit, problem: &Problem) -> SignUpPage {
        SignUpPage {
            frame: visit.frame(Here::SignIn),
            problem: Some(ProblemView::new(problem)),
            then: local(&self.then).to_owned(),
            name: self.name.clone(),
            email: self.email.clone(),
            zip: self.zip.clone(),
        }
    }

    fn read(&self, visit: &Visit) -> Result<NewAccount, Problem> {
        Ok(NewAccount {
            email: email(&self.email)?,
            name: name(&self.name)?,
            zip: zip(visit, &self.zip, None)?,
            password: self.password.clone(),
        })
    }
}

pub(super) fn email(text: &str) -> Result<EmailAddress, Problem> {
    text.trim().parse().map_err(|error| Problem::invalid("/email", &format!("{error}")))
}

pub(super) fn name(text: &str) -> Result<PersonName, Problem> {
    text.trim().parse().map_err(|error| Problem::invalid("/name", &format!("{error}")))
}

/// Parses a postal code. One that exists in several countries is stored with the visitor's likely country,
/// unless it is unchanged from `before`.
pub(super) fn zip(visit: &Visit, text: &str, before: Option<&ZipCode>) -> Result<Option<ZipCode>, Problem> {
    match text.trim() {
        "" => Ok(None),
        text if before.is_some_and(|before| before.as_str() == text) => Ok(before.cloned()),
        text => {
            let code = marquee_http::places::reader(visit.texts()).for_home(text, visit.app.finder.index());
            code.parse().map(Some).map_err(|error| Problem::invalid("/zip", &format!("{error}")))
        }
    }
}

/// Creates an account and signs in.
pub(super) async fn sign_up(
    visit: Visit,
    Client(address): Client,
    headers: HeaderMap,
    posted: Posted<SignUpForm>,
) -> Result<Response, Problem> {
    let secret = posted.secret();
    let made = async {
        let account = posted.form.read(&visit)?;
        let (email, password) = (account.email.clone(), account.password.clone());
        visit.app.limits.sign_up(address)?;
        let accounts = visit.app.accounts();
        let account = accounts.sign_up(None, account).await?;
        account_letters::ask_for_proof(&visit.app, account, visit.texts().language());
        let folded = email.folded();
        let signed_in = accounts.sign_in(None, secret, &[email], password, agent(&headers)).await?;
        Ok::<_, Problem>((signed_in, folded))
    };
    match made.await {
        Ok((signed_in, folded)) => {
            Ok(welcome(&visit.app, &signed_in, (&headers, &folded), &posted.form.then))
        }
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => visit.show_refused(problem.status(), &posted.form.page(&visit, &problem)),
    }
}

/// Signs in after a password was set through an e-mailed link, and redirects to the account page.
pub(super) async fn sign_in_again(
    visit: &Visit,
    headers: &HeaderMap,
    secret: [u8; 32],
    email: EmailAddress,
    password: Password,
) -> Result<Response, Problem> {
    let (folded, accounts) = (email.folded(), visit.app.accounts());
    let signed_in = accounts.sign_in(None, secret, &[email], password, agent(headers)).await?;
    Ok(welcome(&visit.app, &signed_in, (headers, &folded), "/account"))
}

/// Redirects to `then`, setting the session cookies and the cookie that marks this browser as known to the
/// account.
fn welcome(app: &App, signed_in: &SignedIn, browser: (&HeaderMap, &str), then: &str) -> Response {
    let mut response = go_to(local(then));
    let known = cookies::known(app, browser.0, browser.1);
    for cookie in cookies::sign_in_cookies(app, signed_in).into_iter().chain([known]).flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    response
}

/// Signs out.
pub(super) async fn sign_out(
    State(app): State<App>,
    visit: Visit,
    _posted: Posted<NoFields>,
) -> Result<Response, Problem> {
    if let Some(signed) = visit.caller.signed() {
        app.accounts().end_session(signed, signed.session).await?;
    }
    Ok(farewell(&app))
}

/// Redirects to the home page and clears the session cookies.
pub(super) fn farewell(app: &App) -> Response {
    let mut response = go_to("/");
    for cookie in cookies::sign_out_cookies(app).into_iter().flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    response
}
