### The customer list and marketing consent.

consent-checkbox = Ich möchte Neuigkeiten und Angebote per E-Mail erhalten. Absender: { $organization }. Ich kann diese Einwilligung jederzeit widerrufen.
consent-organizer-of = Veranstalter von „{ $event }“
consent-notice-granted = Sie haben in Neuigkeiten und Angebote per E-Mail eingewilligt. Absender: { $organization }.
consent-notice-withdrawn = Ihre Einwilligung in Neuigkeiten und Angebote wurde widerrufen. Absender: { $organization }.
consent-withdraw = Einwilligung widerrufen
consent-withdraw-for-customer = Einwilligung auf Kundenwunsch widerrufen
consent-history-withdrawn = Die Werbeeinwilligung wurde widerrufen.
consent-title = Werbeeinwilligung
consent-granted = Erteilt
consent-withdrawn = Widerrufen
consent-none = Nicht erteilt
customers-title = Kunden
customers-count = { $count ->
    [one] Ein Kunde
   *[other] { $count } Kunden
}
customers-search = Name oder E-Mail-Adresse
customers-all = Alle Kunden
customers-with-consent = Mit Einwilligung
customers-without-consent = Ohne Einwilligung
customers-season-ticket = Abonnement
customers-any-season-ticket = Beliebiges Abonnement
customers-last-purchase-from = Letzter Kauf ab
customers-last-purchase-to = Letzter Kauf bis
customers-filter-clear = Alle Kunden anzeigen
withdrawals-title = Widerrufene Einwilligungen
withdrawals-lead = Entfernen Sie diese Kontakte aus Ihrem Newsletter-Programm. Gelöschte Kunden haben hier keine E-Mail-Adresse. Sie finden sie über die Buchung, die in der letzten Spalte der heruntergeladenen Kundenliste steht.
withdrawals-since = Seit
withdrawals-since-hint = Geben Sie den Tag Ihres letzten Downloads ein. Ohne Datum erhalten Sie alle.
withdrawals-csv = Herunterladen (CSV)
withdrawals-xlsx = Herunterladen (Excel)
customers-sorted = Nach dem letzten Kauf sortiert, der neueste zuerst.
customers-unfinished = Ältere Käufe wurden noch nicht durchsucht. Fahren Sie mit „Weitere Kunden“ fort.
customers-no-more = Keine weiteren Kunden.
customers-older-purchases = Ältere Käufe
customers-spend = Umsatz nach Erstattungen
customers-last-purchase = Letzter Kauf
customers-more = Weitere Kunden
customers-csv = Diese Liste herunterladen (CSV)
customers-xlsx = Diese Liste herunterladen (Excel)
customers-history = Kaufverlauf
customers-purchase = Kauf
customers-bookings = Buchungen
customers-attended = Eingelassen
customers-refunded = Erstattet
customers-open = Kundendaten und Kaufverlauf
customers-no-email = Keine E-Mail-Adresse
customers-subscriptions = Abonnements
contact-title = Kontaktdaten
contact-none = Noch keine Telefonnummer, Postanschrift oder Notiz.
contact-edit = Kontaktdaten bearbeiten
contact-phone = Telefon
contact-address = Postanschrift
contact-note = Interne Notiz
contact-note-hint = Nur das Team sieht die Notiz. Kunden können sie mit ihren personenbezogenen Daten anfordern.
