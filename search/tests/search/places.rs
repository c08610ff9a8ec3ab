//! Tests for resolving place names and postal codes.

use std::io::Write as _;
use std::sync::LazyLock;

use marquee_search::document::{Document, DocumentKey, EntityClass, Kind, VenueLocation};
use marquee_search::index::{Index, Options};
use marquee_search::places::{
    Address, AddressResolutionError, Country, Locality, LocalitySource, PlaceResolver, geonames,
    resolve_account_postal_code,
};
use marquee_search::query::Query;

use crate::catalog::NOW;

static INDEX: LazyLock<Index> = LazyLock::new(|| {
    let index = Index::in_memory(Options::default()).unwrap();
    let mut writer = index.writer().unwrap();
    let shows = "Tosca | Dresden | DE | 01067
        Proms | London | GB | SW7 2AP
        千と千尋の神隠し | Tokyo | JP | 107-8403
        霸王别姬 | Paris | FR | 75009
        !!! | München | DE | 80331";
    for (id, [title, city, country, zip]) in (1..).zip(parse_table_rows(shows)) {
        let point = Address { city, region: "", country, zip }.point();
        let [venue, city, region, country, zip] = ["Hall", city, "", country, zip].map(str::to_owned);
        let place = Some(VenueLocation { venue, city, region, country, zip, point });
        writer
            .put(&Document {
                place,
                ..Document::new(DocumentKey::standalone(EntityClass::Event, id), Kind::Concert, title)
            })
            .unwrap();
    }
    writer.commit(b"").unwrap();
    index
});

fn parse_table_rows<const N: usize>(table: &str) -> impl Iterator<Item = [&str; N]> {
    table.lines().map(|line| line.split('|').map(str::trim).collect::<Vec<_>>().try_into().unwrap())
}

/// Checks each row of a table. The last column is the expected result.
fn check_table<const N: usize>(table: &str, describe: impl Fn([&str; N]) -> String) {
    let reported = parse_table_rows(table)
        .map(|row| (row, describe(row)))
        .filter(|(row, reported)| row[N - 1] != reported);
    let wrong: Vec<String> = reported.map(|(row, reported)| format!("{row:?} is {reported:?}")).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn resolver_for_country(country: &str) -> PlaceResolver {
    PlaceResolver { country: Country::new(country), near: None }
}

#[test]
fn resolved_postal_code_follows_index_commits() {
    let index = Index::in_memory(Options::default()).unwrap();
    let resolve = || resolver_for_country("US").resolve_postal_code("75009", &index).unwrap().place.city;
    assert_eq!(resolve(), "Celina");

    let point = Address { city: "Paris", region: "", country: "FR", zip: "75009" }.point();
    let [venue, city, region, country, zip] = ["Hall", "Paris", "", "FR", "75009"].map(str::to_owned);
    let mut document = Document::new(DocumentKey::standalone(EntityClass::Event, 1), Kind::Concert, "Tosca");
    document.place = Some(VenueLocation { venue, city, region, country, zip, point });
    let mut writer = index.writer().unwrap();
    writer.put(&document).unwrap();
    writer.commit(b"").unwrap();
    assert_eq!(resolve(), "Paris");
}

#[test]
fn venues_take_precedence_over_table_then_prefix() {
    let table = "01067 | US | Venues 01067 Dresden, DE
        sw72ap           |    | Venues SW7 2AP London, GB
        〒１０７－８４０３ |  | Venues 107-8403 Tokyo, JP
        75009            | US | Venues 75009 Paris, FR
        75009 TX         |    | Table 75009 Celina, TX
        10115            |    | Table 10115 New York, NY
        10115            | US | Table 10115 New York, NY
        10115            | DE | Table 10115 Berlin, DE
        10115 Berlin     | US | Table 10115 Berlin, DE
        Berlin 10115     | US | Table 10115 Berlin, DE
        D-10115          | US | Table 10115 Berlin, DE
        10115, Alemania  | US | Table 10115 Berlin, DE
        60601-1234       |    | Table 60601 Chicago, IL
        28013            | ES | Table 28013 Madrid, ES
        06050            | MX | Table 06050 Mexico City, MX
        1010 AT          |    | Table 1010 Vienna, AT
        1012 AB          |    | Prefix 1012 AB Amsterdam, NL
        M1 1AE           |    | Prefix M1 1AE Manchester, GB
        M5B 1T7          |    | Prefix M5B 1T7 Toronto, ON
        530-0001         |    | Prefix 530-0001 Osaka, JP
        01214            |    | Prefix 01214 Dresden, DE
        Munich           |    | Venues München, DE
        MUENCHEN         |    | Venues München, DE
        Londres          | ES | Venues London, GB
        london uk        |    | Venues London, GB
        London, ON       |    | Table London, ON
        東京             |    | Venues Tokyo, JP
        London, Ontario  |    | Table London, ON
        Paris, Texas     |    | Table Paris, TX
        Nueva York       |    | Table New York City, NY
        Saint Louis      | US | Table St. Louis, MO
        Wien             |    | Table Vienna, AT
        Berlin           | US | Table Berlin, DE
        60627            |    |
        00000            |    |
        Xyzzyville       |    |
        , - ,            |    |";
    check_table(table, |[text, country, _]| {
        let Ok(found) = resolver_for_country(country).resolve(text, &*INDEX) else { return String::new() };
        for place in found.others.iter().chain([&found.place]) {
            let again = resolver_for_country(country)
                .resolve(&place.label(), &*INDEX)
                .ok()
                .and_then(|found| found.place.point);
            if again != place.point {
                return format!("{} leads elsewhere", place.label());
            }
        }
        format!("{:?} {}", found.place.source, found.place.label())
    });
    let others = resolver_for_country("DE").resolve("10115", &*INDEX).unwrap().others;
    assert_eq!(others.iter().map(Locality::label).collect::<Vec<_>>(), ["10115 New York, NY"]);
}

#[test]
fn account_stores_country_for_ambiguous_postal_code() {
    let table = "10115 | DE | 10115 DE in DE
        10115   | US | 10115 in US
        75009   | US | 75009 in US
        01067   | US | 01067 DE in DE
        SW7 2AP |    | SW7 2AP in GB";
    check_table(table, |[text, country, _]| {
        let kept = resolver_for_country(country).qualify_account_postal_code(text, &*INDEX);
        format!("{kept} in {}", resolve_account_postal_code(&kept).unwrap().country)
    });
}

#[test]
fn address_determines_country_and_zone_or_is_ambiguous() {
    let table = "Dresden | | | | DE Europe/Berlin
        Dresden     |    | 38225    |    | US America/Chicago
        München     |    | 80331    |    | DE Europe/Berlin
        London      |    |          |    | GB Europe/London
        London      | ON |          |    | CA America/Toronto
        Tokyo       |    | 107-8403 |    | JP Asia/Tokyo
        Portland    | ME |          |    | US America/New_York
        Phoenix     |    | 85004    |    | US America/Phoenix
        El Paso     | TX |          |    | US America/Denver
        Perth       |    | 6000     |    | AU Australia/Perth
        Xyzzyville  |    |          | FR | FR Europe/Paris
                    |    | SW7 2AP  |    | GB Europe/London
                    | IL | 60601    |    | US America/Chicago
                    |    | 35001    | ES | ES Atlantic/Canary
                    |    | 10115    |    | several
        London      | Ontario |     |    | CA America/Toronto
        Dresden     | Sachsen |     |    | DE Europe/Berlin
        Berlin      | Berlin |      |    | DE Europe/Berlin
        Madrid      | Madrid |      |    | ES Europe/Madrid
        Paris       | Île-de-France | |  | FR Europe/Paris
        Toronto     | Ontario |     |    | CA America/Toronto
        Sydney      | New South Wales | | | AU Australia/Sydney
        Sydney      | Nova Scotia | |    | CA America/Glace_Bay
        Berlin      |    | D-10115  |    | DE Europe/Berlin
        Zürich      |    | CH-8001  |    | CH Europe/Zurich
        Paris       | Tex. |        |    | several
        Paris       | Lamar County | |   | several
        Birmingham  | Jefferson |   |    | several
        Perth       | Scotland |    |    | several
        Naples      |    | 43102    |    | several
        Chicago     | IL | 90601    | US | several
        Vincennes   | IN | 47591    |    | US ?
                    |    | 86040    | US | US ?
        Springfield |    |          | US | several
        Córdoba     |    |          |    | several
        Xyzzyville  |    |          | US | unknown";
    check_table(table, |[city, region, zip, country, _]| {
        match (Address { city, region, country, zip }).resolve(None, "") {
            Ok(place) => format!("{} {}", place.country, place.zone.as_deref().unwrap_or("?")),
            Err(AddressResolutionError::Several(_)) => "several".to_owned(),
            Err(AddressResolutionError::Unknown) => "unknown".to_owned(),
        }
    });
}

#[test]
fn places_and_names_are_found_in_a_text_and_suggested() {
    let table = "01067 | Tosca
        01067 Dresden, DE     | Tosca
        Konzerte bei Radebeul | Tosca
        concerts near W1D 4HT | Proms
        conciertos en Londres | Proms
        Londres               | Proms
        107-8403              | 千と千尋の神隠し
        東京                  | 千と千尋の神隠し
        千尋                  | 千と千尋の神隠し
        别姬                  | 霸王别姬
        !!!                   | !!!
        !!! in Munich         | !!!
        !!! in Dresden        |";
    let now = NOW.parse().unwrap();
    check_table(table, |[text, _]| {
        INDEX
            .search(&Query::new(text, now), None)
            .unwrap()
            .hits
            .into_iter()
            .map(|hit| hit.title.text)
            .collect()
    });
    let table = "!! | !!!
        Londre | London, GB
        munic  | München, DE
        01067  | 01067 Dresden, DE";
    check_table(table, |[text, _]| {
        INDEX.suggest(text, None, now).unwrap().into_iter().map(|one| one.text).collect()
    });
}

#[test]
fn small_town_matches_only_when_plausible() {
    let table = "movies in English |
        jazz in spring               |
        theater in Central Park      |
        movies in English in Chicago | Chicago, IL
        jazz in Spring, TX           | Spring, TX
        jazz in English, IN          | English, IN
        jazz in Aspen                | Aspen, CO
        Konzerte in Kreischa         | Kreischa, DE";
    check_table(table, |[text, _]| {
        let reported = INDEX.search(&Query::new(text, NOW.parse().unwrap()), None).unwrap().understood;
        reported.place.map(|place| place.label).unwrap_or_default()
    });
}

#[test]
fn dates_and_prices_use_local_zone_and_currency() {
    let table = "tomorrow in Tokyo under 5000 | US | 2026-12-03T15:00:00Z 5000 JPY
        4/6 in Dresden unter 30  | DE | 2027-06-03T22:00:00Z 3000 EUR
        4/6 in Dresden under $30 | US | 2027-04-05T22:00:00Z 3000 USD";
    check_table(table, |[text, country, _]| {
        let query = Query { country: Country::new(country), ..Query::new(text, NOW.parse().unwrap()) };
        let reported = INDEX.search(&query, None).unwrap().understood;
        let most = reported.price_max.unwrap();
        format!("{} {} {:?}", reported.dates.unwrap().0, most.minor, most.currency)
    });
}

#[test]
fn geonames_import_adds_places_and_invalid_file_changes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let [codes, towns, wrong] = ["KE.zip", "towns.txt", "wrong.csv"].map(|name| folder.path().join(name));
    let mut archive = rawzip::ZipArchiveWriter::new(std::fs::File::create(&codes).unwrap());
    for (name, text) in
        [("readme.txt", "Words."), ("KE.txt", "KE\t00987654\tQuuxburg\t\t\t\t\t\t\t-1.28\t36.82\t4\r\n")]
    {
        let (mut entry, config) = archive.new_file(name).start().unwrap();
        let mut writer = config.wrap(&mut entry);
        writer.write_all(text.as_bytes()).unwrap();
        let (_, descriptor) = writer.finish().unwrap();
        entry.finish(descriptor).unwrap();
    }
    archive.finish().unwrap();
    let town =
        "1\tQuuxton\tQuuxton\t\t-31.9\t115.8\tP\tPPL\tAU\t\t08\t\t\t\t80\t\t9\tAustralia/Perth\t2024-01-01\n";
    std::fs::write(&towns, format!("{town}\n{}", town.replace("\tP\t", "\tH\t"))).unwrap();
    std::fs::write(&wrong, "code,city\n").unwrap();

    let counts = geonames::import(&[codes, towns], folder.path()).unwrap();
    assert_eq!((counts.codes, counts.cities, counts.skipped), (1, 1, 1));
    assert!(
        format!("{:?}", geonames::import(&[wrong], folder.path())).contains("line 1: GeoNames has 12 or 19")
    );
    assert!(resolver_for_country("").resolve("Quuxton", &()).is_err());
    geonames::load(folder.path()).unwrap();
    for (text, zone) in [("00987654", "Africa/Nairobi"), ("Quuxton", "Australia/Perth")] {
        let place = resolver_for_country("").resolve(text, &()).unwrap().place;
        assert_eq!((place.source, place.zone.as_deref()), (LocalitySource::Table, Some(zone)));
    }
}
