//! A union of a few queries that scores only the documents which a search asks for.
//!
//! tantivy's unions score 4,096 document ids ahead at every step. That suits a union that is read from start to end, but
//! most of ours are nested, optional or intersected with a location, and are asked about few documents.

use tantivy::query::{EnableScoring, Explanation, Query, Scorer, Weight};
use tantivy::{DocId, DocSet, Score, SegmentReader, TERMINATED, TantivyError};

/// Matches the documents of any of the queries.
#[derive(Debug)]
pub(crate) struct AnyOf {
    pub(crate) queries: Vec<Box<dyn Query>>,
    /// The score is the best one, plus this share of the others.
    pub(crate) tie_breaker: Score,
}

impl Clone for AnyOf {
    fn clone(&self) -> Self {
        Self { queries: self.queries.iter().map(|query| query.box_clone()).collect(), ..*self }
    }
}

impl Query for AnyOf {
    fn weight(&self, scoring: EnableScoring<'_>) -> tantivy::Result<Box<dyn Weight>> {
        let weights = self.queries.iter().map(|query| query.weight(scoring)).collect::<Result<_, _>>()?;
        Ok(Box::new(AnyOfWeight { weights, tie_breaker: self.tie_breaker }))
    }
}

struct AnyOfWeight {
    weights: Vec<Box<dyn Weight>>,
    tie_breaker: Score,
}

impl Weight for AnyOfWeight {
    fn scorer(&self, segment: &SegmentReader, boost: Score) -> tantivy::Result<Box<dyn Scorer>> {
        let mut scorers = Vec::new();
        for weight in &self.weights {
            let scorer = weight.scorer(segment, boost)?;
            if scorer.doc() != TERMINATED {
                scorers.push((scorer.doc(), scorer));
            }
        }
        if scorers.len() == 1 {
            return Ok(scorers.swap_remove(0).1);
        }
        let doc = scorers.iter().map(|(doc, _scorer)| *doc).min().unwrap_or(TERMINATED);
        Ok(Box::new(AnyOfScorer { scorers, doc, tie_breaker: self.tie_breaker }))
    }

    fn explain(&self, segment: &SegmentReader, doc: DocId) -> tantivy::Result<Explanation> {
        let mut scorer = self.scorer(segment, 1.0)?;
        if scorer.doc() > doc || scorer.seek(doc) != doc {
            return Err(TantivyError::InvalidArgument(format!("document {doc} does not match")));
        }
        Ok(Explanation::new("any of", scorer.score()))
    }
}

struct AnyOfScorer {
    /// Each scorer with its current document, which is never before `doc`.
    scorers: Vec<(DocId, Box<dyn Scorer>)>,
    doc: DocId,
    tie_breaker: Score,
}

impl DocSet for AnyOfScorer {
    fn advance(&mut self) -> DocId {
        self.seek((self.doc + 1).min(TERMINATED))
    }

    fn seek(&mut self, target: DocId) -> DocId {
        self.doc = TERMINATED;
        for (doc, scorer) in &mut self.scorers {
            if *doc < target {
                *doc = if *doc + 1 == target { scorer.advance() } else { scorer.seek(target) };
            }
            self.doc = self.doc.min(*doc);
        }
        self.doc
    }

    fn doc(&self) -> DocId {
        self.doc
    }

    fn size_hint(&self) -> u32 {
        self.scorers.iter().map(|(_doc, scorer)| scorer.size_hint()).fold(0, u32::saturating_add)
    }

    fn cost(&self) -> u64 {
        self.scorers.iter().map(|(_doc, scorer)| scorer.cost()).sum()
    }
}

impl Scorer for AnyOfScorer {
    fn score(&mut self) -> Score {
        let mut best: Score = 0.0;
        let mut sum = 0.0;
        for (_doc, scorer) in self.scorers.iter_mut().filter(|(doc, _scorer)| *doc == self.doc) {
            let score = scorer.score();
            best = best.max(score);
            sum += score;
        }
        best + (sum - best) * self.tie_breaker
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use tantivy::collector::TopDocs;
    use tantivy::query::{BooleanQuery, DisjunctionMaxQuery, TermQuery};
    use tantivy::schema::{IndexRecordOption, SchemaBuilder, TEXT};
    use tantivy::{Index, Term, doc};

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(8))]

        #[test]
        fn matches_and_scores_equal_those_of_tantivy(texts in prop::collection::vec("([a-h] ){0,4}", 1..400)) {
            let mut schema = SchemaBuilder::new();
            let field = schema.add_text_field("text", TEXT);
            let index = Index::create_in_ram(schema.build());
            let mut writer = index.writer_with_num_threads(1, 15_000_000).unwrap();
            for text in &texts {
                writer.add_document(doc!(field => text.as_str())).unwrap();
            }
            writer.commit().unwrap();
            let searcher = index.reader().unwrap().searcher();
            let term = |word| -> Box<dyn Query> {
                Box::new(TermQuery::new(Term::from_field_text(field, word), IndexRecordOption::WithFreqs))
            };
            let scores = |query: BooleanQuery| {
                let mut found = searcher.search(&query, &TopDocs::with_limit(400).order_by_score()).unwrap();
                found.sort_by_key(|(_score, address)| *address);
                found
            };
            // An intersection with a rarer word makes the union skip documents.
            for filter in [vec![], vec!["h"]] {
                let filtered = |union: Box<dyn Query>| {
                    BooleanQuery::intersection(filter.iter().copied().map(term).chain([union]).collect())
                };
                let terms = || Vec::from(["a", "b", "absent", "c"].map(term));
                let ours = scores(filtered(Box::new(AnyOf { queries: terms(), tie_breaker: 0.15 })));
                let theirs = scores(filtered(Box::new(DisjunctionMaxQuery::with_tie_breaker(terms(), 0.15))));
                prop_assert_eq!(ours.len(), theirs.len());
                for (ours, theirs) in ours.iter().zip(&theirs) {
                    prop_assert!(ours.1 == theirs.1 && (ours.0 - theirs.0).abs() < 1e-4, "{ours:?} {theirs:?}");
                }
            }
        }
    }
}
