home-location-near = Near { $place }
home-location-change = Change location
home-location-clear = Clear location
home-location-nothing-near = There are no upcoming events near this location, so we are showing events elsewhere.
home-location-prompt = Set your location to see events near you
