//! Finds the box offices that an account works in, and those that this node serves. Each venue's group stores its own clerks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::join_all;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::{OfficeId, VenueId};
use marquee_replication::GroupId;
use marquee_state::accounts::{Claims, Role};
use marquee_state::catalog::entity::Venue;
use marquee_state::partition::Partition;

use super::staff::{is_office_manager, is_revoked, office_venue};
use super::{Parsed, read_ledger};
use crate::box_office::queries::branches::ClerkOfficesQuery;
use crate::orders::account_lists::GROUP_TIMEOUT;
use crate::{NodeServices, Problem, RequestContext};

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

/// A page of the box offices that an account works in.
#[derive(Default)]
pub struct OfficePage {
    /// The venues of those box offices, oldest first.
    pub venues: Vec<Arc<Venue>>,
    /// The box offices that may belong on this page, but whose groups did not respond.
    pub unavailable: Vec<OfficeId>,
    /// The last venue, if the page is full.
    pub next: Option<VenueId>,
}

/// A box office whose staff work on this node.
pub struct HostedOffice {
    /// The venue's own box office, or a branch.
    pub id: OfficeId,
    /// The venue that it sells for.
    pub venue: Arc<Venue>,
    /// The name of the branch, if it is one.
    pub branch: Option<String>,
}

/// Lists the box offices that the caller manages or is a clerk in.
#[compile_once]
pub async fn list_offices(
    context: &RequestContext,
    after: Parsed<Option<VenueId>>,
    limit: usize,
) -> Result<OfficePage, Problem> {
    let replica = context.replica();
    let claims = context.account()?;
    let after = after?;
    let mut venues: Vec<_> =
        replica.catalog_cache().read().venues_all().filter(|venue| Some(venue.id) > after).cloned().collect();
    venues.sort_by_key(|venue| venue.id);
    let mut numbers: Vec<u32> = venues.iter().map(|venue| venue.id.partition()).collect();
    if context.is_confined_box_office() {
        numbers.retain(|venue| replica.replica_for(Partition::Venue(*venue)).is_some());
    }
    let clerk_venues = find_clerk_venues(replica, claims, numbers).await;
    let mut page = OfficePage::default();
    for venue in venues {
        let id = venue.id;
        if clerk_venues.found.contains(&id.partition()) || is_office_manager(replica, claims, &venue) {
            page.venues.push(venue);
        } else if clerk_venues.unavailable.contains(&id.partition()) {
            page.unavailable.push(OfficeId::for_venue(id.partition()));
        }
        if page.venues.len() == limit {
            page.next = Some(id);
            break;
        }
    }
    Ok(page)
}

/// Lists the box offices of a box office node by venue name. The list is public, because staff pick from it to sign in.
pub fn list_hosted_offices(node: &dyn NodeServices) -> Result<Vec<HostedOffice>, Problem> {
    let replica = node.replica();
    let view = replica.context().views.current();
    let own = node.geo().local_node_id();
    if !node.is_confined_box_office() && !view.is_box_office(own) {
        return Ok(Vec::new());
    }
    let assignments = replica.context().assignments();
    let venues = view.placements().keys().map(|venue| OfficeId::for_venue(*venue));
    let mut offices: BTreeMap<OfficeId, Option<String>> =
        venues.filter(|id| assignments.staff_node(&view, *id) == Some(own)).map(|id| (id, None)).collect();
    let branches = read_ledger(replica, |ledger| ledger.hosted_branches(own.0 as u32))?;
    offices.extend(branches.into_iter().map(|(id, name)| (id, Some(name))));
    let mut found: Vec<_> = offices
        .into_iter()
        .filter_map(|(id, branch)| Some(HostedOffice { id, venue: office_venue(replica, id)?, branch }))
        .collect();
    found.sort_by(|one, other| one.venue.facts.name.cmp(&other.venue.facts.name));
    Ok(found)
}
