# What ./sluice and ./dev share. Sourced, never run. Needs $root: the checkout.

say() { printf 'sluice: %s\n' "$*" >&2; }
die() { say "$*"; exit 1; }

# Sets JAVA_HOME to a JDK 25 or later: JAVA_HOME, the one that the build was made with, then java on
# PATH, then the usual folders. The first two start no process.
find_jdk() {
  local home
  for home in "${JAVA_HOME:-}" "${built_with:-}"; do
    is_jdk25 "$home" && { export JAVA_HOME=$home; return; }
  done
  for home in "$(java_on_path)" /usr/lib/jvm/*25* /usr/lib/jvm/* /opt/*jdk*25* /opt/java/* \
    "${HOME:-/nonexistent}"/.sdkman/candidates/java/25*; do
    is_jdk25 "$home" && { export JAVA_HOME=$home; return; }
  done
  die "no JDK 25 found: install one (Eclipse Temurin 25, for example) and set JAVA_HOME to it"
}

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
  exec sudo -- env SLUICE_SUDO=1 PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin" \
    ${JAVA_HOME:+"JAVA_HOME=$JAVA_HOME"} "$@"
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
    git -c safe.directory='*' -C "$root" ls-files -- pom.xml '*/pom.xml' '*/src/main/*' .mvn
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

# Whether the build that runs has the dashboard, which only Node.js can make.
has_dashboard() { grep -qs dev/sluice/http/page/index.html "${app:-}"/modules/sluice-http-*.jar; }

# Has the next build made again for the dashboard's sake, where it can have one by now.
want_dashboard() {
  find_build && ! has_dashboard && has_program npm && rm -f "$root/.build/stamp" || true
}

# Builds what ./sluice runs, unless it is up to date. One build at a time.
build_if_stale() {
  find_build && build_is_fresh && return
  demand_writable "this checkout has no build of its present sources"
  as_owner mkdir -p "$root/.build"
  as_owner touch "$root/.build/lock"
  exec 8<"$root/.build/lock"
  flock 8
  if ! { find_build && build_is_fresh; }; then
    build
  fi
  exec 8<&-
}

package_modules() {
  (cd "$root" && as_owner mvn -B -q -ntp "$@" package -Dmaven.test.skip=true -Dspotless.check.skip=true -pl cli -am)
}

build() {
  local log=$root/.build/build.log plugin name
  require_build_tools
  say "building (the first time takes about five minutes on two CPUs, and fetches libraries) ..."
  # The list is taken before the build: an edit during it makes the build stale.
  tracked_sources >"$root/.build/sources"
  # Else a library's old version stays with the new one.
  rm -rf "$root/app/cli/target/modules" "$root"/*/*/target/plugin
  # Two modules at a time. Maven 3.8 has no lock for its repository: where that fails, one at a time.
  if ! package_modules -T 2 >"$log" 2>&1 8<&- && ! package_modules >"$log" 2>&1 8<&-; then
    restore_ownership
    grep -E '^\[ERROR\]|error:|dev setup' "$log" | head -30 >&2
    die "the build failed; the whole log is in $log"
  fi
  app=$root/.build/app-$(date +%s)
  rm -rf "$app"
  mkdir -p "$app"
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
  "$JAVA_HOME/bin/java" "$root/tools/UpdateClassFormat.java" "$app"/modules/picocli-*.jar >>"$log" 2>&1 8<&- || true
  "$root/tools/train" "$app" >/dev/null 2>&1 8<&- || true
  record_build
  cp -p "$root/.build/sources" "$root/.build/stamp"
  rm -f "$root/.build/listed"
  remove_old_builds
  restore_ownership
  say "built"
}

# From here on, starts use $app.
record_build() {
  printf '%s\n' "$app" "$JAVA_HOME" "$jdk_version" >"$root/.build/app.new"
  mv "$root/.build/app.new" "$root/.build/app"
}

# All but this one, the one before (a start may just have read its name) and those that daemons run.
remove_old_builds() {
  local old olds=("$root"/.build/app-*)
  for old in "${olds[@]:0:$((${#olds[@]} > 2 ? ${#olds[@]} - 2 : 0))}"; do
    grep -qsaF -f - /proc/[0-9]*/cmdline <<<"$old/" || rm -rf "$old"
  done
}

# Makes the start caches again where they do not fit any more: the checkout was moved or copied, or
# its JDK is another. Behind the command's back: it neither waits nor hears of it.
renew_caches() {
  [ -n "$moved" ] || [ ! -x "$built_with/bin/java" ] ||
    { [ "$JAVA_HOME" = "$built_with" ] && [ "$jdk_version" != "$built_version" ]; } || return 0
  [ -w "$app" ] && [ -w "$root/.build/lock" ] || return 0
  (setsid nice -n 19 "$root/tools/train" </dev/null >/dev/null 2>&1 &)
}

# Debian packages that a build needs, that the daemon needs, that the tests use as peers, and that
# make packages.
build_packages="clang llvm libbpf-dev linux-libc-dev libc6-dev maven util-linux"
run_packages="libbpf1 iproute2 procps util-linux"
test_packages="keepalived frr bird2 nginx-light tcpdump ethtool gcc iputils-ping haproxy openssl
  curl redis-server memcached openssh-server slapd dnsmasq-base postgresql pgbouncer mariadb-server
  iperf3 wrk nftables libnginx-mod-stream libusrsctp-examples prometheus nodejs npm chromium
  snmp snmpd snmptrapd dbus-daemon ipvsadm kmod shellcheck tshark"
# A kernel with IPVS that runs as a program; there is none for other processors.
[ "$HOSTTYPE" != x86_64 ] || test_packages+=" user-mode-linux"
test_packages+=" hcloud-cli python3-digitalocean"
dist_packages="createrepo-c gpg rpm"

# What a package is wanted for, where its name does not say it. Another flavour, version or source of
# it will do, and installing ours could replace that.
program_of() {
  case $1 in
    bird2) printf bird ;;
    createrepo-c) printf createrepo_c ;;
    dnsmasq-base) printf dnsmasq ;;
    frr) printf /usr/lib/frr/zebra ;;
    iproute2) printf ip ;;
    iputils-ping) printf ping ;;
    kmod) printf modprobe ;;
    libnginx-mod-stream) printf /usr/lib/nginx/modules/ngx_stream_module.so ;;
    llvm) printf llvm-strip ;;
    mariadb-server) printf mariadbd ;;
    maven) printf mvn ;;
    nftables) printf nft ;;
    nginx-light) printf nginx ;;
    nodejs) printf node ;;
    openssh-server) printf sshd ;;
    procps) printf sysctl ;;
    snmp) printf snmpwalk ;;
    user-mode-linux) printf linux.uml ;;
    util-linux) printf setpriv ;;
    # A library, headers, or more than one program.
    lib* | linux-libc-dev | postgresql) ;;
    *) printf %s "$1" ;;
  esac
}

has_program() { PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin command -v "$1" >/dev/null; }

missing_packages() {
  local p program
  command -v dpkg-query >/dev/null || return 0
  for p in "$@"; do
    program=$(program_of "$p")
    [ -z "$program" ] || ! has_program "$program" || continue
    # Or it has the module built in.
    [ "$p" != libnginx-mod-stream ] || ! nginx -V 2>&1 | grep -qE -- '--with-stream( |$)' || continue
    # The second letter is the state; the first, what is wanted, is 'h' for a package held back.
    case $(dpkg-query -W -f '${db:Status-Abbrev}' "$p" 2>/dev/null) in ?i*) ;; *) printf '%s ' "$p" ;; esac
  done
}

require_build_tools() {
  local missing
  missing=$(missing_packages $build_packages $run_packages)
  if [ -n "$missing" ]; then
    if is_root && command -v apt-get >/dev/null; then
      install_packages $missing
    else
      die "the build needs: $missing- run './dev setup'"
    fi
  fi
  for tool in mvn clang llvm-strip; do
    command -v $tool >/dev/null || die "the build needs $tool: run './dev setup'"
  done
}

# services running|enabled: their names, sorted, a line each.
services() {
  if systemctl list-units >/dev/null 2>&1; then
    case $1 in
      running) systemctl list-units --type=service --state=running --plain --no-legend ;;
      enabled) systemctl list-unit-files --type=service --state=enabled --no-legend ;;
    esac | sed 's/[.]service .*//'
  else
    case $1 in
      running) service --status-all 2>/dev/null | sed -n 's/^ \[ + \]  *//p' ;;
      enabled) find /etc/rc[2-5].d -name 'S*' -printf '%f\n' 2>/dev/null | sed 's/^S[0-9]*//' ;;
    esac
  fi | LC_ALL=C sort -u
}

# service_do start|stop|enable|disable NAME
service_do() {
  if systemctl list-units >/dev/null 2>&1; then
    systemctl "$1" "$2.service"
  else
    case $1 in
      start | stop) service "$2" "$1" ;;
      *) update-rc.d "$2" "$1" ;;
    esac
  fi >/dev/null 2>&1 </dev/null
}

# restore_services RUNNING ENABLED: as they were before an installation. What it brought stays stopped
# and disabled; what ran before runs, and what was enabled is.
restore_services() {
  local running=$1 enabled=$2 name
  only_in() { LC_ALL=C comm -23 <(printf '%s\n' "$1") <(printf '%s\n' "$2"); }
  for name in $(only_in "$(services enabled)" "$enabled"); do
    grep -qx -- "$name" <<<"$running" || service_do stop "$name" || true
    service_do disable "$name" || true
    say "the service $name stays stopped and disabled on this machine"
  done
  for name in $(only_in "$enabled" "$(services enabled)"); do
    service_do enable "$name" || say "the service $name was enabled before, and is not any more"
  done
  for name in $(only_in "$running" "$(services running)"); do
    service_do start "$name" || say "the service $name ran before, and does not start any more: see its log"
  done
}

policy=/usr/sbin/policy-rc.d

# Installs Debian packages, and removes none for their sake. No service of theirs is started or enabled;
# one that was there before is left as it was.
install_packages() {
  local running enabled status=0
  is_root || die "installing packages needs root: run './dev setup'"
  command -v apt-get >/dev/null || die "no apt-get here: install by hand: $*"
  say "installing Debian packages: $*"
  running=$(services running)
  enabled=$(services enabled)
  (
    # Not ours, which a run that was killed left.
    [ -e "$policy" ] && ! grep -q "of sluice" "$policy" && mv "$policy" "$policy.before-sluice"
    trap 'rm -f "$policy"; [ ! -e "$policy.before-sluice" ] || mv "$policy.before-sluice" "$policy"' EXIT
    printf '#!/bin/sh\n# of sluice: ./dev setup starts no service\nexit 101\n' >"$policy"
    chmod 755 "$policy"
    export DEBIAN_FRONTEND=noninteractive
    apt-get -qq -o DPkg::Lock::Timeout=300 update >/dev/null || say "apt-get update failed; trying with the lists at hand"
    apt-get -qq -o DPkg::Lock::Timeout=300 install -y --no-remove --no-install-recommends "$@" >/dev/null
  ) 8>&- || status=$?
  restore_services "$running" "$enabled"
  [ $status = 0 ] || die "apt-get could not install: $*"
}
