//! The roles in an organization and the permissions of each.

use std::fmt;
use std::str::FromStr;

use marquee_schema::Stored;
use serde::Deserialize;

/// The role of a member or an API key in an organization.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
pub enum MemberRole {
    /// Has every permission.
    #[stored(since = 11)]
    Owner,
    /// Runs the daily business, but does not manage the team or the payouts.
    #[stored(since = 11)]
    Manager,
    /// Handles money: reports, refunds, open balances and payouts.
    #[stored(since = 11)]
    Finance,
    /// Helps customers with their orders.
    #[stored(since = 11)]
    Support,
    /// Reads the catalog, orders and reports.
    #[stored(since = 11)]
    ReadOnly,
    /// Only for API keys: holds and books the organization's events for a website's visitors. Has no permission.
    #[stored(since = 23)]
    Website,
}

/// An action that a route or service requires the caller to be allowed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Permission {
    /// See the organization, its team and its catalog, including drafts.
    View,
    /// Change venues, halls, events, performances, kills and waiting rooms.
    EditCatalog,
    /// See sales figures and financial reports.
    ViewSales,
    /// See and export orders and customers, including personal data.
    ViewOrders,
    /// Resend e-mails, change an order's buyer and undo scans.
    EditOrders,
    /// Cancel tickets and issue refunds.
    Refund,
    /// Settle or write off open balances.
    SettleBalances,
    /// Send announcements, and answer reviews and support conversations.
    ContactCustomers,
    /// Work in and set up box offices: clerks, doors, branches and allotments.
    ManageBoxOffice,
    /// See and change webhook endpoints.
    ManageWebhooks,
    /// Change the name, contact, terms, logo and color.
    EditProfile,
    /// Connect the account that receives the money.
    ManagePayouts,
    /// Change members, API keys and the security policy.
    ManageTeam,
    /// Search and export the audit log.
    ViewAuditLog,
}

impl Permission {
    /// Returns whether the action changes nothing.
    #[must_use]
    pub const fn is_read_only(self) -> bool {
        matches!(self, Self::View | Self::ViewSales | Self::ViewOrders | Self::ViewAuditLog)
    }

    /// Returns whether the action affects all venues, so that members who are limited to venues never have it.
    #[must_use]
    pub const fn is_organization_wide(self) -> bool {
        matches!(
            self,
            Self::ManageWebhooks
                | Self::EditProfile
                | Self::ManagePayouts
                | Self::ManageTeam
                | Self::ViewAuditLog
        )
    }
}

impl MemberRole {
    /// Every role of a member, from most to least powerful.
    pub const ALL: [Self; 5] = [Self::Owner, Self::Manager, Self::Finance, Self::Support, Self::ReadOnly];
    /// Every role of an API key.
    pub const OF_KEYS: [Self; 6] =
        [Self::Owner, Self::Manager, Self::Finance, Self::Support, Self::ReadOnly, Self::Website];

    /// Returns the role's name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Owner => "owner",
            Self::Manager => "manager",
            Self::Finance => "finance",
            Self::Support => "support",
            Self::ReadOnly => "read_only",
            Self::Website => "website",
        }
    }

    /// Returns whether the role includes a permission.
    #[must_use]
    pub const fn has(self, permission: Permission) -> bool {
        if matches!(self, Self::Website) {
            return false;
        }
        match permission {
            Permission::View | Permission::ViewOrders => true,
            Permission::ViewSales => !matches!(self, Self::Support),
            Permission::Refund => !matches!(self, Self::ReadOnly),
            Permission::EditOrders | Permission::ContactCustomers => {
                matches!(self, Self::Owner | Self::Manager | Self::Support)
            }
            Permission::SettleBalances => matches!(self, Self::Owner | Self::Manager | Self::Finance),
            Permission::EditCatalog
            | Permission::ManageBoxOffice
            | Permission::ManageWebhooks
            | Permission::EditProfile
            | Permission::ViewAuditLog => matches!(self, Self::Owner | Self::Manager),
            Permission::ManagePayouts => matches!(self, Self::Owner | Self::Finance),
            Permission::ManageTeam => matches!(self, Self::Owner),
        }
    }

    /// Returns whether this role [has](Self::has) every permission of `other`.
    #[must_use]
    pub fn includes(self, other: Self) -> bool {
        match self {
            Self::Owner => true,
            Self::Manager => matches!(other, Self::Manager | Self::Support | Self::ReadOnly),
            Self::Finance => matches!(other, Self::Finance | Self::ReadOnly),
            Self::Support | Self::ReadOnly | Self::Website => self == other,
        }
    }
}

impl fmt::Display for MemberRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for MemberRole {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let role = Self::OF_KEYS.into_iter().find(|role| role.name() == text);
        role.ok_or("must be one of owner, manager, finance, support, read_only, or website for an API key")
    }
}
