//! `/support`: open conversations, longest waiting first, and answered or closed ones. A search also finds
//! matching purchases.

use std::time::Duration;

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::{Pagination, Query, encode_cursor};
use marquee_ledger::BookingNumber;
use marquee_services::orders::queries::lookup::{LookupQuery, look_up};
use marquee_services::orders::queries::order_list::{OrderFilter, OrderListPage};
use marquee_services::orders::search::keywords::Keywords;
use marquee_services::orders::staff_search::MAX_RESULTS;
use marquee_services::problem::Problem;
use marquee_services::support::queries::ConversationSearchQuery;
use marquee_services::support::{AgentScope, list_for_agent};
use marquee_state::accounts::EmailAddress;
use marquee_state::support::{Conversation, ConversationStatus, QueueCursor};
use marquee_texts::FormattedTime;
use serde::Deserialize;

use super::super::back_office::LookupHits;
use super::super::orders::staff::purchase_rows::PurchaseRow;
use super::super::site::page_context::{
    NavItem, PageContext, PageLayout, format_age, ok_within_timeout, redirect_to,
};
use super::super::support::conversations::{conversation_badge, format_utc_time};
use super::super::support::reservations::ReservationHit;

/// Conversations per page.
const PAGE_SIZE: usize = 50;

#[derive(Template)]
#[template(path = "support/queue.html")]
struct QueuePage {
    frame: PageLayout,
    reservations: Vec<ReservationHit>,
    lookup: LookupHits,
    words: String,
    is_mine: bool,
    states: Vec<StateFilterLink>,
    state: &'static str,
    rows: Vec<QueueRow>,
    /// Whether the search stopped before it had filled the page.
    is_unfinished: bool,
    next: Option<String>,
    /// Whether some conversations could not be loaded.
    is_partial: bool,
    /// Whether the agent may look up accounts.
    finds_accounts: bool,
    /// The name and e-mail address of the account that matches the search.
    account: Option<(String, String)>,
    /// Purchases that match the search.
    orders: Vec<PurchaseRow>,
    /// The first segment of the path of their pages.
    root: &'static str,
    next_orders: Option<String>,
    gaps: Gaps,
}

struct StateFilterLink {
    word: &'static str,
    name: String,
    href: String,
}

struct QueueRow {
    id: String,
    subject: String,
    who: String,
    email: String,
    since: FormattedTime,
    /// How long the requester has been waiting.
    waits: Option<String>,
    is_mine: bool,
    is_taken: bool,
}

/// Query parameters that filter the conversations.
#[derive(Debug, Default, Deserialize)]
pub(super) struct QueueQuery {
    #[serde(default)]
    q: String,
    #[serde(default)]
    state: String,
    #[serde(default)]
    mine: bool,
    /// Whether the cursor continues the bookings instead of the conversations.
    #[serde(default)]
    orders: bool,
}

impl QueueQuery {
    fn build_url(&self, state: &str, cursor: Option<&str>) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.append_pair("state", state);
        if !self.q.is_empty() {
            query.append_pair("q", &self.q);
        }
        if self.mine {
            query.append_pair("mine", "true");
        }
        if let Some(cursor) = cursor {
            query.append_pair("cursor", cursor);
        }
        format!("/support?{}", query.finish())
    }
}

/// Lists the conversations that the signed-in agent may handle.
pub(super) async fn show_queue(
    page_context: PageContext,
    Query(sought): Query<QueueQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let by = *page_context.caller.caller().account()?;
    let Some(reach) = AgentScope::for_selection(&page_context.app.replica, &by, page_context.organization)
    else {
        if by.roles.staff_restriction().is_some() {
            return Err(Problem::forbidden("the staff policy withholds the support role"));
        }
        return Ok(redirect_to("/conversations"));
    };
    // A booking number leads straight to the order, whether or not it has a conversation.
    if reach == AgentScope::All
        && let Ok(number) = sought.q.trim().parse::<BookingNumber>()
        && let Some(order) = page_context.app.selling.find_by_booking_number(number).await?
    {
        return Ok(redirect_to(&format!("/support/orders/{order}")));
    }
    let state = ConversationStatus::ALL
        .into_iter()
        .find(|state| state.as_str() == sought.state)
        .unwrap_or(ConversationStatus::Open);
    let (after, orders_after) = if sought.orders {
        (None, page.decode_cursor()?)
    } else {
        (page.decode_cursor::<QueueCursor>()?, None)
    };
    let wish = ConversationSearchQuery {
        state,
        seller: page_context.organization.map(|id| id.owner()),
        assignee: sought.mine.then_some(by.account),
        words: Keywords::new(&sought.q),
        after,
        limit: PAGE_SIZE,
    };
    let (seller, root) = match reach {
        AgentScope::All => (None, "/support"),
        AgentScope::Own(account) => (Some(account), "/organizer"),
    };
    let listed = list_for_agent(&page_context.app.replica, &by, wish);
    let selling = &page_context.app.selling;
    let selection = selling.seller_selection(seller);
    let mut filter = OrderFilter::matching(&sought.q);
    filter.is_per_purchase = true;
    let found = async {
        if sought.q.trim().is_empty() {
            return OrderListPage::default();
        }
        selling.list_orders(&selection, &filter, orders_after, MAX_RESULTS).await
    };
    let (listed, mut found, reserved) =
        tokio::join!(listed, found, selling.find_reservations(&selection, &filter));
    let orders = PurchaseRow::list(&page_context, &found.orders, &mut found.gaps).await?;
    let listed = listed?;
    let queries = Vec::from_iter((!sought.orders).then(|| LookupQuery::beside(&found, selection, filter)));
    let lookup =
        LookupHits::load(&page_context, look_up(&page_context.app.replica, queries).await, root).await?;
    let account = match EmailAddress::lookup_forms(sought.q.trim()) {
        Ok(forms) if reach == AgentScope::All => {
            ok_within_timeout(page_context.app.accounts().find_by_email(&by, &forms)).await.flatten()
        }
        Ok(_) | Err(_) => None,
    };
    let texts = page_context.texts();
    let row = |one: &Conversation| {
        let waited_ms = page_context.app.now_ms().saturating_sub(one.since_ms);
        QueueRow {
            id: one.id.to_string(),
            subject: one.subject.clone(),
            who: one.requester.name.clone(),
            email: one.requester.email.to_string(),
            since: format_utc_time(&page_context, one.since_ms),
            waits: (state == ConversationStatus::Open)
                .then(|| format_age(texts, Duration::from_millis(waited_ms))),
            is_mine: one.assignee == Some(by.account),
            is_taken: one.assignee.is_some(),
        }
    };
    let rows = listed.conversations.iter().map(row).collect();
    let states = ConversationStatus::ALL.map(|state| StateFilterLink {
        word: state.as_str(),
        name: conversation_badge(texts, state).name.into_owned(),
        href: sought.build_url(state.as_str(), None),
    });
    let next = listed.next.and_then(encode_cursor);
    page_context.render(&QueuePage {
        frame: page_context.layout(NavItem::Support),
        is_unfinished: listed.next.is_some() && listed.conversations.len() < PAGE_SIZE,
        finds_accounts: reach == AgentScope::All,
        account: account.map(|account| (account.name.as_str().to_owned(), account.email.to_string())),
        orders,
        root,
        next_orders: found
            .next
            .and_then(encode_cursor)
            .map(|cursor| sought.build_url(state.as_str(), Some(&cursor)) + "&orders=true"),
        reservations: ReservationHit::list(&page_context, &reserved),
        lookup,
        gaps: found.gaps,
        states: states.into(),
        state: state.as_str(),
        rows,
        next: next.map(|cursor| sought.build_url(state.as_str(), Some(&cursor))),
        is_partial: listed.silent > 0,
        is_mine: sought.mine,
        words: sought.q,
    })
}
