//! Resolves the time zone names that calendar applications use.

use jiff::tz::TimeZone;

/// Windows time zone names, each with the IANA zone of its most populous location.
const WINDOWS_ZONE_NAMES: &[(&str, &str)] = &[
    ("AUS Eastern Standard Time", "Australia/Sydney"),
    ("Alaskan Standard Time", "America/Anchorage"),
    ("Arab Standard Time", "Asia/Riyadh"),
    ("Arabian Standard Time", "Asia/Dubai"),
    ("Argentina Standard Time", "America/Buenos_Aires"),
    ("Atlantic Standard Time", "America/Halifax"),
    ("Cen. Australia Standard Time", "Australia/Adelaide"),
    ("Central America Standard Time", "America/Guatemala"),
    ("Central Europe Standard Time", "Europe/Budapest"),
    ("Central European Standard Time", "Europe/Warsaw"),
    ("Central Standard Time", "America/Chicago"),
    ("Central Standard Time (Mexico)", "America/Mexico_City"),
    ("China Standard Time", "Asia/Shanghai"),
    ("E. Australia Standard Time", "Australia/Brisbane"),
    ("E. South America Standard Time", "America/Sao_Paulo"),
    ("Eastern Standard Time", "America/New_York"),
    ("Egypt Standard Time", "Africa/Cairo"),
    ("FLE Standard Time", "Europe/Kiev"),
    ("GMT Standard Time", "Europe/London"),
    ("GTB Standard Time", "Europe/Bucharest"),
    ("Greenwich Standard Time", "Atlantic/Reykjavik"),
    ("Hawaiian Standard Time", "Pacific/Honolulu"),
    ("India Standard Time", "Asia/Calcutta"),
    ("Israel Standard Time", "Asia/Jerusalem"),
    ("Korea Standard Time", "Asia/Seoul"),
    ("Mountain Standard Time", "America/Denver"),
    ("New Zealand Standard Time", "Pacific/Auckland"),
    ("Newfoundland Standard Time", "America/St_Johns"),
    ("Pacific SA Standard Time", "America/Santiago"),
    ("Pacific Standard Time", "America/Los_Angeles"),
    ("Romance Standard Time", "Europe/Paris"),
    ("Russian Standard Time", "Europe/Moscow"),
    ("SA Pacific Standard Time", "America/Bogota"),
    ("SE Asia Standard Time", "Asia/Bangkok"),
    ("Singapore Standard Time", "Asia/Singapore"),
    ("South Africa Standard Time", "Africa/Johannesburg"),
    ("Tokyo Standard Time", "Asia/Tokyo"),
    ("Turkey Standard Time", "Europe/Istanbul"),
    ("US Mountain Standard Time", "America/Phoenix"),
    ("W. Australia Standard Time", "Australia/Perth"),
    ("W. Central Africa Standard Time", "Africa/Lagos"),
    ("W. Europe Standard Time", "Europe/Berlin"),
];

/// Resolves a time zone from an IANA name, a Windows name, or a path that ends in an IANA name. `own` is the
/// calendar file's definition of that name, if any. It takes precedence for a name such as `GMT`, which files
/// often use for London time.
pub(crate) fn resolve_name(name: &str, own: Option<&TimeZone>) -> Option<TimeZone> {
    let name = name.trim();
    let windows = WINDOWS_ZONE_NAMES.iter().find(|(windows, _place)| windows.eq_ignore_ascii_case(name));
    if let Some((_windows, place)) = windows {
        return TimeZone::get(place).ok();
    }
    if name.contains('/') {
        return resolve_iana_path(name).or_else(|| own.cloned());
    }
    own.cloned().or_else(|| TimeZone::get(name).ok())
}

fn resolve_iana_path(name: &str) -> Option<TimeZone> {
    if let Ok(zone) = TimeZone::get(name) {
        return Some(zone);
    }
    let (rest, place) = name.rsplit_once('/')?;
    let (_prefix, area) = rest.rsplit_once('/')?;
    TimeZone::get(&format!("{area}/{place}")).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_names_and_paths_resolve() {
        for (windows, place) in WINDOWS_ZONE_NAMES {
            assert_eq!(resolve_name(windows, None), TimeZone::get(place).ok(), "{windows}");
            assert!(resolve_name(windows, None).is_some(), "{windows}");
        }
        let evolution = "/freeassociation.sourceforge.net/America/New_York";
        assert_eq!(resolve_name(evolution, None).unwrap().iana_name(), Some("America/New_York"));
        assert!(
            resolve_name("Nowhere/Else", None).is_none() && resolve_name("/x/Nowhere/Else", None).is_none()
        );
        let own = TimeZone::get("Europe/London").ok();
        assert_eq!(resolve_name("GMT", own.as_ref()), own);
        assert_eq!(resolve_name("Europe/Paris", own.as_ref()).unwrap().iana_name(), Some("Europe/Paris"));
    }
}
