//! The use cases of the operator's setup forms, which change the replicated cluster settings.
//!
//! Each step turns its input into a [`SettingsChange`]. An empty secret keeps the stored one, but only while its
//! recipient stays the same, so that a form cannot redirect a stored secret to another server. A change that keeps
//! a secret does not write its recipient either, because a concurrent change may have replaced both.

pub mod archive;
pub mod checks;
pub mod company;
pub mod email;
pub mod payments;
mod rejections;

use std::path::Path;
use std::sync::Arc;

use marquee_cluster::audit_notes::note_change;
use marquee_cluster::context::NodeContext;
use marquee_cluster::settings::{SettingsError, SettingsStore};
use marquee_compile_once::compile_once;
use marquee_config::{Settings, SharedSettings};
use marquee_state::accounts::Role;
use serde_json::{Map, Value, json};

use crate::{Problem, RequestContext, kinds};

/// The fault of an empty secret that cannot keep its stored value.
const SECRET_AGAIN: &str = "must be entered again, because the server or the account has changed";

/// A change of cluster settings. It contains secrets.
#[derive(Default)]
pub struct SettingsChange {
    set: Map<String, Value>,
    unset: Vec<String>,
    /// Whether the change decides where secrets are sent, and so needs a one-time code.
    is_sensitive: bool,
    /// Whether the resulting archive must pass its check first.
    tests_archive: bool,
}

impl SettingsChange {
    fn sensitive() -> Self {
        Self { is_sensitive: true, ..Self::default() }
    }

    fn set(&mut self, key: &str, value: Value) {
        self.set.insert(key.to_owned(), value);
    }

    fn unset(&mut self, key: &str) {
        self.unset.push(key.to_owned());
    }

    /// An empty text restores the default.
    fn set_text(&mut self, key: &str, text: &str) {
        if text.is_empty() { self.unset(key) } else { self.set(key, json!(text)) }
    }

    fn set_secret(&mut self, key: &str, secret: &str) {
        self.set(key, json!({"text": secret}));
    }

    fn values(&self) -> Result<SharedSettings, Problem> {
        serde_json::from_value(Value::Object(self.set.clone())).map_err(|error| Problem::internal(&error))
    }
}

/// Returns whether the settings are replicated, which the forms need.
#[must_use]
pub fn is_editable(context: &NodeContext) -> bool {
    context.settings_store().is_some_and(|store| store.version() > 0)
}

/// Fetches the latest settings, so that a change is not derived from outdated ones.
///
/// # Errors
/// If the caller is not an operator, the settings are not replicated, or the directory does not respond.
#[compile_once]
pub async fn refresh(context: &RequestContext) -> Result<(), Problem> {
    Ok(require_store(context)?.sync(context.replica()).await?)
}

/// Validates a change, and returns the settings that it would produce on this node.
///
/// # Errors
/// If the result is invalid, or the change would go live while an operator has no second factor.
#[compile_once]
pub async fn plan(context: &RequestContext, change: &SettingsChange) -> Result<Settings, Problem> {
    let store = require_store(context)?;
    let set = change.values()?;
    store.change(context.replica(), &set, &change.unset, true).await.map_err(rejections::to_problem)?;
    let values = store.values().merged(&set, &change.unset);
    let planned = values.resolve(&context.settings(), Path::new("")).map_err(SettingsError::from)?;
    payments::check_planned(context, &planned).await?;
    Ok(planned)
}

/// Applies a change on all nodes.
///
/// # Errors
/// See [`plan`]. Also if the one-time code is missing or wrong, or a new archive does not work.
#[compile_once]
pub async fn apply(context: &RequestContext, change: &SettingsChange) -> Result<(), Problem> {
    let planned = plan(context, change).await?;
    if change.is_sensitive {
        context.confirm(None).await?;
    }
    if change.tests_archive {
        archive::require_working(context, planned).await?;
    }
    let store = require_store(context)?;
    let set = change.values()?;
    let changed =
        store.change(context.replica(), &set, &change.unset, false).await.map_err(rejections::to_problem)?;
    note_change(None, format!("version {}: {}", store.version(), changed.join(", ")));
    Ok(())
}

fn require_store(context: &RequestContext) -> Result<Arc<SettingsStore>, Problem> {
    context.require(Role::Operator)?;
    let node = context.replica().context();
    let store = node.settings_store().filter(|_store| is_editable(node) && !context.is_confined_box_office());
    store.ok_or_else(|| {
        Problem::new(kinds::CLUSTER_REFUSES)
            .detail("Send this request to a full node, after `marquee cluster settings adopt`.")
    })
}

/// Rejects an empty value. `pointer` names its field.
fn require_text(pointer: &str, text: &str) -> Result<(), Problem> {
    if text.is_empty() { Err(Problem::invalid(pointer, "must not be empty")) } else { Ok(()) }
}

/// Returns the error for an empty secret that has no usable stored value.
fn missing_secret(pointer: &str, is_stored: bool) -> Problem {
    Problem::invalid(pointer, if is_stored { SECRET_AGAIN } else { "must not be empty" })
}

#[cfg(test)]
mod tests;
