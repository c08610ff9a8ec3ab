//! RSA signing keys, as issued by both providers.

use ring::rand::SystemRandom;
use ring::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;

use crate::WalletError;

pub(crate) struct RsaSigningKey {
    pair: RsaKeyPair,
    pub(crate) der: PrivateKeyDer<'static>,
}

impl RsaSigningKey {
    /// Parses a PKCS #8 or PKCS #1 key. Returns `None` if it is not RSA or is password-protected.
    pub(crate) fn from_pem(pem: &str) -> Option<Self> {
        let der = PrivateKeyDer::from_pem_slice(pem.as_bytes()).ok()?;
        let bytes = der.secret_der();
        let pair = RsaKeyPair::from_pkcs8(bytes).or_else(|_other| RsaKeyPair::from_der(bytes)).ok()?;
        Some(Self { pair, der })
    }

    /// Returns the public key as encoded in a certificate.
    pub(crate) fn public_key(&self) -> &[u8] {
        self.pair.public().as_ref()
    }

    pub(crate) fn sign(&self, message: &[u8]) -> Result<Vec<u8>, WalletError> {
        let mut signature = vec![0; self.pair.public().modulus_len()];
        let signed = self.pair.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), message, &mut signature);
        signed.map(|()| signature).map_err(|_unspecified| WalletError::Signing)
    }
}
