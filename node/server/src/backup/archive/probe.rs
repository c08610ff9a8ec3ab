//! Tests an archive before anything depends on it.

use std::path::Path;
use std::time::Duration;

use marquee_config::{ArchiveSettings, SecretSource};

use super::layout::History;
use super::{ArchiveError, ArchiveStore};
use crate::generated_files::NodeUser;

const PROBE_NAME: &str = "probe";
const PROBE_TIMEOUT: Duration = Duration::from_secs(30);

/// Lists and decrypts the archive's headers, and writes, reads and deletes an object. `user` is the node's, if root runs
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
        History::list(&store).await?;
        store.put(PROBE_NAME.to_owned(), ()).await?;
        store.get::<()>(PROBE_NAME.to_owned()).await?;
        store.delete(PROBE_NAME.to_owned()).await
    };
    let late = |_elapsed| {
        Err(ArchiveError::Store(format!("no response within {} seconds", PROBE_TIMEOUT.as_secs())))
    };
    tokio::time::timeout(PROBE_TIMEOUT, probe).await.unwrap_or_else(late)
}
