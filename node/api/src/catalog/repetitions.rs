//! The route that repeats a performance on many days and at many times.

use axum::extract::State;
use marquee_formats::forms::RecurrenceForm;
use marquee_formats::forms::recurrence::{INTERVAL_MINUTES, RecurrenceStart, WEEKDAYS};
use marquee_http::extract::{Access, Caller, Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::HallOccupancy;
use marquee_services::catalog::CatalogWriter;
use marquee_services::catalog::repetition::Repetition;
use marquee_services::catalog::scheduling::NewPerformance;
use marquee_services::door::admission_window::{AdmissionWindow, WINDOW_MINUTES_MAX};
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::{Performance, Schedule};
use marquee_state::catalog::terms::{Resolver, TermsRequest};
use marquee_state::catalog::validation::FieldFaults;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::catalog::organizer_access::validate_form;
use crate::catalog::performances::find_performance;
use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::PERFORMANCE_REPETITIONS, api_handler!(repeat_performance))
}

/// The days and times on which to repeat a performance, in the venue's time zone.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RepetitionForm {
    /// The first day.
    #[schema(example = "2099-03-01")]
    from: String,
    /// The last day.
    #[schema(example = "2099-05-31")]
    until: String,
    /// Days of the week, `mon` to `sun`. Omit them for every day.
    #[serde(default)]
    weekdays: Vec<String>,
    /// Days to skip.
    #[serde(default)]
    except: Vec<String>,
    /// Start times, such as `19:30`. Give either these or `interval`.
    #[serde(default)]
    times: Vec<String>,
    /// Start times at a fixed interval. Those that have already passed today are omitted.
    #[serde(default)]
    interval: Option<RepetitionInterval>,
    /// Whether the performances may overlap any others in the hall. Without seats, they may always overlap each other.
    #[serde(default)]
    shares_hall: bool,
    /// Minutes before each start at which admission opens. Omit it to keep the door rules.
    #[serde(default)]
    opens_minutes_before: Option<u32>,
    /// Minutes after each start at which admission closes. Omit it to keep the door rules.
    #[serde(default)]
    closes_minutes_after: Option<u32>,
}

constraints!(RepetitionForm {
    from: string_format("date"),
    until: string_format("date"),
    except: each_item(string_format("date")),
    weekdays: each_item(one_of(WEEKDAYS.iter().map(|(word, _day)| *word))),
    opens_minutes_before: at_most(WINDOW_MINUTES_MAX),
    closes_minutes_after: at_most(WINDOW_MINUTES_MAX)
});

/// Start times at a fixed interval.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RepetitionInterval {
    /// The first start of each day.
    #[schema(example = "10:00")]
    first_time: String,
    /// The latest start of each day.
    #[schema(example = "17:30")]
    last_time: String,
    /// Minutes from one start to the next.
    #[schema(example = 30)]
    every_minutes: u32,
}

constraints!(RepetitionInterval { every_minutes: number_range(INTERVAL_MINUTES) });

/// The performances on the requested days and times.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Repetition)]
struct RepetitionBody {
    /// Ids of the performances, including those that already existed.
    #[schema(value_type = Vec<String>)]
    performance_ids: Vec<PerformanceId>,
}

/// Repeat a performance
///
/// Creates up to 5,000 performances with this one's hall, terms, capacity and withheld tickets. Automatic price lists
/// follow each start. The doors and the end of sales keep their distance from the start. Nothing is created unless all
/// pass the checks, and existing performances are skipped, so the request is safe to repeat. An admission window applies
/// to the existing ones too, and needs the permission to manage the venue's box office.
#[utoipa::path(
    operation_id = "repeat_performance",
    post, path = routes::PERFORMANCE_REPETITIONS.path, tag = "organizing", request_body = RepetitionForm,
    params(("id" = String, Path, description = "The id of the performance to repeat")),
    responses((status = 200, description = "All performances exist", body = RepetitionBody)),
)]
async fn repeat_performance(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    caller: Caller,
    Access(grant): Access,
    key: IdempotencyKey,
    Json(form): Json<RepetitionForm>,
) -> Result<axum::Json<RepetitionBody>, Problem> {
    let model = find_performance(&app, id)?;
    let repetition = validate_form(|faults| form.to_repetition(&app, &model, faults))?.with_model(model);
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let performance_ids =
        repetition.create(&app.context(&caller), &writer, key.key(), &mut Vec::new()).await?;
    Ok(axum::Json(RepetitionBody { performance_ids }))
}

impl RepetitionForm {
    fn to_repetition(&self, app: &App, model: &Performance, faults: &mut FieldFaults) -> Option<Repetition> {
        let window = AdmissionWindow::new(self.opens_minutes_before, self.closes_minutes_after, faults);
        let starts = self.start_times(app, model, faults)?;
        let catalog = app.replica.catalog_cache().read();
        let settings = app.settings();
        let resolver = Resolver::new(&catalog, &settings.cluster.selling);
        let request = TermsRequest::for_performance(&catalog, model)?;
        let mut performances = Vec::new();
        for start in starts {
            let resolved = resolver.resolve(&request.clone().at(start.at_ms));
            let offer = resolved.to_offer(self.shift(model.schedule, start.at_ms), faults)?;
            performances.push(NewPerformance::new(model.event, model.hall, offer, resolved.supplement()));
        }
        Some(Repetition::new(&catalog, performances, window))
    }

    fn start_times(
        &self,
        app: &App,
        model: &Performance,
        faults: &mut FieldFaults,
    ) -> Option<Vec<RecurrenceStart>> {
        let all_days = WEEKDAYS.map(|(word, _day)| word.to_owned());
        for (nth, word) in self.weekdays.iter().enumerate() {
            if !all_days.contains(word) {
                faults.add(format!("/weekdays/{nth}"), format!("must be one of {}", all_days.join(", ")));
            }
        }
        let form = RecurrenceForm {
            from: self.from.clone(),
            until: self.until.clone(),
            weekdays: if self.weekdays.is_empty() { all_days.to_vec() } else { self.weekdays.clone() },
            times: self.times.join(", "),
            except: self.except.join(", "),
            except_ranges: String::new(),
            uses_program_day: false,
        };
        let zone = app.replica.catalog_cache().read().time_zone(model.venue);
        let Some(RepetitionInterval { first_time, last_time, every_minutes }) = &self.interval else {
            return form.start_times(&zone, app.now_ms(), faults);
        };
        if !self.times.is_empty() {
            faults.add("/times", "must be omitted if there is an interval");
        }
        let times = faults.with_prefix("/interval", |faults| {
            form.interval_times(first_time, last_time, *every_minutes, faults)
        });
        form.start_times_every(&times?, &zone, app.now_ms(), faults)
    }

    /// Moves a schedule to another start. The sale still begins at the same instant.
    fn shift(&self, model: Schedule, starts_at_ms: u64) -> Schedule {
        let moved = |at_ms: u64| at_ms.saturating_add(starts_at_ms).saturating_sub(model.starts_at_ms);
        let schedule = Schedule {
            starts_at_ms,
            doors_at_ms: model.doors_at_ms.map(moved),
            on_sale_from_ms: model.on_sale_from_ms,
            on_sale_until_ms: moved(model.on_sale_until_ms),
            // The writer sets the end.
            occupancy: Some(HallOccupancy {
                until_ms: starts_at_ms,
                is_shared: self.shares_hall,
                ends_sale: true,
                moved: None,
            }),
        };
        if model.is_planned() { schedule.into_planned() } else { schedule }
    }
}
