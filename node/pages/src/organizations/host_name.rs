//! `/organizer/host-name`: the storefront's own host name, with the state of each setup step.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_http::routes;
use marquee_services::organizations::host_checks::DnsRecord;
use marquee_services::organizations::host_claims::{self, HostSetup};
use marquee_services::problem::Problem;

use super::organization_forms::OrganizationContext;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "organizations/host_name.html")]
struct HostNamePage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    /// The result of "Check now".
    check_note: Option<String>,
    url: Option<String>,
    /// Empty until a name is claimed.
    steps: Vec<Step>,
    /// Explains that an earlier name is still in service.
    replacement_note: Option<String>,
    actions_form: FormView,
    host_form: FormView,
}

struct Step {
    title: String,
    is_done: bool,
    /// Shown until the step is done.
    advice: String,
    record: Option<DnsRecord>,
}

pub(crate) async fn show_host_name(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let context = OrganizationContext::load(organizer).await?;
    let page = build_page(&context, &FormState::default()).await?;
    let check_note = FormValues::from_query(&uri).get_non_empty("checked").map(|checked| {
        let key = if checked == "true" { "host-checked" } else { "host-lookup-failed" };
        context.organizer.localizer.t(key)
    });
    context.organizer.render(&HostNamePage { check_note, ..page })
}

pub(crate) async fn update_host_name(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let caller = &context.caller;
    let id = context.record.id;
    let path = routes::ORGANIZER_HOST_NAME.path;
    let result = match posted.form.get("do").as_str() {
        "check" => {
            let is_complete = host_claims::verify(caller, id).await?;
            return Ok(redirect_to(&format!("{path}?checked={is_complete}")));
        }
        "remove" => host_claims::remove(caller, posted.idempotency_key(), id).await,
        _claim => host_claims::claim(caller, posted.idempotency_key(), id, &posted.form.get("name")).await,
    };
    let mut form = FormState::from_submission(&posted);
    if form.record_result(result, first_pointer_segment)?.is_some() {
        return Ok(redirect_to(path));
    }
    let page = build_page(&context, &form).await?;
    context.organizer.show_rejected_form(&form, &page)
}

async fn build_page(context: &OrganizationContext, form: &FormState) -> Result<HostNamePage, Problem> {
    let setup = host_claims::read(&context.caller, context.record.id).await?;
    let localizer = &context.organizer.localizer;
    let action = routes::ORGANIZER_HOST_NAME.path;
    let (title, hint) = if setup.is_some() {
        ("host-replace", "host-replace-hint")
    } else {
        ("host-connect", "host-name-hint")
    };
    let name = Field::text("name", localizer.t("host-name")).with_hint(localizer.t(hint));
    let host_form =
        context.sensitive_form(action, FieldGroup::new(localizer.t(title), vec![name.required()]), form);
    let replaces = setup.as_ref().and_then(|setup| setup.replaces.as_ref());
    let replacement_note = replaces.map(|name| localizer.with("host-replacing", "name", name));
    Ok(HostNamePage {
        frame: context.organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("host-title"),
        problem: form.problem_view(),
        check_note: None,
        url: setup.as_ref().and_then(|setup| setup.url.clone()),
        steps: setup.map(|setup| build_steps(context, setup)).unwrap_or_default(),
        replacement_note,
        actions_form: context.form(action, Vec::new(), &FormState::default()),
        host_form,
    })
}

fn build_steps(context: &OrganizationContext, setup: HostSetup) -> Vec<Step> {
    let localizer = &context.organizer.localizer;
    let claim = setup.claim;
    let step = |title: &str, is_done: bool, advice: &str, record: Option<DnsRecord>| Step {
        title: localizer.t(title),
        is_done,
        advice: localizer.t(advice),
        record,
    };
    let mut ownership =
        step("host-ownership", claim.is_verified, "host-ownership-advice", Some(setup.ownership_record));
    if let Some(expires_ms) = claim.expires_ms {
        let date = localizer.format_time(expires_ms, &TimeZone::UTC).date;
        ownership.is_done = false;
        ownership.advice = localizer.with("host-expiring", "date", &date);
    }
    let is_automatic = context.organizer.app.orders_seller_certificates();
    let certificate_advice =
        if is_automatic { "host-certificate-advice" } else { "host-certificate-operator" };
    let wallets_advice =
        if claim.has_wallets.is_some() { "host-wallets-failed" } else { "host-wallets-advice" };
    vec![
        ownership,
        step("host-routing", claim.is_routed, "host-routing-advice", Some(setup.routing_record)),
        step("host-certificate", claim.has_certificate, certificate_advice, None),
        step("host-wallets", claim.has_wallets == Some(true), wallets_advice, None),
    ]
}
