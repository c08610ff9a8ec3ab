# Locations in search and in the venue form. Parts in brackets are links.

search-filters = Filters
search-words = Looking for
search-radius = Within
any-distance = Any distance
search-elsewhere = Or did you mean:
search-approximate = We placed this postal code by its first characters, so distances are approximate.
search-nothing-near = Nothing nearby
search-nearest = The nearest match is { $distance } away: { $place }.
search-farther = Look farther away
unknown-place = We don’t know this place. Try a nearby city, or add the country: “10115 Germany”.
places-source = Place data adapted from [GeoNames],
places-licence = licensed under [CC BY 4.0].
org-place-follows = Enter the city, the postal code or both. The country and time zone are filled in automatically.
org-venue-change-time = If you correct the time zone, upcoming performances keep their local times, and their tickets stay valid.
org-venue-change-email = If you change the address or time zone, everyone with tickets for an upcoming performance gets an e-mail with updated tickets.
org-place-understood = Location: { $place } · time zone { $zone }
org-place-by-hand = Set country, time zone or coordinates manually
org-place-by-hand-hint = Empty fields are derived from the address. Latitude and longitude, in degrees, make distances exact.
org-fault-place-unknown = We can’t find this address. Check the city and postal code, or enter the country and time zone.
org-fault-place-several = This could be { $places }. Enter both city and postal code, or choose the country and, if needed, the time zone.
