//! Managing [promo codes](crate::pricing::promo_codes), looking them up and counting their uses.

use std::collections::BTreeSet;

use super::hold_prices::PriceRequest;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::allotment::Consignment;
use crate::command::Outcome;
use crate::ids::{EventId, OfficeId, PerformanceId};
use crate::levels;
use crate::pricing::promo_codes::{
    CodeChange, CodeEdit, CodeUsage, EventCodes, MAX_CODES_PER_COMMAND, MAX_LIMITED_CODES,
    MAX_UNLIMITED_CODES, PromoAction, PromoCode, PromoCommand, PromoRefusal, code_key, event_scope,
    find_valid_code, normalize_code, normalize_unicode_code, read_event_codes,
};
use crate::pricing::{CodeDiscount, CodeUse, Pricing};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, OpenAllotment, group_scope};

impl From<PromoRefusal> for ApplyError {
    fn from(refusal: PromoRefusal) -> Self {
        Self::Refused(refusal.into())
    }
}

impl LedgerEntry<'_> {
    pub(crate) fn apply_promo_command(&mut self, command: &PromoCommand) -> CommandResult {
        let partition = command.partition;
        let event = command.event;
        let scope = event_scope(partition, event);
        let mut codes = read_event_codes(&*self.tables.offices, partition, event)?;
        let revision = codes.unlimited.revision;
        let next_revision = self.at.now_ms.max(revision.saturating_add(1));
        match &command.action {
            PromoAction::Create(definition, texts) => {
                self.check_new_codes(command, &codes, definition, texts)?;
                // All checks passed; no rejection past this point.
                for text in texts {
                    let code = PromoCode { code: text.clone(), ..PromoCode::clone(definition) };
                    if code.is_limited() {
                        self.tables.offices.put_record(scope, code_key(text), &code)?;
                        codes.limited_count += 1;
                        codes.has_limited_presale |= code.presale_from_ms.is_some();
                    } else {
                        codes.unlimited.codes.push(code);
                        codes.unlimited.revision = next_revision;
                    }
                }
            }
            PromoAction::Change { code, is_limited: true, change } => {
                let key = code_key(code);
                let Some(known) = self.tables.offices.one::<PromoCode>(scope, key)? else {
                    return Ok(Outcome::Done);
                };
                match *change {
                    CodeChange::SetActive(is_active) => {
                        self.tables.offices.put_record(scope, key, &PromoCode { is_active, ..known })?;
                    }
                    CodeChange::Delete => {
                        self.tables.offices.delete_record::<PromoCode>(scope, key)?;
                        codes.limited_count = codes.limited_count.saturating_sub(1);
                    }
                }
            }
            PromoAction::Change { code, is_limited: false, change } => {
                let list = &mut codes.unlimited.codes;
                let Some(index) = list.iter().position(|known| known.code == *code) else {
                    return Ok(Outcome::Done);
                };
                match *change {
                    CodeChange::SetActive(is_active) => list[index].is_active = is_active,
                    CodeChange::Delete => drop(list.remove(index)),
                }
                codes.unlimited.revision = next_revision;
            }
            PromoAction::Copy(copy) if copy.revision <= revision => return Ok(Outcome::Done),
            PromoAction::Copy(copy) => codes.unlimited = copy.clone(),
        }
        self.tables.offices.put_record(group_scope(partition), event.0, &codes)?;
        if codes.unlimited.revision != revision {
            self.refresh_grants(partition, event)?;
        }
        Ok(Outcome::Done)
    }

    pub(crate) fn edit_code(&mut self, edit: &CodeEdit) -> CommandResult {
        let partition = edit.partition;
        let event = edit.event;
        let mut code = edit.code.clone();
        if !code.is_valid(partition) || self.normalize_code(&code.code).as_ref() != Some(&code.code) {
            return Err(invalid_code());
        }
        let scope = event_scope(partition, event);
        let key = code_key(&code.code);
        let mut codes = read_event_codes(&*self.tables.offices, partition, event)?;
        let position = codes.unlimited.codes.iter().position(|known| known.code == code.code);
        let was_active = match code.is_limited() {
            true => self.tables.offices.one::<PromoCode>(scope, key)?.map(|known| known.is_active),
            false => position.map(|index| codes.unlimited.codes[index].is_active),
        };
        match was_active {
            Some(is_active) => code.is_active = is_active,
            None if edit.may_create => check_room(&codes, &code, 1)?,
            None => return Err(PromoRefusal::Unknown.into()),
        }
        // All checks passed; no rejection past this point.
        if code.is_limited() {
            self.tables.offices.put_record(scope, key, &code)?;
            codes.limited_count += u32::from(was_active.is_none());
            codes.has_limited_presale |= code.presale_from_ms.is_some();
        } else {
            match position {
                Some(index) => codes.unlimited.codes[index] = code,
                None => codes.unlimited.codes.push(code),
            }
            codes.unlimited.revision = self.at.now_ms.max(codes.unlimited.revision.saturating_add(1));
            self.refresh_grants(partition, event)?;
        }
        self.tables.offices.put_record(group_scope(partition), event.0, &codes)?;
        Ok(Outcome::Done)
    }

    /// Returns the code that a buyer entered, or `None` for empty text. A hold's own code is checked against the time
    /// of the hold, so that it can be repriced after the code's period.
    pub(crate) fn entered_code(
        &mut self,
        request: PriceRequest<'_>,
    ) -> Result<Option<PromoCode>, ApplyError> {
        let entered = request.options.map_or("", |options| options.promo_code.trim());
        if entered.is_empty() {
            return Ok(None);
        }
        let of = (request.performance.partition(), self.inventory(request.performance)?.offer.terms.event);
        // A copy can bring a code from a group at a higher level.
        if self.level < levels::UNICODE_CODES && normalize_code(entered).is_none() {
            return Err(PromoRefusal::Unknown.into());
        }
        let mut found = find_valid_code(&*self.tables.offices, of, entered, self.at.now_ms)?;
        if found.is_none()
            && let Some(previous) = request.previous
            && previous.code.as_ref().is_some_and(|own| own.code.eq_ignore_ascii_case(entered))
        {
            found = find_valid_code(&*self.tables.offices, of, entered, previous.priced_at_ms)?;
        }
        Ok(Some(found.ok_or(PromoRefusal::Unknown)?))
    }

    /// Returns the effect of a code at a branch, or `None` for empty text. Branches know only unlimited codes.
    pub(crate) fn branch_code(
        &self,
        consignment: &Consignment,
        entered: &str,
    ) -> Result<Option<CodeDiscount>, ApplyError> {
        if entered.trim().is_empty() {
            return Ok(None);
        }
        let matches = |code: &&PromoCode| {
            code.code.eq_ignore_ascii_case(entered.trim()) && code.is_in_period(self.at.now_ms)
        };
        let code = consignment.codes.iter().find(matches).ok_or(PromoRefusal::Unknown)?;
        Ok(Some(code.discount(&consignment.terms)?))
    }

    /// Checks that the code of `pricing`, if any, has enough uses and budget left once a hold has given back those of
    /// `released`. A deleted code has no limits.
    pub(crate) fn check_code_limits(
        &mut self,
        performance: PerformanceId,
        pricing: Option<&Pricing>,
        released: Option<&Pricing>,
    ) -> Result<Result<(), PromoRefusal>, FatalError> {
        let Some(wanted) = code_use(pricing) else { return Ok(Ok(())) };
        let scope = self.code_scope(performance)?;
        let key = code_key(&wanted.code);
        let Some(code) = self.tables.offices.one::<PromoCode>(scope, key)? else { return Ok(Ok(())) };
        let usage = self.tables.offices.one(scope, key)?.unwrap_or_default();
        Ok(code.allowance(usage, code_use(released)).check(wanted))
    }

    /// Counts the uses of a hold.
    pub(crate) fn reserve_code(
        &mut self,
        performance: PerformanceId,
        pricing: Option<&Pricing>,
    ) -> Result<(), FatalError> {
        code_use(pricing).map_or(Ok(()), |taken| self.update_usage(performance, taken, CodeUsage::reserve))
    }

    /// Gives back the uses of a hold.
    pub(crate) fn release_code(
        &mut self,
        performance: PerformanceId,
        pricing: Option<&Pricing>,
    ) -> Result<(), FatalError> {
        code_use(pricing).map_or(Ok(()), |taken| self.update_usage(performance, taken, CodeUsage::release))
    }

    /// Counts the uses of an order that has been booked, whether or not the code still exists or has uses left. The
    /// audit expects one call for every order that is booked or canceled.
    pub(crate) fn consume_code(
        &mut self,
        performance: PerformanceId,
        pricing: Option<&Pricing>,
    ) -> Result<(), FatalError> {
        code_use(pricing).map_or(Ok(()), |taken| self.update_usage(performance, taken, CodeUsage::consume))
    }

    pub(crate) fn update_usage(
        &mut self,
        performance: PerformanceId,
        taken: &CodeUse,
        update: fn(&mut CodeUsage, &CodeUse),
    ) -> Result<(), FatalError> {
        let scope = self.code_scope(performance)?;
        let key = code_key(&taken.code);
        let mut usage: CodeUsage = self.tables.offices.one(scope, key)?.unwrap_or_default();
        update(&mut usage, taken);
        self.tables.offices.put_record(scope, key, &usage)
    }

    pub(super) fn code_scope(&mut self, performance: PerformanceId) -> Result<u128, FatalError> {
        let inventory = self.memory.inventory(&self.tables, performance, self.at.index)?;
        let inventory = inventory.ok_or_else(|| {
            FatalError::contradiction(format!("{performance} is gone, but has a promo code in use"))
        })?;
        Ok(event_scope(performance.partition(), inventory.offer.terms.event))
    }

    fn normalize_code(&self, text: &str) -> Option<String> {
        if self.level >= levels::UNICODE_CODES { normalize_unicode_code(text) } else { normalize_code(text) }
    }

    fn check_new_codes(
        &self,
        command: &PromoCommand,
        codes: &EventCodes,
        definition: &PromoCode,
        texts: &[String],
    ) -> Result<(), ApplyError> {
        if !definition.is_valid(command.partition)
            || !(1..=MAX_CODES_PER_COMMAND).contains(&texts.len())
            || texts.iter().any(|text| self.normalize_code(text).as_ref() != Some(text))
        {
            return Err(invalid_code());
        }
        check_room(codes, definition, texts.len())?;
        let scope = event_scope(command.partition, command.event);
        let mut taken: BTreeSet<&String> = codes.unlimited.codes.iter().map(|code| &code.code).collect();
        for text in texts {
            if !taken.insert(text) || self.tables.offices.one::<PromoCode>(scope, code_key(text))?.is_some() {
                return Err(PromoRefusal::Duplicate(text.clone()).into());
            }
        }
        Ok(())
    }

    /// Advances the sequence number of the event's allotted performances, so that their branches fetch the codes.
    fn refresh_grants(&mut self, venue: u32, event: EventId) -> Result<(), FatalError> {
        for (_id, OpenAllotment(performance)) in self.tables.offices.all(OfficeId::for_venue(venue).0)? {
            if self.code_scope(performance)? == event_scope(venue, event) {
                self.inventory_mut(performance)?.mark_changed();
            }
        }
        Ok(())
    }
}

pub(crate) fn code_use(pricing: Option<&Pricing>) -> Option<&CodeUse> {
    pricing?.code.as_deref()
}

/// Checks that an event can have `more` codes of the same kind as `definition`.
fn check_room(codes: &EventCodes, definition: &PromoCode, more: usize) -> Result<(), PromoRefusal> {
    let (count, max) = match definition.is_limited() {
        true => (codes.limited_count as usize, MAX_LIMITED_CODES),
        false => (codes.unlimited.codes.len(), MAX_UNLIMITED_CODES),
    };
    if count + more > max { Err(PromoRefusal::TooManyCodes(max as u32)) } else { Ok(()) }
}

fn invalid_code() -> ApplyError {
    Refusal::Invalid("the promo code is invalid".to_owned()).into()
}
