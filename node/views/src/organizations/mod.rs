//! The input for an organization's settings and audit log.

pub mod audit_params;
pub mod input;
