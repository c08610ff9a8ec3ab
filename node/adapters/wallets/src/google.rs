//! Google Wallet: one class per performance and one object per pass, both stored at Google.
//!
//! Both are written before a save link is issued. A link that embedded them would be too long for some
//! browsers, and would restore an outdated start time if opened later.

use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use http::{Method, Request, StatusCode, header};
use jiff::Timestamp;
use jiff::civil::DateTime;
use marquee_config::{GoogleWallet, PublicUrl};
use marquee_outbound::trust;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::SetupError::{self, Invalid};
use crate::WalletError;
use crate::client::{Client, ProviderResponse};
use crate::key::RsaSigningKey;
use crate::pass::{Pass, PassPerformance, format_local_time};

const API_URL: &str = "https://walletobjects.googleapis.com";
const SAVE_URL: &str = "https://pay.google.com/gp/v/save";
const OAUTH_SCOPE: &str = "https://www.googleapis.com/auth/wallet_object.issuer";
const JWT_GRANT_TYPE: &str = "urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer";
const JWT_LIFETIME_SECONDS: i64 = 600;
const CLASS_RESOURCE: &str = "eventTicketClass";
const OBJECT_RESOURCE: &str = "eventTicketObject";
/// Class fields that never change here and that Google may return with another value or spelling.
const UNCOMPARED_FIELDS: [&str; 2] = ["reviewStatus", "multipleDevicesAndHoldersAllowedStatus"];
/// The delays before each retry of a rate-limited call. They are short because a customer may be waiting.
const RATE_LIMIT_DELAYS: [Duration; 3] =
    [Duration::from_millis(500), Duration::from_secs(1), Duration::from_secs(2)];

/// Creates and updates the passes of one issuer.
pub struct GoogleWalletClient {
    issuer: String,
    url: String,
    email: String,
    token_url: String,
    key: RsaSigningKey,
    client: Client,
    /// The cached access token and when to stop using it, in Unix seconds.
    access: Mutex<Option<(String, i64)>>,
}

#[derive(Deserialize)]
struct ServiceAccount {
    client_email: String,
    private_key: String,
    token_uri: String,
}

impl GoogleWalletClient {
    pub(crate) fn new(settings: &GoogleWallet) -> Result<Self, SetupError> {
        // Discard the parser's error, which could quote the key.
        let account: ServiceAccount = serde_json::from_str(settings.service_account.read()?.expose())
            .map_err(|_quoting| {
                Invalid("google.service_account must be the JSON key of a service account")
            })?;
        Ok(Self {
            issuer: settings.issuer.clone(),
            url: settings.url.as_ref().map_or(API_URL, PublicUrl::as_str).to_owned(),
            key: RsaSigningKey::from_pem(&account.private_key)
                .ok_or(Invalid("google.service_account has no RSA key"))?,
            email: account.client_email,
            token_url: account.token_uri,
            client: Client::new(trust::client_config_builder().with_no_client_auth()),
            access: Mutex::default(),
        })
    }

    /// Creates a performance's class, or updates it if it differs. If the start changed, phones show a notification. If
    /// Google rejects the logo, as when it cannot fetch the image, the class is written without one.
    ///
    /// # Errors
    /// Fails if Google rejects the request or does not respond.
    pub async fn write_class_with_logo(
        &self,
        occasion: &PassPerformance,
        logo_url: Option<&str>,
        now: Timestamp,
    ) -> Result<(), WalletError> {
        let result = self.upsert_class(occasion, logo_url, now).await;
        if logo_url.is_some()
            && matches!(&result, Err(WalletError::Refused(status, _)) if *status == StatusCode::BAD_REQUEST)
        {
            return self.upsert_class(occasion, None, now).await;
        }
        result
    }

    async fn upsert_class(
        &self,
        occasion: &PassPerformance,
        logo_url: Option<&str>,
        now: Timestamp,
    ) -> Result<(), WalletError> {
        let class = self.class_json(occasion, logo_url);
        let path = format!("{CLASS_RESOURCE}/{}", self.resource_id(&occasion.id));
        let known = self.call_api(Method::GET, &path, None, now).await?;
        if known.status == StatusCode::NOT_FOUND {
            return self.create_resource(CLASS_RESOURCE, &class, now).await;
        }
        let known = known.into_success_body()?;
        if is_up_to_date(&known, &class) {
            return Ok(());
        }
        let start = |class: &Value| class["dateTime"]["start"].as_str()?.parse::<Timestamp>().ok();
        if start(&known) != start(&class) {
            let mut announced = class.clone();
            announced["notifyPreference"] = "NOTIFY_ON_UPDATE".into();
            let answer = self.call_api(Method::PATCH, &path, Some(&announced), now).await?;
            // Google allows three notifications a day. Beyond that, update the start without one.
            if !answer.status.is_client_error() {
                return answer.into_success_body().map(drop);
            }
        }
        self.call_api(Method::PATCH, &path, Some(&class), now).await?.into_success_body().map(drop)
    }

    /// Creates or fully replaces a pass's object, so that a voided pass loses its code. Its class must exist.
    ///
    /// # Errors
    /// Fails if Google rejects the request or does not respond.
    pub async fn write_object(&self, pass: &Pass, now: Timestamp) -> Result<(), WalletError> {
        let object = self.object_json(pass);
        let path = format!("{OBJECT_RESOURCE}/{}", self.resource_id(&pass.id));
        let answer = self.call_api(Method::PUT, &path, Some(&object), now).await?;
        if answer.status == StatusCode::NOT_FOUND {
            return self.create_resource(OBJECT_RESOURCE, &object, now).await;
        }
        answer.into_success_body().map(drop)
    }

    /// Like [`write_object`](Self::write_object), but takes one call instead of two if the object is new.
    ///
    /// # Errors
    /// Fails if Google rejects the request or does not respond.
    pub async fn write_new_object(&self, pass: &Pass, now: Timestamp) -> Result<(), WalletError> {
        let answer = self.call_api(Method::POST, OBJECT_RESOURCE, Some(&self.object_json(pass)), now).await?;
        if answer.status == StatusCode::CONFLICT {
            return self.write_object(pass, now).await;
        }
        answer.into_success_body().map(drop)
    }

    /// Returns the URL that saves a previously written pass to a wallet.
    ///
    /// # Errors
    /// Fails if the link cannot be signed.
    pub fn save_link(&self, pass: &Pass, now: Timestamp) -> Result<String, WalletError> {
        let object =
            json!({"id": self.resource_id(&pass.id), "classId": self.resource_id(&pass.occasion.id)});
        let claims = json!({
            "iss": self.email, "aud": "google", "typ": "savetowallet", "iat": now.as_second(), "origins": [],
            "payload": {"eventTicketObjects": [object]},
        });
        Ok(format!("{SAVE_URL}/{}", self.sign_jwt(&claims)?))
    }

    fn resource_id(&self, own: &str) -> String {
        format!("{}.{own}", self.issuer)
    }

    fn class_json(&self, occasion: &PassPerformance, logo_url: Option<&str>) -> Value {
        let [red, green, blue] = occasion.background();
        // Names are not translated, but the API requires a language.
        let name = |text| localized_string("en", text);
        json!({
            "id": self.resource_id(&occasion.id),
            "issuerName": occasion.seller,
            // Google would crop a `logo` to a circle.
            "wideLogo": logo_url.map(|url| json!({"sourceUri": {"uri": url}})),
            // Send `UNDER_REVIEW` even for an approved class, because only Google may set `APPROVED`.
            "reviewStatus": "UNDER_REVIEW",
            "eventName": name(&occasion.title),
            "venue": {"name": name(&occasion.venue), "address": name(&occasion.address)},
            "dateTime": {"start": format_local_time(&occasion.starts_at), "doorsOpen": occasion.doors_at.as_ref().map(format_local_time)},
            "hexBackgroundColor": format!("#{red:02x}{green:02x}{blue:02x}"),
            "multipleDevicesAndHoldersAllowedStatus": "ONE_USER_ALL_DEVICES",
        })
    }

    fn object_json(&self, pass: &Pass) -> Value {
        let place = [("section", &pass.section), ("row", &pass.row), ("seat", &pass.seat)].into_iter();
        let place = place
            .filter_map(|(key, part)| Some((key, localized_string(&pass.language, &part.as_ref()?.value))));
        let notes = std::iter::once(&pass.status).chain(&pass.attendee).chain(&pass.notes);
        let notes = notes.map(|note| json!({"header": note.label, "body": note.value}));
        let mut object = json!({
            "id": self.resource_id(&pass.id),
            "classId": self.resource_id(&pass.occasion.id),
            "state": if pass.code.is_some() { "ACTIVE" } else { "INACTIVE" },
            "seatInfo": place.collect::<Value>(),
            "textModulesData": notes.collect::<Value>(),
            "validTimeInterval": {"end": {"date": format_local_time(&pass.occasion.expires_at)}},
        });
        if let Some(code) = &pass.code {
            // Without an alternate text, the whole code would be printed below the QR code.
            object["barcode"] = json!({"type": "QR_CODE", "value": code, "alternateText": pass.status.value});
        }
        object
    }

    async fn create_resource(&self, kind: &str, resource: &Value, now: Timestamp) -> Result<(), WalletError> {
        let answer = self.call_api(Method::POST, kind, Some(resource), now).await?;
        // A conflict means that a concurrent request created it.
        if answer.status == StatusCode::CONFLICT { Ok(()) } else { answer.into_success_body().map(drop) }
    }

    /// Calls the API, and retries a few times while Google responds with 429.
    async fn call_api(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
        now: Timestamp,
    ) -> Result<ProviderResponse, WalletError> {
        for delay in RATE_LIMIT_DELAYS {
            let answer = self.call_api_once(method.clone(), path, body, now).await?;
            if answer.status != StatusCode::TOO_MANY_REQUESTS {
                return Ok(answer);
            }
            tokio::time::sleep(delay).await;
        }
        self.call_api_once(method, path, body, now).await
    }

    async fn call_api_once(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
        now: Timestamp,
    ) -> Result<ProviderResponse, WalletError> {
        let token = self.access_token(now.as_second()).await?;
        let request = Request::builder()
            .method(method)
            .uri(format!("{}/walletobjects/v1/{path}", self.url))
            .header(header::AUTHORIZATION, format!("Bearer {token}"))
            .header(header::CONTENT_TYPE, "application/json");
        let answer = self.client.send(request, body.map(Value::to_string).unwrap_or_default()).await?;
        if answer.status == StatusCode::UNAUTHORIZED {
            *self.access.lock() = None;
        }
        Ok(answer)
    }

    /// Returns an access token (RFC 7523). A token is cached for half its lifetime.
    async fn access_token(&self, second: i64) -> Result<String, WalletError> {
        let kept = self.access.lock().clone();
        if let Some((token, _until)) = kept.filter(|(_token, until)| second < *until) {
            return Ok(token);
        }
        let assertion = self.sign_jwt(&json!({
            "iss": self.email, "aud": self.token_url, "scope": OAUTH_SCOPE, "iat": second, "exp": second + JWT_LIFETIME_SECONDS,
        }))?;
        let request =
            Request::post(&self.token_url).header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        let ProviderResponse { status, body } =
            self.client.send(request, format!("grant_type={JWT_GRANT_TYPE}&assertion={assertion}")).await?;
        let Some(token) = body["access_token"].as_str() else {
            let why = &body["error_description"];
            return Err(WalletError::Unreached(format!(
                "failed to get an access token for the service account: {status}, {why}"
            )));
        };
        *self.access.lock() = Some((token.to_owned(), second + body["expires_in"].as_i64().unwrap_or(0) / 2));
        Ok(token.to_owned())
    }

    fn sign_jwt(&self, claims: &Value) -> Result<String, WalletError> {
        let head = json!({"alg": "RS256", "typ": "JWT"});
        let signed =
            [&head, claims].map(|part| BASE64URL_NOPAD.encode(part.to_string().as_bytes())).join(".");
        Ok(format!("{signed}.{}", BASE64URL_NOPAD.encode(&self.key.sign(signed.as_bytes())?)))
    }
}

fn localized_string(language: &str, text: &str) -> Value {
    json!({"defaultValue": {"language": language, "value": text}})
}

/// Returns whether Google's copy has every value in `wanted`. Google adds fields of its own, and may omit empty
/// strings and reformat times.
fn is_up_to_date(known: &Value, wanted: &Value) -> bool {
    if let Some(fields) = wanted.as_object() {
        return fields.iter().all(|(name, value)| {
            UNCOMPARED_FIELDS.contains(&name.as_str()) || is_up_to_date(&known[name.as_str()], value)
        });
    }
    // The local time matters too, because the pass displays it.
    let time = |value: &Value| {
        let text = value.as_str()?;
        text.parse::<Timestamp>().ok().zip(text.parse::<DateTime>().ok())
    };
    known == wanted
        || (known.is_null() && wanted.as_str() == Some(""))
        || time(wanted).is_some_and(|wanted| time(known) == Some(wanted))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn class_is_up_to_date_unless_a_displayed_value_differs() {
        let known = json!({
            "kind": "class", "reviewStatus": "approved", "issuerName": "Odeon",
            "dateTime": {"start": "2030-05-01T19:30:00.000+02:00", "doorsOpen": "2030-05-01T19:00:00+02:00"},
        });
        for (wanted, expected) in [
            (json!({"reviewStatus": "UNDER_REVIEW", "issuerName": "Odeon", "venue": {"name": ""}}), true),
            (json!({"dateTime": {"start": "2030-05-01T19:30:00+02:00"}}), true),
            (json!({"dateTime": {"start": "2030-05-01T18:30:00+01:00"}}), false),
            (json!({"dateTime": {"doorsOpen": null}}), false),
            (json!({"issuerName": "Apollo"}), false),
        ] {
            assert_eq!(is_up_to_date(&known, &wanted), expected, "{wanted}");
        }
    }
}
