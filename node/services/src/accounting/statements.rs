//! Recording, listing and reversing the journal's entries from the statement of a bank, gateway or reseller.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use jiff::civil::Date;
use marquee_cluster::audit_notes::note_change;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::statement::{
    StatementCommand, StatementEntry, StatementItem, StatementItemKind, StatementRefusal,
};
use marquee_ledger::money::Initiator;
use marquee_ledger::{Command, Currency, Money, OrganizationId, RequestKey, VenueId};
use marquee_state::organizations::{Authority, Grant, Permission, Resource};
use marquee_state::partition::Partition;
use marquee_state::sanitize::normalize_text;
use marquee_texts::currency::is_known_currency;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::accounting::books::{Books, QUERY_TIMEOUT, VenueBooks, selling_venues};
use crate::accounting::queries::statements::{StatementSelection, StatementsPage, StatementsQuery};
use crate::accounting::settlement::{local_date, open_books, select_period};
use crate::reports::params::{ReportPeriod, non_empty_param, time_of_days};
use crate::{Problem, RequestContext};

/// One amount from the statement of a bank, gateway or reseller.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StatementForm {
    /// The venue whose journal takes the entry.
    pub venue_id: String,
    /// The meaning of the amount.
    pub kind: String,
    /// Minor units, such as cents. A negative amount moves the other way. It must not be zero.
    pub amount: i64,
    /// ISO 4217 code.
    #[schema(example = "USD")]
    pub currency: String,
    /// The day on the statement.
    #[schema(format = Date, example = "2026-11-30")]
    pub value_date: String,
    /// Identifies the entry among the seller's entries at the venue. It is never erased, so it must not name a buyer.
    pub reference: String,
    /// The reseller's name. Required for `reseller_payment` and `reseller_commission`.
    pub reseller: Option<String>,
    /// The guest that was paid. Required for `host_payment`.
    pub guest_id: Option<String>,
}

/// The entry to reverse.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StatementReversalForm {
    /// The venue whose journal has the entry.
    pub venue_id: String,
    /// The entry's reference.
    pub reference: String,
    /// The guest that was paid. Required for a `host_payment`.
    pub guest_id: Option<String>,
}

/// An entry as one organization sees it.
#[derive(Debug)]
pub struct ListedStatement {
    /// The venue whose journal has the entry.
    pub venue: VenueId,
    /// The day on the statement.
    pub value_date: Date,
    /// The stored entry.
    pub entry: StatementEntry,
    /// Whether the caller can reverse the entry now.
    pub is_reversible: bool,
}

/// An organization's entries, and its payments to guests.
#[derive(Debug)]
pub struct StatementList {
    /// The first value date.
    pub from: Date,
    /// The last value date.
    pub to: Date,
    /// One page of entries, by descending [position](ListedStatement::position).
    pub entries: Vec<ListedStatement>,
    /// The first position of the next page, if there is one.
    pub next: Option<StatementPosition>,
    /// The venues that did not respond.
    pub unreachable: Vec<(VenueBooks, Failure)>,
}

/// The result of [`ListedStatement::position`], which also serves as a cursor.
pub type StatementPosition = (u64, VenueId, OrganizationId, String, Option<OrganizationId>);

impl ListedStatement {
    /// Returns a unique sort key that starts with the value date.
    #[must_use]
    pub fn position(&self) -> StatementPosition {
        (self.entry.value_at_ms, self.venue, self.entry.seller, self.entry.reference.clone(), self.entry.host)
    }
}

/// Returns the kinds that a person can record, with the host or reseller that pays.
#[must_use]
pub fn manual_kinds(host: OrganizationId, reseller: &str) -> Vec<StatementItemKind> {
    vec![
        StatementItemKind::CashDeposit,
        StatementItemKind::TerminalDeposit,
        StatementItemKind::TerminalFee,
        StatementItemKind::ResellerPayment(reseller.to_owned()),
        StatementItemKind::ResellerCommission(reseller.to_owned()),
        StatementItemKind::HostPayment(host),
        StatementItemKind::Payout,
        StatementItemKind::GatewayFee,
        StatementItemKind::DisputeFee,
        StatementItemKind::WithheldPlatformFee,
        StatementItemKind::OperatorPayment,
        StatementItemKind::OperatorDeduction,
        StatementItemKind::OperatorOpeningBalance,
    ]
}

/// Checks that the caller is the party that records a kind. Only the payer records a payment between two parties, so
/// that it is entered once.
///
/// # Errors
/// `forbidden`.
pub fn check_party(grant: &Grant, venue: &VenueBooks, kind: &StatementItemKind) -> Result<(), Problem> {
    if kind.is_from_operator() && grant.authority != Authority::Operator {
        return Err(Problem::forbidden("only an operator can record or reverse the operator's payments"));
    }
    if kind.is_from_venue() && !venue.is_own {
        return Err(Problem::forbidden(
            "only the venue's owner can record or reverse the money of its tills and resellers",
        ));
    }
    Ok(())
}

/// Returns the organizations that have performances at the seller's own venues.
#[must_use]
pub fn guests(books: &Books) -> BTreeSet<OrganizationId> {
    let own: BTreeSet<VenueId> =
        books.venues.iter().filter(|venue| venue.is_own).map(|venue| venue.id).collect();
    let catalog = books.replica.catalog_cache().read();
    let guests =
        catalog.sellers_and_venues().filter(|(seller, venue)| *seller != books.seller && own.contains(venue));
    guests.map(|(seller, _venue)| seller).collect()
}

/// Lists up to `limit` entries whose value date is one of `days`, including imported and reversed ones, from the
/// position `first` on. It reads whole value dates, because the index does not sort a day's entries by position.
///
/// # Errors
/// If the caller may not view sales, or a parameter is invalid.
#[compile_once]
pub async fn list_entries(
    context: &RequestContext,
    organization: OrganizationId,
    venue_id: &Option<String>,
    days: &ReportPeriod,
    first: Option<StatementPosition>,
    limit: usize,
) -> Result<StatementList, Problem> {
    let grant = context.authorize(Permission::ViewSales, Resource::AnyVenueOf(organization))?;
    let may_settle = context.is_allowed(Permission::SettleBalances, Resource::AnyVenueOf(organization));
    let mut books = open_books(context, organization, venue_id)?;
    let (from, to) = select_period(&mut books, &None, days).await?;
    let mut list = StatementList { from, to, entries: Vec::new(), next: None, unreachable: Vec::new() };
    let end_ms = first.as_ref().map_or(u64::MAX, |first| first.0.saturating_add(1));
    for venue in &books.venues {
        // Once the page is full, earlier entries of the remaining venues cannot enter it.
        let start_ms = list.entries.get(limit).map_or(0, |listed| listed.entry.value_at_ms);
        let time = venue.time.start.max(start_ms)..venue.time.end.min(end_ms);
        let mut next = Some(StatementSelection::Latest(time.clone(), limit + 1));
        while let Some(selection) = next.take() {
            match read_page(context, venue, organization, selection).await {
                Ok(page) => {
                    next = page.next;
                    list.entries.extend(page.entries.into_iter().map(|entry| ListedStatement {
                        venue: venue.id,
                        value_date: local_date(entry.value_at_ms, &venue.zone),
                        is_reversible: may_settle
                            && !entry.is_reversed
                            && check_entry(&grant, venue, &entry).is_ok(),
                        entry,
                    }));
                }
                Err(failure) => list.unreachable.push((venue.clone(), failure)),
            }
        }
        list.entries.retain(|listed| first.as_ref().is_none_or(|first| listed.position() <= *first));
        list.entries.sort_by_cached_key(|listed| Reverse(listed.position()));
        list.entries.truncate(limit + 1);
    }
    list.next = list.entries.get(limit).map(ListedStatement::position);
    list.entries.truncate(limit);
    Ok(list)
}

/// Records an amount in the open period, and returns its value date. Repeating a request changes nothing.
///
/// # Errors
/// If the caller may not settle balances or is [the wrong party](check_party), a field is invalid, or another entry
/// has the reference.
#[compile_once]
pub async fn record_entry(
    context: &RequestContext,
    key: Option<RequestKey>,
    organization: OrganizationId,
    form: &StatementForm,
) -> Result<Date, Problem> {
    let (grant, venue) = authorize(context, organization, &form.venue_id)?;
    let reseller = normalize_text(form.reseller.as_deref().unwrap_or_default());
    let kind = manual_kinds(organization, &reseller).into_iter().find(|kind| kind.name() == form.kind);
    let kind = kind.ok_or_else(|| Problem::invalid("/kind", "must be one of the listed values"))?;
    check_party(&grant, &venue, &kind)?;
    let guest = parse_guest(&form.guest_id)?;
    let is_guest =
        |id: OrganizationId| id != organization && selling_venues(context.replica(), id).contains(&venue.id);
    if kind.host().is_some() && !guest.is_some_and(is_guest) {
        return Err(invalid_guest());
    }
    if kind.host().is_none() && guest.is_some() {
        return Err(Problem::invalid("/guest_id", "must be empty for this kind of entry"));
    }
    if kind.reseller().is_none() && !reseller.is_empty() {
        return Err(Problem::invalid("/reseller", "must be empty for this kind of entry"));
    }
    let currency = parse_currency(&form.currency)?;
    let day = form
        .value_date
        .parse::<Date>()
        .map_err(|_invalid| Problem::invalid("/value_date", "must be a day such as 2026-12-01"))?;
    let items = vec![StatementItem::new(kind, Money { amount: form.amount, currency })];
    let detail = describe("recorded", &venue, &items);
    let seller = guest.unwrap_or(organization);
    let by = Initiator::Account(grant.account);
    let value_at_ms = time_of_days(day, day, &venue.zone).start;
    let command = StatementCommand::record(
        venue.id.partition(),
        seller,
        by,
        normalize_text(&form.reference),
        value_at_ms,
        items,
    );
    submit(context, key, command).await?;
    note_change(Some(organization), format!("{detail} seller={seller} value_date={day}"));
    Ok(day)
}

/// Adds the opposite of an entry to the open period, and returns the value date, which both share.
///
/// # Errors
/// If the entry does not exist, or the caller could not have recorded it.
#[compile_once]
pub async fn reverse_entry(
    context: &RequestContext,
    key: Option<RequestKey>,
    organization: OrganizationId,
    form: &StatementReversalForm,
) -> Result<Date, Problem> {
    let (grant, venue) = authorize(context, organization, &form.venue_id)?;
    let seller = parse_guest(&form.guest_id)?.unwrap_or(organization);
    let selection = StatementSelection::Reference(seller, normalize_text(&form.reference));
    // An entry's items never change, so the check still holds when the command is applied.
    let entry = read_page(context, &venue, organization, selection).await?.entries.pop();
    let entry = entry.ok_or(StatementRefusal::UnknownReference)?;
    check_entry(&grant, &venue, &entry)?;
    let detail = describe("reversed", &venue, &entry.items);
    let day = local_date(entry.value_at_ms, &venue.zone);
    let by = Initiator::Account(grant.account);
    let mut command =
        StatementCommand::reverse(venue.id.partition(), seller, by, entry.reference, entry.value_at_ms);
    command.host = entry.host;
    submit(context, key, command).await?;
    note_change(Some(organization), format!("{detail} seller={seller} value_date={day}"));
    Ok(day)
}

/// Parses the `currency` of a form.
///
/// # Errors
/// If ISO 4217 lacks the code.
pub fn parse_currency(code: &str) -> Result<Currency, Problem> {
    let currency =
        code.parse::<Currency>().map_err(|error| Problem::invalid("/currency", &error.to_string()))?;
    if is_known_currency(currency.code()) {
        Ok(currency)
    } else {
        Err(Problem::invalid("/currency", &format!("{currency} is not an ISO 4217 currency")))
    }
}

fn authorize(
    context: &RequestContext,
    organization: OrganizationId,
    venue_id: &str,
) -> Result<(Grant, VenueBooks), Problem> {
    let grant = context.authorize(Permission::SettleBalances, Resource::AnyVenueOf(organization))?;
    let id = venue_id.parse::<VenueId>().ok();
    let venue = Books::new(context.replica(), &grant).venues.into_iter().find(|venue| Some(venue.id) == id);
    Ok((grant, venue.ok_or_else(|| Problem::not_found("venue"))?))
}

fn check_entry(grant: &Grant, venue: &VenueBooks, entry: &StatementEntry) -> Result<(), Problem> {
    entry.items.iter().try_for_each(|item| check_party(grant, venue, &item.kind))
}

#[compile_once]
async fn read_page(
    context: &RequestContext,
    venue: &VenueBooks,
    organization: OrganizationId,
    selection: StatementSelection,
) -> Result<StatementsPage, Failure> {
    let replica = context.replica();
    let number = venue.id.partition();
    let query = StatementsQuery::new(number, organization, selection);
    let answer = replica.context().query_owner(replica.id(), Partition::Venue(number), query);
    tokio::time::timeout(QUERY_TIMEOUT, answer).await.map_err(|_elapsed| Failure::Overloaded)?
}

async fn submit(
    context: &RequestContext,
    key: Option<RequestKey>,
    command: StatementCommand,
) -> Result<(), Problem> {
    context.replica().submit(key, Command::Statement(Box::new(command))).await?.result?;
    Ok(())
}

fn parse_guest(guest_id: &Option<String>) -> Result<Option<OrganizationId>, Problem> {
    non_empty_param(guest_id)
        .map(str::parse::<OrganizationId>)
        .transpose()
        .map_err(|_invalid| invalid_guest())
}

fn invalid_guest() -> Problem {
    Problem::invalid("/guest_id", "must be a guest with performances at this venue")
}

/// Returns the detail for the audit log. It omits the reference, which is free text.
fn describe(verb: &str, venue: &VenueBooks, items: &[StatementItem]) -> String {
    let amounts: Vec<String> = items
        .iter()
        .map(|item| format!("{}={} {}", item.kind.name(), item.money.amount, item.money.currency))
        .collect();
    format!("{verb} {} venue={}", amounts.join(" "), venue.id)
}
