//! Operator routes for the credentials of edge nodes.

use axum::extract::State;
use marquee_cluster::membership::edge_protocol::EdgeCredential;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Caller, IdempotencyKey, Json};
use marquee_http::{App, routes};
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::Role;
use marquee_state::directory::{Command, EdgeCredentialRecord, Refusal};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{PathName, require_cluster};
use crate::constraints::constraints;

/// Maximum length of a credential's name.
const EDGE_NAME_CHARS_MAX: usize = 100;

/// Options for an edge credential.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct EdgeCredentialForm {
    /// A label for the edge nodes that will use the credential.
    #[schema(example = "eu-west")]
    name: String,
}

constraints!(EdgeCredentialForm { name: non_blank_line(EDGE_NAME_CHARS_MAX) });

/// A newly created edge credential.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct NewEdgeCredentialBody {
    /// Unique id of the credential. It is not secret.
    pub id: String,
    /// The secret for `marquee edge`. It is shown only once.
    pub credential: String,
}

/// An edge credential, without its secret.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct EdgeCredentialBody {
    /// Unique id of the credential.
    pub id: String,
    /// The operator's label.
    pub name: String,
    /// Creation time, in RFC 3339 format.
    pub created_at: String,
    /// Revocation time, or null if the credential is valid.
    pub revoked_at: Option<String>,
}

/// All edge credentials, including revoked ones.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct EdgeCredentialsBody {
    /// The credentials, oldest first.
    pub credentials: Vec<EdgeCredentialBody>,
}

/// The result of revoking an edge credential.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct EdgeRevocationBody {
    /// Id of the revoked credential.
    pub id: String,
}

/// Create an edge credential
///
/// Creates a reusable credential for `marquee edge`. It admits any number of edge nodes, and nothing else, until
/// it is revoked. The credential is shown only once; repeating the request creates another.
#[utoipa::path(
    post, operation_id = "create_edge_credential", path = routes::EDGE_CREDENTIALS_POST.path, tag = "cluster",
    request_body = EdgeCredentialForm,
    responses((status = 200, description = "The credential", body = NewEdgeCredentialBody)),
)]
pub(super) async fn create_edge_credential(
    State(app): State<App>,
    caller: Caller,
    Json(form): Json<EdgeCredentialForm>,
) -> Result<axum::Json<NewEdgeCredentialBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    let authority = require_cluster(&app)?.belonging.identity().fingerprint();
    let name = form.name;
    if name.trim().is_empty() || name.chars().count() > EDGE_NAME_CHARS_MAX || name.contains(char::is_control)
    {
        return Err(Problem::invalid(
            "/name",
            &format!("must be one line of 1 to {EDGE_NAME_CHARS_MAX} characters"),
        ));
    }
    let credential = EdgeCredential::generate(authority).map_err(|error| Problem::internal(&error))?;
    let hash = credential.hash();
    app.replica.submit_directory(None, Command::IssueEdgeCredential { hash, name }).await??;
    let id = format_id(EdgeCredentialRecord::id_for(&hash));
    tracing::info!(account = %by.account, %id, "operator created an edge credential");
    Ok(axum::Json(NewEdgeCredentialBody { id, credential: credential.expose() }))
}

/// List edge credentials
///
/// Returns the credentials in the responding node's copy of the cluster directory.
#[utoipa::path(
    get, operation_id = "list_edge_credentials", path = routes::EDGE_CREDENTIALS.path, tag = "cluster",
    responses((status = 200, description = "The credentials", body = EdgeCredentialsBody)),
)]
pub(super) async fn list_edge_credentials(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<EdgeCredentialsBody>, Problem> {
    caller.require(Role::Operator)?;
    require_cluster(&app)?;
    let view = app.replica.context().views.current();
    let mut records: Vec<_> = view.edge_credentials().values().collect();
    records.sort_by_key(|record| record.created_ms);
    let credentials = records.into_iter().map(|record| EdgeCredentialBody {
        id: format_id(record.id()),
        name: record.name.clone(),
        created_at: format_timestamp(record.created_ms),
        revoked_at: record.revoked_ms.map(format_timestamp),
    });
    let credentials = credentials.collect();
    Ok(axum::Json(EdgeCredentialsBody { credentials }))
}

/// Revoke an edge credential
///
/// Every node disconnects the credential's edge nodes as soon as it learns of the revocation. The request is safe
/// to repeat.
#[utoipa::path(
    post, operation_id = "revoke_edge_credential", path = routes::EDGE_REVOCATION.path, tag = "cluster",
    params(("id" = String, Path, description = "The credential's id")),
    responses((status = 200, description = "The credential is revoked", body = EdgeRevocationBody)),
)]
pub(super) async fn revoke_edge_credential(
    State(app): State<App>,
    PathName(id): PathName,
    caller: Caller,
    _harmless_twice: IdempotencyKey,
) -> Result<axum::Json<EdgeRevocationBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    require_cluster(&app)?;
    let number = u64::from_str_radix(&id, 16).map_err(|_malformed| Problem::new(kinds::NOT_FOUND))?;
    let result = app.replica.submit_directory(None, Command::RevokeEdgeCredential { id: number }).await?;
    if result == Err(Refusal::UnknownToken) {
        return Err(Problem::new(kinds::NOT_FOUND));
    }
    result?;
    tracing::info!(account = %by.account, %id, "operator revoked an edge credential");
    Ok(axum::Json(EdgeRevocationBody { id: format_id(number) }))
}

fn format_id(id: u64) -> String {
    format!("{id:016x}")
}
