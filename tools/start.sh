# How sluice's JVM is started; shared by ./sluice and the packed archive. Sourced, never run.

# Whether these words start a daemon: it wants short pauses and its signals, a command a short start.
starts_daemon() {
  local word daemon=1 skip=
  # Called as ipvsadm, whose options are commands.
  case ${0##*/} in ipvsadm*) return 1 ;; esac
  for word in "$@"; do
    [ -n "$skip" ] && { skip=; continue; }
    case $word in
      run) return 0 ;;
      --runtime-dir | --pid-file) skip=1 ;;
      --runtime-dir=* | --pid-file=*) ;;
      -t* | --config-test* | -v | --version | -h | --help | --signum*) return 1 ;;
      -*) daemon=0 ;;
      # A verb, or the value of the option before it.
      *) [ $daemon = 0 ] || return 1 ;;
    esac
  done
  return $daemon
}

# What a daemon of root keeps of root's rights, by name and number of capabilities(7). What each is for
# stands in docs/concepts/security.md.
daemon_rights=(chown:0 dac_override:1 fowner:3 kill:5 setgid:6 setuid:7 setpcap:8 net_bind_service:10
  net_admin:12 net_raw:13 ipc_lock:14 sys_chroot:18 sys_ptrace:19 sys_admin:21 sys_nice:23
  perfmon:38 bpf:39)

# Sets rights to the words that start a program with no more than these; to none where there is nothing
# to take away. They are ambient, and the program's user is root who is nobody special (noroot): the
# bounding set stays, so that the daemon's scripts can be root as they always were (linux/RootPrivileges).
keep_rights() {
  local key value right bit have=0 keep=0 list=-all
  rights=()
  [ "$EUID" = 0 ] && [ -r /proc/self/status ] && [ -x /usr/bin/setpriv ] || return 0
  while read -r key value; do
    [ "$key" != CapPrm: ] || have=$((16#$value))
  done </proc/self/status
  for right in "${daemon_rights[@]}"; do
    bit=${right#*:}
    if ((have >> bit & 1)); then
      keep=$((keep | 1 << bit))
      list+=,+cap_$bit
    fi
  done
  # It takes setpcap to do this, and to undo it.
  if ((have != keep && keep >> 8 & 1)); then
    rights=(/usr/bin/setpriv "--inh-caps=$list" "--ambient-caps=$list" --securebits=+noroot --)
  fi
}

# start_cache KIND LEVEL: lets the JVM load from the build's cache for this kind of start, "daemon" or
# "commands" (tools/train makes them). One that does not fit, because the checkout was moved or the JDK
# renewed, the JVM passes over; nobody needs to hear of that. What else it remarks from LEVEL on goes
# to stderr: stdout is the answer.
start_cache() {
  local cache=${app:-/nonexistent}/$1.aot
  # Mapped at the address that it was made for. The JVM's habit is another one each time: it would write
  # new addresses into 12 MB of the daemon's memory.
  flags+=(-Xlog:disable "-Xlog:all=$2,aot*=off,cds*=off:stderr"
    -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0)
  # Machine code in a cache fits only the processor that made it; another may die of SIGILL.
  flags+=(-XX:-AOTAdapterCaching -XX:-AOTStubCaching)
  if [ -r "$cache" ]; then
    flags+=(-XX:AOTCache="$cache")
  elif [ -r "${cache%.aot}.jsa" ]; then
    flags+=(-XX:SharedArchiveFile="${cache%.aot}.jsa")
  fi
}

# start_sluice JAVA MODULE-WORD... -- WORD...: becomes the JVM.
start_sluice() {
  local java=$1 modules=() flags shield=() rights commit=
  shift
  while [ "$1" != -- ]; do
    modules+=("$1")
    shift
  done
  shift
  if starts_daemon "$@"; then
    # The serial collector: least memory, one thread, which the daemon makes real-time, so that its
    # pauses stay at a few milliseconds on a busy machine where the others' reach a tenth of a second.
    # Half of the room for new objects is for those that outlive a collection. With less of it, ten
    # thousand services at rest left 40 MB a minute to the collection that stops everything for longest.
    # That room is limited, as the usual pause grows with it.
    flags=(-XX:+UseSerialGC -Xms16m -XX:MaxNewSize=32m -XX:SurvivorRatio=2 -XX:-UsePerfData
      # Half of the machine's or the container's memory; the BPF maps and the JVM itself need the rest.
      -XX:MaxRAMPercentage=50 -XX:ErgoHeapSizeLimit=2g
      # By default, each 20 MB or so of loaded classes cause a full collection, whatever the moment.
      -XX:MetaspaceSize=128m
      # So do each 36 MB of compiled code. The daemon's own collections remove outdated code, too.
      -XX:SweeperThreshold=100
      # A full heap is a crash. The units restart after SIGALRM, but not after the JVM's own status 3,
      # which is left for process 1 of a container: that ignores the signal.
      '-XX:OnOutOfMemoryError=kill -ALRM %p' -XX:+ExitOnOutOfMemoryError
      # A full collection returns the memory that it frees at once.
      -XX:-ShrinkHeapInSteps -XX:MinHeapFreeRatio=20 -XX:MaxHeapFreeRatio=40
      # Much of a daemon's work runs only a few times a second, and takes twice as long in the
      # interpreter. So the first compiler starts after half as many calls as usual.
      -XX:Tier3InvocationThreshold=100
      # The optimizing compiler costs far more CPU time and memory, and waits ten times as long as usual.
      -XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=6000
      -XX:Tier4CompileThreshold=150000 -XX:Tier4BackEdgeThreshold=400000
      # Only that compiler uses the CPU's instructions for AES-GCM, which make connection sync's TLS ten times cheaper.
      # A call handles many connections, so these two methods would wait for it for half an hour.
      -XX:CompileCommand=quiet
      '-XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.GHASH::update,0.002'
      '-XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.CounterMode::crypt,0.002'
      # Once a minute, the JVM returns what the compilers have freed in the C library's heap.
      -XX:TrimNativeHeapInterval=60000
      # The libraries for mail and D-Bus are for daemons only: they bring java.desktop and more, which a
      # command need not resolve. Plugins cannot bring modules of the JDK themselves.
      --add-modules org.eclipse.angus.mail,org.freedesktop.dbus.transport.jre,java.net.http)
    start_cache daemon warning
    # Two threads of the JVM would wake up five times a second to find nothing to do.
    flags+=(-XX:AsyncDeflationInterval=10000 -XX:ServiceThreadCleanupInterval=10000)
    # keepalived's signals are read by signalfd, so no thread of the JVM may take them: blocked here,
    # and the three that HotSpot would handle ignored, which it respects. SIGUSR2 is the signal with
    # which HotSpot suspends its own threads, unless another is named (16, which nothing uses).
    shield=(env --ignore-signal=HUP,INT,TERM --block-signal=HUP,INT,TERM,USR1,USR2,RTMIN+2,RTMIN+3,RTMAX-1)
    # The OOM killer takes the daemon for smaller by half of the machine's memory. That needs a right
    # which the daemon gives up. An operator's own value stays.
    { [ "$(</proc/self/oom_score_adj)" != 0 ] || echo -500 >/proc/self/oom_score_adj; } 2>/dev/null || true
    keep_rights
    # Tried first, as a daemon must start with older tools too. Without a program, env is done sooner.
    if [ ${#rights[@]} != 0 ] && "${rights[@]}" "${shield[@]}" >/dev/null 2>&1; then
      shield=("${rights[@]}" "${shield[@]}" SLUICE_NOROOT=1 _JAVA_SR_SIGNUM=16)
    elif "${shield[@]}" >/dev/null 2>&1; then
      shield+=(_JAVA_SR_SIGNUM=16)
    elif [ ${#rights[@]} != 0 ] && "${rights[@]}" env >/dev/null 2>&1; then
      # This env knows no signals (coreutils before 8.31): the JVM sees to them (SignalRestart).
      shield=("${rights[@]}" env SLUICE_NOROOT=1)
    else
      shield=()
    fi
    # pidof and ps show the first word of the command line. The daemon sets its short name itself.
    if [ "${0##*/}" = keepalived ]; then
      flags+=("-Dsluice.keepalived=$0")
      shield+=("$BASH" -p -c 'exec -a "$0" "$@"' "$0")
    fi
  else
    # Most commands are done before it pays to compile more than their busiest loops, or to touch much
    # memory in small pages. The two properties spare them a search for providers of sockets, and code
    # made for a single call.
    flags=(-XX:+UseSerialGC -Xms8m -Xmn4m -XX:+UseTransparentHugePages -XX:-UsePerfData
      # The daemon's heap, so that a file that fits into it also passes 'check' and 'apply'.
      -XX:MaxRAMPercentage=50 -XX:ErgoHeapSizeLimit=2g
      -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=10
      -Djava.nio.channels.spi.SelectorProvider=sun.nio.ch.EPollSelectorProvider
      -Djdk.reflect.useNativeAccessorOnly=true)
    # The library for a whole screen is for one command: the others would have to resolve it, too.
    case " $* " in
      *" top "*) flags+=(--add-modules org.jline.terminal.ffm
        --enable-native-access=org.jline.terminal.ffm) ;;
      # A search of 'simulate' computes for seconds or minutes.
      *" --runs"[\ =]*) flags+=(-XX:TieredStopAtLevel=4 -XX:CompileThresholdScaling=1) ;;
    esac
    # These parse or compare whole files. With a large one, the small heap and the late compiler add a third to their time.
    # Most of what survives one collection is the result, so it is promoted at once.
    case ${1:-} in
      check | doctor | fmt | apply | edit | rollback | history | -t* | --config-test*)
        flags+=(-Xms32m -Xmn24m -XX:MaxTenuringThreshold=0 -XX:MinHeapFreeRatio=75 -XX:MaxHeapFreeRatio=100
          -XX:CompileThresholdScaling=1)
        ;;
    esac
    start_cache commands error
  fi
  [ ! -r "${app:-/nonexistent}/commit" ] || read -r commit <"$app/commit" || true
  exec ${launch[@]+"${launch[@]}"} "${shield[@]}" "$java" "${flags[@]}" ${SLUICE_JAVA_OPTS:-} \
    "-Dsluice.plugins=${app:-/nonexistent}/plugins" "-Dsluice.commit=$commit" \
    --enable-native-access=dev.sluice.linux "${modules[@]}" --module dev.sluice.cli/dev.sluice.cli.Main "$@"
}
