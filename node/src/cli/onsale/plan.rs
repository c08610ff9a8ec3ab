//! `marquee onsale plan`: demand forecasts and capacity estimates for coming on-sales.

use std::process::ExitCode;

use marquee_api::operations::onsale_plan::{OnSalePlanBody, PlannedOnSaleBody};
use marquee_ledger::plural::counted;
use marquee_services::operations::queries::demand::ON_SALES_MAX;

use crate::cli::cluster::table::Table;
use crate::cli::cluster::{ConnectionArgs, with_client};
use crate::cli::{CliError, output};

pub(super) fn run(connection: &ConnectionArgs) -> Result<ExitCode, CliError> {
    with_client(connection, async |client| {
        let plan: OnSalePlanBody = client.request_json("GET", "/v1/cluster/on-sales", None).await?;
        if connection.json {
            output::json(&plan);
        } else {
            output::text(&format_plan(&plan));
        }
        Ok(ExitCode::SUCCESS)
    })
}

fn format_plan(plan: &OnSalePlanBody) -> String {
    let sales: Vec<_> = plan.on_sales.iter().map(format_on_sale).collect();
    let wanted: Vec<_> =
        plan.nodes_wanted.iter().map(|(region, nodes)| format!("{region} {nodes}")).collect();
    let summary = match sales.is_empty() {
        true => "No sale opens in the next 30 days.".to_owned(),
        false => format!("{}\nPast on-sales in the forecast: {}", sales.join("\n"), plan.outcomes),
    };
    let notice = match sales.len() < ON_SALES_MAX {
        true => String::new(),
        false => format!("\nOnly the {ON_SALES_MAX} largest on-sales are listed."),
    };
    format!("{summary}{notice}\nNodes wanted now: {}\n", wanted.join(", "))
}

fn format_on_sale(sale: &PlannedOnSaleBody) -> String {
    let minutes = |seconds: u64| format!("{} min", seconds.div_ceil(60));
    let mut table = Table::new(&["demand", "visitors#", "nodes#", "sold out in", "e-mail backlog", "limit"]);
    for (name, scenario) in [("low", &sale.low), ("expected", &sale.expected), ("high", &sale.high)] {
        table.add_row([
            name.to_owned(),
            scenario.visitors.to_string(),
            scenario.nodes_needed.to_string(),
            scenario.sell_out_seconds.map_or_else(|| "-".to_owned(), minutes),
            match scenario.email_backlog {
                0 => "-".to_owned(),
                emails => format!("{emails} ({})", minutes(scenario.email_drain_seconds)),
            },
            scenario.limit.as_deref().unwrap_or("-").replace('_', " "),
        ]);
    }
    format!(
        "{}  {} at {}, {}\n{}",
        sale.opens_at,
        sale.title,
        sale.venue_name,
        counted(sale.seats, "seat", "seats"),
        table.render()
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_full_plan_states_its_limit() {
        let scenario =
            json!({"visitors": 1, "nodes_needed": 1, "email_backlog": 0, "email_drain_seconds": 0});
        let sale = json!({
            "opens_at": "", "event_id": "", "title": "", "venue_id": "", "venue_name": "", "performances": 1,
            "seats": 1, "low": scenario, "expected": scenario, "high": scenario,
        });
        for (count, is_limited) in [(ON_SALES_MAX - 1, false), (ON_SALES_MAX, true)] {
            let sales = vec![&sale; count];
            let plan = json!({"on_sales": sales, "outcomes": 0, "nodes_wanted": {}});
            let plan: OnSalePlanBody = serde_json::from_value(plan).unwrap();
            assert_eq!(format_plan(&plan).contains("largest on-sales"), is_limited);
        }
    }
}
