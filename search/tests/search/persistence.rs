//! Tests for the on-disk index: updates, reopening, recovery from corruption, and online rebuilds.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use jiff::Timestamp;
use marquee_search::document::{Document, DocumentKey, EntityClass, Kind};
use marquee_search::index::{EmptyReason, Index, IndexError, OpenOutcome, Options};
use marquee_search::query::Query;

fn event_document(id: u128, title: &str) -> Document {
    Document::new(DocumentKey::standalone(EntityClass::Event, id), Kind::Concert, title)
}

fn search_ids(index: &Index, text: &str) -> BTreeSet<u128> {
    let results = index.search(&Query::new(text, Timestamp::UNIX_EPOCH), None).unwrap();
    results.hits.iter().map(|hit| hit.key.id).collect()
}

fn open_index(folder: &Path) -> (Index, OpenOutcome) {
    Index::open(folder, Options::default()).unwrap()
}

/// Creates an index with one event and closes it.
fn create_filled_index(folder: &Path) {
    let (index, opened) = open_index(folder);
    assert_eq!(opened, OpenOutcome::Empty { why: EmptyReason::Missing });
    let mut writer = index.writer().unwrap();
    writer.put(&event_document(1, "Aurora")).unwrap();
    writer.commit(b"\x00seven\xff").unwrap();
}

/// Returns the files of the active generation.
fn generation_files(folder: &Path) -> Vec<PathBuf> {
    let number = fs::read_to_string(folder.join("current")).unwrap();
    let generation = folder.join(format!("generation-{}", number.trim()));
    let mut files: Vec<PathBuf> =
        fs::read_dir(generation).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    files
}

#[test]
fn commits_are_visible_and_durable() {
    let folder = tempfile::tempdir().unwrap();
    create_filled_index(folder.path());
    let (index, opened) = open_index(folder.path());
    assert_eq!(opened, OpenOutcome::Whole { catalog: b"\x00seven\xff".to_vec() });
    assert_eq!(search_ids(&index, "aurora"), BTreeSet::from([1]));

    let mut writer = index.writer().unwrap();
    assert!(matches!(index.writer(), Err(IndexError::Busy)));
    writer.put(&event_document(1, "Borealis")).unwrap();
    writer.put(&event_document(2, "Aurora")).unwrap();
    assert_eq!(search_ids(&index, "aurora"), BTreeSet::from([1]), "nothing is found before it is committed");
    writer.commit(b"8").unwrap();
    assert_eq!(search_ids(&index, "aurora"), BTreeSet::from([2]));
    assert_eq!(search_ids(&index, "borealis"), BTreeSet::from([1]));

    let mut engagement = event_document(2, "Aurora");
    engagement.key = DocumentKey::event_at_venue(2, 77);
    writer.put(&engagement).unwrap();
    writer.remove(DocumentKey::standalone(EntityClass::Event, 1)).unwrap();
    writer.commit(b"9").unwrap();
    assert_eq!(search_ids(&index, "borealis"), BTreeSet::new());
    assert_eq!((index.document_count(), search_ids(&index, "aurora")), (2, BTreeSet::from([2])));
    writer.remove_all_of(EntityClass::Event, 2).unwrap();
    writer.commit(b"10").unwrap();
    assert_eq!(index.document_count(), 0);
    // Uncommitted changes are lost, and the caller gets the position from which to resume.
    writer.put(&event_document(3, "Lost")).unwrap();
    drop((writer, index));
    let (index, opened) = open_index(folder.path());
    assert_eq!(opened, OpenOutcome::Whole { catalog: b"10".to_vec() });
    assert_eq!(index.document_count(), 0);
}

#[test]
fn names_without_spaces_or_letters_are_found() {
    let folder = tempfile::tempdir().unwrap();
    let (index, _opened) = open_index(folder.path());
    let mut writer = index.writer().unwrap();
    let titles = ["千と千尋の神隠し", "尋ね人", "!!!", "東京ドーム Live", "เทศกาลดนตรี"];
    for (id, title) in titles.into_iter().enumerate() {
        writer.put(&event_document(id as u128, title)).unwrap();
    }
    writer.commit(b"").unwrap();
    for (text, ids) in [
        ("千と千尋", vec![0]),
        ("千尋", vec![0]),
        ("神隠し", vec![0]),
        ("尋", vec![0, 1]),
        ("尋神", vec![]),
        ("ドーム live", vec![3]),
        ("ดนตรี", vec![4]),
        ("!!!", vec![2]),
        ("! ! !", vec![2]),
        ("*", vec![0, 1, 2, 3, 4]),
    ] {
        assert_eq!(search_ids(&index, text), BTreeSet::from_iter(ids), "{text}");
    }
}

#[test]
fn corrupt_index_is_replaced() {
    let flip = |bytes: &mut Vec<u8>| {
        let middle = bytes.len() / 2;
        bytes[middle] ^= 0x55;
    };
    let cut = |bytes: &mut Vec<u8>| bytes.truncate(bytes.len() / 2);
    let empty = |bytes: &mut Vec<u8>| bytes.clear();
    let healed: [usize; 3] = [
        count_detected_corruptions(&flip),
        count_detected_corruptions(&cut),
        count_detected_corruptions(&empty),
    ];
    assert!(healed.iter().all(|healed| *healed >= 5), "{healed:?} files were damaged");
}

/// Corrupts each file in turn, using a fresh index every time. Returns how many corruptions were detected.
fn count_detected_corruptions(damage: &dyn Fn(&mut Vec<u8>)) -> usize {
    let sample = tempfile::tempdir().unwrap();
    create_filled_index(sample.path());
    let mut healed = 0;
    for nth in 0..generation_files(sample.path()).len() {
        let folder = tempfile::tempdir().unwrap();
        create_filled_index(folder.path());
        let file = generation_files(folder.path())[nth].clone();
        let mut bytes = fs::read(&file).unwrap();
        if bytes.is_empty() {
            // Lock files are empty.
            continue;
        }
        damage(&mut bytes);
        fs::write(&file, bytes).unwrap();
        let (index, opened) = open_index(folder.path());
        let is_json = file.ends_with(".managed.json") || file.ends_with("meta.json");
        match opened {
            OpenOutcome::Empty { why: EmptyReason::Damaged(_) | EmptyReason::OtherVersion } => {
                assert_eq!(index.document_count(), 0);
                healed += 1;
            }
            // A JSON file may still parse after one character has changed.
            OpenOutcome::Whole { .. } if is_json => {}
            other @ (OpenOutcome::Whole { .. } | OpenOutcome::Empty { .. }) => {
                panic!("{} was damaged, but {other:?}", file.display())
            }
        }
        let mut writer = index.writer().unwrap();
        writer.put(&event_document(5, "Aurora")).unwrap();
        writer.commit(b"again").unwrap();
        assert!(search_ids(&index, "aurora").contains(&5));
    }
    healed
}

#[test]
fn missing_or_incompatible_index_is_recreated() {
    let check = |harm: &dyn Fn(&Path), expected: fn(&EmptyReason) -> bool| {
        let folder = tempfile::tempdir().unwrap();
        create_filled_index(folder.path());
        harm(folder.path());
        let (index, opened) = open_index(folder.path());
        assert!(matches!(&opened, OpenOutcome::Empty { why } if expected(why)), "{opened:?}");
        index.writer().unwrap().put(&event_document(1, "x")).unwrap();
        drop(index);
        // The new empty index survives reopening, and old generations are deleted.
        assert_eq!(open_index(folder.path()).1, OpenOutcome::Empty { why: EmptyReason::NeverFilled });
        let generations = fs::read_dir(folder.path()).unwrap().count();
        assert_eq!(generations, 2, "one generation and the file that names it");
    };
    check(&|folder| fs::remove_file(folder.join("current")).unwrap(), |why| *why == EmptyReason::Missing);
    check(&|folder| fs::write(folder.join("current"), "rubbish").unwrap(), |why| {
        matches!(why, EmptyReason::Damaged(_))
    });
    check(&|folder| fs::write(folder.join("current"), [0xff, 0xfe]).unwrap(), |why| {
        matches!(why, EmptyReason::Damaged(_))
    });
    check(&|folder| fs::write(folder.join("current"), "99").unwrap(), |why| {
        matches!(why, EmptyReason::Damaged(_))
    });
    check(&|folder| generation_files(folder).iter().for_each(|file| fs::remove_file(file).unwrap()), |why| {
        matches!(why, EmptyReason::Damaged(_))
    });
    check(
        &|folder| {
            let meta = generation_files(folder).into_iter().find(|file| file.ends_with("meta.json")).unwrap();
            let text = fs::read_to_string(&meta).unwrap();
            let other = text.replacen("\"payload\": \"", "\"payload\": \"99", 1);
            assert_ne!(text, other);
            fs::write(&meta, other).unwrap();
        },
        |why| *why == EmptyReason::OtherVersion,
    );
}

#[test]
fn an_index_serves_while_it_is_rebuilt() {
    let folder = tempfile::tempdir().unwrap();
    let (index, _) = open_index(folder.path());
    let mut writer = index.writer().unwrap();
    for id in 0..500 {
        writer.put(&event_document(id, "Old Song")).unwrap();
    }
    writer.commit(b"old").unwrap();

    // Every search sees either the complete old generation or the complete new one.
    let stop = Arc::new(AtomicBool::new(false));
    let index_of_reader = index.clone();
    let stop_of_reader = Arc::clone(&stop);
    let searches = Arc::new(AtomicU64::new(0));
    let searches_of_reader = Arc::clone(&searches);
    let reader = std::thread::spawn(move || {
        while !stop_of_reader.load(Ordering::Relaxed) {
            let results = index_of_reader.search(&Query::new("song", Timestamp::UNIX_EPOCH), None).unwrap();
            let old = results.hits.iter().filter(|hit| hit.title.text == "Old Song").count();
            assert!(
                (results.total == 500 && old == results.hits.len()) || (results.total == 3_000 && old == 0),
                "{} of {}",
                old,
                results.total
            );
            searches_of_reader.fetch_add(1, Ordering::Relaxed);
        }
    });
    let reported = Arc::new(Mutex::new(Vec::new()));
    let notifying = Arc::clone(&reported);
    let mut rebuild = index.rebuild(move |documents| notifying.lock().unwrap().push(documents)).unwrap();
    for id in 0..3_000 {
        rebuild.put(&event_document(id, "Young Song")).unwrap();
    }
    // The old generation is still writable, and its changes are visible.
    writer.put(&event_document(1_000, "Interlude")).unwrap();
    writer.commit(b"old and one").unwrap();
    assert_eq!(search_ids(&index, "interlude"), BTreeSet::from([1_000]));
    writer.remove(DocumentKey::standalone(EntityClass::Event, 1_000)).unwrap();
    writer.commit(b"old").unwrap();
    let mut young = rebuild.finish(b"new").unwrap();
    let until = searches.load(Ordering::Relaxed) + 3;
    while searches.load(Ordering::Relaxed) < until && !reader.is_finished() {
        std::thread::yield_now();
    }
    stop.store(true, Ordering::Relaxed);
    reader.join().unwrap();
    assert_eq!(*reported.lock().unwrap(), [1_000, 2_000, 3_000, 3_000]);

    assert!(matches!(writer.put(&event_document(1, "x")), Err(IndexError::Superseded)));
    assert!(matches!(writer.commit(b"x"), Err(IndexError::Superseded)));
    young.put(&event_document(9_999, "Coda")).unwrap();
    young.commit(b"newer").unwrap();
    assert_eq!(search_ids(&index, "coda"), BTreeSet::from([9_999]));
    drop((writer, young, index));
    let (index, opened) = open_index(folder.path());
    assert_eq!((opened, index.document_count()), (OpenOutcome::Whole { catalog: b"newer".to_vec() }, 3_001));
}

#[test]
fn multi_segment_rebuild_keeps_its_catalog_position() {
    let folder = tempfile::tempdir().unwrap();
    let (index, _) = open_index(folder.path());
    // Exceed the writer's buffer, so that there are several segments to merge.
    let mut rebuild = index.rebuild(|_| {}).unwrap();
    for id in 0..40_000 {
        let mut document = event_document(id, &format!("Number {id} of many"));
        document.description = format!("{id} {} {}", id * 7_919, id * 104_729);
        rebuild.put(&document).unwrap();
    }
    drop(rebuild.finish(b"began here").unwrap());
    assert_eq!(search_ids(&index, "39999"), BTreeSet::from([39_999]));
    drop(index);
    let (index, opened) = open_index(folder.path());
    assert_eq!(
        (opened, index.document_count()),
        (OpenOutcome::Whole { catalog: b"began here".to_vec() }, 40_000)
    );
}

#[test]
fn abandoned_rebuild_leaves_no_files() {
    let folder = tempfile::tempdir().unwrap();
    create_filled_index(folder.path());
    let (index, _) = open_index(folder.path());
    let mut rebuild = index.rebuild(|_| {}).unwrap();
    rebuild.put(&event_document(2, "Half")).unwrap();
    drop(rebuild);
    assert_eq!(search_ids(&index, "aurora"), BTreeSet::from([1]));
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2);
    assert!(index.writer().is_ok());
}
