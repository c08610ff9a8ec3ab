//! Style sheets, which are inlined in the pages.
//!
//! On a slow connection, an external sheet costs a round trip before the first paint. These sheets are small
//! enough that a page still fits into the initial congestion window. The shared layers (`style/`) form one
//! sheet. Feature-specific sheets are next to their scripts and are included only by pages that request them.
//! The content security policy lists the hash of each sheet, so nothing else can style a page.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use data_encoding::BASE64;
use sha2::{Digest, Sha256};

use crate::site::assets::{names_with_suffix, read_source};

/// The folder whose files are concatenated, in name order, into the shared sheet.
const SHARED_STYLE_DIR: &str = "style/";

static STYLE_SHEETS: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let mut sheets = BTreeMap::<String, String>::new();
    for name in names_with_suffix(".css") {
        let text = minify_css(&read_source(&name));
        let sheet = if name.starts_with(SHARED_STYLE_DIR) { SHARED_STYLE_DIR.to_owned() } else { name };
        sheets.entry(sheet).or_default().push_str(&text);
    }
    sheets
});

/// Returns the sheet that all pages include.
pub(crate) fn shared_style_sheet() -> &'static str {
    style_sheet(SHARED_STYLE_DIR)
}

/// Returns a feature's sheet by file name, or an empty string if it does not exist.
pub(crate) fn style_sheet(name: &str) -> &'static str {
    STYLE_SHEETS.get(name).map_or("", String::as_str)
}

/// Returns the `style-src` sources for the content security policy: the hash of each sheet.
#[must_use]
pub fn csp_style_sources() -> &'static str {
    static SOURCES: LazyLock<String> = LazyLock::new(|| {
        let hashes = STYLE_SHEETS.values().map(|sheet| BASE64.encode(&Sha256::digest(sheet)));
        hashes.map(|hash| format!("'sha256-{hash}'")).collect::<Vec<_>>().join(" ")
    });
    &SOURCES
}

/// Strips comments, insignificant whitespace and each block's last semicolon. A space before a colon is significant,
/// as in `a :hover`.
fn minify_css(mut rest: &str) -> String {
    let mut kept = String::with_capacity(rest.len());
    let mut is_apart = false;
    while let Some(next) = rest.chars().next() {
        if let Some(comment) = rest.strip_prefix("/*") {
            rest = comment.split_once("*/").map_or("", |(_comment, after)| after);
            continue;
        }
        let quoted =
            matches!(next, '"' | '\'').then(|| rest[1..].find(next).map_or(rest.len(), |end| end + 2));
        let token;
        (token, rest) = rest.split_at(quoted.unwrap_or_else(|| next.len_utf8()));
        if next.is_ascii_whitespace() {
            is_apart = !kept.is_empty() && !kept.ends_with(['{', '}', ';', ':', ',']);
            continue;
        }
        if std::mem::take(&mut is_apart) && !matches!(next, '{' | '}') {
            kept.push(' ');
        }
        if next == '}' && kept.ends_with(';') {
            kept.pop();
        }
        kept.push_str(token);
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn layers_are_in_order() {
        let style = shared_style_sheet();
        let places =
            ["@layer tokens{", "@layer base{", "@layer layout{", "@layer components{", "@layer pages{"]
                .map(|layer| style.find(layer).unwrap());
        assert!(places.is_sorted(), "{places:?}");
    }

    #[test]
    fn only_insignificant_characters_are_stripped() {
        for (written, sent) in [
            ("/* It's so. */\na, b {\n  top: 0; /* Why. */\n}\n", "a,b{top:0}"),
            ("a :is(b, c) > d { top: calc(1px + 2px) }", "a :is(b,c) > d{top:calc(1px + 2px)}"),
            ("@media (a: 1) and (b: 2) { a { b: c\n    d; } }", "@media (a:1) and (b:2){a{b:c d}}"),
            ("a { content: \"✓, it's: /* { \" / \"\"; }", "a{content:\"✓, it's: /* { \" / \"\"}"),
        ] {
            assert_eq!(minify_css(written), sent);
        }
    }

    #[test]
    fn no_sheet_can_close_its_style_element() {
        for (name, sheet) in &*STYLE_SHEETS {
            assert!(!sheet.is_empty() && !sheet.contains('<'), "{name}");
            assert!(
                sheet.starts_with("@layer "),
                "{name} is not in a layer, so it would override all layers"
            );
        }
    }

    #[test]
    fn templates_request_only_existing_sheets() {
        let mut asked = 0;
        for entry in list_files("templates") {
            let text = std::fs::read_to_string(&entry).unwrap();
            for name in text.split("frame.style_sheet(\"").skip(1).filter_map(|rest| rest.split('"').next()) {
                assert!(!style_sheet(name).is_empty(), "{name} in {}", entry.display());
                asked += 1;
            }
        }
        assert!(asked >= STYLE_SHEETS.len() - 1, "a sheet is not used by any page");
    }

    fn list_files(folder: &str) -> Vec<std::path::PathBuf> {
        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
        let mut folders = vec![root];
        let mut files = Vec::new();
        while let Some(folder) = folders.pop() {
            for entry in std::fs::read_dir(folder).unwrap() {
                let path = entry.unwrap().path();
                if path.is_dir() { folders.push(path) } else { files.push(path) }
            }
        }
        files
    }
}
