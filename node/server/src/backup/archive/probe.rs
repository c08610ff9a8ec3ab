//! Tests an archive before anything depends on it.

use std::path::Path;
use std::time::Duration;

use marquee_config::{ArchiveSettings, SecretSource};

use super::layout::History;
use super::{ArchiveError, ArchiveStore};
use crate::generated_files::NodeUser;

const PROBE_NAME: &str = "probe";
const PROBE_TIMEOUT: Duration = Duration::from_secs(30);

/// Writes, reads and deletes an object, and lists and decrypts the archive's headers. `user` is the node's, if root runs
/// the command.
pub async fn probe_archive(
    settings: &ArchiveSettings,
    session_token: Option<&SecretSource>,
    user: Option<NodeUser>,
) -> Result<(), ArchiveError> {
    // Root could write to any directory, and would create a missing one for itself.
    if let Some((location, user)) =
        settings.location.as_ref().filter(|_location| settings.bucket().is_none()).zip(user)
        && !user.can_write(Path::new(location))
    {
        return Err(ArchiveError::Store(format!(
            "{location} is not a directory that the node's user can write"
        )));
    }
    let store = ArchiveStore::open(settings, session_token)?;
    let probe = async {
        // The write comes first, because the S3 client does not classify the errors of a listing.
        store.put(PROBE_NAME.to_owned(), ()).await?;
        store.get::<()>(PROBE_NAME.to_owned()).await?;
        store.delete(PROBE_NAME.to_owned()).await?;
        History::list(&store).await.map(drop)
    };
    let late = |_elapsed| {
        Err(ArchiveError::Store(format!("no response within {} seconds", PROBE_TIMEOUT.as_secs())))
    };
    tokio::time::timeout(PROBE_TIMEOUT, probe).await.unwrap_or_else(late)
}
