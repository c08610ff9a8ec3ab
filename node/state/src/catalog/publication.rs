//! Publication and promotion of events.
//!
//! An event created as a [`DraftState`] is published by a command. This is irreversible, because people may then
//! hold tickets. A scheduled publication time has no effect by itself, so readers need no clock: the leader
//! of the events' group submits [`PublicationAction::PublishDue`].
//!
//! A performance is a draft as long as its event is. The [copy](super::cache) hides both from readers that do
//! not explicitly request drafts. A single performance can also be [planned](Schedule::is_planned), which hides it
//! in the same way.

use std::collections::BTreeSet;
use std::fmt;

use data_encoding::HEXLOWER;
use marquee_ledger::EventId;
use marquee_schema::Stored;
use serde::Deserialize;
use subtle::ConstantTimeEq as _;

use super::command::Action;
use super::entity::{Event, EventDetails, Performance, Schedule};
use crate::keys::random_bytes;

/// The maximum number of events that one organizer can promote at a time.
pub const PROMOTED_EVENTS_MAX: usize = 3;

/// The state of an unpublished event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 2)]
pub struct DraftState {
    /// The secret in the draft's preview link.
    pub preview: PreviewKey,
    /// The scheduled publication time; `None` for manual publication.
    pub publish_at_ms: Option<u64>,
}

/// The secret in a preview link: 128 random bits, written as 32 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8)]
pub struct PreviewKey([u8; 16]);

/// An action on an organizer's drafts or promotions.
///
/// An action on several events (at most [`EVENT_BATCH_MAX`](super::command::EVENT_BATCH_MAX)) is atomic, and returns
/// the highest of their versions. Draft actions skip events that are already published, so they are safe to
/// retry.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PublicationAction {
    /// Creates events as drafts.
    #[stored(since = 8, fields = 2)]
    Draft {
        /// The events, each with an optional external key.
        events: Vec<(Option<String>, EventDetails)>,
        /// A random seed from which the preview keys are derived.
        seed: [u8; 32],
    },
    /// Publishes drafts.
    #[stored(since = 8)]
    Publish(BTreeSet<EventId>),
    /// Sets or clears the scheduled publication time of drafts.
    #[stored(since = 8, fields = 2)]
    Schedule(BTreeSet<EventId>, Option<u64>),
    /// Publishes the drafts that are due according to the log's time. Skips any that were postponed or
    /// deleted in the meantime.
    #[stored(since = 8)]
    PublishDue(BTreeSet<EventId>),
    /// Replaces a draft's preview link, which invalidates the previous one.
    #[stored(since = 8, fields = 2)]
    RenewPreview(EventId, PreviewKey),
    /// Starts or ends an event's promotion. Refused if it would exceed [`PROMOTED_EVENTS_MAX`].
    #[stored(since = 8, fields = 2)]
    Promote(EventId, bool),
}

impl Action {
    /// Returns the action that creates these events, either published or as drafts.
    #[must_use]
    pub fn create_events(events: Vec<(Option<String>, EventDetails)>, as_drafts: bool) -> Self {
        if as_drafts {
            Self::Publication(PublicationAction::Draft { events, seed: random_bytes() })
        } else {
            Self::CreateEvents { events }
        }
    }
}

impl Event {
    /// Returns whether the event is unpublished.
    #[must_use]
    pub const fn is_draft(&self) -> bool {
        self.showcase.draft.is_some()
    }

    /// Returns when the event became public, or its creation time if it is a draft.
    #[must_use]
    pub fn announced_ms(&self) -> u64 {
        self.showcase.published_ms.unwrap_or(self.stamp.created_ms)
    }

    /// Returns a draft's scheduled publication time, if any.
    #[must_use]
    pub fn publish_at_ms(&self) -> Option<u64> {
        self.showcase.draft?.publish_at_ms
    }
}

impl Schedule {
    /// The [default sale start](Self::default_sale_start_ms) of a planned performance.
    pub const NO_SALE_START: u64 = u64::MAX;

    /// Returns whether the performance awaits publication. Its sales window is then empty, and giving the sale a
    /// start publishes it.
    #[must_use]
    pub const fn is_planned(&self) -> bool {
        self.on_sale_from_ms == self.on_sale_until_ms
    }

    /// Returns the same times for a [planned](Self::is_planned) performance.
    #[must_use]
    pub const fn into_planned(self) -> Self {
        Self { on_sale_from_ms: self.on_sale_until_ms, ..self }
    }

    /// Returns the start of the sale for an edit that states none.
    #[must_use]
    pub const fn default_sale_start_ms(&self) -> u64 {
        if self.is_planned() { Self::NO_SALE_START } else { self.on_sale_from_ms }
    }
}

impl Performance {
    /// Returns the start of the sale if the last change opened it, as publishing a planned performance does, and
    /// otherwise the time of creation.
    #[must_use]
    pub fn announced_ms(&self) -> u64 {
        /// The time between reading the clock and applying the change.
        const DELAY_MAX_MS: u64 = 60_000;
        let from_ms = self.schedule.on_sale_from_ms;
        let was_opened = self.stamp.version > 1 && self.stamp.updated_ms.abs_diff(from_ms) < DELAY_MAX_MS;
        self.id.millis().max(if was_opened { from_ms } else { 0 })
    }
}

impl PreviewKey {
    /// Generates a key to put in a command. Replicas must never call this while applying one.
    #[must_use]
    pub fn random() -> Self {
        Self(random_bytes())
    }

    /// Derives an event's key from a seed. One key reveals nothing about others from the same seed.
    pub(super) fn from_seed(seed: &[u8; 32], event: EventId) -> Self {
        let hash = blake3::keyed_hash(seed, &event.0.to_be_bytes());
        Self(std::array::from_fn(|nth| hash.as_bytes()[nth]))
    }

    /// Compares the key with the text from a link, in constant time.
    pub(super) fn matches_text(self, text: &str) -> bool {
        self.to_string().as_bytes().ct_eq(text.as_bytes()).into()
    }
}

impl fmt::Display for PreviewKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        HEXLOWER.encode_write(&self.0, f)
    }
}
