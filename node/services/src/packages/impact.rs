//! Predicts how an edit of performances would affect the sale of packages. The back office asks for confirmation, and
//! the API accepts the edit.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::{PerformanceStatus, Price, Terms};
use marquee_ledger::packages::{OfferPrice, Package};
use marquee_state::catalog::command::{Action, OfferedPrice, PerformanceOffer};
use marquee_state::catalog::entity::{Performance, PriceCategory, Schedule};
use marquee_state::partition::Partition;
use marquee_texts::Texts;

use crate::catalog::CatalogWriter;
use crate::packages::queries::PackagesQuery;

/// How long an edit waits for the packages of a venue that has no replica on this node.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

enum Edit {
    Offer(Box<PerformanceOffer>),
    Schedule(Schedule),
    Cancel,
    Delete,
}

impl CatalogWriter {
    /// Returns a translated warning for each package that the actions together would take off sale, or that would lose
    /// a price or a performance. The caller must be allowed to edit the performances.
    ///
    /// It omits the packages of an unreachable venue, which must not block an edit of the other venues' terms.
    #[compile_once]
    pub async fn package_warnings(&self, texts: Texts, actions: Vec<Action>) -> Vec<String> {
        let edits: BTreeMap<PerformanceId, Edit> =
            actions.into_iter().filter_map(|action| self.edit_of(action)).collect();
        let venues: BTreeSet<u32> = edits.keys().map(|id| id.partition()).collect();
        let mut queries = Vec::new();
        for venue in venues {
            let query = PackagesQuery::venue(venue, None).upcoming();
            let answer = self.replica.query_nearest(Partition::Venue(venue), query);
            queries.push(tokio::time::timeout(QUERY_TIMEOUT, answer));
        }
        let mut warnings = Vec::new();
        for answer in join_all(queries).await {
            let Ok(Ok(offers)) = answer else {
                tracing::warn!(
                    "failed to read a venue's packages; the edit continues without a warning about them"
                );
                continue;
            };
            warnings.extend(
                offers.iter().filter_map(|offer| self.describe_impact(texts, &offer.package, &edits)),
            );
        }
        warnings
    }

    fn edit_of(&self, mut action: Action) -> Option<(PerformanceId, Edit)> {
        if matches!(action, Action::Reschedule { .. }) {
            // At a time with another price list, this turns the action into an update.
            self.derive_supplement(&mut action, None, None).ok()?;
        }
        #[allow(clippy::wildcard_enum_match_arm, reason = "the other actions change no existing performance")]
        match action {
            Action::UpdatePerformance { performance, offer, .. } => {
                Some((performance, Edit::Offer(Box::new(offer))))
            }
            Action::Reschedule { performance, schedule, .. } => Some((performance, Edit::Schedule(schedule))),
            Action::CancelPerformance { performance, .. } => Some((performance, Edit::Cancel)),
            Action::DeletePerformance { performance, .. } => Some((performance, Edit::Delete)),
            _ => None,
        }
    }

    fn describe_impact(
        &self,
        texts: Texts,
        package: &Package,
        edits: &BTreeMap<PerformanceId, Edit>,
    ) -> Option<String> {
        let definition = &package.definition;
        let own: Vec<&Edit> = definition.performances.iter().filter_map(|id| edits.get(id)).collect();
        if own.is_empty() || definition.on_sale_until_ms <= self.replica.now_ms() {
            return None;
        }
        let before = self.package_prices(package, &BTreeMap::new()).len();
        let after = self.package_prices(package, edits).len();
        let key = if after == 0 && before > 0 {
            "package-impact-stops"
        } else if after < before {
            "package-impact-prices"
        } else if before > 0 && own.iter().any(|edit| matches!(edit, Edit::Delete)) {
            "package-impact-performance"
        } else {
            return None;
        };
        Some(texts.with(key, "name", &definition.name))
    }

    /// Returns the prices at which the ledger would sell a package after the edits.
    fn package_prices(&self, package: &Package, edits: &BTreeMap<PerformanceId, Edit>) -> Vec<OfferPrice> {
        let catalog = self.replica.catalog_cache().read();
        let mut scheduled = Vec::new();
        for id in &package.definition.performances {
            let known = catalog
                .performance_or_draft(*id)
                .filter(|known| known.status == PerformanceStatus::Scheduled);
            let Some(performance) = known else { continue };
            let Some(hall) = catalog.hall(performance.hall) else { continue };
            let terms = match edits.get(id) {
                None => performance.terms(),
                Some(Edit::Schedule(schedule)) => terms_at(performance, *schedule),
                Some(Edit::Offer(offer)) => {
                    let version = offer.seat_map_version.unwrap_or(performance.seat_map_version);
                    terms_of_offer(performance, offer, version, hall.categories(version))
                }
                Some(Edit::Cancel | Edit::Delete) => continue,
            };
            let keys =
                hall.categories(terms.layout_version).iter().map(|category| category.key.clone()).collect();
            scheduled.push((*id, terms, keys));
        }
        package.prices_with(self.replica.feature_level(), scheduled, self.replica.now_ms())
    }
}

fn terms_at(performance: &Performance, schedule: Schedule) -> Terms {
    Terms {
        starts_at_ms: schedule.starts_at_ms,
        on_sale_until_ms: schedule.on_sale_until_ms,
        // The stored end belongs to the old start.
        occupancy: None,
        ..performance.terms()
    }
}

/// Returns the terms with those parts of the offer that decide whether a package can be sold.
fn terms_of_offer(
    performance: &Performance,
    offer: &PerformanceOffer,
    layout_version: u32,
    categories: &[PriceCategory],
) -> Terms {
    let to_price = |price: &OfferedPrice| {
        let category = categories.iter().position(|category| category.key == price.category)?;
        let concession = offer.concessions.iter().position(|key| *key == price.concession)?;
        Some(Price {
            category: u8::try_from(category).ok()?,
            concession: u8::try_from(concession).ok()?,
            amount: price.amount,
        })
    };
    Terms {
        layout_version,
        currency: offer.currency,
        concessions: offer.concessions.clone(),
        prices: offer.prices.iter().filter_map(to_price).collect(),
        ..terms_at(performance, offer.schedule)
    }
}
