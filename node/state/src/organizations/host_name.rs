//! A storefront's own host name, and the progress of its setup.

use std::collections::BTreeSet;

use marquee_ledger::AccountId;
use marquee_schema::Stored;
use serde::Deserialize;

/// How long a verified name stays in service without its TXT record.
const GRACE_PERIOD_MS: u64 = 7 * 86_400_000;

/// An organization's current and former host names.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 2)]
pub struct HostNames {
    /// The name that the organization wants to use. It affects nobody else until it is verified.
    pub claim: Option<HostClaim>,
    /// Every name that was ever verified. A certificate for it may still be valid, so it never serves the platform.
    pub used: BTreeSet<String>,
    /// An unverified name that takes the place of `claim` once it is verified.
    #[stored(since = 20)]
    #[serde(default)]
    pub replacement: Option<HostClaim>,
}

/// A claim to a host name. Times are log times, in Unix milliseconds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 7)]
pub struct HostClaim {
    /// In lowercase ASCII, without a trailing dot.
    pub name: String,
    /// Identifies the claim. The verification token depends on it, so the TXT record of an earlier claim proves nothing.
    pub claimed_ms: u64,
    /// Whether ownership is proven. At most one claim to a name is verified.
    pub is_verified: bool,
    /// The time at which verification ends, unless the missing TXT record returns.
    pub expires_ms: Option<u64>,
    /// Whether the name resolves to the platform.
    pub is_routed: bool,
    /// Whether browsers get a valid certificate for the name, or need none.
    pub has_certificate: bool,
    /// Whether the gateway has enabled payment wallets on the name. `None` until it responds.
    pub has_wallets: Option<bool>,
    /// The member who last entered the name. `None` for an operator, and for a claim from below feature level 20.
    #[stored(since = 20)]
    #[serde(default)]
    pub creator: Option<AccountId>,
}

/// A node's observation of one step in the setup of a host name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum HostCheck {
    /// Whether the TXT record exists.
    #[stored(since = 18)]
    Ownership(bool),
    /// Sets [`HostClaim::is_routed`].
    #[stored(since = 18)]
    Routing(bool),
    /// Sets [`HostClaim::has_certificate`].
    #[stored(since = 18)]
    Certificate(bool),
    /// Sets [`HostClaim::has_wallets`].
    #[stored(since = 18)]
    Wallets(bool),
}

impl HostNames {
    /// Returns the claim if its ownership is proven.
    #[must_use]
    pub fn verified(&self) -> Option<&HostClaim> {
        self.claim.as_ref().filter(|claim| claim.is_verified)
    }

    /// Iterates over the claim and its replacement.
    pub fn claims(&self) -> impl Iterator<Item = &HostClaim> {
        self.claim.iter().chain(&self.replacement)
    }

    /// Claims a name without ending a verified one. A name that is already claimed keeps its token.
    pub(super) fn request(&mut self, name: &str, creator: Option<AccountId>, now_ms: u64) {
        let known = self.claims().find(|claim| claim.name == name).cloned();
        let mut claim = known.unwrap_or_else(|| HostClaim {
            name: name.to_owned(),
            claimed_ms: now_ms,
            ..HostClaim::default()
        });
        claim.creator = creator;
        if self.verified().is_some_and(|current| current.name != name) {
            self.replacement = Some(claim);
        } else {
            self.claim = Some(claim);
            self.replacement = None;
        }
    }

    /// Drops a member's unverified claims, which the member could otherwise complete through DNS alone.
    pub(super) fn revoke_unverified(&mut self, member: AccountId) {
        self.replacement.take_if(|claim| claim.creator == Some(member));
        if self.claim.as_ref().is_some_and(|claim| !claim.is_verified && claim.creator == Some(member)) {
            self.claim = self.replacement.take();
        }
    }

    /// Replaces or removes the claim at once. Claiming the current name again keeps its state.
    pub(super) fn set(&mut self, name: Option<&str>, now_ms: u64) {
        self.replacement = None;
        if self.claim.as_ref().map(|claim| claim.name.as_str()) != name {
            self.restart(name, now_ms);
        }
    }

    /// Replaces the claim with an unverified one that has another token.
    pub(super) fn restart(&mut self, name: Option<&str>, now_ms: u64) {
        let claimed_ms = self.claim.as_ref().map_or(now_ms, |claim| now_ms.max(claim.claimed_ms + 1));
        let creator = self.claim.as_ref().and_then(|claim| claim.creator);
        self.claim =
            name.map(|name| HostClaim { name: name.to_owned(), claimed_ms, creator, ..HostClaim::default() });
    }

    /// Ignores a check of a claim that has since been replaced.
    pub(super) fn record(&mut self, name: &str, claimed_ms: u64, check: HostCheck, now_ms: u64) {
        let current = self
            .claim
            .iter_mut()
            .chain(&mut self.replacement)
            .find(|claim| claim.name == name && claim.claimed_ms == claimed_ms);
        let Some(claim) = current else { return };
        *claim = claim.after(check, now_ms);
        if claim.is_verified {
            self.used.insert(name.to_owned());
        }
        if let Some(verified) = self.replacement.take_if(|claim| claim.is_verified) {
            self.claim = Some(verified);
        }
    }
}

impl HostClaim {
    /// Returns whether browsers can open the name.
    #[must_use]
    pub const fn is_ready(&self) -> bool {
        self.is_verified && self.is_routed && self.has_certificate
    }

    /// Returns whether a certificate should be obtained or kept. Wrong DNS records do not withdraw a valid one.
    #[must_use]
    pub const fn needs_certificate(&self) -> bool {
        self.is_verified && (self.is_routed || self.has_certificate)
    }

    /// Returns the claim as a check at `now_ms` leaves it.
    #[must_use]
    pub fn after(&self, check: HostCheck, now_ms: u64) -> Self {
        let mut claim = self.clone();
        match check {
            HostCheck::Ownership(true) => (claim.is_verified, claim.expires_ms) = (true, None),
            HostCheck::Ownership(false) => {
                claim.is_verified &= now_ms < *claim.expires_ms.get_or_insert(now_ms + GRACE_PERIOD_MS);
            }
            HostCheck::Routing(is_routed) => claim.is_routed = is_routed,
            HostCheck::Certificate(has_certificate) => claim.has_certificate = has_certificate,
            HostCheck::Wallets(has_wallets) => claim.has_wallets = Some(has_wallets),
        }
        if !claim.is_verified {
            claim.expires_ms = None;
            claim.has_certificate = false;
            claim.has_wallets = None;
        }
        claim
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verification_outlasts_a_missing_record_by_the_grace_period() {
        let found = HostCheck::Ownership(true);
        let missing = HostCheck::Ownership(false);
        let unverified = HostClaim::default();
        assert_eq!(unverified.after(missing, 0), unverified);
        let verified = unverified.after(found, 0).after(HostCheck::Certificate(true), 0);
        let expiring = verified.after(missing, 1).after(missing, GRACE_PERIOD_MS);
        assert!(expiring.is_verified);
        assert_eq!(expiring.after(found, GRACE_PERIOD_MS), verified);
        assert_eq!(expiring.after(missing, GRACE_PERIOD_MS + 1), unverified);
    }

    #[test]
    fn a_replacement_can_be_canceled_or_revoked() {
        let member = AccountId(1);
        let mut names = HostNames::default();
        names.request("a.test", Some(member), 1);
        names.record("a.test", 1, HostCheck::Ownership(true), 2);
        let before = names.clone();
        names.request("b.test", Some(member), 3);
        assert_eq!(names.claims().count(), 2);
        names.request("a.test", Some(member), 4);
        assert_eq!(names, before);
        names.request("b.test", Some(member), 5);
        names.revoke_unverified(member);
        assert_eq!(names, before);
    }

    #[test]
    fn a_late_check_does_not_verify_another_claim() {
        let mut names = HostNames::default();
        names.set(Some("a.test"), 5);
        names.restart(Some("a.test"), 5);
        for (name, claimed_ms, is_verified) in
            [("a.test", 5, false), ("b.test", 6, false), ("a.test", 6, true)]
        {
            names.record(name, claimed_ms, HostCheck::Ownership(true), 7);
            assert_eq!(names.verified().is_some(), is_verified, "{name} {claimed_ms}");
        }
    }
}
