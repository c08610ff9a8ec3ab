use super::*;

#[test]
fn common_formats_are_normalized() {
    let day = Some(DayMonthOrder::DayFirst);
    let month = Some(DayMonthOrder::MonthFirst);
    for (text, order, read) in [
        ("06.02.2027 12:00", None, "2027-02-06T12:00"),
        ("6.2.27, 19:30 Uhr", month, "2027-02-06T19:30"),
        ("2/6/2027 12:00 PM", month, "2027-02-06T12:00"),
        ("2/6/2027 12:00 AM", day, "2027-06-02T00:00"),
        ("2/16/2027 7:30\u{202f}PM", None, "2027-02-16T19:30"),
        ("16/2/2027 07:30 p. m.", None, "2027-02-16T19:30"),
        ("3/3/2027 7 pm", None, "2027-03-03T19:00"),
        ("2027-02-06 7:30 PM", None, "2027-02-06T19:30"),
        ("2027/02/06 19:30:15", None, "2027-02-06T19:30:15"),
        ("06.02.2027", None, "2027-02-06"),
        ("12 février 2027 20 h", None, "2027-02-12T20:00"),
        ("le 1er août 2027 à 20 heures", None, "2027-08-01T20:00"),
        ("ven. 12 févr. 2027, 20 h 30", None, "2027-02-12T20:30"),
        ("sexta-feira, 12 de fevereiro de 2027 às 20h", None, "2027-02-12T20:00"),
    ] {
        assert_eq!(normalize_date_time(text, order), read, "{text}");
    }
    // Ambiguous or invalid input is unchanged, and so is input that is already ISO 8601.
    for text in [
        "2/6/2027 19:30",
        "06.02.2027 7:30",
        "31.02.2027 19:30",
        "2027-02-06T19:30:00-05:00",
        "2/6/2027 13:00 PM",
        "tomorrow",
        "06.02.2027 19:3",
        "06.02.2027 19:30:",
        "",
    ] {
        assert_eq!(normalize_date_time(text, None), text);
    }
    assert!(
        is_day_month_ambiguous("2/6/2027 19:30")
            && !is_day_month_ambiguous("2/2/2027")
            && !is_day_month_ambiguous("2/16/2027")
    );
    assert_eq!(
        (normalized_date("1/10/2027", month), normalized_date("24.12.2027", None)),
        ("2027-01-10".into(), "2027-12-24".into())
    );
}

fn normalized_date(text: &str, order: Option<DayMonthOrder>) -> String {
    normalize_date(text, order)
}

#[test]
fn time_lists_are_normalized() {
    assert_eq!(normalize_times("3 PM, 7:30 PM;20:00 10:15 a. m."), "15:00, 19:30, 20:00, 10:15");
    assert_eq!(normalize_times("7:30, 8pm sharp"), "7:30, 20:00, sharp");
}

#[test]
fn date_order_comes_from_samples_or_country() {
    let order = |days: &[&str]| {
        let mut hand = ConventionDetector::default();
        days.iter().for_each(|day| hand.add_sample(day));
        hand.day_month_order("US")
    };
    assert_eq!(order(&["2/6/2027 19:30", "16/2/2027 19:30"]), Some(DayMonthOrder::DayFirst));
    assert_eq!(order(&["2/6/2027", "2/16/2027"]), Some(DayMonthOrder::MonthFirst));
    assert_eq!(order(&["2/6/2027", "2027-02-16T19:30"]), Some(DayMonthOrder::MonthFirst));
    assert_eq!(order(&["16/2/2027", "2/16/2027"]), None);
    assert_eq!(DayMonthOrder::for_locale(Language::English, "US"), Some(DayMonthOrder::MonthFirst));
    assert_eq!(DayMonthOrder::for_locale(Language::German, "DE"), Some(DayMonthOrder::DayFirst));
    for (language, country) in
        [(Language::English, "GB"), (Language::German, "US"), (Language::English, "CA")]
    {
        assert_eq!(DayMonthOrder::for_locale(language, country), None);
    }
}

#[test]
fn many_notations_parse_to_the_same_instant() {
    let berlin = TimeZone::get("Europe/Berlin").unwrap();
    for text in [
        "2027-03-09T19:30 ",
        "2027-3-9T19:30+1:00",
        "2027-03-09 19:30:00.000",
        "9.3.2027 19:30:00.000",
        "2027-03-09 18:30 UTC",
        "2027-03-09 20:30+02",
        "9.3.2027 20:30 UTC+2",
        "2027-03-09 13:30:00-05:00",
        "Tue, 09 Mar 2027 19:30:00 +0100",
        "Tue Mar 09 2027 19:30:00 GMT+0100",
        "Tuesday, March 9th, 2027 at 7:30\u{202f}PM",
        "Mar. 9, 2027 @ 7.30pm",
        "9 MARCH 2027 – 7:30p",
        "9-Mar-27 19:30",
        "Tue 3/9/2027 19:30",
        "Di., 9. März 2027 um 19.30 Uhr",
        "9. 3. 2027, 19.30",
        "martes, 9 de marzo de 2027 a las 19:30 h",
        "mar, 9 mar 2027, 19h30",
        "２０２７／０３／０９\u{3000}１９：３０",
        "2027年3月9日 19時30分",
        "\u{200e}٢٠٢٧-٠٣-٠٩ ١٩:٣٠",
    ] {
        assert_eq!(parse_start_time_ms(text, &berlin), Ok(1_804_617_000_000), "{text}");
    }
}

#[test]
fn errors_explain_the_ambiguity() {
    let york = TimeZone::get("America/New_York").unwrap();
    for (text, expected) in [
        ("1/10/2027 19:30", "1/10/2027 may be 2027-10-01 or 2027-01-10"),
        ("2027-01-10 7:30", "7:30 may be 07:30 or 19:30"),
        ("Sat 10 Jan 2027 19:30", "Sat 10 Jan 2027 falls on another day of the week"),
        ("29.2.2027 19:30", "29.2.2027 is not in the calendar"),
        ("2027-01-10 19:30-21:30", "19:30-21:30 reads as two times"),
        ("10 Jan 2027 10 pm – 2 am", "10 pm - 2 am reads as two times"),
        ("10.1.2027 20:00-24:00", "20:00-24:00 reads as two times"),
        ("2027-01-10 19:30:00-21:30:00", "19:30:00-21:30:00 reads as two times"),
        ("2027-01-10 10:00:00-12:00:00", "10:00:00-12:00:00 reads as two times"),
        ("2028-03-11 22:00:00-02:00:00", "22:00:00-02:00:00 reads as two times"),
        ("10.1.2027 20:00 +12", "20:00 +12 is not a time"),
        ("46397.8125", "46397.8125 is a spreadsheet's number"),
        ("10 Jan 2027 7 PM EST", "7 PM EST is not a time"),
        ("10 Jan 2027 24:00", "24:00 is not a time"),
        ("10 Jan 2027", "must be a time such as"),
        ("10 Jan 19:30", "must be a time such as"),
        ("27-01-10 19:30", "must be a time such as"),
    ] {
        let said = parse_start_time_ms(text, &york).unwrap_err();
        assert!(said.starts_with(expected), "{text}: {said}");
    }
    // With the venue's own offset, both interpretations have the same start.
    assert_eq!(
        parse_start_time_ms("2027-11-07 01:30-05:00", &york),
        parse_start_time_ms("2027-11-07T06:30Z", &york)
    );
}

#[test]
fn lists_split_between_items_only() {
    let listed = normalize_dates("Dec 24, 2027, 25. Dezember 2027 und 2027-12-26\n1/2/2028; xmas", None);
    assert_eq!(listed, "2027-12-24, 2027-12-25, 2027-12-26, 1/2/2028, xmas");
    let ranges = "Dec 24, 2027 to Dec 26, 2027, 30.12.2027-2.1.2028; 3/1/2028 – 3/4/2028 2028-05-01";
    assert_eq!(
        normalize_dates(ranges, Some(DayMonthOrder::MonthFirst)),
        "2027-12-24 – 2027-12-26, 2027-12-30 – 2028-01-02, 2028-03-01 – 2028-03-04, 2028-05-01"
    );
    assert_eq!(normalize_times("9 Uhr und 19.30 Uhr / noon、２１：００"), "09:00, 19:30, 12:00, 21:00");
}

#[test]
fn normalization_is_idempotent() {
    let text = "İ mié., 9º März 2027年3月9日 à 19時30分 +1é:0 – 99999999999 GMT-";
    let ends: Vec<usize> = text.char_indices().map(|(at, _letter)| at).collect();
    for (nth, from) in ends.iter().enumerate() {
        for part in ends[nth..].iter().map(|until| &text[*from..*until]) {
            let read = normalize_date_time(part, None);
            assert_eq!(normalize_date_time(&read, None), read);
        }
    }
}
