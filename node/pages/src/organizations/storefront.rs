//! `/organizer/storefront`: the URL of the organization's storefront.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_http::routes;
use marquee_services::organizations::storefront_settings::{StorefrontSettings, read_settings, set_slug};
use marquee_services::problem::Problem;
use marquee_state::organizations::SLUGS_MAX;

use super::organization_forms::OrganizationContext;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "organizations/storefront.html")]
struct StorefrontPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    is_saved: bool,
    settings: StorefrontSettings,
    /// `None` until the organization is approved.
    slug_form: Option<FormView>,
}

pub(crate) async fn show_storefront(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let context = OrganizationContext::load(organizer).await?;
    let page = build_page(&context, None).await?;
    let is_saved = FormValues::from_query(&uri).contains("saved");
    context.organizer.render(&StorefrontPage { is_saved, ..page })
}

pub(crate) async fn save_slug(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let id = context.record.id;
    let settings =
        read_settings(&context.caller, id, &context.organizer.page_context.absolute_url("")).await?;
    let mut form_state = FormState::from_submission(&posted);
    // Phones capitalize the first letter.
    form_state.fields.map_values("slug", str::to_ascii_lowercase);
    form_state = form_state.merged_with(&stored_values(&settings));
    if !form_state.has_conflict() {
        let slug = form_state.fields.get("slug");
        let result = set_slug(&context.caller, posted.idempotency_key(), id, &slug).await;
        if form_state.record_result(result, first_pointer_segment)?.is_some() {
            return Ok(redirect_to("/organizer/storefront?saved"));
        }
    }
    let page = build_page(&context, Some(&form_state)).await?;
    context.organizer.show_rejected_form(&form_state, &page)
}

fn stored_values(settings: &StorefrontSettings) -> FormValues {
    FormValues::from_pairs([("slug", settings.slug.clone())])
}

async fn build_page(
    context: &OrganizationContext,
    rejected: Option<&FormState>,
) -> Result<StorefrontPage, Problem> {
    let page_context = &context.organizer.page_context;
    let localizer = &context.organizer.localizer;
    let settings = read_settings(&context.caller, context.record.id, &page_context.absolute_url("")).await?;
    let stored = FormState::for_edit(stored_values(&settings));
    let form_state = rejected.unwrap_or(&stored);
    let texts = page_context.texts();
    let hint = texts.with("storefront-slug-hint", "url", page_context.absolute_url("/s/"));
    let field = Field::text("slug", localizer.t("storefront-slug")).required().with_hint(hint);
    let group = FieldGroup::new(localizer.t("storefront-change"), vec![field]).with_hint(texts.with(
        "storefront-change-hint",
        "most",
        SLUGS_MAX,
    ));
    let form = context.form(routes::ORGANIZER_STOREFRONT.path, vec![group], form_state);
    Ok(StorefrontPage {
        frame: page_context.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("storefront-title"),
        problem: form_state.problem_view(),
        is_saved: false,
        settings,
        slug_form: context.record.status.is_approved().then_some(form),
    })
}
