//! `/organizer/webhooks`: the organizer's webhook endpoints and their delivery logs.
//!
//! A signing secret is shown only once, in the response to the form that created it.

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_http::extract::Query;
use marquee_services::problem::Problem;
use marquee_services::webhooks::use_cases::{self, AttributedEndpoint, parse_endpoint_id};
use marquee_state::webhooks::{
    Attempt, Delivery, DeliveryCursor, DeliveryStatus, EndpointId, EndpointStatus, Secret, WebhookEventType,
};
use marquee_texts::FormattedTime;
use marquee_webhooks::format_secret;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldOption, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::organizations::credentials::describe_creator;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, random_token, redirect_to};

/// Deliveries per page.
const DELIVERIES_PER_PAGE: usize = 50;
const HOUR_MS: u64 = 3_600_000;

#[derive(Template)]
#[template(path = "webhooks/webhooks.html")]
struct EndpointListPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    problem: Option<ProblemView>,
    endpoints: Vec<EndpointRow>,
    url: String,
    kinds: Vec<EventTypeCheckbox>,
    request: String,
}

#[derive(Template)]
#[template(path = "webhooks/webhook.html")]
struct EndpointPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    problem: Option<ProblemView>,
    endpoint: EndpointRow,
    /// The value of the form's field, which may not be saved yet.
    url: String,
    is_enabled: bool,
    original: String,
    kinds: Vec<EventTypeCheckbox>,
    /// The signing secret, if it was just created.
    secret: Option<String>,
    /// The action that was just completed (`saved` or `sent`), which selects the success message.
    done: String,
    deliveries: Vec<DeliveryRow>,
    next: Option<String>,
    request: String,
}

/// View model of an endpoint.
struct EndpointRow {
    id: String,
    url: String,
    creator: String,
    is_on: bool,
    is_gone: bool,
}

/// A checkbox for one event type.
struct EventTypeCheckbox {
    word: &'static str,
    name: String,
    is_chosen: bool,
}

/// An entry in the delivery log.
struct DeliveryRow {
    id: String,
    name: String,
    at: FormattedTime,
    /// `waiting`, `delivered` or `given-up`.
    state: &'static str,
    next: Option<FormattedTime>,
    attempts: Vec<AttemptRow>,
}

struct AttemptRow {
    at: FormattedTime,
    status: Option<u16>,
    said: String,
}

/// Query parameters: the action that was just completed, and the delivery log cursor.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct EndpointPageQuery {
    #[serde(default)]
    done: String,
    #[serde(default)]
    before: String,
}

/// Lists the endpoints and shows the form for a new one.
pub(crate) async fn list_endpoints(organizer: OrganizerContext) -> Result<Response, Problem> {
    organizer.render(&build_list_page(&organizer, None, &FormValues::default()).await?)
}

/// Adds an endpoint and shows its signing secret.
pub(crate) async fn add_endpoint(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let form = &posted.form;
    let context = organizer.context();
    let id = EndpointId(posted.derive_token().0);
    let url = form.get("url");
    let kinds = form.get_all("kinds");
    match use_cases::create(&context, organizer.grant.organization, id, &url, Some(&kinds)).await {
        Ok(endpoint) => show_secret(&organizer, &endpoint),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = build_list_page(&organizer, Some(ProblemView::new(&problem)), form).await?;
            organizer.render_with_status(problem.status(), &page)
        }
    }
}

/// Shows an endpoint and its deliveries.
pub(crate) async fn show_endpoint(
    organizer: OrganizerContext,
    Path(id): Path<String>,
    Query(query): Query<EndpointPageQuery>,
) -> Result<Response, Problem> {
    let endpoint =
        use_cases::find(&organizer.context(), organizer.grant.organization, parse_endpoint_id(&id)?).await?;
    organizer.render(&build_endpoint_page(&organizer, &endpoint, &query)?)
}

/// Handles the buttons on the endpoint page.
pub(crate) async fn submit_endpoint_action(
    organizer: OrganizerContext,
    Path(id): Path<String>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let id = parse_endpoint_id(&id)?;
    match run_endpoint_action(&organizer, id, &posted).await {
        Err(problem) if problem.status().is_client_error() => {
            let endpoint = use_cases::find(&organizer.context(), organizer.grant.organization, id).await?;
            let page = build_endpoint_page(&organizer, &endpoint, &EndpointPageQuery::default())?;
            let page = EndpointPage { problem: Some(ProblemView::new(&problem)), ..page };
            organizer.render_with_status(problem.status(), &page)
        }
        result => result,
    }
}

async fn run_endpoint_action(
    organizer: &OrganizerContext,
    id: EndpointId,
    posted: &PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let organization = organizer.grant.organization;
    let form = &posted.form;
    if form.contains("secret") {
        let secret = Secret(posted.derive_secret());
        return show_secret(organizer, &use_cases::rotate_secret(&context, organization, id, secret).await?);
    }
    if form.contains("remove") {
        use_cases::delete(&context, organization, id).await?;
        return Ok(redirect_to("/organizer/webhooks"));
    }
    if form.contains("test") {
        use_cases::send_test_event(&context, organization, id).await?;
    } else if let Some(delivery) = form.get_non_empty("delivery") {
        use_cases::replay(&context, organization, id, &delivery).await?;
    } else if let Some(hours) = form.get_non_empty("hours") {
        let hours: u64 = hours.parse().map_err(|_garbage| Problem::invalid("/hours", "must be a number"))?;
        let since_ms = context.now_ms().saturating_sub(hours.saturating_mul(HOUR_MS));
        use_cases::replay_since(&context, organization, id, since_ms).await?;
    } else {
        return Box::pin(save_endpoint(organizer, id, posted)).await;
    }
    Ok(redirect_to(&format!("/organizer/webhooks/{id}?done=sent")))
}

async fn save_endpoint(
    organizer: &OrganizerContext,
    id: EndpointId,
    posted: &PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let organization = organizer.grant.organization;
    let localizer = &organizer.localizer;
    let endpoint = use_cases::find(&context, organization, id).await?;
    let form = FormState::from_submission(posted).merged_with(&stored_values(&endpoint));
    let url = form.fields.get("url");
    let kinds = form.fields.get_all("kinds");
    let is_enabled = form.fields.contains("enabled");
    let mut result = form.check_conflicts(localizer, || {
        let option =
            |kind: WebhookEventType| FieldOption::new(kind.as_str(), event_type_label(organizer, kind));
        let options = WebhookEventType::ALL.into_iter().map(option).collect();
        vec![
            Field::text("url", localizer.t("webhooks-url")),
            Field { options, ..Field::with_kind("checks", "kinds", localizer.t("webhooks-kinds")) },
        ]
    });
    if result.is_ok() {
        result = use_cases::update(&context, organization, id, Some(&url), Some(&kinds), Some(is_enabled))
            .await
            .map(drop);
    }
    match result {
        Ok(()) => Ok(redirect_to(&format!("/organizer/webhooks/{id}?done=saved"))),
        Err(problem) => organizer.reject(problem, |problem| {
            Ok(EndpointPage {
                problem: Some(ProblemView::new(&problem)),
                kinds: event_type_checkboxes(organizer, |kind| {
                    kinds.iter().any(|word| word == kind.as_str())
                }),
                url,
                is_enabled,
                ..build_endpoint_page(organizer, &endpoint, &EndpointPageQuery::default())?
            })
        }),
    }
}

fn stored_values((endpoint, _creator): &AttributedEndpoint) -> FormValues {
    let mut values = FormValues::from_pairs([("url", endpoint.url.clone())]);
    for kind in WebhookEventType::ALL {
        values.push_checkbox("kinds", kind.as_str(), endpoint.kinds.has(kind));
    }
    values.push_checkbox("enabled", "on", endpoint.standing == EndpointStatus::On);
    values
}

fn show_secret(organizer: &OrganizerContext, endpoint: &AttributedEndpoint) -> Result<Response, Problem> {
    let page = build_endpoint_page(organizer, endpoint, &EndpointPageQuery::default())?;
    organizer.render(&EndpointPage { secret: Some(format_secret(&endpoint.0.secret.0)), ..page })
}

async fn build_list_page(
    organizer: &OrganizerContext,
    problem: Option<ProblemView>,
    form: &FormValues,
) -> Result<EndpointListPage, Problem> {
    let endpoints = use_cases::list(&organizer.context(), organizer.grant.organization).await?;
    let typed = form.get_all("kinds");
    // A blank form has all event types selected.
    let is_chosen =
        |kind: WebhookEventType| !form.contains("url") || typed.iter().any(|word| word == kind.as_str());
    Ok(EndpointListPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(&organizer.localizer)],
        problem,
        endpoints: endpoints.iter().map(|endpoint| EndpointRow::new(organizer, endpoint)).collect(),
        url: form.get("url"),
        kinds: event_type_checkboxes(organizer, is_chosen),
        request: random_token(),
    })
}

fn build_endpoint_page(
    organizer: &OrganizerContext,
    attributed: &AttributedEndpoint,
    query: &EndpointPageQuery,
) -> Result<EndpointPage, Problem> {
    let endpoint = &attributed.0;
    let before = parse_delivery_cursor(&query.before);
    let (deliveries, next) = use_cases::deliveries(
        &organizer.context(),
        organizer.grant.organization,
        endpoint.id,
        before,
        DELIVERIES_PER_PAGE,
    )?;
    let next = next.map(|(at_ms, id)| format!("/organizer/webhooks/{}?before={at_ms}.{id}", endpoint.id));
    let trail = vec![
        Breadcrumb::dashboard(&organizer.localizer),
        Breadcrumb::new("/organizer/webhooks", organizer.localizer.t("webhooks-title")),
    ];
    Ok(EndpointPage {
        frame: organizer.layout(NavItem::Organize),
        trail,
        problem: None,
        kinds: event_type_checkboxes(organizer, |kind| endpoint.kinds.has(kind)),
        endpoint: EndpointRow::new(organizer, attributed),
        url: endpoint.url.clone(),
        is_enabled: endpoint.standing == EndpointStatus::On,
        original: stored_values(attributed).original(),
        secret: None,
        done: query.done.clone(),
        deliveries: deliveries.into_iter().map(|delivery| DeliveryRow::new(organizer, delivery)).collect(),
        next,
        request: random_token(),
    })
}

/// Parses a delivery log cursor.
fn parse_delivery_cursor(text: &str) -> Option<DeliveryCursor> {
    let (queued_ms, id) = text.split_once('.')?;
    Some((queued_ms.parse().ok()?, id.parse().ok()?))
}

fn event_type_checkboxes(
    organizer: &OrganizerContext,
    is_chosen: impl Fn(WebhookEventType) -> bool,
) -> Vec<EventTypeCheckbox> {
    let choice = |kind: WebhookEventType| EventTypeCheckbox {
        word: kind.as_str(),
        name: event_type_label(organizer, kind),
        is_chosen: is_chosen(kind),
    };
    WebhookEventType::ALL.into_iter().map(choice).collect()
}

fn event_type_label(organizer: &OrganizerContext, kind: WebhookEventType) -> String {
    organizer.texts().word("webhook", &kind.as_str().replace('.', "_"))
}

impl EndpointRow {
    fn new(organizer: &OrganizerContext, (endpoint, creator): &AttributedEndpoint) -> Self {
        Self {
            id: endpoint.id.to_string(),
            url: endpoint.url.clone(),
            creator: describe_creator(&organizer.localizer, creator.as_ref()),
            is_on: endpoint.standing == EndpointStatus::On,
            is_gone: matches!(endpoint.standing, EndpointStatus::Gone(_)),
        }
    }
}

impl DeliveryRow {
    fn new(organizer: &OrganizerContext, delivery: Delivery) -> Self {
        let when = |at_ms: u64| organizer.localizer.format_time(at_ms, &TimeZone::UTC);
        let attempt = |Attempt { at_ms, status, said, .. }| AttemptRow { at: when(at_ms), status, said };
        let (state, next) = match delivery.state {
            DeliveryStatus::Waiting(next_ms) => ("waiting", Some(when(next_ms))),
            DeliveryStatus::Delivered => ("delivered", None),
            DeliveryStatus::GivenUp => ("given-up", None),
        };
        Self {
            id: delivery.id.to_string(),
            name: event_type_label(organizer, delivery.event_type()),
            at: when(delivery.queued_ms),
            state,
            next,
            attempts: delivery.attempts.into_iter().map(attempt).collect(),
        }
    }
}
