//! The fields that decide which price list applies: a list's conditions, and the choice of an event or performance.

use std::collections::BTreeSet;

use jiff::tz::TimeZone;
use marquee_formats::datetime::parse_time;
use marquee_formats::forms::recurrence::WEEKDAYS;
use marquee_ledger::{OrganizationId, VenueId};
use marquee_services::catalog::planner::DAY_MINUTES;
use marquee_services::pricing::terms::price_lists;
use marquee_state::catalog::EventKind;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Format, VenueKind};
use marquee_state::catalog::terms::{ListChoice, TermsLayer};

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldErrors, FieldGroup, FieldOption, FormValues};
use crate::back_office::localizer::Localizer;

const UNLISTED: &str = "must be one of the listed values";

/// Builds the drop-down of the lists that can be chosen at `venue`, or at any venue.
pub(crate) fn choice_field(
    organizer: &OrganizerContext,
    seller: OrganizationId,
    venue: Option<VenueId>,
) -> Field {
    let localizer = &organizer.localizer;
    let mut options = vec![
        FieldOption::new("auto", localizer.t("form-list-automatic")),
        FieldOption::new("none", localizer.t("form-list-none")),
    ];
    for (id, list) in price_lists(&organizer.context(), seller).unwrap_or_default() {
        if venue.is_none() || list.conditions.allows_venue(venue) {
            options.push(FieldOption::new(id.to_string(), list.name.as_str()));
        }
    }
    Field::select("price_list", localizer.t("form-list"), options).required()
}

/// Returns `None` if the field is blank or invalid.
pub(super) fn parse_choice(fields: &FormValues, errors: &mut FieldErrors) -> Option<ListChoice> {
    fields
        .get_non_empty("price_list")?
        .parse::<ListChoice>()
        .map_err(|_detail| errors.add("price_list", UNLISTED))
        .ok()
}

/// Returns whether forms offer a format for this kind of event.
pub(super) fn suits_event(format: Format, kind: EventKind) -> bool {
    kind == EventKind::Movie || (kind == EventKind::Opera && format == Format::Subtitled)
}

/// Builds the fields of the conditions that `list` has or that are of use at the `venues`.
pub(super) fn field_group(
    localizer: &Localizer,
    catalog: &CatalogIndex,
    venues: &BTreeSet<VenueId>,
    list: &TermsLayer,
) -> FieldGroup {
    let checks = |name: &str, label: &str, options: Vec<FieldOption>| Field {
        options,
        ..Field::with_kind("checks", name, localizer.t(label))
    };
    let weekdays = WEEKDAYS.iter().map(|(word, day)| FieldOption::new(*word, localizer.format_weekday(*day)));
    let is_shown_at = |format: Format, id: VenueId| {
        catalog.venue(id).is_some_and(|venue| venue.facts.kind == VenueKind::Cinema)
            || catalog
                .current_events_at(id, localizer.now_ms())
                .any(|event| suits_event(format, event.facts.kind))
    };
    let formats = Format::ALL
        .iter()
        .copied()
        .filter(|format| {
            list.conditions.formats.contains(format) || venues.iter().any(|id| is_shown_at(*format, *id))
        })
        .map(|format| FieldOption::new(format.word(), localizer.texts().word("format", format.word())));
    let conditions = [
        checks("weekdays", "org-weekdays", weekdays.collect()).with_hint(localizer.t("lists-weekdays-hint")),
        Field::with_kind("time", "time_from", localizer.t("lists-time-from"))
            .with_hint(localizer.t("lists-time-hint")),
        Field::with_kind("time", "time_until", localizer.t("lists-time-until")),
        checks("formats", "org-formats", formats.collect()).with_hint(localizer.t("lists-formats-hint")),
    ];
    let automatic = Field::checkbox("automatic", localizer.t("lists-automatic"));
    let mut fields = vec![automatic.with_hint(localizer.t("lists-automatic-hint"))];
    fields.extend(conditions.map(|field| field.shown_when("automatic", &["true"])));
    let mut options: Vec<_> =
        venues.iter().map(|id| FieldOption::new(id.to_string(), venue_name(catalog, *id))).collect();
    options.sort_unstable_by(|first, second| first.label.cmp(&second.label));
    fields.retain(|field| field.name != "formats" || !field.options.is_empty());
    if options.len() > 1 || !list.conditions.venues.is_empty() {
        fields.push(checks("venues", "lists-venues", options));
    }
    FieldGroup::new(localizer.t("lists-when"), fields)
}

pub(super) fn push_fields(list: &TermsLayer, fields: &mut FormValues) {
    let conditions = &list.conditions;
    fields.push("name", list.name.as_str());
    if list.is_automatic {
        fields.push("automatic", "true");
    }
    for (word, _day) in conditions.weekdays.iter().filter_map(|day| WEEKDAYS.get(usize::from(*day))) {
        fields.push("weekdays", *word);
    }
    if let Some((from, until)) = conditions.minutes {
        for (name, minute) in [("time_from", from), ("time_until", until)] {
            fields.push(name, format!("{:02}:{:02}", minute / 60, minute % 60));
        }
    }
    conditions.formats.iter().for_each(|format| fields.push("formats", format.word()));
    conditions.venues.iter().for_each(|venue| fields.push("venues", venue.to_string()));
}

/// Sets a list's name and conditions.
pub(super) fn parse_into(list: &mut TermsLayer, fields: &FormValues, errors: &mut FieldErrors) {
    list.name = fields.get("name");
    list.is_automatic = fields.contains("automatic");
    let conditions = &mut list.conditions;
    for (name, value) in fields.iter() {
        let inserted = match name {
            "weekdays" => (0..7_u8)
                .find(|day| WEEKDAYS[usize::from(*day)].0 == value)
                .map(|day| conditions.weekdays.insert(day)),
            "formats" => value.parse::<Format>().ok().map(|format| conditions.formats.insert(format)),
            "venues" => value.parse::<VenueId>().ok().map(|venue| conditions.venues.insert(venue)),
            _ => continue,
        };
        if inserted.is_none() {
            errors.add(name, UNLISTED);
        }
    }
    let [from, until] = ["time_from", "time_until"].map(|name| {
        let time = parse_time(&fields.get_non_empty(name)?)
            .map_err(|error| errors.add(name, error.to_string()))
            .ok()?;
        Some(u16::from(time.hour().unsigned_abs()) * 60 + u16::from(time.minute().unsigned_abs()))
    });
    conditions.minutes = time_range(from, until);
}

/// A missing end is the start of the planner's day, so that a show after midnight is not priced as a matinee.
/// Returns `None` for the whole day.
fn time_range(from: Option<u16>, until: Option<u16>) -> Option<(u16, u16)> {
    let day_start = u16::try_from(DAY_MINUTES.start).unwrap_or_default();
    let range = (from.unwrap_or(day_start), until.unwrap_or(day_start));
    (range != (0, 0) && range != (day_start, day_start)).then_some(range)
}

/// Summarizes when a list applies, such as `Fri, Sat · 10:00 PM–2:00 AM`.
pub(super) fn describe(localizer: &Localizer, catalog: &CatalogIndex, list: &TermsLayer) -> String {
    let conditions = &list.conditions;
    let mut parts = Vec::new();
    if list.is_automatic {
        let days = conditions.weekdays.iter().filter_map(|day| WEEKDAYS.get(usize::from(*day)));
        parts.push(days.map(|(_word, day)| localizer.format_weekday(*day)).collect::<Vec<_>>().join(", "));
        let clock = |minute: u16| localizer.format_time(u64::from(minute) * 60_000, &TimeZone::UTC).time;
        parts.extend(conditions.minutes.map(|(from, until)| format!("{}–{}", clock(from), clock(until))));
        parts.extend(conditions.formats.iter().map(|format| localizer.texts().word("format", format.word())));
    } else {
        parts.push(localizer.t("lists-when-chosen"));
    }
    parts.push(conditions.venues.iter().map(|id| venue_name(catalog, *id)).collect::<Vec<_>>().join(", "));
    parts.retain(|part| !part.is_empty());
    if parts.is_empty() { localizer.t("lists-always") } else { parts.join(" · ") }
}

fn venue_name(catalog: &CatalogIndex, id: VenueId) -> String {
    catalog.venue(id).map_or_else(|| id.to_string(), |venue| venue.facts.name.clone())
}

#[cfg(test)]
mod tests {
    use super::time_range;

    #[test]
    fn an_open_time_range_counts_the_night_as_evening() {
        assert_eq!(time_range(None, Some(17 * 60)), Some((6 * 60, 17 * 60)));
        assert_eq!(time_range(Some(17 * 60), None), Some((17 * 60, 6 * 60)));
        assert_eq!(time_range(Some(0), Some(60)), Some((0, 60)));
        assert_eq!(time_range(None, None), None);
    }
}
