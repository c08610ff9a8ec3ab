//! The JSON forms of an account and its records, for the API and for the export of personal data.

use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::AccountId;
use marquee_state::accounts::event_lists::EventList;
use marquee_state::accounts::{Account, Claims, Follow, FollowTarget, Password, Role, Session};
use marquee_state::catalog::cache::CatalogIndex;
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;
use zeroize::Zeroizing;

use crate::accounts::event_lists::shared_path;

/// A followed event, venue or performer.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Follow)]
pub struct FollowBody {
    /// `event`, `venue` or `performer`.
    #[schema(example = "performer")]
    kind: &'static str,
    /// The event's or venue's id, or the performer's name.
    id: String,
    /// Display name; null if the item is no longer in the catalog.
    name: Option<String>,
    /// Time at which you started following it.
    since: String,
}

impl FollowBody {
    /// Describes a followed item, with its current name from the catalog.
    pub fn new(index: &CatalogIndex, follow: Follow) -> Self {
        let since = format_timestamp(follow.since_ms);
        let (kind, id, name) = match follow.what {
            FollowTarget::Event(id) => {
                let title = index.event(id).map(|event| event.facts.title.clone());
                ("event", id.to_string(), title)
            }
            FollowTarget::Venue(id) => {
                ("venue", id.to_string(), index.venue(id).map(|venue| venue.facts.name.clone()))
            }
            FollowTarget::Performer(name) => ("performer", name.to_string(), Some(name.to_string())),
        };
        Self { kind, id, name, since }
    }
}

/// One of your event lists.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Collection)]
pub struct EventListBody {
    /// `watchlist`, or the name that you chose.
    name: String,
    /// Event ids, in the order in which they were added.
    events: Vec<String>,
    /// Path of the list's public page; null while the list is private.
    shared_path: Option<String>,
}

impl EventListBody {
    /// Describes a list. Its owner, `account`, is part of the path of a shared list.
    pub fn new(account: AccountId, list: EventList) -> Self {
        let events = list.events.iter().map(ToString::to_string).collect();
        Self { shared_path: shared_path(account, &list), name: list.name, events }
    }

    pub(crate) fn without_link(self) -> Self {
        Self { shared_path: None, ..self }
    }
}

/// An account.
#[derive(Serialize, ToSchema)]
#[schema(as = Account)]
#[allow(missing_docs, reason = "a doc comment would become part of the OpenAPI document")]
pub struct AccountBody {
    #[schema(example = "acc_01hqj8p6q80000040000000080")]
    pub id: String,
    #[schema(example = "ann@example.com")]
    pub email: String,
    /// Whether the e-mail address is confirmed.
    email_proved: bool,
    /// A new e-mail address that is awaiting confirmation.
    next_email: Option<String>,
    #[schema(example = "Ann Archer")]
    pub name: String,
    /// Postal code used to find nearby events.
    #[schema(example = "94612")]
    pub zip: Option<String>,
    /// The account's roles.
    pub roles: Vec<RoleName>,
    /// Whether signing in requires a one-time code.
    two_factor_enabled: bool,
    #[schema(example = "2026-12-05T19:30:00Z")]
    created_at: String,
}

/// A role of an account.
#[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = Role)]
pub enum RoleName {
    /// Buys tickets. Every account has this role.
    Customer,
    /// Creates and sells their own events.
    Organizer,
    /// Sells and scans tickets at a venue's box office.
    BoxOffice,
    /// Provides customer support.
    Support,
    /// Has every permission.
    Operator,
}

/// Converts an account to its JSON form, which includes personal data.
pub fn account_body(account: &Account) -> AccountBody {
    AccountBody {
        id: account.id.to_string(),
        email: account.email.as_str().to_owned(),
        email_proved: account.address.is_proved,
        next_email: account.address.next.as_ref().map(|next| next.as_str().to_owned()),
        name: account.name.as_str().to_owned(),
        zip: account.zip.as_ref().map(|zip| zip.as_str().to_owned()),
        roles: account.roles.iter().map(RoleName::from).collect(),
        two_factor_enabled: account.has_second_factor,
        created_at: format_timestamp(account.created_ms),
    }
}

impl From<Role> for RoleName {
    fn from(role: Role) -> Self {
        match role {
            Role::Customer => Self::Customer,
            Role::Organizer => Self::Organizer,
            Role::BoxOffice => Self::BoxOffice,
            Role::Support => Self::Support,
            Role::Operator => Self::Operator,
        }
    }
}

impl From<RoleName> for Role {
    fn from(name: RoleName) -> Self {
        match name {
            RoleName::Customer => Self::Customer,
            RoleName::Organizer => Self::Organizer,
            RoleName::BoxOffice => Self::BoxOffice,
            RoleName::Support => Self::Support,
            RoleName::Operator => Self::Operator,
        }
    }
}

/// Deserializes a password, zeroizing the intermediate string.
pub fn deserialize_password<'de, D: Deserializer<'de>>(source: D) -> Result<Password, D::Error> {
    let text = Zeroizing::new(String::deserialize(source)?);
    Ok(Password::new(&text))
}

/// A session. It begins at sign-in and ends at sign-out or after a period of inactivity.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OpenSession)]
pub struct SessionInfoBody {
    /// Unique id of the session.
    #[schema(example = "ses_0197f3a0b2c44d5e8f90a1b2c3d4e5f6")]
    id: String,
    /// Whether this is the caller's current session.
    is_current: bool,
    /// The `User-Agent` of the sign-in; empty if none was sent.
    #[schema(example = "curl/8.5.0")]
    user_agent: String,
    /// Time of the sign-in.
    begun_at: String,
    /// Time of the last refresh.
    continued_at: String,
    /// Time at which the session expires unless it is refreshed.
    ends_at: String,
}

impl SessionInfoBody {
    /// Describes a session, and marks it as current if the caller's token `by` belongs to it.
    pub fn new(session: &Session, by: &Claims) -> Self {
        Self {
            id: session.id.to_string(),
            is_current: session.id == by.session,
            user_agent: session.agent.as_str().to_owned(),
            begun_at: format_timestamp(session.opened_ms),
            continued_at: format_timestamp(session.refreshed_ms),
            ends_at: format_timestamp(session.expires_ms),
        }
    }
}
