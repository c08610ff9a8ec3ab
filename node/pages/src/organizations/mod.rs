//! The organization itself: its application, profile, team, API keys, storefront, payouts and audit log.

pub(crate) mod api_keys;
pub(crate) mod approvals;
pub(crate) mod audit_log;
pub(crate) mod credentials;
pub(crate) mod host_name;
pub(crate) mod invitation;
pub(crate) mod invoicing;
pub(crate) mod logo;
pub(crate) mod organization_forms;
pub(crate) mod payouts;
pub(crate) mod profile;
pub(crate) mod seller_sign_up;
pub(crate) mod storefront;
pub(crate) mod team;
