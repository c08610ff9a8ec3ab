//! Finds the irreversible decisions in a group's log.
//!
//! The log also has rejected commands and retries. The journals tell them apart, even after a venue or an account shard
//! has moved away.

#![expect(clippy::wildcard_enum_match_arm, reason = "few of a part's commands revoke access")]

use marquee_cluster::replica::{Failure, Snapshot};
use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::member::MemberCommand;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_replication::{CommittedEntry, GroupId};
use marquee_state::accounts::second_factor::SecondFactorAction;
use marquee_state::audit::{self, AuditEntry};
use marquee_state::directory::{self, ConfinedOffice, KeyKind};
use marquee_state::machine::{Answer, Command, accepted_answer};
use marquee_state::messages::{self, DeliveryFeedback, MailboxId, OptOutScope, OptOuts, Topic};
use marquee_state::organizations::{self, Edit};
use marquee_state::partition::Partition;
use marquee_state::{accounts, webhooks};

use super::DecisionList;
use super::revocation::{
    AuditedRequest, Revocation, SIGNING_KEYS_TARGET, SignOutCause, Subject, WebhookChange,
};
use crate::backup::erasures::Erasure;

/// The prefixes of the audit log's actions that can cause a decision.
const AUDITED_ACTIONS: [&str; 16] = [
    "accounts.delete",
    "accounts.roles.",
    "accounts.two-factor-reset.",
    "accounts.update",
    "api-keys.submit",
    "bookings.erasure.",
    "cluster.edge-credentials.revocation.",
    "cluster.nodes.removal.",
    "offices.members.delete",
    "offices.members.permissions.",
    "organizations.api-keys.delete",
    "organizations.invitations.delete",
    "organizations.members.",
    "support.accounts.roles.",
    "team.",
    "webhook-endpoints.",
];

/// A subject, with the acting account if the command names it.
type Found = (Subject, Option<AccountId>);

impl DecisionList {
    /// Returns the decisions among a group's `entries`, all of which `state` must have applied. `office` is the
    /// confined box office that writes this log, if any.
    pub(crate) fn find(
        group: GroupId,
        office: Option<&ConfinedOffice>,
        entries: &[CommittedEntry],
        state: &Snapshot,
        hash_key: [u8; 32],
    ) -> Result<Self, Failure> {
        let mut list = Self { hash_key, ..Self::default() };
        for entry in entries {
            let (index, Some((at_ms, commands))) = (entry.index, entry.decode()) else { continue };
            for (offset, bytes) in commands.iter().enumerate() {
                let Some(command) = Command::decode(bytes) else { continue };
                if office.is_some_and(|office| !may_decide(office, &command)) {
                    continue;
                }
                if let Command::Audit(audit::Command::Append { entries, .. }) = &command {
                    let verified = entries.iter().filter(|entry| entry.reported_by.is_none());
                    list.revocations.requests.extend(verified.filter_map(audited_request));
                } else if let Some(erasure) = Erasure::from_log(at_ms, &command, &hash_key) {
                    if took_effect(state, index, &command)? {
                        let implied = erasure.of_same_purchase(&state.ledger()?)?;
                        list.erasures
                            .extend(implied.into_iter().chain([erasure]).map(|found| (group, found)));
                    }
                } else if let Some((subject, actor)) = from_command(state, &command)?
                    && took_effect(state, index, &command)?
                {
                    list.revocations.items.push(Revocation { group, at_ms, index, offset, actor, subject });
                }
            }
        }
        Ok(list)
    }
}

/// A compromised box office can write anything to its log, so only decisions about its own ledger count.
fn may_decide(office: &ConfinedOffice, command: &Command) -> bool {
    is_for_ledger(command)
        && matches!(command.partition(), Partition::Venue(venue) if office.covers_partition(venue))
}

const fn is_for_ledger(command: &Command) -> bool {
    matches!(command, Command::Ledger(_))
}

fn took_effect(state: &Snapshot, index: u64, command: &Command) -> Result<bool, Failure> {
    use marquee_state::accounts::Outcome::{CodeWrong, Ended, Session};
    if let Command::Ledger(request) = command {
        return Ok(state.ledger()?.has_accepted(index, request.key, &request.command)?);
    }
    let (transaction, journal) = state.parts_journal();
    let answer = accepted_answer(transaction, &journal, index, command)?;
    // A refresh ends its session only if the token was used before.
    Ok(!matches!(answer, None | Some(Answer::Accounts(Ok(CodeWrong | Ended { count: 0 } | Session(_))))))
}

fn audited_request(entry: &AuditEntry) -> Option<AuditedRequest> {
    let is_relevant = AUDITED_ACTIONS.iter().any(|prefix| entry.action.starts_with(*prefix));
    let target = if entry.action.starts_with("cluster.keys.") {
        SIGNING_KEYS_TARGET
    } else if is_relevant && !entry.target.is_empty() {
        entry.target.as_str()
    } else {
        return None;
    };
    Some(AuditedRequest { at_ms: entry.at_ms, actor: entry.actor, target: target.to_owned() })
}

fn from_command(state: &Snapshot, command: &Command) -> Result<Option<Found>, Failure> {
    Ok(match command {
        Command::Ledger(request) => match request.command {
            marquee_ledger::Command::WithdrawMarketingConsent { order, by } => {
                Some((Subject::MarketingConsent { order, by }, by))
            }
            _ => from_ledger(&request.command).map(|found| (found, None)),
        },
        Command::Accounts { command, .. } => from_accounts(command),
        Command::Messages(command) => from_messages(command),
        Command::Directory { command, .. } => from_directory(state, command)?.map(|found| (found, None)),
        Command::Organizations { command, .. } => match command {
            organizations::Command::Change { organization, by, edit, .. } => {
                from_edit(*organization, edit).map(|found| (found, *by))
            }
            organizations::Command::Accept { organization, hash, account, .. } => {
                Some((Subject::UsedInvitation(*organization, *hash), Some(*account)))
            }
            _ => None,
        },
        Command::Webhooks(webhooks::Command::WithCreator { command, creator }) => {
            from_webhooks(command).map(|found| (found, Some(*creator)))
        }
        Command::Webhooks(command) => from_webhooks(command).map(|found| (found, None)),
        _ => None,
    })
}

fn from_ledger(command: &marquee_ledger::Command) -> Option<Subject> {
    let marquee_ledger::Command::Office(office, action) = command else { return None };
    let OfficeCommand::Member(command) = &**action else { return None };
    match *command {
        MemberCommand::Dismiss(member) => Some(Subject::OfficeMember(*office, member)),
        MemberCommand::SignOut { member, key } => {
            Some(Subject::OfficeKey { office: *office, member, hash: key })
        }
        MemberCommand::SetPermissions(member, kept) => Some(Subject::ClerkPermissions(*office, member, kept)),
        MemberCommand::Enrol { .. } | MemberCommand::SignIn { .. } => None,
    }
}

fn from_accounts(command: &accounts::Command) -> Option<Found> {
    let sign_out = |account: AccountId, except, cause, is_own: bool| {
        (Subject::Sessions { account, except, cause }, is_own.then_some(account))
    };
    Some(match command {
        accounts::Command::EndSession { account, session } => {
            (Subject::Session(*account, *session), Some(*account))
        }
        accounts::Command::RefreshSession(refresh) => {
            (Subject::Session(refresh.account, refresh.session), None)
        }
        accounts::Command::EndSessions { account, except } => {
            sign_out(*account, *except, SignOutCause::Request, true)
        }
        accounts::Command::Update(update) if update.password.is_some() => {
            sign_out(update.account, update.keep, SignOutCause::Password, update.keep.is_some())
        }
        accounts::Command::KeepAddress { account, .. } => {
            sign_out(*account, None, SignOutCause::Password, true)
        }
        accounts::Command::SetRoles { account, roles, .. } => (Subject::Roles(*account, *roles), None),
        accounts::Command::SecondFactor { account, action } => match action {
            SecondFactorAction::Enable { keep, .. } => {
                sign_out(*account, Some(*keep), SignOutCause::SecondFactorEnabled, true)
            }
            SecondFactorAction::Disable { keep, .. } => {
                sign_out(*account, Some(*keep), SignOutCause::SecondFactorDisabled, true)
            }
            SecondFactorAction::Reset => sign_out(*account, None, SignOutCause::SecondFactorDisabled, false),
            SecondFactorAction::ReplaceRecoveryCodes { .. } => {
                (Subject::RecoveryCodes(*account), Some(*account))
            }
            SecondFactorAction::Confirm(_) => return None,
        },
        _ => return None,
    })
}

fn from_messages(command: &messages::Command) -> Option<Found> {
    let none = OptOuts::default();
    Some(match *command {
        messages::Command::Choose { at, by, unwanted } if unwanted != none => match by {
            OptOutScope::Account(account) => (Subject::AccountOptOuts(account, unwanted), Some(account)),
            OptOutScope::Reader => (Subject::MailboxOptOuts(at, unwanted), None),
        },
        messages::Command::Refuse { at, topic } => {
            (Subject::MailboxOptOuts(at, none.with(topic, true)), None)
        }
        messages::Command::Return { shard, id, news: DeliveryFeedback::Complaint } => {
            // The upper half of a message's id is the hash of its recipient.
            let at = MailboxId { shard, hash: u64::try_from(id.0 >> 64).ok()? };
            let all = Topic::ALL.into_iter().fold(none, |set, topic| set.with(topic, true));
            (Subject::MailboxOptOuts(at, all), None)
        }
        _ => return None,
    })
}

fn from_edit(organization: OrganizationId, edit: &Edit) -> Option<Subject> {
    let member = |account, access, with_credentials| Subject::Member {
        organization,
        account,
        access,
        with_credentials,
    };
    match edit {
        Edit::RemoveMember(account) => Some(member(*account, None, false)),
        Edit::SetMembership(account, access) => Some(member(*account, Some(access.clone()), false)),
        Edit::RevokeAccess(account, access) => Some(member(*account, access.clone(), true)),
        Edit::EndSignIns(account) => Some(Subject::FounderSignIns(organization, *account)),
        Edit::RevokeApiKey(id) => Some(Subject::ApiKey(organization, *id)),
        Edit::RevokeInvitation(id) => Some(Subject::Invitation(organization, *id)),
        _ => None,
    }
}

const fn from_webhooks(command: &webhooks::Command) -> Option<Subject> {
    let (account, id, change) = match *command {
        webhooks::Command::Change { account, id, is_on: Some(false), .. } => {
            (account, id, WebhookChange::Disabled)
        }
        webhooks::Command::Roll { account, id, .. } => (account, id, WebhookChange::SecretReplaced),
        webhooks::Command::Remove { account, id } => (account, id, WebhookChange::Removed),
        _ => return None,
    };
    Some(Subject::Webhook(account, id, change))
}

fn from_directory(state: &Snapshot, command: &directory::Command) -> Result<Option<Subject>, Failure> {
    match *command {
        directory::Command::RevokeEdgeCredential { id } => Ok(Some(Subject::EdgeCredential(id))),
        directory::Command::RetireSigningKey { kind, number } => {
            retired_keys(state, kind, &|other| other == number)
        }
        // The earlier keys expire without another command.
        directory::Command::ActivateSigningKey { kind, number, overlap_ms: Some(_) } => {
            retired_keys(state, kind, &|other| other < number)
        }
        directory::Command::ShutOut { node } => {
            Ok(state.directory().all_as_changes()?.into_iter().find_map(|record| match record {
                directory::Change::Office(office) if office.node == node => {
                    Some(Subject::StolenOffice(node, office.keys.identity))
                }
                _ => None,
            }))
        }
        _ => Ok(None),
    }
}

fn retired_keys(
    state: &Snapshot,
    kind: KeyKind,
    is_affected: &dyn Fn(u32) -> bool,
) -> Result<Option<Subject>, Failure> {
    let records = super::signing_keys::records_of(&state.directory().all_as_changes()?, kind);
    let retired = records.iter().filter(|key| is_affected(key.number) && key.expires_ms.is_some());
    let keys: Vec<_> = retired.map(|key| (key.number, key.public_key)).collect();
    Ok((!keys.is_empty()).then_some(Subject::SigningKeys(kind, keys)))
}
