//! Ranks a few dozen articles for a question in everyday language, such as "my tickets never arrived".
//!
//! No word is required. Each word of the question adds the weight of its best match in an article, which is higher in
//! the title and the keywords, and lower if many articles have the word. Words are compared by their stems, after
//! replacing synonyms. An unknown word is tried as a typo, a prefix and a compound.

use std::collections::{BTreeMap, BTreeSet};

use tantivy::tokenizer::{Language, RawTokenizer, Stemmer, TextAnalyzer};

use crate::analysis::split_words;
use crate::expand::typos_max;

/// Further words of a question are ignored.
const QUESTION_WORDS_MAX: usize = 60;
const TEXT_WEIGHT: f32 = 1.0;
const TITLE_WEIGHT: f32 = 2.0;
const KEYWORD_WEIGHT: f32 = 3.0;
/// Weight of each word of a phrase, so that a phrase outweighs a single keyword.
const PHRASE_WEIGHT: f32 = 2.2;
/// Factor for a word that was corrected, completed or split.
const GUESS_FACTOR: f32 = 0.7;
/// Minimum length of a correction, of a prefix, and of a compound's part.
const PART_BYTES_MIN: usize = 5;
/// Articles with less than this share of the best score are left out.
const SCORE_SHARE_MIN: f32 = 0.3;

/// The searchable articles of one language.
pub struct QuestionIndex {
    stemmer: TextAnalyzer,
    stop_words: BTreeSet<String>,
    /// Maps a stem to the first stem of its group.
    synonyms: BTreeMap<String, String>,
    /// Maps each indexed word to its term: the stem, after replacing synonyms.
    vocabulary: BTreeMap<String, String>,
    /// The weight of each term, by article.
    terms: BTreeMap<String, BTreeMap<usize, f32>>,
    phrases: Vec<Phrase>,
    article_count: usize,
}

/// An article that matches a question.
#[derive(Debug, Clone, Copy)]
pub struct ArticleMatch {
    /// The article's position in the order of [`QuestionIndex::add_article`].
    pub article: usize,
    /// Higher is better.
    pub score: f32,
    /// The share of the question's words, without stop words, that match keywords without a correction.
    pub coverage: f32,
}

struct Phrase {
    article: usize,
    terms: Vec<String>,
    is_consecutive: bool,
}

struct QuestionWord {
    term: String,
    is_stop_word: bool,
    is_guess: bool,
}

impl QuestionIndex {
    /// Creates an empty index. The tags `de`, `es`, `fr` and `pt-BR` select their stemmers, and any other the English
    /// one. Commas separate the groups of `synonyms`.
    #[must_use]
    pub fn new(language_tag: &str, stop_words: &str, synonyms: &str) -> Self {
        let language = match language_tag {
            "de" => Language::German,
            "es" => Language::Spanish,
            "fr" => Language::French,
            "pt-BR" => Language::Portuguese,
            _other => Language::English,
        };
        let mut index = Self {
            stemmer: TextAnalyzer::builder(RawTokenizer::default()).filter(Stemmer::new(language)).build(),
            stop_words: split_words(stop_words).into_iter().collect(),
            synonyms: BTreeMap::new(),
            vocabulary: BTreeMap::new(),
            terms: BTreeMap::new(),
            phrases: Vec::new(),
            article_count: 0,
        };
        for group in synonyms.split(',').map(split_words) {
            for word in &group {
                let term = index.term(&group[0]);
                index.synonyms.insert(index.stem(word), term.clone());
                index.vocabulary.insert(word.clone(), term);
            }
        }
        index
    }

    /// Adds an article. Commas separate its `keywords`. A keyword of several words matches them in any order and at any
    /// distance, unless it has a stop word, as in "log in".
    pub fn add_article(&mut self, title: &str, text: &str, keywords: &str) {
        self.add_words(&split_words(title), TITLE_WEIGHT);
        self.add_words(&split_words(text), TEXT_WEIGHT);
        for words in keywords.split(',').map(split_words) {
            if words.len() < 2 {
                self.add_words(&words, KEYWORD_WEIGHT);
                continue;
            }
            self.add_words(&words, TEXT_WEIGHT);
            self.phrases.push(Phrase {
                article: self.article_count,
                terms: words.iter().map(|word| self.term(word)).collect(),
                is_consecutive: words.iter().any(|word| self.stop_words.contains(word)),
            });
        }
        self.article_count += 1;
    }

    /// Counts the question's words that this index has, which indicates the question's language.
    #[must_use]
    pub fn known_word_count(&self, question: &str) -> usize {
        let words = split_words(question).into_iter().take(QUESTION_WORDS_MAX);
        words.filter(|word| self.stop_words.contains(word) || self.vocabulary.contains_key(word)).count()
    }

    /// Returns the matching articles, best first.
    #[must_use]
    pub fn search(&self, question: &str) -> Vec<ArticleMatch> {
        let words: Vec<QuestionWord> = split_words(question)
            .iter()
            .take(QUESTION_WORDS_MAX)
            .flat_map(|word| self.interpret(word))
            .collect();
        let mut found: Vec<_> = (0..self.article_count).map(|article| self.score(article, &words)).collect();
        found.sort_by(|one, other| other.score.total_cmp(&one.score));
        let score_min = found.first().map_or(0.0, |best| best.score * SCORE_SHARE_MIN);
        found.retain(|article| article.score > score_min);
        found
    }

    fn score(&self, article: usize, words: &[QuestionWord]) -> ArticleMatch {
        let phrases =
            self.phrases.iter().filter(|phrase| phrase.article == article && phrase.occurs_in(words));
        let phrase_terms: BTreeSet<&String> = phrases.flat_map(|phrase| &phrase.terms).collect();
        let mut counted = BTreeSet::new();
        let mut score = 0.0;
        let mut covered = 0.0;
        for word in words {
            let is_in_phrase = phrase_terms.contains(&word.term);
            if (word.is_stop_word && !is_in_phrase) || !counted.insert(&word.term) {
                continue;
            }
            let weights = self.terms.get(&word.term);
            let weight = weights.and_then(|weights| weights.get(&article)).copied().unwrap_or(0.0);
            // A passing mention in other articles does not weaken a keyword.
            let is_rival = |other: &&f32| weight < KEYWORD_WEIGHT || **other >= KEYWORD_WEIGHT;
            let rivals = weights.map_or(1, |weights| weights.values().filter(is_rival).count());
            let phrase_score = if is_in_phrase { PHRASE_WEIGHT * self.rarity(1) } else { 0.0 };
            let factor = if word.is_guess { GUESS_FACTOR } else { 1.0 };
            score += factor * phrase_score.max(weight * self.rarity(rivals));
            if !word.is_guess && (is_in_phrase || weight >= KEYWORD_WEIGHT) {
                covered += 1.0;
            }
        }
        ArticleMatch { article, score, coverage: covered / counted.len().max(1) as f32 }
    }

    /// Returns the inverse document frequency of a term that this many articles have.
    fn rarity(&self, articles: usize) -> f32 {
        ((self.article_count + 1) as f32 / articles as f32).ln()
    }

    fn interpret(&self, word: &str) -> Vec<QuestionWord> {
        let term = self.term(word);
        let is_stop_word = self.stop_words.contains(word);
        let is_known = is_stop_word || self.terms.contains_key(&term);
        let guesses = if is_known { Vec::new() } else { self.guess_terms(word) };
        if guesses.is_empty() {
            return vec![QuestionWord { term, is_stop_word, is_guess: false }];
        }
        guesses
            .into_iter()
            .map(|term| QuestionWord { term: term.clone(), is_stop_word, is_guess: true })
            .collect()
    }

    /// Returns the term of the most similar word, or else those of a compound's first and last parts.
    fn guess_terms(&self, word: &str) -> Vec<&String> {
        let typos_max = usize::from(typos_max(word));
        // Typos in the first letter are rare.
        let initial: String = word.chars().take(1).collect();
        let mut similar =
            self.vocabulary.range(initial.clone()..).take_while(|(known, _)| known.starts_with(&initial));
        let corrected = similar
            .clone()
            .filter(|(known, _term)| known.len().abs_diff(word.len()) <= typos_max)
            // Every short word is similar to some other word.
            .filter(|(known, _term)| known.len() >= PART_BYTES_MIN)
            .map(|(known, term)| (strsim::osa_distance(known, word), term))
            .filter(|(typos, _term)| *typos <= typos_max)
            .min();
        let completed =
            similar.find(|(known, _term)| word.len() >= PART_BYTES_MIN && known.starts_with(word));
        if let Some(term) = corrected.map(|(_typos, term)| term).or(completed.map(|(_known, term)| term)) {
            return vec![term];
        }
        let splits = word.char_indices().map(|(at, _letter)| word.split_at(at));
        let find_part = |part: &str| self.vocabulary.get(part).filter(|_term| part.len() >= PART_BYTES_MIN);
        let first = splits.clone().rev().find_map(|(first, _last)| find_part(first));
        first.into_iter().chain(splits.filter_map(|(_first, last)| find_part(last)).take(1)).collect()
    }

    fn add_words(&mut self, words: &[String], weight: f32) {
        for word in words.iter().filter(|word| !self.stop_words.contains(*word)) {
            let term = self.term(word);
            let known = self.terms.entry(term.clone()).or_default().entry(self.article_count).or_default();
            *known = weight.max(*known);
            self.vocabulary.insert(word.clone(), term);
        }
    }

    fn term(&self, word: &str) -> String {
        let stem = self.stem(word);
        self.synonyms.get(&stem).cloned().unwrap_or(stem)
    }

    fn stem(&self, word: &str) -> String {
        self.stemmer.clone().token_stream(word).next().map(|token| token.text.clone()).unwrap_or_default()
    }
}

impl Phrase {
    fn occurs_in(&self, words: &[QuestionWord]) -> bool {
        if self.is_consecutive {
            words.windows(self.terms.len()).any(|window| window.iter().map(|word| &word.term).eq(&self.terms))
        } else {
            self.terms.iter().all(|term| words.iter().any(|word| !word.is_stop_word && word.term == *term))
        }
    }
}
