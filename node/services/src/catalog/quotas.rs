//! Enforces the quotas on an organizer's catalog data.
//!
//! Quotas are settings, so the state machine cannot check them. They are checked against this node's catalog
//! copy before a command is proposed, and concurrent writes can exceed them slightly.

use std::fmt;

use marquee_config::{ByteSize, CatalogQuotas};
use marquee_state::catalog::cache::{CatalogIndex, CatalogUsage, PastUsage, stored_size};
use marquee_state::catalog::command::{Action, PerformanceOffer};
use marquee_state::catalog::entity::TermsOfSale;
use marquee_state::catalog::images::ImageEdit;
use marquee_state::catalog::publication::PublicationAction;
use marquee_state::catalog::terms::RecordSupplement;

use super::{CatalogWriter, WriteError};

/// The approximate stored size of one price.
const PRICE_BYTES: u64 = 8;
/// How long events and performances count after they took place or were changed. Without this delay, an organizer
/// could store any amount of data under past dates.
const COUNTED_PAST_MS: u64 = 30 * 24 * 3_600_000;

/// Returns the quotas that also apply before approval.
fn applicant_quotas() -> CatalogQuotas {
    CatalogQuotas {
        venues: 3,
        halls: 10,
        seats: 100_000,
        events: 20,
        performances: 200,
        images: ByteSize::mib(20),
        ..CatalogQuotas::default()
    }
}

/// The error for a write that would exceed a quota.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub struct QuotaExceeded {
    /// The quota's key in `[cluster.catalog]`.
    pub quota: &'static str,
    /// The configured limit.
    pub max: u64,
    unit: &'static str,
    /// The origin of a limit that is not a setting.
    origin: Option<&'static str>,
}

impl fmt::Display for QuotaExceeded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "this exceeds the organizer's quota of {} {} ", self.max, self.unit)?;
        match self.origin {
            Some(origin) => write!(f, "({origin})"),
            None => write!(f, "(setting cluster.catalog.{})", self.quota),
        }
    }
}

impl CatalogWriter {
    /// Checks that many actions fit the quotas together, each with the terms that are stored beside it.
    ///
    /// Returns a writer for these actions only. It does not check the quotas again, because sizes are estimates and
    /// could stop it halfway.
    ///
    /// # Errors
    /// If they exceed a quota.
    pub fn check_total_quotas<'e>(
        &self,
        actions: impl Iterator<Item = (Action, Option<&'e RecordSupplement>)>,
    ) -> Result<Self, WriteError> {
        let mut total = CatalogUsage::default();
        let mut total_bytes = 0;
        for (action, supplement) in actions {
            let CatalogUsage { venues, halls, seats, events, performances, image_bytes } = added_by(&action);
            total.venues += venues;
            total.halls += halls;
            total.seats += seats;
            total.events += events;
            total.performances += performances;
            total.image_bytes += image_bytes;
            total_bytes += bytes_added_by(&self.replica.catalog_cache().read(), &action);
            total_bytes += supplement.filter(|_extension| performances > 0).map_or(0, stored_size);
        }
        self.check_quotas(total)?;
        self.check_added_bytes(total_bytes)?;
        Ok(Self { is_within_quotas: true, ..self.clone() })
    }

    /// Checks that the account may store this many more objects. Operators are exempt.
    pub(super) fn check_quotas(&self, added: CatalogUsage) -> Result<(), WriteError> {
        if self.by.operator {
            return Ok(());
        }
        let catalog = self.replica.catalog_cache().read();
        let mut used = catalog.usage(self.by.account);
        let past = self.exempt_usage(&catalog);
        used.events = used.events.saturating_sub(past.events);
        used.performances = used.performances.saturating_sub(past.performances);
        if !catalog.organizations().status(self.organization()).is_approved() {
            check(applicant_quotas(), used, added).map_err(|error| QuotaExceeded {
                origin: Some("until the organization is approved"),
                ..error
            })?;
        }
        Ok(check(self.replica.context().catalog_quotas(), used, added)?)
    }

    /// Checks that an action does not grow the catalog beyond its quota in bytes. Operators are exempt.
    pub(super) fn check_size(&self, action: &Action) -> Result<(), QuotaExceeded> {
        let added = bytes_added_by(&self.replica.catalog_cache().read(), action);
        self.check_added_bytes(added)
    }

    pub(crate) fn check_added_bytes(&self, added: u64) -> Result<(), QuotaExceeded> {
        let catalog = self.replica.catalog_cache().read();
        let settings = self.replica.context().settings();
        let (quota, configured) = match catalog.organizations().get(self.organization()) {
            Some(record) if !record.status.is_approved() => {
                ("applicant_size", settings.cluster.catalog.applicant_size)
            }
            Some(record) if record.is_signed_up() => {
                ("signed_up_size", settings.cluster.catalog.signed_up_size)
            }
            Some(_) | None => ("size", settings.cluster.catalog.size),
        };
        let own = catalog.organizations().supplement(self.organization()).controls.catalog_bytes_max;
        let max = own.unwrap_or(configured.as_u64());
        let used = catalog.stored_bytes(self.by.account).saturating_sub(self.exempt_usage(&catalog).bytes);
        if !self.by.operator && exceeds(max, used, added) {
            let origin = own.map(|_max| "set by the operator for this organization");
            return Err(QuotaExceeded { quota, max, unit: "bytes of catalog data", origin });
        }
        Ok(())
    }

    /// Returns the past seasons of an approved organization. They cannot be deleted once they have orders, so
    /// counting them would eventually stop every seller.
    fn exempt_usage(&self, catalog: &CatalogIndex) -> PastUsage {
        if !catalog.organizations().status(self.organization()).is_approved() {
            return PastUsage::default();
        }
        catalog.past_usage(self.by.account, self.replica.now_ms().saturating_sub(COUNTED_PAST_MS))
    }
}

const fn exceeds(max: u64, used: u64, added: u64) -> bool {
    max > 0 && added > 0 && used.saturating_add(added) > max
}

/// Checks that `added` fits. Data that a write does not add is ignored, so that an organizer who is over one
/// quota can still make other changes.
fn check(quotas: CatalogQuotas, used: CatalogUsage, added: CatalogUsage) -> Result<(), QuotaExceeded> {
    for (quota, unit, max, used, added) in [
        ("venues", "venues", quotas.venues, used.venues, added.venues),
        ("halls", "halls", quotas.halls, used.halls, added.halls),
        ("seats", "seats in all seat map versions", quotas.seats, used.seats, added.seats),
        ("events", "events", quotas.events, used.events, added.events),
        ("performances", "performances", quotas.performances, used.performances, added.performances),
        ("images", "bytes of images", quotas.images.as_u64(), used.image_bytes, added.image_bytes),
    ] {
        if exceeds(max, used, added) {
            return Err(QuotaExceeded { quota, max, unit, origin: None });
        }
    }
    Ok(())
}

/// Returns the data that an action adds.
pub(super) fn added_by(action: &Action) -> CatalogUsage {
    let none = CatalogUsage::default();
    match action {
        Action::CreateVenue { .. } => CatalogUsage { venues: 1, ..none },
        Action::CreateHall { seat_map, .. } => {
            CatalogUsage { halls: 1, seats: seat_map.seats.len() as u64, ..none }
        }
        Action::PutSeatMap { seat_map, .. } => CatalogUsage { seats: seat_map.seats.len() as u64, ..none },
        Action::CreateEvents { events } | Action::Publication(PublicationAction::Draft { events, .. }) => {
            CatalogUsage { events: events.len() as u64, ..none }
        }
        Action::CreatePerformance { .. } => CatalogUsage { performances: 1, ..none },
        // `Album` checks the image quota earlier, before it stores the file.
        Action::EditImages { .. }
        | Action::UpdateVenue { .. }
        | Action::DeleteVenue { .. }
        | Action::RenameHall { .. }
        | Action::DeleteHall { .. }
        | Action::Publication(_)
        | Action::UpdateEvent { .. }
        | Action::DeleteEvent { .. }
        | Action::UpdatePerformance { .. }
        | Action::Reschedule { .. }
        | Action::CancelPerformance { .. }
        | Action::DeletePerformance { .. }
        | Action::Transfer(_) => none,
    }
}

/// Estimates how much an action grows the stored records. Short texts of which a record has only a few count as
/// nothing, so that a full catalog can still be run.
fn bytes_added_by(catalog: &CatalogIndex, action: &Action) -> u64 {
    match action {
        Action::CreateVenue { facts, .. } => stored_size(facts),
        Action::CreateHall { seat_map, .. } | Action::PutSeatMap { seat_map, .. } => {
            stored_size(&seat_map.categories)
        }
        Action::CreateEvents { events } | Action::Publication(PublicationAction::Draft { events, .. }) => {
            stored_size(events)
        }
        Action::UpdateEvent { event, facts, .. } => {
            let before = catalog.event_or_draft(*event).map_or(0, |known| stored_size(&known.facts));
            stored_size(facts).saturating_sub(before)
        }
        Action::CreatePerformance { offer, .. } => stored_size(offer),
        Action::UpdatePerformance { performance, offer, .. } => catalog
            .performance_or_draft(*performance)
            .map_or_else(|| stored_size(offer), |known| bytes_added_to_terms(&known.sale, offer)),
        Action::EditImages { edit: ImageEdit::Add(image), .. } => stored_size(image),
        Action::EditImages { .. }
        | Action::UpdateVenue { .. }
        | Action::DeleteVenue { .. }
        | Action::RenameHall { .. }
        | Action::DeleteHall { .. }
        | Action::Publication(_)
        | Action::DeleteEvent { .. }
        | Action::Reschedule { .. }
        | Action::CancelPerformance { .. }
        | Action::DeletePerformance { .. }
        | Action::Transfer(_) => 0,
    }
}

fn bytes_added_to_terms(before: &TermsOfSale, offer: &PerformanceOffer) -> u64 {
    let mut after = TermsOfSale { concessions: offer.concessions.clone(), ..before.clone() };
    after.change_rules(before.rule_changes().iter().chain(&offer.rules), before.rules().tax);
    let added_prices = offer.prices.len().saturating_sub(before.prices.len()) as u64;
    (stored_size(&after) + added_prices * PRICE_BYTES).saturating_sub(stored_size(before))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quota_rejects_only_writes_that_add_to_it() {
        let quotas =
            CatalogQuotas { venues: 1, seats: 0, images: ByteSize::kib(1), ..CatalogQuotas::default() };
        let none = CatalogUsage::default();
        let used = CatalogUsage { venues: 5, image_bytes: 1_000, ..none };
        let exceeded = |added| check(quotas, used, added).err().map(|error| error.quota);
        assert_eq!(exceeded(CatalogUsage { venues: 1, ..none }), Some("venues"));
        assert_eq!(exceeded(CatalogUsage { seats: u64::MAX, image_bytes: 24, ..none }), None);
        assert_eq!(exceeded(CatalogUsage { image_bytes: 25, ..none }), Some("images"));
    }
}
