//! The folders and crates of `ledger` and `node`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use regex::Regex;

use super::{Source, assert_none, entries, root, sources};

const FOLDER_ENTRIES_MAX: usize = 35;

const FEATURES: &str = "accounting accounts box_office catalog checkout customers door exchanges gift_cards holds imports \
    messaging operations orders organizations packages payments pricing privacy recovery refunds reports search support \
    tickets transfers waiting_room waitlist webhooks";

/// The roots that are divided by feature, each with its other folders.
const DIVIDED_ROOTS: [(&str, &str); 7] = [
    ("ledger/src", "apply audit legacy money store"),
    ("ledger/tests/ledger", "mixed_features models reference_model store transcripts"),
    ("node/api/src", "constraints docs"),
    ("node/pages/src", "back_office site"),
    ("node/services/src", "context outbox problem sales"),
    ("node/tests/node", "back_office decisions fixtures tidy web"),
    ("node/views/src", ""),
];

/// Pairs of a crate and an earlier one that it must not depend on, so that an edit rebuilds less.
const INDEPENDENT_CRATES: [(&str, &str); 2] =
    [("marquee-pages", "marquee-api"), ("marquee-cluster", "marquee-formats")];

fn sources_below(folders: &'static [&str]) -> impl Iterator<Item = &'static Source> {
    sources().iter().filter(|source| folders.iter().any(|folder| Path::new(&source.path).starts_with(folder)))
}

fn source_folders() -> BTreeSet<&'static Path> {
    sources_below(&["ledger", "node"]).filter_map(|source| Path::new(&source.path).parent()).collect()
}

fn find_all(folders: &'static [&str], pattern: &str) -> Vec<String> {
    let pattern = Regex::new(pattern).unwrap();
    let find = |source: &Source| Some(source.locate(pattern.find(&source.code)?.end()));
    sources_below(folders).filter_map(find).collect()
}

#[test]
fn every_feature_has_one_name() {
    let is_unknown = |folder: &&Path| {
        DIVIDED_ROOTS.iter().any(|(divided, others)| {
            let mut names = FEATURES.split_whitespace().chain(others.split_whitespace());
            folder.parent() == Some(Path::new(divided)) && !names.any(|name| folder.ends_with(name))
        })
    };
    let found = source_folders().into_iter().filter(is_unknown).map(|folder| folder.display().to_string());
    assert_none("these folders are not named after a feature", found);
}

#[test]
fn the_manual_lists_every_feature() {
    let page = fs::read_to_string(root().join("docs/architecture.md")).unwrap();
    let missing = FEATURES.split_whitespace().filter(|feature| !page.contains(&format!("`{feature}`")));
    assert_none("add these features to docs/architecture.md", missing.map(str::to_owned));
}

#[test]
fn folders_are_small() {
    let is_large = |folder: &&Path| entries(&root().join(folder)).len() > FOLDER_ENTRIES_MAX;
    let found = source_folders().into_iter().filter(is_large).map(|folder| folder.display().to_string());
    assert_none(&format!("these folders have more than {FOLDER_ENTRIES_MAX} entries"), found);
}

#[test]
fn every_folder_says_what_belongs_in_it() {
    let is_folder = |path: &&String| path.ends_with("/mod.rs") && !path.ends_with("/tests/mod.rs");
    let files = sources_below(&["ledger", "node"]).map(|source| &source.path).filter(is_folder);
    let found = files.filter(|path| !fs::read_to_string(root().join(path)).unwrap().starts_with("//! "));
    assert_none("begin these files with a `//!` comment", found.cloned());
}

#[test]
fn no_crate_exports_the_items_of_another() {
    // A derive must be defined in a crate of its own.
    let mut found = find_all(&["ledger", "node"], r"\bpub use \{?\s*marquee_");
    found.retain(|place| !place.starts_with("ledger/schema/src/lib.rs:"));
    assert_none("import these items from their own crates", found);
}

#[test]
fn handlers_do_not_read_the_ledger() {
    let found = find_all(
        &["node/api", "node/http", "node/pages", "node/views"],
        r"\bread_ledger\b|\.\s*(ledger|sales_index)\(\)|\bReader<",
    );
    assert_none("move these reads into a use case in node/services", found);
}

#[test]
fn crates_depend_only_on_earlier_layers() {
    let page = fs::read_to_string(root().join("docs/architecture.md")).unwrap();
    let (_before, table) = page.split_once("## Crates").unwrap();
    let rows =
        table.lines().skip_while(|line| !line.starts_with("| `")).take_while(|line| line.starts_with('|'));
    let mut earlier: Vec<String> = Vec::new();
    for row in rows {
        let folders = row.split('|').nth(1).unwrap().split('`').filter(|folder| folder.contains('/'));
        for folder in folders.map(|folder| folder.trim_end_matches('/')) {
            let manifest = fs::read_to_string(root().join(folder).join("Cargo.toml")).unwrap();
            let used = manifest.lines().filter(|line| line.starts_with("marquee-"));
            let own = format!("marquee-{}", folder.rsplit('/').next().unwrap());
            for used in used.map(|line| line.split(['.', ' ']).next().unwrap()).filter(|used| *used != own) {
                let is_earlier = earlier.iter().any(|known| known == used);
                assert!(
                    is_earlier && !INDEPENDENT_CRATES.contains(&(&own, used)),
                    "{folder} may not use {used}"
                );
            }
            earlier.push(own);
        }
    }
    let workspace = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let (members, _rest) = workspace.split_once("\nmembers = [").unwrap().1.split_once(']').unwrap();
    assert_eq!(
        earlier.len(),
        members.matches('"').count() / 2,
        "the table must list every crate: {earlier:?}"
    );
}
