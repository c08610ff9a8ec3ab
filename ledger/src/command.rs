//! Commands that the ledger accepts, and its responses.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::accounting::documents::{DocumentCommand, InvoiceRequest};
use crate::accounting::statement::StatementCommand;
use crate::accounting::{PeriodClosing, SellerClosing};
use crate::box_office::allotment::RecoveredSales;
use crate::box_office::member::MemberCommand;
use crate::box_office::phone_orders::PaymentLinkRequest;
use crate::box_office::till_basket::{BasketAmounts, TillBasket};
use crate::box_office::{OfficeCommand, OfficeOutcome};
use crate::catalog::capacity::CapacityChange;
use crate::catalog::layout::{Layout, SeatIndex};
use crate::catalog::terms::Terms;
use crate::change::VenueChange;
use crate::checkout::basket::{BasketOrder, PlacedBasket};
use crate::checkout::comps::CompRequest;
use crate::checkout::guest_list::GuestAddition;
use crate::checkout::input::{Checkout, HoldOptions, HoldResize, Repricing};
use crate::checkout::order_input::NewOrder;
use crate::customers::contact::ContactInput;
use crate::customers::contact_records::ContactCorrection;
use crate::customers::marketing::MarketingChoice;
use crate::customers::{AccountEmailChange, CustomerCommand, CustomerOutcome};
use crate::exchanges::{ExchangeRequest, Replacement};
use crate::gift_cards::products::{CardHoldRequest, CardProduct};
use crate::gift_cards::{CardCommand, CardState, CreditSource};
use crate::holds::limits::Limits;
use crate::ids::{
    AccountId, AllotmentId, CustomerId, EventId, HallId, HoldId, OfficeId, OrderId, OrganizationId,
    PackageId, PerformanceId, TicketId, VenueId,
};
use crate::imports::{ImportBatch, ImportKey, ImportRecord, RowVerdict};
use crate::money::currency::Money;
use crate::money::{PaymentReversal, Purchase, RefundsPayment, TillSettlement};
use crate::operations::migration::{MergeStep, MigrationState, MigrationStep, MoveDecision, OrderImport};
use crate::operations::sandbox::RemovalStep;
use crate::orders::answers::AnswerCorrection;
use crate::orders::buyer_change::BuyerChangeKind;
use crate::orders::order::{Buyer, GatewayRefundState, OrderStatus, RefundId};
use crate::orders::rows::OrderRows;
use crate::packages::{PackageCommand, SeatMoveRequest};
use crate::payments::bank_transfer::BankPayment;
use crate::payments::connected_charge::ConnectedCharge;
use crate::payments::debts::DebtSettlement;
use crate::payments::gateway_calls::GatewayCall;
use crate::pricing::promo_codes::{CodeEdit, PromoCommand};
use crate::pricing::{Pricing, QuantityLimits};
use crate::privacy::erasure::Erasure;
use crate::recovery::discarded::DiscardedCommand;
use crate::recovery::lost_payments::{GatewayRefund, PaymentRecovery, RecoveryCommand};
use crate::recovery::rollback::RollbackCause;
use crate::refunds::command::RefundCommand;
use crate::refusal::Refusal;
use crate::reports::campaigns::Campaign;
use crate::reports::sales_totals::UtcOffsets;
use crate::tickets::attendees::NameChange;
use crate::transfers::staff_transfer::StaffTransfer;
use crate::waiting_room::on_sales::OnSaleRecord;
use crate::waiting_room::{RoomCommand, RoomPass};
use crate::waitlist::WaitlistCommand;

/// A command with an optional idempotency key that makes retries safe.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Request {
    /// Idempotency key. Without one, the command is applied each time it arrives, so only inherently
    /// idempotent commands omit it.
    pub key: Option<RequestKey>,
    /// The command to apply.
    pub command: Command,
}

/// An idempotency key, hashed by the node that received the request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct RequestKey {
    /// Hash of the caller's identity and the key that the caller chose.
    pub id: u128,
    /// Hash of the request. Reusing an `id` with a different `body` is rejected.
    pub body: u128,
}

/// A bearer secret that gives a guest access to a hold or an order. The proposing node generates it at
/// random.
#[derive(Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0)]
pub struct Secret(pub u128);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(..)")
    }
}

/// The customer who owns a hold. The limits on open holds and on tickets apply per holder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
pub enum Holder {
    /// A signed-in customer.
    #[stored(since = 0)]
    Account(AccountId),
    /// A guest, identified by a hash of the session.
    #[stored(since = 0)]
    Guest(u128),
}

/// The seats that a customer wants to hold.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Selection {
    /// Specific seats, all or none. Each has a concession, given as an index into the terms' concessions.
    #[stored(since = 0)]
    Seats(Vec<(SeatIndex, u8)>),
    /// The best available adjacent seats.
    #[stored(since = 0)]
    BestAvailable(BestAvailable),
    /// Admissions to general-admission areas.
    #[stored(since = 0)]
    Areas(Vec<AreaRequest>),
}

/// A request for the best available adjacent seats.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct BestAvailable {
    /// The ticket type (such as adult or child) of each requested seat, as an index into the terms'
    /// concessions.
    pub concessions: Vec<u8>,
    /// Restricts the search to this section of the layout.
    pub section: Option<u16>,
    /// Restricts the search to this price category of the layout.
    pub category: Option<u8>,
    /// Whether one seat must be a wheelchair space. The rest of the party gets its companion seats.
    pub accessible: bool,
}

/// A request for admissions to one general-admission area.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct AreaRequest {
    /// Index into the layout's areas.
    pub area: u16,
    /// Index into the terms' concessions.
    pub concession: u8,
    /// Number of admissions; at least 1.
    pub quantity: u16,
}

/// A state change requested of the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Stores a version of a hall's layout. Storing the same layout again has no effect.
    #[stored(since = 0, fields = 3)]
    DefineLayout {
        /// The hall that the layout describes.
        hall: HallId,
        /// Layout version. Rejected if this version already exists with different content.
        version: u32,
        /// The rows and areas of this version.
        layout: Layout,
    },
    /// Puts a performance on sale.
    #[stored(since = 0, fields = 2)]
    OpenPerformance {
        /// Performance id, assigned by the catalog.
        performance: PerformanceId,
        /// Sales terms of the performance.
        terms: Terms,
    },
    /// Changes a performance's terms: prices, times, limits or layout version. Rejected with
    /// [`Refusal::SeatsInUse`] if a held, booked or killed seat would be removed or moved.
    #[stored(since = 0, fields = 2)]
    AmendPerformance {
        /// The performance to change.
        performance: PerformanceId,
        /// The complete new terms. Existing orders keep the terms they were bought under.
        terms: Terms,
        /// Whether to reject terms that reorder, rename or remove price categories or concessions while holds
        /// or orders refer to them by index. Requires feature level 5.
        #[stored(since = 5)]
        #[serde(default)]
        keeps_kinds: bool,
    },
    /// Removes a performance that never had an order.
    #[stored(since = 0, fields = 1)]
    WithdrawPerformance {
        /// The performance to remove.
        performance: PerformanceId,
    },
    /// Cancels a performance: sales stop, its holds expire, and an outbox task drives
    /// [`Command::CancelOrders`].
    #[stored(since = 0, fields = 2)]
    CancelPerformance {
        /// The performance to cancel.
        performance: PerformanceId,
        /// Reason shown to the buyers.
        reason: String,
    },
    /// Cancels and fully refunds the next batch of a cancelled performance's orders. Repeated until none
    /// remain.
    #[stored(since = 0, fields = 2)]
    CancelOrders {
        /// The cancelled performance.
        performance: PerformanceId,
        /// Maximum number of orders to process.
        limit: u32,
    },
    /// Takes free seats off sale.
    #[stored(since = 0, fields = 3)]
    Kill {
        /// The performance that the seats belong to.
        performance: PerformanceId,
        /// The seats to take off sale. If any is not free, the command is rejected.
        seats: Vec<SeatIndex>,
        /// Reason for taking the seats off sale.
        reason: String,
    },
    /// Puts killed seats back on sale.
    #[stored(since = 0, fields = 2)]
    Revive {
        /// The performance that the seats belong to.
        performance: PerformanceId,
        /// The seats to put back on sale. If any is held or booked, the command is rejected.
        seats: Vec<SeatIndex>,
    },
    /// Creates, changes or copies an event's promo codes.
    #[stored(since = 12)]
    Promo(Box<PromoCommand>),
    /// Holds seats for a customer.
    #[stored(since = 0)]
    Hold(HoldRequest),
    /// Releases a hold and frees its seats.
    #[stored(since = 0, fields = 2)]
    ReleaseHold {
        /// The hold to release.
        hold: HoldId,
        /// The hold's secret.
        secret: Secret,
    },
    /// Extends a hold. Each hold can be extended once.
    #[stored(since = 0, fields = 2)]
    ExtendHold {
        /// The hold to extend.
        hold: HoldId,
        /// The hold's secret.
        secret: Secret,
    },
    /// Changes a hold's ticket types and options, and prices it under the current terms. The seats stay held.
    #[stored(since = 12)]
    Reprice(Box<Repricing>),
    /// Frees the seats of expired holds.
    #[stored(since = 0, fields = 1)]
    ExpireHolds {
        /// Maximum number of holds to process.
        limit: u32,
    },
    /// Places an order for the seats of a hold.
    #[stored(since = 0)]
    PlaceOrder(OrderRequest),
    /// Places a hold and an order for its seats atomically: if either step is rejected, nothing changes.
    #[stored(since = 0, fields = 3)]
    Buy {
        /// The seats to hold.
        hold: HoldRequest,
        /// The buyer. The secret of the hold also gives access to the resulting order.
        buyer: Buyer,
        /// The buyer's payment method.
        payment: PaymentChoice,
    },
    /// Records the gateway's result for an order's payment. Idempotent, because a webhook, an API response
    /// and a poll may all report the same result.
    #[stored(since = 0, fields = 2)]
    SettlePayment {
        /// The order being paid.
        order: OrderId,
        /// Payment state reported by the gateway.
        result: PaymentResult,
    },
    /// Cancels tickets of an order.
    #[stored(since = 0, fields = 4)]
    CancelTickets {
        /// The order that contains the tickets.
        order: OrderId,
        /// The tickets to cancel. An empty list means all valid tickets.
        tickets: Vec<TicketId>,
        /// Whether the buyer or the seller cancels, which determines the refund amount.
        ground: CancellingParty,
        /// Free-text reason given by the caller.
        reason: String,
        /// The account that cancelled the tickets, or `None` if the buyer did. Requires feature level 2.
        #[stored(since = 2)]
        #[serde(default)]
        by: Option<AccountId>,
    },
    /// Holds seats that replace tickets of an order. [`PlaceOrder`](Self::PlaceOrder) completes the
    /// [exchange](crate::exchanges).
    #[stored(since = 12)]
    Exchange(Box<ExchangeRequest>),
    /// Refunds money without cancelling any tickets.
    #[stored(since = 0, fields = 3)]
    RefundOrder {
        /// The order to refund.
        order: OrderId,
        /// Amount in minor units. `None` refunds everything not yet refunded.
        amount: Option<i64>,
        /// Free-text reason stored with the refund.
        reason: String,
        /// The account that issued the refund, if not the buyer. Requires feature level 2.
        #[stored(since = 2)]
        #[serde(default)]
        by: Option<AccountId>,
    },
    /// Records the gateway's result for a refund. Idempotent.
    #[stored(since = 0, fields = 3)]
    SettleRefund {
        /// The refunded order.
        order: OrderId,
        /// The refund within that order.
        refund: RefundId,
        /// `Ok` if the refund succeeded, otherwise the failure message.
        result: Result<(), String>,
    },
    /// Offers a ticket to another person, replacing any pending offer. The ticket's previous code becomes
    /// invalid.
    #[stored(since = 0, fields = 2)]
    TransferTicket {
        /// The ticket to transfer.
        ticket: TicketId,
        /// The recipient, who holds the ticket after accepting.
        to: Buyer,
    },
    /// Removes personal data from orders. Financial records remain.
    #[stored(since = 0, fields = 2)]
    Anonymise {
        /// The orders to anonymize.
        orders: Vec<OrderId>,
        /// The deleted account. Other people's data in the same orders remains. `None` removes everyone's
        /// data.
        #[serde(default)]
        account: Option<AccountId>,
        /// Selects one person, or states which invoices may be erased. From feature level 10 on, an order with an
        /// [obstacle](crate::privacy::erasure::ErasureObstacle) is deferred and not counted, unless this and `account`
        /// are both `None`.
        #[stored(since = 10)]
        #[serde(default)]
        erasure: Option<Erasure>,
    },
    /// Removes completed outbox tasks that have no result to record, such as notifications.
    #[stored(since = 0, fields = 1)]
    FinishTasks {
        /// Task numbers. Tasks that were already removed are skipped.
        tasks: Vec<u64>,
    },
    /// Applies one step of a venue's migration to another group.
    #[stored(since = 0)]
    Transfer(Box<MigrationStep>),
    /// Accepts a ticket transfer. The ticket gets a new code that the sender has never seen.
    #[stored(since = 0, fields = 4)]
    AcceptTicket {
        /// The offered ticket.
        ticket: TicketId,
        /// The version of the ticket's code when the offer was made. This ensures that an offer is accepted
        /// only once, and not after a newer offer replaced it.
        serial: u32,
        /// The new ticket holder. If this is the order's buyer, the ticket no longer counts as transferred.
        holder: Buyer,
        /// Secret that gives a guest holder access to the ticket.
        secret: Secret,
    },
    /// Cancels a pending transfer. The sender keeps the ticket, with a new code.
    #[stored(since = 0, fields = 1)]
    CallBackTicket {
        /// The offered ticket.
        ticket: TicketId,
    },
    /// Sets the group's limits, effective from the next log entry. Requires feature level 1.
    #[stored(since = 1)]
    SetLimits(Limits),
    /// Notifies all holders of valid tickets that a performance was rescheduled. Requires feature level 4.
    #[stored(since = 4, fields = 2)]
    Announce {
        /// The rescheduled performance.
        performance: PerformanceId,
        /// Previous start time, in Unix milliseconds.
        from_ms: u64,
    },
    /// Records the current state of a refund or dispute that originated at the gateway. Idempotent. Requires
    /// feature level 5.
    #[stored(since = 5, fields = 5)]
    NoteAtGateway {
        /// The affected order.
        order: OrderId,
        /// The gateway's id for the payment.
        intent: String,
        /// The gateway's id for the refund or dispute.
        name: String,
        /// Amount in minor units of the order's currency.
        amount: i64,
        /// Current state of the refund or dispute.
        act: GatewayRefundState,
    },
    /// Restores an order that existed only on a replica that diverged from the majority. The order either
    /// gets its seats or is refunded. Requires feature level 1.
    #[stored(since = 1)]
    Restore(Box<OrderImport>),
    /// Adds the next batch of a performance's existing orders to its sales totals
    /// ([`SalesTotals`](crate::reports::sales_totals::SalesTotals)), creating the totals if necessary. Repeated until
    /// none remain. Counting restarts if `clock` differs from the stored one. Requires feature level 5.
    ///
    /// Also continues an [unfinished count](crate::pricing::stock::Stock::is_counting) of the stock.
    #[stored(since = 5, fields = 3)]
    CountTurnover {
        /// The performance whose sales are totaled.
        performance: PerformanceId,
        /// The venue's UTC offsets, which define day boundaries.
        clock: UtcOffsets,
        /// Maximum number of orders to count.
        limit: u32,
    },
    /// Logs a gateway call or event for an order. Idempotent. Requires feature level 6.
    #[stored(since = 6, fields = 2)]
    NoteCall {
        /// The order that the call concerns.
        order: OrderId,
        /// The call or event to log.
        call: GatewayCall,
    },
    /// Links guest orders to an account that has verified the guest's e-mail address. Skips orders that
    /// already have an account or now have a different e-mail address. Requires feature level 6.
    #[stored(since = 6, fields = 3)]
    JoinAccount {
        /// The guest orders to link.
        orders: Vec<OrderId>,
        /// The verified e-mail address.
        email: String,
        /// The account that will own the orders. The guest's secret remains valid.
        account: AccountId,
    },
    /// Records that an order's buyer will attend the rescheduled performance. Requires feature level 6.
    #[stored(since = 6, fields = 1)]
    NoteComing {
        /// The buyer's order.
        order: OrderId,
    },
    /// Like [`CancelTickets`](Self::CancelTickets), but records the actor and reason on the order even if
    /// nothing is refunded. Requires feature level 6.
    #[stored(since = 6)]
    Cancel(Cancellation),
    /// Changes the buyer's name or e-mail address. The order link and ticket codes are replaced, pending
    /// transfers are cancelled, and the tickets are e-mailed to the new buyer. Tickets that were already
    /// transferred are unaffected. Requires feature level 6.
    #[stored(since = 6)]
    ChangeBuyer(BuyerChange),
    /// Like [`ChangeBuyer`](Self::ChangeBuyer), but on the buyer's own request and within the
    /// [limits](crate::orders::buyer_correction) for that. Requires feature level 12.
    #[stored(since = 12)]
    CorrectBuyer(BuyerChange),
    /// Extends an order's hold to two minutes from now while its payment is queued for the gateway. The hold
    /// never extends beyond 30 minutes after the order was placed. Requires feature level 6.
    #[stored(since = 6, fields = 1)]
    AwaitTurn {
        /// The order whose payment is queued.
        order: OrderId,
    },
    /// Adds to a performance's seat map view count, if the performance has a record of sales totals. Requires
    /// feature level 6.
    #[stored(since = 6, fields = 2)]
    CountViews {
        /// The performance whose seat map was viewed.
        performance: PerformanceId,
        /// Number of new views.
        views: u32,
    },
    /// Stores the signals or the outcome of an on-sale. A record that has an outcome is never replaced. Requires
    /// feature level 10.
    #[stored(since = 10)]
    RecordOnSale(Box<OnSaleRecord>),
    /// Performs a box office operation. Requires feature level 7.
    #[stored(since = 7, fields = 2)]
    Office(OfficeId, Box<OfficeCommand>),
    /// Retries, pays or writes off a debt, or records the payment of an invoice. Requires feature level 9.
    #[stored(since = 9)]
    SettleDebt(DebtSettlement),
    /// Issues a receipt or invoice, or restarts the numbering. Requires feature level 12.
    #[stored(since = 12)]
    Document(DocumentCommand),
    /// Books complimentary tickets and e-mails them to their recipient.
    #[stored(since = 12)]
    IssueComps(Box<CompRequest>),
    /// Closes a period of a venue's accounting journal. Requires feature level 12.
    #[stored(since = 12)]
    ClosePeriod(Box<PeriodClosing>),
    /// Notifies all holders of valid tickets that a venue's street address or time zone changed. Requires
    /// feature level 9.
    #[stored(since = 9, fields = 3)]
    AnnounceVenueChange {
        /// The updated venue.
        venue: VenueId,
        /// The venue's scheduled performances that have not ended.
        performances: Vec<PerformanceId>,
        /// The details that changed.
        change: VenueChange,
    },
    /// Records that the group has lost the end of its history. It must be the first command after the surviving
    /// ones; see [`rollback`](crate::recovery::rollback). Requires feature level 9.
    #[stored(since = 9, fields = 2)]
    RecordRollback {
        /// The operation that discarded the history.
        cause: RollbackCause,
        /// Time of that operation, in Unix milliseconds. Unlike the entry's time, it does not depend on the
        /// surviving data.
        clock_ms: u64,
    },
    /// Resumes online sales for all venues that the group sells, and counts those that were paused. Idempotent.
    /// Requires feature level 9.
    #[stored(since = 9)]
    ReopenSales,
    /// Creates a paid order that a rollback lost, and notifies its buyer. Requires feature level 9.
    #[stored(since = 9)]
    RecoverPayment(Box<PaymentRecovery>),
    /// Books those refunds that the order lacks, and cancels the tickets that they were for. Idempotent. Requires
    /// feature level 9.
    #[stored(since = 9, fields = 3)]
    RecoverRefunds {
        /// The refunded order.
        order: OrderId,
        /// The gateway's id for the order's payment.
        intent: String,
        /// Refunds of that payment. From feature level 16 on, a pending refund that is not listed counts as unsent.
        refunds: Vec<GatewayRefund>,
    },
    /// Changes the waiting room of a performance. Requires feature level 10.
    #[stored(since = 10, fields = 2)]
    Room(PerformanceId, Box<RoomCommand>),
    /// Changes the waitlist of a performance.
    #[stored(since = 12, fields = 2)]
    Waitlist(PerformanceId, Box<WaitlistCommand>),
    /// Like [`Hold`](Self::Hold) or [`Buy`](Self::Buy), for a visitor whom a waiting room has admitted. Requires
    /// feature level 10.
    #[stored(since = 10, fields = 3)]
    WithPass {
        /// The visitor's pass.
        pass: Box<RoomPass>,
        /// The seats to hold.
        hold: HoldRequest,
        /// The buyer and the payment, if the seats are ordered in the same step.
        purchase: Option<Box<(Buyer, PaymentChoice)>>,
    },
    /// Records that an order's buyer withdraws their marketing consent, even if they gave it with another order.
    /// Requires feature level 11.
    #[stored(since = 11, fields = 2)]
    WithdrawMarketingConsent {
        /// One of the customer's orders.
        order: OrderId,
        /// The account that acts on the buyer's request, or `None` for the buyer.
        by: Option<AccountId>,
    },
    /// Enrolls an office member and records its creator.
    #[stored(since = 13, fields = 3, prefixed)]
    WithCreator {
        /// The member's office.
        office: OfficeId,
        /// A [`MemberCommand::Enrol`].
        command: MemberCommand,
        /// The acting account or API key.
        creator: AccountId,
        /// The version of the venue's organization that authorized the creator.
        #[stored(since = 13)]
        #[serde(default)]
        team_version: u64,
    },
    /// Records a [rollback](crate::recovery::rollback) of a venue whose sales only a diverged replica has. Repeating
    /// the command changes nothing, even after sales have reopened.
    #[stored(since = 14, fields = 2, prefixed)]
    PauseSales {
        /// The venue's number.
        venue: u32,
        /// Time of the last log entry that the replicas share, in Unix milliseconds.
        lost_since_ms: u64,
    },
    /// Records the [sellers](crate::money::Seller) of events at a venue. An event that has one keeps it.
    #[stored(since = 15, fields = 3, prefixed)]
    RecordSellers {
        /// The venue's number.
        venue: u32,
        /// The organization that owns the venue.
        venue_owner: OrganizationId,
        /// The events, each with the organization that owns it.
        events: Vec<(EventId, OrganizationId)>,
    },
    /// Issues or replaces an order's receipt or invoice. Idempotent.
    #[stored(since = 15, prefixed)]
    Invoice(Box<InvoiceRequest>),
    /// Changes some of an order's answers to the checkout questions. Idempotent.
    #[stored(since = 17, prefixed)]
    CorrectAnswers(Box<AnswerCorrection>),
    /// Changes the names on all listed tickets or none. Idempotent.
    #[stored(since = 22, prefixed)]
    NameTickets(Box<NameChange>),
    /// Starts or cancels the transfer of all listed tickets or none. The order's history names the acting account.
    #[stored(since = 21, prefixed)]
    TransferTickets(Box<StaffTransfer>),
    /// Places an online order.
    #[stored(since = 20, prefixed)]
    Order(Box<NewOrder>),
    /// Makes holds a [basket](crate::checkout::basket), which counts as one open hold. They move to the latest of their
    /// expiry times, within [`MAX_HOLD_MS`](crate::checkout::basket::MAX_HOLD_MS). No hold loses time.
    #[stored(since = 20, fields = 2, prefixed)]
    JoinHolds {
        /// All holds of the basket, with their secrets.
        holds: Vec<(HoldId, Secret)>,
        /// Whether to add the shortest extension that their performances grant.
        extend: bool,
    },
    /// Places an order for each hold. One payment books all of them or none.
    #[stored(since = 20, prefixed)]
    OrderHolds(Box<BasketOrder>),
    /// Books comps for all new guests of a [guest list](crate::checkout::guest_list), or for none.
    #[stored(since = 22, prefixed)]
    AddGuests(Box<GuestAddition>),
    /// Lets the customer of a reservation pay it online.
    #[stored(since = 20, prefixed)]
    IssuePaymentLink(Box<PaymentLinkRequest>),
    /// An [`Order`](Self::Order) with a campaign, in logs below feature level 20.
    #[stored(since = 18, fields = 2, prefixed)]
    WithCampaign {
        /// An [online order](Command::is_online_order).
        #[serde(deserialize_with = "marquee_schema::unnested")]
        command: Box<Self>,
        /// The campaign that the buyer came from.
        campaign: Box<Campaign>,
    },
    /// Records a payment of an invoice or bank transfer with its value date.
    #[stored(since = 15, prefixed)]
    RecordPayment(Box<BankPayment>),
    /// Imports the exchanges that a box office made after its venue was taken over, and cancels the tickets that they
    /// replaced. Idempotent.
    #[stored(since = 14, fields = 2, prefixed)]
    AdoptPurchase {
        /// The venue's number.
        venue: u32,
        /// The box office's version of every order of the purchase, in ascending order of id.
        orders: Vec<OrderImport>,
        /// The purchase's lines and payments, if the box office stores them. The purchase then needs no exchange.
        #[stored(since = 15)]
        #[serde(default)]
        record: Option<Box<Purchase>>,
        /// The rows of each of the `orders`, or empty. With rows, the purchase needs no exchange either.
        #[stored(since = 15)]
        #[serde(default)]
        rows: Vec<OrderRows>,
    },
    /// Books an exchange or refund that a rollback lost. Repeating the command changes nothing.
    #[stored(since = 15, prefixed)]
    Recovery(Box<RecoveryCommand>),
    /// Records the source's decision about a venue's migration, unless it has a final one. Idempotent.
    #[stored(since = 20, fields = 3, prefixed)]
    DecideMove {
        /// The venue's number.
        venue: u32,
        /// Target epoch of the migration.
        epoch: u64,
        /// The proposed decision.
        decision: MoveDecision,
    },
    /// Creates or updates a [gift card or pass product](crate::gift_cards::products). Idempotent.
    #[stored(since = 20, fields = 2, prefixed)]
    OfferCards {
        /// The id of the product and its undated performance.
        performance: PerformanceId,
        /// The new definition.
        product: Box<CardProduct>,
    },
    /// Places a hold for gift cards or passes, which is then ordered like any other.
    #[stored(since = 20, prefixed)]
    HoldCards(Box<CardHoldRequest>),
    /// Defines, holds or renews a [package](crate::packages).
    #[stored(since = 20, prefixed)]
    Package(Box<PackageCommand>),
    /// Gives a subscriber other seats at all remaining performances or none, at the price paid. Counts the new orders.
    #[stored(since = 21, prefixed)]
    MoveSubscriber(Box<SeatMoveRequest>),
    /// Changes the definition of a promo code. Its counters stay, and open holds keep their prices. Idempotent.
    #[stored(since = 15, prefixed)]
    EditCode(Box<CodeEdit>),
    /// Replaces a performance's quantity limits. Holds and sold tickets count toward them and keep their prices.
    /// Idempotent.
    #[stored(since = 17, fields = 2, prefixed)]
    LimitQuantities {
        /// The performance, which already has the terms that the limits refer to.
        performance: PerformanceId,
        /// The limits. Those of tiers and add-ons that the terms lack are ignored.
        limits: QuantityLimits,
    },
    /// Sets a performance's own [capacity and withheld tickets](crate::catalog::capacity). Freed tickets go to its
    /// waitlist first.
    #[stored(since = 22, prefixed)]
    SetCapacity(Box<CapacityChange>),
    /// Cancels tickets with a chosen refund, or refunds chosen tickets.
    #[stored(since = 15, prefixed)]
    Refund(Box<RefundCommand>),
    /// Books or updates [orders that another system sold](crate::imports). A repeat creates nothing twice.
    #[stored(since = 18, prefixed)]
    ImportOrders(Box<ImportBatch>),
    /// Undoes some of an import's untouched orders. Repeat it until the import's status is `Undone`.
    #[stored(since = 18, fields = 2, prefixed)]
    UndoImport {
        /// The import and its venue.
        import: ImportKey,
        /// The acting account or API key.
        by: AccountId,
    },
    /// Changes the number of a hold's standing tickets and reprices it. The hold keeps its expiry time. Idempotent.
    #[stored(since = 17, prefixed)]
    ResizeHold(Box<HoldResize>),
    /// Stores or resolves a change that a restore discarded.
    #[stored(since = 15, prefixed)]
    Discarded(DiscardedCommand),
    /// Merges a change from the group that yielded the venue. Idempotent.
    #[stored(since = 20, fields = 2, prefixed)]
    Merge {
        /// The venue's number.
        venue: u32,
        /// The change.
        step: Box<MergeStep>,
    },
    /// Removes a part of the group's sales, so that the installation can [go live](crate::operations::sandbox).
    #[stored(since = 17, prefixed)]
    RemoveSandboxSales(RemovalStep),
    /// Books a branch's sales that a restore has lost, even if the venue has since reclaimed the allotment or does not
    /// know the branch. Idempotent.
    #[stored(since = 14, prefixed)]
    RecoverBranchSales(Box<RecoveredSales>),
    /// Blocks a branch's sales that wait for a card, and releases those that no longer do. Idempotent.
    #[stored(since = 17, fields = 4, prefixed)]
    ReportOpenCards {
        /// The branch.
        branch: OfficeId,
        /// The allotment that the sales are from.
        allotment: AllotmentId,
        /// The waiting sales. Only a sale that the branch has yet to report can become blocked.
        open: Vec<OrderId>,
        /// This many of the allotment's first sales are confirmed or reported as voided, unless they are `open`.
        decided: u32,
    },
    /// Like [`Command::ClosePeriod`], for one seller.
    #[stored(since = 15, prefixed)]
    CloseSellerPeriod(Box<SellerClosing>),
    /// Like [`Command::ReopenSales`], for one venue.
    #[stored(since = 14, fields = 1, prefixed)]
    ReopenVenueSales {
        /// The venue's number.
        venue: u32,
    },
    /// Records or reverses money that concerns no order, such as a payout. Idempotent.
    #[stored(since = 15, prefixed)]
    Statement(Box<StatementCommand>),
    /// Issues, imports or changes gift cards and passes.
    #[stored(since = 20, prefixed)]
    Card(Box<CardCommand>),
    /// Refunds into a new card instead of money. Parts that cards paid return to those cards.
    #[stored(since = 20, fields = 2, prefixed)]
    RefundToCredit {
        /// The cancellation or refund.
        source: Box<CreditSource>,
        /// Generates the new card's code.
        secret: Secret,
    },
    /// Takes back a bank payment that was recorded by mistake. Issued tickets stay valid.
    #[stored(since = 20, prefixed)]
    ReversePayment(Box<PaymentReversal>),
    /// Records that all [payable debts](crate::Order::payable_debts) of a purchase were paid without the gateway or a
    /// till. Counts them.
    #[stored(since = 22, prefixed)]
    MarkRefundsPaid(Box<RefundsPayment>),
    /// Takes a payment for an invoice or bank transfer at a till, or pays out owed refunds, and issues a receipt.
    #[stored(since = 20, prefixed)]
    SettleAtTill(Box<TillSettlement>),
    /// Makes or quotes a till's trade that has several orders, a package or cards. Returns its last receipt. The caller
    /// must check that all items have the same seller.
    #[stored(since = 20, prefixed)]
    #[serde(rename = "TradeAtTill")]
    TransactAtTill(Box<TillBasket>),
    /// Stores contact details with a reservation or a sale at a venue's own box office.
    #[stored(since = 21, fields = 2, prefixed)]
    WithContact {
        /// The command that reserves or sells.
        #[serde(deserialize_with = "marquee_schema::unnested")]
        command: Box<Self>,
        /// The customer's details.
        contact: ContactInput,
    },
    /// Replaces a customer's contact details, and counts the changed records.
    #[stored(since = 21, prefixed)]
    CorrectContact(Box<ContactCorrection>),
    /// Like [`WithContact`](Self::WithContact), for a customer that the clerk picked. They provide an empty name and
    /// e-mail address.
    #[stored(since = 22, fields = 3, prefixed)]
    WithCustomer {
        /// The command that reserves or sells.
        #[serde(deserialize_with = "marquee_schema::unnested")]
        command: Box<Self>,
        /// A customer of the performance's seller and venue.
        customer: CustomerId,
        /// The details to replace.
        contact: ContactInput,
    },
    /// Changes, merges or erases a [customer](crate::customers).
    #[stored(since = 22, prefixed)]
    Customer(Box<CustomerCommand>),
    /// Gives an account's records at a venue its new e-mail address. Idempotent.
    #[stored(since = 22, prefixed)]
    ChangeAccountEmail(Box<AccountEmailChange>),
}

impl Command {
    /// Adds a waiting room pass to a [`Hold`](Self::Hold) or [`Buy`](Self::Buy). Other commands are unchanged.
    #[must_use]
    pub fn with_pass(self, pass: Option<RoomPass>) -> Self {
        match (self, pass.map(Box::new)) {
            (Self::Hold(hold), Some(pass)) => Self::WithPass { pass, hold, purchase: None },
            (Self::Buy { hold, buyer, payment }, Some(pass)) => {
                Self::WithPass { pass, hold, purchase: Some(Box::new((buyer, payment))) }
            }
            (command, _) => command,
        }
    }

    /// Returns whether the command places a buyer's order, and so can have a [campaign](crate::reports::campaigns).
    #[must_use]
    pub const fn is_online_order(&self) -> bool {
        matches!(self, Self::PlaceOrder(_) | Self::Buy { .. } | Self::WithPass { purchase: Some(_), .. })
    }

    /// Returns the number of the venue that the command concerns, or `None` if it addresses the group itself.
    /// A command that lists several orders must list orders of a single venue.
    #[must_use]
    pub fn partition(&self) -> Option<u32> {
        Some(match self {
            Self::DefineLayout { hall, .. } => hall.partition(),
            Self::AnnounceVenueChange { venue, .. } => venue.partition(),
            Self::ClosePeriod(closing) => closing.venue.partition(),
            Self::OpenPerformance { performance, .. }
            | Self::AmendPerformance { performance, .. }
            | Self::WithdrawPerformance { performance }
            | Self::CancelPerformance { performance, .. }
            | Self::CancelOrders { performance, .. }
            | Self::Announce { performance, .. }
            | Self::CountTurnover { performance, .. }
            | Self::CountViews { performance, .. }
            | Self::Kill { performance, .. }
            | Self::Revive { performance, .. }
            | Self::Room(performance, _)
            | Self::Waitlist(performance, _)
            | Self::WithPass { hold: HoldRequest { performance, .. }, .. }
            | Self::Hold(HoldRequest { performance, .. })
            | Self::Buy { hold: HoldRequest { performance, .. }, .. } => performance.partition(),
            Self::RecordOnSale(record) => record.performance.partition(),
            Self::Document(command) => command.partition(),
            Self::IssueComps(request) => request.performance.partition(),
            Self::Promo(command) => command.partition,
            Self::ReleaseHold { hold, .. } | Self::ExtendHold { hold, .. } => hold.partition(),
            Self::PlaceOrder(order) => order.hold.partition(),
            Self::Reprice(repricing) => repricing.hold.partition(),
            Self::SettlePayment { order, .. }
            | Self::CancelTickets { order, .. }
            | Self::RefundOrder { order, .. }
            | Self::SettleRefund { order, .. }
            | Self::NoteAtGateway { order, .. }
            | Self::RecoverRefunds { order, .. }
            | Self::NoteCall { order, .. }
            | Self::NoteComing { order }
            | Self::WithdrawMarketingConsent { order, .. }
            | Self::AwaitTurn { order }
            | Self::Cancel(Cancellation { order, .. })
            | Self::SettleDebt(DebtSettlement { order, .. })
            | Self::CorrectBuyer(BuyerChange { order, .. })
            | Self::ChangeBuyer(BuyerChange { order, .. }) => order.partition(),
            Self::TransferTicket { ticket, .. }
            | Self::AcceptTicket { ticket, .. }
            | Self::CallBackTicket { ticket } => ticket.partition(),
            Self::Exchange(exchange) => exchange.order.partition(),
            Self::Office(office, _act) => office.partition(),
            Self::Restore(lost) => lost.order.performance.partition(),
            Self::RecoverPayment(lost) => lost.order.partition(),
            Self::WithCreator { office, .. } => office.partition(),
            Self::Statement(command) => command.venue,
            Self::Card(command) => command.venue,
            Self::RefundToCredit { source, .. } => source.order().partition(),
            Self::ResizeHold(resize) => resize.repricing.hold.partition(),
            Self::Discarded(command) => command.venue(),
            Self::Recovery(command) => command.venue(),
            Self::ReportOpenCards { branch, .. } => branch.venue(),
            Self::RecoverBranchSales(sales) => sales.branch.venue(),
            Self::CloseSellerPeriod(closing) => closing.period.venue.partition(),
            Self::Refund(command) => command.order().partition(),
            Self::ImportOrders(batch) => batch.import.venue,
            Self::UndoImport { import, .. } => import.venue,
            Self::OfferCards { performance, .. } => performance.partition(),
            Self::HoldCards(request) => request.product.partition(),
            Self::Package(command) => command.package.partition(),
            Self::EditCode(edit) => edit.partition,
            Self::LimitQuantities { performance, .. } => performance.partition(),
            Self::SetCapacity(change) => change.performance.partition(),
            Self::CorrectAnswers(correction) => correction.order.partition(),
            Self::NameTickets(change) => change.venue,
            Self::MoveSubscriber(request) => request.order.partition(),
            Self::TransferTickets(transfer) => transfer.order.partition(),
            Self::WithCampaign { command, .. }
            | Self::WithContact { command, .. }
            | Self::WithCustomer { command, .. } => return command.partition(),
            Self::CorrectContact(correction) => correction.venue,
            Self::Customer(command) => command.venue(),
            Self::ChangeAccountEmail(change) => change.venue,
            Self::Order(placement) => placement.seats.partition(),
            Self::JoinHolds { holds, .. } => holds.first()?.0.partition(),
            Self::OrderHolds(request) => request.holds.first()?.hold.partition(),
            Self::AddGuests(addition) => addition.performance.partition(),
            Self::IssuePaymentLink(request) => request.reservation.partition(),
            Self::RecordPayment(payment) => payment.order.partition(),
            Self::ReversePayment(reversal) => reversal.order.partition(),
            Self::MarkRefundsPaid(payment) => payment.order.partition(),
            Self::TransactAtTill(request) => request.till.partition(),
            Self::SettleAtTill(settlement) => settlement.till.partition(),
            Self::Invoice(request) => request.document.order.partition(),
            Self::PauseSales { venue, .. }
            | Self::RecordSellers { venue, .. }
            | Self::AdoptPurchase { venue, .. }
            | Self::Merge { venue, .. }
            | Self::ReopenVenueSales { venue } => *venue,
            Self::Anonymise { orders, .. } | Self::JoinAccount { orders, .. } => {
                return orders.first().map(|order| order.partition());
            }
            Self::ExpireHolds { .. }
            | Self::FinishTasks { .. }
            | Self::Transfer(_)
            | Self::SetLimits(_)
            | Self::RecordRollback { .. }
            | Self::RemoveSandboxSales(_)
            | Self::DecideMove { .. }
            | Self::ReopenSales => {
                return None;
            }
        })
    }
}

/// Arguments of [`Command::Hold`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct HoldRequest {
    /// The performance to hold seats for.
    pub performance: PerformanceId,
    /// The customer who will own the hold.
    pub holder: Holder,
    /// The requested seats.
    pub selection: Selection,
    /// Secret that gives access to the hold.
    pub secret: Secret,
    /// The promo code, add-ons and donation, if any.
    #[stored(since = 12)]
    #[serde(default)]
    pub options: Option<Box<HoldOptions>>,
}

/// Arguments of [`Command::PlaceOrder`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct OrderRequest {
    /// The hold whose seats are being purchased.
    pub hold: HoldId,
    /// The hold's secret, which the order inherits.
    pub secret: Secret,
    /// The buyer's account and contact details.
    pub buyer: Buyer,
    /// The buyer's payment method.
    pub payment: PaymentChoice,
}

/// Arguments of [`Command::Cancel`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 5)]
pub struct Cancellation {
    /// The order that contains the tickets.
    pub order: OrderId,
    /// The tickets to cancel. An empty list means all valid tickets, or for a buyer those not transferred.
    pub tickets: Vec<TicketId>,
    /// Whether the buyer or the seller cancels, which determines the refund amount.
    pub ground: CancellingParty,
    /// Free-text reason given by the caller.
    pub reason: String,
    /// The account that cancelled the tickets, or `None` if the buyer did.
    pub by: Option<AccountId>,
    /// Whether the seats of tickets that were used for entry go back on sale. Otherwise they are killed.
    #[stored(since = 9)]
    #[serde(default)]
    pub frees_used_seats: bool,
}

/// Arguments of [`Command::ChangeBuyer`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 5)]
pub struct BuyerChange {
    /// The order to change.
    pub order: OrderId,
    /// The new buyer details.
    pub buyer: Buyer,
    /// The order's new secret, which replaces the old one.
    pub secret: Secret,
    /// Free-text reason given by the caller.
    pub reason: String,
    /// The account that made the change, if not the buyer.
    pub by: Option<AccountId>,
    /// `None` below feature level 23, where the [effects](Self::effects) depend on the fields that change.
    #[stored(since = 23)]
    #[serde(default)]
    pub kind: Option<BuyerChangeKind>,
}

/// The gateway and payment method for an order.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct PaymentChoice {
    /// Name of the payment gateway.
    pub gateway: String,
    /// The gateway's token for the payment method. Never card data.
    pub method: String,
    /// URL to which the gateway redirects the customer, with the order id appended. It is stored so that a
    /// new leader retries with an identical gateway request.
    #[serde(default)]
    pub return_url: String,
    /// The seller of record, as shown to the buyer. Requires feature level 5.
    #[stored(since = 5)]
    #[serde(default)]
    pub seller: String,
    /// The seller's own gateway account, or `None` for the operator's. Requires feature level 11.
    #[stored(since = 11)]
    #[serde(default)]
    pub connected: Option<Box<ConnectedCharge>>,
    /// The buyer's marketing consent, or `None` if the buyer made no choice. Requires feature level 11.
    #[stored(since = 11)]
    #[serde(default)]
    pub marketing: Option<MarketingChoice>,
    /// The rest of the checkout form. An order without a form, such as a drill's, need not answer required questions.
    /// Always `None` in a stored order.
    #[stored(since = 12)]
    #[serde(default)]
    pub checkout: Option<Box<Checkout>>,
}

/// State of a payment as reported by the gateway.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PaymentResult {
    /// The gateway is still processing the payment.
    #[stored(since = 0, fields = 1)]
    Processing {
        /// The gateway's id for the payment.
        intent: String,
    },
    /// The customer must complete an extra step, such as authentication.
    #[stored(since = 0, fields = 2)]
    ActionRequired {
        /// The gateway's id for the payment.
        intent: String,
        /// URL at which the customer completes the step.
        url: String,
    },
    /// The payment succeeded.
    #[stored(since = 0, fields = 2)]
    Captured {
        /// The gateway's id for the payment.
        intent: String,
        /// Captured amount, in minor units of the order's currency.
        amount: i64,
    },
    /// The payment failed.
    #[stored(since = 0, fields = 2)]
    Declined {
        /// Stable, machine-readable decline code.
        code: String,
        /// Explanation for the customer.
        message: String,
    },
}

/// The party on whose behalf tickets are cancelled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum CancellingParty {
    /// The buyer cancels. The order's refund policy sets the refund amount and the deadline.
    #[stored(since = 0)]
    Buyer,
    /// The seller cancels. The refund is in full and there is no deadline.
    #[stored(since = 0)]
    Seller,
}

/// The ledger's response to a request, with its position in the journal.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Answer {
    /// Log index of the entry that first produced this response.
    pub index: u64,
    /// The command's outcome, or the reason it was rejected.
    pub result: Result<Outcome, Refusal>,
}

/// Result of a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// The command succeeded and has no data to return.
    #[stored(since = 0)]
    Done,
    /// A hold was placed.
    #[stored(since = 0)]
    Held(PlacedHold),
    /// A hold was extended.
    #[stored(since = 0, fields = 1)]
    Extended {
        /// New expiry time, in Unix milliseconds.
        expires_at_ms: u64,
    },
    /// A batch was processed. A count below the requested limit means that nothing remains.
    #[stored(since = 0, fields = 1)]
    Treated {
        /// Number of items processed.
        count: u32,
    },
    /// An order was placed.
    #[stored(since = 0, fields = 3)]
    Ordered {
        /// Id of the new order.
        order: OrderId,
        /// Order status: awaiting payment, or booked immediately if the total is zero.
        status: OrderStatus,
        /// Total price of the order.
        total: Money,
    },
    /// A payment result was recorded.
    #[stored(since = 0, fields = 1)]
    Settled {
        /// The order's resulting status.
        status: OrderStatus,
    },
    /// Tickets were cancelled or a refund was requested.
    #[stored(since = 0, fields = 2)]
    Refunding {
        /// The new refund, or `None` if nothing is refunded.
        refund: Option<RefundId>,
        /// The amount being refunded.
        amount: Money,
    },
    /// A ticket transfer was offered, accepted or cancelled.
    #[stored(since = 0, fields = 1)]
    Transferred {
        /// Version number of the ticket's new code.
        serial: u32,
    },
    /// A migration step was applied. Carries the venue's resulting migration state.
    #[stored(since = 0)]
    Stands(MigrationState),
    /// Result of a box office operation.
    #[stored(since = 7)]
    Office(Box<OfficeOutcome>),
    /// The verdict for each row of each order of an [`ImportBatch`].
    #[stored(since = 18, prefixed)]
    OrdersImported(Vec<Vec<RowVerdict>>),
    /// The result of [`Command::OrderHolds`].
    #[stored(since = 20, prefixed)]
    BasketOrdered(PlacedBasket),
    /// The orders that [`Command::AddGuests`] booked.
    #[stored(since = 22, prefixed)]
    GuestsAdded(Vec<OrderId>),
    /// The card after a [`CardCommand`].
    #[stored(since = 20, prefixed)]
    Card(Box<CardState>),
    /// Whether each card of an import was added, or each card of a corrected import was updated.
    #[stored(since = 20, prefixed)]
    CardsImported(Vec<bool>),
    /// The decision about a migration that is now in force.
    #[stored(since = 20, prefixed)]
    MoveDecided(MoveDecision),
    /// The amounts of a [`TillBasket`] that was only quoted.
    #[stored(since = 20, prefixed)]
    TillQuote(Box<BasketAmounts>),
    /// The package that was created or replaced.
    #[stored(since = 20, prefixed)]
    PackageSaved(PackageId),
    /// The holds of a complete set.
    #[stored(since = 20, prefixed)]
    PackageHeld(Vec<(PerformanceId, PlacedHold)>),
    /// The import after one step of its undo.
    #[stored(since = 18, prefixed)]
    ImportUndone(Box<ImportRecord>),
    /// The balance of each card that was written off.
    #[stored(since = 21, prefixed)]
    CardsWrittenOff(Vec<Money>),
    /// See [`CustomerOutcome`].
    #[stored(since = 22, prefixed)]
    Customer(CustomerOutcome),
}

/// A newly placed hold.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct PlacedHold {
    /// Id of the hold.
    pub hold: HoldId,
    /// The held seats, sorted by seat and then by area.
    pub places: Vec<PricedSeat>,
    /// Expiry time, in Unix milliseconds.
    pub expires_at_ms: u64,
    /// The amount that the buyer will pay.
    pub total: Money,
    /// The lines that sum to `total`. `None` below feature level 12.
    #[stored(since = 12)]
    #[serde(default)]
    pub pricing: Option<Box<Pricing>>,
    /// The tickets that the seats replace, if the hold is for an exchange. Their credit pays a part of `total`.
    #[stored(since = 12)]
    #[serde(default)]
    pub exchange: Option<Box<Replacement>>,
}

/// A seat or area admission with its price.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct PricedSeat {
    /// The seat or area.
    pub place: SeatOrArea,
    /// Index into the layout's categories.
    pub category: u8,
    /// Index into the terms' concessions.
    pub concession: u8,
    /// The all-in price in minor units: after discounts, with tax and per-ticket fees.
    pub price: i64,
}

/// A numbered seat, or one admission to a general-admission area.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum SeatOrArea {
    /// A numbered seat.
    #[stored(since = 0)]
    Seat(SeatIndex),
    /// One admission to the area at this index of the layout.
    #[stored(since = 0)]
    Area(u16),
}
