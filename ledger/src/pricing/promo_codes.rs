//! Promo and presale codes: their definitions, their counters and the queries for them.
//!
//! A *limited* code has a maximum number of uses or a budget. It is stored only at its venue, so one ledger decides
//! every use. The *unlimited* codes of an event form one list with a revision. The original is stored under the
//! event's partition, and each venue of the event keeps the newest [copy](PromoAction::Copy) that it has received.
//!
//! A use is a ticket that gets a discount, waived fees or access from the code. A hold reserves its uses until it ends,
//! a booking consumes them, and a cancellation by the seller returns them. Below feature level 15, every covered
//! ticket is a use, and none is returned. The counters belong to the code's text, so they outlast its deletion.

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use crate::catalog::layout::SeatIndex;
use crate::catalog::terms::{PRICE_MAX, Terms};
use crate::command::PricedSeat;
use crate::holds::hold::Hold;
use crate::ids::{EventId, HoldId, PerformanceId, VenueId, pack};
use crate::money::currency::Currency;
use crate::orders::order::Order;
use crate::plural::counted;
use crate::pricing::{
    Basket, CodeAllowance, CodeDiscount, CodeUse, LineKind, Pricing, QuantityLimits, Reduction,
};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables::KillRecord;

/// Maximum number of characters in a code.
pub const MAX_CODE_CHARS: usize = 40;
/// Maximum number of codes that one command creates.
pub const MAX_CODES_PER_COMMAND: usize = 1_000;
/// Maximum number of limited codes per event and venue.
pub const MAX_LIMITED_CODES: usize = 20_000;
/// Maximum number of unlimited codes per event. Every venue and branch stores them in one record.
pub(crate) const MAX_UNLIMITED_CODES: usize = 200;
/// Maximum number of concessions that a code lists.
pub const MAX_CODE_CONCESSIONS: usize = 20;
/// Maximum number of characters in a code's concession key or kill reason.
pub const MAX_CODE_TEXT_CHARS: usize = 100;

/// The definition of a code. Times are Unix milliseconds, and amounts are minor units.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 13)]
pub struct PromoCode {
    /// The text that buyers enter, as [`normalize_unicode_code`] returns it.
    pub code: String,
    /// `None` for a code that only grants access.
    pub reduction: Option<Reduction>,
    /// The currency of the reduction's amount and of the budget. `None` if the code has neither.
    pub currency: Option<Currency>,
    /// Maximum number of tickets.
    pub max_uses: Option<u32>,
    /// Maximum sum of the discounts, including tax.
    pub budget: Option<i64>,
    /// The code is unknown to buyers before this time.
    pub valid_from_ms: Option<u64>,
    /// The code is unknown to buyers from this time on.
    pub valid_until_ms: Option<u64>,
    /// The only venue at which the code applies. Required for a limited code.
    pub venue: Option<VenueId>,
    /// Keys of the covered concessions, which unlocks the hidden ones among them. Empty for all public ones.
    pub concessions: Vec<String>,
    /// The time from which the code can buy online, if that is before the public sale.
    pub presale_from_ms: Option<u64>,
    /// Unlocks the seats that were killed with this reason, ignoring ASCII case and surrounding whitespace.
    pub kill_reason: Option<String>,
    /// Whether the covered tickets pay no fees.
    pub waives_fees: bool,
    /// An inactive code is unknown to buyers.
    pub is_active: bool,
}

/// The counters of a code at one venue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 4)]
pub struct CodeUsage {
    /// Number of tickets in open holds.
    pub held: u32,
    /// Number of tickets that were booked, except those whose uses were returned.
    pub used: u32,
    /// The discount on the `held` tickets.
    pub held_discount: i64,
    /// The discount on the `used` tickets.
    pub used_discount: i64,
}

/// Arguments of [`Command::Promo`](crate::Command::Promo).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct PromoCommand {
    /// A venue's number, or the event's partition for the original list of unlimited codes.
    pub partition: u32,
    /// The event that the codes belong to.
    pub event: EventId,
    /// The change to make.
    pub action: PromoAction,
}

/// A change to an event's codes. All variants except `Create` are idempotent.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PromoAction {
    /// Creates one code for each text, all or none. The definition's own `code` is ignored.
    #[stored(since = 12, fields = 2)]
    Create(Box<PromoCode>, Vec<String>),
    /// Changes a code, if it exists. Open holds keep their prices.
    #[stored(since = 12, fields = 3)]
    Change {
        /// The code's normalized text.
        code: String,
        /// Selects the limited or the unlimited code with that text.
        is_limited: bool,
        /// The change to make.
        change: CodeChange,
    },
    /// Replaces a venue's unlimited codes, unless it already has this revision or a later one.
    #[stored(since = 12)]
    Copy(UnlimitedCodes),
}

/// A change to one code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum CodeChange {
    /// Sets [`PromoCode::is_active`].
    #[stored(since = 12)]
    SetActive(bool),
    /// Removes the definition and keeps the counters.
    #[stored(since = 12)]
    Delete,
}

/// Arguments of [`Command::EditCode`](crate::Command::EditCode).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 4)]
pub struct CodeEdit {
    pub(crate) partition: u32,
    pub(crate) event: EventId,
    pub(crate) code: PromoCode,
    pub(crate) may_create: bool,
}

impl CodeEdit {
    /// Replaces the definition that has the text of `code` and is limited or unlimited like it, except for
    /// [`PromoCode::is_active`]. If there is none, the edit is refused unless `may_create` is set. For `partition`, see
    /// [`PromoCommand::partition`].
    #[must_use]
    pub const fn new(partition: u32, event: EventId, code: PromoCode, may_create: bool) -> Self {
        Self { partition, event, code, may_create }
    }
}

/// The unlimited codes of an event.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 2)]
pub struct UnlimitedCodes {
    /// 0 if the event never had one. It is at least the time of the last change, so a change after a restore still
    /// replaces the venues' copies.
    pub revision: u64,
    /// The codes, oldest first.
    pub codes: Vec<PromoCode>,
}

/// The reason why a code cannot be used or created.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum PromoRefusal {
    /// The code does not exist, is inactive, is outside its period, or belongs to another event or venue. These cases
    /// share one variant, so that a guess reveals nothing.
    #[error("the promo code is not valid for this performance")]
    #[stored(since = 12)]
    Unknown,
    /// The tickets need more uses than the number that remains. Retry if another buyer's hold ends.
    #[error("the promo code is valid for only {}", counted(.0, "more ticket", "more tickets"))]
    #[stored(since = 12)]
    UsedUp(u32),
    /// The discount exceeds the rest of the budget. Retry if another buyer's hold ends.
    #[error("the promo code's remaining budget does not cover this discount")]
    #[stored(since = 12)]
    OverBudget,
    /// The code's amounts are in this currency, and the performance is sold in another.
    #[error("the promo code is in {0}, but the performance is sold in another currency")]
    #[stored(since = 12)]
    OtherCurrency(Currency),
    /// The code covers none of the tickets, or not all tickets of a hold that needs it for access.
    #[error("the promo code does not apply to these ticket types")]
    #[stored(since = 12)]
    NotCovered,
    /// The hold was placed in a presale or has held-back seats, so it must keep its code.
    #[error("these seats are only available with the promo code that they were held with")]
    #[stored(since = 12)]
    Required,
    /// The event already has this code.
    #[error("the event already has the promo code {0}")]
    #[stored(since = 12)]
    Duplicate(String),
    /// The event would have more than this number of limited or unlimited codes.
    #[error("an event can have at most {0} promo codes of this kind")]
    #[stored(since = 12)]
    TooManyCodes(u32),
    /// The client has entered too many wrong codes, and must wait this many milliseconds. Only the leader returns it,
    /// without a log entry.
    #[error("too many wrong promo codes were entered")]
    #[stored(since = 12)]
    TooManyGuesses(u64),
}

/// The effect of a valid code on one performance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CodeAccess {
    /// The effect on prices, for [`Basket::code`](crate::pricing::Basket::code).
    pub discount: CodeDiscount,
    /// Indices of the hidden concessions that the code unlocks.
    pub unlocked_concessions: Vec<u8>,
    /// Start of the presale in Unix milliseconds, if the code can buy before the public sale.
    pub presale_from_ms: Option<u64>,
    /// The killed seats that the code can hold, sorted.
    pub held_back_seats: Vec<SeatIndex>,
}

/// A partition's record of an event's codes.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub(crate) struct EventCodes {
    pub(crate) unlimited: UnlimitedCodes,
    pub(crate) limited_count: u32,
    /// Whether a limited code ever had a presale.
    pub(crate) has_limited_presale: bool,
}

/// The killed seats that a hold has taken, with the ids of the kills that they return to.
#[derive(Stored, Deserialize)]
#[stored(since = 12)]
pub(crate) struct HeldBackSeats(pub(crate) Vec<(u128, KillRecord)>);

/// Marks an open hold with a limited code for which a payment was declined.
#[derive(Stored, Deserialize)]
#[stored(since = 15)]
pub(crate) struct DeclinedHold;

/// The tickets of an order whose uses were returned, because the seller canceled them or their replacements.
#[derive(Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 1)]
pub(crate) struct ReturnedUses {
    pub(crate) tickets: Vec<u8>,
    /// In an exchange, the budget that each of the order's tickets took. If empty, a ticket took its whole discount.
    #[stored(since = 16)]
    #[serde(default)]
    pub(crate) budget_shares: Vec<i64>,
}

impl ReturnedUses {
    /// Returns the uses and the discount that the order still takes from its code. A use whose line does not name the
    /// code stays for as long as one of the remaining tickets may have it.
    pub(crate) fn remaining(&self, order: &Order) -> Option<CodeUse> {
        let mut taken = order.pricing.as_ref()?.code.as_deref()?.clone();
        if self.tickets.is_empty() {
            return Some(taken);
        }
        let mut unnamed_uses = taken.tickets;
        let mut named = 0_u32;
        let mut unnamed = 0_u32;
        let mut discount = 0_i64;
        for line in order.lines() {
            let LineKind::Ticket(index) = line.kind else { continue };
            let remains = !self.tickets.contains(&index);
            if line.name == taken.code {
                unnamed_uses = unnamed_uses.saturating_sub(1);
                named += u32::from(remains);
                let share = self.budget_shares.get(usize::from(index)).copied().unwrap_or(line.discount);
                discount += if remains { share } else { 0 };
            } else {
                unnamed += u32::from(remains);
            }
        }
        taken.tickets = taken.tickets.min(named + unnamed.min(unnamed_uses));
        taken.discount = taken.discount.min(discount);
        Some(taken)
    }
}

/// Returns a code in upper case, or `None` unless it has 1 to [`MAX_CODE_CHARS`] ASCII letters, digits, hyphens and
/// underscores. Other letters are excluded, because their case mapping depends on the compiler's Unicode version.
#[must_use]
pub fn normalize_code(entered: &str) -> Option<String> {
    let code = entered.trim();
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
    ((1..=MAX_CODE_CHARS).contains(&code.len()) && code.bytes().all(is_allowed))
        .then(|| code.to_ascii_uppercase())
}

/// Like [`normalize_code`], but also allows `%` and characters beyond ASCII, whose case the caller must have mapped.
/// Such codes need [`UNICODE_CODES`](crate::levels::UNICODE_CODES).
#[must_use]
pub fn normalize_unicode_code(entered: &str) -> Option<String> {
    let code = entered.trim();
    let is_allowed =
        |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_' | '%' | '\u{a1}'..);
    ((1..=MAX_CODE_CHARS).contains(&code.chars().count()) && code.chars().all(is_allowed))
        .then(|| code.to_ascii_uppercase())
}

/// Returns the position of a normalized code in [`Reader::limited_codes`].
#[must_use]
pub fn code_key(code: &str) -> u128 {
    let mut key = [0; 16];
    blake3::Hasher::new().update(code.as_bytes()).finalize_xof().fill(&mut key);
    u128::from_be_bytes(key)
}

/// Returns the event's id with `partition` as its owner, so that the rows move with that venue.
#[must_use]
pub const fn event_scope(partition: u32, event: EventId) -> u128 {
    pack(event.millis(), partition, (event.0 >> 8) as u64, 0)
}

pub(crate) fn read_event_codes(
    rows: &impl OfficeRows,
    partition: u32,
    event: EventId,
) -> Result<EventCodes, FatalError> {
    Ok(rows.one(group_scope(partition), event.0)?.unwrap_or_default())
}

/// Returns the code that a buyer entered at a venue, if it is valid at `at_ms`.
pub(crate) fn find_valid_code(
    rows: &impl OfficeRows,
    (venue, event): (u32, EventId),
    entered: &str,
    at_ms: u64,
) -> Result<Option<PromoCode>, FatalError> {
    let Some(text) = normalize_unicode_code(entered) else { return Ok(None) };
    let found = find_code(rows, venue, event, &text)?;
    Ok(found.filter(|code| code.applies_at(venue) && code.is_in_period(at_ms)))
}

/// Returns a venue's definition of a normalized code, even if it is not valid.
pub(crate) fn find_code(
    rows: &impl OfficeRows,
    venue: u32,
    event: EventId,
    text: &str,
) -> Result<Option<PromoCode>, FatalError> {
    if let Some(limited) = rows.one::<PromoCode>(event_scope(venue, event), code_key(text))? {
        return Ok(Some(limited));
    }
    Ok(read_event_codes(rows, venue, event)?.unlimited.codes.into_iter().find(|code| code.code == text))
}

/// Returns an event's holds that have uses of `code`, had a payment declined and await no other.
pub(crate) fn declined_holds(
    rows: &impl OfficeRows,
    scope: u128,
    code: &str,
    read_hold: impl Fn(HoldId) -> Result<Option<Hold>, FatalError>,
) -> Result<Vec<(HoldId, Hold)>, FatalError> {
    let mut holds = Vec::new();
    for (id, DeclinedHold) in rows.all::<DeclinedHold>(scope)? {
        let Some(hold) = read_hold(HoldId(id))? else { continue };
        let taken = hold.pricing.as_ref().and_then(|pricing| pricing.code.as_deref());
        if hold.order.is_none() && taken.is_some_and(|taken| taken.code == code && taken.tickets > 0) {
            holds.push((HoldId(id), hold));
        }
    }
    Ok(holds)
}

impl Terms {
    /// Prices a sale in any channel, and rejects a code that covers none of the seats or has too little left.
    pub(crate) fn price_sale(
        &self,
        level: Level,
        seats: &mut [PricedSeat],
        basket: &Basket<'_>,
        allowance: CodeAllowance<'_>,
        available: &QuantityLimits,
    ) -> Result<Pricing, Refusal> {
        let pricing = self.price_list().price_within(level, seats, basket, allowance, available)?;
        if let Some((code, taken)) = basket.code.zip(pricing.code.as_deref()) {
            if !seats.iter().any(|seat| code.covers(seat)) {
                return Err(PromoRefusal::NotCovered.into());
            }
            allowance.check(taken)?;
        }
        Ok(pricing)
    }
}

impl CodeAllowance<'_> {
    pub(crate) const fn check(self, wanted: &CodeUse) -> Result<(), PromoRefusal> {
        if wanted.tickets > self.uses {
            return Err(PromoRefusal::UsedUp(self.uses));
        }
        if wanted.discount > self.budget { Err(PromoRefusal::OverBudget) } else { Ok(()) }
    }
}

impl PromoCode {
    /// Returns whether the code has a maximum number of uses or a budget.
    #[must_use]
    pub const fn is_limited(&self) -> bool {
        self.max_uses.is_some() || self.budget.is_some()
    }

    /// Returns the uses and the discount beyond the limits. They are exceeded only if they were lowered, or by orders
    /// that were restored, adopted or recovered after a data loss.
    #[must_use]
    pub fn overrun(&self, usage: CodeUsage) -> (u32, i64) {
        (
            self.max_uses.map_or(0, |max| usage.tickets().saturating_sub(max)),
            self.budget.map_or(0, |budget| usage.discount().saturating_sub(budget).max(0)),
        )
    }

    /// Returns whether the code is active and not restricted to another venue.
    pub(crate) fn applies_at(&self, venue: u32) -> bool {
        self.is_active && self.venue.is_none_or(|own| own.partition() == venue)
    }

    pub(crate) fn is_in_period(&self, at_ms: u64) -> bool {
        (self.valid_from_ms.unwrap_or(0)..self.valid_until_ms.unwrap_or(u64::MAX)).contains(&at_ms)
    }

    pub(crate) fn unlocks_kill(&self, reason: &str) -> bool {
        self.kill_reason.as_ref().is_some_and(|own| own.trim().eq_ignore_ascii_case(reason.trim()))
    }

    /// Returns the code's effect on the prices of a performance.
    pub(crate) fn discount(&self, terms: &Terms) -> Result<CodeDiscount, PromoRefusal> {
        if let Some(currency) = self.currency.filter(|currency| *currency != terms.currency) {
            return Err(PromoRefusal::OtherCurrency(currency));
        }
        let covers = |(index, key): &(u8, &String)| match self.concessions.is_empty() {
            true => !terms.rules().hidden_concessions.contains(index),
            false => self.concessions.contains(*key),
        };
        let covered = (0..=u8::MAX).zip(&terms.concessions).filter(covers).map(|(index, _key)| index);
        Ok(CodeDiscount {
            code: self.code.clone(),
            reduction: self.reduction,
            concessions: Some(covered.collect()),
            waives_fees: self.waives_fees,
        })
    }

    /// Returns the rest of the limits once a hold has given back `released`.
    pub(crate) fn allowance(&self, usage: CodeUsage, released: Option<&CodeUse>) -> CodeAllowance<'static> {
        let released = released.filter(|released| released.code == self.code);
        let (tickets, discount) = released.map_or((0, 0), |released| (released.tickets, released.discount));
        // A hold keeps what it has reserved, even after an overrun.
        CodeAllowance {
            uses: self
                .max_uses
                .map_or(u32::MAX, |max| max.saturating_sub(usage.tickets()).saturating_add(tickets)),
            budget: self
                .budget
                .map_or(i64::MAX, |max| (max - usage.discount()).max(0).saturating_add(discount)),
            unlocked: &[],
        }
    }

    /// Returns whether the definition, apart from its text, can be stored under `partition`.
    pub(crate) fn is_valid(&self, partition: u32) -> bool {
        let has_amount = self.budget.is_some()
            || matches!(self.reduction, Some(Reduction::Amount(_) | Reduction::SetPrice(_)));
        let is_text = |text: &String| (1..=MAX_CODE_TEXT_CHARS).contains(&text.chars().count());
        self.reduction.is_none_or(Reduction::is_valid)
            && has_amount == self.currency.is_some()
            && self.max_uses != Some(0)
            && self.budget.is_none_or(|budget| (1..=PRICE_MAX).contains(&budget))
            && self.valid_from_ms.unwrap_or(0) < self.valid_until_ms.unwrap_or(u64::MAX)
            && (!self.is_limited() || self.venue.is_some_and(|venue| venue.partition() == partition))
            && self.concessions.len() <= MAX_CODE_CONCESSIONS
            && self.concessions.iter().chain(&self.kill_reason).all(is_text)
    }
}

impl CodeUsage {
    /// Returns the number of tickets that count toward [`PromoCode::max_uses`].
    #[must_use]
    pub const fn tickets(self) -> u32 {
        self.held.saturating_add(self.used)
    }

    /// Returns the amount that counts toward [`PromoCode::budget`].
    #[must_use]
    pub const fn discount(self) -> i64 {
        self.held_discount.saturating_add(self.used_discount)
    }

    /// Adds the counters of another venue.
    pub const fn add_venue(&mut self, other: Self) {
        self.held = self.held.saturating_add(other.held);
        self.used = self.used.saturating_add(other.used);
        self.held_discount = self.held_discount.saturating_add(other.held_discount);
        self.used_discount = self.used_discount.saturating_add(other.used_discount);
    }

    pub(crate) const fn reserve(&mut self, taken: &CodeUse) {
        self.held = self.held.saturating_add(taken.tickets);
        self.held_discount = self.held_discount.saturating_add(taken.discount);
    }

    pub(crate) const fn release(&mut self, taken: &CodeUse) {
        self.held = self.held.saturating_sub(taken.tickets);
        self.held_discount = self.held_discount.saturating_sub(taken.discount);
    }

    pub(crate) fn release_holds(&mut self, holds: &[(HoldId, Hold)]) {
        for taken in holds.iter().filter_map(|(_id, hold)| hold.pricing.as_ref()?.code.as_deref()) {
            self.release(taken);
        }
    }

    pub(crate) const fn give_back(&mut self, returned: &CodeUse) {
        self.used = self.used.saturating_sub(returned.tickets);
        self.used_discount = self.used_discount.saturating_sub(returned.discount);
    }

    /// A branch's report or a gateway's metadata may contain a negative discount, which must not free any budget.
    pub(crate) fn consume(&mut self, taken: &CodeUse) {
        self.used = self.used.saturating_add(taken.tickets);
        self.used_discount = self.used_discount.saturating_add(taken.discount.max(0));
    }
}

impl PromoRefusal {
    /// See [`Refusal::code`].
    #[must_use]
    pub const fn code(&self) -> u16 {
        match self {
            Self::Unknown => 120,
            Self::UsedUp(_) => 121,
            Self::OverBudget => 122,
            Self::OtherCurrency(_) => 123,
            Self::NotCovered => 124,
            Self::Required => 125,
            Self::Duplicate(_) => 126,
            Self::TooManyCodes(_) => 127,
            Self::TooManyGuesses(_) => 128,
        }
    }
}

impl From<PromoRefusal> for Refusal {
    fn from(refusal: PromoRefusal) -> Self {
        Self::Promo(refusal)
    }
}

#[allow(clippy::missing_errors_doc, reason = "every query fails only on a storage error or a corrupt record")]
impl Reader<'_> {
    /// Returns the original or a venue's copy of an event's unlimited codes.
    pub fn unlimited_codes(&self, partition: u32, event: EventId) -> Result<UnlimitedCodes, FatalError> {
        Ok(self.with_office_table(|rows| read_event_codes(rows, partition, event))?.unlimited)
    }

    /// Returns up to `limit` of an event's limited codes at a venue, starting at the [`code_key`] `first`.
    pub fn limited_codes(
        &self,
        venue: u32,
        event: EventId,
        first: u128,
        limit: usize,
    ) -> Result<Vec<PromoCode>, FatalError> {
        let rows =
            self.with_office_table(|rows| rows.some::<PromoCode>(event_scope(venue, event), first, limit))?;
        Ok(rows.into_iter().map(|(_key, code)| code).collect())
    }

    /// Returns the counters of a normalized code at a venue.
    pub fn code_usage(&self, venue: u32, event: EventId, code: &str) -> Result<CodeUsage, FatalError> {
        Ok(self.read_office_record(event_scope(venue, event), code_key(code))?.unwrap_or_default())
    }

    /// Returns the codes that a venue's branches accept for an event.
    pub fn branch_codes(&self, venue: u32, event: EventId) -> Result<Vec<PromoCode>, FatalError> {
        let mut codes = self.unlimited_codes(venue, event)?.codes;
        codes.retain(|code| code.applies_at(venue));
        Ok(codes)
    }

    /// Returns the code that a buyer entered, if it is valid for the performance at `now_ms`.
    pub fn valid_code(
        &self,
        performance: PerformanceId,
        entered: &str,
        now_ms: u64,
    ) -> Result<Option<PromoCode>, FatalError> {
        let Some(offer) = self.performance_record(performance)? else { return Ok(None) };
        let of = (performance.partition(), offer.terms.event);
        self.with_office_table(|rows| find_valid_code(rows, of, entered, now_ms))
    }

    /// Returns the effect of a [valid code](Self::valid_code), or the reason why no hold could use it now.
    pub fn code_access(
        &self,
        performance: PerformanceId,
        code: &PromoCode,
    ) -> Result<Result<CodeAccess, PromoRefusal>, FatalError> {
        let Some(offer) = self.performance_record(performance)? else {
            return Ok(Err(PromoRefusal::Unknown));
        };
        let terms = &offer.terms;
        let mut usage = self.code_usage(performance.partition(), terms.event, &code.code)?;
        if code.is_limited() && usage.held > 0 {
            // The caller may be the buyer of a declined hold.
            let scope = event_scope(performance.partition(), terms.event);
            usage.release_holds(
                &self
                    .with_office_table(|rows| declined_holds(rows, scope, &code.code, |id| self.hold(id)))?,
            );
        }
        let smallest =
            CodeUse { code: code.code.clone(), tickets: 1, discount: code.reduction.is_some().into() };
        let discount = match code.allowance(usage, None).check(&smallest).and_then(|()| code.discount(terms))
        {
            Ok(discount) => discount,
            Err(refusal) => return Ok(Err(refusal)),
        };
        let mut unlocked_concessions = discount.concessions.clone().unwrap_or_default();
        unlocked_concessions.retain(|index| terms.rules().hidden_concessions.contains(index));
        let mut held_back_seats = Vec::new();
        if code.kill_reason.is_some() {
            let kills = self.killed_seats(performance)?.into_iter();
            held_back_seats
                .extend(kills.filter(|kill| code.unlocks_kill(&kill.reason)).flat_map(|kill| kill.seats));
            held_back_seats.sort_unstable();
        }
        let presale_from_ms = code.presale_from_ms.filter(|from_ms| *from_ms < terms.on_sale_from_ms);
        Ok(Ok(CodeAccess { discount, unlocked_concessions, presale_from_ms, held_back_seats }))
    }

    /// Returns whether the public sale has not started at `now_ms`, and a code may already buy.
    pub fn is_in_presale(&self, performance: PerformanceId, now_ms: u64) -> Result<bool, FatalError> {
        let offer = self.performance_record(performance)?;
        let Some(offer) = offer.filter(|offer| now_ms < offer.terms.on_sale_from_ms) else {
            return Ok(false);
        };
        let codes = self
            .with_office_table(|rows| read_event_codes(rows, performance.partition(), offer.terms.event))?;
        let has_begun = |code: &PromoCode| code.presale_from_ms.is_some_and(|from_ms| from_ms <= now_ms);
        Ok(codes.has_limited_presale || codes.unlimited.codes.iter().any(has_begun))
    }
}
