//! Reads the form for new performances, and previews their prices, their obstacles and the next free time.

use std::collections::BTreeSet;
use std::sync::Arc;

use askama::Template;
use jiff::civil::Date;
use marquee_formats::datetime;
use marquee_formats::forms::warnings::lost_charge_warnings;
use marquee_ledger::{HallId, PriceListId};
use marquee_services::catalog::planner::{CopyLosses, Proposal, Slot, minute_of};
use marquee_services::problem::Problem;
use marquee_state::catalog::EventKind;
use marquee_state::catalog::entity::{Event, Format};
use marquee_state::catalog::terms::{ListChoice, ResolvedTerms, TermsField, TermsSource};
use marquee_state::catalog::validation::FieldFaults;

use super::{Calendar, input_time};
use crate::back_office::forms::form::FormValues;
use crate::back_office::localizer::Localizer;

const TIMES_MAX: usize = 48;
const COPIES_NAMED_MAX: usize = 3;

#[derive(Template, Default)]
#[template(path = "catalog/staff/calendar_preview.html")]
pub(super) struct Preview {
    /// The next free time, as an input's value and as a sentence.
    suggestion: Option<(String, String)>,
    use_label: String,
    /// Each distinct description of terms, with the starts that it applies to.
    prices: Vec<(String, String)>,
    obstacles: Vec<String>,
}

/// The valid values of the form.
struct Addition {
    event: Arc<Event>,
    hall: HallId,
    days: Vec<Date>,
    minutes: Vec<i64>,
    formats: BTreeSet<Format>,
    list: ListChoice,
}

impl Calendar<'_> {
    pub(super) fn propose_additions(&self, fields: &FormValues) -> Result<Vec<Proposal>, Problem> {
        let mut faults = FieldFaults::default();
        let addition = self.parse_addition(fields, &mut faults);
        faults.finish().map_err(Problem::invalid_fields)?;
        let Addition { event, hall, days, minutes, formats, list } =
            addition.ok_or_else(|| Problem::not_found("event"))?;
        let mut slots = Vec::new();
        for day in days {
            slots.extend(minutes.iter().map(|minute| Slot::new(hall, day, *minute)));
        }
        self.planner.propose(event.id, &slots, &formats, list)
    }

    /// Previews as much as an incomplete form allows. Its errors are reported when it is submitted.
    pub(super) fn preview(&self, fields: &FormValues) -> Preview {
        let localizer = &self.organizer.localizer;
        let addition = self.parse_addition(fields, &mut FieldFaults::default());
        let Some(Addition { event, hall, days, minutes, .. }) =
            addition.filter(|addition| !addition.days.is_empty())
        else {
            return Preview::default();
        };
        let proposals = self.propose_additions(fields).unwrap_or_default();
        let mut prices: Vec<(String, String)> = Vec::new();
        for proposal in proposals.iter().filter(|proposal| proposal.obstacle.is_none()) {
            let terms = describe_terms(localizer, &proposal.terms);
            let start = format!(
                "{} {}",
                self.format_day(proposal.slot.day).weekday,
                self.format_minute(proposal.slot.minute)
            );
            match prices.iter_mut().find(|(known, _starts)| *known == terms) {
                Some((_terms, starts)) => *starts = format!("{starts}, {start}"),
                None => prices.push((terms, start)),
            }
        }
        let free = self.planner.next_free_minute(hall, &event, &days, &minutes, self.turnaround_minutes);
        Preview {
            suggestion: free.map(|minute| {
                (input_time(minute), localizer.with("planner-next-free", "time", &self.format_minute(minute)))
            }),
            use_label: localizer.t("planner-use-time"),
            prices,
            obstacles: self.describe_obstacles(&proposals),
        }
    }

    pub(super) fn describe_obstacles(&self, proposals: &[Proposal]) -> Vec<String> {
        let describe = |proposal: &Proposal| {
            let reason = self.organizer.localizer.translate_error(proposal.obstacle.as_deref()?);
            Some(format!("{}: {reason}", self.describe_proposal(proposal)))
        };
        proposals.iter().filter_map(describe).collect()
    }

    /// Returns one warning for each kind of loss, which names the first few copies that it affects.
    pub(super) fn describe_losses(
        &self,
        proposals: &[Proposal],
        losses: &[CopyLosses],
        copies_kills: bool,
    ) -> Vec<String> {
        let describe = |key: &str, is_lost: &dyn Fn(&CopyLosses) -> bool| {
            let affected: Vec<&Proposal> = proposals
                .iter()
                .zip(losses)
                .filter_map(|(proposal, lost)| is_lost(lost).then_some(proposal))
                .collect();
            let mut names: Vec<String> = affected
                .iter()
                .take(COPIES_NAMED_MAX)
                .map(|proposal| self.describe_proposal(proposal))
                .collect();
            if affected.len() > COPIES_NAMED_MAX {
                names.push("…".to_owned());
            }
            let texts = self.organizer.localizer.texts();
            let count = affected.len() as u64;
            (count > 0).then(|| texts.count_with(key, count, "copies", names.join("; ")))
        };
        let messages = [
            describe("planner-copy-loses-kills", &|lost: &CopyLosses| lost.has_kills() && !copies_kills),
            describe("planner-copy-outdated-kills", &|lost: &CopyLosses| lost.has_outdated_kills),
            describe("planner-copy-loses-room", &|lost: &CopyLosses| lost.has_waiting_room),
        ];
        messages.into_iter().flatten().collect()
    }

    pub(super) fn describe_lost_charges(&self, proposals: &[Proposal]) -> Vec<String> {
        // Obstacles are reported first.
        if proposals.iter().any(|proposal| proposal.obstacle.is_some()) {
            return Vec::new();
        }
        let catalog = self.organizer.app.replica.catalog_cache().read();
        let texts = self.organizer.localizer.texts();
        let mut warnings = BTreeSet::new();
        for proposal in proposals {
            warnings.extend(lost_charge_warnings(&catalog, proposal.event.id, &proposal.terms, texts));
        }
        warnings.into_iter().collect()
    }

    fn describe_proposal(&self, proposal: &Proposal) -> String {
        let halls = self.planner.halls();
        let slot = proposal.slot;
        let hall = halls.iter().find(|hall| hall.id == slot.hall).map_or("", |hall| hall.name.as_str());
        let day = self.format_day(slot.day).date;
        let time = self.format_minute(slot.minute);
        format!("{} · {hall} · {day}, {time}", proposal.event.facts.title)
    }

    fn parse_addition(&self, fields: &FormValues, faults: &mut FieldFaults) -> Option<Addition> {
        let mut days = self.days();
        let checked = fields.get_all("days");
        days.retain(|day| checked.contains(&day.to_string()));
        if days.is_empty() || days.len() < checked.len() {
            faults.add("/days", "choose at least one day of the week");
        }
        let times = fields.get_list("times");
        if times.is_empty() {
            faults.add("/times", "write at least one time, such as 19:30");
        } else if times.len() > TIMES_MAX {
            faults.add("/times", format!("must have at most {TIMES_MAX} items"));
        }
        let times = times
            .iter()
            .take(TIMES_MAX)
            .filter_map(|text| faults.ok_or_record("/times", datetime::parse_time(text)));
        let minutes: BTreeSet<i64> = times.map(minute_of).collect();
        let list = fields
            .get_non_empty("price_list")
            .and_then(|id| faults.ok_or_record("/price_list", id.parse::<PriceListId>()));
        let hall = faults.ok_or_record("/hall", fields.get("hall").parse::<HallId>())?;
        let catalog = self.organizer.app.replica.catalog_cache().read();
        let event = catalog.event_or_draft(fields.get("event").parse().ok()?);
        let event = Arc::clone(event.filter(|event| event.stamp.owner == self.planner.seller().owner())?);
        // Other events hide the field, which may still have the values of a movie.
        let formats =
            if event.facts.kind == EventKind::Movie { fields.get_all("formats") } else { Vec::new() };
        Some(Addition {
            event,
            hall,
            days,
            minutes: minutes.into_iter().collect(),
            formats: formats
                .iter()
                .filter_map(|word| faults.ok_or_record("/formats", word.parse::<Format>()))
                .collect(),
            list: list.map_or(ListChoice::Automatic, ListChoice::List),
        })
    }
}

/// Names the source of the prices, and what an online buyer pays for each ticket type.
pub(crate) fn describe_terms(localizer: &Localizer, resolved: &ResolvedTerms) -> String {
    let source = match &resolved.price_list {
        Some((_id, name)) => localizer.with("planner-from-list", "name", name),
        None if resolved.source(TermsField::Prices) == TermsSource::LastPerformance => {
            localizer.t("planner-from-last")
        }
        None => localizer.t("planner-from-terms"),
    };
    let Some(currency) = resolved.terms.currency else { return source };
    let mut prices = Vec::new();
    for key in resolved.terms.concessions.iter().flatten() {
        let of_type = resolved.terms.prices.iter().filter(|price| price.concession.as_ref() == Some(key));
        let amounts: Vec<i64> = of_type
            .filter_map(|price| Some(resolved.buyer_price(price.amount?, localizer.now_ms())))
            .collect();
        if !amounts.is_empty() {
            prices.push(format!(
                "{} {}",
                localizer.concession_label(key),
                localizer.format_price_range(amounts.into_iter(), currency)
            ));
        }
    }
    localizer.with2("planner-buyers-pay", "source", &source, "prices", &prices.join(", "))
}
