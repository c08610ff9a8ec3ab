//! The contributions of source rows to the index, and the net change of several rows.

use std::collections::BTreeMap;

use marquee_ledger::FatalError;
use marquee_ledger::store::record::{decode, encode};
use redb::{ReadableTable, Table};

use super::{Bytes, Scope, View};

/// The contribution of one version of a source row.
#[derive(Default)]
pub(crate) struct Entries {
    postings: Vec<(Vec<u8>, Vec<u8>)>,
    sums: Vec<(Vec<u8>, Vec<i64>)>,
}

impl Entries {
    /// Adds a row to a view. No other source row may produce the same key, so end it with an id.
    pub(super) fn post(&mut self, view: View, scope: Scope, key: &[&[u8]], value: Vec<u8>) {
        self.postings.push((scope.key(view, key), value));
    }

    /// Adds `amounts` to the sums under a key. A row whose sums are all zero is not stored.
    pub(super) fn add(&mut self, view: View, scope: Scope, key: &[&[u8]], amounts: &[i64]) {
        self.sums.push((scope.key(view, key), amounts.to_vec()));
    }
}

/// Changes that are yet to be written.
#[derive(Default)]
pub(super) struct Batch {
    /// `None` removes the posting.
    postings: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    sums: BTreeMap<Vec<u8>, Vec<i64>>,
}

impl Batch {
    /// Replaces the contribution of a source row.
    pub(super) fn replace(&mut self, old: Entries, new: Entries) {
        let mut obsolete = BTreeMap::from_iter(old.postings);
        for (key, value) in BTreeMap::from_iter(new.postings) {
            if obsolete.remove(&key).as_ref() != Some(&value) {
                self.postings.insert(key, Some(value));
            }
        }
        self.postings.extend(obsolete.into_keys().map(|key| (key, None)));
        if old.sums != new.sums {
            for (sign, sums) in [(-1, old.sums), (1, new.sums)] {
                for (key, amounts) in sums {
                    add_amounts(self.sums.entry(key).or_default(), &amounts, sign);
                }
            }
        }
    }

    pub(super) fn write(self, table: &mut Table<'_, Bytes, Bytes>) -> Result<(), FatalError> {
        for (key, value) in self.postings {
            store(table, &key, value.as_deref())?;
        }
        for (key, mut sums) in self.sums.into_iter().filter(|(_key, change)| !change.is_empty()) {
            if let Some(stored) = table.get(key.as_slice())? {
                add_amounts(&mut sums, &decode::<Vec<i64>>(stored.value())?, 1);
            }
            store(table, &key, encode_sums(&sums).as_deref())?;
        }
        Ok(())
    }

    /// Returns the rows that this batch would write to an empty table.
    pub(super) fn into_rows(self) -> BTreeMap<Vec<u8>, Vec<u8>> {
        let sums = self.sums.into_iter().map(|(key, sums)| (key, encode_sums(&sums)));
        self.postings.into_iter().chain(sums).filter_map(|(key, value)| Some((key, value?))).collect()
    }
}

/// Leaves no trailing zeros. The sums wrap, so that subtracting a row always undoes adding it.
fn add_amounts(sums: &mut Vec<i64>, amounts: &[i64], sign: i64) {
    sums.resize(sums.len().max(amounts.len()), 0);
    for (sum, amount) in sums.iter_mut().zip(amounts) {
        *sum = sum.wrapping_add(amount.wrapping_mul(sign));
    }
    while sums.pop_if(|sum| *sum == 0).is_some() {}
}

fn encode_sums(sums: &[i64]) -> Option<Vec<u8>> {
    (!sums.is_empty()).then(|| encode(sums))
}

fn store(table: &mut Table<'_, Bytes, Bytes>, key: &[u8], value: Option<&[u8]>) -> Result<(), FatalError> {
    match value {
        Some(value) => table.insert(key, value)?,
        None => table.remove(key)?,
    };
    Ok(())
}
