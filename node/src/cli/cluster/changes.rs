//! Commands that create join tokens and change nodes or groups.

use std::process::ExitCode;

use marquee_api::operations::status_types::{ChangePlanBody, JoinTokenBody};
use serde_json::{Value, json};

use super::client::OperatorClient;
use crate::cli::{CliError, output};

pub(super) async fn create_token(
    client: &mut OperatorClient,
    lifetime_seconds: Option<u64>,
    box_office: bool,
    venues: &[u32],
    plan: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let mut form = json!({});
    if let Some(seconds) = lifetime_seconds {
        form["lifetime_seconds"] = seconds.into();
    }
    if box_office {
        form["box_office"] = true.into();
    }
    if !venues.is_empty() {
        form["venues"] = json!(venues);
    }
    let made: JoinTokenBody =
        client.request_json("POST", &format!("/v1/cluster/tokens?plan={plan}"), Some(&form)).await?;
    if json {
        output::json(&made);
    } else {
        output::text(&format_token(&made));
    }
    Ok(ExitCode::SUCCESS)
}

fn format_token(made: &JoinTokenBody) -> String {
    let JoinTokenBody { token, expires_at, address } = made;
    match token {
        None => format!("The token would let one node join until {expires_at}. No token was created.\n"),
        Some(token) => format!(
            "{token}\n\nThis token lets one node join until {expires_at}. On the new node, run:\n  \
             marquee join {address} --token {token}\n\
             It asks for the node's URL and city. If the cluster has regions, add --region REGION.\n\
             If it already has a configuration file, run this instead:\n  \
             marquee cluster join {address} --token {token} --config /etc/marquee/node.toml\n\
             For a container, set MARQUEE_JOIN_TOKEN to the token instead.\n"
        ),
    }
}

/// Sends a change request and prints the resulting plan.
pub(super) async fn submit_change(
    client: &mut OperatorClient,
    (method, path): (&str, &str),
    body: Option<&Value>,
    plan: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let and = if path.contains('?') { '&' } else { '?' };
    let path = format!("/v1/cluster/{path}{and}plan={plan}");
    let output: ChangePlanBody = client.request_json(method, &path, body).await?;
    if json {
        output::json(&output);
    } else {
        output::text(&client.options.complete(&format_change(&output)));
    }
    Ok(ExitCode::SUCCESS)
}

/// Formats a change, followed by the operator's next step.
pub(super) fn format_change(output: &ChangePlanBody) -> String {
    let mut text = format_steps(output);
    text.push_str(match (output.decided, output.steps.is_empty()) {
        (true, false) => "Follow the progress with `marquee cluster watch`.\n",
        (false, false) => "Nothing was changed. Run without --plan to apply.\n",
        (_, true) => "",
    });
    text
}

/// Formats a change's steps and warnings.
pub(super) fn format_steps(output: &ChangePlanBody) -> String {
    let mut text = String::new();
    if !output.steps.is_empty() {
        text.push_str(if output.decided {
            "Accepted. The cluster will make these changes:\n"
        } else {
            "Planned changes:\n"
        });
    }
    for step in &output.steps {
        text.push_str(&format!("  {}\n", step.words));
    }
    for warning in &output.warnings {
        text.push_str(&format!("! {}\n", warning.words));
    }
    text
}

#[cfg(test)]
mod tests {
    use marquee_api::operations::status_types::PlanStepBody;

    use super::*;

    fn step(words: &str) -> PlanStepBody {
        PlanStepBody { words: words.to_owned(), ..PlanStepBody::default() }
    }

    #[test]
    fn output_distinguishes_planned_from_accepted_changes() {
        let mut output = ChangePlanBody {
            decided: false,
            steps: vec![step("Leadership of g2 moves from n2 to n3.")],
            warnings: vec![step("g4 stays on n2.")],
        };
        assert_eq!(
            format_change(&output),
            "Planned changes:\n  Leadership of g2 moves from n2 to n3.\n! g4 stays on n2.\n\
             Nothing was changed. Run without --plan to apply.\n"
        );
        output.decided = true;
        assert_eq!(
            format_change(&output),
            "Accepted. The cluster will make these changes:\n  Leadership of g2 moves from n2 to n3.\n\
             ! g4 stays on n2.\nFollow the progress with `marquee cluster watch`.\n"
        );
        output.steps.clear();
        assert_eq!(format_change(&output), "! g4 stays on n2.\n");
    }

    #[test]
    fn token_output_includes_the_join_command() {
        let made = JoinTokenBody {
            token: Some("mqt1abc".to_owned()),
            expires_at: "2026-12-05T19:30:00Z".to_owned(),
            address: "10.0.0.1:7400".to_owned(),
        };
        let words = format_token(&made);
        assert!(words.starts_with("mqt1abc\n"), "the first line is the token: {words}");
        assert!(words.contains("marquee cluster join 10.0.0.1:7400 --token mqt1abc --config"), "{words}");
        assert!(format_token(&JoinTokenBody { token: None, ..made }).contains("No token was created"));
    }
}
