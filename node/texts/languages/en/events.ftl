# The home page, events and venues.

events = Events
kind = Kind
kind-any = Everything
city-or-zip = City or zip code
anywhere = Anywhere
from-day = From
until-day = Until
picks-personal = For you
picks-near = Near you
picks-popular = Popular
# Why an event was picked.
because-followed = You follow { $name }
because-like = Like { $name }
because-near = { $distance } away
everything-on = All events
nothing-found = Nothing found
no-events-hint = No event fits these filters. Try a larger city nearby, another kind, or an earlier date.
show-everything = Show everything
event-summary = Dates, prices and tickets for { $title }.
venue-summary = What’s on at { $name }, { $place }: dates, prices and tickets.
venue-heading = What’s on at { $name }, { $place }
more-events = More events
take-along = Take this list with you:
calendar = calendar
feed = feed
no-dates-yet = No dates yet
dates = { $count ->
    [one] { $count } performance
   *[other] { $count } performances
}
over-dates = { $count ->
    [one] over { $count } performance
   *[other] over { $count } performances
}

# An event.
dates-and-tickets = Dates and tickets
no-more-dates-hint = There are no upcoming dates.
no-dates-hint = There are no dates yet. Come back later.
later-dates = Later dates
earlier-dates = Earlier dates
day-field = Day
day-show = Show times
day-nearby = Nearby days
day-closed = No times
day-empty = There are no times on { $day }. The nearest days are:
add-to-calendar = Add the dates to your calendar
presented-by = Presented by
genre = Genre
spoken-language = Language
subtitles = Subtitles
length = Length
rated = Rated
hours-and-minutes = { $hours } h { $minutes } min
only-hours = { $hours } h
only-minutes = { $minutes } min
cancelled = Canceled
sale-is-over = Sales have ended
late-show = night from { $evening } to { $morning }
started-today = Already started
already-started = Started { $when }
sale-is-stopped = Not on sale online
on-sale-from = On sale { $when }
reviews-heading = Audience reviews
from-reviews = { $count ->
    [one] from { $count } review
   *[other] from { $count } reviews
}
organizer-answers = Reply from the organizer
were-you-there = Were you there? Write a review
stars = Stars
in-a-few-words = In a few words
send = Send
review-hint = For ticket holders, after the show. Readers see your first name.
change-your-review = Edit your review
save-review = Save
# $because: the reason given by support.
review-hidden = Your review is hidden from others: { $because }
review-too-long = Use at most { $max } characters; you have { $count }.
review-unreadable = Some characters cannot be displayed. Please remove them.

# A venue.
on-here = What’s on here
timetable-other-days = On other days
storefront-timetable = Timetable
timetable-days = Days
nothing-planned = Nothing is planned here yet.

# Event and venue types.
kind-movie = Movie
kind-concert = Concert
kind-theatre = Theater
kind-musical = Musical
kind-opera = Opera
kind-dance = Dance
kind-sport = Sport
kind-comedy = Comedy
kind-family = Family
kind-festival = Festival
kind-talk = Talk
kind-other = Other
kind-venue = Venue
kind-person = Performer
kind-help = Help
venue-theater = Theater
venue-cinema = Cinema
venue-arena = Arena
venue-stadium = Stadium
venue-concert-hall = Concert hall
venue-opera-house = Opera house
venue-club = Club
venue-comedy-club = Comedy club
venue-open-air = Open air
venue-other = Other

# Languages of events.
language-en = English
language-de = German
language-es = Spanish
language-fr = French
language-it = Italian
language-ja = Japanese
language-ko = Korean
language-pt = Portuguese
language-ru = Russian
language-zh = Chinese
