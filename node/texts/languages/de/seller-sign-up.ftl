sell-link = Tickets verkaufen
sell-title = Verkaufen Sie Tickets für Ihre Veranstaltungen
sell-lead = Von der Lesung für vierzig Gäste bis zur ganzen Spielzeit: Organisation anlegen, Saal zeichnen und den Verkauf starten.
sell-seats = Ihr Saal, Platz für Platz
sell-seats-text = Zeichnen Sie Reihen, Tische und Stehbereiche. Ihre Gäste wählen ihre Plätze im aktuellen Saalplan.
sell-channels = Online und an der Kasse
sell-channels-text = Verkaufen Sie dieselben Plätze auf beiden Wegen und scannen Sie Tickets am Einlass mit dem Handy.
sell-team = Für Ihr ganzes Team
sell-team-text = Laden Sie Ihr Team ein, jede Person mit eigenem Zugang und eigener Rolle.
sell-approval = Wir prüfen jede neue Organisation, bevor sie verkaufen kann.
sell-continue = Checkliste öffnen
sell-name-hint = Diesen Namen sehen Ihre Gäste. Sie können alle Angaben später ändern.
sell-legal-name = Firmenname (optional)
sell-street-address = Anschrift (optional)
sell-contact-email = E-Mail-Adresse für Kundenfragen (optional)
sell-create = Organisation anlegen

setup-organization = Ihre Organisation
setup-organization-text = Ihr gehören Ihre Spielstätten und Veranstaltungen.
setup-approval = Freigabe
setup-payouts = Auszahlungen
setup-payouts-text = Verbinden Sie ein Konto, um Zahlungen direkt zu erhalten. Bis dahin gehen Online-Zahlungen an den Betreiber dieser Website.
setup-payouts-link = Auszahlungen einrichten
setup-publish = Veröffentlichen
setup-publish-text = Prüfen Sie die Vorschau und veröffentlichen Sie dann Ihre Veranstaltung.
setup-waiting = Noch nicht
setup-complete = Ihre Veranstaltung ist veröffentlicht. Verfolgen Sie den Verkauf im Dashboard.

decision-title-pending = Ihre Organisation wartet auf die Freigabe
decision-text-pending = In der Zwischenzeit können Sie Auszahlungen einrichten und Ihr Team einladen.
decision-title-active = Ihre Organisation kann Tickets verkaufen
decision-text-active = Wir haben Ihre Organisation für den Verkauf freigegeben. Ihre Checkliste zeigt, ob noch Schritte fehlen.
decision-title-suspended = Der Verkauf Ihrer Organisation ist gesperrt
decision-text-suspended = Es können keine neuen Tickets verkauft werden. Verkaufte Tickets bleiben gültig, Erstattungen und Einlass laufen weiter. Bitte wenden Sie sich an den Support.
decision-title-declined = Ihr Antrag wurde abgelehnt
decision-text-declined = Ihre Organisation kann hier keine Tickets verkaufen. Wenden Sie sich an den Support, wenn wir sie erneut prüfen sollen.

help-selling = So werden Sie Veranstalter
help-selling-start = Öffnen Sie [Tickets verkaufen], melden Sie sich an und nennen Sie Ihre Organisation. Falls eine Freigabe nötig ist, teilen wir Ihnen die Entscheidung mit.
help-selling-steps = Eine Checkliste führt Sie dann durch Auszahlungen, Spielstätte, Saal und Ihre erste Veranstaltung. Ein Entwurf bleibt privat, bis Sie ihn veröffentlichen.
help-selling-also = Verkauf Anbieter Antrag bewerben

operator-organizations = Organisationen
operator-pending = { $count ->
    [one] { $count } Organisation wartet auf die Freigabe
   *[other] { $count } Organisationen warten auf die Freigabe
}
operator-search = Name, Kontakt oder ID
operator-show-all = Alle anzeigen
operator-none = Keine Organisationen gefunden.
operator-owner = Inhaber
operator-status-pending = Wartet
operator-status-active = Aktiv
operator-status-suspended = Gesperrt
operator-status-declined = Abgelehnt
operator-approve = Freigeben
operator-decline = Ablehnen
operator-suspend = Verkauf sperren
operator-reinstate = Sperre aufheben
operator-fee = Gebühr: { $percent } % + { $fixed } Cent je Bestellung
operator-fee-percent = Prozent der Summe
operator-fee-fixed = Je Bestellung, in Cent oder der kleinsten Einheit
operator-fee-default = Standardgebühr verwenden

lookup-title = Konto suchen
lookup-none = Kein Konto hat diese E-Mail-Adresse. Geben Sie die vollständige E-Mail-Adresse ein.
lookup-id = ID
lookup-verified = Bestätigt
lookup-unverified = Nicht bestätigt
lookup-two-factor = Zwei-Faktor
lookup-on = Ein
lookup-off = Aus
lookup-roles = Rollen
lookup-role-customer = Kunde
lookup-role-organizer = Veranstalter
lookup-role-box-office = Kasse
lookup-role-support = Support
lookup-role-operator = Betreiber
lookup-change-roles = Rollen ändern
lookup-roles-hint = Wird eine Rolle entzogen, wird das Konto auf allen Geräten abgemeldet.
lookup-code = Ihr Einmalcode
lookup-bookings = Letzte Buchungen
lookup-no-bookings = Dieses Konto hat keine Buchungen.
lookup-bookings-failed = Die Buchungen konnten nicht geladen werden. Laden Sie die Seite neu.
