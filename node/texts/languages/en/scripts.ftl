# Messages for scripts, which support only text, arguments and plurals: no terms, functions or references.

suggestions = Suggestions
# Suggestion types.
what-movie = movie
what-concert = concert
what-theatre = theater
what-musical = musical
what-opera = opera
what-dance = dance
what-sport = sport
what-comedy = comedy
what-family = family
what-festival = festival
what-talk = talk
what-other = other
what-venue = venue
what-performer = performer
what-help = help
what-city = city
what-genre = genre

one-minute-left = One minute left to pay for your tickets.
fifteen-seconds-left = Fifteen seconds left.
one-moment = One moment…

# Connection errors and unexpected responses.
moved-here = The server stopped responding, so we moved you to this one.
moved-on = The server stopped responding, so another one has taken over.
go-on-there = Continue on another server
no-connection = No connection
no-connection-staff-words = The server cannot be reached, or its HTTPS certificate is invalid. Try again to see the browser’s error message.
no-connection-words = The server cannot be reached. Check your connection and try again.
did-not-work = That did not work
answer-not-understood = We got an unexpected response. Please reload the page.

# The seat map.
dismiss = Dismiss
seat-not-sold-online = not sold online
seat-selected = selected
seat-taken = taken
seat-name = Row { $row }, seat { $seat }
seat-place = { $section }, row { $row }, seat { $seat }
seat-place-short = { $section } · Row { $row } · Seat { $seat }
row-name = Row { $row }
row-of-section = { $section }, row { $row }
seat-number = Seat { $seat }
is-taken = { $place } is taken.
now-selected = { $place } selected. { $tickets }, { $total }.
now-removed = { $place } removed. { $tickets }, { $total }.
ticket-count = { $count ->
    [one] { $count } ticket
   *[other] { $count } tickets
}
area-shrank = { $count ->
    [one] { $area } has only { $count } place left. Your selection was reduced.
   *[other] { $area } has only { $count } places left. Your selection was reduced.
}
live = Live
reconnecting = Reconnecting…
map-changed = Changed
load-again = Reload
continue-with-rest = Continue with the rest, or choose others.
choose-others = Choose others.
still-held = Reserved for you: { $left } left
go-to-checkout = Go to checkout
give-back = Release tickets
ticket-for = Ticket for { $place }
remove = Remove
remove-place = Remove { $place }
tickets-for-area = { $kind } tickets for { $area }, { $price } each
one-less = One less: { $kind }, { $area }
one-more = One more: { $kind }, { $area }
places-left-in-area = { $count ->
    [one] { $count } left
   *[other] { $count } left
}
area-sold-out = Sold out
none-free = none left
free-count = { $count ->
    [one] { $count } left
   *[other] { $count } left
}
wheelchair-spaces-free = { $count ->
    [one] { $count } wheelchair space
   *[other] { $count } wheelchair spaces
}
companion-seats-free = { $count ->
    [one] { $count } companion seat
   *[other] { $count } companion seats
}
join-waitlist = Join the waiting list
not-for-sale = { $place } is no longer available.
place-not-sold-online = { $place } is not sold online.
area-has-left = { $count ->
    [one] { $area } has { $count } place left.
   *[other] { $area } has { $count } places left.
}
one-customer-limit = { $count ->
    [one] The limit for this performance is { $count } ticket per customer.
   *[other] The limit for this performance is { $count } tickets per customer.
}
seat-is-wheelchair = wheelchair space
seat-is-companion = companion seat
seat-is-restricted = restricted view
seats-fit = { $count ->
    [one] { $count } available seat matches.
   *[other] { $count } available seats match.
}
list-none-fit = No available seats match. Try changing the filters.
map-not-shown = The seat map cannot be shown here. “Best available” works without it.
map-did-not-arrive = The seat map could not be loaded
try-again = Try again
seats-place = { $section }, row { $row }, seats { $seats }
just-taken = { $count ->
    [one] { $places } was just taken by somebody else, and was removed from your selection.
   *[other] { $places } were just taken by somebody else, and were removed from your selection.
}
find-nearest = { $count ->
    [one] Find the nearest seat
   *[other] Find the nearest seats
}
taken-before-hold = { $count ->
    [one] { $places } was taken by somebody else a moment ago, so nothing was reserved.
   *[other] { $places } were taken by somebody else a moment ago, so nothing was reserved.
}
from-amount = from { $price }
seats-free = { $count ->
    [one] { $count } seat left
   *[other] { $count } seats left
}
section-sold-out = sold out
map-filtered = The map shows only seats that match your filters.
map-unfiltered = The map shows all seats.
none-like-these = There are no other matching seats.
ask-for-fewer = Try fewer tickets or another part of the hall.
best-for-you = Best available: { $places }. Tickets: { $total }.
not-side-by-side = Not side by side, but close together: { $places }. Tickets: { $total }.
show-others = Show others
none-together = { $seats ->
    [one] We could not find a seat.
   *[other] We could not find { $seats } seats together.
}
places-selected = { $places } selected.
nothing-like-it = No similar seats are left.
row-and-seat = row { $row }, seat { $seats }
row-and-seats = row { $row }, seats { $seats }
two-apart = These seats are not next to each other: { $places }.
some-apart = These are not all side by side: { $places }.
find-together = Find { $seats } together nearby
seat-in-row = seat { $seat } in row { $row }
leaves-single = { $count ->
    [one] This leaves { $places } on its own. If you can, please move over by one seat.
   *[other] This leaves { $places } on their own. If you can, please move over by one seat.
}
map-live-again = The seat map is live again.
map-changed-words = The seat map or its prices have changed.
you-are-offline = You are offline.
line-is-broken = The connection was lost.
map-shows-state-of = The map shows availability as of { $time }. It will update when you are back online.
map-may-be-old = The map may be out of date. It will update when you are back online.
sketch-of-view = Sketch of the view. { $words }
payment-incomplete = Please check your payment details.
payment-not-started = The payment could not be started. Please try again.
gateway-silent = The payment provider is not responding. Please try again.
kept-ticket = You are offline. This is your ticket as you last opened it.
