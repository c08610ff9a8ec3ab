checkout = Kasse
kept-for = Verbleibende Zeit: [4:05]. Ihre Tickets sind bis { $until } reserviert.
more-time = { $time } länger reservieren
choose-other-seats = Andere Plätze wählen
choose-other-tickets = Andere Tickets wählen
where-tickets-go = Ihre Angaben
email-hint-buyer = An diese Adresse schicken wir Ihre Tickets.
buying-as-guest = Sie kaufen als Gast. [Melden Sie sich an], dann finden Sie die Tickets in Ihrem Konto.
how-you-pay = So bezahlen Sie
test-gateway = Dies ist der Testbetrieb: Es fließt kein echtes Geld. Jede Karte zeigt, wie eine Zahlung verlaufen kann.
pay-elsewhere = Sie bezahlen auf der nächsten Seite, bei unserem Zahlungsdienst.
booking-now = Wird gebucht …
paying-now = Zahlung läuft …
book-now = Jetzt buchen
pay-amount = { $amount } bezahlen
total = Summe
seat-words = { $section }, Reihe { $row }, Platz { $seat }
no-refund = Tickets können nicht zurückgegeben werden. Wird die Vorstellung abgesagt, erhalten Sie alles zurück.
refund-until = Sie können bis { $until } stornieren und erhalten { $share } des Preises zurück. Wird die Vorstellung abgesagt, erhalten Sie alles zurück.
free-cancel-until = Wenn Sie nicht kommen können, stornieren Sie bitte bis { $until }, damit jemand anderes kommen kann.
free-cancel-over = Die Frist zum Stornieren dieser Tickets ist abgelaufen.
free-tickets-canceled = Ihre Stornierung ist bestätigt. Danke für Ihre Nachricht.
refund-after-move = Können Sie zum neuen Termin nicht, stornieren Sie bis { $until } und erhalten alles zurück.
moved-from = Die Vorstellung wurde verlegt (ursprünglich { $before }). Ihre Tickets gelten für den neuen Termin.
# Was Käufer zu einem neuen Beginn sagen können: auf der Seite der Buchung und in der E-Mail.
will-come = Tickets behalten
cannot-come = Erstattung anfordern
comes-noted = Danke für Ihre Zusage.

card-ok = Karte, die funktioniert
card-ok-hint = Sofort bezahlt.
card-two-step = Karte mit Rückfrage
card-two-step-hint = Die Seite Ihrer Bank bittet um Freigabe.
card-declined = Karte, die abgelehnt wird
card-declined-hint = Sie können eine andere versuchen.
card-slow = Langsame Karte
card-slow-hint = Dauert einige Sekunden.
card-late = Sehr späte Karte
card-late-hint = Bezahlt erst nach Ablauf der Reservierung.
card-twice = Karte, die sich zweimal meldet
card-twice-hint = Belastet wird nur einmal.
card-lost = Karte, deren Meldung verloren geht
card-lost-hint = Der Server fragt selbst beim Zahlungsdienst nach.

concession-adult = Erwachsene
concession-child = Kind
concession-infant = Kleinkind
concession-student = Studierende
concession-senior = Senioren
concession-senior-citizen = Senioren
concession-reduced = Ermäßigt
concession-standard = Normalpreis

booking-of = Buchung: { $title }
your-tickets = Ihre Tickets
one-more-step = Noch ein Schritt
paying = Zahlung läuft
still-waiting = Wir warten noch auf Ihre Zahlung
not-paid = Nicht bezahlt
seats-were-gone = Ihre Tickets waren leider schon weg
cancelled-booking = Stornierte Buchung
order-awaiting-payment = Zahlung offen
order-lapsed = Zahlung verspätet
order-booked = Gebucht
order-declined = Zahlung fehlgeschlagen
order-unfulfilled = Erstattet
order-cancelled = Storniert
payment-free = Kostenlos
payment-pending = In Bearbeitung
payment-action-required = Bestätigung nötig
payment-captured = Online bezahlt
payment-transferred = Per Überweisung bezahlt
payment-imported = Im bisherigen Ticketshop bezahlt
payment-invoiced = Auf Rechnung
payment-invoice-open = Rechnung noch offen
payment-invoice-open-words = Es sind noch { $amount } zu zahlen. Falls Sie schon bezahlt haben, hat der Veranstalter die Zahlung noch nicht erfasst.
choose-seats-again = Tickets neu wählen
go-to-your-bank = Weiter zur Zahlung
bank-asks = Bitte schließen Sie Ihre Zahlung ab
bank-asks-words = Schließen Sie sie auf der Seite der Bank oder des Zahlungsdienstes ab; danach kommen Sie hierher zurück. Ihre Tickets bleiben so lange reserviert.
payment-under-way = Ihre Zahlung wird bearbeitet
payment-under-way-words = Ihre Tickets sind reserviert. Sie können diese Seite schließen: Die Tickets finden Sie später hier.
payment-takes-long = Ihre Zahlung dauert länger als die Reservierung
payment-takes-long-words = Trifft sie ein, erhalten Sie dieselben Tickets, sofern sie noch frei sind. Andernfalls geht das Geld automatisch zurück.
payment-declined = Die Zahlung ist fehlgeschlagen
payment-declined-words = { $said } Es wurde nichts abgebucht.
payment-reordered-words = Für diesen Versuch wurde nichts abgebucht. Dieselben Tickets wurden danach erneut bestellt.
pay-again = Zahlung erneut versuchen
paid-too-late = Die Tickets wurden vor Eingang Ihrer Zahlung verkauft
paid-too-late-words = Wir erstatten den gesamten Betrag automatisch auf Ihr Zahlungsmittel.
changes-by-itself = Diese Seite aktualisiert sich automatisch. [Jetzt nachsehen]
bought-as-guest = Sie haben als Gast gekauft. Dieser Browser merkt sich die Buchung. Auf einem anderen Gerät nutzen Sie [diesen Link]. Geben Sie ihn nicht weiter.
cancel-tickets = Tickets stornieren
qr-label = QR-Code dieses Tickets zum Vorzeigen am Einlass
ticket-cancelled = Storniert
ticket-blocked = Gesperrt
ticket-blocked-by-dispute = Die Zahlung für dieses Ticket ist strittig. Es lässt sich deshalb weder benutzen noch weitergeben. Bitte wenden Sie sich an die Person, die es gekauft hat.
ticket-blocked-by-staff = Die Spielstätte hat dieses Ticket gesperrt. Bitte wenden Sie sich vor Ihrem Besuch an die Kasse.
ticket-was-used = Dieses Ticket wurde am Einlass gescannt und lässt sich nicht mehr stornieren oder weitergeben.
ticket-was-transferred = Um dieses Ticket zu stornieren, wenden Sie sich an den Veranstalter. Wenn die Veranstaltung die Weitergabe erlaubt, können Sie es auch an Ihr Konto zurückgeben lassen.
payment = Zahlung
placed = Bestellt
refund = Erstattung
refund-requested = Unterwegs
refund-settled = Abgeschlossen
refund-failed = Fehlgeschlagen
refund-still-owed = Ihre Erstattung ist fehlgeschlagen
refund-still-owed-words = Ihnen stehen weiterhin { $amount } zu. Der Veranstalter versucht es erneut oder zahlt auf anderem Weg.
refund-held = Wartet auf Ihre Bank
refund-held-words = Sie haben der Zahlung widersprochen. Ihre Erstattung von { $amount } wartet deshalb auf die Entscheidung Ihrer Bank. Gibt die Bank das Geld nicht zurück, wird die Erstattung automatisch gezahlt.
refund-by-transfer = Vom Veranstalter zu zahlen
refund-by-transfer-words = Ihnen stehen { $amount } zu. Bitte nennen Sie dem Veranstalter Ihre Bankverbindung und Ihre Buchungsnummer.
refund-dropped = Durch andere Rückzahlung ersetzt
refund-not-paid = Nicht ausgezahlt
cancelled-by-buyer = Vom Käufer storniert
cancelled-by-organizer = Vom Veranstalter storniert
good-to-know = Gut zu wissen
booking-number = Buchungsnummer
section = Block
area = Bereich

no-bookings-yet = Noch keine Buchungen
no-bookings-hint = Wenn Sie Tickets kaufen, stehen sie hier.
bookings-unavailable = Einige Ihrer Buchungen können gerade nicht angezeigt werden, weil ihr Veranstaltungsort nicht erreichbar ist. Sie bleiben bestehen. Bitte versuchen Sie es später noch einmal.
bookings-outdated = Ein Veranstaltungsort ist gerade offline. Die neuesten Änderungen an Ihren Buchungen dort können deshalb fehlen.
older-bookings = Ältere Buchungen
sign-in-for-bookings = Melden Sie sich an, um Ihre Buchungen zu sehen
guest-bookings-hint = Haben Sie als Gast gekauft? Ihre Buchung steht unter der Adresse, die Sie nach dem Bezahlen gesehen haben, und im Verlauf dieses Browsers.

cancel-question = { $count ->
    [one] Möchten Sie { $count } Ticket stornieren?
   *[other] Möchten Sie { $count } Tickets stornieren?
}
cancel-count = { $count ->
    [one] { $count } Ticket stornieren
   *[other] { $count } Tickets stornieren
}
cancelling-now = Wird storniert …
paid-amount = bezahlt: { $price }
you-get-back = Sie erhalten zurück
cancel-refund-method = Die Erstattung geht an das Zahlungsmittel, mit dem die Buchung bezahlt wurde.
cancel-warning = Die Erstattung geht an das Zahlungsmittel, mit dem die Buchung bezahlt wurde. Die Tickets werden sofort wieder verkauft; das lässt sich nicht rückgängig machen.
cancel-warning-disputed = Die Zahlung ist strittig, deshalb wartet die Erstattung auf die Entscheidung der Bank. Die Tickets gehen sofort wieder in den Verkauf; das lässt sich nicht rückgängig machen.
cancel-warning-invoice = Zuerst wird der offene Rechnungsbetrag gemindert, den Rest zahlt der Veranstalter zurück. Die Tickets gehen sofort wieder in den Verkauf; das lässt sich nicht rückgängig machen.
cancel-final = Die Tickets gehen sofort wieder in den Verkauf. Das lässt sich nicht rückgängig machen.
cancel-part-bank-transfer = Der Veranstalter überweist { $amount }.
cancel-part-box-office = { $amount } können Sie an der Kasse abholen.
cancel-part-disputed = { $amount } warten auf die Entscheidung der Bank.
cancel-part-gateway = { $amount } gehen an das Zahlungsmittel, mit dem die Buchung bezahlt wurde.
keep-them = Behalten
keep-all = Alle behalten
which-tickets = Welche Tickets?
cancel-line = { $kind }, bezahlt: { $price }, Sie erhalten zurück: { $refund }
cancel-with-last-ticket = { $name } (wird mit dem letzten Ticket erstattet)
booking-inherited-extras = Ebenfalls Teil dieses Kaufs
see-what-comes-back = Erstattung ansehen

# Wer verkauft.
sold-by = Sie kaufen bei { $seller }; es gelten die [AGB].
seller = Verkäufer
terms = AGB
privacy = Datenschutz
imprint = Impressum
seller-unknown = Der Betreiber hat noch keine Angaben zum Verkäufer hinterlegt.
ask-seller = Fragen: [Adresse]

# Eine Zahlung, der ihr Käufer widerspricht.
payment-disputed = Dieser Zahlung wurde widersprochen
payment-disputed-words = Die Codes der Tickets werden nicht gezeigt, bis die Bank entschieden hat. War das ein Versehen, bitten Sie Ihre Bank, den Widerspruch zurückzunehmen.
payment-charged-back = Ihre Bank hat Ihnen das Geld zurückgegeben
payment-charged-back-words = Diese Tickets gelten nicht mehr.
payment-charged-back-unpaid = Die übrigen Tickets sind gesperrt, bis die Zahlung geklärt ist. Bitte wenden Sie sich an den Veranstalter.
payment-charged-back-some = Ihre Bank hat einen Teil Ihrer Zahlung zurückgebucht. Deshalb sind einige Tickets storniert. Die übrigen bleiben gültig.
dispute-open = Strittig
dispute-won = Widerspruch erledigt
dispute-lost = Zurückgebucht

past-bookings = Vergangen und storniert
