brand-organizer = Veranstalter: { $name }
brand-tax-number = Steuernummer: { $number }
brand-organized-by = Veranstaltet von { $name }. Siehe die [Angaben und AGB] des Veranstalters.
brand-operator-charges = Ihre Zahlung wird vom Betreiber dieser Website eingezogen.
brand-site-terms = Für die Nutzung dieser Website gelten deren [AGB].
brand-logo = Logo
brand-logo-choose = Logo auswählen
brand-logo-hint = Ihr Logo erscheint auf weißem Hintergrund an der Kasse, bei Buchungen und in E-Mails zu Bestellungen. Verwenden Sie eine JPEG-, PNG-, WebP- oder GIF-Datei, am besten mit mindestens 320 × 96 Pixeln.
