# The audit log pages.

audit-title = Audit-Log
audit-lead = Änderungen und Exporte durch Team und API-Schlüssel sowie Zugriffe der Plattform auf Kundendaten.
audit-lead-platform = Änderungen durch Betreiber und Support sowie deren Zugriffe auf personenbezogene Daten.
audit-time = Zeit (UTC)
audit-actor = Ausgeführt von
audit-actor-id = Konto- oder Schlüssel-ID
audit-reported-by = Gemeldet vom Kassenrechner { $name }
audit-action = Aktion
audit-target = Objekt
audit-from = Von
audit-to = Bis
audit-empty = Keine passenden Einträge.
audit-unfinished = Die Suche ist noch nicht abgeschlossen. Suchen Sie mit „Ältere Einträge“ weiter oder laden Sie alle Treffer herunter.
audit-older = Ältere Einträge
audit-csv = Als CSV herunterladen
audit-xlsx = Für Excel herunterladen
audit-capacity-member = Teammitglied
audit-capacity-api-key = API-Schlüssel
audit-capacity-support = Plattform-Support
audit-capacity-operator = Plattformbetreiber
