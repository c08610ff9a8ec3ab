//! `/forgotten-password`, `/new-password`, `/find-bookings` and `/personal-data`: the forms that have a link e-mailed.

use askama::Template;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::extract::Query;
use marquee_services::accounts::authentication;
use marquee_services::accounts::authentication::RecoveryLink;
use marquee_services::accounts::signed_links::AccountLink;
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::Password;
use marquee_views::accounts::bodies::deserialize_password;
use serde::Deserialize;

use crate::accounts::sessions::{RedirectQuery, continue_sign_in, session_request};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm};

#[derive(Template)]
#[template(path = "accounts/by_mail.html")]
struct RecoveryPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    title: String,
    words: String,
    /// The form's action URL.
    action: &'static str,
    form: RecoveryForm,
    is_sent: bool,
}

#[derive(Template)]
#[template(path = "accounts/new_password.html")]
struct NewPasswordPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    token: String,
    /// Whether the link is expired or invalid.
    is_over: bool,
}

/// The kind of recovery e-mail requested.
#[derive(Clone, Copy)]
struct RecoveryKind(RecoveryLink);

impl RecoveryKind {
    /// Builds the page with the form or its result.
    fn build_page(
        self,
        page_context: &PageContext,
        form: RecoveryForm,
        is_sent: bool,
        problem: Option<&Problem>,
    ) -> RecoveryPage {
        let texts = page_context.texts();
        let (title, words, action) = match self.0 {
            RecoveryLink::Password => {
                ("forgotten-password", "forgotten-password-words", "/forgotten-password")
            }
            RecoveryLink::Bookings => ("find-bookings", "find-bookings-words", "/find-bookings"),
            RecoveryLink::PersonalData => ("personal-data-title", "personal-data-words", "/personal-data"),
        };
        RecoveryPage {
            frame: page_context.layout_for_path(NavItem::SignIn, &form.then),
            problem: problem.map(ProblemView::new),
            title: texts.t(title).into_owned(),
            words: texts.t(words).into_owned(),
            action,
            form,
            is_sent,
        }
    }

    fn show_form(self, page_context: &PageContext, then: String) -> Result<Response, Problem> {
        require_email_enabled(page_context)?;
        let form = RecoveryForm { email: String::new(), then };
        page_context.render(&self.build_page(page_context, form, false, None))
    }

    fn submit_form(self, page_context: &PageContext, form: RecoveryForm) -> Result<Response, Problem> {
        require_email_enabled(page_context)?;
        match authentication::request_recovery(&page_context.context(), &form.email, self.0) {
            Ok(()) => page_context.render(&self.build_page(page_context, form, true, None)),
            Err(problem) => page_context
                .reject(problem, |problem| Ok(self.build_page(page_context, form, false, Some(&problem)))),
        }
    }
}

/// Fails as not found if e-mail delivery is not configured.
pub(crate) fn require_email_enabled(page_context: &PageContext) -> Result<(), Problem> {
    page_context
        .app
        .settings()
        .cluster
        .mail
        .is_enabled()
        .then_some(())
        .ok_or_else(|| Problem::new(kinds::NOT_FOUND))
}

/// Form that requests a recovery e-mail.
#[derive(Deserialize)]
pub(crate) struct RecoveryForm {
    #[serde(default)]
    email: String,
    /// The page at which the sign-in would have continued. It only selects the brand.
    #[serde(default)]
    then: String,
}

/// Shows the forgotten password form.
pub(crate) async fn show_forgot_password(
    page_context: PageContext,
    Query(RedirectQuery { then }): Query<RedirectQuery>,
) -> Result<Response, Problem> {
    RecoveryKind(RecoveryLink::Password).show_form(&page_context, then)
}

/// Sends a password reset link.
pub(crate) async fn send_password_reset(
    page_context: PageContext,
    posted: PostedForm<RecoveryForm>,
) -> Result<Response, Problem> {
    RecoveryKind(RecoveryLink::Password).submit_form(&page_context, posted.form)
}

/// Shows the form for recovering booking links.
pub(crate) async fn show_find_bookings(page_context: PageContext) -> Result<Response, Problem> {
    RecoveryKind(RecoveryLink::Bookings).show_form(&page_context, String::new())
}

/// Shows the form with which a guest asks for the link to their personal data.
pub(crate) async fn show_personal_data_form(page_context: PageContext) -> Result<Response, Problem> {
    RecoveryKind(RecoveryLink::PersonalData).show_form(&page_context, String::new())
}

/// Sends the link with which a guest downloads or erases their personal data.
pub(crate) async fn send_personal_data_link(
    page_context: PageContext,
    posted: PostedForm<RecoveryForm>,
) -> Result<Response, Problem> {
    RecoveryKind(RecoveryLink::PersonalData).submit_form(&page_context, posted.form)
}

/// Sends the links to all bookings made with an e-mail address.
pub(crate) async fn send_booking_links(
    page_context: PageContext,
    posted: PostedForm<RecoveryForm>,
) -> Result<Response, Problem> {
    RecoveryKind(RecoveryLink::Bookings).submit_form(&page_context, posted.form)
}

/// The token of an e-mailed link.
#[derive(Deserialize)]
pub(crate) struct LinkTokenParams {
    #[serde(default)]
    pub(crate) token: String,
}

/// Shows the new password form.
pub(crate) async fn show_new_password(
    page_context: PageContext,
    Query(LinkTokenParams { token }): Query<LinkTokenParams>,
) -> Result<Response, Problem> {
    require_email_enabled(&page_context)?;
    let link =
        AccountLink::parse_reset_token(&token, &page_context.app.request_secret, page_context.app.now_ms());
    let over = link.is_none().then(|| Problem::new(kinds::LINK_OVER));
    let problem = over.as_ref().map(ProblemView::new);
    let page = NewPasswordPage {
        frame: page_context.layout(NavItem::SignIn),
        problem,
        token,
        is_over: over.is_some(),
    };
    page_context.render(&page)
}

/// Form that sets a new password.
#[derive(Deserialize)]
pub(crate) struct NewPasswordForm {
    #[serde(default)]
    pub(crate) token: String,
    #[serde(deserialize_with = "deserialize_password")]
    pub(crate) password: Password,
}

/// Sets the new password and signs in.
pub(crate) async fn set_new_password(
    page_context: PageContext,
    headers: HeaderMap,
    posted: PostedForm<NewPasswordForm>,
) -> Result<Response, Problem> {
    let request = session_request(&headers, posted.derive_secret());
    let NewPasswordForm { token, password } = posted.form;
    match authentication::reset_password(&page_context.context(), request, &token, password).await {
        Ok(step) => continue_sign_in(&page_context, &headers, step, "/account?saved=password"),
        Err(problem) => page_context.reject(problem, |problem| {
            Ok(NewPasswordPage {
                frame: page_context.layout(NavItem::SignIn),
                problem: Some(ProblemView::new(&problem)),
                token,
                is_over: problem.code() == kinds::LINK_OVER.code,
            })
        }),
    }
}
