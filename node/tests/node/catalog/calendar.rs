//! The week planner. The week starts on Thursday, February 26, 2099, and the clocks go forward on March 8.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_config::Settings;
use marquee_ledger::{EventId, HallId, OrganizationId, VenueId};
use marquee_services::RequestContext;
use marquee_services::catalog::planner::{Planner, Slot};
use marquee_services::catalog::{CatalogWriter, WriteError};
use marquee_services::pricing::terms::{LayerChange, new_list_id, save_change};
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::catalog::command::Action;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::terms::{ListChoice, TermsLayer, TermsPrice, TermsScope};
use serde_json::json;

use crate::back_office::{
    element_text, expect_redirect, invalid_fields, organizer_browser, signed_in_browser,
};
use crate::checkout::page::add_performance;
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{body_text, field_value};

const WEEK: &str = "/organizer/calendar?from=2099-02-26";
const SATURDAY: &str = "2099-02-28";
const REPEAT: &str = "act=copy&source=week&target=2099-03-05";

struct Cinema {
    show: SalesFixture,
    venue: VenueId,
    halls: [HallId; 2],
}

fn rules_path(performance: &Performance) -> String {
    format!("/v1/offices/{}/rules?performance_id={}", performance.id.office(), performance.id)
}

impl Cinema {
    async fn open(settings: Settings) -> Self {
        let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
        let [first, second] = [show.performance, show.other_performance]
            .map(|id| show.house.app.selling.performance(id).unwrap());
        Self { show, venue: first.venue, halls: [first.hall, second.hall] }
    }

    async fn page(&self, url: &str) -> TestResponse {
        organizer_browser(&self.show.house).get(url).await
    }

    /// Submits fields that are written as a query without escapes.
    async fn submit(&self, url: &str, form: &str) -> TestResponse {
        let mut browser = organizer_browser(&self.show.house);
        let page = browser.get(WEEK).await;
        let fields: Vec<_> = form.split('&').map(|field| field.split_once('=').unwrap()).collect();
        browser.submit(&page, url, &fields).await
    }

    async fn add(&self, fields: &str) -> TestResponse {
        self.submit(
            WEEK,
            &format!("act=add&event={}&hall={}&days={SATURDAY}&{fields}", self.show.event, self.halls[0]),
        )
        .await
    }

    /// Duplicates the fixture's event as a draft, and adds it to the second hall.
    async fn add_draft_event(&self) -> EventId {
        self.create_list("Standard", None, 1_200).await;
        let url = format!("/organizer/events/{}", self.show.event);
        let mut browser = organizer_browser(&self.show.house);
        let page = browser.get(&url).await;
        let duplicated = browser.submit(&page, &format!("{url}/duplication"), &[]).await;
        let event: EventId = expect_redirect(&duplicated).split('/').nth(3).unwrap().parse().unwrap();
        let form = format!("act=add&event={event}&hall={}&days={SATURDAY}&times[]=19:30", self.halls[1]);
        expect_redirect(&self.submit(WEEK, &form).await);
        event
    }

    async fn move_to(&self, performance: &Performance, hall: usize, time: &str) -> TestResponse {
        let id = performance.id;
        let version = performance.stamp.version;
        let hall = self.halls[hall];
        self.submit(
            WEEK,
            &format!("act=move&edit={id}&version={version}&hall={hall}&day={SATURDAY}&time={time}"),
        )
        .await
    }

    async fn remove(&self, performance: &Performance) -> TestResponse {
        self.submit(
            WEEK,
            &format!("act=move&remove=yes&edit={}&version={}", performance.id, performance.stamp.version),
        )
        .await
    }

    async fn publish(&self, reviewed: &TestResponse) -> TestResponse {
        self.submit(WEEK, &format!("act=publish&reviewed={}", field_value(reviewed, "reviewed"))).await
    }

    /// Admits from 15 minutes before the start until 20 minutes after it.
    async fn set_window(&self, performance: &Performance) {
        let bearer = self.show.bearer(ORGANIZER, &[Role::Organizer]);
        let headers = [("authorization", bearer.as_str())];
        let rules = json!({"opens_minutes_before": 15, "closes_minutes_after": 20});
        let saved = self.show.send("PUT", &rules_path(performance), &headers, &rules).await;
        assert_eq!(saved.status, 204, "{saved:?}");
    }

    async fn assert_window(&self, performance: &Performance) {
        let bearer = self.show.bearer(ORGANIZER, &[Role::Organizer]);
        let headers = [("authorization", bearer.as_str())];
        let rules = self.show.get(&rules_path(performance), &headers).await.json();
        assert_eq!(json!([rules["opens_minutes_before"], rules["closes_minutes_after"]]), json!([15, 20]));
    }

    /// Returns the performances after the fixture's two.
    fn added(&self) -> Vec<Arc<Performance>> {
        self.show
            .house
            .app
            .replica
            .catalog_cache()
            .read()
            .performances_of(self.show.event)
            .skip(2)
            .cloned()
            .collect()
    }

    fn utc_starts(&self) -> Vec<String> {
        let starts = self.added().into_iter().map(|known| known.schedule.starts_at_ms as i64);
        starts
            .map(|ms| jiff::Timestamp::from_millisecond(ms).unwrap().to_string()[5..16].to_owned())
            .collect()
    }

    fn context(&self) -> RequestContext {
        let app = &self.show.house.app;
        let now_ms = app.now_ms();
        let roles = Roles::default().with(Role::Organizer);
        let (_token, claims) = app.tokens.issue(ORGANIZER, SessionId::random(now_ms), roles, now_ms);
        RequestContext::new(app.clone(), Some(claims))
    }

    async fn create_list(&self, name: &str, minutes: Option<(u16, u16)>, amount: i64) {
        let mut list = TermsLayer { name: name.to_owned(), is_automatic: true, ..TermsLayer::default() };
        list.conditions.minutes = minutes;
        list.terms.currency = Some("USD".parse().unwrap());
        list.terms.concessions = Some(vec!["adult".to_owned()]);
        list.terms.prices = vec![TermsPrice::new(None, Some("adult"), Some(amount))];
        let change = LayerChange::new(
            OrganizationId::from_owner(ORGANIZER),
            TermsScope::List(new_list_id(None)),
            None,
            Some(list),
        );
        save_change(&self.context(), None, &change).await.unwrap();
    }
}

#[tokio::test]
async fn planned_performances_are_hidden_until_the_reviewed_week_is_published() {
    let cinema = Cinema::open(Settings::default()).await;
    let show = &cinema.show;
    expect_redirect(&cinema.add("times[]=19:30").await);
    let id = cinema.added()[0].id;
    let outdated = cinema.page(WEEK).await;
    expect_redirect(
        &cinema
            .submit(&format!("/organizer/performances/{id}/reschedule"), "starts_at=2099-02-28T20:00")
            .await,
    );
    assert_eq!(cinema.publish(&outdated).await.status, 412);
    assert_eq!(cinema.added()[0].moved_from_ms, None, "the first time was never public");

    let with_drafts = format!("/v1/events/{}/performances?include_drafts=true", show.event);
    for (account, is_listed) in [(ORGANIZER, true), (STRANGER, false)] {
        let bearer = show.bearer(account, &[Role::Organizer]);
        let list = show.get(&with_drafts, &[("authorization", bearer.as_str())]).await;
        assert_eq!(body_text(&list).contains(&id.to_string()), is_listed);
        assert_eq!(list.header("cache-control"), "private, no-store");
    }

    let seats = json!({"seats": [show.seat_id(0).await]});
    for is_published in [false, true] {
        if is_published {
            expect_redirect(&cinema.publish(&cinema.page(WEEK).await).await);
        }
        for path in [
            format!("/events/{}", show.event),
            format!("/v1/events/{}/performances", show.event),
            format!("/v1/performances?event_id={}", show.event),
        ] {
            assert_eq!(
                body_text(&cinema.page(&path).await).contains(&id.to_string()),
                is_published,
                "{path}"
            );
        }
        let read = show.get(&format!("/v1/performances/{id}"), &[]).await;
        let held = show.post(&format!("/v1/performances/{id}/holds"), &[], &seats).await;
        assert_eq!(
            [read.status.as_u16(), held.status.as_u16()],
            if is_published { [200, 201] } else { [404, 404] }
        );
    }
    cinema.show.close().await;
}

#[tokio::test]
async fn a_copy_moves_its_deadlines_by_calendar_days() {
    let cinema = Cinema::open(Settings::default()).await;
    let sunday = json!({
        "starts_at": "2099-03-01T19:30",
        "on_sale_until": "2099-02-28T18:00",
        "tiers": [{"name": "Early bird", "until": "2099-02-27T12:00", "percent_off": 10}],
    });
    add_performance(&cinema.show, &sunday).await;
    expect_redirect(&cinema.submit(WEEK, REPEAT).await);
    let added = cinema.added();
    let hours_later =
        |time_ms: fn(&Performance) -> u64| (time_ms(&added[1]) - time_ms(&added[0])) / 3_600_000;
    assert_eq!(hours_later(|known| known.schedule.starts_at_ms), 7 * 24 - 1);
    assert_eq!(hours_later(|known| known.schedule.on_sale_until_ms), 7 * 24);
    assert_eq!(hours_later(|known| known.rules().tiers[0].ends.at_ms(0)), 7 * 24);
    cinema.show.close().await;
}

#[tokio::test]
async fn copies_keep_local_times_and_are_created_once() {
    let cinema = Cinema::open(Settings::default()).await;
    expect_redirect(&cinema.add("days=2099-03-01&times[]=19:30&times[]=02:30").await);
    assert_eq!(cinema.utc_starts(), ["03-01T03:30", "03-01T10:30", "03-02T03:30", "03-02T10:30"]);
    let rejected = cinema.submit(WEEK, REPEAT).await;
    assert!(body_text(&rejected).contains("the clocks go forward"), "{}", body_text(&rejected));
    assert_eq!(cinema.added().len(), 4);
    for _repetition in 0..2 {
        assert!(
            expect_redirect(&cinema.submit(WEEK, &format!("{REPEAT}&skip=yes")).await)
                .contains("from=2099-03-05")
        );
        assert_eq!(cinema.utc_starts()[4..], ["03-08T03:30", "03-09T02:30", "03-09T09:30"]);
    }
    expect_redirect(&cinema.submit(WEEK, &format!("act=copy&source={SATURDAY}&target=2099-02-26")).await);
    assert_eq!(cinema.utc_starts()[..2], ["02-27T03:30", "02-27T10:30"]);
    assert_eq!(
        invalid_fields(&cinema.submit(WEEK, "act=copy&source=week&target=2099-02-27").await),
        ["target"]
    );
    cinema.show.close().await;
}

#[tokio::test]
async fn a_clash_or_quota_rejects_the_whole_form() {
    let mut settings = Settings::default();
    settings.cluster.catalog.performances = 5;
    let cinema = Cinema::open(settings).await;
    for times in ["times[]=14:00&times[]=15:00", "times[]=14:00&times[]=soon", "times[]="] {
        assert_eq!(invalid_fields(&cinema.add(times).await), ["times"]);
    }
    assert!(cinema.added().is_empty());
    expect_redirect(&cinema.add("times[]=14:00&times[]=15:35").await);
    assert!(body_text(&cinema.page(WEEK).await).contains("<em>5 min gap</em>"));
    assert!(!body_text(&cinema.page(&format!("{WEEK}&turnaround=5")).await).contains("min gap"));
    assert!(element_text(&cinema.add("preview=yes").await, "next-free").contains("5:20"));
    assert!(body_text(&cinema.submit(WEEK, REPEAT).await).contains("data-code=\"quota-exceeded\""));
    assert_eq!(cinema.added().len(), 2);
    cinema.show.close().await;
}

#[tokio::test]
async fn a_moved_performance_gets_the_price_list_of_its_new_time() {
    let cinema = Cinema::open(Settings::default()).await;
    cinema.create_list("Standard", None, 1_200).await;
    cinema.create_list("Matinee", Some((600, 1_020)), 800).await;
    let preview = element_text(&cinema.add("times[]=14:00&preview=yes").await, "planned-prices");
    assert!(preview.contains("Matinee") && preview.contains("$8.00"), "{preview}");
    expect_redirect(&cinema.add("times[]=14:00").await);
    let matinee = cinema.added().remove(0);
    expect_redirect(&cinema.move_to(&matinee, 0, "20:00").await);
    assert_eq!(cinema.added()[0].sale.prices[0].amount, 1_200);
    assert_eq!(cinema.move_to(&matinee, 0, "21:00").await.status, 412);
    assert_eq!(cinema.remove(&matinee).await.status, 412);

    expect_redirect(&cinema.publish(&cinema.page(WEEK).await).await);
    expect_redirect(&cinema.move_to(&cinema.added()[0], 1, "13:00").await);
    let moved = cinema.added().remove(0);
    assert_eq!(
        (moved.hall, moved.sale.prices[0].amount, moved.schedule.is_planned()),
        (cinema.halls[1], 800, false)
    );
    expect_redirect(&cinema.remove(&moved).await);
    assert!(cinema.added().is_empty());
    cinema.show.close().await;
}

#[tokio::test]
async fn changing_the_end_of_a_sale_neither_publishes_nor_hides_a_performance() {
    let cinema = Cinema::open(Settings::default()).await;
    expect_redirect(&cinema.add("times[]=19:30").await);
    let writer = CatalogWriter::new(cinema.show.house.app.replica.clone(), ORGANIZER, false);
    let performance = cinema.added()[0].id;
    let mut schedule = cinema.added()[0].schedule;
    schedule.on_sale_until_ms += 60_000;
    writer.write(None, Action::Reschedule { performance, version: None, schedule }).await.unwrap();
    let schedule = cinema.added()[0].schedule;
    assert!(schedule.is_planned());

    expect_redirect(&cinema.publish(&cinema.page(WEEK).await).await);
    let hidden = writer.write(None, Action::Reschedule { performance, version: None, schedule }).await;
    assert!(matches!(hidden, Err(WriteError::Invalid(_))), "{hidden:?}");
    drop(writer);
    cinema.show.close().await;
}

#[tokio::test]
async fn a_change_of_hall_waits_for_holds_and_for_confirmation_of_its_losses() {
    let cinema = Cinema::open(Settings::default()).await;
    let show = &cinema.show;
    show.hold(&[0]).await;
    let held = show.house.app.selling.performance(show.performance).unwrap();
    assert!(body_text(&cinema.move_to(&held, 1, "19:30").await).contains("Tickets are held or reserved"));

    expect_redirect(&cinema.add("times[]=19:30").await);
    let planned = cinema.added().remove(0);
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let kill = json!({"seats": [show.seat_id(0).await], "reason": "Sound desk"});
    let path = format!("/v1/performances/{}/kills", planned.id);
    assert!(show.post(&path, &[("authorization", bearer.as_str())], &kill).await.status.is_success());
    cinema.set_window(&planned).await;
    let warned = cinema.move_to(&planned, 1, "19:30").await;
    assert!(body_text(&warned).contains("all seats will be on sale"));
    assert_eq!(cinema.added()[0].id, planned.id);
    let confirmed = format!("19:30&confirmed_warnings={}", field_value(&warned, "confirmed_warnings"));
    expect_redirect(&cinema.move_to(&planned, 1, &confirmed).await);
    assert_eq!(cinema.added()[0].hall, cinema.halls[1]);
    cinema.assert_window(&cinema.added()[0]).await;
    cinema.show.close().await;
}

#[tokio::test]
async fn a_change_after_the_proposal_leaves_none_of_the_additions() {
    let cinema = Cinema::open(Settings::default()).await;
    let planner = Planner::open(cinema.context(), OrganizationId::from_owner(ORGANIZER), Some(cinema.venue))
        .unwrap()
        .unwrap();
    let slots = [12, 16, 20].map(|hour| Slot::new(cinema.halls[0], SATURDAY.parse().unwrap(), hour * 60));
    let proposals =
        planner.propose(cinema.show.event, &slots, &BTreeSet::new(), ListChoice::Automatic).unwrap();
    expect_redirect(&cinema.add("times[]=16:30").await);
    assert_eq!(planner.create(None, &proposals).await.unwrap_err().code(), "hall-taken");
    assert_eq!(cinema.utc_starts(), ["03-01T00:30"]);

    // Only the write notices a deleted hall, so the other addition is rolled back.
    let slots = [0, 1].map(|hall| Slot::new(cinema.halls[hall], SATURDAY.parse().unwrap(), 12 * 60));
    let proposals =
        planner.propose(cinema.show.event, &slots, &BTreeSet::new(), ListChoice::Automatic).unwrap();
    let writer = CatalogWriter::new(cinema.show.house.app.replica.clone(), ORGANIZER, false);
    let performance = cinema.show.other_performance;
    writer.write(None, Action::DeletePerformance { performance, version: None }).await.unwrap();
    writer.write(None, Action::DeleteHall { hall: cinema.halls[1], version: None }).await.unwrap();
    let count = || writer.replica().catalog_cache().read().performances_of(cinema.show.event).count();
    let before = count();
    assert_eq!(planner.create(None, &proposals).await.unwrap_err().code(), "unknown-hall");
    assert_eq!(count(), before);
    drop(planner);
    cinema.show.close().await;
}

#[tokio::test]
async fn the_browser_remembers_the_first_weekday_and_the_turnaround() {
    let cinema = Cinema::open(Settings::default()).await;
    let mut browser = organizer_browser(&cinema.show.house);
    for first in ["2099-02-26", SATURDAY] {
        browser.get(&format!("/organizer/calendar?from={first}&turnaround=25&remember=yes")).await;
        let page = browser.get("/organizer/calendar").await;
        let shown: jiff::civil::Date = field_value(&page, "from").parse().unwrap();
        assert_eq!(shown.weekday(), first.parse::<jiff::civil::Date>().unwrap().weekday());
        assert!(shown.year() < 2099);
        assert_eq!(field_value(&page, "turnaround"), "25");
    }
    cinema.show.close().await;
}

#[tokio::test]
async fn a_performance_with_orders_moves_only_after_a_review() {
    let cinema = Cinema::open(Settings::default()).await;
    let show = &cinema.show;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let sold = show.house.app.selling.performance(show.performance).unwrap();
    assert_eq!(invalid_fields(&cinema.move_to(&sold, 1, "19:30").await), ["hall"]);
    assert!(body_text(&cinema.remove(&sold).await).contains("This performance has orders"));
    let review = cinema.page(&expect_redirect(&cinema.move_to(&sold, 0, "19:30").await)).await;
    assert_eq!(element_text(&review, "affected-orders"), "1");
    assert_eq!(show.house.app.selling.performance(sold.id).unwrap(), sold);
    let form = format!("starts_at={}&calendar={WEEK}", field_value(&review, "starts_at"));
    let back = expect_redirect(
        &cinema.submit(&format!("/organizer/performances/{}/reschedule", sold.id), &form).await,
    );
    assert_eq!(back, format!("{WEEK}&done=move"));
    assert!(body_text(&cinema.page(&back).await).contains("1 of 110 sold"));
    cinema.show.close().await;
}

#[tokio::test]
async fn a_guest_sees_only_when_the_host_uses_a_hall() {
    let cinema = Cinema::open(Settings::default()).await;
    let show = &cinema.show;
    let url = format!("{WEEK}&venue={}", cinema.venue);
    expect_redirect(&cinema.add("times[]=19:30").await);
    let mut guest = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    assert_eq!(guest.get(&url).await.status, 404);
    let [host_id, guest_id] = [ORGANIZER, STRANGER].map(OrganizationId::from_owner);
    let event = json!({"title": "Hamlet", "kind": "theatre"});
    let share = json!({"venue_id": cinema.venue.to_string(), "organization_id": guest_id});
    for (account, path, body) in [
        (STRANGER, "/v1/events".to_owned(), event),
        (ORGANIZER, format!("/v1/organizations/{host_id}/shares"), share),
    ] {
        let bearer = show.bearer(account, &[Role::Organizer]);
        assert!(show.post(&path, &[("authorization", bearer.as_str())], &body).await.status.is_success());
    }
    let page = guest.get(&url).await;
    let id = cinema.added()[0].id.to_string();
    assert!(body_text(&page).contains("Another seller"));
    assert!(!body_text(&page).contains("Harbour Lights") && !body_text(&page).contains(&id));
    let removal = [("act", "move"), ("remove", "yes"), ("edit", id.as_str()), ("version", "1")];
    assert_eq!(guest.submit(&page, &url, &removal).await.status, 404);
    expect_redirect(&guest.submit(&page, &url, &[("act", "publish")]).await);
    assert!(cinema.added()[0].schedule.is_planned());
    cinema.show.close().await;
}

#[tokio::test]
async fn a_copy_keeps_killed_seats_off_sale_or_asks_for_confirmation() {
    let cinema = Cinema::open(Settings::default()).await;
    let show = &cinema.show;
    expect_redirect(&cinema.add("times[]=19:30").await);
    let seat = show.seat_id(0).await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", bearer.as_str())];
    let kills_path = |index: usize| format!("/v1/performances/{}/kills", cinema.added()[index].id);
    let kill = json!({"seats": [seat], "reason": "Broken"});
    assert!(show.post(&kills_path(0), &headers, &kill).await.status.is_success());

    let warned = cinema.submit(WEEK, &format!("{REPEAT}&skip=yes")).await;
    assert!(body_text(&warned).contains("Blocked seats would be on sale in one copy"));
    assert_eq!(field_value(&warned, "skip"), "yes");
    assert_eq!(cinema.added().len(), 1);
    let confirmed = format!("{REPEAT}&confirmed_warnings={}", field_value(&warned, "confirmed_warnings"));
    expect_redirect(&cinema.submit(WEEK, &confirmed).await);
    assert!(!body_text(&show.get(&kills_path(1), &headers).await).contains(&seat));

    // The draft of March 7 exists, as after an interrupted copy. That of March 14 is new, and then repeated.
    for (target, index) in [("2099-03-05", 1), ("2099-03-12", 2), ("2099-03-12", 2)] {
        let form = format!("act=copy&source=week&target={target}&kills=true");
        expect_redirect(&cinema.submit(WEEK, &form).await);
        assert!(body_text(&show.get(&kills_path(index), &headers).await).contains(&seat), "{target}");
    }
    cinema.show.close().await;
}

#[tokio::test]
async fn a_copy_gets_the_capacity_the_withheld_tickets_and_the_admission_window() {
    let cinema = Cinema::open(Settings::default()).await;
    let show = &cinema.show;
    expect_redirect(&cinema.add("times[]=19:30").await);
    let path = format!("/v1/performances/{}/capacity", cinema.added()[0].id);
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let body = json!({"capacity": 80, "withheld": 6});
    assert_eq!(show.send("PATCH", &path, &[("authorization", bearer.as_str())], &body).await.status, 200);
    cinema.set_window(&cinema.added()[0]).await;

    expect_redirect(&cinema.submit(WEEK, REPEAT).await);
    let copy = show.house.app.selling.area_counts(cinema.added()[1].id).unwrap()[0];
    assert_eq!([copy.capacity, copy.withheld], [80, 6]);
    cinema.assert_window(&cinema.added()[1]).await;
    cinema.show.close().await;
}

#[tokio::test]
async fn a_copy_without_the_waiting_room_needs_confirmation() {
    let cinema = Cinema::open(Settings::default()).await;
    let show = &cinema.show;
    expect_redirect(&cinema.add("times[]=19:30").await);
    expect_redirect(&cinema.publish(&cinema.page(WEEK).await).await);
    let path = format!("/v1/performances/{}/waiting-room", cinema.added()[0].id);
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let room = json!({"require_account": false});
    assert_eq!(show.send("PUT", &path, &[("authorization", bearer.as_str())], &room).await.status, 200);

    let warned = cinema.submit(WEEK, REPEAT).await;
    assert!(body_text(&warned).contains("will not have the waiting room"));
    assert_eq!(cinema.added().len(), 1);
    let confirmed = format!("{REPEAT}&confirmed_warnings={}", field_value(&warned, "confirmed_warnings"));
    expect_redirect(&cinema.submit(WEEK, &confirmed).await);
    assert_eq!(cinema.added().len(), 2);
    cinema.show.close().await;
}

#[tokio::test]
async fn a_copy_leaves_out_the_checked_events() {
    let cinema = Cinema::open(Settings::default()).await;
    expect_redirect(&cinema.add("times[]=19:30").await);
    let finished = cinema.show.event;
    let continued = cinema.add_draft_event().await;
    for url in [WEEK, "/organizer/calendar?from=2099-03-05"] {
        assert!(body_text(&cinema.page(url).await).contains(&format!("name=\"omit\" value=\"{finished}\">")));
    }
    let nothing = cinema.submit(WEEK, &format!("{REPEAT}&omit={finished}&omit={continued}")).await;
    assert_eq!(invalid_fields(&nothing), ["source"]);

    expect_redirect(&cinema.submit(WEEK, &format!("{REPEAT}&omit={finished}")).await);
    assert_eq!(cinema.added().len(), 1);
    assert_eq!(cinema.show.house.app.replica.catalog_cache().read().performances_of(continued).count(), 2);
    cinema.show.close().await;
}

#[tokio::test]
async fn publishing_reports_that_draft_events_stay_hidden() {
    let cinema = Cinema::open(Settings::default()).await;
    let draft = cinema.add_draft_event().await;
    let location = expect_redirect(&cinema.publish(&cinema.page(WEEK).await).await);
    let notice = element_text(&cinema.page(&location).await, "done");
    assert!(notice.contains("draft events stay hidden"), "{notice}");

    let location = expect_redirect(&cinema.submit(WEEK, &format!("act=publish&events={draft}")).await);
    assert_eq!(element_text(&cinema.page(&location).await, "done"), "The week is published.");
    cinema.show.close().await;
}
