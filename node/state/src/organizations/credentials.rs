//! The effect of a member's removal or demotion on the credentials that the member created.
//!
//! Office members are stored with their offices, which may be offline. The organization therefore publishes a
//! [`Revocation`], and each office checks its members against it.

use std::collections::BTreeSet;

use marquee_ledger::box_office::member::{Member as OfficeMember, OfficeRole};
use marquee_ledger::{AccountId, VenueId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::entity::{Organization, PayoutAccount};
use super::permissions::Permission;
use super::supplement::OrganizationSupplement;

/// The number of revocations that an organization keeps. Each removal or demotion also deletes the revoked members of
/// all reachable offices, so an old revocation matters only to an office that missed all later ones.
const REVOCATIONS_MAX: usize = 1_000;

/// An account's loss of access to box offices.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 5)]
pub(super) struct Revocation {
    account: AccountId,
    /// The last version of the organization before the loss.
    team_version: u64,
    /// The venues whose offices the account still manages.
    kept_venues: Vec<VenueId>,
    has_left: bool,
    includes_integrations: bool,
}

/// The people who set up an organization's payout account.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 3)]
pub struct PayoutOrigin {
    /// The account that connected the payout account, if it is known.
    pub creator: Option<AccountId>,
    /// The accounts that opened the gateway's form, except former members for whom an owner has confirmed it since.
    pub editors: BTreeSet<AccountId>,
    /// The gateway account that takes over once it is ready, and the owner who is setting it up.
    pub replacement: Option<(PayoutAccount, AccountId)>,
}

impl PayoutOrigin {
    pub(super) fn created_by(creator: AccountId) -> Self {
        Self { creator: Some(creator), editors: [creator].into(), replacement: None }
    }

    /// Returns whether someone who no longer manages payouts could have entered the bank details.
    #[must_use]
    pub fn needs_confirmation(&self, record: &Organization) -> bool {
        self.editors.iter().any(|editor| !record.permits(*editor, Permission::ManagePayouts, None))
    }

    pub(super) fn confirm(&mut self, record: &Organization) {
        self.editors.retain(|editor| record.permits(*editor, Permission::ManagePayouts, None));
        self.replacement = None;
    }

    pub(super) fn prune(&mut self, record: &Organization) {
        if record.payout_account.is_none() {
            *self = Self::default();
        }
        self.replacement.take_if(|(_account, owner)| !record.permits(*owner, Permission::ManageTeam, None));
    }
}

impl Organization {
    /// Returns whether a member's or API key's role has a permission at the venue with this number, or for the whole
    /// organization if `venue` is `None`. It ignores the status and the policy, so it does not authorize a request.
    #[must_use]
    pub fn permits(&self, account: AccountId, permission: Permission, venue: Option<u32>) -> bool {
        self.memberships().any(|(id, access)| {
            id == account
                && access.role.has(permission)
                && venue.map_or(access.venues.is_empty(), |venue| access.covers(venue))
        })
    }
}

impl OrganizationSupplement {
    /// Returns whether a member of an office of `venue` has lost its access. `creator` enrolled it when the
    /// organization had `team_version`.
    #[must_use]
    pub fn has_revoked(
        &self,
        venue: u32,
        member: &OfficeMember,
        creator: AccountId,
        team_version: u64,
    ) -> bool {
        let (linked_account, has_password) = match &member.role {
            OfficeRole::Clerk { account, password } => (*account, password.is_some()),
            OfficeRole::Scanner { .. } | OfficeRole::Reseller => (None, false),
        };
        let admits_creator = has_password || member.invitation.is_some() || linked_account == Some(creator);
        self.revocations.iter().filter(|revocation| team_version <= revocation.team_version).any(
            |revocation| {
                if revocation.account != creator {
                    return revocation.has_left && linked_account == Some(revocation.account);
                }
                (admits_creator || revocation.includes_integrations)
                    && revocation.kept_venues.iter().all(|kept| kept.partition() != venue)
            },
        )
    }

    /// Ends the sign-ins of the members who have left or manage fewer box offices than `before`.
    pub(super) fn revoke_sign_ins(&mut self, before: &Organization, record: &Organization) {
        for member in &before.members {
            let has_lost_access = record.member(member.account).is_none_or(|current| {
                current != member && member.membership.role.has(Permission::ManageBoxOffice)
            });
            if has_lost_access {
                self.revoke_office_members(record, member.account, record.members.is_empty());
            }
        }
    }

    /// Revokes the API keys, office members and unverified host names that `account` created and could no longer create.
    pub(super) fn revoke_integrations(&mut self, record: &mut Organization, account: AccountId) {
        if !record.permits(account, Permission::ManageTeam, None) {
            record.api_keys.retain(|key| self.api_key_creators.get(&key.id) != Some(&account));
        }
        if !record.permits(account, Permission::EditProfile, None) {
            self.host_names.revoke_unverified(account);
        }
        self.revoke_office_members(record, account, true);
    }

    fn revoke_office_members(
        &mut self,
        record: &Organization,
        account: AccountId,
        includes_integrations: bool,
    ) {
        let access = record.member(account).map(|member| &member.membership);
        let kept_venues = match access.filter(|access| access.role.has(Permission::ManageBoxOffice)) {
            Some(access) if access.venues.is_empty() => return,
            Some(access) => access.venues.clone(),
            None => Vec::new(),
        };
        let team_version = record.version;
        let has_left = access.is_none();
        if self
            .revocations
            .last()
            .is_some_and(|last| (last.account, last.team_version) == (account, team_version))
        {
            return;
        }
        self.add_revocation(Revocation {
            account,
            team_version,
            kept_venues,
            has_left,
            includes_integrations,
        });
    }

    pub(super) fn end_sign_ins(&mut self, record: &mut Organization, account: AccountId) {
        let Some(member) = record.members.iter_mut().find(|member| member.account == account) else { return };
        // The tokens of a member's booking links are derived from this time.
        member.joined_ms += 1;
        self.add_revocation(Revocation {
            account,
            team_version: record.version,
            kept_venues: Vec::new(),
            has_left: false,
            includes_integrations: false,
        });
    }

    fn add_revocation(&mut self, revocation: Revocation) {
        let team_version = revocation.team_version;
        self.revocations.retain(|older| Revocation { team_version, ..older.clone() } != revocation);
        if self.revocations.len() >= REVOCATIONS_MAX {
            self.revocations.remove(0);
        }
        self.revocations.push(revocation);
    }
}
