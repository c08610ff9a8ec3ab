//! Sales by campaign, and the campaigns of orders.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::queries::{ReadQuery, distinct_venues};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::reports::campaigns::{Campaign, CampaignSales};
use marquee_ledger::{Currency, OrderId};
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::campaigns::{CampaignKey, CampaignRow, CampaignSubject};
use serde::{Deserialize, Serialize};

use crate::reports::queries::sales_statistics::DayRange;

/// The number of index rows that a group reads for one report. Every buyer can invent a campaign.
const INDEX_ROWS_MAX: usize = 50_000;
/// The number of campaigns in a report.
const CAMPAIGNS_MAX: usize = 1_000;

/// Sums the sales of a period by campaign.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct CampaignReportQuery {
    subject: CampaignSubject,
    period: DayRange,
}

/// The campaigns with a sale or refund in a period.
#[derive(Debug, Serialize, Deserialize)]
pub struct CampaignReport {
    /// The highest net revenue comes first.
    pub rows: Vec<CampaignRow>,
    /// Whether there were too many campaigns, so that rows are missing or incomplete.
    pub is_truncated: bool,
}

/// Fetches the campaigns of those orders that have one.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderCampaignsQuery(pub Vec<OrderId>);

impl CampaignReportQuery {
    /// Creates the query. Days are in each venue's time zone.
    #[must_use]
    pub const fn new(subject: CampaignSubject, period: DayRange) -> Self {
        Self { subject, period }
    }
}

impl CampaignReport {
    /// Combines the reports of several groups.
    #[must_use]
    pub fn merge(reports: Vec<Self>) -> Self {
        let is_truncated = reports.iter().any(|report| report.is_truncated);
        Self::ranked(reports.into_iter().flat_map(|report| report.rows).collect(), is_truncated)
    }

    /// Returns the rows of one currency.
    pub fn rows_in(&self, currency: Currency) -> impl Iterator<Item = &CampaignRow> {
        self.rows.iter().filter(move |(key, _sales)| key.currency == currency)
    }

    fn ranked(parts: Vec<CampaignRow>, is_truncated: bool) -> Self {
        let mut sums = BTreeMap::<CampaignKey, CampaignSales>::new();
        for (key, sales) in parts {
            *sums.entry(key).or_default() += sales;
        }
        let mut rows: Vec<CampaignRow> =
            sums.into_iter().filter(|(_key, sales)| *sales != CampaignSales::default()).collect();
        rows.sort_by_key(|(_key, sales)| Reverse((sales.net, sales.tickets)));
        let is_truncated = is_truncated || rows.len() > CAMPAIGNS_MAX;
        rows.truncate(CAMPAIGNS_MAX);
        Self { rows, is_truncated }
    }
}

remote_query!(CampaignReport(Indexed<CampaignReportQuery>));

impl IndexQuery for CampaignReportQuery {
    type Answer = CampaignReport;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        _state: &Snapshot,
    ) -> Result<CampaignReport, Failure> {
        let days = self.period.from..=self.period.until;
        let mut rows = index.campaign_sales(&selection.venues, selection.seller, self.subject, days)?;
        let parts = rows.by_ref().take(INDEX_ROWS_MAX).collect::<Result<Vec<_>, _>>()?;
        Ok(CampaignReport::ranked(parts, rows.next().is_some()))
    }
}

remote_query!(OrderCampaigns(OrderCampaignsQuery));

impl ReadQuery for OrderCampaignsQuery {
    type Answer = Vec<(OrderId, Campaign)>;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|order| order.partition()))
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut campaigns = Vec::new();
        for id in self.0 {
            campaigns.extend(ledger.order_campaign(id)?.map(|campaign| (id, campaign)));
        }
        Ok(campaigns)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(name: &str, net: i64) -> CampaignRow {
        let key = format!(r#"{{"currency": "EUR", "source": "", "medium": "", "name": "{name}"}}"#);
        (serde_json::from_str(&key).unwrap(), CampaignSales::new(1, 2, net))
    }

    #[test]
    fn invented_campaigns_do_not_displace_one_with_revenue() {
        let invented =
            CampaignReport::ranked((0..CAMPAIGNS_MAX).map(|nth| row(&nth.to_string(), 0)).collect(), false);
        assert!(!invented.is_truncated);
        let real = || CampaignReport::ranked(vec![row("spring", 500)], false);
        let report = CampaignReport::merge(vec![invented, real(), real()]);
        assert_eq!((report.rows.len(), report.is_truncated), (CAMPAIGNS_MAX, true));
        assert_eq!(report.rows[0].1, CampaignSales::new(2, 4, 1_000));
    }
}
