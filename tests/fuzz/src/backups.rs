//! Backups: the file with its records, and the rows that a restore writes.

use std::sync::LazyLock;

use bytes::Bytes;
use marquee_replication::{BackupHeader, NodeId, Restoration, StoreOptions};
use marquee_state::backup::encryption::{DecryptingReader, EncryptingWriter};
use marquee_state::backup::{
    BackupCoverage, BackupPreamble, BackupRecord, BackupSummary, FORMAT_VERSION, GroupAudit, RecordSequence,
    decode_record,
};
use marquee_state::machine::{GroupStateMachine, Subscribers};
use redb::backends::InMemoryBackend;

use crate::catalog::CATALOG;
use crate::{NOW_MS, tagged};

const KEY: [u8; 32] = [7; 32];

// The first byte of the input selects the layer at which the rest enters. Records are prefixed with their length.
const ENCRYPTED_FILE: u8 = 0;
const COMPRESSED_RECORDS: u8 = 1;
const PLAIN_RECORDS: u8 = 2;

/// The header and row chunks of a backup of the catalog's group.
static GROUP: LazyLock<(BackupHeader, Vec<Bytes>)> = LazyLock::new(|| {
    let state = CATALOG.replica.group().snapshot().unwrap();
    let mut reader = CATALOG.replica.group().back_up(&state).unwrap().unwrap();
    let header = reader.header().clone();
    let chunks = std::iter::from_fn(|| reader.next_chunk(&state).unwrap()).collect();
    (header, chunks)
});

pub(crate) fn run_file(input: &[u8]) -> bool {
    let file = match input.split_first() {
        Some((&ENCRYPTED_FILE, file)) => file.to_vec(),
        Some((&COMPRESSED_RECORDS, records)) => encrypt(split_records(records)),
        Some((&PLAIN_RECORDS, records)) => encrypt(compress(&split_records(records))),
        Some(_) | None => return false,
    };
    read_file(&file).is_some()
}

fn read_file(file: &[u8]) -> Option<BackupSummary> {
    let mut reader = DecryptingReader::new(file, &KEY).ok()?;
    let mut sequence = RecordSequence::default();
    while let Some(frame) = reader.next_frame().ok()? {
        let record = decode_record(&frame).ok()?;
        let encoded = rmp_serde::to_vec(&record).unwrap();
        assert_eq!(rmp_serde::from_slice::<BackupRecord>(&encoded).unwrap(), record);
        sequence.add(&record).ok()?;
    }
    let summary = sequence.finish().ok()?;
    assert!(summary.entries.keys().eq(summary.found.keys()), "every group that starts must end");
    Some(summary)
}

pub(crate) fn file_seeds() -> Vec<Vec<u8>> {
    let (header, chunks) = &*GROUP;
    let records = [
        BackupRecord::Beginning(BackupPreamble {
            format: FORMAT_VERSION,
            version: "1.0.0".to_owned(),
            made_ms: NOW_MS,
            node: NodeId(1),
            cluster: Some("test".to_owned()),
            members: vec![NodeId(1)],
            groups: vec![header.group],
            keys: vec![("ticket-1.key".to_owned(), Bytes::from_static(&KEY))],
        }),
        BackupRecord::Group(header.clone()),
        BackupRecord::Rows(chunks[0].clone()),
        BackupRecord::GroupEnd(GroupAudit::default()),
        BackupRecord::Image(Bytes::from_static(b"image")),
        BackupRecord::Coverage(BackupCoverage::default()),
        BackupRecord::End,
    ];
    let plain = records.map(|record| rmp_serde::to_vec(&record).unwrap());
    let compressed = compress(&plain);
    vec![
        tagged(PLAIN_RECORDS, join_records(&plain)),
        tagged(COMPRESSED_RECORDS, join_records(&compressed)),
        tagged(ENCRYPTED_FILE, encrypt(compressed)),
    ]
}

/// Restores a group from one chunk of rows, and opens its state machine.
pub(crate) fn run_rows(input: &[u8]) -> bool {
    let (header, _chunks) = &*GROUP;
    let options = StoreOptions::new("memory");
    let restoration =
        Restoration::begin_with(InMemoryBackend::new(), InMemoryBackend::new(), &options).unwrap();
    let machine =
        GroupStateMachine::new(header.group, marquee_ledger::Options::default(), Subscribers::empty());
    let mut group = restoration.restore_group(header.clone(), machine).unwrap();
    let is_accepted = group.write_chunk(Bytes::copy_from_slice(input)).is_ok();
    if is_accepted {
        // The other tables are empty, so the state machine may reject even valid rows. It must not panic.
        _ = group.finish(NodeId(1), NOW_MS);
    }
    is_accepted
}

pub(crate) fn row_seeds() -> Vec<Vec<u8>> {
    GROUP.1.iter().map(|chunk| chunk.to_vec()).collect()
}

fn join_records(records: &[Vec<u8>]) -> Vec<u8> {
    let prefixed =
        |record: &Vec<u8>| [&u16::try_from(record.len()).unwrap().to_le_bytes()[..], &record[..]].concat();
    records.iter().flat_map(prefixed).collect()
}

fn split_records(mut input: &[u8]) -> Vec<Vec<u8>> {
    let mut records = Vec::new();
    while let Some((length, rest)) = input.split_first_chunk::<2>() {
        let (record, rest) = rest.split_at(rest.len().min(usize::from(u16::from_le_bytes(*length))));
        records.push(record.to_vec());
        input = rest;
    }
    records
}

fn compress(records: &[Vec<u8>]) -> Vec<Vec<u8>> {
    records.iter().map(|record| zstd::bulk::compress(record, 1).unwrap()).collect()
}

fn encrypt(frames: Vec<Vec<u8>>) -> Vec<u8> {
    let mut writer = EncryptingWriter::new(Vec::new(), &KEY).unwrap();
    for frame in frames.into_iter().filter(|frame| !frame.is_empty()) {
        writer.write_frame(frame).unwrap();
    }
    writer.finish().unwrap()
}
