//! The messages and formats of each locale: the built-in ones, and those of the operator's directory.

use std::cell::Cell;
use std::collections::HashMap;
use std::io;
use std::path::Path;
use std::sync::{LazyLock, OnceLock};

use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::types::{FluentNumber, FluentNumberOptions};
use fluent_bundle::{FluentArgs, FluentResource, FluentValue};
use fluent_syntax::ast;

use crate::check::{Finding, valid_messages};
use crate::date_time::{DateTimeFormatters, has_date_formats};
use crate::js_modules::InlineMessages;
use crate::language::Language;
use crate::language_tags::LanguageTag;
use crate::message_files::{Folder, built_in_folders, read_directory};
use crate::numbers::NumberFormatters;

/// The key of a locale's name in the language menu.
const NAME_KEY: &str = "locale-name";

pub(crate) type Pattern = ast::Pattern<&'static str>;

pub(crate) static BUILT_IN: LazyLock<BuiltIn> = LazyLock::new(BuiltIn::load);
static INSTALLED: OnceLock<Vec<LocaleData>> = OnceLock::new();

thread_local! {
    /// The reader's number formats while a message is formatted. Fluent's formatter cannot capture them.
    static READER_NUMBERS: Cell<Option<&'static NumberFormatters>> = const { Cell::new(None) };
}

/// The languages of this release.
pub(crate) struct BuiltIn {
    pub(crate) folders: Vec<Folder>,
    pub(crate) originals: HashMap<&'static str, Original>,
    layers: Vec<&'static Layer>,
    pub(crate) locales: Vec<LocaleData>,
}

/// An English message, which defines a key and its variables.
pub(crate) struct Original {
    /// The name of its file, such as `buying.ftl`.
    pub(crate) file: &'static str,
    pub(crate) pattern: &'static Pattern,
}

/// The usable messages of one folder.
pub(crate) struct Layer {
    pub(crate) tag: &'static str,
    pub(crate) is_built_in: bool,
    pub(crate) messages: Vec<(&'static str, &'static Pattern)>,
    /// Supplies the plural rules. It holds no messages, because none refers to another.
    bundle: FluentBundle<FluentResource>,
}

/// A message and its source, whose plural rules it follows.
#[derive(Clone, Copy)]
pub(crate) struct Message {
    pub(crate) pattern: &'static Pattern,
    pub(crate) layer: &'static Layer,
}

/// Everything that a reader of one locale gets.
pub(crate) struct LocaleData {
    pub(crate) tag: &'static str,
    pub(crate) parsed_tag: LanguageTag<'static>,
    /// The closest built-in locale.
    pub(crate) base: &'static str,
    /// Includes the fallbacks.
    pub(crate) messages: HashMap<&'static str, Message>,
    pub(crate) numbers: NumberFormatters,
    pub(crate) dates: DateTimeFormatters,
    pub(crate) inline: OnceLock<InlineMessages>,
}

/// Adds the languages and texts of an operator's directory to this process, and returns its mistakes. Call it at
/// startup, before any text is formatted. Only the first directory takes effect.
///
/// # Errors
/// Fails if the directory cannot be listed.
pub fn install_languages(directory: &Path) -> io::Result<Vec<Finding>> {
    let mut findings = Vec::new();
    let folders = read_directory(directory, &mut findings)?;
    let locales = BUILT_IN.extended(&folders, &mut findings);
    INSTALLED.get_or_init(|| locales);
    Ok(findings)
}

/// Returns the locales in effect, starting with English.
pub(crate) fn installed_locales() -> &'static [LocaleData] {
    INSTALLED.get().unwrap_or_else(|| &BUILT_IN.locales)
}

impl BuiltIn {
    fn load() -> Self {
        let folders = built_in_folders();
        let mut originals = HashMap::new();
        for file in &folders[0].files {
            let name: &'static str = file.name().to_owned().leak();
            for message in file.messages() {
                let original = message.value.as_ref().map(|pattern| Original { file: name, pattern });
                originals.extend(original.map(|original| (message.id.name, original)));
            }
        }
        let to_layer = |folder: &Folder| {
            // Tests check the complete languages. The others may have messages that a change has outdated.
            let messages = if Language::by_tag(folder.tag).is_some() {
                let all = folder.files.iter().flat_map(|file| file.messages());
                all.filter_map(|message| Some((message.id.name, message.value.as_ref()?))).collect()
            } else {
                valid_messages(folder, &originals, &mut Vec::new())
            };
            Layer::leak(folder.tag, true, messages)
        };
        let layers: Vec<_> = folders.iter().map(to_layer).collect();
        let locales = combine(&layers);
        Self { folders, originals, layers, locales }
    }

    /// Returns the locales that result from adding an operator's folders.
    pub(crate) fn extended(&self, folders: &[Folder], findings: &mut Vec<Finding>) -> Vec<LocaleData> {
        let mut layers = self.layers.clone();
        for folder in folders {
            let messages = valid_messages(folder, &self.originals, findings);
            let is_new = layers.iter().all(|layer| layer.tag != folder.tag);
            if is_new && messages.iter().all(|(key, _pattern)| *key != NAME_KEY) {
                let text = format!("define `{NAME_KEY}`, or the language menu shows \"{}\"", folder.tag);
                findings.extend(folder.files.first().map(|file| Finding::warning(&file.path, None, text)));
            }
            if !has_date_formats(folder.tag) {
                let text = format!("there are no date formats for `{}`, so dates are in English", folder.tag);
                findings.extend(folder.files.first().map(|file| Finding::warning(&file.path, None, text)));
            }
            layers.push(Layer::leak(folder.tag, false, messages));
        }
        combine(&layers)
    }
}

/// Builds a locale for each tag. Of two layers with the same tag, the later one takes precedence.
fn combine(layers: &[&'static Layer]) -> Vec<LocaleData> {
    let offered: Vec<_> = layers.iter().map(|layer| LanguageTag::parse(layer.tag)).collect();
    let mut locales = Vec::<LocaleData>::new();
    for tag in layers.iter().map(|layer| layer.tag) {
        if locales.iter().any(|locale| locale.tag == tag) {
            continue;
        }
        let parsed_tag = LanguageTag::parse(tag);
        let related = parsed_tag.closest_first(&offered, |other| other).into_iter().map(|other| other.text);
        let mut fallbacks: Vec<&str> = related.chain([Language::English.tag()]).collect();
        fallbacks.dedup();
        let mut messages = HashMap::new();
        let mut base = tag;
        for fallback in fallbacks.into_iter().rev() {
            for &layer in layers.iter().filter(|layer| layer.tag == fallback) {
                messages
                    .extend(layer.messages.iter().map(|&(key, pattern)| (key, Message { pattern, layer })));
                if layer.is_built_in {
                    base = layer.tag;
                }
            }
        }
        let numbers = NumberFormatters::new(tag);
        let dates = DateTimeFormatters::new(tag);
        locales.push(LocaleData { tag, parsed_tag, base, messages, numbers, dates, inline: OnceLock::new() });
    }
    locales
}

impl Layer {
    fn leak(
        tag: &'static str,
        is_built_in: bool,
        messages: Vec<(&'static str, &'static Pattern)>,
    ) -> &'static Self {
        let mut bundle = FluentBundle::new_concurrent(vec![tag.parse().unwrap_or_default()]);
        // Unicode isolation marks are not needed, because pages set `dir` on mixed-direction text.
        bundle.set_use_isolating(false);
        bundle.set_formatter(Some(|value, _memoizer| format_integer(value)));
        Box::leak(Box::new(Self { tag, is_built_in, messages, bundle }))
    }
}

impl LocaleData {
    /// Formats a message, or returns `None` if the key does not exist.
    pub(crate) fn format(&'static self, key: &str, arguments: &FluentArgs<'_>) -> Option<String> {
        let Message { pattern, layer } = *self.messages.get(key)?;
        READER_NUMBERS.set(Some(&self.numbers));
        let mut errors = Vec::new();
        let text = layer.bundle.format_pattern(pattern, Some(arguments), &mut errors);
        if !errors.is_empty() {
            tracing::warn!(
                key,
                language = layer.tag,
                ?errors,
                "failed to format a message; an argument may be missing"
            );
        }
        Some(text.into_owned())
    }

    /// Returns the name for the language menu. It is never that of a fallback.
    pub(crate) fn name(&'static self) -> String {
        let is_named = self.messages.get(NAME_KEY).is_some_and(|message| message.layer.tag == self.tag);
        let name = self.format(NAME_KEY, &FluentArgs::new()).filter(|_name| is_named);
        name.unwrap_or_else(|| self.tag.to_owned())
    }
}

/// Converts formatted text to an argument. Text never selects a plural form, so a plain integer becomes a number
/// that is written unchanged.
pub(crate) fn text_argument(text: String) -> FluentValue<'static> {
    match text.parse::<i32>() {
        Ok(number) if number.to_string() == text => {
            let options = FluentNumberOptions { use_grouping: false, ..FluentNumberOptions::default() };
            FluentNumber::new(number.into(), options).into()
        }
        Ok(_) | Err(_) => text.into(),
    }
}

/// Formats a count with digit grouping.
fn format_integer(value: &FluentValue<'_>) -> Option<String> {
    let FluentValue::Number(number) = value else { return None };
    let numbers = READER_NUMBERS.get()?;
    (number.options.use_grouping && number.value.fract() == 0.0).then(|| numbers.grouped(number.value as i64))
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::message_files::MessageFile;

    /// Returns one of the locales that result from an operator's folders, each with one file.
    pub(crate) fn locale_with(tag: &str, files: &[(&'static str, &str)]) -> &'static LocaleData {
        let to_folder = |&(tag, text): &(&'static str, &str)| Folder {
            tag,
            files: vec![MessageFile::parse(format!("{tag}/a.ftl"), text)],
        };
        let folders: Vec<_> = files.iter().map(to_folder).collect();
        let locales: &'static [LocaleData] = BUILT_IN.extended(&folders, &mut Vec::new()).leak();
        locales.iter().find(|locale| locale.tag == tag).unwrap()
    }

    fn format(locale: &'static LocaleData, key: &str, count: impl Into<FluentValue<'static>>) -> String {
        let mut arguments = FluentArgs::new();
        arguments.set("count", count);
        locale.format(key, &arguments).unwrap()
    }

    #[test]
    fn a_fallback_keeps_its_own_plural_rules() {
        // In Russian, 21 is singular.
        let days =
            "days = { $count ->\n [one] { $count } день\n [few] { $count } дня\n *[other] { $count } дней\n}";
        let russian = locale_with("ru", &[("ru", days)]);
        assert_eq!(format(russian, "days", 21), "21 день");
        assert_eq!(format(russian, "tickets", 21), "21 tickets");
        assert_eq!(format(russian, "tickets", 12_000), "12\u{a0}000 tickets");
        assert_eq!(format(russian, "days", text_argument("2023".to_owned())), "2023 дня");
        assert_eq!(format(russian, "days", text_argument("007".to_owned())), "007 дней");
    }

    #[test]
    fn a_locale_falls_back_to_its_language_and_then_to_english() {
        let files = [("de", "help = Fragen"), ("de-CH", "search = Sueche"), ("en", "help = FAQ"), ("it", "")];
        let texts = |tag| ["help", "search", "language"].map(|key| format(locale_with(tag, &files), key, 0));
        assert_eq!(texts("de-CH"), ["Fragen", "Sueche", "Sprache"]);
        assert_eq!(texts("en"), ["FAQ", "Search", "Language"]);
        assert_eq!(texts("it"), ["FAQ", "Search", "Language"]);
        assert_eq!(texts("es")[0], "Ayuda");
        assert_eq!(["de", "de-CH"].map(|tag| locale_with(tag, &files).name()), ["Deutsch", "de-CH"]);
    }

    #[test]
    fn a_locale_falls_back_to_another_region_before_english() {
        let files = [("pt-PT", "help = Apoio"), ("pt-AO", ""), ("it-CH", "help = Aiuto"), ("it-SM", "")];
        let text = |tag, key| format(locale_with(tag, &files), key, 2);
        assert_eq!([text("pt-AO", "help"), text("pt-PT", "tickets")], ["Apoio", "2 ingressos"]);
        assert_eq!([text("pt-BR", "help"), text("it-SM", "help")], ["Ajuda", "Aiuto"]);
        assert_eq!(locale_with("pt-PT", &files).base, "pt-BR");
    }

    #[test]
    fn a_language_without_date_formats_is_reported() {
        let folders = ["tl", "tlh"].map(|tag| Folder {
            tag,
            files: vec![MessageFile::parse(format!("{tag}/a.ftl"), "locale-name = A")],
        });
        let mut findings = Vec::new();
        BUILT_IN.extended(&folders, &mut findings);
        assert_eq!(
            Vec::from_iter(findings.iter().map(Finding::to_string)),
            ["tlh/a.ftl: warning: there are no date formats for `tlh`, so dates are in English"]
        );
    }
}
