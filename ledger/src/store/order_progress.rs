//! Reads the status of a stored order without decoding its buyer, tickets and postings.

use redb::ReadableTable;
use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::ids::OrderId;
use crate::orders::order::{Order, OrderStatus, PaymentStatus};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::record;
use crate::store::tables::{IdKey, id_key};

/// The MessagePack marker of an array with a 16-bit length, which is how an order is stored.
const ARRAY_16: u8 = 0xdc;
/// The number of fields of [`Order`] before `status`. Stored fields never change their position.
const FIELDS_BEFORE_STATUS: usize = 7;

impl Reader<'_> {
    /// Returns the status of an order and of its payment. Much cheaper than [`order`](Self::order).
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn order_progress(&self, id: OrderId) -> Result<Option<(OrderStatus, PaymentStatus)>, FatalError> {
        read_order_progress(self.orders_table()?, id)
    }
}

pub(crate) fn read_order_progress(
    table: &impl ReadableTable<&'static IdKey, &'static [u8]>,
    id: OrderId,
) -> Result<Option<(OrderStatus, PaymentStatus)>, FatalError> {
    table.get(&id_key(id.0))?.map(|bytes| decode_progress(bytes.value())).transpose()
}

pub(crate) fn decode_progress(stored: &[u8]) -> Result<(OrderStatus, PaymentStatus), FatalError> {
    let content = record::verify_checksum(stored)?;
    if let [ARRAY_16, _, _, fields @ ..] = content
        && let Ok(progress) = decode_leading_fields(fields)
    {
        return Ok(progress);
    }
    let order: Order = record::decode_without_checksum(content)?;
    Ok((order.status, order.payment))
}

fn decode_leading_fields(fields: &[u8]) -> Result<(OrderStatus, PaymentStatus), rmp_serde::decode::Error> {
    let mut decoder = rmp_serde::Deserializer::from_read_ref(fields);
    for _field in 0..FIELDS_BEFORE_STATUS {
        IgnoredAny::deserialize(&mut decoder)?;
    }
    let status = OrderStatus::deserialize(&mut decoder)?;
    let _choice = IgnoredAny::deserialize(&mut decoder)?;
    Ok((status, PaymentStatus::deserialize(&mut decoder)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_leading_fields_are_decoded_but_the_whole_record_is_verified() {
        let status = OrderStatus::Booked;
        let payment = PaymentStatus::Captured { at_ms: 5 };
        let fields = (1_u128, 0, 0, 0, ("ann", 1), 0, 0, status, ("card", 2), &payment, 0, 0, 0, 0, 0, 7);
        let mut stored = record::encode(&fields);
        assert_eq!(decode_progress(&stored).unwrap(), (status, payment));
        let last_field = stored.len() - record::CHECKSUM_BYTES - 1;
        stored[last_field] ^= 1;
        assert!(decode_progress(&stored).is_err());
    }
}
