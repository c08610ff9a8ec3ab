//! The subscriber's copy of a notice about a renewal that another person has paid. It has no link, ticket, booking number
//! or amount, and does not name the payer.

use marquee_ledger::OrderId;
use marquee_ledger::change::OrderNotice;
use marquee_services::packages::subscriber_notices::PaidSubscriberQuery;
use marquee_services::problem::Problem;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::has_email;
use marquee_state::partition::Partition;
use marquee_texts::Texts;

use crate::catalog::start_text::format_start;
use crate::messaging::email_branding::EmailBranding;
use crate::messaging::email_dates::format_item;
use crate::messaging::emails::{EmailContent, MessageComposer};
use crate::messaging::notification_text::describe_venue_change;

impl MessageComposer {
    /// Returns `None` if the recipient is no longer the subscriber, or if the rescheduling was reverted.
    pub(crate) async fn compose_subscriber_notice(
        &self,
        texts: Texts,
        to: &EmailAddress,
        id: OrderId,
        notice: OrderNotice,
        queued_ms: u64,
    ) -> Result<Option<EmailContent>, Problem> {
        let replica = &self.0.replica;
        let venue = Partition::Venue(id.partition());
        let subscriber = replica.context().query_owner(replica.id(), venue, PaidSubscriberQuery(id)).await?;
        if !subscriber.is_some_and(|subscriber| has_email(&subscriber, to)) {
            return Ok(None);
        }
        let order = self.fetch_orders(vec![id]).await?.pop().ok_or_else(|| Problem::not_found("order"))?;
        let view = self.holder_view(texts, &order, &[])?;
        let item = view.leading_item();
        let details = &item.performance;
        self.require_venue_change(details, notice, queued_ms)?;
        let (title_key, mut paragraphs) = if let OrderNotice::Moved { from_ms } = notice {
            if !self.is_rescheduled(details, from_ms, queued_ms)? {
                return Ok(None);
            }
            let before = format_start(texts, from_ms, &details.zone, 0).text;
            ("letter-moved", vec![texts.with("letter-moved-words", "before", before)])
        } else if let OrderNotice::VenueChanged(change) = notice {
            ("letter-venue-changed", describe_venue_change(texts, details, change))
        } else {
            ("letter-cancelled", vec![texts.t("email-subscriber-canceled").into_owned()])
        };
        paragraphs.insert(0, format_item(texts, item));
        paragraphs.push(texts.t("email-subscriber-payer").into_owned());
        Ok(Some(EmailContent {
            paragraphs,
            foot: texts.t("email-subscriber-foot").into_owned(),
            branding: Some(EmailBranding::for_seller(&self.0, texts, details, Some(&order))),
            ..EmailContent::with_title(texts, texts.with(title_key, "title", &item.title))
        }))
    }
}
