//! Tracks which wallet passes are on which devices, and which of them need an update.
//!
//! A [`Registration`] links a pass to a [`Device`]. When the pass's content changes, the registration is
//! *revised*. It then needs an update until the provider accepts one, which *settles* it. Both steps go
//! through the log, so a new leader resumes where the previous one stopped.
//!
//! All registrations are stored in the group that owns the events. A phone can therefore request its passes
//! for all venues at once, and no registration has to move with a venue.
//!
//! **Architecture invariant**: no ticket codes or personal names are stored here.

mod command;
mod component;
mod entity;
mod tables;

pub use command::{Command, DEVICES_MAX, Outcome, Refusal};
pub use component::Wallets;
pub use entity::{Device, PassId, Registration, RegistrationKey};
pub use tables::Snapshot;
