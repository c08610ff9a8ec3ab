//! Following events, venues and performers. The leader of the account's Raft group handles these requests.

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use marquee_cluster::replica::Failure;
use marquee_ledger::EventId;
use marquee_state::accounts::{Command, Follow, FollowTarget};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::levels;
use marquee_state::organizations::{Capability, Resource};
use marquee_texts::Language;
use serde::Serialize;
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Caller, Id, IdempotencyKey, PagedList, VerifiedClaims};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::FOLLOWS, routes!(list_follows))
        .api_route(&routes::FOLLOW_PUT, routes!(follow))
        .api_route(&routes::FOLLOW_DELETE, routes!(unfollow))
        .api_route(&routes::EVENT_NOTIFY, routes!(subscribe_to_event))
        .api_route(&routes::EVENT_NOTIFY_DELETE, routes!(unsubscribe_from_event))
        .api_route(&routes::MOVIE_NOTIFY, routes!(subscribe_to_movie))
        .api_route(&routes::MOVIE_NOTIFY_DELETE, routes!(unsubscribe_from_movie))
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
        let since = format_timestamp(follow.since_ms);
        let (kind, id, name) = match follow.what {
            FollowTarget::Event(id) => {
                let title = index.event(id).map(|event| event.facts.title.clone());
                ("event", id.to_string(), title)
            }
            FollowTarget::Venue(id) => {
                ("venue", id.to_string(), index.venue(id).map(|venue| venue.facts.name.clone()))
            }
            FollowTarget::Performer(name) => ("performer", name.to_string(), Some(name.to_string())),
        };
        Self { kind, id, name, since }
    }
}

/// List your follows
#[utoipa::path(
    operation_id = "list_follows",
    get, path = routes::FOLLOWS.path, tag = "accounts",
    responses((status = 200, description = "All followed events, venues and performers", body = PagedList<FollowBody>)),
)]
async fn list_follows(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<PagedList<FollowBody>>, Problem> {
    let by = caller.account()?;
    let follows = app.replica.snapshot()?.accounts().follows(by.account).map_err(Failure::from)?;
    let index = app.replica.catalog_cache().read();
    let items = follows.into_iter().map(|follow| FollowBody::new(&index, follow)).collect();
    Ok(axum::Json(PagedList::new(items, None::<()>)))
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
    let what = parse_follow_target(&path)?;
    add_follow(&app, caller.account()?, what, Language::negotiate(&headers, None)).await
}

/// Adds a follow. Notifications about new performances use `language`.
async fn add_follow(
    app: &App,
    by: &VerifiedClaims,
    what: FollowTarget,
    language: Language,
) -> Result<StatusCode, Problem> {
    {
        let index = app.replica.catalog_cache().read();
        match &what {
            FollowTarget::Event(id) if index.event(*id).is_none() => {
                return Err(Problem::new(kinds::UNKNOWN_EVENT));
            }
            FollowTarget::Venue(id)
                if index.venue(*id).is_none()
                    || !index.allows(Capability::BePublic, Resource::Venue(*id)) =>
            {
                return Err(Problem::new(kinds::UNKNOWN_VENUE));
            }
            FollowTarget::Event(_) | FollowTarget::Venue(_) | FollowTarget::Performer(_) => {}
        }
    }
    let language = follower_email_language(app, language);
    app.replica.submit_accounts(None, Command::Follow { account: by.account, what, language }).await??;
    Ok(StatusCode::NO_CONTENT)
}

/// Returns the language tag for follower e-mails, or an empty string if e-mail is disabled or the cluster's
/// feature level does not support them yet.
#[must_use]
pub fn follower_email_language(app: &App, language: Language) -> String {
    let writes = app.settings.cluster.mail.is_enabled() && app.replica.group().level() >= levels::REMINDERS;
    if writes { language.tag().to_owned() } else { String::new() }
}

/// Subscribe to an event's new performances
///
/// Equivalent to following the event. You get an e-mail when performances near you are announced, at most
/// once a day.
#[utoipa::path(
    post, operation_id = "notify", path = routes::EVENT_NOTIFY.path, tag = "accounts",
    params(("id" = String, Path, description = "The event")),
    responses((status = 204, description = "Subscribed")),
)]
async fn subscribe_to_event(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
    headers: HeaderMap,
    // Following is idempotent, with or without a key.
    _key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    add_follow(&app, caller.account()?, FollowTarget::Event(event), Language::negotiate(&headers, None)).await
}

/// Unsubscribe from an event's new performances
#[utoipa::path(
    delete, operation_id = "notify_no_more", path = routes::EVENT_NOTIFY_DELETE.path, tag = "accounts",
    params(("id" = String, Path, description = "The event")),
    responses((status = 204, description = "Unsubscribed")),
)]
async fn unsubscribe_from_event(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let account = caller.account()?.account;
    app.replica
        .submit_accounts(None, Command::Unfollow { account, what: FollowTarget::Event(event) })
        .await??;
    Ok(StatusCode::NO_CONTENT)
}

/// Subscribe to a movie's new performances
///
/// Equivalent to following the movie. You get an e-mail when performances near you are announced, at most
/// once a day.
#[utoipa::path(
    post, operation_id = "notify_of_movie", path = routes::MOVIE_NOTIFY.path, tag = "accounts",
    params(("id" = String, Path, description = "The movie")),
    responses((status = 204, description = "Subscribed")),
)]
async fn subscribe_to_movie(
    app: State<App>,
    movie: Id<EventId>,
    caller: Caller,
    headers: HeaderMap,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    subscribe_to_event(app, movie, caller, headers, key).await
}

/// Unsubscribe from a movie's new performances
#[utoipa::path(
    delete, operation_id = "notify_of_movie_no_more", path = routes::MOVIE_NOTIFY_DELETE.path, tag = "accounts",
    params(("id" = String, Path, description = "The movie")),
    responses((status = 204, description = "Unsubscribed")),
)]
async fn unsubscribe_from_movie(
    app: State<App>,
    movie: Id<EventId>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    unsubscribe_from_event(app, movie, caller).await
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
    let what = parse_follow_target(&path)?;
    app.replica.submit_accounts(None, Command::Unfollow { account: by.account, what }).await??;
    Ok(StatusCode::NO_CONTENT)
}

fn parse_follow_target(Path((kind, id)): &Path<(String, String)>) -> Result<FollowTarget, Problem> {
    match kind.as_str() {
        "event" => id.parse().map(FollowTarget::Event).map_err(|_no_id| Problem::new(kinds::UNKNOWN_EVENT)),
        "venue" => id.parse().map(FollowTarget::Venue).map_err(|_no_id| Problem::new(kinds::UNKNOWN_VENUE)),
        "performer" => id
            .parse()
            .map(FollowTarget::Performer)
            .map_err(|wrong| Problem::new(kinds::INVALID).detail(format!("the performer {wrong}"))),
        _ => Err(Problem::new(kinds::NOT_FOUND).detail("only events, venues and performers can be followed")),
    }
}
