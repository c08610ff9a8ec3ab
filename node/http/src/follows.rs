//! Following events, venues and performers. The leader of the account's Raft group handles these requests.

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use marquee_cluster::replica::Failure;
use marquee_ledger::EventId;
use marquee_state::accounts::{Command, Follow, Followed};
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::levels;
use marquee_texts::Language;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Id, Idempotency, List, Signed};
use super::instant::instant;
use super::problem::Problem;
use super::routing::Routes;
use super::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::FOLLOWS, routes!(list))
        .api(&routes::FOLLOW_PUT, routes!(follow))
        .api(&routes::FOLLOW_DELETE, routes!(unfollow))
        .api(&routes::EVENT_NOTIFY, routes!(notify))
        .api(&routes::EVENT_NOTIFY_DELETE, routes!(notify_no_more))
        .api(&routes::MOVIE_NOTIFY, routes!(notify_of_movie))
        .api(&routes::MOVIE_NOTIFY_DELETE, routes!(notify_of_movie_no_more))
}

/// A followed event, venue or performer.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Follow)]
pub(crate) struct FollowBody {
    /// `event`, `venue` or `performer`.
    #[schema(example = "performer")]
    kind: &'static str,
    /// The event's or venue's id, or the performer's name.
    id: String,
    /// Display name; null if the item is no longer in the catalog.
    name: Option<String>,
    /// Time at which you started following it.
    since: String,
}

impl FollowBody {
    pub(crate) fn new(index: &CatalogIndex, follow: Follow) -> Self {
        let since = instant(follow.since_ms);
        let (kind, id, name) = match follow.what {
            Followed::Event(id) => {
                let title = index.event(id).map(|event| event.facts.title.clone());
                ("event", id.to_string(), title)
            }
            Followed::Venue(id) => {
                ("venue", id.to_string(), index.venue(id).map(|venue| venue.facts.name.clone()))
            }
            Followed::Performer(name) => ("performer", name.to_string(), Some(name.to_string())),
        };
        Self { kind, id, name, since }
    }
}

/// List your follows
#[utoipa::path(
    operation_id = "list_follows",
    get, path = routes::FOLLOWS.path, tag = "accounts",
    responses((status = 200, description = "All followed events, venues and performers", body = List<FollowBody>)),
)]
async fn list(State(app): State<App>, caller: Caller) -> Result<axum::Json<List<FollowBody>>, Problem> {
    let by = caller.account()?;
    let follows = app.replica.snapshot()?.accounts().follows(by.account).map_err(Failure::from)?;
    let index = app.replica.catalog_copy().read();
    let items = follows.into_iter().map(|follow| FollowBody::new(&index, follow)).collect();
    Ok(axum::Json(List::new(items, None::<()>)))
}

/// Follow an event, venue or performer
///
/// Followed items come first in your feed. You can follow up to 500.
#[utoipa::path(
    put, path = routes::FOLLOW_PUT.path, tag = "accounts",
    params(
        ("kind" = String, Path, description = "`event`, `venue` or `performer`"),
        ("id" = String, Path, description = "An id, or a performer's name"),
    ),
    responses((status = 204, description = "Followed")),
)]
async fn follow(
    State(app): State<App>,
    path: Path<(String, String)>,
    caller: Caller,
    headers: HeaderMap,
) -> Result<StatusCode, Problem> {
    let what = named(&path)?;
    begin(&app, caller.account()?, what, Language::of_visit(&headers, None)).await
}

/// Adds a follow. Notifications about new performances use `language`.
async fn begin(app: &App, by: &Signed, what: Followed, language: Language) -> Result<StatusCode, Problem> {
    {
        let index = app.replica.catalog_copy().read();
        match &what {
            Followed::Event(id) if index.event(*id).is_none() => {
                return Err(Problem::new(kinds::UNKNOWN_EVENT));
            }
            Followed::Venue(id) if index.venue(*id).is_none() => {
                return Err(Problem::new(kinds::UNKNOWN_VENUE));
            }
            Followed::Event(_) | Followed::Venue(_) | Followed::Performer(_) => {}
        }
    }
    let language = news_language(app, language);
    app.replica.accounts(None, Command::Follow { account: by.account, what, language }).await??;
    Ok(StatusCode::NO_CONTENT)
}

/// Returns the language tag for follower e-mails, or an empty string if e-mail is disabled or the cluster's
/// feature level does not support them yet.
#[must_use]
pub fn news_language(app: &App, language: Language) -> String {
    let writes = app.settings.cluster.mail.is_sent() && app.replica.group().level() >= levels::REMINDERS;
    if writes { language.tag().to_owned() } else { String::new() }
}

/// Subscribe to an event's new performances
///
/// Equivalent to following the event. You get an e-mail when performances near you are announced, at most
/// once a day.
#[utoipa::path(
    post, path = routes::EVENT_NOTIFY.path, tag = "accounts",
    params(("id" = String, Path, description = "The event")),
    responses((status = 204, description = "Subscribed")),
)]
async fn notify(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
    headers: HeaderMap,
    // Following is idempotent, with or without a key.
    _key: Idempotency,
) -> Result<StatusCode, Problem> {
    begin(&app, caller.account()?, Followed::Event(event), Language::of_visit(&headers, None)).await
}

/// Unsubscribe from an event's new performances
#[utoipa::path(
    delete, path = routes::EVENT_NOTIFY_DELETE.path, tag = "accounts",
    params(("id" = String, Path, description = "The event")),
    responses((status = 204, description = "Unsubscribed")),
)]
async fn notify_no_more(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let account = caller.account()?.account;
    app.replica.accounts(None, Command::Unfollow { account, what: Followed::Event(event) }).await??;
    Ok(StatusCode::NO_CONTENT)
}

/// Subscribe to a movie's new performances
///
/// Equivalent to following the movie. You get an e-mail when performances near you are announced, at most
/// once a day.
#[utoipa::path(
    post, path = routes::MOVIE_NOTIFY.path, tag = "accounts",
    params(("id" = String, Path, description = "The movie")),
    responses((status = 204, description = "Subscribed")),
)]
async fn notify_of_movie(
    app: State<App>,
    movie: Id<EventId>,
    caller: Caller,
    headers: HeaderMap,
    key: Idempotency,
) -> Result<StatusCode, Problem> {
    notify(app, movie, caller, headers, key).await
}

/// Unsubscribe from a movie's new performances
#[utoipa::path(
    delete, path = routes::MOVIE_NOTIFY_DELETE.path, tag = "accounts",
    params(("id" = String, Path, description = "The movie")),
    responses((status = 204, description = "Unsubscribed")),
)]
async fn notify_of_movie_no_more(
    app: State<App>,
    movie: Id<EventId>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    notify_no_more(app, movie, caller).await
}

/// Unfollow an event, venue or performer
#[utoipa::path(
    delete, path = routes::FOLLOW_DELETE.path, tag = "accounts",
    params(
        ("kind" = String, Path, description = "`event`, `venue` or `performer`"),
        ("id" = String, Path, description = "An id, or a performer's name"),
    ),
    responses((status = 204, description = "Unfollowed")),
)]
async fn unfollow(
    State(app): State<App>,
    path: Path<(String, String)>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let by = caller.account()?;
    let what = named(&path)?;
    app.replica.accounts(None, Command::Unfollow { account: by.account, what }).await??;
    Ok(StatusCode::NO_CONTENT)
}

fn named(Path((kind, id)): &Path<(String, String)>) -> Result<Followed, Problem> {
    match kind.as_str() {
        "event" => id.parse().map(Followed::Event).map_err(|_no_id| Problem::new(kinds::UNKNOWN_EVENT)),
        "venue" => id.parse().map(Followed::Venue).map_err(|_no_id| Problem::new(kinds::UNKNOWN_VENUE)),
        "performer" => id
            .parse()
            .map(Followed::Performer)
            .map_err(|wrong| Problem::new(kinds::INVALID).detail(format!("the performer {wrong}"))),
        _ => Err(Problem::new(kinds::NOT_FOUND).detail("only events, venues and performers can be followed")),
    }
}
