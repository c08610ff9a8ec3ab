//! Optional e-mails: reminders, organizer announcements, updates for followers, and waitlist notifications.
//! Each has an unsubscribe link that works without signing in.

use marquee_http::App;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::orders::order::Ticket;
use marquee_ledger::{Order, OrganizationId, PerformanceId};
use marquee_services::messaging::email_preferences::{UnsubscribeLink, resubscribe_link, seller_link};
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{
    HeldTickets, MailboxId, Message, MessageDraft, MessageSubject, has_email, receives_announcements,
    receives_reminders,
};
use marquee_texts::Texts;

use crate::catalog::display_text::format_venue;
use crate::catalog::start_text::{format_program_day, format_start};
use crate::messaging::email_branding::EmailBranding;
use crate::messaging::email_dates::{DatesPurpose, EmailDates};
use crate::messaging::emails::{EmailContent, EmailListItem, MessageComposer, buyer_credentials};
use crate::messaging::notification_text::render_performance_line;
use crate::orders::purchase_details::PurchaseDetails;
use crate::transfers::emails::holder_credentials;

impl MessageComposer {
    /// Composes an optional e-mail. Returns `None` if it is no longer relevant.
    pub(crate) async fn compose_optional_email(
        &self,
        texts: Texts,
        message: &Message,
    ) -> Result<Option<EmailContent>, Problem> {
        let draft = &message.draft;
        let words = match &draft.about {
            MessageSubject::Reminder(held) => self.compose_reminder(texts, held, draft).await?,
            MessageSubject::Announcement { held, text, reply_to, to_buyer } => {
                let words = self.compose_announcement(texts, (held, *to_buyer), message, text).await?;
                words.map(|words| EmailContent { reply_to: Some(reply_to.to_string()), ..words })
            }
            MessageSubject::News { performances } => self.compose_follower_email(texts, performances),
            MessageSubject::Order { .. }
            | MessageSubject::Password { .. }
            | MessageSubject::Bookings
            | MessageSubject::Conversation { .. }
            | MessageSubject::Dispute { .. }
            | MessageSubject::OrganizationDecision { .. }
            | MessageSubject::Invitation { .. }
            | MessageSubject::RefundAlert { .. }
            | MessageSubject::Address { .. }
            | MessageSubject::AddressChange { .. }
            | MessageSubject::SecondFactor(_)
            | MessageSubject::SignIn { .. } => None,
            MessageSubject::Returned => {
                draft.performance.map(|id| self.compose_waitlist_email(texts, id)).transpose()?.flatten()
            }
            MessageSubject::WaitlistCancelled => {
                draft.performance.map(|id| self.compose_waitlist_cancellation(texts, id)).transpose()?
            }
            MessageSubject::Question { .. } | MessageSubject::Waitlist(_) => None,
        };
        let Some(mut content) = words else { return Ok(None) };
        if let Some((seller, link)) = seller_link(&self.0.replica, draft) {
            content.unsubscribe = Some(self.seller_unsubscribe_url(&link, seller));
        } else {
            content.unsubscribe = self.platform_unsubscribe_url(draft);
            // A reply would give this link to the seller.
            if let Some(branding) = &mut content.branding {
                branding.brand.reply_to = None;
            }
        }
        Ok(Some(content))
    }

    /// Returns the unsubscribe URL that covers all sellers, or `None` if the message is not optional.
    pub(super) fn platform_unsubscribe_url(&self, draft: &MessageDraft) -> Option<String> {
        let topic = draft.about.topic()?;
        let at = MailboxId::from_email(&draft.to);
        Some(self.unsubscribe_url(&UnsubscribeLink { at, account: draft.account, topic }))
    }

    /// Returns the label and URL with which a buyer who has opted out of the seller's e-mails can opt in again. They may
    /// have deleted the e-mail with the original link.
    pub(crate) fn resubscribe_offer(
        &self,
        texts: Texts,
        to: &EmailAddress,
        details: &PerformanceDetails,
    ) -> Result<Option<(String, String)>, Problem> {
        let seller = OrganizationId::from_owner(details.event.stamp.owner);
        let link = resubscribe_link(&self.0.replica, to, seller)?;
        Ok(link.map(|link| {
            (texts.t("email-resubscribe").into_owned(), self.seller_unsubscribe_url(&link, seller))
        }))
    }

    fn seller_unsubscribe_url(&self, link: &UnsubscribeLink, seller: OrganizationId) -> String {
        format!("{}~{seller}", self.unsubscribe_url(link))
    }

    fn unsubscribe_url(&self, link: &UnsubscribeLink) -> String {
        format!("{}/letters/{}", self.0.shop_url(), link.token(&self.0.request_secret))
    }

    async fn compose_reminder(
        &self,
        texts: Texts,
        held: &HeldTickets,
        draft: &MessageDraft,
    ) -> Result<Option<EmailContent>, Problem> {
        let page_context = self.load_attendance(texts, held, false, draft, receives_reminders).await?;
        let Some(mut page_context) = page_context.filter(|page_context| !page_context.is_cancelled()) else {
            return Ok(None);
        };
        let schedule = page_context.showing.performance.schedule;
        let day = |at_ms: u64| texts.format_time(at_ms, &page_context.showing.zone, 0).date;
        let now_ms = self.0.now_ms();
        if schedule.starts_at_ms <= now_ms {
            return Ok(None);
        }
        // A show after midnight tonight must not be announced as tomorrow's.
        let starts = format_program_day(texts, schedule.starts_at_ms, &page_context.showing.zone, 0).date;
        let key = match () {
            () if starts == day(now_ms) => "letter-today",
            () if starts == day(now_ms + DAY_MS) => "letter-tomorrow",
            () => "notification-reminder",
        };
        let title = texts.with(key, "title", &page_context.showing.event.facts.title);
        page_context.view.fetch_attendees(&self.0).await?;
        let order = &page_context.view.leading_item().order;
        let transferred = held.transferred.and_then(|index| order.tickets.get(usize::from(index)));
        let holder = transferred.map_or_else(|| Some(buyer_credentials(order)), holder_credentials);
        let Some(holder) = holder else { return Ok(None) };
        let tickets = self.embedded_tickets(texts, &page_context.view, &holder, held.transferred).await?;
        Ok(Some(EmailContent {
            paragraphs: vec![texts.t("letter-reminder-words").into_owned()],
            starts_with_dates: true,
            tickets,
            ..page_context.into_email_content(&self.0, texts, title, DatesPurpose::Visit)
        }))
    }

    async fn compose_announcement(
        &self,
        texts: Texts,
        (held, to_buyer): (&HeldTickets, bool),
        message: &Message,
        text: &str,
    ) -> Result<Option<EmailContent>, Problem> {
        let counts: fn(&Order, usize) -> bool = |order, index| receives_announcements(&order.tickets[index]);
        let page_context = self.load_attendance(texts, held, to_buyer, &message.draft, counts).await?;
        let Some(page_context) = page_context else { return Ok(None) };
        let is_cancelled = page_context.is_cancelled();
        // A message queued before the cancellation assumes that the performance takes place. The cancellation
        // is the performance's last update.
        if is_cancelled && message.written_ms < page_context.showing.performance.stamp.updated_ms {
            return Ok(None);
        }
        let title = texts.with("letter-announcement", "title", &page_context.showing.event.facts.title);
        let said = text.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned);
        let paragraphs = std::iter::once(texts.t("letter-announcement-words").into_owned()).chain(said);
        let mut content = page_context.into_email_content(&self.0, texts, title, DatesPurpose::Change);
        content.paragraphs = paragraphs.collect();
        if is_cancelled {
            content.action = None;
            content.foot = texts.t("letter-former-holder-foot").into_owned();
        }
        Ok(Some(content))
    }

    fn compose_follower_email(&self, texts: Texts, performances: &[PerformanceId]) -> Option<EmailContent> {
        let dates = performances
            .iter()
            .filter_map(|performance| render_performance_line(&self.0, texts, *performance));
        let dates = dates.map(|date| EmailListItem {
            words: date.words,
            link: date.path.map(|path| format!("{}{path}", self.0.shop_url())),
        });
        let facts: Vec<EmailListItem> = dates.collect();
        (!facts.is_empty()).then(|| EmailContent {
            paragraphs: vec![texts.t("letter-news-words").into_owned()],
            facts,
            foot: texts.t("letter-news-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.t("letter-news").into_owned())
        })
    }

    /// Composes the waitlist e-mail that tickets are available. Returns `None` if they no longer are.
    fn compose_waitlist_email(
        &self,
        texts: Texts,
        id: PerformanceId,
    ) -> Result<Option<EmailContent>, Problem> {
        let showing =
            self.0.selling.performance_details(id).ok_or_else(|| Problem::not_found("performance"))?;
        let is_off = showing.performance.status == PerformanceStatus::Cancelled;
        let is_put_off = self.0.now_ms() < showing.performance.schedule.on_sale_from_ms;
        if is_off
            || is_put_off
            || self.0.selling.is_online_sale_stopped(id)
            || self.0.selling.public_availability(id).has_none_left()
        {
            return Ok(None);
        }
        let date = render_performance_line(&self.0, texts, id).map(|date| EmailListItem::from(date.words));
        let page = format!("{}/performances/{id}", self.0.shop_url());
        Ok(Some(EmailContent {
            paragraphs: vec![texts.t("letter-returned-words").into_owned()],
            facts: date.into_iter().collect(),
            action: Some((texts.t("letter-returned-see").into_owned(), page)),
            branding: Some(EmailBranding::for_seller(&self.0, texts, &showing, None)),
            foot: texts.t("letter-returned-foot").into_owned(),
            ..EmailContent::with_title(
                texts,
                texts.with("letter-returned", "title", &showing.event.facts.title),
            )
        }))
    }

    /// Composes the waitlist e-mail that the performance is canceled. Fails until this node's catalog has the
    /// cancellation, so that the e-mail is retried.
    fn compose_waitlist_cancellation(
        &self,
        texts: Texts,
        id: PerformanceId,
    ) -> Result<EmailContent, Problem> {
        let foot = texts.t("letter-waitlist-cancelled-foot").into_owned();
        Ok(EmailContent { foot, ..compose_cancellation(&self.0, texts, id)? })
    }

    /// Loads the performance and seats of a ticket holder. Returns `None` if the recipient holds or, with
    /// `to_buyer`, bought no ticket whose index `counts` accepts.
    async fn load_attendance(
        &self,
        texts: Texts,
        held: &HeldTickets,
        to_buyer: bool,
        draft: &MessageDraft,
        counts: fn(&Order, usize) -> bool,
    ) -> Result<Option<AttendanceDetails>, Problem> {
        let to = &draft.to;
        let unknown = || Problem::not_found("order");
        let order = self.fetch_order_for(draft, held.order).await?;
        let showing = self.0.selling.performance_details_or_draft(order.performance).ok_or_else(unknown)?;
        let is_theirs = |(index, ticket): &(usize, &Ticket)| match held.transferred {
            None if to_buyer => has_email(&order.buyer, to),
            Some(transferred) => *index == usize::from(transferred),
            None => ticket.transferred.is_none(),
        };
        // The ticket may have been transferred while the e-mail was queued. Only its current holder may
        // receive the link that grants access to it.
        let has = |(_index, ticket): &(usize, &Ticket)| to_buyer || has_email(order.holder(ticket), to);
        let places = order
            .tickets
            .iter()
            .enumerate()
            .filter(|(index, _ticket)| counts(&order, *index))
            .filter(is_theirs)
            .filter(has);
        let tickets: Vec<usize> = places.map(|(index, _ticket)| index).collect();
        let view = self.holder_view(texts, &order, &tickets)?;
        let page = self.holder_url(&order, held);
        let branding = EmailBranding::for_seller(&self.0, texts, &showing, Some(&order));
        Ok((!tickets.is_empty()).then_some(AttendanceDetails { showing, view, page, branding }))
    }

    fn holder_url(&self, order: &Order, held: &HeldTickets) -> String {
        let transferred = held.transferred.and_then(|index| self.transferred_ticket_url(order, index));
        transferred.unwrap_or_else(|| self.booking_url(order))
    }

    /// Returns the URL of a transferred ticket for its recipient, or `None` if it was not transferred.
    pub(crate) fn transferred_ticket_url(&self, order: &Order, index: u8) -> Option<String> {
        let transferred = order.tickets.get(usize::from(index))?.transferred.as_ref()?;
        let page = format!("{}/tickets/{}", self.0.shop_url(), order.id.ticket(index));
        Some(match transferred.holder.account {
            Some(_account) => page,
            None => format!("{page}?key={}", guest_tokens::encode(transferred.secret)),
        })
    }
}

const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// The performance a ticket holder is attending, and their seats.
struct AttendanceDetails {
    showing: PerformanceDetails,
    view: PurchaseDetails,
    page: String,
    branding: EmailBranding,
}

impl AttendanceDetails {
    fn is_cancelled(&self) -> bool {
        self.showing.performance.status == PerformanceStatus::Cancelled
    }

    fn into_email_content(
        self,
        app: &App,
        texts: Texts,
        title: String,
        purpose: DatesPurpose,
    ) -> EmailContent {
        let Self { view, page, branding, .. } = self;
        EmailContent {
            dates: EmailDates::new(app, texts, &view, purpose),
            action: Some((texts.t("letter-see-tickets").into_owned(), page)),
            branding: Some(branding),
            foot: texts.t("letter-holder-foot").into_owned(),
            ..EmailContent::with_title(texts, title)
        }
    }
}

/// Announces a canceled performance to a person without tickets. Fails until this node's catalog has the cancellation.
pub(crate) fn compose_cancellation(
    app: &App,
    texts: Texts,
    id: PerformanceId,
) -> Result<EmailContent, Problem> {
    let showing = app.selling.performance_details(id);
    let showing = showing
        .filter(|showing| showing.performance.status == PerformanceStatus::Cancelled)
        .ok_or_else(|| Problem::not_found("performance"))?;
    let starts = format_start(texts, showing.performance.schedule.starts_at_ms, &showing.zone, 0).text;
    let reason = Some(&showing.performance.cancelled_because).filter(|reason| !reason.is_empty());
    Ok(EmailContent {
        paragraphs: reason
            .into_iter()
            .map(|reason| texts.with("letter-off-words", "reason", reason))
            .collect(),
        facts: vec![starts.into(), format_venue(&showing).into()],
        branding: Some(EmailBranding::for_seller(app, texts, &showing, None)),
        ..EmailContent::with_title(texts, texts.with("letter-off", "title", &showing.event.facts.title))
    })
}
