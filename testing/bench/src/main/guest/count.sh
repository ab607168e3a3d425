#!/bin/bash
# The guest's part of ./dev bench ipvs, which packaging/trial/kernel runs: count.sh KERNEL-FOLDER LAUNCHER
# The guest is the director. traffic.c plays the clients behind the tap "front", and the servers behind "back".
# The tap "sync" leads to a second director, which runs in a network namespace of the same guest.
# Each result is a line "  count ROW METHOD FIGURE..." or "  whole PAIR IDLE BUSY", which IpvsBench.java reads.
set -eu
kernel=$1
launcher=$2
traffic=/run/traffic
declare -A vips=([DR]=10.1.0.10 [NAT]=10.1.0.11)
declare -A servers=([DR]="21 22 23 24" [NAT]="25 26 27 28")
mark_vip=10.1.0.12
run=0
daemons=()
relay=
# The daemons' own instructions are counted too, so they need their usual compilers.
unset SLUICE_JAVA_OPTS

fail() {
  echo "  $*"
  exit 1
}

# Makes a build below /tmp visible, which the guest's own /tmp hides. For a checkout, it chooses the launcher that
# does not compare the build with its sources.
find_launcher() {
  if [[ $launcher =~ ^/tmp/[^/]+ ]]; then
    mkdir -p /run/host "${BASH_REMATCH[0]}"
    mount --bind / /run/host
    mount --bind "/run/host${BASH_REMATCH[0]}" "${BASH_REMATCH[0]}"
  fi
  [ ! -x "${launcher%/*}/packaging/trial/kernel-sluice" ] || launcher=${launcher%/*}/packaging/trial/kernel-sluice
}

make_network() {
  local host
  modprobe -d "$kernel" tun
  ip netns add peer
  sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.{all,default}.disable_ipv6=1
  exec 5<>/dev/net/tun 6<>/dev/net/tun 7<>/dev/net/tun 8<>/dev/net/tun
  $traffic tap front <&5
  $traffic tap back <&6
  $traffic tap sync <&7
  $traffic tap peer <&8
  {
    printf 'link set %s address 02:00:00:00:00:0%s up\n' front 5 back 6 sync 7
    printf 'address add %s/24 dev %s\n' 10.1.0.2 front 10.2.0.2 back 192.0.2.11 sync
    printf 'address add %s/32 dev front\n' "${vips[@]}" $mark_vip
    echo "route add default via 10.1.0.1"
    echo "neighbour add 10.1.0.1 lladdr 02:00:00:00:01:01 dev front"
    for host in ${servers[DR]} ${servers[NAT]}; do
      printf 'neighbour add 10.2.0.%d lladdr 02:00:00:00:02:%x dev back\n' "$host" "$host"
    done
    echo "link set peer netns peer"
  } | ip -batch -
  printf '%s\n' "link set lo up" "link set peer up" "address add 192.0.2.12/24 dev peer" | ip -n peer -batch -
}

# stopped PIDS COMMAND...: runs the command while these processes are stopped.
stopped() {
  local pid status=0
  for pid in $1; do kill -STOP "$pid"; done
  "${@:2}" || status=$?
  for pid in $1; do kill -CONT "$pid"; done
  return $status
}

# play COMMAND METHOD VIP [BASE]: runs traffic.c with new clients, and sets $output.
play() {
  run=$((run + 1))
  output=$($traffic "$1" "$2" "$3" $run "${@:4}")
}

# count ROW: the other processes are stopped meanwhile, because their instructions would be counted too.
count() {
  local method
  for method in DR NAT; do
    # The daemons get time for the previous connections.
    sleep 2
    stopped "${daemons[*]} $relay" play count $method "${vips[$method]}" "$baseline" ||
      fail "$1, $method: frames were lost or forwarded wrongly"
    echo "  count $1 $method $output"
  done
}

# busy COMMAND...: prints the instructions a second of the whole guest during the command. One takes a nanosecond.
busy() {
  local before
  before=$(</proc/uptime)
  "$@" || return 1
  awk -v before="$before" '{ split(before, b); printf "%d\n", 1e9 * (1 - ($2 - b[2]) / ($1 - b[1])) }' /proc/uptime
}

# whole PAIR: both directors, their daemons and the traffic, idle and at 1,000 connections a second.
whole() {
  local idle loaded
  sleep 60
  idle=$(busy sleep 120)
  # Closed connections expire after two minutes, and the JVM has compiled by then.
  play load DR "${vips[DR]}" 1000 130 || fail "$1: frames were lost or forwarded wrongly"
  run=$((run + 1))
  loaded=$(busy play load DR "${vips[DR]}" 1000 40) || fail "$1: frames were lost or forwarded wrongly"
  run=$((run + 1))
  echo "  whole $1 $idle $loaded"
}

# await WHAT COMMAND...: waits for two minutes of the guest's clock. The command must not stop the daemons, because
# a signal makes the kernel abandon the loading of a BPF program.
await() {
  local pid end=$((SECONDS + 120))
  until "${@:2}"; do
    [ $SECONDS -lt $end ] || fail "timed out waiting for $1"
    for pid in "${daemons[@]}"; do kill -0 "$pid" || fail "sluice has ended"; done
    sleep 1
  done
}

forwards() { play probe DR "${vips[DR]}" && play probe NAT "${vips[NAT]}"; }
# The relay would take the datagrams before they are counted.
sends_records() { stopped "$relay" forwards && [ "$output" -gt 0 ]; }
uses_xdp() { ip link show front | grep -qw xdp && ip link show back | grep -qw xdp; }
uses_tc() { ! ip link show | grep -qw xdp; }

count_ipvs() {
  local method host
  local -A options=([DR]=--gatewaying [NAT]=--masquerading)
  # With a hash table of this size, IPVS does not search chains of connections.
  modprobe -d "$kernel" ip_vs conn_tab_bits=20
  for method in DR NAT; do
    echo "-A -t ${vips[$method]}:80 -s wlc"
    for host in ${servers[$method]}; do
      echo "-a -t ${vips[$method]}:80 -r 10.2.0.$host:80 ${options[$method]}"
    done
  done | ipvsadm --restore
  count ipvs
  ipvsadm --start-daemon master --mcast-interface sync
  count ipvs-sync
  ipvsadm --stop-daemon master
  ipvsadm --clear
}

count_keepalived() {
  local side pids=()
  $traffic relay &
  relay=$!
  for side in sync peer; do
    {
      configuration | grep -v redispatch
      instance $side
      printf '%s\n' "global_defs {" "lvs_sync_daemon $side web" lvs_flush_on_stop "}"
    } >/tmp/$side.keepalived
  done
  keepalived -nl -f /tmp/sync.keepalived -p /tmp/1.pid -r /tmp/1.vrrp -c /tmp/1.check 5>&- 6>&- 7>&- 8>&- &
  pids+=($!)
  ip netns exec peer keepalived -nl -f /tmp/peer.keepalived -p /tmp/2.pid -r /tmp/2.vrrp -c /tmp/2.check 5>&- 6>&- 7>&- 8>&- &
  pids+=($!)
  await "keepalived to forward" forwards
  whole keepalived
  [ "$(ip netns exec peer head -n 1000 /proc/net/ip_vs_conn | wc -l)" = 1000 ] || fail "keepalived's backup has no connections"
  kill "${pids[@]}" $relay
  wait "${pids[@]}" $relay || true
  relay=
  # The netfilter hooks of IPVS must not add to sluice's figures.
  rmmod ip_vs_wlc ip_vs
}

# instance DEVICE: VRRP with the README's timers, on the link between the directors.
instance() {
  printf '%s\n' "vrrp_instance web {" "version 3" "advert_int 0.25" "interface $1" "virtual_router_id 51" \
    "priority $([ "$1" = sync ] && echo 150 || echo 100)" "virtual_ipaddress {" 192.0.2.10/24 "}" "}"
}

# virtual_server HEAD METHOD LINE
virtual_server() {
  local host
  printf '%s\n' "virtual_server $1 {" "$3" "lb_algo wlc" "lb_kind $2" redispatch
  for host in ${servers[$2]}; do
    printf '%s\n' "real_server 10.2.0.$host 80 {" "}"
  done
  echo "}"
}

# configuration [match|xdp|sync|peer]...: prints the two services, and the named additions.
configuration() {
  local addition
  virtual_server "${vips[DR]} 80" DR "protocol TCP"
  virtual_server "${vips[NAT]} 80" NAT "protocol TCP"
  for addition in "$@"; do
    case $addition in
      match) virtual_server "fwmark 7" DR "match destination $mark_vip port 80" ;;
      xdp) printf '%s\n' "lvs_settings {" "native_xdp front back" "}" ;;
      sync) printf '%s\n' "connection_sync {" "key /run/sync.key" "peer 192.0.2.12" "}" ;;
      peer) printf '%s\n' "connection_sync {" "key /run/sync.key" "peer 192.0.2.11" "}" ;;
    esac
  done
}

# start NAME [COMMAND...]: starts a daemon with the file /tmp/NAME.conf, behind the command. It logs to the console, and to /tmp/NAME.log.
start() {
  "${@:2}" "$launcher" run -f "/tmp/$1.conf" --runtime-dir "/tmp/$1" &> >(tee "/tmp/$1.log") 5>&- 6>&- 7>&- 8>&- &
  daemons+=($!)
}

reload() {
  configuration "$@" >/tmp/director.conf
  kill -HUP "${daemons[0]}"
}

count_sluice() {
  configuration >/tmp/director.conf
  start director
  await "sluice to forward" forwards
  count tc
  reload match
  await "the firewall-mark service" play probe DR $mark_vip
  count tc-match
  reload xdp
  await "native XDP" uses_xdp
  await "sluice to forward at XDP" forwards
  count xdp

  $traffic relay &
  relay=$!
  configuration peer >/tmp/peer.conf
  # shellcheck disable=SC2016 # The inner shell expands its own arguments.
  start peer ip netns exec peer unshare --uts sh -c 'hostname peer && mount -t bpf none /sys/fs/bpf && exec "$@"' -
  await "the peer's data plane" grep -qs "forwarding on" /tmp/peer.log
  reload xdp sync
  await "sync records at XDP" sends_records
  count xdp-sync
  reload sync
  await "the end of native XDP" uses_tc
  await "sync records at tc" sends_records
  count tc-sync

  instance sync >>/tmp/director.conf
  instance peer >>/tmp/peer.conf
  kill -HUP "${daemons[@]}"
  await "the election" grep -qs "web: .* -> MASTER" /tmp/director.log
  whole sluice
  stopped "${daemons[*]}" sends_records || fail "sluice has stopped its sync"
}

cp "$kernel/traffic" $traffic
install -m 600 "$kernel/../sync.key" /run
find_launcher
make_network
baseline=$($traffic baseline)
echo "  kernel $(uname -r)"
count_ipvs
count_keepalived
count_sluice
