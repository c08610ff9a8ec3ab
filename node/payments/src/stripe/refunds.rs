//! Lists the refunds of one payment.

use form_urlencoded::Serializer;
use serde::Deserialize;

use super::wire::{RefundList, RefundObject};
use super::{PAGE_SIZE_MAX, Stripe, error_for_status};
use crate::gateway::validate_path_segment;
use crate::{GatewayError, IntentId, Refund};

#[derive(Deserialize)]
struct BalanceObject {
    /// In Unix seconds.
    created: i64,
}

impl Stripe {
    /// Returns one page of a payment's refunds, newest first.
    pub(super) async fn list_refunds(
        &self,
        intent: &IntentId,
        after: Option<&str>,
    ) -> Result<RefundList, GatewayError> {
        let query = Serializer::new(String::new())
            .append_pair("payment_intent", intent.as_str())
            .append_pair("limit", PAGE_SIZE_MAX)
            .extend_pairs(after.map(|last| ("starting_after", last)))
            .finish();
        let answer = self.get(&format!("/v1/refunds?{query}")).await?;
        error_for_status(&answer)?.json()
    }

    /// Returns all of a payment's refunds, oldest first.
    pub(super) async fn all_refunds(&self, intent: &IntentId) -> Result<Vec<RefundObject>, GatewayError> {
        let mut refunds: Vec<RefundObject> = Vec::new();
        loop {
            let after = refunds.last().map(|last| last.id.as_str());
            let RefundList { data, has_more } = self.list_refunds(intent, after).await?;
            let is_last = !has_more || data.is_empty();
            refunds.extend(data);
            if is_last {
                refunds.reverse();
                return Ok(refunds);
            }
        }
    }

    pub(super) async fn list_refund_history(&self, intent: IntentId) -> Result<Vec<Refund>, GatewayError> {
        let refunds = self.all_refunds(&intent).await?;
        let has_several = refunds.len() > 1;
        let mut dated = Vec::with_capacity(refunds.len());
        for refund in refunds {
            let failed_at_s = if has_several { self.failure_time_s(&refund).await? } else { None };
            dated.push((failed_at_s.unwrap_or(refund.created), Refund::try_from(refund)?));
        }
        // The sort is stable, so a failure precedes a replacement that was created in the same second.
        dated.sort_by_key(|(at_s, _refund)| *at_s);
        Ok(dated.into_iter().map(|(_at_s, refund)| refund).collect())
    }

    /// Stripe dates a failure only by its balance transaction. Expanding that in the list would fail the whole request
    /// for a key without the permission.
    async fn failure_time_s(&self, refund: &RefundObject) -> Result<Option<i64>, GatewayError> {
        let Some(id) = &refund.failure_balance_transaction else { return Ok(None) };
        let answer = self.get(&format!("/v1/balance_transactions/{}", validate_path_segment(id)?)).await;
        match answer.and_then(|answer| error_for_status(&answer)?.json::<BalanceObject>()) {
            Ok(transaction) => Ok(Some(transaction.created)),
            Err(error @ (GatewayError::Unauthorized { .. } | GatewayError::Refused { .. })) => {
                tracing::warn!(refund = refund.id, %error, "failed to read when a refund failed, so an unrelated \
                 dashboard refund may count as its replacement; give the API key read access to the balance");
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }
}
