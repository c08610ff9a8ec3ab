//! Use cases that read and change price lists and the terms of organizations, venues and events.

use std::sync::Arc;

use jiff::tz::TimeZone;
use marquee_cluster::audit_notes;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::{OrganizationId, PriceListId, RequestKey, VenueId};
use marquee_state::catalog::cache::{CatalogIndex, stored_size};
use marquee_state::catalog::migration::hash_record;
use marquee_state::catalog::terms::{
    ListChoice, TermsField, TermsLayer, TermsRefusal, TermsScope, check_layer_change,
};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::catalog::{self, Outcome, Refusal};
use marquee_state::keys::random_bytes;
use marquee_state::organizations::{Command, Edit, Grant, Permission, Resource, VenueShare};
use marquee_state::sanitize::strip_invisible_in_place;

use super::rollout::Rollout;
use super::{ReportPage, TermsReport};
use crate::catalog::{CatalogWriter, WriteError};
use crate::{Problem, RequestContext, kinds, organizations};

/// The creation, replacement or deletion of a layer.
#[derive(Debug, Clone)]
pub struct LayerChange {
    /// The seller whose layer changes.
    pub organization: OrganizationId,
    /// The layer. A new price list gets its id from [`new_list_id`].
    pub scope: TermsScope,
    /// The version that the caller has seen, or `None` to replace any.
    pub version: Option<u64>,
    /// The new content, or `None` to delete the layer.
    pub layer: Option<Arc<TermsLayer>>,
}

impl LayerChange {
    /// Describes a change, and removes invisible characters and outer spaces from the name.
    #[must_use]
    pub fn new(
        organization: OrganizationId,
        scope: TermsScope,
        version: Option<u64>,
        layer: Option<TermsLayer>,
    ) -> Self {
        let layer = layer.map(|mut layer| {
            strip_invisible_in_place(&mut layer.name);
            layer.name = layer.name.trim().to_owned();
            Arc::new(layer)
        });
        Self { organization, scope, version, layer }
    }
}

/// Returns the id for a new price list. A retry with the same idempotency key gets the same id.
#[must_use]
pub fn new_list_id(key: Option<RequestKey>) -> PriceListId {
    let seed = key.map_or_else(random_bytes::<16>, |key| key.id.to_le_bytes());
    PriceListId(hash_record(&seed))
}

/// Returns the price lists that can apply at the caller's venues, by name.
///
/// # Errors
/// If the caller may not view the organization.
pub fn price_lists(
    context: &RequestContext,
    organization: OrganizationId,
) -> Result<Vec<(PriceListId, Arc<TermsLayer>)>, Problem> {
    let grant = context.authorize(Permission::View, Resource::AnyVenueOf(organization))?;
    let catalog = context.replica().catalog_cache().read();
    let visible = catalog.price_lists(organization).filter(|(_id, list)| is_visible(&grant, list));
    let mut lists: Vec<_> = visible.map(|(id, list)| (id, Arc::clone(list))).collect();
    lists.sort_unstable_by(|first, second| first.1.name.cmp(&second.1.name));
    Ok(lists)
}

/// Returns a layer. An organization, venue or event without terms has an empty one with version 0.
///
/// # Errors
/// If the caller may not view it, or `unknown-price-list`.
pub fn read_layer(
    context: &RequestContext,
    organization: OrganizationId,
    scope: TermsScope,
) -> Result<Arc<TermsLayer>, Problem> {
    let grant = authorize_scope(context, Permission::View, organization, scope)?;
    let layer = context.replica().catalog_cache().read().terms_layer(organization, scope).cloned();
    if matches!(scope, TermsScope::List(_)) {
        return layer
            .filter(|list| is_visible(&grant, list))
            .ok_or_else(|| Problem::new(kinds::UNKNOWN_PRICE_LIST));
    }
    Ok(layer.unwrap_or_default())
}

/// Returns the time zone of a layer's local times: that of its venue, or else of the event's or organization's first one.
#[must_use]
pub fn layer_zone(context: &RequestContext, organization: OrganizationId, scope: TermsScope) -> TimeZone {
    let catalog = context.replica().catalog_cache().read();
    let own = if let TermsScope::Venue(venue) = scope {
        Some(venue)
    } else if let TermsScope::Event(event) = scope {
        catalog.event_venues(event).next()
    } else {
        None
    };
    let mut others = catalog.organization_venues(organization).chain(catalog.seller_venues(organization));
    own.or_else(|| others.next().map(|venue| venue.id))
        .map_or(TimeZone::UTC, |venue| catalog.time_zone(venue))
}

/// Reports the effect of a change on performances, and changes nothing.
///
/// # Errors
/// Like [`save_change`].
#[compile_once]
pub async fn preview_change(
    context: &RequestContext,
    change: &LayerChange,
    page: ReportPage,
) -> Result<TermsReport, Problem> {
    let (grant, current) = check_change(context, change)?;
    if matches!(change.scope, TermsScope::List(_)) && change.layer.is_none() && current.version == 0 {
        return Err(explain(TermsRefusal::UnknownList));
    }
    if change.version.is_some_and(|version| version != current.version) {
        return Err(Refusal::Stale { version: current.version }.into());
    }
    let mut rollout = Rollout::plan(context, &grant, change.scope, Some(change)).await;
    rollout.check_sales().await?;
    Ok(rollout.report(page))
}

/// Stores a change, and updates the affected performances for a few seconds. A worker updates the rest.
///
/// # Errors
/// If the caller may not make the change, or it is invalid, outdated or over a limit.
#[compile_once]
pub async fn save_change(
    context: &RequestContext,
    key: Option<RequestKey>,
    change: &LayerChange,
) -> Result<TermsReport, Problem> {
    let (grant, current) = check_change(context, change)?;
    let mut rollout = Rollout::plan(context, &grant, change.scope, Some(change)).await;
    let version = store(context, key, &grant, change, change.version.unwrap_or(current.version)).await?;
    audit_notes::note_change(Some(change.organization), describe(change, &current));
    let has_arrived = |catalog: &CatalogIndex| {
        let known = if let TermsScope::Event(id) = change.scope {
            catalog.event_or_draft(id).map(|event| event.stamp.version)
        } else {
            catalog.organizations().get(change.organization).map(|record| record.version)
        };
        known >= Some(version)
    };
    context.replica().context().await_catalog(&has_arrived).await;
    let is_current = has_arrived(&context.replica().catalog_cache().read());
    if is_current {
        rollout.apply().await;
    }
    let mut report = rollout.report(ReportPage::default());
    report.version = version;
    Ok(report)
}

/// Checks that the scope is the organization's, and that the caller's role and venues give access to it.
pub(super) fn authorize_scope(
    context: &RequestContext,
    permission: Permission,
    organization: OrganizationId,
    scope: TermsScope,
) -> Result<Grant, Problem> {
    let resource = if let TermsScope::Event(id) = scope {
        Resource::Event(id)
    } else {
        Resource::AnyVenueOf(organization)
    };
    let grant = context.authorize(permission, resource)?;
    let catalog = context.replica().catalog_cache().read();
    let is_foreign_venue = matches!(scope, TermsScope::Venue(id) if !covers(&grant, id)
        || !(sells_at(&catalog, organization, id) || catalog.terms_layer(organization, scope).is_some()));
    if grant.organization != organization || is_foreign_venue {
        return Err(Refusal::NotYours.into());
    }
    Ok(grant)
}

pub(super) fn covers(grant: &Grant, venue: VenueId) -> bool {
    grant.covers(grant.organization.owner(), Some(venue.partition()))
}

fn is_visible(grant: &Grant, list: &TermsLayer) -> bool {
    let venues = &list.conditions.venues;
    venues.is_empty() || venues.iter().any(|venue| covers(grant, *venue))
}

fn sells_at(catalog: &CatalogIndex, guest: OrganizationId, venue: VenueId) -> bool {
    Resource::Venue(venue).organization(catalog).is_some_and(|host| {
        host == guest
            || catalog
                .organizations()
                .get(host)
                .is_some_and(|host| host.shares.contains(&VenueShare { venue, guest }))
    })
}

/// Returns whether changing the layer needs access to the whole organization, rather than to the grant's venues.
#[must_use]
pub fn needs_all_venues(grant: &Grant, scope: TermsScope, layer: &TermsLayer) -> bool {
    let venues = &layer.conditions.venues;
    let reaches_others = venues.is_empty() || !venues.iter().all(|venue| covers(grant, *venue));
    scope == TermsScope::Organization || (matches!(scope, TermsScope::List(_)) && reaches_others)
}

/// Authorizes and validates a change. Returns the grant and the layer that it replaces.
pub(super) fn check_change(
    context: &RequestContext,
    change: &LayerChange,
) -> Result<(Grant, Arc<TermsLayer>), Problem> {
    let LayerChange { organization, scope, .. } = *change;
    let grant = authorize_scope(context, Permission::EditCatalog, organization, scope)?;
    let catalog = context.replica().catalog_cache().read();
    let current = catalog.terms_layer(organization, scope);
    if scope == TermsScope::Organization
        || current.into_iter().chain(&change.layer).any(|layer| needs_all_venues(&grant, scope, layer))
    {
        context.authorize(Permission::EditCatalog, Resource::Organization(organization))?;
    }
    let writer = CatalogWriter::for_grant(context.replica(), &grant);
    let event = if let TermsScope::Event(id) = scope { Some(Resource::Event(id)) } else { None };
    writer.require_editing(event.unwrap_or(Resource::Organization(organization)))?;
    let current = current.cloned().unwrap_or_default();
    let Some(layer) = change.layer.as_deref() else { return Ok((grant, current)) };
    let mut faults = FieldFaults::default();
    layer.validate(scope, &mut faults);
    for (nth, price) in layer.terms.prices.iter().enumerate() {
        if let Some((amount, currency)) = price.amount.zip(layer.terms.currency) {
            let checked = context.replica().context().check_price(amount, currency.code());
            faults.ok_or_record(&format!("/prices/{nth}/amount"), checked);
        }
    }
    let mut added_venues = layer.conditions.venues.difference(&current.conditions.venues);
    if added_venues.any(|venue| !sells_at(&catalog, organization, *venue)) {
        faults.add("/conditions/venues", "must be your own venues, or venues that are shared with you");
    }
    if let ListChoice::List(id) = layer.price_list
        && layer.price_list != current.price_list
        && catalog.terms_layer(organization, TermsScope::List(id)).is_none()
    {
        faults.add("/price_list", "there is no such price list");
    }
    faults.finish().map_err(Problem::invalid_fields)?;
    if event.is_some() {
        writer
            .check_added_bytes(stored_size(layer).saturating_sub(stored_size(&*current)))
            .map_err(WriteError::Quota)?;
    } else {
        check_layer_change(&catalog.organizations().supplement(organization).terms, scope, layer)
            .map_err(explain)?;
    }
    Ok((grant, current))
}

/// Returns the new version of the event or organization that has the layer.
async fn store(
    context: &RequestContext,
    key: Option<RequestKey>,
    grant: &Grant,
    change: &LayerChange,
    version: u64,
) -> Result<u64, Problem> {
    let LayerChange { organization, scope, layer, .. } = change.clone();
    if let TermsScope::Event(event) = scope {
        let writer = CatalogWriter::for_grant(context.replica(), grant);
        let command = catalog::Command::SetEventTerms { by: writer.actor(), event, version, layer };
        let outcome = writer.replica.submit(key, command).await??;
        let Outcome::Updated { version } = outcome else { return Err(Problem::unexpected(&outcome)) };
        return Ok(version);
    }
    let record = context.organizations().find(context.claims.as_ref(), organization).await?;
    let implicit_name = (record.version == 0).then(|| record.profile.name.clone());
    submit_edit(context.replica(), key, organization, implicit_name, Edit::Terms { scope, version, layer })
        .await
}

async fn submit_edit(
    replica: &Replica,
    key: Option<RequestKey>,
    organization: OrganizationId,
    implicit_name: Option<String>,
    edit: Edit,
) -> Result<u64, Problem> {
    // As with every catalog write, the service has checked the member's role and venues.
    let command = Command::Change { organization, implicit_name, by: None, edit: Box::new(edit) };
    match replica.submit(key, command).await? {
        Ok(outcome) => Ok(outcome.versions.first().map_or(0, |(_id, version)| *version)),
        Err(marquee_state::organizations::Refusal::Terms(refusal)) => Err(explain(refusal)),
        Err(refusal) => Err(organizations::Error::Refused(refusal).into()),
    }
}

impl CatalogWriter {
    /// Deletes the organization's terms for a deleted venue, which would otherwise count toward its limit.
    #[compile_once]
    pub(crate) async fn delete_venue_terms(&self, venue: VenueId) {
        let organization = self.grant.as_ref().map_or(self.organization(), |grant| grant.organization);
        let scope = TermsScope::Venue(venue);
        let version =
            self.replica.catalog_cache().read().terms_layer(organization, scope).map(|layer| layer.version);
        let Some(version) = version else { return };
        let edit = Edit::Terms { scope, version, layer: None };
        if let Err(problem) = submit_edit(&self.replica, None, organization, None, edit).await {
            tracing::warn!(%venue, code = problem.code(), "failed to delete the terms of a deleted venue; they have no effect");
        }
    }
}

fn explain(refusal: TermsRefusal) -> Problem {
    if let TermsRefusal::Stale(version) = refusal {
        Refusal::Stale { version }.into()
    } else if refusal == TermsRefusal::UnknownList {
        Problem::new(kinds::UNKNOWN_PRICE_LIST)
    } else if refusal == TermsRefusal::NameTaken {
        Problem::new(kinds::ALREADY_EXISTS).with_field_error("/name", refusal.to_string())
    } else {
        Problem::new(kinds::QUOTA_EXCEEDED).detail(refusal.to_string())
    }
}

/// Describes a change for the audit log.
fn describe(change: &LayerChange, before: &TermsLayer) -> String {
    let name = &change.layer.as_deref().unwrap_or(before).name;
    let subject = if name.is_empty() { "terms".to_owned() } else { format!("price list {name:?}") };
    let Some(layer) = &change.layer else { return format!("deleted {subject}") };
    let fields: Vec<_> = layer.terms.fields().into_iter().map(TermsField::name).collect();
    format!("saved {subject} with [{}]", fields.join(", "))
}
