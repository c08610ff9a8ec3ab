### The actions on a customer's page, and the confirmation of a customer's new e-mail address.

customer-actions = Aktionen
customer-other-emails = Auch bekannt unter { $emails }
customer-other-name = Auf den Namen { $name }
customer-paid-by = Bezahlt von { $name }
customer-download = Daten herunterladen
customer-email-add = E-Mail-Adresse hinzufügen
customer-email-change = E-Mail-Adresse ändern
customer-email-new = Neue E-Mail-Adresse
customer-email-hint = Sie erhält nur einen Link. Dort gibt der Kunde einen Code ein, den Sie ihm nennen. Tickets und bisherige Links bleiben gültig.
customer-email-bookings = Buchungen, die die neue E-Mail-Adresse erhalten
customer-email-limit = Eine Bestätigung ändert höchstens 100 Buchungen pro Spielstätte. Geben Sie danach für die übrigen dieselbe E-Mail-Adresse erneut ein.
customer-email-renewals = Abo-Verlängerungen erhalten sie immer.
customer-email-accounts = Buchungen mit einem Konto behalten die E-Mail-Adresse des Kontos. Der Kunde ändert sie in seinem Konto.
customer-email-send = Link senden und Code anzeigen
customer-fault-no-mail = Diese Website versendet keine E-Mails. Eine neue E-Mail-Adresse lässt sich daher nicht bestätigen.
customer-fault-bookings = Wählen Sie nur eigene Buchungen des Kunden, die ohne Konto gemacht wurden.
customer-fault-account = Keine Buchung würde diese E-Mail-Adresse erhalten. Buchungen mit einem Konto behalten die E-Mail-Adresse des Kontos. Bitten Sie den Kunden, sie in seinem Konto zu ändern.
customer-pending = Wartet auf Bestätigung
customer-pending-until = Gültig bis
customer-pending-words = Nennen Sie dem Kunden diesen Code persönlich, am Telefon oder per Brief. Senden Sie ihn nie an die neue E-Mail-Adresse. Der Kunde gibt ihn auf der Seite ein, auf die unsere E-Mail verweist.
customer-pending-cancel = Diese E-Mail-Adresse verwerfen
customer-search = Name, E-Mail-Adresse oder Telefonnummer
customer-search-none = Kein anderer Kunde passt zur Suche.
customer-merge = Mit anderem Kunden zusammenführen
customer-merge-lead = Für den Fall, dass { $name } doppelt geführt wird.
customer-merge-with = Mit { $name } zusammenführen
customer-merge-words = Alle Buchungen gehören danach zu einem Kunden, der die E-Mail-Adressen, Telefonnummern und Notizen beider behält. Der gewählte Name ersetzt den anderen in Buchungen, Verlängerungen, Reservierungen und auf Tickets. Eine nicht gewählte Anschrift wird gelöscht. Es wird nichts versendet, und das Zusammenführen lässt sich nicht rückgängig machen.
customer-merge-too-long = Die beiden Notizen sind zusammen zu lang. Kürzen Sie eine davon, und führen Sie die Kunden dann zusammen.
customer-merge-confirm = Kunden zusammenführen
customer-move = Anderem Kunden zuordnen
customer-move-lead = Die Buchung { $number } gehört zu { $name }.
customer-move-lead-renewal = Diese Verlängerung gehört zu { $name }.
customer-move-to = { $name } zuordnen
customer-move-words = Der übrige Kauf und das zugehörige Abo werden mit zugeordnet. Käufer, Tickets und Links bleiben gleich, und es wird nichts versendet.
customer-move-confirm = Zuordnen
customer-separate = Eigenen Kunden anlegen
customer-separate-words = Ist { $name } eine andere Person, die nur dieselbe E-Mail-Adresse nutzt?
customer-erase = Kunden löschen
customer-erase-records = Buchungen, Verlängerungen und Reservierungen
customer-erase-renewal = Die Verlängerung wird gelöscht.
customer-erase-reservation = Die Reservierung wird aufgehoben.
customer-erase-other-name = Buchungen auf den Namen { $name } haben nur dieselbe E-Mail-Adresse und werden deshalb nicht gelöscht. Ist es dieselbe Person, führen Sie beide zuerst zusammen.
customer-erase-other-payer = Bezahlt von { $name }. Die Daten dieser Person bleiben.
customer-upcoming = { $count ->
    [one] { $count } Ticket für einen künftigen Termin
   *[other] { $count } Tickets für künftige Termine
}
customer-erase-words = Die Angaben oben werden gelöscht, und Name, E-Mail-Adresse, Antworten und Werbeeinwilligung werden aus den Buchungen und erhaltenen Tickets entfernt. Auch die Support-Anfragen zu Ihren Veranstaltungen und die Einträge auf Ihren Wartelisten werden gelöscht. Die Beträge bleiben in Ihrer Buchhaltung. Das lässt sich nicht rückgängig machen.
customer-erase-tickets = { $count ->
    [one] { $count } Ticket für einen künftigen Termin bleibt gültig. Sie können es aber nicht mehr über den Namen finden und den Kunden nicht mehr benachrichtigen.
   *[other] { $count } Tickets für künftige Termine bleiben gültig. Sie können sie aber nicht mehr über den Namen finden und den Kunden nicht mehr benachrichtigen.
}
customer-erase-seats = { $count ->
    [one] { $count } Platz, der für eine Verlängerung freigehalten wird, geht in den Verkauf.
   *[other] { $count } Plätze, die für eine Verlängerung freigehalten werden, gehen in den Verkauf.
}
customer-erase-limited = Dies betrifft nur Ihre Spielstätten. Soll der Kunde überall gelöscht werden, bitten Sie stattdessen einen Inhaber darum.
customer-retained-contact = Eine Buchung mit offener Zahlung, Erstattung oder Reklamation behält Name und E-Mail-Adresse, bis diese erledigt ist.
customer-retained-invoice = Ausgestellte Rechnungen behalten ihren Empfänger bis zum Ende der gesetzlichen Aufbewahrungsfrist.
customer-retained-count = Die Tickets zählen bis zum Verkaufsende unter einem Pseudonym zum Ticketlimit.
customer-erase-counts = Alles, was gelöscht wird
customer-remaining = Daten, die bleiben
customer-remaining-name = Einträge auf den Namen { $name } bleiben, weil sie nur dieselbe E-Mail-Adresse haben.
customer-remaining-duplicate = Ein weiterer Kunde, { $name }, hat dieselbe Telefonnummer oder Postanschrift. Seine Daten bleiben. Ist es dieselbe Person, löschen Sie auch diesen Kunden.
customer-remaining-unnamed = { $count ->
    [one] { $count } Eintrag ohne Namen (Warteliste, Ticket oder Anfrage) bleibt, weil mehrere Personen die E-Mail-Adresse nutzen.
   *[other] { $count } Einträge ohne Namen (Warteliste, Ticket oder Anfrage) bleiben, weil mehrere Personen die E-Mail-Adresse nutzen.
}
customer-remaining-payers = Buchungen, die eine andere Person bezahlt hat, behalten deren Daten.
customer-remaining-account = Ein Konto und die Daten anderer Anbieter können Sie nicht löschen. Das kann der Kunde selbst auf dieser Website.
customer-remaining-copies = Datensicherungen enthalten eine Kopie, bis sie ablaufen, und der Zahlungsdienst führt eigene Aufzeichnungen. Abbestellungen bleiben unter einem Pseudonym gespeichert, damit sie weiter gelten. Hashwerte des Namens mit den Kontaktdaten bleiben dauerhaft gespeichert, damit Ihre Importe die Person auslassen.
customer-erase-confirm = Endgültig löschen
customer-erased = Kunde gelöscht
customer-erased-words = Die Daten des Kunden wurden gelöscht. Daten, die vorerst aufbewahrt werden müssen, werden später automatisch gelöscht.
customer-unknown = Kunde nicht gefunden
customer-unknown-words = Der Kunde wurde möglicherweise gelöscht oder gehört zu einer Spielstätte oder Organisation, auf die Sie keinen Zugriff haben.
confirm-email-title = Bestätigen Sie Ihre E-Mail-Adresse
confirm-email-words = Geben Sie den sechsstelligen Code ein, den Sie vom Team von { $seller } erhalten haben.
confirm-email-code = Code
confirm-email-submit = Bestätigen
confirm-email-digits = Der Code hat sechs Ziffern.
confirm-email-wrong = { $count ->
    [one] Der Code ist falsch. Sie haben noch { $count } Versuch.
   *[other] Der Code ist falsch. Sie haben noch { $count } Versuche.
}
confirm-email-done = Ihre E-Mail-Adresse ist bestätigt
confirm-email-done-words = E-Mails zu Ihren Buchungen gehen jetzt an diese Adresse. Ihre Tickets und Links bleiben gültig.
confirm-email-kept = Der Veranstalter hat jetzt diese E-Mail-Adresse. Buchungen mit einem Konto und solche, die das Team nicht ausgewählt hat, behalten die bisherige. Wenn Sie ein Konto haben, ändern Sie die E-Mail-Adresse dort. Ihre Tickets und Links bleiben gültig.
confirm-email-partial = Einige Ihrer Buchungen konnten nicht geändert werden und haben noch die alte E-Mail-Adresse. Bitten Sie die Kasse um einen neuen Link. Ihre Tickets bleiben gültig.
confirm-email-find = Links zu meinen Buchungen anfordern
email-confirm-customer-words = Das Team von { $seller } hat diese E-Mail-Adresse für einen Kunden eingetragen. Wenn Sie das sind, öffnen Sie den Link innerhalb einer Woche und geben Sie den Code ein, den Sie erhalten haben.
email-confirm-customer-action = Code eingeben
email-confirm-customer-foot = Wenn Sie diese E-Mail nicht erwartet haben, ignorieren Sie sie. Ohne den Code wird diese E-Mail-Adresse nicht verwendet.
email-subscriber-canceled = Tickets Ihres Abos wurden für diesen Termin storniert.
email-subscriber-payer = Eine andere Person hat Ihr Abo bezahlt. Fragen Sie sie nach den Tickets und einer etwaigen Erstattung.
email-subscriber-foot = Sie bekommen diese E-Mail, weil das Abo auf Sie läuft.
