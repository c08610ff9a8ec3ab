//! The site's brand: `[cluster.site]`.

use std::fmt;

use data_encoding::HEXLOWER;
use serde::Deserialize;

use crate::error::{ValidationRule, rule};

const NAME_CHARS_MAX: usize = 100;

/// The brand of pages and e-mails that belong to no seller.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Site {
    /// The name that buyers see. Empty means the product's name.
    pub name: String,
    /// The brand color as `#rrggbb`, or empty.
    pub color: String,
    /// Nodes keep and serve the image while this setting refers to it.
    pub logo: Option<SiteLogo>,
    /// The id of the organization whose storefront replaces the marketplace, or empty.
    pub single_seller: String,
}

/// A reference to an uploaded image, written as `HASH:WIDTHxHEIGHT`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct SiteLogo {
    /// The hash of the master file.
    pub hash: [u8; 32],
    /// The width in pixels.
    pub width: u32,
    /// The height in pixels.
    pub height: u32,
}

impl SiteLogo {
    /// Creates a reference to a file that is already stored.
    #[must_use]
    pub const fn new(hash: [u8; 32], width: u32, height: u32) -> Self {
        Self { hash, width, height }
    }

    fn parse(text: &str) -> Option<Self> {
        let (hash, size) = text.split_once(':')?;
        let (width, height) = size.split_once('x')?;
        let pixels = |digits: &str| digits.parse::<u16>().ok().map(u32::from);
        Some(Self::new(
            HEXLOWER.decode(hash.as_bytes()).ok()?.try_into().ok()?,
            pixels(width)?,
            pixels(height)?,
        ))
    }
}

impl TryFrom<String> for SiteLogo {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::parse(&text).ok_or("is set by uploading an image on the page /operator/site")
    }
}

impl fmt::Display for SiteLogo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}x{}", HEXLOWER.encode(&self.hash), self.width, self.height)
    }
}

pub(crate) fn validation_rules(site: &Site) -> [ValidationRule; 3] {
    let Site { name, color, single_seller: seller, .. } = site;
    let is_color = |digits: &str| digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
    let is_id =
        |digits: &str| digits.len() == 26 && digits.bytes().all(|digit| digit.is_ascii_alphanumeric());
    [
        rule(
            "cluster.site.name",
            !name.contains(char::is_control) && name.chars().count() <= NAME_CHARS_MAX,
            "must be one line of at most 100 characters",
        ),
        rule(
            "cluster.site.color",
            color.is_empty() || color.strip_prefix('#').is_some_and(is_color),
            "must be a color such as \"#1a2b3c\"",
        ),
        rule(
            "cluster.site.single_seller",
            seller.is_empty() || seller.strip_prefix("org_").is_some_and(is_id),
            "must be the id of an organization, which starts with org_",
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Settings;

    #[test]
    fn invalid_site_settings_are_rejected_by_key() {
        for (key, value) in [
            ("name", "a\\nb"),
            ("color", "red"),
            ("color", "#12345g"),
            ("logo", "logo.png"),
            ("single_seller", "riverside"),
        ] {
            let key = format!("cluster.site.{key}");
            let error = Settings::parse(&format!("{key} = \"{value}\""), "x.toml").unwrap_err();
            assert!(error.key.contains(&key), "{error}");
        }
    }

    #[test]
    fn logo_reference_round_trips() {
        let logo = SiteLogo::new([0xa7; 32], 320, 96);
        assert_eq!(SiteLogo::try_from(logo.to_string()), Ok(logo));
    }
}
