//! Settings for webhooks sent to organizers' endpoints.

use std::time::Duration;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};

/// Settings for webhooks sent to organizers' endpoints.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Webhooks {
    /// The allowed endpoints. Default: public IP addresses only.
    pub receivers: AllowedEndpoints,
    /// Timeout for one delivery. Default: 15 s.
    #[serde(with = "crate::duration")]
    pub timeout: Duration,
}

/// The webhook endpoints that are allowed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AllowedEndpoints {
    /// Only `https` endpoints at public IP addresses.
    #[default]
    Public,
    /// Any endpoint, including private networks, loopback and plain `http`.
    Any,
    /// No endpoints: webhooks are disabled.
    None,
}

impl Default for Webhooks {
    fn default() -> Self {
        Self { receivers: AllowedEndpoints::Public, timeout: Duration::from_secs(15) }
    }
}

impl Webhooks {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 1] {
        let timeout = Duration::from_millis(100)..=Duration::from_secs(60);
        [rule("cluster.webhooks.timeout", timeout.contains(&self.timeout), "must be from 100ms to 60s")]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Settings;

    #[test]
    fn private_endpoints_require_opt_in() {
        let parse = |text: &str| {
            let settings = Settings::parse(&format!("[cluster.webhooks]\n{text}"), "x");
            settings.map(|settings| settings.cluster.webhooks.receivers).map_err(|mistake| mistake.key)
        };
        assert_eq!(parse(""), Ok(AllowedEndpoints::Public));
        assert_eq!(parse("receivers = \"any\""), Ok(AllowedEndpoints::Any));
        assert_eq!(parse("timeout = \"10m\""), Err("cluster.webhooks.timeout".to_owned()));
    }
}
