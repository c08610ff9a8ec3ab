//! Writes to an index, either incrementally or by rebuilding it while the active generation keeps serving.

use std::sync::Arc;

use tantivy::directory::error::LockError;
use tantivy::indexer::{IndexWriterOptions, LogMergePolicy, NoMergePolicy};
use tantivy::{IndexWriter, TantivyError, Term};

use crate::document::{Document, DocumentKey, DocumentSupplement, EntityClass};
use crate::index::{Generation, IndexError, SharedIndexState, encode_commit_payload};

/// A rebuild reports progress at this interval, in documents.
const PROGRESS_INTERVAL_DOCS: u64 = 1_000;

/// Share of deleted documents at which a segment is rewritten.
const DELETED_DOCS_RATIO_MAX: f32 = 0.3;

/// Applies incremental changes to an index. Only one writer can be open. It uses one indexing thread and one
/// merge thread.
///
/// Changes become visible after the next [`commit`](Self::commit). A commit takes several milliseconds, so a
/// caller that follows a log should commit a few times per second rather than after every change.
pub struct Writer {
    house: Arc<SharedIndexState>,
    generation: Arc<Generation>,
    inner: IndexWriter,
}

impl Writer {
    pub(crate) fn new(house: Arc<SharedIndexState>, generation: Arc<Generation>) -> Result<Self, IndexError> {
        let options = IndexWriterOptions::builder()
            .num_worker_threads(1)
            .num_merge_threads(1)
            .memory_budget_per_thread(house.writer_heap_bytes())
            .build();
        let opened: Result<IndexWriter, TantivyError> = generation.index.writer_with_options(options);
        if let Err(TantivyError::LockFailure(LockError::LockBusy, _)) = opened {
            return Err(IndexError::Busy);
        }
        let inner = opened?;
        let mut policy = LogMergePolicy::default();
        policy.set_del_docs_ratio_before_merge(DELETED_DOCS_RATIO_MAX);
        inner.set_merge_policy(Box::new(policy));
        Ok(Self { house, generation, inner })
    }

    /// Adds a document, replacing any with the same key.
    ///
    /// # Errors
    /// Returns [`IndexError::Superseded`] after a rebuild, and [`IndexError::Index`] if the index fails.
    pub fn put(&mut self, document: &Document) -> Result<(), IndexError> {
        self.put_with(document, &DocumentSupplement::default())
    }

    /// Like [`put`](Self::put), with further facts.
    ///
    /// # Errors
    /// The same as for [`put`](Self::put).
    pub fn put_with(
        &mut self,
        document: &Document,
        supplement: &DocumentSupplement,
    ) -> Result<(), IndexError> {
        self.remove(document.key)?;
        self.inner.add_document(self.generation.fields.build_document(document, supplement))?;
        Ok(())
    }

    /// Removes the document with this key, if there is one.
    ///
    /// # Errors
    /// Returns [`IndexError::Superseded`] after a rebuild.
    pub fn remove(&mut self, key: DocumentKey) -> Result<(), IndexError> {
        self.check_not_superseded()?;
        self.inner.delete_term(Term::from_field_bytes(self.generation.fields.key, &key.to_bytes()));
        Ok(())
    }

    /// Removes all documents with an id, such as an event at all its venues.
    ///
    /// # Errors
    /// Returns [`IndexError::Superseded`] after a rebuild.
    pub fn remove_all_of(&mut self, class: EntityClass, id: u128) -> Result<(), IndexError> {
        self.check_not_superseded()?;
        let group = DocumentKey::standalone(class, id).to_bytes();
        self.inner.delete_term(Term::from_field_bytes(self.generation.fields.group, &group[..17]));
        Ok(())
    }

    /// Makes all changes since the last commit durable and visible. `catalog` is returned when the index is
    /// next opened, so use it to store the indexing position.
    ///
    /// # Errors
    /// Returns [`IndexError::Superseded`] after a rebuild. Returns [`IndexError::Index`] if the index fails,
    /// in which case it keeps the contents of the last commit.
    pub fn commit(&mut self, catalog: &[u8]) -> Result<(), IndexError> {
        self.check_not_superseded()?;
        commit_with_payload(&mut self.inner, catalog)?;
        self.generation.reload()?;
        Ok(())
    }

    fn check_not_superseded(&self) -> Result<(), IndexError> {
        let serves = self.house.current.load().number == self.generation.number;
        if serves { Ok(()) } else { Err(IndexError::Superseded) }
    }
}

impl std::fmt::Debug for Writer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Writer").field("generation", &self.generation.number).finish_non_exhaustive()
    }
}

/// Fills a new generation while the active one keeps serving. Dropping it before it is finished deletes the
/// new generation.
pub struct IndexRebuild {
    house: Arc<SharedIndexState>,
    generation: Arc<Generation>,
    /// `None` once `finish` has taken it.
    inner: Option<IndexWriter>,
    progress: Box<dyn FnMut(u64) + Send>,
    documents: u64,
}

impl IndexRebuild {
    pub(crate) fn new(
        house: Arc<SharedIndexState>,
        generation: Arc<Generation>,
        progress: Box<dyn FnMut(u64) + Send>,
    ) -> Result<Self, IndexError> {
        let inner = Writer::new(Arc::clone(&house), Arc::clone(&generation))?.inner;
        // All segments are merged at the end, so earlier merges would be wasted work.
        inner.set_merge_policy(Box::new(NoMergePolicy));
        Ok(Self { house, generation, inner: Some(inner), progress, documents: 0 })
    }

    /// Adds a document. Its key must not have been added before.
    ///
    /// # Errors
    /// Returns [`IndexError::Index`] if the index fails.
    pub fn put(&mut self, document: &Document) -> Result<(), IndexError> {
        self.put_with(document, &DocumentSupplement::default())
    }

    /// Like [`put`](Self::put), with further facts.
    ///
    /// # Errors
    /// The same as for [`put`](Self::put).
    pub fn put_with(
        &mut self,
        document: &Document,
        supplement: &DocumentSupplement,
    ) -> Result<(), IndexError> {
        let inner = self.inner.as_mut().ok_or(IndexError::Superseded)?;
        inner.add_document(self.generation.fields.build_document(document, supplement))?;
        self.documents += 1;
        if self.documents.is_multiple_of(PROGRESS_INTERVAL_DOCS) {
            (self.progress)(self.documents);
        }
        Ok(())
    }

    /// Activates the new generation and returns its writer. `catalog` is the indexing position at the start
    /// of the rebuild, so the caller must reapply later changes.
    ///
    /// # Errors
    /// Returns [`IndexError::Folder`] or [`IndexError::Index`]. The previous generation then stays active.
    pub fn finish(mut self, catalog: &[u8]) -> Result<Writer, IndexError> {
        let mut inner = self.inner.take().ok_or(IndexError::Superseded)?;
        commit_with_payload(&mut inner, catalog)?;
        // A query looks up each word in every segment, so a single segment is fastest.
        let segments = self.generation.index.searchable_segment_ids()?;
        if segments.len() > 1 {
            inner.merge(&segments).wait()?;
        }
        inner.wait_merging_threads()?;
        self.generation.reload()?;
        (self.progress)(self.documents);
        let writer = Writer::new(Arc::clone(&self.house), Arc::clone(&self.generation))?;
        self.house.activate_generation(&self.generation)?;
        Ok(writer)
    }
}

impl Drop for IndexRebuild {
    fn drop(&mut self) {
        if self.house.current.load().number != self.generation.number {
            // Close the files before deleting them.
            drop(self.inner.take());
            self.house.delete_generation(self.generation.number);
        }
    }
}

impl std::fmt::Debug for IndexRebuild {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("IndexRebuild").field("documents", &self.documents).finish_non_exhaustive()
    }
}

fn commit_with_payload(inner: &mut IndexWriter, catalog: &[u8]) -> Result<(), TantivyError> {
    let mut prepared = inner.prepare_commit()?;
    prepared.set_payload(&encode_commit_payload(catalog));
    prepared.commit()?;
    Ok(())
}
