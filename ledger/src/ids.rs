//! Time-ordered ids that encode their owner, so that any node can route a request by id.
//!
//! Every id has 128 bits: a 48-bit Unix time in milliseconds, a 32-bit owner (a venue number or an account
//! shard), a 40-bit counter and an 8-bit ordinal. Newer ids sort later, so tables keyed by id grow at the
//! end. A ticket id is its order's id plus an ordinal, so finding the order needs no extra lookup. The text
//! form is a type prefix followed by 26 characters of Crockford's base 32.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Maximum number of tickets in an order. A ticket's number must fit in the last 8 bits of its id, where 0
/// denotes the order itself.
pub const TICKETS_PER_ORDER_MAX: usize = 200;

/// Largest value of an id's 40-bit counter.
pub(crate) const COUNTER_MAX: u64 = 0xff_ffff_ffff;

const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
const PREFIX_LEN: usize = 4;
const ENCODED_LEN: usize = 26;
/// The position of each byte in `ALPHABET`.
const DIGIT_VALUES: [Option<u8>; 256] = {
    let mut values = [None; 256];
    let mut value = 0;
    while value < ALPHABET.len() {
        values[ALPHABET[value] as usize] = Some(value as u8);
        value += 1;
    }
    values
};

/// Packs the parts of an id. `millis` is truncated to 48 bits and `counter` to 40.
#[must_use]
pub const fn pack(millis: u64, owner: u32, counter: u64, ordinal: u8) -> u128 {
    ((millis as u128 & 0xffff_ffff_ffff) << 80)
        | ((owner as u128) << 48)
        | (((counter & COUNTER_MAX) as u128) << 8)
        | ordinal as u128
}

/// Error for text that is not an id of the expected type.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not an id of this kind: it starts with {prefix:?} and 26 letters and digits follow")]
pub struct NotAnId {
    /// The expected prefix, including the underscore.
    pub prefix: &'static str,
}

macro_rules! id {
    ($(#[$doc:meta])* $name:ident, $prefix:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub u128);

        impl $name {
            /// Prefix of the id's text form.
            pub const PREFIX: &'static str = concat!($prefix, "_");

            /// Builds an id from its parts. See the module documentation for the layout.
            #[must_use]
            pub const fn from_parts(millis: u64, owner: u32, counter: u64) -> Self {
                Self(pack(millis, owner, counter, 0))
            }

            /// Returns the id's creation time, in Unix milliseconds.
            #[must_use]
            pub const fn millis(self) -> u64 {
                (self.0 >> 80) as u64
            }

            /// Returns the owner field: the venue number or account shard that determines which group stores
            /// the object.
            #[must_use]
            pub const fn partition(self) -> u32 {
                (self.0 >> 48) as u32
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write_id(f, Self::PREFIX, self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write_id(f, Self::PREFIX, self.0)
            }
        }

        impl FromStr for $name {
            type Err = NotAnId;

            fn from_str(text: &str) -> Result<Self, NotAnId> {
                parse_id(text, Self::PREFIX).map(Self).ok_or(NotAnId { prefix: Self::PREFIX })
            }
        }

        const _: () = assert!($name::PREFIX.len() == PREFIX_LEN);

        marquee_schema::scalar!($name);

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                if serializer.is_human_readable() {
                    serializer.collect_str(self)
                } else {
                    serializer.serialize_bytes(&self.0.to_be_bytes())
                }
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                if deserializer.is_human_readable() {
                    deserializer.deserialize_str(TextIdVisitor(Self::PREFIX)).map(Self)
                } else {
                    let id = deserializer.deserialize_bytes(BinaryIdVisitor)?;
                    crate::operations::migration::observe_decoded_id(Self::PREFIX, id);
                    Ok(Self(id))
                }
            }
        }
    };
}

id!(/** Id of a venue, such as a theater or arena. The owner field is the venue's number. */ VenueId, "ven");
id!(/** Id of a hall in a venue. */ HallId, "hal");
id!(/** Id of an event: a movie, concert, play or match. */ EventId, "evt");
id!(/** Id of a performance: one showing of an event in one hall. */ PerformanceId, "prf");
id!(/** Id of a price list. All its bits are random, and it is looked up within its organization. */ PriceListId, "prl");
id!(/** Id of a package of performances. The owner field is the venue's number. */ PackageId, "pkg");
id!(/** Id of a subscriber's renewal. It is looked up within its package. */ RenewalId, "rnw");
id!(/** Id of a hold: seats reserved for one customer until an expiry time. */ HoldId, "hld");
id!(/** Id of an order. */ OrderId, "ord");
id!(/** Id of a gift card, credit or pass. The owner field is the venue's number. */ CardId, "crd");
id!(/** Id of a seller's customer at a venue. The owner field is the venue's number. */ CustomerId, "cus");
id!(/** Id of an import of orders. It is looked up within its seller and venue. */ ImportId, "imp");
id!(/** Id of a ticket: its order's id plus an ordinal. */ TicketId, "tkt");
id!(/** Id of a user account. The owner field is the account shard. */ AccountId, "acc");
id!(/** Id of an organization. The owner field is the account shard that stores its webhooks and messages. */ OrganizationId, "org");
id!(/** Id of a support conversation. The owner field is the account shard, as in the id of a user account. */ ConversationId, "cnv");
id!(/** Id of a box office. The counter is the venue's number. The owner is the venue, or a branch's group. */ OfficeId, "off");
id!(/** Id of a till: its office's id, with the till number above the venue number. */ TillId, "til");
id!(/** Id of an allotment: seats that a branch has the right to sell. */ AllotmentId, "alt");

/// Flag in an id's owner field. If it is set, the remaining bits are a group number instead of a venue
/// number.
pub const GROUP_PARTITION_FLAG: u32 = 1 << 31;
/// Bit offset of the till number in a till id.
const TILL_SHIFT: u32 = 40;

impl OrganizationId {
    /// Returns the organization that a stored `owner` field names.
    #[must_use]
    pub const fn from_owner(owner: AccountId) -> Self {
        Self(owner.0)
    }

    /// Returns the id as it is stored in `owner` fields. No account needs to exist with this id.
    #[must_use]
    pub const fn owner(self) -> AccountId {
        AccountId(self.0)
    }
}

impl OfficeId {
    /// Returns the id of the venue's own box office, as opposed to a branch.
    #[must_use]
    pub const fn for_venue(venue: u32) -> Self {
        Self::from_parts(0, venue, venue as u64)
    }

    /// Returns the number of the venue that this office sells for.
    #[must_use]
    pub const fn venue(self) -> u32 {
        (self.0 >> 8) as u32
    }

    /// Returns whether this is the venue's own box office and not a branch.
    #[must_use]
    pub const fn is_venue_office(self) -> bool {
        self.0 == Self::for_venue(self.venue()).0 && self.group().is_none()
    }

    /// Returns the number of the group that hosts this branch, or `None` for a venue's own office.
    #[must_use]
    pub const fn group(self) -> Option<u32> {
        self.partition().checked_sub(GROUP_PARTITION_FLAG)
    }

    /// Returns the id of this office's till with the given number. Till numbers start at 1.
    #[must_use]
    pub const fn till(self, number: u8) -> TillId {
        TillId(self.0 | (number as u128) << TILL_SHIFT)
    }
}

impl TillId {
    /// Returns the office that the till belongs to.
    #[must_use]
    pub const fn office(self) -> OfficeId {
        OfficeId(self.0 & !(0xff << TILL_SHIFT))
    }

    /// Returns the till's number within its office.
    #[must_use]
    pub const fn number(self) -> u8 {
        (self.0 >> TILL_SHIFT) as u8
    }
}

impl PerformanceId {
    /// Returns the id of the box office at the performance's venue, as opposed to a branch.
    #[must_use]
    pub const fn office(self) -> OfficeId {
        OfficeId::for_venue(self.partition())
    }
}

impl AllotmentId {
    /// Returns the id reserved for a branch's sale from this allotment, given the sale's zero-based number.
    /// All of these ids have the allotment's timestamp, so they sort by `number`.
    #[must_use]
    pub const fn order(self, number: u32) -> OrderId {
        OrderId::from_parts(self.millis(), self.partition(), OrderId(self.0).counter() + 1 + number as u64)
    }

    /// Returns whether `order` is one of the first `count` orders of this allotment.
    #[must_use]
    pub const fn has_order(self, order: OrderId, count: u32) -> bool {
        self.order(0).0 <= order.0 && order.0 < self.order(count).0 && order.0 as u8 == 0
    }
}

impl OrderId {
    /// Returns the value of the group's id counter when this id was created.
    pub(crate) const fn counter(self) -> u64 {
        (self.0 >> 8) as u64 & COUNTER_MAX
    }

    /// Returns the id of the ticket at the zero-based `index`.
    #[must_use]
    pub const fn ticket(self, index: u8) -> TicketId {
        TicketId(self.0 + index as u128 + 1)
    }
}

impl TicketId {
    /// Returns the order that the ticket belongs to.
    #[must_use]
    pub const fn order(self) -> OrderId {
        OrderId(self.0 & !0xff)
    }

    /// Returns the ticket's zero-based index in its order, or `None` if the id does not denote a ticket.
    #[must_use]
    pub const fn index(self) -> Option<u8> {
        ((self.0 & 0xff) as u8).checked_sub(1)
    }
}

fn write_id(f: &mut fmt::Formatter<'_>, prefix: &str, bits: u128) -> fmt::Result {
    // A single write lets `to_string` allocate only once.
    let mut text = [0u8; PREFIX_LEN + ENCODED_LEN];
    let (start, digits) = text.split_at_mut(PREFIX_LEN);
    start.copy_from_slice(prefix.as_bytes());
    let mut rest = bits;
    for digit in digits.iter_mut().rev() {
        *digit = ALPHABET[(rest & 31) as usize];
        rest >>= 5;
    }
    f.write_str(std::str::from_utf8(&text).map_err(|_alphabet_is_ascii| fmt::Error)?)
}

fn parse_id(text: &str, prefix: &str) -> Option<u128> {
    let digits = text.strip_prefix(prefix)?.as_bytes();
    if digits.len() != ENCODED_LEN || digits[0] > b'7' {
        return None;
    }
    digits.iter().try_fold(0u128, |bits, digit| {
        let value = DIGIT_VALUES[usize::from(*digit)]?;
        Some((bits << 5) | u128::from(value))
    })
}

struct TextIdVisitor(&'static str);

impl serde::de::Visitor<'_> for TextIdVisitor {
    type Value = u128;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "an id that starts with {:?}", self.0)
    }

    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<u128, E> {
        parse_id(text, self.0).ok_or_else(|| E::invalid_value(serde::de::Unexpected::Str(text), &self))
    }
}

struct BinaryIdVisitor;

impl serde::de::Visitor<'_> for BinaryIdVisitor {
    type Value = u128;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("16 bytes")
    }

    fn visit_bytes<E: serde::de::Error>(self, bytes: &[u8]) -> Result<u128, E> {
        bytes.try_into().map(u128::from_be_bytes).map_err(|_short| E::invalid_length(bytes.len(), &self))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_and_bytes_round_trip_and_sort_alike() {
        let early = OrderId::from_parts(1_764_000_000_000, 7, 41);
        let late = OrderId::from_parts(1_764_000_000_001, 3, 1);
        assert!(early < late && early.to_string() < late.to_string());
        for id in [early, late, OrderId(0), OrderId(u128::MAX)] {
            assert_eq!(id.to_string().parse(), Ok(id));
            let bytes = rmp_serde::to_vec(&id).unwrap();
            assert_eq!(rmp_serde::from_slice::<OrderId>(&bytes).unwrap(), id);
        }
        assert_eq!((late.millis(), late.partition()), (1_764_000_000_001, 3));
    }

    #[test]
    fn text_uses_crockfords_digits() {
        for (value, digit) in (0u128..).zip("0123456789abcdefghjkmnpqrstvwxyz".chars()) {
            let text = format!("ord_{digit:0>26}");
            assert_eq!(OrderId(value).to_string(), text);
            assert_eq!(text.parse(), Ok(OrderId(value)));
        }
    }

    #[test]
    fn ticket_id_encodes_its_order_and_index() {
        let order = OrderId::from_parts(1_764_000_000_000, 7, 41);
        assert_eq!(order.ticket(3).order(), order);
        assert_eq!(order.ticket(3).index(), Some(3));
        assert_eq!(TicketId(order.0).index(), None);
    }

    #[test]
    fn malformed_ids_are_rejected() {
        for text in [
            "",
            "ord_",
            "hld_00000000000000000000000000",
            "ord_0000000000000000000000000u",
            "ord_80000000000000000000000000",
        ] {
            assert!(text.parse::<OrderId>().is_err(), "{text}");
        }
    }
}
