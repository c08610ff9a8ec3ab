//! Account roles.

use std::fmt;
use std::str::FromStr;

use marquee_schema::{Level, Stored};
use serde::Deserialize;

/// Shares the roles' byte in an access token, where older nodes ignore it.
const SECOND_FACTOR_BIT: u8 = 0x80;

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
