//! A small scripting language for box office tests.
//!
//! Each line has the form `ACTION => EXPECTED RESULT`, and the result defaults to `ok`. Actions run at the
//! venue's own office, or at a branch in a second ledger if prefixed with `branch`. Orders and allotments are
//! numbered from 0 in creation order; `0.1` is the second ticket of the first order. Both ledgers are audited
//! and reopened after each line.

use marquee_ledger::command::{BestAvailable, CancelGround, Selection};
use marquee_ledger::office::allotment::{
    Block, Branch, BranchAct, Claim, Grant, Share, StandingRule, VenueAct,
};
use marquee_ledger::office::door::{DoorAct, Rules, Scan};
use marquee_ledger::office::till::{
    DeskAct, Event, Job, Note, Operation, Reservation, Return, Sale, Tender, TillAct, Trade, Wanted,
};
use marquee_ledger::office::{OfficeAct, OfficeOutcome};
use marquee_ledger::order::Buyer;
use marquee_ledger::terms::Terms;
use marquee_ledger::{
    AllotmentId, Command, HoldId, Limits, OfficeId, Options, OrderId, Outcome, Refusal, TicketId,
};

use crate::mover::Mover;
use crate::stage::{
    HALL, PERFORMANCE, SHOW_MS, Stage, VENUE, buyer, captured, choice, hall, hold_seats, secret, terms,
};

const OWN: OfficeId = OfficeId::own(VENUE);
const MINUTE_MS: i64 = 60_000;

pub(super) struct House {
    pub(super) venue: Stage,
    pub(super) away: Stage,
    pub(super) branch: OfficeId,
    pub(super) orders: Vec<OrderId>,
    pub(super) allotments: Vec<AllotmentId>,
    /// The original grant of each allotment, saved to simulate late delivery.
    grants: Vec<Grant>,
    reservation: HoldId,
    scans: u128,
}

#[track_caller]
pub(super) fn check(layout: &str, table: &str) -> House {
    let mut house = House::new(layout);
    for line in table.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let (deed, expected) = line.split_once("=>").unwrap_or((line, "ok"));
        assert_eq!(house.play(deed), expected.trim(), "{line}");
        for stage in [&mut house.venue, &mut house.away] {
            stage.audit();
            stage.reopen();
        }
    }
    house
}

/// The words of an action. Each value follows its keyword.
struct Words<'w>(Vec<&'w str>);

impl Words<'_> {
    fn has(&self, name: &str) -> bool {
        self.0.contains(&name)
    }

    fn after<T: std::str::FromStr>(&self, name: &str) -> Option<T> {
        self.0.get(self.0.iter().position(|word| *word == name)? + 1)?.parse().ok()
    }

    fn first<T: std::str::FromStr>(&self) -> T {
        self.after(self.0[0]).unwrap()
    }

    fn seats(&self, name: &str) -> Option<Vec<u32>> {
        self.after::<String>(name)?.split(',').map(|seat| seat.parse().ok()).collect()
    }

    fn selection(&self, name: &str) -> Selection {
        let concession = u8::from(self.has("child"));
        match self.after("best") {
            Some(count) => Selection::BestAvailable(BestAvailable {
                concessions: vec![concession; count],
                section: None,
                category: None,
                accessible: false,
            }),
            None => Selection::Seats(
                self.seats(name).unwrap().into_iter().map(|seat| (seat, concession)).collect(),
            ),
        }
    }

    fn share(&self) -> Option<Share> {
        Some(Share {
            percent: self.after("percent")?,
            section: None,
            rows: self.after("from").zip(self.after("to")).into_iter().collect(),
        })
    }

    /// Parses a value in minutes after the performance's start and returns it as a timestamp.
    fn instant(&self, name: &str) -> Option<u64> {
        self.after(name).map(|minutes: i64| SHOW_MS.saturating_add_signed(minutes * MINUTE_MS))
    }
}

impl House {
    pub(super) fn new(layout: &str) -> Self {
        let mut venue = Stage::new();
        venue.command(Command::DefineLayout { hall: HALL, version: 1, layout: hall(layout) }).unwrap();
        venue.command(Command::OpenPerformance { performance: PERFORMANCE, terms: terms() }).unwrap();
        let mut house = Self {
            venue,
            away: Stage::new(),
            branch: OWN,
            orders: Vec::new(),
            allotments: Vec::new(),
            grants: Vec::new(),
            reservation: HoldId(0),
            scans: 100,
        };
        house.play("name");
        house.act(house.branch, OfficeAct::Branch(BranchAct::Found("Kiosk".to_owned())));
        house
    }

    pub(super) fn play(&mut self, deed: &str) -> String {
        let (office, deed) = deed.strip_prefix("branch ").map_or((OWN, deed), |deed| (self.branch, deed));
        let words = Words(deed.split_whitespace().collect());
        let act =
            self.at_counter(&words).or_else(|| self.at_door(&words)).or_else(|| self.of_allotments(&words));
        match act {
            Some(act) => self.act(office, act),
            None => self.beside(office, &words),
        }
    }

    fn at_counter(&self, words: &Words<'_>) -> Option<OfficeAct> {
        let till = words.after("till").unwrap_or(1);
        let operation = match words.0[0] {
            "open" => Operation::Open(words.after("in").unwrap_or(terms().currency), words.first()),
            "move" => Operation::Move(words.first(), "bank".to_owned()),
            "hand-out" => Operation::HandOut(self.ticket(words.0[1]).order()),
            "close" => Operation::Close(words.first()),
            "sell" | "return" => Operation::Trade(Box::new(self.trade(words))),
            "paid" => {
                return Some(OfficeAct::Till(
                    till,
                    TillAct::Paid(words.first(), words.after("of").unwrap(), "seen".to_owned()),
                ));
            }
            "reserve" => {
                let reservation = Reservation {
                    name: "Ann".to_owned(),
                    phone: String::new(),
                    until_ms_before: 30 * 60_000,
                };
                return Some(OfficeAct::Desk(DeskAct::Reserve {
                    performance: PERFORMANCE,
                    selection: words.selection("reserve"),
                    reservation,
                    secret: secret("desk"),
                }));
            }
            _others => return None,
        };
        Some(OfficeAct::Till(till, TillAct::Ring { clerk: "Kim".to_owned(), operation, job: Job::default() }))
    }

    fn sale(&self, words: &Words<'_>, name: &str) -> Sale {
        let places = if words.has("reserved") {
            Wanted::Reserved(self.reservation)
        } else {
            Wanted::Free(words.selection(name))
        };
        Sale {
            performance: PERFORMANCE,
            places,
            buyer: Buyer::default(),
            secret: secret("till"),
            seller: String::new(),
        }
    }

    fn trade(&self, words: &Words<'_>) -> Trade {
        let back = words.after("return").map(|named: String| {
            let ticket = self.ticket(&named);
            Return {
                order: ticket.order(),
                tickets: named.contains('.').then(|| vec![ticket]),
                reason: "asked".to_owned(),
            }
        });
        let mut others = [
            Tender::Card,
            Tender::Invoice { to: "School".to_owned() },
            Tender::Free { reason: "press".to_owned() },
        ]
        .into_iter();
        let tender = others
            .find(|tender| words.has(tender.method()))
            .unwrap_or(Tender::Cash { given: words.after("given") });
        Trade {
            sale: words.has("sell").then(|| self.sale(words, "sell")),
            back,
            tender,
            expected: words.after("expected"),
        }
    }

    fn ticket(&self, named: &str) -> TicketId {
        let (order, index) = named.split_once('.').unwrap_or((named, "0"));
        let order = self.orders.get(order.parse::<usize>().unwrap()).copied();
        order.unwrap_or(OrderId::from_parts(5, VENUE, 5)).ticket(index.parse().unwrap())
    }

    fn at_door(&mut self, words: &Words<'_>) -> Option<OfficeAct> {
        self.scans += 1;
        Some(match words.0[0] {
            "enter" | "leave" => OfficeAct::Door(DoorAct::Scan(Scan {
                key: words.after("key").unwrap_or(self.scans),
                ticket: self.ticket(words.0[1]),
                performance: PERFORMANCE,
                serial: words.after("serial").unwrap_or(0),
                gate: words.after("at").unwrap_or_else(|| "main".to_owned()),
                is_exit: words.has("leave"),
                passed_at_ms: words.instant("alone"),
            })),
            "rules" => {
                let rules = Rules {
                    opens_ms_before: words.instant("opens").map(|at_ms| SHOW_MS - at_ms),
                    closes_ms_after: words.instant("closes").map_or(0, |at_ms| at_ms - SHOW_MS),
                    entries: words.after("entries").unwrap_or(1),
                    has_reentry: words.has("reentry"),
                    gates: words
                        .after("gate")
                        .zip(words.after("only").map(|category| vec![category]))
                        .into_iter()
                        .collect(),
                };
                OfficeAct::Door(DoorAct::SetRules(words.has("tonight").then_some(PERFORMANCE), rules))
            }
            "block" => OfficeAct::Desk(DeskAct::Note(
                self.ticket(words.0[1]).order(),
                Note { text: String::new(), is_blocked: true },
            )),
            _others => return None,
        })
    }

    fn of_allotments(&mut self, words: &Words<'_>) -> Option<OfficeAct> {
        let (branch, id) = (self.branch, || self.allotments[words.first::<usize>()]);
        let claim = |claim| OfficeAct::Venue(VenueAct::Claim(branch, PERFORMANCE, claim));
        Some(match words.0[0] {
            "name" => {
                let rule = words.share().map(|share| StandingRule {
                    share,
                    from_ms_before: 0,
                    back_ms_before: None,
                });
                OfficeAct::Venue(VenueAct::Name(
                    2,
                    Branch { name: "Kiosk".to_owned(), limit: words.after("limit"), rule },
                ))
            }
            "allot" => {
                let block =
                    words.share().map_or_else(|| Block::Seats(words.seats("allot").unwrap()), Block::Share);
                OfficeAct::Venue(VenueAct::Allot {
                    branch,
                    performance: PERFORMANCE,
                    block,
                    back_ms_before: None,
                })
            }
            "by-rule" => claim(Claim::ByRule),
            "recall" => OfficeAct::Venue(VenueAct::Recall(id())),
            "seize" => OfficeAct::Venue(VenueAct::Seize(id())),
            "report" => {
                let first = words.after("from").unwrap_or(0);
                let entries = self
                    .away
                    .read(|ledger| ledger.entries(branch, id(), first, words.after("only").unwrap_or(99)));
                claim(Claim::Report(id(), first, entries.unwrap()))
            }
            "reclaim" => {
                let held = self.away.read(|ledger| ledger.consignment(branch, id())).unwrap();
                // The branch sends this only after relinquishing. Otherwise, use a count that the venue
                // rejects.
                claim(Claim::Reclaim(
                    id(),
                    held.filter(|held| held.is_relinquished).map_or(u32::MAX, |held| held.entries),
                ))
            }
            "accept" => {
                let fresh =
                    self.venue.read(|ledger| ledger.grant(id())).unwrap().filter(|_grant| !words.has("late"));
                OfficeAct::Branch(BranchAct::Accept(Box::new(
                    fresh.unwrap_or_else(|| self.grants[words.first::<usize>()].clone()),
                )))
            }
            "resell" => OfficeAct::Branch(BranchAct::Resell(Box::new(self.sale(words, "resell")))),
            "void" => OfficeAct::Branch(BranchAct::Void(self.ticket(words.0[1]).order())),
            "relinquish" => OfficeAct::Branch(BranchAct::Relinquish(id())),
            "give-back" => OfficeAct::Branch(BranchAct::GiveBack(id())),
            "settle" => OfficeAct::Branch(BranchAct::Settle(id())),
            _others => return None,
        })
    }

    /// Runs an action that is not a box office command.
    fn beside(&mut self, office: OfficeId, words: &Words<'_>) -> String {
        let (performance, reason) = (PERFORMANCE, String::new());
        let command = match words.0[0] {
            "buy" => Command::Buy {
                hold: hold_seats("web", &words.seats("buy").unwrap()),
                buyer: buyer("web"),
                payment: choice(),
            },
            "cancel" => Command::CancelTickets {
                order: self.ticket(words.0[1]).order(),
                tickets: Vec::new(),
                ground: if words.has("seller") { CancelGround::Seller } else { CancelGround::Buyer },
                reason,
                by: None,
            },
            "give" => Command::TransferTicket { ticket: self.ticket(words.0[1]), to: buyer("bob") },
            "call-back" => Command::CallBackTicket { ticket: self.ticket(words.0[1]) },
            "revive" => Command::Revive { performance, seats: words.seats("revive").unwrap() },
            "withdraw" => Command::WithdrawPerformance { performance },
            "amend" => {
                let mut terms = Terms { starts_at_ms: words.instant("start").unwrap_or(SHOW_MS), ..terms() };
                terms.prices[0].amount = words.after("price").unwrap_or(1_000);
                Command::AmendPerformance { performance, terms, keeps_kinds: true }
            }
            "replan" => {
                self.venue
                    .command(Command::DefineLayout { hall: HALL, version: 2, layout: hall("....") })
                    .unwrap();
                let terms = Terms { layout_version: 2, ..terms() };
                Command::AmendPerformance { performance, terms, keeps_kinds: true }
            }
            "set-back" => {
                let ahead_ms = words.first::<u64>() * MINUTE_MS.unsigned_abs();
                Command::SetLimits(Limits { ahead_ms, ..Options::default().into() })
            }
            "earlier-rules" => {
                self.venue.guards_counter_sales = false;
                return "ok".to_owned();
            }
            "call-off" => {
                self.venue.command(Command::CancelPerformance { performance, reason }).unwrap();
                Command::CancelOrders { performance, limit: 99 }
            }
            "time" => {
                [self.venue.now_ms, self.away.now_ms] = [words.instant("time").unwrap(); 2];
                Command::ExpireHolds { limit: 99 }
            }
            "migrate" => return self.migrate(),
            _questions => return self.look(office, words),
        };
        let result = self.venue.command(command);
        if let Ok(Outcome::Ordered { order, total, .. }) = result {
            self.orders.push(order);
            self.venue.command(captured(order, total.amount)).unwrap();
        }
        result.map_or_else(|refusal| refused(&refusal), |_outcome| "ok".to_owned())
    }

    fn migrate(&mut self) -> String {
        let (mut next, mut mover) = (Stage::new(), Mover::prepare(&mut self.venue, 1, 3));
        mover.round(&self.venue, &mut next).unwrap();
        let meanwhile = self.play("move 1");
        mover.finish(&mut self.venue, &mut next);
        mover.forget(&mut self.venue);
        assert_eq!(
            self.venue.read(|ledger| ledger.digest_of(VENUE)).unwrap(),
            Default::default(),
            "the source has no rows of the venue left"
        );
        self.venue = next;
        meanwhile
    }

    fn look(&self, office: OfficeId, words: &Words<'_>) -> String {
        self.stage(office).read(|ledger| match words.0[0] {
            "seats" => ledger
                .availability(PERFORMANCE)
                .unwrap()
                .unwrap()
                .statuses
                .iter()
                .map(|status| ['.', 'h', 'B', 'x'][*status as usize])
                .collect(),
            "unpaid" => format!(
                "{:?}",
                ledger
                    .till(office.till(1))
                    .unwrap()
                    .unpaid
                    .iter()
                    .map(|unpaid| unpaid.amount)
                    .collect::<Vec<_>>()
            ),
            "order" => {
                let order = ledger.order(self.ticket(words.0[1]).order()).unwrap().unwrap();
                assert_eq!(ledger.order_by_number(order.id.into()).unwrap(), Some(order.id));
                format!("{:?} owed {} {}", order.status, order.back_at_counter(0), order.buyer.name)
                    .trim()
                    .to_owned()
            }
            "tasks" => ledger.counts().unwrap().tasks.to_string(),
            "reservations" => ledger.reservations(PERFORMANCE).unwrap().len().to_string(),
            "visitors" => format!("{:?}", ledger.visitors(PERFORMANCE).unwrap()),
            "clashes" => ledger
                .allotments(PERFORMANCE)
                .unwrap()
                .iter()
                .map(|known| known.clashes.len())
                .sum::<usize>()
                .to_string(),
            other => panic!("unknown action {other}"),
        })
    }

    const fn stage(&self, office: OfficeId) -> &Stage {
        if office.is_own() { &self.venue } else { &self.away }
    }

    pub(super) fn act(&mut self, office: OfficeId, act: OfficeAct) -> String {
        let till = office.till(if let OfficeAct::Till(number, _) = act { number } else { 0 });
        let stage = if office.is_own() { &mut self.venue } else { &mut self.away };
        let outcome = match stage.command(Command::Office(office, Box::new(act))) {
            Ok(Outcome::Office(outcome)) => *outcome,
            other => return other.map_or_else(|refusal| refused(&refusal), |_done| "ok".to_owned()),
        };
        match outcome {
            OfficeOutcome::Receipt(number) => {
                let (receipt, _said) =
                    stage.read(|ledger| ledger.till_receipt(till, number)).unwrap().unwrap();
                self.orders.extend(receipt.tickets());
                let Event::Closed { session } = receipt.event else {
                    return format!("#{number} {}", receipt.amount);
                };
                let difference = receipt.amount - session.drawer();
                return format!(
                    "#{number} closing {}: cash {} card {} invoice {} difference {difference}",
                    receipt.session, session.cash, session.card, session.invoice
                );
            }
            OfficeOutcome::Scanned(verdict) => {
                let first =
                    verdict.first.map(|first| format!(", first at {}", first.gate)).unwrap_or_default();
                return verdict.denial.map_or_else(|| "ok".to_owned(), |denial| format!("{denial:?}{first}"));
            }
            OfficeOutcome::Reported(count) => return format!("has {count}"),
            OfficeOutcome::Allotted(id) => {
                self.allotments.push(id);
                self.grants.extend(stage.read(|ledger| ledger.grant(id)).unwrap());
            }
            OfficeOutcome::Reserved(id) => self.reservation = id,
            OfficeOutcome::Branch(id) => self.branch = id,
            OfficeOutcome::Resold(order) => self.orders.push(order),
            OfficeOutcome::Member(_) => {}
        }
        "ok".to_owned()
    }
}

/// Returns the name of a rejection's variant.
fn refused(refusal: &Refusal) -> String {
    format!("{refusal:?}")
        .trim_start_matches("Office(")
        .chars()
        .take_while(char::is_ascii_alphabetic)
        .collect()
}
