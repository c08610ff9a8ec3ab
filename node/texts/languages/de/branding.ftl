brand-organizer = Veranstalter: { $name }
brand-tax-number = Steuernummer: { $number }
brand-contact = Kontakt
brand-operator-charges = Ihre Zahlung wird vom Betreiber dieser Website eingezogen.
brand-site-terms = Für die Nutzung dieser Website gelten deren [AGB].
brand-logo = Logo
brand-logo-choose = Logo auswählen
brand-logo-hint = Ihr Logo erscheint auf weißem Hintergrund in der Kopfzeile und in E-Mails. Verwenden Sie eine JPEG-, PNG-, WebP- oder GIF-Datei, am besten mit mindestens 320 × 96 Pixeln.

site-operator = Betreiber
site-brand = Name und Logo
site-name = Name der Website
site-name-hint = Käufer sehen ihn in der Kopfzeile, in Seitentiteln und in E-Mails.
site-single-seller = Einziger Verkäufer
site-all-sellers = Keiner: alle Verkäufer zeigen
site-single-seller-hint = Der Shop dieses Verkäufers wird zur Startseite, und alle Seiten tragen seine Marke. Andere Verkäufer können sich nicht mehr registrieren.
site-not-replicated = Jeder Knoten verwendet noch seine eigene Konfigurationsdatei. Führen Sie vor dem Speichern „marquee cluster settings adopt“ aus.
