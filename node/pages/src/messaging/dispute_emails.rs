//! E-mails that notify organizers of payment disputes.

use marquee_http::Problem;
use marquee_ledger::order::{GatewayRefundState, RefundStatus};
use marquee_ledger::{BookingNumber, OrderId};
use marquee_texts::Texts;

use crate::messaging::emails::{EmailContent, MessageComposer};

impl MessageComposer {
    /// Composes the e-mail for a dispute or its outcome. Returns `None` if the dispute has changed state
    /// since the e-mail was queued, because the new state triggers its own e-mail.
    pub(crate) async fn compose_dispute_email(
        &self,
        texts: Texts,
        id: OrderId,
        name: &str,
        act: GatewayRefundState,
    ) -> Result<Option<EmailContent>, Problem> {
        // A node that has just started may not know the order yet. Return an error, so that the e-mail is
        // retried later.
        let unknown = || Problem::not_found("order");
        let order = self.fetch_orders(vec![id]).await?.pop().ok_or_else(unknown)?;
        let showing = self.0.selling.performance_details_or_draft(order.performance).ok_or_else(unknown)?;
        let is_it = |status: &RefundStatus| matches!(status, RefundStatus::AtGateway { name: known, act: stands } if known == name && *stands == act);
        let Some(dispute) = order.refunds.iter().find(|refund| is_it(&refund.status)) else {
            return Ok(None);
        };
        let (title, words) = match act {
            GatewayRefundState::Disputed => ("letter-disputed", "letter-disputed-words"),
            GatewayRefundState::DisputeWon => ("letter-dispute-won", "letter-dispute-won-words"),
            GatewayRefundState::DisputeLost => ("letter-dispute-lost", "letter-dispute-lost-words"),
            GatewayRefundState::Refunded | GatewayRefundState::RefundFailed => return Ok(None),
        };
        let amount = texts.money(dispute.amount, order.currency);
        let answer =
            (act == GatewayRefundState::Disputed).then(|| texts.t("letter-disputed-answer").into_owned());
        let starts = texts.format_time(showing.performance.schedule.starts_at_ms, &showing.zone, 0);
        let number = format!("{}: {}", texts.t("booking-number"), BookingNumber::from(id));
        Ok(Some(EmailContent {
            paragraphs: std::iter::once(texts.with(words, "amount", amount)).chain(answer).collect(),
            facts: vec![starts.text.into(), number.into()],
            action: Some((
                texts.t("letter-see-order").into_owned(),
                format!("{}/organizer/orders/{id}", self.0.public_url),
            )),
            foot: texts.t("letter-organizer-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.with(title, "title", &showing.event.facts.title))
        }))
    }
}
