# Search and its results. Parts in brackets are links.

search-found = { $count ->
    [one] { $count } result for “{ $words }”
   *[other] { $count } results for “{ $words }”
}
search-found-nothing = Nothing for “{ $words }”
find-something = Find something to see
narrow-results = Narrow the results
price-up-to = Price up to
any-price = Any
order-of-results = Sort by
sort-relevance = Best match
sort-date = Soonest first
sort-distance = Nearest first
sort-price = Cheapest first
sort-rating = Best rated first
with-free-places = Hide sold out
apply = Apply
search-understood = Understood:
search-did-you-mean = Did you mean [{ $words }]?
no-such-zip = There is no zip code { $zip }. Near it are
no-results-hint = Try fewer words, another day, or a larger place. You can write as you speak: “jazz near 60601 this weekend”.
search-instead-there = Nothing matches “{ $words }” near { $place }. Here is what else is on there.
search-instead-near-you = Nothing matches “{ $words }” near you. Here is what else is on.
search-instead-then = Nothing matches “{ $words }” at that time. Here is what else is on then.
search-instead-for-audience = Nothing matches “{ $words }” for this audience. These events meet your other conditions.
search-dropped-words = Nothing matches all of your words. These results match some of them.
search-dropped-conditions = Nothing matches that location, time or price. These results only contain your words.
search-location-unknown = We don’t know your location, so these results are from everywhere.
search-where-are-you = Where are you?
no-upcoming-dates = No upcoming dates
see-whats-on = See what’s on
more-results = More results
sold-out = Sold out
places-left = { $count ->
    [one] { $count } left
   *[other] { $count } left
}
# Filters parsed from the query.
within = { $place }, within { $distance }
near-you = near you
day-to-day = { $from } to { $to }
free-of-charge = free
up-to-price = up to { $price }
search-not-sold-out = not sold out
search-time = Start time
search-time-any = Any time
search-time-between = { $from } to { $to }
search-time-from = { $from } or later
search-time-until = { $to } or earlier
search-audience = Audience
search-audience-any = Anyone
search-for-children = for children
search-for-all-ages = for all ages
search-for-age = for age { $age }
search-for-adults = for adults
search-for-adults-only = adults only
search-rated = rated { $age }+
search-rated-pg = rated PG

# Groups of results.
kinds-concert = Concerts
kinds-movie = Movies
kinds-theatre = Theater
kinds-musical = Musicals
kinds-opera = Opera
kinds-dance = Dance
kinds-sport = Sport
kinds-comedy = Comedy
kinds-family = Family
kinds-festival = Festivals
kinds-talk = Talks
kinds-other = Other events
kinds-venue = Venues
kinds-person = Performers
