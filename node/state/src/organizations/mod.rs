//! Organizations: the sellers that own venues, events and webhooks, with their members and API keys.
//!
//! Every node has all organizations in its catalog copy, so [`authorize`] needs no network request. The `owner` of
//! a stored entity is an organization's id, in the form of an account id
//! ([`OrganizationId::owner`](marquee_ledger::OrganizationId::owner)). An account with the organizer role owns an
//! organization with the same id, whether or not a record of it is stored.

mod access;
mod account_mapping;
mod capabilities;
pub mod command;
mod component;
mod credentials;
mod entity;
mod erasure;
mod host_name;
mod index;
mod payment_block;
mod permissions;
mod profile;
mod shares;
mod slugs;
mod supplement;
mod tables;
#[cfg(test)]
mod tests;
mod transitions;

pub use access::{
    Authority, Denial, Grant, Principal, Resource, authorize, is_hall_shared_with, is_notified_about,
};
pub use account_mapping::{AccountMapping, AccountingProgram, DatevClient, RateMapping};
pub use capabilities::{Capability, Restriction};
pub use command::{Command, Edit, Invitation, Outcome, Refusal};
pub use component::Organizations;
pub use credentials::PayoutOrigin;
pub use entity::{
    ApiKey, Member, Membership, Organization, OrganizationProfile, OrganizationStatus, PayoutAccount,
    PlatformFee, SecurityPolicy, VenueShare,
};
pub use erasure::erases_data;
pub use host_name::{HostCheck, HostClaim, HostNames};
pub(crate) use index::OrganizationIndex;
pub use payment_block::{PaymentBlock, PaymentBlockReason};
pub use permissions::{MemberRole, Permission};
pub use profile::ProfileField;
pub use shares::{ShareTerms, TillConsent, share_terms};
pub use slugs::SLUGS_MAX;
pub use supplement::{OperatorControls, OrganizationSupplement};
pub use tables::Snapshot;
