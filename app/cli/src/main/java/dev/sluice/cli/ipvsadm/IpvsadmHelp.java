package dev.sluice.cli.ipvsadm;

/** The help text that {@code ipvsadm -h} prints when sluice emulates ipvsadm. */
final class IpvsadmHelp {
  private IpvsadmHelp() {}

  static String text() {
    return """
    ipvsadm (sluice): virtual services of the running sluice daemon, with the options of ipvsadm

    The command comes first, followed by its options in any order:
      ipvsadm -A|-E SERVICE [-s SCHEDULER] [-b FLAGS] [-p [SECONDS]] [-M NETMASK] [--pe NAME] [-o]
      ipvsadm -D SERVICE
      ipvsadm -a|-e SERVICE -r SERVER [-g|-i|-m|-b] [-w WEIGHT] [-x UPPER] [-y LOWER] [TUNNEL]
      ipvsadm -d SERVICE -r SERVER
      ipvsadm -P|-Q SERVICE -z ADDRESS, ipvsadm -G [SERVICE]
      ipvsadm [-L] [SERVICE] [-n] [--stats|--rate|--thresholds|--persistent-conn|--tun-info] [-X] [--nosort]
      ipvsadm -L -c [-n] [--persistent-conn]
      ipvsadm -L --timeout|--daemon
      ipvsadm -S [-n] [--full]
      ipvsadm -R, -C, -Z [SERVICE], --set TCP TCPFIN UDP, -h, -v

    Commands
      -A --add-service      -E --edit-service     -D --delete-service
      -a --add-server       -e --edit-server      -d --delete-server
      -P --add-laddr        -Q --del-laddr        -G --get-laddr (local addresses for full NAT)
      -L --list (-l)        -Z --zero             -h --help             -v --version
      -C --clear            remove all rules that were added with ipvsadm
      -S --save             print the rules for -R; --full keeps thresholds, order and large marks
      -R --restore          read one command per line from standard input; stop at the first error
      --set TCP TCPFIN UDP  set the idle timeouts in seconds; 0 leaves a timeout unchanged

    SERVICE
      -t --tcp-service, -u --udp-service, --sctp-service HOST[:PORT]
                            write [ADDRESS]:PORT for IPv6; no port, or 0, means all ports and needs -p
      -f --fwmark-service MARK
                            add -6 (--ipv6) for IPv6 packets
      -s --scheduler        the scheduler (default: wlc)
      -b --sched-flags      sh-fallback, sh-port, mh-fallback or mh-port
      -p --persistent       send a client to the same server for SECONDS (default: 360)
      -M --netmask          with -p: treat all clients of a network of this size as one client
      --pe sip              with -p: choose the server by SIP Call-ID instead of client address
      -o --ops              schedule each UDP datagram separately

    SERVER
      -r --real-server HOST[:PORT]
                            the default port is the service's port
      -g --gatewaying       direct routing (default)
      -i --ipip             tunnel
      -m --masquerading     NAT
      -b --fullnat          full NAT, as in DPVS
      -z --laddr            with -P and -Q: an address of this machine
      -w --weight           the weight (default: 1); 0 means no new connections
      -x --u-threshold      stop new connections when the server has this many connections
      -y --l-threshold      allow new connections again when the server has fewer than this many
      TUNNEL: --tun-type ipip|gue|gre  --tun-port PORT (gue)  --tun-nocsum | --tun-csum | --tun-remcsum

    Lists
      -n --numeric          print addresses and ports instead of names
      -c --connection       list the connections
      -X --exact            print exact numbers instead of rounded ones
      --nosort              do not sort the list

    -E and -e replace all settings: an option that you omit returns to its default.

    Services from the configuration file are listed, but only their weights can be changed here. Rules
    that you add with ipvsadm are marked in 'sluice status'. They survive a reload and a restart of the
    daemon, and last until the machine reboots.
    """;
  }
}
