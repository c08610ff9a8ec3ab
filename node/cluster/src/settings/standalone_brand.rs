//! The brand that the operator saved on a standalone node.
//!
//! It replaces `[cluster.site]` of the configuration file, also after `marquee cluster init`. Adoption copies it into
//! the replicated settings, and the record is then no longer used.

use std::path::Path;

use marquee_compile_once::compile_once;
use marquee_config::{Settings, SharedSettings, Site};

use super::{SettingsError, SettingsStore};
use crate::context::NodeContext;

/// The directory's record with the values as JSON. They are public, so a confined box office may read it.
pub const RECORD_NAME: &str = "site";

/// Puts the stored brand into effect, unless the settings are replicated.
///
/// # Errors
/// If the directory does not respond, or the record is invalid.
#[compile_once]
pub async fn load(context: &NodeContext) -> Result<(), SettingsError> {
    if let Some(store) = context.settings_store() {
        return store.load_standalone_brand(context).await;
    }
    if let (_version, Some(values)) = fetch(context).await? {
        apply(context, resolve(&values)?);
    }
    Ok(())
}

/// Returns the record's version, and its values if it exists.
///
/// # Errors
/// See [`load`].
#[compile_once]
pub async fn fetch(context: &NodeContext) -> Result<(u64, Option<SharedSettings>), SettingsError> {
    let record = context.named_record(RECORD_NAME).await?;
    let values = (record.version > 0).then(|| serde_json::from_slice::<SharedSettings>(&record.value));
    let values = values.transpose().map_err(|error| SettingsError::Invalid {
        key: "cluster.site".to_owned(),
        reason: error.to_string(),
    })?;
    Ok((record.version, values))
}

/// Returns the brand in `values`.
///
/// # Errors
/// If a value is invalid.
pub fn resolve(values: &SharedSettings) -> Result<Site, SettingsError> {
    Ok(values.resolve(&Settings::default(), Path::new(""))?.cluster.site)
}

/// Puts a brand into effect.
pub fn apply(context: &NodeContext, site: Site) {
    context.change_settings(|settings| settings.cluster.site = site);
}

impl SettingsStore {
    /// Returns the stored brand, if there is one and this node still uses its file.
    pub(super) async fn standalone_brand(
        &self,
        context: &NodeContext,
    ) -> Result<Option<SharedSettings>, SettingsError> {
        if self.copy().is_some() {
            return Ok(None);
        }
        Ok(fetch(context).await?.1)
    }

    async fn load_standalone_brand(&self, context: &NodeContext) -> Result<(), SettingsError> {
        let Some(values) = self.standalone_brand(context).await? else { return Ok(()) };
        let _updating = self.updating.lock().await;
        // Replicated settings may have arrived in the meantime.
        if self.copy().is_none() {
            apply(context, resolve(&values)?);
        }
        Ok(())
    }
}
