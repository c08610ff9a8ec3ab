//! Listing, creating and changing an event's promo codes.

mod edit;
mod form;

pub use edit::{PromoCodePatch, edit_code};
pub use form::{PercentInput, PromoCodeForm, WaivedFees};
use marquee_compile_once::compile_once;
use marquee_ledger::pricing::promo_codes::{CodeChange, PromoCode};
use marquee_ledger::{EventId, RequestKey, VenueId};
use marquee_state::organizations::{Permission, Resource};
use marquee_state::sanitize::parse_promo_code;

use crate::context::access::default_code_venue;
use crate::pricing::promo_codes::{CodeList, random_codes};
use crate::{Problem, RequestContext, kinds};

/// Returns an event's codes with their counters.
///
/// # Errors
/// If the caller may not edit the event.
#[compile_once]
pub async fn list_codes(context: &RequestContext, event: EventId) -> Result<CodeList, Problem> {
    authorize_event(context, event)?;
    Ok(context.selling().promo_codes(event, None).await?)
}

/// Returns the codes with the first `limit` texts from `first` on that contain `search`.
///
/// # Errors
/// If the caller may not edit the event.
#[compile_once]
pub async fn list_code_page(
    context: &RequestContext,
    event: EventId,
    first: &str,
    search: &str,
    limit: usize,
) -> Result<CodeList, Problem> {
    authorize_event(context, event)?;
    Ok(context.selling().promo_code_page(event, first, search, limit).await?)
}

/// Returns the code with a text at one venue, or the first one at any.
///
/// # Errors
/// If the caller may not edit the event, there is no such code, or a venue that may have it does not respond.
#[compile_once]
pub async fn find_code(
    context: &RequestContext,
    event: EventId,
    (text, venue): (&str, Option<VenueId>),
) -> Result<PromoCode, Problem> {
    let list = find_codes(context, event, text).await?;
    match list.codes.iter().find(|(code, _usage)| venue.is_none() || code.venue == venue) {
        Some((code, _usage)) => Ok(code.clone()),
        None if is_complete(&list, venue) => Err(Problem::not_found("promo code")),
        None => Err(venue_unreachable()),
    }
}

/// Validates a form and creates its codes. Random codes are derived from `secret`. Returns the first code and the
/// texts of all.
///
/// # Errors
/// If the caller may not edit the event, the form is invalid, or a code already exists.
#[compile_once]
pub async fn create_codes(
    context: &RequestContext,
    event: EventId,
    mut form: PromoCodeForm,
    (key, secret): (Option<RequestKey>, [u8; 32]),
) -> Result<(PromoCode, Vec<String>), Problem> {
    authorize_event(context, event)?;
    if form.venue_id.is_none() {
        form.venue_id = default_code_venue(context.replica(), context.account()?, event)?;
    }
    let random_count = form.count.or_else(|| form.code.is_none().then_some(1));
    let mut definition = form.validate(context, event)?;
    let texts = match random_count {
        Some(count) => random_codes(&secret, &definition.code, count as usize),
        None => vec![definition.code.clone()],
    };
    context.selling().create_promo_codes(key, event, definition.clone(), texts.clone()).await?;
    definition.code = texts.first().cloned().unwrap_or_default();
    Ok((definition, texts))
}

/// Changes the codes with a text, at one venue or at all.
///
/// # Errors
/// If the caller may not edit the event, there is no such code, or a venue that may have it does not respond.
#[compile_once]
pub async fn change_code(
    context: &RequestContext,
    event: EventId,
    (text, venue): (&str, Option<VenueId>),
    change: CodeChange,
) -> Result<(), Problem> {
    let mut list = find_codes(context, event, text).await?;
    list.codes.retain(|(code, _usage)| venue.is_none() || code.venue == venue);
    for (code, _usage) in &list.codes {
        context.selling().change_promo_code(event, code, change).await?;
    }
    if !is_complete(&list, venue) {
        return Err(venue_unreachable());
    }
    if list.codes.is_empty() { Err(Problem::not_found("promo code")) } else { Ok(()) }
}

async fn find_codes(context: &RequestContext, event: EventId, text: &str) -> Result<CodeList, Problem> {
    authorize_event(context, event)?;
    let text = parse_promo_code(text).ok_or_else(|| Problem::not_found("promo code"))?;
    Ok(context.selling().promo_codes(event, Some(text.as_str())).await?)
}

/// Returns whether a list of the codes with one text lacks none of `venue`, or of any venue for `None`.
fn is_complete(list: &CodeList, venue: Option<VenueId>) -> bool {
    list.codes.iter().any(|(code, _usage)| !code.is_limited())
        || list.unreachable.iter().all(|other| venue.is_some_and(|venue| venue != *other))
}

fn venue_unreachable() -> Problem {
    Problem::new(kinds::NOT_HOME).detail("a venue that may have the code did not respond")
}

fn authorize_event(context: &RequestContext, event: EventId) -> Result<(), Problem> {
    if context.replica().catalog_cache().read().event_or_draft(event).is_none() {
        return Err(Problem::new(kinds::UNKNOWN_EVENT));
    }
    let grant = context.authorize(Permission::EditCatalog, Resource::Event(event))?;
    // An event without performances may later play at any venue.
    let is_unscheduled = context.replica().catalog_cache().read().performances_of(event).next().is_none();
    if is_unscheduled {
        context.authorize(Permission::EditCatalog, Resource::Organization(grant.organization))?;
    }
    Ok(())
}
