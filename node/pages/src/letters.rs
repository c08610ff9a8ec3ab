//! Composes e-mails and attaches tickets.
//!
//! An e-mail reflects the state at the time it is sent. It uses the same translations as the pages, has a
//! plain-text and an HTML part, and links to the page where the recipient can act.

use askama::Template;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use marquee_cluster::queries::orders::Orders;
use marquee_cluster::queries::support::ConversationById;
use marquee_cluster::replica::Failure;
use marquee_http::wording::{hall_words, place_words, refund_words_of, venue_words};
use marquee_http::{App, Problem, printing, tokens};
use marquee_ledger::change::{Notice, TicketNotice};
use marquee_ledger::order::RefundId;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{BookingNumber, ConversationId, Order, OrderId};
use marquee_mail::{Attachment, Letter};
use marquee_print::ticket::Paper;
use marquee_services::bouncing::SentLetter;
use marquee_services::links::{AccountLink, Right};
use marquee_services::posting::{Composer, Uncomposed};
use marquee_services::selling::Showing;
use marquee_services::selling::rights::Asker;
use marquee_state::accounts::{EmailAddress, Roles};
use marquee_state::messages::{About, Message, is_at};
use marquee_state::partition::Partition;
use marquee_state::support::Author;
use marquee_texts::{Language, Texts};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::printed::calendar_text;
use super::ticket_letters::given_to;

/// Maximum number of bookings listed in an e-mail.
const BOOKINGS: usize = 20;
/// Maximum number of orders read to build a booking list. It exceeds the number listed, because some orders
/// no longer belong to the recipient.
const BOOKINGS_READ: usize = 200;
/// Number of times a booking list is retried when a venue's home node does not respond. After that, it is
/// sent without that venue's bookings.
const BOOKINGS_TRIES: u16 = 3;
/// Limits ticket rendering to one e-mail at a time, each followed by a pause as long as the rendering took. A
/// sales rush queues thousands of e-mails, and rendering them must not take the CPU away from selling.
static SETTING: Semaphore = Semaphore::const_new(1);
/// Maximum number of links in a booking list.
const FACTS: usize = 50;
/// Delay before a declined-payment e-mail, in milliseconds. The buyer may be about to pay another way.
const OTHERWISE_MS: u64 = 60_000;
/// Time within which a rescheduling is assumed to reach every node, in milliseconds.
const HEARD_MS: u64 = 10 * 60_000;

/// Composes the e-mails that a node sends.
pub struct Letters(pub App);

/// The content of an e-mail.
#[derive(Template)]
#[template(path = "letter.html")]
pub(super) struct Words {
    pub(super) language: &'static str,
    pub(super) subject: String,
    pub(super) headline: String,
    pub(super) paragraphs: Vec<String>,
    /// List items: a booking's start time, venue and seats, or bookings with their links.
    pub(super) facts: Vec<Fact>,
    /// Label and URL of the primary action.
    pub(super) action: Option<(String, String)>,
    /// Label and URL of the secondary action.
    pub(super) instead: Option<(String, String)>,
    pub(super) foot: String,
    /// The `Reply-To` e-mail address, if it is not the sender's.
    pub(super) reply_to: Option<String>,
    /// The unsubscribe URL, for optional e-mails.
    pub(super) unsubscribe: Option<String>,
}

pub(super) struct Fact {
    pub(super) words: String,
    /// URL that the item links to.
    pub(super) link: Option<String>,
}

impl From<String> for Fact {
    fn from(words: String) -> Self {
        Self { words, link: None }
    }
}

impl Composer for Letters {
    fn compose<'m>(&'m self, message: &'m Message) -> BoxFuture<'m, Result<Option<Letter>, Uncomposed>> {
        let composed = async {
            let texts = Texts::of(Language::by_tag(&message.draft.language).unwrap_or(Language::English));
            match &message.draft.about {
                About::Order { order, notice: Notice::Ticket { ticket, what } } => {
                    self.about_ticket(texts, message, order.ticket(*ticket), *what).await
                }
                About::Order { order, notice } => {
                    self.about_order(texts, (*order, &message.draft.to), *notice, message.written_ms).await
                }
                About::Password { account, credential } => {
                    let to = &message.draft.to;
                    let link =
                        AccountLink::new(*account, Right::Password(*credential), to, message.written_ms);
                    let is_over = self.0.now_ms() >= link.until_ms;
                    Ok((!is_over).then(|| (self.password(texts, &link), Vec::new())))
                }
                About::Address { .. } | About::AddressChange { .. } | About::SignIn { .. } => {
                    Ok(self.about_account(texts, message).map(|words| (words, Vec::new())))
                }
                About::Conversation { conversation, line } => {
                    let words = self.conversation(texts, *conversation, *line).await?;
                    Ok(words.map(|words| (words, Vec::new())))
                }
                About::Question { conversation, .. } => {
                    Ok(self.question(texts, *conversation).await?.map(|words| (words, Vec::new())))
                }
                About::Bookings => Ok(self.bookings(texts, message).await?.map(|words| (words, Vec::new()))),
                About::Dispute { order, name, act } => {
                    let words = self.dispute(texts, *order, name, *act).await?;
                    Ok(words.map(|words| (words, Vec::new())))
                }
                About::Reminder(_) | About::Announcement { .. } | About::News { .. } | About::Returned => {
                    Ok(self.optional(texts, message).await?.map(|words| (words, Vec::new())))
                }
            }
        };
        let letter = async move {
            let Some((words, attachments)) = composed.await? else { return Ok(None) };
            let html = words.render().map_err(|error| Problem::internal(&error))?;
            let (to, id) = (message.draft.to.to_string(), message.draft.id.to_string());
            let text = words.text();
            let Words { subject, reply_to, unsubscribe, .. } = words;
            let returns = self.0.settings.cluster.mail.returns.as_deref();
            let returns_to = returns
                .and_then(|returns| SentLetter::of(&message.draft).address(returns, &self.0.request_secret));
            Ok(Some(Letter { to, id, subject, text, html, attachments, reply_to, unsubscribe, returns_to }))
        };
        async move { letter.await.map_err(|problem: Problem| Uncomposed(problem.words())) }.boxed()
    }
}

impl Letters {
    /// Fetches orders from their venues' home nodes, omitting unknown ones.
    pub(super) async fn orders(&self, ids: Vec<OrderId>) -> Result<Vec<Order>, Problem> {
        let context = self.0.replica.context();
        let mut orders = Vec::new();
        for id in ids {
            let group = context.group(Partition::Venue(id.partition()), self.0.replica.id());
            let found = context.query(group, Orders(vec![id])).await?;
            orders.extend(found.into_iter().map(|(order, _receipt)| order));
        }
        Ok(orders)
    }

    pub(super) fn page_of(&self, order: &Order) -> String {
        let page = format!("{}/bookings/{}", self.0.public_url, order.id);
        match order.buyer.account {
            Some(_account) => page,
            None => format!("{page}?key={}", tokens::text(order.secret)),
        }
    }

    async fn about_order(
        &self,
        texts: Texts,
        (id, to): (OrderId, &EmailAddress),
        notice: Notice,
        written_ms: u64,
    ) -> Result<Option<(Words, Vec<Attachment>)>, Problem> {
        // A node that has just started may not know the order yet. Return an error, so that the e-mail is
        // retried later.
        let unknown = || Problem::not_found("order");
        let order = self.orders(vec![id]).await?.pop().ok_or_else(unknown)?;
        let showing = self.0.selling.showing_or_draft(order.performance).ok_or_else(unknown)?;
        if let Notice::Moved { from_ms } = notice
            && !self.is_moved(&showing, from_ms, written_ms)?
        {
            return Ok(None);
        }
        if notice == Notice::Declined {
            let words = self.unpaid(texts, &order, &showing, written_ms).await?;
            return Ok(words.map(|words| (words, Vec::new())));
        }
        let has_valid = order.valid_tickets().next().is_some();
        // Never send to an erased buyer or a former e-mail address, because the link grants access to the
        // order. Also skip the e-mail if all tickets have since been cancelled, because the cancellation
        // triggers its own.
        let is_moot = match notice {
            Notice::Booked | Notice::Moved { .. } => !has_valid,
            Notice::Unfulfilled
            | Notice::Cancelled { .. }
            | Notice::Refunded { .. }
            | Notice::Declined
            | Notice::Ticket { .. } => false,
        };
        if is_moot || !is_at(&order.buyer, to) {
            return Ok(None);
        }
        let mut words =
            Story { texts, order: &order, showing: &showing, now_ms: self.0.now_ms() }.tell(notice);
        let hall = self.0.selling.map_of(&showing.performance)?;
        let places =
            order.valid_tickets().map(|(_index, ticket)| place_words(texts, &hall, ticket.place.place));
        match notice {
            Notice::Cancelled { .. } if has_valid => {
                let kept = places.collect::<Vec<_>>().join("; ");
                words.paragraphs.push(texts.with("letter-kept", "places", kept));
            }
            Notice::Booked
            | Notice::Moved { .. }
            | Notice::Unfulfilled
            | Notice::Cancelled { .. }
            | Notice::Refunded { .. }
            | Notice::Declined
            | Notice::Ticket { .. } => words.facts.extend(places.map(Fact::from)),
        }
        let number = BookingNumber::from(order.id);
        words.facts.push(format!("{}: {number}", texts.t("booking-number")).into());
        words.action = Some((texts.t("letter-see-booking").into_owned(), self.page_of(&order)));
        if matches!(notice, Notice::Moved { .. }) && self.0.now_ms() < order.whole_until_ms {
            // A buyer who transferred all tickets cannot confirm attendance for the recipients.
            if order.valid_tickets().any(|(_index, ticket)| ticket.gift.is_none()) {
                let page = format!("{}#moved", self.page_of(&order));
                words.action = Some((texts.t("will-come").into_owned(), page));
            }
            words.instead = Some((texts.t("cannot-come").into_owned(), self.refund_of(&order)));
        }
        let attachments = match notice {
            Notice::Booked | Notice::Moved { .. } => self.tickets(texts, &order).await?,
            Notice::Unfulfilled
            | Notice::Cancelled { .. }
            | Notice::Refunded { .. }
            | Notice::Declined
            | Notice::Ticket { .. } => Vec::new(),
        };
        Ok(Some((words, attachments)))
    }

    /// Returns whether the performance has been rescheduled away from the start time `from_ms`.
    ///
    /// # Errors
    /// Fails if the rescheduling may not have reached this node yet.
    pub(super) fn is_moved(&self, showing: &Showing, from_ms: u64, written_ms: u64) -> Result<bool, Problem> {
        if from_ms != showing.performance.schedule.starts_at_ms {
            return Ok(true);
        }
        // Either the change has not reached this node yet, or it was reverted.
        let is_late = self.0.now_ms().saturating_sub(written_ms) > HEARD_MS;
        if is_late { Ok(false) } else { Err(Problem::not_found("order")) }
    }

    /// Returns the URL of the one-click full refund.
    fn refund_of(&self, order: &Order) -> String {
        let page = format!("{}/bookings/{}/cancel?review=all", self.0.public_url, order.id);
        match order.buyer.account {
            Some(_account) => page,
            None => format!("{page}&key={}", tokens::text(order.secret)),
        }
    }

    /// Composes the declined-payment e-mail. Returns `None` if the buyer has since paid for the same seats
    /// another way.
    async fn unpaid(
        &self,
        texts: Texts,
        order: &Order,
        showing: &Showing,
        written_ms: u64,
    ) -> Result<Option<Words>, Problem> {
        let Ok(to) = order.buyer.email.parse::<EmailAddress>() else { return Ok(None) };
        if self.0.now_ms().saturating_sub(written_ms) < OTHERWISE_MS {
            return Err(Problem::not_found("order")
                .detail("delaying the declined-payment e-mail in case the buyer pays another way"));
        }
        let ids = self.0.replica.snapshot()?.messages().orders(&to, BOOKINGS).map_err(Failure::from)?;
        let here = ids.into_iter().filter(|id| id.partition() == order.id.partition()).collect();
        let has_place = |paid: &Order| {
            let mut places = paid.valid_tickets().map(|(_index, ticket)| ticket.place.place);
            places.any(|place| order.tickets.iter().any(|ticket| ticket.place.place == place))
        };
        let has_paid = |paid: &Order| {
            paid.performance == order.performance && is_at(&paid.buyer, &to) && has_place(paid)
        };
        if self.orders(here).await?.iter().any(has_paid) {
            return Ok(None);
        }
        let page = format!("{}/performances/{}", self.0.public_url, order.performance);
        let words = Story { texts, order, showing, now_ms: self.0.now_ms() }.tell(Notice::Declined);
        Ok(Some(Words { action: Some((texts.t("choose-seats-again").into_owned(), page)), ..words }))
    }

    /// Builds the attachments for the buyer: the valid tickets and a calendar entry.
    async fn tickets(&self, texts: Texts, order: &Order) -> Result<Vec<Attachment>, Problem> {
        let account = order.buyer.account.map(|account| (account, Roles::default()));
        let asker = Asker { account, token: Some(order.secret), ticket_token: None };
        let named = (order.id.to_string(), self.page_of(order));
        self.papers(texts, order, None, &asker, named).await
    }

    /// Builds the PDF and calendar attachments for all tickets that `asker` holds, or for `only` one.
    pub(super) async fn papers(
        &self,
        texts: Texts,
        order: &Order,
        only: Option<u8>,
        asker: &Asker,
        named: (String, String),
    ) -> Result<Vec<Attachment>, Problem> {
        let setting = SETTING.acquire().await.map_err(|closed| Problem::internal(&closed))?;
        let begun = Instant::now();
        let printed = printing::booklet(&self.0, order, only, asker, Paper::default(), texts).await?;
        tokio::time::sleep(begun.elapsed()).await;
        drop(setting);
        let Some(content) = printed else { return Ok(Vec::new()) };
        let pdf = Attachment { name: "tickets.pdf".to_owned(), media_type: "application/pdf", content };
        let valid = order.valid_tickets();
        let valid = valid.filter(|(index, _ticket)| only.is_none_or(|only| *index == usize::from(only)));
        let entry = calendar_text(&self.0, order, valid, named, &self.0.public_url)?;
        let (name, content) = ("calendar.ics".to_owned(), entry.into_bytes());
        Ok(vec![pdf, Attachment { name, media_type: "text/calendar; charset=utf-8", content }])
    }

    fn password(&self, texts: Texts, link: &AccountLink) -> Words {
        let token = link.token(&self.0.request_secret);
        let page = format!("{}/new-password?token={token}", self.0.public_url);
        Words {
            paragraphs: vec![texts.t("letter-password-words").into_owned()],
            action: Some((texts.t("choose-password").into_owned(), page)),
            foot: texts.t("letter-password-foot").into_owned(),
            ..Words::titled(texts, texts.t("letter-password").into_owned())
        }
    }

    /// Composes the list of bookings made with the recipient's e-mail address, newest first.
    async fn bookings(&self, texts: Texts, message: &Message) -> Result<Option<Words>, Problem> {
        let state = self.0.replica.snapshot()?;
        let ids = state.messages().orders(&message.draft.to, BOOKINGS_READ).map_err(Failure::from)?;
        drop(state);
        let mut orders = Vec::new();
        for id in ids {
            let found = match self.orders(vec![id]).await {
                Err(_silent) if message.failures >= BOOKINGS_TRIES => continue,
                found => found?,
            };
            let has = |order: &Order| {
                is_at(&order.buyer, &message.draft.to) || given_to(order, &message.draft.to).next().is_some()
            };
            orders.extend(found.into_iter().filter(has));
            if orders.len() >= BOOKINGS {
                break;
            }
        }
        orders.truncate(BOOKINGS);
        // A transfer recipient gets only the ticket's link. The order's link is for the buyer.
        let facts = orders.iter().flat_map(|order| self.listed(texts, order, &message.draft.to));
        let facts: Vec<Fact> = facts.take(FACTS).collect();
        Ok((!facts.is_empty()).then(|| Words {
            paragraphs: vec![texts.t("letter-bookings-words").into_owned()],
            facts,
            foot: texts.t("letter-bookings-foot").into_owned(),
            ..Words::titled(texts, texts.t("letter-bookings").into_owned())
        }))
    }

    /// Composes a support reply, or the receipt for a question. The receipt omits the question's text, so
    /// that the form cannot be used to send spam to someone else's e-mail address.
    async fn conversation(
        &self,
        texts: Texts,
        id: ConversationId,
        line: u16,
    ) -> Result<Option<Words>, Problem> {
        let context = self.0.replica.context();
        let group = context.group(Partition::Shard(id.partition()), self.0.replica.id());
        let Some(said) = context.query(group, ConversationById(id)).await? else { return Ok(None) };
        let page = format!("{}/conversations/{id}", self.0.public_url);
        let link = match said.conversation.requester.account {
            Some(_account) => page,
            None => format!("{page}?key={}", tokens::text(said.conversation.secret)),
        };
        let action = Some((texts.t("letter-see-conversation").into_owned(), link));
        let foot = texts.t("letter-conversation-foot").into_owned();
        let said = said.lines.into_iter().find(|said| said.number == line);
        Ok(said.map(|said| match said.by {
            Author::Agent(_) => Words {
                paragraphs: said.text.split("\n\n").map(str::to_owned).collect(),
                action,
                foot,
                ..Words::titled(texts, texts.t("letter-answered").into_owned())
            },
            Author::Requester | Author::Note(_) => Words {
                paragraphs: vec![texts.t("letter-asked-words").into_owned()],
                action,
                foot,
                ..Words::titled(texts, texts.t("letter-asked").into_owned())
            },
        }))
    }

    /// Returns the links that the recipient `to` may receive: the booking if they bought it, and each ticket
    /// that was transferred to them.
    fn listed(&self, texts: Texts, order: &Order, to: &EmailAddress) -> Vec<Fact> {
        let Some(showing) = self.0.selling.showing_or_draft(order.performance) else { return Vec::new() };
        let when = texts.when(showing.performance.schedule.starts_at_ms, &showing.zone, 0);
        let words = format!("{}, {}", showing.event.facts.title, when.text);
        let bought = is_at(&order.buyer, to).then(|| self.page_of(order));
        let given = given_to(order, to).map(|(index, _gift)| self.page_of_given(order, index));
        let pages = bought.into_iter().chain(given.flatten());
        pages.map(|page| Fact { words: words.clone(), link: Some(page) }).collect()
    }
}

impl Words {
    pub(super) fn titled(texts: Texts, title: String) -> Self {
        Self {
            language: texts.language().tag(),
            subject: title.clone(),
            headline: title,
            paragraphs: Vec::new(),
            facts: Vec::new(),
            action: None,
            instead: None,
            foot: texts.t("letter-foot").into_owned(),
            reply_to: None,
            unsubscribe: None,
        }
    }

    /// Returns the label of the unsubscribe link.
    fn stop(&self) -> String {
        Texts::of(Language::by_tag(self.language).unwrap_or(Language::English)).t("letter-stop").into_owned()
    }

    /// Renders the plain-text part.
    fn text(&self) -> String {
        let fact = |Fact { words, link }: &Fact| match link {
            Some(link) => format!("{words}\n{link}"),
            None => words.clone(),
        };
        let facts = self.facts.iter().map(fact).collect::<Vec<_>>().join("\n");
        let action = self.action.iter().chain(&self.instead).map(|(words, link)| format!("{words}:\n{link}"));
        let parts = std::iter::once(self.headline.clone())
            .chain(self.paragraphs.iter().cloned())
            .chain([facts])
            .chain(action)
            .chain([format!("-- \n{}", self.foot)])
            .chain(self.unsubscribe.iter().map(|link| format!("{}:\n{link}", self.stop())));
        parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n\n") + "\n"
    }
}

/// Context for composing an e-mail about an order.
pub(super) struct Story<'s> {
    pub(super) texts: Texts,
    pub(super) order: &'s Order,
    pub(super) showing: &'s Showing,
    pub(super) now_ms: u64,
}

impl Story<'_> {
    pub(super) fn tell(&self, notice: Notice) -> Words {
        let Self { texts, order, showing, now_ms } = self;
        let title = &showing.event.facts.title;
        let when = |at_ms| texts.when(at_ms, &showing.zone, 0);
        let starts = when(showing.performance.schedule.starts_at_ms);
        let say = |key: &str| texts.t(key).into_owned();
        let is_off = showing.performance.status == PerformanceStatus::Cancelled;
        let (key, paragraphs) = match notice {
            Notice::Booked => ("letter-booked", vec![say("letter-booked-words")]),
            Notice::Unfulfilled => ("letter-unfulfilled", vec![say("letter-unfulfilled-words")]),
            Notice::Cancelled { refund } => {
                let reason = &showing.performance.cancelled_because;
                let off = is_off.then(|| texts.with("letter-off-words", "reason", reason));
                let key = if is_off { "letter-off" } else { "letter-cancelled" };
                (key, off.into_iter().chain(refund.and_then(|refund| self.refund(refund))).collect())
            }
            Notice::Refunded { refund } => ("letter-refunded", self.refund(refund).into_iter().collect()),
            Notice::Moved { from_ms } => {
                let moved = texts.with("letter-moved-words", "before", when(from_ms).text);
                ("letter-moved", vec![moved, refund_words_of(*texts, order, when, *now_ms)])
            }
            Notice::Declined => ("letter-unpaid", vec![say("letter-unpaid-words")]),
            Notice::Ticket { ticket, what } => match what {
                TicketNotice::Offered => {
                    let words = texts.with("letter-offered-words", "name", self.giver(ticket));
                    ("letter-offered", vec![words])
                }
                TicketNotice::Accepted => ("letter-given", vec![say("letter-booked-words")]),
                TicketNotice::Cancelled => {
                    let reason = &showing.performance.cancelled_because;
                    let off = is_off.then(|| texts.with("letter-off-words", "reason", reason));
                    let key = if is_off { "letter-off" } else { "letter-cancelled" };
                    (key, off.into_iter().chain([say("given-ticket-cancelled")]).collect())
                }
                TicketNotice::Moved { from_ms } => {
                    let moved = texts.with("letter-moved-words", "before", when(from_ms).text);
                    ("letter-moved", vec![moved])
                }
            },
        };
        let (hall, venue) = (hall_words(showing), venue_words(showing));
        let place = if hall.is_empty() { venue } else { format!("{hall}, {venue}") };
        let facts = vec![Fact::from(starts.text), Fact::from(place)];
        Words { paragraphs, facts, ..Words::titled(*texts, texts.with(key, "title", title)) }
    }

    /// Returns the name of a transfer's sender. Names are user input and mail clients linkify URLs, so a name
    /// that looks like a URL or e-mail address is replaced.
    fn giver(&self, ticket: u8) -> String {
        let giver = self.order.tickets.get(usize::from(ticket)).map(|given| &self.order.holder(given).name);
        let is_name = |name: &&String| {
            !name.is_empty()
                && !name.contains(['/', '@', ':'])
                && name.split('.').skip(1).all(|rest| rest.is_empty() || rest.starts_with(' '))
        };
        giver.filter(is_name).map_or_else(|| self.texts.t("somebody").into_owned(), Clone::clone)
    }

    fn refund(&self, id: RefundId) -> Option<String> {
        let refund = self.order.refunds.get(usize::from(id.0))?;
        let amount = self.texts.money(refund.amount, self.order.currency);
        let key = match (self.order.is_paid_at_counter(), refund.status.is_paid_back()) {
            (false, _) => "letter-refund-words",
            (true, false) => "counter-owed-words",
            (true, true) => "counter-paid-back-words",
        };
        Some(self.texts.with(key, "amount", amount))
    }
}
