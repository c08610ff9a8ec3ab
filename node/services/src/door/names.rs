//! The names that a scanner shows while it is offline. They are encrypted, because a scanner may get lost.

use marquee_cluster::replica::Failure;
use marquee_ledger::{BookingNumber, OrderId, TicketId};

use super::scanning::encrypt_for_ticket;
use super::snapshot::Door;
use super::summary::version_of;
use super::tickets::{DoorOrder, TicketHolder};
use crate::Problem;

/// Consecutive orders of a performance.
pub struct NameBatch {
    /// Only the orders with a valid ticket.
    orders: Vec<DoorOrder>,
    /// The last order that was read, if more may follow.
    pub next: Option<OrderId>,
}

/// An order that staff can find by name while they are offline.
pub struct ListedGuest {
    /// The number that the buyer knows.
    pub number: BookingNumber,
    /// The guest's or buyer's name.
    pub name: String,
    /// The valid tickets.
    pub tickets: Vec<TicketHolder>,
}

/// Returns a version of all names of a performance, or `None` while the sales index is incomplete.
pub fn names_version(door: &Door<'_>) -> Result<Option<String>, Failure> {
    Ok(door.index.door_checksum(door.id())?.map(|checksum| version_of(&(checksum, format_version(door)))))
}

impl NameBatch {
    /// Reads up to `limit` orders that follow `after`.
    pub fn read(door: &Door<'_>, after: Option<OrderId>, limit: usize) -> Result<Self, Failure> {
        let orders = door.ledger.performance_orders(door.id(), after, limit)?;
        let next = orders.last().filter(|_last| orders.len() == limit).map(|last| last.id);
        let valid = orders.into_iter().filter(|order| order.valid_tickets().next().is_some());
        let orders = valid.map(|order| DoorOrder::read(&door.ledger, order)).collect::<Result<_, _>>()?;
        Ok(Self { orders, next })
    }

    /// Returns whether none of the orders has a valid ticket.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.orders.is_empty()
    }

    /// The hash includes each order's secret, so a lost scanner cannot use it to confirm a guessed name.
    #[must_use]
    pub fn version(&self, door: &Door<'_>) -> String {
        version_of(&(&self.orders, format_version(door)))
    }

    /// Returns the orders that are on the guest list or have attendees. Only staff who may search get any.
    #[must_use]
    pub fn guests(&self, door: &Door<'_>) -> Vec<ListedGuest> {
        if !door.may_search {
            return Vec::new();
        }
        let listed =
            self.orders.iter().filter(|entry| entry.order.is_on_guest_list() || !entry.attendees.is_empty());
        let guests = listed.map(|entry| {
            let tickets = entry
                .order
                .valid_tickets()
                .filter_map(|(index, _ticket)| entry.holder(u8::try_from(index).ok()?));
            ListedGuest {
                number: entry.numbered.into(),
                name: entry.order.buyer.name.clone(),
                tickets: tickets.collect(),
            }
        });
        guests.collect()
    }

    /// Returns the lookup tag and ciphertext for each code of each valid ticket. `encode` produces the plaintext.
    ///
    /// It signs every code again, which costs much more than reading the batch.
    pub fn encrypt(
        &self,
        door: &Door<'_>,
        encode: &dyn Fn(&TicketHolder) -> Result<Vec<u8>, Problem>,
    ) -> Result<Vec<(String, String)>, Problem> {
        let mut entries = Vec::new();
        for entry in &self.orders {
            for (index, ticket) in entry.order.valid_tickets() {
                // The cast is safe, because an order has at most 200 tickets.
                let Some(mut holder) = entry.holder(index as u8) else { continue };
                let content = encode(&holder)?;
                for code in possible_codes(door, holder.ticket, ticket.serial) {
                    entries.extend(encrypt_for_ticket(&code, content.clone()));
                }
                // A confined box office cannot produce the codes that other nodes have issued, so the id stands in.
                if door.node.is_confined_box_office() {
                    holder.remove_personal_data();
                    entries.extend(encrypt_for_ticket(&holder.ticket.to_string(), encode(&holder)?));
                }
            }
        }
        Ok(entries)
    }
}

/// Returns a version of the inputs that all entries share. The codes of a made-up ticket stand for the signing keys
/// and the start times.
fn format_version(door: &Door<'_>) -> String {
    let ticket = OrderId::from_parts(0, door.id().partition(), 0).ticket(0);
    version_of(&(door.labels_version(), possible_codes(door, ticket, 0)))
}

fn possible_codes(door: &Door<'_>, ticket: TicketId, serial: u32) -> Vec<String> {
    door.node.selling().possible_ticket_codes(&door.seating.performance, ticket, serial)
}
