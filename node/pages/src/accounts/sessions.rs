//! `/sign-in`, `/sign-up` and `/sign-out`.

use askama::Template;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::Response;
use marquee_http::credentials::cookies;
use marquee_http::extract::Query;
use marquee_http::extract::headers::user_agent;
use marquee_http::{App, routes};
use marquee_services::accounts::authentication::SignInStep;
use marquee_services::accounts::sign_in::SessionRequest;
use marquee_services::accounts::signed_links::AccountLink;
use marquee_services::accounts::{NewAccount, authentication};
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::roles::StaffRestriction;
use marquee_state::accounts::second_factor::OneTimeCode;
use marquee_state::accounts::{Claims, EmailAddress, Password, PersonName, Role, ZipCode};
use marquee_views::accounts::bodies::deserialize_password;
use marquee_views::search::locations::location_parser;
use serde::Deserialize;

use super::buyer_sessions::{redirect_to_platform, signed_out_url};
use crate::operations::setup;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{
    EmptyForm, NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to, safe_redirect_path,
};

#[derive(Template)]
#[template(path = "accounts/sign_in.html")]
struct SignInPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    /// The page to redirect to afterwards.
    then: String,
    email: String,
    /// Whether password reset by e-mail is available.
    sends_mail: bool,
}

/// The second step of signing in.
#[derive(Template)]
#[template(path = "accounts/sign_in_code.html")]
struct CodePage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    then: String,
    /// Proves that the password was correct, so that the page does not have to contain it.
    token: String,
}

#[derive(Template)]
#[template(path = "accounts/sign_up.html")]
struct SignUpPage {
    frame: PageLayout,
    request: String,
    problem: Option<ProblemView>,
    then: String,
    name: String,
    email: String,
    zip: String,
}

/// Query with the page to redirect to afterwards.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct RedirectQuery {
    #[serde(default)]
    pub(super) then: String,
}

/// Shows the sign-in form.
pub(crate) async fn show_sign_in(
    page_context: PageContext,
    uri: axum::http::Uri,
    Query(RedirectQuery { then }): Query<RedirectQuery>,
) -> Result<Response, Problem> {
    // With `again`, a security policy has rejected the visitor's session as too old.
    let is_renewal = uri.query().is_some_and(|query| query.split('&').any(|parameter| parameter == "again"));
    let restriction = page_context.caller.claims().and_then(|signed| signed.roles.staff_restriction());
    let is_too_old = restriction == Some(StaffRestriction::SessionTooOld);
    if page_context.caller.claims().is_some() && !is_too_old && !is_renewal {
        return Ok(redirect_to(safe_redirect_path(&then)));
    }
    if let Some(host) = page_context.seller_host() {
        return Ok(redirect_to_platform(&page_context, host, routes::PAGE_SIGN_IN.path, &then));
    }
    let reason = match is_too_old {
        true => Some(kinds::STAFF_SESSION_EXPIRED),
        false => is_renewal.then_some(kinds::SESSION_TOO_OLD),
    };
    page_context.render(&SignInPage {
        frame: page_context.layout_for_path(NavItem::SignIn, &then),
        problem: reason.map(|kind| ProblemView::new(&Problem::new(kind))),
        then: safe_redirect_path(&then).to_owned(),
        email: String::new(),
        sends_mail: page_context.app.settings().cluster.mail.is_enabled(),
    })
}

/// Shows the sign-up form.
pub(crate) async fn show_sign_up(
    page_context: PageContext,
    Query(RedirectQuery { then }): Query<RedirectQuery>,
) -> Result<Response, Problem> {
    if page_context.caller.claims().is_some() {
        return Ok(redirect_to(safe_redirect_path(&then)));
    }
    if let Some(host) = page_context.seller_host() {
        return Ok(redirect_to_platform(&page_context, host, routes::PAGE_SIGN_UP.path, &then));
    }
    let frame = page_context.layout_for_path(NavItem::SignIn, &then);
    let [name, email, zip] = std::array::from_fn(|_field| String::new());
    page_context.render(&SignUpPage {
        frame,
        request: random_token(),
        problem: None,
        then: safe_redirect_path(&then).to_owned(),
        name,
        email,
        zip,
    })
}

/// The sign-in form.
#[derive(Deserialize)]
pub(crate) struct SignInForm {
    email: String,
    #[serde(deserialize_with = "deserialize_password")]
    password: Password,
    #[serde(default)]
    then: String,
}

/// Signs in.
pub(crate) async fn sign_in(
    page_context: PageContext,
    headers: HeaderMap,
    posted: PostedForm<SignInForm>,
) -> Result<Response, Problem> {
    let request = session_request(&headers, posted.derive_secret());
    let SignInForm { email, password, then } = posted.form;
    let is_known = |email: &str| cookies::is_known_browser(&page_context.app, &headers, email);
    match authentication::sign_in(&page_context.context(), request, &email, password, &is_known).await {
        Ok(step) => continue_sign_in(&page_context, &headers, step, &then),
        Err(problem) => reject_sign_in(&page_context, problem, email, &then),
    }
}

fn reject_sign_in(
    page_context: &PageContext,
    problem: Problem,
    email: String,
    then: &str,
) -> Result<Response, Problem> {
    page_context.reject(problem, |problem| {
        let view = if problem.code() == kinds::LINK_OVER.code {
            ProblemView::with_words(&problem, page_context.texts().t("two-factor-start-over").into_owned())
        } else {
            ProblemView::new(&problem)
        };
        Ok(SignInPage {
            frame: page_context.layout_for_path(NavItem::SignIn, then),
            problem: Some(view),
            then: safe_redirect_path(then).to_owned(),
            email,
            sends_mail: page_context.app.settings().cluster.mail.is_enabled(),
        })
    })
}

fn ask_for_code(page_context: &PageContext, link: &AccountLink, then: &str) -> Result<Response, Problem> {
    page_context.render(&CodePage {
        frame: page_context.layout_for_path(NavItem::SignIn, then),
        problem: None,
        then: safe_redirect_path(then).to_owned(),
        token: link.token(&page_context.app.request_secret),
    })
}

/// The form of the second step.
#[derive(Deserialize)]
pub(crate) struct CodeForm {
    token: String,
    code: String,
    #[serde(default)]
    then: String,
}

/// Finishes a sign-in with a one-time code.
pub(crate) async fn finish_sign_in(
    page_context: PageContext,
    headers: HeaderMap,
    posted: PostedForm<CodeForm>,
) -> Result<Response, Problem> {
    let key = posted.content_idempotency_key();
    let secret = posted.derive_secret();
    let CodeForm { token, code, then } = posted.form;
    let is_known = |email: &str| cookies::is_known_browser(&page_context.app, &headers, email);
    let code = OneTimeCode::parse(&code);
    let request = SessionRequest { key, secret, agent: user_agent(&headers), code };
    match authentication::finish_sign_in(&page_context.context(), request, &token, &is_known).await {
        Ok(session) => continue_sign_in(&page_context, &headers, Ok(session), &then),
        Err(problem) if problem.code() == kinds::LINK_OVER.code => {
            reject_sign_in(&page_context, problem, String::new(), &then)
        }
        Err(problem) => page_context.reject(problem, |problem| {
            Ok(CodePage {
                frame: page_context.layout_for_path(NavItem::SignIn, &then),
                problem: Some(ProblemView::new(&problem)),
                then: safe_redirect_path(&then).to_owned(),
                token,
            })
        }),
    }
}

/// The sign-up form.
#[derive(Deserialize)]
pub(crate) struct SignUpForm {
    #[serde(default)]
    name: String,
    #[serde(default)]
    email: String,
    #[serde(deserialize_with = "deserialize_password")]
    password: Password,
    #[serde(default)]
    zip: String,
    #[serde(default)]
    then: String,
}

impl SignUpForm {
    fn page_with_error(&self, page_context: &PageContext, problem: &Problem) -> SignUpPage {
        SignUpPage {
            frame: page_context.layout_for_path(NavItem::SignIn, &self.then),
            request: random_token(),
            problem: Some(ProblemView::new(problem)),
            then: safe_redirect_path(&self.then).to_owned(),
            name: self.name.clone(),
            email: self.email.clone(),
            zip: self.zip.clone(),
        }
    }

    fn to_new_account(&self, page_context: &PageContext) -> Result<NewAccount, Problem> {
        Ok(NewAccount {
            email: parse_email(&self.email)?,
            name: parse_name(&self.name)?,
            zip: parse_zip(page_context, &self.zip, None)?,
            password: self.password.clone(),
        })
    }
}

pub(crate) fn parse_email(text: &str) -> Result<EmailAddress, Problem> {
    text.trim().parse().map_err(|error| Problem::invalid("/email", &format!("{error}")))
}

pub(crate) fn parse_name(text: &str) -> Result<PersonName, Problem> {
    text.trim().parse().map_err(|error| Problem::invalid("/name", &format!("{error}")))
}

/// Parses a postal code. One that exists in several countries is stored with the visitor's likely country,
/// unless it is unchanged from `before`.
pub(crate) fn parse_zip(
    page_context: &PageContext,
    text: &str,
    before: Option<&ZipCode>,
) -> Result<Option<ZipCode>, Problem> {
    match text.trim() {
        "" => Ok(None),
        text if before.is_some_and(|before| before.as_str() == text) => Ok(before.cloned()),
        text => {
            let code = location_parser(page_context.texts())
                .qualify_account_postal_code(text, page_context.app.finder.index());
            code.parse().map(Some).map_err(|error| Problem::invalid("/zip", &format!("{error}")))
        }
    }
}

/// Creates an account and signs in.
pub(crate) async fn sign_up(
    page_context: PageContext,
    headers: HeaderMap,
    posted: PostedForm<SignUpForm>,
) -> Result<Response, Problem> {
    let key = posted.content_idempotency_key();
    let request = SessionRequest { key, ..session_request(&headers, posted.derive_secret()) };
    let step = async {
        let account = posted.form.to_new_account(&page_context)?;
        authentication::sign_up_with_session(&page_context.context(), request, account).await
    };
    match step.await {
        Ok(step) => continue_sign_in(&page_context, &headers, step, &posted.form.then),
        Err(problem) => {
            page_context.reject(problem, |problem| Ok(posted.form.page_with_error(&page_context, &problem)))
        }
    }
}

pub(super) fn session_request(headers: &HeaderMap, secret: [u8; 32]) -> SessionRequest {
    SessionRequest { key: None, secret, agent: user_agent(headers), code: None }
}

/// Asks for a code, or redirects to `then` with the cookies of the session and of a known browser.
pub(super) fn continue_sign_in(
    page_context: &PageContext,
    headers: &HeaderMap,
    step: SignInStep,
    then: &str,
) -> Result<Response, Problem> {
    let (tokens, folded_email) = match step {
        Ok(session) => session,
        Err(link) => return ask_for_code(page_context, &link, then),
    };
    let mut response = redirect_to(match safe_redirect_path(then) {
        "/" => landing_page(&page_context.app, &tokens.claims),
        path => path,
    });
    let known = cookies::known_browser_cookie(&page_context.app, headers, &folded_email);
    for cookie in cookies::sign_in_cookies(&page_context.app, &tokens).into_iter().chain([known]).flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    Ok(response)
}

/// Returns the page with an account's work, for a sign-in that has no page to return to.
fn landing_page(app: &App, claims: &Claims) -> &'static str {
    if claims.roles.contains(Role::Operator) {
        setup::landing_page(app, claims.roles).unwrap_or(routes::PAGE_CLUSTER.path)
    } else if claims.roles.contains(Role::Support) {
        routes::PAGE_SUPPORT.path
    } else if app.is_seller(claims) {
        routes::ORGANIZER.path
    } else if claims.roles.contains(Role::BoxOffice) {
        "/till"
    } else {
        "/"
    }
}

/// Signs out. On a seller's host, this only clears the cookie, because the seller could send the request itself.
pub(crate) async fn sign_out(
    State(app): State<App>,
    page_context: PageContext,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    if let Some(signed) = page_context.caller.claims() {
        if let Some(host) = page_context.seller_host() {
            return Ok(clear_session_cookies(&app, redirect_to(&signed_out_url(&app, host))));
        }
        app.accounts().end_session(signed, signed.session).await?;
    }
    Ok(signed_out_redirect(&app))
}

/// Redirects to the home page and clears the session cookies.
fn signed_out_redirect(app: &App) -> Response {
    clear_session_cookies(app, redirect_to("/"))
}

pub(crate) fn clear_session_cookies(app: &App, mut response: Response) -> Response {
    for cookie in cookies::sign_out_cookies(app).into_iter().flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    response
}
