# The organizer's forms for tax, fees and the other sales rules.

rules-short = Preise und Regeln
rules-saved = Gespeichert. Bestehende Bestellungen behalten ihre Preise.
rules-not-saved = Dies ist eine Vorschau. Ihre Änderungen sind noch nicht gespeichert.
rules-buyers-see = Preise für Käufer
rules-buyers-see-hint = Der eingegebene Preis, dann der heutige Onlinepreis mit Steuer und Gebühren pro Ticket.
rules-preview-tier = { $name }, danach { $price }
rules-preview-order-fee = { $name }: { $amount } pro Bestellung
rules-name = Name
rules-remove-hint = Um diesen Eintrag zu entfernen, leeren Sie das erste Feld.
rules-options = Optionen
rules-key = Schlüssel
rules-key-hint = Für Exporte und die API. Bleibt das Feld leer, wird ein Schlüssel erzeugt.
rules-tax = Steuer
rules-tax-venue-hint = Gilt für künftige Verkäufe aller Termine an diesem Ort, die keine eigene Steuer haben. Ohne Steuersatz wird keine Steuer erfasst.
rules-tax-inherits-included = Ohne Steuersatz gilt die Steuer des Veranstaltungsorts: { $rate } %, im Preis enthalten. Geben Sie bei Steuerfreiheit 0 ein.
rules-tax-inherits-added = Ohne Steuersatz gilt die Steuer des Veranstaltungsorts: { $rate } %, zuzüglich zum Preis. Geben Sie bei Steuerfreiheit 0 ein.
rules-tax-inherits-none = Ohne Steuersatz gilt die Steuer des Veranstaltungsorts, falls dort eine eingetragen ist.
rules-tax-rate = Steuersatz (%)
rules-own-rate-hint = Bleibt das Feld leer, gilt der Steuersatz der Tickets.
rules-tax-mode = Ihre eingegebenen Beträge
rules-tax-included = Enthalten die Steuer (brutto)
rules-tax-added = Enthalten keine Steuer (netto)
rules-rounding = Steuer runden
rules-rounding-line = Pro Position
rules-rounding-total = Auf die Bestellsumme
rules-rounding-hint = Der Käufer zahlt in beiden Fällen denselben Betrag.
rules-fees = Gebühren
rules-fees-add = Gebühr hinzufügen
rules-fees-hint = Eine Gebühr ist ein fester Betrag, ein Prozentsatz oder beides.
rules-per = Berechnung
rules-per-ticket = Pro Ticket
rules-per-order = Pro Bestellung
rules-fixed-amount = Fester Betrag
rules-fee-percent = Prozent des Ticketpreises
rules-refund = Wenn der Käufer storniert
rules-refund-policy = Wie die Tickets erstatten
rules-refund-always = Gebühr voll erstatten
rules-refund-never = Gebühr einbehalten
rules-online-only = Nur im Onlineverkauf
rules-grossed-up = Prozent des Preises einschließlich dieser Gebühr
rules-tiers = Frühbucherpreise
rules-tiers-add = Frühbucherpreis hinzufügen
rules-tiers-hint = Geben Sie ein Ende, eine Ticketzahl oder beides sowie eine Rabattart an. Es gilt der Frühbucherpreis, der als Nächstes endet.
rules-until = Endet am (Ortszeit)
rules-hours-before = Oder endet so viele Stunden vor Beginn
rules-percent-off = Rabatt (%)
rules-amount-off = Oder Rabatt pro Ticket
rules-set-price = Oder Festpreis
rules-groups = Gruppenrabatte
rules-groups-add = Gruppenrabatt hinzufügen
rules-groups-hint = Es gilt der beste Rabatt. Freikarten zählen nicht mit.
rules-min-tickets = Mindestzahl an Tickets
rules-cheapest = Ermäßigte Tickets pro Gruppe
rules-cheapest-hint = Die günstigsten zuerst. Leer oder 0 ermäßigt alle Tickets.
rules-partial-returns = Käufer dürfen einzelne Tickets stornieren
rules-add-ons = Zusatzartikel
rules-add-ons-add = Zusatzartikel hinzufügen
rules-add-ons-hint = Ein Artikel, der mit Tickets verkauft wird, etwa ein Programmheft oder ein Parkticket.
rules-unit-price = Stückpreis
rules-max-per-order = Höchstzahl pro Bestellung
rules-max-per-order-hint = Ohne Angabe gilt 10.
rules-donation = Spende
rules-donation-hint = Bittet beim Kauf um eine Spende. Spenden werden nicht besteuert. Leeren Sie alle Felder, um dies abzuschalten.
rules-donation-note = Text für Belege
rules-donation-note-hint = Steht neben der Spende auf Quittungen, Rechnungen und der Bestätigung, etwa ein Hinweis für die Steuer.
rules-cause = Spendenzweck
rules-suggested = Vorgeschlagene Beträge
rules-questions = Fragen beim Kauf
rules-questions-add = Frage hinzufügen
rules-questions-hint = Käufer antworten einmal pro Bestellung.
rules-question = Frage
rules-choices = Mögliche Antworten
rules-choices-hint = Für Freitext leer lassen.
rules-answer-required = Pflichtfrage
rules-shown-at-door = Antwort am Einlass anzeigen
rules-transfer = Zahlung per Überweisung
rules-transfer-hint = Füllen Sie alle drei Felder aus, um Überweisung anzubieten. Leeren Sie sie, um dies abzuschalten.
rules-transfer-days = Zahlungsfrist in Tagen
rules-transfer-tickets = Höchstzahl unbezahlter Tickets
rules-transfer-details = Zahlungshinweise oder Bankverbindung (öffentlich)
rules-exchanges = Umtausch
rules-exchanges-allowed = Käufer dürfen Tickets umtauschen
rules-exchanges-hint = Der Umtausch ist bis zum Ende der Stornofrist möglich.
rules-needs-code = Nur mit Code
rules-needs-code-hint = Online gibt es einen markierten Tarif nur mit einem Aktionscode, der ihn freischaltet. Der Normalpreis ist immer öffentlich und fehlt hier.
rules-copy = Weitere Termine
rules-copy-yes = Auf alle kommenden anwenden
rules-copy-hint = Nach dem Speichern prüfen und bestätigen Sie die geänderten Regeln für die kommenden Termine dieser Veranstaltung am Ort { $venue }. Preise, Höchstwerte und Stornobedingungen werden nicht kopiert.
rules-bulk = Verkaufsregeln kopieren
rules-bulk-hint = Die markierten Einstellungen ersetzen die der ausgewählten Termine. Alle anderen bleiben unverändert.
rules-copy-source = Kopieren von
rules-copy-which = Zu kopierende Einstellungen
rules-fault-none-chosen = Wählen Sie mindestens eine Einstellung.
rules-fault-entries = Die Liste darf höchstens { $most } Einträge haben.
rules-fault-grossed-up = Geben Sie höchstens 50 ein, wenn der Prozentsatz die Gebühr selbst einschließt.
rules-fault-step = Beträge in { $currency } müssen ein Vielfaches von { $step } der kleinsten Einheit sein.
rules-fault-percent = Geben Sie einen Prozentsatz von 0 bis 100 mit höchstens vier Nachkommastellen ein, etwa 8,875.
rules-fault-tier-end = Geben Sie entweder einen Endzeitpunkt oder die Stunden vor Beginn ein. Mit einer Ticketzahl kann beides leer bleiben.
rules-fault-tier-discount = Geben Sie genau eines ein: Prozentsatz, Rabatt pro Ticket oder Festpreis.
rules-fault-default-hidden = Der erste Tarif ist der Normalpreis und kann keinen Code erfordern.
rules-fault-currency-change = Um die Währung zu ändern, entfernen Sie zuerst die Beträge unter „Preise und Regeln“.

# Warnings about terms that are probably a mistake.

terms-warning-price-high = Der Preis { $value } ist ungewöhnlich hoch. Prüfen Sie das Dezimalzeichen.
terms-warning-fee-high = Die Gebühr „{ $name }“ von { $value } ist ungewöhnlich hoch.
terms-lost-fee = Der letzte Termin der Veranstaltung hat die Gebühr „{ $name }“, die neuen Konditionen haben aber keine. Um sie zu behalten, tragen Sie sie in der Preisliste oder bei der Veranstaltung ein.
terms-lost-tax = Der letzte Termin der Veranstaltung hat eine Steuer, die neuen Konditionen haben aber keine. Um sie zu behalten, tragen Sie sie in der Preisliste oder bei der Veranstaltung ein.
terms-warning-donation-high = Die vorgeschlagene Spende von { $value } ist ungewöhnlich hoch. Geben Sie jeden Betrag einzeln ein.
terms-warning-tax-unusual = Ein Steuersatz von { $value } % ist ungewöhnlich. Geben Sie Prozent ein, etwa 19 für 19 %.
terms-warning-tier-ended = Der Frühbucherpreis „{ $name }“ ist bereits abgelaufen oder endet vor dem Verkaufsstart.
terms-warning-tier-late = Der Frühbucherpreis „{ $name }“ endet erst nach Beginn des Termins.
terms-warning-tier-shadowed = Der Frühbucherpreis „{ $name }“ gilt nie, weil „{ $value }“ Vorrang hat und ebenso lange gilt.
terms-warning-reduction-above-price = „{ $name }“ zieht { $value } ab und damit mehr als den niedrigsten Ticketpreis. Solche Tickets werden kostenlos.
terms-warning-no-reduction = „{ $name }“ senkt keinen Ticketpreis.
terms-warning-group-above-limit = Der Gruppenrabatt „{ $name }“ erfordert mehr Tickets als die Höchstzahl von { $value } pro Kunde.
terms-warning-group-dominated = Der Gruppenrabatt „{ $name }“ ist wirkungslos, weil „{ $value }“ immer mindestens ebenso viel spart.
terms-warning-choice-list = Die Frage „{ $name }“ hat nur eine mögliche Antwort: „{ $value }“. Geben Sie jede Antwort einzeln ein.
terms-warning-list-shadowed = Diese Preisliste gilt nie automatisch, weil bei ihren Bedingungen immer andere Listen Vorrang haben.

# Inherited terms and price lists.

rules-quantity = Endet nach so vielen Tickets
rules-quantity-hint = Pro Termin, einschließlich der bereits verkauften. Leer für unbegrenzt.
rules-stock = Bestand
rules-stock-title = Begrenzte Frühbucherpreise und Zusatzartikel
rules-stock-count = { $sold } verkauft, { $held } reserviert, { $left } verfügbar
rules-types = Tarife und Preise
rules-by-category = Preise nach Kategorie
rules-cancellation = Stornierung und Umtausch
rules-exchanges-refused = Käufer dürfen Tickets nicht umtauschen
rules-inherit = Vorgabe übernehmen
rules-blank-inherits = Für ein leeres Feld gilt der Wert darunter.
rules-own = { $rule }: diese Werte verwenden
rules-own-hint = Ohne Häkchen gilt wieder die Vorgabe.
rules-outdated = Dieser Termin wird noch zu den früheren Konditionen verkauft. Speichern Sie, um die hier gezeigten anzuwenden.
rules-reset = Alle Vorgaben übernehmen
rules-reset-hint = Entfernt die eigenen Preise und Regeln dieses Termins. Sie sehen das Ergebnis vor dem Speichern.
rules-own-prices-win = Die eigenen Preise dieses Termins haben Vorrang vor „{ $name }“. Damit die Liste gilt, leeren Sie die Preise oder wählen Sie „Alle Vorgaben übernehmen“.
lists-new = Neue Preisliste
lists-empty = Noch keine Preislisten
lists-lead = Eine Preisliste gibt vielen Terminen dieselben Tarife, Preise und Verkaufsregeln.
lists-lead-organization = Die Vorgaben für Ihre Termine. Veranstaltungsorte, Veranstaltungen, Preislisten und Termine können jeden Wert ersetzen.
lists-all = Alle Preislisten
lists-lead-venue = Die Vorgaben für Ihre Termine am Ort { $name }. Die Steuer legen Sie auf der Seite des Veranstaltungsorts fest.
lists-lead-event = Für alle Termine von { $name }.
lists-event-hint = Eine Veranstaltung nutzt entweder Preislisten oder eigene Preise. Ein unten eingegebener Preis schaltet die Listen ab, und die Wahl einer Liste entfernt diese Preise.
lists-name-hint = Zum Beispiel Matinee oder Wochenende. Käufer sehen ihn nicht.
lists-copy-name = { $name } (Kopie)
lists-when = Wann sie gilt
lists-automatic = Automatisch anwenden
lists-automatic-hint = Eine leere Bedingung passt zu jedem Termin. Ohne diese Option gilt die Liste nur dort, wo Sie sie wählen.
lists-time-from = Beginn ab
lists-time-hint = Wenn Sie nur eine Uhrzeit angeben, ist die andere 6:00.
lists-time-until = Beginn vor
lists-formats-hint = Ein Termin muss alle markierten haben.
lists-venues = Nur an diesen Veranstaltungsorten
lists-when-chosen = Nur wo gewählt
lists-always = Jederzeit
lists-precedence = Passen mehrere Listen zu einem Termin, gilt die mit den meisten Bedingungen.
lists-delete = Löschen
lists-delete-title = Preisliste „{ $name }“ löschen?
lists-weekdays-hint = Eine Vorstellung vor 6:00 Uhr zählt zum Vorabend.
rules-all-categories = Alle Kategorien
rules-general-prices = Preise für den ganzen Saal
rules-currency-and-codes = Währung und verborgene Ticketarten
lists-fault-amount = Geben Sie einen Betrag ein.
lists-buyers-pay = Käufer zahlen
lists-own-prices = Keine: Diese Veranstaltung hat eigene Preise
lists-exceptions-title = Termine mit eigenen Preisen
lists-include = Diese Termine einbeziehen
lists-include-hint = Käufer zahlen weiter die bisherigen Preise, wenn Sie diese Termine nicht einbeziehen. Um nur einige zu ändern, bearbeiten Sie stattdessen die betreffenden Termine.
lists-excluded = Für die nicht einbezogenen Termine zahlen Käufer weiter die bisherigen Preise.
lists-exceptions = { $count ->
    [one] { $count } Termin ändert sich nur dann wie folgt, wenn Sie ihn einbeziehen.
   *[other] { $count } Termine ändern sich nur dann wie folgt, wenn Sie sie einbeziehen.
}
lists-not-included = { $count ->
    [one] { $count } Termin konnte nicht einbezogen werden. Versuchen Sie es über die Vorschau der Preise erneut.
   *[other] { $count } Termine konnten nicht einbezogen werden. Versuchen Sie es über die Vorschau der Preise erneut.
}
lists-confirm = Speichern und anwenden
lists-sales-stay = Reservierte und verkaufte Tickets behalten ihre Preise.
lists-none-affected = Kein bestehender Termin ändert sich.
lists-will-change = { $count ->
    [one] { $count } Termin ändert sich.
   *[other] { $count } Termine ändern sich.
}
lists-pending = { $count ->
    [one] { $count } Termin wird im Hintergrund aktualisiert. Das geschieht automatisch.
   *[other] { $count } Termine werden im Hintergrund aktualisiert. Das geschieht automatisch.
}
lists-blocked = { $count ->
    [one] { $count } Termin lässt sich nicht aktualisieren und behält seine Konditionen.
   *[other] { $count } Termine lassen sich nicht aktualisieren und behalten ihre Konditionen.
}
lists-performances = { $count ->
    [one] { $count } Termin auf dieser Seite
   *[other] { $count } Termine auf dieser Seite
}
lists-up-to-date = Alle Termine sind aktuell.
lists-read-only = Diese Konditionen gelten auch für andere Spielstätten. Ändern kann sie nur, wer Zugriff auf alle hat.
lists-review = Aktuellen Stand anzeigen
lists-updates = Stand der Preisänderungen
lists-resume = Jetzt aktualisieren
lists-not-applied = Diese Termine behalten ihre bisherigen Konditionen.
lists-no-price-left = Sie hätten sonst keinen Preis.
lists-partial = Die folgende Liste geht auf der nächsten Seite weiter.
lists-back = Zurück zu den Preislisten
lists-not-sold = nicht im Verkauf
lists-becomes-hidden = { $name }: öffentlich → nur mit Code
lists-becomes-public = { $name }: nur mit Code → öffentlich
lists-fault-name = Eine andere Preisliste hat diesen Namen.
lists-fault-time = Geben Sie zwei verschiedene Uhrzeiten ein.
lists-fault-sales = Ein Termin mit Verkäufen behält seine Währung und seinen Normaltarif.
lists-other-prices = Einige Termine: { $prices }
lists-prefill-hint = Das sind die aktuellen Preise der Termine. Wenn Sie die Tabelle ändern, werden alle ihre Preise zu eigenen Preisen des Events.
