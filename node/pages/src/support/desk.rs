//! `/support/{id}`: the agent's view of a conversation, with messages, internal notes, the related booking,
//! and a reply form that can insert help articles.

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::orders::Orders;
use marquee_http::extract::Id;
use marquee_http::support::text_of;
use marquee_http::wording::venue_words;
use marquee_http::{Problem, kinds};
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{AccountId, ConversationId, Key, Order, OrderId};
use marquee_services::support::{self, Reach, Saying};
use marquee_state::accounts::Role;
use marquee_state::partition::Partition;
use marquee_state::support::{Author, Conversation, State};
use marquee_texts::{Language, Texts, When};
use serde::Deserialize;

use super::super::articles::{ARTICLES, Article};
use super::super::booking::{Status, live_tickets, status_of};
use super::super::conversations::{status, when};
use super::super::helpers::names;
use super::super::problems::ProblemView;
use super::super::visit::{Frame, Here, Posted, Visit, go_to, random_text};

/// Maximum number of the requester's other bookings shown.
const OTHERS: usize = 5;

#[derive(Template)]
#[template(path = "support/desk.html")]
struct DeskPage {
    frame: Frame,
    problem: Option<ProblemView>,
    id: String,
    subject: String,
    status: Status,
    lines: Vec<LineView>,
    who: String,
    email: String,
    has_account: bool,
    language: &'static str,
    /// Name of the assigned agent.
    assignee: Option<String>,
    is_mine: bool,
    /// Whether the caller may delete the conversation.
    can_remove: bool,
    order: Option<OrderView>,
    others: Vec<OrderView>,
    /// Help articles that can be inserted into the reply.
    canned: Vec<(&'static str, String)>,
    message: String,
    seen: u16,
    request: String,
}

struct LineView {
    kind: &'static str,
    who: String,
    text: String,
    at: When,
}

/// A booking shown next to a conversation.
struct OrderView {
    href: String,
    title: String,
    when: When,
    venue: String,
    buyer: String,
    total: String,
    tickets: String,
    status: Status,
    can_refund: bool,
    /// Whether the buyer's name or e-mail address can be changed.
    can_change: bool,
    /// Whether the buyer appears to be someone other than the requester.
    is_others: bool,
}

/// The agent's action form.
#[derive(Deserialize)]
pub(super) struct Act {
    #[serde(default)]
    message: String,
    #[serde(default)]
    seen: u16,
    /// Slug of the article to insert into the reply.
    #[serde(default)]
    canned: String,
    /// `insert`, `answer`, `note`, `take`, `leave`, `close`, `open` or `remove`.
    #[serde(rename = "do", default)]
    what: String,
}

/// Shows a conversation.
pub(super) async fn conversation(visit: Visit, Id(id): Id<ConversationId>) -> Result<Response, Problem> {
    let page = page(&visit, id, Draft::default(), None).await?;
    visit.show(&page)
}

/// Content of the reply field: the typed text, followed by an inserted article.
#[derive(Default)]
struct Draft {
    typed: String,
    article: Option<&'static Article>,
}

impl Draft {
    fn text(self, visit: &Visit, theirs: Texts) -> String {
        let Some(article) = self.article else { return self.typed };
        let sends_mail = visit.app.settings.cluster.mail.is_sent();
        let address = visit.absolute(&format!("/help/{}", article.name));
        let text = format!("{}\n\n{address}", article.text(theirs, sends_mail));
        match self.typed.trim_end() {
            "" => text,
            typed => format!("{typed}\n\n{text}"),
        }
    }
}

async fn page(
    visit: &Visit,
    id: ConversationId,
    draft: Draft,
    problem: Option<&Problem>,
) -> Result<DeskPage, Problem> {
    let by = *visit.caller.caller().account()?;
    let said = support::read_to_help(&visit.app.replica, id, &by).await?;
    let known = &said.conversation;
    let texts = visit.texts();
    let accounts = said.lines.iter().filter_map(|line| match line.by {
        Author::Requester => None,
        Author::Agent(account) | Author::Note(account) => Some(account),
    });
    let names = names(visit, accounts.chain(known.assignee)).await;
    let name = |account: AccountId| match names.get(&account) {
        Some(name) => name.clone(),
        None => texts.t("conv-support").into_owned(),
    };
    let requester = match known.requester.name.as_str() {
        "" => known.requester.email.to_string(),
        name => name.to_owned(),
    };
    let lines = said.lines.iter().map(|line| {
        let (kind, who) = match line.by {
            Author::Requester => ("asked", requester.clone()),
            Author::Agent(account) => ("answered", name(account)),
            Author::Note(account) => ("note", name(account)),
        };
        LineView { kind, who, text: line.text.clone(), at: when(visit, line.at_ms) }
    });
    // Reply in the requester's language.
    let theirs = Texts::of(Language::by_tag(&known.requester.language).unwrap_or(Language::English));
    // The e-mail address that receives the reply, if it can be looked up.
    let email = support::address_of(&visit.app.replica, &known.requester).await.ok().flatten();
    let email = email.unwrap_or_else(|| known.requester.email.clone());
    let (order, others) = bookings(visit, known, by.account, Reach::of(by.account, by.roles)).await;
    Ok(DeskPage {
        frame: visit.frame(Here::Support),
        problem: problem.map(ProblemView::of_form),
        id: id.to_string(),
        subject: known.subject.clone(),
        status: status(texts, known.state),
        lines: lines.collect(),
        who: requester.clone(),
        email: email.to_string(),
        has_account: known.requester.account.is_some(),
        language: theirs.language().native_name(),
        assignee: known.assignee.map(name),
        is_mine: known.assignee == Some(by.account),
        can_remove: by.roles.contains(Role::Operator),
        order,
        others,
        canned: ARTICLES.iter().map(|article| (article.name, article.title(texts))).collect(),
        message: draft.text(visit, theirs),
        seen: known.lines,
        request: random_text(),
    })
}

/// Loads the conversation's booking and the requester's other bookings, by account and by e-mail address.
/// Organizers see only the conversation's booking, because the others may be for other organizers' events.
async fn bookings(
    visit: &Visit,
    known: &Conversation,
    by: AccountId,
    reach: Option<Reach>,
) -> (Option<OrderView>, Vec<OrderView>) {
    let root = if reach == Some(Reach::All) { "/support" } else { "/organizer" };
    let replica = &visit.app.replica;
    let about = async {
        let id: OrderId = known.order?;
        let group = replica.context().group(Partition::Venue(id.partition()), replica.id());
        let found = replica.context().query(group, Orders(vec![id])).await.ok()?;
        OrderView::new(visit, &found.first()?.0, known, root)
    };
    let others = async {
        if reach != Some(Reach::All) {
            return Vec::new();
        }
        // An account holder may also have bought as a guest.
        let selling = &visit.app.selling;
        let own = async {
            match known.requester.account {
                Some(account) => selling.bought_by(account, None, OTHERS + 1).await.unwrap_or_default(),
                None => Vec::new(),
            }
        };
        let (own, at) = tokio::join!(own, selling.bought_at(&known.requester.email, None));
        let mut orders: Vec<Order> = own.into_iter().map(|proved| proved.order).chain(at.orders).collect();
        orders.sort_by_key(|order| std::cmp::Reverse(order.id));
        orders.dedup_by_key(|order| order.id);
        orders
    };
    let (about, others) = tokio::join!(about, others);
    tracing::debug!(%by, conversation = %known.id, "showing the requester's bookings to an agent");
    let others = others.iter().filter(|order| Some(order.id) != known.order).take(OTHERS);
    (about, others.filter_map(|order| OrderView::new(visit, order, known, root)).collect())
}

impl OrderView {
    fn new(visit: &Visit, order: &Order, known: &Conversation, root: &str) -> Option<Self> {
        let texts = visit.texts();
        let showing = visit.app.selling.showing_or_draft(order.performance)?;
        let starts_at_ms = showing.performance.schedule.starts_at_ms;
        let is_theirs = match (order.buyer.account, known.requester.account) {
            (Some(buyer), requester) => Some(buyer) == requester,
            (None, _requester) => order.buyer.email.eq_ignore_ascii_case(known.requester.email.as_str()),
        };
        Some(Self {
            href: format!("{root}/orders/{}", order.id),
            title: showing.event.facts.title.clone(),
            when: texts.when(starts_at_ms, &showing.zone, visit.app.now_ms()),
            venue: venue_words(&showing),
            buyer: format!("{} {}", order.buyer.name, order.buyer.email),
            total: texts.money(order.total, order.currency),
            tickets: texts.count("tickets", live_tickets(order)),
            status: status_of(texts, order.status),
            can_refund: order.refundable() > 0 || order.valid_tickets().next().is_some(),
            can_change: order.status == OrderStatus::Booked,
            is_others: !is_theirs,
        })
    }
}

/// Handles an agent's action, such as a reply, note, assignment or status change.
pub(super) async fn act(
    visit: Visit,
    Id(id): Id<ConversationId>,
    posted: Posted<Act>,
) -> Result<Response, Problem> {
    let by = *visit.caller.caller().account()?;
    support::read_to_help(&visit.app.replica, id, &by).await?;
    let key = posted.key();
    let Act { message, seen, canned, what } = posted.form;
    if what == "insert" {
        let draft = Draft { typed: message, article: Article::named(&canned) };
        return visit.show(&page(&visit, id, draft, None).await?);
    }
    let replica = &visit.app.replica;
    if what == "remove" {
        support::remove(replica, id, &by).await?;
        tracing::info!(account = %by.account, conversation = %id, "deleted a support conversation");
        return Ok(go_to("/support"));
    }
    let done = match what.as_str() {
        "answer" => say(&visit, (id, key), (Author::Agent(by.account), &message), seen).await,
        "note" => say(&visit, (id, key), (Author::Note(by.account), &message), seen).await,
        "take" => support::assign(replica, id, Some(by.account)).await.map_err(Problem::from),
        "leave" => support::assign(replica, id, None).await.map_err(Problem::from),
        "close" => support::mark(replica, id, State::Closed, seen).await.map_err(Problem::from),
        "open" => support::mark(replica, id, State::Open, seen).await.map_err(Problem::from),
        _other => Err(Problem::new(kinds::INVALID_BODY)),
    };
    match done {
        Ok(()) => {
            tracing::info!(account = %by.account, conversation = %id, what, "an agent updated a support conversation");
            Ok(go_to(&format!("/support/{id}#last")))
        }
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page = page(&visit, id, Draft { typed: message, article: None }, Some(&problem)).await?;
            visit.show_refused(problem.status(), &page)
        }
    }
}

async fn say(
    visit: &Visit,
    (id, key): (ConversationId, Option<Key>),
    (by, message): (Author, &str),
    seen: u16,
) -> Result<(), Problem> {
    let is_mailed = visit.app.settings.cluster.mail.is_sent();
    let line = Saying { by, text: text_of(message)?, seen, is_mailed };
    support::say(&visit.app.replica, key, id, line).await?;
    Ok(())
}
