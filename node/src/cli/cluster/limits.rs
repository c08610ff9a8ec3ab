//! `marquee cluster set`: changes cluster-wide limits.

use std::process::ExitCode;

use marquee_api::operations::status_types::LimitsChangeBody;
use serde_json::{Map, Value};

use super::client::OperatorClient;
use super::table::Table;
use crate::cli::{CliError, output};

/// The settings that can be changed.
const SETTING_NAMES: [&str; 2] = ["places_per_hold", "holds_per_buyer"];

/// Parses `NAME=NUMBER`.
pub(super) fn parse_setting(text: &str) -> Result<(String, u32), String> {
    let (name, number) = text.split_once('=').ok_or("expected NAME=NUMBER")?;
    if !SETTING_NAMES.contains(&name) {
        return Err(format!("unknown setting; expected one of: {}", SETTING_NAMES.join(", ")));
    }
    let number = number.parse().map_err(|_garbage| format!("{number:?} is not a whole number"))?;
    Ok((name.to_owned(), number))
}

pub(super) async fn set(
    client: &mut OperatorClient,
    settings: &[(String, u32)],
    plan: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let form: Map<String, Value> =
        settings.iter().map(|(name, number)| (name.clone(), Value::from(*number))).collect();
    let path = format!("/v1/cluster/limits?plan={plan}");
    let output: LimitsChangeBody = client.request_json("PUT", &path, Some(&Value::Object(form))).await?;
    if json {
        output::json(&output);
    } else {
        output::text(&format_limits(&output));
    }
    let is_everywhere = output.groups.iter().all(|group| group.limits.is_some());
    Ok(if is_everywhere { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn format_limits(output: &LimitsChangeBody) -> String {
    let mut table = Table::new(&["group", "places_per_hold#", "holds_per_buyer#", ""]);
    for group in &output.groups {
        let numbers = match &group.limits {
            Some(limits) => [limits.places_per_hold.to_string(), limits.holds_per_buyer.to_string()],
            None => ["?".to_owned(), "?".to_owned()],
        };
        let [places, holds] = numbers;
        let why = group.unchanged_because.as_ref().map(|why| format!("unchanged: {why}"));
        table.add_row([group.group.clone(), places, holds, why.unwrap_or_default()]);
    }
    let mut text = table.render();
    if !output.decided {
        text.push_str("Nothing was changed. Run without --plan to apply.\n");
    } else if output.groups.iter().any(|group| group.limits.is_none()) {
        text.push_str(
            "Run this command again once those groups have a leader, so that all groups have the same \
         limits.\n",
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use marquee_api::operations::status_types::GroupLimitsBody;
    use marquee_services::operations::status_types::HoldLimitsBody;

    use super::*;

    #[test]
    fn unreachable_group_is_reported_with_advice() {
        let limits = Some(HoldLimitsBody { places_per_hold: 20, holds_per_buyer: 5 });
        let one = GroupLimitsBody { group: "g1".to_owned(), limits, unchanged_because: None };
        let because = Some("it has no leader".to_owned());
        let other = GroupLimitsBody { group: "g2".to_owned(), limits: None, unchanged_because: because };
        let output = LimitsChangeBody { decided: true, groups: vec![one.clone(), other] };
        let text = format_limits(&output);
        assert!(
            text.contains("unchanged: it has no leader") && text.contains("Run this command again"),
            "{text}"
        );
        let planned = format_limits(&LimitsChangeBody { decided: false, groups: vec![one] });
        assert!(planned.contains("20") && planned.ends_with("Run without --plan to apply.\n"), "{planned}");
    }
}
