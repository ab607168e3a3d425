# What ./sluice and ./dev share. Sourced, never run. Needs $root: the checkout.

say() { printf 'sluice: %s\n' "$*" >&2; }
die() { say "$*"; exit 1; }

# Sets JAVA_HOME to a JDK 25 or later: JAVA_HOME, the one that the build was made with, then java on
# PATH, the usual folders, and last the one that tools/jdk fetched. The first two start no process.
locate_jdk() {
  local home
  for home in "${JAVA_HOME:-}" "${built_with:-}"; do
    is_jdk25 "$home" && { export JAVA_HOME=$home; return; }
  done
  while IFS= read -r home; do
    is_jdk25 "$home" && { export JAVA_HOME=$home; return; }
  done <<<"$(jdk_places)"
  return 1
}

# Prints the folders that may hold a JDK, in the order of preference.
jdk_places() {
  printf '%s\n' "$(java_on_path)" /usr/lib/jvm/*25* /usr/lib/jvm/* /opt/*jdk*25* /opt/java/* \
    "${HOME:-/nonexistent}"/.sdkman/candidates/java/25* "$root/.build/jdk"
}

# Prints the version of the JDK or runtime in this folder, such as 25.0.2.
java_version_in() { sed -n 's/^JAVA_VERSION="\(.*\)"$/\1/p' "$1/release"; }

# Prints the day on which the JDK in this folder was released, such as 2026-01-20.
java_date_in() { sed -n 's/^JAVA_VERSION_DATE="\(.*\)"$/\1/p' "$1/release"; }

# explain_old_java VERSION DATE: prints why a package should not bundle this Java, or nothing if it is current.
# OpenJDK publishes security fixes every quarter.
explain_old_java() {
  local max_days=100
  if [ -z "$2" ]; then
    echo "Java $1 does not state when it was released, so it may lack security fixes"
  elif (($(date -ud "$2" +%s) < $(date -ud "$(date -u +%F) - $max_days days" +%s))); then
    echo "Java $1 was released on $2, more than $max_days days ago, so it probably lacks security fixes"
  fi
}

find_jdk() { locate_jdk || die "no JDK 25 found: run '$root/dev setup', or install one and set JAVA_HOME to it"; }

java_on_path() {
  local java
  java=$(command -v java) || return 0
  java=$(readlink -f "$java")
  printf '%s' "${java%/bin/java}"
}

# Also sets jdk_version, the exact build.
is_jdk25() {
  local line fits=1
  [ -n "$1" ] && [ -r "$1/release" ] && [ -x "$1/bin/java" ] && [ -x "$1/bin/javac" ] || return 1
  while IFS= read -r line; do
    case $line in
      JAVA_VERSION=\"2[5-9]* | JAVA_VERSION=\"[3-9][0-9]*) fits=0 ;;
      JAVA_RUNTIME_VERSION=*) jdk_version=${line#*=} ;;
    esac
  done <"$1/release"
  return $fits
}

is_root() { [ "$EUID" = 0 ]; }

# Whether sudo makes us root. It may ask for a password only where somebody can type it.
may_sudo() {
  sudo -n true 2>/dev/null && return
  [ -t 0 ] && sudo true
}

# Starts the command again as root, with what finds the JDK and Maven, which sudo would drop.
exec_sudo() {
  local name kept=
  # The addresses of proxies and mirrors can hold passwords, and every user can read a command line.
  for name in $(compgen -e); do
    case ${name,,} in *_proxy | conda_channel_alias) kept+=,$name ;; esac
  done
  exec sudo ${kept:+"--preserve-env=${kept#,}"} -- env SLUICE_SUDO=1 PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin" \
    ${JAVA_HOME:+"JAVA_HOME=$JAVA_HOME"} ${CI:+"CI=$CI"} ${CLANG:+"CLANG=$CLANG"} "$@"
}

# Goes on as root, by sudo where we are not; fails where that is not to be had. Says which.
ask_sudo() {
  if command -v sudo >/dev/null && [ -z "${SLUICE_SUDO:-}" ]; then
    say "$1 needs root: asking sudo"
    shift
    ! may_sudo || exec_sudo "$@"
  fi
  return 1
}

demand_root() {
  is_root || ask_sudo "'${1##*/} ${2:-}'" "$@" ||
    die "'${1##*/} ${2:-}' needs root, and $(id -un) gets no sudo here: become root (su -) and call '$*' again"
}

# Who should own what a build leaves: the owner of the checkout, when root works in another's tree.
checkout_owner() { stat -c %U "$root"; }

# Runs a command as the owner of the checkout.
as_owner() {
  local owner
  owner=$(checkout_owner)
  if is_root && [ "$owner" != root ] && [ "$owner" != UNKNOWN ]; then
    runuser -u "$owner" -- env HOME="$(getent passwd "$owner" | cut -d: -f6)" JAVA_HOME="$JAVA_HOME" PATH="$PATH" "$@"
  else
    "$@"
  fi
}

# Gives back to the checkout's owner what root left in it.
restore_ownership() {
  local owner
  owner=$(checkout_owner)
  if is_root && [ "$owner" != root ] && [ "$owner" != UNKNOWN ]; then
    find "$root" -xdev -user root -exec chown -h "$owner:" {} +
  fi
}

# What the build depends on: tracked sources of the daemon, a path a line.
tracked_sources() {
  if [ -e "$root/.git" ] && command -v git >/dev/null; then
    # Without those deleted but not yet staged, or no build would ever be fresh.
    git -c safe.directory='*' -C "$root" ls-files -- pom.xml '*/pom.xml' '*/src/main/*' .mvn |
      while IFS= read -r file; do [ ! -e "$root/$file" ] || echo "$file"; done
  else
    (cd "$root" && find pom.xml .mvn ./*/*/pom.xml ./*/*/src/main -type f | LC_ALL=C sort)
  fi
}

# Each build lies in a folder of its own, .build/app-N: neither a running daemon nor the next start
# sees a later build before it is whole. .build/app names the folder and the JDK of its start caches.

# Sets root to its full name, app to the build that runs and built_with, built_version to its JDK;
# moved when the checkout lay elsewhere. Fails when there is no build. Starts no process unless moved.
find_build() {
  moved= app= built_with= built_version=
  { read -r app && read -r built_with && read -r built_version; } 2>/dev/null <"$root/.build/app" || app=
  if [ -n "$app" ] && [ "$root/.build/${app##*/}" -ef "$app" ]; then
    root=${app%/.build/*}
    return
  fi
  root=$(cd "$root" && pwd -P)
  [ -n "$app" ] || return 1
  moved=1
  app=$root/.build/${app##*/}
  [ -d "$app/modules" ]
}

# Whether no source changed since the build. This stands before every command: it starts a process
# only after git's index changed, or where there is none.
build_is_fresh() {
  local stamp=$root/.build/stamp listed=$root/.build/listed index=$root/.git/index files file
  [ -e "$stamp" ] && [ -d "${app:-}" ] || return 1
  mapfile -t files <"$stamp"
  for file in "${files[@]}"; do
    [[ -e $root/$file && ! $root/$file -nt $stamp ]] || return 1
  done
  if [ -f "$root/.git" ]; then
    # A worktree: its index lies with the main checkout.
    read -r _ index <"$root/.git"
    case $index in /*) ;; *) index=$root/$index ;; esac
    index=$index/index
  fi
  if [ ! -e "$index" ] || [ ! -e "$listed" ] || [ "$index" -nt "$listed" ]; then
    tracked_sources | cmp -s - "$stamp" || return 1
    { : >"$listed"; } 2>/dev/null || true
  fi
}

# Whether the build that runs has the dashboard, which only Node.js can make.
has_dashboard() { grep -qs dev/sluice/http/page/index.html "${app:-}"/modules/sluice-http-*.jar; }

# record_build VERSION: from here on, starts use $app. VERSION is that of the JDK of its start caches.
record_build() {
  printf '%s\n' "$app" "$JAVA_HOME" "$1" >"$root/.build/app.new"
  mv "$root/.build/app.new" "$root/.build/app"
}

# Makes the start caches where a build has none yet, or they do not fit: the checkout was moved, or
# its JDK is another. Behind the command's back: it neither waits nor hears of it.
renew_caches() {
  [ -n "$moved" ] || [ ! -x "$built_with/bin/java" ] ||
    { [ "$JAVA_HOME" = "$built_with" ] && [ "$jdk_version" != "$built_version" ]; } || return 0
  [ -w "$app" ] && [ -w "$root/.build/lock" ] || return 0
  # Where the kernel schedules by groups, 'nice' ranks a process only within its own: sched(7).
  (setsid nice -n 19 sh -c 'echo 19 >/proc/self/autogroup; exec "$0"' "$root/tools/train" </dev/null >/dev/null 2>&1 &)
}

# The packages should run on the glibc of RHEL 8.
oldest_glibc=2.28

# The version of this checkout.
revision() { sed -n 's|.*<revision>\(.*\)</revision>.*|\1|p' "$root/pom.xml"; }

has_program() { PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin command -v "$1" >/dev/null; }
