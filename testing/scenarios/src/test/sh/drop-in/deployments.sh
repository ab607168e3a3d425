# shellcheck shell=bash
# How public deployments drive keepalived, each reduced to the commands that touch the daemon. Those that
# need systemd are in packaging/trial/compat.
: "${conf:?}" "${vip:?}"

# osixia/docker-keepalived: the entry point becomes the daemon, with a file elsewhere and a notify script.
osixia_image() {
  program notify <<<$'#!/bin/sh\necho "$@" >>/run/lab/events'
  instance 1 150 "$vip" "notify $PWD/notify" >image.conf
  unshare --pid --fork --mount-proc keepalived -f "$PWD/image.conf" --dont-fork --log-console --log-detail --dump-conf &
  await grep -x 'INSTANCE i1 MASTER 150' events
  start_backup
  pkill -P $!
  wait $!
  await has_failed_over
}

# NeoAssist/docker-keepalived: starts it until pidof finds it, and stops whatever pidof names.
neoassist_image() {
  instance 1 150 "$vip" >"$conf"
  for _ in {1..20}; do
    ! pidof keepalived || break
    /usr/sbin/keepalived --dont-fork --dump-conf --log-console --log-detail --vrrp &
    pidof keepalived || sleep 2
  done
  await holds
  start_backup
  pidof keepalived | xargs kill -TERM || true
  await has_failed_over
}

# OpenStack Kolla: a killed container starts again with its old /run, and removes the pid file first.
kolla_container() {
  tracking <<<$'#!/bin/sh\n[ ! -e /run/lab/sick ]'
  sed -i 's/^weight.*/fall 2/; /^priority/a nopreempt' "$conf"
  keepalived -n -l &
  await holds
  pkill -KILL -x keepalived
  await no pgrep -x keepalived
  rm /run/keepalived.pid
  keepalived -n -l &
  await grep -x $! /run/keepalived.pid
  await holds
  start_backup
  touch sick
  await says "inet $vip/" far ip address
  await no holds
}

# OpenShift's static pod: reload, liveness probe and stop all signal the oldest process of the name.
openshift_pod() {
  instance 1 150 "$vip" >"$conf"
  /usr/sbin/keepalived -f "$conf" --dont-fork --vrrp --log-detail --log-console &
  await holds
  start_backup
  instance 2 150 10.75.0.102 >>"$conf"
  kill -HUP "$(pgrep -o keepalived)"
  await holds 10.75.0.102
  echo >keepalived.data
  kill -USR1 "$(pgrep -o keepalived)"
  await grep 'VRRP Instance' keepalived.data
  kill -TERM "$(pgrep -o keepalived)"
  await has_failed_over
}

# kube-keepalived-vip: a controller signals its child, and removes the addresses itself before the stop.
kube_keepalived_vip() {
  instance 1 150 10.75.0.101 >"$conf"
  keepalived --dont-fork --log-console --release-vips --pid "$PWD/controller.pid" &
  await holds 10.75.0.101
  instance 1 150 "$vip" >"$conf"
  kill -HUP $!
  await holds
  start_backup
  near ip address delete "$vip/32" dev eth0
  kill -TERM $!
  wait $!
  await has_failed_over
}

# OpenStack Neutron: a daemon per router namespace, alive if its command line has the router's id.
neutron_routers() {
  local id=0
  for side in near far; do
    id=$((id + 1))
    instance $id 50 10.75.0.10$id nopreempt >router-$id.conf
    $side keepalived -P -f "$PWD/router-$id.conf" -p "$PWD/$id.pid" -r "$PWD/$id.pid-vrrp"
    await says "inet 10.75.0.10$id/" $side ip address
    grep -q router-$id "/proc/$(cat $id.pid)/cmdline"
  done
  ! is_sluice || says i2 far sluice get instances
  pkill -F 2.pid
  await no says 'inet 10.75.0.102/' far ip address
  near ping -c1 10.75.0.101
}

# OpenStack Octavia: one daemon holds the address, and one per listener serves a port of it.
octavia_amphora() {
  ip netns add member
  near ip link add eth1 type veth peer name eth0 netns member
  near ip -batch - <<<$'link set eth1 up\naddress add 10.75.1.1/24 dev eth1'
  ip netns exec member ip -batch - <<<$'link set eth0 up\naddress add 10.75.1.2/24 dev eth0\nroute add default via 10.75.1.1'
  near sysctl -qw net.ipv4.ip_forward=1
  web member 'server { listen 8081; listen 8082; return 200; }'
  instance 1 150 "$vip" >"$conf"
  keepalived --log-facility=1 -f "$conf" -p "$PWD/vrrp.pid"
  await holds
  for port in 8081 8082; do
    virtual_server $port alpha "$(server=10.75.1.2 checked $port HTTP_GET)" >$port.conf
    plane=auto start_checker --log-facility=1 -f "$PWD/$port.conf" -p "$PWD/$port.pid" -r "$PWD/$port.vrrp" -c "$PWD/$port.check"
    await test -e up$port
  done
  for port in 8081 8082; do ! is_sluice || await fetch "$vip:$port"; done
  pkill -F 8081.pid
  await test ! -e 8081.pid
  pkill -0 -F 8082.check
  far ping -c1 "$vip"
  ! is_sluice || await fetch "$vip:8082"
}

# haproxy_pair COMMAND: the tutorials' script starts a dead HAProxy, and gives up the address if that fails.
haproxy_pair() {
  printf '%s\n' 'frontend f' 'mode http' 'timeout client 9s' 'bind :80' \
    'http-request return content-type text/plain string master' >haproxy.cfg
  web far 'server { listen 80; return 200 backup; }'
  tracking <<TEXT
#!/bin/sh
ps -C haproxy || haproxy -D -n 50 -f $PWD/haproxy.cfg || $1
TEXT
  /etc/init.d/keepalived start
  await says master fetch
  start_backup
  rm haproxy.cfg
  pkill -x haproxy
  await no pgrep -x keepalived
  await says backup fetch
  ! is_sluice || await no holds
}
haproxy_init_script() { haproxy_pair '/etc/init.d/keepalived stop'; }
haproxy_ps_and_grep() { haproxy_pair "ps -eo pid,args | grep '[s]bin/keepalived' | awk '{print \$1}' | xargs kill -9"; }

# Tutorials for two MySQL masters: a check of the local port, whose notify_down stops the daemon.
mysql_pair() {
  web near 'server { listen 3306; return 200; }'
  program give-up <<<$'#!/bin/sh\npkill keepalived'
  instance 1 150 "$vip" nopreempt >"$conf"
  virtual_server 3306 'real_server 10.75.0.1 3306 {' "notify_down $PWD/give-up" 'TCP_CHECK {' '}' '}' >>"$conf"
  sed -i s/NAT/DR/ "$conf"
  plane=auto start_checker
  await fetch "$vip:3306"
  start_backup
  pkill -F near.pid
  await has_failed_over
}

# keepalived.conf(5): daemons that differ by the line 'instance' alone.
named_instances() {
  for i in 1 2; do
    { echo "instance n$i"; instance $i 150 10.75.0.10$i; } >$i.conf
    keepalived -n -l -f "$PWD/$i.conf" &
    await holds 10.75.0.10$i
  done
  pkill -F /run/keepalived/keepalived_n1.pid
  await no holds 10.75.0.101
  holds 10.75.0.102
}
