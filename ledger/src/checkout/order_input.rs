//! The input of an online order, from the services to the ledger's rules.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::{Command, HoldRequest, OrderRequest, PaymentChoice, Secret};
use crate::ids::HoldId;
use crate::orders::order::Buyer;
use crate::orders::supplement::OrderSupplement;
use crate::reports::campaigns::Campaign;
use crate::waiting_room::RoomPass;

/// Everything that is needed to place an order.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 5)]
pub struct NewOrder {
    /// The seats to order.
    pub seats: OrderSeats,
    /// Ignored for an exchange, which keeps the old order's buyer.
    pub buyer: Buyer,
    /// The payment method, and the total that the buyer expects.
    pub payment: PaymentChoice,
    /// The campaign that the buyer came from. Ignored for an exchange.
    pub campaign: Option<Box<Campaign>>,
    /// Further data to store with the order. Ignored for an exchange.
    #[serde(rename = "extension")]
    pub supplement: OrderSupplement,
    /// The [attendees](crate::tickets::attendees) in the order of the tickets. Ignored for an exchange.
    #[stored(since = 22)]
    #[serde(default)]
    pub names: Vec<String>,
}

/// The source of an order's seats.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum OrderSeats {
    /// The seats of an existing hold.
    #[stored(since = 20, fields = 2)]
    Held {
        /// Unique id of the hold.
        hold: HoldId,
        /// The hold's secret, which the order inherits.
        secret: Secret,
    },
    /// Seats that are held and ordered in one step.
    #[stored(since = 20, fields = 2)]
    New {
        /// The seats to hold.
        request: Box<HoldRequest>,
        /// The verified pass of a waiting room.
        pass: Option<RoomPass>,
    },
}

impl NewOrder {
    /// Creates a placement without optional data.
    #[must_use]
    pub fn new(seats: OrderSeats, buyer: Buyer, payment: PaymentChoice) -> Self {
        Self {
            seats,
            buyer,
            payment,
            campaign: None,
            supplement: OrderSupplement::default(),
            names: Vec::new(),
        }
    }

    /// Returns the shortest command that carries the placement.
    #[must_use]
    pub fn into_command(self) -> Command {
        let Self { seats: _, buyer: _, payment: _, campaign, supplement, names } = &self;
        if campaign.is_some() || !supplement.is_empty() || !names.is_empty() {
            return Command::Order(Box::new(self));
        }
        let Self { seats, buyer, payment, .. } = self;
        match seats {
            OrderSeats::Held { hold, secret } => {
                Command::PlaceOrder(OrderRequest { hold, secret, buyer, payment })
            }
            OrderSeats::New { request, pass } => {
                Command::Buy { hold: *request, buyer, payment }.with_pass(pass)
            }
        }
    }

    /// Decodes a command. Returns `None` unless it is a `PlaceOrder`, a `Buy`, or a `WithPass` that buys.
    pub(crate) fn from_command(command: &Command) -> Option<Self> {
        if let Command::PlaceOrder(request) = command {
            Some(request.clone().into())
        } else if let Command::Buy { hold, buyer, payment } = command {
            let seats = OrderSeats::New { request: Box::new(hold.clone()), pass: None };
            Some(Self::new(seats, buyer.clone(), payment.clone()))
        } else if let Command::WithPass { pass, hold, purchase } = command {
            let (buyer, payment) = purchase.as_deref()?.clone();
            Some(Self::new(
                OrderSeats::New { request: Box::new(hold.clone()), pass: Some(**pass) },
                buyer,
                payment,
            ))
        } else {
            None
        }
    }
}

impl From<OrderRequest> for NewOrder {
    fn from(OrderRequest { hold, secret, buyer, payment }: OrderRequest) -> Self {
        Self::new(OrderSeats::Held { hold, secret }, buyer, payment)
    }
}

impl OrderSeats {
    /// Returns the id of the hold, if it exists before the order.
    #[must_use]
    pub const fn hold(&self) -> Option<HoldId> {
        match self {
            Self::Held { hold, .. } => Some(*hold),
            Self::New { .. } => None,
        }
    }

    /// Returns the request for seats that are not held yet.
    #[must_use]
    pub fn request(&self) -> Option<&HoldRequest> {
        match self {
            Self::Held { .. } => None,
            Self::New { request, .. } => Some(request),
        }
    }

    /// Returns the secret that the order will have.
    #[must_use]
    pub fn secret(&self) -> Secret {
        match self {
            Self::Held { secret, .. } => *secret,
            Self::New { request, .. } => request.secret,
        }
    }

    pub(crate) fn partition(&self) -> u32 {
        match self {
            Self::Held { hold, .. } => hold.partition(),
            Self::New { request, .. } => request.performance.partition(),
        }
    }
}
