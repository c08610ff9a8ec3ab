# shellcheck shell=bash
# Timed steps and their summary, for tests/run and .ci/run.

mkdir -p tests/output
# A file, so that steps in subshells can add to it.
summary=$(mktemp)
trap 'rm -f "$summary"' EXIT

# step NAME COMMAND...: runs the command, and records its result and duration.
step() {
  local name="$1" began=$SECONDS result=ok
  shift
  printf '\n== %s\n' "$name" >&2
  "$@" || result=FAILED
  printf '%-8s%s (%d s)\n' "$result" "$name" $((SECONDS - began)) >>"$summary"
}

# skip "NAME: REASON": records a check that cannot run on this machine.
skip() { printf 'skipped %s\n' "$1" >>"$summary"; }

has_failed() { grep -q '^FAILED' "$summary"; }

# Prints the summary and exits, with status 1 if a step failed.
finish() {
  printf '\n== summary of %s (%d s)\n' "$0" "$SECONDS" >&2
  cat "$summary" >&2
  if has_failed; then exit 1; fi
  exit 0
}
