//! E-mail addresses, stored as typed and compared case-insensitively.
//!
//! An internationalized domain has two forms, `bücher.example` and `xn--bcher-kva.example`, and clients may
//! send either. The ASCII form is stored, because every mail server supports it. Earlier versions stored the
//! form they received, so account lookups try all forms.

use std::fmt;
use std::str::FromStr;

use marquee_schema::Stored;
use serde::Deserialize;
use unicode_normalization::UnicodeNormalization;

use crate::directory::SHARD_COUNT;
use crate::sanitize::normalize_email_address;

/// The maximum length of an e-mail address. RFC 5321, 4.5.3.1.3 limits a path to 256 octets, including its
/// two angle brackets.
pub const BYTES_MAX: usize = 254;
/// The maximum length of the part before the `@` (RFC 5321, 4.5.3.1.1).
const LOCAL_PART_BYTES_MAX: usize = 64;
/// The maximum length of one dot-separated label of the domain (RFC 1035, 2.3.4).
const DOMAIN_LABEL_BYTES_MAX: usize = 63;

/// A syntactically valid e-mail address, such as `somebody@some.domain`. It may still be undeliverable.
#[derive(Clone, PartialEq, Eq, Stored, Deserialize)]
#[serde(transparent)]
#[stored(since = 0)]
pub struct EmailAddress(String);

/// The error for an invalid e-mail address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be an e-mail address, such as name@example.com")]
pub struct NotAnEmailAddress;

impl EmailAddress {
    /// Returns the address as stored.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the case-folded address, which is unique among accounts. Mail servers may in theory
    /// distinguish `Ann@` from `ann@`, but in practice neither servers nor users do.
    #[must_use]
    pub fn folded(&self) -> String {
        if self.0.is_ascii() {
            // Unicode normalization leaves ASCII unchanged.
            return self.0.to_ascii_lowercase();
        }
        self.0.nfkc().flat_map(char::to_lowercase).nfc().collect()
    }

    /// Returns every form under which an account with this address may be stored. The typed form comes first,
    /// so that two legacy accounts with different forms can each be found.
    ///
    /// # Errors
    /// Fails if the text is not an e-mail address.
    pub fn lookup_forms(text: &str) -> Result<Vec<Self>, NotAnEmailAddress> {
        let address: Self = text.parse()?;
        let readable = address.with_unicode_domain();
        let mut forms: Vec<Self> = Self::parse_verbatim(text).into_iter().collect();
        for form in [Some(address), readable].into_iter().flatten() {
            if forms.iter().all(|known| known.folded() != form.folded()) {
                forms.push(form);
            }
        }
        Ok(forms)
    }

    /// Returns the address with its domain in Unicode, or `None` if the domain has no non-ASCII form.
    #[must_use]
    pub fn with_unicode_domain(&self) -> Option<Self> {
        let (local, domain) = self.0.rsplit_once('@')?;
        let (read, Ok(())) = idna::domain_to_unicode(domain) else { return None };
        (!read.is_ascii()).then(|| Self(format!("{local}@{read}")))
    }

    /// Converts the domain to its ASCII form. Leaves it unchanged if the result would be invalid.
    fn with_ascii_domain(self) -> Self {
        let Some((local, domain)) = self.0.rsplit_once('@').filter(|(_local, domain)| !domain.is_ascii())
        else {
            return self;
        };
        match idna::domain_to_ascii(domain) {
            Ok(plain) if is_valid_domain(&plain) && local.len() + 1 + plain.len() <= BYTES_MAX => {
                Self(format!("{local}@{plain}"))
            }
            Ok(_) | Err(_) => self,
        }
    }

    fn parse_verbatim(text: &str) -> Result<Self, NotAnEmailAddress> {
        let text = text.trim();
        let (local, domain) = text.rsplit_once('@').ok_or(NotAnEmailAddress)?;
        let fit = text.len() <= BYTES_MAX && is_valid_local_part(local) && is_valid_domain(domain);
        if text.is_ascii() {
            // Folding changes only the case of ASCII text, which does not affect its validity.
            return if fit { Ok(Self(text.to_owned())) } else { Err(NotAnEmailAddress) };
        }
        // Validate the folded form too: Unicode normalization can turn other characters into an `@` or a
        // space.
        let address = Self(text.nfc().collect());
        let folded = address.folded();
        let stays = folded
            .rsplit_once('@')
            .is_some_and(|(local, domain)| is_valid_local_part(local) && is_valid_domain(domain));
        if fit && stays { Ok(address) } else { Err(NotAnEmailAddress) }
    }
}

impl FromStr for EmailAddress {
    type Err = NotAnEmailAddress;

    fn from_str(text: &str) -> Result<Self, NotAnEmailAddress> {
        Self::parse_verbatim(&normalize_email_address(text)).map(Self::with_ascii_domain)
    }
}

/// Validates the local part. Quoted local parts are rejected, since they are practically unused.
fn is_valid_local_part(local: &str) -> bool {
    (1..=LOCAL_PART_BYTES_MAX).contains(&local.len())
        && local.split('.').all(|atom| !atom.is_empty())
        && local.chars().all(|letter| match letter {
            '(' | ')' | '<' | '>' | '[' | ']' | ':' | ';' | '@' | '\\' | ',' | '"' => false,
            letter => !letter.is_whitespace() && !letter.is_control(),
        })
}

fn is_valid_domain(domain: &str) -> bool {
    let is_label = |label: &str| {
        (1..=DOMAIN_LABEL_BYTES_MAX).contains(&label.len())
            && !label.starts_with('-')
            && !label.ends_with('-')
            && label.chars().all(|letter| letter.is_alphanumeric() || letter == '-' || !letter.is_ascii())
            && !label.chars().any(|letter| letter.is_whitespace() || letter.is_control())
    };
    domain.contains('.') && domain.split('.').all(is_label)
}

impl fmt::Display for EmailAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for EmailAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Commands are logged on failure, and personal data must stay out of logs.
        f.write_str("EmailAddress(…)")
    }
}

/// Returns the account shard of an e-mail address, ignoring case.
#[must_use]
pub fn shard_of(email: &EmailAddress) -> u32 {
    let hash = blake3::hash(email.folded().as_bytes());
    let [first, second, ..] = *hash.as_bytes();
    u32::from(u16::from_be_bytes([first, second])) % SHARD_COUNT
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn valid_addresses_are_stored_as_typed() {
        for address in [
            "a@b.co",
            "Ann.O'Neill+tickets@mail.example.com",
            "zoë@example.de",
            "x@xn--exmple-cua.de",
            "_@1.example",
        ] {
            assert_eq!(address.parse::<EmailAddress>().unwrap().as_str(), address);
        }
        assert_eq!("  a@b.co\n".parse::<EmailAddress>().unwrap().as_str(), "a@b.co");
    }

    #[test]
    fn invalid_addresses_are_rejected() {
        let long_local = format!("{}@b.co", "a".repeat(65));
        let long = format!("a@{}.co", "b.".repeat(150));
        for text in [
            "",
            "@",
            "a@",
            "@b.co",
            "a",
            "a@b",
            "a@@b.co",
            "a b@c.co",
            "a@b c.co",
            ".a@b.co",
            "a..b@c.co",
            "a@.co",
            "a@b..co",
            "a@-b.co",
            "a@b-.co",
            "a@b.co.",
            "A <a@b.co>, C <c@d.co>",
            "a@b.co, C <c@d.co>",
            "a@b.co,c@d.co",
            "a\u{ff20}b@c.co",
            "a@b\u{2003}c.co",
            "a\r\nBcc: x@b.co",
            &long_local,
            &long,
        ] {
            assert_eq!(text.parse::<EmailAddress>(), Err(NotAnEmailAddress), "{text:?}");
        }
    }

    #[test]
    fn invisible_characters_are_removed() {
        for text in
            ["lea@example.org\u{200b}", "\u{202a}lea@example.org\u{202c}", "\u{feff}lea@exam\u{ad}ple.org"]
        {
            assert_eq!(text.parse::<EmailAddress>().unwrap().as_str(), "lea@example.org", "{text:?}");
        }
        assert!("\u{200b}@example.org".parse::<EmailAddress>().is_err());
    }

    #[test]
    fn international_domain_is_stored_as_ascii_and_found_in_every_form() {
        let read = "Jan@bücher.example";
        let plain = "Jan@xn--bcher-kva.example";
        let forms = |text: &str| {
            let forms = EmailAddress::lookup_forms(text).unwrap();
            forms.iter().map(|form| form.as_str().to_owned()).collect::<Vec<_>>()
        };
        for text in [read, plain, "Jan@BÜCHER.example", "Jan@bu\u{308}cher.example"] {
            assert_eq!(text.parse::<EmailAddress>().unwrap().as_str(), plain);
            assert_eq!(forms(text).len(), 2, "{text}");
        }
        assert_eq!(forms(read), [read, plain]);
        assert_eq!(forms(plain), [plain, read]);
        assert_eq!(forms("ann@example.com"), ["ann@example.com"]);
        assert_eq!(forms("ann@example.com\u{200b}"), ["ann@example.com\u{200b}", "ann@example.com"]);
        // Still accepted, although the label's ASCII form is too long for a real domain.
        let long = format!("a@{}.example", "ü".repeat(31));
        assert!(long.parse::<EmailAddress>().is_ok());
    }

    #[test]
    fn ascii_folds_like_unicode() {
        let ascii: String = (0..=127u8).map(char::from).collect();
        let mixed = EmailAddress(format!("{ascii}é")).folded();
        assert_eq!(mixed.strip_suffix('é'), Some(EmailAddress(ascii).folded().as_str()));
    }

    #[test]
    fn folding_ignores_case_and_unicode_composition() {
        let folded = |text: &str| text.parse::<EmailAddress>().unwrap().folded();
        assert_eq!(folded("Ann@Example.COM"), folded("ann@example.com"));
        assert_eq!(folded("ZOË@example.com"), folded("zoe\u{308}@example.com"));
        assert_ne!(folded("zoe@example.com"), folded("zoë@example.com"));
        assert_ne!(folded("ann+a@example.com"), folded("ann@example.com"));
    }
}
