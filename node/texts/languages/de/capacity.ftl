# The capacity and the withheld tickets of general admission areas.

capacity-withheld = Zurückgehaltene Tickets
capacity-withheld-hint = Sie sind nicht im Verkauf. Freikarten werden zuerst daraus vergeben und fallen bei einer Stornierung dorthin zurück.
capacity-release = Stornierte Freikarten künftig in den Verkauf geben
capacity-own-hint = Gilt nur für diesen Termin. Die Vorgabe des Saals ändert sich nicht.
capacity-back = Zurück
capacity-counts = Verkauft: { $sold } · Reserviert: { $held } · Verfügbar: { $free }
capacity-saved = Die Kapazität wurde gespeichert.
capacity-no-areas = Dieser Saal hat keinen Bereich mit freier Platzwahl.
capacity-area = Bereich
capacity-bulk = Kapazität ändern
capacity-select-some = Wählen Sie auf der Seite der Veranstaltung mindestens einen geplanten Termin mit freier Platzwahl aus.
capacity-hall-hint = Die Vorgabe für neue Termine. Bestehende Termine behalten ihre Kapazität.
capacity-hall-areas = Neue Termine erhalten diese Kapazitäten: { $areas }. Bestehende Termine behalten ihre.
capacity-hall-apply = { $count ->
    [one] Auch auf den kommenden Termin anwenden
   *[other] Auch auf alle { $count } kommenden Termine anwenden
}
capacity-hall-apply-hint = Das ersetzt auch Kapazitäten, die für einzelne Termine festgelegt wurden.
capacity-hall-apply-events = Betroffen sind diese Veranstaltungen: { $events }. Um nur eine zu ändern, nutzen Sie „Kapazität ändern“ auf ihrer Seite.
capacity-hall-saved = Neue Termine erhalten die Kapazität des Saals. Bestehende Termine behalten ihre.
capacity-fault-taken = Geben Sie mindestens { $taken } ein. So viele Tickets sind für { $when } verkauft oder reserviert.
capacity-fault-withheld = Halten Sie höchstens { $max } zurück. So viele Tickets wären für { $when } übrig.
capacity-fault-area = Die Termine haben diesen Bereich nicht.
capacity-hall-change = Die eigene Kapazität und die zurückgehaltenen Tickets gehören zum alten Saal. Der Termin erhält die Kapazität des neuen Saals.

# Edits that affect the sale of a package.

package-impact-title = Diese Änderung betrifft ein Paket
package-impact-stops = „{ $name }“ könnte niemand mehr kaufen.
package-impact-prices = „{ $name }“ wäre zu einigen seiner Preise nicht mehr erhältlich.
package-impact-performance = „{ $name }“ würde einen Termin verlieren.
package-impact-words = Es wurde noch nichts gespeichert. Ein Paket braucht seine Währung und für jede seiner Ticketarten einen Einzelpreis. Die Termine einer Reihe müssen außerdem dieselbe Version eines Saalplans verwenden.
package-impact-confirm = Trotzdem ändern
package-impact-discard = Änderung verwerfen
package-unsellable-maps = Nicht verkäuflich: Die Termine verwenden verschiedene Versionen des Saalplans
package-unsellable-prices = Nicht verkäuflich: Einem Termin fehlen die Ticketarten oder die Währung
