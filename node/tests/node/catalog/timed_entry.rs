//! A museum with a slot every half hour: repeating, the day picker, and free tickets.

use std::future::poll_fn;
use std::task::Poll;

use marquee_cluster::load::WorkClass;
use marquee_ledger::catalog::capacity::AreaChange;
use marquee_ledger::{EventId, HallId, PerformanceId};
use marquee_services::catalog::CatalogWriter;
use marquee_services::catalog::repetition::Repetition;
use marquee_services::catalog::scheduling::NewPerformance;
use marquee_services::door::admission_window::AdmissionWindow;
use marquee_services::{Problem, RequestContext};
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::catalog::command::PerformanceSetup;
use marquee_state::catalog::entity::Schedule;
use marquee_state::catalog::seat_map::SeatColumns;
use marquee_state::catalog::terms::TermsRequest;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::catalog::{Action, ActionRequest, Actor, Command};
use serde_json::{Value, json};

use crate::back_office::{element_text, expect_redirect, invalid_fields, organizer_browser, override_fields};
use crate::fixtures::sales_fixture::{
    HoldTerms, ORGANIZER, SalesFixture, create_in_catalog, default_offer, default_seat_map, event_facts,
    venue_facts,
};
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{Browser, body_text, field_value};

/// A 90-minute visit in a hall for one person, with a free slot at 10:00 on Sunday, March 1, 2099.
struct Museum {
    show: SalesFixture,
    event: EventId,
    hall: HallId,
    first: PerformanceId,
}

impl Museum {
    async fn open() -> Self {
        let show = SalesFixture::open().await;
        let venue = Action::CreateVenue { number: None, key: None, facts: venue_facts("Museum") };
        let venue = create_in_catalog(&show.house, venue).await.venue().unwrap();
        let mut map = default_seat_map();
        map.rows.clear();
        map.seats = SeatColumns::default();
        map.areas[0].capacity = 1;
        let hall =
            Action::CreateHall { venue, key: None, name: "Gallery".to_owned(), seat_map: Box::new(map) };
        let hall = create_in_catalog(&show.house, hall).await.hall().unwrap();
        let event = Action::CreateEvents { events: vec![(None, event_facts())] };
        let event = create_in_catalog(&show.house, event).await.event().unwrap();
        let first = add_performance(&show, event, hall, "2099-03-01T10:00").await;
        Self { show, event, hall, first }
    }

    /// Repeats the first slot until 11:00 on every day of March except Mondays. `changes` replaces or adds fields.
    async fn repeat(&self, changes: Value) -> TestResponse {
        let mut body = json!({
            "from": "2099-03-01", "until": "2099-03-31", "weekdays": ["tue", "wed", "thu", "fri", "sat", "sun"],
            "interval": {"first_time": "10:00", "last_time": "11:00", "every_minutes": 30},
        });
        body.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        send_as_organizer(&self.show, "POST", &format!("/v1/performances/{}/repetitions", self.first), &body)
            .await
    }

    /// Repeats the first slot on three days of the nth week after it, with admission from 15 minutes before. Unlike a
    /// request, it stops when it is dropped.
    async fn repeat_in_week(&self, week: u64) -> Result<Vec<PerformanceId>, Problem> {
        let app = &self.show.house.app;
        let writer = CatalogWriter::new(app.replica.clone(), ORGANIZER, false);
        let repetition = {
            let catalog = app.replica.catalog_cache().read();
            let model = catalog.performance(self.first).cloned().unwrap();
            let terms = writer.resolve_terms(&TermsRequest::for_performance(&catalog, &model).unwrap());
            let performances = (0..3).map(|day| {
                let starts_at_ms = model.schedule.starts_at_ms + (week * 7 + day) * 86_400_000;
                let schedule = Schedule { starts_at_ms, on_sale_until_ms: starts_at_ms, ..model.schedule };
                let offer = terms.to_offer(schedule, &mut FieldFaults::default()).unwrap();
                NewPerformance::new(self.event, self.hall, offer, terms.supplement())
            });
            let window = AdmissionWindow { opens_minutes_before: Some(15), closes_minutes_after: None };
            Repetition::new(&catalog, performances.collect(), window).with_model(model)
        };
        let now_ms = app.now_ms();
        let roles = Roles::default().with(Role::Organizer);
        let (_token, claims) = app.tokens.issue(ORGANIZER, SessionId::random(now_ms), roles, now_ms);
        let context = RequestContext::new(app.clone(), Some(claims));
        repetition.create(&context, &writer, None, &mut Vec::new()).await
    }

    /// Gives the first slot a capacity of 3, with 1 withheld ticket.
    async fn set_capacity(&self) {
        let path = format!("/v1/performances/{}/capacity", self.first);
        let saved =
            send_as_organizer(&self.show, "PATCH", &path, &json!({"capacity": 3, "withheld": 1})).await;
        assert_eq!(saved.status, 200, "{saved:?}");
    }

    fn assert_capacity_was_repeated(&self) {
        let app = &self.show.house.app;
        let ids: Vec<_> =
            app.replica.catalog_cache().read().performances_of(self.event).map(|slot| slot.id).collect();
        for id in ids {
            let count = app.selling.area_counts(id).unwrap()[0];
            assert_eq!((count.capacity, count.withheld), (3, 1), "{id}");
        }
    }

    fn count(&self) -> usize {
        self.show.house.app.replica.catalog_cache().read().performance_count(self.event)
    }

    async fn door_rules(&self, performance: &str) -> Value {
        let path = format!("/v1/offices/{}/rules?performance_id={performance}", self.first.office());
        self.show
            .get(&path, &[("authorization", &self.show.bearer(ORGANIZER, &[Role::Organizer]))])
            .await
            .json()
    }

    /// Holds a slot's only ticket.
    async fn hold(&self, performance: &str) -> Value {
        let seats = self.show.get(&format!("/v1/performances/{performance}/seats"), &[]).await.json();
        let wish = json!({"areas": [{"area": seats["areas"][0]["id"], "quantity": 1}]});
        let held = self.show.post(&format!("/v1/performances/{performance}/holds"), &[], &wish).await;
        assert_eq!(held.status, 201, "{held:?}");
        held.json()
    }
}

async fn send_as_organizer(show: &SalesFixture, method: &str, path: &str, body: &Value) -> TestResponse {
    let token = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.send(method, path, &[("authorization", &token)], body).await
}

async fn add_performance(
    show: &SalesFixture,
    event: EventId,
    hall: HallId,
    starts_at: &str,
) -> PerformanceId {
    let body = json!({
        "event_id": event, "hall_id": hall, "starts_at": starts_at, "currency": "USD",
        "prices": [{"category": "floor", "amount": 0}], "allows_exchange": true,
    });
    let created = send_as_organizer(show, "POST", "/v1/performances", &body).await;
    assert_eq!(created.status, 201, "{created:?}");
    created.json()["id"].as_str().unwrap().parse().unwrap()
}

fn performance_ids(repeated: &TestResponse) -> Vec<String> {
    assert_eq!(repeated.status, 200, "{repeated:?}");
    serde_json::from_value(repeated.json()["performance_ids"].clone()).unwrap()
}

/// Returns the day of the month and the state of each of the picker's tabs. The chosen one has an asterisk.
fn tabs(page: &TestResponse) -> String {
    let nav = body_text(page).split_once("class=\"day-picker\"").unwrap().1.split_once("</nav>").unwrap().0;
    let tabs = nav.split("<a class=\"").skip(1).map(|tab| {
        let state = tab.split_once('"').unwrap().0;
        let day = tab.split_once("<b>").unwrap().1.split_once('<').unwrap().0;
        format!("{day} {state}{}", if tab.contains("aria-current") { "*" } else { "" })
    });
    tabs.collect::<Vec<_>>().join(", ")
}

/// Returns the positions in `ids` of the performances that follow `prefix` on a page.
fn listed(page: &TestResponse, prefix: &str, ids: &[String]) -> Vec<usize> {
    (0..ids.len()).filter(|nth| body_text(page).contains(&format!("{prefix}{}", ids[*nth]))).collect()
}

#[tokio::test]
async fn slots_share_the_hall_only_with_their_own_event_and_get_the_window_once() {
    let museum = Museum::open().await;
    add_performance(&museum.show, museum.show.event, museum.hall, "2099-03-31T12:00").await;
    assert_eq!(museum.repeat(json!({})).await.status, 409);
    for invalid in
        [json!({"times": ["10:00"]}), json!({"weekdays": ["monday!"]}), json!({"opens_minutes_before": 1441})]
    {
        museum.repeat(invalid).await.assert_problem(422, "invalid");
    }
    assert_eq!(museum.count(), 1);

    let venue_rules = format!("/v1/offices/{}/rules", museum.first.office());
    assert_eq!(
        send_as_organizer(&museum.show, "PUT", &venue_rules, &json!({"entries": 2})).await.status,
        204
    );
    museum.set_capacity().await;
    let week = json!({"until": "2099-03-07", "opens_minutes_before": 15, "closes_minutes_after": 20});
    let ids = performance_ids(&museum.repeat(week.clone()).await);
    assert_eq!((ids.len(), &ids[0]), (18, &museum.first.to_string()));
    assert_eq!(performance_ids(&museum.repeat(week).await), ids);
    assert_eq!(museum.count(), 18);
    museum.assert_capacity_was_repeated();
    for id in [&ids[0], &ids[17]] {
        let rules = museum.door_rules(id).await;
        let fields = ["opens_minutes_before", "closes_minutes_after", "closes_after_end", "entries"];
        assert_eq!(json!(fields.map(|name| &rules[name])), json!([15, 20, false, 2]));
    }
    let later = performance_ids(&museum.repeat(json!({"from": "2099-03-08", "until": "2099-03-08"})).await);
    let rules = museum.door_rules(&later[0]).await;
    assert_eq!((&rules["opens_minutes_before"], &rules["closes_after_end"]), (&Value::Null, &json!(true)));

    let own_rules = format!("{venue_rules}?performance_id={}", ids[1]);
    let with_performances = format!("{venue_rules}?update_performances=true");
    for (path, entries) in [(&own_rules, 5), (&with_performances, 3), (&venue_rules, 4)] {
        let rules = json!({"entries": entries, "closes_minutes_after": 45});
        assert_eq!(send_as_organizer(&museum.show, "PUT", path, &rules).await.status, 204);
    }
    for (id, expected) in [(&ids[0], [20, 3]), (&ids[1], [45, 5]), (&later[0], [45, 4])] {
        let rules = museum.door_rules(id).await;
        assert_eq!(json!([rules["closes_minutes_after"], rules["entries"]]), json!(expected));
    }
    museum.show.close().await;
}

#[tokio::test]
async fn a_series_that_stops_at_any_step_has_no_slot_without_its_numbers() {
    let museum = Museum::open().await;
    museum.set_capacity().await;
    let venue_rules = format!("/v1/offices/{}/rules", museum.first.office());
    for steps in 1_u64.. {
        let mut request = Box::pin(museum.repeat_in_week(steps));
        let mut polls = 0;
        let stop_early = poll_fn(|context| {
            polls += 1;
            match request.as_mut().poll(context) {
                Poll::Pending if polls == steps => Poll::Ready(None),
                Poll::Pending => Poll::Pending,
                Poll::Ready(result) => Poll::Ready(Some(result)),
            }
        });
        let finished = stop_early.await.transpose().unwrap();
        drop(request);
        // This write follows the abandoned ones in the log.
        let written = send_as_organizer(&museum.show, "PUT", &venue_rules, &json!({"entries": 2})).await;
        assert_eq!(written.status, 204);
        museum.assert_capacity_was_repeated();
        let ids: Vec<PerformanceId> = {
            let catalog = museum.show.house.app.replica.catalog_cache().read();
            catalog.performances_of(museum.event).map(|slot| slot.id).collect()
        };
        for id in ids.iter().filter(|id| **id != museum.first).rev().take(3) {
            assert_eq!(museum.door_rules(&id.to_string()).await["opens_minutes_before"], 15, "step {steps}");
        }

        assert_eq!(museum.repeat_in_week(steps).await.unwrap().len(), 3);
        assert_eq!(museum.count() as u64, 1 + 3 * steps);
        museum.assert_capacity_was_repeated();
        if finished.is_some() {
            assert!(steps > 1, "no attempt was interrupted");
            break;
        }
    }
    museum.show.close().await;
}

#[tokio::test]
async fn a_rejected_setup_creates_no_performance_and_leaves_the_hall_free() {
    let museum = Museum::open().await;
    let app = &museum.show.house.app;
    let offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, app.now_ms());
    let key = Some("opening".to_owned());
    let action =
        Action::CreatePerformance { key, event: museum.event, event_owner: None, hall: museum.hall, offer };
    let request = ActionRequest { by: Actor { account: ORGANIZER, operator: false }, action };
    let withholding = |withheld: u32| Command::WithSetup {
        command: Box::new(request.clone()),
        supplement: Box::default(),
        setup: Box::new(PerformanceSetup::for_areas(1, vec![AreaChange::new(0, Some(3), Some(withheld))])),
    };
    let refusal = app.replica.submit(None, withholding(4)).await.unwrap().unwrap_err();
    assert!(format!("{refusal:?}").contains("TooManyWithheld"), "{refusal:?}");
    assert_eq!(museum.count(), 1);
    // A remnant of the first attempt would occupy the hall or the key.
    app.replica.submit(None, withholding(3)).await.unwrap().unwrap();
    assert_eq!(museum.count(), 2);
    museum.show.close().await;
}

#[tokio::test]
async fn the_form_previews_a_line_per_day_and_can_change_only_the_window() {
    let museum = Museum::open().await;
    let mut browser = organizer_browser(&museum.show.house);
    let path = format!("/organizer/events/{}/series", museum.event);
    let form = browser.get(&path).await;
    let hall = museum.hall.to_string();
    let grid = field_value(&form, "grid");
    let fields = [
        ("hall", hall.as_str()),
        ("grid", &grid),
        ("currency", "USD"),
        ("concessions[]", "Adult"),
        ("price-0-0", "10"),
        ("price-1-0", "10"),
        ("from", "2099-03-01"),
        ("until", "2099-03-02"),
        ("every_minutes", "30"),
        ("first_time", "10:00"),
        ("last_time", "17:30"),
    ];
    museum.set_capacity().await;
    let backwards = override_fields(&fields, &[("last_time", "09:00")]);
    assert_eq!(invalid_fields(&browser.submit(&form, &path, &backwards).await), ["last_time"]);

    let preview = browser.submit(&form, &path, &fields).await;
    assert_eq!(element_text(&preview, "preview-count"), "31 performances will be created");
    assert_eq!(
        element_text(&preview, "preview-capacity"),
        "Capacity of each new performance: 3. Withheld tickets: 1"
    );
    assert_eq!(body_text(&preview).matches(" performances</li>").count(), 2);
    let create = field_value(&preview, "create");
    expect_redirect(
        &browser.submit(&preview, &path, &override_fields(&fields, &[("create", &create)])).await,
    );
    assert_eq!(museum.count(), 32);
    museum.assert_capacity_was_repeated();

    let window = override_fields(&fields, &[("opens_minutes_before", "10")]);
    let preview = browser.submit(&form, &path, &window).await;
    assert_eq!(element_text(&preview, "preview-window"), "Admission opens 10 minutes before each start.");
    let create = field_value(&preview, "create");
    expect_redirect(
        &browser.submit(&preview, &path, &override_fields(&window, &[("create", &create)])).await,
    );
    assert_eq!(museum.count(), 32);
    assert_eq!(museum.door_rules(&museum.first.to_string()).await["opens_minutes_before"], 10);
    museum.show.close().await;
}

#[tokio::test]
async fn the_shop_and_exchanges_show_one_day_and_its_neighbors() {
    let museum = Museum::open().await;
    let mut guest = Browser::new(&museum.show.house);
    let event = format!("/events/{}", museum.event);
    performance_ids(&museum.repeat(json!({"until": "2099-03-04"})).await);
    assert!(
        !body_text(&guest.get(&event).await).contains("day-picker"),
        "nine performances are a plain list"
    );
    // Three slots a day: 0 to 2 on March 1, 3 to 5 on March 3, and 6 to 8 on March 4.
    let ids = performance_ids(&museum.repeat(json!({})).await);
    let booking = museum.show.book(&museum.hold(&ids[3]).await, "card_ok").await.json();
    for id in &ids[4..6] {
        museum.hold(id).await;
    }
    let first_week = "1 open, 2 closed, 3 full, 4 open*, 5 open, 6 open, 7 open";
    let page = guest.get(&format!("{event}?day=2099-03-04&code=SPRING")).await;
    assert_eq!(tabs(&page), first_week);
    assert_eq!(listed(&page, "href=\"/performances/", &ids), [6, 7, 8]);
    assert!(body_text(&page).contains("?day=2099-03-05&#38;code=SPRING#performances"));
    assert_eq!(tabs(&guest.get(&format!("{event}?date={}", ids[7])).await), first_week);
    for unusable in ["2001-01-01", "soon"] {
        assert!(tabs(&guest.get(&format!("{event}?day={unusable}")).await).starts_with("1 open*"));
    }
    for (empty, nearest) in
        [("2099-03-09", "Tuesday, March 10, 2099</a>"), ("9999-12-31", "March 31, 2099</a>")]
    {
        let page = guest.get(&format!("{event}?day={empty}")).await;
        assert!(body_text(&page).split_once("day-empty").unwrap().1.contains(nearest), "{empty}");
    }

    let mut staff = organizer_browser(&museum.show.house);
    let exchange = format!("/organizer/orders/{}/exchange", booking["id"].as_str().unwrap());
    let radio = "type=\"radio\" name=\"performance\" value=\"";
    assert_eq!(listed(&staff.get(&exchange).await, radio, &ids), [3, 4, 5]);
    let page = staff.get(&format!("{exchange}?day=2099-03-04&waive=yes")).await;
    assert_eq!((tabs(&page), listed(&page, radio, &ids)), (first_week.to_owned(), vec![6, 7, 8]));
    assert!(body_text(&page).contains("waive=yes#dates"));

    museum.show.house.app.replica.context().load.shed_up_to(Some(WorkClass::Browsing));
    assert_eq!(museum.show.get(&format!("{event}?day=2099-03-20"), &[]).await.status, 200);
    assert_eq!(museum.show.get(&format!("{event}?day=2100-03-20"), &[]).await.status, 503);
    museum.show.close().await;
}

#[tokio::test]
async fn pages_of_a_free_order_state_the_start_as_its_deadline_and_no_refund() {
    let museum = Museum::open().await;
    let mut buyer = Browser::new(&museum.show.house);
    let assert_terms = |page: &TestResponse, day: &str| {
        let text = body_text(page).replace(['\u{a0}', '\u{202f}'], " ");
        assert!(text.contains(&format!("please cancel by {day}, 2099, 10:00 AM")), "{text}");
        assert!(!text.replace("/help/refunds", "").to_lowercase().contains(" refund"), "{text}");
    };
    let second = add_performance(&museum.show, museum.event, museum.hall, "2099-03-02T10:00").await;
    let tickets = buyer.get(&format!("/performances/{second}")).await;
    let held =
        buyer.submit(&tickets, &format!("/performances/{second}/hold"), &[("tickets.0.adult", "1")]).await;
    assert_terms(&buyer.follow(&held).await, "Mon, Mar 2");

    let hold = museum.hold(&museum.first.to_string()).await;
    let booking = museum.show.book(&hold, "card_ok").await.json();
    assert_eq!(booking["cancel_until"], "2099-03-01T18:00:00Z");
    let path = format!("/bookings/{}", booking["id"].as_str().unwrap());
    let redirect = buyer.get(&format!("{path}/cancel?key={}", booking["token"].as_str().unwrap())).await;
    assert_terms(&buyer.follow(&redirect).await, "Sun, Mar 1");
    assert_terms(&buyer.get(&path).await, "Sun, Mar 1");
    let review = buyer.get(&format!("{path}/cancel?review=all")).await;
    assert!(body_text(&review).contains("cancel-confirm") && !body_text(&review).contains("refund-total"));
    museum.show.close().await;
}
