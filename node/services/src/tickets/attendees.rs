//! The names on tickets: an event's policy, the tickets that share a name, and the erasure of an attendee.

use std::collections::BTreeMap;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::tickets::attendees::NameChange;
use marquee_ledger::{Command, EventId, Order, OrderId, TicketId};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::terms::TicketPolicy;

use crate::Problem;
use crate::orders::queries::order_list::OrderFilter;
use crate::orders::remote_records::RemoteRecords;
use crate::privacy::erasure::ErasureOutcome;
use crate::reports::scope::OrganizerScope;
use crate::sales::SalesService;

/// The number of orders per query of an erasure.
const READ_BATCH_SIZE: usize = 200;

/// An order that has an attendee's name.
struct NamedOrder {
    order: Order,
    /// The tickets with that name, each with an empty one.
    removals: Vec<(TicketId, String)>,
}

impl SalesService {
    /// Returns an event's rules for names and transfers.
    #[must_use]
    pub fn ticket_policy(&self, event: EventId) -> TicketPolicy {
        self.0.replica.catalog_cache().read().ticket_policy(event)
    }

    /// Returns the time until which buyers can change the names on a performance's tickets, in Unix milliseconds. It is
    /// `None` if the event asks for no names.
    #[must_use]
    pub fn name_deadline_ms(&self, performance: &Performance) -> Option<u64> {
        let policy = self.ticket_policy(performance.event);
        policy.name_deadline_ms(performance.schedule.starts_at_ms)
    }

    /// Finds a name on tickets, in any letter case, and the comps' guests who have that name and no e-mail address.
    /// Erases it from the `reviewed` orders, and returns the others, which may be those of a namesake.
    #[compile_once]
    pub(crate) async fn erase_attendee(
        &self,
        name: &str,
        reviewed: &[OrderId],
        outcome: &mut ErasureOutcome,
    ) -> Result<Vec<Order>, Problem> {
        let selection = OrganizerScope::All.selection(&self.0.replica.catalog_cache().read());
        let filter = OrderFilter::matching(name);
        let mut found = BTreeMap::<OrderId, NamedOrder>::new();
        let mut cursor = None;
        loop {
            let page = self.list_orders(&selection, &filter, cursor, READ_BATCH_SIZE).await;
            outcome.gaps.has_others |= page.gaps.is_indexing;
            outcome.gaps.venues.extend(page.gaps.unreachable);
            let matches = self.find_attendee(&page.orders, name).await?;
            found.extend(matches.into_iter().map(|named| (named.order.id, named)));
            cursor = page.next;
            if cursor.is_none() {
                break;
            }
        }
        let mut others = Vec::new();
        for NamedOrder { order, removals } in found.into_values() {
            if !reviewed.contains(&order.id) {
                others.push(order);
                continue;
            }
            if !removals.is_empty() {
                let change = NameChange::new(order.id.partition(), removals, true);
                self.0.replica.submit(None, Command::NameTickets(Box::new(change))).await?.result?;
                outcome.add(order.id, None);
            }
            if is_name_only_guest(&order, name) {
                outcome.add(order.id, self.erase(&order, order.buyer_erasure_scope()).await?);
            }
        }
        Ok(others)
    }

    /// Returns the orders that have this name in the purchases of the `listed` ones.
    async fn find_attendee(&self, listed: &[Order], name: &str) -> Result<Vec<NamedOrder>, Failure> {
        let mut ids: Vec<OrderId> = listed.iter().map(|order| order.id).collect();
        let records = RemoteRecords::fetch(&self.0.replica, &ids).await?;
        let mut orders = Vec::new();
        for order in listed {
            orders.extend(self.purchase_orders(order, &records)?);
        }
        ids = orders.iter().map(|order| order.id).collect();
        let records = RemoteRecords::fetch(&self.0.replica, &ids).await?;
        let mut found = Vec::new();
        for order in orders {
            let attendees = records.attendees(self, &order)?;
            let equal =
                attendees.named().filter(|(_index, known)| known.to_lowercase() == name.to_lowercase());
            let removals: Vec<_> =
                equal.map(|(index, _name)| (order.id.ticket(index), String::new())).collect();
            if !removals.is_empty() || is_name_only_guest(&order, name) {
                found.push(NamedOrder { order, removals });
            }
        }
        Ok(found)
    }
}

fn is_name_only_guest(order: &Order, name: &str) -> bool {
    let buyer = &order.buyer;
    order.is_comp()
        && buyer.account.is_none()
        && buyer.email.is_empty()
        && buyer.name.to_lowercase() == name.to_lowercase()
}
