//! `/account/two-factor`: enroll an authenticator app, replace the recovery codes, or turn the second factor off.

use askama::Template;
use axum::response::Response;
use marquee_services::accounts::second_factor::Status;
use marquee_services::accounts::use_cases;
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::Password;
use marquee_state::accounts::roles::StaffRestriction;
use marquee_views::accounts::bodies::deserialize_password;
use marquee_views::accounts::second_factor::enrollment_url;
use serde::Deserialize;

use crate::orders::booking::render_qr_svg;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to};

#[derive(Template)]
#[template(path = "accounts/two_factor.html")]
struct TwoFactorPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    /// The idempotency key of the page's forms.
    request: String,
    is_enabled: bool,
    /// Whether to ask for the first code, because the visitor has seen the key.
    is_confirming: bool,
    /// The key to enroll. Only the response to a correct password contains it.
    enrollment: Option<EnrollmentView>,
    /// The recovery codes that this request created.
    new_codes: Vec<String>,
    codes_left: usize,
}

struct EnrollmentView {
    url: String,
    qr: String,
    /// The key in groups of four letters.
    key: String,
}

/// Shows the enrollment form, or the settings of an enabled second factor.
pub(crate) async fn show_settings(page_context: PageContext) -> Result<Response, Problem> {
    let restriction = page_context.caller.caller().account()?.roles.staff_restriction();
    let is_required = restriction == Some(StaffRestriction::NoSecondFactor);
    let problem = is_required.then(|| Problem::new(kinds::STAFF_TWO_FACTOR_REQUIRED));
    page_context.render(&build_page(&page_context, problem.as_ref(), Vec::new())?)
}

fn build_page(
    page_context: &PageContext,
    problem: Option<&Problem>,
    new_codes: Vec<String>,
) -> Result<TwoFactorPage, Problem> {
    let (is_enabled, codes_left) =
        match page_context.app.accounts().second_factor_status(page_context.caller.caller().account()?)? {
            Status::Enabled { recovery_codes_left } => (true, recovery_codes_left),
            Status::Disabled => (false, 0),
        };
    Ok(TwoFactorPage {
        frame: page_context.layout(NavItem::Account),
        problem: problem.map(ProblemView::new),
        request: random_token(),
        is_enabled,
        is_confirming: false,
        enrollment: None,
        new_codes,
        codes_left,
    })
}

/// Any of the page's forms.
#[derive(Deserialize)]
pub(crate) struct SettingsForm {
    change: SettingsChange,
    #[serde(default)]
    code: String,
    #[serde(default, deserialize_with = "deserialize_some_password")]
    current_password: Option<Password>,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum SettingsChange {
    ShowKey,
    Enable,
    ReplaceCodes,
    Disable,
}

fn deserialize_some_password<'de, D: serde::Deserializer<'de>>(
    source: D,
) -> Result<Option<Password>, D::Error> {
    deserialize_password(source).map(Some)
}

/// Applies a form. New recovery codes are shown in the response, because only their hashes are stored.
pub(crate) async fn change_settings(
    page_context: PageContext,
    posted: PostedForm<SettingsForm>,
) -> Result<Response, Problem> {
    let key = posted.content_idempotency_key();
    let seed = posted.derive_secret();
    let SettingsForm { change, code, current_password: password } = posted.form;
    let is_confirming = matches!(change, SettingsChange::Enable);
    let context = page_context.context().with_code(Some(&code));
    let changed = async {
        let codes = match change {
            SettingsChange::ShowKey => {
                let (secret, email) = use_cases::enrollment_key(&context, password).await?;
                let url = enrollment_url(&page_context.app, &secret, &email);
                let text = secret.to_base32();
                let groups: Vec<_> = text.as_bytes().chunks(4).map(String::from_utf8_lossy).collect();
                let enrollment = Some(EnrollmentView { qr: render_qr_svg(&url), url, key: groups.join(" ") });
                let page = build_page(&page_context, None, Vec::new())?;
                return page_context.render(&TwoFactorPage { is_confirming: true, enrollment, ..page });
            }
            SettingsChange::Enable => use_cases::enable_second_factor(&context, key, password, seed).await?,
            SettingsChange::ReplaceCodes => use_cases::replace_recovery_codes(&context, key, seed).await?,
            SettingsChange::Disable => {
                use_cases::disable_second_factor(&context, key, password).await?;
                return Ok(redirect_to("/account?saved=yes"));
            }
        };
        page_context.render(&build_page(&page_context, None, codes)?)
    };
    match Box::pin(changed).await {
        Ok(response) => Ok(response),
        Err(problem) => page_context.reject(problem, |problem| {
            Ok(TwoFactorPage { is_confirming, ..build_page(&page_context, Some(&problem), Vec::new())? })
        }),
    }
}
