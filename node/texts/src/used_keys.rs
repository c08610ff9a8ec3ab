//! Finds the messages that scripts use by scanning their source, so that each page loads only what it needs
//! and there are no lists to maintain.

use std::collections::BTreeSet;

/// Start of a call that builds a key at run time: `texts.word("editor-the", kind)`. Template literals such as
/// `what-${kind}` are detected too.
const DYNAMIC_KEY_CALL: &str = ".word(\"";

/// The message keys and key prefixes that scripts use.
#[derive(Default)]
pub struct UsedMessageKeys {
    keys: BTreeSet<String>,
    beginnings: Vec<String>,
}

impl UsedMessageKeys {
    /// Scans a script for keys.
    pub fn scan_script(&mut self, script: &str) {
        // A key is a complete double-quoted string.
        let quoted = script.split('"').filter(|text| !text.is_empty() && text.chars().all(is_key_char));
        self.keys.extend(quoted.map(str::to_owned));
        let words = script.split(DYNAMIC_KEY_CALL).skip(1).filter_map(|rest| rest.split('"').next());
        self.beginnings.extend(words.map(|prefix| format!("{prefix}-")));
        let made = script.split('`').filter_map(|text| text.split_once("${")).map(|(prefix, _rest)| prefix);
        let made = made.filter(|prefix| prefix.ends_with('-') && prefix.chars().all(is_key_char));
        self.beginnings.extend(made.map(str::to_owned));
    }

    pub(super) fn contains(&self, key: &str) -> bool {
        self.keys.contains(key) || self.beginnings.iter().any(|prefix| key.starts_with(prefix.as_str()))
    }
}

fn is_key_char(character: char) -> bool {
    character.is_ascii_lowercase() || character.is_ascii_digit() || character == '-'
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_literal_keys_and_key_prefixes() {
        let mut said = UsedMessageKeys::default();
        said.scan_script("isGood ? t(\"seat-taken\") : texts.word(\"editor-state\", state); known(`problem-${code}-words`)");
        said.scan_script(
            "make(\"p\", { class: `notice ${kind}` }, t(`what-${what}`)); const id = `${made}`;",
        );
        for key in ["seat-taken", "editor-state-saved", "problem-offline-words", "what-event"] {
            assert!(said.contains(key), "{key}");
        }
        for key in ["seat", "editor-did-move", "notice-bad", "taken"] {
            assert!(!said.contains(key), "{key}");
        }
    }
}
