//! The labels and form options for a search's audience, time of day and accessibility.

use jiff::civil::Time;
use jiff::tz::TimeZone;
use marquee_search::query::{Audience, TimeOfDay};
use marquee_state::catalog::entity::Aid;
use marquee_texts::Texts;
use marquee_views::search::body::ConditionsBody;

const AUDIENCES: [Audience; 3] = [Audience::Children, Audience::Adults, Audience::AdultsOnly];
const TIMES: [TimeOfDay; 4] = [TimeOfDay::MORNING, TimeOfDay::AFTERNOON, TimeOfDay::NIGHT, TimeOfDay::LATE];

pub(super) struct ConditionOption {
    pub(super) value: String,
    pub(super) name: String,
    pub(super) is_chosen: bool,
}

/// Returns the labels that follow "Understood".
pub(super) fn labels(texts: Texts, conditions: &ConditionsBody) -> Vec<String> {
    let times = conditions.time_of_day.as_deref().and_then(TimeOfDay::parse);
    let audience = conditions.audience.as_deref().and_then(Audience::from_word);
    let labels = [
        times.map(|times| time_label(texts, times)),
        audience.map(|audience| audience_label(texts, audience)),
        conditions.accessibility.as_deref().map(|features| accessibility_label(texts, features)),
        conditions.available.then(|| texts.t("search-not-sold-out").into_owned()),
    ];
    labels.into_iter().flatten().collect()
}

pub(super) fn dropped_notice(texts: Texts, conditions: &ConditionsBody) -> Option<String> {
    let key =
        if conditions.dropped? == "words" { "search-dropped-words" } else { "search-dropped-conditions" };
    Some(texts.t(key).into_owned())
}

pub(super) fn audience_options(texts: Texts, chosen: &str) -> Vec<ConditionOption> {
    options(&AUDIENCES, Audience::from_word(chosen), |audience| audience_label(texts, audience))
}

pub(super) fn time_options(texts: Texts, chosen: &str) -> Vec<ConditionOption> {
    options(&TIMES, TimeOfDay::parse(chosen), |times| time_label(texts, times))
}

/// `chosen` can have several features, separated by commas.
pub(super) fn accessibility_options(texts: Texts, chosen: &str) -> Vec<ConditionOption> {
    let features: Vec<&str> =
        std::iter::once("wheelchair").chain(Aid::ALL.iter().map(|aid| aid.word())).collect();
    let is_valid = chosen.split(',').all(|word| features.contains(&word));
    options(&features, is_valid.then_some(chosen), |features| accessibility_label(texts, features))
}

/// Lists the usual values, and the chosen one if it is another.
fn options<T: Copy + PartialEq + ToString>(
    default: &[T],
    chosen: Option<T>,
    label: impl Fn(T) -> String,
) -> Vec<ConditionOption> {
    let all = default.iter().copied().chain(chosen.filter(|chosen| !default.contains(chosen)));
    all.map(|value| ConditionOption {
        value: value.to_string(),
        name: label(value),
        is_chosen: chosen == Some(value),
    })
    .collect()
}

fn accessibility_label(texts: Texts, features: &str) -> String {
    features.split(',').map(|feature| texts.word("aid", feature)).collect::<Vec<_>>().join(", ")
}

fn audience_label(texts: Texts, audience: Audience) -> String {
    let key = match audience {
        Audience::Aged(0) => "search-for-all-ages",
        Audience::Aged(age) => return texts.with("search-for-age", "age", age),
        Audience::Rated(age) => return texts.with("search-rated", "age", age),
        Audience::ParentalGuidance => "search-rated-pg",
        Audience::Adults => "search-for-adults",
        Audience::AdultsOnly => "search-for-adults-only",
        Audience::Children => "search-for-children",
    };
    texts.t(key).into_owned()
}

fn time_label(texts: Texts, times: TimeOfDay) -> String {
    let format = |time: Time| {
        let ms = time.duration_since(Time::midnight()).unsigned_abs().as_secs() * 1_000;
        texts.format_time(ms, &TimeZone::UTC, 0).time
    };
    match (times.earliest().map(format), times.latest().map(format)) {
        (Some(from), Some(to)) => texts.with2("search-time-between", "from", from, "to", to),
        (Some(from), None) => texts.with("search-time-from", "from", from),
        (None, Some(to)) => texts.with("search-time-until", "to", to),
        (None, None) => texts.t("search-time-any").into_owned(),
    }
}
