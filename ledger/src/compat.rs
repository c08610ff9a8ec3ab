//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::{FatalError as Broken, LogPosition as Position, RequestKey as Key, SalesTotals as Turnover};

pub(crate) mod audit {
    pub use crate::audit::{
        IncrementalCheck as Patrol, MAX_REPORTED_VIOLATIONS as VIOLATIONS_TOLD_MAX,
        find_ownership_conflicts as contested,
    };
}

pub mod calls {
    pub use crate::gateway_calls::*;
    pub use crate::gateway_calls::{
        GatewayCall as Call, MAX_CALLS_PER_ORDER as CALLS_MAX, MAX_RESPONSE_BYTES as SAID_BYTES_MAX,
    };
}

pub(crate) mod change {
    pub use crate::change::{OrderNotice as Notice, OutboxTask as Task, SellerEvent as Report};
}

pub(crate) mod command {
    pub use crate::command::{
        AreaRequest as AreaWish, CancellingParty as CancelGround, PlacedHold as Held,
        PricedSeat as PricedPlace, RequestKey as Key, SeatOrArea as Place,
    };
}

pub mod halls {
    pub use crate::hall_schedule::HallSchedule as HallTimes;
    pub use crate::hall_schedule::*;
}

pub(crate) mod ids {
    pub use crate::ids::GROUP_PARTITION_FLAG as GROUP_PARTITIONS;
}

pub(crate) mod journal {
    pub use crate::journal::{GENESIS_HASH as GENESIS, KeyLookup as Found, venue_answers as answers_of};
}

pub(crate) mod layout {
    pub use crate::layout::Sightlines as Sight;
}

pub(crate) mod levels {
    pub use crate::levels::HOLDER_NOTIFICATIONS as HOLDERS;
}

pub(crate) mod migration {
    pub use crate::migration::{
        ConflictCause as Origin, ConflictOutcome as End, ConflictVerdict as Verdict, Cutover as Settlement,
        DestinationProgress as Arrival, GatewayResult as News, HandoverPoint as Departure,
        MigrationAction as Act, MigrationPhase as Stage, MigrationState as Standing, MigrationStep as Step,
        OrderImport as Adoption, RowBatch as Piece, RowKey as RowName, RowUpdate as Row,
        SourceProgress as Copying, StoredAnswer as KeptAnswer, TableKind as Shelf,
    };
}

pub(crate) mod money {
    pub use crate::money::PostingAccount as Account;
}

pub(crate) mod office {
    pub use crate::office::OfficeCommand as OfficeAct;

    pub(crate) mod allotment {
        pub use crate::office::allotment::{
            AllotmentCommand as VenueAct, AllotmentGrant as Grant, AllotmentSeats as Block,
            AllottedSeat as Lot, AutoAllotmentRule as StandingRule, BranchCommand as BranchAct,
            BranchRequest as Claim, MAX_ALLOTMENT_SEATS as SEATS_MAX, SalesLogEntry as Entry,
            SeatShare as Share,
        };
    }

    pub(crate) mod door {
        pub use crate::office::door::{
            AdmissionRules as Rules, DenyCondition as Bar, DoorCommand as DoorAct, GatePassage as Passage,
            MAX_PASSAGES_PER_TICKET as PASSAGES_MAX, NO_UPPER_BOUND as ENDLESS, ScanProperty as Fact,
            ScanResult as Verdict, TicketAttendance as Attendance,
        };
    }

    pub(crate) mod member {
        pub use crate::office::member::{
            HashedCredential as Pass, INVITATION_LIFETIME_MS as INVITATION_MS,
            MAX_KEYS_PER_MEMBER as KEYS_MAX, MemberCommand as MemberAct, OfficeRole as Duty,
            SIGN_IN_LIFETIME_MS as SHIFT_MS,
        };
    }

    pub(crate) mod till {
        pub use crate::office::till::{
            COUNTER_GATEWAY as COUNTER, DeskCommand as DeskAct, DeviceJob as Job, DoorNote as Note,
            LATE_SALE_WINDOW_MS as SELLS_MS_AFTER_START, MAX_PENDING_CARD_PAYMENTS as UNPAID_MAX,
            PendingCardPayment as Unpaid, ReceiptAnnotations as Endorsements, ReceiptEvent as Event,
            ReceiptLines as Lines, RequestedSeats as Wanted, TillCommand as TillAct,
            TillTransaction as Trade,
        };
    }
}

pub(crate) mod order {
    pub use crate::order::{
        AuditRemark as Remark, GatewayRefundState as GatewayAct, OrderAction as Deed, TicketTransfer as Gift,
    };
}

pub(crate) mod read {
    pub use crate::read::RecordCounts as Counts;
}

pub(crate) mod terms {
    pub use crate::terms::{
        DEFAULT_DURATION_MS as LENGTH_USUAL_MS, HallOccupancy as Occupancy, Rescheduling as Moved,
    };
}

pub mod turnover {
    pub use crate::sales_totals::*;
    pub use crate::sales_totals::{
        ALL_ORDERS_COUNTED as EVERY_ORDER, CurrencySales as Sales, MAX_UTC_OFFSETS as CLOCK_CHANGES_MAX,
        MoneyTotals as Sums, SalesTotals as Turnover, TicketTypeSales as TypeSales, UtcOffsets as Clock,
    };
}

mod methods {
    use std::collections::{BTreeMap, BTreeSet};

    use crate::audit::{IncrementalCheck, Report};
    use crate::command::{Holder, Secret};
    use crate::gateway_calls::GatewayCall;
    use crate::hall_schedule::HallSchedule;
    use crate::hold::CustomerKey;
    use crate::ids::{AccountId, AllotmentId, OfficeId, OrderId, PerformanceId, TillId};
    use crate::journal::ChainLink;
    use crate::migration::{Digest, HandoverPoint, MigrationState, RowBatch, RowKey, StoredAnswer};
    use crate::office::allotment::{AllotmentGrant, AllottedSeat, Consignment, SalesLogEntry};
    use crate::office::door::{AdmissionRules, Denial, DenyCondition};
    use crate::office::member::HashedCredential;
    use crate::office::till::{DeviceJob, DoorNote, Receipt, Session, Till};
    use crate::order::{Posting, RefundStatus, Ticket};
    use crate::read::{KilledSeats, Reader};
    use crate::sales_totals::UtcOffsets;
    use crate::terms::{HallOccupancy, RefundPolicy, Rescheduling, Terms};
    use crate::{FatalError, Journal, Ledger, LedgerEntry, Order, SalesTotals};

    impl AdmissionRules {
        pub fn bars(&self, gate: &str, starts_at_ms: u64, categories: &[String]) -> Vec<DenyCondition> {
            self.deny_conditions(gate, starts_at_ms, categories)
        }
    }

    impl Consignment {
        pub fn is_unpaid_at(&self, till: &Till) -> bool {
            self.has_unconfirmed_payment(till)
        }
    }

    impl CustomerKey {
        pub fn of_holder(holder: Holder) -> Self {
            Self::from_holder(holder)
        }
        pub fn of_email(email: &str) -> Self {
            Self::from_email(email)
        }
    }

    impl Digest {
        pub fn take(&mut self, name: &RowKey, value: &[u8]) {
            self.subtract(name, value)
        }
    }

    impl HallOccupancy {
        pub const fn sold_until_ms(&self) -> u64 {
            self.sales_end_ms()
        }
    }

    impl HashedCredential {
        pub const fn admits(&self, hash: u128, now_ms: u64) -> bool {
            self.is_valid_for(hash, now_ms)
        }
    }

    impl IncrementalCheck {
        pub const fn of(performance: PerformanceId) -> Self {
            Self::for_performance(performance)
        }
    }

    impl Journal {
        pub fn note(&mut self, body: u128, answer: &[u8]) {
            self.record_unkeyed(body, answer)
        }
        pub const fn is_idle(&self) -> bool {
            self.is_entry_empty()
        }
    }

    impl Ledger {
        pub const fn ahead_ms(&self) -> u64 {
            self.clock_correction_ms()
        }
        pub fn standing(&self, venue: u32) -> MigrationState {
            self.migration_state(venue)
        }
    }

    impl LedgerEntry<'_> {
        pub const fn tell_programs(&mut self, tells: bool) {
            self.set_webhook_events(tells)
        }
        pub const fn write_to_all(&mut self, writes: bool) {
            self.set_holder_notifications(writes)
        }
        pub fn standing(&self, venue: u32) -> MigrationState {
            self.migration_state(venue)
        }
    }

    impl MigrationState {
        pub const FIRST: Self = Self::NEVER_MIGRATED;
        pub const fn sells(self) -> bool {
            self.is_selling()
        }
        pub const fn owned_at(self) -> Option<u64> {
            self.ownership_epoch()
        }
    }

    impl OfficeId {
        pub const fn own(venue: u32) -> Self {
            Self::for_venue(venue)
        }
        pub const fn is_own(self) -> bool {
            self.is_venue_office()
        }
    }

    impl Order {
        pub fn back_at_counter(&self, price: i64) -> i64 {
            self.counter_refund_amount(price)
        }
        pub fn first_secret(&self) -> Secret {
            self.original_secret()
        }
        pub const fn has_its_hold(&self) -> bool {
            self.claims_hold()
        }
        pub fn tickets_of(&self, account: AccountId) -> impl Iterator<Item = (usize, &Ticket)> {
            self.tickets_held_by(account)
        }
        pub fn capture(&self) -> Option<&Posting> {
            self.capture_posting()
        }
        pub const fn share_at(&self, now_ms: u64) -> u16 {
            self.refund_share_at(now_ms)
        }
        pub fn back_of(&self, price: i64, now_ms: u64) -> i64 {
            self.refund_for_price(price, now_ms)
        }
        pub const fn is_live(&self) -> bool {
            self.occupies_seats()
        }
        pub fn denial(&self, index: u8, serial: u32) -> Option<Denial> {
            self.denial_reason(index, serial)
        }
        pub fn is_money_under_way(&self) -> bool {
            self.has_pending_gateway_work()
        }
        pub fn is_over(&self) -> bool {
            self.is_closed()
        }
    }

    impl Reader<'_> {
        pub fn jobs(
            &self,
            till: TillId,
            first: u64,
            limit: usize,
        ) -> Result<Vec<(u64, DeviceJob)>, FatalError> {
            self.pending_device_jobs(till, first, limit)
        }
        pub fn note(&self, order: &Order) -> Result<DoorNote, FatalError> {
            self.door_note(order)
        }
        pub fn branches_here(&self, group: u32) -> Result<Vec<(OfficeId, String)>, FatalError> {
            self.hosted_branches(group)
        }
        pub fn grant(&self, id: AllotmentId) -> Result<Option<AllotmentGrant>, FatalError> {
            self.allotment_grant(id)
        }
        pub fn lots(&self, office: OfficeId, id: AllotmentId) -> Result<Vec<AllottedSeat>, FatalError> {
            self.allotted_seats(office, id)
        }
        pub fn entries(
            &self,
            branch: OfficeId,
            id: AllotmentId,
            first: u32,
            limit: u32,
        ) -> Result<Vec<SalesLogEntry>, FatalError> {
            self.sales_log_entries(branch, id, first, limit)
        }
        pub fn order_at(&self, office: OfficeId, id: OrderId) -> Result<Option<Order>, FatalError> {
            self.office_order(office, id)
        }
        pub fn standing(&self, venue: u32) -> Result<MigrationState, FatalError> {
            self.migration_state(venue)
        }
        pub fn standings(&self) -> Result<BTreeMap<u32, MigrationState>, FatalError> {
            self.migration_states()
        }
        pub fn conflicts_open(&self, venue: u32) -> Result<u64, FatalError> {
            self.open_conflict_count(venue)
        }
        pub fn departure(&self) -> Result<HandoverPoint, FatalError> {
            self.handover_point()
        }
        pub fn noted(&self, venue: u32, after: u64) -> Result<BTreeSet<RowKey>, FatalError> {
            self.changed_row_keys(venue, after)
        }
        pub fn digest_of(&self, venue: u32) -> Result<Digest, FatalError> {
            self.venue_digest(venue)
        }
        pub fn answers_of(
            &self,
            venue: u32,
            after: u64,
            since_ms: u64,
            max: usize,
        ) -> Result<Vec<StoredAnswer>, FatalError> {
            self.venue_answers(venue, after, since_ms, max)
        }
    }

    impl Receipt {
        pub fn tickets(&self) -> Option<OrderId> {
            self.ticket_order_id()
        }
    }

    impl RefundPolicy {
        pub fn share_of(&self, amount: i64) -> i64 {
            self.refunded_amount(amount)
        }
    }

    impl RefundStatus {
        pub const fn is_paid_back(&self) -> bool {
            self.is_refunded()
        }
    }

    impl Report {
        pub const fn is_whole(&self) -> bool {
            self.is_clean()
        }
    }

    impl RowBatch {
        pub fn is_sound(&self) -> bool {
            self.has_valid_checksum()
        }
    }

    impl SalesTotals {
        pub fn begun_again(&self, clock: UtcOffsets) -> Self {
            self.reset_for_recount(clock)
        }
        pub fn take(&mut self, order: &Order) {
            self.subtract(order)
        }
    }

    impl Session {
        pub const fn drawer(&self) -> i64 {
            self.drawer_balance()
        }
    }

    impl Terms {
        pub fn sold_until_ms(&self) -> u64 {
            self.sales_end_ms()
        }
        pub fn is_over(&self, now_ms: u64) -> bool {
            self.has_ended(now_ms)
        }
        pub fn moved(&self) -> Option<Rescheduling> {
            self.last_rescheduling()
        }
        pub fn whole_until_ms(&self, placed_at_ms: u64) -> u64 {
            self.full_refund_deadline_ms(placed_at_ms)
        }
        pub fn hall_until_ms(&self) -> u64 {
            self.occupancy_end_ms()
        }
    }

    impl<'t> Reader<'t> {
        pub fn orders_of(
            &self,
            performance: PerformanceId,
            after: Option<OrderId>,
            limit: usize,
        ) -> Result<Vec<Order>, FatalError> {
            self.performance_orders(performance, after, limit)
        }
        pub fn killed(&self, performance: PerformanceId) -> Result<Vec<KilledSeats>, FatalError> {
            self.killed_seats(performance)
        }
        pub fn waiting_since_ms(&self) -> Result<Option<u64>, FatalError> {
            self.oldest_task_time_ms()
        }
        pub fn turnover(&self, id: PerformanceId) -> Result<Option<SalesTotals>, FatalError> {
            self.sales_totals(id)
        }
        pub fn calls(&self, id: OrderId) -> Result<Vec<GatewayCall>, FatalError> {
            self.gateway_calls(id)
        }
        pub fn receipt(&self, index: u64) -> Result<Option<ChainLink>, FatalError> {
            self.chain_link_at(index)
        }
        pub fn chain_upto(&self, index: u64) -> Result<Option<ChainLink>, FatalError> {
            self.chain_link_up_to(index)
        }
    }

    impl<H: Copy + Ord, S: Copy + Ord> HallSchedule<H, S> {
        pub fn other(&self, show: Option<S>, hall: H, from_ms: u64, until_ms: u64) -> Option<S> {
            self.find_overlap(show, hall, from_ms, until_ms)
        }
    }
}
