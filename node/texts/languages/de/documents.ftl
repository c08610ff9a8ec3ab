# Was von einer Buchung gedruckt wird, und die Verweise darauf.

print-tickets = PDF herunterladen
print-at-home = Ticket zum Falten
booking-to-calendar = In den Kalender eintragen
download-everything = Alles herunterladen, was wir über Sie speichern
printed-title = { $title }: Tickets
doors-open-at = Einlass ab { $time }.
local-time = Ortszeit in { $city }.
ticket-counted = Ticket { $nth } von { $count }
printed-section = Bereich
printed-row = Reihe
printed-seat = Platz
printed-area = Bereich
printed-free-choice = Freie Platzwahl
printed-kind = Art
printed-price = Preis
printed-name = Name
printed-booking = Buchung
printed-code = QR-Code des Tickets: { $place }
printed-terms = Gut zu wissen
visitor-note = Hinweis zum Besuch
printed-admits = Dieses Ticket berechtigt eine Person zum einmaligen Eintritt. Zeigen Sie den Code auf Papier oder auf dem Handy. Nur der erste Scan gilt: Geben Sie ihn nicht weiter.
printed-changes = Ändern sich Zeit oder Ort, schreiben wir an die Adresse Ihrer Buchung. Ihr Ticket bleibt gültig.
printed-fold-hint = Falten Sie das Blatt zweimal, mit dem Code nach außen, und bringen Sie es mit.
printed-fold = Hier falten
