# Checks the dependencies against the RustSec database. .deny.toml lists the exceptions.
name: advisories
on:
  schedule:
    - cron: "47 1 * * *"
  pull_request:
    paths: [Cargo.lock, .deny.toml]
  workflow_call:
permissions:
  contents: read
env:
  RUSTUP_TOOLCHAIN: 1.95.0
jobs:
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: tests/prepare linters
      - run: tests/output/tools/bin/cargo-deny check advisories
