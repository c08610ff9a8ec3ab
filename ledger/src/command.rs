//! What can be asked of the ledger, and what it answers.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::calls::Call;
use crate::ids::{AccountId, HallId, HoldId, OfficeId, OrderId, PerformanceId, TicketId};
use crate::layout::{Layout, SeatIndex};
use crate::limits::Limits;
use crate::migration::{Adoption, Standing, Step};
use crate::money::Money;
use crate::office::{OfficeAct, OfficeOutcome};
use crate::order::{Buyer, GatewayAct, OrderStatus, RefundId};
use crate::refusal::Refusal;
use crate::terms::Terms;
use crate::turnover::Clock;

/// A command and, if its sender may repeat it, the key that makes the repetition harmless.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Request {
    /// Without a key the command is applied as often as it arrives; only commands that are idempotent by nature come so.
    pub key: Option<Key>,
    /// What is asked.
    pub command: Command,
}

/// An idempotency key, hashed where the request entered the system.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Key {
    /// Hash of who asked and of the key that they chose.
    pub id: u128,
    /// Hash of what they asked. The same id with another body is refused.
    pub body: u128,
}

/// A secret that proves a guest's right to a hold or an order. Made at random by the node that proposes.
#[derive(Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0)]
pub struct Secret(pub u128);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(..)")
    }
}

/// Who holds seats: limits are counted per holder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
pub enum Holder {
    /// A signed-in customer.
    #[stored(since = 0)]
    Account(AccountId),
    /// A guest, by a hash of their session.
    #[stored(since = 0)]
    Guest(u128),
}

/// What a customer wants to hold.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Selection {
    /// These seats, all or none, each with its concession (index into the terms' concessions).
    #[stored(since = 0)]
    Seats(Vec<(SeatIndex, u8)>),
    /// The best seats side by side, wherever they are.
    #[stored(since = 0)]
    BestAvailable(BestAvailable),
    /// Places in general-admission areas.
    #[stored(since = 0)]
    Areas(Vec<AreaWish>),
}

/// The best seats side by side.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct BestAvailable {
    /// One concession per wanted seat.
    pub concessions: Vec<u8>,
    /// Only in this section of the layout.
    pub section: Option<u16>,
    /// Only at this price category of the layout.
    pub category: Option<u8>,
    /// Whether one of the seats must be an accessible place (its companion seats serve the others).
    pub accessible: bool,
}

/// Places in one area.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct AreaWish {
    /// Index into the layout's areas.
    pub area: u16,
    /// Index into the terms' concessions.
    pub concession: u8,
    /// How many; not 0.
    pub quantity: u16,
}

/// A command.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Command {
    /// Records a version of a hall's layout. Recording the same again changes nothing.
    #[stored(since = 0, fields = 3)]
    DefineLayout {
        /// The hall.
        hall: HallId,
        /// The version; another layout under a version that exists is refused.
        version: u32,
        /// The layout.
        layout: Layout,
    },
    /// Puts a performance on sale.
    #[stored(since = 0, fields = 2)]
    OpenPerformance {
        /// Its id, made by the catalog.
        performance: PerformanceId,
        /// Its terms.
        terms: Terms,
    },
    /// Changes the terms of a performance: prices, times, limits, or the layout version. Refused with
    /// [`Refusal::SeatsInUse`] when a seat that is held, booked or killed would vanish or move.
    #[stored(since = 0, fields = 2)]
    AmendPerformance {
        /// Which.
        performance: PerformanceId,
        /// All its terms from then on; orders keep what they were bought under.
        terms: Terms,
        /// Whether categories and concessions keep their numbers once there are holds or orders, which refer to them. Of level 5.
        #[stored(since = 5)]
        #[serde(default)]
        keeps_kinds: bool,
    },
    /// Removes a performance that never had an order.
    #[stored(since = 0, fields = 1)]
    WithdrawPerformance {
        /// Which.
        performance: PerformanceId,
    },
    /// Calls a performance off: nothing more is sold, holds lapse, and the outbox asks for [`Command::CancelOrders`].
    #[stored(since = 0, fields = 2)]
    CancelPerformance {
        /// Which.
        performance: PerformanceId,
        /// Told to the buyers.
        reason: String,
    },
    /// Cancels and fully refunds the next orders of a cancelled performance. Repeated until none is left.
    #[stored(since = 0, fields = 2)]
    CancelOrders {
        /// Which performance.
        performance: PerformanceId,
        /// How many orders at the most.
        limit: u32,
    },
    /// Takes free seats out of sale.
    #[stored(since = 0, fields = 3)]
    Kill {
        /// Of which performance.
        performance: PerformanceId,
        /// Which seats, all or none.
        seats: Vec<SeatIndex>,
        /// Why.
        reason: String,
    },
    /// Puts killed seats back on sale.
    #[stored(since = 0, fields = 2)]
    Revive {
        /// Of which performance.
        performance: PerformanceId,
        /// Which seats, all or none.
        seats: Vec<SeatIndex>,
    },
    /// Keeps seats for a customer.
    #[stored(since = 0)]
    Hold(HoldRequest),
    /// Gives a hold's seats back.
    #[stored(since = 0, fields = 2)]
    ReleaseHold {
        /// Which.
        hold: HoldId,
        /// Its secret.
        secret: Secret,
    },
    /// Lets a hold last longer, once.
    #[stored(since = 0, fields = 2)]
    ExtendHold {
        /// Which.
        hold: HoldId,
        /// Its secret.
        secret: Secret,
    },
    /// Frees the seats of holds that have lapsed by now.
    #[stored(since = 0, fields = 1)]
    ExpireHolds {
        /// How many holds at the most.
        limit: u32,
    },
    /// Orders what a hold keeps.
    #[stored(since = 0)]
    PlaceOrder(OrderRequest),
    /// Holds and orders in one step; if either is refused, nothing happens.
    #[stored(since = 0, fields = 3)]
    Buy {
        /// What to hold.
        hold: HoldRequest,
        /// Who buys. The order's secret is the hold's.
        buyer: Buyer,
        /// How they pay.
        payment: PaymentChoice,
    },
    /// What the gateway said of an order's payment. Idempotent by nature: webhooks, answers and polls may all say it.
    #[stored(since = 0, fields = 2)]
    SettlePayment {
        /// Which order.
        order: OrderId,
        /// What became of the payment.
        result: PaymentResult,
    },
    /// Cancels tickets of an order.
    #[stored(since = 0, fields = 4)]
    CancelTickets {
        /// Which order.
        order: OrderId,
        /// Which tickets; none named means all live ones.
        tickets: Vec<TicketId>,
        /// On what ground, which decides what comes back.
        ground: CancelGround,
        /// Why, in the words of who asks.
        reason: String,
        /// Who did it, if it was not the buyer. Of level 2.
        #[stored(since = 2)]
        #[serde(default)]
        by: Option<AccountId>,
    },
    /// Pays money back while the tickets stay valid.
    #[stored(since = 0, fields = 3)]
    RefundOrder {
        /// Which order.
        order: OrderId,
        /// Minor units; without it, all that has not been refunded.
        amount: Option<i64>,
        /// Why.
        reason: String,
        /// Who did it, if it was not the buyer. Of level 2.
        #[stored(since = 2)]
        #[serde(default)]
        by: Option<AccountId>,
    },
    /// What the gateway said of a refund. Idempotent by nature.
    #[stored(since = 0, fields = 3)]
    SettleRefund {
        /// Which order.
        order: OrderId,
        /// Which of its refunds.
        refund: RefundId,
        /// Whether the money went back; if not, why.
        result: Result<(), String>,
    },
    /// Offers a ticket to another person, instead of who it was offered to before; its earlier code admits nobody any more.
    #[stored(since = 0, fields = 2)]
    TransferTicket {
        /// Which ticket.
        ticket: TicketId,
        /// Who has it once they accept.
        to: Buyer,
    },
    /// Removes what names a person from orders; the money records stay.
    #[stored(since = 0, fields = 2)]
    Anonymise {
        /// Which orders.
        orders: Vec<OrderId>,
        /// Whose account is gone: what others have in the same orders stays. Without it, everyone is removed.
        #[serde(default)]
        account: Option<AccountId>,
    },
    /// Takes tasks off the outbox that have been carried out and need no other record.
    #[stored(since = 0, fields = 1)]
    FinishTasks {
        /// Their numbers. Those that are gone already are passed over.
        tasks: Vec<u64>,
    },
    /// A step of a venue's move to another group.
    #[stored(since = 0)]
    Transfer(Box<Step>),
    /// Takes a ticket that is on offer; who offered it has never seen the code that it has from then on.
    #[stored(since = 0, fields = 4)]
    AcceptTicket {
        /// Which ticket.
        ticket: TicketId,
        /// The serial that it had when it was offered: an offer is accepted once, and not after another was made.
        serial: u32,
        /// Who has it from then on. The order's buyer has it as if it had never been given away.
        holder: Buyer,
        /// Proves a guest's right to it.
        secret: Secret,
    },
    /// Takes an offer back: who made it has the ticket, with a code that nobody has seen.
    #[stored(since = 0, fields = 1)]
    CallBackTicket {
        /// Which ticket.
        ticket: TicketId,
    },
    /// Sets what the group allows and remembers, from the next entry on. Of level 1.
    #[stored(since = 1)]
    SetLimits(Limits),
    /// Has everybody written to who has valid tickets of a performance that was moved. Of level 4.
    #[stored(since = 4, fields = 2)]
    Announce {
        /// Which.
        performance: PerformanceId,
        /// When it was to begin before, in milliseconds since 1970.
        from_ms: u64,
    },
    /// What was done with an order's money at the gateway itself, as it stands there. Idempotent by nature. Of level 5.
    #[stored(since = 5, fields = 5)]
    NoteAtGateway {
        /// Which order.
        order: OrderId,
        /// The gateway's name for the payment.
        intent: String,
        /// Its name for what was done.
        name: String,
        /// Minor units of the order's currency.
        amount: i64,
        /// What became of it.
        act: GatewayAct,
    },
    /// Takes in an order that only a replica had whose state was not the majority's: it gets its places or its money back.
    /// Of level 1.
    #[stored(since = 1)]
    Restore(Box<Adoption>),
    /// Begins a performance's [`Turnover`](crate::turnover::Turnover), or goes on with it: counts the next orders that were
    /// placed before. Repeated until none is left. One that was begun by another clock begins again. Of level 5.
    #[stored(since = 5, fields = 3)]
    CountTurnover {
        /// Which.
        performance: PerformanceId,
        /// What the venue's clocks show.
        clock: Clock,
        /// How many orders at the most.
        limit: u32,
    },
    /// Keeps what a gateway said of an order's money. Idempotent by nature. Of level 6.
    #[stored(since = 6, fields = 2)]
    NoteCall {
        /// Which order.
        order: OrderId,
        /// What it said.
        call: Call,
    },
    /// Gives orders that a guest placed to the account of who has proved the guest's address. Those that have an account, or another
    /// address by then, stay as they are. Of level 6.
    #[stored(since = 6, fields = 3)]
    JoinAccount {
        /// Which orders.
        orders: Vec<OrderId>,
        /// The address.
        email: String,
        /// Whose they are from then on. The guest's secret goes on proving a right to them.
        account: AccountId,
    },
    /// Notes that the buyer of an order comes although the start was moved. Of level 6.
    #[stored(since = 6, fields = 1)]
    NoteComing {
        /// Which order.
        order: OrderId,
    },
    /// The same as [`CancelTickets`](Self::CancelTickets); the order keeps who did it and why also when nothing comes back.
    /// Of level 6.
    #[stored(since = 6)]
    Cancel(Cancellation),
    /// Gives an order another name or address. Its link and the codes of its tickets are other ones from then on, tickets that were on
    /// offer are not any more, and the buyer is written the tickets. What was given away stays as it is. Of level 6.
    #[stored(since = 6)]
    ChangeBuyer(BuyerChange),
    /// Keeps an order's places for two more minutes from now, since its payment waits for its turn at the gateway; but no longer than
    /// half an hour after the order. Of level 6.
    #[stored(since = 6, fields = 1)]
    AwaitTurn {
        /// Which order.
        order: OrderId,
    },
    /// Adds to how often a performance's seat map was seen, if its turnover is counted. Of level 6.
    #[stored(since = 6, fields = 2)]
    CountViews {
        /// Whose seat map.
        performance: PerformanceId,
        /// How many views were not counted before.
        views: u32,
    },
    /// Something is done at a box office. Of level 7.
    #[stored(since = 7, fields = 2)]
    Office(OfficeId, Box<OfficeAct>),
}

impl Command {
    /// The number of the venue that it is about; none for one that is about the group at hand. Whoever names several orders
    /// names those of one venue.
    #[must_use]
    pub fn partition(&self) -> Option<u32> {
        Some(match self {
            Self::DefineLayout { hall, .. } => hall.partition(),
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
            | Self::Hold(HoldRequest { performance, .. })
            | Self::Buy { hold: HoldRequest { performance, .. }, .. } => performance.partition(),
            Self::ReleaseHold { hold, .. } | Self::ExtendHold { hold, .. } => hold.partition(),
            Self::PlaceOrder(order) => order.hold.partition(),
            Self::SettlePayment { order, .. }
            | Self::CancelTickets { order, .. }
            | Self::RefundOrder { order, .. }
            | Self::SettleRefund { order, .. }
            | Self::NoteAtGateway { order, .. }
            | Self::NoteCall { order, .. }
            | Self::NoteComing { order }
            | Self::AwaitTurn { order }
            | Self::Cancel(Cancellation { order, .. })
            | Self::ChangeBuyer(BuyerChange { order, .. }) => order.partition(),
            Self::TransferTicket { ticket, .. }
            | Self::AcceptTicket { ticket, .. }
            | Self::CallBackTicket { ticket } => ticket.partition(),
            Self::Office(office, _act) => office.partition(),
            Self::Restore(lost) => lost.order.performance.partition(),
            Self::Anonymise { orders, .. } | Self::JoinAccount { orders, .. } => {
                return orders.first().map(|order| order.partition());
            }
            Self::ExpireHolds { .. } | Self::FinishTasks { .. } | Self::Transfer(_) | Self::SetLimits(_) => {
                return None;
            }
        })
    }
}

/// The command [`Command::Hold`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct HoldRequest {
    /// Of which performance.
    pub performance: PerformanceId,
    /// For whom.
    pub holder: Holder,
    /// What.
    pub selection: Selection,
    /// Proves the right to the hold.
    pub secret: Secret,
}

/// The command [`Command::PlaceOrder`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct OrderRequest {
    /// Which hold.
    pub hold: HoldId,
    /// The hold's secret; it becomes the order's.
    pub secret: Secret,
    /// Who buys.
    pub buyer: Buyer,
    /// How they pay.
    pub payment: PaymentChoice,
}

/// The command [`Command::Cancel`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 5)]
pub struct Cancellation {
    /// Which order.
    pub order: OrderId,
    /// Which tickets; none named means all live ones.
    pub tickets: Vec<TicketId>,
    /// On what ground, which decides what comes back.
    pub ground: CancelGround,
    /// Why, in the words of who asks.
    pub reason: String,
    /// Who did it, if it was not the buyer.
    pub by: Option<AccountId>,
}

/// The command [`Command::ChangeBuyer`].
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 5)]
pub struct BuyerChange {
    /// Which order.
    pub order: OrderId,
    /// Who has it from then on.
    pub buyer: Buyer,
    /// Proves a guest's right to it from then on.
    pub secret: Secret,
    /// Why, in the words of who does it.
    pub reason: String,
    /// Who does it, if it is not the buyer.
    pub by: Option<AccountId>,
}

/// How a customer pays.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct PaymentChoice {
    /// Which gateway, by name.
    pub gateway: String,
    /// The gateway's token for the means of payment; never card data.
    pub method: String,
    /// Where the gateway sends the customer back to; the order's id is appended. It is part of what the gateway is asked,
    /// so that every home asks the same.
    #[serde(default)]
    pub return_url: String,
    /// Who sells: the party of the contract, as the buyer was told. Of level 5.
    #[stored(since = 5)]
    #[serde(default)]
    pub seller: String,
}

/// What became of a payment.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PaymentResult {
    /// The gateway works on it.
    #[stored(since = 0, fields = 1)]
    Processing {
        /// The gateway's name for the payment.
        intent: String,
    },
    /// The customer must do something first.
    #[stored(since = 0, fields = 2)]
    ActionRequired {
        /// The gateway's name for the payment.
        intent: String,
        /// Where they do it.
        url: String,
    },
    /// The money is ours.
    #[stored(since = 0, fields = 2)]
    Captured {
        /// The gateway's name for the payment.
        intent: String,
        /// Minor units of the order's currency.
        amount: i64,
    },
    /// There will be no money.
    #[stored(since = 0, fields = 2)]
    Declined {
        /// A stable word for the cause.
        code: String,
        /// For the customer.
        message: String,
    },
}

/// On what ground tickets are cancelled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum CancelGround {
    /// The buyer's wish: the order's refund policy decides, and refuses after its time.
    #[stored(since = 0)]
    Buyer,
    /// The seller's decision: everything comes back, at any time.
    #[stored(since = 0)]
    Seller,
}

/// What the ledger answers, and where in the journal it says so.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Answer {
    /// The log index of the entry that gave this answer first.
    pub index: u64,
    /// What came of the command.
    pub result: Result<Outcome, Refusal>,
}

/// What came of a command that was not refused.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Outcome {
    /// It is so; there is nothing to tell.
    #[stored(since = 0)]
    Done,
    /// A hold was made.
    #[stored(since = 0)]
    Held(Held),
    /// A hold lasts until this instant (milliseconds since 1970).
    #[stored(since = 0, fields = 1)]
    Extended {
        /// When it lapses.
        expires_at_ms: u64,
    },
    /// This many were treated; fewer than the limit means that none is left.
    #[stored(since = 0, fields = 1)]
    Treated {
        /// How many.
        count: u32,
    },
    /// An order was placed.
    #[stored(since = 0, fields = 3)]
    Ordered {
        /// The order.
        order: OrderId,
        /// Its status: awaiting payment, or booked at once when it costs nothing.
        status: OrderStatus,
        /// What it costs.
        total: Money,
    },
    /// A payment was taken note of.
    #[stored(since = 0, fields = 1)]
    Settled {
        /// The order's status after it.
        status: OrderStatus,
    },
    /// Tickets were cancelled, or money is on its way back.
    #[stored(since = 0, fields = 2)]
    Refunding {
        /// Which refund of the order; none if nothing comes back.
        refund: Option<RefundId>,
        /// What comes back.
        amount: Money,
    },
    /// A ticket is on offer, was accepted or was called back.
    #[stored(since = 0, fields = 1)]
    Transferred {
        /// The serial that its valid code carries.
        serial: u32,
    },
    /// A step of a move was done; the venue stands so.
    #[stored(since = 0)]
    Stands(Standing),
    /// Something was done at a box office.
    #[stored(since = 7)]
    Office(Box<OfficeOutcome>),
}

/// What a hold keeps.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Held {
    /// The hold.
    pub hold: HoldId,
    /// Its places, in order of seat and area.
    pub places: Vec<PricedPlace>,
    /// When it lapses, in milliseconds since 1970.
    pub expires_at_ms: u64,
    /// What it costs.
    pub total: Money,
}

/// A place and what it costs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct PricedPlace {
    /// Where.
    pub place: Place,
    /// Index into the layout's categories.
    pub category: u8,
    /// Index into the terms' concessions.
    pub concession: u8,
    /// Minor units.
    pub price: i64,
}

/// A numbered seat, or one admission to an area.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum Place {
    /// A numbered seat.
    #[stored(since = 0)]
    Seat(SeatIndex),
    /// One admission to the area at this index of the layout.
    #[stored(since = 0)]
    Area(u16),
}
