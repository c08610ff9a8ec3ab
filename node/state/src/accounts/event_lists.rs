//! An account's event lists: its watchlist and its own named lists. Requires feature level 8.
//!
//! A list is created when its first event is added. Every edit is idempotent.

use marquee_ledger::command::Secret;
use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, EventId, FatalError};
use marquee_schema::Stored;
use redb::{ReadableTable, Table};
use serde::Deserialize;

use super::command::Refusal;

/// The stored name of the watchlist. Pages translate it for display.
pub const WATCHLIST_NAME: &str = "watchlist";
/// The maximum number of lists per account.
pub const LISTS_MAX: usize = 30;
/// The maximum number of events per list.
pub(crate) const LIST_EVENTS_MAX: usize = 500;
/// The maximum length of a list's name, in characters.
pub const LIST_NAME_CHARS_MAX: usize = 80;

/// A named list of events.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 3)]
pub struct EventList {
    /// The name, case-sensitive and unique within the account.
    pub name: String,
    /// The events, in the order they were added.
    pub events: Vec<EventId>,
    /// The secret of the sharing link; `None` while the list is private.
    pub link: Option<Secret>,
}

/// An edit to a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum ListEdit {
    /// Adds an event, creating the list if needed.
    #[stored(since = 8)]
    Add(EventId),
    /// Removes an event.
    #[stored(since = 8)]
    Remove(EventId),
    /// Shares the list under this secret, unless it is already shared.
    #[stored(since = 8)]
    Share(Secret),
    /// Permanently revokes the sharing link.
    #[stored(since = 8)]
    Unshare,
    /// Deletes the list.
    #[stored(since = 8)]
    Delete,
}

pub(super) type ListKey = (u128, &'static str);

/// The table, open for writing.
pub(super) struct ListTable<'t>(pub(super) Table<'t, ListKey, &'static [u8]>);

impl ListTable<'_> {
    pub(super) fn edit(
        &mut self,
        account: AccountId,
        name: &str,
        edit: ListEdit,
    ) -> Result<Result<(), Refusal>, FatalError> {
        let key = (account.0, name);
        let known = self.0.get(key)?.map(|record| decode(record.value())).transpose()?;
        let mut list = match known {
            Some(list) => list,
            None if !matches!(edit, ListEdit::Add(_)) => return Ok(Ok(())),
            None if read_lists(&self.0, account)?.len() >= LISTS_MAX => return Ok(Err(Refusal::ListsFull)),
            None => EventList { name: name.to_owned(), events: Vec::new(), link: None },
        };
        match edit {
            ListEdit::Add(event) if list.events.contains(&event) => {}
            ListEdit::Add(_) if list.events.len() >= LIST_EVENTS_MAX => return Ok(Err(Refusal::ListsFull)),
            ListEdit::Add(event) => list.events.push(event),
            ListEdit::Remove(event) => list.events.retain(|listed| *listed != event),
            ListEdit::Share(link) => list.link = list.link.or(Some(link)),
            ListEdit::Unshare => list.link = None,
            ListEdit::Delete => {
                self.0.remove(key)?;
                return Ok(Ok(()));
            }
        }
        self.0.insert(key, encode(&list).as_slice())?;
        Ok(Ok(()))
    }

    pub(super) fn remove_all(&mut self, account: AccountId) -> Result<(), FatalError> {
        for list in read_lists(&self.0, account)? {
            self.0.remove((account.0, list.name.as_str()))?;
        }
        Ok(())
    }
}

/// Returns an account's lists: the watchlist first, then the others by name.
pub(super) fn read_lists(
    table: &impl ReadableTable<ListKey, &'static [u8]>,
    account: AccountId,
) -> Result<Vec<EventList>, FatalError> {
    let mut lists: Vec<EventList> = Vec::new();
    for row in table.range((account.0, "")..(account.0.saturating_add(1), ""))? {
        lists.push(decode(row?.1.value())?);
    }
    lists.sort_by_key(|list| list.name != WATCHLIST_NAME);
    Ok(lists)
}
