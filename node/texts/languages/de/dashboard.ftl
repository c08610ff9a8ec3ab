# The organizer's navigation and dashboard.

dashboard-nav = Veranstalterseiten
dashboard-nav-customers = Kundschaft
dashboard-nav-import = Import
dashboard-nav-payouts = Auszahlungen
dashboard-nav-team = Team
dashboard-nav-api-keys = API-Schlüssel
dashboard-nav-audit = Audit-Protokoll
dashboard-nav-settings = Einstellungen
dashboard-own-organization = Meine Organisation
dashboard-switch = Organisation wechseln
dashboard-attention = Zu erledigen
dashboard-attention-incomplete = Diese Liste ist unvollständig: Einige Prüfungen konnten nicht abgeschlossen werden. Laden Sie die Seite neu.
dashboard-setup = Bereiten Sie den Ticketverkauf vor
dashboard-setup-open = Checkliste öffnen
dashboard-payouts = Schließen Sie die Einrichtung der Auszahlungen ab.
dashboard-key-expires = Der API-Schlüssel „{ $name }“ läuft bald ab.
dashboard-failed-refunds = { $venue } hat fehlgeschlagene Erstattungen.
dashboard-disputes = Angefochtene Zahlungen bei { $venue }: { $number }. Öffnen Sie die älteste Anfechtung.
dashboard-questions = Kundenfragen warten auf eine Antwort.
dashboard-webhooks = Zustellungen an einen Webhook-Endpunkt schlagen fehl.
dashboard-drafts = { $count ->
    [one] { $count } Veranstaltung ist noch ein Entwurf.
   *[other] { $count } Veranstaltungen sind noch Entwürfe.
}
dashboard-today-performances = Heutige Vorstellungen
dashboard-nothing-today = Heute gibt es keine Vorstellung.
dashboard-later-today = Spätere Termine heute
dashboard-admitted = { $count ->
    [one] { $count } eingelassen
   *[other] { $count } eingelassen
}
dashboard-sales = Umsatz nach Erstattungen
dashboard-today = Heute
dashboard-week = Letzte 7 Tage
dashboard-partial = In diesen Zahlen fehlen einige Vorstellungen.

result-indexing = Dieses Ergebnis ist unvollständig: Ältere Verkäufe werden noch indiziert. Versuchen Sie es in einigen Minuten erneut.
result-unreachable = { $count ->
    [one] Dieses Ergebnis ist unvollständig: Eine Spielstätte war nicht erreichbar.
   *[other] Dieses Ergebnis ist unvollständig: { $count } Spielstätten waren nicht erreichbar.
}
