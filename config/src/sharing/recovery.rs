//! The recovery file, which holds everything that a restore from the archive needs on a new machine.
//!
//! It has no storage key, because a restore encrypts the data again with a new one.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};
use toml::{Table, Value};

use super::embedding::{ARCHIVE_KEY, PUBLIC_FILE_KEYS, read_text, table_of};
use super::values::{InvalidSetting, SharedSettings};
use super::{ClusterSettingsExport, SettingsSource};
use crate::{ArchiveSettings, Settings};

const FORMAT: u32 = 1;
const HEADING: &str = "# Marquee recovery file. Anyone who has it can read and delete the archive, so keep it secret.\n\
    # To restore on a new machine, install Marquee and run: marquee restore --recovery-file FILE\n\n";
const LOCATION: &str = "cluster.archive.location";
/// The settings that open the archive. If the settings are replicated, the archive has all others.
const ARCHIVE_ACCESS: [&str; 7] = [
    LOCATION,
    ARCHIVE_KEY,
    "cluster.archive.endpoint",
    "cluster.archive.region",
    "cluster.archive.access_key_id",
    "cluster.archive.secret_access_key",
    "cluster.archive.session_token",
];
const CA_FILE: &str = "node.extra_ca_file";
/// The node settings whose files are included.
const INCLUDED_FILES: [&str; 3] = [CA_FILE, "http.tls.cert", "http.tls.key"];
/// The node settings whose files are not included, and without which a node still sells.
const OPTIONAL_FILES: [&str; 2] = ["node.languages", "dns.geoip_database"];
const DATA_DIR: &str = "storage.data_dir";
const ENCRYPTION: &str = "storage.encryption";

/// Error returned when a recovery file cannot be created or used. It quotes no secret.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryFileError {
    /// There is nothing to restore from.
    #[error("no archive is configured")]
    NoArchive,
    /// The file cannot be read.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// The text does not have the format.
    #[error("it is not a recovery file, or it is damaged")]
    Malformed,
    /// A later version wrote the file.
    #[error("it is from a newer version of Marquee; install that version")]
    TooNew,
    /// A setting is invalid, or its secret or file is unreadable.
    #[error(transparent)]
    Setting(#[from] InvalidSetting),
}

/// A node's configuration with the archive's location, credentials and key.
#[derive(Serialize, Deserialize)]
pub struct RecoveryFile {
    format: u32,
    /// The configuration file without its `[cluster.…]` sections.
    configuration: Table,
    /// The content of the [`INCLUDED_FILES`], by setting.
    #[serde(default)]
    files: BTreeMap<String, String>,
    /// The cluster settings, with their secrets and files embedded.
    settings: SharedSettings,
}

/// The paths of the node that is restored.
pub struct RecoveryPaths<'p> {
    /// The data directory.
    pub data_dir: &'p Path,
    /// The new storage key.
    pub key_file: &'p Path,
    /// The directory for [`RecoveredConfiguration::files`].
    pub files: &'p Path,
}

/// The files to write on the new machine.
pub struct RecoveredConfiguration {
    /// The text of the configuration file.
    pub toml: String,
    /// The relative path and content of each secret or other file that the text refers to.
    pub files: Vec<(String, Vec<u8>)>,
    /// The settings that were left out because this machine lacks their files, each with its former path.
    pub omitted: Vec<(&'static str, String)>,
}

impl RecoveryFile {
    /// Collects the file's content on a running node. `replicated` has the cluster settings, unless the node uses
    /// those of `source`.
    ///
    /// # Errors
    /// If there is no archive, or a secret or file is unreadable.
    pub fn collect(
        source: &SettingsSource,
        replicated: Option<&SharedSettings>,
    ) -> Result<Self, RecoveryFileError> {
        let mut settings = match replicated {
            Some(values) => values.select(|key| ARCHIVE_ACCESS.contains(&key)),
            None => source.shared(),
        };
        if settings.canonical_value(LOCATION).is_none() {
            return Err(RecoveryFileError::NoArchive);
        }
        if settings.embed_files().is_err() {
            settings = settings.without_missing_files();
            settings.embed_files()?;
        }
        let mut files = BTreeMap::new();
        for key in INCLUDED_FILES {
            if let Some(path) = find_path(&source.node, key) {
                let content = read_text(path).map_err(|detail| InvalidSetting::new(key, detail))?;
                files.insert(key.to_owned(), content);
            }
        }
        let mut configuration = source.node.clone();
        // A relative path depends on the service's working directory.
        let data_dir = std::path::absolute(&source.settings.storage.data_dir)?;
        set(&mut configuration, DATA_DIR, Some(path_value(&data_dir)));
        Ok(Self { format: FORMAT, configuration, files, settings })
    }

    /// Reads a recovery file, which may be a pipe.
    ///
    /// # Errors
    /// If it is unreadable, has another format, or cannot open an archive.
    pub fn load(path: &Path) -> Result<Self, RecoveryFileError> {
        let text = fs::read_to_string(path)?;
        let root: Table = text.parse().map_err(|_quotes_secret| RecoveryFileError::Malformed)?;
        if root.get("format").and_then(Value::as_integer).is_some_and(|format| format > i64::from(FORMAT)) {
            return Err(RecoveryFileError::TooNew);
        }
        let file: Self = toml::from_str(&text).map_err(|_quotes_secret| RecoveryFileError::Malformed)?;
        file.settings.check_replicable()?;
        file.archive()?.location.ok_or(RecoveryFileError::NoArchive)?;
        Ok(file)
    }

    /// Returns the text of the file.
    ///
    /// # Errors
    /// If a value has no TOML form.
    pub fn render(&self) -> Result<String, RecoveryFileError> {
        let body = toml::to_string(self).map_err(|_quotes_secret| RecoveryFileError::Malformed)?;
        Ok(format!("{HEADING}{body}"))
    }

    /// Returns a text that changes with the part that all nodes share. It contains the secrets.
    #[must_use]
    pub fn canonical_cluster_part(&self) -> String {
        let lines = self.settings.keys().map(|key| (key, self.settings.canonical_value(key)));
        Vec::from_iter(lines.map(|(key, value)| format!("{key} = {}", value.unwrap_or_default()))).join("\n")
    }

    /// Returns a text that changes with the node's own part, except when its HTTPS certificate is renewed.
    #[must_use]
    pub fn canonical_node_part(&self) -> String {
        format!("{}{}", self.configuration, self.files.get(CA_FILE).map_or("", String::as_str))
    }

    /// Returns the settings that open the archive. They refer to no file.
    ///
    /// # Errors
    /// If they are invalid.
    pub fn archive(&self) -> Result<ArchiveSettings, InvalidSetting> {
        let access = self.settings.select(|key| ARCHIVE_ACCESS.contains(&key));
        Ok(access.resolve(&Settings::default(), Path::new(""))?.cluster.archive)
    }

    /// Returns the data directory of the former node.
    #[must_use]
    pub fn data_dir(&self) -> Option<&Path> {
        find_path(&self.configuration, DATA_DIR)
    }

    /// Adapts the configuration to this machine. A file that exists at its former path is used there, because another
    /// program may renew it.
    #[must_use]
    pub fn unpack(&self, paths: &RecoveryPaths<'_>) -> RecoveredConfiguration {
        let mut root = self.configuration.clone();
        set(&mut root, DATA_DIR, Some(path_value(paths.data_dir)));
        if find(&root, ENCRYPTION).is_some_and(Value::is_table) {
            set(&mut root, ENCRYPTION, Some(table_of("key_file", &paths.key_file.to_string_lossy())));
        }
        let find_missing = |key: &str| find_path(&self.configuration, key).filter(|path| !path.exists());
        let mut omitted = Vec::new();
        for key in OPTIONAL_FILES {
            if let Some(path) = find_missing(key) {
                omitted.push((key, path.display().to_string()));
                set(&mut root, key, None);
            }
        }
        let mut export = ClusterSettingsExport::default();
        for key in INCLUDED_FILES {
            if let Some(content) = self.files.get(key).filter(|_content| find_missing(key).is_some()) {
                export.files.push((key.to_owned(), content.clone().into_bytes()));
                set(&mut root, key, Some(path_value(&paths.files.join(key))));
            }
        }
        export.files.extend(self.settings.files().into_iter().map(|(name, text)| (name, Vec::from(text))));
        for (key, value) in self.settings.entries() {
            let mut value = value.clone();
            export.collect_files(key, &mut value, paths.files);
            if key == ARCHIVE_KEY || PUBLIC_FILE_KEYS.contains(&key) {
                value = path_value(&paths.files.join(key));
            }
            set(&mut root, key, Some(value));
        }
        RecoveredConfiguration { toml: root.to_string(), files: export.files, omitted }
    }
}

fn find<'t>(table: &'t Table, key: &str) -> Option<&'t Value> {
    match key.split_once('.') {
        Some((section, rest)) => find(table.get(section)?.as_table()?, rest),
        None => table.get(key),
    }
}

fn find_path<'t>(table: &'t Table, key: &str) -> Option<&'t Path> {
    find(table, key)?.as_str().map(Path::new)
}

/// Sets a dotted key, or removes it if there is no value.
fn set(table: &mut Table, key: &str, value: Option<Value>) {
    if let Some((section, rest)) = key.split_once('.') {
        let section = table.entry(section).or_insert_with(|| Value::Table(Table::new()));
        if let Some(section) = section.as_table_mut() {
            set(section, rest, value);
        }
    } else if let Some(value) = value {
        table.insert(key.to_owned(), value);
    } else {
        table.remove(key);
    }
}

fn path_value(path: &Path) -> Value {
    Value::String(path.to_string_lossy().into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Encryption, SecretSource};

    /// Creates the files of a node whose secrets are all on its machine.
    fn source_in(folder: &Path) -> SettingsSource {
        fs::write(folder.join("archive.key"), "a1".repeat(32)).unwrap();
        for name in ["s3.key", "ca.pem", "cert.pem", "key.pem", "terms.md"] {
            fs::write(folder.join(name), format!("content of {name}")).unwrap();
        }
        let text = "node = { name = 'lost', extra_ca_file = 'OLD/ca.pem', languages = 'OLD/languages' }\n\
            http.tls = { cert = 'OLD/cert.pem', key = 'OLD/key.pem' }\n\
            storage.encryption = { key_env = 'STORAGE_KEY' }\n\
            [cluster.seller]\npages = 'OLD'\n\
            [cluster.mail]\nwebhook_secret = { text = 'bounces' }\n\
            [cluster.archive]\nlocation = 's3://bucket/a'\nkey_file = 'OLD/archive.key'\n\
            access_key_id = 'id'\nsecret_access_key = { file = 'OLD/s3.key' }\n";
        fs::write(folder.join("node.toml"), text.replace("OLD", folder.to_str().unwrap())).unwrap();
        SettingsSource::load(&folder.join("node.toml")).unwrap()
    }

    fn load_text(text: &str) -> Result<RecoveryFile, RecoveryFileError> {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("recovery.toml"), text).unwrap();
        RecoveryFile::load(&folder.path().join("recovery.toml"))
    }

    #[test]
    fn recovered_configuration_needs_no_file_of_the_lost_machine() {
        let old = tempfile::tempdir().unwrap();
        let old_path = old.path().to_str().unwrap().to_owned();
        let text = RecoveryFile::collect(&source_in(old.path()), None).unwrap().render().unwrap();
        drop(old);

        let file = load_text(&text).unwrap();
        assert_eq!(file.archive().unwrap().key_source().unwrap().read().unwrap().expose(), "a1".repeat(32));
        let recovered = file.unpack(&RecoveryPaths {
            data_dir: Path::new("/new/data"),
            key_file: Path::new("/new/storage.key"),
            files: Path::new("/new"),
        });
        assert!(!recovered.toml.contains(&old_path) && !recovered.toml.contains("bounces"));
        assert_eq!(recovered.omitted, [("node.languages", format!("{old_path}/languages"))]);
        let content = |path: &Path| {
            let found = recovered.files.iter().find(|(name, _content)| Path::new("/new").join(name) == path);
            String::from_utf8(found.unwrap().1.clone()).unwrap()
        };
        let Settings { node, http, storage, cluster, .. } = Settings::parse(&recovered.toml, "x").unwrap();
        assert_eq!(node.name.as_str(), "lost");
        assert_eq!(storage.encryption, Encryption::KeyFile("/new/storage.key".into()));
        assert_eq!(content(&node.extra_ca_file.unwrap()), "content of ca.pem");
        assert_eq!(content(&http.tls.unwrap().key), "content of key.pem");
        assert_eq!(content(&cluster.seller.pages.unwrap().join("terms.md")), "content of terms.md");
        assert_eq!(content(&cluster.archive.key_file.unwrap()), "a1".repeat(32));
        let Some(SecretSource::File(secret)) = cluster.archive.secret_access_key else {
            panic!("not a file")
        };
        assert_eq!(content(&secret), "content of s3.key");
    }

    #[test]
    fn replicated_secrets_and_certificate_renewals_do_not_outdate_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let source = source_in(folder.path());
        let mut values = source.shared();
        values.embed_files().unwrap();
        let first = RecoveryFile::collect(&source, Some(&values)).unwrap();
        assert!(!first.render().unwrap().contains("bounces"));

        fs::write(folder.path().join("cert.pem"), "renewed").unwrap();
        values.assign("cluster.archive.retention", "30d").unwrap();
        let same = RecoveryFile::collect(&source, Some(&values)).unwrap();
        assert_eq!(same.canonical_node_part(), first.canonical_node_part());
        assert_eq!(same.canonical_cluster_part(), first.canonical_cluster_part());

        values.assign("cluster.archive.secret_access_key.text", "rotated").unwrap();
        let rotated = RecoveryFile::collect(&source, Some(&values)).unwrap();
        assert_ne!(rotated.canonical_cluster_part(), first.canonical_cluster_part());
    }

    #[test]
    fn unusable_file_is_rejected_without_quoting_it() {
        for (text, expected) in [
            ("s3cret", "not a recovery file"),
            ("format = 's3cret'", "not a recovery file"),
            ("format = 2", "newer version"),
            ("format = 1\n[configuration]\n[settings]", "no archive"),
        ] {
            let error = load_text(text).err().unwrap().to_string();
            assert!(error.contains(expected) && !error.contains("s3cret"), "{error}");
        }
    }
}
