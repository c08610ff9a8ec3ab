//! The digests of this replica's state.

use crate::identity::GroupId;
use crate::machine::{Digest, DigestAt};
use crate::store::{Store, StoreError};

/// Reads digests from the current state.
#[derive(Clone)]
pub(super) struct Digests {
    pub(super) store: Store,
    pub(super) group: GroupId,
    pub(super) at: DigestAt,
}

impl Digests {
    /// Returns the digest at an applied index, or `None` if the state is corrupt there.
    pub(super) fn at(&self, index: u64) -> Result<Option<Digest>, StoreError> {
        let state = self.store.snapshot()?;
        let digest = (self.at)(&state, index);
        Ok(digest
            .inspect_err(|error| {
                let (group, error) = (self.group, error.chain());
                tracing::error!(%group, index, error, "failed to read this replica's state digest; its state cannot be compared");
            })
            .ok())
    }
}
