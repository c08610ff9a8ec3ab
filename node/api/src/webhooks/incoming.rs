//! Incoming webhooks from payment gateways and mail servers.

use axum::extract::{Path, State};
use axum::http::header::AUTHORIZATION;
use axum::http::{HeaderMap, StatusCode};
use data_encoding::BASE64;
use marquee_http::extract::RawBody;
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::messaging::bounces;
use marquee_services::organizations::payouts::activate_account;
use marquee_services::problem::{Problem, kinds};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::WEBHOOK, api_handler!(receive_payment_webhook))
        .api_route(&routes::WEBHOOK_MAIL, api_handler!(receive_bounce))
}

/// Report a bounced e-mail
///
/// For mail servers only. Send the unmodified bounce (RFC 3464 or plain text) or complaint (RFC
/// 5965). Use HTTP Basic authentication with any user name and `cluster.mail.webhook_secret` as the password.
/// Other messages, and reports about e-mails that Marquee did not send, are accepted and ignored.
#[utoipa::path(
    post, operation_id = "take_back", path = routes::WEBHOOK_MAIL.path, tag = "node",
    request_body(content = String, content_type = "message/rfc822", description = "The complete message"),
    responses((status = 204, description = "The report was processed")),
)]
async fn receive_bounce(
    State(app): State<App>,
    headers: HeaderMap,
    RawBody(message): RawBody,
) -> Result<StatusCode, Problem> {
    let providers = app.outbox.providers();
    let secret = providers.bounce_secret.as_ref().ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let given = headers.get(AUTHORIZATION).and_then(|value| basic_auth_password(value.to_str().ok()?));
    // Comparing the hashes takes constant time.
    if given.is_none_or(|given| blake3::hash(&given) != blake3::hash(secret.expose().as_bytes())) {
        tracing::warn!("bounce webhook rejected: wrong password");
        return Err(Problem::new(kinds::WEBHOOK_NOT_BELIEVED)
            .detail("the password is missing or does not match cluster.mail.webhook_secret"));
    }
    bounces::record_bounce(&app.replica, &app.request_secret, &message).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Extracts the password from an HTTP Basic `Authorization` header.
fn basic_auth_password(authorization: &str) -> Option<Vec<u8>> {
    let (scheme, encoded) = authorization.split_once(' ')?;
    let decoded =
        BASE64.decode(encoded.trim().as_bytes()).ok().filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
    let colon = decoded.iter().position(|byte| *byte == b':')?;
    Some(decoded[colon + 1..].to_vec())
}

/// Receive a payment gateway webhook
///
/// For payment gateways only. The request must carry the gateway's signature. The response is sent once the
/// ledger has recorded the whole delivery, so the gateway must retry any delivery that does not get a 204.
#[utoipa::path(
    post, operation_id = "receive_payment_webhook", path = routes::WEBHOOK.path, tag = "node",
    params(("gateway" = String, Path, description = "The gateway's name, such as `stripe`")),
    request_body(content = String, description = "The payload, in the gateway's own format"),
    responses((status = 204, description = "The delivery was recorded")),
)]
async fn receive_payment_webhook(
    State(app): State<App>,
    Path(gateway): Path<String>,
    headers: HeaderMap,
    RawBody(body): RawBody,
) -> Result<StatusCode, Problem> {
    let ready = app.outbox.handle_delivery(&gateway, &headers, &body).await?;
    for (organization, payout) in ready {
        Box::pin(activate_account(&app, organization, payout)).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}
