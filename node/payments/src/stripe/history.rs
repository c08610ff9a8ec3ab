//! Lists payment intents, refunds and disputes by creation time. Unlike events, which Stripe keeps for 30 days, these
//! lists have no age limit. Unlike balance transactions, they are in the payment's currency and need no further
//! permission.

use std::ops::Range;

use form_urlencoded::Serializer;
use jiff::Timestamp;
use serde_json::{Value, from_value};

use super::wire::{DisputeObject, EventList, IntentObject, RefundObject};
use super::{PAGE_SIZE_MAX, Stripe, error_for_status};
use crate::{
    DatedEvent, DatedEventPage, Dispute, EventId, EventKind, GatewayError, GatewayEvent, Intent, Refund,
};

const INTENTS: &str = "payment_intents";
const REFUNDS: &str = "refunds";
const DISPUTES: &str = "disputes";
/// How long before the requested time a dispute may have been opened and still be decided within it.
const DISPUTE_LOOKBACK_S: i64 = 180 * 86_400;

impl Stripe {
    /// Returns one page of the three lists, which are read in turn. A cursor is a list's name, a slash, and the id of
    /// the last object that was read there, if any.
    pub(super) async fn list_history(
        &self,
        time: Range<Timestamp>,
        after: Option<EventId>,
    ) -> Result<DatedEventPage, GatewayError> {
        let cursor = after.as_ref().and_then(|cursor| cursor.as_str().split_once('/'));
        let (list, following, last) = match cursor {
            Some((DISPUTES, last)) => (DISPUTES, None, last),
            Some((REFUNDS, last)) => (REFUNDS, Some(DISPUTES), last),
            Some((_intents, last)) => (INTENTS, Some(REFUNDS), last),
            None => (INTENTS, Some(REFUNDS), ""),
        };
        let lookback_s = if list == DISPUTES { DISPUTE_LOOKBACK_S } else { 0 };
        let query = Serializer::new(String::new())
            .append_pair("created[gte]", &(time.start.as_second() - lookback_s).max(0).to_string())
            .append_pair("created[lte]", &time.end.as_second().to_string())
            .append_pair("limit", PAGE_SIZE_MAX)
            .extend_pairs((!last.is_empty()).then_some(("starting_after", last)))
            .finish();
        let answer = self.get(&format!("/v1/{list}?{query}")).await?;
        let EventList { data, has_more } = error_for_status(&answer)?.json()?;
        let next = match data.last().and_then(|object| object["id"].as_str()) {
            Some(id) if has_more => Some(format!("{list}/{id}")),
            Some(_) | None => following.map(|following| format!("{following}/")),
        };
        let events = data.into_iter().filter_map(|object| to_dated_event(list, object)).collect();
        Ok(DatedEventPage { events, next: next.map(EventId::new) })
    }
}

/// Describes an object's current state. Returns `None` if it is malformed or an intent that Marquee did not create.
fn to_dated_event(list: &str, object: Value) -> Option<DatedEvent> {
    let id = EventId::new(object["id"].as_str()?);
    let created_ms = object["created"].as_i64()?.saturating_mul(1_000);
    let (intent, order, kind, intent_amount) = match list {
        DISPUTES => {
            let dispute = Dispute::try_from(from_value::<DisputeObject>(object).ok()?).ok()?;
            (dispute.intent.clone(), None, EventKind::Dispute(dispute), None)
        }
        REFUNDS => {
            let object: RefundObject = from_value(object).ok()?;
            let order = object.metadata.order.clone();
            let refund = Refund::try_from(object).ok()?;
            (refund.intent.clone(), order, EventKind::Refund(refund), None)
        }
        _intents => {
            let intent = Intent::try_from(from_value::<IntentObject>(object).ok()?).ok()?;
            (intent.id, Some(intent.order), EventKind::Intent(intent.status), Some(intent.amount))
        }
    };
    Some(DatedEvent { event: GatewayEvent { id, intent, order, kind }, created_ms, intent_amount })
}
