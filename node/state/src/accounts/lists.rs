//! An account's lists of events: its watchlist, and others that it names. Of level 8.
//!
//! | table | key | value |
//! |---|---|---|
//! | `accounts_lists` | account id, name | [`EventList`] |
//!
//! A list begins with its first event. Every edit can be repeated.

use marquee_ledger::command::Secret;
use marquee_ledger::record::{decode, encode};
use marquee_ledger::{AccountId, Broken, EventId};
use marquee_schema::Stored;
use redb::{ReadableTable, Table};
use serde::Deserialize;

use super::command::Refusal;

/// The name of the list of what somebody wants to see. Pages translate it.
pub const WATCHLIST: &str = "watchlist";
/// The most lists of an account.
pub const LISTS_MAX: usize = 30;
/// The most events in a list.
pub const LISTED_MAX: usize = 500;
/// The longest name of a list.
pub const LIST_NAME_CHARS_MAX: usize = 80;

/// Events that somebody has collected.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 3)]
pub struct EventList {
    /// Unique within its account, as it is written.
    pub name: String,
    /// In the order in which they were added.
    pub events: Vec<EventId>,
    /// What lets others read it; none while it is private.
    pub link: Option<Secret>,
}

/// A change of a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum ListEdit {
    /// Adds an event, and begins the list if there is none.
    #[stored(since = 8)]
    Add(EventId),
    /// Takes an event out.
    #[stored(since = 8)]
    Remove(EventId),
    /// Gives it this link, unless it has one.
    #[stored(since = 8)]
    Share(Secret),
    /// Ends its link for good.
    #[stored(since = 8)]
    Unshare,
    /// Removes it.
    #[stored(since = 8)]
    Delete,
}

pub(super) type ListKey = (u128, &'static str);

/// The table, open for writing.
pub(super) struct Lists<'t>(pub(super) Table<'t, ListKey, &'static [u8]>);

impl Lists<'_> {
    pub(super) fn edit(
        &mut self,
        account: AccountId,
        name: &str,
        edit: ListEdit,
    ) -> Result<Result<(), Refusal>, Broken> {
        let key = (account.0, name);
        let known = self.0.get(key)?.map(|record| decode(record.value())).transpose()?;
        let mut list = match known {
            Some(list) => list,
            None if !matches!(edit, ListEdit::Add(_)) => return Ok(Ok(())),
            None if lists_of(&self.0, account)?.len() >= LISTS_MAX => return Ok(Err(Refusal::ListsFull)),
            None => EventList { name: name.to_owned(), events: Vec::new(), link: None },
        };
        match edit {
            ListEdit::Add(event) if list.events.contains(&event) => {}
            ListEdit::Add(_) if list.events.len() >= LISTED_MAX => return Ok(Err(Refusal::ListsFull)),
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

    pub(super) fn remove_all(&mut self, account: AccountId) -> Result<(), Broken> {
        for list in lists_of(&self.0, account)? {
            self.0.remove((account.0, list.name.as_str()))?;
        }
        Ok(())
    }
}

/// The watchlist first, then by name.
pub(super) fn lists_of(
    table: &impl ReadableTable<ListKey, &'static [u8]>,
    account: AccountId,
) -> Result<Vec<EventList>, Broken> {
    let mut lists: Vec<EventList> = Vec::new();
    for row in table.range((account.0, "")..(account.0.saturating_add(1), ""))? {
        lists.push(decode(row?.1.value())?);
    }
    lists.sort_by_key(|list| list.name != WATCHLIST);
    Ok(lists)
}
