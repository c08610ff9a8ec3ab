//! Imports the payouts and fees of a seller's gateway accounts into the journal of one venue.
//!
//! The account's balance transactions are read in order. Each payout records the fees since the payout before it. The
//! entries depend only on the gateway's history and a reference that any of the seller's venues has is skipped. Any
//! time can therefore be read again, also after a restore has lost the import's progress or its choice of venue.

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::tz::TimeZone;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::statement::{
    StatementCommand, StatementItem, StatementItemKind, StatementRefusal,
};
use marquee_ledger::money::Initiator;
use marquee_ledger::{Command, Currency, Money, OrganizationId, Refusal, VenueId};
use marquee_payments::{BalanceKind, BalanceTransaction, GatewayError, PaymentGateway};
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};

use super::comparison_tally::DAY_MS;
use super::gateway_jobs::{Checkpoint, Job, Pace, to_timestamps};
use super::merchants::Merchant;
use super::settlement::ComparisonError;
use crate::accounting::books::{Books, QUERY_TIMEOUT, VenueBooks};
use crate::accounting::queries::statements::HasStatementQuery;
use crate::accounting::settlement::local_date;
use crate::outbox::Outbox;
use crate::reports::params::time_of_days;

const STEP_MS: u64 = 7 * DAY_MS;
/// How long a replaced account is still read, for its last payouts, refunds and disputes.
const REPLACED_ACCOUNT_MS: u64 = 180 * DAY_MS;

/// The state of the import of a seller's payouts.
#[derive(Debug)]
pub struct PayoutImportStatus {
    /// The venue whose journal takes the next payout; `None` if the seller sells nowhere.
    pub venue: Option<VenueBooks>,
    /// The payouts before this time are imported. In Unix milliseconds.
    pub imported_until_ms: Option<u64>,
    /// Whether the last attempt failed.
    pub has_failed: bool,
}

#[derive(Default, Serialize, Deserialize)]
struct PayoutImport {
    venue: Option<VenueId>,
    /// By the gateway's id. `None` is the operator's account.
    accounts: BTreeMap<Option<String>, AccountImport>,
    has_failed: bool,
}

#[derive(Serialize, Deserialize)]
struct AccountImport {
    position: Position,
    /// The import returns to this position if a rollback has lost `last_reference`.
    start: Position,
    last_reference: Option<String>,
    /// The last time at which this was the seller's account, in Unix milliseconds.
    current_at_ms: u64,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Position {
    read_until_ms: u64,
    /// The sums that wait for the next payout.
    deductions: BTreeMap<(StatementItemKind, Currency), i64>,
}

/// The reference, value date in Unix milliseconds and items of an entry.
type Entry = (String, u64, Vec<StatementItem>);

impl Outbox {
    pub(crate) async fn payout_import_status(
        &self,
        seller: OrganizationId,
    ) -> Result<PayoutImportStatus, Failure> {
        let import = load(&self.0.replica, seller).await?.value;
        let current = import.accounts.values().max_by_key(|account| account.current_at_ms);
        Ok(PayoutImportStatus {
            venue: choose_venue(&Books::of_seller(&self.0.replica, seller), import.venue).cloned(),
            imported_until_ms: current.map(|account| account.position.read_until_ms),
            has_failed: import.has_failed,
        })
    }

    /// Returns the organization whose journal takes the fees and payouts of the operator's account.
    pub(crate) fn operator_account_importer(&self) -> Option<OrganizationId> {
        let catalog = self.0.replica.catalog_cache().read();
        let mut ids = catalog.organizations().all().map(|organization| organization.id);
        ids.find(|id| catalog.organizations().supplement(*id).imports_operator_account)
    }

    /// Has the import run soon, instead of at its next regular time.
    pub(crate) async fn request_payout_import(&self, seller: OrganizationId) -> Result<(), Failure> {
        Job::PayoutImport(seller).enqueue(&self.0.replica, self.0.replica.now_ms()).await
    }

    /// Imports up to a week of each account, and stores the progress. Returns whether the import has caught up.
    #[compile_once]
    pub(super) async fn import_next_week(
        &self,
        gateway: &str,
        seller: OrganizationId,
    ) -> Result<bool, ComparisonError> {
        let replica = &self.0.replica;
        let mut current: Vec<Option<String>> =
            self.seller_account(gateway, seller).into_iter().map(Some).collect();
        if self.operator_account_importer() == Some(seller) {
            current.push(None);
        }
        if current.is_empty() {
            return Ok(true);
        }
        let mut checkpoint = load(replica, seller).await?;
        let books = Books::of_seller(replica, seller);
        let import = &mut checkpoint.value;
        let now_ms = replica.clock_ms();
        let Some(venue) = choose_venue(&books, import.venue) else { return Ok(true) };
        import.move_to(&books, venue.id);
        for id in &current {
            import.accounts.entry(id.clone()).or_insert_with(|| AccountImport::new(&books)).current_at_ms =
                now_ms;
        }
        let mut result = Ok(true);
        for (id, account) in &mut import.accounts {
            let is_operator = id.is_none();
            let is_former = !current.contains(id);
            if is_former
                && (is_operator
                    || account.position.read_until_ms > account.current_at_ms + REPLACED_ACCOUNT_MS)
            {
                continue;
            }
            let client = self.require_client(Merchant { gateway, account: id.as_deref() })?;
            match account.step(&*client, &books, venue, is_operator).await {
                Ok(has_caught_up) => result = result.map(|others| others && has_caught_up),
                Err(ComparisonError::Gateway(error)) if is_former && error.is_account_unavailable() => {}
                Err(error) => result = Err(error),
            }
        }
        import.has_failed = result.is_err();
        checkpoint.save(replica).await?;
        result
    }
}

impl PayoutImport {
    fn move_to(&mut self, books: &Books, venue: VenueId) {
        let previous = self.venue.replace(venue);
        if books.venues.iter().any(|listed| Some(listed.id) == previous) {
            return;
        }
        // The entries at a venue that the seller has left are no longer found, but they are not lost.
        for account in self.accounts.values_mut() {
            account.start = account.position.clone();
            account.last_reference = None;
        }
    }
}

impl AccountImport {
    fn new(books: &Books) -> Self {
        let opened_ms = books.venues.iter().map(|venue| venue.id.millis()).min().unwrap_or(0);
        let position = Position { read_until_ms: opened_ms.saturating_sub(DAY_MS), ..Position::default() };
        Self { start: position.clone(), position, last_reference: None, current_at_ms: 0 }
    }

    /// Imports up to a week, and returns whether the account has caught up.
    async fn step(
        &mut self,
        client: &dyn PaymentGateway,
        books: &Books,
        venue: &VenueBooks,
        is_operator: bool,
    ) -> Result<bool, ComparisonError> {
        if let Some(reference) = &self.last_reference
            && !has_entry(books, reference).await?
        {
            self.position = self.start.clone();
            self.last_reference = None;
        }
        let mut position = self.position.clone();
        let complete_ms = books.replica.clock_ms().saturating_sub(client.balance_lag().as_millis() as u64);
        let time = position.read_until_ms..complete_ms.min(position.read_until_ms + STEP_MS);
        if time.is_empty() {
            return Ok(true);
        }
        let mut entries = Vec::new();
        for transaction in &list_oldest_first(client, &time).await? {
            entries.extend(position.add(transaction, &venue.zone)?);
        }
        for (reference, value_at_ms, items) in entries {
            if !has_entry(books, &reference).await? {
                let items =
                    if is_operator { items.into_iter().map(to_operator_item).collect() } else { items };
                record(books, venue, (reference.clone(), value_at_ms, items)).await?;
            }
            self.last_reference = Some(reference);
        }
        self.position = Position { read_until_ms: time.end, ..position };
        Ok(time.end == complete_ms)
    }
}

impl Position {
    /// Adds the account's next transaction, and returns the entries that it completes. The journal already has the
    /// payments, refunds and chargebacks, in the buyer's currency.
    fn add(&mut self, transaction: &BalanceTransaction, zone: &TimeZone) -> Result<Vec<Entry>, GatewayError> {
        let settled = to_ledger_money(&transaction.amount)?;
        let kind = &transaction.kind;
        let (original, platform_fee) = match &transaction.converted {
            Some((money, fee)) => (to_ledger_money(money)?, *fee),
            None => (settled, transaction.platform_fee_minor),
        };
        let fee = if *kind == BalanceKind::Dispute {
            StatementItemKind::DisputeFee
        } else {
            StatementItemKind::GatewayFee
        };
        self.deduct(fee, settled.currency, transaction.fee_minor);
        self.deduct(StatementItemKind::WithheldPlatformFee, original.currency, platform_fee);
        // Without a conversion, these two cancel out.
        self.deduct(
            StatementItemKind::Conversion,
            original.currency,
            original.amount.saturating_sub(platform_fee),
        );
        let received = settled.amount.saturating_sub(transaction.platform_fee_minor);
        self.deduct(StatementItemKind::Conversion, settled.currency, received.saturating_neg());

        let (reference, value_at_ms) = if let BalanceKind::Payout { id, arrival_ms } = kind {
            let day = local_date(u64::try_from(*arrival_ms).unwrap_or(0), &TimeZone::UTC);
            (id.clone(), time_of_days(day, day, zone).start)
        } else if let BalanceKind::PayoutFailure(id) = kind {
            (format!("{id} failure"), u64::try_from(transaction.created_ms).unwrap_or(0))
        } else {
            if !matches!(kind, BalanceKind::Payment | BalanceKind::Dispute) {
                self.deduct(
                    StatementItemKind::GatewayAdjustment,
                    original.currency,
                    original.amount.saturating_neg(),
                );
            }
            return Ok(Vec::new());
        };
        // The fees are an entry of their own, because staff may have recorded the payout already.
        let fees = (format!("{reference} fees"), value_at_ms, self.take_items());
        self.deduct(StatementItemKind::Payout, original.currency, original.amount.saturating_neg());
        let entries = [fees, (reference, value_at_ms, self.take_items())];
        Ok(entries.into_iter().filter(|(_reference, _value_at_ms, items)| !items.is_empty()).collect())
    }

    fn deduct(&mut self, kind: StatementItemKind, currency: Currency, amount: i64) {
        let sum = self.deductions.entry((kind, currency)).or_default();
        *sum = sum.saturating_add(amount);
    }

    fn take_items(&mut self) -> Vec<StatementItem> {
        let sums = std::mem::take(&mut self.deductions).into_iter().filter(|(_key, amount)| *amount != 0);
        sums.map(|((kind, currency), amount)| StatementItem::new(kind, Money { amount, currency })).collect()
    }
}

/// Returns the venue that the seller named, the one in use, or else its oldest, preferably one that it owns.
fn choose_venue(books: &Books, in_use: Option<VenueId>) -> Option<&VenueBooks> {
    let named = books.replica.catalog_cache().read().organizations().supplement(books.seller).payout_venue;
    books.venues.iter().min_by_key(|venue| (Some(venue.id) != named, Some(venue.id) != in_use, !venue.is_own))
}

async fn load(replica: &Replica, seller: OrganizationId) -> Result<Checkpoint<PayoutImport>, Failure> {
    Checkpoint::load(replica, format!("payout-import/{seller}")).await
}

async fn list_oldest_first(
    client: &dyn PaymentGateway,
    time: &Range<u64>,
) -> Result<Vec<BalanceTransaction>, GatewayError> {
    let mut transactions = Vec::new();
    let mut after = None::<String>;
    loop {
        let page =
            Pace::Background.call(|| client.balance_transactions(to_timestamps(time), after.clone())).await?;
        transactions.extend(page.transactions);
        after = page.next;
        if after.is_none() {
            transactions.reverse();
            return Ok(transactions);
        }
    }
}

/// Returns whether any of the seller's venues has the reference.
async fn has_entry(books: &Books, reference: &str) -> Result<bool, Failure> {
    for venue in &books.venues {
        let replica = &books.replica;
        let number = venue.id.partition();
        let query = HasStatementQuery::new(number, books.seller, reference.to_owned());
        let answer = replica.context().query_owner(replica.id(), Partition::Venue(number), query);
        match tokio::time::timeout(QUERY_TIMEOUT, answer).await.map_err(|_elapsed| Failure::Overloaded)? {
            Ok(false) => {}
            result => return result,
        }
    }
    Ok(false)
}

/// Makes a payout or fee also lower the amount that the operator owes.
fn to_operator_item(mut item: StatementItem) -> StatementItem {
    if item.kind == StatementItemKind::Payout {
        item.kind = StatementItemKind::OperatorPayment;
    } else if matches!(item.kind, StatementItemKind::GatewayFee | StatementItemKind::DisputeFee) {
        item.kind = StatementItemKind::OperatorDeduction;
    }
    item
}

async fn record(books: &Books, venue: &VenueBooks, entry: Entry) -> Result<(), ComparisonError> {
    let (reference, value_at_ms, items) = entry;
    let number = venue.id.partition();
    let command = StatementCommand::record(
        number,
        books.seller,
        Initiator::Gateway,
        reference.clone(),
        value_at_ms,
        items,
    );
    match books.replica.submit(None, Command::Statement(Box::new(command))).await?.result {
        // An entry that staff recorded or reversed stands.
        Ok(_) | Err(Refusal::Statement(StatementRefusal::ReferenceInUse)) => Ok(()),
        Err(refusal) => Err(invalid_balance(format!("the ledger rejected {reference}: {refusal}")).into()),
    }
}

fn to_ledger_money(money: &marquee_payments::Money) -> Result<Money, GatewayError> {
    let currency = money.currency.parse::<Currency>().map_err(|error| invalid_balance(error.to_string()))?;
    Ok(Money { amount: money.minor, currency })
}

fn invalid_balance(message: String) -> GatewayError {
    GatewayError::Refused { code: "invalid_balance".to_owned(), message }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_payout_in_another_currency_clears_both_currencies_on_its_arrival_day() {
        let money =
            |minor: i64, currency: &str| marquee_payments::Money { minor, currency: currency.to_owned() };
        let zone = TimeZone::fixed(jiff::tz::offset(-5));
        let mut charge = BalanceTransaction::new(BalanceKind::Payment, 1, money(600, "EUR"));
        charge.fee_minor = 30;
        charge.platform_fee_minor = 60;
        charge.converted = Some((money(1_000, "JPY"), 100));
        let reserve = BalanceTransaction::new(BalanceKind::Other, 2, money(-10, "EUR"));
        let kind = BalanceKind::Payout { id: "po_1".to_owned(), arrival_ms: 86_400_000 };
        let payout = BalanceTransaction::new(kind, 3, money(-500, "EUR"));

        let mut position = Position::default();
        let mut entries = Vec::new();
        for transaction in [charge, reserve, payout] {
            entries.extend(position.add(&transaction, &zone).unwrap());
            position = rmp_serde::from_slice(&rmp_serde::to_vec(&position).unwrap()).unwrap();
        }
        let item = |kind, amount, currency: &str| {
            StatementItem::new(kind, to_ledger_money(&money(amount, currency)).unwrap())
        };
        let fees = vec![
            item(StatementItemKind::GatewayFee, 30, "EUR"),
            item(StatementItemKind::WithheldPlatformFee, 100, "JPY"),
            item(StatementItemKind::Conversion, -540, "EUR"),
            item(StatementItemKind::Conversion, 900, "JPY"),
            item(StatementItemKind::GatewayAdjustment, 10, "EUR"),
        ];
        let paid = vec![item(StatementItemKind::Payout, 500, "EUR")];
        let value_at_ms = DAY_MS + 5 * 3_600_000;
        assert_eq!(
            entries,
            [("po_1 fees".to_owned(), value_at_ms, fees), ("po_1".to_owned(), value_at_ms, paid)]
        );
    }
}
