//! Operator routes for the cluster: status, nodes, settings, keys, and moves of venues and account shards.
//!
//! A change can be previewed with `?plan=true`, which returns its steps as text and as data. An accepted
//! change is recorded in the cluster directory, and each group's rebalancer carries it
//! out.

pub mod edge_credentials;
mod hold_limits;
mod move_cancellation;
pub(crate) mod nearest;
pub mod onsale_plan;
pub mod placement_rules;
pub mod rebalance;
mod removal;
mod self_repair;
pub mod settings;
mod shard_moves;
pub mod signing_keys;
mod site_logo;
pub mod status_types;
mod venue_moves;
pub(crate) mod venue_names;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{FromRequestParts, Path, State};
use axum::http::HeaderMap;
use axum::http::request::Parts;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::placement::planning::{ClusterPlanner, Plan, PlanError};
use marquee_cluster::placement::self_repair::pin_manual_change;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Caller, IdempotencyKey, Json, Query, VerifiedClaims, headers};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::plural::counted;
use marquee_replication::trust::JoinToken;
use marquee_replication::{GroupId, NodeId};
use marquee_services::RequestContext;
use marquee_services::operations::status_types::ClusterStatusBody;
use marquee_services::operations::{read_status, require_confirmed_restore};
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::Role;
use marquee_state::directory::{Command, DirectoryView, NodeStatus};
use serde::Deserialize;
use status_types::{ChangePlanBody, JoinTokenBody, PlanStepBody};
use utoipa::ToSchema;

use crate::box_office::assignments;
use crate::constraints::constraints;
use crate::recovery::{conflicts, paused_sales, reconciliation, takeover, takeover_drill, write_off};

/// Default number of venues in the cluster status.
const DEFAULT_LISTED_VENUES: usize = 200;
/// Maximum number of venues in the cluster status.
pub(crate) const MAX_LISTED_VENUES: usize = 100_000;
/// Allowed lifetime of a join token.
const TOKEN_LIFETIME_SECONDS: RangeInclusive<u64> = 1..=7 * 24 * 3_600;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::CLUSTER, api_handler!(read_cluster_status))
        .api_route(&routes::CLUSTER_TOKENS, api_handler!(issue_join_token))
        .api_route(&routes::EDGE_CREDENTIALS, api_handler!(edge_credentials::list_edge_credentials))
        .api_route(&routes::EDGE_CREDENTIALS_POST, api_handler!(edge_credentials::create_edge_credential))
        .api_route(&routes::EDGE_REVOCATION, api_handler!(edge_credentials::revoke_edge_credential))
        .api_route(&routes::SIGNING_KEYS, api_handler!(signing_keys::list_signing_keys))
        .api_route(&routes::KEY_RETIREMENTS, api_handler!(signing_keys::retire_signing_key))
        .api_route(&routes::KEY_ROTATIONS, api_handler!(signing_keys::rotate_signing_key))
        .api_route(&routes::CLUSTER_SETTINGS, api_handler!(settings::read_cluster_settings))
        .api_route(&routes::CLUSTER_SETTINGS_PUT, api_handler!(settings::change_cluster_settings))
        .api_route(&routes::SETTINGS_ADOPTION, api_handler!(settings::adopt_cluster_settings))
        .api_route(&routes::SITE_LOGO_PUT, api_handler!(site_logo::upload_site_logo))
        .api_route(&routes::SITE_LOGO_DELETE, api_handler!(site_logo::delete_site_logo))
        .api_route(&routes::CLUSTER_LIMITS, api_handler!(hold_limits::set_hold_limits))
        .api_route(&routes::SALES_REOPENING, api_handler!(paused_sales::reopen_sales))
        .api_route(&routes::SALES_PAUSES, api_handler!(paused_sales::list_sales_pauses))
        .api_route(&routes::VENUE_SALES_REOPENING, api_handler!(paused_sales::reopen_venue_sales))
        .api_route(&routes::ON_SALE_PLAN, api_handler!(onsale_plan::plan_on_sales))
        .api_route(&routes::NODE_DRAIN, api_handler!(drain_node))
        .api_route(&routes::NODE_REJOIN, api_handler!(rejoin_node))
        .api_route(&routes::NODE_REMOVAL, api_handler!(removal::remove_node))
        .api_route(&routes::GROUP_REPLICAS, api_handler!(set_replicas))
        .api_route(&routes::REBALANCE_PLAN, api_handler!(rebalance::read_rebalance_plan))
        .api_route(&routes::SELF_REPAIR, api_handler!(self_repair::read_self_repair))
        .api_route(&routes::SELF_REPAIR_PUT, api_handler!(self_repair::update_self_repair))
        .api_route(&routes::GROUP_RETIREMENT, api_handler!(rebalance::retire_group))
        .api_route(&routes::PLACEMENT_RULES, api_handler!(placement_rules::list_placement_rules))
        .api_route(&routes::PLACEMENT_RULES_PUT, api_handler!(placement_rules::set_placement_rule))
        .api_route(&routes::GROUP_RECONCILIATION, api_handler!(reconciliation::reconcile_group))
        .api_route(&routes::GROUP_WRITE_OFF, api_handler!(write_off::write_off_group))
        .api_route(&routes::SHARD_MOVE, api_handler!(shard_moves::move_shard))
        .api_route(&routes::VENUE_MOVE_POST, api_handler!(venue_moves::move_venue))
        .api_route(&routes::VENUE_MOVE, api_handler!(venue_moves::read_move_progress))
        .api_route(&routes::ASSIGNMENTS, api_handler!(assignments::list_assignments))
        .api_route(&routes::ASSIGNMENTS_POST, api_handler!(assignments::assign_venue))
        .api_route(&routes::ASSIGNMENT_DELETE, api_handler!(assignments::unassign_venue))
        .api_route(&routes::VENUE_PROMOTION, api_handler!(takeover::take_over_venue))
        .api_route(&routes::NODE_PROMOTION, api_handler!(takeover::take_over_node))
        .api_route(&routes::VENUE_DRILL, api_handler!(takeover_drill::run_takeover_drill))
        .api_route(&routes::VENUE_CONFLICTS, api_handler!(conflicts::read_conflicts))
        .api_route(&routes::VENUE_SETTLEMENT, api_handler!(conflicts::mark_conflicts_resolved))
        .api_route(&routes::ORDER_VERDICT, api_handler!(conflicts::resolve_conflict))
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ClusterStatusQuery {
    /// Number of venues to list. Defaults to 200.
    venues: Option<usize>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct PlanOnlyQuery {
    /// Return the plan without changing anything.
    #[serde(default)]
    pub(crate) plan: bool,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ReplicasQuery {
    /// Return the plan without changing anything.
    #[serde(default)]
    plan: bool,
    /// Do not record the list as a manual choice, which self-repair would preserve when it balances the cluster.
    #[serde(default)]
    unpinned: bool,
}

/// Options for a join token.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TokenForm)]
struct JoinTokenForm {
    /// Lifetime in seconds. Defaults to `cluster.trust.token_lifetime`.
    #[schema(example = 3600)]
    lifetime_seconds: Option<u64>,
    /// Whether the node joins as a confined box office, which gets none of the cluster's secrets.
    #[serde(default)]
    box_office: bool,
    /// After a restore: the numbers of the venues that a re-enrolling box office got after the backup. Requires
    /// `box_office`.
    #[serde(default)]
    venues: Vec<u32>,
}

constraints!(JoinTokenForm { lifetime_seconds: number_range(TOKEN_LIFETIME_SECONDS) });

/// The nodes that should hold a group's replicas.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReplicasForm {
    /// Node numbers or names. The first is the preferred leader.
    #[schema(example = json!(["n2", "n1", "n3"]))]
    nodes: Vec<String>,
}

/// The name or number of a node, group or venue, taken from the path.
pub(crate) struct PathName(pub(crate) String);

impl FromRequestParts<App> for PathName {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let named = Path::<String>::from_request_parts(parts, app).await;
        named.map(|Path(name)| Self(name)).map_err(|_garbage| Problem::new(kinds::NOT_FOUND))
    }
}

/// Get the cluster status
///
/// Returns nodes, groups, venues and change feeds as the responding node sees them. Group details come from
/// each group's leader, and other nodes' problems from gossip.
/// Like all cluster routes, this requires the `operator` role.
#[utoipa::path(
    operation_id = "read_cluster_status",
    get, path = routes::CLUSTER.path, tag = "cluster", params(ClusterStatusQuery),
    responses((status = 200, description = "The cluster status", body = ClusterStatusBody)),
)]
async fn read_cluster_status(
    context: RequestContext,
    Query(query): Query<ClusterStatusQuery>,
) -> Result<axum::Json<ClusterStatusBody>, Problem> {
    let venues = query.venues.unwrap_or(DEFAULT_LISTED_VENUES);
    if venues > MAX_LISTED_VENUES {
        return Err(Problem::new(kinds::INVALID_QUERY)
            .detail(format!("venues: {venues} is not a number from 0 to {MAX_LISTED_VENUES}")));
    }
    Ok(axum::Json(read_status(&context, venues).await?))
}

/// Create a join token
///
/// Creates a single-use, expiring token for `marquee cluster join ADDRESS --token TOKEN`. The token is shown
/// only once; repeating the request creates another.
#[utoipa::path(
    post, operation_id = "issue_token", path = routes::CLUSTER_TOKENS.path, tag = "cluster", request_body = JoinTokenForm,
    params(PlanOnlyQuery, ("Marquee-OTP" = Option<String>, Header, description = "A one-time code, if you use two-factor authentication")),
    responses((status = 200, description = "The token", body = JoinTokenBody)),
)]
async fn issue_join_token(
    State(app): State<App>,
    caller: Caller,
    headers: HeaderMap,
    Query(query): Query<PlanOnlyQuery>,
    Json(form): Json<JoinTokenForm>,
) -> Result<axum::Json<JoinTokenBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    require_confirmed_restore(app.replica.context())?;
    let default = app.settings().cluster.trust.token_lifetime;
    let lifetime = form.lifetime_seconds.map_or(default, Duration::from_secs);
    if lifetime.is_zero() || lifetime > Duration::from_secs(*TOKEN_LIFETIME_SECONDS.end()) {
        let days = TOKEN_LIFETIME_SECONDS.end() / 86_400;
        return Err(Problem::invalid(
            "/lifetime_seconds",
            &format!("must be from 1 second to {}", counted(days, "day", "days")),
        ));
    }
    let net = require_cluster(&app)?;
    let view = app.replica.context().views.current();
    if let Some(venue) = form.venues.iter().find(|venue| !view.placements().contains_key(*venue)) {
        return Err(Problem::not_found("venue").detail(format!("no venue has the number {venue}")));
    }
    if !form.venues.is_empty() && !form.box_office {
        return Err(Problem::invalid("/venues", "only a box office token can name venues"));
    }
    let expires_ms = app.replica.now_ms() + u64::try_from(lifetime.as_millis()).unwrap_or(u64::MAX);
    let mut body =
        JoinTokenBody { token: None, expires_at: format_timestamp(expires_ms), address: join_address(net)? };
    if !query.plan {
        // Without an idempotency key, because a repeated request creates another token.
        RequestContext::new(app.clone(), Some(by))
            .with_code(headers::code_from(&headers))
            .confirm(None)
            .await?;
        let fingerprint = net.belonging.identity().fingerprint();
        let token = JoinToken::generate(fingerprint).map_err(|error| Problem::internal(&error))?;
        let hash = token.secret_hash();
        if form.venues.is_empty() {
            let command = match form.box_office {
                true => Command::IssueOfficeToken { hash, expires_ms },
                false => Command::IssueToken { hash, expires_ms },
            };
            app.replica.submit_directory(None, command).await??;
        } else {
            let command = Command::IssueReenrollmentToken { hash, expires_ms, venues: form.venues.clone() };
            let result = app.replica.submit(None, command).await?;
            result.map_err(|refusal| Problem::invalid("/venues", &refusal.to_string()))?;
        }
        tracing::info!(account = %by.account, until = body.expires_at, form.box_office, venues = ?form.venues, "operator created a join token");
        body.token = Some(token.to_string());
    }
    Ok(axum::Json(body))
}

/// Drain a node
///
/// The node gets no new work and hands leadership of its groups to other replicas. It keeps its replicas, so
/// it can be stopped temporarily, unless the response has the warning `needed-for-quorum`.
#[utoipa::path(
    post, operation_id = "drain_node", path = routes::NODE_DRAIN.path, tag = "cluster",
    params(("id" = String, Path, description = "The node's number or name"), PlanOnlyQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
async fn drain_node(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    key: IdempotencyKey,
    Query(query): Query<PlanOnlyQuery>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let node = office.resolve_node(&name)?;
    let plan = office.make_plan(|situation| situation.drain(node))?;
    let command = Command::SetStatus { node, status: NodeStatus::Draining };
    let needy = office.with_cluster_state(|situation| Ok(situation.groups_that_need(node)))?;
    let mut change =
        office.submit_change(&plan, query.plan, &key, command, "operator drained a node").await?;
    if !needy.is_empty() {
        let groups = needy.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        let words = format!(
            "Stopping {node} now would stop the sales of {groups}: too few other replicas are running."
        );
        change.warnings.push(PlanStepBody::with_text("needed-for-quorum", words));
    }
    Ok(change)
}

/// Return a drained node to service
///
/// The node resumes leadership of its groups once it has caught up.
#[utoipa::path(
    post, operation_id = "rejoin_node", path = routes::NODE_REJOIN.path, tag = "cluster",
    params(("id" = String, Path, description = "The node's number or name"), PlanOnlyQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
async fn rejoin_node(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    key: IdempotencyKey,
    Query(query): Query<PlanOnlyQuery>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let node = office.resolve_node(&name)?;
    let plan = office.make_plan(|situation| situation.rejoin(node))?;
    let command = Command::SetStatus { node, status: NodeStatus::Active };
    office
        .submit_change(&plan, query.plan, &key, command, "operator returned a drained node to service")
        .await
}

/// Set a group's replicas
///
/// New replicas are copied from the leader before old ones are dropped. Sales continue throughout.
#[utoipa::path(
    put, path = routes::GROUP_REPLICAS.path, tag = "cluster", request_body = ReplicasForm,
    params(("id" = String, Path, description = "The group's number"), ReplicasQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
async fn set_replicas(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    key: IdempotencyKey,
    Query(query): Query<ReplicasQuery>,
    Json(form): Json<ReplicasForm>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let group = parse_group_id(&name)?;
    let mut replicas = Vec::with_capacity(form.nodes.len());
    for (nth, node) in form.nodes.iter().enumerate() {
        let place = |problem: Problem| {
            problem.with_field_error(format!("/nodes/{nth}"), format!("there is no node {node:?}"))
        };
        replicas.push(office.resolve_node(node).map_err(place)?);
    }
    let plan = office.make_plan(|situation| situation.set_replicas(group, &replicas))?;
    let command = Command::SetReplicas { group, replicas };
    if !query.plan && !query.unpinned {
        pin_manual_change(&app.replica, &command).await?;
    }
    office.submit_change(&plan, query.plan, &key, command, "operator changed a group's replicas").await
}

/// Parses a group id written as `g2` or `2`.
pub(crate) fn parse_group_id(name: &str) -> Result<GroupId, Problem> {
    let number = name.strip_prefix('g').unwrap_or(name);
    number.parse().map(GroupId).map_err(|_garbage| Problem::new(kinds::UNKNOWN_GROUP))
}

/// Returns the host and port that a new node connects to.
fn join_address(net: &ClusterNetwork) -> Result<String, Problem> {
    let address = *net.watch_address().borrow();
    match net.belonging.advertised_name(net.belonging.node()) {
        Some(name) => Ok(name),
        None if address.ip().is_unspecified() => Err(Problem::new(kinds::CLUSTER_REFUSES)
            .detail("this node has no network route, so its IP address is unknown; set network.advertise")),
        None => Ok(address.to_string()),
    }
}

fn require_cluster(app: &App) -> Result<&Arc<ClusterNetwork>, Problem> {
    app.net.as_ref().ok_or_else(|| Problem::new(kinds::NO_CLUSTER))
}

/// The context of an operator's request: the account and the current view of the cluster.
pub(crate) struct OperatorContext<'a> {
    pub(crate) app: &'a App,
    pub(crate) by: VerifiedClaims,
    pub(crate) net: &'a Arc<ClusterNetwork>,
    pub(crate) view: Arc<DirectoryView>,
}

impl<'a> OperatorContext<'a> {
    pub(crate) fn authorize(app: &'a App, caller: &Caller) -> Result<Self, Problem> {
        let by = *caller.require(Role::Operator)?;
        Ok(Self { app, by, net: require_cluster(app)?, view: app.replica.context().views.current() })
    }

    /// Resolves a node given as `n2`, `2` or its name.
    pub(crate) fn resolve_node(&self, called: &str) -> Result<NodeId, Problem> {
        let number = called.strip_prefix('n').unwrap_or(called).parse().map(NodeId);
        if let Some(node) = number.ok().filter(|node| self.view.nodes().contains_key(node)) {
            return Ok(node);
        }
        let named = self.view.members().find(|node| node.facts.name == called);
        named.map(|node| node.id).ok_or_else(|| Problem::new(kinds::UNKNOWN_NODE))
    }

    pub(crate) fn make_plan(
        &self,
        of: impl FnOnce(&ClusterPlanner<'_>) -> Result<Plan, PlanError>,
    ) -> Result<Plan, Problem> {
        self.with_cluster_state(of)
    }

    pub(crate) fn with_cluster_state<T>(
        &self,
        of: impl FnOnce(&ClusterPlanner<'_>) -> Result<T, PlanError>,
    ) -> Result<T, Problem> {
        let home_client = &self.app.replica.context().home_client;
        let home = |group: &GroupId| Some((*group, home_client.leader_of(*group)?.0));
        let homes: BTreeMap<_, _> = self.view.groups().keys().filter_map(home).collect();
        let is_there = |node: &NodeId| self.net.liveness(*node).is_some_and(|state| state.is_active());
        let alive: BTreeSet<_> = self.view.members().map(|node| node.id).filter(is_there).collect();
        let replicas_wanted = self.app.settings().cluster.replication.replicas.into();
        let situation = ClusterPlanner { view: &self.view, homes: &homes, alive: &alive, replicas_wanted };
        Ok(of(&situation)?)
    }

    /// Submits the command to the cluster directory and returns the plan. With `is_plan`, only returns the
    /// plan.
    async fn submit_change(
        &self,
        plan: &Plan,
        is_plan: bool,
        key: &IdempotencyKey,
        command: Command,
        what: &str,
    ) -> Result<axum::Json<ChangePlanBody>, Problem> {
        if !is_plan {
            let command_text = format!("{command:?}");
            self.app.replica.submit_directory(key.key(), command).await??;
            tracing::info!(account = %self.by.account, command = command_text, "{what}");
        }
        Ok(axum::Json(ChangePlanBody::new(plan, self, !is_plan)))
    }
}
