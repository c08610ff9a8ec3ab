//! Caches the parsed files of unfinished order imports, because parsing a large workbook takes seconds.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use blake3::Hash;
use marquee_services::imports::order_file::OrderFile;
use parking_lot::Mutex;
use tokio::time::Instant;

/// Each file can take tens of megabytes. A further one replaces the oldest.
const FILES_MAX: usize = 2;
/// The time that a client has to send the file again.
const LIFETIME: Duration = Duration::from_secs(60);

#[derive(Clone, Default)]
pub(super) struct UnfinishedImports(Arc<Mutex<VecDeque<Entry>>>);

struct Entry {
    /// Covers the caller, the options and the file's bytes.
    key: Hash,
    file: OrderFile,
    expires_at: Instant,
}

impl UnfinishedImports {
    pub(crate) fn take(&self, key: Hash) -> Option<OrderFile> {
        let mut entries = self.0.lock();
        let position = entries.iter().position(|entry| entry.key == key)?;
        entries.remove(position).map(|entry| entry.file)
    }

    pub(crate) fn insert(&self, key: Hash, file: OrderFile) {
        let shared = Arc::clone(&self.0);
        let expires_at = Instant::now() + LIFETIME;
        let mut entries = self.0.lock();
        entries.push_front(Entry { key, file, expires_at });
        entries.truncate(FILES_MAX);
        // The file has personal data, so it must expire even if no further request arrives.
        tokio::spawn(async move {
            tokio::time::sleep_until(expires_at).await;
            shared.lock().retain(|entry| entry.expires_at > expires_at);
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn files_are_cached_until_taken_replaced_or_expired() {
        let cache = UnfinishedImports::default();
        let keys = [1, 2, 3].map(|byte| blake3::hash(&[byte]));
        for key in keys {
            cache.insert(key, OrderFile::default());
        }
        assert_eq!([keys[0], keys[1], keys[1]].map(|key| cache.take(key).is_some()), [false, true, false]);
        tokio::time::sleep(2 * LIFETIME).await;
        assert!(cache.take(keys[2]).is_none());
    }
}
