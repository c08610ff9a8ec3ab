//! The archive of continuous backup.

use std::path::Path;

use data_encoding::HEXLOWER;
use marquee_config::{ArchiveSettings, Settings};
use marquee_state::keys::random_bytes;

use super::checks::{self, CheckStatus, SetupCheck};
use super::{SettingsChange, missing_secret, require_text};
use crate::{Problem, RequestContext};

const SECRET_KEY: &str = "cluster.archive.secret_access_key";
const SESSION_TOKEN_KEY: &str = "cluster.archive.session_token";

/// A common reason why a request to a bucket fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BucketFault {
    /// The bucket is in another region.
    WrongRegion,
    /// The server rejected the access key, or the key lacks a permission.
    AccessDenied,
    /// The server has no such bucket.
    NotFound,
    /// The server did not respond.
    Unreachable,
}

impl BucketFault {
    /// Returns the pointer and the error of the field to correct.
    #[must_use]
    pub const fn field_error(self) -> (&'static str, &'static str) {
        match self {
            Self::WrongRegion => ("/region", "must be the bucket's region"),
            Self::AccessDenied => ("/access_key_id", "must be a key with access to the bucket"),
            Self::NotFound => ("/location", "must be an existing bucket"),
            Self::Unreachable => ("/endpoint", "must be a reachable S3 server"),
        }
    }
}

/// The input of the archive form. All fields but the first apply only to a bucket.
#[derive(Default)]
pub struct ArchiveInput {
    /// `s3://BUCKET/PREFIX`, or the absolute path of a directory.
    pub location: String,
    /// Empty for Amazon S3.
    pub endpoint: String,
    /// The bucket's region.
    pub region: String,
    /// The id of the S3 access key.
    pub access_key_id: String,
    /// Empty to keep the stored secret.
    pub secret_access_key: String,
}

/// Builds the change, and generates the archive's encryption key if there is none.
///
/// # Errors
/// If a value is missing. A bucket's secret is missing unless all other values are unchanged.
pub fn change(current: &ArchiveSettings, input: &ArchiveInput) -> Result<SettingsChange, Problem> {
    let is_bucket = input.location.starts_with("s3://");
    let is_same_location = current.location.as_deref() == Some(input.location.as_str());
    if !is_bucket && !is_same_location && !Path::new(&input.location).is_absolute() {
        return Err(Problem::invalid("/location", "must be s3://BUCKET/PREFIX or an absolute path"));
    }
    let mut change = SettingsChange { tests_archive: true, ..SettingsChange::sensitive() };
    if is_bucket {
        require_text("/access_key_id", &input.access_key_id)?;
    }
    if is_bucket && input.secret_access_key.is_empty() {
        // The bucket and the region are part of Amazon's host names.
        let is_same_account = is_same_location
            && current.endpoint.as_deref().unwrap_or_default() == input.endpoint
            && current.region == input.region
            && current.access_key_id.as_deref() == Some(input.access_key_id.as_str());
        if !is_same_account {
            return Err(missing_secret("/secret_access_key", current.secret_access_key.is_some()));
        }
        return Ok(change);
    }
    change.set_text("cluster.archive.location", &input.location);
    if current.key_file.is_none() {
        change.set_secret("cluster.archive.key_file", &HEXLOWER.encode(&random_bytes::<32>()));
    }
    for (key, text) in [
        ("cluster.archive.endpoint", &input.endpoint),
        ("cluster.archive.region", &input.region),
        ("cluster.archive.access_key_id", &input.access_key_id),
    ] {
        change.set_text(key, if is_bucket { text } else { "" });
    }
    if is_bucket {
        change.set_secret(SECRET_KEY, &input.secret_access_key);
    } else {
        change.unset(SECRET_KEY);
    }
    change.unset(SESSION_TOKEN_KEY);
    Ok(change)
}

/// Tests an archive before the nodes write to it. It may be unreachable, or belong to another installation.
pub(super) async fn require_working(context: &RequestContext, planned: Settings) -> Result<(), Problem> {
    let findings = checks::run(context, SetupCheck::Archive, planned).await?;
    let Some(failure) = findings.iter().find(|finding| finding.status == CheckStatus::Failed) else {
        return Ok(());
    };
    tracing::info!(reason = %failure.detail, "not saving the archive's settings: its check failed");
    Err(match failure.bucket_fault.map(BucketFault::field_error) {
        Some((pointer, fault)) => Problem::invalid(pointer, fault),
        None => Problem::invalid("/location", &format!("failed its check: {}", failure.detail)),
    })
}
