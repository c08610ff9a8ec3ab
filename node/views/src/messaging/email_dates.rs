//! The list of dates and seats in an e-mail, with one block for each date. Anything that the dates share is stated once.

use marquee_formats::calendar::format_street_address;
use marquee_http::App;
use marquee_texts::Texts;

use super::labels::labeled_below;
use crate::catalog::display_text::{distinct_hall_name, format_door_time, format_venue};
use crate::catalog::start_text::format_start;
use crate::orders::purchase_details::{ItemState, PurchaseDetails, PurchaseItem};

#[derive(Default)]
pub(crate) struct EmailDates {
    /// The package's name.
    pub(crate) heading: Option<String>,
    /// Lines above the dates, such as the seats of a series.
    pub(crate) header: Vec<String>,
    pub(crate) blocks: Vec<DateBlock>,
    /// Notes that apply to several dates.
    pub(crate) notes: Vec<VisitorNote>,
    /// Lines below the dates, such as the venue.
    pub(crate) footer: Vec<String>,
}

pub(crate) struct DateBlock {
    /// The start, or the name of an undated item.
    pub(crate) heading: String,
    pub(crate) lines: Vec<String>,
    pub(crate) note: Option<VisitorNote>,
}

pub(crate) struct VisitorNote {
    pub(crate) label: String,
    /// The seller's plain text, which may have several lines.
    pub(crate) text: String,
}

/// The purpose of the list, which decides its details.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DatesPurpose {
    /// The reader plans a visit, and also gets the street address, the door times and the notes for visitors.
    Visit,
    /// The list identifies the tickets of a change.
    Change,
    /// Tickets were canceled. The list names them, and those that are left.
    Cancellation,
}

impl EmailDates {
    pub(crate) fn new(app: &App, texts: Texts, view: &PurchaseDetails, purpose: DatesPurpose) -> Self {
        let mut dates = Self { heading: view.package.clone(), ..Self::default() };
        let dated: Vec<&PurchaseItem> = view.items.iter().filter(|item| item.date.is_some()).collect();
        let details = &view.leading_item().performance;
        let hall = distinct_hall_name(details);
        let has_one_hall = dated.iter().all(|item| distinct_hall_name(&item.performance) == hall);
        let venue = format_venue(details);
        dates.footer.push(if has_one_hall && !hall.is_empty() { format!("{hall}, {venue}") } else { venue });
        // Without a street, the line would repeat the city.
        if purpose == DatesPurpose::Visit && !details.venue.facts.address.is_empty() {
            dates.footer.push(format_street_address(&details.venue.facts));
        }
        let shared_seats = common_seats(&dated).filter(|_seats| purpose != DatesPurpose::Cancellation);
        if let Some(seats) = shared_seats {
            dates.header.push(texts.t("email-your-seats").into_owned());
            dates.header.extend(count_seats(seats));
        }
        for item in &view.items {
            let mut block = DateBlock { heading: item.title.clone(), lines: Vec::new(), note: None };
            if let Some(start) = format_date(texts, item) {
                block.heading = start;
                // The subject of an e-mail about one booking has the title already.
                block
                    .lines
                    .extend((view.items.len() > 1 || view.package.is_some()).then(|| item.title.clone()));
                block.lines.extend((!has_one_hall).then(|| distinct_hall_name(&item.performance)));
                block.lines.extend(
                    format_door_time(texts, &item.performance)
                        .filter(|_doors| purpose == DatesPurpose::Visit),
                );
            }
            block.lines.extend(describe_seats(texts, item, shared_seats, purpose));
            block.lines.retain(|line| !line.is_empty());
            dates.blocks.push(block);
        }
        if purpose == DatesPurpose::Visit {
            dates.add_notes(app, texts, &view.items);
        }
        dates
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.blocks.is_empty()
    }

    /// Renders the list as paragraphs of plain text.
    pub(super) fn plain_text(&self, texts: Texts) -> Vec<String> {
        let note = |note: &VisitorNote| labeled_below(texts, &note.label, &note.text);
        let mut parts = vec![self.heading.iter().chain(&self.header).cloned().collect::<Vec<_>>()];
        for block in &self.blocks {
            let mut lines = vec![block.heading.clone()];
            lines.extend(block.lines.iter().cloned().chain(block.note.as_ref().map(note)));
            parts.push(lines);
        }
        parts.extend(self.notes.iter().map(|shared| vec![note(shared)]));
        parts.push(self.footer.clone());
        parts.iter().map(|lines| lines.join("\n")).collect()
    }

    /// Puts a note in the block of its only date, or else once below the list. `items` correspond to the blocks.
    fn add_notes(&mut self, app: &App, texts: Texts, items: &[PurchaseItem]) {
        let mut notes: Vec<(String, Vec<usize>)> = Vec::new();
        for (position, item) in items.iter().enumerate() {
            let Some(text) = app.selling.visitor_note(item.order.event) else { continue };
            match notes.iter_mut().find(|(known, _positions)| *known == text) {
                Some((_text, positions)) => positions.push(position),
                None => notes.push((text, vec![position])),
            }
        }
        for (text, positions) in notes {
            let label = texts.t("visitor-note").into_owned();
            if let [only] = positions[..] {
                self.blocks[only].note = Some(VisitorNote { label, text });
            } else if positions.len() == items.len() {
                self.notes.push(VisitorNote { label, text });
            } else {
                let mut titles: Vec<&str> = Vec::new();
                for title in positions.iter().map(|position| items[*position].title.as_str()) {
                    if !titles.contains(&title) {
                        titles.push(title);
                    }
                }
                self.notes.push(VisitorNote { label: format!("{label} ({})", titles.join("; ")), text });
            }
        }
    }
}

/// Returns the title and the start.
pub(crate) fn format_item(texts: Texts, item: &PurchaseItem) -> String {
    format_date(texts, item).map_or_else(|| item.title.clone(), |start| format!("{}, {start}", item.title))
}

/// Formats the start with its year, because an e-mail may be read much later.
pub(super) fn format_date(texts: Texts, item: &PurchaseItem) -> Option<String> {
    Some(format_start(texts, item.date.as_ref()?.starts_at_ms, &item.performance.zone, 0).text)
}

/// Returns the seats that more than half of several dates have.
fn common_seats<'i>(dated: &[&'i PurchaseItem]) -> Option<&'i [String]> {
    dated.iter().copied().map(|item| item.seats.as_slice()).find(|seats| {
        let count = dated.iter().filter(|item| item.seats == *seats).count();
        !seats.is_empty() && count > 1 && count * 2 > dated.len()
    })
}

/// Returns the lines about an item's seats, or its quantity and state if it has none.
fn describe_seats(
    texts: Texts,
    item: &PurchaseItem,
    shared: Option<&[String]>,
    purpose: DatesPurpose,
) -> Vec<String> {
    let canceled = item.order.tickets.len().saturating_sub(item.order.exchanged_ticket_count());
    let canceled_seats =
        if purpose == DatesPurpose::Cancellation { count_seats(&item.canceled_seats) } else { Vec::new() };
    if purpose == DatesPurpose::Cancellation && item.state == ItemState::Exchanged && canceled > 0 {
        // The exchanged tickets were replaced, so the cancellation is not about them.
        let state = format!("{} · {}", texts.count("summary-tickets", canceled), texts.t("order-cancelled"));
        return std::iter::once(state).chain(canceled_seats).collect();
    }
    if item.seats.is_empty() {
        let quantity = item.quantity_text(texts);
        let has_ended_early = item.state.has_ended() && item.state != ItemState::Past;
        let state =
            if has_ended_early { format!("{quantity} · {}", item.state_text(texts)) } else { quantity };
        return std::iter::once(state).chain(canceled_seats).collect();
    }
    let seats = count_seats(&item.seats);
    match shared {
        Some(shared) if item.seats == shared => Vec::new(),
        Some(_other) => std::iter::once(texts.t("email-seats-on-date").into_owned()).chain(seats).collect(),
        None if purpose == DatesPurpose::Cancellation => {
            let lists = [("email-canceled-seats", canceled_seats), ("letter-kept", seats)].into_iter();
            let lists = lists.filter(|(_key, seats)| !seats.is_empty());
            lists.map(|(key, seats)| texts.with(key, "places", seats.join("; "))).collect()
        }
        None => seats,
    }
}

/// Returns a line for each seat, and one for all tickets of a standing area.
pub fn count_seats(seats: &[String]) -> Vec<String> {
    let lines = seats.chunk_by(|seat, next| seat == next).map(|equal| match equal.len() {
        1 => equal[0].clone(),
        count => format!("{count} × {}", equal[0]),
    });
    lines.collect()
}
