//! The organization itself: its profile, team, storefront, payouts and integrations.

pub(super) mod api_keys;
pub(super) mod audit_log;
mod credentials;
pub(super) mod host_name;
pub(super) mod invitation;
pub(super) mod invoicing;
pub(super) mod logo;
pub(super) mod organization_forms;
pub(super) mod payouts;
pub(super) mod profile;
pub(super) mod storefront;
pub(super) mod team;
pub(super) mod webhooks;
