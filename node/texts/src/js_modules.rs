//! Generates JavaScript modules, which browsers cache indefinitely, from the `scripts.ftl` files.
//!
//! Browsers have their own plural rules and formatters, so each message is sent as a list of parts that
//! `assets/texts.js` assembles: a string, `["name"]` for an argument, or
//! `["count", {"one": [...], "other": [...]}]` for a plural. A plural of another language than its module's has that
//! language's tag as a third element.
//!
//! The modules hold only built-in messages, so that every node of a release serves the same ones. A page carries the
//! operator's messages itself, and its scripts therefore work with any node.

use std::collections::BTreeMap;

use fluent_syntax::ast::{Expression, InlineExpression, PatternElement, VariantKey};
use fluent_syntax::unicode::unescape_unicode_to_string;
use serde_json::{Value, json};

use super::coverage::is_for_buyers;
use super::editor::EDITOR_FILE_SUFFIX;
use super::locale::Locale;
use super::registry::{BUILT_IN, LocaleData, Message, Pattern};
use super::used_keys::UsedMessageKeys;

/// File name suffix of the message files that are sent to browsers.
const SCRIPT_FILE_SUFFIX: &str = "scripts.ftl";

/// Prefixes of keys in other files that scripts also use.
const SHARED_KEY_PREFIXES: [&str; 15] = [
    "concession-",
    "problem-seats-taken",
    "problem-none-side-by-side",
    "problem-area-full",
    "problem-ticket-limit",
    "problem-too-many-holds",
    "problem-too-much-unpaid",
    "problem-not-on-sale-yet",
    "problem-sale-over",
    "problem-sales-paused",
    "problem-performance-cancelled",
    "problem-rate-limited",
    "problem-overloaded",
    "problem-hold-lapsed",
    "problem-csrf-token-wrong",
];

/// The HTML elements with a locale's messages from the operator's directory.
pub(crate) struct InlineMessages {
    buyers: String,
    staff: String,
}

impl Locale {
    /// Generates the modules as pairs of name prefix and source: one with the messages for all pages, and `seats-`
    /// with the additional ones for the seat map.
    #[must_use]
    pub fn translation_modules(
        self,
        everywhere: &UsedMessageKeys,
        seats: &UsedMessageKeys,
    ) -> [(&'static str, String); 2] {
        let texts = script_messages(self.data(), is_sent_to_browser);
        let module = |is_part: &dyn Fn(&str) -> bool| {
            let part: BTreeMap<_, _> = texts.iter().filter(|(key, _text)| is_part(key)).collect();
            format!("export default {};\n", json!(part))
        };
        [
            ("", module(&|key| everywhere.contains(key))),
            ("seats-", module(&|key| seats.contains(key) && !everywhere.contains(key))),
        ]
    }

    /// Returns the tag of the built-in modules that this locale's pages load.
    #[must_use]
    pub fn module_tag(self) -> &'static str {
        self.data().base
    }

    /// Returns the HTML element that passes the operator's messages to `assets/texts.js`. It is empty if the
    /// built-in modules are enough.
    #[must_use]
    pub fn inline_script_messages(self, is_staff_page: bool) -> &'static str {
        let data = self.data();
        let inline = data.inline.get_or_init(|| InlineMessages {
            buyers: inline_element(data, |file, key| is_sent_to_browser(file, key) && is_for_buyers(key)),
            staff: inline_element(data, |file, key| {
                is_sent_to_browser(file, key) || file.ends_with(EDITOR_FILE_SUFFIX)
            }),
        });
        if is_staff_page { &inline.staff } else { &inline.buyers }
    }
}

/// Returns the messages that `is_selected` accepts by the name of their English file and their key.
pub(super) fn script_messages(
    locale: &LocaleData,
    is_selected: fn(&str, &str) -> bool,
) -> BTreeMap<&'static str, Value> {
    let to_json = |message: Message| {
        pattern_to_json(message.pattern, Some(message.layer.tag).filter(|tag| *tag != locale.base))
    };
    let selected = BUILT_IN.originals.iter().filter(|(key, original)| is_selected(original.file, key));
    selected.map(|(key, _original)| (*key, to_json(locale.messages[key]))).collect()
}

fn inline_element(locale: &LocaleData, is_selected: fn(&str, &str) -> bool) -> String {
    let mut messages = script_messages(locale, is_selected);
    messages.retain(|key, _message| !locale.messages[key].layer.is_built_in);
    if messages.is_empty() && locale.base == locale.tag {
        return String::new();
    }
    // No text can end the element.
    let data = json!([locale.base, messages]).to_string().replace('<', "\\u003c");
    format!("<script type=\"application/json\" id=\"operator-texts\">{data}</script>")
}

fn is_sent_to_browser(file: &str, key: &str) -> bool {
    file.ends_with(SCRIPT_FILE_SUFFIX) || SHARED_KEY_PREFIXES.iter().any(|shared| key.starts_with(shared))
}

/// `plurals` is the language of the plural rules, unless it is the module's.
fn pattern_to_json(pattern: &Pattern, plurals: Option<&str>) -> Value {
    let parts: Vec<_> = pattern.elements.iter().map(|element| element_to_json(element, plurals)).collect();
    // Most messages are plain strings.
    match parts.as_slice() {
        [Value::String(text)] => json!(text),
        _several => json!(parts),
    }
}

fn element_to_json(element: &PatternElement<&'static str>, plurals: Option<&str>) -> Value {
    match element {
        PatternElement::TextElement { value } => json!(value),
        PatternElement::Placeable {
            expression: Expression::Inline(InlineExpression::StringLiteral { value }),
        } => {
            json!(unescape_unicode_to_string(value))
        }
        PatternElement::Placeable { expression: Expression::Inline(inline) } => {
            json!([argument_name(inline)])
        }
        PatternElement::Placeable { expression: Expression::Select { selector, variants } } => {
            let mut by_key = BTreeMap::new();
            for variant in variants {
                let (VariantKey::Identifier { name: key } | VariantKey::NumberLiteral { value: key }) =
                    variant.key;
                let value = pattern_to_json(&variant.value, plurals);
                // Scripts always fall back to `other`.
                if variant.default {
                    by_key.entry("other").or_insert_with(|| value.clone());
                }
                by_key.insert(key, value);
            }
            let mut parts = vec![json!(argument_name(selector)), json!(by_key)];
            parts.extend(plurals.map(Value::from));
            Value::Array(parts)
        }
    }
}

/// Returns the argument's name. The check rejects messages with any other kind of expression here.
fn argument_name<'s>(inline: &InlineExpression<&'s str>) -> &'s str {
    if let InlineExpression::VariableReference { id } = inline { id.name } else { "" }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::Language;
    use crate::message_files::MessageFile;
    use crate::registry::tests::locale_with;

    #[test]
    fn messages_become_parts() {
        let text = "one = { $count ->\n    [one] { $count } ticket\n   *[other] { $count } tickets for { $name }\n}\n\
            two = Seats\nthree = a{ \"\\u00A0\" }b\n";
        let file = MessageFile::parse(String::new(), text);
        let shown: Vec<_> =
            file.messages().map(|message| pattern_to_json(message.value.as_ref().unwrap(), None)).collect();
        let counted = json!([["count", { "one": [["count"], " ticket"], "other": [["count"], " tickets for ", ["name"]] }]]);
        assert_eq!(shown, [counted, json!("Seats"), json!(["a", "\u{a0}", "b"])]);
    }

    #[test]
    fn a_page_carries_only_the_operators_messages_with_their_plural_rules() {
        let files = [(
            "pl",
            "no-connection = </script>\nseats-free = { $count ->\n [one] A\n *[many] B\n}\nhelp = Pomoc",
        )];
        assert_eq!(inline_element(locale_with("en", &files), is_sent_to_browser), "");
        let data = r#"["en",{"no-connection":"\u003c/script>","seats-free":[["count",{"many":"B","one":"A","other":"B"},"pl"]]}]"#;
        assert_eq!(
            inline_element(locale_with("pl", &files), is_sent_to_browser),
            format!("<script type=\"application/json\" id=\"operator-texts\">{data}</script>")
        );
    }

    #[test]
    fn script_messages_use_only_supported_syntax() {
        for language in Language::ALL {
            for (key, message) in script_messages(Locale::from(language).data(), is_sent_to_browser) {
                let text = message.to_string();
                assert!(!text.contains("[\"\""), "{key} in {}", language.tag());
                assert_eq!(
                    text.contains("\"one\":"),
                    text.contains("\"other\":"),
                    "{key} in {}",
                    language.tag()
                );
            }
        }
    }
}
