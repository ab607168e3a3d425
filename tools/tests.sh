# shellcheck shell=bash
# Runs tests for ./dev, in the checkout's top folder. Sourced after checks.sh. Needs $words: those of ./dev.
: "${root:?}"
declare -a words lowest_priority
. "$root/tools/resume.sh"

# The second tier builds and loads the BPF programs with the oldest tested clang, and with Debian 13's.
rest_clangs='14 19'

# A tier fails if it needs more than these. Unlike its time, they do not depend on the machine's speed.
daemon_limit=26
program_limit=750
rest_daemon_limit=300

test_log=$root/.build/test.log
tally=$root/.build/tally

# The folder of the reports in each module's target.
reports=surefire-reports

# What stands before Maven's command. A stage may set it.
priority=()

# Fetches the programs that Debian 12 lacks. Fails if one is missing afterwards.
fetch_test_tools() {
  local tool status=0
  for tool in herd7 moto kubernetes; do
    "$root/tools/$tool" && continue
    say "$tool could not be fetched: the tests that need it are skipped, which fails a run with CI=true"
    status=1
  done
  return $status
}

# prepare_machine [PURPOSE...]: becomes root where that is possible, and installs the programs that the first tier
# starts, and the packages of these further purposes.
prepare_machine() {
  if is_root || ask_sudo "'dev ${words[0]}'" "$root/dev" "${words[@]}"; then
    provide build dashboard test "$@"
  else
    say "$(id -un) gets no sudo here: tests that need namespaces or BPF are skipped; './dev ${words[0]}' as root runs them"
    provide build
  fi
  want_dashboard
}

# One run at a time: a second one would replace the classes and the reports of the first.
lock_tests() {
  [ -w . ] || die "tests write into the checkout, which $(id -un) may not: use a clone of your own"
  as_owner mkdir -p .build
  as_owner touch .build/test-lock
  exec 7<.build/test-lock
  flock -n 7 || die "tests are already running in this checkout ('fuser .build/test-lock' names the processes): wait for them, or use another clone"
}

# Deletes the reports of the last run, except those of ./dev it. From here on, TestCostCounter.java counts the
# daemons and the loaded programs.
begin_run() {
  rm -rf ./*/*/target/surefire-reports
  : >"$test_log"
  : >"$tally"
  export SLUICE_TALLY=$tally
}

# show_tests MODULE...: passes on a line for each of these that Maven begins to test, and for each failed class.
show_tests() {
  local IFS='|'
  if [ -n "$verbose" ]; then
    cat
  else
    sed -unE "s/^\[INFO\] --- .*:test \(default-test\) @ sluice-($*) .*/sluice:   testing \1/p
      s/^\[ERROR\] Tests run: .* <<< .* in (.*)/sluice:   FAILED \1/p" >&2
  fi
}

# maven_tests MODULES OPTION...: failed tests do not stop Maven, so that all modules are tested. The report decides.
maven_tests() {
  local modules
  read -ra modules <<<"$1"
  # The commands under test word their advice differently for a user of sudo.
  SUDO_UID=0 SLUICE_BUILD=whole "${priority[@]}" mvn -B -ntp package -Dunchecked --fail-at-end \
    -Dmaven.test.failure.ignore=true "-Dsluice.reports=$reports" "${@:2}" 2>&1 7<&- |
    tee -a "$test_log" ${resumable:+"$unfinished/log"} |
    show_tests "${modules[@]}"
  return "${PIPESTATUS[0]}"
}

# stage_modules NAME: those whose pom has skipTests=${skip.NAME}. The default is 'shared'.
stage_modules() {
  if [ "$1" = shared ]; then grep -L '<skipTests>' ./*/*/pom.xml; else grep -lF "{skip.$1}" ./*/*/pom.xml; fi |
    awk -F/ '{ printf "%s ", $3 }'
}

# run_stage NAME MODULES-AT-A-TIME OPTION...
run_stage() {
  local stage skips=()
  for stage in timed shared computing idle exclusive; do
    [ "$stage" = "$1" ] || skips+=("-Dskip.$stage=true")
  done
  say "stage $1, after $SECONDS s"
  maven_tests "$(stage_modules "$1")" -Pcompiled -T "$2" "${skips[@]}" "${@:3}" && return
  tail -n 40 "$test_log" >&2
  failures+=("Maven itself, in stage $1: see $test_log")
}

# start_stage NAME OPTION...: runs a stage in the background, two modules at a time. Its process is $!.
start_stage() {
  (
    before=${#failures[@]}
    renice -n 5 $BASHPID >/dev/null || true
    [ "$1" != idle ] || priority=("${lowest_priority[@]}")
    run_stage "$1" 2 "${@:2}"
    [ ${#failures[@]} = "$before" ]
  ) &
}

# await_stage NAME PID
await_stage() { wait "$2" || failures+=("Maven itself, in stage $1: see $test_log"); }

# Maven tests a module only after those that it needs, which mostly wait. A second one need not.
run_shared() {
  local computing
  start_stage computing "$@"
  computing=$!
  run_stage shared 3 "$@"
  await_stage computing $computing
}

# The long tests whose source or module has changed. They run after the others, so that those meet the same load in every run.
run_changed_long_tests() {
  local test tests reports=$reports/long
  tests=$(tools/long-tests choose 2>.build/long-tests.log) || failures+=("tools/long-tests choose")
  [ -n "$tests" ] || return 0
  say "stage long, after $SECONDS s"
  maven_tests none -Pcompiled "-Dtest=${tests//$'\n'/,}" -Dsurefire.failIfNoSpecifiedTests=false \
    -DexcludedGroups=none "$@" || {
    tail -n 40 "$test_log" >&2
    failures+=("Maven itself, in stage long: see $test_log")
  }
  for test in $tests; do
    test=${test%#*}
    compgen -G "./*/*/target/$reports/TEST-${test//\//.}*.xml" >/dev/null || failures+=("$test has no report")
  done
}

# VLANs, bonds and emulated cards under Debian's kernel, which the machine's own may lack. The guest's
# clock follows its instructions, so other tests may run beside it.
run_guest() {
  if [ "$HOSTTYPE" != x86_64 ] || ! grep -qx ID=debian /etc/os-release; then
    say "stage guest: skipped, as it needs Debian for x86-64"
    return 0
  elif ! is_root; then
    say "stage guest: skipped, as it needs root"
    [ "${CI:-}" != true ]
    return
  fi
  packaging/trial/kernel --only quick 13 >.build/guest.log 2>&1 && say "stage guest has passed" && return
  cat .build/guest.log >&2
  return 1
}

run_compilers() {
  if ! is_root; then
    say "stage compilers: skipped, as it needs root"
    [ "${CI:-}" != true ]
    return
  fi
  say "stage compilers, after $SECONDS s"
  # shellcheck disable=SC2086 # The versions are words.
  "${lowest_priority[@]}" env -u SLUICE_TALLY tools/compilers --only load $rest_clangs >.build/compilers.log 2>&1 &&
    say "stage compilers has passed" && return
  local status=$?
  cat .build/compilers.log >&2
  [[ $status = 3 && ${CI:-} != true ]]
}

count() { grep -cx "$1" "$tally" || true; }

# The CPU time of the processes that this shell has waited for, with their children: proc_pid_stat(5).
cpu_seconds() { sed 's/.*) //' /proc/$$/stat | awk '{ print int(($14 + $15) / 100) }'; }

report_tests() {
  local status=0
  SLUICE_REPORTS=$reports run_tool TestReport "$root" \
    "$SECONDS s, $(cpu_seconds) CPU seconds, $(count daemon) daemon starts, $(count program) program loads" \
    "${failures[@]}" || status=$?
  # A higher status is that of a signal.
  [ $status -gt 1 ] || end_resumable_run
  return $status
}

# Before Linux 6.9, a plane loads even the programs that it does not need.
loads_all_programs() {
  local major minor
  IFS=.- read -r major minor _ </proc/sys/kernel/osrelease
  ((major * 100 + minor < 609))
}

# run_first OPTION...: the first tier, or the tests that the options choose of it.
run_first() {
  local changed caches idle
  lint_changed_scripts
  mapfile -t changed < <(changed_sources)
  say "Java files with changes, for the static checks: ${#changed[@]}"
  build_tests "${changed[@]}"
  # Only the scenarios need the start caches, and the first stage leaves a processor idle.
  await_caches 7<&- &
  caches=$!
  begin_run
  set -- '-DexcludedGroups=rest | long' -Djit.rounds=1 "$@"
  run_stage timed 2 "$@"
  start_stage idle "$@"
  idle=$!
  run_shared "$@"
  wait $caches
  run_stage exclusive 1 "$@"
  await_stage idle $idle
  (($(count daemon) <= daemon_limit)) && { loads_all_programs || (($(count program) <= program_limit)); } ||
    failures+=("the limit of $daemon_limit daemon starts and $program_limit program loads: tag a test 'rest', or raise it in tools/tests.sh")
}

# run_rest OPTION...: the tests that the options choose, other compilers and the guest. It begins the static checks
# of all files, for which await_checks waits.
run_rest() {
  local compilers guest idle
  fetch_test_tools &
  build_tests
  # Scenarios start the archive's runtime, too. Else the first of them would link it while others run.
  tools/dist runtime >/dev/null 2>&1 &
  SLUICE_BUILD=whole as_owner forwarding/plane-xdp/src/main/bpf/build.sh
  await_caches
  wait
  begin_run
  once guest run_guest 7<&- &
  guest=$!
  once compilers run_compilers 7<&- &
  compilers=$!
  run_stage timed 2 "$@"
  once checks check_all 7<&- &
  checks=$!
  start_stage idle "$@"
  idle=$!
  run_shared "$@"
  wait $compilers || add_failure "stage compilers: './dev compilers --only load $rest_clangs' repeats it"
  wait $guest || add_failure "stage guest: './dev dist kernel --only quick 13' repeats it"
  run_stage exclusive 1 "$@"
  await_stage idle $idle
}

await_checks() {
  say "the end of the static checks, after $SECONDS s"
  wait "$checks" || failures+=("the static checks: see $root/.build/checks.log")
}

# Adds the options for all long tests, all pairs of routers and a new seed, and leaves out the classes that an
# interrupted run has finished.
add_options_of_it() {
  local seed
  seed=$((RANDOM << 15 | RANDOM))
  [ ${#names[@]} != 0 ] || { begin_or_continue "${options[@]}" && reports=it-reports; }
  if [[ ${options[*]} != *-Dsluice.seed=* ]]; then
    say "property tests add the seed $seed; -Dsluice.seed=$seed repeats it"
    options+=("-Dsluice.seed=$seed")
  fi
  options+=(-DexcludedGroups=none -Dsluice.everyPair=true)
  [ -n "$continued" ] || return 0
  restore_failures
  finished_classes >"$unfinished/classes"
  [ -s "$unfinished/classes" ] || return 0
  say "$(grep -c . "$unfinished/classes") classes have their results already"
  options+=("-Dsurefire.excludesFile=$unfinished/classes")
}

# run_suite VERB OPTION...
run_suite() {
  local verb=$1 checks
  shift
  case $verb in it | rest) prepare_machine lint rest ;; *) prepare_machine ;; esac
  lock_tests
  case $verb in
    golden) run_first "$@" ;;
    test)
      run_first "$@"
      say "this was the first tier; './dev test rest' runs the second"
      ;;
    it)
      add_options_of_it
      run_rest "${options[@]}"
      await_checks
      ;;
    rest)
      run_rest -Dgroups=rest -DexcludedGroups=long "$@"
      say "the second tier has started $(count daemon) of at most $rest_daemon_limit daemons"
      (($(count daemon) <= rest_daemon_limit)) ||
        failures+=("the limit of $rest_daemon_limit daemon starts: let scenarios share their daemons, or raise it in tools/tests.sh")
      run_changed_long_tests "$@"
      await_checks
      cat .build/long-tests.log >&2
      ;;
  esac
  report_tests
}

# select_tests NAME: sets module to the folder with these tests, selected to one of its test files, and
# pattern to what Surefire is to run of it (empty: all).
select_tests() {
  local name=${1%%#*} method pom files=()
  method=${1#"$name"} name=${name%/} name=${name#./} name=${name%.java} pattern=
  for pom in */*/pom.xml; do
    module=${pom%/pom.xml}
    [ "$name$method" = "$module" ] || [ "$name$method" = "${module#*/}" ] || continue
    selected=$(cd "$module" && find src -path 'src/test/*Test.java' -print -quit)
    [ -n "$selected" ] || die "the module $name has no tests of its own; the module 'scenarios' tests it"
    return
  done
  mapfile -t files < <(find ./*/*/src/test/java -ipath "*/${name//.//}.java" | LC_ALL=C sort)
  case ${#files[@]} in
    0) die "there is no module or test class '$name'; name one as in 'director', 'ArchitectureTest' or 'ArchitectureTest#noCycles'" ;;
    1) ;;
    *) die "several test classes are called $name; name one of them:"$'\n'"$(printf '  %s\n' "${files[@]##*/dev/sluice/}" | sed 's/.java$//; s|/|.|g')" ;;
  esac
  module=${files[0]%%/src/test/*} module=${module#./}
  selected=${files[0]#./"$module"/}
  pattern=${selected#src/test/java/} pattern=${pattern%.java}$method
}

# run_selected NAME
run_selected() {
  local module selected pattern sources purposes=()
  select_tests "$1"
  # A test that is asked for by name runs, even if it is long.
  [ -z "$pattern" ] || options=("-Dtest=$pattern" -DexcludedGroups=none "${options[@]}")
  sources=$module/src/test
  [ -z "$pattern" ] || sources=$module/$selected
  ! grep -rqE '@Tag\("(rest|long)"\)' "$sources" || purposes=(lint rest)
  # Modules whose tests start no program need neither root nor peers.
  if grep -rqE 'new ProcessBuilder|dev\.sluice\.lab|"netns"' "$module/src/test"; then
    prepare_machine "${purposes[@]}"
  else
    provide build
  fi
  lock_tests
  [ "$verb" != it ] || add_options_of_it
  case ${purposes[*]}:$module in *rest:*/scenarios | *rest:*/plane-xdp) fetch_test_tools || true ;; esac
  # These start ./sluice.
  if [ "$module" = testing/scenarios ] || [ "$module" = testing/bench ]; then
    build_if_stale tested
    await_caches
  fi
  say "building and testing ${pattern:-$module}, without static checks ..."
  begin_run
  if ! maven_tests "${module#*/}" -T 2 -pl "$module" -am "-Dselected=$selected" "${options[@]}"; then
    show_errors "$test_log"
    die "Maven failed; the whole log is in $test_log"
  fi
  report_tests
}

# end_descendants PID: after an interruption, the stages in the background would go on. Parents end first, so that
# Maven records no failure that the interruption has caused.
end_descendants() {
  local child list found=() children=()
  for list in /proc/"$1"/task/*/children; do
    { read -ra found <"$list" || true; } 2>/dev/null
    children+=("${found[@]}")
    found=()
  done
  [ "$1" = $$ ] || kill "$1" 2>/dev/null || true
  for child in "${children[@]}"; do end_descendants "$child"; done
}

# run_tests VERB [NAME] [MAVEN-OPTION...]
run_tests() {
  local verb=$1 word names=() options=() failures=() verbose=
  for word in "${@:2}"; do
    case $word in --verbose) verbose=1 ;; -*) options+=("$word") ;; *) names+=("$word") ;; esac
  done
  trap 'end_descendants $$; restore_ownership' EXIT
  # A JVM handles Ctrl-C and exits with a status, after which bash would go on to the next stage.
  trap 'exit 130' INT
  case ${#names[@]}:$verb:${names[*]} in
    0:*) run_suite "$verb" "${options[@]}" ;;
    1:test:rest) run_suite rest "${options[@]}" ;;
    1:*) run_selected "${names[0]}" ;;
    *) die "'dev $verb' takes one module or test class, not '${names[*]}'" ;;
  esac
}
