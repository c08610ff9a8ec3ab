//! Finds the help articles for a question, on the pages and in the API.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use marquee_search::document::Kind;
use marquee_search::query::{
    Facets, Filters, Hit, MatchStrictness, PAGE_SIZE_MAX, Query, QueryInterpretation, Refusal, Results,
    SearchError, SearchOutcome, TextWithHighlights,
};
use marquee_search::questions::{ArticleMatch, QuestionIndex};
use marquee_search::text::QueryTooLong;
use marquee_texts::{Language, Locale, Texts};

use super::HelpArticle;
use super::articles::ALL;

/// A text that may also describe an event counts as a question if an article covers more than this share of it.
const QUESTION_COVERAGE: f32 = 0.5;
/// A sentence has at least this many stop words or words from the articles, or no other words.
const SENTENCE_WORDS_MIN: usize = 4;
/// Starts a cursor into ranked articles.
const CURSOR_PREFIX: &str = "help-";

/// One index for each built-in locale, starting with the complete languages.
static INDEXES: LazyLock<Vec<QuestionIndex>> =
    LazyLock::new(|| Locale::all_built_in().map(build_index).collect());

/// Returns the articles that answer a question in any supported language, best first.
#[must_use]
pub fn search_articles(question: &str) -> Vec<&'static HelpArticle> {
    rank(question).iter().map(|found| &ALL[found.article]).collect()
}

/// Like [`search_articles`], for the text of a catalog search. A text such as "jazz with friends" finds nothing.
#[must_use]
pub fn related_articles(text: &str) -> Vec<&'static HelpArticle> {
    let ranked = rank(text);
    let coverage_min = if is_sentence(text) { 0.0 } else { QUESTION_COVERAGE };
    let is_question = coverage(&ranked) > coverage_min;
    ranked.iter().filter(|_found| is_question).map(|found| &ALL[found.article]).collect()
}

/// Runs `search_index`. If the catalog has no good match and the text is a question, returns the ranked articles instead,
/// because the index requires most words and has only English summaries.
pub(in crate::search) fn search_with_articles(
    query: &Query,
    search_index: impl FnOnce(&Query) -> Result<SearchOutcome, SearchError>,
) -> Result<SearchOutcome, SearchError> {
    let kinds = &query.filters.kinds;
    let allows_articles = (kinds.is_empty() || kinds.contains(&Kind::Help))
        && query.filters == Filters { kinds: kinds.clone(), ..Filters::default() };
    let is_help_only = *kinds == BTreeSet::from([Kind::Help]);
    let offset = query.cursor.as_deref().map_or(Some(0), |cursor| parse_cursor(query, cursor));
    // A text that starts with a quote is a phrase search, which only the index supports.
    let ranked = if allows_articles && !query.text.starts_with('"') { rank(&query.text) } else { Vec::new() };
    let is_covered = coverage(&ranked) > QUESTION_COVERAGE;
    let has_answer = !ranked.is_empty() && (is_help_only || is_covered || is_sentence(&query.text));
    let Some(offset) = offset.filter(|_offset| has_answer) else { return search_index(query) };

    let mut outcome = match search_index(&Query { facets: true, cursor: None, ..query.clone() }) {
        // A question can have more words than the index accepts.
        Err(SearchError::Refused(Refusal::Text(QueryTooLong::TooManyWords { .. }))) if is_help_only => {
            return Ok(results_page(query, &ranked, offset, &[]).into());
        }
        result => result?,
    };
    let found = &mut outcome.results;
    let has_catalog_match =
        found.facets.iter().flat_map(|facets| facets.kinds.keys()).any(|kind| *kind != Kind::Help);
    let is_weak_match = is_covered && found.effort >= MatchStrictness::Fuzzy;
    let has_place_or_date = found.understood.place.is_some() || found.understood.dates.is_some();
    // "Do children need a ticket?" is a question, but "something for my kids in the morning" is not.
    let has_condition = outcome.conditions.audience.is_some() || outcome.conditions.time_of_day.is_some();
    let has_own_words = is_covered && !found.understood.text.is_empty();
    let is_question =
        !has_place_or_date && (has_own_words || !has_condition) && (!has_catalog_match || is_weak_match);
    if is_help_only || is_question {
        return Ok(results_page(query, &ranked, offset, &found.hits).into());
    }
    if query.cursor.is_some() {
        return Err(Refusal::Cursor.into());
    }
    found.facets = found.facets.take().filter(|_facets| query.facets);
    Ok(outcome)
}

fn build_index(locale: Locale) -> QuestionIndex {
    // This includes the operator's texts.
    let texts = Texts::for_tag(locale.tag());
    let mut index = QuestionIndex::new(locale.tag(), &texts.t("help-stop-words"), &texts.t("help-synonyms"));
    for article in ALL {
        index.add_article(
            &article.title(texts),
            &article.plain_text(texts, true),
            &texts.t(article.keywords),
        );
    }
    index
}

/// Searches the language that has most of the question's words. In a tie, a complete language with an answer comes
/// first, and then the best score decides.
fn rank(question: &str) -> Vec<ArticleMatch> {
    let counts: Vec<usize> = INDEXES.iter().map(|index| index.known_word_count(question)).collect();
    let likeliest = (0..counts.len()).filter(|at| counts.get(*at) == counts.iter().max());
    let best_score = |ranked: &[ArticleMatch]| ranked.first().map_or(0.0, |best| best.score);
    likeliest
        .map(|at| (at < Language::ALL.len(), INDEXES[at].search(question)))
        .filter(|(_is_complete, ranked)| !ranked.is_empty())
        .max_by(|one, other| one.0.cmp(&other.0).then(best_score(&one.1).total_cmp(&best_score(&other.1))))
        .map(|(_is_complete, ranked)| ranked)
        .unwrap_or_default()
}

/// Distinguishes a question from the name of an event that the catalog lacks.
fn is_sentence(text: &str) -> bool {
    let known_min = text.split_whitespace().count().clamp(2, SENTENCE_WORDS_MIN);
    INDEXES.iter().any(|index| index.known_word_count(text) >= known_min)
}

fn coverage(ranked: &[ArticleMatch]) -> f32 {
    ranked.iter().map(|found| found.coverage).fold(0.0, f32::max)
}

fn cursor_prefix(query: &Query) -> String {
    format!("{CURSOR_PREFIX}{}-", &blake3::hash(query.text.as_bytes()).to_hex()[..8])
}

fn parse_cursor(query: &Query, cursor: &str) -> Option<usize> {
    cursor.strip_prefix(&cursor_prefix(query))?.parse().ok()
}

/// Builds one page of articles. Those that the index also found keep its highlights.
fn results_page(query: &Query, ranked: &[ArticleMatch], offset: usize, indexed: &[Hit]) -> Results {
    let page = ranked.iter().skip(offset).take(query.limit.clamp(1, PAGE_SIZE_MAX)).map(build_hit);
    let hits: Vec<Hit> =
        page.map(|hit| indexed.iter().find(|known| known.key == hit.key).cloned().unwrap_or(hit)).collect();
    let end = offset + hits.len();
    let facets = Facets { kinds: BTreeMap::from([(Kind::Help, ranked.len())]), ..Facets::default() };
    Results {
        hits,
        total: ranked.len(),
        facets: query.facets.then_some(facets),
        understood: QueryInterpretation { text: query.text.clone(), ..QueryInterpretation::default() },
        effort: MatchStrictness::Partial,
        did_you_mean: None,
        next: (end < ranked.len()).then(|| format!("{}{end}", cursor_prefix(query))),
    }
}

fn build_hit(found: &ArticleMatch) -> Hit {
    let article = &ALL[found.article];
    let unmarked = |text: &str| TextWithHighlights { text: text.to_owned(), marks: Vec::new() };
    Hit {
        key: article.document_key(),
        kind: Kind::Help,
        title: unmarked(article.entry.title),
        people: Vec::new(),
        genres: Vec::new(),
        place: None,
        next_start: None,
        distance_km: None,
        prices: None,
        rating: 0.0,
        score: found.score,
        snippet: Some(unmarked(article.entry.about)),
    }
}
