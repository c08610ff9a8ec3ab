//! Quota counters, which bound the e-mails, SMS and free bookings that visitors can cause.
//!
//! A counter's window starts with its first use. When the window ends, the counter starts from zero, and later
//! commands delete its rows. Counters belong to no account, so deleting an account does not reset them. They
//! identify their subject only by a hash.
//!
//! [`Command::Count`](super::Command::Count) carries its limits, because settings must not affect how a command
//! is applied. All of its counters are in `QUOTA_SHARD`, so one commit checks them together. The per-recipient
//! e-mail counters are in the recipient's shard instead. Counters do not make a shard occupied: if an empty shard
//! is assigned to a new group, they start from zero. So do the per-recipient counters of a shard that moves.
//! The tables exist from feature level 9.

use marquee_ledger::FatalError;
use marquee_ledger::holds::person;
use marquee_replication::Level;
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable};
use serde::Deserialize;

use super::command::{Outcome, PER_RECIPIENT_DAILY_MAX, Refusal};
use super::entity::{MessageDraft, MessageSubject, RateLimitCategory};
use super::opt_outs::MailboxId;
use crate::accounts::EmailAddress;
use crate::levels;
use crate::tables::tables;

/// The shard that stores the counters of [`QuotaCharge`]s.
pub(crate) const QUOTA_SHARD: u32 = 0;

const DAY_MS: u64 = 24 * 3_600_000;
/// The interval between password resets to a recipient who has reached the daily limit. It is shorter than the
/// one-hour lifetime of a reset link, so the owner either has a valid link or can request one.
const PASSWORD_RESET_INTERVAL_MS: u64 = 45 * 60_000;
/// The action id of the row that holds a counter's total.
const TOTAL: u128 = 0;

/// Counters of this kind and above are per recipient. The others are in [`QUOTA_SHARD`].
pub(crate) const FIRST_RECIPIENT_KIND: u8 = DAILY_PASSWORD_RESETS;

// The first part of a counter's key is stored, so these values and those of `QuotaKind` must never change.
const DAILY_PASSWORD_RESETS: u8 = 16;
const EXTRA_PASSWORD_RESETS: u8 = 17;

const fn category_code(category: RateLimitCategory) -> u8 {
    match category {
        RateLimitCategory::WaysIn => 18,
        RateLimitCategory::Questions => 19,
        RateLimitCategory::AddressChanges => 20,
        RateLimitCategory::SignIns => 21,
        RateLimitCategory::Returns => 22,
        RateLimitCategory::Offers => 23,
        RateLimitCategory::Helping => 24,
    }
}

/// Returns whether the e-mail addresses of a [`person::mailbox`](marquee_ledger::holds::person::mailbox) share their
/// group's counter. Access links and alerts do not, or a stranger's account under an alias could keep them from the
/// owner.
const fn is_counted_by_mailbox(category: RateLimitCategory) -> bool {
    match category {
        RateLimitCategory::Questions | RateLimitCategory::Returns | RateLimitCategory::Offers => true,
        RateLimitCategory::WaysIn
        | RateLimitCategory::AddressChanges
        | RateLimitCategory::SignIns
        | RateLimitCategory::Helping => false,
    }
}

/// The resource that a counter measures. It determines the length of the counter's window.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum QuotaKind {
    /// Seats in free bookings, per 30 days.
    #[stored(since = 9)]
    FreeSeats,
    /// Free bookings and accepted transfers, per day. Each sends an e-mail with tickets.
    #[stored(since = 9)]
    TicketEmails,
    /// Confirmation e-mails, support acknowledgments and phone verification codes, per day.
    #[stored(since = 9)]
    AccountMessages,
    /// All SMS of the cluster, per day.
    #[stored(since = 9)]
    Sms,
}

impl QuotaKind {
    const fn counter(self, subject: u128) -> Counter {
        let (kind, window_ms) = match self {
            Self::FreeSeats => (0, 30 * DAY_MS),
            Self::TicketEmails => (1, DAY_MS),
            Self::AccountMessages => (2, DAY_MS),
            Self::Sms => (3, DAY_MS),
        };
        Counter { kind, subject, window_ms }
    }
}

/// An amount to add to a counter, with the counter's limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 4)]
pub struct QuotaCharge {
    /// The counted resource.
    pub kind: QuotaKind,
    /// A keyed hash of the recipient, sender or network.
    pub subject: u128,
    /// The number of seats or messages.
    pub amount: u32,
    /// The highest allowed total, or 0 for no limit. A counter at zero accepts any amount.
    pub max: u32,
}

impl QuotaCharge {
    /// Returns the charge for one SMS against the cluster's daily `budget`.
    #[must_use]
    pub const fn sms(budget: u32) -> Self {
        Self { kind: QuotaKind::Sms, subject: 0, amount: 1, max: budget }
    }

    /// Returns the charge for one verification code. Codes have their own counter, limited to half of the daily
    /// SMS `budget`, so that codes and notifications cannot block each other entirely.
    #[must_use]
    pub const fn sms_code(budget: u32) -> Self {
        Self { kind: QuotaKind::Sms, subject: 1, amount: 1, max: budget.div_ceil(2) }
    }

    const fn counter(&self) -> Counter {
        self.kind.counter(self.subject)
    }
}

/// Kind, subject hash, action id.
type RowKey = (u8, u128, u128);
/// End of the window in Unix milliseconds, amount.
type Row = (u64, u32);
/// End of the window, followed by the row's key.
type ExpiryKey = (u64, u8, u128, u128);

#[derive(Clone, Copy)]
struct Counter {
    kind: u8,
    subject: u128,
    window_ms: u64,
}

impl Counter {
    /// Returns a row of the current window. A window that starts in the future is left over from before a clock
    /// correction, and is ignored.
    fn row(
        self,
        rows: &impl ReadableTable<RowKey, Row>,
        action: u128,
        now_ms: u64,
    ) -> Result<Option<Row>, FatalError> {
        let row = rows.get((self.kind, self.subject, action))?.map(|row| row.value());
        Ok(row.filter(|(ends_ms, _amount)| (1..=self.window_ms).contains(&ends_ms.saturating_sub(now_ms))))
    }

    /// Returns the total of the current window, or an empty window that starts now.
    fn total(self, rows: &impl ReadableTable<RowKey, Row>, now_ms: u64) -> Result<Row, FatalError> {
        Ok(self.row(rows, TOTAL, now_ms)?.unwrap_or((now_ms.saturating_add(self.window_ms), 0)))
    }
}

tables! {
    QuotaTableNames, QuotaTables;

    /// Kind, subject hash, action id or 0 for the total → end of the window, amount.
    rows: "messages_quotas", RowKey => Row;
    /// End of the window, kind, subject hash, action id. Indexes rows by expiry.
    expiries: "messages_quota_expiries", ExpiryKey => ();
}

impl QuotaTableNames {
    pub(super) fn sms_count(&self, state: &ReadTransaction, now_ms: u64) -> Result<u32, FatalError> {
        let Some(rows) = self.rows.read(state)? else { return Ok(0) };
        Ok(QuotaCharge::sms(0).counter().total(&rows, now_ms)?.1)
    }
}

impl QuotaTables<'_> {
    /// Adds all charges, or none if one exceeds its limit. Skips counters that already include `action`.
    pub(super) fn count(
        &mut self,
        action: u128,
        charges: &[QuotaCharge],
        now_ms: u64,
    ) -> Result<Result<Outcome, Refusal>, FatalError> {
        let action = action.max(TOTAL + 1);
        let mut added = Vec::new();
        for (index, charge) in (0u32..).zip(charges) {
            if charge.counter().row(&self.rows, action, now_ms)?.is_some() {
                continue;
            }
            let (ends_ms, used) = charge.counter().total(&self.rows, now_ms)?;
            let total = used.saturating_add(charge.amount);
            if used > 0 && charge.max > 0 && total > charge.max {
                return Ok(Err(Refusal::OverQuota { index, wait_ms: ends_ms - now_ms }));
            }
            added.push((charge, ends_ms, total));
        }
        // Nothing is refused after this point.
        self.sweep_expired(charges.len(), now_ms)?;
        for (charge, ends_ms, total) in &added {
            self.put(charge.counter(), TOTAL, (*ends_ms, *total))?;
            self.put(charge.counter(), action, (*ends_ms, charge.amount))?;
        }
        Ok(Ok(Outcome::Counted { is_new: added.len() == charges.len() }))
    }

    /// Subtracts the amounts that `action` added to these counters.
    pub(super) fn uncount(
        &mut self,
        action: u128,
        charges: &[QuotaCharge],
        now_ms: u64,
    ) -> Result<(), FatalError> {
        let action = action.max(TOTAL + 1);
        for counter in charges.iter().map(QuotaCharge::counter) {
            let Some((_ends_ms, amount)) = counter.row(&self.rows, action, now_ms)? else { continue };
            let (ends_ms, used) = counter.total(&self.rows, now_ms)?;
            self.put(counter, TOTAL, (ends_ms, used.saturating_sub(amount)))?;
            self.remove((counter.kind, counter.subject, action))?;
        }
        Ok(())
    }

    /// Counts an e-mail toward its recipient's daily limit for `category`. Returns `false` if the limit is
    /// reached.
    pub(super) fn count_email(
        &mut self,
        draft: &MessageDraft,
        category: RateLimitCategory,
        now_ms: u64,
        level: Level,
    ) -> Result<bool, FatalError> {
        let mailbox = if level >= levels::PEOPLE && is_counted_by_mailbox(category) {
            person::mailbox(&draft.to.folded()).parse::<EmailAddress>().ok()
        } else {
            None
        };
        let subject = u128::from(MailboxId::from_email(mailbox.as_ref().unwrap_or(&draft.to)).hash);
        let mut increment = |kind: u8, window_ms: u64, max: usize| -> Result<bool, FatalError> {
            let counter = Counter { kind, subject, window_ms };
            let (ends_ms, used) = counter.total(&self.rows, now_ms)?;
            if used as usize >= max {
                return Ok(false);
            }
            self.put(counter, TOTAL, (ends_ms, used + 1))?;
            Ok(true)
        };
        if matches!(draft.about, MessageSubject::Password { .. }) {
            // Anyone can request a reset, so the daily limit must not lock the owner out.
            return Ok(increment(DAILY_PASSWORD_RESETS, DAY_MS, PER_RECIPIENT_DAILY_MAX)?
                || increment(EXTRA_PASSWORD_RESETS, PASSWORD_RESET_INTERVAL_MS, 1)?);
        }
        increment(category_code(category), DAY_MS, category.daily_max())
    }

    /// Deletes more expired rows than a command with `items` charges or messages can add.
    pub(super) fn sweep_expired(&mut self, items: usize, now_ms: u64) -> Result<(), FatalError> {
        let mut expired = Vec::new();
        for row in self.expiries.range(..=(now_ms, u8::MAX, u128::MAX, u128::MAX))?.take(2 * items + 8) {
            let (_ends_ms, kind, subject, action) = row?.0.value();
            expired.push((kind, subject, action));
        }
        expired.into_iter().try_for_each(|key| self.remove(key))
    }

    fn put(&mut self, counter: Counter, action: u128, row: Row) -> Result<(), FatalError> {
        let key = (counter.kind, counter.subject, action);
        self.remove(key)?;
        self.rows.insert(key, row)?;
        self.expiries.insert((row.0, key.0, key.1, key.2), ())?;
        Ok(())
    }

    fn remove(&mut self, key: RowKey) -> Result<(), FatalError> {
        if let Some((ends_ms, _amount)) = self.rows.remove(key)?.map(|row| row.value()) {
            self.expiries.remove((ends_ms, key.0, key.1, key.2))?;
        }
        Ok(())
    }
}
