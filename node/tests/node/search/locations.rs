//! A venue outside the US: created from its street address alone and found by every location search.

use http_body_util::Full;

use crate::back_office::{expect_redirect, organizer_browser};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::test_node::{TestNode, build_request};
use crate::search::queries::{result_titles, search_page, wait_for_index};
use crate::web::pages::{Browser, body_text, field_value};

const NEW_VENUE_PATH: &str = "/organizer/venues/new";

#[tokio::test]
async fn country_and_time_zone_are_derived_from_the_street_address() {
    let house = TestNode::start().await;
    let mut browser = organizer_browser(&house);
    let form = browser.get(&format!("{NEW_VENUE_PATH}?city=Dresden")).await;
    assert!(body_text(&form).contains("Dresden, Germany · time zone Europe/Berlin"));
    let venue = |city| vec![("name", "Opera"), ("kind", "theater"), ("city", city)];
    let refused = browser.submit(&form, NEW_VENUE_PATH, &venue("Córdoba")).await;
    assert!(refused.status == 422 && body_text(&refused).contains("Córdoba, AR / Córdoba, ES"));
    let only_zip = [("name", "Opera"), ("kind", "theater"), ("zip", "60201")];
    let unclear = browser.submit(&form, NEW_VENUE_PATH, &only_zip).await;
    assert!(body_text(&unclear).contains("United States (Evanston)</option>"), "{}", body_text(&unclear));
    assert!(!body_text(&unclear).contains("data-testid=\"fault\" data-field=\"city\""));

    let here = expect_redirect(&browser.submit(&form, NEW_VENUE_PATH, &venue("Dresden")).await);
    let stored = async || {
        let venue = &house.get("/v1/venues").await.json()["items"][0];
        ["country", "time_zone"].map(|name| venue[name].as_str().unwrap().to_owned())
    };
    assert_eq!(stored().await, ["DE", "Europe/Berlin"]);
    let page = browser.get(&here).await;
    assert!(
        !body_text(&page).contains("<details class=\"disclosure form-section\" open"),
        "derived values are not prefilled"
    );
    let version = field_value(&page, "version");
    expect_redirect(
        &browser.submit(&page, &here, &[venue("Tokio"), vec![("version", version.as_str())]].concat()).await,
    );
    assert_eq!(stored().await, ["JP", "Asia/Tokyo"]);
    house.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_routes_resolve_locations_the_same_way() {
    let show = SalesFixture::open().await;
    let house = &show.house;
    let mut browser = organizer_browser(house);
    let form = browser.get(NEW_VENUE_PATH).await;
    let venue = [("name", "Residenz"), ("kind", "theater"), ("city", "München"), ("zip", "80539")];
    expect_redirect(&browser.submit(&form, NEW_VENUE_PATH, &venue).await);
    wait_for_index(&show, async || result_titles(&search_page(&show, "q=residenz").await) == ["Residenz"])
        .await;

    let table = "/v1/venues?zip=80539 | en | Residenz
        /v1/venues?zip=85221+DE             | en    | Residenz
        /v1/venues?city=Munich              | en    | Residenz
        /v1/search?zip=80539+DE             | en    | Residenz
        /v1/search?zip=80539                | en    | 80539 Loveland, CO
        /v1/nearest?zip=80539               | en    | \"lat\":40.
        /search?place=80539                 | en-US | Residenz
        /v1/search?city=Munich,+Germany     | en    | Residenz
        /v1/search?place=Dachau             | en    | Residenz
        /v1/suggest?q=munich                | en    | München, DE
        /v1/feed?zip=80539+DE               | en    | \"lat\":48.1
        /v1/feed?city=Munich                | en    | \"lat\":48.1
        /v1/feed?zipcode=80539+DE           | en    | \"lat\":48.1
        /v1/feed?city=Xyzzyville            | en    | unknown-zip
        /v1/nearest?zip=80539+DE            | en    | \"lat\":48.1
        /?place=Berkeley                    | en    | Harbour Lights
        /search?place=10115                 | de    | value=\"10115 Berlin, DE\"
        /search?place=10115                 | en-US | >10115 Berlin, DE</a>
        /search?q=in+Munich+unter+19,50     | de    | value=\"19.50 EUR\"
        /search?q=4.6.2099                  | de    | name=\"to\" value=\"2099-06-04\"
        /search?q=residenz+in+Salzburg      | de-AT | radius_km=250
        /search?place=Munich                | en-US | within 25 mi
        /search?place=Oakland               | en-AU | within 40 km
        /search?place=Oakland               | en    | within 25 mi
        /search?place=Oakland | de,en-US;q=0.7      | 40 km
        /search?place=Xyzzyville            | es    | No conocemos este lugar";
    for line in table.lines() {
        let [path, language, expected] = line.split('|').map(str::trim).collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        let answer = house
            .send(
                build_request("GET", path).header("accept-language", language).body(Full::default()).unwrap(),
            )
            .await;
        assert!(body_text(&answer).replace('\u{a0}', " ").contains(expected), "{line}");
    }
    for route in ["search", "events", "theaters"] {
        for (location, is_oakland) in [
            ("zipcode=94610", true),
            ("zipcode=80539+DE", false),
            ("Zipcode=10036", false),
            ("city=Oakland+CA", true),
            ("city=Oakland+New+Jersey", false),
            ("place=Berkeley", true),
            ("place=Dachau", false),
            ("near=48.1,11.6", false),
        ] {
            let items = house.get(&format!("/v1/{route}?{location}")).await.json()["items"].take();
            assert!(items.is_array(), "{route}?{location}");
            assert_eq!(items.to_string().contains("Fox Theater"), is_oakland, "{route}?{location}");
        }
    }
    show.close().await;
}

#[tokio::test]
async fn home_page_remembers_the_location_of_each_visitor() {
    let show = SalesFixture::open().await;
    let near = "Near Oakland, CA 94610";
    let entered = show.get("/?place=94610", &[]).await;
    assert!(body_text(&entered).contains(near));
    assert_eq!(entered.header("cache-control"), "private, no-cache");

    let mut browser = Browser::new(&show.house);
    browser.get("/?place=94610").await;
    assert!(body_text(&browser.get("/").await).contains(near));
    browser.get("/?place=Xyzzyville").await;
    assert!(body_text(&browser.get("/").await).contains(near), "an unknown location changes nothing");
    browser.get("/?place=").await;
    assert!(!body_text(&browser.get("/").await).contains(near));

    // These requests are served from the page cache.
    let oakland = show.get("/", &[("cookie", "marquee_place=94610+Oakland%2C+CA")]).await;
    assert!(body_text(&oakland).contains(near) && !body_text(&oakland).contains("nothing-near"));
    assert_eq!(oakland.header("cache-control"), "private, no-cache");
    let tokyo = show.get("/", &[("cookie", "marquee_place=Tokyo%2C+JP")]).await;
    for expected in ["Near Tokyo, JP", "nothing-near", "Harbour Lights"] {
        assert!(body_text(&tokyo).contains(expected), "{expected}");
    }
    let invalid = show.get("/", &[("cookie", "marquee_place=%FF%00")]).await;
    assert!(body_text(&invalid).contains("location-prompt"));
    let other = show.get("/", &[]).await;
    assert!(body_text(&other).contains("location-prompt") && !body_text(&other).contains(near));
    assert_eq!(other.header("cache-control"), "public, max-age=0, s-maxage=1");
    show.close().await;
}
