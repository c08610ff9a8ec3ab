//! The sales report's table of campaigns.

use marquee_ledger::Currency;
use marquee_services::reports::queries::campaigns::CampaignReport;

use crate::back_office::localizer::Localizer;

/// Number of campaigns on the page. The download has all.
const ROWS_MAX: usize = 50;

pub(super) struct CampaignTable {
    pub(super) rows: Vec<CampaignLine>,
    pub(super) has_more: bool,
    pub(super) is_truncated: bool,
}

pub(super) struct CampaignLine {
    pub(super) name: String,
    pub(super) source: String,
    pub(super) medium: String,
    pub(super) orders: String,
    pub(super) tickets: String,
    pub(super) net: String,
}

impl CampaignTable {
    pub(super) fn new(localizer: &Localizer, report: &CampaignReport, currency: Currency) -> Self {
        let or_dash = |value: &str| String::from(if value.is_empty() { "–" } else { value });
        let rows = report.rows_in(currency).take(ROWS_MAX).map(|(key, sales)| CampaignLine {
            name: or_dash(&key.name),
            source: or_dash(&key.source),
            medium: or_dash(&key.medium),
            orders: localizer.format_signed(sales.orders),
            tickets: localizer.format_signed(sales.tickets),
            net: localizer.format_money(sales.net, currency),
        });
        let has_more = report.rows_in(currency).count() > ROWS_MAX;
        Self { rows: rows.collect(), has_more, is_truncated: report.is_truncated }
    }
}
