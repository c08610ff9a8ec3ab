//! Loads `dns.geoip_database` whenever the file changes, and reports a file that is unusable.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use marquee_http::App;
use marquee_services::NodeServices;
use marquee_services::operations::{Condition, ConditionKind};
use maxminddb::MaxMindDbError;

use super::geoip::{GeoIpDatabase, GeoIpError};
use super::locator::ClientLocator;

const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Changes when a file is replaced, written to or given other permissions.
#[derive(PartialEq)]
struct FileVersion {
    inode: u64,
    bytes: u64,
    changed_at: (i64, i64),
}

impl FileVersion {
    async fn read(path: &Path) -> Option<Self> {
        let file = tokio::fs::metadata(path).await.ok()?;
        Some(Self { inode: file.ino(), bytes: file.len(), changed_at: (file.ctime(), file.ctime_nsec()) })
    }
}

/// Runs until dropped. While the file is unusable, `locator` has no database.
pub(crate) async fn run_geoip_worker(app: App, locator: ClientLocator) {
    let mut checked_version = None;
    let mut last_failure = None;
    let mut checks = tokio::time::interval(CHECK_INTERVAL);
    loop {
        checks.tick().await;
        let Some(path) = app.replica.context().settings().dns.geoip_database.clone() else { continue };
        let version = FileVersion::read(&path).await;
        if version.is_none() || version != checked_version {
            let opened = open_database(&app, path.clone()).await;
            // An I/O error can end without a change to the file.
            checked_version = version.filter(|_version| !matches!(opened, Err(GeoIpError::Io(_))));
            let failure = opened.as_ref().err().map(ToString::to_string);
            locator.set_database(opened.ok());
            match &failure {
                None => tracing::info!(?path, "loaded dns.geoip_database"),
                Some(_logged) if failure == last_failure => {}
                Some(error) => {
                    tracing::warn!(?path, %error, "failed to load dns.geoip_database; DNS locates only the listed networks");
                }
            }
            report(&app, ConditionKind::GeoipUnusable, failure.as_slice());
            last_failure = failure;
        }
    }
}

async fn open_database(app: &App, path: PathBuf) -> Result<GeoIpDatabase, GeoIpError> {
    let stopping = app.stopping.clone();
    let opened = tokio::task::spawn_blocking(move || GeoIpDatabase::open(&path, &stopping)).await;
    opened.map_err(|panic| MaxMindDbError::invalid_database(panic.to_string()))?
}

fn report(app: &App, kind: ConditionKind, subjects: &[String]) {
    let now_ms = app.replica.clock_ms();
    let conditions = subjects.iter().map(|subject| Condition::new(kind, now_ms).with_subject(subject));
    app.health().report(kind, conditions.collect());
}
