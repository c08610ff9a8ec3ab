//! Tickets as Apple Wallet and Google Wallet passes.
//!
//! A [`Pass`] is a snapshot of a ticket's display text. For [`AppleWalletClient`] it becomes a signed file, which the
//! phone fetches again after a push notification. For `GoogleWalletClient` it becomes an object on Google's servers, in
//! the class of its performance, and a signed link to that object.
//!
//! **Architecture invariant**: this crate has no orders, translations, clock or storage. The caller decides
//! who may get a pass and whether it has a code.

mod apple;
mod client;
mod google;
mod key;
mod pass;

use std::time::Duration;

pub use apple::{AppleWalletClient, PushOutcome};
pub(crate) use google::GoogleWalletClient;
use http::StatusCode;
pub use pass::{Pass, PassField, PassPerformance};

/// The configured wallet providers.
#[derive(Default)]
pub struct Providers {
    /// Apple Wallet.
    pub apple: Option<AppleWalletClient>,
    /// Google Wallet.
    pub google: Option<GoogleWalletClient>,
    /// How often passes are compared with their tickets.
    pub recheck: Duration,
}

impl Providers {
    /// Loads keys and certificates, without any network requests.
    ///
    /// # Errors
    /// Fails on the first invalid setting.
    pub fn new(settings: &marquee_config::Wallets) -> Result<Self, SetupError> {
        Ok(Self {
            apple: settings.apple.as_ref().map(AppleWalletClient::new).transpose()?,
            google: settings.google.as_ref().map(GoogleWalletClient::new).transpose()?,
            recheck: settings.recheck,
        })
    }
}

/// An error in a wallet's configuration.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// A file or environment variable cannot be read.
    #[error(transparent)]
    Unreadable(#[from] marquee_config::SecretError),
    /// A setting has invalid content. The message names the setting.
    #[error("{0}")]
    Invalid(&'static str),
    /// A certificate was rejected by the TLS library.
    #[error("a certificate cannot be used for TLS")]
    Tls(#[from] rustls::Error),
    /// The pass icon cannot be rendered.
    #[error(transparent)]
    Icon(#[from] marquee_print::PrintError),
}

/// An error while creating or delivering a pass. Every call is safe to retry.
#[derive(Debug, thiserror::Error)]
pub enum WalletError {
    /// Signing failed because the system provided no random bytes.
    #[error("failed to sign the pass")]
    Signing,
    /// The archive cannot be written.
    #[error("failed to zip the pass: {0}")]
    Packing(#[from] std::io::Error),
    /// The provider is unreachable, or authentication failed.
    #[error("{0}")]
    Unreached(String),
    /// The provider returned an error: its status and the start of its body.
    #[error("the provider responded with {0}: {1}")]
    Refused(StatusCode, String),
}

impl WalletError {
    /// Returns whether the error currently affects all passes, not just this one.
    #[must_use]
    pub fn is_outage(&self) -> bool {
        match self {
            Self::Signing | Self::Unreached(_) => true,
            Self::Refused(status, _) => matches!(status.as_u16(), 401 | 403 | 429 | 502..),
            Self::Packing(_) => false,
        }
    }
}
