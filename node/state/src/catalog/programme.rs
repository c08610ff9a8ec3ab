//! When events become public, and which ones their organizer promotes.
//!
//! An event that is made as a [`Draft`] becomes public once, by a command, and never goes back: people may have tickets then. A set
//! time publishes nothing by itself, so no reader needs a clock: the home of the events writes [`Act::PublishDue`].
//!
//! A performance is a draft as long as its event is. The [copy](super::copy) keeps both from every reader that does not ask for them
//! by name.

use std::collections::BTreeSet;
use std::fmt;

use data_encoding::HEXLOWER;
use marquee_ledger::EventId;
use marquee_schema::Stored;
use serde::Deserialize;
use subtle::ConstantTimeEq as _;

use super::command::Action;
use super::entity::{Event, EventFacts};
use crate::keys::random;

/// The most events that one organizer promotes at a time.
pub const PROMOTED_MAX: usize = 3;

/// What an event has until it is published.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 2)]
pub struct Draft {
    /// The secret of its preview link.
    pub preview: PreviewKey,
    /// When it is to be published; by hand, unless that is set.
    pub publish_at_ms: Option<u64>,
}

/// 128 random bits; in links, 32 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8)]
pub struct PreviewKey([u8; 16]);

/// A change of an organizer's programme. One of several events, at most [`EVENTS_MAX`](super::command::EVENTS_MAX), is carried out
/// for all or none, and answered with the highest of their versions. Events that are public already are passed over by all that is
/// meant for drafts, so that it can be repeated.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Act {
    /// Makes events as drafts.
    #[stored(since = 8, fields = 2)]
    Draft {
        /// Each with its owner's name for it.
        events: Vec<(Option<String>, EventFacts)>,
        /// Random: the key of each preview is derived from it.
        seed: [u8; 32],
    },
    /// Makes drafts public.
    #[stored(since = 8)]
    Publish(BTreeSet<EventId>),
    /// Sets the instant at which drafts are published, or takes it back.
    #[stored(since = 8, fields = 2)]
    Schedule(BTreeSet<EventId>, Option<u64>),
    /// Publishes those whose time has come by the log: one that was postponed or removed meanwhile is left alone.
    #[stored(since = 8)]
    PublishDue(BTreeSet<EventId>),
    /// Gives a draft another preview link, which ends the one before.
    #[stored(since = 8, fields = 2)]
    RenewPreview(EventId, PreviewKey),
    /// Begins or ends an event's promotion; refused beyond [`PROMOTED_MAX`].
    #[stored(since = 8, fields = 2)]
    Promote(EventId, bool),
}

impl Action {
    /// The action that makes events, public or as drafts.
    #[must_use]
    pub fn create_events(events: Vec<(Option<String>, EventFacts)>, as_drafts: bool) -> Self {
        if as_drafts {
            Self::Programme(Act::Draft { events, seed: random() })
        } else {
            Self::CreateEvents { events }
        }
    }
}

impl Event {
    /// Whether it is still to be published.
    #[must_use]
    pub const fn is_draft(&self) -> bool {
        self.showcase.draft.is_some()
    }

    /// When it became public; of a draft, when it was made.
    #[must_use]
    pub fn announced_ms(&self) -> u64 {
        self.showcase.published_ms.unwrap_or(self.stamp.created_ms)
    }

    /// When a draft is to be published, if that is set.
    #[must_use]
    pub fn publish_at_ms(&self) -> Option<u64> {
        self.showcase.draft?.publish_at_ms
    }
}

impl PreviewKey {
    /// For a command; replicas never draw one.
    #[must_use]
    pub fn random() -> Self {
        Self(random())
    }

    /// One link tells nothing of the others that have its seed.
    pub(super) fn derived(seed: &[u8; 32], event: EventId) -> Self {
        let hash = blake3::keyed_hash(seed, &event.0.to_be_bytes());
        Self(std::array::from_fn(|nth| hash.as_bytes()[nth]))
    }

    /// Compares with the text of a link, in constant time.
    pub(super) fn is(self, text: &str) -> bool {
        self.to_string().as_bytes().ct_eq(text.as_bytes()).into()
    }
}

impl fmt::Display for PreviewKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        HEXLOWER.encode_write(&self.0, f)
    }
}
