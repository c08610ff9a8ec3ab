//! Copies an event as a draft.

use std::sync::Arc;

use marquee_compile_once::compile_once;
use marquee_ledger::{EventId, RequestKey};
use marquee_state::catalog::cache::{CatalogUsage, stored_size};
use marquee_state::catalog::images::{ImageEdit, ImageOwner};
use marquee_state::catalog::terms::{TermsLayer, TermsRequest, TermsScope};
use marquee_state::catalog::{Action, Command};
use marquee_state::organizations::{Permission, Resource};

use super::{CatalogWriter, WriteError, derive_idempotency_key};
use crate::{Problem, RequestContext};

/// Creates a draft with an event's details, note, ticket policy, terms and images, and without performances. A retry with
/// the same key completes the same draft.
///
/// # Errors
/// If the caller may not edit the event, or the copy would exceed a quota.
#[compile_once]
pub async fn duplicate_event(
    context: &RequestContext,
    key: Option<RequestKey>,
    source: EventId,
) -> Result<EventId, Problem> {
    let grant = context.authorize(Permission::EditCatalog, Resource::Event(source))?;
    let original = context.replica().catalog_cache().read().event_or_draft(source).cloned();
    let original = original.ok_or_else(|| Problem::not_found("event"))?;
    // An operator's copy belongs to the seller too, because it refers to their price lists.
    let writer = CatalogWriter::new(context.replica().clone(), original.stamp.owner, grant.is_operator());
    let layer = terms_to_copy(&writer, source);
    let images = &original.showcase.images;
    let image_bytes = images.iter().map(|image| u64::from(image.bytes)).sum();
    writer.check_quotas(CatalogUsage { image_bytes, ..CatalogUsage::default() })?;
    let bytes = stored_size(&original.facts) + stored_size(images) + layer.as_deref().map_or(0, stored_size);
    writer.check_added_bytes(bytes).map_err(WriteError::Quota)?;

    let step = |nth: u64| key.map(|key| derive_idempotency_key(key, nth));
    let note = context.replica().catalog_cache().read().visitor_note(source).map(str::to_owned);
    let action = Action::create_events(vec![(None, original.facts.clone())], true);
    let policy = context.selling().ticket_policy(source);
    let event = writer.create_event_with_policy(key, action, note, Some(policy)).await?;
    if layer.is_some() {
        let command = Command::SetEventTerms { by: writer.actor(), event, version: 0, layer };
        writer.replica.submit(step(0), command).await??;
    }
    // All events belong to one group, which therefore has the files already.
    for (nth, image) in (1..).zip(images) {
        let edit = ImageEdit::Add(image.clone());
        writer.write(step(nth), Action::EditImages { of: ImageOwner::Event(event), edit }).await?;
    }
    Ok(event)
}

/// Returns the event's terms, or else those that its next performance would take from its last one.
fn terms_to_copy(writer: &CatalogWriter, event: EventId) -> Option<Arc<TermsLayer>> {
    let catalog = writer.replica.catalog_cache().read();
    let stored = catalog.terms_layer(writer.organization(), TermsScope::Event(event));
    let mut layer = stored.map(|layer| TermsLayer::clone(layer)).unwrap_or_default();
    let last = catalog.event_schedule(event, 0..u64::MAX).next_back();
    if let Some(request) = last.and_then(|last| TermsRequest::for_performance(&catalog, last))
        && let Some(inheritance) =
            writer.resolve_terms(&request.without_overrides().or_last_performance()).supplement().inheritance
    {
        layer.terms.overlay(&inheritance.copied);
        if stored.is_none() {
            layer.price_list = inheritance.price_list;
        }
    }
    (layer != TermsLayer::default()).then(|| Arc::new(layer))
}
