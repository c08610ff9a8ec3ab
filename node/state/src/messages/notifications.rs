//! In-app notifications.
//!
//! Notifications are stored in the account's shard. That can differ from the shard of the corresponding
//! e-mail, because people change their e-mail address or book with a different one. Each account's latest
//! [`RETAINED_PER_ACCOUNT_MAX`] notifications are kept.

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, FatalError, PerformanceId};
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable};
use serde::Deserialize;

use super::entity::{MessageDraft, MessageId, MessageSubject};
use crate::tables::{RecordBytes, tables};

/// The number of notifications kept per account.
pub const RETAINED_PER_ACCOUNT_MAX: usize = 200;

/// An in-app notification.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 4)]
pub struct Notification {
    /// The id of the corresponding message.
    pub id: MessageId,
    /// The creation time, in Unix milliseconds.
    pub at_ms: u64,
    /// The content.
    pub noted: NotificationContent,
    /// Whether the account has read it.
    pub is_read: bool,
}

/// The content of a notification.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 2)]
pub struct NotificationContent {
    /// The subject matter.
    pub about: MessageSubject,
    /// The related performance, if any.
    pub performance: Option<PerformanceId>,
}

/// A notification to be added to an account.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 3)]
pub struct NewNotification {
    /// The recipient's account.
    pub account: AccountId,
    /// The id of the corresponding message.
    pub id: MessageId,
    /// The content.
    pub noted: NotificationContent,
}

impl NewNotification {
    /// Returns the notification for a message. Returns `None` for guests, and for verification links, which
    /// are only useful by e-mail.
    #[must_use]
    pub fn from_draft(draft: &MessageDraft) -> Option<Self> {
        if matches!(draft.about, MessageSubject::Address { .. }) {
            return None;
        }
        let noted = NotificationContent { about: draft.about.clone(), performance: draft.performance };
        Some(Self { account: draft.account?, id: draft.id, noted })
    }
}

/// The table key: account id, creation time, message id.
type NotificationKey = (u128, u64, u128);

tables! {
    NotificationTableNames, NotificationTables;

    /// Account id, time, message id → [`NotificationContent`].
    notifications: "messages_notifications", NotificationKey => RecordBytes;
    /// Account id → the time up to which the account has read them.
    read: "messages_read", u128 => u64;
}

impl NotificationTables<'_> {
    /// Adds a notification, and deletes the oldest ones beyond the limit. Returns `false` if it already
    /// exists.
    pub(super) fn add(
        &mut self,
        NewNotification { account, id, noted }: &NewNotification,
        at_ms: u64,
    ) -> Result<bool, FatalError> {
        let known = self.keys(*account)?;
        if known.iter().any(|(_account, _at_ms, known)| *known == id.0) {
            return Ok(false);
        }
        for key in known.iter().take((known.len() + 1).saturating_sub(RETAINED_PER_ACCOUNT_MAX)) {
            self.notifications.remove(key)?;
        }
        self.notifications.insert((account.0, at_ms, id.0), encode(noted).as_slice())?;
        Ok(true)
    }

    /// Advances an account's read marker. It never moves backward.
    pub(super) fn mark_read(&mut self, account: AccountId, until_ms: u64) -> Result<(), FatalError> {
        let before_ms = self.read.get(account.0)?.map_or(0, |read| read.value());
        if until_ms > before_ms {
            self.read.insert(account.0, until_ms)?;
        }
        Ok(())
    }

    pub(super) fn remove_account(&mut self, account: AccountId) -> Result<(), FatalError> {
        for key in self.keys(account)? {
            self.notifications.remove(key)?;
        }
        self.read.remove(account.0)?;
        Ok(())
    }

    /// Returns the keys of an account's notifications, oldest first.
    fn keys(&self, account: AccountId) -> Result<Vec<NotificationKey>, FatalError> {
        let rows = self.notifications.range((account.0, 0, 0)..=(account.0, u64::MAX, u128::MAX))?;
        rows.map(|row| Ok(row?.0.value())).collect()
    }
}

/// Returns up to `limit` of an account's notifications before the cursor `before`, newest first.
pub(super) fn list_notifications(
    state: &ReadTransaction,
    names: &NotificationTableNames,
    account: AccountId,
    before: Option<(u64, u128)>,
    limit: usize,
) -> Result<Vec<Notification>, FatalError> {
    let Some(table) = names.notifications.read(state)? else {
        return Ok(Vec::new());
    };
    let read_ms = read_marker_ms(state, names, account)?;
    let (at_ms, id) = before.unwrap_or((u64::MAX, u128::MAX));
    let rows = table.range((account.0, 0, 0)..(account.0, at_ms, id))?.rev().take(limit);
    rows.map(|row| {
        let (key, noted) = row?;
        let (_account, at_ms, id) = key.value();
        let noted = decode(noted.value())?;
        Ok(Notification { id: MessageId(id), at_ms, noted, is_read: at_ms <= read_ms })
    })
    .collect()
}

/// Counts an account's unread notifications.
pub(super) fn count_unread(
    state: &ReadTransaction,
    names: &NotificationTableNames,
    account: AccountId,
) -> Result<usize, FatalError> {
    let Some(table) = names.notifications.read(state)? else {
        return Ok(0);
    };
    let next_ms = read_marker_ms(state, names, account)?.saturating_add(1);
    let rows = table.range((account.0, next_ms, 0)..=(account.0, u64::MAX, u128::MAX))?;
    rows.map(|row| row.map(drop)).try_fold(0, |count, row| row.map(|()| count + 1).map_err(FatalError::from))
}

fn read_marker_ms(
    state: &ReadTransaction,
    names: &NotificationTableNames,
    account: AccountId,
) -> Result<u64, FatalError> {
    let Some(table) = names.read.read(state)? else { return Ok(0) };
    Ok(table.get(account.0)?.map_or(0, |read| read.value()))
}
