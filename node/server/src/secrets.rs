//! A node's signing and verification keys. A full node uses the cluster's secret keys. A confined box office,
//! which is not trusted with those, uses its own keys and the cluster's public keys.

use std::sync::Arc;

use marquee_cluster::box_office::confinement::FORM_KEY_NAME;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::membership::join_key::JoinKey;
use marquee_config::Settings;
use marquee_services::tickets::codes::TicketKeys;
use marquee_state::accounts::{AccessTokens, Revocations};
use marquee_state::directory::SharedDirectoryView;
use marquee_state::keys::{KeyError, KeyFolder, PublicKeys, SecretKey, form_key};
use marquee_state::secret_files::SecretFiles;

pub(crate) struct Secrets {
    pub(crate) tokens: AccessTokens,
    /// The key for signed links. A confined box office generates its own, so links that it signs are not
    /// valid on other nodes.
    pub(crate) request_secret: SecretKey,
    pub(crate) form_secret: SecretKey,
    pub(crate) ticket_keys: Arc<TicketKeys>,
    /// The key with which a confined box office signs its certificate renewals.
    pub(crate) office_key: Option<JoinKey>,
}

impl Secrets {
    pub(crate) fn open(
        settings: &Settings,
        keys: &KeyFolder,
        files: &SecretFiles,
        belonging: Option<&ClusterMembership>,
        revocations: &Arc<Revocations>,
        views: &Arc<SharedDirectoryView>,
    ) -> Result<Self, KeyError> {
        let lifetime = settings.cluster.accounts.access_token_lifetime;
        let revocations = Arc::clone(revocations);
        let request_secret = keys.secret("requests")?;
        let tickets = TicketKeys::open(keys)?;
        Ok(match belonging.and_then(|member| Some((member.node(), member.cluster_keys()?))) {
            None => Self {
                tokens: AccessTokens::open(keys, lifetime, revocations)?.with_directory(Arc::clone(views)),
                form_secret: form_key(&request_secret),
                request_secret,
                ticket_keys: Arc::new(tickets.with_cluster_keys(Arc::clone(views), &PublicKeys::new())),
                office_key: None,
            },
            Some((node, public)) => Self {
                tokens: AccessTokens::verify_only(&public.access, lifetime, revocations)
                    .with_audience(node)
                    .with_directory(Arc::clone(views)),
                form_secret: keys.secret(FORM_KEY_NAME)?,
                request_secret,
                ticket_keys: Arc::new(tickets.with_cluster_keys(Arc::clone(views), &public.ticket)),
                office_key: Some(JoinKey::open_with(&settings.storage.data_dir, files)?),
            },
        })
    }
}
