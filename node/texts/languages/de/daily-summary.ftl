# The export for accounting programs, and its account mapping.

daily-summary-title = Tagessummen für DATEV, Xero oder QuickBooks
daily-summary-link = Tagessummen
daily-summary-unmapped = Ordnen Sie zuerst diese Konten zu
daily-summary-files-hint = Importieren Sie jeden Tag nur einmal und erst nach seinem Ende. Beträge werden nicht umgerechnet: Importieren Sie eine Datei nur in eine Buchhaltung in derselben Währung.
daily-summary-import-none = Wählen Sie Ihr Buchhaltungsprogramm in der Kontenzuordnung.
daily-summary-import-xero = Importieren Sie die Dateien in Xero als „Manual journals“. Wenn Sie Steuerschlüssel verwenden, stellen Sie die Beträge vor dem Buchen auf „Tax inclusive“.
daily-summary-import-quickbooks = Importieren Sie die Dateien in QuickBooks Online als „Journal entries“, mit ausgeschalteten Kontonummern und dem Datumsformat MM/DD/YYYY.
daily-summary-import-datev = Importieren Sie die Dateien in DATEV als Buchungsstapel. Jeder Steuersatz braucht eine eigene Zuordnung mit Steuerschlüssel.
accounting-account-deferred-revenue = Passive Rechnungsabgrenzung
accounting-account-revenue-adjustment = Erlösabgrenzung Vorverkauf
accounting-account-clearing = Verrechnungskonto für DATEV
mapping-title = Kontenzuordnung
mapping-program = Buchhaltungsprogramm
mapping-no-tax = Xero-Steuersatz für Zeilen ohne Steuer
mapping-no-tax-hint = Voreingestellt ist „Tax Exempt“.
mapping-field-datev-consultant-number = Beraternummer
mapping-field-datev-client-number = Mandantennummer
mapping-field-datev-fiscal-year-start-month = Erster Monat des Wirtschaftsjahres (1–12)
mapping-field-datev-account-length = Sachkontenlänge (4–8)
mapping-accounts-hint = Geben Sie Ihre Kontonummern ein, für QuickBooks die Kontonamen. Lassen Sie ungenutzte Konten leer. DATEV-Automatikkonten gehören in die Zuordnungen nach Steuersatz weiter unten.
mapping-bank-hint = Verwenden Sie ein Geldtransitkonto, damit die Bankumsätze nicht doppelt gebucht werden.
mapping-deferred-hint = Grenzt den Vorverkauf am letzten Tag des Exports ab und löst die Abgrenzung am Folgetag auf.
mapping-rate-group = Zuordnung nach Steuersatz ({ $number })
mapping-rate-hint = Mit Steuerschlüssel sind die Beträge brutto, und Ihr Programm berechnet die Steuer. Geben Sie für Xero den Namen des Steuersatzes ein, für DATEV den BU-Schlüssel oder „auto“ für ein Automatikkonto. Nach dem Speichern erscheinen weitere Zeilen.
mapping-code = Konto in Ihrem Programm
mapping-tax-code = Steuerschlüssel
mapping-fault-no-tax-code = Lassen Sie das Feld für das Steuerkonto und für QuickBooks leer.
mapping-fault-key = Geben Sie den BU-Schlüssel des Steuersatzes ein, oder „auto“ für ein Automatikkonto.
mapping-fault-number = Geben Sie eine Kontonummer mit höchstens { $most } Ziffern ein.
mapping-fault-clearing = Das Konto muss sich vom Verrechnungskonto unterscheiden.
mapping-fault-formula = Der Text darf nicht mit =, +, - oder @ beginnen und kein Semikolon enthalten.
problem-accounts-unmapped = Die Kontenzuordnung ist unvollständig
problem-accounts-unmapped-words = Die Seite der Tagessummen nennt die fehlenden Konten.
problem-summary-too-large = Ein Tag überschreitet die Grenzen des Buchhaltungsprogramms
problem-summary-too-large-words = Er hat zu viele Zeilen oder einen zu hohen Betrag. Exportieren Sie jede Spielstätte einzeln.
