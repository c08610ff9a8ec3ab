//! Exports a node's `[cluster.…]` settings, and the files that they refer to, for a node that joins, for
//! replication or for the recovery file.

mod embedding;
pub(crate) mod recovery;
pub(crate) mod values;

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use toml::{Table, Value};

use self::values::SharedSettings;
use crate::settings::cookie_domain_rule;
use crate::{FailoverMode, InvalidName, NotAPublicUrl, SecretSource, Settings, regions};

/// The sections that a confined box office receives. None of them has a secret. A section that is added later
/// is withheld until it is listed here.
const PUBLIC_SECTIONS: [&str; 15] = [
    "accounts",
    "catalog",
    "organizations",
    "planning",
    "regions",
    "repair",
    "replication",
    "retention",
    "seller",
    "selling",
    "shop",
    "site",
    "trust",
    "visitor_quotas",
    "webhooks",
];
/// The settings whose value is the path of a file. Secrets are recognized by their form instead.
const FILE_SETTINGS: [&str; 2] = ["archive.key_file", "payments.apple_pay_file"];
/// The setting whose value is a directory of Markdown files.
const PAGES_SETTING: &str = "seller.pages";
/// Maximum total size of the exported files, so that they fit in one response.
const FILES_BYTES_MAX: usize = 8 << 20;

/// A node's settings, with the cluster settings as they were written.
#[derive(Clone)]
pub struct SettingsSource {
    settings: Settings,
    /// All sections except `cluster`.
    node: Table,
    cluster: Table,
    sets_cache: bool,
}

/// Cluster settings for another node. The files contain secrets.
#[derive(Default, Serialize, Deserialize)]
pub struct ClusterSettingsExport {
    /// The `[cluster.…]` sections, to append to the node's configuration file.
    pub toml: String,
    /// The path and content of each file that the sections refer to. Paths are relative to the directory
    /// that was passed to [`SettingsSource::export`].
    pub files: Vec<(String, Vec<u8>)>,
    /// The paths of files that the sections refer to, but that could not be read or were too large.
    pub missing: Vec<String>,
    /// The names of the sections that were left out because they may have secrets.
    pub withheld: Vec<String>,
}

impl SettingsSource {
    /// Reads a configuration file. Returns `None` if it is invalid or not a regular file, such as a pipe.
    #[must_use]
    pub fn load(path: &Path) -> Option<Self> {
        let text = path.is_file().then(|| fs::read_to_string(path).ok())??;
        let settings = Settings::parse(&text, "").ok()?;
        let mut node: Table = text.parse().ok()?;
        let cluster = node.remove("cluster").as_ref().and_then(Value::as_table).cloned().unwrap_or_default();
        let sets_cache = node.get("storage").is_some_and(|storage| storage.get("cache").is_some());
        Some(Self { settings, node, cluster, sets_cache })
    }

    /// Returns the cluster settings as they were written.
    #[must_use]
    pub fn shared(&self) -> SharedSettings {
        SharedSettings::from_table(&self.cluster)
    }

    /// Returns whether the file sets `storage.cache`, even if to its default value.
    #[must_use]
    pub const fn sets_cache(&self) -> bool {
        self.sets_cache
    }

    /// Checks that the cluster settings allow a full node with this region and public URL.
    ///
    /// # Errors
    /// A description of the first violated rule.
    pub fn check_node(&self, region: &str, public_url: &str) -> Result<(), String> {
        self.check_node_as(FailoverMode::Shared, region, public_url)
    }

    /// Like [`check_node`](Self::check_node), for a node with any `node.group`.
    ///
    /// # Errors
    /// A description of the first violated rule.
    pub fn check_node_as(&self, group: FailoverMode, region: &str, public_url: &str) -> Result<(), String> {
        let mut settings = self.settings.clone();
        settings.node.group = group;
        settings.node.region =
            region.to_owned().try_into().map_err(|error: InvalidName| error.to_string())?;
        let url = public_url.to_owned().try_into().map_err(|error: NotAPublicUrl| error.to_string())?;
        settings.http.public_url = Some(url);
        let mut rules = regions::validation_rules(&settings.cluster.regions, &settings.node.region);
        rules.push(cookie_domain_rule(&settings));
        match rules.iter().find(|rule| !rule.holds) {
            Some(broken) => Err(format!("{} {}", broken.key, broken.detail)),
            None => Ok(()),
        }
    }

    /// Exports the cluster settings for a node that stores their files in `directory`. Every secret becomes a
    /// file, including those from the environment. Without `with_secrets`, only public sections are exported.
    #[must_use]
    pub fn export(&self, directory: &Path, with_secrets: bool) -> ClusterSettingsExport {
        let mut export = ClusterSettingsExport::default();
        for (name, section) in &self.cluster {
            if !with_secrets && !PUBLIC_SECTIONS.contains(&name.as_str()) {
                export.withheld.push(name.clone());
                continue;
            }
            let mut section = section.clone();
            export.collect_files(name, &mut section, directory);
            export.toml.push_str(&format!("\n[cluster.{name}]\n"));
            // The keys need no quotes: they are names of settings or regions.
            for (key, value) in section.as_table().into_iter().flatten() {
                export.toml.push_str(&format!("{key} = {value}\n"));
            }
        }
        export
    }
}

impl ClusterSettingsExport {
    /// Adds the files that the setting `key` refers to, and points its `value` to their copies in `directory`.
    fn collect_files(&mut self, key: &str, value: &mut Value, directory: &Path) {
        let copy = Value::String(directory.join(key).to_string_lossy().into_owned());
        if let Some(secret) = secret_source(value) {
            self.add_file(
                key.to_owned(),
                secret.read().ok().map(|secret| secret.expose().as_bytes().to_vec()),
            );
            *value = Value::Table(std::iter::once(("file".to_owned(), copy)).collect());
        } else if let Some(path) = value.as_str().map(PathBuf::from) {
            if FILE_SETTINGS.contains(&key) {
                self.add_file(key.to_owned(), read_limited(&path).ok());
                *value = copy;
            } else if key == PAGES_SETTING {
                self.add_pages(&path);
                *value = copy;
            }
        } else if let Some(table) = value.as_table_mut() {
            for (name, inner) in table.iter_mut() {
                self.collect_files(&format!("{key}.{name}"), inner, directory);
            }
        } else if let Some(array) = value.as_array_mut() {
            for (index, inner) in array.iter_mut().enumerate() {
                self.collect_files(&format!("{key}.{index}"), inner, directory);
            }
        }
    }

    fn add_pages(&mut self, directory: &Path) {
        let Ok(entries) = fs::read_dir(directory) else {
            self.missing.push(PAGES_SETTING.to_owned());
            return;
        };
        for entry in entries.flatten() {
            if let Some(name) = entry.file_name().to_str().filter(|name| name.ends_with(".md")) {
                self.add_file(format!("{PAGES_SETTING}/{name}"), read_limited(&entry.path()).ok());
            }
        }
    }

    fn add_file(&mut self, name: String, content: Option<Vec<u8>>) {
        let used: usize = self.files.iter().map(|(_name, content)| content.len()).sum();
        match content.filter(|content| used + content.len() <= FILES_BYTES_MAX) {
            Some(content) => self.files.push((name, content)),
            None => self.missing.push(name),
        }
    }
}

/// Recognizes the TOML form of a [`SecretSource`].
fn secret_source(value: &Value) -> Option<SecretSource> {
    let (kind, text) = value.as_table().filter(|table| table.len() == 1)?.iter().next()?;
    let text = text.as_str()?.to_owned();
    match kind.as_str() {
        "file" => Some(SecretSource::File(text.into())),
        "env" => Some(SecretSource::Env(text)),
        "text" => Some(SecretSource::Text(text.into())),
        _ => None,
    }
}

/// Reads at most one byte more than can be exported.
fn read_limited(path: &Path) -> io::Result<Vec<u8>> {
    let mut content = Vec::new();
    fs::File::open(path)?.take(FILES_BYTES_MAX as u64 + 1).read_to_end(&mut content)?;
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn explicit_default_cache_differs_from_an_omitted_one() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("node.toml");
        for (text, expected) in [
            ("[storage]\ncache = '96MiB'", true),
            ("storage.cache = '32MiB'", true),
            ("[storage]\n#cache = '96MiB'", false),
            ("[node]", false),
        ] {
            fs::write(&file, text).unwrap();
            assert_eq!(SettingsSource::load(&file).unwrap().sets_cache(), expected, "{text}");
        }
    }

    /// Loads the production sample, with its paths moved to a directory that has none of its files.
    fn sample() -> SettingsSource {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("node.toml");
        let source = folder.path().join("source");
        fs::write(&file, include_str!("../node.toml").replace("/etc/marquee", source.to_str().unwrap()))
            .unwrap();
        SettingsSource::load(&file).unwrap()
    }

    fn parse_export(export: &ClusterSettingsExport) -> Settings {
        let own = "node.region = 'eu-west'\nhttp.public_url = 'https://tickets.example.com'\n";
        Settings::parse(&format!("{own}{}", export.toml), "joined.toml").unwrap()
    }

    #[test]
    fn export_keeps_values_and_refers_to_no_path_of_the_source() {
        let source = sample();
        let export = source.export(Path::new("/joined"), true);
        let joined = parse_export(&export).cluster;
        let original = source.settings.cluster;
        assert_eq!((joined.regions, joined.accounts), (original.regions, original.accounts));
        assert_eq!(joined.payments.api_key, Some(SecretSource::File("/joined/payments.api_key".into())));
        assert!(export.toml.contains("/joined/mail.servers.0.password"), "{}", export.toml);
        assert!(!export.toml.contains("/source/"), "{}", export.toml);
    }

    #[test]
    fn box_office_receives_no_secret() {
        let export = sample().export(Path::new("/joined"), false);
        assert_eq!(parse_export(&export).cluster.seller.name, sample().settings.cluster.seller.name);
        assert!(!export.toml.contains("file"), "{}", export.toml);
        assert!(
            ["payments", "mail", "relay", "wallets"]
                .iter()
                .all(|name| export.withheld.iter().any(|it| it == name))
        );
    }

    #[test]
    fn secrets_and_pages_become_files_and_unreadable_ones_are_listed() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("node.toml");
        fs::write(folder.path().join("terms.md"), "# Terms").unwrap();
        let text = format!(
            "[cluster.payments]\napi_key = {{ text = 's3cret' }}\nwebhook_secret = {{ env = 'MARQUEE_NOT_SET' }}\n\
             [cluster.seller]\npages = {:?}",
            folder.path().to_str().unwrap()
        );
        fs::write(&file, text).unwrap();
        let export = SettingsSource::load(&file).unwrap().export(Path::new("/joined"), true);
        let expected = [("payments.api_key", "s3cret"), ("seller.pages/terms.md", "# Terms")];
        assert_eq!(export.files, expected.map(|(name, text)| (name.to_owned(), text.as_bytes().to_vec())));
        assert_eq!(export.missing, ["payments.webhook_secret"]);
        assert!(!export.toml.contains("s3cret"));
    }

    #[test]
    fn node_must_match_the_regions_and_the_cookie_domain() {
        let source = sample();
        assert_eq!(source.check_node("eu-west", "https://a.tickets.example.com"), Ok(()));
        assert!(
            source.check_node("mars", "https://tickets.example.com").unwrap_err().contains("node.region")
        );
        assert!(source.check_node("eu-west", "https://example.org").unwrap_err().contains("cookie_domain"));
        assert_eq!(source.check_node_as(FailoverMode::Solo, "eu-west", "https://example.org"), Ok(()));
    }
}
