//! The organizations in a node's catalog copy.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use marquee_ledger::{AccountId, OrganizationId};

use super::capabilities::Capability;
use super::entity::{ApiKey, Membership, Organization, OrganizationStatus};
use super::host_name::HostClaim;
use super::payment_block::PaymentBlock;
use super::supplement::OrganizationSupplement;

/// All stored organizations, indexed by id and by member.
#[derive(Debug, Default)]
pub struct OrganizationIndex {
    by_id: BTreeMap<OrganizationId, Arc<Organization>>,
    /// The supplements that are not empty.
    supplements: BTreeMap<OrganizationId, Arc<OrganizationSupplement>>,
    /// The organizations of each member and API key.
    by_member: BTreeSet<(AccountId, OrganizationId)>,
    /// The owners of current and former stored slugs.
    by_slug: BTreeMap<String, OrganizationId>,
    suspended: BTreeSet<OrganizationId>,
    with_takedowns: BTreeSet<OrganizationId>,
    /// The organizations that claim a host name, verified or not.
    host_claimants: BTreeSet<OrganizationId>,
    /// The current and former owners of each host name.
    by_host: BTreeMap<String, BTreeSet<OrganizationId>>,
    /// The organizations that store a payment block, each after whether the block is shared.
    blocked: BTreeSet<(bool, OrganizationId)>,
}

impl OrganizationIndex {
    /// Returns an organization's record. An organizer's own organization has none until it is first changed.
    #[must_use]
    pub fn get(&self, id: OrganizationId) -> Option<&Arc<Organization>> {
        self.by_id.get(&id)
    }

    /// Returns an organization's supplement, which is empty if none is stored.
    #[must_use]
    pub fn supplement(&self, id: OrganizationId) -> &OrganizationSupplement {
        static EMPTY: LazyLock<OrganizationSupplement> = LazyLock::new(OrganizationSupplement::default);
        self.supplements.get(&id).map_or(&*EMPTY, Arc::as_ref)
    }

    pub(crate) fn slug_owner(&self, slug: &str) -> Option<OrganizationId> {
        self.by_slug.get(slug).copied()
    }

    /// Iterates over all records, oldest first.
    pub fn all(&self) -> impl Iterator<Item = &Arc<Organization>> {
        self.by_id.values()
    }

    /// Iterates over the records that list this account or API key.
    pub fn of_member(&self, member: AccountId) -> impl Iterator<Item = &Arc<Organization>> {
        let range = (member, OrganizationId(0))..=(member, OrganizationId(u128::MAX));
        self.by_member.range(range).filter_map(|(_member, id)| self.by_id.get(id))
    }

    /// Returns an API key with its organization.
    #[must_use]
    pub fn api_key(&self, id: AccountId) -> Option<(&Arc<Organization>, &ApiKey)> {
        let organization = self.of_member(id).next()?;
        Some((organization, organization.api_keys.iter().find(|key| key.id == id)?))
    }

    /// Returns an organization's status. Without a record, an organizer's own is active, and a deleted application
    /// stays declined.
    #[must_use]
    pub fn status(&self, id: OrganizationId) -> OrganizationStatus {
        let implicit = if super::tables::is_issued_here(id) {
            OrganizationStatus::Declined
        } else {
            OrganizationStatus::Active
        };
        self.get(id).map_or(implicit, |organization| organization.status)
    }

    /// Returns whether an organization from sign-up has no record here: it was deleted or lost, or has not arrived yet.
    #[must_use]
    pub fn is_missing(&self, id: OrganizationId) -> bool {
        super::tables::is_issued_here(id) && self.get(id).is_none()
    }

    /// Returns whether any organization is suspended.
    #[must_use]
    pub(crate) fn has_suspended(&self) -> bool {
        !self.suspended.is_empty()
    }

    /// Returns whether any sale has been stopped. Otherwise, an existing hold can be ordered without a further check.
    #[must_use]
    pub fn has_stopped_sales(&self) -> bool {
        self.has_suspended() || !self.with_takedowns.is_empty()
    }

    /// Returns an organization's claim to a host name, unless the organization is suspended.
    #[must_use]
    pub fn host_claim(&self, id: OrganizationId) -> Option<&HostClaim> {
        self.supplement(id)
            .host_names
            .claim
            .as_ref()
            .filter(|_claim| self.status(id).allows(Capability::Publish))
    }

    /// Iterates over every [`host_claim`](Self::host_claim), verified or not.
    pub fn host_claims(&self) -> impl Iterator<Item = (OrganizationId, &HostClaim)> {
        self.host_claimants.iter().filter_map(|id| Some((*id, self.host_claim(*id)?)))
    }

    /// Iterates over the organizations that have ever proven ownership of a host name.
    pub fn host_owners(&self, name: &str) -> impl Iterator<Item = OrganizationId> {
        self.by_host.get(name).into_iter().flatten().copied()
    }

    /// Iterates over the stored payment blocks.
    pub fn payment_blocks(&self) -> impl Iterator<Item = &PaymentBlock> {
        self.blocked.iter().filter_map(|(_is_shared, id)| self.supplement(*id).payment_block.as_ref())
    }

    /// Returns the block on a seller's payments. That of the operator's account is stored with the sellers whose payments
    /// revealed it, and the oldest one counts.
    #[must_use]
    pub fn payment_block(&self, id: OrganizationId) -> Option<&PaymentBlock> {
        let stored = |id: OrganizationId| self.supplement(id).payment_block.as_ref();
        let shared =
            self.blocked.range((true, OrganizationId(0))..).filter_map(|(_is_shared, id)| stored(*id));
        let shared = shared.filter(|block| block.is_account_of(self.get(id).map(Arc::as_ref)));
        shared.min_by_key(|block| block.since_ms).or_else(|| stored(id))
    }

    /// Adds or replaces a record.
    pub fn insert(&mut self, organization: Arc<Organization>) {
        let id = organization.id;
        self.remove_record(id);
        if organization.status == OrganizationStatus::Suspended {
            self.suspended.insert(id);
        }
        self.by_member.extend(organization.memberships().map(|(member, _access)| (member, id)));
        self.by_id.insert(id, organization);
    }

    pub(crate) fn set_supplement(
        &mut self,
        id: OrganizationId,
        supplement: Option<Arc<OrganizationSupplement>>,
    ) {
        if supplement.as_ref().is_some_and(|supplement| !supplement.taken_down.is_empty()) {
            self.with_takedowns.insert(id);
        } else {
            self.with_takedowns.remove(&id);
        }
        for slug in self.supplements.get(&id).into_iter().flat_map(|previous| &previous.slugs) {
            // After a restore, the slug's new owner can arrive first.
            if self.by_slug.get(slug) == Some(&id) {
                self.by_slug.remove(slug);
            }
        }
        self.by_slug.extend(
            supplement.iter().flat_map(|supplement| &supplement.slugs).map(|slug| (slug.clone(), id)),
        );
        self.host_claimants.remove(&id);
        if let Some(supplement) = &supplement {
            self.host_claimants.extend(supplement.host_names.claim.is_some().then_some(id));
            for name in &supplement.host_names.used {
                self.by_host.entry(name.clone()).or_default().insert(id);
            }
        }
        self.blocked.remove(&(false, id));
        self.blocked.remove(&(true, id));
        let block = supplement.as_ref().and_then(|supplement| supplement.payment_block.as_ref());
        self.blocked.extend(block.map(|block| (block.is_shared(), id)));
        match supplement {
            Some(supplement) => self.supplements.insert(id, supplement),
            None => self.supplements.remove(&id),
        };
    }

    pub(crate) fn remove(&mut self, id: OrganizationId) {
        self.set_supplement(id, None);
        self.remove_record(id);
    }

    fn remove_record(&mut self, id: OrganizationId) {
        self.suspended.remove(&id);
        if let Some(previous) = self.by_id.remove(&id) {
            previous.memberships().for_each(|(member, _access)| _ = self.by_member.remove(&(member, id)));
        }
    }
}

impl Organization {
    /// Iterates over the access of all members and API keys.
    pub fn memberships(&self) -> impl Iterator<Item = (AccountId, &Membership)> {
        let members = self.members.iter().map(|member| (member.account, &member.membership));
        members.chain(self.api_keys.iter().map(|key| (key.id, &key.membership)))
    }
}
