//! `/support`: open conversations, longest waiting first, and answered or closed ones. A search also finds
//! matching bookings.

use std::time::Duration;

use askama::Template;
use axum::response::Response;
use marquee_cluster::books::finding::Words;
use marquee_cluster::queries::support::ConversationWish;
use marquee_http::Problem;
use marquee_http::extract::{Page, Query, cursor_of};
use marquee_ledger::{BookingNumber, Order};
use marquee_services::support::{Reach, list_to_help};
use marquee_state::support::{Conversation, Place, State};
use marquee_texts::When;
use serde::Deserialize;

use super::super::booking::{Status, status_of};
use super::super::conversations::{status, when};
use super::super::visit::{Frame, Here, Visit, age_words, go_to};

/// Conversations per page.
const CONVERSATIONS: usize = 50;

#[derive(Template)]
#[template(path = "support/queue.html")]
struct QueuePage {
    frame: Frame,
    words: String,
    is_mine: bool,
    states: Vec<StateLink>,
    state: &'static str,
    rows: Vec<Row>,
    next: Option<String>,
    /// Whether some conversations could not be loaded.
    is_partial: bool,
    /// Bookings that match the search.
    orders: Vec<OrderRow>,
    /// Whether more bookings may match.
    has_more_orders: bool,
}

/// A booking in the search results.
struct OrderRow {
    href: String,
    title: String,
    when: When,
    buyer: String,
    status: Status,
}

struct StateLink {
    word: &'static str,
    name: String,
    href: String,
}

struct Row {
    id: String,
    subject: String,
    who: String,
    email: String,
    since: When,
    /// How long the requester has been waiting.
    waits: Option<String>,
    is_mine: bool,
    is_taken: bool,
}

/// Query parameters that filter the conversations.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Sought {
    #[serde(default)]
    q: String,
    #[serde(default)]
    state: String,
    #[serde(default)]
    mine: bool,
}

impl Sought {
    fn address(&self, state: &str, cursor: Option<&str>) -> String {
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
pub(super) async fn queue(
    visit: Visit,
    Query(sought): Query<Sought>,
    page: Page,
) -> Result<Response, Problem> {
    let by = *visit.caller.caller().account()?;
    let Some(reach) = Reach::of(by.account, by.roles) else { return Ok(go_to("/conversations")) };
    // A booking number leads straight to the order, whether or not it has a conversation.
    if reach == Reach::All
        && let Ok(number) = sought.q.trim().parse::<BookingNumber>()
        && let Some(order) = visit.app.selling.numbered(number).await?
    {
        return Ok(go_to(&format!("/support/orders/{order}")));
    }
    let state = State::ALL.into_iter().find(|state| state.word() == sought.state).unwrap_or(State::Open);
    let wish = ConversationWish {
        state,
        seller: None,
        assignee: sought.mine.then_some(by.account),
        words: Words::new(&sought.q),
        after: page.position::<Place>()?,
        limit: CONVERSATIONS,
    };
    let (seller, root) = match reach {
        Reach::All => (None, "/support"),
        Reach::Own(account) => (Some(account), "/organizer"),
    };
    let listed = list_to_help(&visit.app.replica, &by, wish);
    let (listed, found) = tokio::join!(listed, visit.app.selling.seek(&sought.q, seller));
    let listed = listed?;
    let texts = visit.texts();
    let row = |one: &Conversation| {
        let waited_ms = visit.app.now_ms().saturating_sub(one.since_ms);
        Row {
            id: one.id.to_string(),
            subject: one.subject.clone(),
            who: one.requester.name.clone(),
            email: one.requester.email.to_string(),
            since: when(&visit, one.since_ms),
            waits: (state == State::Open).then(|| age_words(texts, Duration::from_millis(waited_ms))),
            is_mine: one.assignee == Some(by.account),
            is_taken: one.assignee.is_some(),
        }
    };
    let rows = listed.conversations.iter().map(row).collect();
    let states = State::ALL.map(|state| StateLink {
        word: state.word(),
        name: status(texts, state).name.into_owned(),
        href: sought.address(state.word(), None),
    });
    let next = listed.next.and_then(cursor_of);
    visit.show(&QueuePage {
        frame: visit.frame(Here::Support),
        orders: found.orders.iter().filter_map(|order| OrderRow::new(&visit, order, root)).collect(),
        has_more_orders: found.is_partial,
        states: states.into(),
        state: state.word(),
        rows,
        next: next.map(|cursor| sought.address(state.word(), Some(&cursor))),
        is_partial: listed.silent > 0,
        is_mine: sought.mine,
        words: sought.q,
    })
}

impl OrderRow {
    fn new(visit: &Visit, order: &Order, root: &str) -> Option<Self> {
        let showing = visit.app.selling.showing_or_draft(order.performance)?;
        let starts_at_ms = showing.performance.schedule.starts_at_ms;
        Some(Self {
            href: format!("{root}/orders/{}", order.id),
            title: showing.event.facts.title.clone(),
            when: visit.texts().when(starts_at_ms, &showing.zone, visit.app.now_ms()),
            buyer: format!("{} {}", order.buyer.name, order.buyer.email),
            status: status_of(visit.texts(), order.status),
        })
    }
}
