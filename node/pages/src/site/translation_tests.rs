//! Tests that every message exists in every language, that every key in use exists, and that no message is
//! unused.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use fluent_syntax::ast::{Entry, Expression, InlineExpression, Pattern, PatternElement};
use marquee_services::problem::kinds::by_code;
use marquee_state::catalog::entity::{Aid, EventKind, VenueKind};
use marquee_texts::{Language, message_files};

/// Prefixes of keys that are built at run time, such as `problem-` plus a code.
const DYNAMIC_KEY_PREFIXES: [&str; 7] =
    ["renewals-done-", "subscriber-import-", "map-label-", "problem-", "language-", "card-", "what-"];

/// Methods whose first argument is a message key.
const TRANSLATION_CALLS: [&str; 8] =
    [".t(", ".count(", ".count_with(", ".with(", ".with2(", ".with3(", ".cut(", ".cut_with("];

/// Source folders that use messages.
const SOURCE_DIRS: [&str; 14] = [
    "src",
    "../api/src",
    "../cluster/src/placement/self_repair",
    "../formats/src/forms",
    "../http/src",
    "../payments/src",
    "../services/src/catalog",
    "../services/src/operations",
    "../services/src/organizations",
    "../services/src/packages",
    "../services/src/pricing/terms",
    "../services/src/search/help",
    "../texts/src",
    "../views/src",
];

/// Words allowed in templates without translation.
const UNTRANSLATED_WORDS: [&str; 1] = ["Marquee"];

/// The structure of a message, which must match across languages.
#[derive(Debug, PartialEq, Eq)]
struct MessageShape {
    variables: BTreeSet<String>,
    /// Whether it has a span marked with brackets.
    is_cut: bool,
}

fn message_shapes(language: Language) -> BTreeMap<String, MessageShape> {
    let mut messages = BTreeMap::new();
    for (name, text) in message_files(language) {
        for entry in fluent_syntax::parser::parse(text).unwrap().body {
            if let Entry::Message(message) = entry {
                let pattern = message.value.expect("every message has a value");
                let mut shape = MessageShape { variables: BTreeSet::new(), is_cut: false };
                inspect_pattern(&pattern, &mut shape);
                let before = messages.insert(message.id.name.clone(), shape);
                assert_eq!(before, None, "{} is defined again in {name}", message.id.name);
            }
        }
    }
    messages
}

fn inspect_pattern(pattern: &Pattern<String>, shape: &mut MessageShape) {
    for element in &pattern.elements {
        match element {
            PatternElement::TextElement { value } => shape.is_cut |= value.contains('['),
            PatternElement::Placeable { expression: Expression::Inline(inline) } => {
                record_variable(inline, shape)
            }
            PatternElement::Placeable { expression: Expression::Select { selector, variants } } => {
                record_variable(selector, shape);
                variants.iter().for_each(|variant| inspect_pattern(&variant.value, shape));
            }
        }
    }
}

fn record_variable(inline: &InlineExpression<String>, shape: &mut MessageShape) {
    if let InlineExpression::VariableReference { id } = inline {
        shape.variables.insert(id.name.clone());
    }
}

fn read_source_files(folder: &str, extension: &str) -> Vec<(PathBuf, String)> {
    let mut found = Vec::new();
    let mut folders = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|found| found == extension) {
                let text = fs::read_to_string(&path).unwrap();
                found.push((path, text));
            }
        }
    }
    found
}

fn read_templates() -> impl Iterator<Item = (PathBuf, String)> {
    ["templates", "../payments/templates", "../views/templates"]
        .into_iter()
        .flat_map(|folder| read_source_files(folder, "html"))
}

/// Returns all templates and scripts, and the Rust code without tests and comments.
fn all_sources() -> Vec<(PathBuf, String)> {
    let code = SOURCE_DIRS
        .iter()
        .flat_map(|folder| read_source_files(folder, "rs"))
        .filter(|(path, _text)| !path.ends_with("translation_tests.rs"));
    let code = code.map(|(path, text)| {
        let end = text.find("#[cfg(test)]\nmod tests {").unwrap_or(text.len());
        let code = text[..end].lines().filter(|line| !line.trim_start().starts_with("//"));
        (path, code.collect::<Vec<_>>().join("\n"))
    });
    read_templates().chain(read_source_files("assets", "js")).chain(code).collect()
}

/// Returns the string literals that directly follow `before`.
fn literals_after<'t>(text: &'t str, before: &str) -> Vec<&'t str> {
    let follows = |(at, _found): (usize, &str)| text[at + before.len()..].trim_start().strip_prefix('"');
    let literals = text.match_indices(before).filter_map(follows);
    literals.filter_map(|rest| rest.split('"').next()).collect()
}

#[test]
fn every_language_has_every_message_with_the_same_variables() {
    let english = message_shapes(Language::English);
    assert!(english.len() > 200, "{}", english.len());
    for language in Language::ALL {
        let others = message_shapes(language);
        for (key, shape) in &english {
            assert_eq!(others.get(key), Some(shape), "{key} in {}", language.tag());
        }
        assert_eq!(others.len(), english.len(), "{} has messages that English lacks", language.tag());
    }
}

/// Variables that hold a fixed limit above 1, or a name.
const UNCOUNTED_VARIABLES: [&str; 3] = ["most", "max", "kind"];

/// Returns whether a text starts with a space and the plural of something that is counted.
fn starts_with_plural(language: Language, text: &str) -> bool {
    let plurals = match language {
        Language::English => {
            "buyers cents codes dates days documents entries errors events halls hours images minutes \
             nodes orders parties payments people performances places receipts replicas reservations \
             rows seats tables tickets venues violations weeks"
        }
        Language::German => {
            "Bestellungen Einträge Minuten Personen Plätze Plätzen Reihen Repliken Stellen Stunden Tage \
             Tagen Termine Tickets Tische Veranstaltungen Vorstellungen Wochen Zahlungen Zeilen"
        }
        Language::Spanish => {
            "butacas céntimos decimales días entradas eventos fechas filas funciones horas mesas \
             minutos nodos pagos pedidos personas plazas réplicas semanas veces"
        }
    };
    let ends_word = |letter: char| !letter.is_alphabetic() && !matches!(letter, '=' | '_');
    let word = text.strip_prefix(' ').and_then(|rest| rest.split(ends_word).next());
    plurals.split(' ').any(|plural| Some(plural) == word)
}

/// Returns whether a plural follows a variable outside a selection on that variable.
fn lacks_singular(language: Language, pattern: &Pattern<String>, selected: &[&str]) -> bool {
    pattern.elements.iter().enumerate().any(|(index, element)| {
        let PatternElement::Placeable { expression } = element else { return false };
        let (Expression::Inline(inline) | Expression::Select { selector: inline, .. }) = expression;
        let InlineExpression::VariableReference { id } = inline else { return false };
        if let Expression::Select { variants, .. } = expression {
            let mut inner = selected.to_vec();
            inner.push(id.name.as_str());
            return variants.iter().any(|variant| lacks_singular(language, &variant.value, &inner));
        }
        let Some(PatternElement::TextElement { value }) = pattern.elements.get(index + 1) else {
            return false;
        };
        !selected.contains(&id.name.as_str()) && starts_with_plural(language, value)
    })
}

#[test]
fn every_count_in_a_message_has_a_singular() {
    let mut found = Vec::new();
    for language in Language::ALL {
        let planted = (String::new(), "planted = { $n } seats { $n } Plätze { $n } butacas\n".to_owned());
        for (file, text) in message_files(language).into_iter().chain([planted]) {
            for entry in fluent_syntax::parser::parse(text).unwrap().body {
                if let Entry::Message(message) = entry
                    && lacks_singular(language, message.value.as_ref().unwrap(), &UNCOUNTED_VARIABLES)
                {
                    found.push(format!("{file}:{}", message.id.name));
                }
            }
        }
    }
    assert_eq!(found, [":planted"; 3], "select on the variable, with a [one] variant");
}

#[test]
fn every_count_in_an_english_string_has_a_singular() {
    let folders = [
        "src",
        "../src",
        "../api/src",
        "../cluster/src",
        "../formats/src",
        "../http/src",
        "../server/src",
        "../services/src",
        "../views/src",
    ];
    let mut found = Vec::new();
    for (path, text) in folders.into_iter().flat_map(|folder| read_source_files(folder, "rs")) {
        let file = path.strip_prefix(env!("CARGO_MANIFEST_DIR")).unwrap().to_string_lossy();
        // Texts in the hashed state cannot change.
        if file.contains("tests") || file.contains("hashed_text") {
            continue;
        }
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        for line in code.lines().filter(|line| !line.trim_start().starts_with("//")) {
            for (start, _brace) in line.match_indices('{') {
                let Some((name, rest)) = line[start + 1..].split_once('}') else { continue };
                let is_variable = name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
                let is_limit = UNCOUNTED_VARIABLES.contains(&name)
                    || ["at most ", "more than "].iter().any(|words| line[..start].ends_with(*words));
                if is_variable && !is_limit && starts_with_plural(Language::English, rest) {
                    found.push(format!("{file}: {}", line.trim()));
                }
            }
        }
    }
    assert!(found.is_empty(), "use `marquee_ledger::plural::counted`: {found:#?}");
}

/// Expressions that reduce a locale to one of the complete languages.
const LOCALE_LOSSES: [&str; 6] = [
    "language().tag()",
    "context.language",
    "Language::by_tag(",
    "Language::negotiate(",
    ".with_language(",
    "for_language(texts.language())",
];

/// The files that use them on purpose: for staff, or for invoices.
const COMPLETE_LANGUAGE_FILES: [&str; 7] = [
    "api/src/box_office/fields.rs",
    "views/src/accounting/document_pdf.rs",
    "http/src/caches/page_locale.rs",
    "services/src/accounting/documents.rs",
    "src/box_office/till.rs",
    "src/site/assets.rs",
    "tests.rs",
];

#[test]
fn no_code_loses_a_buyers_locale() {
    let folders = [
        "src",
        "../src",
        "../api/src",
        "../http/src",
        "../payments/src",
        "../server/src",
        "../services/src",
        "../views/src",
    ];
    let code = folders.into_iter().flat_map(|folder| read_source_files(folder, "rs"));
    let mut found = Vec::new();
    for (path, text) in code.chain(read_templates()) {
        let file = path.strip_prefix(env!("CARGO_MANIFEST_DIR")).unwrap().to_string_lossy();
        if !COMPLETE_LANGUAGE_FILES.iter().any(|exempt| file.contains(exempt)) {
            let losses = LOCALE_LOSSES.iter().filter(|loss| text.contains(**loss));
            found.extend(losses.map(|loss| format!("{file}: {loss}")));
        }
    }
    assert!(found.is_empty(), "use `Locale`, `Texts::tag` or `RequestContext::locale`: {found:#?}");
}

#[test]
fn every_key_that_is_used_exists() {
    let english = message_shapes(Language::English);
    let speaks = |path: &Path| {
        let path = path.to_string_lossy();
        [
            "/templates/",
            "/pages/src/",
            "/sandbox/",
            "/texts/",
            "/assets/",
            "/api/src/tickets/wallets/",
            "/views/src/",
        ]
        .iter()
        .any(|part| path.contains(part))
    };
    let mut used = 0;
    for (path, text) in all_sources().iter().filter(|(path, _text)| speaks(path)) {
        let is_script = path.extension().is_some_and(|extension| extension == "js");
        let asking: &[&str] =
            if is_script { &[" t(", "(t(", "{t(", "[t(", "!t("] } else { &TRANSLATION_CALLS };
        for key in asking.iter().flat_map(|asking| literals_after(text, asking)) {
            assert!(english.contains_key(key), "{key:?} of {}", path.display());
            used += 1;
        }
    }
    assert!(used > 150, "{used}");
}

#[test]
fn every_enum_value_has_a_message() {
    let english = message_shapes(Language::English);
    let events = EventKind::ALL.iter().map(|kind| kind.word());
    let venues = VenueKind::ALL.iter().map(|kind| ("venue", kind.word()));
    let aids = Aid::ALL.iter().map(|aid| ("aid", aid.word()));
    let events = events.flat_map(|word| [("kind", word), ("what", word)]);
    for (prefix, word) in events.chain(venues).chain(aids) {
        let key = format!("{prefix}-{}", word.replace('_', "-"));
        assert!(english.contains_key(&key), "{key}");
    }
}

#[test]
fn every_problem_message_has_an_explanation_and_a_known_code() {
    let english = message_shapes(Language::English);
    for key in english.keys().filter_map(|key| key.strip_prefix("problem-")) {
        // `sent-before` is not a problem code: forms use it for a reused idempotency key.
        if key.starts_with("search") || ["other", "sent-before"].contains(&key) || key.ends_with("-words") {
            continue;
        }
        assert!(english.contains_key(&format!("problem-{key}-words")), "{key} has no explanatory text");
        assert!(by_code(key).is_some(), "no problem has the code {key}");
    }
}

#[test]
fn no_message_is_unused() {
    let sources = all_sources();
    let words: BTreeSet<_> = sources
        .iter()
        .flat_map(|(_path, text)| literals_after(text, ".word("))
        .map(|prefix| format!("{prefix}-"))
        .collect();
    let quoted: BTreeSet<_> = sources.iter().flat_map(|(_path, text)| text.split('"')).collect();
    for key in message_shapes(Language::English).keys() {
        let is_made = DYNAMIC_KEY_PREFIXES.iter().any(|made| key.starts_with(made))
            || words.iter().any(|prefix| key.starts_with(prefix.as_str()));
        assert!(is_made || quoted.contains(key.as_str()), "{key} is used nowhere");
    }
}

#[test]
fn templates_contain_no_untranslated_text() {
    for (path, text) in read_templates() {
        let bare = strip_template_tags(&strip_width_block(&text));
        for said in bare.split('<').filter_map(|tag| tag.split_once('>')).map(|(_tag, said)| said) {
            let words =
                UNTRANSLATED_WORDS.iter().fold(said.to_owned(), |words, name| words.replace(name, ""));
            assert!(!words.contains(char::is_alphabetic), "{words:?} in {}", path.display());
        }
        for attribute in [" aria-label=", " placeholder=", " title=", " alt=", " data-busy="] {
            for said in literals_after(&bare, attribute) {
                assert!(!said.contains(char::is_alphabetic), "{said:?} in {}", path.display());
            }
        }
    }
}

/// Removes the `width` block, which holds a CSS class rather than text.
fn strip_width_block(template: &str) -> String {
    let mut parts = template.split("{% block width %}");
    let first = parts.next().unwrap_or_default();
    let others = parts.map(|part| part.split_once("{% endblock %}").map_or(part, |(_class, rest)| rest));
    std::iter::once(first).chain(others).collect()
}

/// Removes `{{ }}`, `{% %}` and `{# #}` from a template.
fn strip_template_tags(template: &str) -> String {
    let mut bare = String::new();
    let mut rest = template;
    while let Some(start) = rest.find("{{").into_iter().chain(rest.find("{%")).chain(rest.find("{#")).min() {
        bare.push_str(&rest[..start]);
        let end = match &rest[start..start + 2] {
            "{{" => "}}",
            "{%" => "%}",
            _comment => "#}",
        };
        let length = rest[start..].find(end).expect("every template tag is closed");
        rest = &rest[start + length + 2..];
    }
    bare + rest
}
