//! `marquee cluster reopen-sales`: resumes the online sales that a rollback has paused.
//!
//! No other command reopens them, because only the operator knows whether lost till sales have been entered again.

use std::process::ExitCode;

use marquee_api::operations::status_types::SalesReopeningBody;
use marquee_api::recovery::paused_sales::SalesPausesBody;

use super::client::OperatorClient;
use super::encode_path_segment;
use super::table::Table;
use crate::cli::{CliError, output};

pub(super) async fn reopen(
    client: &mut OperatorClient,
    venue: Option<&str>,
    json: bool,
) -> Result<ExitCode, CliError> {
    let scope = venue.map(|venue| format!("/venues/{}", encode_path_segment(venue))).unwrap_or_default();
    let result: SalesReopeningBody =
        client.request_json("POST", &format!("/v1/cluster{scope}/sales/reopening"), None).await?;
    if json {
        output::json(&result);
    } else {
        let has_no_gateway = fetch_pauses(client).await.is_ok_and(|pauses| pauses.has_no_gateway);
        output::text(&client.options.complete(&format_reopening(&result, has_no_gateway)));
    }
    let is_everywhere = result.groups.iter().all(|group| group.error.is_none());
    Ok(if is_everywhere { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Lists the paused venues.
pub(in crate::cli) async fn fetch_pauses(client: &mut OperatorClient) -> Result<SalesPausesBody, CliError> {
    client.request_json("GET", "/v1/cluster/sales/pauses", None).await
}

pub(in crate::cli) fn format_pauses(pauses: &SalesPausesBody) -> String {
    let mut text = String::new();
    if !pauses.venues.is_empty() {
        let mut table = Table::new(&["venue#", "name", "sales may be missing since"]);
        for pause in &pauses.venues {
            table.add_row([pause.venue.to_string(), pause.name.clone(), pause.lost_since.clone()]);
        }
        text = format!(
            "\nOnline sales are paused at these venues. Tills and doors keep working.\n{}",
            table.render()
        );
    }
    for group in &pauses.unreachable_groups {
        text.push_str(&format!("{group} did not report whether its online sales are paused.\n"));
    }
    text
}

fn format_reopening(result: &SalesReopeningBody, has_no_gateway: bool) -> String {
    let venues: u32 = result.groups.iter().map(|group| group.venues).sum();
    let failures = result.groups.iter().filter_map(|group| {
        let id = &group.group;
        let error = group.error.as_ref()?;
        Some(format!("{id} may still be paused: {error}. Run this command again when it has a leader.\n"))
    });
    let failures: String = failures.collect();
    let late_payments = if has_no_gateway {
        ""
    } else {
        "Run `marquee payments reconcile` tomorrow, because a buyer can still pay for a lost order until then.\n"
    };
    format!(
        "Venues whose online sales were reopened: {venues}\n{failures}`marquee payments list` shows the refunds that you \
         owe, and `marquee cluster status` any remaining problem.\n{late_payments}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_gateway_needs_another_reconciliation() {
        let text = |has_no_gateway| format_reopening(&SalesReopeningBody::default(), has_no_gateway);
        assert!(text(false).contains("payments reconcile"));
        assert!(!text(true).contains("payments reconcile"));
    }
}
