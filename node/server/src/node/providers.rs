//! Builds the clients of external providers: the payment gateway, e-mail, SMS and push, webhooks and wallets.

use std::collections::BTreeMap;
use std::os::unix::fs::FileTypeExt;
use std::path::PathBuf;
use std::sync::Arc;

use marquee_cluster::payments::webhook_secrets::CreatedWebhookSecrets;
use marquee_config::{
    GatewayKind, Mail, Payments, PublicUrl, RelaySettings, SecretError, SecretSource, Settings, Wallets,
    Webhooks,
};
use marquee_mail::{Mailer, MailerOptions, ServerOptions};
use marquee_outbound::Secret;
use marquee_payments::sandbox::{self, Client, ClientOptions};
use marquee_payments::stripe::{Stripe, StripeOptions};
use marquee_payments::{GuardOptions, GuardedGateway, PaymentGateway};
use marquee_services::ProviderClients;
use marquee_services::outbox::Gateways;
use marquee_services::webhooks::use_cases::allowed_destinations;
use marquee_webhooks::{SmsPushRelay, WebhookClient};
use parking_lot::Mutex;
use zeroize::Zeroizing;

use super::OpenError;

/// Default URL of the sandbox gateway.
const SANDBOX_URL: &str = "http://127.0.0.1:8081";

/// Checks that the client of every provider can be built from `settings`. Reads the secrets, but connects to
/// nothing. Call it inside a Tokio runtime, which the SMTP connection pool needs.
pub fn check_providers(settings: &Settings) -> Result<(), OpenError> {
    ProviderBuilder::new(settings).map(drop)
}

/// The clients, and the settings that each was built from, with the content of their secrets.
#[derive(Default)]
pub(super) struct ProviderBuilder {
    pub(super) clients: ProviderClients,
    pub(super) created_webhook_secrets: CreatedWebhookSecrets,
    payments: Option<Payments>,
    mail: Option<Mail>,
    relay: Option<RelaySettings>,
    webhooks: Option<Webhooks>,
    wallets: Option<Wallets>,
}

impl ProviderBuilder {
    pub(super) fn new(settings: &Settings) -> Result<Self, OpenError> {
        let mut builder = Self::default();
        let failure = builder.update(settings, settings.cluster.payments.is_off()).into_iter().next();
        failure.map_or(Ok(builder), |(_section, error)| Err(error))
    }

    /// Returns whether the gateway that was built last moves no money.
    pub(super) fn is_test_mode(&self) -> bool {
        self.payments.as_ref().is_some_and(Payments::is_test_mode)
    }

    /// Rebuilds the clients whose settings or secrets have changed. Returns the sections that failed, which keep
    /// their previous clients.
    pub(super) fn update(
        &mut self,
        settings: &Settings,
        has_no_gateway: bool,
    ) -> Vec<(&'static str, OpenError)> {
        let cluster = &settings.cluster;
        if self.webhooks.replace(cluster.webhooks.clone()).as_ref() != Some(&cluster.webhooks) {
            self.clients.webhooks = allowed_destinations(cluster.webhooks.receivers)
                .map(|policy| Arc::new(WebhookClient::new(policy, cluster.webhooks.timeout)));
        }
        let gateway = if has_no_gateway {
            self.remove_gateways();
            Ok(())
        } else {
            self.update_gateway(cluster.payments.clone())
        };
        let results = [
            ("cluster.payments", gateway),
            ("cluster.mail", self.update_mailer(cluster.mail.clone(), settings.http.public_url.as_ref())),
            ("cluster.relay", self.update_relay(cluster.relay.clone())),
            ("cluster.wallets", self.update_wallets(cluster.wallets.clone())),
        ];
        results.into_iter().filter_map(|(section, result)| Some((section, result.err()?))).collect()
    }

    /// Also removes the former gateways, through which a box office could still charge test cards.
    fn remove_gateways(&mut self) {
        self.clients.gateways.clear();
        self.clients.former_gateways.clear();
        self.clients.gateway_kind = None;
        self.clients.guarded_gateway = None;
        self.payments = None;
    }

    fn update_gateway(&mut self, mut payments: Payments) -> Result<(), OpenError> {
        inline_secrets(payments.api_key.iter_mut().chain(&mut payments.webhook_secret))?;
        if payments.gateway == GatewayKind::Stripe {
            inline_secrets(&mut payments.connect_webhook_secret)?;
        }
        self.created_webhook_secrets.complete(&mut payments);
        if self.payments.as_ref() != Some(&payments) {
            let Some((gateways, guarded)) = build_gateways(&payments)? else {
                self.remove_gateways();
                return Ok(());
            };
            if payments.has_mixed_key_modes() {
                tracing::error!(
                    "payments in the card form will fail: cluster.payments.api_key and publishable_key must both be live keys or both be test keys"
                );
            }
            let clients = &mut self.clients;
            clients.former_gateways.append(&mut clients.gateways);
            clients.former_gateways.retain(|name, _gateway| !gateways.contains_key(name));
            clients.gateways = gateways;
            clients.gateway_kind = Some(payments.gateway);
            clients.guarded_gateway = Some(guarded);
            self.payments = Some(payments);
        }
        Ok(())
    }

    fn update_mailer(&mut self, mut mail: Mail, public_url: Option<&PublicUrl>) -> Result<(), OpenError> {
        // Queue e-mails even if the client cannot be built yet.
        self.clients.sends_email = mail.is_enabled();
        // A confined box office learns only that servers exist. A full node sends its e-mail.
        mail.servers.retain(|server| server.url != Mail::WITHHELD_SERVER_URL);
        let bounce_secret = mail.webhook_secret.take().as_ref().map(read_secret).transpose()?;
        if mail.is_enabled() {
            inline_secrets(mail.servers.iter_mut().filter_map(|server| server.password.as_mut()))?;
            inline_secrets(mail.dkim.as_mut().map(|dkim| &mut dkim.key))?;
        }
        if self.mail.as_ref() != Some(&mail) {
            self.clients.mailer = build_email_sender(&mail, public_url)?;
            self.mail = Some(mail);
        }
        self.clients.bounce_secret = bounce_secret;
        Ok(())
    }

    fn update_relay(&mut self, mut relay: RelaySettings) -> Result<(), OpenError> {
        if relay.url.is_some() {
            inline_secrets(&mut relay.secret)?;
        }
        if self.relay.as_ref() != Some(&relay) {
            self.clients.relay = build_sms_relay(&relay)?;
            self.relay = Some(relay);
        }
        Ok(())
    }

    fn update_wallets(&mut self, mut wallets: Wallets) -> Result<(), OpenError> {
        let mut secrets = Vec::from_iter(wallets.google.as_mut().map(|google| &mut google.service_account));
        if let Some(apple) = &mut wallets.apple {
            secrets.extend([&mut apple.certificates, &mut apple.key]);
            secrets.extend(apple.push_authority.as_mut());
        }
        inline_secrets(secrets).map_err(marquee_wallets::SetupError::from)?;
        if self.wallets.as_ref() != Some(&wallets) {
            self.clients.wallets = Arc::new(marquee_wallets::Providers::new(&wallets)?);
            self.wallets = Some(wallets);
        }
        Ok(())
    }
}

/// Replaces each source by its content, so that a comparison of settings detects a rotated secret.
pub fn inline_secrets<'s>(
    sources: impl IntoIterator<Item = &'s mut SecretSource>,
) -> Result<(), SecretError> {
    for source in sources {
        *source = SecretSource::Text(read_secret(source)?);
    }
    Ok(())
}

/// Reads a secret. The content of a pipe is remembered, because a second read would block.
fn read_secret(source: &SecretSource) -> Result<marquee_config::Secret, SecretError> {
    static PIPES: Mutex<BTreeMap<PathBuf, marquee_config::Secret>> = Mutex::new(BTreeMap::new());
    let SecretSource::File(path) = source else { return source.read() };
    if let Some(secret) = PIPES.lock().get(path) {
        return Ok(secret.clone());
    }
    let is_pipe = path.metadata().is_ok_and(|metadata| metadata.file_type().is_fifo());
    let secret = source.read()?;
    if is_pipe {
        PIPES.lock().insert(path.clone(), secret.clone());
    }
    Ok(secret)
}

/// Builds the configured payment gateway, wraps it with rate limits and a circuit breaker, and registers it
/// under its name. Returns `None` if the gateway is turned off.
pub fn build_gateways(payments: &Payments) -> Result<Option<(Gateways, Arc<GuardedGateway>)>, OpenError> {
    let (name, gateway): (&str, Arc<dyn PaymentGateway>) = match payments.gateway {
        GatewayKind::Sandbox => {
            let client = Client::new(&ClientOptions {
                base_url: payments.url.as_ref().map_or(SANDBOX_URL, PublicUrl::as_str).to_owned(),
                public_url: payments.public_url.as_ref().map(|url| url.as_str().to_owned()),
                api_key: gateway_secret(payments.api_key.as_ref(), sandbox::DEFAULT_API_KEY)?,
                webhook_secret: gateway_secret(
                    payments.webhook_secret.as_ref(),
                    sandbox::DEFAULT_WEBHOOK_SECRET,
                )?,
                deadline: payments.timeout,
            })?;
            ("sandbox", Arc::new(client))
        }
        GatewayKind::Stripe => ("stripe", Arc::new(build_stripe(payments)?)),
        GatewayKind::None => return Ok(None),
    };
    let guard = GuardOptions { in_flight_max: payments.calls_in_flight as usize, ..GuardOptions::default() };
    let guarded = Arc::new(GuardedGateway::new(gateway, guard));
    let registered: Arc<dyn PaymentGateway> = Arc::<GuardedGateway>::clone(&guarded);
    Ok(Some((Gateways::from([(name.to_owned(), registered)]), guarded)))
}

/// Builds the Stripe client, without the guard that limits its concurrent calls.
///
/// # Errors
/// If a secret cannot be read, or the client rejects the settings.
pub fn build_stripe(payments: &Payments) -> Result<Stripe, OpenError> {
    // Configuration validation guarantees that the API key is set, unless a full node makes the calls.
    let api_key = gateway_secret(payments.api_key.as_ref(), "")?;
    let mut options = StripeOptions::new(api_key, gateway_secret(payments.webhook_secret.as_ref(), "")?);
    options.deadline = payments.timeout;
    options.publishable_key.clone_from(&payments.publishable_key);
    if let Some(url) = &payments.url {
        options.base_url = url.as_str().to_owned();
    }
    let mut stripe = Stripe::new(&options)?;
    if let Some(source) = &payments.connect_webhook_secret {
        stripe = stripe.with_connect_webhook_secret(gateway_secret(Some(source), "")?);
    }
    Ok(stripe)
}

fn gateway_secret(source: Option<&SecretSource>, default: &str) -> Result<Secret, SecretError> {
    source.map_or_else(|| Ok(Secret::new(default)), |source| Ok(Secret::new(source.read()?.expose())))
}

/// Builds the e-mail sender, if e-mail is configured. The host of `public_url` becomes its `EHLO` name.
pub fn build_email_sender(
    settings: &Mail,
    public_url: Option<&PublicUrl>,
) -> Result<Option<Arc<Mailer>>, OpenError> {
    if !settings.is_enabled() {
        return Ok(None);
    }
    let mut servers = Vec::with_capacity(settings.servers.len());
    for server in &settings.servers {
        let password = server.password.as_ref().map(SecretSource::read).transpose()?;
        let password = password.map(|password| Zeroizing::new(password.expose().to_owned()));
        let url = server.url.clone();
        let credentials = server.user.clone().zip(password);
        servers.push(ServerOptions { url, credentials, per_second: server.per_second });
    }
    let dkim = settings.dkim.as_ref().map(|dkim| -> Result<_, SecretError> {
        Ok((dkim.selector.clone(), Zeroizing::new(dkim.key.read()?.expose().to_owned())))
    });
    let dkim = dkim.transpose()?;
    let from = settings.from.clone();
    let timeout = settings.timeout;
    let connections = settings.connections;
    let options = MailerOptions { from, servers, timeout, connections, dkim };
    Ok(Some(Arc::new(Mailer::for_host(&options, public_url.map(PublicUrl::host))?)))
}

/// Builds the SMS and push relay, if one is configured.
fn build_sms_relay(settings: &RelaySettings) -> Result<Option<Arc<SmsPushRelay>>, OpenError> {
    let Some((url, secret)) = settings.url.as_ref().zip(settings.secret.as_ref()) else { return Ok(None) };
    Ok(Some(Arc::new(SmsPushRelay::new(url, &Secret::new(secret.read()?.expose()), settings.timeout)?)))
}
