//! The sales of each campaign.

use marquee_cluster::queries::campaigns::{CampaignReport, CampaignReportQuery};
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_compile_once::compile_once;
use marquee_ledger::{OfficeId, levels};

use super::SalesService;
use crate::office::office_level;

impl SalesService {
    /// Returns the sales of a selection by campaign. The caller checks permissions.
    #[compile_once]
    pub async fn campaign_report(
        &self,
        selection: &Selection,
        query: CampaignReportQuery,
    ) -> (CampaignReport, Gaps) {
        let (replica, mut selection) = (&self.0.replica, selection.clone());
        // A leader below this feature level has no campaigns, and may not know the query.
        selection
            .venues
            .retain(|venue| office_level(replica, OfficeId::for_venue(*venue)) >= levels::CAMPAIGNS);
        let (reports, gaps) = replica.query_index(&selection, query).await;
        (CampaignReport::merge(reports), gaps)
    }
}
