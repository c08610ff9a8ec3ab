# The slow checks, every night and before a release. The container is privileged so that tests can create network namespaces.
name: full
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
env:
  RUSTUP_TOOLCHAIN: 1.95.0
jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      # `all` adds the tests that need root. The job for `upgrade` builds the old release itself.
      - id: list
        run: tests/run parts | jq --raw-input --null-input --raw-output '"parts=\(["all", inputs] - ["old-release"])"' >>"$GITHUB_OUTPUT"
  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    container:
      image: rust:1.95.0-bookworm
      options: --privileged --init
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          # The rolling upgrade builds the latest release from history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
        with:
          # The parts share the dependencies of the test build.
          save-if: ${{ matrix.part == 'all' }}
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - run: tests/run ${{ matrix.part }}
      - name: Check that nothing was skipped
        run: tests/run status ${{ matrix.part }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: output-${{ matrix.part }}
          path: |
            tests/output/*.log
            tests/output/audits
            tests/output/container/*.log
          if-no-files-found: ignore
