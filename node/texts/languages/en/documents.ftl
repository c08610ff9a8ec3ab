# Printed tickets and their download links.

print-tickets = Download PDF
print-at-home = Fold-up ticket
booking-to-calendar = Add to calendar
download-everything = Download your data
# $title: of the event.
printed-title = { $title }: tickets
# $time: of day.
doors-open-at = Doors open at { $time }.
local-time = Local time in { $city }.
ticket-counted = Ticket { $nth } of { $count }
printed-section = Section
printed-row = Row
printed-seat = Seat
printed-area = Area
printed-free-choice = Unreserved
printed-kind = Type
printed-price = Price
printed-name = Name
printed-booking = Booking
# $place: section, row and seat.
printed-code = QR code of the ticket: { $place }
printed-terms = Good to know
visitor-note = Note for visitors
printed-admits = This ticket admits one person, once. Show the code on paper or on a screen. Only the first scan is accepted, so do not share it.
printed-changes = If the time or venue changes, we will e-mail the address on your booking. Your ticket stays valid.
printed-fold-hint = Fold the page twice, with the code outside, and bring it along.
printed-fold = Fold here
# The names of e-mail attachments, without the extension. German and Spanish keep these, because mail filters rely on them.
attachment-tickets = tickets
attachment-calendar = calendar
attachment-cards = gift-cards
