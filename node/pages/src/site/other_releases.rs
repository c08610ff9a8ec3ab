//! The assets of other releases, which a node downloads from its peers during an upgrade.
//!
//! Only a hash that a live full node announces causes a request, so visitors cannot multiply the downloads.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use marquee_http::App;
use moka::policy::EvictionPolicy;
use moka::sync::Cache;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use super::assets::Assets;

const RELEASES_MAX: u64 = 4;
/// How long a download is kept. A box office chooses the hash in its pages, and must not be able to keep the scripts of
/// a replaced release in use.
const LIFETIME: Duration = Duration::from_secs(3_600);
/// How long a browser's request waits for a download.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// The pause after a failed download.
const RETRY_DELAY: Duration = Duration::from_secs(2);

static RELEASES: LazyLock<Cache<String, Arc<Assets>>> = LazyLock::new(|| {
    Cache::builder()
        .max_capacity(RELEASES_MAX)
        .eviction_policy(EvictionPolicy::lru())
        .time_to_live(LIFETIME)
        .build()
});
/// The time of the last failed download. It is locked while a download runs.
static LAST_FAILURE: Mutex<Option<Instant>> = Mutex::const_new(None);

/// Returns the assets with this hash, or `None` if no full node provides them in time.
pub(super) async fn find(app: &App, hash: &str) -> Option<Arc<Assets>> {
    if let Some(assets) = RELEASES.get(hash) {
        return Some(assets);
    }
    let net = Arc::clone(app.net.as_ref()?);
    let view = app.replica.context().views.current();
    if net.asset_sources(&view, hash).is_empty() {
        return None;
    }
    let download = async {
        let mut last_failure = LAST_FAILURE.lock().await;
        if RELEASES.contains_key(hash) || last_failure.is_some_and(|at| at.elapsed() < RETRY_DELAY) {
            return;
        }
        let hash = hash.to_owned();
        // A task finishes the download even if the browser disconnects, so it is not started over and over.
        let task = tokio::spawn(async move {
            if let Some(files) = net.download_assets(&view, &hash).await {
                tracing::info!(hash, "downloaded another release's scripts");
                RELEASES.insert(hash, Arc::new(Assets::from_files(files)));
            } else {
                tracing::warn!(
                    hash,
                    "failed to download another release's scripts; serving this release's instead"
                );
                last_failure.replace(Instant::now());
            }
        });
        _ = task.await;
    };
    _ = timeout(WAIT_MAX, download).await;
    RELEASES.get(hash)
}
