//! The kinds of purchase, the actions, and the cells that combine them.
//!
//! A variant that is missing from [`KINDS`] or [`ACTIONS`] is never constructed, which the compiler reports.

use marquee_ledger::OrderKind;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Single,
    Basket,
    BasketWithCard,
    Series,
    ChosenSet,
    GiftCard,
    Imported,
}

pub(super) const KINDS: [Kind; 7] = [
    Kind::Single,
    Kind::Basket,
    Kind::BasketWithCard,
    Kind::Series,
    Kind::ChosenSet,
    Kind::GiftCard,
    Kind::Imported,
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Find,
    View,
    Resend,
    Export,
    CorrectBuyer,
    TransferByBuyer,
    TransferByStaff,
    Exchange,
    RefundItem,
    RefundRemaining,
    CreditRemaining,
    CancelPerformance,
    MovePerformance,
    Scan,
    Erase,
    CorrectContact,
    AddDate,
    Swap,
    MoveSeats,
    ChangeName,
    ForbidTransfers,
}

const ACTIONS: [Action; 21] = [
    Action::Find,
    Action::View,
    Action::Resend,
    Action::Export,
    Action::CorrectBuyer,
    Action::TransferByBuyer,
    Action::TransferByStaff,
    Action::Exchange,
    Action::RefundItem,
    Action::RefundRemaining,
    Action::CreditRemaining,
    Action::CancelPerformance,
    Action::MovePerformance,
    Action::Scan,
    Action::Erase,
    Action::CorrectContact,
    Action::AddDate,
    Action::Swap,
    Action::MoveSeats,
    Action::ChangeName,
    Action::ForbidTransfers,
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Payment {
    Online,
    /// Online, through a payment link from a till.
    Link,
    Cash,
    /// An invoice from a till, which is still unpaid.
    Invoice,
    GiftCard,
    /// Paid in the system that the order was imported from.
    Elsewhere,
}

/// The definition of a kind of purchase.
pub(super) struct Row {
    /// The product's kind of each item. Items with a performance come first.
    pub(super) items: &'static [OrderKind],
    pub(super) payments: &'static [Payment],
    /// The actions that do not apply, each with a part of the refusal that people get.
    refused: &'static [(Action, &'static str)],
}

impl Kind {
    pub(super) const fn row(self) -> Row {
        use marquee_ledger::OrderKind::{GiftCardSale, SeasonTicket, Tickets};
        const ANY: &[Payment] = &[Payment::Online, Payment::Cash, Payment::Invoice, Payment::GiftCard];
        // A card is sold neither on invoice nor for another card.
        const MONEY: &[Payment] = &[Payment::Online, Payment::Cash];
        match self {
            Self::Single => Row { items: &[Tickets], payments: ANY, refused: &[] },
            Self::Basket => Row { items: &[Tickets; 2], payments: ANY, refused: &[] },
            Self::BasketWithCard => {
                Row { items: &[Tickets, Tickets, GiftCardSale], payments: MONEY, refused: &[] }
            }
            Self::Series | Self::ChosenSet => Row { items: &[SeasonTicket; 3], payments: ANY, refused: &[] },
            Self::Imported => Row { items: &[Tickets], payments: &[Payment::Elsewhere], refused: &[] },
            Self::GiftCard => Row {
                items: &[GiftCardSale],
                payments: MONEY,
                refused: &[
                    (Action::TransferByBuyer, "We cannot show you this ticket"),
                    (Action::TransferByStaff, "cannot be transferred"),
                    (Action::ChangeName, "cannot be changed online"),
                    (Action::ForbidTransfers, "unknown-ticket"),
                    (Action::Exchange, "not possible"),
                    (Action::Swap, "not possible"),
                    (Action::RefundRemaining, "no remaining date"),
                    (Action::CreditRemaining, "no remaining date"),
                    (Action::CancelPerformance, "Not found"),
                    (Action::MovePerformance, "Not found"),
                    (Action::Scan, "forged"),
                ],
            },
        }
    }
}

const _: () = {
    let mut index = 0;
    while index < OrderKind::ALL.len() {
        assert!(has_row(OrderKind::ALL[index]), "a kind of order needs a row in this table");
        index += 1;
    }
};

/// Returns whether a row begins with an item of this kind, so that every action is applied to one.
const fn has_row(kind: OrderKind) -> bool {
    let mut index = 0;
    while index < KINDS.len() {
        if KINDS[index].row().items[0] as usize == kind as usize {
            return true;
        }
        index += 1;
    }
    false
}

impl Action {
    /// Returns whether the action affects all buyers of a performance, so that it needs performances of its own.
    pub(super) const fn changes_performance(self) -> bool {
        matches!(self, Self::CancelPerformance | Self::MovePerformance | Self::AddDate)
    }
}

/// One action on one item of a purchase.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Cell {
    pub(super) kind: Kind,
    pub(super) action: Action,
    /// The item's index.
    pub(super) item: usize,
    pub(super) payment: Payment,
}

/// Cells whose outcome depends on the payment method. They run even if the rotation misses them.
const PINNED: [Cell; 10] = [
    Cell { kind: Kind::Series, action: Action::Swap, item: 1, payment: Payment::Cash },
    Cell { kind: Kind::Series, action: Action::MoveSeats, item: 1, payment: Payment::Cash },
    Cell { kind: Kind::Series, action: Action::MoveSeats, item: 1, payment: Payment::Invoice },
    Cell { kind: Kind::Series, action: Action::CancelPerformance, item: 1, payment: Payment::Cash },
    Cell { kind: Kind::Series, action: Action::RefundRemaining, item: 1, payment: Payment::Online },
    Cell { kind: Kind::Basket, action: Action::RefundItem, item: 1, payment: Payment::Invoice },
    Cell { kind: Kind::Basket, action: Action::RefundItem, item: 1, payment: Payment::Link },
    Cell { kind: Kind::Series, action: Action::Scan, item: 1, payment: Payment::Link },
    Cell { kind: Kind::ChosenSet, action: Action::Erase, item: 0, payment: Payment::Link },
    Cell { kind: Kind::Basket, action: Action::Exchange, item: 1, payment: Payment::Invoice },
];

/// Returns each action on the first and the second item of each kind. Neighboring cells differ in their payment method.
pub(super) fn cells() -> Vec<Cell> {
    let items =
        KINDS.into_iter().flat_map(|kind| (0..kind.row().items.len().min(2)).map(move |item| (kind, item)));
    let mut cells = Vec::new();
    for (line, (kind, item)) in items.enumerate() {
        let payments = kind.row().payments.iter().copied().cycle().skip(line);
        cells.extend(ACTIONS.into_iter().zip(payments).map(|(action, payment)| Cell {
            kind,
            action,
            item,
            payment,
        }));
    }
    // These actions treat all items alike.
    cells.retain(|cell| {
        !matches!(
            cell.action,
            Action::CorrectContact
                | Action::Swap
                | Action::MoveSeats
                | Action::ChangeName
                | Action::ForbidTransfers
        ) || cell.item + 1 == cell.kind.row().items.len().min(2)
    });
    // Only a series has fixed dates, and it gains one as a whole.
    cells.retain(|cell| cell.action != Action::AddDate || (cell.kind == Kind::Series && cell.item == 0));
    // Only the order with a package's debt keeps its buyer, which `season_invoice` tests.
    for cell in cells.iter_mut().filter(|cell| cell.kind.row().items[0].is_in_package()) {
        if (cell.action, cell.payment) == (Action::Erase, Payment::Invoice) {
            cell.payment = Payment::Online;
        }
    }
    for pinned in PINNED {
        if !cells.contains(&pinned) {
            cells.push(pinned);
        }
    }
    cells
}

impl Cell {
    /// Returns a name such as `Series/Exchange/item 2/Cash`.
    pub(super) fn name(self) -> String {
        format!("{:?}/{:?}/item {}/{:?}", self.kind, self.action, self.item + 1, self.payment)
    }

    /// Returns a part of the expected refusal, or `None` if the action applies.
    pub(super) fn refusal(self) -> Option<&'static str> {
        if self.action == Action::MoveSeats && self.kind != Kind::Series {
            return Some("no series tickets");
        }
        let mut refused = self.kind.row().refused.iter();
        refused.find(|(action, _reason)| *action == self.action).map(|(_action, reason)| *reason)
    }
}
