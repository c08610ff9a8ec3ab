//! The part of the sales report's revenue that comes from season tickets.

use std::collections::BTreeMap;

use marquee_cluster::queries::indexed::Gaps;
use marquee_ledger::Currency;
use marquee_ledger::reports::sales_totals::Day;
use marquee_services::packages::queries::SeasonSalesQuery;

use super::{OrganizerContext, ReportRequest, current_day};

/// Revenue after refunds, by the day of each sale or refund.
pub(super) type SeasonSales = BTreeMap<(Currency, Day), i64>;

impl ReportRequest {
    /// Returns `None` if a venue does not respond.
    pub(super) async fn season_sales(&self, organizer: &OrganizerContext) -> (Option<SeasonSales>, Gaps) {
        let replica = &organizer.app.replica;
        let query = SeasonSalesQuery::new(self.index_subject(), self.period);
        let (groups, gaps) = replica.query_index(&self.selection, query).await;
        // The main report states its own gaps.
        if !gaps.unreachable.is_empty() {
            return (None, Gaps::default());
        }
        let catalog = replica.catalog_cache().read();
        let mut sales = SeasonSales::new();
        for (venue, changes) in groups.into_iter().flatten() {
            let Some(zone) = catalog.venue_by_number(venue).map(|venue| catalog.time_zone(venue.id)) else {
                continue;
            };
            for (at_ms, currency, net) in changes {
                let day = current_day(at_ms, &zone);
                if (self.period.from..=self.period.until).contains(&day) {
                    *sales.entry((currency, day)).or_default() += net;
                }
            }
        }
        (Some(sales), gaps)
    }
}
