//! Settings for organizations: sign-up and the operator's fee.

use serde::Deserialize;

use crate::error::{ValidationRule, rule};

/// Settings for organizations.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OrganizationSettings {
    /// Whether a new organization needs an operator's approval. Default: it does.
    pub sign_up: SignUpMode,
    /// The default fee on connected accounts, in percent of an order's total, rounded to two decimals. Default: 0.
    pub fee_percent: f64,
    /// The default fee per order on connected accounts, in minor units of the order's currency. Default: 0.
    pub fee_fixed: u32,
    /// The maximum number of invitations per account and day, or 0 for no limit. Default: 200.
    pub invitations_per_account: u32,
    /// Whether an organization that was created by sign-up needs a connected account for paid online sales.
    pub require_connected_account: bool,
    /// When the operator pays sellers without a connected account, in the operator's own words.
    pub payout_schedule: String,
}

/// How a new organization becomes active.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SignUpMode {
    /// An operator approves it.
    Approval,
    /// It is active at once.
    Open,
}

impl Default for OrganizationSettings {
    fn default() -> Self {
        Self {
            sign_up: SignUpMode::Approval,
            fee_percent: 0.0,
            fee_fixed: 0,
            invitations_per_account: 200,
            require_connected_account: false,
            payout_schedule: String::new(),
        }
    }
}

impl OrganizationSettings {
    /// Returns `fee_percent` in hundredths of a percent.
    #[must_use]
    pub fn fee_basis_points(&self) -> u32 {
        (self.fee_percent * 100.0).round() as u32
    }

    pub(crate) fn validation_rules(&self) -> [ValidationRule; 1] {
        let is_percentage = (0.0..=100.0).contains(&self.fee_percent);
        [rule("cluster.organizations.fee_percent", is_percentage, "must be from 0 to 100")]
    }
}
