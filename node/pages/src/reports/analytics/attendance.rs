//! The sales report's attendance and no-shows, and their download.

use axum::response::Response;
use marquee_services::kinds;
use marquee_services::problem::Problem;
use marquee_services::reports::attendance::{AttendanceReport, PerformanceAttendance, attendance_report};

use super::{OrganizerContext, ReportRequest};
use crate::back_office::localizer::Localizer;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet};
use crate::box_office::reports::ReportSection;

const TABLE: Spreadsheet =
    Spreadsheet { name: "attendance", columns: &["starts_at", "event", "tickets", "admitted", "no_shows"] };
/// If the period has no first day, the page covers this many days, so that its cost does not grow with the history.
const RECENT_DAYS: usize = 30;
const SHOWN_ROWS_MAX: usize = 50;

pub(super) struct AttendanceView {
    pub(super) tickets: String,
    pub(super) admitted: String,
    /// `None` if no performance has a figure yet.
    pub(super) no_shows: Option<String>,
    /// States the part of the period that the figures cover, unless they cover all of it.
    pub(super) coverage: Option<String>,
    pub(super) is_partial: bool,
    /// `None` for a single performance.
    pub(super) table: Option<ReportSection>,
}

impl ReportRequest {
    /// Returns `None` if no performance has started.
    pub(super) async fn attendance_view(&self, organizer: &OrganizerContext) -> Option<AttendanceView> {
        let days_max = if self.period.from == 0 { RECENT_DAYS } else { usize::MAX };
        AttendanceView::new(&organizer.localizer, &self.attendance(organizer, days_max).await)
    }

    pub(super) async fn export_attendance(&self, organizer: &OrganizerContext) -> Result<Response, Problem> {
        let report = self.attendance(organizer, usize::MAX).await;
        if !report.gaps.is_empty() {
            return Err(Problem::new(kinds::RESULT_INCOMPLETE));
        }
        if report.is_truncated {
            return Err(Problem::invalid("/from", &organizer.localizer.t("attendance-too-long")));
        }
        Ok(TABLE.respond(Format::Csv, report.rows.iter().map(to_row).collect()))
    }

    async fn attendance(&self, organizer: &OrganizerContext, days_max: usize) -> AttendanceReport {
        attendance_report(
            &organizer.app.replica,
            &self.selection,
            self.index_subject(),
            self.period,
            days_max,
        )
        .await
    }
}

impl AttendanceView {
    fn new(localizer: &Localizer, report: &AttendanceReport) -> Option<Self> {
        let earliest = report.rows.last()?;
        let sum = |count: fn(&PerformanceAttendance) -> Option<u32>| {
            let counts = report.rows.iter().filter_map(count).map(u64::from);
            counts.reduce(|sum, count| sum + count).map(|sum| localizer.format_number(sum))
        };
        let since = localizer.format_time(earliest.performance.schedule.starts_at_ms, &earliest.zone).date;
        let day = |row: &PerformanceAttendance| {
            localizer.format_time(row.performance.schedule.starts_at_ms, &row.zone).date
        };
        // The latest day comes first, with its performances in the order of their starts.
        let days = report.rows.chunk_by(|one, other| day(one) == day(other));
        let rows: Vec<Row> =
            days.flat_map(|rows| rows.iter().rev()).take(SHOWN_ROWS_MAX + 1).map(to_row).collect();
        let mut table = ReportSection::with_limit(localizer, TABLE, &rows, SHOWN_ROWS_MAX);
        // The first row may have no figure for its no-shows.
        table.columns.last_mut()?.is_number = true;
        Some(Self {
            tickets: sum(|row| Some(row.tickets))?,
            admitted: sum(|row| Some(row.admitted))?,
            no_shows: sum(|row| row.no_shows),
            coverage: report.is_truncated.then(|| localizer.with("attendance-since", "date", &since)),
            is_partial: !report.gaps.is_empty(),
            table: (rows.len() > 1).then_some(table),
        })
    }
}

fn to_row(row: &PerformanceAttendance) -> Row {
    vec![
        Cell::LocalTime(row.performance.schedule.starts_at_ms, row.zone.clone()),
        Cell::text(&row.title),
        Cell::Integer(row.tickets.into()),
        Cell::Integer(row.admitted.into()),
        row.no_shows.map_or(Cell::Empty, |count| Cell::Integer(count.into())),
    ]
}
