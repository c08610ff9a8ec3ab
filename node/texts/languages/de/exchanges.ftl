# Exchanges: the pages, the e-mail, the order history and errors.

email-exchanged = Ihre Tickets wurden umgetauscht: { $title }
email-exchanged-words = Diese Tickets ersetzen Tickets der Buchung { $number }. Die umgetauschten Tickets gelten nicht mehr.
email-exchange-paid = Sie haben eine Differenz von { $amount } bezahlt.
email-exchange-retained = Der Verkäufer behält gemäß den Erstattungsbedingungen { $amount } ein.
email-exchange-even = Es war nichts nachzuzahlen.
email-exchange-failed = Ihre Tickets wurden nicht umgetauscht. Diese Zahlung hat Ihre frühere Buchung nicht verändert.

exchange-email-kind = Tickets umgetauscht
exchange-history-for = Tickets wurden gegen die Buchung { $number } umgetauscht.
exchange-history-from = Diese Tickets ersetzen Tickets der Buchung { $number }.
exchange-history-refund = { $amount } werden aus der Zahlung für die Buchung { $number } erstattet.
webhook-booking-exchanged = Tickets umgetauscht

problem-exchange-not-allowed = Diese Tickets lassen sich nicht online umtauschen
problem-exchange-not-allowed-words = Bitte wenden Sie sich an den Veranstalter.
problem-exchange-ticket-count = Die Anzahl der Tickets stimmt nicht
problem-exchange-ticket-count-words = Wählen Sie für jedes Ticket, das Sie umtauschen, ein neues.
problem-exchange-other-performance = Ein Umtausch in diese Vorstellung ist nicht möglich
problem-exchange-other-performance-words = Wählen Sie eine Vorstellung desselben Veranstalters am selben Ort.
problem-exchange-outdated = Ihre Tickets haben sich inzwischen geändert
problem-exchange-outdated-words = Es wurde nichts umgetauscht oder abgebucht. Bitte öffnen Sie Ihre Buchung und beginnen Sie von vorn.
problem-payment-method-required = Eine Zahlungsart ist erforderlich
problem-payment-method-required-words = Bitte wählen Sie, wie Sie bezahlen möchten.

exchange-title = Tickets umtauschen
exchange-unavailable = Diese Tickets können zurzeit nicht umgetauscht werden.
exchange-which-tickets = Umzutauschende Tickets
exchange-which-date = Termin der neuen Tickets
exchange-which-time = Neue Uhrzeit am { $day }
exchange-other-events = Andere Veranstaltung wählen
exchange-current-date = Bisheriger Termin
exchange-waive = Differenz erlassen, wenn die neuen Tickets mehr kosten
exchange-use-map = Plätze und Ticketarten wählen
exchange-choose-types = Ticketarten wählen
exchange-choose-tickets = { $count ->
    [one] Wählen Sie ein neues Ticket für den Umtausch.
   *[other] Wählen Sie { $count } neue Tickets für den Umtausch.
}
exchange-hint = Sie sehen die Preisdifferenz, bevor Sie bestätigen. Die bisherigen Tickets gelten, bis der Umtausch abgeschlossen ist.
exchange-choose-seats = { $count ->
        [one] Wählen Sie einen neuen Platz für den Umtausch.
       *[other] Wählen Sie { $count } neue Plätze für den Umtausch.
    }
exchange-change-choice = Tickets oder Termin ändern
exchange-review = Umtausch prüfen
exchange-old = Bisherige Tickets
exchange-new = Neue Tickets
exchange-new-total = Summe der neuen Buchung
exchange-credit = Guthaben für die bisherigen Tickets
exchange-add-on-ends = Storniert, da bei der neuen Vorstellung nicht angeboten: { $name }
exchange-retained = Einbehalt gemäß den Erstattungsbedingungen
exchange-you-pay = Sie zahlen { $amount }
exchange-buyer-pays = Der Käufer zahlt { $amount }
exchange-we-refund = Wir erstatten { $amount }
exchange-refund-gateway = Die Erstattung geht auf das ursprüngliche Zahlungsmittel des Käufers.
exchange-refund-reason = Preisdifferenz eines Umtauschs
exchange-no-difference = Keine Differenz
exchange-confirm = Umtausch bestätigen
exchange-terms = Die bisherigen Tickets gelten, bis der Umtausch abgeschlossen ist. Innerhalb einer Vorstellung bleiben die Erstattungsbedingungen gleich. Für eine andere Vorstellung gelten die frühere Stornofrist und der niedrigere Erstattungsanteil der beiden Buchungen.
exchange-terms-free = Die bisherigen Tickets gelten, bis der Umtausch abgeschlossen ist. Für kostenpflichtige Tickets gilt die frühere von zwei Stornofristen: Ihre bisherige oder die übliche der Vorstellung.
exchange-complete = Ihre Tickets wurden umgetauscht
exchange-complete-sign-in = Anmelden und neue Tickets ansehen
exchange-complete-guest = Ihre neuen Tickets finden Sie über den Link in unserer E-Mail oder auf der Seite Ihrer bisherigen Buchung.
exchange-payment-link = Zahlungslink
exchange-payment-link-hint = Senden Sie diesen Link nur an den Käufer, denn er zeigt dessen Buchungsdaten. Die Tickets werden umgetauscht, sobald der Käufer bezahlt hat. Der Link gilt nur, solange die neuen Tickets reserviert sind. Sie können auch an der Kasse umtauschen oder die Differenz erlassen.
exchange-extend = Bis zu 24 Stunden reservieren
exchange-held-until = Die neuen Tickets sind bis { $when } reserviert.
exchange-status = Umgetauscht
exchange-failed = Ihre Tickets wurden nicht umgetauscht
exchange-failed-words = Bevor Ihre Zahlung eintraf, haben sich die Tickets geändert oder die neuen Tickets wurden vergeben. Diese Zahlung wird vollständig erstattet.
exchange-headline = Umgetauschte Buchung
exchange-paid-by-credit = Mit umgetauschten Tickets bezahlt
exchange-credit-from = Mit Guthaben aus Buchung { $number } bezahlt
exchange-credit-to = Guthaben auf Buchung { $number } übertragen
exchange-item-for = Tickets wurden gegen Tickets für { $item } umgetauscht.
exchange-item-from = Diese Tickets ersetzen Ihre Tickets für { $item }.
exchange-item-credit = Auf die neuen Tickets angerechnet
exchange-item-show = Tickets anzeigen
exchange-open-new = Neue Buchung öffnen
exchange-open-old = Frühere Buchung öffnen
art-exchange = Kann ich Termin oder Plätze ändern?
art-exchange-how = Ja, wenn der Veranstalter es erlaubt und die Stornofrist nicht abgelaufen ist. Öffnen Sie [Ihre Buchung] und wählen Sie „Tickets umtauschen“. Wählen Sie die Tickets, einen Termin derselben Veranstaltung am selben Ort und die neuen Plätze.
art-exchange-price = Andere Plätze derselben Vorstellung und Preiskategorie kosten bei gleicher Ticketart nichts. Kosten die neuen Tickets mehr, zahlen Sie nur die Differenz. Kosten sie weniger, wird die Differenz gemäß den [Erstattungsbedingungen] erstattet. Sie sehen den Betrag vor dem Bestätigen, und Ihre Tickets gelten, bis der Umtausch abgeschlossen ist.
art-exchange-limits = Gescannte, übertragene oder an der Kasse gekaufte Tickets können Sie nicht online umtauschen. Wenn Ihre Buchung keinen Umtausch anbietet, [schreiben Sie uns].

# Moving a subscriber to other seats.
seat-move-title = Auf andere Plätze umsetzen
seat-move-which = Plätze, die frei werden
seat-move-dates = { $count ->
    [one] Ein verbleibender Termin
   *[other] { $count } verbleibende Termine
}
seat-move-hint = Es wird nichts berechnet oder erstattet, und die Verlängerung behält die neuen Plätze. Eine bereits verlängerte Spielzeit setzen Sie gesondert um. Benutzte, übertragene oder in eine andere Vorstellung getauschte Tickets bleiben unverändert.
seat-move-choose = Neue Plätze wählen
seat-move-pick = { $count ->
    [one] Wählen Sie einen neuen Platz. Die angebotenen Plätze sind an allen verbleibenden Terminen frei.
   *[other] Wählen Sie { $count } neue Plätze. Die angebotenen Plätze sind an allen verbleibenden Terminen frei.
}
seat-move-confirm = Auf diese Plätze umsetzen
seat-move-nothing = Diese Buchung hat keine Abo-Tickets, die sich umsetzen lassen.
seat-move-notice = Sie wurden umgesetzt. Zeigen Sie für diese Plätze die Codes auf dieser Seite.
seat-move-same = Das Abonnement hat diese Plätze bereits.
seat-move-count = { $count ->
    [one] Das Abonnement muss danach genau einen Platz haben.
   *[other] Das Abonnement muss danach { $count } verschiedene Plätze haben.
}
seat-move-unavailable = { $seat } ist für { $date } nicht verfügbar.
seat-move-other-hall = { $date } hat einen anderen Saal oder Saalplan. Tauschen Sie die Tickets für jeden Termin einzeln um.
seat-move-blocked = Die Tickets für { $date } lassen sich nicht umtauschen: { $reason }.
problem-seat-move-impossible = Das Abonnement wurde nicht umgesetzt
problem-seat-move-impossible-words = Kein Ticket wurde geändert.
email-seat-move = Ihre neuen Plätze: { $title }
email-seat-move-words = Wir haben Sie kostenlos auf andere Plätze umgesetzt. Jedes dieser Tickets hat einen eigenen Code. Ihre bisherigen Tickets und Ihr Abo-Code gelten für die abgegebenen Plätze nicht mehr.
