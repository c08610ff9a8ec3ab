problem-gift-card-unknown = Diese Karte gilt hier nicht
problem-gift-card-unknown-words = Prüfen Sie den Code und gegebenenfalls die PIN. Eine Karte gilt nur an der Spielstätte, die sie ausgestellt hat.
problem-gift-card-pin = Dieser Code ist unvollständig oder braucht eine PIN
problem-gift-card-pin-words = Prüfen Sie den Code. Ist er vollständig, geben Sie auch die PIN ein oder lösen Sie die Karte an der Kasse ein.
problem-gift-card-empty = Diese Karte ist aufgebraucht
problem-gift-card-empty-words = Sie hat kein Guthaben mehr, oder der Rest ist für eine offene Zahlung reserviert.
problem-gift-card-expired = Diese Karte ist abgelaufen
problem-gift-card-expired-words = Verwenden Sie eine andere Karte oder Zahlungsart.
problem-gift-card-blocked = Diese Karte ist gesperrt
problem-gift-card-blocked-words = Den Grund erfahren Sie beim Veranstalter. Verwenden Sie bis dahin eine andere Karte oder Zahlungsart.
problem-gift-card-not-applicable = Mit dieser Karte lässt sich diese Bestellung nicht bezahlen
problem-gift-card-not-applicable-words = Eine Karte gilt für Tickets ihres Veranstalters in ihrer Währung. Andere Karten lassen sich damit nicht kaufen.
problem-pass-limit = Diese Mehrfachkarte ist für diese Vorstellung ausgeschöpft
problem-pass-limit-words = Zahlen Sie anders oder wählen Sie eine andere Vorstellung.
problem-too-many-gift-cards = Zu viele Karten
problem-too-many-gift-cards-words = Für eine Bestellung sind bis zu fünf Gutscheine oder Mehrfachkarten möglich.
problem-gift-card-guesses = Zu viele falsche Codes oder PINs
problem-gift-card-guesses-words = Prüfen Sie den Code und versuchen Sie es später erneut, oder lösen Sie die Karte an der Kasse ein.
problem-gift-card-pending = Diese Karte ist noch nicht gültig
problem-gift-card-pending-words = Sie gilt, sobald ihre Bezahlung bestätigt ist.
cards-gift-card = Gutschein …{ $suffix }
cards-credit = Guthaben …{ $suffix }
cards-pass = Mehrfachkarte …{ $suffix }
cards-code = Code des Gutscheins oder der Mehrfachkarte
cards-pin = PIN, falls vorhanden
cards-check = Guthaben abfragen
cards-check-lead = Für Gutscheine, Guthaben und Mehrfachkarten von { $venue }.
cards-choose-tickets = Tickets auswählen
cards-left = Verbleibend
cards-reserved = Weitere { $amount } sind für eine offene Zahlung reserviert.
cards-valid-until = Gültig bis { $date }.
cards-no-expiry = Unbegrenzt gültig.
cards-only-at = Gilt nur bei { $venue }.
cards-covers = Ein Besuch deckt ein Ticket bis { $amount }. Der Rest ist ein Aufpreis.
cards-visits = { $count ->
    [one] { $count } Besuch
   *[other] { $count } Besuche
}
cards-per-performance = Tickets pro Vorstellung: höchstens { $count }.
cards-status-active = Gültig
cards-status-empty = Aufgebraucht
cards-status-pending = Noch nicht bezahlt
cards-status-expired = Abgelaufen
cards-status-blocked = Gesperrt
cards-status-frozen = Zahlung angefochten
cards-status-canceled = Storniert
cards-refund-visits = { $count ->
    [one] { $count } Besuch geht zurück auf die Mehrfachkarte …{ $suffix }.
   *[other] { $count } Besuche gehen zurück auf die Mehrfachkarte …{ $suffix }.
}
cards-refund-amount = { $amount } gehen zurück auf den Gutschein …{ $suffix }.
cards-as-credit = Als Guthaben
cards-have = Mit Gutschein oder Mehrfachkarte zahlen
cards-have-another = Weitere Karte einlösen
cards-use = Einlösen
cards-remove = Entfernen
cards-rest = Noch zu zahlen
cards-left-after = Danach übrig: { $left }
cards-waived = Der Rest von { $amount } ist zu klein für eine Online-Zahlung. Er ist bereits als Rabatt von der Summe abgezogen.
cards-repriced = Ein Ticket mit Mehrfachkarte zählt mit dem Wert eines Besuchs, gegebenenfalls mit Aufpreis.
cards-order-button = Mit Guthaben zahlungspflichtig bestellen
cards-paid = { $amount } mit Gutschein oder Mehrfachkarte bezahlt
cards-credit-given = Sie haben { $amount } Guthaben bei { $venue }.
cards-credit-code = Lösen Sie den Code { $code } wie einen Gutschein ein, online oder an der Kasse.
invoicing-tender-gift-card = Gutschein oder Mehrfachkarte
cards-exchange-paid = Davon stammen { $amount } von einem Gutschein.
cards-paid-of = Von der Zahlung über { $total } für diesen Einkauf entfielen { $amount } auf Gutscheine oder Mehrfachkarten.
