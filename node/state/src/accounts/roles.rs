//! Account roles.

use std::fmt;
use std::str::FromStr;

use marquee_schema::{Level, Stored};
use serde::Deserialize;

/// Shares the roles' byte in an access token, where older nodes ignore it.
const SECOND_FACTOR_BIT: u8 = 0x80;
/// These bits record why the staff policy withholds roles from a request. They are never stored or signed.
const LACKS_SECOND_FACTOR_BIT: u8 = 0x40;
const SESSION_TOO_OLD_BIT: u8 = 0x20;

/// The reason why the staff policy withholds the support and operator roles from a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StaffRestriction {
    /// The account has no second factor.
    NoSecondFactor,
    /// The session began too long ago.
    SessionTooOld,
}

/// A role of an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[repr(u8)]
pub enum Role {
    /// Buys tickets. Everyone is a customer.
    #[stored(since = 0)]
    Customer = 1,
    /// Lists and sells their own events.
    #[stored(since = 0)]
    Organizer = 2,
    /// Sells and scans at a venue's counter.
    #[stored(since = 0)]
    BoxOffice = 4,
    /// Helps customers: views accounts and orders, and issues refunds.
    #[stored(since = 0)]
    Support = 8,
    /// Operates the cluster, and has every permission.
    #[stored(since = 0)]
    Operator = 16,
}

impl Role {
    /// Every role.
    pub const ALL: [Self; 5] =
        [Self::Customer, Self::Organizer, Self::BoxOffice, Self::Support, Self::Operator];

    /// Returns the role's name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Customer => "customer",
            Self::Organizer => "organizer",
            Self::BoxOffice => "box_office",
            Self::Support => "support",
            Self::Operator => "operator",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The error for an unknown role name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a role: choose one of customer, organizer, box_office, support, operator")]
pub struct NotARole;

impl FromStr for Role {
    type Err = NotARole;

    fn from_str(text: &str) -> Result<Self, NotARole> {
        let text = text.trim().to_ascii_lowercase().replace(['-', ' '], "_");
        Self::ALL.into_iter().find(|role| role.name() == text).ok_or(NotARole)
    }
}

/// The roles of an account, always including the customer role.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Stored, Deserialize)]
#[stored(since = 0)]
pub struct Roles(#[stored(level = level_of_roles)] u8);

/// The highest feature level among the roles in a bit set.
fn level_of_roles(bits: &u8) -> Level {
    Roles(*bits).iter().map(|role| role.required_level()).max().unwrap_or(Level::FIRST)
}

impl Default for Roles {
    fn default() -> Self {
        Self(Role::Customer as u8)
    }
}

impl Roles {
    /// Marks a session on a seller's host, or a Website key. Neither roles nor memberships count for it. Never stored.
    pub const BUYER_ONLY: Self = Self(0);

    /// Returns the set with `role` added.
    #[must_use]
    pub const fn with(self, role: Role) -> Self {
        Self(self.0 | role as u8)
    }

    /// Returns whether the set contains this role, with no special treatment of operators. For permission
    /// checks, use [`may_act_as`](Self::may_act_as).
    #[must_use]
    pub const fn contains(self, role: Role) -> bool {
        self.0 & role as u8 != 0
    }

    /// Returns whether the account has this role or is an operator.
    #[must_use]
    pub const fn may_act_as(self, role: Role) -> bool {
        self.contains(role) || self.contains(Role::Operator)
    }

    /// Marks the roles in an access token as belonging to a session with a second factor. Never stored.
    #[must_use]
    pub const fn with_second_factor(self) -> Self {
        Self(self.0 | SECOND_FACTOR_BIT)
    }

    /// Returns whether these are the roles of a session that was opened with a second factor.
    #[must_use]
    pub const fn has_second_factor(self) -> bool {
        self.0 & SECOND_FACTOR_BIT != 0
    }

    /// Returns whether the account has no role besides the customer role.
    #[must_use]
    pub fn is_customer_only(self) -> bool {
        Self::from_bits(self.0) == Self::default()
    }

    /// Removes the support and operator roles for one request, and records why.
    #[must_use]
    pub const fn restrict_staff(self, reason: StaffRestriction) -> Self {
        let mark = match reason {
            StaffRestriction::NoSecondFactor => LACKS_SECOND_FACTOR_BIT,
            StaffRestriction::SessionTooOld => SESSION_TOO_OLD_BIT,
        };
        Self((self.0 & !(Role::Support as u8 | Role::Operator as u8)) | mark)
    }

    /// Returns the reason that was passed to [`restrict_staff`](Self::restrict_staff), if any.
    #[must_use]
    pub const fn staff_restriction(self) -> Option<StaffRestriction> {
        match self.0 & (LACKS_SECOND_FACTOR_BIT | SESSION_TOO_OLD_BIT) {
            0 => None,
            SESSION_TOO_OLD_BIT => Some(StaffRestriction::SessionTooOld),
            _ => Some(StaffRestriction::NoSecondFactor),
        }
    }

    /// Iterates over the roles in order.
    pub fn iter(self) -> impl Iterator<Item = Role> {
        Role::ALL.into_iter().filter(move |role| self.contains(*role))
    }

    /// Returns the roles as a bit set, for access tokens.
    #[must_use]
    pub const fn bits(self) -> u8 {
        self.0
    }

    /// Creates roles from a bit set, ignoring unknown bits.
    #[must_use]
    pub fn from_bits(bits: u8) -> Self {
        Role::ALL.into_iter().filter(|role| bits & *role as u8 != 0).collect()
    }

    /// Like [`from_bits`](Self::from_bits), and keeps the second factor and buyer-only marks.
    #[must_use]
    pub fn from_token_bits(bits: u8) -> Self {
        if bits == Self::BUYER_ONLY.0 {
            return Self::BUYER_ONLY;
        }
        Self(Self::from_bits(bits).0 | (bits & SECOND_FACTOR_BIT))
    }
}

impl FromIterator<Role> for Roles {
    fn from_iter<I: IntoIterator<Item = Role>>(roles: I) -> Self {
        roles.into_iter().fold(Self::default(), Self::with)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn everyone_is_a_customer_and_operators_may_do_everything() {
        let organizer: Roles = [Role::Organizer].into_iter().collect();
        assert!(organizer.contains(Role::Customer) && organizer.may_act_as(Role::Organizer));
        assert!(!organizer.may_act_as(Role::Support));
        let operator = Roles::default().with(Role::Operator);
        assert!(Role::ALL.into_iter().all(|role| operator.may_act_as(role)));
        assert!(!operator.contains(Role::Organizer));
    }

    #[test]
    fn names_and_bits_round_trip() {
        for role in Role::ALL {
            assert_eq!(role.name().parse(), Ok(role));
            let roles = Roles::default().with(role);
            assert_eq!(Roles::from_bits(roles.bits()), roles);
        }
        assert_eq!("admin".parse::<Role>(), Err(NotARole));
        assert_eq!(Roles::from_bits(0xe0), Roles::default());
    }
}
