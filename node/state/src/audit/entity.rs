//! Audit log entries, and the types for searching them.

use marquee_ledger::{AccountId, OrganizationId};
use marquee_replication::NodeId;
use marquee_schema::Stored;
use serde::Deserialize;

/// One privileged action.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 9)]
pub struct AuditEntry {
    /// Unique within a log. A replay of a request has the same id.
    pub id: u128,
    /// The time of the action, in Unix milliseconds.
    pub at_ms: u64,
    /// The acting account or API key.
    pub actor: AccountId,
    /// The source of the actor's permission.
    pub capacity: Capacity,
    /// The organization whose data was affected, if any.
    pub organization: Option<OrganizationId>,
    /// A stable name, such as `organizations.members.update`.
    pub action: String,
    /// The id of the affected object, or empty.
    pub target: String,
    /// The request's `X-Request-Id`.
    pub request_id: String,
    /// A summary of the change, such as `role=finance`, or empty.
    pub detail: String,
    /// The confined box office that handled the request at its own URL. No other node has verified such an entry.
    #[stored(since = 23)]
    #[serde(default)]
    pub reported_by: Option<NodeId>,
}

impl AuditEntry {
    /// Returns the id under which a log stores the entry. A box office cannot choose it, or it could make the log skip
    /// another node's entry as a replay.
    pub(super) fn stored_id(&self) -> u128 {
        let Some(office) = self.reported_by else { return self.id };
        let mut hasher = blake3::Hasher::new();
        hasher.update(&office.0.to_be_bytes()).update(&self.id.to_be_bytes());
        let hash = hasher.finalize();
        u128::from_be_bytes(std::array::from_fn(|index| hash.as_bytes()[index]))
    }
}

/// The capacity in which an actor acts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum Capacity {
    /// A member of the organization.
    #[stored(since = 11)]
    Member,
    /// An API key of the organization.
    #[stored(since = 11)]
    ApiKey,
    /// The platform's support staff.
    #[stored(since = 11)]
    Support,
    /// An operator of the platform.
    #[stored(since = 11)]
    Operator,
}

impl Capacity {
    /// Returns the name in the API and in exports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Member => "member",
            Self::ApiKey => "api_key",
            Self::Support => "support",
            Self::Operator => "operator",
        }
    }

    /// Returns whether the action also belongs in the platform's log.
    #[must_use]
    pub const fn is_platform_staff(self) -> bool {
        matches!(self, Self::Support | Self::Operator)
    }
}

/// A position in a log: an entry's time and id.
pub type AuditCursor = (u64, u128);

/// The conditions that an entry must all meet. The default matches every entry.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 5)]
pub struct AuditFilter {
    /// The acting account or API key.
    pub actor: Option<AccountId>,
    /// Text that the action contains.
    pub action: String,
    /// Text that the target or the detail contains.
    pub target: String,
    /// The inclusive start of the period, in Unix milliseconds.
    pub from_ms: u64,
    /// The exclusive end of the period, in Unix milliseconds.
    pub until_ms: Option<u64>,
}

impl AuditFilter {
    /// Checks all conditions except the period, which bounds the scan instead.
    pub(super) fn matches(&self, entry: &AuditEntry) -> bool {
        self.actor.is_none_or(|actor| actor == entry.actor)
            && entry.action.contains(&self.action)
            && (entry.target.contains(&self.target) || entry.detail.contains(&self.target))
    }
}

/// One page of search results.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 2)]
pub struct AuditPage {
    /// The entries, newest first.
    pub entries: Vec<AuditEntry>,
    /// Where to continue, if older entries remain. It can be set on an empty page.
    pub next: Option<AuditCursor>,
}
