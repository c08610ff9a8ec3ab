//! The API's view of a comparison with the gateway that runs in the background.

use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::Currency;
use marquee_services::payments::comparison_job::ComparisonProgress;
use serde::Serialize;
use utoipa::ToSchema;

/// A comparison that runs in the background. Repeat the request until it is finished.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = GatewayComparisonJob)]
pub(crate) struct ComparisonJobBody {
    /// Money that moved after this time is not compared.
    started_at: String,
    /// Whether every day was read.
    is_finished: bool,
    /// The number of days that were read.
    days_done: usize,
    /// The number of days to read, including those around the selected time.
    days_total: usize,
    /// Null, or `gateway_unavailable` or `venue_unavailable` while the job retries a day.
    error: Option<String>,
    /// Whether more orders differ than the job stores. The totals are still exact.
    is_truncated: bool,
    /// The days on which money moved. Empty until the job is finished.
    days: Vec<ComparedDayBody>,
}

/// One day's payments minus refunds and chargebacks, in minor units.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = GatewayComparisonDay)]
struct ComparedDayBody {
    /// The day, in each venue's time zone.
    date: String,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    currency: Currency,
    /// The journal's amount.
    journal: i64,
    /// The gateway's amount.
    gateway: i64,
}

impl From<ComparisonProgress> for ComparisonJobBody {
    fn from(progress: ComparisonProgress) -> Self {
        Self {
            started_at: format_timestamp(progress.started_ms),
            is_finished: progress.is_finished(),
            days_done: progress.days_done,
            days_total: progress.days_total,
            error: progress.error,
            is_truncated: progress.is_truncated,
            days: progress
                .days
                .into_iter()
                .map(|((date, currency), (journal, gateway))| ComparedDayBody {
                    date,
                    currency,
                    journal,
                    gateway,
                })
                .collect(),
        }
    }
}
