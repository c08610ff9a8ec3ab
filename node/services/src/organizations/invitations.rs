//! Invitations to join a team.
//!
//! A token is derived from the cluster's secret when the e-mail is sent. Neither the invitation nor the queued
//! message stores it.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{OrganizationId, RequestKey};
use marquee_state::accounts::{Claims, EmailAddress};
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};
use marquee_state::organizations::{Command, Edit, Invitation, Membership, Organization, Refusal};

use super::{Error, OrganizationService, submit};
use crate::messaging::queueing::queue_messages;

/// The details of a new invitation.
pub struct NewInvitation {
    /// A random id. With an idempotency key it must be the same for every retry.
    pub id: u128,
    /// The invited e-mail address.
    pub email: EmailAddress,
    /// The access that the new member gets.
    pub membership: Membership,
    /// The BCP 47 language tag of the e-mail. Empty if e-mail is disabled.
    pub language: String,
}

/// Returns the organization that a token names, without verifying the token.
#[must_use]
pub(crate) fn unverified_organization(token: &str) -> Option<OrganizationId> {
    token.split_once('-')?.0.parse().ok()
}

impl OrganizationService<'_> {
    /// Returns the token of an invitation.
    #[must_use]
    pub fn invitation_token(&self, organization: OrganizationId, invitation: u128) -> String {
        let key = blake3::derive_key("marquee 2026 invitations to organizations", self.secret);
        let mut hasher = blake3::Hasher::new_keyed(&key);
        hasher.update(&organization.0.to_be_bytes()).update(&invitation.to_be_bytes());
        format!("{organization}-{}", HEXLOWER.encode(&hasher.finalize().as_bytes()[..16]))
    }

    /// Returns an organization's open invitations. The service's replica must belong to the group that stores
    /// organizations.
    ///
    /// # Errors
    /// If the replica cannot be read.
    pub fn open_invitations(&self, organization: OrganizationId) -> Result<Vec<Invitation>, Error> {
        let state = self.replica.snapshot()?;
        let open = state.organizations().invitations(organization, self.replica.now_ms());
        Ok(open.map_err(Failure::from)?)
    }

    /// Returns the invitation of a token, from [`open_invitations`](Self::open_invitations), and its organization.
    ///
    /// # Errors
    /// [`Refusal::InvitationOver`].
    pub fn find_invitation(&self, token: &str) -> Result<(Arc<Organization>, Invitation), Error> {
        let organization = unverified_organization(token).ok_or(Refusal::InvitationOver)?;
        let hash = blake3::hash(token.as_bytes());
        let open = self.open_invitations(organization)?;
        let invitation = open.into_iter().find(|open| blake3::Hash::from_bytes(open.hash) == hash);
        let record = self.replica.catalog_cache().read().organizations().get(organization).cloned();
        Ok(record.zip(invitation).ok_or(Refusal::InvitationOver)?)
    }

    /// Stores an invitation and queues its e-mail. The caller enforces the message quotas.
    ///
    /// # Errors
    /// See [`Error`].
    #[compile_once]
    pub async fn invite(
        &self,
        key: Option<RequestKey>,
        by: &Claims,
        organization: OrganizationId,
        new: NewInvitation,
    ) -> Result<(), Error> {
        let NewInvitation { id: invitation, email, membership, language } = new;
        let hash = blake3::hash(self.invitation_token(organization, invitation).as_bytes()).into();
        let edit = Edit::Invite { id: invitation, hash, email: email.clone(), membership };
        self.submit_edit(key, Some(by), organization, edit).await?;
        if language.is_empty() {
            return Ok(());
        }
        let id = MessageId::from_cause(&email, &[b"invitation", &invitation.to_be_bytes()]);
        let about = MessageSubject::Invitation { organization, invitation };
        let draft = MessageDraft { id, to: email, account: None, language, about, performance: None };
        Ok(Box::pin(queue_messages(self.replica, vec![draft])).await?)
    }

    /// Adds the caller to the team that sent `token` to the caller's e-mail address.
    ///
    /// # Errors
    /// [`Refusal::InvitationOver`], [`Refusal::OtherEmail`], [`Refusal::AlreadyMember`], or if a limit is reached.
    #[compile_once]
    pub async fn accept_invitation(
        &self,
        key: Option<RequestKey>,
        by: &Claims,
        token: &str,
    ) -> Result<Arc<Organization>, Error> {
        let organization = unverified_organization(token).ok_or(Refusal::InvitationOver)?;
        let account = Box::pin(self.replica.context().account(self.replica.id(), by.account)).await?;
        let email = account.ok_or(Refusal::OtherEmail)?.email;
        let hash = blake3::hash(token.as_bytes()).into();
        let command = Command::Accept { organization, hash, account: by.account, email };
        self.changed_record(&submit(self.replica, key, command).await??)
    }
}
