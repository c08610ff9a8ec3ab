home-location-near = In der Nähe von { $place }
home-location-change = Ort ändern
home-location-clear = Ort entfernen
home-location-nothing-near = In der Nähe dieses Ortes stehen keine Veranstaltungen an. Wir zeigen Ihnen deshalb Veranstaltungen an anderen Orten.
home-location-prompt = Ort angeben und Veranstaltungen in Ihrer Nähe sehen
