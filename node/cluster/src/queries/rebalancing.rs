//! Queries that decide whether a venue may move and whether a group may be retired.

use std::collections::BTreeSet;

use marquee_ledger::operations::migration::MigrationPhase;
use serde::{Deserialize, Serialize};

use super::ReadQuery;
use crate::placement::check::GroupHoldings;
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};
use crate::waiting_room::queue::SaleState;
use crate::waiting_room::read_sale;

/// Lists the group's venues that have an active waiting room: one that an overload has started, or a scheduled one
/// whose sale has not ended.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ActiveRoomsQuery;

remote_query!(ActiveRooms(ActiveRoomsQuery) -> ActiveRooms);

impl ReadQuery for ActiveRoomsQuery {
    type Answer = BTreeSet<u32>;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut venues = replica.context().rooms.venues_with_unscheduled_room(replica.id());
        for room in ledger.waiting_rooms()? {
            let sale = read_sale(&ledger, &room.performances, replica.now_ms())?;
            if sale.is_some_and(|sale| sale.state < SaleState::Over) {
                venues.extend(room.performances.iter().map(|performance| performance.partition()));
            }
        }
        Ok(venues)
    }
}

/// Names, in English, the kinds of data and pending work that would be lost if the group were retired.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RemainingWorkQuery;

remote_query!(RemainingWork(RemainingWorkQuery) -> RemainingWork);

impl ReadQuery for RemainingWorkQuery {
    type Answer = Vec<String>;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let messages = state.messages();
        let group = replica.id();
        let holdings = GroupHoldings::read(state.transaction(), group, 1)?;
        let has_venues = holdings.venues.values().any(|venue| !matches!(venue.stage, MigrationPhase::Gone));
        let (due, next_due_ms) = messages.phone_messages().due_messages(replica.now_ms(), 1)?;
        let remaining = [
            (has_venues, "venue data"),
            (!holdings.shards.is_empty(), "accounts"),
            (!ledger.hosted_branches(group.0 as u32)?.is_empty(), "box office branches"),
            (!ledger.tasks(0, 1)?.is_empty(), "outbox tasks"),
            (messages.pending_count()? > 0, "queued e-mails"),
            (!messages.pending_announcements(1)?.is_empty(), "queued announcements"),
            (!due.is_empty() || next_due_ms.is_some(), "queued SMS or push messages"),
            (!state.support().pending_emails(1)?.is_empty(), "queued support e-mails"),
            (!state.webhooks().endpoints_with_pending()?.is_empty(), "queued webhooks"),
        ];
        Ok(remaining
            .into_iter()
            .filter(|(is_left, _kind)| *is_left)
            .map(|(_, kind)| kind.to_owned())
            .collect())
    }
}
