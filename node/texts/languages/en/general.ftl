# The page layout, and texts shared by several pages.

skip-to-content = Skip to content
main-navigation = Main
breadcrumb = Breadcrumb
language = Language
whats-on = What’s on
my-bookings = My bookings
cluster = Cluster
help = Help
refunds = Refunds
for-developers = For developers
promise = You see the total with all fees before you pay.
# $age: how long ago, such as "12 seconds".
stale = Last updated { $age } ago. Availability may have changed, and some bookings may not be possible right now.
site-description = Tickets for theater, concerts, movies, sports and museums.
search = Search
search-everything = Everything
more-menu = More
how-refunds-work = How canceling works
# The price in brackets is shown larger.
from-price = from [{ $price }]
sold-out-except-wheelchair = Sold out, except for wheelchair spaces
promo-code-required = Promo code required
stars-of-five = { $stars } of 5 stars

tickets = { $count ->
    [one] { $count } ticket
   *[other] { $count } tickets
}
seconds = { $count ->
    [one] { $count } second
   *[other] { $count } seconds
}
minutes = { $count ->
    [one] { $count } minute
   *[other] { $count } minutes
}
hours = { $count ->
    [one] { $count } hour
   *[other] { $count } hours
}
days = { $count ->
    [one] { $count } day
   *[other] { $count } days
}
metres-away = { $distance }{ "\u00A0" }m
kilometres-away = { $distance }{ "\u00A0" }km
miles-away = { $distance }{ "\u00A0" }mi
