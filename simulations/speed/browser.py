"""A guest's browser."""

import html
import re
import ssl
from http.cookies import Morsel, SimpleCookie
from urllib.parse import urlencode, urlsplit

from api import BROWSER_HEADERS, Client, Response
from figures import require


class Browser:
    """Sends cookies and form headers as a browser does, but loads no scripts, styles or images."""

    def __init__(self, port: int, tls: ssl.SSLContext | None = None, headers: dict[str, str] | None = None) -> None:
        self.total_ms = 0.0
        # The size of the pages' bodies as transferred.
        self.page_bytes = 0
        self._client = Client(port, tls=tls)
        self._origin = f"{'https' if tls else 'http'}://127.0.0.1:{port}"
        self._headers = BROWSER_HEADERS | (headers or {})
        self._cookies: dict[tuple[str, str], Morsel[str]] = {}

    def buy(self, seat_map: Response, path: str, *, quantity: int, name: str, email: str) -> None:
        """Holds the best seats on the seat map page at `path`, pays, and loads the booking: four requests."""
        checkout_path = self.submit(seat_map, f"{path}/hold", quantity=str(quantity))
        checkout = self.request(checkout_path)
        booking_path = self.submit(checkout, urlsplit(checkout_path).path, email=email, name=name, method="card_ok")
        booking = self.request(booking_path)
        require('data-status="booked"' in booking.text(), f"the booking page of {email} does not show a paid booking")

    def submit(self, page: Response, action: str, **fields: str) -> str:
        """Submits one of the page's forms, and returns the target of the redirect."""
        forms = re.findall(rf'<form[^>]* action="{re.escape(action)}".*?</form>', page.text(), re.DOTALL)
        require(forms, f"the page has no form for {action}")
        hidden = re.findall(r'<input type="hidden" name="([^"]+)" value="([^"]*)"', "".join(forms))
        form = urlencode({name: html.unescape(value) for name, value in hidden} | fields)
        return self.request(action, form).headers["location"].partition("#")[0]

    def request(self, path: str, form: str | None = None) -> Response:
        headers = self._headers | {"sec-fetch-site": "same-origin"}
        cookies = [cookie for (_, scope), cookie in self._cookies.items() if path.startswith(scope)]
        if cookies:
            headers["cookie"] = "; ".join(f"{cookie.key}={cookie.value}" for cookie in cookies)
        if form is not None:
            headers |= {"content-type": "application/x-www-form-urlencoded", "origin": self._origin}
        response = self._client.send("GET" if form is None else "POST", path, form, headers)
        require(response.status == (200 if form is None else 303), f"{path} returned {response.status}")
        self.total_ms += response.milliseconds
        if response.headers.get_content_type() == "text/html":
            self.page_bytes += len(response.raw)
        for header in response.headers.get_all("set-cookie", []):
            for name, cookie in SimpleCookie(header).items():
                self._cookies[name, cookie["path"]] = cookie
                if cookie["max-age"] == "0":
                    del self._cookies[name, cookie["path"]]
        return response
