//! The seller: the legal party that buyers have a contract with.

use std::path::PathBuf;

use serde::Deserialize;

use crate::error::{ValidationRule, rule};

/// Maximum length of the seller's name, which is stored with every order.
const NAME_CHARS_MAX: usize = 100;

/// The seller's identity and legal pages.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Seller {
    /// Name of the company or person. Shown at checkout and stored with each order.
    pub name: String,
    /// Postal address. May span several lines.
    pub address: String,
    /// The e-mail address for buyers' questions.
    pub email: String,
    /// Directory with the seller's legal pages: `terms.md`, `privacy.md` and `imprint.md`. Translations are
    /// named like `terms.de.md`.
    pub pages: Option<PathBuf>,
}

impl Seller {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 2] {
        let is_line = !self.name.contains('\n') && self.name.chars().count() <= NAME_CHARS_MAX;
        [
            rule(
                "cluster.seller.name",
                is_line,
                "must be one line of at most 100 characters, because it is stored with every order",
            ),
            rule(
                "cluster.seller.email",
                self.email.is_empty() || self.email.contains('@'),
                "must be an e-mail address",
            ),
        ]
    }
}
