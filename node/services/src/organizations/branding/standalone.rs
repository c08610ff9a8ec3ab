//! Changes the site's brand on a standalone node, which has no replicated settings.
//!
//! The operator's changes are stored in the directory, so backups include them. From the first change on, they
//! replace `[cluster.site]` of the configuration file.

use marquee_cluster::replica::Replica;
use marquee_cluster::settings::SettingsError;
use marquee_cluster::settings::standalone_brand::{RECORD_NAME, apply, fetch, resolve};
use marquee_config::SharedSettings;
use serde_json::{Value, json};

use super::site::{LOGO_KEY, text_values};
use crate::Problem;

pub(super) async fn change(replica: &Replica, set: &SharedSettings, unset: &[String]) -> Result<(), Problem> {
    let (version, stored) = fetch(replica.context()).await?;
    let current: SharedSettings = match stored {
        Some(values) => values,
        None => {
            serde_json::from_value(configured_values(replica)).map_err(|error| Problem::internal(&error))?
        }
    };
    let values = current.merged(set, unset);
    let site = resolve(&values)?;
    let encoded = serde_json::to_vec(&values).map_err(|error| Problem::internal(&error))?;
    if !replica.put_named_record(RECORD_NAME, version, encoded.into()).await? {
        return Err(SettingsError::Conflict.into());
    }
    apply(replica.context(), site);
    Ok(())
}

fn configured_values(replica: &Replica) -> Value {
    let settings = replica.context().settings();
    let mut values = text_values(
        &settings.cluster.site.name,
        &settings.cluster.site.color,
        &settings.cluster.site.single_seller,
    );
    if let Some(logo) = settings.cluster.site.logo {
        values[LOGO_KEY] = json!(logo.to_string());
    }
    values
}
