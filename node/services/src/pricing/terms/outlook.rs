//! The effect of a layer without regard to any one performance, for editors and warnings.

use std::collections::BTreeSet;

use jiff::tz::TimeZone;
use marquee_formats::forms::layer_start::DISTANT_START_MS;
use marquee_formats::forms::warnings::{TermsWarning, WarningContext, terms_warnings};
use marquee_ledger::{OrganizationId, VenueId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::terms::{
    ListChoice, ResolvedTerms, Resolver, TermsLayer, TermsRequest, TermsScope,
};
use marquee_texts::Texts;

use super::LayerChange;
use crate::RequestContext;

/// Returns the venues at which a layer can apply, without regard to a price list's conditions.
#[must_use]
pub fn layer_venues(
    catalog: &CatalogIndex,
    organization: OrganizationId,
    scope: TermsScope,
) -> BTreeSet<VenueId> {
    let mut venues = BTreeSet::new();
    if let TermsScope::Venue(venue) = scope {
        venues.insert(venue);
    } else if let TermsScope::Event(event) = scope {
        venues.extend(catalog.event_venues(event));
    }
    if venues.is_empty() {
        let all = catalog.organization_venues(organization).chain(catalog.seller_venues(organization));
        venues.extend(all.map(|venue| venue.id));
    }
    venues
}

/// Resolves a valid layer on top of the lower layers that all its performances share. The caller checks access.
///
/// The result has prices for `categories`, and under the empty key for all other categories.
#[must_use]
pub fn resolve_layer(
    context: &RequestContext,
    organization: OrganizationId,
    scope: TermsScope,
    layer: &TermsLayer,
    categories: &[&str],
) -> ResolvedTerms {
    let catalog = context.replica().catalog_cache().read();
    let settings = context.replica().context().settings();
    let mut venues = layer_venues(&catalog, organization, scope);
    venues.retain(|venue| layer.conditions.allows_venue(Some(*venue)));
    let category =
        |key: &str| PriceCategory { key: key.to_owned(), name: String::new(), color: String::new() };
    let categories = std::iter::once("").chain(categories.iter().copied()).map(category).collect();
    let choice = if let TermsScope::List(id) = scope { ListChoice::List(id) } else { ListChoice::NoList };
    let mut request =
        TermsRequest::unsaved(organization, categories, TimeZone::UTC, DISTANT_START_MS).with_list(choice);
    if venues.len() == 1 && scope != TermsScope::Organization {
        request.venue = venues.first().copied();
    }
    if let TermsScope::Event(event) = scope {
        request.event = Some(event);
    }
    let mut unconditional = layer.clone();
    unconditional.conditions.venues.clear();
    let resolver = Resolver::new(&catalog, &settings.cluster.selling).assuming(scope, Some(&unconditional));
    let mut resolved = resolver.resolve(&request);
    let mut taxes: Vec<_> = venues.iter().map(|id| catalog.venue(*id)?.facts.tax()).collect();
    taxes.dedup();
    resolved.venue_tax = if taxes.len() == 1 { taxes[0] } else { None };
    resolved
}

impl LayerChange {
    /// Returns the warnings for a valid, authorized change, except those that the `known` layer has as well.
    #[must_use]
    pub fn warnings(&self, context: &RequestContext, texts: Texts, known: &TermsLayer) -> Vec<TermsWarning> {
        let Some(layer) = self.layer.as_deref() else { return Vec::new() };
        let resolve = |layer: &TermsLayer| {
            let mut terms = resolve_layer(context, self.organization, self.scope, layer, &[]).terms;
            terms.overlay(&layer.terms);
            terms
        };
        let before = resolve(known);
        let after = resolve(layer);
        let catalog = context.replica().catalog_cache().read();
        let others =
            catalog.price_lists(self.organization).filter(|(id, _list)| TermsScope::List(*id) != self.scope);
        let others: Vec<&TermsLayer> = others.map(|(_id, list)| &**list).collect();
        let is_shadowed = layer.is_shadowed_by(&others) && !known.is_shadowed_by(&others);
        let facts =
            WarningContext::new(texts, context.now_ms()).replacing(&before).with_shadowed_list(is_shadowed);
        terms_warnings(&after, &facts)
    }
}
