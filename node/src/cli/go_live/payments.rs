//! Asks for the live payment settings, and stores them in the stopped node's cluster settings.

use std::path::Path;

use marquee_cluster::settings::{OfflineChange, SettingsFile};
use marquee_config::{
    GatewayKind, InvalidSetting, NO_GATEWAY, Payments, Settings, SettingsSource, SharedSettings,
};
use marquee_state::secret_files::SecretFiles;
use zeroize::Zeroizing;

use crate::cli::{CliError, output, prompt};

const STRIPE_QUESTION: &str = "Take cards online with Stripe? Without it, you sell for cash, with your own card \
    terminal, on invoice and by bank transfer, and can add Stripe later. [y/n]";
const PUBLISHABLE_KEY_QUESTION: &str =
    "Stripe's live publishable key (pk_live_…). Press Enter to let buyers pay on a page hosted by Stripe:";
/// The settings whose values from test mode do not work in live mode.
const TEST_MODE_KEYS: [&str; 4] = ["api_key", "publishable_key", "webhook_secret", "connect_webhook_secret"];
/// The settings that lead to the sandbox gateway, which must never receive a live key.
const SANDBOX_KEYS: [&str; 2] = ["url", "public_url"];

/// The change of `[cluster.payments]` from test mode to live payments.
pub(super) struct LivePayments {
    set: SharedSettings,
    unset: Vec<String>,
}

impl LivePayments {
    pub(super) fn ask(current: &Payments) -> Result<Self, CliError> {
        if !prompt::choose(STRIPE_QUESTION)? {
            return Ok(Self::new(current, &[("gateway", NO_GATEWAY)])?);
        }
        let typed =
            Zeroizing::new(rpassword::prompt_password("Stripe's live API key (sk_live_… or rk_live_…): ")?);
        let api_key = typed.trim();
        if !(api_key.starts_with("sk_") || api_key.starts_with("rk_")) || Payments::is_test_api_key(api_key) {
            return Err(CliError::usage("nothing was changed: this is not a live API key".to_owned()));
        }
        let publishable_key = prompt::read(PUBLISHABLE_KEY_QUESTION, |key| {
            let is_valid = key.is_empty() || key.starts_with("pk_live_");
            is_valid.then(|| key.to_owned()).ok_or_else(|| "the key must begin with pk_live_".to_owned())
        })?;
        if current.gateway == GatewayKind::Stripe && current.webhook_secret.is_some() {
            output::notice(
                "Going live removes the webhook secrets of test mode. Marquee then creates its own endpoints, so \
                 the live key needs write access to Webhook Endpoints.",
            );
        }
        let mut values = vec![("gateway", "stripe"), ("api_key.text", api_key)];
        if !publishable_key.is_empty() {
            values.push(("publishable_key", publishable_key.as_str()));
        }
        Ok(Self::new(current, &values)?)
    }

    fn new(current: &Payments, values: &[(&str, &str)]) -> Result<Self, InvalidSetting> {
        let full_key = |name: &str| format!("cluster.payments.{name}");
        let mut set = SharedSettings::default();
        for &(name, value) in values {
            set.assign(&full_key(name), value)?;
        }
        let mut unset = Vec::from(TEST_MODE_KEYS.map(full_key));
        if current.gateway == GatewayKind::Sandbox {
            unset.extend(SANDBOX_KEYS.map(full_key));
        }
        Ok(Self { set, unset })
    }

    /// Validates the change for the node with these settings, without storing it.
    pub(super) fn plan(&self, settings: &Settings, config: &Path) -> Result<OfflineChange, CliError> {
        let storage = &settings.storage;
        let file = SettingsFile::new(&storage.data_dir, &SecretFiles::from_settings(storage));
        Ok(file.plan_change(settings, SettingsSource::load(config).as_ref(), &self.set, &self.unset)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_live_key_inherits_neither_test_secrets_nor_the_url_of_the_sandbox() {
        let values = [("gateway", "stripe"), ("api_key.text", "rk_live_1")];
        let change = LivePayments::new(&Payments::default(), &values).unwrap();
        let before = "[cluster.payments]\nurl = 'http://localhost:1'\ntimeout = '5s'\n\
                      publishable_key = 'pk_test_1'\nwebhook_secret = { text = 'whsec_1' }";
        let after = SharedSettings::parse_file(before, "x").unwrap().merged(&change.set, &change.unset);
        let names: Vec<_> = after.keys().map(|key| key.trim_start_matches("cluster.payments.")).collect();
        assert_eq!(names, ["api_key", "gateway", "timeout"]);
    }
}
