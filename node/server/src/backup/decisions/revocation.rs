//! Revocations, as the archive stores them. They contain no secrets, and identify people only by ids and hashes.

use std::fmt;

use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::{AccountId, OfficeId, OrderId, OrganizationId};
use marquee_replication::{GroupId, NodeId};
use marquee_services::organizations::api_keys;
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::directory::{JoiningNodeKey, KeyKind, TokenHash};
use marquee_state::messages::{MailboxId, OptOuts};
use marquee_state::organizations::Membership;
use marquee_state::webhooks::EndpointId;
use serde::{Deserialize, Serialize};

/// The content of one object in the archive.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Revocations {
    pub(crate) items: Vec<Revocation>,
    pub(crate) requests: Vec<AuditedRequest>,
}

/// An accepted command that may have reduced somebody's access.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Revocation {
    pub(super) group: GroupId,
    /// The log time, in Unix milliseconds.
    pub(super) at_ms: u64,
    pub(super) index: u64,
    /// The command's position in its entry.
    pub(super) offset: usize,
    /// The acting account, if the command names it.
    pub(super) actor: Option<AccountId>,
    pub(super) subject: Subject,
}

/// An excerpt of an audit log entry. It supplies the actor that most commands lack.
#[derive(Serialize, Deserialize)]
pub(crate) struct AuditedRequest {
    pub(super) at_ms: u64,
    pub(super) actor: AccountId,
    /// The id of the affected object, or [`SIGNING_KEYS_TARGET`].
    pub(super) target: String,
}

/// Stands in for the target of a request that rotates or retires a signing key, which has no id.
pub(super) const SIGNING_KEYS_TARGET: &str = "keys";

/// The access that was revoked. Key numbers and node ids can be issued again after a restore, so their subjects are
/// identified by public key.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Subject {
    Session(AccountId, SessionId),
    Sessions {
        account: AccountId,
        except: Option<SessionId>,
        cause: SignOutCause,
    },
    RecoveryCodes(AccountId),
    Roles(AccountId, Roles),
    ApiKey(OrganizationId, AccountId),
    /// `access` is `None` for a removal.
    Member {
        organization: OrganizationId,
        account: AccountId,
        access: Option<Membership>,
        with_credentials: bool,
    },
    FounderSignIns(OrganizationId, AccountId),
    Invitation(OrganizationId, u128),
    /// Listed so that a member who joined and was removed cannot accept the invitation again.
    UsedInvitation(OrganizationId, TokenHash),
    Webhook(AccountId, EndpointId, WebhookChange),
    OfficeMember(OfficeId, u64),
    OfficeKey {
        office: OfficeId,
        member: u64,
        hash: u128,
    },
    ClerkPermissions(OfficeId, u64, ClerkPermissions),
    StolenOffice(NodeId, JoiningNodeKey),
    EdgeCredential(u64),
    /// The numbers and public keys.
    SigningKeys(KeyKind, Vec<(u32, [u8; 32])>),
    /// `by` is the account that acted for the buyer.
    MarketingConsent {
        order: OrderId,
        by: Option<AccountId>,
    },
    AccountOptOuts(AccountId, OptOuts),
    MailboxOptOuts(MailboxId, OptOuts),
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum SignOutCause {
    Request,
    Password,
    SecondFactorEnabled,
    SecondFactorDisabled,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum WebhookChange {
    Disabled,
    SecretReplaced,
    Removed,
}

impl Revocation {
    /// Identifies the command, and orders it among those of all groups and histories.
    pub(super) const fn position(&self) -> (u64, GroupId, u64, usize) {
        (self.at_ms, self.group, self.index, self.offset)
    }

    pub(super) fn id(&self) -> String {
        super::report::stable_id(&self.position())
    }
}

impl Subject {
    /// Returns the [`AuditedRequest::target`] of a request that causes this revocation.
    pub(super) fn audit_target(&self) -> String {
        match self {
            Self::Session(account, _)
            | Self::Sessions { account, .. }
            | Self::RecoveryCodes(account)
            | Self::Roles(account, _)
            | Self::FounderSignIns(_, account) => account.to_string(),
            Self::ApiKey(organization, _)
            | Self::Member { organization, .. }
            | Self::Invitation(organization, _)
            | Self::UsedInvitation(organization, _) => organization.to_string(),
            Self::Webhook(_, endpoint, _) => endpoint.to_string(),
            Self::OfficeMember(office, _) | Self::ClerkPermissions(office, ..) => office.to_string(),
            // A member's own sign-out is not audited, and neither is an unsubscription.
            Self::OfficeKey { .. } | Self::AccountOptOuts(..) | Self::MailboxOptOuts(..) => String::new(),
            Self::StolenOffice(node, _) => node.to_string(),
            Self::EdgeCredential(id) => format!("{id:016x}"),
            Self::MarketingConsent { order, .. } => order.to_string(),
            Self::SigningKeys(..) => SIGNING_KEYS_TARGET.to_owned(),
        }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Session(account, _) => write!(f, "ended a session of {account}"),
            Self::Sessions { account, cause, .. } => match cause {
                SignOutCause::Request => write!(f, "ended the sessions of {account}"),
                SignOutCause::Password => write!(f, "changed the password of {account}"),
                SignOutCause::SecondFactorEnabled => write!(f, "enabled the second factor of {account}"),
                SignOutCause::SecondFactorDisabled => write!(f, "disabled the second factor of {account}"),
            },
            Self::RecoveryCodes(account) => write!(f, "replaced the recovery codes of {account}"),
            Self::Roles(account, roles) => {
                let names: Vec<&str> = roles.iter().map(Role::name).collect();
                write!(f, "limited the roles of {account} to {}", names.join(", "))
            }
            Self::ApiKey(organization, id) => {
                write!(f, "revoked API key {} of {organization}", api_keys::format_id(*id))
            }
            Self::Member { organization, account, access, with_credentials } => {
                match access {
                    Some(access) => {
                        write!(f, "changed member {account} of {organization} to {}", access.role)?
                    }
                    None => write!(f, "removed member {account} of {organization}")?,
                }
                f.write_str(if *with_credentials { ", and revoked the member's credentials" } else { "" })
            }
            Self::FounderSignIns(organization, account) => {
                write!(f, "ended the box office sign-ins of {account} in {organization}")
            }
            Self::Invitation(organization, _) => write!(f, "revoked an invitation to {organization}"),
            Self::UsedInvitation(organization, _) => write!(f, "used up an invitation to {organization}"),
            Self::Webhook(_, endpoint, change) => match change {
                WebhookChange::Disabled => write!(f, "disabled webhook endpoint {endpoint}"),
                WebhookChange::SecretReplaced => {
                    write!(f, "replaced the secret of webhook endpoint {endpoint}")
                }
                WebhookChange::Removed => write!(f, "removed webhook endpoint {endpoint}"),
            },
            Self::OfficeMember(office, member) => write!(f, "removed office member {member} of {office}"),
            Self::OfficeKey { office, member, .. } => {
                write!(f, "signed out office member {member} of {office}")
            }
            Self::ClerkPermissions(office, member, _) => {
                write!(f, "reduced the permissions of clerk {member} of {office}")
            }
            Self::StolenOffice(node, _) => write!(f, "reported box office {node} as stolen"),
            Self::EdgeCredential(id) => write!(f, "revoked edge credential {id:016x}"),
            Self::MarketingConsent { order, .. } => write!(f, "withdrew the marketing consent of {order}"),
            Self::AccountOptOuts(account, _) => write!(f, "unsubscribed {account} from optional e-mail"),
            Self::MailboxOptOuts(..) => f.write_str("unsubscribed an e-mail address from optional e-mail"),
            Self::SigningKeys(kind, keys) => {
                let numbers: Vec<String> = keys.iter().map(|key| key.0.to_string()).collect();
                write!(f, "retired {} key {}", kind.name(), numbers.join(", "))
            }
        }
    }
}
