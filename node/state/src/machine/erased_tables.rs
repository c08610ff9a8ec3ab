//! Decides from which tables a log entry has erased personal data or secrets, so that the node overwrites the old
//! bytes. This affects no result. The ledger, organizations and reviews report their own erasures.
//!
//! Sessions, quotas and notifications come and go with every sale, and name nobody. Their tables are rewritten with
//! the rest of their part when a person is erased.

use std::mem::take;

use super::{Answer, Command, ExtendedCommand, GroupStateMachine, LogCommand};
use crate::accounts::second_factor::SecondFactorAction;
use crate::{accounts, catalog, directory, messages, sales_index, shards, support, wallets, webhooks};

/// Prefixes of table names, without the group's namespace.
type Prefixes = &'static [&'static str];

pub(super) const SANDBOX_TABLES: Prefixes = &["messages_", "wallets_", "webhooks_"];
const ACCOUNT_TABLES: Prefixes = &["accounts_accounts", "accounts_credentials", "accounts_emails"];

impl GroupStateMachine {
    /// See [`marquee_replication::Machine::take_erased_tables`].
    pub(super) fn take_erased_prefixes(&mut self) -> Vec<String> {
        let (mut erased, parts) = (take(&mut self.erased_tables), &mut self.parts);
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

/// Returns the tables from which a part's command with this answer can have erased data.
pub(super) fn erased_by(command: &LogCommand, answer: &Answer) -> Prefixes {
    let command = match command {
        LogCommand::Base(command) => command,
        LogCommand::Extended(_key, command) => return erased_by_extended(command),
    };
    let (has_erased, prefixes): (bool, Prefixes) = match command {
        Command::Ledger(_)
        | Command::Directory { .. }
        | Command::Audit(_)
        | Command::Organizations { .. }
        | Command::Reviews(_) => return &[],
        Command::Accounts { command, .. } => {
            (matches!(answer, Answer::Accounts(Ok(_))), erased_from_accounts(command))
        }
        Command::Messages(command) => {
            (matches!(answer, Answer::Messages(Ok(_))), erased_from_messages(command))
        }
        Command::Catalog { command, .. } => {
            (matches!(answer, Answer::Catalog(Ok(_))), erased_from_catalog(&command.action))
        }
        Command::Support { command, .. } => {
            use support::Command::{Forget, ForgetGuest, Remove};
            (matches!(command, Forget { .. } | ForgetGuest { .. } | Remove { .. }), &["support_"])
        }
        Command::Wallets(command) => (matches!(command, wallets::Command::Unregister(_)), &["wallets_"]),
        // The delivery log has the endpoint's responses, which can quote a buyer's details.
        Command::Webhooks(webhooks::Command::Remove { .. } | webhooks::Command::Forget { .. }) => {
            (true, &["webhooks_"])
        }
        Command::Webhooks(command) => {
            use webhooks::Command::{Change, Roll};
            (matches!(command, Change { .. } | Roll { .. }), &["webhooks_endpoints"])
        }
        Command::Shards(command) => (
            matches!(command.step, shards::Step::Delete { .. }),
            &["accounts_", "audit_", "messages_", "support_", "webhooks_"],
        ),
    };
    if has_erased { prefixes } else { &[] }
}

fn erased_by_extended(command: &ExtendedCommand) -> Prefixes {
    use directory::ExtendedCommand::{PutRecord, RecoverRecords};
    match command {
        ExtendedCommand::Sandbox(_) => SANDBOX_TABLES,
        ExtendedCommand::Webhooks(_) => &["webhooks_endpoints"],
        ExtendedCommand::Directory(PutRecord { name, expected_version, .. })
            if (name == directory::SETTINGS_RECORD
                || name == directory::PENDING_ERASURES_RECORD
                || name == directory::PENDING_EMAIL_CHANGES_RECORD)
                && *expected_version > 0 =>
        {
            &["directory_"]
        }
        ExtendedCommand::Directory(RecoverRecords { .. }) => &["directory_"],
        ExtendedCommand::Catalog(_)
        | ExtendedCommand::Directory(_)
        | ExtendedCommand::Ledger(_)
        | ExtendedCommand::Messages(_)
        | ExtendedCommand::Organizations(_) => &[],
    }
}

fn erased_from_accounts(command: &accounts::Command) -> Prefixes {
    use accounts::Command;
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
    use messages::Command;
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
        | Command::Tell { .. }
        | Command::Read { .. }
        | Command::Choose { .. }
        | Command::Refuse { .. }
        | Command::FinishAnnouncement { .. }
        | Command::Return { .. }
        | Command::FinishTimed { .. }
        | Command::Wish { .. }
        | Command::NoteCalls { .. }
        | Command::SettleShort { .. }
        | Command::Count { .. }
        | Command::Uncount { .. } => &[],
    }
}

/// Only venues and events have descriptions and contact details.
fn erased_from_catalog(action: &catalog::Action) -> Prefixes {
    use catalog::Action;
    match action {
        Action::UpdateVenue { .. } | Action::DeleteVenue { .. } => &["catalog_venues"],
        Action::UpdateEvent { .. } | Action::DeleteEvent { .. } => &["catalog_events"],
        Action::Transfer(_) | Action::EditPictures { .. } => &["catalog_venues", "catalog_events"],
        Action::Programme(_)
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
