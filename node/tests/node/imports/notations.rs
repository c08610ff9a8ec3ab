//! Imports the same performance in the common notations of each file format and checks the result.

use marquee_config::SalesDefaults;
use marquee_formats::file_format::ImportParams;
use marquee_formats::jsonld::parse_terms;
use marquee_services::imports::schedule::plan::Plan;
use serde_json::{Value, json};

use crate::accounting::documents::{parse_import, run_import};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::imports::files::import_defaults;

const EXPECTED_PERFORMANCE: &str = "2198-02-06T19:30 USD best/adult=45.50 floor/adult=45.50";

/// Returns the performances that a file would put on sale, or `refused`, along with its notes or errors.
fn preview_import(show: &SalesFixture, name: &str, text: &str, given: &ImportParams) -> (String, String) {
    let replica = &show.house.app.replica;
    let (sold, said) = match parse_import(&show.house, name, text, given) {
        Err(mistakes) => ("refused".to_owned(), mistakes),
        Ok(checked) => {
            let plan =
                Plan::new(&checked, replica, ORGANIZER, replica.now_ms(), &SalesDefaults::default(), false)
                    .unwrap();
            let dates = plan.performance_previews().map(|date| {
                let more = date.doors_at.into_iter().chain(date.on_sale_from);
                [date.starts_at, date.currency]
                    .into_iter()
                    .chain(date.prices)
                    .chain(more)
                    .collect::<Vec<_>>()
                    .join(" ")
            });
            (dates.collect::<Vec<_>>().join("\n"), checked.notes().to_vec())
        }
    };
    (sold, said.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))
}

/// Checks rows of file contents, expected performances, and text expected in the notes or errors.
async fn assert_imports(name: &str, rows: &[(impl AsRef<str>, &str, &str)]) {
    let show = SalesFixture::open().await;
    let terms = name.ends_with("ics").then(|| parse_terms("usd", "Best: $45.50; floor=45,50").unwrap());
    let given = ImportParams { terms, ..import_defaults(&show).await };
    let wrong = rows.iter().filter_map(|(text, sold, reported)| {
        let found = preview_import(&show, name, text.as_ref(), &given);
        (found.0 != *sold || !found.1.contains(reported)).then(|| (text.as_ref(), found))
    });
    let wrong: Vec<_> = wrong.collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
    show.close().await;
}

fn calendar_file(entry: &str) -> String {
    format!("BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nUID:1\r\n{entry}\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n")
}

fn event_json_ld(instead: &Value) -> String {
    let mut event = json!({"@type": "MusicEvent", "name": "Gala", "startDate": "2198-02-06T19:30",
                           "offers": {"price": 45.5, "priceCurrency": "USD"}});
    event.as_object_mut().unwrap().extend(instead.as_object().unwrap().clone());
    event.to_string()
}

#[tokio::test]
async fn tables() {
    let euros = EXPECTED_PERFORMANCE.replace("USD", "EUR");
    let doors = format!("{EXPECTED_PERFORMANCE} 2198-02-06T19:00");
    let twice = format!("{}\n{EXPECTED_PERFORMANCE}", EXPECTED_PERFORMANCE.replace("T19", "T09"));
    let rows = [
        ("starts_at,currency,prices\n2198-02-06T19:30,USD,best=45.50; floor=45.50", EXPECTED_PERFORMANCE, ""),
        (
            "Date,Time,Price\r\n\"Feb 6, 2198\",7:30\u{202f}PM,$45.50\r\n",
            EXPECTED_PERFORMANCE,
            "every price category",
        ),
        ("Date\tShowtime\tCost\n2/6/2198\t7:30pm\t45.5", EXPECTED_PERFORMANCE, "Tuesday, 6 February 2198"),
        ("sep=;\nDatum;Beginn;Preis (€)\nDi, 06.02.2198;19.30 Uhr;45,50", &euros, ""),
        (
            "event;hall;starts_at;currency;prices;\"Notes (cast, crew, doors, bar, ushers, parking, other)\"\n\
             ;;2198-02-06T19:30;USD;45.50;",
            EXPECTED_PERFORMANCE,
            "is unknown and was ignored",
        ),
        ("Fecha|Hora|Moneda|Precio\n6 de febrero de 2198|19:30 h|eur|45,50 €", &euros, ""),
        ("start,price\n２１９８/２/６ １９：３０,４５．５０", EXPECTED_PERFORMANCE, ""),
        ("Start,Time,Price\n2198-02-06 00:00:00,19:30:00,45.50", EXPECTED_PERFORMANCE, ""),
        (
            "Season,,\n,,\ndate,time,price\n,,\ndate,time,price\n6-Feb-2198,19:30,45.50\nTotal,,45.50",
            EXPECTED_PERFORMANCE,
            "totals row",
        ),
        ("Starts At,Doors (minutes),Price,\n2198-02-06 19:30,30.0,45.50,", &doors, ""),
        ("start,prices\n2198-02-06 19:30,\"Best: 45.50\nFLOOR: 45.50\"", EXPECTED_PERFORMANCE, ""),
        ("start,price\n2/6/2198 9:30,45.50\n2/6/2198 19:30,45.50", &twice, "2198, 09:30"),
        (
            "start,price,status\n6.2.2198 19:30,45.50,Almost sold out\nTBA,,Verschoben",
            EXPECTED_PERFORMANCE,
            "is postponed",
        ),
        ("ID,start,price\n17,2198-02-06 19:30,45.50", EXPECTED_PERFORMANCE, "your own ids are ignored"),
        ("start,price,Remark\n2198-02-06 19:30,45.50", EXPECTED_PERFORMANCE, "count as empty"),
        (
            "title,start,price\nFebruary 2198,,\nLights,2198-02-06 19:30,45.50\nMärz",
            EXPECTED_PERFORMANCE,
            "month heading",
        ),
        ("start,Adult,Child\n2198-02-06 19:30,45.50,-", EXPECTED_PERFORMANCE, "prices of a ticket type"),
        (
            "Beginn;Preis Erwachsene (€);Kinder;Preis: Patron\n2198-02-06 19:30;45;20;best=90",
            "2198-02-06T19:30 EUR best/adult=45.00 best/child=20.00 best/Patron=90.00 floor/adult=45.00 floor/child=20.00",
            "",
        ),
        ("start,Adult (€),Child (£)\n2198-02-06 19:30,45,20", "refused", "but the currency is"),
        ("start,price_list\n2198-02-06 19:30,Gala", "refused", "there is no price list"),
        ("start,price\n2198-02-06 19:30,25 zł", "refused", "25 zł"),
        ("date,time\n2198-02-06,24:30", "refused", "24:30 is not a time"),
        ("start,price\n2/6/2198 7:30,45.50", "refused", "7:30 may be 07:30 or 19:30"),
        ("date,time,price\n2198-02-06,19:30-21:30,45.50", "refused", "reads as two times"),
        ("start,on_sale_from,price\n2/6/2198 7:30,1/5/2198 00:00,45.50", "refused", "7:30 may be"),
        (
            "date,time,Termin,price\n2198-02-06,19:30,2198-01-05,45.50",
            EXPECTED_PERFORMANCE,
            "is a second column",
        ),
        (
            "start,price,status\n6.2.2198 09:30,45.50,Open\n6.2.2198 19:30,45.50,Draft",
            &twice,
            "\"Draft\" is imported",
        ),
        (
            "Datum;Uhrzeit;Termin;Preis\n06.02.2198;19:30;05.01.2198;45,50",
            EXPECTED_PERFORMANCE,
            "is a second column",
        ),
        ("start,Preis/€\n2198-02-06 19:30,45.50", &euros, ""),
        ("start,Price (¥)\n2198-02-06 19:30,4500", "refused", "but the currency is"),
        ("event,start,price\nPOSTPONED: Harbour Lights,2198-02-06 19:30,45.50", "", "is postponed"),
        ("date,time,price\n2198-02-06 00:00:00,,45.50", "refused", "needs a time of day"),
        ("date,time,price\n2198-02-06,7:30 PM,45.50\n2198-02-07,07:30,45.50", "refused", "07:30 may be"),
        ("date,time,price\n2198-02-06,1930,45.50", "refused", "1930 is not a time"),
        ("date,time,price\n46521,19:30,45.50", "refused", "spreadsheet's number"),
        ("start,price\n2198-02-06 19:30,45,50", "refused", "put quotes around"),
        ("start,price\r\n\r\n\r\n2198-02-06 19:30,1.500", "refused", ":4:1: prices: \"1.500\" may be 1500"),
        ("start,price\n2198-02-06 19:30,45 €", "refused", "is not in the currency"),
        ("start,prices\n2198-02-06 19:30,box=1\n2198-02-06 19:45,best=1", "refused", "not a price category"),
    ];
    assert_imports("dates.txt", &rows).await;
}

#[tokio::test]
async fn calendars() {
    let rows = [
        ("DTSTART:21980206T193000", EXPECTED_PERFORMANCE, ""),
        ("DTSTART:21980207T033000Z", EXPECTED_PERFORMANCE, ""),
        ("dtstart;tzid=America/Chicago:21980206\r\n T213000", EXPECTED_PERFORMANCE, ""),
        ("DTSTART;TZID=\"Eastern Standard Time\":21980206T223000", EXPECTED_PERFORMANCE, ""),
        ("DTSTART:21980206T193000\r\nSTATUS:CANCELLED", "", "is cancelled"),
        ("DTSTART:21980206T193000\r\nSUMMARY:POSTPONED: Harbour Lights", "", "is postponed"),
        ("DTSTART:21980206T193000\r\nSUMMARY:Harbour Lights (fällt aus)", "", "is cancelled"),
        (
            "DTSTART:21980206T193000\r\nSUMMARY:Harbour Lights: The Cancelled Wedding",
            EXPECTED_PERFORMANCE,
            "",
        ),
        ("DTSTART;VALUE=DATE:21980206", "refused", "needs a time of day"),
    ];
    assert_imports("dates.ics", &rows.map(|(entry, sold, reported)| (calendar_file(entry), sold, reported)))
        .await;
}

#[tokio::test]
async fn events_of_schema_org() {
    let offer =
        |name: &str, value: &str| json!({"offers": {"price": "$45.50", "priceCurrency": "usd", name: value}});
    let doors = format!("{EXPECTED_PERFORMANCE} 2198-02-06T19:00");
    let later = format!("{EXPECTED_PERFORMANCE} 2198-01-05T10:00");
    let rows = [
        (json!({"startDate": "2198-02-07T03:30:00.000Z"}), EXPECTED_PERFORMANCE, ""),
        (json!({"startDate": "2198-2-6T19:30-8:00"}), EXPECTED_PERFORMANCE, ""),
        (json!({"startDate": "February 6, 2198 7:30 pm"}), EXPECTED_PERFORMANCE, ""),
        (json!({"doorTime": "19:00:00"}), &doors, ""),
        (json!({"doorTime": "2198-02-07T03:00Z"}), &doors, ""),
        (offer("validFrom", "Jan 5, 2198 10 am"), &later, ""),
        (offer("validFrom", "1970-01-01T00:00:00+00:00"), EXPECTED_PERFORMANCE, ""),
        (offer("availability", "https://schema.org/SoldOut"), EXPECTED_PERFORMANCE, "sold out in the file"),
        (json!({"eventStatus": {"@id": "schema:EventPostponed"}}), "", "is postponed"),
        (offer("validFrom", "1/5/2198"), "refused", "may be 2198-05-01 or 2198-01-05"),
        (json!({"name": "CANCELLED: Gala"}), "", "is cancelled"),
        (
            json!({"startDate": "2198-02-06T00:00", "endDate": "2198-02-06T23:59"}),
            "refused",
            "needs a time of day",
        ),
        (json!({"startDate": "6 Feb 2198"}), "refused", "needs a time of day"),
    ];
    assert_imports(
        "events.json",
        &rows.map(|(instead, sold, reported)| (event_json_ld(&instead), sold, reported)),
    )
    .await;
}

#[tokio::test]
async fn import_warns_that_a_postponed_performance_is_still_on_sale() {
    let show = SalesFixture::open().await;
    let given = import_defaults(&show).await;
    for (name, text) in [
        ("a.csv", "start,status\n2198-02-04 19:30,Scheduled".to_owned()),
        ("a.ics", calendar_file("DTSTART:21980205T193000\r\nSUMMARY:Harbour Lights - Scheduled")),
        ("a.json", event_json_ld(&json!({"eventStatus": "EventScheduled"}))),
    ] {
        run_import(&show.house, &parse_import(&show.house, name, &text, &given).unwrap()).await;
        let (_sold, reported) = preview_import(&show, name, &text.replace("Scheduled", "Postponed"), &given);
        assert!(
            reported.contains("is postponed in the file but is still on sale as prf_"),
            "{name}: {reported}"
        );
    }
    show.close().await;
}

#[tokio::test]
async fn api_accepts_unambiguous_dates_and_explains_ambiguous_ones() {
    let show = SalesFixture::open().await;
    let ImportParams { event, hall, .. } = import_defaults(&show).await;
    let bearer = show.bearer(ORGANIZER, &[marquee_state::accounts::Role::Organizer]);
    let offer = async |starts_at: &str| {
        let form = json!({"event_id": event, "hall_id": hall, "starts_at": starts_at, "currency": "usd ",
                          "prices": [{"category": "best", "amount": 4550}], "accessibility": ["Sign language"]});
        show.post("/v1/performances", &[("authorization", &bearer)], &form).await.json()
    };
    let unclear = offer("2/6/2198 7:30 PM").await.to_string();
    assert!(unclear.contains("may be 2198-06-02 or 2198-02-06"), "{unclear}");
    let made = offer("Feb 6, 2198 7:30 PM").await;
    assert_eq!(made["local_starts_at"], "2198-02-06T19:30:00", "{made}");
    assert_eq!(made["accessibility"], json!(["sign_language"]));
    show.close().await;
}
