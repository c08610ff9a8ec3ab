skip-to-content = Zum Inhalt springen
main-navigation = Hauptnavigation
breadcrumb = Sie sind hier
language = Sprache
whats-on = Programm
my-bookings = Meine Buchungen
cluster = Cluster
help = Hilfe
refunds = Erstattungen
for-developers = Für Entwickler
promise = Sie sehen den Gesamtpreis mit allen Gebühren, bevor Sie bezahlen.
stale = Sie sehen den Stand von vor { $age }. Inzwischen können Tickets vergeben sein, und manche Buchungen sind gerade nicht möglich.
site-description = Tickets für Theater, Konzerte, Kino, Sport und Museen.
search = Suchen
search-everything = Alles durchsuchen
more-menu = Mehr
how-refunds-work = So funktioniert das Stornieren
from-price = ab [{ $price }]
sold-out-except-wheelchair = Ausverkauft, bis auf Rollstuhlplätze
promo-code-required = Nur mit Aktionscode
stars-of-five = { $stars } von 5 Sternen

tickets = { $count ->
    [one] { $count } Ticket
   *[other] { $count } Tickets
}
seconds = { $count ->
    [one] { $count } Sekunde
   *[other] { $count } Sekunden
}
minutes = { $count ->
    [one] { $count } Minute
   *[other] { $count } Minuten
}
hours = { $count ->
    [one] { $count } Stunde
   *[other] { $count } Stunden
}
# After "vor": in the dative.
days = { $count ->
    [one] { $count } Tag
   *[other] { $count } Tagen
}
metres-away = { $distance }{ "\u00A0" }m
kilometres-away = { $distance }{ "\u00A0" }km
miles-away = { $distance }{ "\u00A0" }Meilen
