//! Cluster settings in the form in which they are replicated.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

use serde::{Deserialize, Serialize};
use toml::{Table, Value};

use super::{PUBLIC_SECTIONS, embedding, secret_source};
use crate::{ByteSize, ConfigError, FailoverMode, Mail, NO_GATEWAY, PublicUrl, Settings, duration};

/// Maximum total size of the values, including their files.
pub(super) const TOTAL_BYTES_MAX: usize = 2 << 20;
const KEYS_MAX: usize = 1_000;
const KEY_BYTES_MAX: usize = 128;
/// The keys that a confined box office receives in addition to [`PUBLIC_SECTIONS`].
const PUBLIC_KEYS: [&str; 7] = [
    "cluster.mail.from",
    "cluster.payments.calls_in_flight",
    "cluster.payments.gateway",
    "cluster.payments.public_url",
    "cluster.payments.publishable_key",
    "cluster.payments.timeout",
    "cluster.payments.url",
];
const VIA_FULL_NODE: &str = "cluster.payments.via_full_node";
const WALLETS_ELSEWHERE: &str = "cluster.wallets.elsewhere";
/// The keys that only a confined box office uses. Their values follow from the other settings.
const DERIVED_KEYS: [&str; 2] = [VIA_FULL_NODE, WALLETS_ELSEWHERE];
const GATEWAY_KEY: &str = "cluster.payments.gateway";
const MAIL_SERVERS: &str = "cluster.mail.servers";

/// Error returned for a cluster setting that cannot be used. It quotes no secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{key}: {detail}")]
pub struct InvalidSetting {
    key: String,
    detail: String,
}

impl InvalidSetting {
    /// Creates the error, and hides anything in `detail` that looks like a secret.
    #[must_use]
    pub fn new(key: &str, detail: impl AsRef<str>) -> Self {
        Self {
            key: key.chars().take(KEY_BYTES_MAX).collect(),
            detail: crate::redaction::redact_message(detail.as_ref()),
        }
    }

    /// Returns the setting's full dotted key, with the index if the error is in an element of an array.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.key
    }

    fn is_unknown(&self) -> bool {
        self.detail.starts_with("unknown setting")
    }
}

impl From<ConfigError> for InvalidSetting {
    fn from(error: ConfigError) -> Self {
        Self::new(&error.key, error.detail)
    }
}

/// `[cluster.…]` settings by their full dotted keys. An array is one value. After [`Self::embed_files`], the values
/// contain the secrets and files themselves, and mean the same on every machine.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "BTreeMap<String, Value>")]
pub struct SharedSettings(BTreeMap<String, Value>);

impl SharedSettings {
    /// Extracts the cluster settings from the text of a configuration file, without validating them.
    ///
    /// # Errors
    /// If the text is not TOML.
    pub fn parse_file(text: &str, file: &str) -> Result<Self, InvalidSetting> {
        let root = text.parse::<Table>().map_err(|error| InvalidSetting::new(file, error.message()))?;
        Ok(root.get("cluster").and_then(Value::as_table).map(Self::from_table).unwrap_or_default())
    }

    pub(super) fn from_table(cluster: &Table) -> Self {
        let mut settings = Self::default();
        settings.insert("cluster", Value::Table(cluster.clone()));
        settings.select(|key| !DERIVED_KEYS.contains(&key))
    }

    /// Returns the values in which a new cluster differs from the defaults.
    #[must_use]
    pub fn for_new_cluster() -> Self {
        Self(BTreeMap::from([("cluster.repair.enabled".to_owned(), Value::Boolean(true))]))
    }

    /// Sets a key to a TOML value. A string needs no quotes.
    ///
    /// # Errors
    /// If the text is a malformed table or array.
    pub fn assign(&mut self, key: &str, text: &str) -> Result<(), InvalidSetting> {
        let value = match text.parse::<Value>() {
            Ok(value) if !value.is_datetime() => value,
            Err(error) if text.starts_with(['{', '[']) => {
                let detail = format!("invalid TOML ({}); strings must be quoted", error.message());
                return Err(InvalidSetting::new(key, detail));
            }
            Ok(_) | Err(_) => Value::from(text),
        };
        self.insert(key, value);
        Ok(())
    }

    /// Replaces the sources of secrets and the paths of files with their content.
    ///
    /// # Errors
    /// For the first unreadable one. Unreadable values stay as they are, and all others are replaced.
    pub fn embed_files(&mut self) -> Result<(), InvalidSetting> {
        let mut result = Ok(());
        for (key, value) in &mut self.0 {
            result = result.and(embedding::embed(key, value));
        }
        result
    }

    /// Returns whether the value of `key` refers to nothing on this machine.
    #[must_use]
    pub fn is_embedded(&self, key: &str) -> bool {
        self.0.get(key).is_none_or(|value| embedding::check_embedded(key, value).is_ok())
    }

    /// Returns the settings without the legal pages or Apple Pay file if they were unreadable. A node runs without them.
    #[must_use]
    pub fn without_missing_files(&self) -> Self {
        self.select(|key| self.is_embedded(key) || !embedding::PUBLIC_FILE_KEYS.contains(&key))
    }

    /// Iterates over the keys in ascending order.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.0.iter().map(|(key, value)| (key.as_str(), value))
    }

    /// Returns the settings whose keys pass the filter.
    #[must_use]
    pub fn select(&self, filter: impl Fn(&str) -> bool) -> Self {
        let selected = self.0.iter().filter(|(key, _value)| filter(key));
        Self(selected.map(|(key, value)| (key.clone(), value.clone())).collect())
    }

    /// Returns the settings without the keys and sections in `unset`, and then with the values of `set`.
    #[must_use]
    pub fn merged(&self, set: &Self, unset: &[String]) -> Self {
        let mut merged = self.select(|key| !unset.iter().any(|removed| is_within(key, removed)));
        merged.0.extend(set.0.clone());
        merged
    }

    /// Returns a text that is equal for equivalent values, such as `"10m"` and `"600s"`. It contains the secrets.
    #[must_use]
    pub fn canonical_value(&self, key: &str) -> Option<String> {
        self.0.get(key).map(canonical)
    }

    /// Returns whether `key` is absent or has its default value.
    #[must_use]
    pub fn is_default(&self, key: &str) -> bool {
        self.0.get(key).is_none_or(|value| {
            value.as_array().is_some_and(Vec::is_empty) || parse_one(key, value) == Ok(Settings::default())
        })
    }

    /// Returns whether `other` selects the same kind of payment gateway.
    #[must_use]
    pub(crate) fn has_same_gateway(&self, other: &Self) -> bool {
        self.0.get(GATEWAY_KEY) == other.0.get(GATEWAY_KEY)
            || (self.is_default(GATEWAY_KEY) && other.is_default(GATEWAY_KEY))
    }

    /// Returns whether both select a payment gateway, but not the same kind.
    #[must_use]
    pub fn has_other_gateway(&self, other: &Self) -> bool {
        let has_gateway =
            |settings: &Self| settings.0.get(GATEWAY_KEY).and_then(Value::as_str) != Some(NO_GATEWAY);
        has_gateway(self) && has_gateway(other) && !self.has_same_gateway(other)
    }

    /// Returns the values as TOML, with placeholders for secrets and for the content of files.
    #[must_use]
    pub fn redacted(&self) -> BTreeMap<String, String> {
        self.0.iter().map(|(key, value)| (key.clone(), embedding::redact(key, value))).collect()
    }

    /// Returns whether a confined box office receives this key.
    #[must_use]
    pub fn is_public(key: &str) -> bool {
        PUBLIC_KEYS.contains(&key)
            || key.split('.').nth(1).is_some_and(|name| PUBLIC_SECTIONS.contains(&name))
    }

    /// Returns the settings of a confined box office. They have no secret and no archive, and leave gateway calls,
    /// e-mail and wallet passes to full nodes.
    #[must_use]
    pub fn for_box_office(&self) -> Self {
        let mut public = self.select(Self::is_public);
        public.insert(VIA_FULL_NODE, Value::Boolean(true));
        if !self.is_default(MAIL_SERVERS) {
            public.insert(
                MAIL_SERVERS,
                Value::Array(vec![embedding::table_of("url", Mail::WITHHELD_SERVER_URL)]),
            );
        }
        let wallets = ["apple", "google"].into_iter();
        let wallets = wallets.filter(|wallet| self.has_section(&format!("cluster.wallets.{wallet}")));
        public.insert(WALLETS_ELSEWHERE, Value::Array(wallets.map(Value::from).collect()));
        public
    }

    /// Returns the relative path and content of each file that [`Self::resolve`] expects in its directory. None is secret.
    #[must_use]
    pub fn files(&self) -> Vec<(String, &str)> {
        self.0.iter().flat_map(|(key, value)| embedding::public_files(key, value)).collect()
    }

    /// Checks that a change names only cluster settings that this version knows.
    ///
    /// # Errors
    /// For the first key that is unknown or belongs to a single node.
    pub fn check_change(&self, set: &Self, unset: &[String]) -> Result<(), InvalidSetting> {
        set.check_size()?;
        if unset.len() > KEYS_MAX {
            return Err(InvalidSetting::new("cluster", "too many keys to unset"));
        }
        set.keys().chain(unset.iter().map(String::as_str)).try_for_each(check_key)?;
        // A stored key can be removed even if it is from a newer version.
        let any = Value::Table(Table::new());
        let absent = unset.iter().filter(|key| !self.has_section(key)).map(|key| (key, &any));
        let mut errors = set.0.iter().chain(absent).filter_map(|(key, value)| parse_one(key, value).err());
        errors.find(InvalidSetting::is_unknown).map_or(Ok(()), Err)
    }

    /// Checks the size, and that no value makes a node read its own files or environment.
    ///
    /// # Errors
    /// For the first value that cannot be replicated.
    pub fn check_replicable(&self) -> Result<(), InvalidSetting> {
        self.check_size()?;
        for (key, value) in &self.0 {
            if key.split('.').count() < 3 {
                return Err(InvalidSetting::new(key, "is a section; name one of its settings"));
            }
            embedding::check_embedded(key, value)?;
        }
        Ok(())
    }

    /// Checks that the settings are valid on a full node with this region and public URL.
    ///
    /// # Errors
    /// For the first violated rule.
    pub fn check_node(&self, region: &str, public_url: &str) -> Result<(), InvalidSetting> {
        self.check_node_as(FailoverMode::Shared, region, public_url)
    }

    /// Like [`check_node`](Self::check_node), for a node with any `node.group`.
    ///
    /// # Errors
    /// For the first violated rule.
    pub fn check_node_as(
        &self,
        group: FailoverMode,
        region: &str,
        public_url: &str,
    ) -> Result<(), InvalidSetting> {
        let url = PublicUrl::try_from(public_url.to_owned()).ok();
        self.parse(group, region, url.as_ref(), Path::new("")).map(drop)
    }

    /// Returns `node` with these cluster settings, whose [files](Self::files) are in `directory`. Unknown keys are
    /// ignored, because a newer version may have set them.
    ///
    /// # Errors
    /// For the first invalid value or violated rule.
    pub fn resolve(&self, node: &Settings, directory: &Path) -> Result<Settings, InvalidSetting> {
        let parsed =
            self.parse(node.node.group, node.node.region.as_str(), node.http.public_url.as_ref(), directory)?;
        Ok(Settings { cluster: parsed.cluster, ..node.clone() })
    }

    fn parse(
        &self,
        group: FailoverMode,
        region: &str,
        public_url: Option<&PublicUrl>,
        directory: &Path,
    ) -> Result<Settings, InvalidSetting> {
        let mut values = BTreeMap::from([("node.region".to_owned(), Value::from(region))]);
        if group == FailoverMode::Solo {
            values.insert("node.group".to_owned(), Value::from("solo"));
        }
        values.extend(public_url.map(|url| ("http.public_url".to_owned(), Value::from(url.as_str()))));
        values.extend(
            self.0.iter().map(|(key, value)| (key.clone(), embedding::locate(key, value, directory))),
        );
        loop {
            let lines: Vec<String> = values.iter().map(|(key, value)| format!("{key} = {value}")).collect();
            let error = match Settings::parse(&lines.join("\n"), "") {
                Ok(parsed) => return Ok(parsed),
                Err(error) => InvalidSetting::from(error),
            };
            if !error.is_unknown() || !remove_unknown(&mut values, &error.key) {
                return Err(error);
            }
        }
    }

    fn check_size(&self) -> Result<(), InvalidSetting> {
        let bytes: usize = self.0.iter().map(|(key, value)| key.len() + value.to_string().len()).sum();
        if self.0.len() > KEYS_MAX || bytes > TOTAL_BYTES_MAX {
            let detail = format!("the settings exceed {KEYS_MAX} keys or {} MiB", TOTAL_BYTES_MAX >> 20);
            return Err(InvalidSetting::new("cluster", detail));
        }
        Ok(())
    }

    fn has_section(&self, section: &str) -> bool {
        self.keys().any(|key| is_within(key, section))
    }

    /// Splits a table into its keys. A secret stays one value, even if it is written as `KEY.file = "…"`.
    fn insert(&mut self, key: &str, value: Value) {
        if let Some((parent, kind @ ("file" | "env" | "text"))) = key.rsplit_once('.')
            && let Some(text) = value.as_str()
        {
            self.0.insert(parent.to_owned(), embedding::table_of(kind, text));
        } else if key.len() > KEY_BYTES_MAX
            || !value.is_table()
            || secret_source(&value).is_some()
            || embedding::PUBLIC_FILE_KEYS.contains(&key)
        {
            self.0.insert(key.to_owned(), value);
        } else if let Value::Table(table) = value {
            for (name, inner) in table {
                self.insert(&format!("{key}.{name}"), inner);
            }
        }
    }
}

impl From<BTreeMap<String, Value>> for SharedSettings {
    fn from(values: BTreeMap<String, Value>) -> Self {
        let mut settings = Self::default();
        for (key, value) in values {
            settings.insert(&key, value);
        }
        settings
    }
}

impl fmt::Debug for SharedSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.keys()).finish()
    }
}

fn is_within(key: &str, section: &str) -> bool {
    key.strip_prefix(section).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

fn check_key(key: &str) -> Result<(), InvalidSetting> {
    let is_name = |name: &str| {
        !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    let detail = if key.len() > KEY_BYTES_MAX || !key.split('.').all(is_name) {
        "is not a key such as cluster.selling.hold"
    } else if !key.starts_with("cluster.") {
        "is not a cluster setting; keys that do not begin with `cluster.` belong in each node's file"
    } else if DERIVED_KEYS.iter().any(|derived| is_within(key, derived)) {
        "is set automatically for confined box offices"
    } else {
        return Ok(());
    };
    Err(InvalidSetting::new(key, detail))
}

fn parse_one(key: &str, value: &Value) -> Result<Settings, InvalidSetting> {
    Ok(Settings::parse(&format!("{key} = {value}"), "")?)
}

/// Removes a key, a section, or a field of an array's elements. Returns whether there was one.
fn remove_unknown(values: &mut BTreeMap<String, Value>, path: &str) -> bool {
    if let Some((key, rest)) = path.split_once('[') {
        let field = rest.rsplit('.').next().unwrap_or_default();
        let elements = values.get_mut(key).and_then(Value::as_array_mut).into_iter().flatten();
        return elements.filter_map(|element| element.as_table_mut()?.remove(field)).count() > 0;
    }
    let count = values.len();
    values.retain(|key, _value| !is_within(key, path));
    values.len() < count
}

fn canonical(value: &Value) -> String {
    if let Some(number) = value.as_float() {
        return number.to_string();
    }
    let normalize = |text: &str| {
        duration::parse(text)
            .map(|duration| format!("{}ms", duration.as_millis()))
            .or_else(|| Some(format!("{}B", text.parse::<ByteSize>().ok()?.as_u64())))
            .or_else(|| Some(PublicUrl::try_from(text.to_owned()).ok()?.as_str().to_owned()))
    };
    value.as_str().and_then(normalize).unwrap_or_else(|| value.to_string())
}

#[cfg(test)]
mod tests;
