# shellcheck shell=bash
# The system packages that sluice needs, and their installation. Sourced after common.sh.
: "${root:?}"

# A package a line: what needs it, Debian's name, the name for dnf (- where it has none), and a program or file
# by which it is recognized. 'build' includes the daemon, 'test' is the first tier of tests, 'rest' is what only the
# second tier needs, 'lint' is tools/lint, and 'dist' is packaging. Where the distribution's Maven and Node.js are too
# old, they fetch the newer ones (tools/maven, tools/node).
package_table='
build      clang                 clang                 clang
build      llvm                  llvm                  llvm-strip
build      libbpf-dev            libbpf-devel          /usr/include/bpf/bpf_helpers.h
build      linux-libc-dev        kernel-headers        /usr/include/linux/bpf.h
build      libc6-dev             glibc-devel           /usr/include/stdio.h
build      maven                 maven                 mvn
build      util-linux            util-linux            setpriv
build      libbpf1               libbpf                /usr/lib*/libbpf.so.1
build      iproute2              iproute               ip
build      nftables              nftables              nft
build      procps                procps-ng             sysctl
dashboard  nodejs                nodejs                node
dashboard  npm                   npm                   npm
test       bird2                 bird                  bird
test       curl                  curl                  curl
test       ethtool               ethtool               ethtool
test       iptables              iptables-legacy       iptables-legacy
test       iputils-ping          iputils               ping
test       keepalived            keepalived            keepalived
test       nginx-light           nginx                 nginx
test       openssl               openssl               openssl
test       python3               python3               /usr/bin/python3
lint       python3-flake8        python3-flake8        /usr/lib/python3*/*-packages/flake8
lint       python3-mypy          python3-mypy          /usr/lib*/python3*/*-packages/mypy
lint       shellcheck            ShellCheck            shellcheck
rest       bind9-dnsutils        bind-utils            dig
rest       chromium              chromium              chromium
rest       conntrackd            conntrack-tools       conntrackd
rest       dbus-daemon           dbus-daemon           dbus-daemon
rest       dnsmasq-base          dnsmasq               dnsmasq
rest       frr                   frr                   vtysh
rest       gcc                   gcc                   gcc
rest       gdnsd                 -                     gdnsd
rest       haproxy               haproxy               haproxy
rest       hcloud-cli            hcloud                hcloud
rest       iperf3                iperf3                iperf3
rest       ipvsadm               ipvsadm               ipvsadm
rest       kmod                  kmod                  modprobe
rest       ldirectord            -                     ldirectord
rest       libnginx-mod-stream   nginx-mod-stream      /usr/lib*/nginx/modules/ngx_stream_module.so
rest       libusrsctp-examples   -                     /usr/lib/usrsctp
rest       locales               glibc-locale-source   /usr/share/i18n/locales/de_DE
rest       logrotate             logrotate             logrotate
rest       mariadb-server        mariadb-server        mariadbd
rest       memcached             memcached             memcached
rest       openssh-server        openssh-server        sshd
rest       pgbouncer             pgbouncer             pgbouncer
rest       postgresql            postgresql-server     /usr/bin/initdb
rest       prometheus            /usr/bin/prometheus   prometheus
rest       psmisc                psmisc                killall
rest       python3-digitalocean  python3-digitalocean  /usr/lib/python3*/*-packages/digitalocean
rest       redis-server          redis                 redis-server
rest       rsyslog               rsyslog               rsyslogd
rest       slapd                 openldap-servers      slapd
rest       snmp                  net-snmp-utils        snmpwalk
rest       snmpd                 net-snmp              snmpd
rest       snmptrapd             net-snmp              snmptrapd
rest       tcpdump               tcpdump               tcpdump
rest       tshark                wireshark-cli         tshark
rest       user-mode-linux       -                     linux.uml
rest       vsftpd                vsftpd                vsftpd
rest       wrk                   -                     wrk
rest       xz-utils              xz                    xz
dist       createrepo-c          createrepo_c          createrepo_c
dist       gpg                   gnupg2                gpg
dist       rpm                   rpm-build             rpmbuild
jdk        openjdk-25-jdk-headless  java-25-openjdk-devel  JDK 25
'

os_release=/etc/os-release

has_apt() { command -v apt-get >/dev/null; }

# packages_for PURPOSE...: their Debian names.
packages_for() {
  local purpose name
  while read -r purpose name _; do
    [[ " $* " != *" $purpose "* ]] || printf '%s ' "$name"
  done <<<"$package_table"
}

# Sets dnf_name and sign to the last two columns for a package; to its own name if it is not in the table.
look_up_package() {
  local name
  while read -r _ name dnf_name sign; do
    [ "$name" != "$1" ] || return 0
  done <<<"$package_table"
  dnf_name=$1 sign=$1
}

# Whether an installed package provides this virtual package of Debian.
is_provided() {
  grep -qE "^.i.* $1(,|\$)" <<<"$(dpkg-query -W -f '${db:Status-Abbrev} ${Provides}\n' 2>/dev/null)"
}

is_missing() {
  local dnf_name sign
  look_up_package "$1"
  # Another flavour, version or source of a program will do, and installing ours could replace that.
  [[ $sign == /* ]] || ! has_program "$sign" || return 1
  case $1 in
    libnginx-mod-stream)
      ! compgen -G "$sign" >/dev/null && ! nginx -V 2>&1 | grep -qE -- '--with-stream( |$)' || return 1
      ;;
    libbpf1) has_apt || ! compgen -G '/usr/lib/*/libbpf.so.1' >/dev/null || return 1 ;;
    # Debian allows one of each kind, and the machine keeps its own.
    rsyslog) ! is_provided system-log-daemon || return 1 ;;
    vsftpd) ! is_provided ftp-server || return 1 ;;
    # There is none for other processors.
    user-mode-linux) [ "$HOSTTYPE" = x86_64 ] || return 1 ;;
  esac
  if has_apt; then
    # The second letter is the state; the first, what is wanted, is 'h' for a package held back.
    [[ $(dpkg-query -W -f '${db:Status-Abbrev}' "$1" 2>/dev/null) != ?i* ]]
  else
    [ "$dnf_name" != - ] && { [[ $sign != /* ]] || ! compgen -G "$sign" >/dev/null; }
  fi
}

missing_packages() {
  local package
  for package in "$@"; do
    ! is_missing "$package" || printf '%s ' "$package"
  done
}

# Whether only tests need this package. Without it they are skipped.
is_optional() { [[ " $(packages_for test lint rest)" == *" $1 "* ]]; }

# os_property NAME: a variable of os-release(5).
os_property() { sed -n "s/^$1=//p" "$os_release" 2>/dev/null | tr -d '"'; }

# dnf_commands NAME...: prints the commands that install these packages.
dnf_commands() {
  local id options=''
  id=$(os_property ID)
  if [[ " $id $(os_property ID_LIKE) " == *' rhel '* ]]; then
    # libbpf-devel is in the repository CRB, and EPEL has BIRD, Chromium and other programs for the tests.
    [ "$id" != rhel ] || echo "  # On RHEL, first get the package epel-release from the Fedora project."
    echo "  dnf install epel-release dnf-plugins-core"
    echo "  crb enable"
    # Some programs for the tests are in no repository, and one unknown name would make dnf install nothing.
    options=' --setopt=strict=0'
  fi
  echo "  dnf install$options $*"
}

# advise_dnf PACKAGE...: says how to install these without apt. Exits, unless only tests need them.
advise_dnf() {
  local package dnf_name sign signs='' names=() required=''
  for package in "$@"; do
    look_up_package "$package"
    signs+=", ${sign##*/}"
    [[ " ${names[*]} " == *" $dnf_name "* ]] || names+=("$dnf_name")
    is_optional "$package" || required=1
  done
  say "this machine lacks ${signs#, }"
  say "there is no apt here to install them; on Fedora and its relatives, run:"$'\n'"$(dnf_commands "${names[@]}")"
  [ -z "$required" ] || exit 1
  say "until then, the tests that need them are skipped"
}

update_package_lists() {
  [ -z "${lists_updated:-}" ] || return 0
  lists_updated=1
  apt-get -qq -o DPkg::Lock::Timeout=300 update >/dev/null || say "apt-get update failed; trying with the lists at hand"
}

apt_offers() {
  update_package_lists
  LC_ALL=C apt-cache policy "$1" | grep -q 'Candidate: [0-9]'
}

# Prints these packages, except test packages that this distribution does not have. Ubuntu lacks some of
# Debian's, and one unknown name would make apt-get install nothing.
available_packages() {
  local package
  for package in "$@"; do
    if is_optional "$package" && ! apt_offers "$package"; then
      say "this distribution has no package $package: the tests that need it are skipped"
    else
      printf '%s ' "$package"
    fi
  done
}

# Whether mvn is Maven 3.10 or later.
has_maven() {
  local mvn wanted='3\.[1-9][0-9]|[4-9]\.'
  mvn=$(command -v mvn) || return 1
  mvn=$(readlink -f "$mvn")
  # The name of the jar saves the start of a JVM. A version manager's shim has no jar beside it.
  [[ $(compgen -G "${mvn%/bin/*}/lib/maven-core-*.jar") =~ /maven-core-($wanted) ]] ||
    [[ $(mvn -B --version 2>/dev/null) =~ Apache\ Maven\ ($wanted) ]]
}

# Whether node is Node.js 26 or later, and has npm.
has_node() { command -v npm >/dev/null && [[ $(node --version 2>/dev/null) =~ ^v(2[6-9]|[3-9][0-9])\. ]]; }

# use_fetched maven|node: puts what the script of this name in tools/ has fetched first on the PATH, if it has.
use_fetched() { [ -d "$root/.build/$1/bin" ] && export PATH=$root/.build/$1/bin:$PATH; }

locate_maven() { has_maven || { use_fetched maven && has_maven; }; }

locate_node() {
  local authorities=/etc/ssl/certs/ca-certificates.crt
  has_node && return
  use_fetched node || return
  # It has its own list of certificate authorities, but a mirror may need one of this machine's.
  [ ! -r $authorities ] || export NODE_EXTRA_CA_CERTS=${NODE_EXTRA_CA_CERTS:-$authorities}
  has_node
}

# provide PURPOSE...: installs what is missing of their packages, a JDK, Maven for 'build' and Node.js for 'dashboard'.
# Sets JAVA_HOME and PATH.
provide() {
  local wanted jdk=() missing fetch_node=
  read -ra wanted <<<"$(packages_for "$@")"
  [ -z "${JAVA_HOME:-}" ] || is_jdk25 "$JAVA_HOME" || say "JAVA_HOME is ignored: $JAVA_HOME is no JDK 25"
  if ! locate_jdk; then
    read -ra jdk <<<"$(packages_for jdk)"
    if has_apt && ! is_root; then
      find_jdk
    elif has_apt && ! apt_offers "${jdk[0]}"; then
      # What tools/jdk works with.
      jdk=()
      wanted+=(curl unzip zstd)
      [ -n "${CONDA_CHANNEL_ALIAS:-}" ] || wanted+=(nodejs npm)
    fi
  fi
  if ! locate_node && [[ " $* " == *' dashboard '* ]]; then
    fetch_node=1
    # What tools/node works with.
    wanted+=(curl unzip zstd)
  fi
  read -ra missing <<<"$(missing_packages "${wanted[@]}") ${jdk[*]}"
  if [ ${#missing[@]} != 0 ] && has_apt && is_root; then
    update_package_lists
    read -ra missing <<<"$(available_packages "${missing[@]}")"
  fi
  [ ${#missing[@]} = 0 ] || install_packages "${missing[@]}"
  locate_jdk || "$root/tools/jdk" || exit
  find_jdk
  # The fetched JDK has its own list of certificate authorities, but a mirror may need one of this machine's.
  if [ "$JAVA_HOME" = "$root/.build/jdk" ] && [ -r /etc/ssl/certs/java/cacerts ]; then
    export MAVEN_OPTS="-Djavax.net.ssl.trustStore=/etc/ssl/certs/java/cacerts ${MAVEN_OPTS:-}"
  fi
  if [[ " $* " == *' build '* ]] && ! locate_maven; then
    "$root/tools/maven" || exit
    use_fetched maven
  fi
  # The distribution's package may have been new enough. Without Node.js, a build only lacks the dashboard.
  if [ -n "$fetch_node" ] && ! locate_node && "$root/tools/node"; then
    locate_node || true
  fi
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
  has_apt || {
    advise_dnf "$@"
    return
  }
  is_root || die "this machine lacks $*: run '$root/dev setup'"
  say "installing Debian packages: $*"
  update_package_lists
  running=$(services running)
  enabled=$(services enabled)
  (
    # Not ours, which a run that was killed left.
    [ -e "$policy" ] && ! grep -q "of sluice" "$policy" && mv "$policy" "$policy.before-sluice"
    trap 'rm -f "$policy"; [ ! -e "$policy.before-sluice" ] || mv "$policy.before-sluice" "$policy"' EXIT
    printf '#!/bin/sh\n# of sluice: ./dev setup starts no service\nexit 101\n' >"$policy"
    chmod 755 "$policy"
    export DEBIAN_FRONTEND=noninteractive
    apt-get -qq -o DPkg::Lock::Timeout=300 install -y --no-remove --no-install-recommends "$@" >/dev/null
  ) 8>&- || status=$?
  restore_services "$running" "$enabled"
  [ $status = 0 ] || die "apt-get could not install: $*"
}
