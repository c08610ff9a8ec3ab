# shellcheck shell=bash
# Timed steps and their summary, for tests/run, tests/lint-package and .ci/run.

mkdir -p tests/output
# Steps run in subshells and in the background, so they report through files. Each has a folder `open.*` until it succeeds.
reports=$(mktemp -d) || exit
touch "$reports/summary"
trap 'end_descendants $$; cat "$reports"/open.*/log 2>/dev/null; rm -rf "$reports"' EXIT

# step NAME COMMAND...: runs the command, reports its elapsed and CPU time, and sets `result` to ok, skipped or FAILED.
step() {
  local name="$1" report elapsed user system TIMEFORMAT='%0R %0U %0S'
  shift
  report=$(mktemp -d "$reports/open.XXXXXX") || exit
  result=ok
  printf '\n== %s\n' "$name" >&2
  (time STEP_SKIPS="$report/skips" "$@" 2>&3 3>&-) 3>&2 2>"$report/times" || result=FAILED
  if [[ "$result" == ok && -e "$report/skips" ]]; then result=skipped; fi
  read -r elapsed user system < <(tail -n 1 "$report/times")
  {
    printf '%-8s%s (%d s, %d s of CPU)\n' "$result" "$name" "$elapsed" $((user + system))
    if [[ -e "$report/skips" ]]; then tee -a "${STEP_SKIPS:-/dev/null}" <"$report/skips"; fi
  } | tee -a "$reports/summary" >&2
  [[ "$result" != FAILED ]] && rm -r "$report"
}

# skip REASON: marks the current step, and each step around it, as not run completely.
skip() { echo "          $1" >>"$STEP_SKIPS"; }

# Adds the start of its input to the summaries of a step that is about to fail. A long log buries the failures.
summarize_failures() { sed -n '1,12s/^/          /p' | cut -c 1-240 >>"$STEP_SKIPS"; }

# if_installed PROGRAM COMMAND...: runs the command, or skips the current step.
if_installed() {
  if command -v "$1" >/dev/null; then "${@:2}"; else skip "needs ${1##*/}"; fi
}

# beside COMMAND...: runs the command in the background, and prints its output in one piece when it ends.
beside() {
  local job
  job=$(mktemp -d "$reports/open.XXXXXX") || exit
  {
    "$@" &>"$job/log"
    local status=$?
    cat "$job/log" && rm "$job/log" && ((status == 0)) && rmdir "$job"
  } &
}

# when_idle COMMAND...: gives the command only the CPU time that the other steps leave unused.
when_idle() (
  renice -n 19 -p "$BASHPID" >/dev/null
  "$@"
)

# Background jobs ignore Ctrl-C, so they would outlive an interrupted run.
end_descendants() {
  local child
  for child in $(pgrep -P "$1"); do
    kill -STOP "$child" && end_descendants "$child"
    kill -TERM "$child" && kill -CONT "$child"
  done 2>/dev/null
}

# Waits for the background steps, prints the summary and exits, with status 1 if a step failed.
finish() {
  wait
  printf '\n== summary of %s (%d s)\n' "$0" "$SECONDS" >&2
  cat "$reports/summary" >&2
  if compgen -G "$reports/open.*" >/dev/null; then exit 1; fi
  exit 0
}
