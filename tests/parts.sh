# shellcheck shell=bash disable=SC2034,SC2154
# The parts of tests/run, which defines `check`, `needs`, `tools` and `latest_release`.
#
# `tests/run status` calls the same functions to list the checks, so a part has no effect outside `needs` and `check`.

slow_parts=(slow-rust simulate old-release upgrade drills pages lighthouse integrations benchmarks rustdoc book fuzz package container systemd)

# Chromium and the waiting tests run in turn, because beside it their nodes miss timeouts. Chromium is first, because it
# needs only the binary.
part_all() {
  needs rust browser stripe postfix || return
  start_computing_lane
  needs program
  check "browser tests" browser
  waiting_lane
}

part_rust() {
  needs rust npm_packages stripe postfix || return
  start_computing_lane
  waiting_lane
}

part_browser() {
  needs browser build || return
  check "browser tests" browser
}

start_computing_lane() {
  if [[ -z "$running_build" ]]; then needs build; fi
  beside when_idle check "Rust tests: computing lane" rust computing "${slow_tests[@]/#/--skip=}"
}

waiting_lane() {
  needs build
  beside when_idle check "ledger tests at feature level 0" first_level_ledger
  check "Rust tests: waiting lane" waiting_rust
  check "e-mail through Postfix" postfix_mail
}

part_slow_rust() {
  needs rust seaweedfs build || return
  check "slow Rust tests" rust both "${slow_tests[@]}"
  check "continuous backup to SeaweedFS" if_installed "$weed" s3_archive
}

part_simulate() {
  needs build || return
  check "seeds that once found a bug" kept_seeds
  check "random seeds: clusters" clusters 60
  check "random seeds: self-repair" clusters 25 --self-repair
  check "random seeds: recovery" clusters 10 --recovery
  check "random seeds: recovery with a box office" clusters 5 --recovery --box-office
  check "random seeds: box offices" clusters 20 --box-office
  check "random seeds: after sales" clusters 20 --after-sales
  check "random seeds: commerce" clusters 15 --commerce
  check "random seeds: documents in a recovery" clusters 5 --commerce --recovery
  check "random seeds: ledger" ledger_sequences
}

# `upgrade` also makes this build if it is missing, but then takes more than twice as long.
part_old_release() { check "build of $latest_release" tests/build-release "$latest_release"; }

part_upgrade() {
  needs rust python build || return
  check "rolling upgrade from $latest_release" with_release rolling_upgrade
  check "mixed versions" with_release mixed_versions
  check "chaos drill" with_release chaos
  check "procedure: upgrade" with_release drill upgrade --released
}

part_drills() {
  local procedure
  needs rust python build || return
  check "unattended drill" drill unattended
  for procedure in replace move promote recover-lost recover restore restore-archive rotate; do
    check "procedure: $procedure" drill "$procedure"
  done
  check "bit flips" flips
}

part_pages() {
  needs browser build || return
  check "axe and size budgets on all pages" audits axe
  check "screenshots of the manual" node tests/browser/src/manual-screenshots.js tests/output/manual
}

part_lighthouse() {
  needs browser build || return
  check "Lighthouse on all pages" audits lighthouse
}

part_integrations() {
  needs rust browser python nginx prometheus servers hledger unbound build || return
  check "the journal export in hledger" env PYTHONPATH=simulations/speed tests/counterparts/hledger.py "$bin/marquee"
  check "GeoDNS through Unbound" env PYTHONPATH=simulations/speed tests/counterparts/unbound.py "$bin/marquee"
  check "nginx configurations" tests/nginx "$bin/marquee"
  check "generated API client" tests/generated-client "$bin/marquee"
  check "alert rules" promtool test rules config/monitoring/alerts.test.yml
  check "dashboards and alerts with Prometheus" env PYTHONPATH=simulations/speed tests/monitoring/check.py "$bin/marquee"
  check "ACME with Pebble" if_installed pebble tests/acme "$bin/marquee"
  check "a day at a box office, in Chromium with TLS" if_installed pebble box_office_drill
}

# Checks that the benchmarks still run, at sizes too small for their figures to matter.
part_benchmarks() {
  needs rust browser python servers postgres build || return
  check "benchmarks: cargo bench targets" bench_targets
  check "benchmarks: e-mail, gateway limit, analytics" scenes
  check "benchmarks and cluster tests of an on-sale" simulations/speed/run.py "$bin/marquee" --turns 1 --scale 0.01
  check "benchmarks: a chain after years" simulations/speed/chain.py "$bin/marquee" --scale 0.0003
  check "benchmarks: past seasons" simulations/speed/past_seasons.py "$bin/marquee" --scale 0.01
  if can_partition; then
    check "benchmarks: opening and closing a box office" "$bin/simulate" boxoffice switch --orders 1000 --switches 3
  else
    skip "a slow uplink needs root and network namespaces"
  fi
  check "benchmarks: seat map frame rate" node tests/browser/src/frames.js --seconds 1
  check "benchmarks: page speed" node tests/browser/src/page-speed.js --runs 1 organizer-office
  check "benchmarks: QR decoder comparison" node tests/browser/src/qr-benchmark.js --frames 10
  check "benchmarks: etcd comparison" if_installed etcd "$bin/simulate" consensus --callers 4 --seconds 1 --work record
  check "benchmarks: PostgreSQL comparison" if_installed /usr/lib/postgresql/15/bin/initdb \
    "$bin/simulate" search --events 10 --performances 50 --questions 10 --postgres
}

part_rustdoc() { check "rustdoc" env RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --locked; }

part_book() {
  needs book browser || return
  check "manual as a book" book
  check "search of the book" node --test tests/browser/src/book-search.js
}

part_fuzz() {
  needs fuzz || return
  check "fuzz targets" tests/fuzz/run 10
}

part_package() {
  needs package package_linters book || return
  check "cargo install, package installation and container start" packages
  check "package, container and workflow linters" tests/lint-package
}

part_container() {
  needs container build || return
  check "Compose guide in the container image" container_guide
}

part_systemd() {
  needs systemd build || return
  check "deployment guide under systemd in QEMU" tests/systemd/run.py "$bin/marquee" --checkout .
}

bin="${CARGO_TARGET_DIR:-target}/debug"

# .ci/run starts the tests while it builds them, and names the file to which Cargo writes its JSON messages.
running_build="${MARQUEE_BUILD_MESSAGES:-}"
messages="${running_build:-$reports/build-messages.json}"

# Every cargo command selects the whole workspace, so that all of them use the same features and share one build.
build() {
  if [[ -n "$running_build" ]]; then
    tests/built.py "$messages" wait
  else
    cargo test --workspace --locked --no-run --message-format=json-render-diagnostics >"$messages"
  fi
}

await_program() { tests/built.py "$messages" wait marquee; }

# Only this check builds the benchmarks, so it also lints them.
bench_targets() { RUSTC_WRAPPER="$PWD/.ci/clippy-rustc" cargo test --workspace --locked --bench '*'; }

can_partition() {
  ((EUID == 0)) && command -v nft >/dev/null && compgen -G "/usr/lib/*/faketime" >/dev/null &&
    unshare --net ip link add probe type bridge 2>/dev/null
}

mapfile -t slow_tests < <(grep -v -e '^#' -e '^$' tests/slow.txt)

# rust LANE ARGUMENT...: runs the selected tests of a lane. Tests that need privileges are marked `#[ignore = "reason"]`.
rust() {
  local log="tests/output/rust-$1.log" flags=("${@:2}" --skip=seaweedfs) isolated=() status name
  local harness=(cargo test --workspace --locked --no-fail-fast --config "target.'cfg(all())'.runner = ['tests/lane', '$1']")
  if [[ "$1" == computing ]]; then harness=(tests/built.py "$messages" test "$PWD/tests/lane" computing); fi
  if can_partition; then
    flags+=(--include-ignored)
    # These tests add network interfaces. Chromium aborts its requests when it sees such a change.
    isolated=(unshare --net sh -c 'ip link set lo up && exec "$@"' sh)
  fi
  "${isolated[@]}" "${harness[@]}" -- "${flags[@]}" 2>&1 | tee "$log"
  status=$?
  if ((status != 0)); then grep -A 1 --no-group-separator 'panicked at' "$log" | summarize_failures; fi
  while read -r name; do skip "$name"; done < <(sed -n 's/^test \(.*\) \.\.\. ignored,\? *\(.*\)/\1: \2/p' "$log")
  sed -n 's/^test \(.*\) \.\.\. .* <\([0-9]*\)\.[0-9]*s>$/\2 s  \1/p' "$log" >"$reports/slowest Rust tests ($1)"
  return "$status"
}

# These tests name no feature level, and old logs replay by the rules of the first one.
first_level_ledger() {
  LEDGER_LEVEL=0 cargo test --workspace --locked --test ledger -- booking_numbers:: category_renumbering:: gateway_calls:: \
    gateway_updates:: hall_overlaps:: hold_previews:: idempotency:: limits:: occupancy_rules:: order_recovery:: properties:: \
    office:: takeover:: tampering:: transcripts:: venue_migration:: --skip=mixed_features::
}

# The node tests log the API responses that they receive, so that these can be validated against the OpenAPI document.
# A test of the Stripe adapter logs its requests likewise.
responses="$PWD/tests/output/responses"
stripe_log="$PWD/tests/output/stripe-requests.json"
waiting_rust() {
  rm -rf "$responses" "$stripe_log" &&
    MARQUEE_RESPONSE_LOG="$responses" MARQUEE_STRIPE_LOG="$stripe_log" rust waiting "${slow_tests[@]/#/--skip=}" &&
    step "API responses match the OpenAPI document" node tests/browser/src/check-responses.js "$responses" &&
    step "requests to Stripe match its SDK" tests/counterparts/stripe_requests.py "$stripe_log"
}

postfix_mail() {
  if ((EUID == 0)) && unshare --mount --net --pid --fork --mount-proc mount -t overlay overlay -o lowerdir=/etc:/usr /mnt 2>/dev/null; then
    PYTHONPATH=simulations/speed "$tools/dkim/bin/python" tests/counterparts/mail.py "$bin/marquee"
  else
    skip "needs root, namespaces and overlay mounts"
  fi
}

browser() {
  local log=tests/output/browser.log isolated=() status
  if can_partition; then
    # Hides changes of the machine's interfaces. With only loopback, Chromium would report that it is offline. The bridge has
    # no IPv6 address, because that would appear later, as such a change.
    isolated=(unshare --net sh -c 'ip link set lo up && ip link add lan type bridge && ip link set lan addrgenmode none &&
      ip address add 192.0.2.1/24 dev lan && ip link set lan up && exec "$@"' sh)
  fi
  "${isolated[@]}" npm test --prefix tests/browser --silent | tee "$log"
  status=$?
  if ((status != 0)); then grep -E '^ *(not ok|error:) ' "$log" | summarize_failures; fi
  awk '/^(not )?ok / { sub(/^[^-]*- /, ""); name = $0 } /^  duration_ms:/ { printf "%d s  %s\n", $2 / 1000, name }' "$log" \
    >"$reports/slowest browser tests"
  return "$status"
}

audits() { MARQUEE_FULL=1 MARQUEE_AUDIT_TOOL="$1" node --test tests/browser/tests/audits.test.js; }

# Simulates clusters from a random first seed, for the given percentage of CLUSTERS_SECONDS. A failing seed prints the command
# that replays it. With NEW_SEEDS=tell, it does not fail the run.
clusters() {
  local first=$((RANDOM * 32768 + RANDOM)) seconds=$((${CLUSTERS_SECONDS:-300} * $1 / 100))
  shift
  echo "first seed: $first" >&2
  "$bin/simulate" cluster --seeds 100000 --first-seed "$first" --time-limit "$seconds" "$@" && return
  [[ "${NEW_SEEDS:-fail}" == tell ]] && skip "a new seed failed; see \"replay\" above"
}

# Seeds that once found a bug.
kept_seeds() {
  sed -n 's/^\([0-9]\+\( --nodes [0-9]\| --[a-z-]\+\)*\) .*/\1/p' simulations/tests/seeds.txt |
    xargs -P "$(nproc)" -L 1 "$bin/simulate" cluster --seeds 1 --first-seed
}

ledger_sequences() {
  MIXED_FIRST_SEED=$((RANDOM * 32768 + RANDOM)) MIXED_SEQUENCES=100 cargo test --workspace --locked --test ledger mixed_features::
}

# with_release COMMAND...: appends the path of the latest release's binary to the command.
with_release() {
  local released
  released=$(tests/build-release "$latest_release") && "$@" "$released"
}

rolling_upgrade() {
  tests/update "$1" "$bin/marquee" "$(sed -n 's/^pub const LATEST: Level = Level(\(.*\));/\1/p' node/state/src/levels/mod.rs)"
}

mixed_versions() { tests/mixed-versions "$1" "$bin/marquee"; }

# Upgrades three nodes from the given binary, then injects each fault. One interval is spare, for slow recoveries.
chaos() {
  local faults=(kill pause restart gateway mail) IFS=,
  if can_partition; then
    faults+=(partition fill-disk skew-clock)
  else
    skip "a partition, a full disk and a wrong clock need root, namespaces, nftables and libfaketime"
  fi
  "$bin/marquee" cluster drill chaos --faults "${faults[*]}" --upgrade-from "$1" --duration $(((4 + ${#faults[@]}) * 20))
}

drill() { PYTHONPATH=simulations/speed tests/drills/run.py "$bin/marquee" "$@"; }

box_office_drill() {
  if can_partition; then unshare --net node tests/browser/src/box-office-drill.js; else skip "needs root, namespaces and nftables"; fi
}

flips() { tests/flips "$bin/marquee" 25 "$RANDOM" && tests/flips "$bin/marquee" 25 "$RANDOM" encrypted; }
scenes() { for scene in moved paced figures; do tests/evening "$bin" "$scene" 1 || return; done; }

weed="$tools/seaweedfs/bin/weed"
s3_archive() { MARQUEE_WEED="$weed" cargo test --workspace --locked --test e2e -- --ignored seaweedfs; }

# mdBook only warns of text that it drops, such as a placeholder that looks like an HTML tag. The `docs::` tests check the links.
book() {
  local log=tests/output/book.log
  mdbook build docs 2>&1 | tee "$log" && ! grep -qE 'WARN|ERROR' "$log"
}

packages() {
  # The linters must not pass on the package of an earlier tree.
  rm -rf tests/output/package
  if ((EUID == 0)) && unshare --mount --net --pid --fork --mount-proc true 2>/dev/null; then
    tests/package
  else
    skip "only builds the packages, because installing them needs root and namespaces"
    build && config/package/build --quick --binary "$bin/marquee" --output tests/output/package
  fi
}

container_guide() {
  if ((EUID != 0)) || ! unshare --mount --net --pid --fork --mount-proc ip link add probe type bridge 2>/dev/null; then
    skip "needs root and namespaces"
  elif [[ ! -e "$tools/debian-base.tar" ]]; then
    skip "needs Debian's package sources"
  else
    if_installed "$tools/compose/bin/docker-compose" tests/container/run "$bin/marquee"
  fi
}
