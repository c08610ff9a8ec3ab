//! `/support/{id}`: the agent's view of a conversation, with messages, internal notes, the related booking,
//! and a reply form that can insert help articles.

use std::collections::BTreeSet;

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::Id;
use marquee_ledger::orders::order::OrderStatus;
use marquee_ledger::{AccountId, ConversationId, Order};
use marquee_services::orders::account_lists::{GROUP_TIMEOUT, OrderFilter};
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::SalesService;
use marquee_services::search::help::HelpArticle;
use marquee_services::support::identity::{BookingOwnership, RequesterIdentity};
use marquee_services::support::use_cases::Side;
use marquee_services::support::{self, AgentScope, use_cases};
use marquee_state::accounts::Role;
use marquee_state::support::{Author, Conversation, ConversationStatus};
use marquee_texts::{FormattedTime, Texts};
use marquee_views::orders::purchase_details::PurchaseItem;
use serde::Deserialize;

use super::super::orders::booking::StatusBadge;
use super::super::orders::staff::order_items::has_remaining_dates;
use super::super::orders::staff::purchase_rows::PurchaseRow;
use super::super::refunds::staff_refund::can_refund;
use super::super::site::error_pages::ProblemView;
use super::super::site::page_context::{
    NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to,
};
use super::super::support::conversations::{conversation_badge, format_utc_time};
use super::super::support::staff_names::load_account_names;

/// Maximum number of the requester's other purchases shown.
const OTHER_BOOKINGS_MAX: usize = 5;

#[derive(Template)]
#[template(path = "support/desk.html")]
struct AgentConversationPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    id: String,
    subject: String,
    status: StatusBadge,
    lines: Vec<AgentMessageView>,
    who: String,
    email: String,
    /// Warning that the e-mail address is not verified; empty if it is.
    email_warning: String,
    language: String,
    /// Name of the assigned agent.
    assignee: Option<String>,
    is_mine: bool,
    /// Whether the caller may delete the conversation.
    can_remove: bool,
    order: Option<OrderView>,
    others: Vec<OrderView>,
    /// Whether bookings may be missing from the page.
    is_partial: bool,
    /// Help articles that can be inserted into the reply.
    canned: Vec<(&'static str, String)>,
    message: String,
    seen: u16,
    request: String,
}

struct AgentMessageView {
    kind: &'static str,
    who: String,
    text: String,
    at: FormattedTime,
}

/// The bookings shown next to a conversation.
struct RelatedBookings {
    /// The booking that the conversation is about.
    order: Option<OrderView>,
    others: Vec<OrderView>,
    is_partial: bool,
}

/// A purchase shown next to a conversation.
struct OrderView {
    row: PurchaseRow,
    /// The first segment of the path of its pages.
    root: &'static str,
    href: String,
    texts: Texts,
    tickets: String,
    /// The URL and message key of the link to the refund form. The order page has the links for single dates.
    refund: Option<(String, &'static str)>,
    /// Whether the buyer's name or e-mail address can be changed.
    can_change: bool,
    /// Test id and text of the warning that the requester may not be the buyer.
    warning: Option<(&'static str, String)>,
}

/// The agent's action form.
#[derive(Deserialize)]
pub(super) struct AgentActionForm {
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
pub(super) async fn show_conversation(
    page_context: PageContext,
    Id(id): Id<ConversationId>,
) -> Result<Response, Problem> {
    if use_cases::read(&page_context.context(), id, Side::Requester).await.is_ok() {
        return Ok(redirect_to(&format!("/conversations/{id}")));
    }
    let page = build_page(&page_context, id, ReplyDraft::default(), None).await?;
    page_context.render(&page)
}

/// Content of the reply field: the typed text, followed by an inserted article.
#[derive(Default)]
struct ReplyDraft {
    typed: String,
    article: Option<&'static HelpArticle>,
}

impl ReplyDraft {
    fn text(self, page_context: &PageContext, theirs: Texts) -> String {
        let Some(article) = self.article else { return self.typed };
        let sends_mail = page_context.app.settings().cluster.mail.is_enabled();
        let address = page_context.absolute_url(article.path());
        let text = format!("{}\n\n{address}", article.plain_text(theirs, sends_mail));
        match self.typed.trim_end() {
            "" => text,
            typed => format!("{typed}\n\n{text}"),
        }
    }
}

async fn build_page(
    page_context: &PageContext,
    id: ConversationId,
    draft: ReplyDraft,
    problem: Option<&Problem>,
) -> Result<AgentConversationPage, Problem> {
    let by = *page_context.caller.caller().account()?;
    let (thread, _agent) = use_cases::read(&page_context.context(), id, Side::Agent).await?;
    let known = &thread.conversation;
    let texts = page_context.texts();
    let accounts = thread.lines.iter().filter_map(|line| match line.by {
        Author::Requester => None,
        Author::Agent(account) | Author::Note(account) => Some(account),
    });
    let names = load_account_names(page_context, accounts.chain(known.assignee)).await;
    let name = |account: AccountId| match names.get(&account) {
        Some(name) => name.clone(),
        None => texts.t("conv-support").into_owned(),
    };
    let identity = RequesterIdentity::load(&page_context.app.replica, &known.requester).await;
    let requester = match known.requester.name.as_str() {
        "" => identity.email.to_string(),
        name => name.to_owned(),
    };
    let lines = thread.lines.iter().map(|line| {
        let (kind, who) = match line.by {
            Author::Requester => ("asked", requester.clone()),
            Author::Agent(account) => ("answered", name(account)),
            Author::Note(account) => ("note", name(account)),
        };
        AgentMessageView { kind, who, text: line.text.clone(), at: format_utc_time(page_context, line.at_ms) }
    });
    // Reply in the requester's language.
    let theirs = Texts::for_tag(&known.requester.language);
    let seller = known.event.and_then(|event| {
        marquee_state::organizations::Resource::Event(event)
            .organization(&page_context.app.replica.catalog_cache().read())
    });
    let scope = AgentScope::for_selection(&page_context.app.replica, &by, seller);
    let RelatedBookings { order, others, is_partial } =
        load_related_bookings(page_context, known, &identity, by.account, scope).await?;
    let email_warning = match identity.account {
        None => Some("support-unproved"),
        Some(_account) => (!identity.is_email_verified).then_some("support-unverified-account"),
    };
    Ok(AgentConversationPage {
        frame: page_context.layout(NavItem::Support),
        problem: problem.map(ProblemView::new),
        id: id.to_string(),
        subject: known.subject.clone(),
        status: conversation_badge(texts, known.state),
        lines: lines.collect(),
        who: requester.clone(),
        email: identity.email.to_string(),
        email_warning: email_warning.map(|key| texts.t(key).into_owned()).unwrap_or_default(),
        language: theirs.locale().native_name(),
        assignee: known.assignee.map(name),
        is_mine: known.assignee == Some(by.account),
        can_remove: by.roles.contains(Role::Operator),
        order,
        others,
        is_partial,
        canned: HelpArticle::pages().map(|article| (article.slug(), article.title(texts))).collect(),
        message: draft.text(page_context, theirs),
        seen: known.lines,
        request: random_token(),
    })
}

/// Loads the conversation's booking and the requester's other bookings, by account and by e-mail address.
/// Organizers see only the conversation's booking, because the others may be for other organizers' events.
async fn load_related_bookings(
    page_context: &PageContext,
    known: &Conversation,
    identity: &RequesterIdentity,
    by: AccountId,
    reach: Option<AgentScope>,
) -> Result<RelatedBookings, Problem> {
    let root = if reach == Some(AgentScope::All) { "/support" } else { "/organizer" };
    let replica = &page_context.app.replica;
    let about = replica.context().reachable_orders(replica.id(), known.order.as_slice(), GROUP_TIMEOUT);
    let others = async {
        if reach != Some(AgentScope::All) {
            return (Vec::new(), false);
        }
        // An account holder may also have bought as a guest.
        let selling = &page_context.app.selling;
        let own = account_orders(selling, known.requester.account);
        let ((mut orders, is_partial), by_email) =
            tokio::join!(own, selling.orders_by_email(&identity.email, None));
        let is_partial = is_partial || by_email.is_partial;
        orders.extend(by_email.orders);
        orders.sort_by_key(|order| std::cmp::Reverse(order.id));
        orders.dedup_by_key(|order| order.id);
        (orders, is_partial)
    };
    let (about, (others, is_partial)) = tokio::join!(about, others);
    tracing::debug!(%by, conversation = %known.id, "showing the requester's bookings to an agent");
    let mut orders: Vec<Order> = about.orders.into_iter().map(|(order, _receipt)| order).collect();
    let subject = orders.first().map(Order::purchase_id);
    let mut listed = BTreeSet::from_iter(subject);
    orders.extend(
        others.into_iter().filter(|order| listed.insert(order.purchase_id())).take(OTHER_BOOKINGS_MAX),
    );
    let mut gaps = Gaps::default();
    let mut related = RelatedBookings { order: None, others: Vec::new(), is_partial };
    for row in PurchaseRow::list(page_context, &orders, &mut gaps).await? {
        let is_subject = subject == Some(row.order().purchase_id());
        let view = OrderView::new(page_context, row, identity, root);
        if is_subject {
            related.order = Some(view);
        } else {
            related.others.push(view);
        }
    }
    related.is_partial |= !gaps.is_empty() || !about.unavailable.is_empty();
    Ok(related)
}

/// Returns an account's newest orders, of enough purchases to fill the page, and whether some are missing.
async fn account_orders(selling: &SalesService, account: Option<AccountId>) -> (Vec<Order>, bool) {
    let mut orders = Vec::<Order>::new();
    let mut before = None;
    let Some(account) = account else { return (orders, false) };
    loop {
        let listed =
            selling.list_account_orders(account, OrderFilter::Bought, before, OTHER_BOOKINGS_MAX + 1).await;
        let Ok(page) = listed else { return (orders, true) };
        let is_partial = page.is_partial();
        before = page.next;
        orders.extend(page.orders.into_iter().map(|stored| stored.order));
        let purchases: BTreeSet<_> = orders.iter().map(Order::purchase_id).collect();
        if is_partial || before.is_none() || purchases.len() > OTHER_BOOKINGS_MAX {
            return (orders, is_partial);
        }
    }
}

impl OrderView {
    fn new(
        page_context: &PageContext,
        row: PurchaseRow,
        identity: &RequesterIdentity,
        root: &'static str,
    ) -> Self {
        let texts = page_context.texts();
        let warning = match identity.ownership(&row.order().buyer) {
            BookingOwnership::Verified => row
                .orders
                .iter()
                .any(|order| order.receivable() > 0)
                .then_some(("unpaid-invoice", "balances-invoice")),
            BookingOwnership::Claimed => Some(("claimed-order", "support-claimed-order")),
            BookingOwnership::Unrelated => Some(("others-order", "support-others-order")),
        };
        let href = format!("{root}/orders/{}", row.id);
        let refund = if let [order] = row.orders.as_slice() {
            let purchase = page_context.app.selling.purchase_view(order);
            purchase
                .is_ok_and(|purchase| can_refund(&purchase))
                .then(|| (format!("{href}/refund"), "support-refund"))
        } else {
            let has_dates =
                row.details.as_ref().is_some_and(|purchase| has_remaining_dates(page_context, purchase));
            has_dates.then(|| (format!("{href}/refund?what=remaining"), "org-purchase-refund-remaining"))
        };
        Self {
            root,
            href,
            texts,
            tickets: texts.count("tickets", row.ticket_count),
            refund,
            can_change: row
                .orders
                .iter()
                .any(|order| order.id == row.id && order.status == OrderStatus::Booked),
            warning: warning.map(|(test_id, key)| (test_id, texts.t(key).into_owned())),
            row,
        }
    }

    fn state_text(&self, item: &PurchaseItem) -> String {
        item.state_text(self.texts).into_owned()
    }
}

/// Handles an agent's action, such as a reply, note, assignment or status change.
pub(super) async fn submit_agent_action(
    page_context: PageContext,
    Id(id): Id<ConversationId>,
    posted: PostedForm<AgentActionForm>,
) -> Result<Response, Problem> {
    let by = *page_context.caller.caller().account()?;
    let context = page_context.context();
    let key = posted.idempotency_key();
    let AgentActionForm { message, seen, canned, what } = posted.form;
    if what == "insert" {
        let draft = ReplyDraft { typed: message, article: HelpArticle::find_by_slug(&canned) };
        return page_context.render(&build_page(&page_context, id, draft, None).await?);
    }
    if what == "remove" {
        support::remove(context.replica(), id, &by).await?;
        tracing::info!(account = %by.account, conversation = %id, "deleted a support conversation");
        return Ok(redirect_to("/support"));
    }
    let add = |is_note| use_cases::add_message(&context, key, id, Side::Agent, &message, is_note, Some(seen));
    let update =
        |state, is_assigned| use_cases::update(&context, id, Side::Agent, state, is_assigned, Some(seen));
    let done = match what.as_str() {
        "answer" | "note" => add(what == "note").await.map(drop),
        "take" | "leave" => update(None, Some(what == "take")).await,
        "close" => update(Some(ConversationStatus::Closed), None).await,
        "open" => update(Some(ConversationStatus::Open), None).await,
        _other => Err(Problem::new(kinds::INVALID_BODY)),
    };
    match done {
        Ok(()) => {
            tracing::info!(account = %by.account, conversation = %id, what, "an agent updated a support conversation");
            Ok(redirect_to(&format!("/support/{id}#last")))
        }
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let page =
                build_page(&page_context, id, ReplyDraft { typed: message, article: None }, Some(&problem))
                    .await?;
            page_context.render_with_status(problem.status(), &page)
        }
    }
}
