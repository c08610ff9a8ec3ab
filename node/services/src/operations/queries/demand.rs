//! The query that collects the inputs of the demand forecast from a group.

use marquee_cluster::queries::{ReadQuery, distinct_venues};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::PerformanceId;
use marquee_ledger::waiting_room::on_sales::OnSaleRecord;
use marquee_state::accounts::FollowTarget;
use serde::{Deserialize, Serialize};

/// The maximum number of on-sales in a query. Further ones are ignored.
pub const ON_SALES_MAX: usize = 100;
/// The maximum length of each list of an [`OnSaleSources`]. Further entries are ignored.
pub const SOURCES_MAX: usize = 50;
/// The maximum number of past on-sales that a group reads.
const HISTORY_MAX: usize = 1_000;
/// The maximum number of follows that a group reads. Counts in a larger table are extrapolated.
const FOLLOWS_READ_MAX: usize = 100_000;

/// Counts the interest in some on-sales, and lists past ones. Requires feature level 10.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DemandQuery(pub Vec<OnSaleSources>);

/// The things whose counts indicate interest in one on-sale.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OnSaleSources {
    /// The event, its performers and the venue.
    pub followed: Vec<FollowTarget>,
    /// The on-sale's performances. Before the sale, their waitlists hold the reminder requests.
    pub performances: Vec<PerformanceId>,
    /// The event's performances that went on sale earlier.
    pub earlier: Vec<PerformanceId>,
}

/// One group's share of the interest in an on-sale.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct InterestCounts {
    /// Follows by the group's accounts.
    pub followers: u64,
    /// Entries in the group's waitlists.
    pub reminders: u64,
    /// Seat map views at the group's venues.
    pub views: u64,
    /// The organizer's limit for the first performance's waiting room, if the group sells it.
    pub admissions_per_minute: Option<u32>,
}

/// The result of a [`DemandQuery`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DemandInputs {
    /// The counts for each on-sale, in the order of the query.
    pub interest: Vec<InterestCounts>,
    /// Past on-sales with their outcomes, preferably at the same venues.
    pub history: Vec<OnSaleRecord>,
}

remote_query!(Demand(DemandQuery) -> Demand);

impl ReadQuery for DemandQuery {
    type Answer = DemandInputs;

    const READS_MANY: bool = true;

    fn read(mut self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        self.0.truncate(ON_SALES_MAX);
        let ledger = state.ledger()?;
        let messages = state.messages();
        let targets: Vec<_> = self.0.iter().flat_map(|sale| sale.followed.iter().take(SOURCES_MAX)).collect();
        let mut follows = state.accounts().count_follows(&targets, FOLLOWS_READ_MAX)?.into_iter();
        let mut interest = Vec::new();
        for sale in &self.0 {
            let followers = follows.by_ref().take(sale.followed.len().min(SOURCES_MAX)).sum();
            let mut counts = InterestCounts { followers, ..InterestCounts::default() };
            for performance in sale.performances.iter().take(SOURCES_MAX) {
                counts.reminders += messages.waitlist_length(*performance)?;
            }
            for performance in sale.earlier.iter().take(SOURCES_MAX) {
                if ledger.migration_state(performance.partition())?.is_selling() {
                    let views = ledger.sales_totals(*performance)?.map_or(0, |totals| totals.views());
                    counts.views = counts.views.saturating_add(views);
                }
            }
            if let Some(first) = sale.performances.first()
                && ledger.migration_state(first.partition())?.is_selling()
            {
                let room = ledger.waiting_room(*first)?;
                counts.admissions_per_minute = room.and_then(|room| room.settings.admissions_per_minute);
            }
            interest.push(counts);
        }
        let firsts = self.0.iter().filter_map(|sale| sale.performances.first());
        let venues = distinct_venues(firsts.map(|performance| performance.partition()));
        Ok(DemandInputs { interest, history: ledger.past_on_sales(&venues, HISTORY_MAX)? })
    }
}
