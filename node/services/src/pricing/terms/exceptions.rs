//! Keeps prices with the event or price list, so that a performance stores only a deliberate exception.

use marquee_compile_once::compile_once;
use marquee_ledger::{EventId, HallId, OrganizationId};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::terms::{
    ListChoice, PartialTerms, ResolvedTerms, Resolver, TermsField, TermsLayer, TermsPrice, TermsRequest,
    TermsScope, TermsSource,
};
use marquee_state::organizations::{Permission, Resource};

use super::layers::{authorize_scope, check_change};
use super::rollout::{Goal, Rollout};
use super::{LayerChange, ReportPage, TermsReport, save_change};
use crate::{Problem, RequestContext};

/// Reports the performances that the changed layer's prices do not reach, with the effect of including them.
///
/// # Errors
/// If the caller may not make the change, or it is invalid.
#[compile_once]
pub async fn preview_exceptions(
    context: &RequestContext,
    change: &LayerChange,
    page: ReportPage,
) -> Result<TermsReport, Problem> {
    let (grant, _current) = check_change(context, change)?;
    let mut rollout =
        Rollout::plan_for(Goal::Include(change.scope), context, &grant, change.scope, Some(change)).await;
    rollout.check_sales().await?;
    Ok(rollout.report(page))
}

/// Gives the prices of a saved change to the [exceptions](preview_exceptions), for a few seconds. Returns the number of
/// performances that keep their prices, which no worker changes later.
///
/// # Errors
/// If the caller may not edit the layer.
#[compile_once]
pub async fn include_exceptions(context: &RequestContext, change: &LayerChange) -> Result<usize, Problem> {
    let grant = authorize_scope(context, Permission::EditCatalog, change.organization, change.scope)?;
    let mut rollout =
        Rollout::plan_for(Goal::Include(change.scope), context, &grant, change.scope, Some(change)).await;
    rollout.apply().await;
    let report = rollout.counts();
    Ok(report.pending + report.blocked)
}

/// Moves the terms that a form has given to an event's first performances in a hall to the event. `None` stands for
/// all halls. No step changes what buyers pay, so after a failure the performances just keep the terms as their own.
#[compile_once]
pub async fn move_first_terms_to_event(context: &RequestContext, event: EventId, hall: Option<HallId>) {
    let Ok(grant) = context.authorize(Permission::EditCatalog, Resource::Event(event)) else { return };
    let Some(change) = first_terms(context, grant.organization, event, hall) else { return };
    if let Err(problem) = save_change(context, None, &change).await {
        tracing::warn!(%event, code = problem.code(), "failed to store an event's first prices; its performances keep them");
        return;
    }
    let mut rollout = Rollout::plan_for(Goal::Simplify(hall), context, &grant, change.scope, None).await;
    rollout.apply().await;
}

/// Returns `None` if the performances' prices are exceptions, or if moving them would change any performance's terms.
fn first_terms(
    context: &RequestContext,
    organization: OrganizationId,
    event: EventId,
    hall: Option<HallId>,
) -> Option<LayerChange> {
    let catalog = context.replica().catalog_cache().read();
    let settings = context.replica().context().settings();
    let resolver = Resolver::new(&catalog, &settings.cluster.selling);
    let scope = TermsScope::Event(event);
    let performances = || catalog.event_schedule(event, 0..u64::MAX);
    let is_in_hall = |performance: &Performance| hall.is_none_or(|hall| hall == performance.hall);
    let first = performances().find(|performance| is_in_hall(performance))?;
    let own = catalog.performance_supplement(first.id).inheritance.as_ref()?;
    let request = TermsRequest::for_performance(&catalog, first)?;
    if matches!(own.price_list, ListChoice::List(_))
        || resolver.resolve(&request).prices().any(|(_price, source)| source != TermsSource::Own)
    {
        return None;
    }
    let mut layer =
        catalog.terms_layer(organization, scope).map(|layer| TermsLayer::clone(layer)).unwrap_or_default();
    let mut terms = own.overrides.clone();
    if matches!(layer.price_list, ListChoice::List(_))
        || layer.terms.currency.is_some_and(|currency| terms.currency != Some(currency))
    {
        return None;
    }
    if layer.terms.prices.is_empty() && performances().all(|performance| is_in_hall(performance)) {
        layer.price_list = ListChoice::NoList;
        if request.categories.len() == 1 {
            terms.prices.iter_mut().for_each(|price| price.category = None);
        }
    } else if !layer.terms.prices.is_empty()
        && resolver.resolve(&request.without_overrides()).terms.prices.is_empty()
    {
        // The event has no prices for this hall's categories yet.
        terms.retain(&|field| field == TermsField::Prices);
    } else {
        return None;
    }
    layer.terms.overlay(&terms);
    let resolver = resolver.assuming(scope, Some(&layer));
    for performance in performances() {
        let request = TermsRequest::for_performance(&catalog, performance)?;
        if (is_in_hall(performance) && request.inheritance != *own)
            || resolver.resolve(&request).differs_from(&catalog.current_terms(performance))
        {
            return None;
        }
    }
    Some(LayerChange::new(organization, scope, Some(layer.version), Some(layer)))
}

/// Resolves a performance without the overrides that repeat inherited values. Returns `None` if it has none.
pub(super) fn simplify(resolver: &Resolver<'_>, request: &TermsRequest) -> Option<ResolvedTerms> {
    let own = &request.inheritance.overrides;
    let mut simplified = request.clone().with_values(own.clone());
    let following = simplified.clone().with_list(ListChoice::Automatic);
    if resolver.price_list(&following).is_none() {
        simplified = following;
    }
    let resolved = resolver.resolve(&simplified);
    (resolved.overrides() != own).then_some(resolved)
}

/// Resolves a performance with the prices of `scope` in place of its own. Its other exceptions stay, as do the tickets
/// that it does not sell. Returns `None` if no price would change, or if it is sold in another currency.
pub(super) fn include(
    catalog: &CatalogIndex,
    resolver: &Resolver<'_>,
    performance: &Performance,
    scope: TermsScope,
) -> Option<ResolvedTerms> {
    let stored = TermsRequest::for_performance(catalog, performance)?;
    let mut own = stored.inheritance.overrides.clone();
    if own.is_empty() && stored.inheritance.price_list == ListChoice::Automatic {
        return None;
    }
    let mut request = stored.clone();
    let sources = if let TermsScope::List(id) = scope {
        resolver.price_list(&request).filter(|list| *list == id)?;
        TermsSource::List..=TermsSource::List
    } else if matches!(scope, TermsScope::Event(_)) {
        request = request.with_list(ListChoice::Automatic);
        TermsSource::Event..=TermsSource::List
    } else {
        TermsSource::Organization..=TermsSource::Venue
    };
    request.inheritance.overrides = PartialTerms::default();
    let shared = resolver.resolve(&request);
    let prices: Vec<&TermsPrice> = shared
        .prices()
        .filter(|(_price, source)| sources.contains(source))
        .map(|(price, _source)| price)
        .collect();
    if prices.is_empty() || shared.terms.currency != Some(performance.sale.currency) {
        return None;
    }
    let before = resolver.resolve(&stored);
    // A stored price can cover several categories, and a resolved one covers exactly one.
    own.prices.retain(|price| price.amount.is_none());
    for (price, source) in before.prices() {
        let is_replaced =
            prices.iter().any(|new| new.category == price.category && new.concession == price.concession);
        if source == TermsSource::Own && !is_replaced {
            own.prices.push(price.clone());
        }
    }
    if let Some(types) = &mut own.concessions {
        for key in prices.iter().filter_map(|price| price.concession.as_ref()) {
            if !types.contains(key) {
                types.push(key.clone());
            }
        }
    }
    let after = resolver.resolve(&request.with_values(own));
    (!after.terms.changes_from(&before.terms).prices.is_empty()).then_some(after)
}
