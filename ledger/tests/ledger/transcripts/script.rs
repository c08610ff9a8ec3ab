//! The scripting language for transcript tests.
//!
//! A line that starts with `>` is a command, and the lines below it are the expected output. [`run_transcript`]
//! runs the commands and compares the whole output. The first hold is `h1` and the first order is `o1`.
//! People are identified by name, from which their secret and e-mail address are derived. Amounts are in
//! minor units, and times are in seconds since the start of the test.
//!
//! ```text
//! > hall ROWS                  see `fixture::parse_layout`
//! > sale [limit=N] [hold=S] [extension=S] [pay=S] [share=PERCENT] [until=S] [free] [from=S] [to=S]
//! > amend …                    like sale, but changes the existing performance
//! > at S                       sets the clock
//! > hold WHO SEAT[c],…         `c` after a seat selects the child price
//! > areas WHO AREAxN[c],…
//! > best WHO N [children=N] [section=N] [category=N] [accessible]
//! > buy WHO SEAT,…
//! > order hN WHO | release hN WHO | extend hN WHO | expire [LIMIT]
//! > captured oN AMOUNT | declined oN | processing oN | action oN
//! > cancel oN buyer|seller [TICKET,…] | refund oN [AMOUNT] | refunded oN N | refund-failed oN N
//! > give-back oN buyer|seller [TICKET,…]   cancels and records the reason
//! > transfer oN TICKET WHO | change oN WHO | anonymise oN | join oN WHO
//! > kill SEAT,… | revive SEAT,… | call-off | cancel-orders LIMIT | withdraw | announce S
//! > map                        prints the seats: . free, h held, B booked, x killed; areas as free/capacity
//! > show oN | tasks
//! > programs                   enables webhook events
//! > to-all                     enables notifications for transfer recipients and late declines
//! > coming oN | expected       confirms attendance after a rescheduling; prints the confirmed count
//! > count LIMIT [AHEAD]        backfills the sales totals; AHEAD is the venue's UTC offset in seconds
//! > sold                       prints the sales totals
//! > copy EPOCH ATTEMPT         sends the missing rows to the other ledger
//! > prepare EPOCH | depart EPOCH ATTEMPT | stay EPOCH | forget EPOCH LIMIT
//! > await EPOCH ATTEMPT | settle EPOCH ATTEMPT | discard EPOCH LIMIT
//! > there …                    runs a command on the other ledger; `settle` reads the opposite ledger's digest
//! ```

use std::fmt::Write as _;

use marquee_ledger::catalog::terms::{HallOccupancy, Rescheduling, Terms};
use marquee_ledger::change::{OutboxTask, SeatStatus, SellerEvent};
use marquee_ledger::command::{
    AreaRequest, BestAvailable, BuyerChange, Cancellation, CancellingParty, OrderRequest, PaymentResult,
    PlacedHold, SeatOrArea, Selection,
};
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::operations::migration;
use marquee_ledger::operations::migration::{MigrationAction, MigrationState};
use marquee_ledger::orders::history::{AuditRemark, OrderAction};
use marquee_ledger::orders::order::{Buyer, RefundId};
use marquee_ledger::reports::sales_totals::{
    CurrencySales, DaySales, MoneyTotals, TicketTypeSales, UtcOffsets,
};
use marquee_ledger::{AccountId, Command, HoldId, OrderId, Outcome, SalesTotals};

use crate::fixture::{self, HALL, PERFORMANCE, START_MS, TestLedger};
use crate::operations::migration_coordinator;
use crate::operations::migration_coordinator::TestCoordinator;

/// Runs a transcript and asserts that the output matches.
#[track_caller]
pub(crate) fn run_transcript(expected: &str) {
    let expected: Vec<&str> = expected.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let mut play = TranscriptRunner::default();
    let mut actual = String::new();
    for line in expected.iter().filter(|line| line.starts_with('>')) {
        let answer = play.run_line(line[1..].trim());
        migration_coordinator::assert_one_owner(&play.stage, &play.there);
        writeln!(actual, "{line}").unwrap();
        answer.lines().for_each(|line| writeln!(actual, "{}", line.trim_end()).unwrap());
        play.stage.audit();
        play.there.audit();
    }
    let expected = expected.join("\n");
    assert!(actual.trim_end() == expected, "actual transcript:\n{actual}\nexpected transcript:\n{expected}");
}

struct TranscriptRunner {
    stage: TestLedger,
    there: TestLedger,
    layout: marquee_ledger::Layout,
    holds: Vec<HoldId>,
    orders: Vec<OrderId>,
}

impl Default for TranscriptRunner {
    fn default() -> Self {
        let stage = TestLedger::new();
        let there = TestLedger::new();
        let layout = fixture::parse_layout(".");
        Self { stage, there, layout, holds: Vec::new(), orders: Vec::new() }
    }
}

impl TranscriptRunner {
    fn run_line(&mut self, line: &str) -> String {
        let (verb, rest) = line.split_once(' ').unwrap_or((line, ""));
        let words: Vec<&str> = rest.split_whitespace().collect();
        let word = |nth: usize| words.get(nth).copied().unwrap_or_default();
        let number = |nth: usize| word(nth).parse().unwrap_or_default();
        let command = match verb {
            "there" => {
                std::mem::swap(&mut self.stage, &mut self.there);
                self.stage.now_ms = self.there.now_ms;
                let answer = self.run_line(rest);
                std::mem::swap(&mut self.stage, &mut self.there);
                return answer;
            }
            "copy" => {
                let mut mover =
                    TestCoordinator { epoch: number(0), attempt: number(1), pieces: 0, rows_max: 3 };
                return match mover.send_missing_rows(&self.stage, &mut self.there) {
                    Ok(rows) => format!("{rows} rows"),
                    Err(refusal) => format!("refused {}: {refusal}", refusal.code()),
                };
            }
            "prepare" => migration_coordinator::migration_command(number(0), MigrationAction::Prepare),
            "depart" => migration_coordinator::migration_command(
                number(0),
                MigrationAction::Depart { attempt: number(1) },
            ),
            "stay" => migration_coordinator::migration_command(number(0), MigrationAction::Stay),
            "forget" => migration_coordinator::migration_command(
                number(0),
                MigrationAction::Forget { limit: number(1) as u32 },
            ),
            "await" => migration_coordinator::migration_command(
                number(0),
                MigrationAction::Await { attempt: number(1) },
            ),
            "discard" => migration_coordinator::migration_command(
                number(0),
                MigrationAction::Discard { limit: number(1) as u32 },
            ),
            "settle" => {
                migration_coordinator::cutover_command(&self.there, &self.stage, number(0), number(1))
            }
            "hall" => {
                self.layout = fixture::parse_layout(rest);
                Command::DefineLayout { hall: HALL, version: 1, layout: self.layout.clone() }
            }
            "layout2" => {
                let layout = fixture::parse_layout(rest);
                Command::DefineLayout { hall: HALL, version: 2, layout }
            }
            "sale" => Command::OpenPerformance { performance: PERFORMANCE, terms: parse_terms(&words) },
            "amend" => Command::AmendPerformance {
                performance: PERFORMANCE,
                terms: parse_terms(&words),
                keeps_kinds: false,
            },
            "call-off" => Command::CancelPerformance { performance: PERFORMANCE, reason: "rain".to_owned() },
            "cancel-orders" => {
                Command::CancelOrders { performance: PERFORMANCE, limit: word(0).parse().unwrap() }
            }
            "announce" => {
                Command::Announce { performance: PERFORMANCE, from_ms: START_MS + number(0) * 1_000 }
            }
            "count" => {
                let clock = UtcOffsets(vec![(0, word(1).parse().unwrap_or(0))]);
                let limit = number(0) as u32;
                Command::CountTurnover { performance: PERFORMANCE, clock, limit }
            }
            "seen" => Command::CountViews { performance: PERFORMANCE, views: number(0) as u32 },
            "withdraw" => Command::WithdrawPerformance { performance: PERFORMANCE },
            "kill" => {
                let seats = parse_numbers(word(0));
                let reason = "broken".to_owned();
                Command::Kill { performance: PERFORMANCE, seats, reason }
            }
            "revive" => Command::Revive { performance: PERFORMANCE, seats: parse_numbers(word(0)) },
            "hold" => Command::Hold(fixture::hold_request(word(0), parse_seats(word(1)))),
            "areas" => Command::Hold(fixture::hold_request(word(0), parse_areas(word(1)))),
            "best" => Command::Hold(fixture::hold_request(word(0), parse_best_available(&words[1..]))),
            "buy" => {
                let hold = fixture::hold_request(word(0), parse_seats(word(1)));
                let buyer = parse_buyer(word(0));
                Command::Buy { hold, buyer, payment: fixture::sandbox_payment() }
            }
            "order" => Command::PlaceOrder(OrderRequest {
                hold: self.parse_hold_id(word(0)),
                secret: fixture::secret_for(word(1)),
                buyer: fixture::guest_buyer(word(1)),
                payment: fixture::sandbox_payment(),
            }),
            "release" => Command::ReleaseHold {
                hold: self.parse_hold_id(word(0)),
                secret: fixture::secret_for(word(1)),
            },
            "extend" => Command::ExtendHold {
                hold: self.parse_hold_id(word(0)),
                secret: fixture::secret_for(word(1)),
            },
            "expire" => Command::ExpireHolds { limit: word(0).parse().unwrap_or(100) },
            "captured" | "declined" | "processing" | "action" => {
                let result = parse_payment_result(verb, word(0), word(1));
                Command::SettlePayment { order: self.parse_order_id(word(0)), result }
            }
            "cancel" => {
                let order = self.parse_order_id(word(0));
                let ground =
                    if word(1) == "buyer" { CancellingParty::Buyer } else { CancellingParty::Seller };
                let tickets =
                    parse_numbers(word(2)).into_iter().map(|index| order.ticket(index as u8)).collect();
                Command::CancelTickets { order, tickets, ground, reason: "wish".to_owned(), by: None }
            }
            "give-back" => {
                let order = self.parse_order_id(word(0));
                let ground =
                    if word(1) == "buyer" { CancellingParty::Buyer } else { CancellingParty::Seller };
                let tickets =
                    parse_numbers(word(2)).into_iter().map(|index| order.ticket(index as u8)).collect();
                let by = Some(AccountId(9)).filter(|_seller| ground == CancellingParty::Seller);
                Command::Cancel(Cancellation {
                    order,
                    tickets,
                    ground,
                    reason: "wish".to_owned(),
                    by,
                    frees_used_seats: false,
                })
            }
            "change" => Command::ChangeBuyer(BuyerChange {
                order: self.parse_order_id(word(0)),
                buyer: parse_buyer(word(1)),
                secret: fixture::secret_for(word(1)),
                reason: "mistyped".to_owned(),
                by: Some(AccountId(9)),
                kind: None,
            }),
            "refund" => {
                let order = self.parse_order_id(word(0));
                let amount = word(1).parse().ok();
                Command::RefundOrder { order, amount, reason: "sorry".to_owned(), by: None }
            }
            "refunded" | "refund-failed" => {
                let result = if verb == "refunded" { Ok(()) } else { Err("account closed".to_owned()) };
                let refund = RefundId(word(1).parse().unwrap());
                Command::SettleRefund { order: self.parse_order_id(word(0)), refund, result }
            }
            "transfer" => {
                let ticket = self.parse_order_id(word(0)).ticket(word(1).parse().unwrap());
                Command::TransferTicket { ticket, to: parse_buyer(word(2)) }
            }
            "accept" => Command::AcceptTicket {
                ticket: self.parse_order_id(word(0)).ticket(word(1).parse().unwrap()),
                serial: word(2).parse().unwrap(),
                holder: parse_buyer(word(3)),
                secret: fixture::secret_for(word(3)),
            },
            "call-back" => Command::CallBackTicket {
                ticket: self.parse_order_id(word(0)).ticket(word(1).parse().unwrap()),
            },
            "anonymise" => {
                let account = parse_buyer(word(1)).account;
                Command::Anonymise { orders: vec![self.parse_order_id(word(0))], account, erasure: None }
            }
            "join" => {
                let account = parse_buyer(word(1)).account.expect("the person has an account");
                let email = parse_buyer(word(1).trim_start_matches('@')).email;
                Command::JoinAccount { orders: vec![self.parse_order_id(word(0))], email, account }
            }
            "at" => {
                self.stage.now_ms = START_MS + parse_seconds_as_ms(word(0));
                return String::new();
            }
            "programs" => {
                self.stage.emits_webhook_events = true;
                return String::new();
            }
            "to-all" => {
                self.stage.writes_to_all = true;
                return String::new();
            }
            "coming" => Command::NoteComing { order: self.parse_order_id(word(0)) },
            "expected" => {
                let sold = self.stage.read(|reader| reader.performance(PERFORMANCE)).unwrap().unwrap();
                return format!("{} come", sold.coming);
            }
            "map" => return self.format_seat_map(),
            "show" => return self.format_order(self.parse_order_id(word(0))),
            "hands" => return self.format_holders(self.parse_order_id(word(0))),
            "tasks" => return self.format_tasks(),
            "sold" => return self.format_sales_totals(),
            other => panic!("unknown command {other:?}"),
        };
        match self.stage.apply_command(command) {
            Ok(outcome) => self.format_outcome(outcome),
            Err(refusal) => format!("refused {}: {refusal}", refusal.code()),
        }
    }

    fn format_outcome(&mut self, outcome: Outcome) -> String {
        match outcome {
            Outcome::Done => String::new(),
            Outcome::Held(PlacedHold { hold, places, expires_at_ms, total, .. }) => {
                self.holds.push(hold);
                let name = self.hold_name(hold);
                let until = seconds_since_start(expires_at_ms);
                format!("{name} keeps {} for {} until {until}", format_seats(&places), total.amount)
            }
            Outcome::Extended { expires_at_ms } => format!("until {}", seconds_since_start(expires_at_ms)),
            Outcome::Treated { count } => format!("{count} treated"),
            Outcome::Ordered { order, status, total } => {
                self.orders.push(order);
                format!("{} {status:?} {}", self.order_name(order), total.amount)
            }
            Outcome::Settled { status } => format!("{status:?}"),
            Outcome::Refunding { refund, amount } => match refund {
                Some(refund) => format!("refund {} of {}", refund.0, amount.amount),
                None => "nothing comes back".to_owned(),
            },
            Outcome::Transferred { serial } => format!("serial {serial}"),
            Outcome::Stands(standing) => format_migration_state(standing),
            Outcome::Office(outcome) => format!("{outcome:?}"),
            Outcome::OrdersImported(_)
            | Outcome::BasketOrdered(_)
            | Outcome::GuestsAdded(_)
            | Outcome::Card(_)
            | Outcome::CardsImported(_)
            | Outcome::MoveDecided(_)
            | Outcome::TillQuote(_)
            | Outcome::PackageSaved(_)
            | Outcome::PackageHeld(_)
            | Outcome::ImportUndone(_)
            | Outcome::CardsWrittenOff(_)
            | Outcome::Customer(_) => format!("{outcome:?}"),
        }
    }

    fn format_seat_map(&self) -> String {
        let Some(now) = self.stage.read(|reader| reader.availability(PERFORMANCE)).unwrap() else {
            return "no such performance".to_owned();
        };
        let mut rows = Vec::new();
        let mut next = 0;
        for row in &self.layout.rows {
            let mut text = String::new();
            for seat in &row.seats {
                if seat.apart {
                    text.push('|');
                }
                text.push(match now.statuses[next] {
                    SeatStatus::Free => '.',
                    SeatStatus::Held => 'h',
                    SeatStatus::Booked => 'B',
                    SeatStatus::Killed => 'x',
                });
                next += 1;
            }
            rows.push(text);
        }
        let areas = self.layout.areas.iter().zip(&now.areas);
        rows.extend(areas.map(|(area, free)| format!("{free}/{}", area.capacity)));
        rows.join(" ")
    }

    fn format_order(&self, id: OrderId) -> String {
        let order = self.stage.read(|reader| reader.order(id)).unwrap().expect("the order exists");
        let accounts = [
            PostingAccount::Gateway,
            PostingAccount::Sales,
            PostingAccount::Fees,
            PostingAccount::Goodwill,
            PostingAccount::Owed,
        ]
        .into_iter();
        let balances = accounts.map(|account| (account, order.balance(account))).filter(|line| line.1 != 0);
        let balances: Vec<_> = balances.map(|(account, amount)| format!("{account:?} {amount}")).collect();
        let tickets: String =
            order.tickets.iter().map(|ticket| format!("{:?}", ticket.status)[..1].to_owned()).collect();
        let refunds: Vec<_> =
            order.refunds.iter().map(|refund| format!("{} {:?}", refund.amount, refund.status)).collect();
        let who = if order.buyer.email.is_empty() { "nobody" } else { order.buyer.name.as_str() };
        let mut text = format!("{:?} of {who}, tickets {tickets}", order.status);
        if !balances.is_empty() {
            write!(text, ", {}", balances.join(", ")).unwrap();
        }
        if !refunds.is_empty() {
            write!(text, "; refunds {}", refunds.join(", ")).unwrap();
        }
        for (_at_ms, AuditRemark { action, reason, by, .. }) in order.remarks() {
            let action = if let OrderAction::Cancelled { tickets } = action {
                format!("{tickets} cancelled")
            } else if let OrderAction::BuyerChanged { .. } = action {
                "another buyer".to_owned()
            } else {
                format!("{action:?}")
            };
            let by = by.map_or(String::new(), |by| format!(" by {}", by.0));
            write!(text, "; {action}{by}: {reason}").unwrap();
        }
        text
    }

    /// Describes each ticket's holder, sender and pending recipient.
    fn format_holders(&self, id: OrderId) -> String {
        let order = self.stage.read(|reader| reader.order(id)).unwrap().expect("the order exists");
        let named = |who: &Buyer| if who.name.is_empty() { "nobody".to_owned() } else { who.name.clone() };
        let tickets = order.tickets.iter().map(|ticket| {
            let from =
                ticket.transferred.as_ref().map(|transferred| format!(" from {}", named(&transferred.from)));
            let to = ticket.offered.as_ref().map(|to| format!(" to {}", named(to)));
            format!("{}{}{}", named(order.holder(ticket)), from.unwrap_or_default(), to.unwrap_or_default())
        });
        tickets.collect::<Vec<_>>().join(", ")
    }

    /// Formats the performance's sales totals. Day 0 is the day on which the test starts.
    fn format_sales_totals(&self) -> String {
        let Some(turnover) = self.stage.read(|reader| reader.sales_totals(PERFORMANCE)).unwrap() else {
            return "nobody counts".to_owned();
        };
        let SalesTotals { holds, holds_bought, booked, waiting, cancelled, .. } = turnover;
        let mut text = format!(
            "{holds} holds, {holds_bought} bought; {booked} booked, {waiting} waiting, {cancelled} cancelled"
        );
        if let Some(views) = turnover.views {
            write!(text, "; seen {views} times").unwrap();
        }
        let first = turnover.clock.day(START_MS);
        for (currency, CurrencySales { sums, days, types }) in &turnover.sales {
            let MoneyTotals { net, refunded, at_stake } = sums;
            write!(text, "\n{currency} {net}, back {refunded}, at stake {at_stake}").unwrap();
            for (day, DaySales { tickets, cancelled, sold, refunded }) in days {
                let day = day - first;
                write!(text, "\nday {day}: {tickets} for {sold}, {cancelled} cancelled, back {refunded}")
                    .unwrap();
            }
            for ((category, concession), TicketTypeSales { tickets, amount }) in types {
                write!(text, "\ntype {category}.{concession}: {tickets} for {amount}").unwrap();
            }
        }
        text
    }

    fn format_tasks(&self) -> String {
        let tasks = self.stage.read(|reader| reader.tasks(0, 100)).unwrap();
        let reported = tasks.into_iter().map(|(number, task)| match task {
            OutboxTask::Charge { order, total, email, .. } => {
                format!("{number} charge {} {} of {email:?}", self.order_name(order), total.amount)
            }
            OutboxTask::Refund { order, refund, amount, intent, .. } => {
                format!(
                    "{number} refund {} {} of {} by {intent}",
                    self.order_name(order),
                    refund.0,
                    amount.amount
                )
            }
            OutboxTask::IndexOrder { order, account } => {
                format!("{number} index {} of {}", self.order_name(order), account.0)
            }
            OutboxTask::Notify { order, notice, .. } => {
                format!("{number} write of {}: {notice:?}", self.order_name(order))
            }
            OutboxTask::Announce { from_ms, .. } => {
                format!("{number} write to all: moved from {}", (from_ms - START_MS) / 1_000)
            }
            OutboxTask::AnnounceVenueChange { .. } => format!("{number} write to all: venue changed"),
            OutboxTask::NotifyReservations { .. } => format!("{number} notify reservations"),
            OutboxTask::ForgetRecipient { email, .. } => format!("{number} forget {email}"),
            OutboxTask::CancelOrders { .. } => format!("{number} cancel orders"),
            OutboxTask::Report { report, .. } => match report {
                SellerEvent::Passed { order, ticket } => {
                    format!("{number} tell programs: ticket {ticket} of {} passed", self.order_name(order))
                }
                SellerEvent::Disputed { order, refund } => {
                    format!("{number} tell programs: {} disputed by {}", self.order_name(order), refund.0)
                }
                SellerEvent::Opened(_) => format!("{number} tell programs: opened"),
                SellerEvent::Amended(_) => format!("{number} tell programs: amended"),
                SellerEvent::CalledOff(_) => format!("{number} tell programs: called off"),
            },
        });
        reported.collect::<Vec<_>>().join("\n")
    }

    fn parse_hold_id(&self, name: &str) -> HoldId {
        let number: usize =
            name.strip_prefix('h').and_then(|n| n.parse().ok()).expect("a hold name such as h1");
        self.holds.get(number - 1).copied().unwrap_or(HoldId(number as u128))
    }

    fn parse_order_id(&self, name: &str) -> OrderId {
        let number: usize =
            name.strip_prefix('o').and_then(|n| n.parse().ok()).expect("an order name such as o1");
        self.orders.get(number - 1).copied().unwrap_or(OrderId(number as u128 * 256))
    }

    fn hold_name(&self, id: HoldId) -> String {
        format!("h{}", self.holds.iter().position(|hold| *hold == id).unwrap() + 1)
    }

    fn order_name(&self, id: OrderId) -> String {
        format!("o{}", self.orders.iter().position(|order| *order == id).unwrap() + 1)
    }
}

fn format_migration_state(standing: MigrationState) -> String {
    let epoch = standing.epoch;
    match standing.stage {
        migration::MigrationPhase::Owned => format!("owned at {epoch}"),
        migration::MigrationPhase::Copied(copying) => {
            format!("copied to {epoch}, attempt {}", copying.attempt)
        }
        migration::MigrationPhase::Departed(copying) => {
            format!("departed to {epoch}, attempt {}", copying.attempt)
        }
        migration::MigrationPhase::Arriving(arrival) => {
            let attempt = arrival.attempt;
            let pieces = arrival.pieces;
            format!("arriving at {epoch}, attempt {attempt}, {pieces} pieces")
        }
        migration::MigrationPhase::Leaving => format!("leaving at {epoch}"),
        migration::MigrationPhase::Gone => format!("gone at {epoch}"),
        migration::MigrationPhase::Yielded(_) => format!("yielded at {epoch}"),
    }
}

/// Parses a person. The prefix `@` gives them an account, and `~` gives them a language so that they get
/// notifications.
fn parse_buyer(word: &str) -> Buyer {
    if let Some(name) = word.strip_prefix('~') {
        return Buyer { language: "en".to_owned(), ..fixture::guest_buyer(name) };
    }
    let account = word.strip_prefix('@').and_then(|name| name.bytes().next());
    Buyer { account: account.map(|letter| AccountId(letter.into())), ..fixture::guest_buyer(word) }
}

fn parse_terms(words: &[&str]) -> Terms {
    let mut terms = fixture::default_terms();
    for word in words {
        match word.split_once('=').unwrap_or((word, "")) {
            ("limit", n) => terms.ticket_limit = n.parse().unwrap(),
            ("hold", s) => terms.hold_ms = parse_seconds_as_ms(s),
            ("extension", s) => terms.extension_ms = parse_seconds_as_ms(s),
            ("pay", s) => terms.payment_ms = parse_seconds_as_ms(s),
            ("share", percent) => terms.refund.share_basis_points = percent.parse::<u16>().unwrap() * 100,
            ("until", s) => terms.refund.until_ms_before = parse_seconds_as_ms(s),
            ("starts", s) => terms.starts_at_ms = START_MS + parse_seconds_as_ms(s),
            ("from", s) => terms.on_sale_from_ms = START_MS + parse_seconds_as_ms(s),
            ("to", s) => terms.on_sale_until_ms = START_MS + parse_seconds_as_ms(s),
            ("version", n) => terms.layout_version = n.parse().unwrap(),
            ("currency", code) => terms.currency = code.parse().unwrap(),
            ("moved", s) => {
                let until_ms = terms.starts_at_ms + 7_200_000;
                let moved = Rescheduling {
                    bought_before_ms: START_MS + parse_seconds_as_ms(s),
                    whole_until_ms: terms.starts_at_ms,
                };
                let moved = Some(moved);
                terms.occupancy = Some(HallOccupancy { until_ms, is_shared: false, ends_sale: false, moved });
            }
            ("free", _) => terms.prices.iter_mut().for_each(|price| price.amount = 0),
            (other, _) => panic!("unknown sale option {other:?}"),
        }
    }
    terms
}

fn parse_seats(list: &str) -> Selection {
    Selection::Seats(list.split(',').filter(|word| !word.is_empty()).map(split_concession_suffix).collect())
}

fn parse_areas(list: &str) -> Selection {
    let wishes = list.split(',').map(|word| {
        let (area, quantity) = word.split_once('x').expect("AREAxN");
        let (quantity, concession) = split_concession_suffix(quantity);
        AreaRequest { area: area.parse().unwrap(), concession, quantity: quantity as u16 }
    });
    Selection::Areas(wishes.collect())
}

fn parse_best_available(words: &[&str]) -> Selection {
    let mut concessions = vec![0; words[0].parse().unwrap()];
    let mut section = None;
    let mut category = None;
    let mut accessible = false;
    for word in &words[1..] {
        match word.split_once('=').unwrap_or((word, "")) {
            ("children", n) => concessions.extend(vec![1; n.parse().unwrap()]),
            ("section", n) => section = Some(n.parse().unwrap()),
            ("category", n) => category = Some(n.parse().unwrap()),
            ("accessible", _) => accessible = true,
            (other, _) => panic!("unknown best-available option {other:?}"),
        }
    }
    Selection::BestAvailable(BestAvailable { concessions, section, category, accessible })
}

fn split_concession_suffix(word: &str) -> (u32, u8) {
    match word.strip_suffix('c') {
        Some(number) => (number.parse().unwrap(), 1),
        None => (word.parse().unwrap(), 0),
    }
}

fn parse_payment_result(verb: &str, order: &str, amount: &str) -> PaymentResult {
    let intent = format!("pi-{order}");
    match verb {
        "captured" => PaymentResult::Captured { intent, amount: amount.parse().unwrap() },
        "declined" => {
            PaymentResult::Declined { code: "no-funds".to_owned(), message: "No funds.".to_owned() }
        }
        "processing" => PaymentResult::Processing { intent },
        _ => PaymentResult::ActionRequired { intent, url: "https://bank.example".to_owned() },
    }
}

fn format_seats(places: &[marquee_ledger::command::PricedSeat]) -> String {
    let places = places.iter().map(|priced| {
        let child = if priced.concession == 1 { "c" } else { "" };
        match priced.place {
            SeatOrArea::Seat(seat) => format!("{seat}{child}"),
            SeatOrArea::Area(area) => format!("G{area}{child}"),
        }
    });
    places.collect::<Vec<_>>().join(",")
}

fn parse_numbers(list: &str) -> Vec<u32> {
    list.split(',').filter(|word| !word.is_empty()).map(|word| word.parse().unwrap()).collect()
}

fn parse_seconds_as_ms(seconds: &str) -> u64 {
    seconds.parse::<u64>().unwrap() * 1_000
}

fn seconds_since_start(at_ms: u64) -> u64 {
    (at_ms - START_MS) / 1_000
}
