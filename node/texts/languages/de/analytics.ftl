# Sales reports for organizers.

sales-title = Verkäufe
sales-about = So verkaufen sich Ihre Veranstaltungen. Es gelten die Tage am Ort der Spielstätte.
sales-download = Als Tabelle herunterladen (CSV)
sales-period = Zeitraum
sales-days = { $count ->
    [one] Heute
   *[other] Letzte { $count } Tage
}
sales-always = Gesamt
sales-from = Von
sales-to = Bis
sales-fault-order = Der letzte Tag liegt vor dem ersten. Gezeigt werden alle Tage.
sales-currency = Währung
sales-uncounted = { $count ->
    [one] Die Verkäufe eines Termins fehlen hier: Sie werden noch gezählt, oder sein Spielort ist nicht erreichbar.
   *[other] Die Verkäufe von { $count } Terminen fehlen hier: Sie werden noch gezählt, oder ihre Spielorte sind nicht erreichbar.
}

sales-sold = Bruttoumsatz
sales-net = Nach Erstattungen
sales-net-seasons = Davon Abonnements und Festivalpässe
sales-net-singles = Davon Einzeltickets
sales-tickets = Verkaufte Tickets
sales-tickets-gross = Verkaufte Tickets, inklusive stornierter
sales-cancelled = Stornierte Tickets
sales-views = Aufrufe der Ticketseite
sales-views-words = insgesamt; dann reserviert: { $holds }, gekauft: { $bought }
sales-conversion = Reserviert und gekauft
sales-conversion-words = insgesamt { $bought } von { $holds }

sales-by-day = Verkäufe nach Tagen
sales-by-week = Verkäufe nach Wochen
sales-by-month = Verkäufe je 30 Tage
sales-best = Am besten lief es hier: { $when }, { $amount }
sales-as-table = Als Tabelle zeigen
sales-when = Wann
sales-day = Tag
sales-nothing = In dieser Zeit wurde nichts verkauft
sales-nothing-words = Sobald jemand ein Ticket kauft, sehen Sie es hier.

sales-pace = Verkaufstempo
sales-pace-words = Verkaufte Tickets nach Stornierungen: { $own }. Frühere Termine in diesem Saal hatten zu diesem Zeitpunkt im Schnitt { $earlier }.
sales-days-before = { $count ->
    [0] Am selben Tag
    [one] 1 Tag vorher
   *[other] { $count } Tage vorher
}
sales-start = Beginn
sales-this-date = Dieser Termin
sales-earlier-dates = Frühere Termine im Schnitt

sales-all-events = Alle Veranstaltungen anzeigen
sales-by-event = Nach Veranstaltung
sales-event = Veranstaltung
sales-compared = Vergleich
sales-by-campaign = Nach Kampagne
sales-by-campaign-words = Ergänzen Sie Ihre Links um UTM-Parameter, um zu sehen, welche davon zu Käufen führen. Zum Beispiel:
sales-by-campaign-example = ?utm_source=newsletter&utm_campaign=sommer
sales-campaign = Kampagne
sales-source = Quelle
sales-medium = Medium
sales-campaigns-top = Angezeigt werden nur die umsatzstärksten Kampagnen.
sales-campaigns-download = Alle Kampagnen herunterladen (CSV)
sales-campaigns-truncated = Es gibt zu viele Kampagnen, daher sind diese Zahlen unvollständig. Wählen Sie einen kürzeren Zeitraum oder eine Veranstaltung, oder exportieren Sie die Bestellungen.
sales-by-type = Nach Preiskategorie und Ermäßigung
sales-by-type-words = Tickets, die jetzt gültig sind, egal wann sie verkauft wurden.
sales-type = Ticket
sales-valid = Gültige Tickets

sales-heat = Welche Plätze gefragt sind
sales-heat-dates = { $count ->
    [one] Aus einem Termin
   *[other] Aus den letzten { $count } Terminen
}
sales-heat-sample = Dies ist eine Stichprobe aus einem Saal und umfasst nicht alle Termine der Veranstaltung.
sales-heat-words = Der Saal: Je kräftiger die Farbe eines Platzes, desto öfter wurde er verkauft. Die Tabelle darunter zeigt dasselbe nach Bereichen.
sales-never = Nie verkauft
sales-most-often = Am häufigsten
sales-section = Bereich
