main-menu = Menü
price-legend = Preise
basket-sold-out = Zurzeit sind keine Tickets verfügbar. Frei werdende Plätze erscheinen im Saalplan.
