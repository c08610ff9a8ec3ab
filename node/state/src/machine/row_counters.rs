//! Names the counter for the rows that each kind of command reads.

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::store::rows_read::RowCounter;
use marquee_schema::Stored as _;

use super::Command;

/// Returns the counter for the state machine's work outside commands, such as updating the sales index.
pub(super) fn for_step(name: &'static str) -> &'static RowCounter {
    RowCounter::named("log", name)
}

pub(super) fn for_command(command: &Command) -> &'static RowCounter {
    let name = match command {
        Command::Ledger(request) => {
            if let marquee_ledger::Command::Office(_office, command) = &request.command {
                return for_office(command);
            }
            request.command.variant_name()
        }
        Command::Catalog { command, .. } => {
            command.request().map_or(command.variant_name(), |request| request.action.variant_name())
        }
        Command::Sandbox(_) => "Rows",
        Command::Accounts { command, .. } => command.variant_name(),
        Command::Directory { command, .. } => command.variant_name(),
        Command::Reviews(command) => command.variant_name(),
        Command::Messages(command) => command.variant_name(),
        Command::Support { command, .. } => command.variant_name(),
        Command::Webhooks(command) => command.variant_name(),
        Command::Wallets(command) => command.variant_name(),
        Command::Shards(command) => command.step.variant_name(),
        Command::Organizations { command, .. } => command.variant_name(),
        Command::Audit(command) => command.variant_name(),
    };
    RowCounter::named(command.variant_name(), name)
}

fn for_office(command: &OfficeCommand) -> &'static RowCounter {
    let name = match command {
        OfficeCommand::Member(command) => command.variant_name(),
        OfficeCommand::Till(_number, command) => command.variant_name(),
        OfficeCommand::Desk(command) => command.variant_name(),
        OfficeCommand::Door(command) => command.variant_name(),
        OfficeCommand::Venue(command) => command.variant_name(),
        OfficeCommand::Branch(command) => command.variant_name(),
    };
    RowCounter::named(command.variant_name(), name)
}
