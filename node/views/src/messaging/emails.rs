//! Composes e-mails and attaches tickets.
//!
//! An e-mail reflects the state at the time it is sent. It uses the same translations as the pages, has a
//! plain-text and an HTML part, and links to the page where the recipient can act.

use askama::Template;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use marquee_cluster::queries::stored_orders::OrdersByIdQuery;
use marquee_cluster::replica::Failure;
use marquee_http::App;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::change::{OrderNotice, TicketNotice};
use marquee_ledger::{BookingNumber, ConversationId, Money, Order, OrderId, PerformanceId, RequestKey};
use marquee_mail::{Attachment, Email};
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::context::quotas::Quotas;
use marquee_services::imports::imported_buyers::find_imported_orders;
use marquee_services::messaging::bounces::BounceToken;
use marquee_services::messaging::email_delivery::{
    ComposeError, EmailComposer, EmailWithSender, POSTPONED_REASON,
};
use marquee_services::messaging::subjects::DecodedSubject;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::queries::order_records::{OrderRecords, OrderRecordsQuery};
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_services::support::queries::ConversationById;
use marquee_state::accounts::{EmailAddress, Roles};
use marquee_state::messages::{
    DirectEmail, DirectSubject, Message, MessageDraft, MessageId, MessageSubject, has_email,
};
use marquee_state::organizations::{Capability, Resource};
use marquee_state::partition::Partition;
use marquee_state::support::Author;
use marquee_texts::Texts;

use crate::box_office::payment_link::{compose_canceled_reservation, compose_payment_link};
use crate::customers::emails::compose_email_confirmation;
use crate::messaging::email_branding::EmailBranding;
use crate::messaging::email_dates::{EmailDates, format_date, format_item};
use crate::messaging::labels::labeled_below;
use crate::orders::purchase_details::PurchaseDetails;
use crate::orders::receipt::{EmailArtwork, EmailReceipt};
use crate::packages::renewal_emails::compose_renewal;
use crate::privacy::guest::compose_link_email;
use crate::tickets::embedded_tickets::EmbeddedTicket;
use crate::transfers::emails::tickets_transferred_to;

/// Maximum number of bookings listed in an e-mail.
const LISTED_BOOKINGS_MAX: usize = 20;
/// Number of times a booking list is retried when a venue's home node does not respond. After that, it is
/// sent without that venue's bookings.
const BOOKING_LIST_RETRIES: u16 = 3;
/// Maximum number of links in a booking list.
const BOOKING_LINKS_MAX: usize = 50;
/// Time within which a rescheduling or venue change is assumed to reach every node, in milliseconds.
const RESCHEDULE_PROPAGATION_MS: u64 = 10 * 60_000;

/// Composes the e-mails that a node sends.
pub struct MessageComposer(pub App);

#[derive(Template)]
#[template(path = "email.html")]
struct EmailHtml<'e> {
    email: &'e EmailContent,
    branding: &'e EmailBranding,
}

/// The content of an e-mail.
pub struct EmailContent {
    pub(crate) language: &'static str,
    pub(crate) subject: String,
    pub(crate) headline: String,
    pub(crate) paragraphs: Vec<String>,
    /// An image below the headline.
    pub(crate) artwork: Option<EmailArtwork>,
    /// The dates and seats that the e-mail is about.
    pub(crate) dates: EmailDates,
    /// Whether the dates come before the paragraphs.
    pub(crate) starts_with_dates: bool,
    /// The codes below the dates.
    pub(crate) tickets: Vec<EmbeddedTicket>,
    /// List items, such as bookings with their links.
    pub(crate) facts: Vec<EmailListItem>,
    /// Label and URL of the primary action.
    pub(crate) action: Option<(String, String)>,
    /// Label and URL of the secondary action.
    pub(crate) instead: Option<(String, String)>,
    /// Set in the confirmation of a booking.
    pub(crate) receipt: Option<Box<EmailReceipt>>,
    pub(crate) foot: String,
    /// The seller's branding. `None` in a platform e-mail.
    pub(crate) branding: Option<EmailBranding>,
    /// The `Reply-To` e-mail address, if it is not the brand's.
    pub(crate) reply_to: Option<String>,
    /// The unsubscribe URL in the body of an optional e-mail.
    pub unsubscribe: Option<String>,
}

pub(crate) struct EmailListItem {
    pub(crate) words: String,
    /// URL that the item links to.
    pub(crate) link: Option<String>,
}

impl From<String> for EmailListItem {
    fn from(words: String) -> Self {
        Self { words, link: None }
    }
}

impl EmailComposer for MessageComposer {
    fn compose<'m>(&'m self, message: &'m Message) -> BoxFuture<'m, Result<Option<Email>, ComposeError>> {
        let composed = self.compose_with_sender(message);
        composed.map(|result| result.map(|email| email.map(|(email, _sender_name)| email))).boxed()
    }

    fn compose_with_sender<'m>(
        &'m self,
        message: &'m Message,
    ) -> BoxFuture<'m, Result<Option<EmailWithSender>, ComposeError>> {
        let composed = async {
            let texts = Texts::for_tag(&message.draft.language);
            let about = match DecodedSubject::from_draft(&message.draft) {
                DecodedSubject::Base(about) => about,
                DecodedSubject::Dismissal(order) => {
                    return Ok(Some((self.compose_dismissal(texts, order, message), Vec::new())));
                }
                DecodedSubject::OwnerNotice(notice, organization) => {
                    let content = self.compose_owner_notice(texts, notice, organization, message.written_ms);
                    return Ok(Some((content, Vec::new())));
                }
                // Its e-mail is a separate owner notice.
                DecodedSubject::PaymentProblem(_) => return Ok(None),
            };
            match about {
                MessageSubject::Order { order, notice: OrderNotice::Ticket { ticket, what } } => {
                    self.compose_transfer_email(texts, message, order.ticket(*ticket), *what).await
                }
                MessageSubject::Order { order, notice } => {
                    Box::pin(self.compose_order_email(texts, message, *order, *notice)).await
                }
                MessageSubject::Password { account, credential } => {
                    let to = &message.draft.to;
                    let link =
                        AccountLink::new(*account, LinkAction::Password(*credential), to, message.written_ms);
                    let is_over = self.0.now_ms() >= link.until_ms;
                    Ok((!is_over).then(|| (self.compose_password_reset(texts, &link), Vec::new())))
                }
                MessageSubject::Address { .. }
                | MessageSubject::Invitation { .. }
                | MessageSubject::OrganizationDecision { .. }
                | MessageSubject::AddressChange { .. }
                | MessageSubject::SecondFactor(_)
                | MessageSubject::SignIn { .. } => {
                    Ok(self.compose_account_email(texts, message).map(|words| (words, Vec::new())))
                }
                MessageSubject::Conversation { conversation, line } => {
                    let words = self.compose_support_email(texts, *conversation, *line).await?;
                    Ok(words.map(|words| (words, Vec::new())))
                }
                MessageSubject::Question { conversation, .. } => Ok(self
                    .compose_new_question_email(texts, *conversation)
                    .await?
                    .map(|words| (words, Vec::new()))),
                MessageSubject::Bookings => {
                    Ok(self.compose_booking_list(texts, message).await?.map(|words| (words, Vec::new())))
                }
                MessageSubject::Dispute { order, name, act } => {
                    let words = self.compose_dispute_email(texts, *order, name, *act).await?;
                    Ok(words.map(|words| (words, Vec::new())))
                }
                MessageSubject::RefundAlert { order, alert } => {
                    let words = self.compose_refund_alert(texts, *order, *alert).await?;
                    Ok(words.map(|words| (words, Vec::new())))
                }
                MessageSubject::Waitlist(notice) => {
                    let words = self.compose_party_email(texts, &message.draft, notice).await?;
                    Ok(words.map(|words| (words, Vec::new())))
                }
                MessageSubject::Reminder(_)
                | MessageSubject::Announcement { .. }
                | MessageSubject::News { .. }
                | MessageSubject::Returned
                | MessageSubject::WaitlistCancelled => {
                    Ok(self.compose_optional_email(texts, message).await?.map(|words| (words, Vec::new())))
                }
            }
        };
        let email = async move {
            let Some((words, attachments)) = composed.await? else { return Ok(None) };
            let draft = &message.draft;
            let (email, sender_name) = self.render_email(draft.id, &draft.to, words, attachments)?;
            // Replies do not quote this header.
            Ok::<_, Problem>(Some((
                Email { unsubscribe: self.platform_unsubscribe_url(draft), ..email },
                sender_name,
            )))
        };
        async move { email.await.map_err(|problem| compose_error(&problem)) }.boxed()
    }

    fn compose_direct<'m>(
        &'m self,
        draft: &'m DirectEmail,
    ) -> BoxFuture<'m, Result<Option<EmailWithSender>, ComposeError>> {
        self.render_direct(draft).map(|result| result.map_err(|problem| compose_error(&problem))).boxed()
    }
}

impl MessageComposer {
    /// Fetches the order that an e-mail is about. Only the seller vouches for the e-mail address of an imported order,
    /// so its e-mails count toward a quota. A retry counts once.
    ///
    /// An error postpones the e-mail: the quota is used up, or a node that has just started lacks the order.
    pub(crate) async fn fetch_order_for(&self, draft: &MessageDraft, id: OrderId) -> Result<Order, Problem> {
        let order = self.fetch_orders(vec![id]).await?.pop().ok_or_else(|| Problem::not_found("order"))?;
        if !order.is_imported() {
            return Ok(order);
        }
        let seller =
            Resource::Performance(order.performance).organization(&self.0.replica.catalog_cache().read());
        let seller = seller.ok_or_else(|| Problem::not_found("performance"))?;
        let quotas = Quotas::for_imported_delivery(&self.0, seller, draft);
        quotas.count(Some(RequestKey { id: draft.id.0, body: 0 })).await?;
        Ok(order)
    }

    async fn render_direct(&self, draft: &DirectEmail) -> Result<Option<EmailWithSender>, Problem> {
        let texts = Texts::for_tag(&draft.language);
        let content = match &draft.about {
            DirectSubject::PaymentLink(id) => compose_payment_link(&self.0, texts, *id, &draft.to).await?,
            DirectSubject::ReservationCanceled(id) => {
                Some(compose_canceled_reservation(&self.0, texts, *id)?)
            }
            DirectSubject::RenewalInvitation(package, id) | DirectSubject::RenewalReminder(package, id) => {
                Box::pin(compose_renewal(&self.0, texts, draft, *package, *id)).await?
            }
            DirectSubject::SubscriberNotice(order, notice, queued_ms) => {
                Box::pin(self.compose_subscriber_notice(texts, &draft.to, *order, *notice, *queued_ms))
                    .await?
            }
            DirectSubject::LostPaymentRefunded(order, performance, paid) => {
                Some(self.compose_lost_payment(texts, *order, *performance, *paid))
            }
            DirectSubject::PayoutConnected(id) => Some(self.compose_payout_confirmation(texts, *id)),
            DirectSubject::CustomerEmailConfirmation(id) => {
                compose_email_confirmation(&self.0, texts, *id, &draft.to).await?
            }
            DirectSubject::PasswordChanged(_account) => Some(self.compose_password_notice(texts)),
            DirectSubject::RecoveryFileDownloaded(account, at_ms) => {
                Some(self.compose_recovery_file_notice(texts, *account, *at_ms).await?)
            }
            DirectSubject::PersonalDataLink(until_ms) => {
                compose_link_email(&self.0, texts, &draft.to, *until_ms)
            }
            DirectSubject::HostName(id, host, notice) => {
                Some(self.compose_host_notice(texts, *id, host, *notice))
            }
            DirectSubject::BoxOffice(venue, notice) => self.compose_box_office_notice(texts, *venue, *notice),
        };
        content.map(|content| self.render_email(draft.id, &draft.to, content, Vec::new())).transpose()
    }

    fn render_email(
        &self,
        id: MessageId,
        to: &EmailAddress,
        mut content: EmailContent,
        mut attachments: Vec<Attachment>,
    ) -> Result<EmailWithSender, Problem> {
        let branding = content.branding.take().unwrap_or_else(|| EmailBranding::for_site(&self.0));
        let html = EmailHtml { email: &content, branding: &branding }.render();
        let sender_name = branding.brand.custom_name().map(str::to_owned);
        attachments.extend(content.tickets.iter().map(|ticket| ticket.image.clone()));
        let settings = self.0.settings();
        let email =
            Email {
                to: to.to_string(),
                id: id.to_string(),
                text: content.render_plain_text(&branding),
                html: html.map_err(|error| Problem::internal(&error))?,
                subject: content.subject,
                attachments,
                reply_to: content.reply_to.or(branding.brand.reply_to),
                unsubscribe: None,
                returns_to: settings.cluster.mail.returns.as_deref().and_then(|returns| {
                    BounceToken::new(to, id).bounce_address(returns, &self.0.request_secret)
                }),
            };
        Ok((email, sender_name))
    }

    /// Explains that a restore has lost a booking or its latest changes. Its performance may be lost too.
    fn compose_dismissal(&self, texts: Texts, order: OrderId, message: &Message) -> EmailContent {
        let number = BookingNumber::from(order);
        let performance = message.draft.performance.and_then(|id| self.0.selling.performance_details(id));
        EmailContent {
            paragraphs: vec![
                texts.t("email-dismissed-loss").into_owned(),
                texts.t("email-dismissed-advice").into_owned(),
            ],
            facts: performance.iter().map(|details| details.event.facts.title.clone().into()).collect(),
            branding: performance
                .as_ref()
                .map(|details| EmailBranding::for_seller(&self.0, texts, details, None)),
            ..EmailContent::with_title(texts, texts.with("email-dismissed", "number", number))
        }
    }

    /// Explains the refund of a lost purchase. The payment names only its first performance, which may be lost too.
    fn compose_lost_payment(
        &self,
        texts: Texts,
        order: OrderId,
        first: PerformanceId,
        paid: Money,
    ) -> EmailContent {
        let details = self.0.selling.performance_details_or_draft(first);
        let subject = texts.with("email-lost-payment", "number", BookingNumber::from(order));
        EmailContent {
            paragraphs: vec![
                texts.t("email-lost-payment-loss").into_owned(),
                texts.with("email-lost-payment-refund", "amount", texts.money(paid.amount, paid.currency)),
            ],
            facts: details.iter().map(|details| details.event.facts.title.clone().into()).collect(),
            branding: details
                .as_ref()
                .map(|details| EmailBranding::for_seller(&self.0, texts, details, None)),
            ..EmailContent::with_title(texts, subject)
        }
    }

    /// Fetches orders from their venues' home nodes, omitting unknown ones.
    pub(crate) async fn fetch_orders(&self, ids: Vec<OrderId>) -> Result<Vec<Order>, Problem> {
        let context = self.0.replica.context();
        let mut orders = Vec::new();
        for id in ids {
            let group = context.owning_group(Partition::Venue(id.partition()), self.0.replica.id());
            let found = context.query(group, OrdersByIdQuery(vec![id])).await?;
            orders.extend(found.into_iter().map(|(order, _receipt)| order));
        }
        Ok(orders)
    }

    /// Fetches the records of an order, such as its purchase, from its venue's home node.
    pub(crate) async fn fetch_records(&self, id: OrderId) -> Result<Option<OrderRecords>, Problem> {
        let replica = &self.0.replica;
        let query = OrderRecordsQuery::new(vec![id]);
        Ok(replica
            .context()
            .query_owner(replica.id(), Partition::Venue(id.partition()), query)
            .await?
            .pop()
            .flatten())
    }

    /// For the notice of a rescheduling, returns the indices of the order's valid tickets that were scanned.
    pub(crate) async fn scanned_tickets(
        &self,
        order: &Order,
        notice: OrderNotice,
    ) -> Result<Vec<usize>, Problem> {
        if !matches!(
            notice,
            OrderNotice::Moved { .. } | OrderNotice::Ticket { what: TicketNotice::Moved { .. }, .. }
        ) {
            return Ok(Vec::new());
        }
        let used = self.fetch_records(order.id).await?.map(|records| records.used).unwrap_or_default();
        Ok(order.valid_ticket_indices().into_iter().filter(|index| used.contains(index)).collect())
    }

    pub(crate) fn booking_url(&self, order: &Order) -> String {
        let page = format!("{}/bookings/{}", self.0.shop_url(), order.id);
        match order.buyer.account {
            Some(_account) => page,
            None => format!("{page}?key={}", guest_tokens::encode(order.secret)),
        }
    }

    /// Returns whether the performance has been rescheduled away from the start time `from_ms`.
    ///
    /// # Errors
    /// Fails if the rescheduling may not have reached this node yet.
    pub(crate) fn is_rescheduled(
        &self,
        showing: &PerformanceDetails,
        from_ms: u64,
        written_ms: u64,
    ) -> Result<bool, Problem> {
        if from_ms != showing.performance.schedule.starts_at_ms {
            return Ok(true);
        }
        // Either the change has not reached this node yet, or it was reverted.
        let is_late = self.0.now_ms().saturating_sub(written_ms) > RESCHEDULE_PROPAGATION_MS;
        if is_late { Ok(false) } else { Err(Problem::not_found("order")) }
    }

    /// Fails if `notice` reports a venue change that may not have reached this node yet, so that the message
    /// is retried instead of showing the old details.
    pub(crate) fn require_venue_change(
        &self,
        showing: &PerformanceDetails,
        notice: OrderNotice,
        written_ms: u64,
    ) -> Result<(), Problem> {
        let is_behind =
            notice.venue_change().is_some_and(|change| showing.venue.stamp.version < change.version);
        // A takeover can discard the change, in which case its version never arrives.
        let is_late = self.0.now_ms().saturating_sub(written_ms) > RESCHEDULE_PROPAGATION_MS;
        if is_behind && !is_late { Err(Problem::not_found("venue")) } else { Ok(()) }
    }

    fn compose_password_reset(&self, texts: Texts, link: &AccountLink) -> EmailContent {
        let token = link.token(&self.0.request_secret);
        let page = format!("{}/new-password?token={token}", self.0.shop_url());
        EmailContent {
            paragraphs: vec![texts.t("letter-password-words").into_owned()],
            action: Some((texts.t("choose-password").into_owned(), page)),
            foot: texts.t("letter-password-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.t("letter-password").into_owned())
        }
    }

    /// Composes the list of bookings made with the recipient's e-mail address, newest first.
    async fn compose_booking_list(
        &self,
        texts: Texts,
        message: &Message,
    ) -> Result<Option<EmailContent>, Problem> {
        let (mut ids, gaps) = find_imported_orders(&self.0.replica, &message.draft.to, false).await;
        let state = self.0.replica.snapshot()?;
        ids.extend(state.messages().orders(&message.draft.to, usize::MAX).map_err(Failure::from)?);
        drop(state);
        ids.sort_unstable_by_key(|id| std::cmp::Reverse(*id));
        ids.dedup();
        let mut orders = Vec::new();
        let mut is_partial = !gaps.is_empty();
        for id in ids {
            let found = match self.fetch_orders(vec![id]).await {
                Err(_silent) if message.failures >= BOOKING_LIST_RETRIES => {
                    is_partial = true;
                    continue;
                }
                found => found?,
            };
            let has = |order: &Order| {
                has_email(&order.buyer, &message.draft.to)
                    || tickets_transferred_to(order, &message.draft.to).next().is_some()
            };
            orders.extend(found.into_iter().filter(has));
            if orders.len() > LISTED_BOOKINGS_MAX {
                break;
            }
        }
        let has_older = orders.len() > LISTED_BOOKINGS_MAX;
        orders.truncate(LISTED_BOOKINGS_MAX);
        // A transfer recipient gets only the ticket's link. The order's link is for the buyer.
        let facts =
            orders.iter().flat_map(|order| self.booking_links(texts, order, &orders, &message.draft.to));
        let mut facts: Vec<EmailListItem> = facts.collect();
        let has_more = has_older || facts.len() > BOOKING_LINKS_MAX;
        facts.truncate(BOOKING_LINKS_MAX);
        let mut paragraphs = vec![texts.t("letter-bookings-words").into_owned()];
        paragraphs.extend(has_more.then(|| texts.t("letter-bookings-more").into_owned()));
        paragraphs.extend(is_partial.then(|| texts.t("bookings-unavailable").into_owned()));
        Ok((!facts.is_empty()).then(|| EmailContent {
            paragraphs,
            facts,
            foot: texts.t("letter-bookings-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.t("letter-bookings").into_owned())
        }))
    }

    /// Composes a support reply, or the receipt for a question. The receipt omits the question's text, so
    /// that the form cannot be used to send spam to someone else's e-mail address.
    async fn compose_support_email(
        &self,
        texts: Texts,
        id: ConversationId,
        line: u16,
    ) -> Result<Option<EmailContent>, Problem> {
        let context = self.0.replica.context();
        let group = context.owning_group(Partition::Shard(id.partition()), self.0.replica.id());
        let Some(said) = context.query(group, ConversationById(id)).await? else { return Ok(None) };
        let page = format!("{}/conversations/{id}", self.0.shop_url());
        let link = match said.conversation.requester.account {
            Some(_account) => page,
            None => format!("{page}?key={}", guest_tokens::encode(said.conversation.secret)),
        };
        let action = Some((texts.t("letter-see-conversation").into_owned(), link));
        let foot = texts.t("letter-conversation-foot").into_owned();
        // Anyone can open a conversation in a buyer's name, so a quoted reply would work as an announcement.
        let may_quote = said.conversation.event.is_none_or(|event| {
            self.0.replica.catalog_cache().read().allows(Capability::Announce, Resource::Event(event))
        });
        let said = said.lines.into_iter().find(|said| said.number == line);
        Ok(said.map(|said| match said.by {
            Author::Agent(_) => EmailContent {
                paragraphs: if may_quote {
                    said.text.split("\n\n").map(str::to_owned).collect()
                } else {
                    Vec::new()
                },
                action,
                foot,
                ..EmailContent::with_title(texts, texts.t("letter-answered").into_owned())
            },
            Author::Requester | Author::Note(_) => EmailContent {
                paragraphs: vec![texts.t("letter-asked-words").into_owned()],
                action,
                foot,
                ..EmailContent::with_title(texts, texts.t("letter-asked").into_owned())
            },
        }))
    }

    /// Returns the links to `order` that the recipient `to` may receive: its purchase if they bought it, unless the link
    /// of an older one of the `listed` orders opens it, and each ticket that was transferred to them.
    fn booking_links(
        &self,
        texts: Texts,
        order: &Order,
        listed: &[Order],
        to: &EmailAddress,
    ) -> Vec<EmailListItem> {
        let describe = |orders: Vec<Order>| PurchaseDetails::new(&self.0, texts, orders).ok();
        let mut bought = listed.to_vec();
        bought.retain(|other| other.purchase_id() == order.purchase_id() && has_email(&other.buyer, to));
        let is_covered = bought.iter().any(|link| link.id < order.id && self.link_opens(link, order));
        let mut links = Vec::new();
        bought.retain(|other| self.link_opens(order, other));
        if has_email(&order.buyer, to)
            && !is_covered
            && let Some(purchase) = describe(bought)
        {
            let date = format_date(texts, purchase.leading_item());
            let words = std::iter::once(purchase.title).chain(date).collect::<Vec<_>>().join(", ");
            links.push(EmailListItem { words, link: Some(self.booking_url(order)) });
        }
        for (index, _transferred) in tickets_transferred_to(order, to) {
            let Some(own) = describe(vec![order.clone()]) else { break };
            let words = format_item(texts, own.leading_item());
            links.push(EmailListItem { words, link: self.transferred_ticket_url(order, index) });
        }
        links
    }
}

fn compose_error(problem: &Problem) -> ComposeError {
    let is_over_quota = problem.code() == kinds::MESSAGE_QUOTA.code;
    ComposeError(if is_over_quota { POSTPONED_REASON.to_owned() } else { problem.message() })
}

pub(crate) fn ticket_attachments(texts: Texts, pdf: Vec<u8>, calendar: String) -> Vec<Attachment> {
    let file = |name, media_type, content| Attachment { name, media_type, content };
    vec![
        file(format!("{}.pdf", texts.t("attachment-tickets")), "application/pdf", pdf),
        file(
            format!("{}.ics", texts.t("attachment-calendar")),
            "text/calendar; charset=utf-8",
            calendar.into_bytes(),
        ),
    ]
}

pub(crate) fn buyer_credentials(order: &Order) -> CallerCredentials {
    let account = order.buyer.account.map(|account| (account, Roles::default()));
    CallerCredentials { account, token: Some(order.secret), ticket_token: None }
}

impl EmailContent {
    pub(crate) fn with_title(texts: Texts, title: String) -> Self {
        Self {
            language: texts.tag(),
            subject: title.clone(),
            headline: title,
            paragraphs: Vec::new(),
            facts: Vec::new(),
            artwork: None,
            dates: EmailDates::default(),
            starts_with_dates: false,
            tickets: Vec::new(),
            action: None,
            instead: None,
            receipt: None,
            foot: texts.t("letter-foot").into_owned(),
            branding: None,
            reply_to: None,
            unsubscribe: None,
        }
    }

    /// Returns the label of the unsubscribe link.
    fn unsubscribe_label(&self) -> String {
        Texts::for_tag(self.language).t("letter-stop").into_owned()
    }

    /// Renders the plain-text part.
    fn render_plain_text(&self, branding: &EmailBranding) -> String {
        let texts = Texts::for_tag(self.language);
        let fact = |EmailListItem { words, link }: &EmailListItem| match link {
            Some(link) => format!("{words}\n{link}"),
            None => words.clone(),
        };
        let facts = self.facts.iter().map(fact).collect::<Vec<_>>().join("\n");
        let mut body = [self.paragraphs.clone(), self.dates.plain_text(texts)];
        if self.starts_with_dates {
            body.reverse();
        }
        let action =
            self.action.iter().chain(&self.instead).map(|(words, link)| labeled_below(texts, words, link));
        let parts = branding
            .test_notice
            .iter()
            .cloned()
            .chain([self.headline.clone()])
            .chain(body.concat())
            .chain([facts])
            .chain(action)
            .chain(self.receipt.iter().map(|receipt| receipt.plain_text(texts)))
            .chain([branding.plain_text(texts), format!("-- \n{}", self.foot)])
            .chain(self.unsubscribe.iter().map(|link| labeled_below(texts, &self.unsubscribe_label(), link)));
        parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n\n") + "\n"
    }
}
