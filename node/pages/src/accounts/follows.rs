//! Following events, venues and performers: the button on their pages, and `/account/following`.

use askama::Template;
use axum::response::Response;
use marquee_cluster::replica::Failure;
use marquee_http::App;
use marquee_http::extract::Id;
use marquee_ledger::EventId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_services::accounts::interests;
use marquee_services::problem::Problem;
use marquee_state::accounts::FollowTarget;
use marquee_state::catalog::cache::{CatalogIndex, EventScope};
use marquee_state::catalog::query::ListedEvent;
use marquee_state::organizations::{Capability, Resource};
use marquee_texts::Texts;
use marquee_views::search::body::performer_path;
use serde::Deserialize;

use crate::catalog::event_card::EventCard;
use crate::catalog::images::ImageView;
use crate::catalog::performer::find_portrait;
use crate::site::formatting::type_label;
use crate::site::page_context::{
    NavItem, PageContext, PageLayout, PostedForm, ok_within_timeout, redirect_to, safe_redirect_path,
};

/// View model of the `follow_button` macro.
pub(crate) struct FollowButton {
    /// `event`, `venue` or `performer`.
    pub(crate) kind: &'static str,
    /// The event or venue id, or the performer's name.
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) is_followed: bool,
}

#[derive(Template)]
#[template(path = "accounts/following.html")]
struct FollowingPage {
    frame: PageLayout,
    rows: Vec<FollowedItemRow>,
}

struct FollowedItemRow {
    follow: FollowButton,
    kind: String,
    /// Link and image. `None` if the item has left the catalog.
    page: Option<(String, ImageView)>,
    next: Option<EventCard>,
}

/// Form that follows or unfollows an item.
#[derive(Debug, Deserialize)]
pub(crate) struct FollowForm {
    kind: String,
    id: String,
    /// `on` or `off`.
    follow: String,
    /// The page to return to.
    #[serde(default)]
    back: String,
}

impl FollowButton {
    pub(crate) fn new(what: &FollowTarget, name: &str, followed: &[FollowTarget]) -> Self {
        let (kind, id) = match what {
            FollowTarget::Event(id) => ("event", id.to_string()),
            FollowTarget::Venue(id) => ("venue", id.to_string()),
            FollowTarget::Performer(name) => ("performer", name.to_string()),
        };
        Self { kind, id, name: name.to_owned(), is_followed: followed.contains(what) }
    }
}

/// Returns the items the visitor follows (none for a guest). Returns `None` if they are unavailable, which
/// hides the button.
pub(crate) async fn load_follows(page_context: &PageContext) -> Option<Vec<FollowTarget>> {
    if page_context.seller_host().is_some() {
        return None;
    }
    let (replica, Some(signed)) = (&page_context.app.replica, page_context.caller.claims()) else {
        return Some(Vec::new());
    };
    // Hide the button on a confined box office node.
    if !interests::can_query_lists(&page_context.app) {
        return None;
    }
    let follows = ok_within_timeout(replica.context().account_follows(replica.id(), signed.account)).await?;
    Some(follows.into_iter().map(|follow| follow.what).collect())
}

/// Lists the followed items, each with its next performance.
pub(crate) async fn list_follows(page_context: PageContext) -> Result<Response, Problem> {
    let replica = &page_context.app.replica;
    let now_ms = page_context.app.now_ms();
    let account = page_context.caller.caller().account()?.account;
    let follows = replica.snapshot()?.accounts().follows(account).map_err(Failure::from)?;
    let row = |what| {
        FollowedItemRow::new(
            &page_context.app,
            &replica.catalog_cache().read(),
            page_context.texts(),
            what,
            now_ms,
        )
    };
    let rows = follows.iter().map(|follow| row(&follow.what)).collect();
    page_context.render(&FollowingPage { frame: page_context.layout(NavItem::Account), rows })
}

/// Like [`set_follow`], for forms that identify their event page by the URL path.
pub(crate) async fn set_follow_from_event(
    page_context: PageContext,
    Id(event): Id<EventId>,
    mut posted: PostedForm<FollowForm>,
) -> Result<Response, Problem> {
    posted.form.back = format!("/events/{event}#follow");
    set_follow(page_context, posted).await
}

/// Follows or unfollows an item and redirects back to the page with the form.
pub(crate) async fn set_follow(
    page_context: PageContext,
    posted: PostedForm<FollowForm>,
) -> Result<Response, Problem> {
    let FollowForm { kind, id, follow, back } = posted.form;
    let target = interests::parse_follow_target(&kind, &id)?;
    match follow.as_str() {
        "off" => interests::unfollow(&page_context.context(), target).await?,
        _on => interests::follow(&page_context.context(), target).await?,
    }
    Ok(redirect_to(safe_redirect_path(&back)))
}

impl FollowedItemRow {
    fn new(app: &App, catalog: &CatalogIndex, texts: Texts, what: &FollowTarget, now_ms: u64) -> Self {
        let (known, next) = match what {
            FollowTarget::Event(id) => {
                let known = catalog.event(*id).map(|event| {
                    (
                        event.facts.title.clone(),
                        event.facts.kind.word(),
                        format!("/events/{id}"),
                        ImageView::backdrop(event),
                    )
                });
                (known, catalog.next_performance(*id, now_ms))
            }
            FollowTarget::Venue(id) => {
                let known = catalog
                    .venue(*id)
                    .filter(|_venue| catalog.allows(Capability::BePublic, Resource::Venue(*id)))
                    .map(|venue| {
                        (
                            venue.facts.name.clone(),
                            "venue",
                            format!("/venues/{id}"),
                            ImageView::venue_backdrop(venue),
                        )
                    });
                let mut ahead = catalog.listed_at_venue(*id, now_ms);
                (
                    known,
                    ahead.find(|shown| {
                        shown.status == PerformanceStatus::Scheduled
                            && catalog.listed_event(shown.event).is_some()
                    }),
                )
            }
            FollowTarget::Performer(name) => {
                let name = name.as_str();
                let image = find_portrait(catalog, name)
                    .or_else(|| Some(ImageView::backdrop(catalog.events_by_performer(name).next()?)));
                let dates = catalog
                    .current_events(EventScope::performer(name), now_ms)
                    .filter_map(|event| catalog.listed_event(event.id))
                    .filter_map(|event| catalog.next_performance(event.id, now_ms));
                let known = image.map(|image| (name.to_owned(), "person", performer_path(name), image));
                (known, dates.min_by_key(|shown| shown.schedule.starts_at_ms))
            }
        };
        let next = next.and_then(|next| {
            Some(ListedEvent { event: catalog.listed_event(next.event)?.clone(), next: Some(next.clone()) })
        });
        let (name, kind, page) = match (known, what) {
            (Some((name, kind, href, image)), _) => (name, kind, Some((href, image))),
            (None, FollowTarget::Performer(name)) => (name.to_string(), "person", None),
            (None, _) => (texts.t("no-longer-listed").into_owned(), "other", None),
        };
        Self {
            follow: FollowButton::new(what, &name, std::slice::from_ref(what)),
            kind: type_label(texts, "kind", kind),
            page,
            next: next.map(|listed| EventCard::new(app, catalog, texts, &listed, now_ms)),
        }
    }
}
