//! The venue's ledger in memory, with one performance and its room.

use anyhow::Context as _;
use marquee_cluster::waiting_room::queue::Sale;
use marquee_cluster::waiting_room::read_sale;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::{HoldRequest, Holder, Secret, Selection};
use marquee_ledger::store::read::Reader;
use marquee_ledger::waiting_room::{RoomCommand, RoomSettings, WaitingRoom};
use marquee_ledger::{
    Command, Ledger, LogPosition, Options, Outcome, PerformanceId, Refusal, Request, levels,
};
use marquee_schema::Level;
use redb::backends::InMemoryBackend;
use redb::{Database, ReadableDatabase as _};

use super::{OPENS_MS, START_MS};
use crate::pipeline::{sale_terms, stadium_layout};

pub(super) const PERFORMANCE: PerformanceId = PerformanceId::from_parts(2, 1, 2);
const NAMESPACE: &str = "g1";

pub(super) struct Venue {
    state: Database,
    ledger: Ledger,
    /// The index of the last log entry.
    pub(super) index: u64,
}

impl Venue {
    /// Creates a performance with enough seats for five minutes of admissions, up to a full stadium.
    pub(super) fn new(admissions_per_minute: u32) -> anyhow::Result<Self> {
        let state = Database::builder().create_with_backend(InMemoryBackend::new())?;
        let mut venue = Self { state, ledger: Ledger::new(NAMESPACE, Options::default()), index: 0 };
        venue.reopen()?;
        let mut layout = stadium_layout();
        let terms = Terms { on_sale_from_ms: OPENS_MS, ..sale_terms()? };
        layout.rows.truncate(admissions_per_minute as usize / 10 + 1);
        venue.commit(Command::DefineLayout { hall: terms.hall, version: 1, layout }, START_MS)?;
        venue.commit(Command::OpenPerformance { performance: PERFORMANCE, terms }, START_MS)?;
        Ok(venue)
    }

    /// Discards the ledger's caches and reloads them from storage.
    pub(super) fn reopen(&mut self) -> anyhow::Result<()> {
        self.ledger = Ledger::new(NAMESPACE, Options::default());
        let transaction = self.state.begin_write()?;
        self.ledger.open(&transaction)?;
        Ok(transaction.commit()?)
    }

    /// Applies one log entry.
    pub(super) fn apply(
        &mut self,
        commands: Vec<Command>,
        level: Level,
        now_ms: u64,
    ) -> anyhow::Result<Vec<Result<Outcome, Refusal>>> {
        self.index += 1;
        let transaction = self.state.begin_write()?;
        let mut entry =
            self.ledger.begin_at_level(&transaction, LogPosition { index: self.index, now_ms }, level)?;
        let mut results = Vec::new();
        for command in commands {
            results.push(entry.apply(&Request { key: None, command })?.result);
        }
        entry.finish(&mut Vec::new())?;
        transaction.commit()?;
        Ok(results)
    }

    /// Applies a command that must succeed.
    pub(super) fn commit(&mut self, command: Command, now_ms: u64) -> anyhow::Result<()> {
        if let Some(Err(refusal)) = self.apply(vec![command], levels::WAITING_ROOMS, now_ms)?.pop() {
            anyhow::bail!("the ledger rejected a command: {refusal}");
        }
        Ok(())
    }

    pub(super) fn read(&self, now_ms: u64) -> anyhow::Result<(WaitingRoom, Sale)> {
        let snapshot = self.state.begin_read()?;
        let reader = Reader::open(&snapshot, NAMESPACE)?;
        let room = reader.waiting_room(PERFORMANCE)?.context("the room is missing")?;
        let sale = read_sale(&reader, &[PERFORMANCE], now_ms)?.context("the performance is missing")?;
        Ok((room, sale))
    }
}

pub(super) fn room_command(command: RoomCommand) -> Command {
    Command::Room(PERFORMANCE, Box::new(command))
}

pub(super) fn schedule_command(admissions_per_minute: u32, seed: u64) -> Command {
    let settings =
        RoomSettings { admissions_per_minute: Some(admissions_per_minute), require_account: false };
    room_command(RoomCommand::Schedule { settings, shared_with: None, seed: Secret(seed.into()) })
}

pub(super) fn hold_command(seat: SeatIndex) -> Command {
    Command::Hold(HoldRequest {
        performance: PERFORMANCE,
        holder: Holder::Guest(seat.into()),
        selection: Selection::Seats(vec![(seat, 0)]),
        secret: Secret(1),
        options: None,
    })
}
