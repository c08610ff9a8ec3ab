//! `/help`: the help center. Articles also list the visitor's own bookings, with the relevant actions.

use std::time::Duration;

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use marquee_http::extract::{Id, Query};
use marquee_http::wording::{refund_words_of, venue_words};
use marquee_http::{Problem, kinds};
use marquee_ledger::{Order, OrderId};
use marquee_services::posting;
use marquee_texts::When;
use serde::Deserialize;

use super::articles::{ARTICLES, Article, Own, Paragraph, find};
use super::booking::{Status, order_of, status_of};
use super::visit::{Frame, Here, NoFields, Posted, Visit, go_to};

/// Number of bookings an article shows, and number fetched to choose them from.
const SHOWN: usize = 3;
const LOOKED: usize = 20;
/// Timeout for loading the bookings, so that they cannot hold up the article.
const BOOKINGS_MAX: Duration = Duration::from_millis(1_500);
/// How long after its start a performance is still listed, in milliseconds.
const OVER_MS: u64 = 24 * 3_600_000;

#[derive(Template)]
#[template(path = "help.html")]
struct HelpPage {
    frame: Frame,
    words: String,
    /// The matching articles, or all of them.
    articles: Vec<Link>,
    /// Whether the search had no results.
    is_vain: bool,
}

struct Link {
    name: &'static str,
    title: String,
}

#[derive(Template)]
#[template(path = "article.html")]
struct ArticlePage {
    frame: Frame,
    title: String,
    paragraphs: Vec<Paragraph>,
    /// `None` for guests, whose bookings are unknown.
    own: Option<Vec<OwnBooking>>,
    has_own: bool,
    /// Whether tickets can be resent.
    sends: bool,
    cancels: bool,
    /// Whether tickets were just resent.
    is_sent: bool,
    others: Vec<Link>,
}

/// One of the visitor's bookings.
struct OwnBooking {
    id: String,
    title: String,
    when: When,
    venue: String,
    status: Status,
    has_tickets: bool,
    can_cancel: bool,
    /// The original start, if the performance was rescheduled.
    moved: Option<String>,
    policy: String,
}

/// The search query.
#[derive(Deserialize)]
pub(super) struct Sought {
    #[serde(default)]
    q: String,
}

/// Query flag that is set by the redirect after tickets were resent.
#[derive(Deserialize)]
pub(super) struct After {
    #[serde(default)]
    sent: bool,
}

/// Lists all articles, or those that match a search.
pub(super) async fn help(visit: Visit, Query(Sought { q }): Query<Sought>) -> Result<Response, Problem> {
    let texts = visit.texts();
    let is_asked = !q.trim().is_empty();
    let found = if is_asked { find(texts, &q) } else { Vec::new() };
    let is_vain = is_asked && found.is_empty();
    let link = |article: &Article| Link { name: article.name, title: article.title(texts) };
    let articles = if found.is_empty() {
        ARTICLES.iter().map(link).collect()
    } else {
        found.into_iter().map(link).collect()
    };
    visit.show(&HelpPage { frame: visit.frame(Here::Elsewhere), words: q, articles, is_vain })
}

/// Shows an article.
pub(super) async fn article(
    visit: Visit,
    Path(name): Path<String>,
    Query(After { sent }): Query<After>,
) -> Result<Response, Problem> {
    let article = Article::named(&name).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let (texts, sends_mail) = (visit.texts(), visit.app.settings.cluster.mail.is_sent());
    let has_own = article.own != Own::Nothing;
    let own = if has_own { bookings(&visit).await } else { None };
    let others = ARTICLES.iter().filter(|other| other.name != article.name);
    let page = ArticlePage {
        frame: visit.frame(Here::Elsewhere),
        title: article.title(texts),
        paragraphs: article.paragraphs(texts, sends_mail),
        own,
        has_own,
        sends: sends_mail && matches!(article.own, Own::Letters | Own::Bookings),
        cancels: article.own == Own::Cancelling,
        is_sent: sent,
        others: others.map(|other| Link { name: other.name, title: other.title(texts) }).collect(),
    };
    visit.show(&page)
}

/// Returns the visitor's upcoming bookings. Returns `None` for guests, or if the bookings are unavailable.
async fn bookings(visit: &Visit) -> Option<Vec<OwnBooking>> {
    let account = visit.caller.caller().account_id()?;
    let asked = visit.app.selling.bought_by(account, None, LOOKED);
    match tokio::time::timeout(BOOKINGS_MAX, asked).await {
        Ok(Ok(orders)) => {
            let own = orders.iter().filter_map(|proved| OwnBooking::new(visit, &proved.order));
            Some(own.take(SHOWN).collect())
        }
        Ok(Err(failure)) => {
            tracing::warn!(%failure, "failed to load the visitor's bookings; showing the help article without them");
            None
        }
        Err(_elapsed) => None,
    }
}

impl OwnBooking {
    fn new(visit: &Visit, order: &Order) -> Option<Self> {
        let (texts, now_ms) = (visit.texts(), visit.app.now_ms());
        let showing = visit.app.selling.showing_or_draft(order.performance)?;
        let starts_at_ms = showing.performance.schedule.starts_at_ms;
        if starts_at_ms.saturating_add(OVER_MS) < now_ms {
            return None;
        }
        let when = |at_ms| texts.when(at_ms, &showing.zone, now_ms);
        let has_tickets = order.valid_tickets().next().is_some();
        let moved_from_ms = showing.performance.moved_from_ms.filter(|_from| order.whole_until_ms > 0);
        Some(Self {
            id: order.id.to_string(),
            title: showing.event.facts.title.clone(),
            when: when(starts_at_ms),
            venue: venue_words(&showing),
            status: status_of(texts, order.status),
            has_tickets,
            can_cancel: has_tickets && order.cancel_until_ms > now_ms,
            moved: moved_from_ms.map(|from_ms| texts.with("moved-from", "before", when(from_ms).text)),
            policy: refund_words_of(texts, order, when, now_ms),
        })
    }
}

/// Resends a booking's tickets to its buyer.
pub(super) async fn send_again(
    visit: Visit,
    Id(id): Id<OrderId>,
    _posted: Posted<NoFields>,
) -> Result<Response, Problem> {
    let (proved, _standing) = order_of(&visit, id)?;
    if !visit.app.settings.cluster.mail.is_sent() {
        return Err(Problem::new(kinds::NOT_FOUND));
    }
    if proved.order.valid_tickets().next().is_none() {
        return Err(Problem::new(kinds::NOT_BOOKED));
    }
    let language = visit.texts().language().tag();
    if !posting::write_tickets(&visit.app.replica, &proved.order, language).await? {
        return Err(Problem::new(kinds::SENT_ENOUGH));
    }
    Ok(go_to("/help/no-email?sent=true"))
}
