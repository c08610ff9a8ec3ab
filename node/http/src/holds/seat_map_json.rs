//! Hand-written JSON serialization of seat maps. A stadium has 50,000 seats, and thousands of clients request
//! its map in the first minute of an on-sale.
//!
//! Everything that does not depend on seat status is serialized once per seat map (`SeatMapTemplate`). A response
//! is then built by copying the template and inserting each seat's status.

use bytes::Bytes;
use marquee_ledger::PerformanceId;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::store::read::Availability;
use marquee_services::catalog::hall::HallMap;
use marquee_services::holds::live::SeatEvent;
use marquee_state::catalog::prices::PriceTable;
use marquee_state::catalog::seat_map::SeatFlags;
use serde::Serialize;

/// The static parts of a seat map's JSON.
pub(crate) struct SeatMapTemplate {
    /// The JSON that precedes the seats: `"seat_map":{…},"sections":[…],"rows":[…],"categories":[…]`.
    head: Vec<u8>,
    /// All seats, without their status.
    seats: Vec<u8>,
    /// Byte offsets in `seats` at which each seat's `status` field is inserted.
    gaps: Vec<usize>,
    /// For each area, the JSON before and after its `capacity` and `free` fields.
    areas: Vec<(Vec<u8>, Vec<u8>)>,
    /// The capacity of each area in the seat map.
    capacities: Vec<u32>,
    /// Keys of the price categories.
    categories: Vec<String>,
}

impl SeatMapTemplate {
    pub(crate) fn new(hall: &HallMap) -> Self {
        let map = &hall.map;
        let mut head = Vec::with_capacity(4_096);
        head.extend_from_slice(b"\"seat_map\":{\"width\":");
        write_value(&mut head, &map.width);
        write_field(&mut head, "height", &map.height);
        head.extend_from_slice(b",\"stage\":");
        match &map.stage {
            None => head.extend_from_slice(b"null"),
            Some(stage) => {
                head.extend_from_slice(b"{\"shape\":");
                write_value(&mut head, &stage.shape);
                write_field(&mut head, "label", &stage.label);
                write_field(&mut head, "outline", &stage.outline);
                head.push(b'}');
            }
        }
        if let Some(point) = map.focal_point() {
            write_field(&mut head, "focal_point", &point);
        }
        write_field(&mut head, "version", &hall.version);
        head.extend_from_slice(b"},\"sections\":");
        write_array(&mut head, map.sections.iter(), |out, section| {
            out.extend_from_slice(b"{\"name\":");
            write_value(out, &section.name);
            write_field(out, "key", &section.key);
            if let Some(color) = &section.color {
                write_field(out, "color", color);
            }
            out.push(b'}');
        });
        head.extend_from_slice(b",\"rows\":");
        let mut first = 0;
        write_array(&mut head, map.rows.iter(), |out, row| {
            out.extend_from_slice(b"{\"first\":");
            write_value(out, &first);
            write_field(out, "rank", &row.rank);
            if let Some(table) = hall.seat(first).and_then(|seat| seat.table) {
                write_field(out, "table", &table);
            }
            out.push(b'}');
            first += row.seats;
        });
        head.extend_from_slice(b",\"categories\":");
        write_array(&mut head, map.categories.iter(), |out, category| {
            out.extend_from_slice(b"{\"key\":");
            write_value(out, &category.key);
            write_field(out, "name", &category.name);
            write_field(out, "color", &category.color);
            out.push(b'}');
        });
        let (seats, gaps) = encode_seats(hall);
        let areas = (0..).zip(&map.areas).map(|(index, _area)| encode_area(hall, index)).collect();
        let categories = map.categories.iter().map(|category| category.key.clone()).collect();
        let capacities = map.areas.iter().map(|area| area.capacity).collect();
        Self { head, seats, gaps, areas, capacities, categories }
    }

    /// Returns the approximate memory use in bytes.
    pub(crate) fn size_bytes(&self) -> usize {
        self.head.len() + self.seats.len() + self.gaps.len() * size_of::<usize>()
    }

    /// Builds the complete document with the current availability, and the performance's capacity of each area.
    pub(crate) fn render(
        &self,
        performance: PerformanceId,
        prices: &PriceTable,
        now: &Availability,
        capacities: &[u32],
    ) -> Bytes {
        let mut out = Vec::with_capacity(self.head.len() + self.seats.len() + self.gaps.len() * 18 + 4_096);
        out.extend_from_slice(b"{\"performance_id\":");
        write_value(&mut out, &performance);
        write_field(&mut out, "seq", &now.seq);
        out.push(b',');
        out.extend_from_slice(&self.head);
        out.extend_from_slice(b",\"seats\":[");
        let mut written = 0;
        for (gap, status) in self.gaps.iter().zip(&now.statuses) {
            out.extend_from_slice(&self.seats[written..*gap]);
            out.extend_from_slice(b",\"status\":\"");
            out.extend_from_slice(status_name(*status).as_bytes());
            out.push(b'"');
            written = *gap;
        }
        out.extend_from_slice(&self.seats[written..]);
        out.extend_from_slice(b"],\"areas\":");
        let areas = self.areas.iter().zip(capacities.iter().zip(&now.areas));
        write_array(&mut out, areas, |out, ((before, after), (capacity, free))| {
            out.extend_from_slice(before);
            write_field(out, "capacity", capacity);
            write_field(out, "free", free);
            out.extend_from_slice(after);
        });
        self.write_prices(&mut out, prices);
        out.push(b'}');
        out.into()
    }

    /// Builds the document without availability.
    pub(crate) fn render_geometry(&self, version: &str, prices: &PriceTable) -> Bytes {
        let mut out = Vec::with_capacity(self.head.len() + self.seats.len() + 4_096);
        out.extend_from_slice(b"{\"geometry_version\":");
        write_value(&mut out, version);
        out.push(b',');
        out.extend_from_slice(&self.head);
        out.extend_from_slice(b",\"seats\":[");
        out.extend_from_slice(&self.seats);
        out.extend_from_slice(b"],\"areas\":");
        write_array(&mut out, self.areas.iter().zip(&self.capacities), |out, ((before, after), capacity)| {
            out.extend_from_slice(before);
            write_field(out, "capacity", capacity);
            out.extend_from_slice(after);
        });
        self.write_prices(&mut out, prices);
        out.push(b'}');
        out.into()
    }

    fn write_prices(&self, out: &mut Vec<u8>, table: &PriceTable) {
        let PriceTable { currency, concessions, prices } = table;
        out.extend_from_slice(b",\"prices\":");
        write_array(out, prices.iter(), |out, price| {
            let none = String::new();
            out.extend_from_slice(b"{\"category\":");
            write_value(out, self.categories.get(usize::from(price.category)).unwrap_or(&none));
            write_field(out, "concession", concessions.get(usize::from(price.concession)).unwrap_or(&none));
            write_field(out, "amount", &price.amount);
            out.push(b'}');
        });
        write_field(out, "concessions", concessions);
        write_field(out, "currency", currency);
    }
}

/// Serializes all seats without their status, and returns the offset for each status.
fn encode_seats(hall: &HallMap) -> (Vec<u8>, Vec<usize>) {
    let columns = &hall.map.seats;
    let mut out = Vec::with_capacity(columns.len() * 160);
    let mut gaps = Vec::with_capacity(columns.len());
    let mut seat = 0;
    for row in &hall.map.rows {
        // The section and row labels are the same for every seat in the row.
        let mut of_row = Vec::new();
        write_field(&mut of_row, "section", &hall.map.sections[usize::from(row.section)].name);
        write_field(&mut of_row, "row", &row.label);
        for index in seat..seat + row.seats {
            let at = index as usize;
            if index > 0 {
                out.push(b',');
            }
            out.extend_from_slice(b"{\"id\":\"");
            out.extend_from_slice(hall.id_prefix().as_str().as_bytes());
            out.push(b'-');
            write_value(&mut out, &index);
            out.push(b'"');
            out.extend_from_slice(&of_row);
            write_field(&mut out, "number", &columns.labels[at]);
            write_field(&mut out, "x", &columns.x[at]);
            write_field(&mut out, "y", &columns.y[at]);
            write_field(&mut out, "price_category", hall.category(columns.categories[at]));
            let flags = columns.flags[at].0;
            write_field(&mut out, "accessible", &(flags & SeatFlags::ACCESSIBLE != 0));
            write_field(&mut out, "companion", &(flags & SeatFlags::COMPANION != 0));
            // Omit these when false: few seats have them, and a stadium has 50,000 seats.
            if columns.flags[at].is_restricted() {
                write_field(&mut out, "restricted_view", &true);
            }
            if columns.flags[at].has_gap_before() {
                write_field(&mut out, "apart", &true);
            }
            gaps.push(out.len());
            out.push(b'}');
        }
        seat += row.seats;
    }
    (out, gaps)
}

fn encode_area(hall: &HallMap, index: u16) -> (Vec<u8>, Vec<u8>) {
    let mut before = Vec::new();
    let mut after = Vec::new();
    if let Some((area, section)) = hall.area(index) {
        before.extend_from_slice(b"{\"id\":");
        write_value(&mut before, &hall.id_prefix().area_id(index).to_string());
        write_field(&mut before, "name", &area.name);
        write_field(&mut before, "section", section);
        write_field(&mut before, "price_category", hall.category(area.category));
        write_field(&mut after, "outline", &area.outline);
        after.push(b'}');
    }
    (before, after)
}

/// Encodes seat changes as a server-sent event.
pub fn encode_changes_event(event: &SeatEvent) -> Bytes {
    let mut out = Vec::with_capacity(96 + event.seats.len() * 12);
    begin_event(&mut out, event.seq, "seats");
    out.extend_from_slice(b",\"seats\":");
    write_array(&mut out, event.seats.iter(), |out, (index, status)| {
        out.push(b'[');
        write_value(out, index);
        out.extend_from_slice(&[b',', b'"', status_letter(*status), b'"', b']']);
    });
    out.extend_from_slice(b",\"areas\":");
    write_value(&mut out, &event.areas);
    end_event(out)
}

/// Encodes the status of all seats as a server-sent event.
pub fn encode_snapshot_event(now: &Availability) -> Bytes {
    let mut out = Vec::with_capacity(96 + now.statuses.len());
    begin_event(&mut out, now.seq, "snapshot");
    out.extend_from_slice(b",\"seats\":\"");
    out.extend(now.statuses.iter().map(|status| status_letter(*status)));
    out.extend_from_slice(b"\",\"areas\":");
    write_value(&mut out, &now.areas);
    end_event(out)
}

/// Like [`encode_snapshot_event`], with two bits per seat.
pub fn encode_packed_snapshot_event(now: &Availability) -> Bytes {
    let mut out = Vec::with_capacity(128 + now.statuses.len() / 3);
    begin_event(&mut out, now.seq, "snapshot");
    write_field(&mut out, "seat_count", &now.statuses.len());
    write_field(&mut out, "packed_seats", &pack_statuses(&now.statuses));
    write_field(&mut out, "areas", &now.areas);
    end_event(out)
}

/// Returns Base64 of two bits per seat, starting with the lowest bits of the first byte.
pub(crate) fn pack_statuses(statuses: &[SeatStatus]) -> String {
    let pack =
        |four: &[SeatStatus]| four.iter().rev().fold(0_u8, |byte, status| (byte << 2) | (*status as u8));
    data_encoding::BASE64.encode(&statuses.chunks(4).map(pack).collect::<Vec<u8>>())
}

/// Encodes the server-sent event that makes the client reload the map.
pub fn encode_reset_event(seq: u64) -> Bytes {
    let mut out = Vec::with_capacity(64);
    begin_event(&mut out, seq, "reset");
    end_event(out)
}

fn begin_event(out: &mut Vec<u8>, seq: u64, event: &str) {
    out.extend_from_slice(b"id: ");
    write_value(out, &seq);
    out.extend_from_slice(b"\nevent: ");
    out.extend_from_slice(event.as_bytes());
    out.extend_from_slice(b"\ndata: {\"seq\":");
    write_value(out, &seq);
}

fn end_event(mut out: Vec<u8>) -> Bytes {
    out.extend_from_slice(b"}\n\n");
    out.into()
}

const fn status_name(status: SeatStatus) -> &'static str {
    match status {
        SeatStatus::Free => "free",
        SeatStatus::Held => "held",
        SeatStatus::Booked => "booked",
        SeatStatus::Killed => "killed",
    }
}

const fn status_letter(status: SeatStatus) -> u8 {
    status_name(status).as_bytes()[0]
}

fn write_field<T: Serialize + ?Sized>(out: &mut Vec<u8>, name: &str, content: &T) {
    out.extend_from_slice(b",\"");
    out.extend_from_slice(name.as_bytes());
    out.extend_from_slice(b"\":");
    write_value(out, content);
}

fn write_value<T: Serialize + ?Sized>(out: &mut Vec<u8>, content: &T) {
    // Cannot fail: the writer is a `Vec`, and every value here is representable in JSON.
    _ = serde_json::to_writer(out, content);
}

fn write_array<T>(out: &mut Vec<u8>, items: impl Iterator<Item = T>, mut write: impl FnMut(&mut Vec<u8>, T)) {
    out.push(b'[');
    for (at, item) in items.enumerate() {
        if at > 0 {
            out.push(b',');
        }
        write(out, item);
    }
    out.push(b']');
}

#[cfg(test)]
mod tests {
    use marquee_ledger::catalog::terms::{Price, RefundPolicy, Terms};
    use marquee_ledger::{EventId, HallId};
    use marquee_state::catalog::example::small_map;
    use serde_json::{Value, json};

    use super::*;

    fn sample_terms() -> Terms {
        Terms {
            event: EventId(1),
            hall: HallId(1),
            layout_version: 1,
            starts_at_ms: 0,
            on_sale_from_ms: 0,
            on_sale_until_ms: 0,
            currency: "USD".parse().unwrap(),
            concessions: vec!["adult".to_owned(), "child \"u12\"".to_owned()],
            prices: vec![Price { category: 1, concession: 1, amount: 4_500 }],
            refund: RefundPolicy { until_ms_before: 0, share_basis_points: 0, halves_up: false },
            ticket_limit: 0,
            hold_ms: 1,
            extension_ms: 0,
            payment_ms: 0,
            occupancy: None,
            rules: None,
        }
    }

    fn sample_availability() -> Availability {
        use crate::holds::seat_map_json::SeatStatus::{Booked, Free, Held, Killed};
        Availability { seq: 9, statuses: vec![Free, Held, Booked, Killed, Free], areas: vec![42] }
    }

    #[test]
    fn document_is_valid_json_with_every_seat() {
        let mut map = small_map();
        map.rows[1].label = "B\"\n".to_owned();
        map.seats.flags[4] = map.seats.flags[4].with_restricted_view(true);
        map.sections[0].color = Some("#3b6fd4".to_owned());
        let hall = HallMap::new(HallId(1), 1, map).unwrap();
        let bytes = SeatMapTemplate::new(&hall).render(
            PerformanceId(7),
            &PriceTable::from_terms(&sample_terms(), 0, &[]),
            &sample_availability(),
            &[120],
        );
        let document: Value = serde_json::from_slice(&bytes).unwrap();
        assert_eq!(document["performance_id"], PerformanceId(7).to_string());
        assert_eq!((&document["seq"], &document["currency"]), (&json!(9), &json!("USD")));
        assert_eq!(document["seat_map"]["stage"]["outline"][1], json!([800, 0]));
        assert_eq!(document["seat_map"]["version"], 1);
        assert_eq!(document["sections"], json!([{"name": "Stalls", "key": "stalls", "color": "#3b6fd4"}]));
        assert_eq!(document["categories"][1], json!({"key": "floor", "name": "Floor", "color": "#336699"}));
        assert_eq!(document["seats"][4]["restricted_view"], true);
        assert_eq!(document["seats"][2]["apart"], true);
        assert_eq!(document["rows"], json!([{"first": 0, "rank": 0}, {"first": 3, "rank": 1}]));
        let words: Vec<_> = (0..5).map(|seat| document["seats"][seat]["status"].clone()).collect();
        assert_eq!(words, ["free", "held", "booked", "killed", "free"]);
        assert_eq!(
            document["seats"][3],
            json!({
                "id": hall.id_prefix().seat_id(3).to_string(), "section": "Stalls", "row": "B\"\n", "number": "1",
                "x": 100, "y": 400, "price_category": "best", "accessible": false, "companion": false,
                "status": "killed",
            })
        );
        assert_eq!(
            (&document["seats"][0]["accessible"], &document["seats"][1]["companion"]),
            (&json!(true), &json!(true))
        );
        assert_eq!(
            document["areas"],
            json!([{
                "id": hall.id_prefix().area_id(0).to_string(), "name": "Floor", "section": "Stalls",
                "price_category": "floor", "capacity": 120, "free": 42,
                "outline": [[100, 500], [900, 500], [900, 700]],
            }])
        );
        assert_eq!(
            document["prices"],
            json!([{"category": "floor", "concession": "child \"u12\"", "amount": 4500}])
        );
        assert_eq!(document["concessions"], json!(["adult", "child \"u12\""]));
    }

    #[test]
    fn events_use_the_server_sent_events_format() {
        let seats = vec![(3, SeatStatus::Booked), (11, SeatStatus::Free)];
        let event = SeatEvent::new(8..=9, seats, vec![(0, 41)]);
        assert_eq!(
            encode_changes_event(&event),
            "id: 9\nevent: seats\ndata: {\"seq\":9,\"seats\":[[3,\"b\"],[11,\"f\"]],\"areas\":[[0,41]]}\n\n"
        );
        assert_eq!(
            encode_snapshot_event(&sample_availability()),
            "id: 9\nevent: snapshot\ndata: {\"seq\":9,\"seats\":\"fhbkf\",\"areas\":[42]}\n\n"
        );
        assert_eq!(
            encode_packed_snapshot_event(&sample_availability()),
            "id: 9\nevent: snapshot\ndata: {\"seq\":9,\"seat_count\":5,\"packed_seats\":\"5AA=\",\"areas\":[42]}\n\n"
        );
        assert_eq!(encode_reset_event(9), "id: 9\nevent: reset\ndata: {\"seq\":9}\n\n");
    }
}
