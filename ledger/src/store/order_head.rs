//! Reads the first fields of a stored order, without building its tickets, refunds and postings.

use std::fmt;

use serde::de::{Deserialize, Deserializer, Error, IgnoredAny, SeqAccess, Visitor};

use crate::ids::{EventId, OrderId, PerformanceId};
use crate::orders::order::OrderStatus;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::tables::read_record;

impl Reader<'_> {
    /// Returns the event and performance of an order that [has seats](OrderStatus::has_seats).
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn ordered_performance(&self, id: OrderId) -> Result<Option<(EventId, PerformanceId)>, FatalError> {
        let head: Option<OrderHead> = read_record(self.orders_table()?, id.0)?;
        Ok(head.filter(|head| head.status.has_seats()).map(|head| (head.event, head.performance)))
    }
}

impl OrderStatus {
    /// Returns whether the order is booked, or holds its seats while its payment is pending.
    #[must_use]
    pub const fn has_seats(self) -> bool {
        matches!(self, Self::AwaitingPayment | Self::Booked)
    }
}

struct OrderHead {
    performance: PerformanceId,
    event: EventId,
    status: OrderStatus,
}

impl<'de> Deserialize<'de> for OrderHead {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(HeadVisitor)
    }
}

struct HeadVisitor;

impl<'de> Visitor<'de> for HeadVisitor {
    type Value = OrderHead;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an order")
    }

    /// The fields of [`Order`](crate::Order) are stored in the order of their declaration, which never changes.
    fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<OrderHead, A::Error> {
        let _id: IgnoredAny = next_field(&mut fields)?;
        let performance = next_field(&mut fields)?;
        let event = next_field(&mut fields)?;
        let _hold: IgnoredAny = next_field(&mut fields)?;
        let _buyer: IgnoredAny = next_field(&mut fields)?;
        let _secret: IgnoredAny = next_field(&mut fields)?;
        let _placed_at_ms: IgnoredAny = next_field(&mut fields)?;
        let status = next_field(&mut fields)?;
        while fields.next_element::<IgnoredAny>()?.is_some() {}
        Ok(OrderHead { performance, event, status })
    }
}

fn next_field<'de, T: Deserialize<'de>, A: SeqAccess<'de>>(fields: &mut A) -> Result<T, A::Error> {
    fields.next_element()?.ok_or_else(|| A::Error::custom("an order has too few fields"))
}
