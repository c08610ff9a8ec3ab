//! The watchlist and other event lists: their buttons on the event page, `/account/lists`, and shared lists.

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use marquee_cluster::replica::Failure;
use marquee_http::extract::Query;
use marquee_http::lists::{self, are_reachable, event_id, shared_path, sharing};
use marquee_http::{Problem, tokens};
use marquee_ledger::EventId;
use marquee_state::accounts::lists::{EventList, ListEdit, WATCHLIST};
use serde::Deserialize;

use super::card::Card;
use super::visit::{Frame, Here, Posted, Visit, go_to, if_prompt, local};

/// Which of the visitor's lists contain an event.
pub(super) struct Listing {
    pub(super) is_watched: bool,
    /// The name of each other list, and whether it contains the event.
    pub(super) others: Vec<(String, bool)>,
}

#[derive(Template)]
#[template(path = "lists.html")]
struct ListsPage {
    frame: Frame,
    /// Name and heading of each of the owner's lists. Empty when viewing a shared list.
    tabs: Vec<(String, String)>,
    is_own: bool,
    name: String,
    heading: String,
    /// Newest first. An event that has left the catalog has no card, but can still be removed.
    entries: Vec<(EventId, Option<Card>)>,
    link: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Chosen {
    #[serde(default)]
    list: String,
}

/// Query of a share link. The secret is in the query string because query strings are not logged.
#[derive(Deserialize)]
pub(super) struct Link {
    #[serde(default)]
    key: String,
}

#[derive(Deserialize)]
pub(super) struct ListForm {
    list: String,
    edit: Verb,
    #[serde(default)]
    event: String,
    /// The page to return to.
    back: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Verb {
    Add,
    Remove,
    Share,
    Unshare,
    Delete,
}

impl Listing {
    /// Returns `None` for a guest, or if the lists are unavailable.
    pub(super) async fn of(visit: &Visit, event: EventId) -> Option<Self> {
        let replica = &visit.app.replica;
        let signed = visit.caller.signed().filter(|signed| are_reachable(&visit.app, signed.account))?;
        let lists = if_prompt(replica.context().lists(replica.id(), signed.account)).await?;
        let is_watched = lists.iter().any(|list| list.name == WATCHLIST && list.events.contains(&event));
        let others = lists.into_iter().filter(|list| list.name != WATCHLIST);
        Some(Self {
            is_watched,
            others: others.map(|list| (list.name, list.events.contains(&event))).collect(),
        })
    }
}

/// Shows one of the visitor's lists, with tabs for the others.
pub(super) async fn own(visit: Visit, Query(chosen): Query<Chosen>) -> Result<Response, Problem> {
    let account = visit.caller.caller().account()?.account;
    let lists = visit.app.replica.snapshot()?.accounts().lists(account).map_err(Failure::from)?;
    let none = EventList { name: WATCHLIST.to_owned(), events: Vec::new(), link: None };
    let list = lists.iter().find(|list| list.name == chosen.list).or(lists.first()).unwrap_or(&none);
    visit.show(&ListsPage {
        tabs: lists.iter().map(|list| (list.name.clone(), heading(&visit, list))).collect(),
        is_own: true,
        link: shared_path(account, list).map(|path| visit.absolute(&path)),
        ..page(&visit, Here::Account, list)
    })
}

/// Shows a shared list to anyone who has its link.
pub(super) async fn shared(
    visit: Visit,
    Path(account): Path<String>,
    Query(Link { key }): Query<Link>,
) -> Result<Response, Problem> {
    let unknown = || Problem::not_found("list");
    let (account, link) = account
        .parse()
        .ok()
        .filter(|account| are_reachable(&visit.app, *account))
        .zip(tokens::secret(&key))
        .ok_or_else(unknown)?;
    let replica = &visit.app.replica;
    let lists = replica.context().lists(replica.id(), account).await?;
    let list = lists.iter().find(|list| list.link == Some(link)).ok_or_else(unknown)?;
    let mut page = page(&visit, Here::Elsewhere, list);
    page.entries.retain(|(_event, card)| card.is_some());
    visit.show(&page)
}

/// Edits a list and redirects back to the page with the form.
pub(super) async fn edit(visit: Visit, Posted { form, .. }: Posted<ListForm>) -> Result<Response, Problem> {
    let edit = match form.edit {
        Verb::Add => ListEdit::Add(event_id(&form.event)?),
        Verb::Remove => ListEdit::Remove(event_id(&form.event)?),
        Verb::Share => sharing(),
        Verb::Unshare => ListEdit::Unshare,
        Verb::Delete => ListEdit::Delete,
    };
    lists::edit(&visit.app, visit.caller.caller().account()?.account, &form.list, edit).await?;
    Ok(go_to(local(&form.back)))
}

fn page(visit: &Visit, here: Here, list: &EventList) -> ListsPage {
    let (frame, now_ms) = (visit.frame(here), visit.app.now_ms());
    let catalog = visit.app.replica.catalog_copy().read();
    let card = |id| catalog.event(id).map(|event| Card::of(&catalog, visit.texts(), event, now_ms));
    ListsPage {
        frame,
        tabs: Vec::new(),
        is_own: false,
        name: list.name.clone(),
        heading: heading(visit, list),
        entries: list.events.iter().rev().map(|id| (*id, card(*id))).collect(),
        link: None,
    }
}

fn heading(visit: &Visit, list: &EventList) -> String {
    if list.name == WATCHLIST { visit.texts().t("watchlist").into_owned() } else { list.name.clone() }
}
