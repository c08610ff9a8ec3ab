//! Authentication of box office staff and devices. It uses only the office's own ledger and this node's
//! catalog copy, so it needs no other node.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::box_office::member::{Member, OfficeRole};
use marquee_ledger::command::Secret;
use marquee_ledger::operations::migration::Blob;
use marquee_ledger::{AccountId, OfficeId, OrganizationId};
use marquee_state::accounts::passwords::{Password, PasswordCheck, PasswordHash};
use marquee_state::accounts::{Claims, PasswordHasher, Role};
use marquee_state::catalog::entity::Venue;
use marquee_state::organizations::{Permission, Resource};

use super::read_ledger;
use crate::accounts;
use crate::context::access;

/// An office member's API key or invitation: `mqk.OFFICE.MEMBER.SECRET`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemberKey {
    /// The office at which the key is valid.
    pub office: OfficeId,
    /// The member's number at that office.
    pub member: u64,
    /// The key's secret part.
    pub secret: Secret,
}

/// Returns the hash that the ledger stores in place of a secret.
#[must_use]
pub fn hash_secret(secret: Secret) -> u128 {
    let mut hash = [0; 16];
    let mut hasher = blake3::Hasher::new_derive_key("marquee 2026 key of a box office's member");
    hasher.update(&secret.0.to_be_bytes()).finalize_xof().fill(&mut hash);
    u128::from_be_bytes(hash)
}

impl fmt::Display for MemberKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "mqk.{}.{}.{:032x}", self.office, self.member, self.secret.0)
    }
}

impl FromStr for MemberKey {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let read = || {
            let (office, rest) = text.strip_prefix("mqk.")?.split_once('.')?;
            let (member, secret) = rest.split_once('.')?;
            Some(Self {
                office: office.parse().ok()?,
                member: member.parse().ok()?,
                secret: Secret(u128::from_str_radix(secret, 16).ok()?),
            })
        };
        read().ok_or(())
    }
}

/// Returns the member that a key authenticates, or `None` if the key is invalid, expired or revoked.
pub fn member_by_key(replica: &Replica, key: MemberKey) -> Result<Option<Member>, Failure> {
    let hash = hash_secret(key.secret);
    let now_ms = replica.now_ms();
    let member = active_member(replica, key.office, key.member)?;
    Ok(member.filter(|member| member.keys.iter().any(|pass| pass.is_valid_for(hash, now_ms))))
}

/// Returns the clerk linked to an account that has the `box_office` role.
pub(super) fn clerk_by_account(
    replica: &Replica,
    office: OfficeId,
    claims: &Claims,
) -> Result<Option<Member>, Failure> {
    if !claims.roles.contains(Role::BoxOffice) {
        return Ok(None);
    }
    let is_theirs = |member: &Member| matches!(member.role, OfficeRole::Clerk { account, .. } if account == Some(claims.account));
    find_active_member(replica, office, is_theirs)
}

/// Returns the clerk with this name and password. An unknown name takes as long as a wrong password.
pub(super) async fn clerk_by_password(
    replica: &Replica,
    passwords: &PasswordHasher,
    office: OfficeId,
    name: &str,
    password: Password,
) -> Result<Member, accounts::Error> {
    let member = find_active_member(replica, office, |member| member.name.eq_ignore_ascii_case(name))?;
    let hash = member.as_ref().and_then(|member| match &member.role {
        OfficeRole::Clerk { password, .. } => rmp_serde::from_slice(&password.as_ref()?.0).ok(),
        OfficeRole::Scanner { .. } | OfficeRole::Reseller => None,
    });
    match (passwords.check(password, hash).await?, member) {
        (PasswordCheck::Right { .. }, Some(member)) => Ok(member),
        (PasswordCheck::Wrong, _) | (_, None) => Err(accounts::Error::CredentialsWrong),
    }
}

/// Returns whether a member has lost its access together with its creator.
pub(crate) fn is_revoked(
    replica: &Replica,
    office: OfficeId,
    member: &Member,
    origin: Option<(AccountId, u64)>,
) -> bool {
    let Some((creator, team_version)) = origin else { return false };
    let Some(venue) = office_venue(replica, office) else { return false };
    let catalog = replica.catalog_cache().read();
    let host = OrganizationId::from_owner(venue.stamp.owner);
    catalog.organizations().supplement(host).has_revoked(office.venue(), member, creator, team_version)
}

/// Returns a member, unless it was removed or revoked.
pub(super) fn active_member(
    replica: &Replica,
    office: OfficeId,
    number: u64,
) -> Result<Option<Member>, Failure> {
    let (member, origin) = read_ledger(replica, |ledger| {
        Ok((ledger.member(office, number)?, ledger.member_creator(office, number)?))
    })?;
    Ok(member.filter(|member| !is_revoked(replica, office, member, origin)))
}

fn find_active_member(
    replica: &Replica,
    office: OfficeId,
    matches: impl Fn(&Member) -> bool,
) -> Result<Option<Member>, Failure> {
    let mut candidates = read_ledger(replica, |ledger| ledger.members(office))?.into_iter().filter(matches);
    candidates.find_map(|member| active_member(replica, office, member.number).transpose()).transpose()
}

/// Encodes a password hash for storage in the ledger.
#[must_use]
pub fn encode_password_hash(hash: &PasswordHash) -> Option<Blob> {
    rmp_serde::to_vec(hash).ok().map(Blob)
}

/// Returns the venue that an office sells for.
#[must_use]
pub fn office_venue(replica: &Replica, office: OfficeId) -> Option<Arc<Venue>> {
    replica.catalog_cache().read().venue_by_number(office.venue()).cloned()
}

/// Returns whether the caller may manage a venue's offices and work in them.
pub(super) fn is_office_manager(replica: &Replica, claims: &Claims, venue: &Venue) -> bool {
    access::is_allowed(replica, claims, Permission::ManageBoxOffice, Resource::Venue(venue.id))
}
