# Script messages for tables, distances in a hall, and the visitor's own hold. For a table, $row is its number.

table-seat-name = Table { $row }, seat { $seat }
table-seat-place = { $section }, Table { $row }, seat { $seat }
table-seats-place = { $section }, Table { $row }, seats { $seats }
table-seat-place-short = { $section } · Table { $row }, seat { $seat }
table-row-name = Table { $row }
table-row-of-section = { $section }, Table { $row }
table-row-and-seat = Table { $row }, seat { $seats }
table-row-and-seats = Table { $row }, seats { $seats }
map-label-stage = Stage
map-label-screen = Screen
map-label-pitch = Field
distance-from-stage = About { $distance } from the stage
distance-from-screen = About { $distance } from the screen
distance-from-pitch = About { $distance } from the field
own-hold = Your reservation
basket-and-more = { $title } and { $count } more
own-hold-again = Choose tickets again
seat-is-own = reserved for you
