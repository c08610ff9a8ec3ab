//! Operator routes for the search index.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_services::finding::Standing;
use marquee_state::accounts::Role;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::extract::{Caller, Idempotency};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::{App, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::SEARCH_INDEX, routes!(standing))
        .api(&routes::SEARCH_REBUILD, routes!(rebuild))
}

/// The status of a node's search index.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SearchIndex)]
struct IndexBody {
    /// The responding node.
    node: String,
    /// Number of indexed documents.
    documents: u64,
    /// Size of the index files, in bytes.
    bytes: Option<u64>,
    /// Number of commits since the node started.
    commits: u64,
    /// The running rebuild or comparison, if any.
    progress: Option<ProgressBody>,
}

/// Progress of a rebuild, or of a comparison with the catalog.
#[derive(Debug, Serialize, ToSchema)]
struct ProgressBody {
    /// `rebuild` or `compare`.
    what: &'static str,
    /// Number of events and venues processed.
    done: u64,
    /// Total number to process.
    total: u64,
}

impl IndexBody {
    fn new(app: &App) -> Self {
        let Standing { documents, bytes, commits, progress } = app.finder.standing();
        let progress = progress.map(|progress| ProgressBody {
            what: if progress.is_rebuild { "rebuild" } else { "compare" },
            done: progress.done,
            total: progress.total,
        });
        Self { node: app.settings.node.name.to_string(), documents, bytes, commits, progress }
    }
}

/// Get the search index status
///
/// For operators. Reports the index of the responding node.
#[utoipa::path(
    get, path = routes::SEARCH_INDEX.path, tag = "cluster",
    responses((status = 200, description = "The index status", body = IndexBody)),
)]
async fn standing(State(app): State<App>, caller: Caller) -> Result<axum::Json<IndexBody>, Problem> {
    caller.require(Role::Operator)?;
    Ok(axum::Json(IndexBody::new(&app)))
}

/// Rebuild the search index
///
/// For operators. Rebuilds the responding node's index from its catalog. The existing index serves searches
/// until the rebuild is done.
#[utoipa::path(
    post, path = routes::SEARCH_REBUILD.path, tag = "cluster",
    responses((status = 202, description = "The rebuild has started", body = IndexBody)),
)]
async fn rebuild(
    State(app): State<App>,
    caller: Caller,
    // Repeating a rebuild is harmless. The key is only validated, as on other routes.
    _key: Idempotency,
) -> Result<(StatusCode, axum::Json<IndexBody>), Problem> {
    caller.require(Role::Operator)?;
    app.finder.rebuild();
    Ok((StatusCode::ACCEPTED, axum::Json(IndexBody::new(&app))))
}
