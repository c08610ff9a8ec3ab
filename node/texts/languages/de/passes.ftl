# A package whose dates have no seats. Each text replaces one about season tickets.

pass-name = Pass
pass-names = Pässe
pass-series-summary = { $count ->
    [one] Eintritt an { $count } verbleibenden Termin
   *[other] Eintritt an { $count } Terminen
}
pass-dates = Termine
pass-price-series = Pro Person, für alle Termine.
pass-price-remaining = Pro Person. Sie zahlen nur die verbleibenden Termine.
pass-price-choice = { $count ->
    [one] Pro Person, für { $count } Veranstaltung. Weitere kosten anteilig dasselbe.
   *[other] Pro Person, für { $count } Veranstaltungen. Weitere kosten anteilig dasselbe.
}
pass-choose = Pässe wählen
pass-quantity-note = Jeder Pass gilt für eine Person an allen Terminen. Die Preise gelten für den ganzen Pass.
pass-step = Termin { $nth } von { $max }. Ihre Tickets werden reserviert, sobald Sie alle gewählt haben. Die Preise hier sind Durchschnittswerte; an der Kasse wird die Summe im Verhältnis der Einzelpreise aufgeteilt.
pass-terms = Diese Tickets werden nicht erstattet. Einen Termin können Sie nur tauschen, wenn dieselbe Veranstaltung einen Termin hat, den Sie noch nicht haben, und nur vom Start des Einzelverkaufs bis zu seiner Frist. Wird ein Termin abgesagt, erhalten Sie dessen Anteil am Preis zurück.
pass-exchange-note = Der Preis Ihres Passes bleibt, und Sie können einen Termin wählen, den er noch nicht enthält. Für ein teureres Ticket zahlen Sie die Differenz, für ein günstigeres wird nichts erstattet. Zeigen Sie am Einlass die neuen Tickets.
pass-code = Dieser Code gilt für je einen Eintritt an jedem Termin des Passes.
pass-code-except = Dieser Code gilt für je einen Eintritt an jedem Termin des Passes, außer: { $items }.
pass-code-terms = Er gilt nicht für übertragene oder getauschte Tickets und nicht für später ergänzte Termine. Geben Sie ihn nicht weiter.
pass-use-code = Zeigen Sie am Einlass den Code Ihres Passes weiter oben.
pass-email = Ihr Pass: { $name }
pass-added-words = Dieser Termin kam zu Ihrem Pass hinzu. Seine Tickets haben eigene Codes.
pass-new = Neuer Pass
pass-empty = Noch keine Pässe
pass-empty-words = Planen Sie Ihre Termine und verkaufen Sie dann mehrere zusammen zu einem Preis.
pass-holders = Passinhaber
pass-kind-series = Alle gewählten Termine
pass-dates-hint = Wählen Sie die Termine des Passes oder alle Termine, die zur Wahl stehen.
pass-price = Preis eines Passes
pass-delete = Pass löschen
pass-delete-words = Das geht nur, solange niemand den Pass hat.
pass-date-added = Bereits verkaufte Pässe enthalten die neuen Termine nicht. Auf der nächsten Seite können Sie sie den Inhabern schenken oder verkaufen.
pass-renewals-source = Verlängerung anbieten für Inhaber von
pass-renewals-hint = Beim Speichern wird noch keine E-Mail gesendet.
pass-no-holders = Keine Passinhaber gefunden.
pass-without-ticket = { $count ->
    [one] Dieser Termin kam zum Pass hinzu. { $count } Inhaber hat noch kein Ticket.
   *[other] Dieser Termin kam zum Pass hinzu. { $count } Inhaber haben noch kein Ticket.
}
pass-give-all-words = Die Inhaber erhalten Freikarten, jeweils bis zu 200. Bleiben welche übrig, wählen Sie dies erneut.
