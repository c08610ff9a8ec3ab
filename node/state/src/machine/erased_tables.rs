//! Decides from which tables a log entry has erased personal data or secrets, so that the node overwrites the old
//! bytes. This affects no result. The ledger, organizations and reviews report their own erasures.
//!
//! Sessions, quotas and notifications come and go with every sale, and name nobody. Their tables are rewritten with
//! the rest of their component when a person is erased.

use std::mem::take;

use super::{Answer, Command, GroupStateMachine};
use crate::accounts::second_factor::SecondFactorAction;
use crate::{accounts, catalog, directory, messages, sales_index, shards, wallets, webhooks};

/// Prefixes of table names, without the group's namespace.
type Prefixes = &'static [&'static str];

pub(super) const SANDBOX_TABLES: Prefixes = &["messages_", "wallets_", "webhooks_"];
const ACCOUNT_TABLES: Prefixes = &["accounts_accounts", "accounts_credentials", "accounts_emails"];

impl GroupStateMachine {
    /// See [`marquee_replication::Machine::take_erased_tables`].
    pub(super) fn take_erased_prefixes(&mut self) -> Vec<String> {
        let mut erased = take(&mut self.erased_tables);
        let parts = &mut self.parts;
        erased.extend(self.ledger.take_erased_tables());
        erased.extend(take(&mut parts.audit.part.has_expired_rows).then_some("audit_entries"));
        erased.extend(take(&mut parts.messages.part.has_expired_rows).then_some("messages_messages"));
        erased.extend(take(&mut parts.organizations.part.has_erased).then_some("organizations_"));
        erased.extend(take(&mut parts.reviews.part.has_erased).then_some("reviews_"));
        erased.extend(take(&mut parts.support.part.has_expired_rows).then_some("support_"));
        if take(&mut parts.accounts.part.has_replaced_email) {
            erased.extend(ACCOUNT_TABLES);
        }
        let marks_index = take(&mut self.sales_index.has_deleted_rows) || erased.contains("ledger_orders");
        if erased.is_empty() && !marks_index {
            return Vec::new();
        }
        let namespace = self.group.table_prefix();
        let index = marks_index.then(|| sales_index::table_name(&namespace));
        erased.into_iter().map(|prefix| format!("{namespace}/{prefix}")).chain(index).collect()
    }
}

/// Returns the tables from which a component's command with this answer can have erased data.
pub(super) fn erased_by(command: &Command, answer: &Answer) -> Prefixes {
    let (has_erased, prefixes): (bool, Prefixes) = match command {
        Command::Ledger(_) | Command::Audit(_) | Command::Organizations { .. } | Command::Reviews(_) => {
            return &[];
        }
        Command::Sandbox(_) => return SANDBOX_TABLES,
        Command::Directory { command, .. } => (erases_from_directory(command), &["directory_"]),
        Command::Accounts { command, .. } => {
            (matches!(answer, Answer::Accounts(Ok(_))), erased_from_accounts(command))
        }
        Command::Messages(command) => {
            (matches!(answer, Answer::Messages(Ok(_))), erased_from_messages(command))
        }
        Command::Catalog { command, .. } => {
            let Some(request) = command.request() else { return &[] };
            (matches!(answer, Answer::Catalog(Ok(_))), erased_from_catalog(&request.action))
        }
        Command::Support { command, .. } => {
            use crate::support::Command::{Forget, ForgetGuest, Remove};
            (matches!(command, Forget { .. } | ForgetGuest { .. } | Remove { .. }), &["support_"])
        }
        Command::Wallets(command) => (matches!(command, wallets::Command::Unregister(_)), &["wallets_"]),
        // The delivery log has the endpoint's responses, which can quote a buyer's details.
        Command::Webhooks(webhooks::Command::Remove { .. } | webhooks::Command::Forget { .. }) => {
            (true, &["webhooks_"])
        }
        Command::Webhooks(command) => {
            use crate::webhooks::Command::{Change, PrepareRemoval, Roll, WithCreator};
            (
                matches!(command, Change { .. } | Roll { .. } | WithCreator { .. } | PrepareRemoval { .. }),
                &["webhooks_endpoints"],
            )
        }
        Command::Shards(command) => (
            matches!(command.step, shards::Step::Delete { .. }),
            &["accounts_", "audit_", "messages_", "support_", "webhooks_"],
        ),
    };
    if has_erased { prefixes } else { &[] }
}

fn erases_from_directory(command: &directory::Command) -> bool {
    let directory::Command::PutRecord { name, expected_version, .. } = command else {
        return matches!(command, directory::Command::RecoverRecords { .. });
    };
    let private = [
        directory::SETTINGS_RECORD,
        directory::PENDING_ERASURES_RECORD,
        directory::PENDING_EMAIL_CHANGES_RECORD,
    ];
    *expected_version > 0 && private.contains(&name.as_str())
}

fn erased_from_accounts(command: &accounts::Command) -> Prefixes {
    use crate::accounts::Command;
    match command {
        Command::Delete { .. } | Command::FinishDeletion { .. } => &["accounts_"],
        Command::SecondFactor { action: SecondFactorAction::Confirm(_), .. } => &[],
        Command::Update(_) | Command::KeepAddress { .. } | Command::SecondFactor { .. } => ACCOUNT_TABLES,
        Command::OpenSession(open) if open.rehash.is_some() => &["accounts_credentials"],
        Command::Unfollow { .. } => &["accounts_follows"],
        Command::EditList { .. } => &["accounts_lists"],
        Command::Create(_)
        | Command::SetRoles { .. }
        | Command::ProveAddress { .. }
        | Command::OpenSession(_)
        | Command::RefreshSession(_)
        | Command::EndSession { .. }
        | Command::EndSessions { .. }
        | Command::IndexOrder { .. }
        | Command::NoteReview { .. }
        | Command::Follow { .. } => &[],
    }
}

fn erased_from_messages(command: &messages::Command) -> Prefixes {
    use crate::messages::Command;
    match command {
        Command::Forget { .. }
        | Command::ForgetRecipient { .. }
        | Command::ForgetAccount { .. }
        | Command::ForgetPerson { .. } => &["messages_"],
        Command::Unwish { .. } | Command::EndWishes { .. } | Command::ForgetWaitingGuest { .. } => {
            &["messages_wish"]
        }
        Command::Profile { .. } => &["messages_profiles", "messages_short"],
        Command::Announce { .. } => &["messages_announcements"],
        Command::PutTimed { .. } | Command::RemoveTimed { .. } => &["messages_timed"],
        Command::Write { .. }
        | Command::Settle { .. }
        | Command::Notify { .. }
        | Command::Read { .. }
        | Command::Choose { .. }
        | Command::Refuse { .. }
        | Command::FinishAnnouncement { .. }
        | Command::Return { .. }
        | Command::FinishTimed { .. }
        | Command::Wish { .. }
        | Command::NoteCalls { .. }
        | Command::SettleShort { .. }
        | Command::Queue(_)
        | Command::RegisterOrder { .. }
        | Command::Count { .. }
        | Command::Uncount { .. } => &[],
    }
}

/// Only venues and events have descriptions and contact details.
fn erased_from_catalog(action: &catalog::Action) -> Prefixes {
    use crate::catalog::Action;
    match action {
        Action::UpdateVenue { .. } | Action::DeleteVenue { .. } => &["catalog_venues"],
        Action::UpdateEvent { .. } | Action::DeleteEvent { .. } => &["catalog_events"],
        Action::Transfer(_) | Action::EditImages { .. } => &["catalog_venues", "catalog_events"],
        Action::Publication(_)
        | Action::CreateVenue { .. }
        | Action::CreateHall { .. }
        | Action::RenameHall { .. }
        | Action::PutSeatMap { .. }
        | Action::DeleteHall { .. }
        | Action::CreateEvents { .. }
        | Action::CreatePerformance { .. }
        | Action::UpdatePerformance { .. }
        | Action::Reschedule { .. }
        | Action::CancelPerformance { .. }
        | Action::DeletePerformance { .. } => &[],
    }
}
