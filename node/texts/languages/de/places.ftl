# Locations in search and in the venue form. Parts in brackets are links.

search-filters = Filter
search-words = Suchbegriff
search-radius = Umkreis
any-distance = Beliebig
search-elsewhere = Oder meinten Sie:
search-approximate = Wir haben diese Postleitzahl nach ihrem Anfang zugeordnet; Entfernungen sind ungefähr.
search-nothing-near = Nichts in der Nähe
search-nearest = Der nächste Treffer ist { $distance } entfernt: { $place }.
search-farther = Im größeren Umkreis suchen
unknown-place = Diesen Ort kennen wir nicht. Versuchen Sie eine Stadt in der Nähe, oder nennen Sie das Land: „75009 Frankreich“.
places-source = Ortsdaten nach [GeoNames],
places-licence = lizenziert unter [CC BY 4.0].
org-place-follows = Geben Sie Ort, Postleitzahl oder beides an. Land und Zeitzone ergeben sich daraus.
org-venue-change-time = Wenn Sie die Zeitzone korrigieren, behalten kommende Termine ihre Ortszeit, und die Tickets bleiben gültig.
org-venue-change-email = Wenn Sie Anschrift oder Zeitzone ändern, bekommen alle mit Tickets für einen kommenden Termin eine E-Mail mit aktualisierten Tickets.
org-place-understood = Erkannt: { $place } · Zeitzone { $zone }
org-place-by-hand = Land, Zeitzone oder Kartenposition selbst angeben
org-place-by-hand-hint = Was leer bleibt, ergibt sich aus der Adresse. Mit Breite und Länge in Grad werden Entfernungen genau.
org-fault-place-unknown = Diese Adresse können wir nicht zuordnen. Prüfen Sie Ort und Postleitzahl, oder geben Sie Land und Zeitzone an.
org-fault-place-several = Das könnte { $places } sein. Geben Sie Ort und Postleitzahl an, oder wählen Sie das Land und bei Bedarf die Zeitzone.
