# shellcheck shell=bash
# Runs tests for ./dev, in the checkout's top folder. Sourced after build.sh. Needs $words: those of ./dev.
: "${root:?}"
declare -a words

# Each ./dev test runs one in so many of the long tests.
long_shares=12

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

# Becomes root where that is possible, and installs the programs that tests start.
prepare_machine() {
  if is_root || ask_sudo "'dev ${words[0]}'" "$root/dev" "${words[@]}"; then
    provide build dashboard test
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
  flock -n 7 || die "tests are already running in this checkout: wait for them, or use another clone"
}

# The tests tagged 'long', as Surefire names them: path/Class, or path/Class#method. One that this misses
# is not excluded, so it runs every time.
long_tests() {
  find ./*/*/src/test/java -name '*Test.java' -exec awk '
    FNR == 1 { class = FILENAME; sub(".*/src/test/java/", "", class); sub("[.]java$", "", class) }
    /^@Tag\("long"\)/ { print class }
    /^  @Tag\("long"\)/ { tagged = 1 }
    tagged && /^  void / { sub("[(].*", "", $2); print class "#" $2; tagged = 0 }' {} + | LC_ALL=C sort
}

# choose_long_tests FILE: prints this commit's share of the long tests, and lists the others in FILE.
# Consecutive commits take consecutive shares.
choose_long_tests() {
  local share test i=0 git=(git -c safe.directory='*')
  case $("${git[@]}" rev-parse --is-shallow-repository 2>/dev/null) in
    false) share=$("${git[@]}" rev-list --count HEAD) ;;
    true) share=$((16#$("${git[@]}" rev-parse --short=7 HEAD))) ;;
    *) share=0 ;;
  esac
  share=$((share % long_shares))
  echo "the long tests of this commit, share $((share + 1)) of $long_shares:"
  : >"$1"
  while read -r test; do
    if ((i++ % long_shares == share)); then echo "  ${test##*/}"; else echo "$test" >>"$1"; fi
  done < <(long_tests)
}

# Failed tests do not stop Maven, so that all modules are tested: the report decides.
maven_tests() {
  SLUICE_BUILD=whole mvn -B -ntp package -Dunchecked --fail-at-end -Dmaven.test.failure.ignore=true "$@" 7<&-
}

# run_stage NAME MODULES-AT-A-TIME OPTION...: tests the modules whose pom has skipTests=${skip.NAME}.
run_stage() {
  local stage skips=() begun=$SECONDS status=0
  for stage in shared timed exclusive; do
    [ "$stage" = "$1" ] || skips+=("-Dskip.$stage=true")
  done
  maven_tests -Pcompiled -T "$2" "${skips[@]}" "${@:3}" || status=$?
  notes+=("stage $1: $((SECONDS - begun)) s")
  [ $status = 0 ] || notes+=("FAILED Maven itself, in stage $1: see its errors above")
  return $status
}

# VLANs, bonds and emulated cards under Debian's kernel, which the machine's own may lack. The guest's
# clock follows its instructions, so other tests may run beside it.
run_guest() {
  local begun=$SECONDS status=0
  if [ "$HOSTTYPE" != x86_64 ] || ! is_root || ! grep -qx ID=debian /etc/os-release; then
    echo "stage guest: skipped, as it needs root on Debian for x86-64"
    [ "${CI:-}" != true ]
    return
  fi
  packaging/trial/kernel --only quick 13 7<&- || status=$?
  echo "stage guest: $((SECONDS - begun)) s"
  [ $status = 0 ] || echo "FAILED stage guest: './dev dist kernel --only quick 13' repeats it"
  return $status
}

report_tests() {
  # Debian's Maven ends with escape codes on an unfinished line.
  echo
  run_tool TestReport "$root"
}

# run_suite VERB OPTION...
run_suite() {
  local verb=$1 status=0 notes=() guest
  shift
  prepare_machine
  lock_tests
  if [ "$verb" = test ]; then
    notes+=("$(choose_long_tests .build/excluded-tests)")
    say "${notes[0]}"
    set -- -DexcludedGroups=none "-Dsurefire.excludesFile=$root/.build/excluded-tests" "$@"
  fi
  [ "$verb" = golden ] || fetch_test_tools &
  build_checked
  # Scenarios start the packed archive, too. Else the first of them would pack it while others run.
  [ "$verb" = golden ] || tools/dist archive >/dev/null 2>&1 &
  await_caches
  wait
  notes+=("set-up, build and static checks: $SECONDS s")
  rm -rf ./*/*/target/surefire-reports
  { [ "$verb" = golden ] || run_guest; } >.build/guest.log 2>&1 &
  guest=$!
  run_stage timed 2 "$@" || status=1
  run_stage shared 3 "$@" || status=1
  wait $guest || status=1
  run_stage exclusive 1 "$@" || status=1
  cat .build/guest.log
  printf '%s\n' "${notes[@]}"
  report_tests || status=1
  return $status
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

# run_selected NAME OPTION...
run_selected() {
  local module selected pattern
  select_tests "$1"
  shift
  # A test that is asked for by name runs, even if it is long.
  [ -z "$pattern" ] || set -- "-Dtest=$pattern" -DexcludedGroups=none "$@"
  # Modules whose tests start no program need neither root nor peers.
  if grep -rqE 'new ProcessBuilder|dev\.sluice\.lab|"netns"' "$module/src/test"; then
    prepare_machine
  else
    provide build
  fi
  lock_tests
  case $module in */scenarios | */plane-xdp) fetch_test_tools || true ;; esac
  # The scenarios start ./sluice.
  if [ "$module" = testing/scenarios ]; then
    build_if_stale whole
    await_caches
  fi
  say "building and testing ${pattern:-$module}, without static checks ..."
  rm -rf ./*/*/target/surefire-reports
  maven_tests -q -T 2 -pl "$module" -am "-Dselected=$selected" "$@" || die "Maven failed: see its errors above"
  report_tests
}

# run_tests VERB [NAME] [MAVEN-OPTION...]
run_tests() {
  local verb=$1 word names=() options=()
  for word in "${@:2}"; do
    case $word in -*) options+=("$word") ;; *) names+=("$word") ;; esac
  done
  trap restore_ownership EXIT
  case ${#names[@]} in
    0) run_suite "$verb" "${options[@]}" ;;
    1) run_selected "${names[0]}" "${options[@]}" ;;
    *) die "'dev $verb' takes one module or test class, not '${names[*]}'" ;;
  esac
}
