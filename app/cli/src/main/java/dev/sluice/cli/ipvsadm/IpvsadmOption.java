package dev.sluice.cli.ipvsadm;

import org.jspecify.annotations.Nullable;

/**
 * The options of ipvsadm, with their short and long forms. The constants up to {@link #VERSION} are
 * the commands, so the order matters. Error messages may use another name for an option: both
 * {@code -t} and {@code -f} are called 'service-address'.
 */
enum IpvsadmOption {
  ADD_SERVICE('A', "add-service", Argument.NONE),
  EDIT_SERVICE('E', "edit-service", Argument.NONE),
  DELETE_SERVICE('D', "delete-service", Argument.NONE),
  CLEAR('C', "clear", Argument.NONE, "flush"),
  RESTORE('R', "restore", Argument.NONE),
  SAVE('S', "save", Argument.NONE),
  ADD_SERVER('a', "add-server", Argument.NONE),
  EDIT_SERVER('e', "edit-server", Argument.NONE),
  DELETE_SERVER('d', "delete-server", Argument.NONE),
  LIST('L', "list", Argument.NONE),
  ZERO('Z', "zero", Argument.NONE),
  SET('\0', "set", Argument.REQUIRED),
  START_DAEMON('\0', "start-daemon", Argument.REQUIRED),
  STOP_DAEMON('\0', "stop-daemon", Argument.REQUIRED),
  /** The three commands for local addresses come from DPVS, like the other options for full NAT. */
  ADD_LOCAL_ADDRESS('P', "add-laddr", Argument.NONE),
  DELETE_LOCAL_ADDRESS('Q', "del-laddr", Argument.NONE),
  GET_LOCAL_ADDRESSES('G', "get-laddr", Argument.NONE),
  HELP('h', "help", Argument.NONE),
  VERSION('v', "version", Argument.NONE),

  NUMERIC('n', "numeric", Argument.NONE),
  CONNECTION('c', "connection", Argument.NONE),
  TCP_SERVICE('t', "tcp-service", Argument.REQUIRED, "service-address"),
  UDP_SERVICE('u', "udp-service", Argument.REQUIRED, "service-address"),
  SCTP_SERVICE('\0', "sctp-service", Argument.REQUIRED, "service-address"),
  FWMARK_SERVICE('f', "fwmark-service", Argument.REQUIRED, "service-address"),
  IPV6('6', "ipv6", Argument.NONE),
  SCHEDULER('s', "scheduler", Argument.REQUIRED),
  ENGINE('\0', "pe", Argument.REQUIRED),
  PERSISTENT('p', "persistent", Argument.OPTIONAL),
  NETMASK('M', "netmask", Argument.REQUIRED),
  REAL_SERVER('r', "real-server", Argument.REQUIRED),
  GATEWAYING('g', "gatewaying", Argument.NONE, "forwarding-method"),
  TUNNELING('i', "ipip", Argument.NONE, "forwarding-method"),
  MASQUERADING('m', "masquerading", Argument.NONE, "forwarding-method"),
  /**
   * In a command for a server, {@code -b} means this option; for a service it means the scheduler's
   * flags.
   */
  FULL_NAT('\0', "fullnat", Argument.NONE, "forwarding-method"),
  LOCAL_ADDRESS('z', "laddr", Argument.REQUIRED, "local-address"),
  INTERFACE('F', "ifname", Argument.REQUIRED),
  WEIGHT('w', "weight", Argument.REQUIRED),
  UPPER_THRESHOLD('x', "u-threshold", Argument.REQUIRED),
  LOWER_THRESHOLD('y', "l-threshold", Argument.REQUIRED),
  MCAST_INTERFACE('\0', "mcast-interface", Argument.REQUIRED),
  TIMEOUT('\0', "timeout", Argument.NONE),
  DAEMON('\0', "daemon", Argument.NONE),
  STATS('\0', "stats", Argument.NONE),
  RATE('\0', "rate", Argument.NONE),
  THRESHOLDS('\0', "thresholds", Argument.NONE),
  PERSISTENT_CONN('\0', "persistent-conn", Argument.NONE),
  NO_SORT('\0', "nosort", Argument.NONE),
  SORT('\0', "sort", Argument.NONE),
  SYNC_ID('\0', "syncid", Argument.REQUIRED),
  EXACT('X', "exact", Argument.NONE),
  ONE_PACKET('o', "ops", Argument.NONE),
  SCHEDULER_FLAGS('b', "sched-flags", Argument.REQUIRED),
  TUNNEL_INFO('\0', "tun-info", Argument.NONE),
  TUNNEL_TYPE('\0', "tun-type", Argument.REQUIRED),
  TUNNEL_PORT('\0', "tun-port", Argument.REQUIRED),
  TUNNEL_NO_CHECKSUM('\0', "tun-nocsum", Argument.NONE),
  TUNNEL_CHECKSUM('\0', "tun-csum", Argument.NONE),
  TUNNEL_REMOTE_CHECKSUM('\0', "tun-remcsum", Argument.NONE),
  SYNC_MAXLEN('\0', "sync-maxlen", Argument.REQUIRED),
  MCAST_GROUP('\0', "mcast-group", Argument.REQUIRED),
  MCAST_PORT('\0', "mcast-port", Argument.REQUIRED),
  MCAST_TTL('\0', "mcast-ttl", Argument.REQUIRED),
  /** sluice's extension: saves the rules so that a restore recreates exactly this table. */
  FULL('\0', "full", Argument.NONE);

  /** Whether an option takes a value. */
  enum Argument {
    NONE,
    REQUIRED,
    OPTIONAL
  }

  private final char letter;
  private final String longName;
  private final Argument argument;
  private final String errorName;

  IpvsadmOption(char letter, String longName, Argument argument) {
    this(letter, longName, argument, longName);
  }

  IpvsadmOption(char letter, String longName, Argument argument, String errorName) {
    this.letter = letter;
    this.longName = longName;
    this.argument = argument;
    this.errorName = errorName;
  }

  /** Returns whether this option is a command, one of which must come first. */
  boolean isCommand() {
    return compareTo(VERSION) <= 0;
  }

  /** Returns whether this option takes a value. */
  Argument argument() {
    return argument;
  }

  /** Returns the long form without its leading dashes. */
  String longName() {
    return longName;
  }

  /** Returns the name that error messages use. */
  String errorName() {
    return errorName;
  }

  /** Returns the short form with its dash, or the long form if there is no short form. */
  String shortForm() {
    return letter == '\0' ? "--" + longName : "-" + letter;
  }

  /**
   * Returns the option with this short form, or null if there is none. {@code -l} is an alias of
   * {@code -L}.
   */
  static @Nullable IpvsadmOption ofLetter(char letter) {
    if (letter == 'l') {
      return LIST;
    }
    for (IpvsadmOption o : values()) {
      if (o.letter == letter && letter != '\0') {
        return o;
      }
    }
    return null;
  }

  /**
   * Returns the option with this long form, or null if there is none. Abbreviations are not
   * accepted.
   */
  static @Nullable IpvsadmOption ofLongName(String longName) {
    for (IpvsadmOption o : values()) {
      if (o.longName.equals(longName)) {
        return o;
      }
    }
    return null;
  }
}
