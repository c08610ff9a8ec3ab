//! Accounts: identity, authentication and roles.
//!
//! An account has an e-mail address, a name and [`Roles`]. Signing in starts a session and returns two
//! tokens. The *access token* is signed and short-lived, and any node can verify it locally ([`tokens`]). The
//! *refresh token* ([`refresh`]) can be exchanged once for new tokens, at the account's home node. A reused
//! refresh token is treated as stolen and ends its session. [`Revocations`] tracks ended sessions whose
//! access tokens have not expired yet.
//!
//! Accounts are a [part](Accounts) of the group's state machine. Times, ids and hashes arrive with the
//! commands: the service layer generates them and checks permissions. [`passwords`] are hashed outside the
//! state machine, because hashing is deliberately slow.
//!
//! Deleting an account takes two steps, because its orders are in the ledger. One commit removes the account,
//! its sessions and its personal data, and records an unfinished [`Deletion`]. That record remains until the
//! ledger has anonymized the orders, so a crash between the steps cannot leave a name behind for good.
//!
//! Reading order: [`email`], [`person`], [`roles`], [`passwords`], [`tokens`], [`refresh`], [`agent`],
//! [`address`], [`entity`], [`command`], `part` with its `tables`, [`follows`], [`lists`], [`revocations`].
//!
//! **Architecture invariant**: this module does not deal with JSON or status codes, and no outcome, change or
//! log line contains personal data.

pub mod address;
pub mod agent;
pub mod command;
pub mod email;
pub mod entity;
pub mod follows;
pub mod lists;
mod part;
pub mod passwords;
pub mod person;
pub mod refresh;
pub mod revocations;
pub mod roles;
mod tables;
#[cfg(test)]
mod tests;
pub mod tokens;

pub use address::AddressState;
pub use agent::UserAgent;
pub use command::{Change, Command, Outcome, Refusal};
pub use email::{EmailAddress, shard_of};
pub use entity::{Account, Session};
pub use follows::{Follow, Followed, Performer};
pub use part::Accounts;
pub use passwords::{Password, Passwords};
pub use person::{PersonName, ZipCode};
pub use refresh::RefreshToken;
pub use revocations::Revocations;
pub use roles::{Role, Roles};
pub use tables::{Deletion, Snapshot};
pub use tokens::{Claims, SessionId, Tokens};
