//! Translation modules for the hall editor. A page loads only the messages of its initial view; the rest load
//! with the scripts that use them.
//!
//! Messages are assigned to modules by scanning the scripts, so there are no lists to maintain.

use std::collections::BTreeMap;

use serde_json::json;

use super::js_modules::script_messages;
use super::language::Language;
use super::locale::Locale;
use super::used_keys::UsedMessageKeys;

/// File name suffix of the editor's message files.
pub(super) const EDITOR_FILE_SUFFIX: &str = "editor.ftl";

/// Generates a language's editor modules as pairs of file name prefix and JavaScript source. `hall-` covers
/// the initial view of the hall editor, `kills-` that of the page that takes seats off sale, and `tools-`
/// covers all other editor scripts.
pub fn editor_translation_modules(
    language: Language,
    hall: &UsedMessageKeys,
    kills: &UsedMessageKeys,
    all: &UsedMessageKeys,
) -> [(&'static str, String); 3] {
    let locale = Locale::closest_built_in(language.tag());
    let texts = script_messages(locale.data(), |file, _key| file.ends_with(EDITOR_FILE_SUFFIX));
    let module = |is_part: &dyn Fn(&str) -> bool| {
        let part: BTreeMap<_, _> = texts.iter().filter(|(key, _text)| is_part(key)).collect();
        format!("export default {};\n", json!(part))
    };
    [
        ("hall-", module(&|key| hall.contains(key))),
        ("kills-", module(&|key| kills.contains(key))),
        ("tools-", module(&|key| all.contains(key) && !hall.contains(key))),
    ]
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn each_module_has_the_messages_its_scripts_use() {
        let [mut hall, mut kills, mut all] =
            [UsedMessageKeys::default(), UsedMessageKeys::default(), UsedMessageKeys::default()];
        hall.scan_script("t(\"editor-dismiss\"); texts.word(\"editor-state\", state)");
        kills.scan_script("isGood ? t(\"kills-done\", { count }) : t(\"editor-dismiss\")");
        for script in ["t(\"editor-did-move\")", "t(\"editor-dismiss\")", "t(\"kills-done\")"] {
            all.scan_script(script);
        }
        for language in Language::ALL {
            let scripts = editor_translation_modules(language, &hall, &kills, &all);
            for (part, script) in &scripts {
                let keys: BTreeMap<String, Value> = serde_json::from_str(
                    script.trim_start_matches("export default ").trim_end_matches(";\n"),
                )
                .unwrap();
                let expected: &[&str] = match *part {
                    "hall-" => &[
                        "editor-dismiss",
                        "editor-state-changed",
                        "editor-state-saved",
                        "editor-state-saving",
                    ],
                    "kills-" => &["editor-dismiss", "kills-done"],
                    _tools => &["editor-did-move", "kills-done"],
                };
                assert_eq!(keys.keys().collect::<Vec<_>>(), expected, "{part} in {}", language.tag());
                assert!(!script.contains("[\"\""), "{part} in {}", language.tag());
            }
        }
    }
}
