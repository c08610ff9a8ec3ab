events = Events
kind = Art
kind-any = Alle
city-or-zip = Ort oder Postleitzahl
anywhere = Überall
from-day = Ab
until-day = Bis
picks-personal = Für Sie
picks-near = In Ihrer Nähe
picks-popular = Beliebt
because-followed = Sie folgen { $name }
because-like = Ähnlich wie „{ $name }“
because-near = { $distance } entfernt
everything-on = Das ganze Programm
nothing-found = Nichts gefunden
no-events-hint = Zu diesen Filtern passt kein Event. Versuchen Sie es mit einer größeren Stadt in der Nähe, einer anderen Art oder einem früheren Datum.
show-everything = Alles anzeigen
event-summary = Termine, Preise und Tickets für { $title }.
venue-summary = Programm: { $name }, { $place }. Termine, Preise und Tickets.
venue-heading = Programm: { $name }, { $place }
more-events = Weitere Events
take-along = Diese Liste mitnehmen:
calendar = Kalender
feed = Feed
no-dates-yet = Noch keine Termine
dates = { $count ->
    [one] { $count } Vorstellung
   *[other] { $count } Vorstellungen
}
over-dates = { $count ->
    [one] mehr als { $count } Vorstellung
   *[other] mehr als { $count } Vorstellungen
}

dates-and-tickets = Termine und Tickets
no-more-dates-hint = Es gibt keine weiteren Termine.
no-dates-hint = Es gibt noch keine Termine. Schauen Sie später wieder vorbei.
later-dates = Spätere Termine
earlier-dates = Frühere Termine
day-field = Tag
day-show = Anzeigen
day-nearby = Tage davor und danach
day-closed = Kein Termin
day-empty = Für { $day } gibt es keine Termine. Die nächstgelegenen Tage sind:
add-to-calendar = Termine in Ihren Kalender übernehmen
presented-by = Veranstalter
genre = Genre
spoken-language = Sprache
subtitles = Untertitel
length = Dauer
rated = Freigabe
hours-and-minutes = { $hours } Std. { $minutes } Min.
only-hours = { $hours } Std.
only-minutes = { $minutes } Min.
cancelled = Abgesagt
sale-is-over = Verkauf beendet
late-show = Nacht von { $evening } auf { $morning }
started-today = Läuft bereits
already-started = Läuft seit { $when }
sale-is-stopped = Online nicht erhältlich
on-sale-from = Verkaufsstart: { $when }
reviews-heading = Das sagen Besucher
from-reviews = { $count ->
    [one] aus { $count } Bewertung
   *[other] aus { $count } Bewertungen
}
organizer-answers = Antwort des Veranstalters
were-you-there = Waren Sie dabei? Erzählen Sie, wie es war
stars = Sterne
in-a-few-words = In wenigen Worten
send = Absenden
review-hint = Für alle mit Ticket, nach der Vorstellung. Andere sehen Ihren Vornamen.
change-your-review = Bewertung bearbeiten
save-review = Speichern
# $because: was der Support geschrieben hat.
review-hidden = Andere sehen nicht, was Sie geschrieben haben: { $because }
review-too-long = Höchstens { $max } Zeichen; das sind { $count }.
review-unreadable = Einige Zeichen lassen sich nicht anzeigen. Bitte entfernen Sie sie.

on-here = Das läuft hier
timetable-other-days = An anderen Tagen
storefront-timetable = Spielplan
timetable-days = Tage
nothing-planned = Hier ist noch nichts geplant.

kind-movie = Film
kind-concert = Konzert
kind-theatre = Theater
kind-musical = Musical
kind-opera = Oper
kind-dance = Tanz
kind-sport = Sport
kind-comedy = Comedy
kind-family = Familie
kind-festival = Festival
kind-talk = Vortrag
kind-other = Sonstiges
kind-venue = Spielstätte
kind-person = Künstler
kind-help = Hilfe
venue-theater = Theater
venue-cinema = Kino
venue-arena = Arena
venue-stadium = Stadion
venue-concert-hall = Konzerthaus
venue-opera-house = Opernhaus
venue-club = Club
venue-comedy-club = Comedy-Club
venue-open-air = Freilichtbühne
venue-other = Sonstiges

language-en = Englisch
language-de = Deutsch
language-es = Spanisch
language-fr = Französisch
language-it = Italienisch
language-ja = Japanisch
language-ko = Koreanisch
language-pt = Portugiesisch
language-ru = Russisch
language-zh = Chinesisch
