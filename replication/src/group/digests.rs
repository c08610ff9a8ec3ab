//! The digests of this replica's state.

use crate::identity::GroupId;
use crate::machine::{Digest, DigestLookup};
use crate::store::{Store, StoreError};

/// Reads digests from the current state.
#[derive(Clone)]
pub(super) struct DigestReader {
    pub(super) store: Store,
    pub(super) group: GroupId,
    pub(super) at: DigestLookup,
}

impl DigestReader {
    /// Returns the digest at an applied index, or `None` if the state is corrupt there.
    pub(super) fn digest_at(&self, index: u64) -> Result<Option<Digest>, StoreError> {
        let state = self.store.snapshot()?;
        let digest = (self.at)(&state, index);
        Ok(digest
            .inspect_err(|error| {
                let group = self.group;
                let error = error.format_chain();
                tracing::error!(%group, index, error, "failed to read this replica's state digest; its state cannot be compared");
            })
            .ok())
    }
}
