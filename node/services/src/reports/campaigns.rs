//! The sales of each campaign.

use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_compile_once::compile_once;

use crate::reports::queries::campaigns::{CampaignReport, CampaignReportQuery};
use crate::sales::SalesService;

impl SalesService {
    /// Returns the sales of a selection by campaign. The caller checks permissions.
    #[compile_once]
    pub async fn campaign_report(
        &self,
        selection: &Selection,
        query: CampaignReportQuery,
    ) -> (CampaignReport, Gaps) {
        let (reports, gaps) = self.0.replica.query_index(selection, query).await;
        (CampaignReport::merge(reports), gaps)
    }
}
