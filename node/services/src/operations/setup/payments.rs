//! The payment gateway and its keys.

use marquee_cluster::context::NodeContext;
use marquee_config::{GatewayKind, NO_GATEWAY, Payments, PublicUrl, Settings};

use super::{SettingsChange, missing_secret};
use crate::operations::operators_without_second_factor;
use crate::{Problem, RequestContext};

const GATEWAYS: [GatewayKind; 3] = [GatewayKind::Sandbox, GatewayKind::Stripe, GatewayKind::None];
/// The settings in `cluster.payments` that belong to one gateway, and must not carry over to another.
const GATEWAY_SETTINGS: [&str; 6] =
    ["url", "public_url", "api_key", "publishable_key", "webhook_secret", "connect_webhook_secret"];

/// The input of the payments form. All fields but the first apply only to Stripe.
#[derive(Default)]
pub struct PaymentsInput {
    /// A result of [`gateway_name`].
    pub gateway: String,
    /// Empty for Stripe's own URL.
    pub url: String,
    /// Empty to keep the stored key.
    pub api_key: String,
    /// Empty for Stripe's hosted payment page.
    pub publishable_key: String,
    /// Empty to keep the stored secret, or to let Marquee create the endpoint.
    pub webhook_secret: String,
    /// The same for the endpoint of connected accounts.
    pub connect_webhook_secret: String,
}

/// Returns the value of `cluster.payments.gateway` for a gateway.
#[must_use]
pub const fn gateway_name(gateway: GatewayKind) -> &'static str {
    match gateway {
        GatewayKind::Sandbox => "sandbox",
        GatewayKind::Stripe => "stripe",
        GatewayKind::None => NO_GATEWAY,
    }
}

/// Builds the change.
///
/// # Errors
/// If the gateway is unknown, or Stripe's API key is missing. It is missing unless the gateway and URL are unchanged.
pub fn change(current: &Payments, input: &PaymentsInput) -> Result<SettingsChange, Problem> {
    let Some(gateway) = GATEWAYS.into_iter().find(|kind| gateway_name(*kind) == input.gateway) else {
        return Err(Problem::invalid("/gateway", "must be one of the listed values"));
    };
    let mut change = SettingsChange::sensitive();
    let is_stripe = gateway == GatewayKind::Stripe;
    let is_same_url = current.url.as_ref().map_or("", PublicUrl::as_str) == input.url.trim_end_matches('/');
    let is_same_server = gateway == current.gateway && (is_same_url || !is_stripe);
    if !is_same_server || !input.api_key.is_empty() {
        change.set_text("cluster.payments.gateway", gateway_name(gateway));
    }
    if !is_same_server {
        for setting in GATEWAY_SETTINGS {
            change.unset(&format!("cluster.payments.{setting}"));
        }
    }
    if !is_stripe {
        return Ok(change);
    }
    if !input.api_key.is_empty() {
        change.set_text("cluster.payments.url", &input.url);
    } else if !is_same_server {
        return Err(missing_secret("/api_key", current.gateway == GatewayKind::Stripe));
    }
    change.set_text("cluster.payments.publishable_key", &input.publishable_key);
    // Stripe's test and live modes have separate webhook endpoints.
    let is_other_mode =
        !input.api_key.is_empty() && Payments::is_test_api_key(&input.api_key) != current.is_test_mode();
    for (key, secret) in [
        ("cluster.payments.api_key", &input.api_key),
        ("cluster.payments.webhook_secret", &input.webhook_secret),
        ("cluster.payments.connect_webhook_secret", &input.connect_webhook_secret),
    ] {
        if !secret.is_empty() {
            change.set_secret(key, secret);
        } else if is_other_mode {
            change.unset(key);
        }
    }
    Ok(change)
}

/// Returns whether the `planned` settings end the test mode.
#[must_use]
pub fn is_going_live(context: &NodeContext, planned: &Settings) -> bool {
    context.has_test_payments() && !planned.cluster.payments.is_test_mode()
}

/// Rejects new payment settings that cannot take payments, or that go live too early.
pub(super) async fn check_planned(context: &RequestContext, planned: &Settings) -> Result<(), Problem> {
    let current = context.settings();
    let payments = &planned.cluster.payments;
    let stored = &current.cluster.payments;
    if (payments.gateway, &payments.api_key, &payments.publishable_key)
        == (stored.gateway, &stored.api_key, &stored.publishable_key)
    {
        return Ok(());
    }
    if payments.has_mixed_key_modes() {
        return Err(Problem::invalid("/publishable_key", "must be for the same mode as the API key"));
    }
    let node = context.replica().context();
    if is_going_live(node, planned) && !operators_without_second_factor(node).await?.is_empty() {
        return Err(Problem::invalid("/gateway", "cannot go live until every operator has a second factor"));
    }
    Ok(())
}
