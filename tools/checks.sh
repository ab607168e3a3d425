# shellcheck shell=bash
# The static checks: Error Prone, NullAway and the format for Java, and tools/lint for scripts. Sourced after build.sh.
: "${root:?}"

# Stands before a command that is to get only the CPU time that the others leave.
# Where the kernel schedules by groups, a priority ranks a process only within its own: sched(7).
# shellcheck disable=SC2016 # The inner shell expands it.
lowest_priority=(setsid -w nice -n 19 chrt --idle 0 sh -c 'echo 19 >/proc/self/autogroup; exec "$@"' sh)

# The files that differ from main, committed or not. Without any, those of the last commit, unless origin/main
# has it: then CI has checked them.
changed_files() {
  local base published=1 git=(git -c safe.directory='*' -C "$root")
  {
    base=$("${git[@]}" merge-base HEAD origin/main) || published=''
    [ -n "$published" ] || base=$("${git[@]}" merge-base HEAD main) || base=HEAD
    [ -n "$published" ] || ! "${git[@]}" diff --quiet "$base" -- || base=HEAD~
    "${git[@]}" diff --name-only --diff-filter=d "$base" -- || true
    "${git[@]}" ls-files --others --exclude-standard || true
  } 2>/dev/null
}

changed_sources() { changed_files | grep -E '^[^/]+/[^/]+/src/[^/]+/java/.*[.]java$' || true; }

# Runs tools/lint on the changed files that may be scripts. It installs the linters only if there are such files.
lint_changed_scripts() {
  local scripts status=0
  mapfile -t scripts < <(changed_files | grep -E '(^|/)[^./]+$|[.](sh|py|[mc]?js)$' | grep -vxFf tools/lint-exempt)
  [ ${#scripts[@]} != 0 ] || return 0
  ! is_root || provide lint
  tools/lint "${scripts[@]}" >&2 || status=$?
  # With 77, it has named a linter that this machine lacks.
  [ $status = 0 ] || [ $status = 77 ] || die "tools/lint has findings in the changed scripts"
}

# A regular expression for the paths of the files whose names are on standard input.
any_name() { echo ".*/($(sed 's/[.]java$//' | sort -u | paste -sd '|'))[.]java"; }

# build_tests [FILE...]: builds every module with its tests, and checks these files.
build_tests() {
  local pom module modules=() others
  lock_build
  if [ $# = 0 ]; then
    build tested package -DskipTests -Dunchecked
  else
    for pom in */*/pom.xml; do
      module=${pom%/pom.xml}
      if [[ " $*" == *" $module/"* ]]; then
        modules+=("$module")
        # Maven does not know whether a class was compiled with the checks.
        rm -f "$module/target/unchanged"
        find "$module"/target/{classes,test-classes} -name '*.class' -delete 2>/dev/null || true
      else
        as_owner mkdir -p "$module/target"
        as_owner touch "$module/target/unchanged"
      fi
    done
    # Error Prone takes only the files to leave out.
    others=$(find "${modules[@]}" -name '*.java' -printf '%f\n' | grep -vxF "$(printf '%s\n' "${@##*/}")" | any_name)
    # In a shell of its own, which a failed build ends.
    (
      trap 'rm -f ./*/*/target/unchanged' EXIT
      build tested verify -DskipTests "-Derrorprone.unchanged=$others" "-DspotlessFiles=$(printf '%s\n' "${@##*/}" | any_name)"
    )
    find_build
  fi
  exec 8<&-
}

# Checks all files, with the CPU time that the tests leave. It compiles a copy, as they use the classes.
# It needs a shell of its own, which deletes the copy at its end.
check_all() {
  local copy log=$root/.build/checks.log status=0
  copy=$(as_owner mktemp -d) || return
  # shellcheck disable=SC2064 # The variable is gone when the shell exits.
  trap "rm -rf ${copy@Q}" EXIT
  as_owner cp -r --parents pom.xml .mvn ./*/*/pom.xml ./*/*/src "$copy" || return
  # The copy has no tools/, so SLUICE_BUILD must turn off the profile plain-maven.
  (cd "$copy" && SLUICE_BUILD=whole as_owner "${lowest_priority[@]}" \
    mvn -B -ntp -T 2 --fail-at-end verify -DskipTests -Dexec.skip -Dmdep.skip) >"$log" 2>&1 || status=$?
  sed -i "s|$copy|$root|g" "$log"
  [ $status = 0 ] || show_errors "$log"
  return $status
}
