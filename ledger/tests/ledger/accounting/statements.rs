//! Money without an order: references, reversals and impossible input.

use std::ops::ControlFlow;

use marquee_ledger::accounting::JournalSelection;
use marquee_ledger::accounting::statement::{
    StatementCommand, StatementItem, StatementItemKind, StatementRefusal,
};
use marquee_ledger::money::Initiator;
use marquee_ledger::{Command, Money, OrganizationId, Refusal, levels};

use crate::fixture::{FirstLevel, START_MS, TestLedger, VENUE};

const SELLER: OrganizationId = OrganizationId(1);

/// Returns a command with a fee of 30 and one more item.
fn with_fee(reference: &str, kind: StatementItemKind, amount: i64) -> StatementCommand {
    let item = |kind, amount| StatementItem::new(kind, Money { amount, currency: "JPY".parse().unwrap() });
    let items = vec![item(StatementItemKind::GatewayFee, 30), item(kind, amount)];
    StatementCommand::record(VENUE, SELLER, Initiator::System, reference.to_owned(), START_MS - 5, items)
}

fn payout(reference: &str, amount: i64) -> StatementCommand {
    with_fee(reference, StatementItemKind::Payout, amount)
}

fn reversal() -> StatementCommand {
    StatementCommand::reverse(VENUE, SELLER, Initiator::System, "po_1".to_owned(), START_MS - 5)
}

/// Applies the command, and returns its refusal.
fn apply(ledger: &mut TestLedger, command: StatementCommand) -> Option<StatementRefusal> {
    ledger.level = ledger.level.max(levels::TRANSACTIONS);
    let refusal = ledger.submit(None, &Command::Statement(Box::new(command))).err()?;
    let Refusal::Statement(reason) = refusal else { panic!("{refusal:?}") };
    Some(reason)
}

fn journal_lines(ledger: &TestLedger) -> Vec<(&'static str, i64)> {
    let mut lines = Vec::new();
    ledger.read(|reader| {
        let scanned =
            reader.scan_journal_rows(VENUE, &JournalSelection::Numbers(0..=99), 0, |_number, row| {
                assert_eq!(row.value_at_ms(), START_MS - 5);
                lines.extend(row.lines().iter().map(|line| (line.account.name(), line.amount)));
                ControlFlow::Continue(())
            });
        scanned.unwrap();
    });
    lines
}

#[test]
fn a_reference_is_recorded_once_and_reversed_once() {
    let mut ledger = TestLedger::new();
    let recorded = [("gateway", -30), ("gateway_fees", 30), ("gateway", -970), ("bank", 970)];
    for reference in ["po_1", " po_1 "] {
        assert_eq!(apply(&mut ledger, payout(reference, 970)), None);
        assert_eq!(journal_lines(&ledger), recorded);
        ledger.reopen();
    }
    assert_eq!(apply(&mut ledger, payout("po_1", 971)), Some(StatementRefusal::ReferenceInUse));
    let mut foreign = reversal();
    foreign.seller = OrganizationId(2);
    assert_eq!(apply(&mut ledger, foreign), Some(StatementRefusal::UnknownReference));
    for _attempt in 0..2 {
        assert_eq!(apply(&mut ledger, reversal()), None);
        assert_eq!(journal_lines(&ledger)[4..], recorded.map(|(account, amount)| (account, -amount)));
    }
    assert_eq!(apply(&mut ledger, payout("po_1", 970)), Some(StatementRefusal::ReferenceInUse));
    ledger.audit();
}

#[test]
fn an_impossible_entry_changes_nothing() {
    let mut ledger = TestLedger::new();
    for amount in [0, i64::MAX, i64::MIN] {
        assert_eq!(apply(&mut ledger, payout("po_1", amount)), Some(StatementRefusal::InvalidAmount));
    }
    for reference in [" ", "a\nb", "x".repeat(201).as_str()] {
        assert_eq!(apply(&mut ledger, payout(reference, 1)), Some(StatementRefusal::InvalidReference));
    }
    for kind in [StatementItemKind::HostPayment(SELLER), StatementItemKind::ResellerPayment(String::new())] {
        assert_eq!(apply(&mut ledger, with_fee("po_1", kind, 1)), Some(StatementRefusal::InvalidPayer));
    }
    for value_at_ms in [0, u64::MAX] {
        let mut command = payout("po_1", 1);
        command.value_at_ms = value_at_ms;
        assert_eq!(apply(&mut ledger, command), Some(StatementRefusal::InvalidValueDate));
    }
    assert_eq!(apply(&mut ledger, reversal()), Some(StatementRefusal::UnknownReference));
    assert!(journal_lines(&ledger).is_empty());
}

#[test]
fn a_host_does_not_occupy_its_guests_reference() {
    let _level = FirstLevel::enter();
    let mut ledger = TestLedger::new();
    let payment =
        |reference: &str| with_fee(reference, StatementItemKind::HostPayment(OrganizationId(2)), 500);
    assert_eq!(apply(&mut ledger, payment("older")), None);
    ledger.level = levels::HOST_REFERENCES;
    for command in [payment("older"), payment("po_1"), payout("po_1", 970), payment("po_1"), reversal()] {
        assert_eq!(apply(&mut ledger, command), None);
    }
    let entries = ledger.read(|reader| reader.statement_entries(VENUE, 0, 9)).unwrap();
    let mut found: Vec<_> = entries
        .iter()
        .map(|(_key, entry)| (entry.reference.as_str(), entry.host.is_some(), entry.is_reversed))
        .collect();
    found.sort_unstable();
    assert_eq!(found, [("older", false, false), ("po_1", false, true), ("po_1", true, false)]);
}
