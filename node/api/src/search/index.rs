//! Operator routes for the search index.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_http::extract::{Caller, IdempotencyKey};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::problem::Problem;
use marquee_services::search::IndexStatus;
use marquee_state::accounts::Role;
use serde::Serialize;
use utoipa::ToSchema;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::SEARCH_INDEX, api_handler!(read_index_status))
        .api_route(&routes::SEARCH_REBUILD, api_handler!(rebuild_index))
}

/// The status of a node's search index.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SearchIndex)]
struct IndexStatusBody {
    /// The responding node.
    node: String,
    /// Number of indexed documents.
    documents: u64,
    /// Size of the index files, in bytes.
    bytes: Option<u64>,
    /// Number of commits since the node started.
    commits: u64,
    /// The running rebuild or comparison, if any.
    progress: Option<IndexProgressBody>,
}

/// Progress of a rebuild, or of a comparison with the catalog.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ProgressBody)]
struct IndexProgressBody {
    /// `rebuild` or `compare`.
    what: &'static str,
    /// Number of events and venues processed.
    done: u64,
    /// Total number to process.
    total: u64,
}

impl IndexStatusBody {
    fn new(app: &App) -> Self {
        let IndexStatus { documents, bytes, commits, progress } = app.finder.status();
        let progress = progress.map(|progress| IndexProgressBody {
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
    get, operation_id = "read_search_index_status", path = routes::SEARCH_INDEX.path, tag = "cluster",
    responses((status = 200, description = "The index status", body = IndexStatusBody)),
)]
async fn read_index_status(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<IndexStatusBody>, Problem> {
    caller.require(Role::Operator)?;
    Ok(axum::Json(IndexStatusBody::new(&app)))
}

/// Rebuild the search index
///
/// For operators. Rebuilds the responding node's index from its catalog. The existing index serves searches
/// until the rebuild is done.
#[utoipa::path(
    post, operation_id = "rebuild_search_index", path = routes::SEARCH_REBUILD.path, tag = "cluster",
    responses((status = 202, description = "The rebuild has started", body = IndexStatusBody)),
)]
async fn rebuild_index(
    State(app): State<App>,
    caller: Caller,
    // Repeating a rebuild is harmless. The key is only validated, as on other routes.
    _key: IdempotencyKey,
) -> Result<(StatusCode, axum::Json<IndexStatusBody>), Problem> {
    caller.require(Role::Operator)?;
    app.finder.rebuild();
    Ok((StatusCode::ACCEPTED, axum::Json(IndexStatusBody::new(&app))))
}
