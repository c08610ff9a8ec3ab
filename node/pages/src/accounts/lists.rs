//! The watchlist and other event lists: their buttons on the event page, `/account/lists`, and shared lists.

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use marquee_cluster::replica::Failure;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::Query;
use marquee_ledger::EventId;
use marquee_services::accounts::interests;
use marquee_services::problem::Problem;
use marquee_state::accounts::event_lists::{EventList, ListEdit, WATCHLIST_NAME};
use marquee_views::accounts::event_lists::{new_share_edit, parse_event_id, shared_path};
use serde::Deserialize;

use crate::catalog::event_card::EventCard;
use crate::site::page_context::{
    NavItem, PageContext, PageLayout, PostedForm, ok_within_timeout, redirect_to, safe_redirect_path,
};

/// Which of the visitor's lists contain an event.
pub(crate) struct ListMembership {
    pub(crate) is_watched: bool,
    /// The name of each other list, and whether it contains the event.
    pub(crate) others: Vec<(String, bool)>,
}

#[derive(Template)]
#[template(path = "accounts/lists.html")]
struct ListsPage {
    frame: PageLayout,
    /// Name and heading of each of the owner's lists. Empty when viewing a shared list.
    tabs: Vec<(String, String)>,
    is_own: bool,
    name: String,
    heading: String,
    /// Newest first. An event that has left the catalog has no card, but can still be removed.
    entries: Vec<(EventId, Option<EventCard>)>,
    link: Option<String>,
}

#[derive(Deserialize)]
pub(crate) struct ListsPageQuery {
    #[serde(default)]
    list: String,
}

/// Query of a share link. The secret is in the query string because query strings are not logged.
#[derive(Deserialize)]
pub(crate) struct SharedListQuery {
    #[serde(default)]
    key: String,
}

#[derive(Deserialize)]
pub(crate) struct ListEditForm {
    list: String,
    edit: ListAction,
    #[serde(default)]
    event: String,
    /// The page to return to.
    back: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum ListAction {
    Add,
    Remove,
    Share,
    Unshare,
    Delete,
}

impl ListMembership {
    /// Returns `None` for a guest, or if the lists are unavailable.
    pub(crate) async fn load(page_context: &PageContext, event: EventId) -> Option<Self> {
        let replica = &page_context.app.replica;
        let signed = page_context
            .caller
            .claims()
            .filter(|_signed| page_context.seller_host().is_none())
            .filter(|_signed| interests::can_query_lists(&page_context.app))?;
        let lists = ok_within_timeout(replica.context().event_lists(replica.id(), signed.account)).await?;
        let is_watched = lists.iter().any(|list| list.name == WATCHLIST_NAME && list.events.contains(&event));
        let others = lists.into_iter().filter(|list| list.name != WATCHLIST_NAME);
        Some(Self {
            is_watched,
            others: others.map(|list| (list.name, list.events.contains(&event))).collect(),
        })
    }
}

/// Shows one of the visitor's lists, with tabs for the others.
pub(crate) async fn show_own_lists(
    page_context: PageContext,
    Query(chosen): Query<ListsPageQuery>,
) -> Result<Response, Problem> {
    let account = page_context.caller.caller().account()?.account;
    let lists = page_context.app.replica.snapshot()?.accounts().lists(account).map_err(Failure::from)?;
    let none = EventList { name: WATCHLIST_NAME.to_owned(), events: Vec::new(), link: None };
    let list = lists.iter().find(|list| list.name == chosen.list).or(lists.first()).unwrap_or(&none);
    page_context.render(&ListsPage {
        tabs: lists.iter().map(|list| (list.name.clone(), list_heading(&page_context, list))).collect(),
        is_own: true,
        link: shared_path(account, list).map(|path| page_context.absolute_url(&path)),
        ..build_page(&page_context, NavItem::Account, list)
    })
}

/// Shows a shared list to anyone who has its link.
pub(crate) async fn show_shared_list(
    page_context: PageContext,
    Path(account): Path<String>,
    Query(SharedListQuery { key }): Query<SharedListQuery>,
) -> Result<Response, Problem> {
    let (account, link) =
        account.parse().ok().zip(guest_tokens::decode(&key)).ok_or_else(|| Problem::not_found("list"))?;
    let list = interests::shared_list(&page_context.app, account, link).await?;
    let mut page = build_page(&page_context, NavItem::Elsewhere, &list);
    page.entries.retain(|(_event, card)| card.is_some());
    page_context.render(&page)
}

/// Edits a list and redirects back to the page with the form.
pub(crate) async fn edit_list(
    page_context: PageContext,
    PostedForm { form, .. }: PostedForm<ListEditForm>,
) -> Result<Response, Problem> {
    let edit = match form.edit {
        ListAction::Add => ListEdit::Add(parse_event_id(&form.event)?),
        ListAction::Remove => ListEdit::Remove(parse_event_id(&form.event)?),
        ListAction::Share => new_share_edit(),
        ListAction::Unshare => ListEdit::Unshare,
        ListAction::Delete => ListEdit::Delete,
    };
    interests::edit_list(&page_context.context(), &form.list, edit).await?;
    Ok(redirect_to(safe_redirect_path(&form.back)))
}

fn build_page(page_context: &PageContext, here: NavItem, list: &EventList) -> ListsPage {
    let frame = page_context.layout(here);
    let now_ms = page_context.app.now_ms();
    let catalog = page_context.app.replica.catalog_cache().read();
    let card = |id| {
        catalog.listed_event(id).map(|event| {
            EventCard::from_event(&page_context.app, &catalog, page_context.texts(), event, now_ms)
        })
    };
    ListsPage {
        frame,
        tabs: Vec::new(),
        is_own: false,
        name: list.name.clone(),
        heading: list_heading(page_context, list),
        entries: list.events.iter().rev().map(|id| (*id, card(*id))).collect(),
        link: None,
    }
}

fn list_heading(page_context: &PageContext, list: &EventList) -> String {
    if list.name == WATCHLIST_NAME {
        page_context.texts().t("watchlist").into_owned()
    } else {
        list.name.clone()
    }
}
