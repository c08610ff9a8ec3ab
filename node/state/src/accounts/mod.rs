//! Accounts: identity, authentication and roles.
//!
//! An account has an e-mail address, a name and [`Roles`]. Signing in starts a session and returns two
//! tokens. The *access token* is signed and short-lived, and any node can verify it locally ([`tokens`]). The
//! *refresh token* ([`refresh_token`]) can be exchanged once for new tokens, at the account's home node. A reused
//! refresh token is treated as stolen and ends its session. [`Revocations`] tracks ended sessions whose
//! access tokens have not expired yet.
//!
//! Accounts are a [component](Accounts) of the group's state machine. Times, ids and hashes arrive with the
//! commands: the service layer generates them and checks permissions. [`passwords`] are hashed outside the
//! state machine, because hashing is deliberately slow.
//!
//! Deleting an account takes two steps, because its orders are in the ledger. One commit removes the account,
//! its sessions and its personal data, and records an unfinished `PendingDeletion`. That record remains until the
//! ledger has anonymized the orders, so a crash between the steps cannot leave a name behind for good.
//!
//! Reading order: [`email`], [`personal_data`], [`roles`], [`passwords`], [`second_factor`], [`tokens`], [`refresh_token`],
//! [`user_agent`], [`email_state`], [`entity`], [`command`], `component` with its `tables`, [`follows`],
//! [`event_lists`], [`revocations`].
//!
//! **Architecture invariant**: this module does not deal with JSON or status codes, and no outcome, change or
//! log line contains personal data.

pub mod command;
mod component;
pub mod email;
pub mod email_state;
pub mod entity;
pub mod event_lists;
pub mod follows;
pub mod passwords;
pub mod personal_data;
pub mod refresh_token;
pub mod revocations;
pub mod roles;
pub mod second_factor;
mod tables;
#[cfg(test)]
mod tests;
pub mod tokens;
pub mod user_agent;

pub use command::{Change, Command, Outcome, Refusal};
pub use component::Accounts;
pub use email::{EmailAddress, shard_of};
pub use entity::{Account, Session};
pub use follows::{Follow, FollowTarget, Performer};
pub use passwords::{Password, PasswordHasher};
pub use personal_data::{PersonName, ZipCode};
pub use refresh_token::RefreshToken;
pub use revocations::Revocations;
pub use roles::{Role, Roles};
pub use tables::{OperatorCache, Snapshot};
pub use tokens::{AccessTokens, Claims, SessionId};
pub use user_agent::UserAgent;
