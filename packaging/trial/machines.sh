# Two machines of their own with Debian's systemd as process 1, namespaces on a bridge, a client and a
# server beside them; sourced by the scripts here. Skips, and says why, where that cannot be had.
# Machine a has Debian $debian_a, b has $debian_b: 12 unless they are set. $more_packages are added to the first.
set -u
debian_a=${debian_a:-bookworm}
debian_b=${debian_b:-bookworm}
root=$(readlink -f "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../..")
. "$root/tools/common.sh"
. "$root/packaging/trial/debian-root.sh"
skip() { say "skipped: $*"; exit 0; }
is_root || skip "needs root"
for tool in debootstrap systemd-nspawn dpkg-deb; do
  has_program $tool || skip "$tool is not here (Debian: apt install debootstrap systemd-container)"
done
find_jdk
base=$(mktemp -d /var/tmp/sluice-trial.XXXXXX)
prefix=sltr$$
vip=10.77.0.100

clean() {
  local m pid
  for pid in "$base"/*.pid; do
    [ ! -e "$pid" ] || kill "$(cat "$pid")" 2>/dev/null
  done
  for m in a b w; do
    [ ! -e "$base/$m/pid" ] || { kill "$(cat "$base/$m/pid")"; tail --pid="$(cat "$base/$m/pid")" -f /dev/null; } 2>/dev/null
    umount "$base/$m/root" 2>/dev/null
  done
  for m in a b c w s; do ip netns delete $prefix-$m 2>/dev/null; done
  rm -rf "$base"
}
trap clean EXIT
trap 'exit 1' HUP INT TERM

for suite in $debian_a $debian_b; do
  programs=systemd,systemd-sysv,dbus,iproute2,kmod,nftables,wget
  # What installs an rpm, for the trials of those.
  [ $suite != trixie ] || programs+=,dnf,rpm
  bootstrap_debian "$root/.build/debian-$suite" $suite $programs "$base/debootstrap.log" ||
    skip "Debian $suite cannot be fetched: $(tail -1 "$base/debootstrap.log")"
done

if [ -n "${more_packages:-}" ]; then
  debian=$root/.build/debian-$debian_a
  # Their services start in the machines, not here.
  install /dev/stdin "$debian/usr/sbin/policy-rc.d" <<<$'#!/bin/sh\nexit 101'
  DEBIAN_FRONTEND=noninteractive chroot "$debian" sh -c "trap 'rm /usr/sbin/policy-rc.d' EXIT
    dpkg -s $more_packages || { apt-get update && apt-get install -y --no-install-recommends $more_packages; }" \
    >"$base/apt.log" 2>&1 || skip "$more_packages cannot be fetched: $(tail -1 "$base/apt.log")"
  # All trials share this root, so the one that needs these services turns them on.
  chroot "$debian" systemctl disable firewalld NetworkManager NetworkManager-wait-online >/dev/null 2>&1
fi

# check WHAT COMMAND...: whether it succeeds within some time.
check() {
  local what=$1 i
  shift
  for ((i = 0; i < 120; i++)); do
    if "$@" >"$base/last" 2>&1; then printf 'ok      %s\n' "$what"; return; fi
    sleep 0.5
  done
  printf 'FAILED  %s\n' "$what"
  sed 's/^/        /' "$base/last" | tail -5
  # What follows builds on it.
  exit 1
}

net() { ip netns exec "$prefix-$1" "${@:2}"; }

# join NAME ADDRESS: gives a namespace its eth0.
join() {
  ip -n $prefix-s link add name to-$1 type veth peer name eth0 netns $prefix-$1
  ip -n $prefix-s link set dev to-$1 master br0 up
  ip -n $prefix-$1 link set eth0 up
  ip -n $prefix-$1 address add "$2/24" dev eth0
}

# boot NAME SUITE
boot() {
  mkdir -p "$base/$1"/{upper,work,root}
  mount -t overlay overlay -o "lowerdir=$root/.build/debian-$2,upperdir=$base/$1/upper,workdir=$base/$1/work" "$base/$1/root"
  # The machine has no way to a mirror.
  echo 'APT::Install-Recommends "false";' >"$base/$1/root/etc/apt/apt.conf.d/no-recommends"
  SYSTEMD_SECCOMP=0 SYSTEMD_NSPAWN_API_VFS_WRITABLE=yes setsid systemd-nspawn -q --capability=all \
    -D "$base/$1/root" --register=no --keep-unit --network-namespace-path=/run/netns/$prefix-$1 \
    --console=pipe -M $prefix-$1 -b </dev/null >"$base/$1/log" 2>&1 &
  echo $! >"$base/$1/pid"
}

# in_machine NAME COMMAND...
in_machine() {
  local init
  init=$(pgrep -P "$(cat "$base/$1/pid")" | head -1) || return 1
  timeout 120 nsenter -t "$init" -m -u -i -n -p -C -r -w env -i HOME=/root LC_ALL=C.UTF-8 \
    DEBIAN_FRONTEND=noninteractive PATH=/usr/sbin:/usr/bin:/sbin:/bin bash -c "$2"
}

configuration() {
  cat <<TEXT
vrrp_instance web {
  interface eth0
  virtual_router_id 51
  priority $1
  advert_int 3                               # an upgrade may take three times as long, on a busy machine, too
  virtual_ipaddress {
    $vip/24
  }
}
virtual_server $vip 80 {
  delay_loop 2
  lb_algo rr
  lb_kind DR
  protocol TCP
  real_server 10.77.0.11 80 {
    TCP_CHECK {
    }
  }
}
TEXT
}

# again MACHINE VERSION: the package with another version, in the machine's /root.
again() {
  rm -rf "$base/tree"
  dpkg-deb -R "$package" "$base/tree"
  sed -i "s/^Version:.*/Version: $2/" "$base/tree/DEBIAN/control"
  dpkg-deb --root-owner-group -Zgzip -z1 -b "$base/tree" "$base/$1/root/root/$2.deb" >/dev/null
}

# system_rpm MACHINE: /root/system.rpm. Debian has no packages of rpm's, so an empty one stands for what sluice's
# asks of Fedora and RHEL.
system_rpm() {
  {
    printf '%s\n' 'Name: system' 'Version: 1' 'Release: 1' 'Summary: Stands for the system' 'License: none' 'BuildArch: noarch'
    rpm -qp --requires "$root"/.build/dist/sluice-*.rpm 2>/dev/null | sed '/^rpmlib/d; s/^/Provides: /' | sort -u
    printf '%s\n' %description Nothing. %files
  } | rpm_of "$1" system
}

# rpm_of MACHINE NAME: makes /root/NAME.rpm of the spec on standard input.
rpm_of() {
  cat >"$base/$2.spec"
  rpmbuild -bb --quiet --define "_topdir $base/rpm" --define "_rpmdir $base/$1/root/root" \
    --define "_rpmfilename $2.rpm" "$base/$2.spec"
}

traffic() { net "$1" "$JAVA_HOME/bin/java" "$root/packaging/trial/Traffic.java" "${@:2}"; }

packed() { ls "$root"/.build/dist/sluice_*_"$(dpkg --print-architecture)".deb 2>/dev/null; }
package=$(packed) || { "$root/tools/dist" deb >&2; package=$(packed); }
ip netns add $prefix-s
ip -n $prefix-s link add br0 type bridge
ip -n $prefix-s link set br0 up
for m in a b c w; do
  ip netns add $prefix-$m
  ip -n $prefix-$m link set lo up
done
join a 10.77.0.1
join b 10.77.0.2
join c 10.77.0.9
join w 10.77.0.11
ip -n $prefix-w address add $vip/32 dev lo
net w sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2
# Not by the function: its process would be a shell, and java outlive it.
ip netns exec $prefix-w "$JAVA_HOME/bin/java" "$root/packaging/trial/Traffic.java" serve \
  >"$base/serve.log" 2>&1 &
echo $! >"$base/serve.pid"
boot a $debian_a
boot b $debian_b
for m in a b; do
  check "$m: systemd runs" in_machine $m 'systemctl is-system-running | grep -qE "running|degraded"'
  cp "$package" "$base/$m/root/root/sluice.deb"
done

