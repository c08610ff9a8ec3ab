//! Finds the box offices in which an account is a clerk. Each venue's group stores its own clerks.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use marquee_cluster::queries::branches::ClerkOfficesQuery;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::OfficeId;
use marquee_replication::GroupId;
use marquee_state::accounts::{Claims, Role};
use marquee_state::partition::Partition;

use super::staff::is_revoked;
use crate::selling::order_lists::GROUP_TIMEOUT;

/// The result of [`find_clerk_venues`], as venue numbers.
#[derive(Debug, Default)]
pub struct ClerkVenues {
    /// The venues in whose box office the account is a clerk.
    pub found: BTreeSet<u32>,
    /// The venues whose groups did not respond.
    pub unavailable: BTreeSet<u32>,
}

/// Searches the box offices of the venues with these numbers, with one query per group.
#[compile_once]
pub async fn find_clerk_venues(replica: &Replica, claims: &Claims, venues: Vec<u32>) -> ClerkVenues {
    let mut result = ClerkVenues::default();
    if !claims.roles.contains(Role::BoxOffice) {
        return result;
    }
    let mut by_group = BTreeMap::<GroupId, Vec<u32>>::new();
    for venue in venues {
        let group = replica.context().owning_group(Partition::Venue(venue), replica.id());
        by_group.entry(group).or_default().push(venue);
    }
    let mut queries = Vec::new();
    for venues in by_group.values() {
        let query = ClerkOfficesQuery::new(claims.account, venues.clone());
        queries.push(tokio::time::timeout(
            GROUP_TIMEOUT,
            replica.query_nearest(Partition::Venue(venues[0]), query),
        ));
    }
    let answers = join_all(queries).await;
    for (venues, answer) in by_group.into_values().zip(answers) {
        let Ok(Ok(clerks)) = answer else {
            result.unavailable.extend(venues);
            continue;
        };
        for (venue, clerk, creator) in clerks {
            // A confined box office could name any venue.
            if venues.contains(&venue) && !is_revoked(replica, OfficeId::for_venue(venue), &clerk, creator) {
                result.found.insert(venue);
            }
        }
    }
    result
}
