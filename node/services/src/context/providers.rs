//! The clients of a node's external providers.

use std::sync::Arc;

use marquee_config::{GatewayKind, Secret};
use marquee_mail::Mailer;
use marquee_payments::GuardedGateway;
use marquee_webhooks::{SmsPushRelay, WebhookClient};

use crate::outbox::Gateways;

/// The clients in effect; `None` means disabled. A change of settings replaces only the clients that it affects, so
/// the others keep their connections, rate limits and circuit breakers.
#[derive(Clone, Default)]
pub struct ProviderClients {
    /// The gateways that take new payments.
    pub gateways: Gateways,
    /// The gateways of other kinds that were configured since the node started. They complete and refund their own
    /// orders. Their webhooks are rejected, because the sandbox's secret is public.
    pub former_gateways: Gateways,
    /// The kind of the gateway for new orders. It differs from the setting until the new client is built.
    pub gateway_kind: Option<GatewayKind>,
    /// The rate limits and circuit breaker of that gateway.
    pub guarded_gateway: Option<Arc<GuardedGateway>>,
    /// Whether e-mails are queued.
    pub sends_email: bool,
    /// The SMTP client.
    pub mailer: Option<Arc<Mailer>>,
    /// The password of the e-mail bounce webhook.
    pub bounce_secret: Option<Secret>,
    /// The SMS and push relay.
    pub relay: Option<Arc<SmsPushRelay>>,
    /// The sender of webhooks to organizers' endpoints.
    pub webhooks: Option<Arc<WebhookClient>>,
    /// Apple Wallet and Google Wallet.
    pub wallets: Arc<marquee_wallets::Providers>,
}
