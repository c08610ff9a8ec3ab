//! Changes to sessions that their unexpired access tokens do not show: ended sessions and changed roles.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::RwLock;

use super::command::Change;
use super::roles::Roles;
use super::tokens::{Claims, SessionId};

/// The roles that replace those in a session's existing access tokens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionRoles {
    /// The affected session.
    pub session: SessionId,
    /// The roles that a new token would carry, including the second factor mark.
    pub roles: Roles,
    /// When the last outdated token expires, in Unix milliseconds.
    pub until_ms: u64,
}

/// The set of revoked sessions. It is bounded, because an entry is dropped after the session's last access
/// token expires.
#[derive(Debug, Default)]
pub struct Revocations(RwLock<RevokedSessions>);

#[derive(Debug, Default)]
struct RevokedSessions {
    /// The time until which each session must be remembered, in Unix milliseconds.
    sessions: BTreeMap<SessionId, u64>,
    by_end: BTreeSet<(u64, SessionId)>,
    changed_roles: BTreeMap<SessionId, SessionRoles>,
}

impl Revocations {
    /// Revokes a session's tokens, and drops entries that have expired by `now_ms`.
    pub fn add(&self, session: SessionId, until_ms: u64, now_ms: u64) {
        let mut ended = self.0.write();
        while let Some(&(until_ms, session)) = ended.by_end.first()
            && until_ms <= now_ms
        {
            ended.by_end.pop_first();
            ended.sessions.remove(&session);
        }
        if let Some(before_ms) = ended.sessions.insert(session, until_ms) {
            ended.by_end.remove(&(before_ms, session));
        }
        ended.by_end.insert((until_ms, session));
    }

    /// Replaces the roles of a session's existing tokens, and drops entries that have expired by `now_ms`.
    pub fn replace_roles(&self, change: SessionRoles, now_ms: u64) {
        let mut sessions = self.0.write();
        sessions.changed_roles.retain(|_session, known| known.until_ms > now_ms);
        let known = sessions.changed_roles.entry(change.session).or_insert(change);
        if known.until_ms <= change.until_ms {
            *known = change;
        }
    }

    /// Returns the roles that a token has now, or `None` if its session is revoked.
    #[must_use]
    pub fn current_roles(&self, claims: &Claims) -> Option<Roles> {
        let sessions = self.0.read();
        if sessions.sessions.contains_key(&claims.session) {
            return None;
        }
        let change = sessions.changed_roles.get(&claims.session);
        let change = change.filter(|change| claims.expires_ms <= change.until_ms);
        Some(change.map_or(claims.roles, |change| change.roles))
    }

    /// Records the changes that affect access tokens.
    pub fn apply_changes<'c>(&self, changes: impl IntoIterator<Item = &'c Change>, now_ms: u64) {
        for change in changes {
            match change {
                Change::SessionEnded { session, until_ms } => self.add(*session, *until_ms, now_ms),
                Change::SessionRoles(change) => self.replace_roles(*change, now_ms),
                Change::Account(_) | Change::DeletionUnfinished(_) => {}
            }
        }
    }

    /// Returns whether the session is revoked.
    #[must_use]
    pub fn contains(&self, session: SessionId) -> bool {
        self.0.read().sessions.contains_key(&session)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_is_forgotten_when_its_tokens_have_expired() {
        let revocations = Revocations::default();
        let one = SessionId(1);
        let two = SessionId(2);
        revocations.add(one, 1_000, 0);
        assert!(revocations.contains(one) && !revocations.contains(two));
        revocations.add(two, 3_000, 2_000);
        assert!(!revocations.contains(one) && revocations.contains(two));
        revocations.add(two, 5_000, 2_000);
        revocations.add(one, 9_000, 4_000);
        assert!(revocations.contains(two), "the later expiry applies");
    }

    #[test]
    fn session_ended_change_revokes_the_session() {
        let revocations = Revocations::default();
        let ended = Change::SessionEnded { session: SessionId(1), until_ms: 10 };
        revocations.apply_changes(&[Change::Account(marquee_ledger::AccountId(1)), ended], 0);
        assert!(revocations.contains(SessionId(1)));
    }
}
