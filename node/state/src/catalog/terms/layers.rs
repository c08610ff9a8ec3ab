//! The terms that performances share: those of an organization, venue, event or price list.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use jiff::civil::DateTime;
use marquee_ledger::{EventId, PriceListId, VenueId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::{PartialTerms, TermsField};
use crate::catalog::cache::stored_size;
use crate::catalog::entity::Format;
use crate::catalog::program_day;
use crate::catalog::rules::validate_rules;
use crate::catalog::validation::{FieldFaults, validate_concessions, validate_prices, validate_refund_share};

/// The maximum number of price lists per organization.
pub(crate) const PRICE_LISTS_MAX: usize = 200;
/// The maximum stored size of one layer.
pub(crate) const LAYER_BYTES_MAX: u64 = 32 << 10;
/// The maximum stored size of an organization's own terms, venue terms and price lists together.
pub(crate) const ORGANIZATION_TERMS_BYTES_MAX: u64 = 256 << 10;
const DAY_MINUTES: u16 = 24 * 60;
const PROGRAM_DAY_START_MINUTE: u16 = program_day::START_HOUR as u16 * 60;

/// Identifies one of an organization's layers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum TermsScope {
    /// All of its performances.
    #[stored(since = 17)]
    Organization,
    /// Its performances at one venue, which may be another organization's.
    #[stored(since = 17)]
    Venue(VenueId),
    /// The performances of one event.
    #[stored(since = 17)]
    Event(EventId),
    /// A price list.
    #[stored(since = 17)]
    List(PriceListId),
}

/// The terms of one [`TermsScope`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 6)]
pub struct TermsLayer {
    /// Grows with each change, by any amount. It is 0 for a layer that is not stored.
    pub version: u64,
    /// The fields that the layer sets.
    pub terms: PartialTerms,
    /// For an event: the price list of its performances.
    pub price_list: ListChoice,
    /// For a price list: its name, unique in the organization.
    pub name: String,
    /// For a price list: whether it applies wherever its conditions hold, without being chosen.
    pub is_automatic: bool,
    /// For a price list: its conditions.
    pub conditions: ListConditions,
}

/// The price list of an event or performance. Its text form is `auto`, `none` or the list's id.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
pub enum ListChoice {
    /// The event's choice, or else the most specific automatic list.
    #[default]
    #[stored(since = 17)]
    Automatic,
    /// No list, even if one matches.
    #[stored(since = 17)]
    NoList,
    /// This list. It counts as `Automatic` if the list is deleted or limited to other venues.
    #[stored(since = 17)]
    List(PriceListId),
}

/// The performances that a price list is for. An empty condition holds for all. Only `venues` limits a chosen list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 4)]
pub struct ListConditions {
    /// The performance is at one of these venues.
    pub venues: BTreeSet<VenueId>,
    /// It starts on one of these local weekdays, from 0 for Monday to 6.
    pub weekdays: BTreeSet<u8>,
    /// It starts at or after the first and before the second local time, in minutes after midnight.
    pub minutes: Option<(u16, u16)>,
    /// It has all of these formats.
    pub formats: BTreeSet<Format>,
    /// Whether `weekdays` are [program days](program_day). Otherwise they are calendar days, and a time range across
    /// midnight belongs to the weekday on which it begins.
    #[stored(since = 20)]
    #[serde(default)]
    pub uses_program_day: bool,
}

/// The reason why an organization cannot store a layer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum TermsRefusal {
    /// The layer has changed, and now has this version.
    #[error("the current version is {0}")]
    #[stored(since = 17)]
    Stale(u64),
    /// The price list to delete does not exist.
    #[error("there is no such price list")]
    #[stored(since = 17)]
    UnknownList,
    /// The name differs from another list's only in case, or not at all.
    #[error("another price list has this name")]
    #[stored(since = 17)]
    NameTaken,
    /// See `PRICE_LISTS_MAX`.
    #[error("an organization can have at most {} price lists", PRICE_LISTS_MAX)]
    #[stored(since = 17)]
    TooManyLists,
    /// See `ORGANIZATION_TERMS_BYTES_MAX`.
    #[error(
        "an organization's terms and price lists can have at most {} bytes",
        ORGANIZATION_TERMS_BYTES_MAX
    )]
    #[stored(since = 17)]
    TooLarge,
}

/// Checks that an organization with these `layers` can store `layer`.
///
/// # Errors
/// If the name is taken or a limit would be exceeded.
pub fn check_layer_change(
    layers: &BTreeMap<TermsScope, Arc<TermsLayer>>,
    scope: TermsScope,
    layer: &TermsLayer,
) -> Result<(), TermsRefusal> {
    let mut lists = 0;
    let mut bytes = stored_size(layer);
    for (other_scope, other) in layers.iter().filter(|entry| *entry.0 != scope) {
        bytes += stored_size(&**other);
        if matches!((scope, other_scope), (TermsScope::List(_), TermsScope::List(_))) {
            lists += 1;
            // Unicode's case tables could differ between the replicas' versions.
            if other.name.eq_ignore_ascii_case(&layer.name) {
                return Err(TermsRefusal::NameTaken);
            }
        }
    }
    if lists >= PRICE_LISTS_MAX {
        return Err(TermsRefusal::TooManyLists);
    }
    if bytes > ORGANIZATION_TERMS_BYTES_MAX { Err(TermsRefusal::TooLarge) } else { Ok(()) }
}

impl TermsLayer {
    /// Creates a layer without a name, conditions or a chosen list.
    #[must_use]
    pub fn new(terms: PartialTerms) -> Self {
        Self { terms, ..Self::default() }
    }

    /// Returns whether this is an automatic list that loses to one of `others` wherever its conditions hold.
    #[must_use]
    pub fn is_shadowed_by(&self, others: &[&Self]) -> bool {
        let own = &self.conditions;
        let stronger = others.iter().filter(|other| {
            other.is_automatic
                && other.terms.currency.zip(self.terms.currency).is_none_or(|(first, second)| first == second)
                && other.precedence() > self.precedence()
        });
        let rivals: Vec<&ListConditions> = stronger.map(|other| &other.conditions).collect();
        // The winner can change only at the start of a day and at the ends of time ranges.
        let mut minutes = BTreeSet::from([0, PROGRAM_DAY_START_MINUTE]);
        for (from, until) in rivals.iter().filter_map(|rival| rival.minutes).chain(own.minutes) {
            minutes.extend([from, until]);
        }
        let can_win = |weekday: u8, minute: u16| {
            let matching: Vec<_> =
                rivals.iter().filter(|rival| rival.matches_at(weekday, minute, &own.formats)).collect();
            let is_free = |venue: Option<VenueId>| !matching.iter().any(|rival| rival.allows_venue(venue));
            own.matches_at(weekday, minute, &own.formats)
                && is_free(None)
                && (own.venues.is_empty() || own.venues.iter().any(|venue| is_free(Some(*venue))))
        };
        self.is_automatic && !(0..7).any(|weekday| minutes.iter().any(|minute| can_win(weekday, *minute)))
    }

    /// Of the automatic lists that match, the greatest applies.
    pub(super) fn precedence(&self) -> (impl Ord + use<>, Reverse<&str>) {
        (self.conditions.specificity(), Reverse(self.name.as_str()))
    }

    /// Validates the layer on its own. The pointers name the fields of the API.
    pub fn validate(&self, scope: TermsScope, faults: &mut FieldFaults) {
        let terms = &self.terms;
        terms.validate(faults);
        if terms.currency.is_none() && terms.has_amounts() {
            faults.add("/currency", "is required");
        }
        if matches!(scope, TermsScope::Organization | TermsScope::Venue(_))
            && terms.fields().contains(&TermsField::Tax)
        {
            faults.add("/tax", "set the tax on the venue itself, or on an event, price list or performance");
        }
        if self.price_list != ListChoice::Automatic && !matches!(scope, TermsScope::Event(_)) {
            faults.add("/price_list", "only an event or a performance can choose a price list");
        }
        if matches!(scope, TermsScope::List(_)) {
            faults.check_line("/name", &self.name);
        }
        if self.conditions.weekdays.last().is_some_and(|day| *day > 6) {
            faults.add("/conditions/weekdays", "must be days of the week");
        }
        if self
            .conditions
            .minutes
            .is_some_and(|(from, until)| from == until || from.max(until) >= DAY_MINUTES)
        {
            faults.add("/conditions/time/until", "must be a time of day other than the start of the range");
        }
        if stored_size(self) > LAYER_BYTES_MAX {
            faults.add("", format!("the terms must have at most {LAYER_BYTES_MAX} bytes"));
        }
    }
}

impl PartialTerms {
    /// Validates the fields that are set.
    pub(super) fn validate(&self, faults: &mut FieldFaults) {
        let default = self.concession_keys().first().map(String::as_str);
        if let Some(concessions) = &self.concessions {
            validate_concessions(concessions, faults);
        }
        let mut cells = Vec::new();
        for (nth, price) in self.prices.iter().enumerate() {
            let (category, concession) = price.cell();
            cells.push((category, concession.or(default), price.amount.unwrap_or_default()));
            if let Some(key) = category {
                faults.check_line(&format!("/prices/{nth}/category"), key);
            }
            let (Some(key), pointer) = (&price.concession, format!("/prices/{nth}/concession")) else {
                continue;
            };
            faults.check_line(&pointer, key);
            if price.amount.is_some() && self.concessions.as_ref().is_some_and(|listed| !listed.contains(key))
            {
                faults.add(pointer, "must be one of the ticket types");
            }
        }
        validate_prices(&cells, faults);
        validate_refund_share(self.refund_share_basis_points.unwrap_or_default(), faults);
        validate_rules(&self.rules, self.concession_keys(), self.currency, faults);
    }
}

impl ListConditions {
    /// Returns whether the list may be used at a venue. `None` is a venue that does not exist yet.
    #[must_use]
    pub fn allows_venue(&self, venue: Option<VenueId>) -> bool {
        self.venues.is_empty() || venue.is_some_and(|venue| self.venues.contains(&venue))
    }

    pub(super) fn matches(&self, start: DateTime, formats: &BTreeSet<Format>) -> bool {
        let minute = u16::from(start.hour().unsigned_abs()) * 60 + u16::from(start.minute().unsigned_abs());
        self.matches_at(start.weekday().to_monday_zero_offset().unsigned_abs(), minute, formats)
    }

    fn matches_at(&self, today: u8, minute: u16, formats: &BTreeSet<Format>) -> bool {
        let from = self.minutes.map_or(0, |range| range.0);
        let day_start = if self.uses_program_day { PROGRAM_DAY_START_MINUTE } else { from };
        let weekday = if minute < day_start { (today + 6) % 7 } else { today };
        minutes_between(from, minute) < self.length_minutes()
            && (self.weekdays.is_empty() || self.weekdays.contains(&weekday))
            && self.formats.is_subset(formats)
    }

    /// Orders lists by their number of conditions, then by how narrow their formats, weekdays, times and venues are.
    fn specificity(&self) -> impl Ord + use<> {
        let sizes =
            [self.formats.len(), self.weekdays.len(), usize::from(self.minutes.is_some()), self.venues.len()];
        let breadth = |size: usize| if size == 0 { usize::MAX } else { size };
        (
            sizes.into_iter().filter(|size| *size > 0).count(),
            self.formats.len(),
            Reverse((breadth(self.weekdays.len()), self.length_minutes(), breadth(self.venues.len()))),
        )
    }

    fn length_minutes(&self) -> u16 {
        self.minutes.map_or(DAY_MINUTES, |(from, until)| minutes_between(from, until))
    }
}

const fn minutes_between(from: u16, until: u16) -> u16 {
    (until % DAY_MINUTES + DAY_MINUTES - from % DAY_MINUTES) % DAY_MINUTES
}

impl fmt::Display for ListChoice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Automatic => f.write_str("auto"),
            Self::NoList => f.write_str("none"),
            Self::List(id) => write!(f, "{id}"),
        }
    }
}

impl FromStr for ListChoice {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, &'static str> {
        match text {
            "auto" => Ok(Self::Automatic),
            "none" => Ok(Self::NoList),
            id => id
                .parse()
                .map(Self::List)
                .map_err(|_not_an_id| "must be `auto`, `none` or the id of a price list"),
        }
    }
}
