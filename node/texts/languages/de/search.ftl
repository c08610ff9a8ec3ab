search-found = { $count ->
    [one] { $count } Treffer für „{ $words }“
   *[other] { $count } Treffer für „{ $words }“
}
search-found-nothing = Keine Treffer für „{ $words }“
find-something = Finden Sie etwas, das Sie sehen wollen
narrow-results = Ergebnisse eingrenzen
price-up-to = Preis bis
any-price = Beliebig
order-of-results = Sortierung
sort-relevance = Beste zuerst
sort-date = Früheste zuerst
sort-distance = Nächste zuerst
sort-price = Günstigste zuerst
sort-rating = Bestbewertete zuerst
with-free-places = Ausverkauftes ausblenden
apply = Anwenden
search-understood = Verstanden:
search-did-you-mean = Meinten Sie [{ $words }]?
no-such-zip = Die Postleitzahl { $zip } gibt es nicht. In der Nähe liegen
no-results-hint = Versuchen Sie es mit weniger Wörtern, einem anderen Tag oder einem größeren Ort. Sie können schreiben, wie Sie sprechen: „Jazz in Berlin am Wochenende“.
search-instead-there = Zu „{ $words }“ gibt es rund um { $place } keinen Treffer. Das läuft dort sonst.
search-instead-near-you = Zu „{ $words }“ gibt es in Ihrer Nähe keinen Treffer. Das läuft sonst.
search-instead-then = Zu „{ $words }“ gibt es in diesem Zeitraum keinen Treffer. Das läuft dann sonst.
search-instead-for-audience = Zu „{ $words }“ gibt es für dieses Publikum keinen Treffer. Diese Veranstaltungen erfüllen Ihre übrigen Bedingungen.
search-dropped-words = Kein Treffer enthält alle Ihre Wörter. Diese Treffer enthalten einige davon.
search-dropped-conditions = Zu diesem Ort, Termin oder Preis gibt es keinen Treffer. Diese Treffer enthalten nur Ihre Wörter.
search-location-unknown = Wir kennen Ihren Standort nicht und zeigen deshalb Treffer von überall.
search-where-are-you = Wo sind Sie?
no-upcoming-dates = Keine weiteren Termine
see-whats-on = Zum Programm
more-results = Weitere Treffer
sold-out = Ausverkauft
places-left = { $count ->
    [one] Noch { $count } Ticket
   *[other] Noch { $count } Tickets
}
within = { $place }, Umkreis { $distance }
near-you = in Ihrer Nähe
day-to-day = { $from } bis { $to }
free-of-charge = kostenlos
up-to-price = bis { $price }
search-not-sold-out = nicht ausverkauft
search-time = Beginn
search-time-any = Jederzeit
search-time-between = { $from } bis { $to } Uhr
search-time-from = ab { $from } Uhr
search-time-until = bis { $to } Uhr
search-audience = Publikum
search-audience-any = Beliebig
search-for-children = für Kinder
search-for-all-ages = für jedes Alter
search-for-age = für { $age }-Jährige
search-for-adults = für Erwachsene
search-for-adults-only = nur für Erwachsene
search-rated = freigegeben ab { $age }
search-rated-pg = Freigabe PG

kinds-concert = Konzerte
kinds-movie = Filme
kinds-theatre = Theater
kinds-musical = Musicals
kinds-opera = Oper
kinds-dance = Tanz
kinds-sport = Sport
kinds-comedy = Comedy
kinds-family = Familie
kinds-festival = Festivals
kinds-talk = Vorträge
kinds-other = Sonstige Events
kinds-venue = Spielstätten
kinds-person = Künstler
