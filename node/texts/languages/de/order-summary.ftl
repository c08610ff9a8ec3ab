# The breakdown of a total, at checkout and on the booking page.
summary-tickets = { $count ->
    [one] { $count } Ticket
   *[other] { $count } Tickets
}
summary-discount = Rabatt
summary-named-discount = Rabatt: { $name }
summary-donation = Spende: { $name }
summary-fee = Inklusive { $name }
summary-tax = Inklusive { $rate } % Steuer
purchase-reversal = Irrtümlich erfasste Zahlung
purchase-returned = An den Verkäufer zurückgegangen
purchase-online = Im Onlineshop
purchase-by-transfer = Per Überweisung
purchase-at-till = An der Kasse
purchase-elsewhere = Im früheren Ticketshop
purchase-net-paid = Insgesamt bezahlt
purchase-unpaid = Noch zu zahlen
purchase-owed = Noch zu erstatten
purchase-invoice-reduced = Von der Rechnung abgezogen
purchase-original-order = Ursprüngliche Bestellung
purchase-adjustment = Sonstige Anpassungen
