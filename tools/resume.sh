# shellcheck shell=bash
# Lets ./dev it continue an interrupted run (docs/development/build.md#run-everything). Sourced by tests.sh.
: "${root:?}"

# Exists from the beginning of a run to its report.
unfinished=$root/.build/unfinished-run

# Set by begin_or_continue: whether this run records its progress, and whether it continues another.
resumable='' continued=''

# fingerprint WORD...: prints a checksum of the sources and these words. It ignores untracked files in the top folder,
# such as nohup.out. Fails outside a git checkout.
fingerprint() {
  local git=(git -c safe.directory='*') file
  "${git[@]}" rev-parse -q --verify HEAD >/dev/null 2>&1 || return 1
  {
    # A stage that is skipped for one user, or outside CI, counts as passed.
    echo "$* $EUID ${CI:-} ${CLANG:-}"
    { "${git[@]}" ls-files -z && "${git[@]}" ls-files -z --others --exclude-standard -- '*/*'; } | sort -z |
      while IFS= read -rd '' file; do [ ! -f "$file" ] || printf '%s\0' "$file"; done | xargs -0r cksum
  } | cksum
}

# begin_or_continue WORD...: continues only a run of the same sources with the same words, and sets seed to the run's.
begin_or_continue() {
  local now
  if ! now=$(fingerprint "$@"); then
    say "this run cannot be continued after an interruption, because that needs a git checkout"
    rm -rf "$unfinished"
    now=none
  fi
  resumable=1
  if [ "$(cat "$unfinished/fingerprint" 2>/dev/null)" = "$now" ]; then
    continued=1
    say "continuing the interrupted run; to begin again, delete $unfinished"
  else
    [ ! -e "$unfinished" ] || say "the sources or the arguments differ from those of the interrupted run: beginning again"
    rm -rf "$unfinished" ./*/*/target/it-reports
    mkdir -p "$unfinished"
    echo $((RANDOM << 15 | RANDOM)) >"$unfinished/seed"
    : >"$unfinished/log"
    : >"$unfinished/failures"
    echo "$now" >"$unfinished/fingerprint"
  fi
  # shellcheck disable=SC2034 # It is the result.
  seed=$(<"$unfinished/seed")
}

# Prints the classes that have finished, as Surefire names them. A failed one is among them: it is not retried.
# Ctrl-C ends the log at once, but the labs some seconds later, so only a report that the log has announced counts.
finished_classes() {
  local report class
  for report in ./*/*/target/it-reports/TEST-*.xml; do
    [ -e "$report" ] || continue
    class=${report##*/TEST-} class=${class%.xml}
    if [[ $(tail -c 20 "$report") == *'</testsuite>'* ]] && grep -qE "Tests run: .* in ${class%%\$*}\$" "$unfinished/log"; then
      echo "${class//.//}.java"
    else
      rm "$report"
    fi
  done
}

# add_failure TEXT: of a stage that has no reports. It remains a failure after an interruption.
add_failure() {
  failures+=("$1")
  [ -z "$resumable" ] || echo "before the interruption, $1" >>"$unfinished/failures"
}

# Adds the failures of the interrupted run that no report shows, such as a JVM that has crashed.
restore_failures() {
  mapfile -t -O ${#failures[@]} failures <"$unfinished/failures"
  cp "$unfinished/log" .build/interrupted.log
  ! grep -q 'BUILD FAILURE' "$unfinished/log" ||
    failures+=("before the interruption, Maven itself: see $root/.build/interrupted.log")
}

# once NAME COMMAND...: runs a stage that has no reports, unless it has passed before the interruption.
once() {
  if [ -n "$continued" ] && [ -e "$unfinished/$1" ]; then
    say "stage $1 has passed before the interruption"
    return
  fi
  "${@:2}" || return
  [ -z "$resumable" ] || touch "$unfinished/$1"
}

end_resumable_run() { [ -z "$resumable" ] || rm -rf "$unfinished"; }
