//! `/organizer/webhooks`: the organizer's webhook endpoints and their delivery logs.
//!
//! A signing secret is shown only once, in the response to the form that created it.

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_http::Problem;
use marquee_http::extract::Query;
use marquee_http::webhook_endpoints::{address, chosen, named, own};
use marquee_services::webhooks::{Changes, Webhooks};
use marquee_state::webhooks::{
    Attempt, Delivery, DeliveryId, Endpoint, EndpointId, Kind, Place, Secret, Standing, State,
};
use marquee_texts::When;
use marquee_webhooks::secret_text;
use serde::Deserialize;

use super::super::visit::{Frame, Here, Posted, Visit, go_to, random_text};
use super::form::Fields;
use super::rights::Desk;
use super::shown::Crumb;
use crate::problems::ProblemView;

/// Deliveries per page.
const SHOWN: usize = 50;
const HOUR_MS: u64 = 3_600_000;

#[derive(Template)]
#[template(path = "organizer/webhooks.html")]
struct ListPage {
    frame: Frame,
    trail: Vec<Crumb>,
    problem: Option<ProblemView>,
    endpoints: Vec<EndpointRow>,
    url: String,
    kinds: Vec<KindChoice>,
    request: String,
}

#[derive(Template)]
#[template(path = "organizer/webhook.html")]
struct EndpointPage {
    frame: Frame,
    trail: Vec<Crumb>,
    problem: Option<ProblemView>,
    endpoint: EndpointRow,
    kinds: Vec<KindChoice>,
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
struct KindChoice {
    word: &'static str,
    name: String,
    is_chosen: bool,
}

/// An entry in the delivery log.
struct DeliveryRow {
    id: String,
    name: String,
    at: When,
    /// `waiting`, `delivered` or `given-up`.
    state: &'static str,
    next: Option<When>,
    attempts: Vec<AttemptRow>,
}

struct AttemptRow {
    at: When,
    status: Option<u16>,
    said: String,
}

/// Query parameters: the action that was just completed, and the delivery log cursor.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Asked {
    #[serde(default)]
    done: String,
    #[serde(default)]
    before: String,
}

/// Lists the endpoints and shows the form for a new one.
pub(super) async fn list(visit: Visit) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    desk.visit.show(&list_page(&desk, None, &Fields::default())?)
}

/// Adds an endpoint and shows its signing secret.
pub(super) async fn add(visit: Visit, posted: Posted<Fields>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let form = &posted.form;
    let added = async {
        let (url, kinds) = (address(&desk.visit.app, &form.get("url"))?, chosen(&form.all("kinds"))?);
        let (id, secret) = (EndpointId(posted.token().0), Secret(marquee_state::keys::random()));
        Ok(own(&desk.visit.app, desk.visit.caller.caller())?.add(id, url, kinds, secret).await?)
    };
    match added.await {
        Ok(endpoint) => {
            let secret = Some(secret_text(&endpoint.secret.0));
            desk.visit.show(&EndpointPage { secret, ..endpoint_page(&desk, &endpoint, &Asked::default())? })
        }
        Err(problem) => refused(&desk, problem, |view| list_page(&desk, Some(view), form)),
    }
}

/// Shows an endpoint and its deliveries.
pub(super) async fn endpoint(
    visit: Visit,
    Path(id): Path<String>,
    Query(asked): Query<Asked>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let endpoint = own(&desk.visit.app, desk.visit.caller.caller())?.find(named(&id)?)?;
    desk.visit.show(&endpoint_page(&desk, &endpoint, &asked)?)
}

/// Handles the buttons on the endpoint page.
pub(super) async fn act(
    visit: Visit,
    Path(id): Path<String>,
    posted: Posted<Fields>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let id = named(&id)?;
    let webhooks = own(&desk.visit.app, desk.visit.caller.caller())?;
    if posted.form.has("secret") {
        let endpoint = webhooks.roll(id, Secret(posted.secret())).await?;
        let secret = Some(secret_text(&endpoint.secret.0));
        let page = endpoint_page(&desk, &endpoint, &Asked::default())?;
        return desk.visit.show(&EndpointPage { secret, ..page });
    }
    match done(&desk, webhooks, id, &posted.form).await {
        Ok(Some(done)) => Ok(go_to(&format!("/organizer/webhooks/{id}?done={done}"))),
        Ok(None) => Ok(go_to("/organizer/webhooks")),
        Err(problem) => refused(&desk, problem, |view| {
            let page = endpoint_page(&desk, &webhooks.find(id)?, &Asked::default())?;
            Ok(EndpointPage { problem: Some(view), ..page })
        }),
    }
}

/// Performs the action that the form requests. Returns `saved` or `sent` to select the success message, or
/// `None` if the endpoint was deleted.
async fn done(
    desk: &Desk,
    webhooks: Webhooks<'_>,
    id: EndpointId,
    form: &Fields,
) -> Result<Option<&'static str>, Problem> {
    if form.has("remove") {
        webhooks.remove(id).await?;
        return Ok(None);
    }
    if form.has("test") {
        webhooks.test(id).await?;
    } else if let Some(delivery) = form.some("delivery") {
        let unknown = |_no_id| Problem::not_found("delivery");
        webhooks.replay(id, delivery.parse::<DeliveryId>().map_err(unknown)?).await?;
    } else if let Some(hours) = form.some("hours") {
        let hours: u64 = hours.parse().map_err(|_garbage| Problem::invalid("/hours", "must be a number"))?;
        let since_ms = desk.visit.app.now_ms().saturating_sub(hours.saturating_mul(HOUR_MS));
        webhooks.replay_since(id, since_ms).await?;
    } else {
        let changes = Changes {
            url: Some(address(&desk.visit.app, &form.get("url"))?),
            kinds: Some(chosen(&form.all("kinds"))?),
            is_on: Some(form.has("enabled")),
        };
        webhooks.change(id, changes).await?;
        return Ok(Some("saved"));
    }
    Ok(Some("sent"))
}

/// Shows a rejected form again with its error.
fn refused<P: Template>(
    desk: &Desk,
    problem: Problem,
    page: impl FnOnce(ProblemView) -> Result<P, Problem>,
) -> Result<Response, Problem> {
    if problem.status().is_server_error() {
        return Err(problem);
    }
    desk.visit.show_refused(problem.status(), &page(ProblemView::of_form(&problem))?)
}

fn list_page(desk: &Desk, problem: Option<ProblemView>, form: &Fields) -> Result<ListPage, Problem> {
    let endpoints = own(&desk.visit.app, desk.visit.caller.caller())?.list()?;
    let typed = form.all("kinds");
    // A blank form has all event types selected.
    let is_chosen = |kind: Kind| !form.has("url") || typed.iter().any(|word| word == kind.word());
    Ok(ListPage {
        frame: desk.visit.frame(Here::Organize),
        trail: vec![Crumb::desk(&desk.say)],
        problem,
        endpoints: endpoints.iter().map(EndpointRow::new).collect(),
        url: form.get("url"),
        kinds: choices(desk, is_chosen),
        request: random_text(),
    })
}

fn endpoint_page(desk: &Desk, endpoint: &Endpoint, asked: &Asked) -> Result<EndpointPage, Problem> {
    let webhooks = own(&desk.visit.app, desk.visit.caller.caller())?;
    let mut told = webhooks.log(endpoint.id, place(&asked.before), SHOWN + 1)?;
    let has_more = told.len() > SHOWN;
    told.truncate(SHOWN);
    let last = told.last().filter(|_last| has_more);
    let next =
        last.map(|last| format!("/organizer/webhooks/{}?before={}.{}", endpoint.id, last.told_ms, last.id));
    let trail = vec![Crumb::desk(&desk.say), Crumb::new("/organizer/webhooks", desk.say.t("webhooks-title"))];
    Ok(EndpointPage {
        frame: desk.visit.frame(Here::Organize),
        trail,
        problem: None,
        kinds: choices(desk, |kind| endpoint.kinds.has(kind)),
        endpoint: EndpointRow::new(endpoint),
        secret: None,
        done: asked.done.clone(),
        deliveries: told.into_iter().map(|delivery| DeliveryRow::new(desk, delivery)).collect(),
        next,
        request: random_text(),
    })
}

/// Parses a delivery log cursor.
fn place(text: &str) -> Option<Place> {
    let (told_ms, id) = text.split_once('.')?;
    Some((told_ms.parse().ok()?, id.parse().ok()?))
}

fn choices(desk: &Desk, is_chosen: impl Fn(Kind) -> bool) -> Vec<KindChoice> {
    let choice =
        |kind: Kind| KindChoice { word: kind.word(), name: name(desk, kind), is_chosen: is_chosen(kind) };
    Kind::ALL.into_iter().map(choice).collect()
}

fn name(desk: &Desk, kind: Kind) -> String {
    desk.visit.texts().word("webhook", &kind.word().replace('.', "_"))
}

impl EndpointRow {
    fn new(endpoint: &Endpoint) -> Self {
        Self {
            id: endpoint.id.to_string(),
            url: endpoint.url.clone(),
            is_on: endpoint.standing == Standing::On,
            is_gone: matches!(endpoint.standing, Standing::Gone(_)),
        }
    }
}

impl DeliveryRow {
    fn new(desk: &Desk, delivery: Delivery) -> Self {
        let when = |at_ms: u64| desk.say.when(at_ms, &TimeZone::UTC);
        let attempt = |Attempt { at_ms, status, said, .. }| AttemptRow { at: when(at_ms), status, said };
        let (state, next) = match delivery.state {
            State::Waiting(next_ms) => ("waiting", Some(when(next_ms))),
            State::Delivered => ("delivered", None),
            State::GivenUp => ("given-up", None),
        };
        Self {
            id: delivery.id.to_string(),
            name: name(desk, delivery.happening.kind),
            at: when(delivery.told_ms),
            state,
            next,
            attempts: delivery.attempts.into_iter().map(attempt).collect(),
        }
    }
}
