//! The seller's own host name on which a request arrived, and the encryption that ties values to it.

use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::OrganizationId;
use marquee_state::keys::random_bytes;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};

use crate::NodeServices;
use crate::organizations::host_names::base_url;

/// A verified host name of a seller. The seller can point it at any server, and so read all that browsers send to it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SellerHost {
    /// The organization that owns the host name.
    pub organization: OrganizationId,
    /// The base URL, without a trailing slash.
    pub url: String,
}

/// Encrypts values for one seller's claim to one host name. They are unreadable elsewhere, and after the claim ends.
pub struct HostCipher(pub(crate) [u8; 32]);

impl SellerHost {
    /// Creates the host of `organization` at the base URL `url`.
    #[must_use]
    pub const fn new(organization: OrganizationId, url: String) -> Self {
        Self { organization, url }
    }

    /// Returns a seller's verified host with its cipher.
    #[must_use]
    pub fn find(node: &dyn NodeServices, organization: OrganizationId) -> Option<(Self, HostCipher)> {
        let claim = node.replica().catalog_cache().read().organizations().host_claim(organization).cloned();
        let claim = claim.filter(|claim| claim.is_verified)?;
        let url = base_url(&claim.name, &node.replica().context().shop_names().link_url(node.public_url()))?;
        let scope = format!("seller host\0{organization} {} {}", claim.name, claim.claimed_ms);
        let key = blake3::keyed_hash(node.request_secret(), scope.as_bytes());
        Some((Self { organization, url }, HostCipher(key.into())))
    }
}

impl HostCipher {
    /// Encrypts `value` into URL-safe text that decrypts only for the same `purpose`.
    #[must_use]
    pub fn encrypt(&self, purpose: &str, value: &[u8]) -> Option<String> {
        let nonce = random_bytes::<NONCE_LEN>();
        let mut bytes = value.to_vec();
        let unique = Nonce::assume_unique_for_key(nonce);
        self.key()?.seal_in_place_append_tag(unique, Aad::from(purpose), &mut bytes).ok()?;
        Some(BASE64URL_NOPAD.encode(&[nonce.as_slice(), bytes.as_slice()].concat()))
    }

    /// Reverses [`encrypt`](Self::encrypt). Returns `None` for any other text.
    #[must_use]
    pub fn decrypt(&self, purpose: &str, text: &str) -> Option<Vec<u8>> {
        let mut bytes = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
        let (nonce, encrypted) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
        let nonce = Nonce::assume_unique_for_key(*nonce);
        Some(self.key()?.open_in_place(nonce, Aad::from(purpose), encrypted).ok()?.to_vec())
    }

    fn key(&self) -> Option<LessSafeKey> {
        UnboundKey::new(&AES_256_GCM, &self.0).ok().map(LessSafeKey::new)
    }
}
