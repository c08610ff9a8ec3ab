//! Summaries of changes to an organization, for the audit log. They contain no secrets and no e-mail addresses.

use marquee_state::organizations::{Command, Edit, Membership};

use super::api_keys::format_id;

pub(super) fn describe(command: &Command) -> String {
    match command {
        Command::Create { status, .. } => format!("created status={}", status.name()),
        Command::Change { edit, .. } => describe_edit(edit),
        Command::Accept { account, .. } => format!("joined member={account}"),
        Command::DeleteApplication(_) => "deleted application".to_owned(),
        Command::ForgetAccount(account) => format!("removed member={account}"),
    }
}

pub(super) fn describe_edit(edit: &Edit) -> String {
    match edit {
        Edit::Profile(_) => "changed profile".to_owned(),
        Edit::Policy(policy) => format!(
            "requires_second_factor={} session_max_minutes={}",
            policy.requires_second_factor,
            policy.session_max_ms.map_or_else(|| "none".to_owned(), |ms| (ms / 60_000).to_string())
        ),
        Edit::Invite { membership, .. } => format!("invited {}", describe_access(membership)),
        Edit::RevokeInvitation(_) => "revoked invitation".to_owned(),
        Edit::SetMembership(account, membership) => {
            format!("member={account} {}", describe_access(membership))
        }
        Edit::RemoveMember(account) => format!("removed member={account}"),
        Edit::CreateApiKey { name, membership, return_origins, .. } => {
            let origins = return_origins.iter().map(|origin| format!(" return_origin={origin}"));
            format!(
                "created API key \"{name}\" {}{}",
                describe_access(membership),
                origins.collect::<String>()
            )
        }
        Edit::RevokeApiKey(id) => format!("revoked key={}", format_id(*id)),
        Edit::RecordKeyUse(id) => format!("used key={}", format_id(*id)),
        Edit::Share(share) => format!("shared venue={} guest={}", share.venue, share.guest),
        Edit::Unshare(share) => format!("unshared venue={} guest={}", share.venue, share.guest),
        Edit::Status(status) => format!("status={}", status.name()),
        Edit::Fee(Some(fee)) => format!("fee basis_points={} fixed={}", fee.basis_points, fee.fixed),
        Edit::Fee(None) => "fee=default".to_owned(),
        Edit::PayoutAccount(Some(payout)) => {
            format!("payout_account={} ready={}", payout.account, payout.is_ready)
        }
        Edit::PayoutAccount(None) => "payout_account=none".to_owned(),
        // Their use cases pass their own summaries.
        Edit::WithCreator { .. }
        | Edit::Controls(_)
        | Edit::Invoicing(_)
        | Edit::AccountMapping(_)
        | Edit::Terms { .. }
        | Edit::Slug(_)
        | Edit::Takedown(..)
        | Edit::RevokeAccess(..)
        | Edit::ConfirmPayoutAccount
        | Edit::StartPayoutReplacement(..)
        | Edit::FinishPayoutReplacement(_)
        | Edit::PayoutVenue(_)
        | Edit::ImportOperatorAccount(_)
        | Edit::AllowOverlap(..)
        | Edit::TillConsent(..)
        | Edit::EndSignIns(_)
        | Edit::HostName(_)
        | Edit::HostCheck { .. }
        | Edit::PaymentBlock(_) => "changed settings".to_owned(),
    }
}

fn describe_access(membership: &Membership) -> String {
    let venues: Vec<String> = membership.venues.iter().map(ToString::to_string).collect();
    let venues = if venues.is_empty() { "all".to_owned() } else { venues.join(",") };
    format!("role={} venues={venues}", membership.role)
}
