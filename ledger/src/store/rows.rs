//! The record table, which stores every ledger record that has no table of its own, such as order supplements, gift
//! cards, documents and tills. They share one table, so a log entry opens, and a migration copies, only one. Its
//! stored name is `ledger_offices`.
//!
//! A key has two big-endian parts: the id of a *scope*, with its ordinal byte replaced by the record kind,
//! and an *item* number. The comments in the `kinds!` list below give the scope and item of each kind.

use std::ops::RangeInclusive;

use marquee_schema::Stored;
use redb::ReadableTable;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::accounting::documents::{
    Document, DocumentDetails, InvoiceRequest, NumberSequence, OrderDocuments, WaitingInvoice,
};
use crate::accounting::donors::Donor;
use crate::accounting::periods::{GuestNumberSequence, GuestPeriod, PeriodStarts};
use crate::accounting::statement::StatementEntry;
use crate::accounting::{AccountingPeriod, DayBoundary, JournalEntry};
use crate::box_office::allotment::{Allotment, AllottedSeat, Branch, Consignment, CounterSale};
use crate::box_office::member::Member;
use crate::box_office::pending_exchange::PendingExchange;
use crate::box_office::phone_orders::PaymentLink;
use crate::box_office::till::{
    DeviceJob, DoorNote, PendingCardPayment, Receipt, ReceiptAnnotations, Reservation, Till,
};
use crate::box_office::till_basket::{OwedPayout, ReceiptSupplement};
use crate::box_office::till_tax::{RefundTax, TaxShares};
use crate::checkout::basket::JoinedHold;
use crate::customers::Customer;
use crate::customers::contact::ContactDetails;
use crate::customers::rows::{
    CustomerLink, CustomerOfEmail, FormerCustomer, ImportedNamesake, ReservationCustomer,
};
use crate::door::{AdmissionRules, TicketAttendance, Visitors};
use crate::gift_cards::products::HeldCardMessage;
use crate::gift_cards::{Card, CardEntry, CardOfCode, ReservedCards};
use crate::holds::person::{CountedByMailbox, FormerLimit};
use crate::ids::{AccountId, AllotmentId, EventId, OfficeId, OrderId, PerformanceId, TicketId, pack};
use crate::imports::records::{ErasedReference, OrderOrigin, ReferencedOrders, UndoableOrder};
use crate::imports::{ImportRecord, OldBarcode};
use crate::money::{Purchase, Seller, Transaction};
use crate::operations::migration::{ClaimRecord, TrackedTable, venue_from_key};
use crate::operations::sandbox::{AtGoLive, LastSandboxCounter, SoldKilledSeats};
use crate::orders::answers::AnswerChanges;
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::orders::supplement::OrderSupplement;
use crate::packages::{Package, PackageHold, Renewal, ReservedDate, Subscription};
use crate::payments::bank_transfer::{OpenTransfer, PaymentEvents};
use crate::pricing::promo_codes::{
    CodeUsage, DeclinedHold, EventCodes, HeldBackSeats, PromoCode, ReturnedUses,
};
use crate::pricing::stock::{Stock, StockClaim};
use crate::privacy::erasure::{DeferredErasures, ExchangeOrders, RetentionCursor};
use crate::recovery::discarded::DiscardedChange;
use crate::recovery::lost_payments::TaskHistories;
use crate::recovery::rollback::Rollback;
use crate::reports::campaigns::CampaignOrder;
use crate::reports::sales_totals::OrderSales;
use crate::store::error::FatalError;
use crate::store::record;
use crate::store::rows_read::count_key;
use crate::store::tables::{PairKey, pair_key, split_pair};
use crate::waiting_room::on_sales::OnSaleRecord;
use crate::waiting_room::{PassHolds, RoomLink, WaitingRoom};
use crate::waitlist::{OpenOffer, PartyEntry, PartyOfPerson, QueueCursor, QueuedParty, Waitlist};

/// A record type stored in the record table.
pub(crate) trait OfficeRecord: Serialize + DeserializeOwned {
    const KIND: u8;
}

macro_rules! kinds {
    ($($kind:literal $at_go_live:ident $row:ident $(by $id:ident)?;)*) => {
        $(impl OfficeRecord for $row { const KIND: u8 = $kind; })*

        /// Returns whether a kind of row survives the [removal of sandbox sales](crate::operations::sandbox).
        pub(crate) fn at_go_live(kind: u8) -> Result<AtGoLive, FatalError> {
            match kind {
                $($kind => Ok(AtGoLive::$at_go_live),)*
                _ => Err(unknown_kind_error()),
            }
        }

        /// Checks that `bytes` are a record of this kind.
        pub(crate) fn check_record(kind: u8, bytes: &[u8]) -> Result<(), FatalError> {
            match kind {
                $($kind => record::decode::<$row>(bytes).map(drop),)*
                _ => Err(unknown_kind_error()),
            }
        }

        /// Returns whether the item of a kind is an id whose owner field is the venue.
        pub(crate) fn has_id_as_item(kind: u8) -> bool {
            [$(($kind, concat!($(stringify!($id))?))),*].contains(&(kind, "id"))
        }
    };
}

fn unknown_kind_error() -> FatalError {
    FatalError::damaged("a row of the office table has an unknown kind")
}

// Going live keeps the setup and the imports, and removes everything else that results from sales. `by id` marks an
// item that is the id of one of the venue's objects.
kinds! {
    1 Keep Member; // office, member number
    22 Keep MemberCreator; // office, member number
    2 Remove Till; // office, till number
    3 Remove Receipt; // till, receipt number
    4 Remove ReceiptAnnotations; // till, receipt number
    5 Remove DeviceJob; // till, receipt number
    6 Remove Reservation by id; // performance, hold
    212 Remove PaymentLink by id; // performance, hold
    214 Remove ContactDetails by id; // performance, hold of a reservation
    220 Remove ReservationCustomer by id; // performance, hold
    221 Keep Customer by id; // own office, customer
    222 Keep CustomerLink; // own office, `CustomerLink::item`
    223 Keep CustomerOfEmail; // own office, `CustomerOfEmail::items_of`
    229 Keep ImportedNamesake; // own office, `ImportedNamesake::item_of`
    224 Keep FormerCustomer by id; // own office, customer
    213 Remove JoinedHold by id; // own office, hold
    7 KeepWithOrder DoorNote by id; // performance, order
    8 Keep AdmissionRules; // performance or own office, 0
    9 KeepWithOrder TicketAttendance by id; // performance, ticket
    10 Remove Visitors; // performance, 0
    11 Keep Branch; // own office, branch
    12 Remove Allotment by id; // own office, allotment
    13 Remove AllotmentIndexEntry by id; // performance, allotment
    14 Remove OpenAllotment by id; // office, allotment
    15 Remove AllottedSeatList by id; // office, allotment
    16 Keep HostedBranch; // `group_scope`, branch
    17 Remove Consignment by id; // branch, allotment
    18 Remove BranchOrder by id; // branch, order
    19 Remove SalesLogRecord; // branch, `sales_log_key`
    20 Remove ReportedOrder by id; // performance, order
    21 Remove ReturnedUnpaidSale; // till, receipt number
    130 Remove PendingExchange by id; // own office, the order that it will create
    131 Remove UnconfirmedSale by id; // own office, order
    132 Remove TaxShares; // till, receipt number
    133 Remove RefundTax by id; // own office, order
    136 Remove ReceiptSupplement; // till, receipt number
    137 Remove OwedPayout; // till, receipt number
    134 Remove CashFromSafe; // till, 0
    30 Remove OpenBalance by id; // own office, order
    31 KeepWithOrder UsedReturn by id; // own office, order
    85 Remove OpenTransfer by id; // own office, order
    135 Remove PaymentEvents by id; // own office, order
    180 Remove AnswerChanges by id; // own office, order
    32 KeepWithOrder DeferredErasures by id; // own office, order
    34 Remove ExchangeOrders by id; // own office, first order of the purchase
    33 Remove RetentionCursor; // performance, 0
    80 Remove Document; // own office, `DocumentNumber::key`
    81 Remove NumberSequence; // own office, 0
    82 Remove OrderDocuments by id; // own office, order
    110 Remove DocumentDetails; // own office, `DocumentNumber::key`
    111 Remove InvoiceRequest by id; // own office, order
    112 Remove WaitingInvoice by id; // own office, order
    113 KeepWithOrder Donor by id; // own office, order
    120 Remove StatementEntry; // own office, `StatementEntry::key`
    75 Remove JournalEntry; // own office, entry number
    76 Remove DayBoundary; // own office, `JournalHead::boundary_key`
    77 Remove AccountingPeriod; // own office, last entry number
    100 Remove GuestNumberSequence; // own office, organization
    101 Remove GuestPeriod; // own office, `period_key`
    102 Remove PeriodStarts; // own office, `period_key`
    78 Remove Transaction; // own office, entry number
    79 KeepWithOrder Purchase by id; // own office, first order
    140 Remove OrderSales by id; // own office, order
    210 KeepWithOrder CampaignOrder by id; // own office, order
    211 KeepWithOrder OrderSupplement by id; // own office, order
    145 Remove TaskHistories by id; // own office, order
    200 Keep ImportRecord; // `seller_scope`, import
    201 KeepWithOrder UndoableOrder by id; // `ImportKey::orders_scope`, order
    202 Keep ReferencedOrders; // performance, `reference_key`
    203 Keep OrderOrigin by id; // own office, order
    204 Keep OldBarcode; // performance, `barcode_key`
    205 Keep ErasedReference; // `ErasedReference::keys`
    35 Remove OnSaleRecord; // `group_scope`, `record_item`
    40 Keep Rollback; // `group_scope`, epoch
    185 Keep LastSandboxCounter; // performance, 0
    150 Remove DiscardedChange by id; // `group_scope`, first order or performance
    151 Remove ClaimRecord by id; // own office, order
    50 Keep WaitingRoom; // `group_scope`, room
    51 Keep RoomLink; // performance, 0
    52 Remove PassHolds; // room or performance, customer
    70 Remove Waitlist by id; // `group_scope`, performance
    71 Remove PartyEntry; // performance, customer
    72 Remove QueuedParty; // performance, `Party::queue_item`
    57 Remove QueueCursor; // performance, `Party::queue_item` of place 0
    73 Remove OpenOffer by id; // performance, hold
    74 Remove PartyOfPerson; // performance, account or mailbox
    55 Keep CountedByMailbox; // performance, 0
    56 Remove FormerLimit; // performance, an id generated when the limit was lowered
    175 Remove HeldCardMessage by id; // performance, hold
    170 Keep Stock; // performance, 0
    171 Remove StockClaim by id; // performance, hold or order
    240 Keep Package by id; // `group_scope`, package
    241 Remove PackageHold by id; // performance, hold
    242 Remove Subscription by id; // package, first order of the set
    243 Keep Renewal; // package, renewal
    249 Remove ReservedDate by id; // performance, first order of the subscription
    160 KeepWithCard Card by id; // own office, card
    161 KeepWithCard CardOfCode; // own office, `CardKey`
    162 KeepWithCard CardEntry; // own office, `history_key`
    163 Remove ReservedCards by id; // own office, order
    60 Keep PromoCode; // `event_scope`, `code_key`
    61 Remove CodeUsage; // `event_scope`, `code_key`
    105 Keep Seller; // own office, event
    62 Keep EventCodes; // `group_scope`, event
    115 Remove DeclinedHold by id; // `event_scope`, hold
    116 Remove ReturnedUses by id; // own office, order
    63 Remove HeldBackSeats by id; // performance, hold
    186 Remove SoldKilledSeats by id; // performance, hold
}

/// The account or API key that enrolled an office member.
#[derive(Stored, Deserialize)]
#[stored(since = 13, fields = 2)]
pub(crate) struct MemberCreator {
    pub(crate) account: AccountId,
    pub(crate) team_version: u64,
}

/// Index entry for an order that has a debt or a receivable.
#[derive(Stored, Deserialize)]
#[stored(since = 9)]
pub(crate) struct OpenBalance;

/// Index entry for an order of which tickets were returned after they were used for entry.
#[derive(Stored, Deserialize)]
#[stored(since = 9)]
pub(crate) struct UsedReturn;

/// Index entry that links a performance to one of its current or past allotments.
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct AllotmentIndexEntry;

/// Marks an allotment of this performance as not yet closed (at the venue) or settled (at the branch).
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct OpenAllotment(pub(crate) PerformanceId);

/// An allotment's seats. The venue stores all of them until it is reclaimed; the branch stores those it can
/// still sell.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct AllottedSeatList(pub(crate) Vec<AllottedSeat>);

/// The name of a branch that this group hosts.
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct HostedBranch(pub(crate) String);

/// A branch's record of an order that it sold.
#[derive(Stored, Deserialize)]
#[stored(since = 7, fields = 4)]
pub(crate) struct BranchOrder {
    pub(crate) allotment: AllotmentId,
    pub(crate) sale: CounterSale,
    /// Till number and session number that may void the order. `None` for a reseller's sale.
    pub(crate) session: Option<(u8, u32)>,
    pub(crate) is_void: bool,
    /// The actor who voided the order. `None` if it is not void, and below feature level 9.
    #[stored(since = 9)]
    #[serde(default)]
    pub(crate) voided_by: Option<Actor>,
}

/// The allotment whose report created an order. Only that allotment can void the order.
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct ReportedOrder(pub(crate) AllotmentId);

/// Marks a sale that was returned before its card payment was confirmed. Holds the card refund that becomes
/// due if the payment is confirmed later.
#[derive(Stored, Deserialize)]
#[stored(since = 7)]
pub(crate) struct ReturnedUnpaidSale(pub(crate) PendingCardPayment);

/// Marks a sale whose card payment is neither confirmed nor voided.
#[derive(Stored, Deserialize)]
#[stored(since = 15)]
pub(crate) struct UnconfirmedSale;

/// The part of an open session's float and cash movements that the journal has, in minor units.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 15)]
pub(crate) struct CashFromSafe(pub(crate) i64);

/// An entry in a branch's sales log for an allotment.
#[derive(Stored, Deserialize)]
#[stored(since = 7, fields = 2)]
pub(crate) struct SalesLogRecord {
    pub(crate) order: OrderId,
    pub(crate) is_void: bool,
}

/// Returns the key prefix of the rows that belong to an owner field as a whole: the names of the branches that a
/// group hosts, rollbacks and waiting rooms.
pub(crate) const fn group_scope(partition: u32) -> u128 {
    pack(0, partition, 0, 0)
}

/// Returns the item key of a sales log entry: the allotment's id with the venue number replaced by the entry
/// number. The scope already identifies the venue.
pub(crate) const fn sales_log_key(allotment: AllotmentId, entry: u32) -> u128 {
    pack(allotment.millis(), entry, OrderId(allotment.0).counter(), 0)
}

fn record_key<T: OfficeRecord>(scope: u128, item: u128) -> PairKey {
    pair_key(scope & !0xff | u128::from(T::KIND), item)
}

/// Typed reads of the record table, in a read or write transaction.
pub(crate) trait OfficeRows: ReadableTable<&'static PairKey, &'static [u8]> {
    fn one<T: OfficeRecord>(&self, scope: u128, item: u128) -> Result<Option<T>, FatalError> {
        self.get(&record_key::<T>(scope, item))?.map(|bytes| record::decode(bytes.value())).transpose()
    }

    /// Returns up to `limit` records of a scope with their item keys, starting at item `first`.
    fn some<T: OfficeRecord>(
        &self,
        scope: u128,
        first: u128,
        limit: usize,
    ) -> Result<Vec<(u128, T)>, FatalError> {
        let rows =
            self.range::<&PairKey>(&record_key::<T>(scope, first)..=&record_key::<T>(scope, u128::MAX))?;
        let rows = rows.take(limit).map(|row| {
            let (key, bytes) = row?;
            Ok((split_pair(key.value()).1, record::decode(bytes.value())?))
        });
        rows.collect()
    }

    /// Returns whether a scope has a record of this kind.
    fn has_any<T: OfficeRecord>(&self, scope: u128) -> Result<bool, FatalError> {
        let first = record_key::<T>(scope, 0);
        let last = record_key::<T>(scope, u128::MAX);
        let mut rows = self.range::<&PairKey>(&first..=&last)?;
        let row = rows.next().transpose()?;
        Ok(row.is_some())
    }

    fn all<T: OfficeRecord>(&self, scope: u128) -> Result<Vec<(u128, T)>, FatalError> {
        self.some(scope, 0, usize::MAX)
    }

    /// Returns up to `limit` item keys of a scope in descending order, starting at item `last`.
    fn items_down_from<T: OfficeRecord>(
        &self,
        scope: u128,
        last: u128,
        limit: usize,
    ) -> Result<Vec<u128>, FatalError> {
        let rows = self.range::<&PairKey>(&record_key::<T>(scope, 0)..=&record_key::<T>(scope, last))?;
        rows.rev().take(limit).inspect(count_key).map(|row| Ok(split_pair(row?.0.value()).1)).collect()
    }

    /// Returns the item keys of a scope from `first` through `last`, which must not be lower, in ascending order.
    fn items_between<T: OfficeRecord>(
        &self,
        scope: u128,
        first: u128,
        last: u128,
    ) -> Result<Vec<u128>, FatalError> {
        let rows = self.range::<&PairKey>(&record_key::<T>(scope, first)..=&record_key::<T>(scope, last))?;
        rows.map(|row| Ok(split_pair(row?.0.value()).1)).collect()
    }

    /// Like [`items_between`](Self::items_between), but returns `None` as soon as the keys have more than `limit` distinct
    /// prefixes. A prefix is a key without its last `suffix_bits`.
    fn items_up_to<T: OfficeRecord>(
        &self,
        scope: u128,
        range: RangeInclusive<u128>,
        suffix_bits: u32,
        limit: usize,
    ) -> Result<Option<Vec<u128>>, FatalError> {
        let keys = [*range.start(), *range.end()].map(|item| record_key::<T>(scope, item));
        let mut items = Vec::<u128>::new();
        let mut prefixes = 0;
        for row in self.range::<&PairKey>(&keys[0]..=&keys[1])?.inspect(count_key) {
            let item = split_pair(row?.0.value()).1;
            prefixes +=
                usize::from(items.last().is_none_or(|last| last >> suffix_bits != item >> suffix_bits));
            if prefixes > limit {
                return Ok(None);
            }
            items.push(item);
        }
        Ok(Some(items))
    }

    /// Returns all allotments of a performance, including closed ones.
    fn allotments(&self, performance: PerformanceId) -> Result<Vec<Allotment>, FatalError> {
        let listed = self.all::<AllotmentIndexEntry>(performance.0)?.into_iter();
        listed
            .filter_map(|(id, AllotmentIndexEntry)| self.one(performance.office().0, id).transpose())
            .collect()
    }

    /// Returns the indices of the order's tickets that were used for entry, in ascending order.
    fn used_tickets(&self, order: &Order) -> Result<Vec<usize>, FatalError> {
        let key = |item| record_key::<TicketAttendance>(order.performance.0, item);
        let mut used = Vec::new();
        // A ticket's id is its order's id plus an ordinal in the last byte.
        for row in self.range::<&PairKey>(&key(order.id.0)..=&key(order.id.0 | 0xff))? {
            let (key, bytes) = row?;
            let index = TicketId(split_pair(key.value()).1).index().map(usize::from);
            if record::decode::<TicketAttendance>(bytes.value())?.is_used() {
                used.extend(index.filter(|index| *index < order.tickets.len()));
            }
        }
        Ok(used)
    }

    /// Returns the seller of an order's event; see [`event_seller`](Self::event_seller).
    fn seller_of(&self, order: &Order) -> Result<Seller, FatalError> {
        self.event_seller(order.performance.partition(), order.event)
    }

    /// Returns an event's seller at a venue. It has no organization until it is recorded, and never changes afterward.
    fn event_seller(&self, venue: u32, event: EventId) -> Result<Seller, FatalError> {
        Ok(self.one(OfficeId::for_venue(venue).0, event.0)?.unwrap_or_default())
    }

    /// Returns a performance's stored door rules, falling back to the venue's.
    fn rules(&self, performance: PerformanceId) -> Result<Option<AdmissionRules>, FatalError> {
        match self.one(performance.0, 0)? {
            Some(own) => Ok(Some(own)),
            None => self.one(performance.office().0, 0),
        }
    }

    /// Calls `visit` for each row of a venue, until it returns `false`. Skips other venues'
    /// scopes after reading one row of each.
    fn each_of<E: From<FatalError>>(
        &self,
        venue: u32,
        mut visit: impl FnMut(&PairKey, &[u8]) -> Result<bool, E>,
    ) -> Result<(), E> {
        let mut next = Some(0_u128);
        while let Some(scope) = next.take() {
            for row in self.range::<&PairKey>(&pair_key(scope, 0)..).map_err(FatalError::from)? {
                let (key, bytes) = row.map_err(FatalError::from)?;
                if venue_from_key(key.value()) != venue {
                    next = (split_pair(key.value()).0 | 0xff).checked_add(1);
                    break;
                }
                if !visit(key.value(), bytes.value())? {
                    break;
                }
            }
        }
        Ok(())
    }
}

impl<T: ReadableTable<&'static PairKey, &'static [u8]>> OfficeRows for T {}

impl TrackedTable<'_, 32> {
    pub(crate) fn put_record<T: OfficeRecord>(
        &mut self,
        scope: u128,
        item: u128,
        row: &T,
    ) -> Result<(), FatalError> {
        self.insert(&record_key::<T>(scope, item), &record::encode(row))
    }

    /// Removes a row. If the row does not exist, no change is recorded for a migration, because the
    /// destination group's feature level may not include the record table.
    pub(crate) fn delete_record<T: OfficeRecord>(
        &mut self,
        scope: u128,
        item: u128,
    ) -> Result<(), FatalError> {
        let key = record_key::<T>(scope, item);
        self.remove_range(&key, &key)
    }

    /// Removes all rows of one kind in a scope.
    pub(crate) fn delete_records<T: OfficeRecord>(&mut self, scope: u128) -> Result<(), FatalError> {
        self.remove_range(&record_key::<T>(scope, 0), &record_key::<T>(scope, u128::MAX))
    }

    /// Moves the last `count` rows of one kind in a scope to full pages.
    pub(crate) fn pack_records<T: OfficeRecord>(
        &mut self,
        scope: u128,
        count: usize,
    ) -> Result<(), FatalError> {
        self.pack_range(&record_key::<T>(scope, 0), &record_key::<T>(scope, u128::MAX), count)
    }

    /// Removes all rows of a scope, of every kind.
    pub(crate) fn delete_scope(&mut self, scope: u128) -> Result<(), FatalError> {
        self.remove_range(&pair_key(scope, 0), &pair_key(scope | 0xff, u128::MAX))
    }
}
