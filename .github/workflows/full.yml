# The slow checks, every night. The container is privileged so that tests can create network namespaces.
name: full
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  full:
    runs-on: ubuntu-24.04
    container:
      image: rust:1.95-bookworm
      options: --privileged --init
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          # The rolling upgrade builds the latest release from history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: rustup toolchain install
      - run: apt-get update && apt-get install -y --no-install-recommends etcd-server postgresql-15
      - uses: Swatinem/rust-cache@v2
      - run: tests/run full
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: output
          path: |
            tests/output/*.log
            tests/output/audits
          if-no-files-found: ignore
