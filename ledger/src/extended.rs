//! The ledger's commands and results from feature level 13 on; see `docs/compatibility.md`.

use marquee_schema::{Extends, Stored};
use serde::Deserialize;

use crate::accounting::SellerClosing;
use crate::answers::AnswerCorrection;
use crate::attendees::{NameChange, NamingRefusal};
use crate::bank_transfer::BankPayment;
use crate::basket::{BasketOrder, BasketRefusal, PlacedBasket};
use crate::campaigns::Campaign;
use crate::capacity::{CapacityChange, CapacityRefusal};
use crate::card_products::{CardHoldRequest, CardProduct};
use crate::cards::{CardCommand, CardRefusal, CardState, CreditSource};
use crate::checkout::HoldResize;
use crate::command::{Answer, Command, Outcome, PlacedHold, Secret};
use crate::commerce::{
    PaymentReversal, Purchase, RefundCommand, RefundsPayment, StatementCommand, StatementRefusal,
    TillSettlement,
};
use crate::contact::{ContactInput, InvalidContact};
use crate::contact_records::ContactCorrection;
use crate::customers::{
    AccountEmailChange, CustomerAction, CustomerCommand, CustomerOutcome, CustomerRefusal,
};
use crate::discarded::{DiscardedCommand, DiscardedRefusal};
use crate::documents::{InvoiceRequest, MissingContent};
use crate::guest_list::GuestAddition;
use crate::ids::{
    AccountId, AllotmentId, CustomerId, EventId, HoldId, OfficeId, OrderId, OrganizationId, PackageId,
    PerformanceId,
};
use crate::imported_orders::{ImportBatch, ImportKey, ImportRecord, ImportRefusal, RowVerdict};
use crate::lost_payments::RecoveryCommand;
use crate::migration::{MergeStep, MoveDecision, OrderImport};
use crate::money::Money;
use crate::office::OfficeCommand;
use crate::office::allotment::RecoveredSales;
use crate::office::member::MemberCommand;
use crate::office::phone_orders::PaymentLinkRequest;
use crate::office::till_basket::{BasketAmounts, TillBasket};
use crate::order_rows::OrderRows;
use crate::packages::{PackageAction, PackageCommand, PackageRefusal, SeatMoveRefusal, SeatMoveRequest};
use crate::placement::OrderPlacement;
use crate::pricing::QuantityLimits;
use crate::promo_codes::CodeEdit;
use crate::refusal::Refusal;
use crate::sandbox::RemovalStep;
use crate::staff_transfer::StaffTransfer;

/// A command that the exhaustive [`Command`] lacks.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ExtendedCommand {
    /// Enrolls an office member and records its creator.
    #[stored(since = 13, fields = 3)]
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
    /// Records a [rollback](crate::rollback) of a venue whose sales only a diverged replica has. Repeating the command
    /// changes nothing, even after sales have reopened.
    #[stored(since = 14, fields = 2)]
    PauseSales {
        /// The venue's number.
        venue: u32,
        /// Time of the last log entry that the replicas share, in Unix milliseconds.
        lost_since_ms: u64,
    },
    /// Records the [sellers](crate::commerce::Seller) of events at a venue. An event that has one keeps it.
    #[stored(since = 15, fields = 3)]
    RecordSellers {
        /// The venue's number.
        venue: u32,
        /// The organization that owns the venue.
        venue_owner: OrganizationId,
        /// The events, each with the organization that owns it.
        events: Vec<(EventId, OrganizationId)>,
    },
    /// Issues or replaces an order's receipt or invoice. Idempotent.
    #[stored(since = 15)]
    Invoice(Box<InvoiceRequest>),
    /// Changes some of an order's answers to the checkout questions. Idempotent.
    #[stored(since = 17)]
    CorrectAnswers(Box<AnswerCorrection>),
    /// Changes the names on all listed tickets or none. Idempotent.
    #[stored(since = 22)]
    NameTickets(Box<NameChange>),
    /// Starts or cancels the transfer of all listed tickets or none. The order's history names the acting account.
    #[stored(since = 21)]
    TransferTickets(Box<StaffTransfer>),
    /// Places an online order.
    #[stored(since = 20)]
    Order(Box<OrderPlacement>),
    /// Makes holds a [basket](crate::basket), which counts as one open hold. They move to the latest of their expiry
    /// times, within [`MAX_HOLD_MS`](crate::basket::MAX_HOLD_MS). No hold loses time.
    #[stored(since = 20, fields = 2)]
    JoinHolds {
        /// All holds of the basket, with their secrets.
        holds: Vec<(HoldId, Secret)>,
        /// Whether to add the shortest extension that their performances grant.
        extend: bool,
    },
    /// Places an order for each hold. One payment books all of them or none.
    #[stored(since = 20)]
    OrderHolds(Box<BasketOrder>),
    /// Books comps for all new guests of a [guest list](crate::guest_list), or for none.
    #[stored(since = 22)]
    AddGuests(Box<GuestAddition>),
    /// Lets the customer of a reservation pay it online.
    #[stored(since = 20)]
    IssuePaymentLink(Box<PaymentLinkRequest>),
    /// The encoding of an [`Order`](Self::Order) with a campaign below feature level 20.
    #[stored(since = 18, fields = 2)]
    WithCampaign {
        /// An [online order](Command::is_online_order).
        command: Box<Command>,
        /// The campaign that the buyer came from.
        campaign: Box<Campaign>,
    },
    /// Records a payment of an invoice or bank transfer with its value date.
    #[stored(since = 15)]
    RecordPayment(Box<BankPayment>),
    /// Imports the exchanges that a box office made after its venue was taken over, and cancels the tickets that they
    /// replaced. Idempotent.
    #[stored(since = 14, fields = 2)]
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
    #[stored(since = 15)]
    Recovery(Box<RecoveryCommand>),
    /// Records the source's decision about a venue's migration, unless it has a final one. Idempotent.
    #[stored(since = 20, fields = 3)]
    DecideMove {
        /// The venue's number.
        venue: u32,
        /// Target epoch of the migration.
        epoch: u64,
        /// The proposed decision.
        decision: MoveDecision,
    },
    /// Creates or updates a [gift card or pass product](crate::card_products). Idempotent.
    #[stored(since = 20, fields = 2)]
    OfferCards {
        /// The id of the product and its undated performance.
        performance: PerformanceId,
        /// The new definition.
        product: Box<CardProduct>,
    },
    /// Places a hold for gift cards or passes, which is then ordered like any other.
    #[stored(since = 20)]
    HoldCards(Box<CardHoldRequest>),
    /// Defines, holds or renews a [package](crate::packages).
    #[stored(since = 20)]
    Package(Box<PackageCommand>),
    /// Gives a subscriber other seats at all remaining performances or none, at the price paid. Counts the new orders.
    #[stored(since = 21)]
    MoveSubscriber(Box<SeatMoveRequest>),
    /// Changes the definition of a promo code. Its counters stay, and open holds keep their prices. Idempotent.
    #[stored(since = 15)]
    EditCode(Box<CodeEdit>),
    /// Replaces a performance's quantity limits. Holds and sold tickets count toward them and keep their prices.
    /// Idempotent.
    #[stored(since = 17, fields = 2)]
    LimitQuantities {
        /// The performance, which already has the terms that the limits refer to.
        performance: PerformanceId,
        /// The limits. Those of tiers and add-ons that the terms lack are ignored.
        limits: QuantityLimits,
    },
    /// Sets a performance's own [capacity and withheld tickets](crate::capacity). Freed tickets go to its waitlist first.
    #[stored(since = 22)]
    SetCapacity(Box<CapacityChange>),
    /// Cancels tickets with a chosen refund, or refunds chosen tickets.
    #[stored(since = 15)]
    Refund(Box<RefundCommand>),
    /// Books or updates [orders that another system sold](crate::imported_orders). A repeat creates nothing twice.
    #[stored(since = 18)]
    ImportOrders(Box<ImportBatch>),
    /// Undoes some of an import's untouched orders. Repeat it until the import's status is `Undone`.
    #[stored(since = 18, fields = 2)]
    UndoImport {
        /// The import and its venue.
        import: ImportKey,
        /// The acting account or API key.
        by: AccountId,
    },
    /// Changes the number of a hold's standing tickets and reprices it. The hold keeps its expiry time. Idempotent.
    #[stored(since = 17)]
    ResizeHold(Box<HoldResize>),
    /// Stores or resolves a change that a restore discarded.
    #[stored(since = 15)]
    Discarded(DiscardedCommand),
    /// Merges a change from the group that yielded the venue. Idempotent.
    #[stored(since = 20, fields = 2)]
    Merge {
        /// The venue's number.
        venue: u32,
        /// The change.
        step: Box<MergeStep>,
    },
    /// Removes a part of the group's sales, so that the installation can [go live](crate::sandbox).
    #[stored(since = 17)]
    RemoveSandboxSales(RemovalStep),
    /// Books a branch's sales that a restore has lost, even if the venue has since reclaimed the allotment or does not
    /// know the branch. Idempotent.
    #[stored(since = 14)]
    RecoverBranchSales(Box<RecoveredSales>),
    /// Blocks a branch's sales that wait for a card, and releases those that no longer do. Idempotent.
    #[stored(since = 17, fields = 4)]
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
    #[stored(since = 15)]
    CloseSellerPeriod(Box<SellerClosing>),
    /// Like [`Command::ReopenSales`], for one venue.
    #[stored(since = 14, fields = 1)]
    ReopenSales {
        /// The venue's number.
        venue: u32,
    },
    /// Records or reverses money that concerns no order, such as a payout. Idempotent.
    #[stored(since = 15)]
    Statement(Box<StatementCommand>),
    /// Issues, imports or changes gift cards and passes.
    #[stored(since = 20)]
    Card(Box<CardCommand>),
    /// Refunds into a new card instead of money. Parts that cards paid return to those cards.
    #[stored(since = 20, fields = 2)]
    RefundToCredit {
        /// The cancellation or refund.
        source: Box<CreditSource>,
        /// Generates the new card's code.
        secret: Secret,
    },
    /// Takes back a bank payment that was recorded by mistake. Issued tickets stay valid.
    #[stored(since = 20)]
    ReversePayment(Box<PaymentReversal>),
    /// Records that all [payable debts](crate::Order::payable_debts) of a purchase were paid without the gateway or a
    /// till. Counts them.
    #[stored(since = 22)]
    MarkRefundsPaid(Box<RefundsPayment>),
    /// Takes a payment for an invoice or bank transfer at a till, or pays out owed refunds, and issues a receipt.
    #[stored(since = 20)]
    SettleAtTill(Box<TillSettlement>),
    /// Makes or quotes a till's trade that has several orders, a package or cards. Returns its last receipt. The caller
    /// must check that all items have the same seller.
    #[stored(since = 20)]
    TradeAtTill(Box<TillBasket>),
    /// Stores contact details with a reservation or a sale at a venue's own box office.
    #[stored(since = 21, fields = 2)]
    WithContact {
        /// The command that reserves or sells.
        command: Box<Command>,
        /// The customer's details.
        contact: ContactInput,
    },
    /// Replaces a customer's contact details, and counts the changed records.
    #[stored(since = 21)]
    CorrectContact(Box<ContactCorrection>),
    /// Like [`WithContact`](Self::WithContact), for a customer that the clerk picked. They provide an empty name and e-mail
    /// address.
    #[stored(since = 22, fields = 3)]
    WithCustomer {
        /// The command that reserves or sells.
        command: Box<Command>,
        /// A customer of the performance's seller and venue.
        customer: CustomerId,
        /// The details to replace.
        contact: ContactInput,
    },
    /// Changes, merges or erases a [customer](crate::customers).
    #[stored(since = 22)]
    Customer(Box<CustomerCommand>),
    /// Gives an account's records at a venue its new e-mail address. Idempotent.
    #[stored(since = 22)]
    ChangeAccountEmail(Box<AccountEmailChange>),
}

impl ExtendedCommand {
    /// Returns the partition whose group handles the command, like [`Command::partition`].
    #[must_use]
    pub fn partition(&self) -> Option<u32> {
        match self {
            Self::WithCreator { office, .. } => Some(office.partition()),
            Self::Statement(command) => Some(command.venue),
            Self::Card(command) => Some(command.venue),
            Self::RefundToCredit { source, .. } => Some(source.order().partition()),
            Self::ResizeHold(resize) => Some(resize.repricing.hold.partition()),
            Self::Discarded(command) => Some(command.venue()),
            Self::RemoveSandboxSales(_) | Self::DecideMove { .. } => None,
            Self::Recovery(command) => Some(command.venue()),
            Self::ReportOpenCards { branch, .. } => Some(branch.venue()),
            Self::RecoverBranchSales(sales) => Some(sales.branch.venue()),
            Self::CloseSellerPeriod(closing) => Some(closing.period.venue.partition()),
            Self::Refund(command) => Some(command.order().partition()),
            Self::ImportOrders(batch) => Some(batch.import.venue),
            Self::UndoImport { import, .. } => Some(import.venue),
            Self::OfferCards { performance, .. } => Some(performance.partition()),
            Self::HoldCards(request) => Some(request.product.partition()),
            Self::Package(command) => Some(command.package.partition()),
            Self::EditCode(edit) => Some(edit.partition),
            Self::LimitQuantities { performance, .. } => Some(performance.partition()),
            Self::SetCapacity(change) => Some(change.performance.partition()),
            Self::CorrectAnswers(correction) => Some(correction.order.partition()),
            Self::NameTickets(change) => Some(change.venue),
            Self::MoveSubscriber(request) => Some(request.order.partition()),
            Self::TransferTickets(transfer) => Some(transfer.order.partition()),
            Self::WithCampaign { command, .. }
            | Self::WithContact { command, .. }
            | Self::WithCustomer { command, .. } => command.partition(),
            Self::CorrectContact(correction) => Some(correction.venue),
            Self::Customer(command) => Some(command.venue()),
            Self::ChangeAccountEmail(change) => Some(change.venue),
            Self::Order(placement) => Some(placement.seats.partition()),
            Self::JoinHolds { holds, .. } => holds.first().map(|(hold, _secret)| hold.partition()),
            Self::OrderHolds(request) => request.holds.first().map(|entry| entry.hold.partition()),
            Self::AddGuests(addition) => Some(addition.performance.partition()),
            Self::IssuePaymentLink(request) => Some(request.reservation.partition()),
            Self::RecordPayment(payment) => Some(payment.order.partition()),
            Self::ReversePayment(reversal) => Some(reversal.order.partition()),
            Self::MarkRefundsPaid(payment) => Some(payment.order.partition()),
            Self::TradeAtTill(request) => Some(request.till.partition()),
            Self::SettleAtTill(settlement) => Some(settlement.till.partition()),
            Self::Invoice(request) => Some(request.document.order.partition()),
            Self::PauseSales { venue, .. }
            | Self::RecordSellers { venue, .. }
            | Self::AdoptPurchase { venue, .. }
            | Self::Merge { venue, .. }
            | Self::ReopenSales { venue } => Some(*venue),
        }
    }

    /// Returns the command to submit instead if the group's feature level is too low for this one.
    #[must_use]
    pub fn fallback(&self) -> Option<Command> {
        match self {
            Self::Invoice(request) => request.fallback(),
            Self::WithCampaign { command, .. } => Some(Command::clone(command)),
            Self::Order(placement) => Some(OrderPlacement::clone(placement).into_base_command()),
            Self::CloseSellerPeriod(closing) => {
                closing.guest.is_none().then(|| Command::ClosePeriod(Box::new(closing.period.clone())))
            }
            Self::WithCreator { office, command, .. } => {
                Some(Command::Office(*office, Box::new(OfficeCommand::Member(command.clone()))))
            }
            Self::PauseSales { .. }
            | Self::RecordSellers { .. }
            | Self::Statement(_)
            | Self::RecoverBranchSales(_)
            | Self::ReportOpenCards { .. }
            | Self::CorrectAnswers(_)
            | Self::NameTickets(_)
            | Self::TransferTickets(_)
            | Self::MoveSubscriber(_)
            | Self::RecordPayment(_)
            | Self::ReversePayment(_)
            | Self::MarkRefundsPaid(_)
            | Self::SettleAtTill(_)
            | Self::TradeAtTill(_)
            | Self::WithContact { .. }
            | Self::CorrectContact(_)
            | Self::WithCustomer { .. }
            | Self::Customer(_)
            | Self::ChangeAccountEmail(_)
            | Self::DecideMove { .. }
            | Self::OfferCards { .. }
            | Self::HoldCards(_)
            | Self::Package(_)
            | Self::EditCode(_)
            | Self::LimitQuantities { .. }
            | Self::SetCapacity(_)
            | Self::Refund(_)
            | Self::Card(_)
            | Self::RefundToCredit { .. }
            | Self::ImportOrders(_)
            | Self::UndoImport { .. }
            | Self::ResizeHold(_)
            | Self::JoinHolds { .. }
            | Self::OrderHolds(_)
            | Self::AddGuests(_)
            | Self::IssuePaymentLink(_)
            | Self::Discarded(_)
            | Self::RemoveSandboxSales(_)
            | Self::AdoptPurchase { .. }
            | Self::Merge { .. }
            | Self::Recovery(_)
            | Self::ReopenSales { .. } => None,
        }
    }

    /// If the command erases personal data, returns the command that repeats the erasure after a restore. Archives
    /// keep that command forever, so it must contain no personal data.
    #[must_use]
    pub fn erasure_to_repeat(&self) -> Option<Self> {
        match self {
            Self::Package(command) => matches!(command.action, PackageAction::Erase(_)).then(|| self.clone()),
            Self::Customer(command) => {
                matches!(command.action, CustomerAction::Erase { .. }).then(|| self.clone())
            }
            Self::NameTickets(change) => change.erasures().map(Box::new).map(Self::NameTickets),
            Self::WithCreator { .. }
            | Self::Order(_)
            | Self::WithCampaign { .. }
            | Self::Invoice(_)
            | Self::CloseSellerPeriod(_)
            | Self::PauseSales { .. }
            | Self::RecordSellers { .. }
            | Self::Statement(_)
            | Self::RecoverBranchSales(_)
            | Self::ReportOpenCards { .. }
            | Self::CorrectAnswers(_)
            | Self::TransferTickets(_)
            | Self::MoveSubscriber(_)
            | Self::RecordPayment(_)
            | Self::ReversePayment(_)
            | Self::MarkRefundsPaid(_)
            | Self::SettleAtTill(_)
            | Self::TradeAtTill(_)
            | Self::WithContact { .. }
            | Self::CorrectContact(_)
            | Self::WithCustomer { .. }
            | Self::ChangeAccountEmail(_)
            | Self::DecideMove { .. }
            | Self::OfferCards { .. }
            | Self::HoldCards(_)
            | Self::EditCode(_)
            | Self::LimitQuantities { .. }
            | Self::SetCapacity(_)
            | Self::Refund(_)
            | Self::Card(_)
            | Self::RefundToCredit { .. }
            | Self::ImportOrders(_)
            | Self::UndoImport { .. }
            | Self::ResizeHold(_)
            | Self::JoinHolds { .. }
            | Self::OrderHolds(_)
            | Self::AddGuests(_)
            | Self::IssuePaymentLink(_)
            | Self::Discarded(_)
            | Self::RemoveSandboxSales(_)
            | Self::AdoptPurchase { .. }
            | Self::Merge { .. }
            | Self::Recovery(_)
            | Self::ReopenSales { .. } => None,
        }
    }
}

/// The result of a successful [`ExtendedCommand`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ExtendedOutcome {
    /// An outcome that a [`Command`] can have, too.
    #[stored(since = 13)]
    Base(Outcome),
    /// The verdict for each row of each order of an [`ImportBatch`].
    #[stored(since = 18)]
    OrdersImported(Vec<Vec<RowVerdict>>),
    /// The result of [`ExtendedCommand::OrderHolds`].
    #[stored(since = 20)]
    BasketOrdered(PlacedBasket),
    /// The orders that [`ExtendedCommand::AddGuests`] booked.
    #[stored(since = 22)]
    GuestsAdded(Vec<OrderId>),
    /// The card after a [`CardCommand`].
    #[stored(since = 20)]
    Card(Box<CardState>),
    /// Whether each card of an import was added, or each card of a corrected import was updated.
    #[stored(since = 20)]
    CardsImported(Vec<bool>),
    /// The decision about a migration that is now in force.
    #[stored(since = 20)]
    MoveDecided(MoveDecision),
    /// The amounts of a [`TillBasket`] that was only quoted.
    #[stored(since = 20)]
    TillQuote(Box<BasketAmounts>),
    /// The package that was created or replaced.
    #[stored(since = 20)]
    PackageSaved(PackageId),
    /// The holds of a complete set.
    #[stored(since = 20)]
    PackageHeld(Vec<(PerformanceId, PlacedHold)>),
    /// The import after one step of its undo.
    #[stored(since = 18)]
    ImportUndone(Box<ImportRecord>),
    /// The balance of each card that was written off.
    #[stored(since = 21)]
    CardsWrittenOff(Vec<Money>),
    /// See [`CustomerOutcome`].
    #[stored(since = 22)]
    Customer(CustomerOutcome),
}

/// The reason why an [`ExtendedCommand`] was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum ExtendedRefusal {
    /// A refusal that a [`Command`] can get, too.
    #[error(transparent)]
    #[stored(since = 13)]
    Base(Refusal),
    /// The invoice would lack required content, so no number was used.
    #[error("the invoice lacks required content")]
    #[stored(since = 15)]
    IncompleteInvoice(Vec<MissingContent>),
    /// A payment's value date is in the future, or more than 90 days before its order.
    #[error("the value date is in the future or long before the order")]
    #[stored(since = 15)]
    InvalidValueDate,
    /// The order cannot store personal data.
    #[error("the order has no buyer, or its buyer asked for erasure")]
    #[stored(since = 17)]
    NoBuyer,
    /// A discarded change cannot be adopted.
    #[error(transparent)]
    #[stored(since = 15)]
    Discarded(DiscardedRefusal),
    /// A product fails [`CardProduct::check`] or [`CardProduct::can_replace`].
    #[error("the gift card or pass is invalid")]
    #[stored(since = 20)]
    InvalidCardProduct,
    /// A creator was given for a command that creates nothing.
    #[error("only a new office member can have a creator")]
    #[stored(since = 13)]
    UnexpectedCreator,
    /// A campaign was given for a command that places no order.
    #[error("only an online order can have a campaign")]
    #[stored(since = 18)]
    UnexpectedCampaign,
    /// A closing has too many [start times](SellerClosing::starts).
    #[error("the period has more than 20,000 performances; close it in shorter parts")]
    #[stored(since = 15)]
    PeriodTooLong,
    /// See [`BasketRefusal`].
    #[error(transparent)]
    #[stored(since = 20)]
    Basket(BasketRefusal),
    /// See [`CapacityRefusal`].
    #[error(transparent)]
    #[stored(since = 22)]
    Capacity(CapacityRefusal),
    /// See [`StatementRefusal`].
    #[error(transparent)]
    #[stored(since = 15)]
    Statement(StatementRefusal),
    /// See [`PackageRefusal`].
    #[error(transparent)]
    #[stored(since = 20)]
    Package(PackageRefusal),
    /// See [`SeatMoveRefusal`].
    #[error(transparent)]
    #[stored(since = 21)]
    SeatMove(SeatMoveRefusal),
    /// See [`ImportRefusal`].
    #[error(transparent)]
    #[stored(since = 18)]
    Import(ImportRefusal),
    /// A card cannot pay or be changed.
    #[error("{reason}")]
    #[stored(since = 20, fields = 2)]
    Card {
        /// The card's position in the payment or import.
        index: u16,
        /// The reason.
        reason: CardRefusal,
    },
    /// The amount of a payment reversal is not between 1 and this maximum, in minor units.
    #[error("at most {0} minor units of the recorded payments can be reversed")]
    #[stored(since = 20)]
    InvalidReversal(i64),
    /// See [`InvalidContact`].
    #[error(transparent)]
    #[stored(since = 21)]
    Contact(InvalidContact),
    /// See [`CustomerRefusal`].
    #[error(transparent)]
    #[stored(since = 22)]
    Customer(CustomerRefusal),
    /// See [`NamingRefusal`].
    #[error(transparent)]
    #[stored(since = 22)]
    Naming(NamingRefusal),
    /// The orders that [`MergeStep::CheckOrders`] found unadoptable, usually because their seats are taken.
    #[error("some orders of the purchase cannot be adopted")]
    #[stored(since = 21)]
    OrdersClash(Vec<OrderId>),
}

marquee_schema::extends!(ExtendedOutcome: Outcome, ExtendedRefusal: Refusal);

/// The result of an [`ExtendedCommand`].
pub type ExtendedResult = Result<ExtendedOutcome, ExtendedRefusal>;

/// The response to an [`ExtendedCommand`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 13, fields = 2)]
pub struct ExtendedAnswer {
    /// See [`Answer::index`].
    pub index: u64,
    /// The outcome or refusal.
    pub result: ExtendedResult,
}

impl Extends for ExtendedAnswer {
    type Base = Answer;

    fn from_base(Answer { index, result }: Answer) -> Self {
        Self { index, result: Extends::from_base(result) }
    }

    fn into_base(self) -> Result<Answer, Self> {
        let Self { index, result } = self;
        result.into_base().map(|result| Answer { index, result }).map_err(|result| Self { index, result })
    }
}
