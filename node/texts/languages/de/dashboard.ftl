# The organizer's navigation and dashboard.

dashboard-nav = Veranstalterseiten
dashboard-nav-customers = Kundschaft
dashboard-nav-import = Import
dashboard-nav-payouts = Auszahlungen
dashboard-nav-team = Team
dashboard-nav-api-keys = API-Schlüssel
dashboard-nav-audit = Audit-Protokoll
dashboard-nav-settings = Einstellungen
staff-events = Veranstaltungen
staff-all-events = Alle Veranstaltungen
staff-price-lists = Preislisten
staff-calendar = Kalender
staff-box-office = Kasse
staff-reports = Berichte
staff-general = Allgemein
staff-checklist = Einrichtung
staff-shop = Zum Shop
staff-till = Kasse
staff-door = Einlass
staff-open-report = Bericht öffnen
staff-alerts-takedowns = Gesperrte Veranstaltungen
staff-alerts-keys = Bald ablaufende API-Schlüssel
staff-alerts-disputes = Spielstätten mit angefochtenen Zahlungen
staff-alerts-invoices = Spielstätten mit wartenden Rechnungen
staff-alerts-refunds = Spielstätten mit fehlgeschlagenen Erstattungen
staff-alerts-balances = Spielstätten mit offenen Beträgen
staff-new-standing = Neue Veranstaltung ohne Sitzplätze
staff-with-seats = Mit Sitzplätzen
staff-with-seats-words = Käufer wählen ihre Plätze im Saalplan, wie im Theater oder Kino.
staff-without-seats = Ohne Sitzplätze
staff-without-seats-words = Käufer wählen nur die Anzahl, wie für einen Club, ein Festival oder ein Museum.
staff-no-events = Noch keine Veranstaltungen
staff-no-events-words = Eine Veranstaltung ist ein Stück, Film, Konzert, Festival oder eine Ausstellung mit einem oder mehreren Terminen.
staff-no-customers = Kundinnen und Kunden erscheinen hier nach ihrer ersten Bestellung.
staff-filter-events = Nach Titel filtern
staff-filter-venues = Nach Name oder Stadt filtern
staff-next-performance = Nächste Vorstellung
staff-no-matches = Prüfen Sie die Schreibweise oder verwenden Sie weniger Wörter.
staff-all-matches = Alle Treffer anzeigen
staff-search-scope = Bestellungen, Kundschaft und Veranstaltungen
staff-search-hint = Geben Sie einen Namen, eine E-Mail-Adresse, eine Telefon-, Buchungs- oder Rechnungsnummer, einen Gutscheincode oder einen Titel ein.
search-similar = Ähnliche Namen
search-similar-tag = Ähnlicher Name
search-subscribers = Noch nicht verlängerte Abos
search-more-subscribers = Es gibt weitere Abos. Geben Sie mehr vom Namen ein.
search-open-renewal = Verlängerung öffnen
staff-box-office-lead = Verkaufen Sie Tickets an der Kasse und scannen Sie sie am Einlass.
staff-no-box-office = Jede Ihrer Spielstätten erhält eine Kasse und einen Scanner für den Einlass.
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
dashboard-invoices = Rechnungen für { $venue } können nicht ausgestellt werden, weil Angaben fehlen.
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
