//! Table-driven tests of the node's decisions: the callers that each route admits, and the agreement of pages and API.
//! The same requests measure the rows that each route reads.
//!
//! The tables are the text files in this directory. Each one describes its format at the top.

mod access;
mod parity;
mod request;
pub(crate) mod route_table;
mod rows;
mod scenario;
pub(crate) mod stale_forms;

const KEYWORDS: &str = "resource group paths route measure unmeasured intermittent";

/// An unindented line of a table, with the indented lines below it.
struct Section {
    title: String,
    lines: Vec<String>,
}

/// Reads a file of this directory at run time, so that editing a table needs no rebuild.
fn read_file(name: &str) -> String {
    std::fs::read_to_string(format!("tests/node/decisions/{name}")).unwrap()
}

/// Returns the sections that start with `keyword`, which is removed from their titles.
fn read_sections(file: &str, keyword: &str) -> Vec<Section> {
    let mut sections: Vec<(bool, Section)> = Vec::new();
    for line in read_file(file).lines().filter(|line| !line.is_empty() && !line.trim().starts_with('#')) {
        if line.starts_with(' ') {
            sections.last_mut().unwrap().1.lines.push(line.trim().to_owned());
        } else {
            let (first, title) = split_word(line);
            assert!(KEYWORDS.split(' ').any(|known| known == first), "{line}");
            sections.push((first == keyword, Section { title: title.to_owned(), lines: Vec::new() }));
        }
    }
    sections.into_iter().filter_map(|(is_selected, section)| is_selected.then_some(section)).collect()
}

/// Returns the first word and the rest.
fn split_word(text: &str) -> (&str, &str) {
    text.split_once(' ').map_or((text, ""), |(word, rest)| (word, rest.trim_start()))
}
