//! The user agent that a session was started with.

use std::fmt;

use marquee_schema::Stored;
use serde::Deserialize;

/// The maximum stored length of a user agent, in bytes.
const USER_AGENT_BYTES_MAX: usize = 256;

/// A truncated `User-Agent` header; empty if the client sent none. The value is unverified, so use it only to
/// help users recognize their devices.
#[derive(Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0)]
pub struct UserAgent(String);

impl UserAgent {
    /// Creates a user agent from a header value, dropping everything but printable ASCII.
    #[must_use]
    pub fn new(said: &[u8]) -> Self {
        let printed = said.iter().filter(|byte| (b' '..=b'~').contains(byte)).take(USER_AGENT_BYTES_MAX);
        Self(printed.map(|byte| char::from(*byte)).collect::<String>().trim().to_owned())
    }

    /// Returns the sanitized header value.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns whether the client claims to be a browser. Every browser's user agent starts with `Mozilla/`.
    #[must_use]
    pub fn is_browser(&self) -> bool {
        self.0.starts_with("Mozilla/")
    }

    /// Returns whether the client looks like a browser used by a person. Crawlers that claim to be browsers
    /// add a URL or a similar marker.
    #[must_use]
    pub fn is_human(&self) -> bool {
        self.is_browser() && !["compatible;", "http", "bot/", "Bot/"].iter().any(|mark| self.0.contains(mark))
    }

    /// Returns the browser's name, or the product name of another client.
    #[must_use]
    pub fn client_name(&self) -> Option<&str> {
        // Browsers also list others for compatibility, so the more specific names come first.
        const BROWSERS: [(&str, &str); 9] = [
            ("Edg", "Edge"),
            ("OPR/", "Opera"),
            ("SamsungBrowser/", "Samsung Internet"),
            ("Vivaldi/", "Vivaldi"),
            ("FxiOS/", "Firefox"),
            ("Firefox/", "Firefox"),
            ("CriOS/", "Chrome"),
            ("Chrome/", "Chrome"),
            ("Safari/", "Safari"),
        ];
        let browser = BROWSERS.iter().find(|(mark, _name)| self.0.contains(mark)).map(|(_mark, name)| *name);
        browser.or_else(|| self.0.split(['/', ' ']).next().filter(|name| !name.is_empty()))
    }

    /// Returns the client's operating system or device type.
    #[must_use]
    pub fn operating_system(&self) -> Option<&'static str> {
        // Phones come first, because they also claim to be Linux or Mac OS X.
        const SYSTEMS: [(&str, &str); 8] = [
            ("Android", "Android"),
            ("iPhone", "iPhone"),
            ("iPad", "iPad"),
            ("Windows", "Windows"),
            ("CrOS", "ChromeOS"),
            ("Mac OS X", "macOS"),
            ("Macintosh", "macOS"),
            ("Linux", "Linux"),
        ];
        SYSTEMS.iter().find(|(mark, _name)| self.0.contains(mark)).map(|(_mark, name)| *name)
    }
}

impl fmt::Debug for UserAgent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The user agent is personal data, so keep it out of logs.
        f.write_str("UserAgent(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn browser_and_operating_system_are_detected() {
        for (said, program, system) in [
            ("Mozilla/5.0 (X11; Linux x86_64; rv:130.0) Gecko/20100101 Firefox/130.0", "Firefox", "Linux"),
            (
                "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/130.0 Safari/537.36 Edg/130.0",
                "Edge",
                "Windows",
            ),
            (
                "Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.0 Mobile/15E148 Safari/604.1",
                "Safari",
                "iPhone",
            ),
            (
                "Mozilla/5.0 (Linux; Android 15; Pixel 9) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/130.0 Mobile Safari/537.36",
                "Chrome",
                "Android",
            ),
            (
                "Mozilla/5.0 (Macintosh; Intel Mac OS X 15_0) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.0 Safari/605.1.15",
                "Safari",
                "macOS",
            ),
            ("curl/8.5.0", "curl", ""),
            ("", "", ""),
        ] {
            let agent = UserAgent::new(said.as_bytes());
            assert_eq!(agent.client_name().unwrap_or_default(), program, "{said}");
            assert_eq!(agent.operating_system().unwrap_or_default(), system, "{said}");
        }
    }

    #[test]
    fn user_agent_is_sanitized_truncated_and_redacted() {
        let agent = UserAgent::new(&[b" a\n\x1b[31m\xff<b>".as_slice(), &[b'x'; 4_000]].concat());
        assert!(agent.as_str().starts_with("a[31m<b>xx"));
        assert_eq!(agent.as_str().len() + 1, USER_AGENT_BYTES_MAX, "the leading space was trimmed");
        assert_eq!(format!("{agent:?}"), "UserAgent(..)");
    }
}
