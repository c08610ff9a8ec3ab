//! Encrypted objects in a directory or a bucket.
//!
//! An object has the [format](marquee_state::backup::encryption) of a backup file. Its first frame is its own name, so
//! it cannot take the place of another object. The second frame is its compressed value.

use std::fmt::Display;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::StreamExt;
use marquee_config::{ArchiveKey, ArchiveSettings, SecretSource};
use marquee_state::backup::encryption::{DecryptingReader, EncryptingWriter};
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{ObjectStore, ObjectStoreExt};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{ArchiveError, directory, s3};
use crate::backup::KeyFile;

/// Maximum size of an object, compressed or not.
pub(super) const OBJECT_BYTES_MAX: usize = 64 << 20;
const ZSTD_LEVEL: i32 = 1;

/// An archive's location and key. Clones share the connection pool.
#[derive(Clone)]
pub struct ArchiveStore {
    location: Location,
    key: Arc<KeyFile>,
}

#[derive(Clone)]
enum Location {
    Directory(PathBuf),
    Bucket(Arc<dyn ObjectStore>),
}

impl ArchiveStore {
    /// Reads the secrets. Does not access the location, so a node can start while the store is unreachable.
    pub fn open(
        settings: &ArchiveSettings,
        session_token: Option<&SecretSource>,
    ) -> Result<Self, ArchiveError> {
        let invalid = |why: &dyn Display| ArchiveError::Settings(why.to_string());
        let (Some(location), Some(key)) = (&settings.location, settings.key()) else {
            return Err(invalid(&"it needs a location and a key"));
        };
        let key = Arc::new(match key {
            ArchiveKey::File(path) => KeyFile::read(path)?,
            // Errors name the setting, because there is no file.
            ArchiveKey::Replicated(digits) => {
                KeyFile::parse("cluster.archive.key_file".into(), digits.expose())?
            }
        });
        let location = if let Some((bucket, prefix)) = settings.bucket() {
            let prefix = Path::parse(prefix).map_err(|error| invalid(&error))?;
            Location::Bucket(Arc::new(PrefixStore::new(
                s3::open_bucket(settings, session_token, bucket)?,
                prefix,
            )))
        } else {
            Location::Directory(std::path::absolute(location).map_err(|error| invalid(&error))?)
        };
        Ok(Self { location, key })
    }

    /// Returns the key for the hashes in the list of erasures.
    pub(super) fn erasure_hash_key(&self) -> [u8; 32] {
        blake3::derive_key("marquee 2026 erasure list", self.key.secret())
    }

    /// Creates or replaces an object atomically.
    pub(super) async fn put<T: Serialize + Send + 'static>(
        &self,
        name: String,
        value: T,
    ) -> Result<(), ArchiveError> {
        let own_name = name.clone();
        let key = Arc::clone(&self.key);
        let encoded = tokio::task::spawn_blocking(move || encode(&own_name, &value, &key)).await;
        let encoded = encoded.map_err(ArchiveError::from_source)?.map_err(ArchiveError::from_source)?;
        match &self.location {
            Location::Directory(root) => {
                on_disk(root.join(name), move |path| directory::write(path, &encoded)).await
            }
            Location::Bucket(bucket) => {
                bucket.put(&Path::from(name), encoded.into()).await.map(drop).map_err(bucket_error)
            }
        }
    }

    /// Reads an object that must exist.
    pub(super) async fn get<T: DeserializeOwned>(&self, name: String) -> Result<T, ArchiveError> {
        let found = self.find(name.clone()).await?;
        found.ok_or_else(|| ArchiveError::damaged(&name, "it is missing"))
    }

    pub(super) async fn find<T: DeserializeOwned>(&self, name: String) -> Result<Option<T>, ArchiveError> {
        let bytes = match &self.location {
            Location::Directory(root) => {
                on_disk(root.join(&name), |path| directory::read(path, OBJECT_BYTES_MAX))
                    .await?
                    .map(Bytes::from)
            }
            Location::Bucket(bucket) => match bucket.get(&Path::from(name.as_str())).await {
                Ok(object) => Some(object.bytes().await.map_err(store_error)?),
                Err(object_store::Error::NotFound { .. }) => None,
                Err(error) => return Err(bucket_error(error)),
            },
        };
        let Some(bytes) = bytes else { return Ok(None) };
        decode(&name, &bytes, &self.key).map(Some).map_err(|why| ArchiveError::damaged(&name, why))
    }

    /// Returns the sorted names of all objects below `directory` that sort after `after`. The names and
    /// `after` are relative to the directory.
    pub(super) async fn list(&self, directory: &str, after: &str) -> Result<Vec<String>, ArchiveError> {
        let mut names = Vec::new();
        match &self.location {
            Location::Directory(root) => {
                names = on_disk(root.join(directory), directory::descendants).await?
            }
            Location::Bucket(bucket) => {
                let prefix = Path::from(directory);
                let start = format!("{directory}/");
                let mut objects = match after {
                    "" => bucket.list(Some(&prefix)),
                    _ => bucket.list_with_offset(Some(&prefix), &Path::from(format!("{start}{after}"))),
                };
                while let Some(object) = objects.next().await {
                    let name = object.map_err(store_error)?.location.to_string();
                    names.extend(name.strip_prefix(start.as_str()).map(str::to_owned));
                }
            }
        }
        names.retain(|name: &String| name.as_str() > after);
        names.sort_unstable();
        Ok(names)
    }

    /// Returns the sorted names of the subdirectories of `directory`.
    pub(super) async fn subdirectories(&self, directory: &str) -> Result<Vec<String>, ArchiveError> {
        let mut names: Vec<String> = match &self.location {
            Location::Directory(root) => on_disk(root.join(directory), directory::children).await?.1,
            Location::Bucket(bucket) => {
                let prefix = Path::from(directory);
                let listed = bucket.list_with_delimiter(Some(&prefix)).await.map_err(store_error)?;
                listed.common_prefixes.iter().filter_map(Path::filename).map(str::to_owned).collect()
            }
        };
        names.sort_unstable();
        Ok(names)
    }

    /// Deletes an object if it exists.
    pub(super) async fn delete(&self, name: String) -> Result<(), ArchiveError> {
        match &self.location {
            Location::Directory(root) => {
                on_disk(root.clone(), move |root| directory::delete(root, &name)).await
            }
            Location::Bucket(bucket) => match bucket.delete(&Path::from(name)).await {
                Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(()),
                Err(error) => Err(bucket_error(error)),
            },
        }
    }

    /// Deletes every object below `directory`.
    pub(super) async fn delete_all(&self, directory: &str) -> Result<(), ArchiveError> {
        for name in self.list(directory, "").await? {
            self.delete(format!("{directory}/{name}")).await?;
        }
        Ok(())
    }
}

/// Runs a file operation on a blocking thread, and names `path` in its error.
async fn on_disk<T: Send + 'static>(
    path: PathBuf,
    work: impl FnOnce(&std::path::Path) -> io::Result<T> + Send + 'static,
) -> Result<T, ArchiveError> {
    let work = move || work(&path).map_err(|error| store_error(format!("{}: {error}", path.display())));
    tokio::task::spawn_blocking(work).await.map_err(store_error)?
}

fn bucket_error(error: object_store::Error) -> ArchiveError {
    match s3::classify_error(&error) {
        Some(fault) => ArchiveError::Bucket { fault, why: error.to_string() },
        None => store_error(error),
    }
}

fn store_error(error: impl Display) -> ArchiveError {
    ArchiveError::Store(error.to_string())
}

fn encode<T: Serialize>(name: &str, value: &T, key: &KeyFile) -> io::Result<Bytes> {
    let plain = rmp_serde::to_vec_named(value).map_err(io::Error::other)?;
    let mut writer = EncryptingWriter::new(Vec::new(), key.secret())?;
    writer.write_frame(name.as_bytes().to_vec())?;
    writer.write_frame(zstd::bulk::compress(&plain, ZSTD_LEVEL)?)?;
    Ok(writer.finish()?.into())
}

fn decode<T: DeserializeOwned>(
    name: &str,
    bytes: &[u8],
    key: &KeyFile,
) -> Result<T, Box<dyn std::error::Error>> {
    let mut reader = DecryptingReader::new(bytes, key.secret())?;
    if reader.next_frame()?.as_deref() != Some(name.as_bytes()) {
        return Err("it was written under another name".into());
    }
    let packed = reader.next_frame()?.ok_or("it is empty")?;
    if reader.next_frame()?.is_some() {
        return Err("it was written by a later version".into());
    }
    Ok(rmp_serde::from_slice(&zstd::bulk::decompress(&packed, OBJECT_BYTES_MAX)?)?)
}
