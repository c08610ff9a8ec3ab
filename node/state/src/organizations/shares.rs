//! The terms between the host of a venue and a guest. Each side stores what it allows the other.

use marquee_ledger::VenueId;
use marquee_schema::Stored;
use serde::Deserialize;

use super::access::Resource;
use super::command::{Refusal, SHARES_MAX};
use super::entity::VenueShare;
use super::supplement::OrganizationSupplement;
use crate::catalog::cache::CatalogIndex;

/// The most current and former shares for which an organization stores terms, as a host and as a guest.
const TERMS_MAX: usize = 10 * SHARES_MAX;

/// The rights that a guest gives a venue's tills, beyond selling, scanning and taking back their own sales.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 2)]
pub struct TillConsent {
    /// Whether tills may refund and exchange orders that were not paid at the venue's box offices.
    pub refunds: bool,
    /// Whether tills may issue complimentary tickets.
    pub comps: bool,
}

impl TillConsent {
    /// Creates a consent.
    #[must_use]
    pub const fn new(refunds: bool, comps: bool) -> Self {
        Self { refunds, comps }
    }
}

/// The terms on which an organization sells at another's venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShareTerms {
    /// Whether the host has ended the share.
    pub has_ended: bool,
    /// Whether the guest's performances may overlap others in a hall.
    pub allows_overlap: bool,
    /// The guest's consent.
    pub consent: TillConsent,
}

/// Returns the terms of a current or former share. The venue's owner, and a share without stored terms, have no limits.
/// The default terms apply while the record of either side is missing.
#[must_use]
pub fn share_terms(catalog: &CatalogIndex, share: VenueShare) -> ShareTerms {
    let index = catalog.organizations();
    let host = Resource::Venue(share.venue).organization(catalog);
    let is_unknown = host
        .is_some_and(|host| host != share.guest && (index.is_missing(host) || index.is_missing(share.guest)));
    let host = host.and_then(|host| index.get(host));
    let overlap =
        host.and_then(|host| index.supplement(host.id).overlaps.get(&(share.venue, share.guest)).copied());
    let consent = index.supplement(share.guest).till_consents.get(&share.venue).copied();
    let is_unlimited = overlap.is_none() && !is_unknown;
    ShareTerms {
        has_ended: overlap.is_some() && host.is_some_and(|host| !host.shares.contains(&share)),
        allows_overlap: overlap.unwrap_or(is_unlimited),
        consent: consent.unwrap_or_else(|| TillConsent::new(is_unlimited, is_unlimited)),
    }
}

impl OrganizationSupplement {
    /// Gives the default terms to each share that starts or ends.
    pub(super) fn reset_share_terms(
        &mut self,
        before: &[VenueShare],
        after: &[VenueShare],
    ) -> Result<(), Refusal> {
        if before == after {
            return Ok(());
        }
        let changed =
            before.iter().chain(after).filter(|share| before.contains(share) != after.contains(share));
        self.overlaps.extend(changed.map(|share| ((share.venue, share.guest), false)));
        if after.len() > before.len() && self.overlaps.len() > TERMS_MAX {
            Err(Refusal::TooManyShares)
        } else {
            Ok(())
        }
    }

    pub(super) fn set_till_consent(&mut self, venue: VenueId, consent: TillConsent) -> Result<(), Refusal> {
        self.till_consents.insert(venue, consent);
        if self.till_consents.len() > TERMS_MAX { Err(Refusal::TooManyShares) } else { Ok(()) }
    }
}
