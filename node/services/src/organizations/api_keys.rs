//! API keys. A key's text is [`PREFIX`], its id and its secret, so a node finds the record without a scan.

use data_encoding::HEXLOWER;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, OrganizationId, RequestKey};
use marquee_state::accounts::Claims;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::organizations::{ApiKey, Edit, MemberRole, Membership, Refusal};

use super::audit_detail::describe_edit;
use super::{Error, OrganizationService};

/// The start of every API key's text.
pub const PREFIX: &str = "mqk_";
/// The start of an API key's public id.
pub(crate) const ID_PREFIX: &str = "key_";
/// The number of characters of an id after its prefix.
const ID_CHARS: usize = 26;

/// The details of a new API key.
pub struct NewApiKey {
    /// A name that says what uses the key.
    pub name: String,
    /// The key's access.
    pub membership: Membership,
    /// When the key stops working, in Unix milliseconds.
    pub expires_ms: Option<u64>,
    /// The origins to which a Website key may return buyers after a payment.
    pub return_origins: Vec<String>,
    /// Random bytes. With an idempotency key they must be the same for every retry, which then returns the same text.
    pub secret: [u8; 32],
}

/// Returns the organization and id of the key with this text, unless it is unknown, revoked or expired.
#[must_use]
pub fn verify(catalog: &CatalogIndex, text: &str, now_ms: u64) -> Option<(OrganizationId, AccountId)> {
    let (digits, secret) = text.strip_prefix(PREFIX)?.split_at_checked(ID_CHARS)?;
    let (organization, key) = catalog.organizations().api_key(id_from_digits(digits)?)?;
    // BLAKE3 hashes are compared in constant time.
    let is_valid = blake3::hash(secret.as_bytes()) == blake3::Hash::from_bytes(key.hash)
        && key.expires_ms.is_none_or(|expires_ms| now_ms < expires_ms);
    is_valid.then_some((organization.id, key.id))
}

/// Returns the claims of an access token that stands for the key with this id, unless the key was revoked.
#[must_use]
pub fn claims(catalog: &CatalogIndex, id: AccountId, expires_ms: u64) -> Option<Claims> {
    let (_organization, key) = catalog.organizations().api_key(id)?;
    Some(if key.membership.role == MemberRole::Website {
        Claims::for_website_key(id, expires_ms)
    } else {
        Claims::for_api_key(id, expires_ms)
    })
}

/// Returns the id in a key's text, without checking the secret.
#[must_use]
pub fn unverified_id(text: &str) -> Option<AccountId> {
    id_from_digits(text.strip_prefix(PREFIX)?.get(..ID_CHARS)?)
}

/// Returns the name of the key with this id, or `None` for an account or a revoked key.
#[must_use]
pub fn name(catalog: &CatalogIndex, id: AccountId) -> Option<String> {
    catalog.organizations().api_key(id).map(|(_organization, key)| key.name.clone())
}

/// Returns the public id of a key.
#[must_use]
pub fn format_id(id: AccountId) -> String {
    id.to_string().replacen(AccountId::PREFIX, ID_PREFIX, 1)
}

/// Parses the public id of a key.
#[must_use]
pub fn parse_id(text: &str) -> Option<AccountId> {
    id_from_digits(text.strip_prefix(ID_PREFIX)?)
}

fn id_from_digits(digits: &str) -> Option<AccountId> {
    format!("{}{digits}", AccountId::PREFIX).parse().ok()
}

impl OrganizationService<'_> {
    /// Creates an API key, and returns it with its text, which is not stored.
    ///
    /// # Errors
    /// See [`Error`].
    #[compile_once]
    pub async fn create_api_key(
        &self,
        key: Option<RequestKey>,
        by: &Claims,
        organization: OrganizationId,
        new: NewApiKey,
    ) -> Result<(ApiKey, String), Error> {
        let NewApiKey { name, membership, expires_ms, return_origins, secret } = new;
        let secret = HEXLOWER.encode(&secret);
        let hash = blake3::hash(secret.as_bytes()).into();
        let mut edit = Edit::CreateApiKey { name, hash, membership, expires_ms, return_origins };
        self.validate(organization, &mut edit)?;
        let detail = describe_edit(&edit);
        let edit = Edit::WithCreator { edit: Box::new(edit), creator: by.account };
        let outcome = self.apply_validated(key, by, organization, edit, detail).await?;
        let record = self.changed_record(&outcome)?;
        let created = record.api_keys.iter().find(|known| Some(known.id) == outcome.api_key);
        let created = created.ok_or(Refusal::UnknownApiKey)?.clone();
        let text = created.id.to_string().replacen(AccountId::PREFIX, PREFIX, 1) + &secret;
        Ok((created, text))
    }
}
