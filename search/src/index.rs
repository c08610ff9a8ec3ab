//! The index on disk or in memory: opening, recovery from corruption, and reader snapshots.
//!
//! The index folder contains *generations*, each a complete tantivy index in its own subfolder, and the file
//! `current`, which names the active one. A rebuild fills a new generation and then replaces that file
//! atomically. A generation that is corrupt, missing or has another schema is replaced by an empty one, and
//! the caller is notified. No data is lost, because the index can always be rebuilt.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwap;
use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use tantivy::index::SegmentId;
use tantivy::{IndexReader, IndexSettings, ReloadPolicy, Searcher, TantivyError};

use crate::analysis::tokenizers;
use crate::columns::SegmentColumns;
use crate::places::{Country, PostalCodeCache};
use crate::schema::{Fields, SCHEMA_VERSION, build_schema};
use crate::writer::{IndexRebuild, Writer};

/// Name of the file that holds the number of the active generation.
const CURRENT_GENERATION_FILE: &str = "current";

/// Each result decompresses one block of stored texts. With tantivy's default of 16 KiB, that is a tenth of a search.
const STORED_BLOCK_BYTES: usize = 4 << 10;

/// Resource limits of an index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Options {
    /// Size of the writer's buffer, which is flushed as a segment when full. Must be at least 15 MB.
    pub writer_heap_bytes: usize,
}

impl Default for Options {
    fn default() -> Self {
        Self { writer_heap_bytes: 32 << 20 }
    }
}

/// State of an index after opening it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OpenOutcome {
    /// The index is intact.
    Whole {
        /// The bytes that the caller passed to the last commit. They hold the position from which to resume
        /// indexing.
        catalog: Vec<u8>,
    },
    /// No usable index was found. The index is empty and must be filled.
    Empty {
        /// The reason why the index is empty.
        why: EmptyReason,
    },
}

/// The reason why an opened index is empty.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EmptyReason {
    /// No index existed.
    #[error("there was no index")]
    Missing,
    /// The index existed but had no commit.
    #[error("nothing was committed to the index")]
    NeverFilled,
    /// The index has a different schema version.
    #[error("the index has a different schema version")]
    OtherVersion,
    /// The index could not be read.
    #[error("the index is corrupt: {0}")]
    Damaged(String),
}

/// Error from opening or writing an index. The index is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum IndexError {
    /// An I/O error occurred in the index folder.
    #[error("cannot access the search index at {path}", path = .path.display())]
    Folder {
        /// The affected file or folder.
        path: PathBuf,
        /// The cause.
        #[source]
        source: io::Error,
    },
    /// Tantivy reported an error. The index should be rebuilt.
    #[error("the search index failed")]
    Index(#[from] TantivyError),
    /// Another writer is open.
    #[error("the search index already has a writer")]
    Busy,
    /// A rebuild replaced this writer's generation. Use the writer that the rebuild returned.
    #[error("this writer is no longer valid because the search index was rebuilt")]
    Superseded,
}

/// A search index. Clones are cheap and share the same index.
#[derive(Clone)]
pub struct Index {
    house: Arc<SharedIndexState>,
}

/// State shared by all handles: the storage location and the active generation.
pub(crate) struct SharedIndexState {
    /// `None` for an in-memory index.
    folder: Option<PathBuf>,
    options: Options,
    pub(crate) current: ArcSwap<Generation>,
    /// The highest generation number assigned so far.
    youngest: Mutex<u64>,
}

/// One complete tantivy index. A rebuild creates a new generation, which replaces the active one.
pub(crate) struct Generation {
    pub(crate) number: u64,
    pub(crate) index: tantivy::Index,
    pub(crate) fields: Fields,
    reader: IndexReader,
    snapshot: ArcSwap<Snapshot>,
}

/// The immutable view that readers use until the next reload.
pub(crate) struct Snapshot {
    pub(crate) searcher: Searcher,
    /// Columns of each segment, in the searcher's segment order.
    pub(crate) columns: Vec<Arc<SegmentColumns>>,
    pub(crate) fields: Fields,
    /// The countries that have venues, read on first use.
    pub(crate) venue_countries: OnceLock<BTreeSet<Country>>,
    pub(crate) postal_codes: Arc<PostalCodeCache>,
}

impl Index {
    /// Opens the index in a folder, or creates an empty one. Reads all files once to verify their checksums.
    ///
    /// # Errors
    /// Returns [`IndexError::Folder`] if the folder is unusable.
    pub fn open(folder: &Path, options: Options) -> Result<(Self, OpenOutcome), IndexError> {
        let at = |path: &Path, source| IndexError::Folder { path: path.to_owned(), source };
        fs::create_dir_all(folder).map_err(|e| at(folder, e))?;
        let found = match read_current_generation(folder) {
            Ok(Some(number)) => {
                Generation::open(folder, number).map(|(generation, why)| (number, generation, why))
            }
            Ok(None) => Err(EmptyReason::Missing),
            Err(error) => Err(EmptyReason::Damaged(error.to_string())),
        };
        let (number, generation, opened) = match found {
            Ok((number, generation, opened)) => (number, generation, opened),
            Err(why) => {
                let number =
                    list_generations(folder).map_err(|e| at(folder, e))?.last().map_or(1, |last| last + 1);
                let generation = Generation::create(Some(folder), number)?;
                write_current_generation(folder, number)?;
                (number, generation, OpenOutcome::Empty { why })
            }
        };
        for other in list_generations(folder).map_err(|e| at(folder, e))? {
            if other != number {
                // A leftover generation only wastes space. Removal is retried at the next open.
                let _removed = fs::remove_dir_all(generation_folder(folder, other));
            }
        }
        Ok((Self::new(Some(folder.to_owned()), options, generation), opened))
    }

    /// Creates an empty in-memory index.
    ///
    /// # Errors
    /// Returns [`IndexError::Index`] if it cannot be allocated.
    pub fn in_memory(options: Options) -> Result<Self, IndexError> {
        Ok(Self::new(None, options, Generation::create(None, 1)?))
    }

    fn new(folder: Option<PathBuf>, options: Options, generation: Generation) -> Self {
        let youngest = Mutex::new(generation.number);
        let current = ArcSwap::from_pointee(generation);
        Self { house: Arc::new(SharedIndexState { folder, options, current, youngest }) }
    }

    /// Opens the index's only writer.
    ///
    /// # Errors
    /// Returns [`IndexError::Busy`] if a writer is already open.
    pub fn writer(&self) -> Result<Writer, IndexError> {
        Writer::new(Arc::clone(&self.house), self.house.current.load_full())
    }

    /// Starts building a new generation while the active one keeps serving. Calls `progress` periodically
    /// with the number of documents added.
    ///
    /// # Errors
    /// Returns [`IndexError::Folder`] or [`IndexError::Index`] if the generation cannot be created.
    pub fn rebuild(&self, progress: impl FnMut(u64) + Send + 'static) -> Result<IndexRebuild, IndexError> {
        let number = {
            let mut youngest = self.house.youngest.lock();
            *youngest += 1;
            *youngest
        };
        let generation = Arc::new(Generation::create(self.house.folder.as_deref(), number)?);
        IndexRebuild::new(Arc::clone(&self.house), generation, Box::new(progress))
    }

    /// Returns the number of documents.
    #[must_use]
    pub fn document_count(&self) -> u64 {
        self.snapshot().searcher.num_docs()
    }

    /// Returns the total size of the index files, in bytes.
    ///
    /// # Errors
    /// Returns [`IndexError::Index`] if they cannot be read.
    pub fn size_bytes(&self) -> Result<u64, IndexError> {
        Ok(self.snapshot().searcher.space_usage().map_err(TantivyError::from)?.total().get_bytes())
    }

    pub(crate) fn snapshot(&self) -> Arc<Snapshot> {
        self.house.current.load().snapshot.load_full()
    }
}

impl std::fmt::Debug for Index {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Index")
            .field("folder", &self.house.folder)
            .field("documents", &self.document_count())
            .finish()
    }
}

impl SharedIndexState {
    pub(crate) fn writer_heap_bytes(&self) -> usize {
        self.options.writer_heap_bytes
    }

    /// Durably makes `generation` the active one and removes its predecessor.
    pub(crate) fn activate_generation(&self, generation: &Arc<Generation>) -> Result<(), IndexError> {
        if let Some(folder) = &self.folder {
            write_current_generation(folder, generation.number)?;
        }
        // Nothing below can fail.
        let before = self.current.swap(Arc::clone(generation));
        self.delete_generation(before.number);
        Ok(())
    }

    /// Removes a generation's files. Current readers are unaffected because they have the files open.
    pub(crate) fn delete_generation(&self, number: u64) {
        if let Some(folder) = &self.folder {
            // A leftover generation only wastes space. Removal is retried at the next open.
            let _removed = fs::remove_dir_all(generation_folder(folder, number));
        }
    }
}

impl Generation {
    /// Opens a generation and verifies the checksum of every file.
    fn open(folder: &Path, number: u64) -> Result<(Self, OpenOutcome), EmptyReason> {
        let damaged = |error: TantivyError| EmptyReason::Damaged(error.to_string());
        let index = tantivy::Index::open_in_dir(generation_folder(folder, number)).map_err(damaged)?;
        if index.schema() != build_schema().0 {
            return Err(EmptyReason::OtherVersion);
        }
        let broken = index.validate_checksum().map_err(damaged)?;
        if let Some(file) = broken.iter().next() {
            return Err(EmptyReason::Damaged(format!("checksum mismatch in {}", file.display())));
        }
        let opened = match index.load_metas().map_err(damaged)?.payload {
            None => OpenOutcome::Empty { why: EmptyReason::NeverFilled },
            Some(payload) => OpenOutcome::Whole { catalog: decode_commit_payload(&payload)? },
        };
        Ok((Self::new(index, number).map_err(damaged)?, opened))
    }

    fn create(folder: Option<&Path>, number: u64) -> Result<Self, IndexError> {
        let (schema, _) = build_schema();
        let settings = IndexSettings { docstore_blocksize: STORED_BLOCK_BYTES, ..IndexSettings::default() };
        let builder = tantivy::Index::builder().schema(schema).settings(settings);
        let index = match folder {
            None => builder.create_in_ram()?,
            Some(folder) => {
                let path = generation_folder(folder, number);
                fs::create_dir_all(&path)
                    .map_err(|source| IndexError::Folder { path: path.clone(), source })?;
                builder.create_in_dir(path)?
            }
        };
        Ok(Self::new(index, number)?)
    }

    fn new(mut index: tantivy::Index, number: u64) -> Result<Self, TantivyError> {
        index.set_tokenizers(tokenizers());
        let (_, fields) = build_schema();
        let reader = index.reader_builder().reload_policy(ReloadPolicy::Manual).try_into()?;
        let snapshot = Snapshot::from_reader(&reader, fields, None)?;
        Ok(Self { number, index, fields, reader, snapshot: ArcSwap::from_pointee(snapshot) })
    }

    /// Makes the last commit visible to readers.
    pub(crate) fn reload(&self) -> Result<(), TantivyError> {
        self.reader.reload()?;
        let snapshot = Snapshot::from_reader(&self.reader, self.fields, Some(&self.snapshot.load()))?;
        self.snapshot.store(Arc::new(snapshot));
        Ok(())
    }
}

impl Snapshot {
    fn from_reader(
        reader: &IndexReader,
        fields: Fields,
        before: Option<&Self>,
    ) -> Result<Self, TantivyError> {
        let searcher = reader.searcher();
        let known: BTreeMap<SegmentId, &Arc<SegmentColumns>> = before
            .iter()
            .flat_map(|before| before.searcher.segment_readers().iter().zip(&before.columns))
            .map(|(segment, columns)| (segment.segment_id(), columns))
            .collect();
        let columns: Result<Vec<Arc<SegmentColumns>>, TantivyError> = searcher
            .segment_readers()
            .iter()
            .map(|segment| match known.get(&segment.segment_id()) {
                Some(columns) => Ok(Arc::clone(columns)),
                None => SegmentColumns::open(segment).map(Arc::new),
            })
            .collect();
        Ok(Self {
            columns: columns?,
            searcher,
            fields,
            venue_countries: OnceLock::new(),
            postal_codes: Arc::default(),
        })
    }
}

/// Encodes the commit payload: the schema version and the caller's bytes.
pub(crate) fn encode_commit_payload(catalog: &[u8]) -> String {
    format!("{SCHEMA_VERSION} {}", HEXLOWER.encode(catalog))
}

fn decode_commit_payload(payload: &str) -> Result<Vec<u8>, EmptyReason> {
    let (version, catalog) = payload.split_once(' ').unwrap_or((payload, ""));
    if version != SCHEMA_VERSION.to_string() {
        return Err(EmptyReason::OtherVersion);
    }
    HEXLOWER.decode(catalog.as_bytes()).map_err(|error| EmptyReason::Damaged(error.to_string()))
}

fn generation_folder(folder: &Path, number: u64) -> PathBuf {
    folder.join(format!("generation-{number}"))
}

/// Returns the numbers of all generations in the folder, sorted.
fn list_generations(folder: &Path) -> io::Result<Vec<u64>> {
    let mut numbers = Vec::new();
    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name();
        let number: Option<u64> =
            name.to_str().and_then(|name| name.strip_prefix("generation-")).and_then(|n| n.parse().ok());
        numbers.extend(number);
    }
    numbers.sort_unstable();
    Ok(numbers)
}

fn read_current_generation(folder: &Path) -> io::Result<Option<u64>> {
    match fs::read_to_string(folder.join(CURRENT_GENERATION_FILE)) {
        Ok(text) => text.trim().parse().map(Some).map_err(io::Error::other),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Replaces the `current` file atomically by writing a temporary file and renaming it.
fn write_current_generation(folder: &Path, number: u64) -> Result<(), IndexError> {
    let path = folder.join(CURRENT_GENERATION_FILE);
    let write = || {
        let beside = folder.join("current.next");
        let mut file = fs::File::create(&beside)?;
        writeln!(file, "{number}")?;
        file.sync_all()?;
        fs::rename(&beside, &path)?;
        fs::File::open(folder)?.sync_all()
    };
    write().map_err(|source| IndexError::Folder { path: path.clone(), source })
}
