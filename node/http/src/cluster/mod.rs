//! Operator routes for cluster status and node management.
//!
//! A change can be previewed with `?plan=true`, which returns its steps as text and as data. An accepted
//! change is recorded in the cluster directory, and a background task in each group (`steward`) carries it
//! out.

mod conflicts;
pub mod document;
mod drill;
mod findings;
mod gather;
mod limits;
mod moves;
mod promoting;
mod reconciling;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{FromRequestParts, Path, State};
use axum::http::request::Parts;
pub(crate) use conflicts::CONFLICTS;
use document::{ChangeBody, ClusterBody, TokenBody};
pub use gather::gather;
pub(crate) use limits::PLACES_PER_HOLD;
use marquee_cluster::net::Net;
use marquee_cluster::planning::{Objection, Plan, Situation};
use marquee_replication::trust::JoinToken;
use marquee_replication::{GroupId, NodeId};
use marquee_state::accounts::Role;
use marquee_state::directory::{Command, NodeStatus, View};
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Idempotency, Json, Query, Signed};
use super::instant::instant;
use super::problem::Problem;
use super::routing::Routes;
use super::{App, kinds, routes};

/// Gossip key under which a node reports how many seconds its clock is ahead of the other nodes'.
pub const CLOCK_KEY: &str = "clock";
/// Default number of venues in the cluster status.
const VENUES_USUAL: usize = 200;
/// Maximum number of venues in the cluster status.
pub(crate) const VENUES_MAX: usize = 100_000;
/// Allowed lifetime of a join token.
pub(crate) const TOKEN_SECONDS: RangeInclusive<u64> = 1..=7 * 24 * 3_600;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::CLUSTER, routes!(read))
        .api(&routes::CLUSTER_TOKENS, routes!(issue_token))
        .api(&routes::CLUSTER_LIMITS, routes!(limits::set))
        .api(&routes::NODE_DRAIN, routes!(drain))
        .api(&routes::NODE_REJOIN, routes!(rejoin))
        .api(&routes::NODE_REMOVAL, routes!(remove))
        .api(&routes::GROUP_REPLICAS, routes!(set_replicas))
        .api(&routes::GROUP_RECONCILIATION, routes!(reconciling::reconcile))
        .api(&routes::VENUE_MOVE_POST, routes!(moves::move_venue))
        .api(&routes::VENUE_MOVE, routes!(moves::read_move))
        .api(&routes::VENUE_PROMOTION, routes!(promoting::promote_venue))
        .api(&routes::NODE_PROMOTION, routes!(promoting::promote_node))
        .api(&routes::VENUE_DRILL, routes!(drill::drill))
        .api(&routes::VENUE_CONFLICTS, routes!(conflicts::read_conflicts))
        .api(&routes::VENUE_SETTLEMENT, routes!(conflicts::settle))
        .api(&routes::ORDER_VERDICT, routes!(conflicts::judge))
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct ReadQuery {
    /// Number of venues to list. Defaults to 200.
    venues: Option<usize>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct PlanQuery {
    /// Return the plan without changing anything.
    #[serde(default)]
    plan: bool,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct RemovalQuery {
    /// Return the plan without changing anything.
    #[serde(default)]
    plan: bool,
    /// Remove the node even if it is running.
    #[serde(default)]
    force: bool,
    /// For a stolen confined box office: remove it even if it is running, and revoke its ticket signing key.
    #[serde(default)]
    stolen: bool,
}

/// Options for a join token.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TokenForm {
    /// Lifetime in seconds. Defaults to `cluster.trust.token_lifetime`.
    #[schema(example = 3600)]
    lifetime_seconds: Option<u64>,
    /// Whether the node joins as a confined box office, which gets none of the cluster's secrets.
    #[serde(default)]
    box_office: bool,
}

/// The nodes that should hold a group's replicas.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReplicasForm {
    /// Node numbers or names. The first is the preferred leader.
    #[schema(example = json!(["n2", "n1", "n3"]))]
    nodes: Vec<String>,
}

/// The name or number of a node, group or venue, taken from the path.
struct Named(String);

impl FromRequestParts<App> for Named {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let named = Path::<String>::from_request_parts(parts, app).await;
        named.map(|Path(name)| Self(name)).map_err(|_garbage| Problem::new(kinds::NOT_FOUND))
    }
}

/// Get the cluster status
///
/// Returns nodes, groups, venues and change feeds as the responding node sees them. Group details come from
/// each group's leader. Like all cluster routes, this requires the `operator` role.
#[utoipa::path(
    operation_id = "read_cluster_status",
    get, path = routes::CLUSTER.path, tag = "cluster", params(ReadQuery),
    responses((status = 200, description = "The cluster status", body = ClusterBody)),
)]
async fn read(
    State(app): State<App>,
    caller: Caller,
    Query(query): Query<ReadQuery>,
) -> Result<axum::Json<ClusterBody>, Problem> {
    caller.require(Role::Operator)?;
    let venues = query.venues.unwrap_or(VENUES_USUAL);
    if venues > VENUES_MAX {
        return Err(Problem::new(kinds::INVALID_QUERY)
            .detail(format!("venues: {venues} is not a number from 0 to {VENUES_MAX}")));
    }
    Ok(axum::Json(gather(&app, venues).await))
}

/// Create a join token
///
/// Creates a single-use, expiring token for `marquee cluster join ADDRESS --token TOKEN`. The token is shown
/// only once; repeating the request creates another.
#[utoipa::path(
    post, path = routes::CLUSTER_TOKENS.path, tag = "cluster", params(PlanQuery), request_body = TokenForm,
    responses((status = 200, description = "The token", body = TokenBody)),
)]
async fn issue_token(
    State(app): State<App>,
    caller: Caller,
    Query(query): Query<PlanQuery>,
    Json(form): Json<TokenForm>,
) -> Result<axum::Json<TokenBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    let usual = app.settings.cluster.trust.token_lifetime;
    let lifetime = form.lifetime_seconds.map_or(usual, Duration::from_secs);
    if lifetime.is_zero() || lifetime > Duration::from_secs(*TOKEN_SECONDS.end()) {
        let days = TOKEN_SECONDS.end() / 86_400;
        return Err(Problem::invalid("/lifetime_seconds", &format!("must be from 1 second to {days} days")));
    }
    let net = net(&app)?;
    let expires_ms = app.replica.now_ms() + u64::try_from(lifetime.as_millis()).unwrap_or(u64::MAX);
    let mut body =
        TokenBody { token: None, expires_at: instant(expires_ms), address: net.address.to_string() };
    if !query.plan {
        let fingerprint = net.belonging.identity().fingerprint();
        let token = JoinToken::generate(fingerprint).map_err(|error| Problem::internal(&error))?;
        let hash = token.secret_hash();
        let command = match form.box_office {
            true => Command::IssueOfficeToken { hash, expires_ms },
            false => Command::IssueToken { hash, expires_ms },
        };
        app.replica.directory(None, command).await??;
        tracing::info!(account = %by.account, until = body.expires_at, form.box_office, "operator created a join token");
        body.token = Some(token.to_string());
    }
    Ok(axum::Json(body))
}

/// Drain a node
///
/// The node gets no new work and hands leadership of its groups to other replicas. It keeps its replicas, so
/// it can be stopped temporarily.
#[utoipa::path(
    post, path = routes::NODE_DRAIN.path, tag = "cluster",
    params(("id" = String, Path, description = "The node's number or name"), PlanQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangeBody)),
)]
async fn drain(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
    key: Idempotency,
    Query(query): Query<PlanQuery>,
) -> Result<axum::Json<ChangeBody>, Problem> {
    let office = Office::open(&app, &caller)?;
    let node = office.node(&name)?;
    let plan = office.plan(|situation| situation.drain(node))?;
    let command = Command::SetStatus { node, status: NodeStatus::Draining };
    office.decide(&plan, query.plan, &key, command, "operator drained a node").await
}

/// Return a drained node to service
///
/// The node resumes leadership of its groups once it has caught up.
#[utoipa::path(
    post, path = routes::NODE_REJOIN.path, tag = "cluster",
    params(("id" = String, Path, description = "The node's number or name"), PlanQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangeBody)),
)]
async fn rejoin(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
    key: Idempotency,
    Query(query): Query<PlanQuery>,
) -> Result<axum::Json<ChangeBody>, Problem> {
    let office = Office::open(&app, &caller)?;
    let node = office.node(&name)?;
    let plan = office.plan(|situation| situation.rejoin(node))?;
    let command = Command::SetStatus { node, status: NodeStatus::Active };
    office.decide(&plan, query.plan, &key, command, "operator returned a drained node to service").await
}

/// Remove a node permanently
///
/// For a node that is lost, or that was drained and stopped. Its replicas are rebuilt on other nodes, and its
/// number is never reused.
#[utoipa::path(
    operation_id = "remove_node",
    post, path = routes::NODE_REMOVAL.path, tag = "cluster",
    params(("id" = String, Path, description = "The node's number or name"), RemovalQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangeBody)),
)]
async fn remove(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
    key: Idempotency,
    Query(query): Query<RemovalQuery>,
) -> Result<axum::Json<ChangeBody>, Problem> {
    let office = Office::open(&app, &caller)?;
    let node = office.node(&name)?;
    if query.stolen {
        let plan = office.plan(|situation| situation.shut_out(node))?;
        let what = "operator removed a stolen box office";
        return office.decide(&plan, query.plan, &key, Command::ShutOut { node }, what).await;
    }
    let plan = office.plan(|situation| situation.remove(node, query.force))?;
    let command = Command::SetStatus { node, status: NodeStatus::Removed };
    office.decide(&plan, query.plan, &key, command, "operator removed a node").await
}

/// Set a group's replicas
///
/// New replicas are copied from the leader before old ones are dropped. Sales continue throughout.
#[utoipa::path(
    put, path = routes::GROUP_REPLICAS.path, tag = "cluster", request_body = ReplicasForm,
    params(("id" = String, Path, description = "The group's number"), PlanQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangeBody)),
)]
async fn set_replicas(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
    key: Idempotency,
    Query(query): Query<PlanQuery>,
    Json(form): Json<ReplicasForm>,
) -> Result<axum::Json<ChangeBody>, Problem> {
    let office = Office::open(&app, &caller)?;
    let group = group_called(&name)?;
    let mut replicas = Vec::with_capacity(form.nodes.len());
    for (nth, node) in form.nodes.iter().enumerate() {
        let place =
            |problem: Problem| problem.error(format!("/nodes/{nth}"), format!("there is no node {node:?}"));
        replicas.push(office.node(node).map_err(place)?);
    }
    let plan = office.plan(|situation| situation.set_replicas(group, &replicas))?;
    let command = Command::SetReplicas { group, replicas };
    office.decide(&plan, query.plan, &key, command, "operator changed a group's replicas").await
}

/// Parses a group id written as `g2` or `2`.
fn group_called(name: &str) -> Result<GroupId, Problem> {
    let number = name.strip_prefix('g').unwrap_or(name);
    number.parse().map(GroupId).map_err(|_garbage| Problem::new(kinds::UNKNOWN_GROUP))
}

fn net(app: &App) -> Result<&Arc<Net>, Problem> {
    app.net.as_ref().ok_or_else(|| Problem::new(kinds::NO_CLUSTER))
}

/// The context of an operator's request: the account and the current view of the cluster.
struct Office<'a> {
    app: &'a App,
    by: Signed,
    net: &'a Arc<Net>,
    view: Arc<View>,
}

impl<'a> Office<'a> {
    fn open(app: &'a App, caller: &Caller) -> Result<Self, Problem> {
        let by = *caller.require(Role::Operator)?;
        Ok(Self { app, by, net: net(app)?, view: app.replica.context().views.now() })
    }

    /// Resolves a node given as `n2`, `2` or its name.
    fn node(&self, called: &str) -> Result<NodeId, Problem> {
        let number = called.strip_prefix('n').unwrap_or(called).parse().map(NodeId);
        if let Some(node) = number.ok().filter(|node| self.view.nodes().contains_key(node)) {
            return Ok(node);
        }
        let named = self.view.members().find(|node| node.facts.name == called);
        named.map(|node| node.id).ok_or_else(|| Problem::new(kinds::UNKNOWN_NODE))
    }

    fn plan(&self, of: impl FnOnce(&Situation<'_>) -> Result<Plan, Objection>) -> Result<Plan, Problem> {
        self.situated(of)
    }

    fn situated<T>(&self, of: impl FnOnce(&Situation<'_>) -> Result<T, Objection>) -> Result<T, Problem> {
        let home_client = &self.app.replica.context().home_client;
        let home = |group: &GroupId| Some((*group, home_client.home_of(*group)?.0));
        let homes: BTreeMap<_, _> = self.view.groups().keys().filter_map(home).collect();
        let is_there = |node: &NodeId| self.net.liveness(*node).is_some_and(|state| state.is_active());
        let alive: BTreeSet<_> = self.view.members().map(|node| node.id).filter(is_there).collect();
        let replicas_wanted = self.app.settings.cluster.replication.replicas.into();
        let situation = Situation { view: &self.view, homes: &homes, alive: &alive, replicas_wanted };
        Ok(of(&situation)?)
    }

    /// Submits the command to the cluster directory and returns the plan. With `is_plan`, only returns the
    /// plan.
    async fn decide(
        &self,
        plan: &Plan,
        is_plan: bool,
        key: &Idempotency,
        command: Command,
        what: &str,
    ) -> Result<axum::Json<ChangeBody>, Problem> {
        if !is_plan {
            let told = format!("{command:?}");
            self.app.replica.directory(key.key(), command).await??;
            tracing::info!(account = %self.by.account, command = told, "{what}");
        }
        Ok(axum::Json(ChangeBody::new(plan, &self.view, !is_plan)))
    }
}
