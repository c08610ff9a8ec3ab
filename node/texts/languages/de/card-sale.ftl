# Offering and buying gift cards and passes.
card-sale-link = Gutscheine
card-sale-gift-card = Gutschein
card-sale-pass = Mehrfachkarte
card-sale-undated = Ohne festen Termin
card-sale-lead = Nur gültig bei { $venue }, online und an der Kasse. Nach der Zahlung erhalten Sie ein PDF zum Ausdrucken oder Weiterleiten.
card-sale-check-balance = Guthaben abfragen
card-sale-other-venues = Andere Spielstätten:
card-sale-unavailable = Das ist zurzeit nicht online erhältlich. Bitte fragen Sie an der Kasse.
card-sale-amount = Betrag
card-sale-other-amount = Anderer
card-sale-message = Gruß auf der Karte (optional)
card-sale-quantity = Anzahl
card-sale-wrong-amount = Geben Sie einen Betrag in diesem Bereich ein: { $range }.
card-sale-wrong-quantity = Geben Sie eine Anzahl von 1 bis { $most } ein.
card-sale-wrong-message = Der Gruß ist zu lang. Höchstzahl der Zeichen: { $most }.
card-sale-in-parts = In Teilbeträgen einlösbar.
card-sale-pass-limit = { $count ->
    [one] Gilt für { $count } Ticket je Vorstellung.
   *[other] Gilt für bis zu { $count } Tickets je Vorstellung.
}
card-sale-surcharge = Bei Tickets über { $price } zahlen Sie die Differenz.
card-sale-valid-for = { $count ->
    [one] Ab Kauf { $count } Tag gültig.
   *[other] Ab Kauf { $count } Tage gültig.
}
card-sale-how-to-pay = Um Tickets zu bezahlen, zeigen Sie diesen Code an der Kasse oder geben Sie ihn online ein: { $url }
card-sale-how-to-check = Das Guthaben fragen Sie dort unter „{ $link }“ ab.
card-sale-how-to-use = Zeigen Sie diesen Code an der Kasse, oder [wählen Sie Tickets] und geben Sie ihn beim Bezahlen ein.
card-sale-balance-at = Guthaben am { $time }. Ursprünglicher Wert: { $value }.
card-sale-only-at = Nur gültig bei { $venue }, { $address }.
card-sale-refund-terms = Um einen unbenutzten Gutschein oder eine unbenutzte Mehrfachkarte zurückzugeben, wenden Sie sich an den Verkäufer.
card-sale-download = PDF herunterladen
card-sale-code-withheld = Den Code hat nur, wer die Karte besitzt
card-sale-subtotal = Zwischensumme
card-sale-kept-for = Verbleibende Zeit: [4:05]. Bitte bestellen Sie bis { $until }.
card-sale-email-hint = Hierhin senden wir das PDF.
card-sale-headline = Ihre Bestellung
card-sale-sent-to = Wir haben das PDF an { $email } gesendet.
card-sale-booked = Ihre Bestellung: { $title }
card-sale-booked-words = Vielen Dank für Ihre Bestellung.
card-sale-attached = Ihr Gutschein oder Ihre Mehrfachkarte ist als PDF angehängt. Drucken oder senden Sie zum Verschenken nur diese Datei, denn diese E-Mail öffnet Ihre Bestellung.
card-sale-canceled = Storniert: { $title }
card-sale-unpaid-words = Ihre Zahlung ist fehlgeschlagen. Ihre Bank gibt einen reservierten Betrag wieder frei.
card-sale-charged-back-words = Ihre Bank hat die Zahlung zurückgebucht, daher gilt der Code nicht mehr.
card-sale-seller-lead = Sie werden online und an der Kasse verkauft und gelten für Ihre Vorstellungen in dieser Spielstätte. Die Steuer fällt beim Einlösen an.
card-sale-add = Gutschein oder Mehrfachkarte anlegen
card-sale-kind = Art
card-sale-on-sale = Im Verkauf
card-sale-off-sale = Nicht im Verkauf
card-sale-valid-days = Gültigkeit in Tagen
card-sale-valid-days-hint = Leer lassen für unbegrenzte Gültigkeit. Viele Länder schreiben eine Mindestdauer vor.
card-sale-suggested = Vorgeschlagene Beträge
card-sale-min = Mindestbetrag
card-sale-max = Höchstbetrag
card-sale-visit-count = Anzahl der Besuche
card-sale-visit-value = Preis je Besuch
card-sale-visit-value-hint = Die Mehrfachkarte kostet diesen Betrag mal die Anzahl der Besuche.
card-sale-per-performance = Höchstzahl der Tickets je Vorstellung
card-sale-covers = Gilt für Tickets bis
card-sale-covers-hint = Über diesem Preis einschließlich Steuer ist die Differenz zu zahlen. Leer lassen, damit die Karte für jedes Ticket gilt.
card-sale-delete = Dieses Angebot löschen
card-sale-delete-hint = Das geht nur bis zur ersten Bestellung. Nehmen Sie es danach aus dem Verkauf; verkaufte Karten bleiben gültig.
card-sale-refund-words = Nur unbenutzte Karten lassen sich erstatten. Ihre Codes werden ungültig.
card-sale-refund-all = Alle Karten
card-sale-refund-selected = Ausgewählte Karten
card-sale-refund-review = { $count ->
    [one] Eine Karte stornieren?
   *[other] { $count } Karten stornieren?
}
card-sale-fault-bounds = Muss mindestens dem Mindestbetrag entsprechen, der über null liegen muss.
card-sale-fault-suggested = Geben Sie höchstens { $most } ein, jeweils zwischen Mindest- und Höchstbetrag.
card-sale-fault-covers = Muss mindestens dem Preis je Besuch entsprechen.
card-sale-fault-fixed = Das lässt sich nicht ändern. Legen Sie stattdessen ein neues Angebot an.
problem-card-product-sold = Für dieses Angebot gibt es Bestellungen
problem-card-product-sold-words = Nehmen Sie es stattdessen aus dem Verkauf. Verkaufte Karten bleiben gültig.
