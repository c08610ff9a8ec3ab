//! The source's record of whether a migration can still be canceled without the destination.

use marquee_schema::Stored;
use serde::Deserialize;

use super::{HandoverPoint, MigrationPhase, MigrationState};
use crate::store::error::FatalError;
use crate::store::record;

/// The source's decision about a migration. Only `Pending` can be replaced.
///
/// A venue that was frozen without a decision, as below feature level 20, may already have been handed over.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum MoveDecision {
    /// The coordinator will record `HandOver` before it sends the cutover.
    #[stored(since = 20)]
    Pending,
    /// The cutover is never sent, so the source may resume sales by itself.
    #[stored(since = 20)]
    Cancel,
    /// The cutover may have been sent, so the destination may be selling.
    #[stored(since = 20)]
    HandOver(HandoverPoint),
}

impl MoveDecision {
    /// Reads the decision from the trailer of a stored [`MigrationState`].
    pub(crate) fn from_row(row: &[u8]) -> Result<Option<Self>, FatalError> {
        let state: MigrationState = record::decode(row)?;
        let (_state, trailer) = record::split_trailer(row)?;
        if trailer.is_empty() || !Self::applies_to(state) {
            return Ok(None);
        }
        record::decode(trailer).map(Some)
    }

    pub(crate) fn to_row(self, state: MigrationState) -> Vec<u8> {
        record::join_trailer(&record::encode_without_checksum(&state), &record::encode(&self))
    }

    pub(crate) const fn applies_to(state: MigrationState) -> bool {
        matches!(state.stage, MigrationPhase::Copied(_) | MigrationPhase::Departed(_))
    }
}
