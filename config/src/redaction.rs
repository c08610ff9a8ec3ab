//! Hides secrets in messages that quote a setting, because operators sometimes write one into the wrong setting.

pub(crate) const REDACTED: &str = "<secret>";
/// Generated keys have at least this many letters and digits in a row. Words and names do not.
const KEY_CHARS_MIN: usize = 24;

/// Hides a private key in PEM format, the credentials of URLs, and anything that looks like a generated key.
pub(crate) fn redact_message(text: &str) -> String {
    if let Some((before, key)) = text.split_once("-----BEGIN") {
        let after = key.rsplit_once("-----END").and_then(|(_key, end)| end.split_once("-----"));
        return format!("{before}{REDACTED}{}", after.map_or("", |(_label, after)| after));
    }
    let is_separator = |letter: char| !letter.is_ascii_alphanumeric();
    let mut redacted = String::new();
    for part in redact_url(text).split_inclusive(is_separator) {
        let word = part.trim_end_matches(is_separator);
        let is_key = word.len() >= KEY_CHARS_MIN && word.bytes().any(|byte| byte.is_ascii_digit());
        redacted.extend([if is_key { REDACTED } else { word }, &part[word.len()..]]);
    }
    redacted
}

/// Hides the user and password of each URL in `text`.
pub(crate) fn redact_url(text: &str) -> String {
    let parts = text.split("://").enumerate().map(|(index, part)| {
        let authority = part.split(['/', '"', ' ']).next().unwrap_or_default();
        // A password may contain an unescaped delimiter.
        let authority = if authority.contains(':') { part } else { authority };
        match authority.rfind('@').filter(|_at| index > 0) {
            Some(at) => format!("{REDACTED}{}", &part[at..]),
            None => part.to_owned(),
        }
    });
    parts.collect::<Vec<_>>().join("://")
}

#[cfg(test)]
mod tests {
    use crate::{SecretSource, Settings};

    #[test]
    fn errors_hide_a_secret_in_the_wrong_setting() {
        let key = "7734".repeat(16);
        for line in [
            format!("storage.encryption = '{key}'"),
            "cluster.mail.servers = ['smtps://box:7734@smtp.example.com']".to_owned(),
            "cluster.payments.url = 'https://box:7734@pay.example.com/v1'".to_owned(),
            r#"cluster.mail.dkim = "-----BEGIN PRIVATE KEY-----\nab/7734\n-----END PRIVATE KEY-----""#
                .to_owned(),
        ] {
            let error = Settings::parse(&line, "x").unwrap_err().to_string();
            assert!(error.contains("<secret>") && !error.contains("7734"), "{error}");
        }
        for source in [SecretSource::File(key.clone().into()), SecretSource::Env(format!("sk_live_{key}"))] {
            let error = source.read().unwrap_err().to_string();
            assert!(error.contains("<secret>") && !error.contains("7734"), "{error}");
        }
    }
}
