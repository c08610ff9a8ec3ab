//! Compares translated messages with the English ones.
//!
//! A message may use text, variables and selections on a variable. Scripts support nothing else, and a message
//! without references can fall back to another language by itself.

use std::collections::{BTreeSet, HashMap};
use std::fmt;

use fluent_syntax::ast::{self, Entry, Expression, InlineExpression, PatternElement, VariantKey};

use crate::message_files::{Folder, MessageFile};
use crate::registry::{Original, Pattern};

const PLURAL_CATEGORIES: [&str; 6] = ["zero", "one", "two", "few", "many", "other"];

/// A mistake in a message file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The path of the file or folder.
    pub file: String,
    /// The line, starting at 1. `None` if the whole file or folder is affected.
    pub line: Option<usize>,
    /// Whether the message, file or folder is ignored. Otherwise this is a warning.
    pub is_error: bool,
    /// The mistake, and how to correct it.
    pub text: String,
}

impl Finding {
    pub(crate) fn error(file: &str, line: Option<usize>, text: String) -> Self {
        Self { file: file.to_owned(), line, is_error: true, text }
    }

    pub(crate) fn warning(file: &str, line: Option<usize>, text: String) -> Self {
        Self { file: file.to_owned(), line, is_error: false, text }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = self.line.map(|line| format!(":{line}")).unwrap_or_default();
        write!(f, "{}{line}: {}: {}", self.file, if self.is_error { "error" } else { "warning" }, self.text)
    }
}

/// Returns the usable messages of a folder, and adds its mistakes to `findings`.
pub(crate) fn valid_messages(
    folder: &Folder,
    originals: &HashMap<&str, Original>,
    findings: &mut Vec<Finding>,
) -> Vec<(&'static str, &'static Pattern)> {
    let mut valid = Vec::new();
    let mut defined_in = HashMap::<&str, (&MessageFile, &str)>::new();
    for file in &folder.files {
        let truncated = truncated_messages(file, originals);
        let mut found = invalid_entries(file, &truncated);
        let truncated_keys: BTreeSet<&str> = truncated.into_values().collect();
        for message in file.messages() {
            let key = message.id.name;
            let mistakes = if let Some((other, name)) = defined_in.get(key) {
                let text = format!("`{key}` is already defined at {}:{}", other.path, other.line_of(name));
                vec![Finding::error(&file.path, Some(file.line_of(key)), text)]
            } else {
                defined_in.insert(key, (file, key));
                if truncated_keys.contains(key) {
                    continue;
                }
                check_message(file, message, originals.get(key))
            };
            if !mistakes.iter().any(|mistake| mistake.is_error) {
                valid.extend(message.value.as_ref().map(|pattern| (key, pattern)));
            }
            found.extend(mistakes);
        }
        found.sort_by_key(|finding| finding.line);
        findings.extend(found);
    }
    valid
}

/// Returns the keys of the messages that the parser ended at a wrapped line, by the number of that line.
fn truncated_messages(
    file: &MessageFile,
    originals: &HashMap<&str, Original>,
) -> HashMap<usize, &'static str> {
    let mut truncated = HashMap::new();
    for pair in file.entries.windows(2) {
        let [Entry::Message(message), Entry::Junk { content }] = pair else { continue };
        let line = content.lines().next().unwrap_or_default();
        let first_word = line.split([' ', ':']).next().unwrap_or_default();
        let is_own_message = line.contains('=') || originals.contains_key(first_word);
        let is_text = line.starts_with(|first: char| first.is_alphanumeric() || first == '[');
        if line.starts_with(' ') || (is_text && !is_own_message) {
            truncated.insert(file.line_of(content), message.id.name);
        }
    }
    truncated
}

fn invalid_entries(file: &MessageFile, truncated: &HashMap<usize, &str>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for error in &file.errors {
        // The parser notices an unclosed brace only in a later line, so name the start of the skipped text.
        let line = file.line_at(error.slice.as_ref().unwrap_or(&error.pos).start);
        let text = match truncated.get(&line) {
            Some(key) => format!(
                "`{key}` is cut off here; a further line must be indented, and must not start with `[`, `*` or `.`"
            ),
            None => format!("invalid syntax: {}", error.kind),
        };
        findings.push(Finding::error(&file.path, Some(line), text));
    }
    for entry in file.entries {
        if let Entry::Term(term) = entry {
            let text = "terms are not supported; write the text into each message".to_owned();
            findings.push(Finding::error(&file.path, Some(file.line_of(term.id.name)), text));
        }
    }
    findings
}

fn check_message(
    file: &MessageFile,
    message: &'static ast::Message<&'static str>,
    original: Option<&Original>,
) -> Vec<Finding> {
    let key = message.id.name;
    let error = |at: &str, text: String| Finding::error(&file.path, Some(file.line_of(at)), text);
    let Some(original) = original else {
        return vec![error(key, format!("unknown key `{key}`"))];
    };
    let shape = message.value.as_ref().map(Shape::of).unwrap_or_default();
    if shape.has_unsupported_syntax || !message.attributes.is_empty() {
        return vec![error(
            key,
            format!("`{key}` may contain only text, variables and selections on a variable"),
        )];
    }
    let english = Shape::of(original.pattern);
    let available: BTreeSet<&str> = english.variables.iter().copied().collect();
    let mut findings = Vec::new();
    for name in shape.variables.iter().filter(|name| !available.contains(**name)) {
        let names: Vec<_> = available.iter().map(|name| format!("${name}")).collect();
        let names = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
        findings.push(error(name, format!("`{key}` has no variable ${name}; available: {names}")));
    }
    for &(variable, variant) in &shape.variants {
        let is_number = variable == "count" || english.variants.contains(&(variable, "one"));
        if is_number && !PLURAL_CATEGORIES.contains(&variant) {
            let categories = PLURAL_CATEGORIES.join(", ");
            findings.push(error(
                variant,
                format!("[{variant}] in `{key}` must be a number or one of: {categories}"),
            ));
        }
    }
    if english.has_brackets() && !shape.has_brackets() {
        findings.push(error(
            key,
            format!("`{key}` needs a part in [brackets], which becomes a link or is highlighted"),
        ));
    }
    if findings.is_empty() {
        for name in available.iter().filter(|name| !shape.variables.contains(*name)) {
            let text = format!("`{key}` does not use the variable ${name}");
            findings.push(Finding::warning(&file.path, Some(file.line_of(key)), text));
        }
    }
    findings
}

/// The parts of a message that must agree with the English one. Names borrow from the file's text.
#[derive(Default)]
struct Shape {
    variables: Vec<&'static str>,
    /// The selecting variable and the name of each variant that is not a number.
    variants: Vec<(&'static str, &'static str)>,
    text: String,
    has_unsupported_syntax: bool,
}

impl Shape {
    fn of(pattern: &'static Pattern) -> Self {
        let mut shape = Self::default();
        shape.add(pattern);
        shape
    }

    fn has_brackets(&self) -> bool {
        self.text.split_once('[').is_some_and(|(_before, rest)| rest.contains(']'))
    }

    fn add(&mut self, pattern: &'static Pattern) {
        for element in &pattern.elements {
            let expression = match element {
                PatternElement::TextElement { value } => {
                    self.text.push_str(value);
                    continue;
                }
                PatternElement::Placeable { expression } => expression,
            };
            match expression {
                Expression::Inline(InlineExpression::StringLiteral { value }) => self.text.push_str(value),
                Expression::Inline(InlineExpression::VariableReference { id }) => {
                    self.variables.push(id.name)
                }
                Expression::Select { selector: InlineExpression::VariableReference { id }, variants } => {
                    self.variables.push(id.name);
                    for variant in variants {
                        if let VariantKey::Identifier { name } = variant.key {
                            self.variants.push((id.name, name));
                        }
                        self.add(&variant.value);
                    }
                }
                Expression::Inline(_) | Expression::Select { .. } => self.has_unsupported_syntax = true,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::BUILT_IN;

    #[test]
    fn a_mistake_is_reported_with_its_line_and_only_its_message_is_skipped() {
        let text = "\u{feff}help = Aiuto\r\n\
            hlep = Aiuto\n\
            stale =\n    Aggiornato\n    { $eta } fa\n\
            tickets = { $count ->\n    [uno] Un biglietto\n   *[other] { $count } biglietti\n}\n\
            from-price = da { $price }\n\
            search = { help }\n\
            -brand = Teatro\n\
            refunds Rimborsi\n\
            help = Di nuovo\n\
            stars-of-five = Stelle\n\
            language = Lingua\n";
        let folder = Folder { tag: "it", files: vec![MessageFile::parse("it/a.ftl".into(), text)] };
        let mut findings = Vec::new();
        let valid = valid_messages(&folder, &BUILT_IN.originals, &mut findings);
        assert_eq!(
            Vec::from_iter(valid.iter().map(|(key, _text)| *key)),
            ["help", "stars-of-five", "language"]
        );
        let expected = [
            "it/a.ftl:2: error: unknown key `hlep`",
            "it/a.ftl:5: error: `stale` has no variable $eta; available: $age",
            "it/a.ftl:7: error: [uno] in `tickets` must be a number",
            "it/a.ftl:10: error: `from-price` needs a part in [brackets]",
            "it/a.ftl:11: error: `search` may contain only text",
            "it/a.ftl:12: error: terms are not supported",
            "it/a.ftl:13: error: invalid syntax",
            "it/a.ftl:14: error: `help` is already defined at it/a.ftl:1",
            "it/a.ftl:15: warning: `stars-of-five` does not use the variable $stars",
        ];
        assert_eq!(findings.len(), expected.len(), "{findings:#?}");
        for (finding, start) in findings.iter().zip(expected) {
            assert!(finding.to_string().starts_with(start), "{finding}");
        }
    }

    /// Returns the usable keys and the findings of one file.
    fn check(text: &str) -> (Vec<&'static str>, Vec<Finding>) {
        let folder = Folder { tag: "it", files: vec![MessageFile::parse("it/a.ftl".into(), text)] };
        let mut findings = Vec::new();
        let valid = valid_messages(&folder, &BUILT_IN.originals, &mut findings);
        (valid.into_iter().map(|(key, _text)| key).collect(), findings)
    }

    #[test]
    fn a_message_that_is_cut_off_is_skipped_and_tabs_indent() {
        let (keys, findings) = check(
            "help =\n    Aiuto\n    [e domande]\n\
            tickets = { $count ->\n\t[one] { $count } biglietto\n\t\t*[other] { $count } biglietti\n}\n\
            search = Cerca un\nevento\n\
            language = Lingua\n\
            my-bookings Prenotazioni\n",
        );
        assert_eq!(keys, ["tickets", "language"]);
        let expected = [(3, "`help` is cut off"), (9, "`search` is cut off"), (11, "invalid syntax")];
        assert_eq!(findings.len(), expected.len(), "{findings:#?}");
        for (finding, (line, start)) in findings.iter().zip(expected) {
            assert!(finding.line == Some(line) && finding.text.starts_with(start), "{finding}");
        }
    }

    #[test]
    fn every_mistake_of_a_long_file_has_its_line() {
        let lines: Vec<String> = (1..=5_000).map(|line| format!("k{line} = è")).collect();
        let (_keys, findings) = check(&lines.join("\r\n"));
        assert!(findings.iter().map(|finding| finding.line).eq((1..=5_000).map(Some)));
    }

    #[test]
    fn the_complete_languages_have_no_mistakes() {
        let mut findings = Vec::new();
        for folder in &BUILT_IN.folders[..crate::Language::ALL.len()] {
            valid_messages(folder, &BUILT_IN.originals, &mut findings);
        }
        assert!(findings.is_empty(), "{findings:#?}");
    }
}
