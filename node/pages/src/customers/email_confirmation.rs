//! `/confirm-email/{token}`: a customer enters the code for an e-mail address that staff have entered.
//!
//! The link may have reached a stranger, so neither the e-mail nor the page has personal data.

use askama::Template;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_services::customers::actions;
use marquee_services::customers::actions::{EmailConfirmation, EmailToken};
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::{Problem, kinds};
use marquee_views::customers::links::confirmation_path;
use serde::Deserialize;

use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, random_token};

#[derive(Template)]
#[template(path = "customers/email_confirmation.html")]
struct ConfirmationPage {
    frame: PageLayout,
    /// The seller's name. `None` after the confirmation.
    seller: Option<String>,
    fault: Option<String>,
    /// Whether a venue has kept the old e-mail address.
    is_partial: bool,
    /// Whether bookings that the change did not cover have another e-mail address.
    has_kept_bookings: bool,
    here: String,
    request: String,
}

#[derive(Deserialize)]
pub(crate) struct CodeForm {
    #[serde(default)]
    code: String,
}

pub(crate) async fn show_code_form(
    page_context: PageContext,
    Path(token): Path<String>,
) -> Result<Response, Problem> {
    let page = build_form(&page_context, token.parse()?).await?;
    page_context.render(&page)
}

pub(crate) async fn submit_code(
    page_context: PageContext,
    Path(token): Path<String>,
    posted: PostedForm<CodeForm>,
) -> Result<Response, Problem> {
    let token: EmailToken = token.parse()?;
    let context = page_context.context();
    let texts = page_context.texts();
    let fault = match actions::confirm_email(&context, posted.idempotency_key(), token, &posted.form.code)
        .await
    {
        Ok(EmailConfirmation::WrongCode(left)) => texts.count("confirm-email-wrong", left),
        Ok(result) => {
            return page_context.render(&ConfirmationPage {
                is_partial: result == EmailConfirmation::Partial,
                has_kept_bookings: result == EmailConfirmation::BookingsKept,
                ..ConfirmationPage::new(&page_context, token)
            });
        }
        Err(problem) if problem.code() == kinds::INVALID.code => texts.t("confirm-email-digits").into_owned(),
        Err(problem) => return Err(problem),
    };
    let page = ConfirmationPage { fault: Some(fault), ..build_form(&page_context, token).await? };
    page_context.render_with_status(StatusCode::UNPROCESSABLE_ENTITY, &page)
}

async fn build_form(page_context: &PageContext, token: EmailToken) -> Result<ConfirmationPage, Problem> {
    let app = &page_context.app;
    let seller = actions::pending_confirmation(&app.replica, token).await?;
    let seller = Some(Branding::for_seller(&app.selling, seller).name);
    Ok(ConfirmationPage { seller, ..ConfirmationPage::new(page_context, token) })
}

impl ConfirmationPage {
    fn new(page_context: &PageContext, token: EmailToken) -> Self {
        Self {
            frame: page_context.layout(NavItem::Bookings),
            seller: None,
            fault: None,
            is_partial: false,
            has_kept_bookings: false,
            here: confirmation_path(token),
            request: random_token(),
        }
    }
}
