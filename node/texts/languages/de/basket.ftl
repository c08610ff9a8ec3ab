# The basket, and purchases of several performances.
basket-title = Warenkorb
basket-is-empty = Ihr Warenkorb ist leer.
basket-add-more = Weitere Vorstellung hinzufügen
basket-change = Neu wählen
basket-remove = Entfernen
basket-paid-separately = Tickets verschiedener Spielstätten oder Veranstalter werden getrennt bezahlt.
basket-still-held = Diese sind weiterhin für Sie reserviert:
basket-repeated = Bereits in Ihrem Warenkorb: { $name }
basket-repeated-words = Sie haben dies schon gewählt ({ $choice }). Soll Ihre neue Auswahl die frühere ersetzen oder hinzukommen?
basket-replace = Ersetzen: nur die neue Auswahl behalten ({ $choice })
basket-keep-all = Hinzufügen: Ich möchte alles ({ $choice })
basket-lost = Nicht mehr in Ihrem Warenkorb
basket-lost-words = Die Reservierung ist abgelaufen oder die Vorstellung wurde abgesagt. Es wurde nichts abgebucht, und der Rest bleibt für Sie reserviert.
basket-bought-together = Außerdem in diesem Kauf
booking-show-tickets = Tickets und Details
booking-show-own-codes = Tickets mit eigenen Codes
booking-show-cards = Code anzeigen
booking-all-performances = Alle Vorstellungen:
booking-performances = { $count ->
    [one] { $count } Vorstellung
   *[other] { $count } Vorstellungen
}
booking-only-for = Nur für { $item }:
booking-series-code-except = Dieser Code gilt für je einen Eintritt zu jeder Abo-Vorstellung dieser Buchung, außer: { $items }.
booking-other-documents = Für die übrigen Teile dieses Kaufs
booking-transfer-covers = Übertragen wird nur dieses Ticket für { $item }.
booking-use-series-code = Zeigen Sie am Einlass den Code Ihres Abos weiter oben.
booking-rescheduled = Verlegt
booking-ended-items = Vergangen, storniert oder umgetauscht
booking-payment-history = Alle Zahlungen und Erstattungen
booking-partial = Dieser Link öffnet nur einen Teil Ihres Kaufs. Die übrigen Tickets öffnet der Link in Ihrer ersten Bestätigungs-E-Mail.
problem-basket-limit = Ihr Warenkorb ist voll
problem-basket-limit-words = Ein Warenkorb fasst bis zu 20 Vorstellungen und 200 Tickets. Bitte bezahlen Sie zuerst diese, und wählen Sie dann weitere.
purchase-item-past = Vergangen
purchase-item-performance-canceled = Vorstellung abgesagt
