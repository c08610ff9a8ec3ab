//! The pages, tickets and e-mails of an event without seats never mention seats.

use std::collections::BTreeSet;

use marquee_state::accounts::Role;

use crate::back_office::{expect_redirect, organizer_browser, signed_in_browser};
use crate::checkout::page;
use crate::fixtures::sales_fixture::STRANGER;
use crate::fixtures::test_node::TestResponse;
use crate::gift_cards::sales::pdf_text;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::pricing::sales_rule_pages::{between, submit};
use crate::web::pages::{Browser, body_text};

const FORM: &str = "/organizer/events/new-standing";
const NEW_VENUE: &str = "/organizer/venues/new";
const NIGHT: [(&str, &str); 6] = [
    ("title", "Techno Night"),
    ("starts_at", "2099-05-01T22:00"),
    ("name", "The Cellar"),
    ("city", "Chicago"),
    ("capacity", "200"),
    ("price-0-0", "15"),
];
/// Each language with the subject of its confirmation.
const LANGUAGES: [(&str, &str); 3] = [
    ("en", "Your tickets: Techno Night"),
    ("de", "Ihre Tickets: Techno Night"),
    ("es", "Sus entradas: Techno Night"),
];
const SEAT_WORDS: [&str; 8] = ["seat", "platz", "plätz", "saalplan", "asiento", "butaca", "plaza", "plano"];
/// The walk follows the links that start like this.
const FOLLOWED: [&str; 8] = [
    "/bookings/",
    "/performances/",
    "/s/",
    "/organizer/analytics",
    "/organizer/events/evt_",
    "/organizer/orders/",
    "/organizer/performances/",
    "/organizer/venues/ven_",
];

/// Collects the texts that have a seat word, each with its source.
#[derive(Default)]
struct Findings(BTreeSet<String>);

impl Findings {
    fn check_text(&mut self, source: &str, text: &str) {
        let has_word = |line: &&str| SEAT_WORDS.iter().any(|word| line.to_lowercase().contains(word));
        self.0.extend(text.lines().filter(has_word).map(|line| format!("{source}: {line}")));
    }

    /// Visits `starts`, and once each kind of page that they lead to. Returns the visited paths.
    async fn walk(&mut self, browser: &mut Browser<'_>, starts: &[&str]) -> BTreeSet<String> {
        let mut pending: Vec<String> = starts.iter().map(ToString::to_string).collect();
        let mut visited = BTreeSet::new();
        while let Some(link) = pending.pop() {
            let path = link.split(['?', '#']).next().unwrap();
            let is_download = path.contains('.');
            let is_hall_editor = path.ends_with("/halls/new");
            // The sales report has one path for all its subjects.
            let kind = link.split(['=', '#']).next().unwrap();
            if is_download || is_hall_editor || !visited.insert(kind.to_owned()) {
                continue;
            }
            let page = browser.get(link.split('#').next().unwrap()).await;
            if page.status.is_redirection() {
                continue;
            }
            assert_eq!(page.status, 200, "{link}");
            self.check_text(path, &main_text(&page));
            let links = body_text(&page).split(" href=\"").skip(1).filter_map(|rest| rest.split('"').next());
            let followed = links.filter(|link| FOLLOWED.iter().any(|start| link.starts_with(start)));
            pending.extend(followed.map(|link| link.replace("&amp;", "&").replace("&#38;", "&")));
        }
        visited
    }
}

/// Returns a line for each text of the page's content, except for the question that **New event** asks.
fn main_text(page: &TestResponse) -> String {
    let main = between(body_text(page), "<main", "</main>").unwrap();
    let question = between(main, "id=\"new-event-menu\"", "</nav>").unwrap_or_default();
    let main = main.replacen(question, "", 1);
    main.split('<').filter_map(|tag| Some(tag.split_once('>')?.1)).collect::<Vec<_>>().join("\n")
}

#[tokio::test]
async fn no_page_ticket_or_email_of_an_event_without_seats_mentions_seats() {
    let (show, catcher) = start_with_mail().await;
    // The fixture's venue has number 1 without having reserved it. Use that number up, so that the club gets its own.
    let mut other_seller = organizer_browser(&show.house);
    let form = other_seller.get(NEW_VENUE).await;
    expect_redirect(
        &submit(&mut other_seller, &form, NEW_VENUE, &[("name", "Annex"), ("city", "Chicago")]).await,
    );

    let mut staff = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let form = staff.get(FORM).await;
    let event = expect_redirect(&submit(&mut staff, &form, FORM, &NIGHT).await);
    let id = between(body_text(&staff.get(&event).await), "\"date\" data-id=\"", "\"").unwrap().to_owned();
    let performance = format!("/performances/{id}");
    let rules = format!("/organizer{performance}/rules");
    let form = staff.get(&rules).await;
    expect_redirect(&submit(&mut staff, &form, &rules, &[("allows_exchange", "yes")]).await);
    let mut findings = Findings::default();
    for (language, subject) in LANGUAGES {
        let mut buyer = Browser::new(&show.house);
        for browser in [&mut buyer, &mut staff] {
            browser.cookies.insert("marquee_lang".to_owned(), language.to_owned());
        }
        let tickets = buyer.get(&performance).await;
        let hold = format!("{performance}/hold");
        let held = buyer.submit(&tickets, &hold, &[("tickets.0.adult", "2")]).await;
        let checkout = buyer.follow(&held).await;
        findings.check_text("checkout", &main_text(&checkout));
        let paid = page::submit(&mut buyer, &checkout, held.header("location"), &[]).await;
        let email = wait_for_email(&catcher, "ada@example.com", subject).await;
        findings.check_text("e-mail", &email);
        let booking = paid.header("location").split('?').next().unwrap();
        let pdf = pdf_text(&buyer.get(&format!("{booking}/tickets.pdf")).await);
        findings.check_text("PDF", &pdf);

        let booking_text = main_text(&buyer.get(booking).await);
        let texts = [&main_text(&tickets), &main_text(&checkout), &email, &booking_text, &pdf];
        let counts = texts.map(|text| text.matches("General admission").count());
        assert_eq!(counts, [1, 1, 1, 2, 2], "once per page, or per ticket that is shown: {texts:#?}");

        let visited = findings.walk(&mut buyer, &[booking, &performance]).await;
        assert!(visited.contains(&format!("{booking}/exchange")), "{visited:?}");
        let starts = ["/organizer", "/organizer/events", "/organizer/venues", "/organizer/calendar", FORM];
        let visited = findings.walk(&mut staff, &starts).await;
        for end in ["/refund", "/waitlist", "/promo-codes", "/office", "/analytics?event"] {
            assert!(visited.iter().any(|path| path.ends_with(end)), "{end}: {visited:?}");
        }
    }
    assert!(findings.0.is_empty(), "{:#?}", findings.0);
    show.close().await;
}
