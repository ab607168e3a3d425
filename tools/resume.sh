# shellcheck shell=bash
# Lets ./dev it continue an interrupted run (docs/development/build.md#run-everything). Sourced by tests.sh.
: "${root:?}"

# Exists from the beginning of a run to its report.
unfinished=$root/.build/unfinished-run

# Set by begin_or_continue: whether this run records its progress, and whether it continues another.
resumable='' continued=''

# fingerprint WORD...: of the sources and these words. Fails outside a git checkout.
fingerprint() {
  local git=(git -c safe.directory='*')
  "${git[@]}" rev-parse -q --verify HEAD >/dev/null 2>&1 || return 1
  {
    # A stage that is skipped for one user, or outside CI, counts as passed.
    echo "$* $EUID ${CI:-} ${CLANG:-}"
    "${git[@]}" rev-parse 'HEAD^{tree}'
    "${git[@]}" diff --binary HEAD
    "${git[@]}" ls-files --others --exclude-standard | while IFS= read -r file; do
      echo "$file"
      cat -- "$file" 2>/dev/null || true
    done
  } | "${git[@]}" hash-object --stdin
}

# begin_or_continue WORD...: continues only a run of the same sources with the same words, and sets seed to the run's.
begin_or_continue() {
  local now
  now=$(fingerprint "$@") || now=$$-$RANDOM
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

# Whether a JVM of the interrupted run had crashed, which leaves no report.
maven_had_failed() { grep -q 'BUILD FAILURE' "$unfinished/log"; }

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
