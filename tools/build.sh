# shellcheck shell=bash
# Builds the checkout. Sourced after common.sh. The poms describe the build; it has three kinds, which
# the modules' own build.sh scripts read from SLUICE_BUILD. Without one, they make and check everything.
#   local    what runs on this machine (./sluice)
#   tested   also the tools of tests and benchmarks, and the dashboard's type check (./dev test)
#   whole    those tools, and the BPF programs for the other processor (./dev build)
: "${root:?}"
. "$root/tools/packages.sh"
. "$root/tools/version.sh"
. "$root/forwarding/plane-xdp/src/main/bpf/compiler.sh"

# Whether we may build here; else says who may.
demand_writable() {
  local place owner
  owner=$(checkout_owner)
  [ "$owner" = root ] || owner="$owner or root"
  for place in "$root" "$root/.build" "$root/.build/lock"; do
    if [ -e "$place" ] && [ ! -w "$place" ]; then
      die "$1, and $(id -un) may not write to $place: let $owner run '$root/dev build'"
    fi
  done
}

# Chooses the compiler, and allows one build at a time: holds the lock until descriptor 8 is closed.
lock_build() {
  # A mistake in CLANG is reported before the wait.
  choose_compiler || die "$(explain_missing_compiler)"
  as_owner mkdir -p "$root/.build"
  as_owner touch "$root/.build/lock"
  exec 8<"$root/.build/lock"
  flock -n 8 && return
  say "waiting for another build of this checkout, or for its start caches ..."
  flock 8
}

# Has the next build made again for the dashboard's sake, where it can have one by now.
want_dashboard() {
  if find_build && ! has_dashboard && has_node; then
    rm -f "$root/.build/stamp"
  fi
}

# has_build KIND: whether what ./sluice runs is up to date, has all that this kind builds, and comes from the
# compiler that a build would choose now.
has_build() {
  find_build && build_is_fresh && { [ "$1" != whole ] || [ -e "$app/whole" ]; } &&
    choose_compiler && [ -e "$app/clang-$clang_version" ]
}

# build_if_stale local|whole: builds what ./sluice runs, unless it is up to date.
build_if_stale() {
  has_build "$1" && return
  demand_writable "this checkout has no build of its present sources"
  provide build
  lock_build
  has_build "$1" || build "$1" package -Dunchecked -Dmaven.test.skip=true -pl app/cli -am
  exec 8<&-
}

# Passes on a line for each module that Maven begins.
show_progress() {
  sed -unE 's|^\[INFO\] Building sluice-([a-z-]+) .* (\[[0-9]+/[0-9]+\])$|sluice:   \2 \1|p
    s|^\[INFO\] --- .*:exec \(bpf\) .*|sluice:   the BPF programs, which can take longer than all modules|p' >&2
}

# logged_maven LOG WORD...
logged_maven() {
  (cd "$root" && as_owner mvn -B -ntp "${@:2}") 2>&1 8<&- | tee "$1" | show_progress
  return "${PIPESTATUS[0]}"
}

# compile LOG WORD...: runs Maven, with BPF and the dashboard beside it from the start.
compile() {
  local script jobs=() status=0
  for script in "$root"/*/*/src/main/*/build.sh; do
    # Maven runs them again when it reaches their module, and reports their errors.
    as_owner "$script" >/dev/null 2>&1 8<&- &
    jobs+=($!)
  done
  logged_maven "$@" -T 2 || status=1
  wait "${jobs[@]}" || true
  return $status
}

# show_errors LOG: those of a failed build.
show_errors() {
  grep -E '^\[ERROR\]|^\[WARNING\] .*\.java|error( TS[0-9]+)?:|dev setup|npm could not' "$1" | head -30 >&2
  ! grep -q spotless:apply "$1" || say "'$root/dev fmt' formats the sources"
}

# build KIND MAVEN-WORD...
build() {
  local kind=$1 log=$root/.build/build.log begun=$SECONDS status=0
  say "building (the first time takes a few minutes, and fetches libraries) ..."
  say "$(describe_compiler)"
  # The list is taken before the build: an edit during it makes the build stale.
  tracked_sources >"$root/.build/sources"
  source_commit >"$root/.build/commit"
  # Else a library's old version stays with the new one.
  rm -rf "$root/app/cli/target/modules" "$root"/*/*/target/plugin
  # These hold the version, and Maven compiles nothing again when only the version has changed.
  find "$root"/*/*/target/classes/module-info.class ! -newer "$root/pom.xml" -delete 2>/dev/null || true
  SLUICE_BUILD=$kind compile "$log" "${@:2}" || status=$?
  if [ $status != 0 ]; then
    restore_ownership
    show_errors "$log"
    die "the build failed; the whole log is in $log"
  fi
  grep 'the dashboard is left out' "$log" >&2 || true
  has_build "$kind" || install_build "$kind"
  restore_ownership
  say "built in $((SECONDS - begun)) s"
}

# install_build KIND: makes the jars that Maven left the build that ./sluice runs.
install_build() {
  local plugin name
  app=$root/.build/app-$(date +%s)
  rm -rf "$app"
  mkdir -p "$app"
  touch "$app/$1" "$app/clang-$clang_version"
  cp "$root/.build/commit" "$app/"
  cp -r "$root/app/cli/target/modules" "$app/modules"
  cp "$root/app/cli/target/sluice-cli.jar" "$app/modules/"
  for plugin in "$root"/*/*/target/plugin; do
    name=${plugin%/target/plugin}
    name=${name##*/}
    [ -d "$plugin" ] || continue
    mkdir -p "$app/plugins/$name"
    cp "$plugin"/*.jar "$plugin/../sluice-$name.jar" "$app/plugins/$name/"
  done
  # Its classes are of Java 5, which no start cache takes: every command would load them again.
  run_tool UpdateClassFormat "$app"/modules/picocli-*.jar >>"$root/.build/build.log" 2>&1 8<&- || true
  record_build none
  cp -p "$root/.build/sources" "$root/.build/stamp"
  rm -f "$root/.build/listed"
  remove_old_builds
  find_build
}

# run_tool NAME WORD...: runs tools/NAME.java.
run_tool() { "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC "$root/tools/$1.java" "${@:2}"; }

# Returns when the build has its start caches, or cannot have them. Without this, the next command makes
# them in the background (renew_caches).
await_caches() {
  flock "$root/.build/lock" true
  if [ ! -e "$app/daemon.aot" ] && [ -w "$app" ]; then
    say "making the start caches ..."
    "$root/tools/train" >/dev/null 2>&1 || true
  fi
  find_build
}

# All but this one, the one before (a start may just have read its name) and those that daemons run.
remove_old_builds() {
  local old olds=("$root"/.build/app-*)
  for old in "${olds[@]:0:$((${#olds[@]} > 2 ? ${#olds[@]} - 2 : 0))}"; do
    # shellcheck disable=SC2062 # The pattern is on stdin, so that grep does not find itself.
    grep -qsaF -f - /proc/[0-9]*/cmdline <<<"$old/" || rm -rf "$old"
  done
}
