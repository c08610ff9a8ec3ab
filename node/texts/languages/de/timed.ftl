# Was Gäste zu festen Zeiten geschrieben bekommen, und Tickets, die zu einem ausverkauften Termin zurückkommen.

org-timed = Geplante Nachrichten
org-timed-written = Was verschickt wird
# Dahinter steht eine Zeit.
org-timed-next = Das nächste Mal:
org-timed-reach = { $count ->
    [one] derzeit an eine Person
   *[other] derzeit an { $count } Personen
}
org-timed-never = Es gibt keinen Termin, zu dem sie verschickt wird.
org-timed-dates = { $count ->
    [one] Zu einem Termin
   *[other] Zu { $count } Terminen
}
org-timed-delete = Löschen
org-timed-another = Weitere Nachricht
org-timed-when = Wann sie verschickt wird
org-timed-days = Tage
org-timed-side = Davor oder danach
org-timed-before = vor dem Termin
org-timed-after = nach dem Termin
org-timed-time = Uhrzeit
org-timed-hint = Nach der Uhr am Ort; 0 Tage ist der Tag selbst. Wird ein Termin verlegt, gilt seine neue Zeit; fällt er aus, wird nichts verschickt. Wer später kauft, bekommt sie nicht.
org-timed-same-day = Am selben Tag
org-timed-days-before = { $count ->
    [one] Einen Tag davor
   *[other] { $count } Tage davor
}
org-timed-days-after = { $count ->
    [one] Einen Tag danach
   *[other] { $count } Tage danach
}
org-timed-for = Für welche Termine
org-timed-all-dates = Für alle Termine der Veranstaltung, auch für spätere
org-timed-holders = Ticketinhaber
org-timed-buyers = Käufer
org-timed-categories = Preiskategorien
org-timed-categories-hint = Ohne Auswahl gilt sie für alle.
org-reminder = Erinnerung, Stunden vorher
org-reminder-hint = 24 ist der Tag davor, wie ohne Angabe; 72 sind drei Tage davor; bei 0 wird nur erinnert, wer es selbst einstellt.
org-visitor-note-hint = Steht in der Bestätigung, auf dem Ticket und in der Erinnerung, zum Beispiel der richtige Eingang. Reiner Text, bis zu { $count } Zeichen. Nur das eigene Team und Ticketinhaber sehen den Hinweis.

letters-returns = Tickets, auf die Sie warten
# $title: der Veranstaltung.
letter-returned = Es gibt Tickets: { $title }
letter-returned-words = Für den Termin, nach dem Sie gefragt haben, gibt es Tickets. Wir schreiben für jedes Ticket mehreren Menschen: Wer zuerst kommt, bekommt es.
letter-returned-foot = Sie bekommen diese E-Mail, weil Sie erfahren wollten, wann es Tickets gibt. Wenn Sie kaufen, kommt keine mehr.
letter-waitlist-cancelled-foot = Sie bekommen diese E-Mail, weil Sie auf Tickets gewartet haben. Die Warteliste ist jetzt geschlossen.
letter-returned-see = Tickets wählen
org-letter-returned = Tickets verfügbar

box-office-only = Nur an der Kasse
box-office-only-words = Das Haus ist gerade offline, deshalb gibt es Tickets nur an seiner Kasse.
box-office-only-map = Der Plan zeigt den letzten bekannten Stand.
box-office-only-tell = Bescheid geben, wenn ich online buchen kann
returns-words = Vielleicht gibt jemand Tickets zurück. Dann schreiben wir Ihnen, in der Reihenfolge der Anfragen.
returns-tell = Auf die Warteliste
returns-asked = Wir schreiben Ihnen, wenn es Tickets gibt. Haben Sie solche E-Mails abbestellt, erlauben Sie sie über den Link am Ende einer davon oder in Ihrem Konto unter „Mitteilungen“.
remind-heading = Erinnerung zum Verkaufsstart
remind-words = Wir schreiben Ihnen kurz nach dem Verkaufsstart, wenn es noch Tickets gibt.
remind-me = Erinnern

problem-messages-enough = Zu viele Nachrichten an diesem Tag
problem-messages-enough-words = Höchstens drei Nachrichten gehen am selben Tag vor oder nach einem Termin hinaus. Ändern Sie eine davon, oder wählen Sie einen anderen Tag.
problem-not-sold-out = Es gibt Tickets
problem-not-sold-out-words = Dieser Termin ist nicht ausverkauft: Wählen Sie Ihre Tickets.
problem-line-full = Die Warteliste ist voll
problem-line-full-words = Schauen Sie ab und zu wieder vorbei, oder wählen Sie einen anderen Termin.
