# shellcheck shell=bash
# Timed steps and their summary, for tests/run and .ci/run.

mkdir -p tests/output
summary=()

# step NAME COMMAND...: runs the command, and records its result and duration.
step() {
  local name="$1" began=$SECONDS result=ok
  shift
  printf '\n== %s\n' "$name" >&2
  "$@" || result=FAILED
  summary+=("$(printf '%-8s%s (%d s)' "$result" "$name" $((SECONDS - began)))")
}

# skip "NAME: REASON": records a check that cannot run on this machine.
skip() { summary+=("skipped $1"); }

has_failed() { [[ "${summary[*]}" == *"FAILED  "* ]]; }

# Prints the summary and exits, with status 1 if a step failed.
finish() {
  printf '\n== summary of %s (%d s)\n' "$0" "$SECONDS" >&2
  printf '%s\n' "${summary[@]}" >&2
  if has_failed; then exit 1; fi
  exit 0
}
