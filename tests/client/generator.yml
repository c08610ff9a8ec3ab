# Configuration of openapi-python-client for tests/generated-client.
post_hooks: []
# The generator handles only a few media types by itself.
content_type_overrides:
  application/pdf: application/octet-stream
  application/vnd.apple.pkpass: application/octet-stream
  image/*: application/octet-stream
  image/svg+xml: text/plain
  message/rfc822: application/octet-stream
  text/plain: application/octet-stream
