waitlist-heading = Auf Tickets warten
waitlist-words = Tragen Sie sich in die Warteliste ein. Sobald genug Tickets frei werden, reservieren wir sie in der Reihenfolge der Anmeldung und schreiben Ihnen eine E-Mail.
waitlist-privacy = Der Veranstalter sieht Ihre E-Mail-Adresse auf dieser Liste.
waitlist-size = Anzahl der Personen
waitlist-category = Preiskategorie
waitlist-any-category = Jede Kategorie
waitlist-apart = Wir können getrennt sitzen
waitlist-party-together = { $count ->
    [one] { $count } Ticket
   *[other] { $count } Tickets, zusammen
}
waitlist-party-apart = { $count ->
    [one] { $count } Ticket
   *[other] { $count } Tickets, zusammen oder getrennt
}
waitlist-inbox = Sehen Sie in Ihr Postfach
waitlist-inbox-words = Wir haben Ihnen eine E-Mail geschickt. Öffnen Sie den Link darin innerhalb von 24 Stunden, um auf die Warteliste zu kommen.
waitlist-confirm = Eintrag bestätigen
waitlist-confirm-words = Der Eintrag ist kostenlos und verpflichtet Sie nicht zum Kauf.
waitlist-joined = Sie stehen auf der Warteliste
waitlist-joined-words = Wenn Sie an der Reihe sind und genug Tickets frei sind, reservieren wir sie und schreiben Ihnen eine E-Mail. Die Liste schließt eine Stunde vor Beginn oder mit dem Ende des Verkaufs.
waitlist-manage = Eintrag ansehen oder löschen
waitlist-leave = Warteliste verlassen
waitlist-left = Sie haben die Warteliste verlassen
waitlist-left-words = Tickets, die für Sie reserviert waren, gehen an die nächsten Wartenden.
waitlist-offer = Tickets sind für Sie reserviert
waitlist-offer-words = Sie sind auf der Warteliste an der Reihe. Die Ticketarten können Sie an der Kasse ändern. Wenn Sie ablehnen oder die Frist abläuft, endet Ihr Eintrag und die Tickets gehen an die nächsten Wartenden.
waitlist-total = Summe: { $total }
waitlist-deadline = Reserviert bis { $when }
waitlist-accept = Diese Tickets kaufen
waitlist-decline = Angebot ablehnen
email-waitlist-confirm = Bestätigen Sie Ihren Eintrag in die Warteliste: { $title }
email-waitlist-confirm-words = Öffnen Sie den Link innerhalb von 24 Stunden, um auf die Warteliste zu kommen. Wenn Sie das nicht angefordert haben, ignorieren Sie diese E-Mail.
email-waitlist-joined = Sie stehen auf der Warteliste: { $title }
email-waitlist-offer = Tickets sind für Sie reserviert: { $title }
email-waitlist-foot = Sie bekommen diese E-Mail, weil Ihre E-Mail-Adresse für eine Warteliste angegeben wurde. Leiten Sie sie nicht weiter: Jeder kann die Links darin benutzen.
org-waitlist = Warteliste
org-waitlist-notify = Über verfügbare Tickets benachrichtigen
org-waitlist-offers = Verfügbare Tickets für Wartende reservieren
org-waitlist-hint = Tickets werden bis zu 12 Stunden für die erste passende Gruppe reserviert. Der Wechsel zurück zu Benachrichtigungen löscht die wartenden Gruppen.
org-waitlist-parties = Wartende Gruppen
org-waitlist-lead = Frei werdende Tickets werden der ersten passenden Gruppe angeboten.
org-waitlist-off = Bei dieser Veranstaltung wird nur über verfügbare Tickets informiert. Um sie für wartende Gruppen zu reservieren, ändern Sie die Einstellung zur Warteliste.
org-waitlist-seats = Gewünschte Tickets
org-waitlist-apart = Getrennte Plätze möglich
org-waitlist-waiting = Wartet
org-waitlist-offered = Tickets reserviert bis { $until }
org-waitlist-notified = Personen, die über verfügbare Tickets informiert werden
org-waitlist-since = Wartet seit
org-waitlist-nobody = Niemand wartet auf eine Benachrichtigung.
org-waitlist-more-people = Weitere Personen
org-waitlist-unavailable = Der Server, der diese Vorstellung verkauft, kann diese Liste nicht lesen.
org-waitlist-more = Weitere Gruppen
problem-waitlist-queue-first = Der Warteraum hat Vorrang
problem-waitlist-queue-first-words = Frei werdende Tickets gehen an die Wartenden im Warteraum. Sobald die Vorstellung ausverkauft ist, können Sie sich auf die Warteliste setzen.
problem-waitlist-duplicate = Sie stehen bereits auf der Warteliste
problem-waitlist-duplicate-words = Sie haben sich mit einer anderen E-Mail-Adresse oder Schreibweise eingetragen. Um Ihren Wunsch zu ändern, verlassen Sie die Liste zuerst über den Link in unserer E-Mail.
problem-waitlist-closed = Die Warteliste ist geschlossen
problem-waitlist-closed-words = Für diese Vorstellung werden keine Tickets für Wartende reserviert.
problem-waitlist-entry-ended = Dieser Link ist nicht mehr gültig
problem-waitlist-entry-ended-words = Der Link oder das Angebot ist abgelaufen, die Tickets wurden gekauft oder abgelehnt, oder die Warteliste ist geschlossen. Solange sie offen ist, können Sie sich erneut eintragen.
problem-waitlist-offers-pending = Die Warteliste hat Vorrang
problem-waitlist-offers-pending-words = Verfügbare Tickets werden gerade den Wartenden angeboten. Versuchen Sie es in ein paar Sekunden noch einmal.
