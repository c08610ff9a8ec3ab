# The week planner.

planner-venue = Spielstätte
planner-first-day = Woche beginnt am
planner-turnaround = Wechselzeit (Min.)
planner-show = Anzeigen
planner-previous = Vorige Woche
planner-next = Nächste Woche
planner-this-week = Diese Woche
planner-no-venue = Der Kalender braucht eine Spielstätte mit einem Saal.
planner-no-hall = Diese Spielstätte hat noch keinen Saal.
planner-no-event = Es gibt noch keinen Film und keine andere Veranstaltung.
planner-other-seller = Anderer Veranstalter
planner-overlap = Überschneidung
planner-gap = { $count } Min. Abstand
planner-minutes = { $count } Min.
planner-clashes = { $count ->
    [one] Ein Termin beginnt zu früh nach dem vorigen.
   *[other] { $count } Termine beginnen zu früh nach dem vorigen.
}
planner-add = Termine hinzufügen
planner-add-drafts = Als Entwürfe hinzufügen
planner-event = Film oder Veranstaltung
planner-older-events = Auch ältere Veranstaltungen anbieten
planner-days = Tage
planner-day = Tag
planner-night-hint = Eine Uhrzeit vor 6:00 liegt in der Nacht nach dem gewählten Tag.
planner-list = Preisliste
planner-list-automatic = Automatisch nach Tag, Uhrzeit und Fassung
planner-next-free = Nächste freie Zeit: { $time }
planner-use-time = Diese Zeit übernehmen
planner-from-list = Preisliste „{ $name }“
planner-from-last = Preise des letzten Termins in diesem Saal
planner-from-terms = Keine Preisliste gilt
planner-buyers-pay = { $source }. Käufer zahlen: { $prices }
planner-new-terms = Für neue Bestellungen gelten die Konditionen der neuen Zeit.
planner-copy-title = Tag oder Woche kopieren
planner-source = Kopieren von
planner-target = Kopieren nach
planner-target-hint = Wählen Sie bei einer Woche den ersten Tag.
planner-kills-hint = Plätze, die Sie gesperrt haben, bleiben in den Kopien gesperrt.
planner-omit = Auslassen
planner-copy = Als Entwürfe kopieren
planner-repeat = In die nächste Woche kopieren
planner-not-copied = Wegen dieser Probleme wurde nichts kopiert
planner-copy-rest = Nur die übrigen kopieren
planner-copy-loses-kills = { $count ->
    [one] Gesperrte Plätze wären in einer Kopie im Verkauf ({ $copies }). Wählen Sie „Gesperrte Plätze kopieren“, damit sie gesperrt bleiben.
   *[other] Gesperrte Plätze wären in { $count } Kopien im Verkauf ({ $copies }). Wählen Sie „Gesperrte Plätze kopieren“, damit sie gesperrt bleiben.
}
planner-copy-outdated-kills = { $count ->
    [one] Der Saalplan wurde geändert, daher sind gesperrte Plätze in einer Kopie im Verkauf ({ $copies }). Sperren Sie sie vor dem Veröffentlichen erneut.
   *[other] Der Saalplan wurde geändert, daher sind gesperrte Plätze in { $count } Kopien im Verkauf ({ $copies }). Sperren Sie sie vor dem Veröffentlichen erneut.
}
planner-copy-loses-room = { $count ->
    [one] Eine Kopie erhält den Warteraum ihres Originals nicht ({ $copies }). Richten Sie ihn bei Bedarf neu ein.
   *[other] { $count } Kopien erhalten den Warteraum ihrer Originale nicht ({ $copies }). Richten Sie ihn bei Bedarf neu ein.
}
planner-kill-reason = Von einem anderen Termin kopiert
planner-details = Verkauf und Details
planner-move = Verschieben
planner-remove = Termin löschen
planner-hall-hint = Nur ein Termin ohne Bestellungen und Reservierungen kann den Saal wechseln. Er erhält einen neuen Link und eine leere Warteliste.
planner-loses-kills = Gesperrte Plätze gehören zum alten Saal. Im neuen Saal sind alle Plätze im Verkauf.
planner-loses-room = Der Warteraum gilt dann nicht mehr für diesen Termin. Richten Sie ihn nach dem Wechsel neu ein.
planner-loses-key = Der Importschlüssel „{ $key }“ wird entfernt. Ändern Sie Saal und Uhrzeit auch in Ihrer Datei, sonst legt der nächste Import den Termin erneut an.
planner-keys = Ziehen Sie einen Termin, oder fokussieren Sie ihn und nutzen Sie die Pfeiltasten: links und rechts ändern die Uhrzeit, auf und ab den Saal, mit Umschalt um eine Stunde oder einen Tag. Enter speichert, Escape bricht ab.
planner-tight = Die Wechselzeit ist zu kurz.
planner-not-moved = Nicht verschoben.
planner-no-response = Das Verschieben wurde nicht bestätigt. Laden Sie die Seite neu, um den aktuellen Plan zu sehen.
planner-unpublished = { $count ->
    [one] Ein Termin dieser Woche ist ein Entwurf und noch nicht im Verkauf.
   *[other] { $count } Termine dieser Woche sind Entwürfe und noch nicht im Verkauf.
}
planner-publish = Diese Woche veröffentlichen
planner-publish-event = Auch den Entwurf „{ $title }“ veröffentlichen, an allen Spielstätten. Bis dahin bleiben seine Termine verborgen.
planner-done-add = Die Termine stehen im Kalender. Entwürfe gehen erst in den Verkauf, wenn Sie die Woche veröffentlichen.
planner-done-move = Der Termin wurde verschoben.
planner-done-remove = Der Termin wurde gelöscht.
planner-done-publish = Die Woche ist veröffentlicht.
planner-done-publish-drafts = Termine von Veranstaltungen im Entwurf bleiben verborgen, bis Sie diese Veranstaltungen veröffentlichen. Alle anderen Termine der Woche sind veröffentlicht.
planner-fault-no-price = Für diesen Saal und diese Zeit fehlen Preise. Wählen oder erstellen Sie eine Preisliste.
planner-fault-skipped = Diese Uhrzeit gibt es wegen der Zeitumstellung nicht.
planner-fault-same-days = Die Kopie darf sich nicht mit den kopierten Tagen überschneiden.
planner-fault-empty = Es gibt keinen Termin zum Kopieren.
planner-fault-orders = Ein Termin mit Bestellungen kann den Saal nicht wechseln.
planner-fault-holds = Es sind Tickets reserviert. Der Saal lässt sich wechseln, sobald sie freigegeben sind.
planner-has-orders = Dieser Termin hat Bestellungen. Sagen Sie ihn stattdessen unter „Verkauf und Details“ ab; die Käufer erhalten ihr Geld zurück.
