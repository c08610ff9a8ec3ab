"""The operator's browser and authenticator app."""

import base64
import hmac
import shlex
import uuid
from html.parser import HTMLParser
from urllib.parse import urlencode

from guest import Guest, require, wait_for


class Authenticator:
    def __init__(self, secret: str) -> None:
        self._secret = base64.b32decode(secret)
        self._used_step = 0

    def next_code(self, guest: Guest) -> str:
        """Returns an unused one-time code. A node also accepts the code of the next 30 seconds."""

        def current_step() -> int:
            return int(guest.run("date +%s")) // 30

        wait_for("a new one-time code", lambda: current_step() >= self._used_step)
        self._used_step = max(current_step(), self._used_step + 1)
        mac = hmac.digest(self._secret, self._used_step.to_bytes(8, "big"), "sha1")
        number = int.from_bytes(mac[mac[-1] & 15 :][:4], "big") & 0x7FFFFFFF
        return f"{number % 1_000_000:06}"


class Form(HTMLParser):
    """The initial values of a form's inputs. Its text areas count as empty."""

    def __init__(self, page: str, action: str) -> None:
        super().__init__()
        self._action, self._is_inside = action, False
        self.values: dict[str, str] = {}
        self.feed(page)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = dict(attrs)
        name = attributes.get("name")
        is_unchecked = attributes.get("type") == "checkbox" and "checked" not in attributes
        if tag == "form":
            self._is_inside = attributes.get("action") == self._action
        elif self._is_inside and tag in {"input", "textarea"} and name and not is_unchecked:
            self.values[name] = attributes.get("value") or ""

    def handle_endtag(self, tag: str) -> None:
        if tag == "form":
            self._is_inside = False


class Browser:
    """Requests pages with curl on a guest, and keeps their cookies."""

    def __init__(self, guest: Guest, origin: str) -> None:
        self._guest, self._origin = guest, origin
        self._cookies = f"/tmp/cookies-{uuid.uuid4()}"

    def get(self, path: str) -> str:
        return self._guest.run(self._curl(path))

    def submit(self, page: str, action: str, fields: dict[str, str]) -> str:
        """Fills in the form of `page` that posts to `action`, and returns the response after any redirects."""
        values = Form(page, action).values
        missing = fields.keys() - values.keys()
        require(not missing, f"the page has no form for {action} with the fields {missing}:\n{page}")
        command = self._curl(action, "--header", "Sec-Fetch-Site: same-origin", "--data-binary", "@-")
        return self._guest.run(command, urlencode(values | fields).encode())

    def _curl(self, path: str, *options: str) -> str:
        command = ["curl", "--silent", "--show-error", "--fail-with-body", "--location", self._origin + path]
        command += ["--header", "Accept: text/html", "--cookie", self._cookies, "--cookie-jar", self._cookies]
        return shlex.join([*command, *options])
