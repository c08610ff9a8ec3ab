//! The enrollment URL and the security notices of two-factor authentication.

use marquee_http::App;
use marquee_services::organizations::branding::Branding;
use marquee_state::accounts::EmailAddress;
use marquee_state::accounts::second_factor::{SecondFactorNotice, TotpSecret};

/// Returns the `otpauth://` URL that adds an account to an authenticator app.
#[must_use]
pub fn enrollment_url(app: &App, secret: &TotpSecret, email: &EmailAddress) -> String {
    // Authenticator apps do not decode `+` as a space.
    let encode =
        |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>().replace('+', "%20");
    let site = Branding::for_site(&app.selling);
    let operator = app.settings().cluster.seller.name.clone();
    let name = if site.custom_name().is_some() || operator.is_empty() { site.name } else { operator };
    // A colon separates the issuer from the account.
    let issuer = encode(&name.replace(':', ""));
    format!(
        "otpauth://totp/{issuer}:{}?secret={}&issuer={issuer}",
        encode(email.as_str()),
        secret.to_base32()
    )
}

/// Returns the translation key of a notice's subject line.
#[must_use]
pub(crate) const fn notice_title_key(notice: SecondFactorNotice) -> &'static str {
    match notice {
        SecondFactorNotice::Enabled => "two-factor-email-enabled",
        SecondFactorNotice::Disabled => "two-factor-email-disabled",
        SecondFactorNotice::RecoveryCodesReplaced => "two-factor-email-replaced",
        SecondFactorNotice::RecoveryCodeUsed => "two-factor-email-used",
    }
}
