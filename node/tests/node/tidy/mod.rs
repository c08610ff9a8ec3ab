//! The conventions of the Rust sources: statements, names and layout. `docs/architecture.md` gives their reasons.

mod layout;
mod mocks;
mod statements;
mod words;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex::Regex;

const SOURCE_FOLDERS: [&str; 7] =
    ["config", "ledger", "node", "replication", "search", "simulations", "tests"];
/// Folders that hold build output or other projects' files.
const SKIPPED_FOLDERS: [&str; 3] = ["node_modules", "output", "target"];

struct Source {
    /// Relative to the repository's root.
    path: String,
    /// The text without comments and without the contents of literals. Lines keep their numbers.
    code: String,
}

impl Source {
    fn new(path: &str, text: &str) -> Self {
        static NOT_CODE: LazyLock<Regex> = LazyLock::new(|| {
            let raw_strings = r####"\bb?r(?:###".*?"###|##".*?"##|#".*?"#|".*?")"####;
            Regex::new(&format!(r#"(?s)//[^\n]*|{raw_strings}|"(?:[^"\\]|\\.)*"|'(?:[^'\\\n]|\\.)'"#))
                .unwrap()
        });
        let code = NOT_CODE.replace_all(text, |found: &regex::Captures<'_>| {
            let quotes = if found[0].starts_with("//") { "" } else { "\"\"" };
            format!("{quotes}{}", "\n".repeat(found[0].matches('\n').count()))
        });
        Self { path: path.to_owned(), code: code.into_owned() }
    }

    /// Returns `path:line` for a position in the code.
    fn locate(&self, position: usize) -> String {
        format!("{}:{}", self.path, self.code[..position].matches('\n').count() + 1)
    }
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect()
}

fn sources() -> &'static [Source] {
    static SOURCES: LazyLock<Vec<Source>> = LazyLock::new(|| {
        let mut pending = SOURCE_FOLDERS.map(|folder| root().join(folder)).to_vec();
        let mut found = Vec::new();
        while let Some(path) = pending.pop() {
            if path.is_dir() && !SKIPPED_FOLDERS.iter().any(|name| path.ends_with(name)) {
                pending.extend(entries(&path));
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let relative = path.strip_prefix(root()).unwrap().to_str().unwrap();
                found.push(Source::new(relative, &fs::read_to_string(&path).unwrap()));
            }
        }
        assert!(found.len() > 1_000, "found only {} source files", found.len());
        found
    });
    &SOURCES
}

#[track_caller]
fn assert_none(advice: &str, found: impl IntoIterator<Item = String>) {
    let found = Vec::from_iter(found);
    assert!(found.is_empty(), "{advice}:\n{}", found.join("\n"));
}

#[test]
fn comments_and_literals_are_not_code() {
    let text = "let a = \"b // \\\" c\"; // d\nlet e = ['\"', r#\"f\"\ng\"#];\nfn h<'i>(j: &'i str)";
    assert_eq!(Source::new("", text).code, "let a = \"\"; \nlet e = [\"\", \"\"\n];\nfn h<'i>(j: &'i str)");
}
