//! The fields that an organization has gained since [`Organization`] was released.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_ledger::accounting::documents::InvoiceSettings;
use marquee_ledger::{AccountId, EventId, OrganizationId, VenueId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::account_mapping::AccountMapping;
use super::credentials::{PayoutOrigin, Revocation};
use super::entity::Organization;
use super::host_name::HostNames;
use super::payment_block::PaymentBlock;
use super::shares::TillConsent;
use crate::catalog::terms::{TermsLayer, TermsRefusal, TermsScope, check_layer_change};

/// More fields of an [`Organization`]. Both are stored and published together, and share its `version`. Every node has
/// a copy, including confined box offices, so it contains no secrets or personal data.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 8)]
pub struct OrganizationSupplement {
    /// The account that created each API key, by the key's id. Keys with an unknown creator have no entry.
    pub api_key_creators: BTreeMap<AccountId, AccountId>,
    /// The operator's settings for this organization.
    pub controls: OperatorControls,
    /// The events that an operator has taken down.
    pub taken_down: BTreeSet<EventId>,
    /// The last change of an unapproved organization, in Unix milliseconds. `None` if it was before feature level 13.
    pub application_changed_ms: Option<u64>,
    /// The losses of access that end office members, oldest first.
    pub(super) revocations: Vec<Revocation>,
    /// The people who set up the payout account.
    pub payout: PayoutOrigin,
    /// As a host: whether each current or former guest may overlap. A share from before terms existed has no entry.
    pub(super) overlaps: BTreeMap<(VenueId, OrganizationId), bool>,
    /// As a guest: the consent given to the tills of each venue.
    pub(super) till_consents: BTreeMap<VenueId, TillConsent>,
    /// Set while the gateway rejects the payments. `OrganizationIndex::payment_block` also covers shared accounts.
    #[stored(since = 14)]
    #[serde(default)]
    pub payment_block: Option<PaymentBlock>,
    /// The bank details, tax names and other content of the organization's documents.
    #[stored(since = 15)]
    #[serde(default)]
    pub invoicing: InvoiceSettings,
    /// The accounts and tax codes for the daily summary.
    #[stored(since = 15)]
    #[serde(default)]
    pub account_mapping: AccountMapping,
    /// The venue whose journal takes the gateway's fees and payouts. `None` leaves the choice to the import.
    #[stored(since = 15)]
    #[serde(default)]
    pub payout_venue: Option<VenueId>,
    /// Whether the journal also takes the fees and payouts of the operator's account. Only an operator sets it.
    #[stored(since = 15)]
    #[serde(default)]
    pub imports_operator_account: bool,
    /// The organization's own terms, its terms for venues, and its price lists. An event stores its terms itself.
    #[stored(since = 17)]
    #[serde(default)]
    pub terms: BTreeMap<TermsScope, Arc<TermsLayer>>,
    /// The storefront's stored [slugs](crate::slugs). The last one is current, and the others keep working.
    #[stored(since = 18)]
    #[serde(default)]
    pub slugs: Vec<String>,
    /// The storefront's own host names.
    #[stored(since = 18)]
    #[serde(default)]
    pub host_names: HostNames,
}

/// The settings of one organization that only an operator changes. They outlast changes of status.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 4)]
pub struct OperatorControls {
    /// Whether members and API keys are barred from refunding.
    pub refunds_frozen: bool,
    /// Whether members and API keys are barred from exporting.
    pub exports_frozen: bool,
    /// Exempts the organization from `cluster.organizations.require_connected_account`.
    pub may_use_operator_account: bool,
    /// Replaces the configured quota on the catalog's size. 0 means no limit.
    pub catalog_bytes_max: Option<u64>,
    /// Replaces the configured allowance of imported e-mail addresses. 0 means no limit.
    #[stored(since = 20)]
    #[serde(default)]
    pub imported_emails_max: Option<u64>,
}

impl OrganizationSupplement {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Replaces or deletes a layer. A stored layer gets the next version of `record`, so no version is used twice.
    pub(super) fn set_terms(
        &mut self,
        record: &Organization,
        scope: TermsScope,
        expected: u64,
        layer: Option<&TermsLayer>,
    ) -> Result<(), TermsRefusal> {
        let version = self.terms.get(&scope).map_or(0, |current| current.version);
        if version != expected {
            return Err(TermsRefusal::Stale(version));
        }
        if let Some(layer) = layer {
            check_layer_change(&self.terms, scope, layer)?;
            self.terms.insert(scope, Arc::new(TermsLayer { version: record.version + 1, ..layer.clone() }));
        } else if self.terms.remove(&scope).is_none() && matches!(scope, TermsScope::List(_)) {
            return Err(TermsRefusal::UnknownList);
        }
        Ok(())
    }

    /// Drops the data about everything that `record` no longer has. Runs before every write.
    pub(super) fn prune(&mut self, record: &Organization) {
        self.api_key_creators.retain(|id, _creator| record.api_keys.iter().any(|key| key.id == *id));
        self.payout.prune(record);
        self.host_names.claim.take_if(|_claim| record.members.is_empty());
        self.host_names.replacement.take_if(|_claim| record.members.is_empty());
        self.payment_block.take_if(|block| !block.is_account_of(Some(record)));
    }
}
