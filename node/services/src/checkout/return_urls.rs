//! The page of a seller's website to which a buyer returns from the gateway, and the origins that a key allows for it.

use http::Uri;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::MemberRole;

use crate::{Problem, RequestContext};

/// Maximum length of a return URL or an origin.
pub const URL_BYTES_MAX: usize = 500;
/// Maximum number of return origins of a key.
pub const ORIGINS_MAX: usize = 10;

/// Validates the return origins of a new key, and normalizes them.
pub(crate) fn check_origins(role: MemberRole, origins: &mut Vec<String>, faults: &mut FieldFaults) {
    if role != MemberRole::Website && !origins.is_empty() {
        return faults.add("/return_origins", "is only allowed for the role website");
    }
    if origins.len() > ORIGINS_MAX {
        return faults.add("/return_origins", format!("must list at most {ORIGINS_MAX} origins"));
    }
    for (index, text) in origins.iter_mut().enumerate() {
        match split_url(text.trim()).filter(|(_origin, rest)| rest == "/") {
            Some((origin, _rest)) => *text = origin,
            None => faults.add(
                format!("/return_origins/{index}"),
                "must be a URL without a path, such as https://cinema.example",
            ),
        }
    }
    origins.sort_unstable();
    origins.dedup();
}

/// Returns a payment's return URL up to the order's id, which is appended to it.
///
/// # Errors
/// `invalid` unless the method is `hosted`, and the caller is a Website key that allows the URL's origin.
pub fn prefix_for(context: &RequestContext, method: &str, url: &str) -> Result<String, Problem> {
    let prefix = match &context.website {
        None => Err("requires an API key with the role website".to_owned()),
        // With other methods, Stripe adds the payment's client secret to the URL.
        Some(_) if method != "hosted" => Err("requires the method hosted".to_owned()),
        Some(website) => prefix_within(&website.return_origins, url),
    };
    prefix.map_err(|reason| Problem::invalid("/payment/return_url", &reason))
}

fn prefix_within(origins: &[String], url: &str) -> Result<String, String> {
    let (origin, rest) =
        split_url(url).ok_or("must be a short, percent-encoded HTTP or HTTPS URL without a fragment")?;
    if !origins.contains(&origin) {
        let allowed = if origins.is_empty() { "it has none".to_owned() } else { origins.join(", ") };
        return Err(format!(
            "has the origin {origin}, which is not among the API key's return_origins: {allowed}"
        ));
    }
    let separator = if rest.contains('?') { '&' } else { '?' };
    Ok(format!("{origin}{rest}{separator}booking="))
}

/// Returns a URL's normalized origin, and its path with the query. Rejects what browsers might parse differently, and
/// the braces of Stripe's placeholders.
fn split_url(url: &str) -> Option<(String, String)> {
    let is_url_byte = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~:/?[]@!$&'()*+,;=%".contains(&byte);
    if url.len() > URL_BYTES_MAX || !url.bytes().all(is_url_byte) {
        return None;
    }
    let uri: Uri = url.parse().ok()?;
    let (scheme, default_port) = match uri.scheme_str()? {
        "https" => ("https", ":443"),
        "http" => ("http", ":80"),
        _other => return None,
    };
    let authority = uri.authority()?.as_str().to_ascii_lowercase();
    let is_plain = authority.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-:[]".contains(&byte));
    let has_valid_port = uri.host()?.len() == authority.len() || uri.port_u16().is_some();
    if !is_plain || !has_valid_port || uri.host()?.is_empty() {
        return None;
    }
    let origin = format!("{scheme}://{}", authority.strip_suffix(default_port).unwrap_or(&authority));
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    Some((origin, format!("{}{query}", uri.path())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_return_url_must_have_exactly_a_stored_origin() {
        let prefix = |url: &str| prefix_within(&["https://cinema.example".to_owned()], url);
        assert_eq!(prefix("https://Cinema.example:443").unwrap(), "https://cinema.example/?booking=");
        assert_eq!(prefix("https://cinema.example/a?b=1").unwrap(), "https://cinema.example/a?b=1&booking=");
        let error = prefix("http://other.example:81/a").unwrap_err();
        assert!(
            error.contains("http://other.example:81,") && error.ends_with(": https://cinema.example"),
            "{error}"
        );
        for url in [
            "http://cinema.example/",
            "https://cinema.example:8443/",
            "https://cinema.example.other.example/",
            "https://cinema.example@other.example/",
            "https://cinema.example\\@other.example/",
            "https://cinema.example/#done",
            "https://cinema.example/?session={CHECKOUT_SESSION_ID}",
            "//cinema.example/",
            "/thanks",
            &format!("https://cinema.example/{}", "a".repeat(URL_BYTES_MAX)),
        ] {
            assert!(prefix(url).is_err(), "{url}");
        }
    }

    #[test]
    fn only_a_website_key_has_origins_and_they_have_no_path() {
        let check = |role, text: &str| {
            let mut origins = vec![text.to_owned()];
            let mut faults = FieldFaults::default();
            check_origins(role, &mut origins, &mut faults);
            faults.is_empty().then(|| origins.concat())
        };
        assert_eq!(check(MemberRole::Website, " http://LocalHost:3000/ ").unwrap(), "http://localhost:3000");
        assert_eq!(check(MemberRole::Owner, "https://cinema.example"), None);
        for text in
            ["cinema.example", "https://cinema.example/a", "https://*.example", "https://a.example:x", ""]
        {
            assert_eq!(check(MemberRole::Website, text), None, "{text}");
        }
    }
}
