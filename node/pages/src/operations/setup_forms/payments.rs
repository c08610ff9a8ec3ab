//! The form for the payment gateway.

use marquee_config::{GatewayKind, Payments, PublicUrl, Settings};
use marquee_services::RequestContext;
use marquee_services::operations::setup::SettingsChange;
use marquee_services::operations::setup::payments::{PaymentsInput, change, gateway_name, is_going_live};
use marquee_services::problem::Problem;

use super::secret_field;
use crate::back_office::forms::form::{Field, FieldGroup, FieldOption, FormValues};
use crate::back_office::localizer::Localizer;

pub(super) fn stored_values(payments: &Payments) -> FormValues {
    let mut values = FormValues::from_pairs([("gateway", gateway_name(payments.gateway))]);
    // The sandbox's URL must not become Stripe's.
    if payments.gateway == GatewayKind::Stripe {
        values.push("url", payments.url.as_ref().map_or("", PublicUrl::as_str));
        values.push("publishable_key", payments.publishable_key.clone().unwrap_or_default());
    }
    values
}

pub(super) fn groups(localizer: &Localizer, payments: &Payments) -> Vec<FieldGroup> {
    let options = vec![
        FieldOption::new(gateway_name(GatewayKind::Stripe), localizer.t("launch-gateway-stripe")),
        FieldOption::new(gateway_name(GatewayKind::None), localizer.t("launch-gateway-none")),
        FieldOption::new(gateway_name(GatewayKind::Sandbox), localizer.t("launch-gateway-sandbox")),
    ];
    let hint = if payments.is_test_mode() { localizer.t("launch-gateway-hint") } else { String::new() };
    let gateway = Field::select("gateway", localizer.t("launch-gateway-kind"), options)
        .with_hint(hint)
        .required()
        .full_width();
    let is_stripe = payments.gateway == GatewayKind::Stripe;
    let secret =
        |name: &str, label: String, is_set: bool| secret_field(localizer, name, label, is_stripe && is_set);
    let keys = vec![
        secret("api_key", localizer.t("launch-stripe-key"), payments.api_key.is_some()),
        Field::text("publishable_key", localizer.t("launch-stripe-publishable"))
            .with_hint(localizer.t("launch-stripe-publishable-hint")),
    ];
    let advanced = vec![
        secret("webhook_secret", localizer.t("launch-stripe-webhook"), payments.webhook_secret.is_some()),
        secret(
            "connect_webhook_secret",
            localizer.t("launch-stripe-connect-webhook"),
            payments.connect_webhook_secret.is_some(),
        ),
        Field::text("url", localizer.t("launch-stripe-url")).with_hint(localizer.t("launch-stripe-url-hint")),
    ];
    vec![
        FieldGroup::new(String::new(), vec![gateway]),
        FieldGroup::new(localizer.t("launch-stripe-keys"), keys)
            .with_hint(localizer.t("launch-stripe-keys-hint")),
        FieldGroup::new(localizer.t("launch-stripe-advanced"), advanced)
            .with_hint(localizer.t("launch-stripe-advanced-hint"))
            .collapsed(),
    ]
}

pub(super) fn parse(context: &RequestContext, fields: &FormValues) -> Result<SettingsChange, Problem> {
    let input = PaymentsInput {
        gateway: fields.get("gateway"),
        url: fields.get("url"),
        api_key: fields.get("api_key"),
        publishable_key: fields.get("publishable_key"),
        webhook_secret: fields.get("webhook_secret"),
        connect_webhook_secret: fields.get("connect_webhook_secret"),
    };
    change(&context.settings().cluster.payments, &input)
}

/// Returns the consequences of the `planned` settings that the operator must confirm.
pub(super) fn warnings(context: &RequestContext, localizer: &Localizer, planned: &Settings) -> Vec<String> {
    let mut warnings = Vec::new();
    if is_going_live(context.replica().context(), planned) {
        warnings.push(localizer.t("launch-gateway-goes-live"));
    }
    let gateways = [context.settings().cluster.payments.gateway, planned.cluster.payments.gateway];
    let may_have_orders = context.replica().catalog_cache().read().venues_all().next().is_some();
    if may_have_orders && gateways[0] != gateways[1] && !gateways.contains(&GatewayKind::None) {
        warnings.push(localizer.t("launch-gateway-replaced"));
    }
    warnings
}
