//! Editing a promo code's limits, dates and fees.

use marquee_compile_once::compile_once;
use marquee_formats::datetime::{parse_end_ms, parse_instant_ms};
use marquee_ledger::pricing::Reduction;
use marquee_ledger::pricing::promo_codes::{CodeChange, CodeEdit, PromoCode};
use marquee_ledger::{Command, Currency, EventId, VenueId};
use marquee_state::catalog::validation::FieldFaults;
use serde::{Deserialize, Deserializer};
use utoipa::ToSchema;

use super::form::{PromoCodeForm, WaivedFees, check_period, time_zone};
use super::{change_code, find_codes, is_complete, venue_unreachable};
use crate::pricing::promo_codes::{copy_to_venues, event_venues, storing_partition};
use crate::{Problem, RequestContext};

/// A change to a promo code. An omitted field keeps its value, and `null` removes a limit or a time.
#[derive(Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PromoCodePatch {
    /// Whether buyers can use the code.
    pub active: Option<bool>,
    /// Maximum number of tickets, including earlier uses.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<u32>)]
    pub max_uses: Option<Option<u32>>,
    /// Maximum sum of the discounts in minor units, including earlier ones.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<i64>)]
    pub budget: Option<Option<i64>>,
    /// ISO 4217 code of a new budget. Defaults to the performances' currency, if they have only one.
    #[schema(value_type = Option<String>, example = "USD")]
    pub currency: Option<Currency>,
    /// Restricts a code for all venues to this one. A new limit needs it if the event plays at several venues.
    #[schema(value_type = Option<String>)]
    pub venue_id: Option<VenueId>,
    /// Start of the period in which the code is valid.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<String>)]
    pub valid_from: Option<Option<String>>,
    /// End of the period in which the code is valid. A date without a time includes that day.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<String>)]
    pub valid_until: Option<Option<String>>,
    /// The time from which the code can buy before the public sale.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<String>)]
    pub presale_from: Option<Option<String>>,
    /// Whether covered tickets pay fees.
    pub fees: Option<WaivedFees>,
}

/// Edits the codes with a text, at one venue or at all. Repeating a request that failed midway completes it.
///
/// # Errors
/// If the caller may not edit the event, there is no such code, the result would be invalid, or a venue that may have
/// the code does not respond. Any field except `active` needs feature level 15.
#[compile_once]
pub async fn edit_code(
    context: &RequestContext,
    event: EventId,
    (text, venue): (&str, Option<VenueId>),
    mut patch: PromoCodePatch,
) -> Result<(), Problem> {
    let activation = patch.active.take().map(CodeChange::SetActive);
    if activation.is_none() || patch != PromoCodePatch::default() {
        for (old, new) in plan_edits(context, event, (text, venue), &patch).await? {
            store(context, event, &old, new).await?;
        }
    }
    match activation {
        Some(change) => change_code(context, event, (text, venue), change).await,
        None => Ok(()),
    }
}

/// Returns each selected code with its new definition.
async fn plan_edits(
    context: &RequestContext,
    event: EventId,
    (text, venue): (&str, Option<VenueId>),
    patch: &PromoCodePatch,
) -> Result<Vec<(PromoCode, PromoCode)>, Problem> {
    let mut list = find_codes(context, event, text).await?;
    let is_split = list.codes.iter().filter(|(code, _usage)| code.is_limited()).count() > 1;
    list.codes.retain(|(code, _usage)| venue.is_none() || code.venue == venue);
    if !is_complete(&list, venue) {
        return Err(venue_unreachable());
    }
    let mut edits = Vec::new();
    for (old, _usage) in list.codes {
        let new = patch.apply_to(&old, context, event)?;
        // An event has only one unlimited code with a text.
        if is_split && !new.is_limited() {
            return Err(Problem::invalid("/max_uses", "a code that is split between venues needs a limit"));
        }
        edits.push((old, new));
    }
    if edits.is_empty() { Err(Problem::not_found("promo code")) } else { Ok(edits) }
}

/// A code that gains its first limit or loses its last one moves between groups. Until the old definition is deleted,
/// the limited one applies at its venue.
async fn store(
    context: &RequestContext,
    event: EventId,
    old: &PromoCode,
    new: PromoCode,
) -> Result<(), Problem> {
    let replica = context.replica();
    let is_limited = new.is_limited();
    let is_moving = is_limited != old.is_limited();
    let edit = CodeEdit::new(storing_partition(&new), event, new, is_moving);
    replica.submit(None, Command::EditCode(Box::new(edit))).await?.result?;
    if !is_limited {
        copy_to_venues(replica, event, event_venues(replica, event, 0)).await;
    }
    if is_moving {
        context.selling().change_promo_code(event, old, CodeChange::Delete).await?;
    }
    Ok(())
}

impl PromoCodePatch {
    fn apply_to(
        &self,
        old: &PromoCode,
        context: &RequestContext,
        event: EventId,
    ) -> Result<PromoCode, Problem> {
        let mut faults = FieldFaults::default();
        let limits = PromoCodeForm {
            max_uses: self.max_uses.unwrap_or(old.max_uses),
            budget: self.budget.unwrap_or(old.budget),
            currency: self.currency,
            venue_id: old.venue.or(self.venue_id),
            ..PromoCodeForm::default()
        };
        for (pointer, is_changed) in [
            ("/venue_id", old.venue.zip(self.venue_id).is_some_and(|(old, new)| old != new)),
            ("/currency", old.currency.zip(self.currency).is_some_and(|(old, new)| old != new)),
        ] {
            if is_changed {
                faults.add(pointer, "cannot be changed");
            }
        }
        limits.check_limits(&mut faults);
        let (venue, performances) = limits.resolve_venue(context, event, &mut faults);
        let has_amount = limits.budget.is_some()
            || matches!(old.reduction, Some(Reduction::Amount(_) | Reduction::SetPrice(_)));
        let currency = old.currency.or_else(|| limits.resolve_currency(&performances, &mut faults));
        let mut code = PromoCode {
            max_uses: limits.max_uses,
            budget: limits.budget,
            currency: currency.filter(|_currency| has_amount),
            venue,
            waives_fees: self.fees.map_or(old.waives_fees, |fees| fees == WaivedFees::Waived),
            ..old.clone()
        };
        let zone = time_zone(context, &performances);
        for (pointer, text, is_end, time_ms) in [
            ("/valid_from", &self.valid_from, false, &mut code.valid_from_ms),
            ("/valid_until", &self.valid_until, true, &mut code.valid_until_ms),
            ("/presale_from", &self.presale_from, false, &mut code.presale_from_ms),
        ] {
            let Some(text) = text else { continue };
            let parse = if is_end { parse_end_ms } else { parse_instant_ms };
            *time_ms = text.as_deref().and_then(|text| faults.ok_or_record(pointer, parse(text, &zone)));
        }
        check_period(code.valid_from_ms.max(code.presale_from_ms), code.valid_until_ms, &mut faults);
        faults.finish().map_err(Problem::invalid_fields)?;
        Ok(code)
    }
}

/// Distinguishes `null` from an omitted field.
fn nullable<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    deserializer: D,
) -> Result<Option<Option<T>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}
