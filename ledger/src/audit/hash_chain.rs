//! Verifies the journal by recomputing its hash chain.

use redb::{ReadTransaction, ReadableTable, ReadableTableMetadata};

use super::Findings;
use crate::store::command_log;
use crate::store::command_log::chunk::EntrySeal;
use crate::store::command_log::{ChainLink, GENESIS_HASH, chunk};
use crate::store::error::FatalError;
use crate::store::tables::TableNames;

/// An entry whose chunks have been read only in part.
struct PartialEntry {
    index: u64,
    chunks: Vec<Vec<u8>>,
    keyed: u64,
}

pub(super) fn check(
    state: &ReadTransaction,
    names: &TableNames,
    findings: &mut Findings<'_>,
) -> Result<(), FatalError> {
    let table = state.open_table(names.journal())?;
    let total = table.len()?;
    let mut head = ChainLink { index: 0, now_ms: 0, hash: GENESIS_HASH };
    let mut rows_keyed = 0;
    let mut partial: Option<PartialEntry> = None;
    for (done, row) in (1..).zip(table.iter()?) {
        findings.report_progress("journal", done, total);
        let (key, bytes) = row?;
        let (index, number) = command_log::split_key(key.value());
        let name = || format!("journal of entry {index}, chunk {number}");
        let mut entry = match partial.take() {
            Some(entry) if entry.index == index => entry,
            other => {
                if let Some(cut_off) = other {
                    findings.add_violation(|| format!("the journal of entry {} has no seal", cut_off.index));
                }
                PartialEntry { index, chunks: Vec::new(), keyed: 0 }
            }
        };
        findings
            .check(number as usize == entry.chunks.len(), || format!("{}: one before it is missing", name()));
        let Some((rows, seal)) = findings.ok_or_report(chunk::decode_chunk(bytes.value()), name) else {
            continue;
        };
        entry.keyed += count_rows(rows, findings, name);
        entry.chunks.push(rows.to_vec());
        match seal {
            None => partial = Some(entry),
            Some(seal) => {
                rows_keyed += entry.keyed;
                head = check_seal(&entry, &seal, head, rows_keyed, findings);
                findings.report.entries += 1;
            }
        }
    }
    if let Some(cut_off) = partial {
        findings.add_violation(|| format!("the journal of entry {} has no seal", cut_off.index));
    }
    findings.report.head = (findings.report.entries > 0).then_some(head);
    Ok(())
}

/// Verifies the hash, time and row count in a journal entry's trailer. Returns the stored hash link instead
/// of the recomputed one, so that a break in the chain is not reported again for every later entry.
fn check_seal(
    entry: &PartialEntry,
    seal: &EntrySeal,
    before: ChainLink,
    rows_keyed: u64,
    findings: &mut Findings<'_>,
) -> ChainLink {
    let index = entry.index;
    let mut recomputed = seal.clone();
    recomputed.compute_hash(&before.hash, index, entry.chunks.iter());
    findings.check(recomputed.hash == seal.hash, || format!("the hash chain is broken at entry {index}"));
    findings.check(seal.now_ms >= before.now_ms, || format!("time runs backwards at entry {index}"));
    findings.check(seal.rows_keyed == rows_keyed, || {
        let counted = seal.rows_keyed;
        format!("at entry {index} the journal has {rows_keyed} keyed rows but counts {counted}")
    });
    ChainLink { index, now_ms: seal.now_ms, hash: seal.hash }
}

/// Adds a chunk's rows to the report's count and returns the number of rows that have an idempotency key.
fn count_rows(mut rows: &[u8], findings: &mut Findings<'_>, name: impl Fn() -> String) -> u64 {
    let mut keyed = 0;
    while !rows.is_empty() {
        let Some((row, rest)) = findings.ok_or_report(chunk::decode_first_row(rows), &name) else { break };
        findings.report.answers += 1;
        keyed += u64::from(row.id.is_some());
        rows = rest;
    }
    keyed
}
