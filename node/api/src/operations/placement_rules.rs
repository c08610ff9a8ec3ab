//! Listing and setting the placement rules of regions.

use axum::extract::State;
use marquee_http::extract::{Caller, IdempotencyKey, Json, Query};
use marquee_http::{App, routes};
use marquee_services::operations::rule_finding;
use marquee_services::problem::{Problem, kinds};
use marquee_state::directory::{Command, PlacementRule};
use marquee_state::quoted::QuotedText;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::status_types::{ChangePlanBody, PlanStepBody};
use super::{OperatorContext, PlanOnlyQuery};

/// The placement rules of a cluster.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[schema(as = PlacementRules)]
pub struct PlacementRulesBody {
    /// The regions that have a rule, by name.
    pub regions: Vec<RegionRuleBody>,
}

/// The placement rule of one region.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[schema(as = RegionRule)]
pub struct RegionRuleBody {
    /// The region's name.
    pub region: String,
    /// `local` or `spread`.
    #[schema(example = "local")]
    pub rule: String,
}

/// A region and its new placement rule.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PlacementRuleForm {
    /// The region of a node, or a region in `cluster.regions`.
    #[schema(example = "eu-west")]
    region: String,
    /// The new rule.
    rule: PlacementRuleChoice,
}

/// `local` keeps all replicas within the region. `spread` moves them to as many regions as possible. `default`
/// removes the rule: new replicas go to other regions first, and existing ones stay.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum PlacementRuleChoice {
    Local,
    Spread,
    Default,
}

/// List the placement rules
///
/// Regions without a rule are not listed. The cluster status reports the groups that do not meet their rule.
#[utoipa::path(
    get, operation_id = "list_placement_rules", path = routes::PLACEMENT_RULES.path, tag = "cluster",
    responses((status = 200, description = "The rules", body = PlacementRulesBody)),
)]
pub(super) async fn list_placement_rules(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<PlacementRulesBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    let regions = operator.view.placement_rules().regions.iter();
    let regions = regions
        .map(|entry| RegionRuleBody { region: entry.region.clone(), rule: entry.rule.name().to_owned() });
    Ok(axum::Json(PlacementRulesBody { regions: regions.collect() }))
}

/// Set a region's placement rule
///
/// The rule applies to the groups that the region's nodes founded. Their replicas move automatically, and sales
/// continue meanwhile.
#[utoipa::path(
    put, operation_id = "set_placement_rule", path = routes::PLACEMENT_RULES_PUT.path, tag = "cluster",
    params(PlanOnlyQuery), request_body = PlacementRuleForm,
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
pub(super) async fn set_placement_rule(
    State(app): State<App>,
    caller: Caller,
    key: IdempotencyKey,
    Query(query): Query<PlanOnlyQuery>,
    Json(form): Json<PlacementRuleForm>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    let view = &operator.view;
    let region = form.region;
    let is_known = view.nodes().values().any(|node| node.facts.region == region)
        || app.settings().cluster.regions.keys().any(|known| known.as_str() == region)
        || view.placement_rules().rule(&region).is_some();
    if !is_known {
        let detail =
            format!("No node is in region {}, and cluster.regions does not list it.", QuotedText(&region));
        return Err(Problem::new(kinds::CLUSTER_REFUSES).detail(detail));
    }
    let rule = match form.rule {
        PlacementRuleChoice::Local => Some(PlacementRule::Local),
        PlacementRuleChoice::Spread => Some(PlacementRule::Spread),
        PlacementRuleChoice::Default => None,
    };
    let (plan, unmet) =
        operator.with_cluster_state(|planner| Ok(planner.set_placement_rule(&region, rule)))?;
    let words =
        format!("The placement rule of {region} becomes `{}`.", rule.map_or("default", PlacementRule::name));
    let command = Command::SetPlacementRule { region, rule };
    let axum::Json(mut body) =
        operator.submit_change(&plan, query.plan, &key, command, "operator set a placement rule").await?;
    body.steps.insert(0, PlanStepBody::with_text("rule-set", words));
    for (group, violation) in unmet {
        let finding = rule_finding(view, group, violation);
        let warning = PlanStepBody::with_text(&finding.code, finding.words);
        body.warnings.push(PlanStepBody { group: finding.group, ..warning });
    }
    Ok(axum::Json(body))
}
