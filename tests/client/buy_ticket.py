"""Puts a performance on sale and buys a ticket, using only the generated client.

tests/generated-client runs this with the output of `marquee demo --json` on standard input.
"""

# The package marquee_client exists only while that script runs.
# mypy: disable-error-code="import-not-found"

import json
import sys
from typing import TypeVar

from marquee_client import AuthenticatedClient, Client, models
from marquee_client.api.accounts import sign_in
from marquee_client.api.catalog import list_events, read_venue
from marquee_client.api.organizing import (
    create_event,
    create_hall,
    create_performance,
    create_venue,
)
from marquee_client.api.selling import (
    hold,
    order,
    read_booking,
    read_performance_seats,
    tickets_pdf,
)
from marquee_client.types import File

PRICE = 4500

T = TypeVar("T")


def expect(kind: type[T], response: object) -> T:
    """Exits if the client returned anything else, such as a problem document."""
    if not isinstance(response, kind):
        sys.exit(f"expected {kind.__name__}, got {response!r}")
    return response


def put_on_sale(organizer: AuthenticatedClient) -> None:
    venue_form = models.VenueForm(
        kind=models.VenueFormKind.THEATER, name="Playhouse", zip_="60601", country="US"
    )
    venue = expect(models.Venue, create_venue.sync(client=organizer, body=venue_form))
    stalls = models.SectionForm(
        key="stalls",
        name="Stalls",
        price_category="standard",
        blocks=[models.BlockForm(rows="A-B", seats=5, at=[0, 5])],
    )
    category = models.CategoryForm(key="standard", name="Standard", color="#336699")
    seat_map = models.Drawing(price_categories=[category], sections=[stalls])
    hall_form = models.HallForm(name="Main stage", seat_map=seat_map)
    hall = expect(
        models.Hall, create_hall.sync(venue.id, client=organizer, body=hall_form)
    )
    event_form = models.NewEventForm(
        kind=models.NewEventFormKind.THEATRE, title="Twelfth Night"
    )
    event = expect(models.Event, create_event.sync(client=organizer, body=event_form))
    form = models.PerformanceForm(
        event_id=event.id,
        hall_id=hall.id,
        starts_at="2099-05-01T19:30",
        currency="USD",
        prices=[models.PriceForm(category="standard", amount=PRICE)],
    )
    expect(models.Performance, create_performance.sync(client=organizer, body=form))


def buy_ticket(customer: AuthenticatedClient) -> None:
    [event] = expect(models.ListEvent, list_events.sync(client=customer)).items
    performance = expect(models.NextPerformance, event.next_performance)
    venue = expect(models.Venue, read_venue.sync(performance.venue.id, client=customer))
    assert (event.title, venue.name) == ("Twelfth Night", "Playhouse")

    seats = read_performance_seats.sync(performance.id, client=customer)
    seat = expect(models.Seats, seats).seats[0]
    selection = models.Selection(seats=[seat.id])
    held = expect(
        models.Hold, hold.sync(performance.id, client=customer, body=selection)
    )
    form = models.Booking(hold_id=held.id, payment=models.PaymentWish(method="card_ok"))
    placed = expect(
        models.Order, order.sync(client=customer, body=form, prefer="wait=30")
    )

    booking = expect(models.Order, read_booking.sync(placed.id, client=customer))
    [ticket] = booking.tickets
    assert (booking.status, booking.total.amount) == ("booked", PRICE), booking
    assert (ticket.row, ticket.number) == (seat.row, seat.number), ticket
    pdf = expect(File, tickets_pdf.sync(booking.id, client=customer))
    assert pdf.payload.read(5) == b"%PDF-"
    print(f"bought ticket {ticket.id} for seat {seat.row}{seat.number}")


def main() -> None:
    demo = json.load(sys.stdin)
    url = demo["nodes"][0]["http"]

    def signed_in(role: str) -> AuthenticatedClient:
        [account] = (each for each in demo["accounts"] if each["role"] == role)
        form = models.SignIn(email=account["email"], password=account["password"])
        session = expect(models.Session, sign_in.sync(client=Client(url), body=form))
        return AuthenticatedClient(url, session.access_token)

    put_on_sale(signed_in("organizer"))
    buy_ticket(signed_in("customer"))


if __name__ == "__main__":
    main()
