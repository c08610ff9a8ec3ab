//! The preview of the **Repeat** form: the new performances by month, their prices and their admission window.

use marquee_services::catalog::repetition::{RepeatedArea, Repetition};
use marquee_services::catalog::scheduling::SlotStatus;
use marquee_texts::FormattedTime;
use marquee_views::catalog::start_text::format_start;

use super::hall_selection::SelectedHall;
use super::recurrence::{Series, hash_recurrence_fields};
use crate::back_office::forms::form::FormValues;
use crate::back_office::localizer::Localizer;
use crate::pricing::terms_editor::performance_groups::{describe_buyer_prices, describe_list};

/// With more performances in a row under one price list, a day gets one line for all of them.
const LINES_PER_DAY_MAX: usize = 4;

/// The performances that would be created.
pub(super) struct RecurrencePreview {
    pub(crate) count: String,
    pub(super) hall: String,
    /// `None` if there is no new performance or no general admission area.
    pub(super) capacity: Option<String>,
    /// The value of the button, or `None` if it would change nothing.
    pub(super) create: Option<String>,
    /// The buyer's prices under each price list that applies.
    pub(super) prices: Vec<String>,
    pub(super) months: Vec<MonthPreview>,
    /// The first and the last start, if there are too many to open the first month.
    pub(super) period: Option<String>,
    /// The number of performances that are skipped because they exist.
    pub(super) existing: usize,
    pub(super) shares_hall: bool,
    /// A sentence for each end of the admission window that was entered.
    pub(super) window: Vec<String>,
}

pub(super) struct MonthPreview {
    pub(crate) name: String,
    pub(crate) count: usize,
    pub(crate) dates: Vec<String>,
}

/// A new performance.
struct Start<'s> {
    at_ms: u64,
    when: FormattedTime,
    price_list: Option<&'s str>,
}

impl RecurrencePreview {
    pub(crate) fn new(
        localizer: &Localizer,
        hall: &SelectedHall,
        fields: &FormValues,
        series: &Series,
        repetition: &Repetition,
        slots: &[SlotStatus],
        capacities: &[RepeatedArea],
    ) -> Self {
        let new = series.with_status(slots, SlotStatus::Free).into_iter().map(|(schedule, variant)| Start {
            at_ms: schedule.starts_at_ms,
            when: format_start(localizer.texts(), schedule.starts_at_ms, &hall.zone, localizer.now_ms()),
            price_list: series.variants[variant].0.price_list.as_ref().map(|(_id, name)| name.as_str()),
        });
        let new: Vec<Start<'_>> = new.collect();
        let months = group_by_month(localizer, hall, &new);
        let is_long = months.iter().any(|month| month.dates.len() < month.count);
        let ends = new.first().zip(new.last()).filter(|_ends| is_long);
        let prices = series.variants.iter().filter(|_variant| !new.is_empty()).map(|(resolved, _offer)| {
            format!("{} · {}", describe_buyer_prices(localizer, resolved), describe_list(localizer, resolved))
        });
        let window = repetition.window();
        let sentences = [
            window
                .opens_minutes_before
                .map(|minutes| localizer.count("org-series-opens-at", u64::from(minutes))),
            window
                .closes_minutes_after
                .map(|minutes| localizer.count("org-series-closes-at", u64::from(minutes))),
        ];
        Self {
            count: if new.is_empty() {
                localizer.t("org-series-nothing")
            } else {
                localizer.count("org-series-count", new.len() as u64)
            },
            hall: format!("{} · {}", hall.hall.name, hall.venue.facts.name),
            capacity: (!new.is_empty() && !capacities.is_empty())
                .then(|| describe_capacities(localizer, capacities)),
            create: (!new.is_empty() || !window.is_empty())
                .then(|| format!("{}-{}", hash_recurrence_fields(fields), new.len())),
            prices: prices.collect(),
            months,
            period: ends.map(|(first, last)| format!("{} – {}", first.when.text, last.when.text)),
            existing: slots.len() - new.len(),
            shares_hall: !new.is_empty() && repetition.shares_hall(),
            window: sentences.into_iter().flatten().collect(),
        }
    }
}

fn describe_capacities(localizer: &Localizer, areas: &[RepeatedArea]) -> String {
    let describe = |area: &RepeatedArea, count: u32| {
        let number = localizer.format_number(u64::from(count));
        if areas.len() == 1 { number } else { format!("{number} ({})", area.name) }
    };
    let capacities: Vec<String> = areas.iter().map(|area| describe(area, area.capacity)).collect();
    let withheld: Vec<String> =
        areas.iter().filter(|area| area.withheld > 0).map(|area| describe(area, area.withheld)).collect();
    let text = localizer.with("org-series-capacity", "capacity", &capacities.join(" · "));
    if withheld.is_empty() {
        return text;
    }
    format!("{text}. {}: {}", localizer.t("capacity-withheld"), withheld.join(" · "))
}

fn group_by_month(localizer: &Localizer, hall: &SelectedHall, starts: &[Start<'_>]) -> Vec<MonthPreview> {
    let mut months = Vec::<MonthPreview>::new();
    for run in
        starts.chunk_by(|one, other| one.when.date == other.when.date && one.price_list == other.price_list)
    {
        let first = &run[0];
        let list = first.price_list.map(|name| format!(" · {name}")).unwrap_or_default();
        let dates = if run.len() > LINES_PER_DAY_MAX {
            let count = localizer.count("org-dates-all", run.len() as u64);
            vec![format!(
                "{} · {} – {} · {count}{list}",
                first.when.date,
                first.when.time,
                run[run.len() - 1].when.time
            )]
        } else {
            run.iter().map(|start| format!("{}{list}", start.when.text)).collect()
        };
        let name = localizer.format_month(first.at_ms, &hall.zone);
        match months.last_mut().filter(|month| month.name == name) {
            Some(month) => {
                month.count += run.len();
                month.dates.extend(dates);
            }
            None => months.push(MonthPreview { name, count: run.len(), dates }),
        }
    }
    months
}
