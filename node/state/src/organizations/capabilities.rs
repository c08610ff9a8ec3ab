//! The one table of what an organization can do in each status, and the operator's restrictions on top of it.
//!
//! Each node decides from its catalog copy, before it proposes a command. The state machine never reads this table.

use super::access::Resource;
use super::entity::OrganizationStatus;
use super::permissions::Permission;
use crate::catalog::cache::CatalogIndex;

/// Something that depends on the organization's status, whatever the member's role.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Capability {
    /// Read its own data, change or remove members, and revoke credentials.
    Administer,
    /// Download orders, customers, documents and the audit log in bulk.
    Export,
    /// Change the name, contact, terms and logo.
    EditProfile,
    /// Invite members and create API keys.
    Invite,
    /// Edit the parts of its catalog that are not public.
    Prepare,
    /// Its pages, images and preview links open for everyone.
    BePublic,
    /// Admit ticket holders, answer their questions, and run box offices and webhooks.
    ServeBuyers,
    /// Issue refunds and cancel performances. Buyers' own cancellations do not depend on this.
    Refund,
    /// Appear in listings, search, feeds, recommendations and followers' notifications.
    BeListed,
    /// Publish, promote, share a venue, and edit anything that is public.
    Publish,
    /// Place holds, orders and reservations, online or at a till.
    Sell,
    /// Send announcements and scheduled messages, and reply to reviews.
    Announce,
    /// Start or resume onboarding at the payment gateway.
    ConnectPayouts,
    /// Change settings that buyers see as soon as the organization is approved, such as a waiting room.
    SetUp,
    /// Make any change that no other capability covers, such as giving a booking to another buyer.
    Operate,
}

/// The reason why an organization lacks a [`Capability`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Restriction {
    /// The application waits for the operator's decision.
    #[error("the organization has not been approved; until then, it can prepare venues, halls and drafts")]
    Pending,
    /// The operator declined the application.
    #[error("the organization's application was declined")]
    Declined,
    /// The operator suspended the organization, or its last member deleted their account.
    #[error("the organization is suspended")]
    Suspended,
    /// Only buyers and the platform's staff can cause a refund.
    #[error("the operator has frozen the organization's refunds")]
    RefundsFrozen,
    /// Only operators can export the organization's data.
    #[error("the operator has frozen the organization's exports")]
    ExportsFrozen,
    /// The event is hidden and off sale until an operator restores it.
    #[error("the operator has taken this event down")]
    TakenDown,
}

impl OrganizationStatus {
    /// Returns the reason why this status lacks a capability, or `None` if it has it.
    #[must_use]
    pub const fn restriction(self, capability: Capability) -> Option<Restriction> {
        let [pending, declined, suspended] = match capability {
            Capability::Administer | Capability::Export => [true, true, true],
            Capability::EditProfile => [true, true, false],
            Capability::Invite | Capability::SetUp => [true, false, false],
            Capability::Prepare => [true, false, true],
            Capability::BePublic | Capability::ServeBuyers | Capability::Refund => [false, false, true],
            Capability::BeListed
            | Capability::Publish
            | Capability::Sell
            | Capability::Announce
            | Capability::ConnectPayouts
            | Capability::Operate => [false, false, false],
        };
        let (is_allowed, restriction) = match self {
            Self::Active => return None,
            Self::Pending => (pending, Restriction::Pending),
            Self::Declined => (declined, Restriction::Declined),
            Self::Suspended => (suspended, Restriction::Suspended),
        };
        if is_allowed { None } else { Some(restriction) }
    }

    /// Returns whether this status has a capability. [`CatalogIndex::allows`] also considers freezes and takedowns.
    #[must_use]
    pub const fn allows(self, capability: Capability) -> bool {
        self.restriction(capability).is_none()
    }
}

impl Permission {
    /// Returns the capability without which no member has this permission. An action may need a further one.
    #[must_use]
    pub const fn capability(self) -> Capability {
        match self {
            Self::View
            | Self::ViewSales
            | Self::ViewOrders
            | Self::ViewAuditLog
            | Self::ManageTeam
            | Self::ManagePayouts => Capability::Administer,
            Self::EditProfile => Capability::EditProfile,
            Self::EditCatalog => Capability::Prepare,
            Self::Refund => Capability::Refund,
            Self::ContactCustomers
            | Self::EditOrders
            | Self::SettleBalances
            | Self::ManageBoxOffice
            | Self::ManageWebhooks => Capability::ServeBuyers,
        }
    }
}

impl Restriction {
    /// Every restriction.
    pub const ALL: &[Self] = &[
        Self::Pending,
        Self::Declined,
        Self::Suspended,
        Self::RefundsFrozen,
        Self::ExportsFrozen,
        Self::TakenDown,
    ];

    /// Returns the restriction's name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Declined => "declined",
            Self::Suspended => "suspended",
            Self::RefundsFrozen => "refunds_frozen",
            Self::ExportsFrozen => "exports_frozen",
            Self::TakenDown => "taken_down",
        }
    }
}

impl CatalogIndex {
    /// Returns the reason why a resource's organization lacks a capability for it. An unknown resource has none.
    #[must_use]
    pub fn restriction(&self, capability: Capability, resource: Resource) -> Option<Restriction> {
        let id = resource.organization(self)?;
        let supplement = self.organizations().supplement(id);
        self.organizations().status(id).restriction(capability).or_else(|| match capability {
            Capability::Refund => supplement.controls.refunds_frozen.then_some(Restriction::RefundsFrozen),
            Capability::Export => supplement.controls.exports_frozen.then_some(Restriction::ExportsFrozen),
            Capability::BePublic
            | Capability::BeListed
            | Capability::Publish
            | Capability::Sell
            | Capability::Announce => {
                supplement.taken_down.contains(&resource.event(self)?).then_some(Restriction::TakenDown)
            }
            Capability::Administer
            | Capability::EditProfile
            | Capability::Invite
            | Capability::Prepare
            | Capability::ServeBuyers
            | Capability::ConnectPayouts
            | Capability::SetUp
            | Capability::Operate => None,
        })
    }

    /// Returns whether no [`restriction`](Self::restriction) applies.
    #[must_use]
    pub fn allows(&self, capability: Capability, resource: Resource) -> bool {
        self.restriction(capability, resource).is_none()
    }
}
