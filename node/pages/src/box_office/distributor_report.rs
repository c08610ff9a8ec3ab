//! `/organizer/venues/{id}/reports/distributor`: a week's admissions and revenue by film, and their export.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use jiff::ToSpan;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_http::extract::{Id, Query};
use marquee_ledger::{EventId, VenueId};
use marquee_services::box_office::distributor_report;
use marquee_services::box_office::distributor_report::{Admissions, DistributorReport, FilmReport};
use marquee_services::problem::Problem;
use marquee_services::reports::params::{parse_date_param, time_of_days};
use marquee_texts::Texts;
use serde::Deserialize;

use super::reports::ReportSection;
use crate::back_office::access::OrganizerContext;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet};
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::{NavItem, PageLayout};

const EXPORT: Spreadsheet = Spreadsheet {
    name: "distributor",
    columns: &[
        "venue",
        "film",
        "program_day",
        "ticket_type",
        "admissions",
        "gross",
        "tax",
        "ticket_fees",
        "net",
        "currency",
    ],
};
/// The page names the venue and the film in its headings.
const FILM_TABLE: Spreadsheet = Spreadsheet { name: EXPORT.name, columns: EXPORT.columns.split_at(2).1 };

#[derive(Template)]
#[template(path = "box_office/distributor_report.html")]
struct DistributorPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    venue: String,
    here: String,
    from: Date,
    previous_week: Date,
    next_week: Date,
    period: String,
    films: Vec<FilmSection>,
}

struct FilmSection {
    event: EventId,
    title: String,
    table: ReportSection,
    /// The revenue whose tax is not recorded, if there is any.
    tax_unknown: Option<String>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct WeekQuery {
    from: Option<String>,
    /// Limits the report to one film, because a distributor must not see the figures of another.
    event: Option<EventId>,
}

pub(crate) async fn show_report(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    Query(query): Query<WeekQuery>,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?.facts.name.clone();
    let report = load(&organizer, id, &query).await?;
    let localizer = &organizer.localizer;
    let texts = localizer.texts();
    let format_day =
        |day: Date| texts.format_time(time_of_days(day, day, &TimeZone::UTC).start, &TimeZone::UTC, 0).date;
    let section = |film: &FilmReport| {
        let mut rows = film_rows(texts, film, &format_day);
        rows.push(row(
            film,
            texts.t("total").into_owned(),
            texts.t("distributor-all-types").into_owned(),
            &film.total,
        ));
        let tax_unknown = film.total.tax_unknown;
        FilmSection {
            event: film.event,
            title: film.title.clone(),
            table: ReportSection::with_limit(localizer, FILM_TABLE, &rows, rows.len()),
            tax_unknown: (tax_unknown > 0).then(|| localizer.format_money(tax_unknown, film.currency)),
        }
    };
    let path = format!("/organizer/venues/{id}");
    organizer.render(&DistributorPage {
        frame: organizer.layout(NavItem::Organize),
        here: format!("{path}/reports/distributor"),
        trail: vec![Breadcrumb::dashboard(localizer), Breadcrumb::new(path, venue.clone())],
        venue,
        from: report.from,
        previous_week: report.from.saturating_sub(7.days()),
        next_week: report.from.saturating_add(7.days()),
        period: format!("{} – {}", format_day(report.from), format_day(report.to)),
        films: report.films.iter().map(section).collect(),
    })
}

pub(crate) async fn export_report(
    organizer: OrganizerContext,
    uri: Uri,
    Id(id): Id<VenueId>,
    Query(query): Query<WeekQuery>,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?;
    let mut rows = Vec::new();
    for film in load(&organizer, id, &query).await?.films {
        for figures in film_rows(organizer.localizer.texts(), &film, &|day| day.to_string()) {
            let mut row = vec![Cell::text(&venue.facts.name), Cell::text(&film.title)];
            row.extend(figures);
            rows.push(row);
        }
    }
    Ok(EXPORT.respond(Format::from_uri(&uri), rows))
}

async fn load(
    organizer: &OrganizerContext,
    venue: VenueId,
    query: &WeekQuery,
) -> Result<DistributorReport, Problem> {
    let from = parse_date_param("from", &query.from)?;
    let mut report = distributor_report::load(&organizer.context(), venue, from).await?;
    report.films.retain(|film| query.event.is_none_or(|event| event == film.event));
    Ok(report)
}

fn film_rows(texts: Texts, film: &FilmReport, format_day: &dyn Fn(Date) -> String) -> Vec<Row> {
    let rows = film.rows.iter().map(|(kind, admissions)| {
        let name = texts.word("concession", &kind.ticket_type);
        let name = if kind.is_free { texts.with("distributor-free", "type", name) } else { name };
        let name = if kind.is_pass_visit { texts.with("distributor-pass", "type", name) } else { name };
        row(film, format_day(kind.day), name, admissions)
    });
    rows.collect()
}

fn row(film: &FilmReport, day: String, ticket_type: String, admissions: &Admissions) -> Row {
    let amounts = [admissions.gross(), admissions.tax, admissions.fees, admissions.net];
    let mut row = vec![Cell::Text(day), Cell::Text(ticket_type), Cell::Integer(admissions.count)];
    row.extend(amounts.map(|amount| Cell::Money(amount, film.currency)));
    row.push(Cell::text(film.currency.code()));
    row
}
