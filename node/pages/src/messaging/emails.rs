//! Composes e-mails and attaches tickets.
//!
//! An e-mail reflects the state at the time it is sent. It uses the same translations as the pages, has a
//! plain-text and an HTML part, and links to the page where the recipient can act.

use askama::Template;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use marquee_cluster::queries::order_records::OrderRecordsQuery;
use marquee_cluster::queries::orders::OrdersByIdQuery;
use marquee_cluster::queries::support::ConversationById;
use marquee_cluster::replica::Failure;
use marquee_http::api::display_text::format_seat;
use marquee_http::api::start_text::format_start;
use marquee_http::selling::sold_cards::{CARDS_FILE_NAME, render_sold_cards, wording};
use marquee_http::{App, Problem, kinds, selling::guest_tokens, selling::ticket_pdf};
use marquee_ledger::change::OrderNotice;
use marquee_ledger::commerce::PurchaseState;
use marquee_ledger::rules::{Action, Party};
use marquee_ledger::{BookingNumber, ConversationId, Money, Order, OrderId, PerformanceId, RequestKey};
use marquee_mail::{Attachment, Email};
use marquee_print::ticket::PaperFormat;
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_services::messaging::bounces::BounceToken;
use marquee_services::messaging::email_delivery::{
    ComposeError, EmailComposer, EmailWithSender, POSTPONED_REASON,
};
use marquee_services::messaging::subjects::DecodedSubject;
use marquee_services::quotas::Quotas;
use marquee_services::selling::PerformanceDetails;
use marquee_services::selling::imported_buyers::find_imported_orders;
use marquee_services::selling::permissions::CallerCredentials;
use marquee_state::accounts::{EmailAddress, Roles};
use marquee_state::messages::{
    ExtendedDraft, ExtendedSubject, Message, MessageDraft, MessageId, MessageSubject, has_email,
};
use marquee_state::organizations::{Capability, Resource};
use marquee_state::partition::Partition;
use marquee_state::support::Author;
use marquee_texts::{Language, Texts};

use crate::messaging::basket_emails::{is_covered, mention_others};
use crate::messaging::card_refunds::{CardRefundTexts, possible_card_refund};
use crate::messaging::email_branding::EmailBranding;
use crate::messaging::embedded_tickets::EmbeddedTicket;
use crate::messaging::order_emails::{OrderEmailContext, is_outdated};
use crate::messaging::payment_link::compose_payment_link;
use crate::messaging::receipt::EmailReceipt;
use crate::messaging::renewal_emails::compose_renewal;
use crate::messaging::split_refunds::{describe_other_refunds, is_stated_elsewhere};
use crate::messaging::transfer_emails::tickets_transferred_to;
use crate::selling::checkout_page::selection_path;
use crate::selling::downloads::render_calendar_entry;

/// Maximum number of bookings listed in an e-mail.
const LISTED_BOOKINGS_MAX: usize = 20;
/// Number of times a booking list is retried when a venue's home node does not respond. After that, it is
/// sent without that venue's bookings.
const BOOKING_LIST_RETRIES: u16 = 3;
/// Maximum number of links in a booking list.
const BOOKING_LINKS_MAX: usize = 50;
/// Delay before a declined-payment e-mail, in milliseconds. The buyer may be about to pay another way.
const DECLINED_EMAIL_DELAY_MS: u64 = 60_000;
/// Time within which a rescheduling or venue change is assumed to reach every node, in milliseconds.
const RESCHEDULE_PROPAGATION_MS: u64 = 10 * 60_000;

/// Composes the e-mails that a node sends.
pub struct MessageComposer(pub App);

#[derive(Template)]
#[template(path = "letter.html")]
struct EmailHtml<'e> {
    email: &'e EmailContent,
    branding: &'e EmailBranding,
}

/// The content of an e-mail.
pub(crate) struct EmailContent {
    pub(crate) language: &'static str,
    pub(crate) subject: String,
    pub(crate) headline: String,
    pub(crate) paragraphs: Vec<String>,
    /// List items: a booking's start time, venue and seats, or bookings with their links.
    pub(crate) facts: Vec<EmailListItem>,
    /// Set if the e-mail delivers tickets. It then starts with the facts and these codes, before the paragraphs.
    pub(crate) tickets: Option<Vec<EmbeddedTicket>>,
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
    pub(crate) unsubscribe: Option<String>,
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
            let texts =
                Texts::for_language(Language::by_tag(&message.draft.language).unwrap_or(Language::English));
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
                _ => return Ok(None),
            };
            match about {
                MessageSubject::Order { order, notice: OrderNotice::Ticket { ticket, what } } => {
                    self.compose_transfer_email(texts, message, order.ticket(*ticket), *what).await
                }
                MessageSubject::Order { order, notice } => {
                    self.compose_order_email(texts, message, *order, *notice).await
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
        let letter = async move {
            let Some((words, attachments)) = composed.await? else { return Ok(None) };
            let draft = &message.draft;
            let (email, sender_name) = self.render_email(draft.id, &draft.to, words, attachments)?;
            // Replies do not quote this header.
            Ok::<_, Problem>(Some((
                Email { unsubscribe: self.platform_unsubscribe_url(draft), ..email },
                sender_name,
            )))
        };
        async move { letter.await.map_err(|problem| compose_error(&problem)) }.boxed()
    }

    fn compose_extended<'m>(
        &'m self,
        draft: &'m ExtendedDraft,
    ) -> BoxFuture<'m, Result<Option<EmailWithSender>, ComposeError>> {
        self.render_extended(draft).map(|result| result.map_err(|problem| compose_error(&problem))).boxed()
    }
}

impl MessageComposer {
    /// Fetches the order that an e-mail is about. Only the seller vouches for the e-mail address of an imported order,
    /// so its e-mails count toward a quota. A retry counts once.
    ///
    /// An error postpones the e-mail: the quota is used up, or a node that has just started lacks the order.
    pub(super) async fn fetch_order_for(&self, draft: &MessageDraft, id: OrderId) -> Result<Order, Problem> {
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

    async fn render_extended(&self, draft: &ExtendedDraft) -> Result<Option<EmailWithSender>, Problem> {
        let texts = Texts::for_language(Language::by_tag(&draft.language).unwrap_or(Language::English));
        let content = match &draft.about {
            ExtendedSubject::PaymentLink(id) => compose_payment_link(&self.0, texts, *id, &draft.to).await?,
            ExtendedSubject::RenewalInvitation(package, id)
            | ExtendedSubject::RenewalReminder(package, id) => {
                Box::pin(compose_renewal(&self.0, texts, draft, *package, *id)).await?
            }
            ExtendedSubject::LostPaymentRefunded(order, performance, paid) => {
                Some(self.compose_lost_payment(texts, *order, *performance, *paid))
            }
            ExtendedSubject::PayoutConnected(id) => Some(self.compose_payout_confirmation(texts, *id)),
            ExtendedSubject::HostName(id, host, notice) => {
                Some(self.compose_host_notice(texts, *id, host, *notice))
            }
            _ => return Err(Problem::unexpected(&draft.about)),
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
        attachments.extend(content.tickets.iter().flatten().map(|ticket| ticket.image.clone()));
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

    /// Fetches the purchase of a changed order from its venue's home node. Returns `None` below feature level 15.
    pub(crate) async fn fetch_purchase(&self, id: OrderId) -> Result<Option<PurchaseState>, Problem> {
        let (replica, query) = (&self.0.replica, OrderRecordsQuery::new(vec![id]));
        match replica.context().query_extended(replica.id(), Partition::Venue(id.partition()), query).await {
            Err(Failure::TooNew { .. }) => Ok(None),
            answer => Ok(answer?.pop().flatten().and_then(|records| records.state)),
        }
    }

    pub(crate) fn booking_url(&self, order: &Order) -> String {
        let page = format!("{}/bookings/{}", self.0.shop_url(), order.id);
        match order.buyer.account {
            Some(_account) => page,
            None => format!("{page}?key={}", guest_tokens::encode(order.secret)),
        }
    }

    async fn compose_order_email(
        &self,
        texts: Texts,
        message: &Message,
        id: OrderId,
        notice: OrderNotice,
    ) -> Result<Option<(EmailContent, Vec<Attachment>)>, Problem> {
        let to = &message.draft.to;
        let written_ms = message.written_ms;
        let unknown = || Problem::not_found("order");
        let order = self.fetch_order_for(&message.draft, id).await?;
        let showing = self.0.selling.performance_details_or_draft(order.performance).ok_or_else(unknown)?;
        if let OrderNotice::Moved { from_ms } = notice
            && !self.is_rescheduled(&showing, from_ms, written_ms)?
        {
            return Ok(None);
        }
        self.require_venue_change(&showing, notice, written_ms)?;
        let basket = self.fetch_basket(&message.draft, &order, notice).await?;
        if is_covered(&message.draft, &order, notice, &basket) {
            return Ok(None);
        }
        if notice == OrderNotice::Declined {
            let words = self.compose_declined_email(texts, &order, &showing, written_ms).await?;
            return Ok(words.map(|words| (words, Vec::new())));
        }
        // Never send to an erased buyer or a former e-mail address, because the link grants access to the
        // order.
        if is_outdated(&order, notice) || !has_email(&order.buyer, to) {
            return Ok(None);
        }
        if basket.len() > 1 && notice == OrderNotice::Booked {
            return Box::pin(self.compose_basket_tickets(texts, &message.draft, &order, &basket)).await;
        }
        let may_be_split = order.has_other_orders()
            && matches!(notice, OrderNotice::Cancelled { .. } | OrderNotice::Refunded { .. });
        let card_refund = possible_card_refund(&order, notice);
        let purchase =
            if may_be_split || card_refund.is_some() { self.fetch_purchase(id).await? } else { None };
        let cards = match &purchase {
            Some(state) => self.card_refund_texts(texts, &order, state, &showing.venue.facts.name).await?,
            None => CardRefundTexts::default(),
        };
        let orders = purchase.map_or_else(Vec::new, |purchase| purchase.orders);
        if is_stated_elsewhere(&order, notice, &orders, &cards) {
            return Ok(None);
        }
        let bank = order.transfer_due().and_then(|_due| self.0.selling.bank_details(order.performance));
        let mut words = OrderEmailContext {
            texts,
            order: &order,
            showing: &showing,
            now_ms: self.0.now_ms(),
            bank: bank.as_ref(),
        }
        .compose_notice(notice);
        if let Some(sentence) = card_refund.and_then(|refund| cards.get(id, refund)) {
            // The last paragraph only says that the refund was paid another way.
            words.paragraphs.pop();
            words.paragraphs.push(sentence);
        }
        words.paragraphs.extend(describe_other_refunds(texts, &order, notice, &orders, &cards));
        let branding =
            words.branding.insert(EmailBranding::for_seller(&self.0, texts, &showing, Some(&order)));
        branding.links.extend(self.resubscribe_offer(texts, to, &showing)?);
        let hall = self.0.selling.seat_map(&showing.performance)?;
        let places =
            order.valid_tickets().map(|(_index, ticket)| format_seat(texts, &hall, ticket.place.place));
        if matches!(notice, OrderNotice::Cancelled { .. } | OrderNotice::ChargedBack)
            && order.valid_tickets().next().is_some()
        {
            let kept = places.collect::<Vec<_>>().join("; ");
            words.paragraphs.push(texts.with("letter-kept", "places", kept));
        } else if basket.len() > 1 {
            mention_others(texts, &mut words, basket.len());
            words.facts = self.list_dates(texts, &basket)?;
        } else {
            words.facts.extend(places.map(EmailListItem::from));
        }
        if notice == OrderNotice::Booked {
            words.receipt =
                Some(Box::new(self.receipt(texts, &order, &showing, std::slice::from_ref(&order))?));
        }
        let number = BookingNumber::from(order.id);
        words.facts.push(format!("{}: {number}", texts.t("booking-number")).into());
        words.action = Some((texts.t("letter-see-booking").into_owned(), self.booking_url(&order)));
        if matches!(notice, OrderNotice::Moved { .. }) && self.0.now_ms() < order.whole_until_ms {
            // A buyer who transferred all tickets cannot confirm attendance for the recipients.
            if order.valid_tickets().any(|(_index, ticket)| ticket.gift.is_none()) {
                let page = format!("{}#moved", self.booking_url(&order));
                words.action = Some((texts.t("will-come").into_owned(), page));
            }
            if !order.cancellable_by_buyer(&[], self.0.now_ms()).is_empty() {
                words.instead = Some((texts.t("cannot-come").into_owned(), self.refund_url(&order)));
            }
        }
        let mut attachments = match notice {
            OrderNotice::Booked
            | OrderNotice::Moved { .. }
            | OrderNotice::VenueChanged(_)
            | OrderNotice::Exchanged
            | OrderNotice::Reissued => self.buyer_attachments(texts, &order).await?,
            OrderNotice::Unfulfilled
            | OrderNotice::Cancelled { .. }
            | OrderNotice::Refunded { .. }
            | OrderNotice::Declined
            | OrderNotice::RefundFailed { .. }
            | OrderNotice::RefundSent { .. }
            | OrderNotice::PaymentDue
            | OrderNotice::Expired
            | OrderNotice::ChargedBack
            | OrderNotice::Ticket { .. } => Vec::new(),
        };
        let delivers_tickets =
            matches!(notice, OrderNotice::Booked | OrderNotice::Exchanged | OrderNotice::Reissued);
        if delivers_tickets && !attachments.is_empty() {
            words.tickets =
                Some(self.embedded_tickets(texts, &order, None, &showing, &buyer_credentials(&order))?);
        }
        if delivers_tickets && order.is_card_sale() {
            attachments.extend(self.attach_cards(texts, &order, &mut words).await?);
        }
        Ok(Some((words, attachments)))
    }

    /// Renders a purchase's gift cards and passes, and mentions them. They get their own file, to be given away.
    pub(super) async fn attach_cards(
        &self,
        texts: Texts,
        order: &Order,
        email: &mut EmailContent,
    ) -> Result<Option<Attachment>, Problem> {
        let Some(content) = render_sold_cards(&self.0, order, &buyer_credentials(order), texts).await? else {
            return Ok(None);
        };
        email.paragraphs.push(texts.t("card-sale-attached").into_owned());
        Ok(Some(Attachment { name: CARDS_FILE_NAME.to_owned(), media_type: "application/pdf", content }))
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

    /// Returns the URL of the one-click full refund.
    fn refund_url(&self, order: &Order) -> String {
        let page = format!("{}/bookings/{}/cancel?review=all", self.0.shop_url(), order.id);
        match order.buyer.account {
            Some(_account) => page,
            None => format!("{page}&key={}", guest_tokens::encode(order.secret)),
        }
    }

    /// Composes the declined-payment e-mail. Returns `None` if the buyer has since paid for the same seats
    /// another way.
    async fn compose_declined_email(
        &self,
        texts: Texts,
        order: &Order,
        showing: &PerformanceDetails,
        written_ms: u64,
    ) -> Result<Option<EmailContent>, Problem> {
        let Ok(to) = order.buyer.email.parse::<EmailAddress>() else { return Ok(None) };
        if self.0.now_ms().saturating_sub(written_ms) < DECLINED_EMAIL_DELAY_MS {
            return Err(Problem::not_found("order")
                .detail("delaying the declined-payment e-mail in case the buyer pays another way"));
        }
        let ids = self.0.replica.snapshot()?.messages().orders(&to, usize::MAX).map_err(Failure::from)?;
        // Another payment for the same seats cannot be older than their hold.
        let is_candidate =
            |id: &OrderId| id.partition() == order.id.partition() && id.millis() >= order.hold.millis();
        let here = ids.into_iter().filter(is_candidate).collect();
        let has_place = |paid: &Order| {
            let mut places = paid.valid_tickets().map(|(_index, ticket)| ticket.place.place);
            places.any(|place| order.tickets.iter().any(|ticket| ticket.place.place == place))
        };
        let has_paid = |paid: &Order| {
            paid.performance == order.performance && has_email(&paid.buyer, &to) && has_place(paid)
        };
        if self.fetch_orders(here).await?.iter().any(has_paid) {
            return Ok(None);
        }
        let page = format!("{}{}", self.0.shop_url(), selection_path(showing));
        let words = OrderEmailContext { texts, order, showing, now_ms: self.0.now_ms(), bank: None }
            .compose_notice(OrderNotice::Declined);
        let action = Some((texts.t(wording("choose-seats-again", order.is_card_sale())).into_owned(), page));
        let branding = Some(EmailBranding::for_seller(&self.0, texts, showing, Some(order)));
        Ok(Some(EmailContent { action, branding, ..words }))
    }

    /// Builds the attachments for the buyer: the valid tickets and a calendar entry.
    async fn buyer_attachments(&self, texts: Texts, order: &Order) -> Result<Vec<Attachment>, Problem> {
        let named = (order.id.to_string(), self.booking_url(order));
        self.render_attachments(texts, order, None, &buyer_credentials(order), named).await
    }

    /// Builds the PDF and calendar attachments for all tickets that `asker` holds, or for `only` one. Returns
    /// none if the rules do not allow sending any of their codes.
    pub(crate) async fn render_attachments(
        &self,
        texts: Texts,
        order: &Order,
        only: Option<u8>,
        asker: &CallerCredentials,
        named: (String, String),
    ) -> Result<Vec<Attachment>, Problem> {
        let may_send = |index: usize, party| order.permits(Action::Reprint, party, index, false).is_ok();
        let has_code = match only {
            Some(index) => may_send(usize::from(index), Party::Holder),
            None => (0..order.tickets.len()).any(|index| may_send(index, Party::Buyer)),
        };
        if !has_code {
            return Ok(Vec::new());
        }
        let printed =
            ticket_pdf::render_tickets_pdf(&self.0, order, only, asker, PaperFormat::default(), texts)
                .await?;
        let Some(content) = printed else { return Ok(Vec::new()) };
        let valid = order.valid_tickets();
        let valid = valid.filter(|(index, _ticket)| only.is_none_or(|only| *index == usize::from(only)));
        let entry = render_calendar_entry(&self.0, order, valid, named, &self.0.shop_url())?;
        Ok(ticket_attachments(content, entry))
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
        let (mut orders, mut is_partial) = (Vec::new(), !gaps.is_empty());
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
        let facts = orders.iter().flat_map(|order| self.booking_links(texts, order, &message.draft.to));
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

    /// Returns the links that the recipient `to` may receive: the booking if they bought it, and each ticket
    /// that was transferred to them.
    fn booking_links(&self, texts: Texts, order: &Order, to: &EmailAddress) -> Vec<EmailListItem> {
        let Some(showing) = self.0.selling.performance_details_or_draft(order.performance) else {
            return Vec::new();
        };
        let when = format_start(texts, showing.performance.schedule.starts_at_ms, &showing.zone, 0);
        let words = format!("{}, {}", showing.event.facts.title, when.text);
        let bought = has_email(&order.buyer, to).then(|| self.booking_url(order));
        let given =
            tickets_transferred_to(order, to).map(|(index, _gift)| self.transferred_ticket_url(order, index));
        let pages = bought.into_iter().chain(given.flatten());
        pages.map(|page| EmailListItem { words: words.clone(), link: Some(page) }).collect()
    }
}

fn compose_error(problem: &Problem) -> ComposeError {
    let is_over_quota = problem.code() == kinds::MESSAGE_QUOTA.code;
    ComposeError(if is_over_quota { POSTPONED_REASON.to_owned() } else { problem.message() })
}

pub(super) fn ticket_attachments(pdf: Vec<u8>, calendar: String) -> Vec<Attachment> {
    let file = |name: &str, media_type, content| Attachment { name: name.to_owned(), media_type, content };
    vec![
        file("tickets.pdf", "application/pdf", pdf),
        file("calendar.ics", "text/calendar; charset=utf-8", calendar.into_bytes()),
    ]
}

pub(super) fn buyer_credentials(order: &Order) -> CallerCredentials {
    let account = order.buyer.account.map(|account| (account, Roles::default()));
    CallerCredentials { account, token: Some(order.secret), ticket_token: None }
}

impl EmailContent {
    pub(crate) fn with_title(texts: Texts, title: String) -> Self {
        Self {
            language: texts.language().tag(),
            subject: title.clone(),
            headline: title,
            paragraphs: Vec::new(),
            facts: Vec::new(),
            tickets: None,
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
        Texts::for_language(Language::by_tag(self.language).unwrap_or(Language::English))
            .t("letter-stop")
            .into_owned()
    }

    /// Renders the plain-text part.
    fn render_plain_text(&self, branding: &EmailBranding) -> String {
        let fact = |EmailListItem { words, link }: &EmailListItem| match link {
            Some(link) => format!("{words}\n{link}"),
            None => words.clone(),
        };
        let facts = self.facts.iter().map(fact).collect::<Vec<_>>().join("\n");
        let mut body = self.paragraphs.clone();
        body.insert(if self.tickets.is_some() { 0 } else { body.len() }, facts);
        let action = self.action.iter().chain(&self.instead).map(|(words, link)| format!("{words}:\n{link}"));
        let parts = branding
            .test_notice
            .iter()
            .cloned()
            .chain([self.headline.clone()])
            .chain(body)
            .chain(action)
            .chain(self.receipt.iter().map(|receipt| receipt.plain_text()))
            .chain([branding.plain_text(), format!("-- \n{}", self.foot)])
            .chain(self.unsubscribe.iter().map(|link| format!("{}:\n{link}", self.unsubscribe_label())));
        parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n\n") + "\n"
    }
}
