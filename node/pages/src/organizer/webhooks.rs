//! `/organizer/webhooks`: the organizer's webhook endpoints and their delivery logs.
//!
//! A signing secret is shown only once, in the response to the form that created it.

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_http::Problem;
use marquee_http::extract::Query;
use marquee_http::webhooks::endpoints::{
    organization_webhooks, parse_endpoint_id, parse_event_types, validate_url,
};
use marquee_services::webhooks::{EndpointPatch, WebhookEndpoints};
use marquee_state::webhooks::{
    Attempt, Delivery, DeliveryCursor, DeliveryId, DeliveryStatus, Endpoint, EndpointId, EndpointStatus,
    Secret, WebhookEventType,
};
use marquee_texts::FormattedTime;
use marquee_webhooks::format_secret;
use serde::Deserialize;

use super::super::web::visit::{NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to};
use super::access::OrganizerContext;
use super::form::FormValues;
use super::view_models::Breadcrumb;
use crate::web::error_pages::ProblemView;

/// Deliveries per page.
const DELIVERIES_PER_PAGE: usize = 50;
const HOUR_MS: u64 = 3_600_000;

#[derive(Template)]
#[template(path = "organizer/webhooks.html")]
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
#[template(path = "organizer/webhook.html")]
struct EndpointPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    problem: Option<ProblemView>,
    endpoint: EndpointRow,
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
pub(super) struct EndpointPageQuery {
    #[serde(default)]
    done: String,
    #[serde(default)]
    before: String,
}

/// Lists the endpoints and shows the form for a new one.
pub(super) async fn list_endpoints(visit: PageContext) -> Result<Response, Problem> {
    let desk = OrganizerContext::authorize(visit)?;
    desk.visit.render(&build_list_page(&desk, None, &FormValues::default())?)
}

/// Adds an endpoint and shows its signing secret.
pub(super) async fn add_endpoint(
    visit: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let desk = OrganizerContext::authorize(visit)?;
    let form = &posted.form;
    let added = async {
        let (url, kinds) =
            (validate_url(&desk.visit.app, &form.get("url"))?, parse_event_types(&form.get_all("kinds"))?);
        let (id, secret) = (EndpointId(posted.derive_token().0), Secret(marquee_state::keys::random_bytes()));
        Ok(organization_webhooks(&desk.visit.app, &desk.grant)?.add(id, url, kinds, secret).await?)
    };
    match added.await {
        Ok(endpoint) => {
            let secret = Some(format_secret(&endpoint.secret.0));
            desk.visit.render(&EndpointPage {
                secret,
                ..build_endpoint_page(&desk, &endpoint, &EndpointPageQuery::default())?
            })
        }
        Err(problem) => show_rejected_form(&desk, problem, |view| build_list_page(&desk, Some(view), form)),
    }
}

/// Shows an endpoint and its deliveries.
pub(super) async fn show_endpoint(
    visit: PageContext,
    Path(id): Path<String>,
    Query(asked): Query<EndpointPageQuery>,
) -> Result<Response, Problem> {
    let desk = OrganizerContext::authorize(visit)?;
    let endpoint = organization_webhooks(&desk.visit.app, &desk.grant)?.find(parse_endpoint_id(&id)?)?;
    desk.visit.render(&build_endpoint_page(&desk, &endpoint, &asked)?)
}

/// Handles the buttons on the endpoint page.
pub(super) async fn submit_endpoint_action(
    visit: PageContext,
    Path(id): Path<String>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let desk = OrganizerContext::authorize(visit)?;
    let id = parse_endpoint_id(&id)?;
    let webhooks = organization_webhooks(&desk.visit.app, &desk.grant)?;
    if posted.form.contains("secret") {
        let endpoint = webhooks.rotate_secret(id, Secret(posted.derive_secret())).await?;
        let secret = Some(format_secret(&endpoint.secret.0));
        let page = build_endpoint_page(&desk, &endpoint, &EndpointPageQuery::default())?;
        return desk.visit.render(&EndpointPage { secret, ..page });
    }
    match run_endpoint_action(&desk, webhooks, id, &posted.form).await {
        Ok(Some(done)) => Ok(redirect_to(&format!("/organizer/webhooks/{id}?done={done}"))),
        Ok(None) => Ok(redirect_to("/organizer/webhooks")),
        Err(problem) => show_rejected_form(&desk, problem, |view| {
            let page = build_endpoint_page(&desk, &webhooks.find(id)?, &EndpointPageQuery::default())?;
            Ok(EndpointPage { problem: Some(view), ..page })
        }),
    }
}

/// Performs the action that the form requests. Returns `saved` or `sent` to select the success message, or
/// `None` if the endpoint was deleted.
async fn run_endpoint_action(
    desk: &OrganizerContext,
    webhooks: WebhookEndpoints<'_>,
    id: EndpointId,
    form: &FormValues,
) -> Result<Option<&'static str>, Problem> {
    if form.contains("remove") {
        webhooks.remove(id).await?;
        return Ok(None);
    }
    if form.contains("test") {
        webhooks.send_test_event(id).await?;
    } else if let Some(delivery) = form.get_non_empty("delivery") {
        let unknown = |_no_id| Problem::not_found("delivery");
        webhooks.replay(id, delivery.parse::<DeliveryId>().map_err(unknown)?).await?;
    } else if let Some(hours) = form.get_non_empty("hours") {
        let hours: u64 = hours.parse().map_err(|_garbage| Problem::invalid("/hours", "must be a number"))?;
        let since_ms = desk.visit.app.now_ms().saturating_sub(hours.saturating_mul(HOUR_MS));
        webhooks.replay_since(id, since_ms).await?;
    } else {
        let changes = EndpointPatch {
            url: Some(validate_url(&desk.visit.app, &form.get("url"))?),
            kinds: Some(parse_event_types(&form.get_all("kinds"))?),
            is_on: Some(form.contains("enabled")),
        };
        webhooks.change(id, changes).await?;
        return Ok(Some("saved"));
    }
    Ok(Some("sent"))
}

/// Shows a rejected form again with its error.
fn show_rejected_form<P: Template>(
    desk: &OrganizerContext,
    problem: Problem,
    page: impl FnOnce(ProblemView) -> Result<P, Problem>,
) -> Result<Response, Problem> {
    if problem.status().is_server_error() {
        return Err(problem);
    }
    desk.visit.render_with_status(problem.status(), &page(ProblemView::for_form(&problem))?)
}

fn build_list_page(
    desk: &OrganizerContext,
    problem: Option<ProblemView>,
    form: &FormValues,
) -> Result<EndpointListPage, Problem> {
    let endpoints = organization_webhooks(&desk.visit.app, &desk.grant)?.list()?;
    let typed = form.get_all("kinds");
    // A blank form has all event types selected.
    let is_chosen =
        |kind: WebhookEventType| !form.contains("url") || typed.iter().any(|word| word == kind.as_str());
    Ok(EndpointListPage {
        frame: desk.visit.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(&desk.say)],
        problem,
        endpoints: endpoints.iter().map(EndpointRow::new).collect(),
        url: form.get("url"),
        kinds: event_type_checkboxes(desk, is_chosen),
        request: random_token(),
    })
}

fn build_endpoint_page(
    desk: &OrganizerContext,
    endpoint: &Endpoint,
    asked: &EndpointPageQuery,
) -> Result<EndpointPage, Problem> {
    let webhooks = organization_webhooks(&desk.visit.app, &desk.grant)?;
    let mut told =
        webhooks.delivery_log(endpoint.id, parse_delivery_cursor(&asked.before), DELIVERIES_PER_PAGE + 1)?;
    let has_more = told.len() > DELIVERIES_PER_PAGE;
    told.truncate(DELIVERIES_PER_PAGE);
    let last = told.last().filter(|_last| has_more);
    let next =
        last.map(|last| format!("/organizer/webhooks/{}?before={}.{}", endpoint.id, last.told_ms, last.id));
    let trail = vec![
        Breadcrumb::dashboard(&desk.say),
        Breadcrumb::new("/organizer/webhooks", desk.say.t("webhooks-title")),
    ];
    Ok(EndpointPage {
        frame: desk.visit.layout(NavItem::Organize),
        trail,
        problem: None,
        kinds: event_type_checkboxes(desk, |kind| endpoint.kinds.has(kind)),
        endpoint: EndpointRow::new(endpoint),
        secret: None,
        done: asked.done.clone(),
        deliveries: told.into_iter().map(|delivery| DeliveryRow::new(desk, delivery)).collect(),
        next,
        request: random_token(),
    })
}

/// Parses a delivery log cursor.
fn parse_delivery_cursor(text: &str) -> Option<DeliveryCursor> {
    let (told_ms, id) = text.split_once('.')?;
    Some((told_ms.parse().ok()?, id.parse().ok()?))
}

fn event_type_checkboxes(
    desk: &OrganizerContext,
    is_chosen: impl Fn(WebhookEventType) -> bool,
) -> Vec<EventTypeCheckbox> {
    let choice = |kind: WebhookEventType| EventTypeCheckbox {
        word: kind.as_str(),
        name: event_type_label(desk, kind),
        is_chosen: is_chosen(kind),
    };
    WebhookEventType::available_at(desk.visit.app.replica.group().level()).map(choice).collect()
}

fn event_type_label(desk: &OrganizerContext, kind: WebhookEventType) -> String {
    desk.visit.texts().word("webhook", &kind.as_str().replace('.', "_"))
}

impl EndpointRow {
    fn new(endpoint: &Endpoint) -> Self {
        Self {
            id: endpoint.id.to_string(),
            url: endpoint.url.clone(),
            is_on: endpoint.standing == EndpointStatus::On,
            is_gone: matches!(endpoint.standing, EndpointStatus::Gone(_)),
        }
    }
}

impl DeliveryRow {
    fn new(desk: &OrganizerContext, delivery: Delivery) -> Self {
        let when = |at_ms: u64| desk.say.format_time(at_ms, &TimeZone::UTC);
        let attempt = |Attempt { at_ms, status, said, .. }| AttemptRow { at: when(at_ms), status, said };
        let (state, next) = match delivery.state {
            DeliveryStatus::Waiting(next_ms) => ("waiting", Some(when(next_ms))),
            DeliveryStatus::Delivered => ("delivered", None),
            DeliveryStatus::GivenUp => ("given-up", None),
        };
        Self {
            id: delivery.id.to_string(),
            name: event_type_label(desk, delivery.happening.kind),
            at: when(delivery.told_ms),
            state,
            next,
            attempts: delivery.attempts.into_iter().map(attempt).collect(),
        }
    }
}
