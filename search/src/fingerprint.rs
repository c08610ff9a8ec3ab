//! Document fingerprints, which let a caller find missing or stale documents without reading their text.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use tantivy::TantivyError;

use crate::document::{Document, DocumentKey, DocumentSupplement};
use crate::index::Index;

impl Document {
    /// Returns a hash of all fields. It is not stable across builds, but a mismatch only causes the document
    /// to be reindexed.
    #[must_use]
    pub fn fingerprint(&self) -> u64 {
        self.fingerprint_with(&DocumentSupplement::default())
    }

    /// Like [`fingerprint`](Self::fingerprint), for a document that is indexed with a supplement.
    #[must_use]
    pub fn fingerprint_with(&self, supplement: &DocumentSupplement) -> u64 {
        let mut hasher = DefaultHasher::new();
        let Self {
            key,
            kind,
            title,
            people,
            genres,
            description,
            place,
            starts,
            prices,
            language,
            accessibility,
            popularity,
            rating,
        } = self;
        (key, kind, title, people, genres, description).hash(&mut hasher);
        if let Some(place) = place {
            (&place.venue, &place.city, &place.region, &place.country, &place.zip).hash(&mut hasher);
            let degrees = place.point.map(|point| (point.lat_deg().to_bits(), point.lon_deg().to_bits()));
            degrees.hash(&mut hasher);
        }
        (starts, supplement).hash(&mut hasher);
        prices.map(|prices| (prices.currency, prices.min_minor, prices.max_minor)).hash(&mut hasher);
        (language, accessibility.bits(), popularity).hash(&mut hasher);
        (rating.mean.to_bits(), rating.count).hash(&mut hasher);
        hasher.finish()
    }
}

impl Index {
    /// Returns the fingerprints of all documents as of the last commit.
    ///
    /// # Errors
    /// Fails on an index error, after which the index should be rebuilt.
    pub fn fingerprints(&self) -> Result<HashMap<DocumentKey, u64>, TantivyError> {
        let snapshot = self.snapshot();
        let mut all = HashMap::new();
        for (segment, columns) in snapshot.searcher.segment_readers().iter().zip(&snapshot.columns) {
            for doc in segment.doc_ids_alive() {
                let kind = columns.kind(doc);
                all.insert(columns.key(doc, columns.result_id(doc, kind)), columns.fingerprint(doc));
            }
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::document::{EntityClass, Kind};
    use crate::index::Options;

    #[test]
    fn fingerprints_reflect_the_last_commit() {
        let index = Index::in_memory(Options::default()).unwrap();
        let mut writer = index.writer().unwrap();
        let document = |id, title: &str| {
            Document::new(DocumentKey::standalone(EntityClass::Venue, id), Kind::Venue, title)
        };
        let fox = document(1, "Fox");
        let globe = document(2, "Globe");
        writer.put(&fox).unwrap();
        writer.put(&globe).unwrap();
        writer.commit(b"").unwrap();
        writer.put(&document(1, "Fox Theater")).unwrap();
        writer.remove(globe.key).unwrap();
        writer.commit(b"").unwrap();
        let held = index.fingerprints().unwrap();
        assert_eq!(held, HashMap::from([(fox.key, document(1, "Fox Theater").fingerprint())]));
        assert_ne!(held[&fox.key], fox.fingerprint());
    }
}
