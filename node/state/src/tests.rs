//! Checks of the source code of the ledger and of this crate.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Files whose string literals become part of the state hash, in addition to those that [`applies_commands`]
/// recognizes.
const HASHED_TEXT_FILES: [&str; 9] = [
    "gift_cards/code.rs",
    "recovery/lost_payments.rs",
    "compiled_layout.rs",
    "payments/debts.rs",
    "ledger/src/catalog/terms.rs",
    "limits.rs",
    "documents/settings.rs",
    "box_office/till.rs",
    "messages/bounces.rs",
];

/// Source fragments that mark the following string literal as not hashed: a storage failure, an attribute or
/// a log target.
const UNHASHED_LITERAL_PREFIXES: [&str; 7] =
    ["contradiction(", "damaged(", "Contradiction { what:", "#[error(", "reason =", "rename =", "target:"];

fn read_source_files() -> Vec<(PathBuf, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    ["../../ledger/src", "src"]
        .iter()
        .flat_map(|folder| marquee_schema_test::read_rust_sources(&root.join(folder)))
        .collect()
}

/// Deriving `Serialize` would bypass feature levels and the golden-bytes tests.
#[test]
fn serialized_types_derive_stored() {
    // A backup's records are not replicated, and have their own format version. A query's arguments are not stored.
    // The codec only frames borrowed `Stored` values, and its own tests pin those frames.
    // An erased person is stored only as the name of a record, and serialized only in queries.
    let exempt =
        ["backup/mod.rs", "accounting/queries.rs", "machine/codec/mod.rs", "directory/erased_people.rs"];
    let is_replicated = |(path, _source): &(PathBuf, String)| !exempt.iter().any(|file| path.ends_with(file));
    for (path, source) in read_source_files().into_iter().filter(is_replicated) {
        let mut derives = source.split("#[derive(").skip(1).filter_map(|rest| rest.split(')').next());
        let is_bypassed = derives.any(|derives| derives.contains("Serialize"));
        assert!(!is_bypassed, "{}: derive `Stored` instead of `Serialize`", path.display());
    }
}

/// Strings in answers and records are part of the state hash, so rewording one makes replicas of different
/// versions diverge.
///
/// The test reads the literals from the source, which also covers branches that no other test reaches.
#[test]
fn text_produced_while_applying_commands_never_changes() {
    let sources = read_source_files();
    let applying = sources.iter().filter(|(path, source)| applies_commands(path, source));
    let actual: BTreeSet<_> = applying.flat_map(|(_path, source)| hashed_literals(source)).collect();
    let file = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/hashed-text.txt")).unwrap();
    let golden: BTreeSet<_> = file.lines().map(str::to_owned).collect();
    let removed = golden.difference(&actual).map(|text| format!("- {text}\n"));
    let added = actual.difference(&golden).map(|text| format!("+ {text}\n"));
    let difference: String = removed.chain(added).collect();
    assert!(
        difference.is_empty(),
        "The source differs from hashed-text.txt.\n\
         `-`: restore the text and reword it where it is displayed. If its file has moved, update HASHED_TEXT_FILES.\n\
         `+`: add the line if only a new feature level produces the text.\n{difference}"
    );
}

fn applies_commands(path: &Path, source: &str) -> bool {
    let is_in = |folder| {
        path.ancestors().take_while(|path| !path.ends_with("src")).any(|path| path.ends_with(folder))
    };
    let is_ledger = path.ancestors().any(|folder| folder.ends_with("ledger/src"));
    let is_rules = ["apply", "component", "legacy", "plan", "rules"].into_iter().any(is_in)
        || (is_ledger && (path.ends_with("rules.rs") || path.ends_with("money/commit.rs")))
        || (path.ends_with("component.rs") && !path.ends_with("src/component.rs"));
    is_rules
        || source.contains("Refusal::Invalid(")
        || HASHED_TEXT_FILES.iter().any(|file| path.ends_with(file))
}

/// The string literals in `source`, with their quotes. Names in placeholders are dropped, so variables can be renamed.
fn hashed_literals(source: &str) -> Vec<String> {
    let lines: Vec<_> = source.lines().map(str::trim).filter(|line| !line.starts_with("//")).collect();
    let code = lines.join("\n").replace("\\\n", "").replace('\n', " ").replace("\\\"", "\\x22");
    let pieces: Vec<_> = code.split('"').collect();
    let mut literals = Vec::new();
    for [before, literal] in pieces.as_chunks().0 {
        let before = before.trim_end().trim_end_matches("format!(").trim_end();
        if !UNHASHED_LITERAL_PREFIXES.iter().any(|marker| before.ends_with(marker)) {
            let mut parts = literal.split('{');
            let start = parts.next().into_iter();
            let rest = parts.map(|part| {
                part.trim_start_matches(|letter: char| letter.is_alphanumeric() || letter == '_')
            });
            literals.push(format!("\"{}\"", start.chain(rest).collect::<Vec<_>>().join("{")));
        }
    }
    literals
}
