//! A simple reference model of the rules, implemented independently of the ledger.
//!
//! It stores only claims: open holds, orders with their tickets, and kills. Seat statuses are recomputed from
//! the claims on every query, and two claims on one seat cause a panic. For each [`TestAction`], the model predicts
//! the ledger's response. It follows the design and the command documentation, and makes no attempt to be
//! fast.

mod hall;

use std::collections::BTreeSet;

pub(crate) use hall::ModelHall;
use marquee_ledger::catalog::capacity::CapacityRefusal;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::orders::order::OrderStatus;

/// Lifetime of a hold, in milliseconds.
pub(crate) const HOLD_MS: u64 = 600_000;
pub(crate) const EXTENSION_MS: u64 = 300_000;
pub(crate) const PAYMENT_MS: u64 = 400_000;
/// Maximum number of live tickets per customer.
pub(crate) const TICKET_LIMIT: usize = 6;
/// Percentage of the price refunded when the buyer cancels.
pub(crate) const REFUND_PERCENT: i64 = 80;

/// A test action. Holds, orders and people are identified by index.
#[derive(Debug, Clone)]
pub(crate) enum TestAction {
    Hold {
        who: u8,
        seats: BTreeSet<u32>,
        children: bool,
    },
    Areas {
        who: u8,
        quantity: u16,
    },
    Best {
        who: u8,
        quantity: usize,
        accessible: bool,
        category: Option<u8>,
        children: bool,
    },
    Buy {
        who: u8,
        buyer: u8,
        seats: BTreeSet<u32>,
    },
    Order {
        hold: usize,
        who: u8,
        buyer: u8,
    },
    Release {
        hold: usize,
        who: u8,
    },
    Extend {
        hold: usize,
        who: u8,
    },
    Expire {
        limit: u32,
    },
    Captured {
        order: usize,
        short_by: i64,
    },
    Declined {
        order: usize,
    },
    Processing {
        order: usize,
    },
    Cancel {
        order: usize,
        tickets: BTreeSet<usize>,
        by_buyer: bool,
    },
    Refund {
        order: usize,
        amount: Option<i64>,
    },
    RefundSettled {
        order: usize,
        refund: usize,
        paid: bool,
    },
    Offer {
        order: usize,
        ticket: usize,
        to: u8,
    },
    /// Accepts a transfer, using a code version that is `late` versions out of date.
    Accept {
        order: usize,
        ticket: usize,
        who: u8,
        late: u32,
    },
    CallBack {
        order: usize,
        ticket: usize,
    },
    Anonymise {
        order: usize,
    },
    Kill {
        seats: BTreeSet<u32>,
    },
    Revive {
        seats: BTreeSet<u32>,
    },
    Capacity {
        capacity: Option<u32>,
        withheld: Option<u32>,
    },
    CallOff,
    CancelOrders {
        limit: u32,
    },
    Wait {
        ms: u64,
    },
    Restart,
}

/// The expected response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ExpectedResponse {
    Refused(u16),
    CapacityRefused(CapacityRefusal),
    Done,
    Held { places: Vec<ModelSeat>, total: i64, until_ms: u64 },
    Until(u64),
    Treated(u32),
    Ordered { status: OrderStatus, total: i64 },
    Settled(OrderStatus),
    Refunding(i64),
    Serial(u32),
}

/// A seat index, or one admission to the area.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ModelSeat {
    Seat(u32),
    Area,
}

#[derive(Debug, Clone)]
pub(crate) struct ModelHold {
    who: u8,
    places: Vec<(ModelSeat, i64)>,
    until_ms: u64,
    extended: bool,
    ordered_by: Option<usize>,
    open: bool,
    /// Whether the hold counts toward the holder's ticket limit.
    counted: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct ModelOrder {
    hold: usize,
    buyer: u8,
    pub(crate) status: OrderStatus,
    /// Seat, price and validity of each ticket.
    pub(crate) tickets: Vec<(ModelSeat, i64, bool)>,
    captured: i64,
    /// Transfer state of each ticket.
    pub(crate) hands: Vec<TransferState>,
    /// Amount and status of each refund.
    pub(crate) refunds: Vec<(i64, ModelRefundStatus)>,
    /// Whether the order counts toward the buyer's ticket limit. `counted_for_holder` does the same for the
    /// guest session that placed the hold.
    counted: bool,
    counted_for_holder: bool,
}

/// Transfer state of a ticket: its serial, whether an offer is pending, and the recipient who accepted it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TransferState {
    pub(crate) serial: u32,
    pub(crate) is_offered: bool,
    /// `None` if the ticket was not transferred; `Some(None)` if the recipient was anonymized.
    pub(crate) holder: Option<Option<u8>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ModelRefundStatus {
    Asked,
    Paid,
    /// Below feature level 9, the amount becomes refundable again.
    Failed,
    /// It has failed, and stays owed until staff settle it.
    Owed,
}

pub(crate) struct ReferenceModel {
    hall: ModelHall,
    pub(crate) now_ms: u64,
    cancel_until_ms: u64,
    pub(crate) holds: Vec<ModelHold>,
    pub(crate) orders: Vec<ModelOrder>,
    killed: BTreeSet<u32>,
    withheld: u32,
    called_off: bool,
    orders_treated: usize,
}

fn has_after_sales() -> bool {
    crate::fixture::default_level() >= marquee_ledger::levels::AFTER_SALES
}

impl ModelOrder {
    pub(crate) fn refundable(&self) -> i64 {
        let gone = self.refunds.iter().filter(|refund| refund.1 != ModelRefundStatus::Failed);
        self.captured - gone.map(|refund| refund.0).sum::<i64>()
    }

    fn total(&self) -> i64 {
        self.tickets.iter().map(|ticket| ticket.1).sum()
    }
}

impl ReferenceModel {
    pub(crate) fn new(hall: ModelHall, now_ms: u64, cancel_until_ms: u64) -> Self {
        let holds = Vec::new();
        let orders = Vec::new();
        let killed = BTreeSet::new();
        Self {
            hall,
            now_ms,
            cancel_until_ms,
            holds,
            orders,
            killed,
            withheld: 0,
            called_off: false,
            orders_treated: 0,
        }
    }

    /// Derives the status of every seat from the model's holds, orders and kills.
    pub(crate) fn seat_statuses(&self) -> Vec<SeatStatus> {
        let mut seats = vec![SeatStatus::Free; self.hall.seats.len()];
        let mut claim = |seat: u32, status: SeatStatus| {
            let known = std::mem::replace(&mut seats[seat as usize], status);
            assert_eq!(known, SeatStatus::Free, "seat {seat} has two owners");
        };
        self.killed.iter().for_each(|seat| claim(*seat, SeatStatus::Killed));
        for (spot, status) in self.taken_seats() {
            if let ModelSeat::Seat(seat) = spot {
                claim(seat, status);
            }
        }
        seats
    }

    pub(crate) fn area_capacity_left(&self) -> u32 {
        self.hall
            .area_capacity
            .checked_sub(self.area_tickets() + self.withheld)
            .expect("the area is not oversold")
    }

    /// Returns the area's capacity, its sold and held tickets, and its withheld ones.
    pub(crate) fn area_counts(&self) -> [u32; 3] {
        [self.hall.area_capacity, self.area_tickets(), self.withheld]
    }

    fn area_tickets(&self) -> u32 {
        self.taken_seats().filter(|(spot, _status)| *spot == ModelSeat::Area).count() as u32
    }

    fn set_capacity(&mut self, capacity: u32, withheld: u32) -> Result<(), CapacityRefusal> {
        let taken = self.area_tickets();
        if capacity == 0 {
            return Err(CapacityRefusal::OutOfRange);
        }
        let max = capacity.checked_sub(taken).ok_or(CapacityRefusal::BelowTaken { area: 0, taken })?;
        if withheld > max {
            return Err(CapacityRefusal::TooManyWithheld { area: 0, max });
        }
        self.hall.area_capacity = capacity;
        self.withheld = withheld;
        Ok(())
    }

    /// Returns the earliest expiry of an open hold.
    pub(crate) fn next_expiry_ms(&self) -> u64 {
        self.holds.iter().filter(|hold| hold.open).map(|hold| hold.until_ms).min().unwrap_or(u64::MAX)
    }

    fn taken_seats(&self) -> impl Iterator<Item = (ModelSeat, SeatStatus)> + '_ {
        let held = self.holds.iter().filter(|hold| hold.open).flat_map(|hold| &hold.places);
        let booked = self.orders.iter().flat_map(|order| &order.tickets).filter(|ticket| ticket.2);
        held.map(|place| (place.0, SeatStatus::Held)).chain(booked.map(|t| (t.0, SeatStatus::Booked)))
    }

    /// Applies an action to the model and returns the expected response.
    pub(crate) fn predict_response(&mut self, act: &TestAction) -> ExpectedResponse {
        self.apply_action(act).unwrap_or_else(ExpectedResponse::Refused)
    }

    fn apply_action(&mut self, act: &TestAction) -> Result<ExpectedResponse, u16> {
        match act {
            TestAction::Hold { who, seats, children } => {
                let places = self.select_seats(*who, seats, *children)?;
                Ok(self.place_hold(*who, places))
            }
            TestAction::Areas { who, quantity } => {
                self.check_on_sale()?;
                refuse_if(30, *quantity == 0)?;
                refuse_if(41, u32::from(*quantity) > self.area_capacity_left())?;
                let places = vec![(ModelSeat::Area, hall::ADULT_PRICE); usize::from(*quantity)];
                refuse_if(43, self.holder_ticket_count(*who) + places.len() > TICKET_LIMIT)?;
                Ok(self.place_hold(*who, places))
            }
            TestAction::Best { who, quantity, accessible, category, children } => {
                self.check_on_sale()?;
                refuse_if(30, *quantity == 0)?;
                refuse_if(35, *children && *category == Some(1))?;
                let seats = self.seat_statuses();
                let places = self
                    .hall
                    .find_best_seats(&seats, *quantity, *accessible, *category, *children)
                    .ok_or(42u16)?;
                refuse_if(43, self.holder_ticket_count(*who) + places.len() > TICKET_LIMIT)?;
                Ok(self.place_hold(*who, places))
            }
            TestAction::Buy { who, buyer, seats } => {
                let places = self.select_seats(*who, seats, false)?;
                refuse_if(43, self.buyer_ticket_count(*buyer) + places.len() > TICKET_LIMIT)?;
                self.place_hold(*who, places);
                Ok(self.place_order(self.holds.len() - 1, *buyer))
            }
            TestAction::Order { hold: number, who, buyer } => {
                let hold = self.find_open_hold(*number, *who)?;
                refuse_if(50, hold.until_ms <= self.now_ms)?;
                refuse_if(52, hold.ordered_by.is_some())?;
                refuse_if(43, self.buyer_ticket_count(*buyer) + hold.places.len() > TICKET_LIMIT)?;
                Ok(self.place_order(*number, *buyer))
            }
            TestAction::Release { hold, who } => {
                refuse_if(52, self.find_open_hold(*hold, *who)?.ordered_by.is_some())?;
                self.holds[*hold].open = false;
                Ok(ExpectedResponse::Done)
            }
            TestAction::Extend { hold: number, who } => {
                let hold = self.find_open_hold(*number, *who)?;
                refuse_if(50, hold.until_ms <= self.now_ms)?;
                refuse_if(52, hold.ordered_by.is_some())?;
                refuse_if(51, hold.extended)?;
                let hold = &mut self.holds[*number];
                hold.extended = true;
                hold.until_ms += EXTENSION_MS;
                Ok(ExpectedResponse::Until(hold.until_ms))
            }
            TestAction::Expire { limit } => {
                let mut treated = 0;
                while treated < *limit && self.next_expiry_ms() <= self.now_ms {
                    let due = (0..self.holds.len()).filter(|nth| self.holds[*nth].open);
                    let first = due.min_by_key(|nth| self.holds[*nth].until_ms).unwrap();
                    self.expire_hold(first);
                    treated += 1;
                }
                Ok(ExpectedResponse::Treated(treated))
            }
            TestAction::Captured { order, short_by } => self.capture_payment(*order, *short_by),
            TestAction::Declined { order: number } => {
                let order = self.order(*number)?;
                if order.status == OrderStatus::AwaitingPayment {
                    let hold = order.hold;
                    self.holds[hold].ordered_by = None;
                    self.orders[*number].status = OrderStatus::Declined;
                }
                Ok(ExpectedResponse::Settled(self.orders[*number].status))
            }
            TestAction::Processing { order } => Ok(ExpectedResponse::Settled(self.order(*order)?.status)),
            TestAction::Cancel { order, tickets, by_buyer } => {
                self.cancel_tickets(*order, tickets, *by_buyer)
            }
            TestAction::Refund { order: number, amount } => {
                let order = self.order(*number)?;
                refuse_if(62, order.captured == 0)?;
                let max = order.refundable();
                let amount = amount.unwrap_or(max);
                refuse_if(64, amount > max || max <= 0)?;
                refuse_if(13, amount <= 0)?;
                self.orders[*number].refunds.push((amount, ModelRefundStatus::Asked));
                Ok(ExpectedResponse::Refunding(amount))
            }
            TestAction::RefundSettled { order, refund, paid } => {
                self.order(*order)?;
                let refund = self.orders[*order].refunds.get_mut(*refund).ok_or(65u16)?;
                refund.1 = match (refund.1, *paid) {
                    (ModelRefundStatus::Owed, _) => ModelRefundStatus::Owed,
                    (_, true) => ModelRefundStatus::Paid,
                    (_, false) if has_after_sales() => ModelRefundStatus::Owed,
                    (_, false) => ModelRefundStatus::Failed,
                };
                Ok(ExpectedResponse::Done)
            }
            TestAction::Offer { order, ticket, .. } => self.apply_transfer_step(*order, *ticket, |hands| {
                hands.is_offered = true;
                Ok(())
            }),
            TestAction::Accept { order, ticket, who, late } => {
                self.apply_transfer_step(*order, *ticket, |hands| {
                    refuse_if(67, !hands.is_offered || *late > 0)?;
                    hands.is_offered = false;
                    hands.holder = Some(Some(*who));
                    Ok(())
                })
            }
            TestAction::CallBack { order, ticket } => self.apply_transfer_step(*order, *ticket, |hands| {
                refuse_if(67, !hands.is_offered)?;
                hands.is_offered = false;
                Ok(())
            }),
            TestAction::Anonymise { order: number } => {
                if self.order(*number).is_err() {
                    return Ok(ExpectedResponse::Treated(0));
                }
                let order = &mut self.orders[*number];
                order.counted = false;
                order.counted_for_holder = false;
                order.hands.iter_mut().filter_map(|hands| hands.holder.as_mut()).for_each(|who| *who = None);
                if order.status == OrderStatus::AwaitingPayment {
                    self.holds[order.hold].counted = false;
                }
                Ok(ExpectedResponse::Treated(1))
            }
            TestAction::Kill { seats } => {
                self.check_on_sale()?;
                refuse_if(30, seats.is_empty())?;
                let now = self.seat_statuses();
                refuse_if(40, seats.iter().any(|seat| now[*seat as usize] != SeatStatus::Free))?;
                self.killed.extend(seats);
                Ok(ExpectedResponse::Done)
            }
            TestAction::Revive { seats } => {
                self.check_on_sale()?;
                refuse_if(30, seats.is_empty())?;
                let now = self.seat_statuses();
                let in_use =
                    |seat: &u32| matches!(now[*seat as usize], SeatStatus::Held | SeatStatus::Booked);
                refuse_if(40, seats.iter().any(in_use))?;
                seats.iter().for_each(|seat| {
                    self.killed.remove(seat);
                });
                Ok(ExpectedResponse::Done)
            }
            TestAction::Capacity { capacity, withheld } => {
                self.check_on_sale()?;
                let result = self.set_capacity(
                    capacity.unwrap_or(self.hall.area_capacity),
                    withheld.unwrap_or(self.withheld),
                );
                Ok(result.map_or_else(ExpectedResponse::CapacityRefused, |()| ExpectedResponse::Done))
            }
            TestAction::CallOff => {
                self.called_off = true;
                (0..self.holds.len())
                    .filter(|nth| self.holds[*nth].open)
                    .collect::<Vec<_>>()
                    .into_iter()
                    .for_each(|nth| self.expire_hold(nth));
                Ok(ExpectedResponse::Done)
            }
            TestAction::CancelOrders { limit } => {
                refuse_if(13, !self.called_off)?;
                let end = self.orders.len().min(self.orders_treated + *limit as usize);
                let treated = self.orders_treated..end;
                self.orders_treated = end;
                let count = treated.len() as u32;
                for number in treated {
                    if self.orders[number].status == OrderStatus::Booked {
                        self.cancel_tickets(number, &BTreeSet::new(), false)?;
                    }
                }
                Ok(ExpectedResponse::Treated(count))
            }
            TestAction::Wait { ms } => {
                self.now_ms += ms;
                Ok(ExpectedResponse::Done)
            }
            TestAction::Restart => Ok(ExpectedResponse::Done),
        }
    }

    fn check_on_sale(&self) -> Result<(), u16> {
        refuse_if(16, self.called_off)
    }

    fn select_seats(
        &self,
        who: u8,
        seats: &BTreeSet<u32>,
        children: bool,
    ) -> Result<Vec<(ModelSeat, i64)>, u16> {
        self.check_on_sale()?;
        refuse_if(30, seats.is_empty())?;
        let mut places = Vec::new();
        for seat in seats {
            let cell = self.hall.seats.get(*seat as usize).ok_or(32u16)?;
            places.push((ModelSeat::Seat(*seat), cell.price(children).ok_or(35u16)?));
        }
        let now = self.seat_statuses();
        refuse_if(40, seats.iter().any(|seat| now[*seat as usize] != SeatStatus::Free))?;
        refuse_if(43, self.holder_ticket_count(who) + places.len() > TICKET_LIMIT)?;
        Ok(places)
    }

    fn place_hold(&mut self, who: u8, places: Vec<(ModelSeat, i64)>) -> ExpectedResponse {
        let until_ms = self.now_ms + HOLD_MS;
        let total = places.iter().map(|place| place.1).sum();
        let reported = places.iter().map(|place| place.0).collect();
        let extended = false;
        let ordered_by = None;
        let open = true;
        let counted = true;
        self.holds.push(ModelHold { who, places, until_ms, extended, ordered_by, open, counted });
        ExpectedResponse::Held { places: reported, total, until_ms }
    }

    fn place_order(&mut self, number: usize, buyer: u8) -> ExpectedResponse {
        let hold = &mut self.holds[number];
        hold.ordered_by = Some(self.orders.len());
        hold.until_ms = hold.until_ms.max(self.now_ms + PAYMENT_MS);
        let tickets: Vec<_> = hold.places.iter().map(|place| (place.0, place.1, false)).collect();
        let status = OrderStatus::AwaitingPayment;
        let captured = 0;
        let refunds = Vec::new();
        let counted = true;
        let counted_for_holder = hold.counted;
        let hands = vec![TransferState::default(); tickets.len()];
        let order = ModelOrder {
            hold: number,
            buyer,
            status,
            hands,
            tickets,
            captured,
            refunds,
            counted,
            counted_for_holder,
        };
        let total = order.total();
        self.orders.push(order);
        ExpectedResponse::Ordered { status, total }
    }

    fn expire_hold(&mut self, number: usize) {
        self.holds[number].open = false;
        if let Some(order) = self.holds[number].ordered_by {
            self.orders[order].status = OrderStatus::Expired;
        }
    }

    fn capture_payment(&mut self, number: usize, short_by: i64) -> Result<ExpectedResponse, u16> {
        let order = self.order(number)?.clone();
        let amount = order.total() - short_by;
        match order.status {
            OrderStatus::Booked | OrderStatus::Unfulfilled | OrderStatus::Cancelled => {
                return Ok(ExpectedResponse::Settled(order.status));
            }
            OrderStatus::AwaitingPayment | OrderStatus::Expired | OrderStatus::Declined => {}
        }
        refuse_if(66, amount <= 0)?;
        let hold = &self.holds[order.hold];
        let mine = hold.open && hold.ordered_by.is_none_or(|by| by == number);
        let others = hold.open && !mine;
        let now = self.seat_statuses();
        let in_area = order.tickets.iter().filter(|ticket| ticket.0 == ModelSeat::Area).count() as u32;
        let free = order.tickets.iter().all(|ticket| match ticket.0 {
            ModelSeat::Seat(seat) => now[seat as usize] == SeatStatus::Free,
            ModelSeat::Area => in_area <= self.area_capacity_left(),
        });
        let books = short_by == 0 && !self.called_off && !others && (mine || free);
        if books || (mine && hold.ordered_by == Some(number)) {
            self.holds[order.hold].open = false;
        }
        let order = &mut self.orders[number];
        order.captured = amount;
        if books {
            order.status = OrderStatus::Booked;
            order.tickets.iter_mut().for_each(|ticket| ticket.2 = true);
        } else {
            order.status = OrderStatus::Unfulfilled;
            order.refunds.push((amount, ModelRefundStatus::Asked));
        }
        Ok(ExpectedResponse::Settled(order.status))
    }

    /// Applies a transfer step to a valid ticket and increments its serial.
    fn apply_transfer_step(
        &mut self,
        number: usize,
        ticket: usize,
        step: impl FnOnce(&mut TransferState) -> Result<(), u16>,
    ) -> Result<ExpectedResponse, u16> {
        let order = self.order(number)?;
        refuse_if(62, order.status != OrderStatus::Booked)?;
        refuse_if(61, order.tickets.get(ticket).is_none_or(|ticket| !ticket.2))?;
        let hands = &mut self.orders[number].hands[ticket];
        step(hands)?;
        hands.serial += 1;
        Ok(ExpectedResponse::Serial(hands.serial))
    }

    fn cancel_tickets(
        &mut self,
        number: usize,
        tickets: &BTreeSet<usize>,
        by_buyer: bool,
    ) -> Result<ExpectedResponse, u16> {
        let order = self.order(number)?;
        refuse_if(62, order.status != OrderStatus::Booked)?;
        refuse_if(61, tickets.iter().any(|nth| order.tickets.get(*nth).is_none_or(|ticket| !ticket.2)))?;
        refuse_if(63, by_buyer && self.now_ms >= self.cancel_until_ms)?;
        let order = &mut self.orders[number];
        let mut due = 0;
        for (nth, ticket) in order.tickets.iter_mut().enumerate() {
            if ticket.2 && (tickets.is_empty() || tickets.contains(&nth)) {
                ticket.2 = false;
                due += if by_buyer { ticket.1 * REFUND_PERCENT / 100 } else { ticket.1 };
            }
        }
        if order.tickets.iter().all(|ticket| !ticket.2) {
            order.status = OrderStatus::Cancelled;
        }
        let back = due.min(order.refundable());
        if back > 0 {
            order.refunds.push((back, ModelRefundStatus::Asked));
        }
        Ok(ExpectedResponse::Refunding(back))
    }

    fn find_open_hold(&self, number: usize, who: u8) -> Result<&ModelHold, u16> {
        self.holds.get(number).filter(|hold| hold.open && hold.who == who).ok_or(50)
    }

    fn order(&self, number: usize) -> Result<&ModelOrder, u16> {
        self.orders.get(number).ok_or(60)
    }

    /// Counts a guest session's live tickets: its held seats and the valid tickets from its earlier holds.
    fn holder_ticket_count(&self, who: u8) -> usize {
        let held = self.holds.iter().filter(|hold| hold.who == who && hold.open && hold.counted);
        let held: usize = held.map(|hold| hold.places.len()).sum();
        let booked =
            self.orders.iter().filter(|order| order.counted_for_holder && self.holds[order.hold].who == who);
        held + booked.map(|order| order.tickets.iter().filter(|ticket| ticket.2).count()).sum::<usize>()
    }

    /// Counts the live tickets ordered with a buyer's e-mail address.
    fn buyer_ticket_count(&self, buyer: u8) -> usize {
        let orders = self.orders.iter().filter(|order| order.counted && order.buyer == buyer);
        orders
            .map(|order| match order.status {
                OrderStatus::AwaitingPayment => order.tickets.len(),
                OrderStatus::Expired
                | OrderStatus::Booked
                | OrderStatus::Declined
                | OrderStatus::Unfulfilled
                | OrderStatus::Cancelled => order.tickets.iter().filter(|ticket| ticket.2).count(),
            })
            .sum()
    }
}

fn refuse_if(code: u16, condition: bool) -> Result<(), u16> {
    if condition { Err(code) } else { Ok(()) }
}
