//! Following events, venues and performers: the button on their pages, and `/account/following`.

use askama::Template;
use axum::response::Response;
use marquee_cluster::replica::Failure;
use marquee_http::extract::Id;
use marquee_http::follows::news_language;
use marquee_http::lists::are_reachable;
use marquee_http::search::person_path;
use marquee_http::{Problem, kinds};
use marquee_ledger::EventId;
use marquee_ledger::terms::PerformanceStatus;
use marquee_state::accounts::{Command, Followed};
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::query::ListedEvent;
use marquee_texts::Texts;
use serde::Deserialize;

use super::card::Card;
use super::figure::Figure;
use super::person::portrait;
use super::visit::{Frame, Here, Posted, Visit, go_to, if_prompt, local};

/// Maximum number of a performer's events or a venue's performances scanned to find the next one.
const LOOKED_AT_MAX: usize = 50;

/// View model of the `follow_button` macro.
pub(super) struct Followable {
    /// `event`, `venue` or `performer`.
    pub(super) kind: &'static str,
    /// The event or venue id, or the performer's name.
    pub(super) id: String,
    pub(super) name: String,
    pub(super) is_followed: bool,
}

#[derive(Template)]
#[template(path = "following.html")]
struct FollowingPage {
    frame: Frame,
    rows: Vec<Row>,
}

struct Row {
    follow: Followable,
    kind: String,
    /// Link and image. `None` if the item has left the catalog.
    page: Option<(String, Figure)>,
    next: Option<Card>,
}

/// Form that follows or unfollows an item.
#[derive(Debug, Deserialize)]
pub(super) struct FollowForm {
    kind: String,
    id: String,
    /// `on` or `off`.
    follow: String,
    /// The page to return to.
    #[serde(default)]
    back: String,
}

impl Followable {
    pub(super) fn new(what: &Followed, name: &str, followed: &[Followed]) -> Self {
        let (kind, id) = match what {
            Followed::Event(id) => ("event", id.to_string()),
            Followed::Venue(id) => ("venue", id.to_string()),
            Followed::Performer(name) => ("performer", name.to_string()),
        };
        Self { kind, id, name: name.to_owned(), is_followed: followed.contains(what) }
    }
}

/// Returns the items the visitor follows (none for a guest). Returns `None` if they are unavailable, which
/// hides the button.
pub(super) async fn followed(visit: &Visit) -> Option<Vec<Followed>> {
    let (replica, Some(signed)) = (&visit.app.replica, visit.caller.signed()) else {
        return Some(Vec::new());
    };
    // Hide the button on a confined box office node, and while the account's leader runs an older version.
    if !are_reachable(&visit.app, signed.account) {
        return None;
    }
    let follows = if_prompt(replica.context().follows(replica.id(), signed.account)).await?;
    Some(follows.into_iter().map(|follow| follow.what).collect())
}

/// Lists the followed items, each with its next performance.
pub(super) async fn list(visit: Visit) -> Result<Response, Problem> {
    let (replica, now_ms) = (&visit.app.replica, visit.app.now_ms());
    let account = visit.caller.caller().account()?.account;
    let follows = replica.snapshot()?.accounts().follows(account).map_err(Failure::from)?;
    let row = |what| Row::new(&replica.catalog_copy().read(), visit.texts(), what, now_ms);
    let rows = follows.iter().map(|follow| row(&follow.what)).collect();
    visit.show(&FollowingPage { frame: visit.frame(Here::Account), rows })
}

/// Like [`follow`], for forms that identify their event page by the URL path.
pub(super) async fn follow_at_event(
    visit: Visit,
    Id(event): Id<EventId>,
    mut posted: Posted<FollowForm>,
) -> Result<Response, Problem> {
    posted.form.back = format!("/events/{event}#follow");
    follow(visit, posted).await
}

/// Follows or unfollows an item and redirects back to the page with the form.
pub(super) async fn follow(visit: Visit, posted: Posted<FollowForm>) -> Result<Response, Problem> {
    let by = visit.caller.signed().ok_or_else(|| Problem::new(kinds::UNAUTHENTICATED))?.account;
    let FollowForm { kind, id, follow, back } = posted.form;
    let what = match kind.as_str() {
        "event" => id.parse().ok().map(Followed::Event),
        "venue" => id.parse().ok().map(Followed::Venue),
        "performer" => id.parse().ok().map(Followed::Performer),
        _other => None,
    };
    let what = what.ok_or_else(|| Problem::new(kinds::INVALID))?;
    let command = match follow.as_str() {
        "off" => Command::Unfollow { account: by, what },
        _on => {
            let language = news_language(&visit.app, visit.texts().language());
            Command::Follow { account: by, what, language }
        }
    };
    visit.app.replica.accounts(None, command).await??;
    Ok(go_to(local(&back)))
}

impl Row {
    fn new(catalog: &CatalogIndex, texts: Texts, what: &Followed, now_ms: u64) -> Self {
        let (known, next) = match what {
            Followed::Event(id) => {
                let known = catalog.event(*id).map(|event| {
                    (
                        event.facts.title.clone(),
                        event.facts.kind.word(),
                        format!("/events/{id}"),
                        Figure::backdrop(event),
                    )
                });
                (known, catalog.next_of(*id, now_ms))
            }
            Followed::Venue(id) => {
                let known = catalog.venue(*id).map(|venue| {
                    (venue.facts.name.clone(), "venue", format!("/venues/{id}"), Figure::of_venue(venue))
                });
                let mut ahead = catalog.ahead_at(*id, now_ms).take(LOOKED_AT_MAX);
                (
                    known,
                    ahead.find(|shown| {
                        shown.status == PerformanceStatus::Scheduled && catalog.event(shown.event).is_some()
                    }),
                )
            }
            Followed::Performer(name) => {
                let (name, events) =
                    (name.as_str(), catalog.featuring(name.as_str()).take(LOOKED_AT_MAX).collect::<Vec<_>>());
                let portrait = portrait(&events, name);
                let picture = portrait.or_else(|| Some(Figure::backdrop(events.first()?)));
                let dates = events.iter().filter_map(|event| catalog.next_of(event.id, now_ms));
                let known = picture.map(|picture| (name.to_owned(), "person", person_path(name), picture));
                (known, dates.min_by_key(|shown| shown.schedule.starts_at_ms))
            }
        };
        let next = next.and_then(|next| {
            Some(ListedEvent { event: catalog.event(next.event)?.clone(), next: Some(next.clone()) })
        });
        let (name, kind, page) = match (known, what) {
            (Some((name, kind, href, picture)), _) => (name, kind, Some((href, picture))),
            (None, Followed::Performer(name)) => (name.to_string(), "person", None),
            (None, _) => (texts.t("no-longer-listed").into_owned(), "other", None),
        };
        Self {
            follow: Followable::new(what, &name, std::slice::from_ref(what)),
            kind: texts.word("kind", kind),
            page,
            next: next.map(|listed| Card::new(catalog, texts, &listed, now_ms)),
        }
    }
}
