//! The week by day and hall.

use std::collections::BTreeMap;

use jiff::civil::Date;
use marquee_ledger::{EventId, HallId, PerformanceId};
use marquee_services::catalog::planner::{DAY_MINUTES, Entry};
use marquee_services::problem::Problem;
use marquee_services::reports::figures::SeatStatusCounts;
use marquee_state::organizations::Permission;

use super::Calendar;
use crate::back_office::view_models::{OccupancyBar, performance_badge};

/// The minutes between two labels of the axis.
const LABEL_MINUTES: i64 = 120;
/// An event with more performances in one hall on one day gets one block for all of them.
const BLOCKS_PER_EVENT_MAX: usize = 12;

pub(super) struct Timeline {
    /// The ends of the time axis.
    pub(super) first_minute: i64,
    pub(super) last_minute: i64,
    pub(super) labels: Vec<String>,
    /// Empty if the venue has no hall.
    pub(super) days: Vec<Day>,
    pub(super) clashes: usize,
}

pub(super) struct Day {
    pub(super) date: Date,
    pub(super) name: String,
    pub(super) lanes: Vec<Lane>,
}

pub(super) struct Lane {
    pub(super) hall: HallId,
    pub(super) name: String,
    pub(super) blocks: Vec<Block>,
}

/// The part of a performance that falls on one day.
#[derive(Clone, Default)]
pub(super) struct Block {
    /// `None` for another seller's performance.
    event: Option<EventId>,
    pub(super) start_minute: i64,
    pub(super) end_minute: i64,
    /// The id and version, if the caller can move it.
    pub(super) movable: Option<(PerformanceId, u64)>,
    pub(super) href: Option<String>,
    pub(super) state: &'static str,
    pub(super) title: String,
    pub(super) lines: Vec<String>,
    pub(super) clash: Option<String>,
}

impl Calendar<'_> {
    pub(super) async fn timeline(&self, entries: &[Entry]) -> Result<Timeline, Problem> {
        let ids: Vec<_> = entries.iter().map(|entry| entry.performance.id).collect();
        let counts = if self.organizer.grant.has(Permission::ViewSales) {
            self.organizer.app.selling.fetch_seat_counts(&ids).await?
        } else {
            vec![None; ids.len()]
        };
        let halls = self.planner.halls();
        let clock = &self.planner.clock;
        let mut days: Vec<Day> = Vec::new();
        for date in self.days().into_iter().filter(|_date| !halls.is_empty()) {
            let lanes =
                halls.iter().map(|hall| Lane { hall: hall.id, name: hall.name.clone(), blocks: Vec::new() });
            days.push(Day { date, name: self.format_day(date).date, lanes: lanes.collect() });
        }
        let mut earliest = 11 * 60_i64;
        let mut latest = 24 * 60_i64;
        let mut clashes = 0;
        for (entry, counts) in entries.iter().zip(counts) {
            let block = self.block(entry, counts);
            clashes += usize::from(block.clash.is_some());
            for day in &mut days {
                let start = clock.minute(day.date, entry.performance.schedule.starts_at_ms);
                // When the clocks go back, a short performance can end before its start.
                let end = clock.minute(day.date, entry.ends_at_ms).max(start + 1);
                let start_minute = start.max(DAY_MINUTES.start);
                let end_minute = end.min(DAY_MINUTES.end);
                if start_minute < end_minute
                    && let Some(lane) = day.lanes.iter_mut().find(|lane| lane.hall == entry.performance.hall)
                {
                    earliest = earliest.min(start_minute);
                    latest = latest.max(end_minute);
                    let movable = block.movable.filter(|_movable| start == start_minute);
                    lane.blocks.push(Block { start_minute, end_minute, movable, ..block.clone() });
                }
            }
        }
        for lane in days.iter_mut().flat_map(|day| &mut day.lanes) {
            self.merge_slots(lane);
        }
        let round_down = |minute: i64| minute - (minute - DAY_MINUTES.start) % LABEL_MINUTES;
        let first_minute = round_down(earliest);
        let last_minute = round_down(latest + LABEL_MINUTES - 1);
        let labels = (first_minute..last_minute)
            .step_by(LABEL_MINUTES as usize)
            .map(|minute| self.format_minute(minute));
        Ok(Timeline { first_minute, last_minute, labels: labels.collect(), days, clashes })
    }

    /// Replaces an event's many slots, which would be too narrow to read, with one block that links to the event.
    fn merge_slots(&self, lane: &mut Lane) {
        let mut counts = BTreeMap::<EventId, usize>::new();
        for event in lane.blocks.iter().filter_map(|block| block.event) {
            *counts.entry(event).or_default() += 1;
        }
        for (event, count) in counts.into_iter().filter(|(_event, count)| *count > BLOCKS_PER_EVENT_MAX) {
            let slots: Vec<Block> = lane.blocks.extract_if(.., |block| block.event == Some(event)).collect();
            let first = &slots[0];
            let last = &slots[count - 1];
            let starts = format!(
                "{} – {}",
                self.format_minute(first.start_minute),
                self.format_minute(last.start_minute)
            );
            let merged = Block {
                end_minute: last.end_minute,
                movable: None,
                href: last.href.is_some().then(|| format!("/organizer/events/{event}")),
                state: slots.iter().rfind(|slot| slot.state != "cancelled").unwrap_or(last).state,
                lines: vec![starts, self.organizer.localizer.count("org-dates-all", count as u64)],
                clash: slots.iter().find_map(|slot| slot.clash.clone()),
                ..first.clone()
            };
            let index = lane.blocks.partition_point(|block| block.start_minute < merged.start_minute);
            lane.blocks.insert(index, merged);
        }
    }

    fn block(&self, entry: &Entry, counts: Option<SeatStatusCounts>) -> Block {
        let localizer = &self.organizer.localizer;
        let performance = &entry.performance;
        let time = |at_ms: u64| localizer.format_time(at_ms, &self.planner.clock.zone).time;
        let start = time(performance.schedule.starts_at_ms);
        let end = time(entry.ends_at_ms);
        // A suffix that both times have, such as PM, is written once.
        let suffix = end.rsplit(char::is_numeric).next().unwrap_or_default();
        let mut lines = vec![format!("{}–{end}", start.strip_suffix(suffix).unwrap_or(&start))];
        let is_upcoming = performance.schedule.starts_at_ms > localizer.now_ms();
        let clash = entry
            .gap_ms
            .filter(|gap_ms| is_upcoming && *gap_ms < self.turnaround_minutes * 60_000)
            .map(|gap_ms| {
                if gap_ms < 0 {
                    localizer.t("planner-overlap")
                } else {
                    localizer.count("planner-gap", gap_ms.unsigned_abs() / 60_000)
                }
            });
        let Some(event) = &entry.event else {
            return Block {
                state: "other",
                title: localizer.t("planner-other-seller"),
                lines,
                clash,
                ..Block::default()
            };
        };
        let badge = performance_badge(&self.organizer.app, localizer, performance, counts, event.is_draft());
        let sees_sales = self.organizer.grant.has(Permission::ViewSales);
        let shows_sales = sees_sales && !["draft", "cancelled", "not-yet", "stopped"].contains(&badge.key);
        lines.push(if shows_sales { OccupancyBar::new(localizer, counts).words } else { badge.name });
        let formats =
            performance.formats.iter().map(|format| localizer.texts().word("format", format.word()));
        let notes: Vec<String> = formats.chain(entry.price_list.clone()).collect();
        lines.extend((!notes.is_empty()).then(|| notes.join(" · ")));
        let is_editable =
            self.can_edit && badge.key != "cancelled" && (is_upcoming || performance.schedule.is_planned());
        Block {
            event: Some(event.id),
            movable: is_editable.then_some((performance.id, performance.stamp.version)),
            href: if is_editable {
                Some(format!("{}&edit={}", self.href(self.first), performance.id))
            } else {
                sees_sales.then(|| format!("/organizer/performances/{}", performance.id))
            },
            state: badge.key,
            title: event.facts.title.clone(),
            lines,
            clash,
            ..Block::default()
        }
    }
}
