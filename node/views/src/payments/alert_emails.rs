//! E-mails that notify organizers of payment disputes, and of refunds that need a decision.

use marquee_ledger::orders::order::{GatewayRefundState, RefundStatus};
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::problem::Problem;
use marquee_state::messages::RefundAlert;
use marquee_texts::Texts;

use crate::messaging::emails::{EmailContent, MessageComposer};
use crate::messaging::notification_text::refund_alert_title_key;
use crate::refunds::refund_text::describe_dispute_effects;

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
        let order = self.fetch_alerted_order(id).await?;
        let is_it = |status: &RefundStatus| matches!(status, RefundStatus::AtGateway { name: known, act: stands } if known == name && *stands == act);
        let Some(dispute) = order.refunds.iter().find(|refund| is_it(&refund.status)) else {
            return Ok(None);
        };
        let (title, words) = match act {
            GatewayRefundState::Disputed => ("letter-disputed", "letter-disputed-words"),
            GatewayRefundState::DisputeWon => ("letter-dispute-won", "letter-dispute-won-words"),
            // Below feature level 9, the stored amount can be lower than the chargeback.
            GatewayRefundState::DisputeLost if dispute.is_legacy_chargeback() => {
                ("letter-dispute-lost", "letter-dispute-lost-unknown")
            }
            GatewayRefundState::DisputeLost => ("letter-dispute-lost", "letter-dispute-lost-words"),
            GatewayRefundState::Refunded | GatewayRefundState::RefundFailed => return Ok(None),
        };
        let mut paragraphs = vec![texts.with(words, "amount", texts.money(dispute.amount, order.currency))];
        let purchase = self.fetch_records(id).await?.and_then(|records| records.state);
        paragraphs.extend(describe_dispute_effects(texts, &order, purchase.as_ref()));
        if act == GatewayRefundState::Disputed {
            paragraphs.push(texts.t("letter-disputed-answer").into_owned());
        }
        self.organizer_email(texts, &order, title, paragraphs).map(Some)
    }

    /// Composes the e-mail for a refund alert. Returns `None` if the problem has been resolved.
    pub(crate) async fn compose_refund_alert(
        &self,
        texts: Texts,
        id: OrderId,
        alert: RefundAlert,
    ) -> Result<Option<EmailContent>, Problem> {
        let order = self.fetch_alerted_order(id).await?;
        if !alert.applies_to(&order) {
            return Ok(None);
        }
        let (key, amount) = match alert {
            RefundAlert::Failed(refund) => {
                ("letter-alert-failed-words", order.refunds[usize::from(refund.0)].amount)
            }
            RefundAlert::TicketsStillValid => ("letter-alert-still-valid-words", order.total),
        };
        let words = texts.with(key, "amount", texts.money(amount, order.currency));
        self.organizer_email(texts, &order, refund_alert_title_key(alert), vec![words]).map(Some)
    }

    /// Fails if the order is unknown, so that the e-mail is retried. A node that has just started may not
    /// know it yet.
    async fn fetch_alerted_order(&self, id: OrderId) -> Result<Order, Problem> {
        self.fetch_orders(vec![id]).await?.pop().ok_or_else(|| Problem::not_found("order"))
    }

    fn organizer_email(
        &self,
        texts: Texts,
        order: &Order,
        title_key: &str,
        paragraphs: Vec<String>,
    ) -> Result<EmailContent, Problem> {
        let showing = self.0.selling.performance_details_or_draft(order.performance);
        let showing = showing.ok_or_else(|| Problem::not_found("order"))?;
        let starts = texts.format_time(showing.performance.schedule.starts_at_ms, &showing.zone, 0);
        let number = format!("{}: {}", texts.t("booking-number"), BookingNumber::from(order.id));
        Ok(EmailContent {
            paragraphs,
            facts: vec![starts.text.into(), number.into()],
            action: Some((
                texts.t("letter-see-order").into_owned(),
                format!("{}/organizer/orders/{}", self.0.shop_url(), order.id),
            )),
            foot: texts.t("letter-organizer-foot").into_owned(),
            ..EmailContent::with_title(texts, texts.with(title_key, "title", &showing.event.facts.title))
        })
    }
}
