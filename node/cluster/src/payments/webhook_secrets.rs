//! The signing secrets of the webhook endpoints that the cluster has created at Stripe.

use marquee_config::{Payments, SecretSource};

/// A node's copy of the secrets. They stay out of the settings, which hold only the operator's values.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CreatedWebhookSecrets {
    /// Whether a test key created the endpoints.
    pub is_test_mode: bool,
    /// The secret of the endpoint for the operator's account.
    pub account: Option<SecretSource>,
    /// The secret of the endpoint for connected accounts.
    pub connect: Option<SecretSource>,
}

impl CreatedWebhookSecrets {
    /// Adds the secrets that `payments` lacks. A live key never gets those of test mode, because anybody with access to
    /// test mode could then forge a payment.
    pub fn complete(&self, payments: &mut Payments) {
        if payments.creates_webhook_endpoints() && payments.is_test_mode() == self.is_test_mode {
            payments.webhook_secret.clone_from(&self.account);
            if payments.connect_webhook_secret.is_none() {
                payments.connect_webhook_secret.clone_from(&self.connect);
            }
        }
    }
}
