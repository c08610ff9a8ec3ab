//! Handles the planner's forms.

use std::collections::BTreeSet;

use axum::http::Uri;
use axum::response::Response;
use jiff::civil::Date;
use marquee_formats::datetime;
use marquee_formats::forms::recurrence::format_local_minute;
use marquee_ledger::{EventId, HallId, PerformanceId, RequestKey};
use marquee_services::catalog::planner::{Slot, WEEK_DAYS, add_days, minute_of};
use marquee_services::problem::Problem;
use marquee_state::catalog::command::Action;

use super::{Calendar, parse_day};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{FormValues, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::site::page_context::{PostedForm, redirect_to};

/// Applies a change and redirects to its week, or shows the form again.
pub(crate) async fn submit_change(
    organizer: OrganizerContext,
    uri: Uri,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let calendar = Calendar::open(&organizer, &FormValues::from_query(&uri), None)?
        .ok_or_else(|| Problem::not_found("venue"))?;
    let fields = &posted.form;
    let mut state = FormState::from_submission(&posted);
    let mut obstacles = Vec::new();
    if fields.contains("preview") {
        return organizer.render(&calendar.build_page(&state, obstacles).await?);
    }
    if !calendar.confirm_hall_change(&mut state).await? {
        return organizer.show_rejected_form(&state, &calendar.build_page(&state, obstacles).await?);
    }
    if let Some(page) = organizer
        .confirm_package_impact(fields, calendar.planned_actions(fields), &calendar.href(calendar.first))
        .await?
    {
        return Ok(page);
    }
    let key = posted.content_idempotency_key();
    let (result, time_field) = match fields.get("act").as_str() {
        "add" => (calendar.add(key, &mut state).await, Some("times")),
        "copy" => (calendar.copy(key, &mut state, &mut obstacles).await, Some("target")),
        "move" => (calendar.move_or_remove(key, fields).await.map(Some), Some("time")),
        "publish" => (calendar.publish(key, fields).await.map(Some), None),
        _other => return Err(Problem::invalid("/act", "must be add, copy, move or publish")),
    };
    match (result, time_field) {
        (Ok(Some(location)), _) => return Ok(redirect_to(&location)),
        (Ok(None), _) => {}
        (Err(problem), _) if problem.status().is_server_error() => return Err(problem),
        (Err(_listed), _) if !obstacles.is_empty() => {}
        (Err(problem), None) => state.problem = Some(problem),
        (Err(problem), Some(time_field)) => {
            state.problem = state.errors.add_from_problem(problem, |pointer| {
                let name = first_pointer_segment(pointer);
                if name == "days" || fields.contains(&name) { name } else { time_field.to_owned() }
            });
        }
    }
    organizer.show_rejected_form(&state, &calendar.build_page(&state, obstacles).await?)
}

/// Each change returns the URL to continue at, or `None` if the user must confirm its warnings first.
impl Calendar<'_> {
    async fn add(&self, key: Option<RequestKey>, state: &mut FormState) -> Result<Option<String>, Problem> {
        let proposals = self.propose_additions(&state.fields)?;
        if !state.confirm_warnings(self.describe_lost_charges(&proposals)) {
            return Ok(None);
        }
        self.planner.create(key, &proposals).await?;
        // The next film usually plays on the same days.
        let kept =
            state.fields.iter().filter(|(name, _value)| ["act", "event", "hall", "days"].contains(name));
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(kept).finish();
        Ok(Some(format!("{}&done=add&{query}", self.href(self.first))))
    }

    async fn copy(
        &self,
        key: Option<RequestKey>,
        state: &mut FormState,
        obstacles: &mut Vec<String>,
    ) -> Result<Option<String>, Problem> {
        let fields = &state.fields;
        let (source, days) = match fields.get("source").as_str() {
            "week" => (self.first, WEEK_DAYS),
            "previous" => (add_days(self.first, -WEEK_DAYS), WEEK_DAYS),
            _day => (day_field(fields, "source")?, 1),
        };
        let target = day_field(fields, "target")?;
        let mut proposals =
            self.planner.propose_copies(source, days, target, &events_field(fields, "omit")?)?;
        if fields.contains("skip") && proposals.iter().any(|proposal| proposal.obstacle.is_none()) {
            proposals.retain(|proposal| proposal.obstacle.is_none());
        }
        *obstacles = self.describe_obstacles(&proposals);
        let copies_kills = fields.contains("kills");
        let losses = self.planner.copy_losses(&proposals).await?;
        if !state.confirm_warnings(self.describe_losses(&proposals, &losses, copies_kills)) {
            return Ok(None);
        }
        self.planner.create(key, &proposals).await?;
        if copies_kills {
            let reason = self.organizer.localizer.t("planner-kill-reason");
            self.planner.copy_kills(key, &proposals, &losses, &reason).await?;
        }
        // All copies must be in view, because only that week gets published.
        let week = if days == WEEK_DAYS { self.week_href(target) } else { self.href(target) };
        Ok(Some(format!("{week}&done=copy")))
    }

    /// Returns the effect of a move or removal on the existing performance. In another hall, a new one replaces it.
    fn planned_actions(&self, fields: &FormValues) -> Vec<Action> {
        let id = fields.get("edit").parse().ok().filter(|_id| fields.get("act") == "move");
        let Some(known) = id.and_then(|id| self.planner.performance(id)) else { return Vec::new() };
        let performance = known.id;
        if fields.contains("remove")
            || fields.get("hall").parse::<HallId>().is_ok_and(|hall| hall != known.hall)
        {
            return vec![Action::DeletePerformance { performance, version: None }];
        }
        let (Ok(day), Ok(time)) = (day_field(fields, "day"), datetime::parse_time(&fields.get("time")))
        else {
            return Vec::new();
        };
        let schedule = self.planner.shifted(known.schedule, Slot::new(known.hall, day, minute_of(time)));
        vec![Action::Reschedule { performance, version: None, schedule }]
    }

    async fn move_or_remove(&self, key: Option<RequestKey>, fields: &FormValues) -> Result<String, Problem> {
        let (Ok(id), Ok(version)) =
            (fields.get("edit").parse::<PerformanceId>(), fields.get("version").parse::<u64>())
        else {
            return Err(Problem::not_found("performance"));
        };
        if fields.contains("remove") {
            self.planner.remove(key, id, version).await?;
            return Ok(format!("{}&done=remove", self.href(self.first)));
        }
        let hall = fields.get("hall").parse::<HallId>().map_err(|_invalid| Problem::not_found("hall"))?;
        let time = datetime::parse_time(&fields.get("time"))
            .map_err(|error| Problem::invalid("/time", &error.to_string()))?;
        let slot = Slot::new(hall, day_field(fields, "day")?, minute_of(time));
        let week = self.href(slot.day);
        if self.planner.move_unsold(key, id, version, slot).await? {
            return Ok(format!("{week}&done=move"));
        }
        let clock = &self.planner.clock;
        let query = form_urlencoded::Serializer::new(String::new())
            .append_pair(
                "starts_at",
                &format_local_minute(clock.instant_ms(slot.day, slot.minute), &clock.zone),
            )
            .append_pair("calendar", &week)
            .finish();
        Ok(format!("/organizer/performances/{id}/reschedule?review=yes&{query}"))
    }

    async fn publish(&self, key: Option<RequestKey>, fields: &FormValues) -> Result<String, Problem> {
        let events = events_field(fields, "events")?;
        self.planner.publish(key, self.first, &fields.get("reviewed"), events).await?;
        Ok(format!("{}&done=publish", self.href(self.first)))
    }
}

fn day_field(fields: &FormValues, name: &str) -> Result<Date, Problem> {
    parse_day(&fields.get(name)).map_err(|detail| Problem::invalid(&format!("/{name}"), &detail))
}

fn events_field(fields: &FormValues, name: &str) -> Result<BTreeSet<EventId>, Problem> {
    let mut events = BTreeSet::new();
    for id in fields.get_all(name) {
        events.insert(id.parse::<EventId>().map_err(|_invalid| Problem::not_found("event"))?);
    }
    Ok(events)
}
