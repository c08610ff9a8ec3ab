# shellcheck shell=bash disable=SC2034
# Functions for the tests of an installed node. They read these optional variables:
# `origin` and `token` for API requests, and `logs`, the directory of the logs.

fail() {
  echo "FAILED: $1" >&2
  tail -n 30 "${logs:-.}"/*.log >&2
  exit 1
}

# eventually COMMAND...: repeats the command for up to two minutes, until it succeeds.
eventually() {
  local deadline=$((SECONDS + 120))
  until "$@" >"${logs:-.}/attempt.log" 2>&1; do
    ((SECONDS < deadline)) || fail "timed out: $*"
    sleep 1
  done
}

# api PATH [BODY]: the variable `method` replaces POST, and overwrites any version.
api() {
  curl --silent --show-error --fail "${origin:-http://localhost:8080}$1" ${token:+--header "Authorization: Bearer $token"} \
    ${method:+--request "$method" --header 'If-Match: *'} \
    ${2:+--header "Idempotency-Key: $RANDOM-$RANDOM-$RANDOM" --header 'Content-Type: application/json' --data "$2"}
}

sign_in() { token=$(token='' api /v1/sessions "{\"email\": \"$1\", \"password\": \"$MARQUEE_PASSWORD\"}" | jq -er .access_token); }

# Puts a performance on sale as the signed-in organizer, and sets `venue` and `performance`.
create_performance() {
  local hall event
  venue=$(api /v1/venues '{"name": "Small House", "kind": "theater", "address": "1 Side Street", "city": "Chicago",
    "region": "IL", "country": "US", "zip": "60601", "time_zone": "America/Chicago"}' | jq -er .id)
  hall=$(api "/v1/venues/$venue/halls" '{"name": "Main", "seat_map": {
    "price_categories": [{"key": "standard", "name": "Standard", "color": "#2f6fed"}],
    "sections": [{"key": "orchestra", "name": "Orchestra", "price_category": "standard",
      "blocks": [{"rows": "A-E", "seats": 10, "at": [0, 4]}]}]}}' | jq -er .id)
  event=$(api /v1/events '{"kind": "theatre", "title": "Hamlet"}' | jq -er .id)
  performance=$(api /v1/performances '{"event_id": "'"$event"'", "hall_id": "'"$hall"'", "starts_at": "2099-05-01T19:30",
    "currency": "USD", "prices": [{"category": "standard", "amount": 4500}]}' | jq -er .id)
}
