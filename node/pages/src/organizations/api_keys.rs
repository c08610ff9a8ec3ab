//! `/organizer/api-keys`: the organization's API keys. With `?revoke=`, the page confirms a revocation.
//!
//! A key's text is shown only in the response to the form that created it.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_http::routes;
use marquee_services::organizations::api_keys::{NewApiKey, format_id, parse_id};
use marquee_services::organizations::credentials::{CredentialCreator, api_key_creators};
use marquee_services::organizations::use_cases;
use marquee_services::problem::Problem;
use marquee_state::organizations::{ApiKey, Edit, MemberRole};
use marquee_texts::FormattedTime;

use super::credentials::describe_creator;
use super::organization_forms::{OrganizationContext, read_membership};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

const DAY_MS: u64 = 86_400_000;
/// The lifetimes that the form offers, in days.
const LIFETIMES: [u64; 3] = [30, 90, 365];

#[derive(Template)]
#[template(path = "organizations/api_keys.html")]
struct ApiKeysPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    /// The text of the key that was just created.
    secret: Option<String>,
    keys: Vec<KeyRow>,
    is_revoking: bool,
    editor: FormView,
}

struct KeyRow {
    id: String,
    name: String,
    access: String,
    return_origins: String,
    creator: String,
    last_used: Option<FormattedTime>,
    expires: Option<FormattedTime>,
    is_expired: bool,
}

pub(crate) async fn show_api_keys(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let context = OrganizationContext::load(organizer).await?;
    let revoked = selected_key(&context, &FormValues::from_query(&uri))?;
    context.organizer.render(&build_page(&context, revoked, &FormState::default()).await)
}

/// Creates or revokes a key.
pub(crate) async fn update_api_keys(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let revoked = selected_key(&context, &posted.form)?;
    let mut form_state = FormState::from_submission(&posted);
    match form_state
        .record_result(Box::pin(apply_change(&context, revoked, &posted)).await, first_pointer_segment)?
    {
        Some(response) => Ok(response),
        None => context
            .organizer
            .show_rejected_form(&form_state, &build_page(&context, revoked, &form_state).await),
    }
}

async fn apply_change(
    context: &OrganizationContext,
    revoked: Option<&ApiKey>,
    posted: &PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let form = &posted.form;
    let key = posted.idempotency_key();
    if let Some(revoked) = revoked {
        context.change(key, Edit::RevokeApiKey(revoked.id)).await?;
        return Ok(redirect_to(routes::ORGANIZER_API_KEYS.path));
    }
    let days = form.get_non_empty("days").map(|days| days.parse::<u16>()).transpose();
    let days = days.map_err(|_no_number| Problem::invalid("/days", "must be a whole number"))?;
    let membership = read_membership(form)?;
    // The field is still submitted while another role hides it.
    let is_website = membership.role == MemberRole::Website;
    let new = NewApiKey {
        name: form.get("name"),
        membership,
        return_origins: if is_website { form.get_list("return_origins") } else { Vec::new() },
        expires_ms: days.map(|days| context.organizer.localizer.now_ms() + u64::from(days) * DAY_MS),
        secret: posted.derive_secret(),
    };
    let (_created, text) = use_cases::create_api_key(&context.caller, key, context.record.id, new).await?;
    let page = build_page(context, None, &FormState::default()).await;
    context.organizer.render(&ApiKeysPage { secret: Some(text), ..page })
}

fn selected_key<'c>(
    context: &'c OrganizationContext,
    values: &FormValues,
) -> Result<Option<&'c ApiKey>, Problem> {
    let Some(id) = values.get_non_empty("revoke").map(|id| parse_id(&id)) else { return Ok(None) };
    let key = context.record.api_keys.iter().find(|key| Some(key.id) == id);
    key.map(Some).ok_or_else(|| Problem::not_found("API key"))
}

async fn build_page(
    context: &OrganizationContext,
    revoked: Option<&ApiKey>,
    form_state: &FormState,
) -> ApiKeysPage {
    let record = context.current_record();
    let creators = api_key_creators(context.caller.replica(), record.id).await;
    let localizer = &context.organizer.localizer;
    let path = routes::ORGANIZER_API_KEYS.path;
    let editor = if let Some(key) = revoked {
        context
            .sensitive_form(path, FieldGroup::new(String::new(), Vec::new()), form_state)
            .with_hidden_field("revoke", format_id(key.id))
            .with_submit_label(localizer.t("api-keys-revoke"))
            .with_cancel_link(path)
    } else {
        let mut lifetimes = vec![FieldOption::new("", localizer.t("api-keys-never"))];
        lifetimes
            .extend(LIFETIMES.map(|days| FieldOption::new(days.to_string(), localizer.count("days", days))));
        let mut fields = vec![
            Field::text("name", localizer.t("api-keys-name"))
                .with_hint(localizer.t("api-keys-name-hint"))
                .required(),
            Field::select("days", localizer.t("api-keys-lifetime"), lifetimes),
        ];
        fields.extend(context.membership_fields(Some(MemberRole::Website)));
        fields.push(
            Field::with_kind("textarea", "return_origins", localizer.t("api-keys-origins"))
                .with_hint(localizer.t("api-keys-origins-hint"))
                .full_width()
                .shown_when("role", &[MemberRole::Website.name()]),
        );
        let group = FieldGroup::new(localizer.t("api-keys-create"), fields);
        context.sensitive_form(path, group, form_state).with_submit_label(localizer.t("api-keys-create"))
    };
    let shown = revoked.map_or(record.api_keys.as_slice(), std::slice::from_ref);
    ApiKeysPage {
        frame: context.organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("api-keys-title"),
        problem: form_state.problem_view(),
        secret: None,
        keys: shown.iter().map(|key| key_row(context, key, creators.get(&key.id))).collect(),
        is_revoking: revoked.is_some(),
        editor,
    }
}

fn key_row(context: &OrganizationContext, key: &ApiKey, creator: Option<&CredentialCreator>) -> KeyRow {
    let localizer = &context.organizer.localizer;
    KeyRow {
        id: format_id(key.id),
        name: key.name.clone(),
        access: context.describe_access(&key.membership),
        return_origins: key.return_origins.join(", "),
        creator: describe_creator(localizer, creator),
        last_used: key.last_used_ms.map(|ms| localizer.format_time(ms, &TimeZone::UTC)),
        expires: key.expires_ms.map(|ms| localizer.format_time(ms, &TimeZone::UTC)),
        is_expired: key.expires_ms.is_some_and(|ms| ms <= localizer.now_ms()),
    }
}
