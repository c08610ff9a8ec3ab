//! `/sell`: introduces selling, and lets a signed-in visitor create an organization.

use askama::Template;
use axum::http::{HeaderMap, header};
use axum::response::Response;
use marquee_config::SignUpMode;
use marquee_http::credentials::cookies;
use marquee_http::{App, routes};
use marquee_services::organizations::{applications, use_cases};
use marquee_services::problem::{Problem, kinds};
use marquee_state::organizations::ProfileField;
use serde::Deserialize;

use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to};

/// Marks a browser whose sign-up as a seller waits for the confirmation of an e-mail address.
const SIGN_UP_COOKIE: &str = "marquee_sell";
const SIGN_UP_COOKIE_SECONDS: u64 = 24 * 60 * 60;

#[derive(Template)]
#[template(path = "organizations/sell.html")]
struct SellPage {
    frame: PageLayout,
    needs_approval: bool,
    /// The e-mail address that the visitor must confirm before applying.
    unconfirmed_email: Option<String>,
    problem: Option<ProblemView>,
    form: OrganizationForm,
    /// Idempotency key of the form.
    request: String,
}

/// The details of a new organization.
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct OrganizationForm {
    name: String,
    legal_name: String,
    street_address: String,
    contact_email: String,
}

/// Shows the introduction with the visitor's next step: creating an account, confirming its e-mail address, the
/// form, or the checklist.
pub(crate) async fn show_sign_up(page_context: PageContext) -> Result<Response, Problem> {
    if page_context.root_shop().seller().is_some() {
        return Err(Problem::new(kinds::NOT_FOUND));
    }
    let check = applications::require_confirmed_email(&page_context.context()).await;
    // If the account is unavailable, the form is shown. Submitting it checks the e-mail address.
    let unconfirmed_email = if check.is_err_and(|problem| problem.code() == kinds::ADDRESS_UNPROVED.code) {
        page_context.load_account().await.ok().flatten().map(|account| account.email.to_string())
    } else {
        None
    };
    let page = build_page(&page_context, OrganizationForm::default(), None);
    let must_confirm = unconfirmed_email.is_some();
    let mut response = page_context.render(&SellPage { unconfirmed_email, ..page })?;
    if must_confirm {
        set_sign_up_cookie(&page_context.app, &mut response, SIGN_UP_COOKIE_SECONDS);
    }
    Ok(response)
}

/// Redirects to the sign-up form if it asked this browser to confirm its e-mail address.
pub(crate) fn return_to_sign_up(app: &App, headers: &HeaderMap) -> Option<Response> {
    cookies::get(headers, SIGN_UP_COOKIE)?;
    let mut response = redirect_to(routes::PAGE_SELL.path);
    set_sign_up_cookie(app, &mut response, 0);
    Some(response)
}

fn set_sign_up_cookie(app: &App, response: &mut Response, seconds: u64) {
    if let Some(cookie) = cookies::set_cookie_header(app, SIGN_UP_COOKIE, "1", seconds) {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
}

/// Creates the organization and redirects to its checklist.
pub(crate) async fn create_organization(
    page_context: PageContext,
    posted: PostedForm<OrganizationForm>,
) -> Result<Response, Problem> {
    let form = posted.form.clone();
    let profile = vec![
        ProfileField::Name(form.name),
        ProfileField::LegalName(form.legal_name),
        ProfileField::StreetAddress(form.street_address),
        ProfileField::ContactEmail(form.contact_email),
    ];
    match use_cases::create(&page_context.context(), posted.idempotency_key(), profile).await {
        Ok(_record) => Ok(redirect_to(routes::ORGANIZER_SETUP.path)),
        Err(problem) => page_context.reject(problem, |problem| {
            Ok(build_page(&page_context, posted.form, Some(ProblemView::new(&problem))))
        }),
    }
}

fn build_page(page_context: &PageContext, form: OrganizationForm, problem: Option<ProblemView>) -> SellPage {
    SellPage {
        frame: page_context.layout(NavItem::Elsewhere),
        needs_approval: page_context.app.settings().cluster.organizations.sign_up != SignUpMode::Open,
        unconfirmed_email: None,
        problem,
        form,
        request: random_token(),
    }
}
