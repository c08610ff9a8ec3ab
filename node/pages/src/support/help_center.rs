//! `/help`: the help center. Articles also list the visitor's own bookings, with the relevant actions.

use std::time::Duration;

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use marquee_http::extract::{Id, Query};
use marquee_ledger::{Order, OrderId};
use marquee_services::orders::account_lists::{OrderFilter, OrderSource};
use marquee_services::orders::after_sales;
use marquee_services::problem::{Problem, kinds};
use marquee_services::search::help::{HelpArticle, TranslatedParagraph, VENUES_PATH, search_articles};
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::display_text::{format_order_refund_terms, format_venue};
use marquee_views::orders::purchase_details::PurchaseDetails;
use marquee_views::payments::failure_text::is_failed_attempt;
use serde::Deserialize;

use crate::orders::booking::{StatusBadge, order_status_badge};
use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};

/// Number of bookings an article shows, and number fetched to choose them from.
const BOOKINGS_SHOWN: usize = 3;
const BOOKINGS_FETCHED: usize = 100;
/// Timeout for loading the bookings, so that they cannot hold up the article.
const BOOKINGS_TIMEOUT: Duration = Duration::from_millis(1_500);
/// Timeout for each venue. It ends before [`BOOKINGS_TIMEOUT`], so that an offline venue hides only its own bookings.
const VENUE_TIMEOUT: Duration = Duration::from_secs(1);
/// How long after its start a performance is still listed, in milliseconds.
const PAST_BOOKING_GRACE_MS: u64 = 24 * 3_600_000;

#[derive(Template)]
#[template(path = "support/help.html")]
struct HelpPage {
    frame: PageLayout,
    words: String,
    /// The matching articles, or all of them.
    articles: Vec<ArticleLink>,
    /// Whether the search had no results.
    is_vain: bool,
}

struct ArticleLink {
    name: &'static str,
    path: &'static str,
    title: String,
}

impl ArticleLink {
    fn new(article: &HelpArticle, texts: Texts) -> Self {
        Self { name: article.slug(), path: article.path(), title: article.title(texts) }
    }
}

/// The action that an article offers for each of the visitor's bookings.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BookingAction {
    Resend,
    Cancel,
}

impl BookingAction {
    /// Returns `None` if the article lists no bookings.
    fn for_article(article: &HelpArticle) -> Option<Self> {
        match article.slug() {
            "no-ticket" | "no-email" | "exchange" | "receipt" | "invoice" => Some(Self::Resend),
            "cannot-come" | "moved" => Some(Self::Cancel),
            _other => None,
        }
    }
}

#[derive(Template)]
#[template(path = "support/article.html")]
struct ArticlePage {
    frame: PageLayout,
    title: String,
    paragraphs: Vec<TranslatedParagraph>,
    /// `None` for guests, whose bookings are unknown.
    own: Option<Vec<BookingSummary>>,
    /// Whether some bookings could not be read.
    is_partial: bool,
    has_own: bool,
    /// Whether tickets can be resent.
    sends: bool,
    cancels: bool,
    /// Whether tickets were just resent.
    is_sent: bool,
    others: Vec<ArticleLink>,
}

/// One of the visitor's bookings.
struct BookingSummary {
    id: String,
    title: String,
    when: FormattedTime,
    venue: String,
    status: StatusBadge,
    has_tickets: bool,
    can_cancel: bool,
    /// The original start, if the performance was rescheduled.
    moved: Option<String>,
    policy: String,
}

/// The search query.
#[derive(Deserialize)]
pub(crate) struct HelpSearchQuery {
    #[serde(default)]
    q: String,
}

/// Query flag that is set by the redirect after tickets were resent.
#[derive(Deserialize)]
pub(crate) struct ArticlePageQuery {
    #[serde(default)]
    sent: bool,
}

/// Lists all articles, or those that match a search.
pub(crate) async fn show_help(
    page_context: PageContext,
    Query(HelpSearchQuery { q }): Query<HelpSearchQuery>,
) -> Result<Response, Problem> {
    let texts = page_context.texts();
    let is_asked = !q.trim().is_empty();
    let frame = page_context.layout(NavItem::Elsewhere);
    let mut found = if is_asked { search_articles(&q) } else { Vec::new() };
    found.retain(|article| is_listed(&frame, article));
    let is_vain = is_asked && found.is_empty();
    let link = |article: &HelpArticle| ArticleLink::new(article, texts);
    let articles = if found.is_empty() {
        HelpArticle::pages().filter(|article| is_listed(&frame, article)).map(link).collect()
    } else {
        found.into_iter().map(link).collect()
    };
    page_context.render(&HelpPage { frame, words: q, articles, is_vain })
}

/// Only a marketplace invites visitors to sell tickets.
fn is_listed(frame: &PageLayout, article: &HelpArticle) -> bool {
    frame.is_marketplace() || article.slug() != "selling"
}

/// Shows an article.
pub(crate) async fn show_article(
    page_context: PageContext,
    Path(name): Path<String>,
    Query(ArticlePageQuery { sent }): Query<ArticlePageQuery>,
) -> Result<Response, Problem> {
    let article = HelpArticle::find_by_slug(&name).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let texts = page_context.texts();
    let sends_mail = page_context.app.settings().cluster.mail.is_enabled();
    let action = BookingAction::for_article(article);
    let has_own = action.is_some();
    let own = if has_own { load_upcoming_bookings(&page_context).await } else { None };
    let (own, is_partial) = own.map_or((None, false), |(own, is_partial)| (Some(own), is_partial));
    let frame = page_context.layout(NavItem::Elsewhere);
    let others =
        HelpArticle::pages().filter(|other| other.slug() != article.slug() && is_listed(&frame, other));
    let others = others.map(|other| ArticleLink::new(other, texts)).collect();
    let mut paragraphs = article.paragraphs(texts, sends_mail);
    for paragraph in &mut paragraphs {
        // A storefront's home page leads to its gift cards and season tickets.
        if paragraph.link == Some(VENUES_PATH) && !frame.is_marketplace() {
            paragraph.link = Some("/");
        }
    }
    let page = ArticlePage {
        frame,
        title: article.title(texts),
        paragraphs,
        own,
        is_partial,
        has_own,
        sends: sends_mail && action == Some(BookingAction::Resend),
        cancels: action == Some(BookingAction::Cancel),
        is_sent: sent,
        others,
    };
    page_context.render(&page)
}

/// Returns the visitor's upcoming bookings, and whether some could not be read. Returns `None` for guests, or if
/// the whole list is unavailable.
async fn load_upcoming_bookings(page_context: &PageContext) -> Option<(Vec<BookingSummary>, bool)> {
    let account = page_context.caller.caller().account_id()?;
    let selling = &page_context.app.selling;
    let asked = selling.list_account_orders_from(
        account,
        page_context.seller_host().map(|host| host.organization),
        OrderFilter::Bought,
        None,
        BOOKINGS_FETCHED,
        OrderSource::Leaders(VENUE_TIMEOUT),
    );
    match tokio::time::timeout(BOOKINGS_TIMEOUT, asked).await {
        Ok(Ok(page)) => {
            let listed = page.orders.iter().filter(|proved| !is_failed_attempt(&proved.order));
            let own = listed.filter_map(|proved| BookingSummary::new(page_context, &proved.order));
            Some((own.take(BOOKINGS_SHOWN).collect(), page.is_partial()))
        }
        Ok(Err(failure)) => {
            tracing::warn!(%failure, "failed to load the visitor's bookings; showing the help article without them");
            None
        }
        Err(_elapsed) => None,
    }
}

impl BookingSummary {
    fn new(page_context: &PageContext, order: &Order) -> Option<Self> {
        let texts = page_context.texts();
        let now_ms = page_context.app.now_ms();
        let item = PurchaseDetails::new(&page_context.app, texts, vec![order.clone()]).ok()?.items.pop()?;
        let showing = item.performance;
        let starts_at_ms = item.date?.starts_at_ms;
        if starts_at_ms.saturating_add(PAST_BOOKING_GRACE_MS) < now_ms {
            return None;
        }
        let when = |at_ms| texts.format_time(at_ms, &showing.zone, now_ms);
        let has_tickets = order.valid_tickets().next().is_some();
        let moved_from_ms =
            showing.performance.moved_from_ms.filter(|_from| has_tickets && order.whole_until_ms > 0);
        Some(Self {
            id: order.id.to_string(),
            title: showing.event.facts.title.clone(),
            when: when(starts_at_ms),
            venue: format_venue(&showing),
            status: order_status_badge(texts, order),
            has_tickets,
            // A season ticket is refunded only after its performance was rescheduled.
            can_cancel: !order.cancellable_by_buyer(&[], now_ms).is_empty()
                && (!item.kind.is_in_package() || now_ms < order.whole_until_ms),
            moved: moved_from_ms.map(|from_ms| texts.with("moved-from", "before", when(from_ms).text)),
            policy: format_order_refund_terms(texts, order, when, now_ms),
        })
    }
}

/// Resends a booking's tickets to its buyer.
pub(crate) async fn resend_tickets(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    after_sales::resend_tickets(&page_context.context(), id).await?;
    Ok(redirect_to("/help/no-email?sent=true"))
}
