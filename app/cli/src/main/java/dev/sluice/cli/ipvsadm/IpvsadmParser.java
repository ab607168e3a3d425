package dev.sluice.cli.ipvsadm;

import static dev.sluice.cli.ipvsadm.IpvsadmOption.CONNECTION;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.DAEMON;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.EXACT;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.FULL;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.NO_SORT;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.NUMERIC;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.PERSISTENT_CONN;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.RATE;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.SORT;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.STATS;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.THRESHOLDS;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.TIMEOUT;
import static dev.sluice.cli.ipvsadm.IpvsadmOption.TUNNEL_INFO;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses an ipvsadm command line into a {@link ParsedIpvsadmCommand}, with the error messages and
 * exit codes of ipvsadm 1.31 (docs/development/ipvs.md#ipvsadm-commands-and-errors).
 *
 * <p>The command comes first. The options follow in any order, except that {@code -6} must follow
 * {@code -f}, and {@code -M} and {@code -r} must follow the service. {@link IpvsadmOptionTokenizer}
 * splits the line, {@link IpvsadmOptionValues} validates each value, and this class checks that the
 * options fit the command.
 */
final class IpvsadmParser {
  /** The error message for a command line that has options but no command. */
  static final String HELP_HINT = "Try `ipvsadm -h' or 'ipvsadm --help' for more information.";

  private static final String MCAST_GROUP = "224.0.0.81";
  private static final int MCAST_PORT = 8848;

  private static final Set<IpvsadmOption> LIST_OPTIONS =
      EnumSet.of(
          CONNECTION,
          TIMEOUT,
          DAEMON,
          NUMERIC,
          STATS,
          RATE,
          THRESHOLDS,
          PERSISTENT_CONN,
          TUNNEL_INFO,
          NO_SORT,
          SORT,
          EXACT);

  private final IpvsadmOption command;
  private final IpvsadmOptionValues values;
  private final List<String> operands;

  private IpvsadmParser(IpvsadmOption command, IpvsadmOptionValues values, List<String> operands) {
    this.command = command;
    this.values = values;
    this.operands = operands;
  }

  /**
   * Parses a command line.
   *
   * @param line the arguments, without the program's name
   */
  static ParsedIpvsadmCommand parse(List<String> line, NameLookup names)
      throws IpvsadmUsageException {
    if (line.isEmpty()) {
      return new ParsedIpvsadmCommand.List(
          ParsedIpvsadmCommand.Subject.TABLE,
          /* only= */ null,
          ParsedIpvsadmCommand.Columns.PLAIN,
          /* engines= */ false,
          /* numeric= */ false,
          /* sorted= */ true,
          /* exact= */ false);
    }
    var words = new IpvsadmOptionTokenizer(line);
    IpvsadmOption command = words.next();
    if (command == null || !command.isCommand()) {
      throw IpvsadmUsageException.refused(HELP_HINT);
    }
    String argument = words.optionalValue();
    var values = new IpvsadmOptionValues(names);
    for (IpvsadmOption o = words.next(); o != null; o = words.next()) {
      if (o.isCommand()) {
        throw IpvsadmUsageException.usage("invalid option `" + o.shortForm() + "'");
      }
      values.readOption(o, words);
    }
    var operands = new ArrayList<String>();
    if (argument != null) {
      operands.add(argument);
    }
    operands.addAll(words.operands());
    return new IpvsadmParser(command, values, operands).command();
  }

  private ParsedIpvsadmCommand command() throws IpvsadmUsageException {
    int wanted =
        command.argument() == IpvsadmOption.Argument.NONE
            ? 0
            : command == IpvsadmOption.SET ? 3 : 1;
    if (operands.size() > wanted) {
      throw IpvsadmUsageException.usage("unexpected argument " + operands.get(wanted));
    }
    return switch (command) {
      case ADD_SERVICE -> service(Operation.ADD_SERVICE);
      case EDIT_SERVICE -> service(Operation.EDIT_SERVICE);
      case DELETE_SERVICE -> {
        allowOnly(EnumSet.noneOf(IpvsadmOption.class));
        yield change(IpvsChange.ofKey(Operation.DELETE_SERVICE, requireService()));
      }
      case CLEAR -> {
        allowOnly(EnumSet.noneOf(IpvsadmOption.class));
        refuseService();
        yield change(IpvsChange.ofAll(Operation.FLUSH));
      }
      case RESTORE -> {
        allowOnly(EnumSet.noneOf(IpvsadmOption.class));
        refuseService();
        yield new ParsedIpvsadmCommand.Restore();
      }
      case SAVE -> {
        allowOnly(EnumSet.of(NUMERIC, FULL));
        refuseService();
        yield new ParsedIpvsadmCommand.Save(values.has(NUMERIC), values.has(FULL));
      }
      case ADD_SERVER -> server(Operation.ADD_SERVER);
      case EDIT_SERVER -> server(Operation.EDIT_SERVER);
      case DELETE_SERVER -> {
        allowOnly(EnumSet.noneOf(IpvsadmOption.class));
        IpvsKey key = requireService();
        yield change(
            IpvsChange.ofServer(Operation.DELETE_SERVER, key, values.server(key, commandName())));
      }
      case LIST -> list();
      case ZERO -> {
        allowOnly(EnumSet.noneOf(IpvsadmOption.class));
        IpvsKey key = values.key();
        yield change(
            key == null
                ? IpvsChange.ofAll(Operation.ZERO_ALL)
                : IpvsChange.ofKey(Operation.ZERO, key));
      }
      case SET -> set();
      case START_DAEMON -> startDaemon();
      case STOP_DAEMON -> {
        allowOnly(EnumSet.of(IpvsadmOption.SYNC_ID));
        refuseService();
        yield new ParsedIpvsadmCommand.StopDaemon(role());
      }
      case ADD_LOCAL_ADDRESS -> localAddress(Operation.ADD_LOCAL_ADDRESS);
      case DELETE_LOCAL_ADDRESS -> localAddress(Operation.DELETE_LOCAL_ADDRESS);
      case GET_LOCAL_ADDRESSES -> {
        allowOnly(EnumSet.noneOf(IpvsadmOption.class));
        yield new ParsedIpvsadmCommand.LocalAddresses(values.key());
      }
      case HELP -> new ParsedIpvsadmCommand.Help();
      case VERSION -> new ParsedIpvsadmCommand.Version();
      default -> throw IpvsadmUsageException.refused(HELP_HINT);
    };
  }

  private String commandName() {
    return command.errorName();
  }

  private static ParsedIpvsadmCommand change(IpvsChange change) {
    return new ParsedIpvsadmCommand.Change(change);
  }

  private ParsedIpvsadmCommand service(Operation operation) throws IpvsadmUsageException {
    IpvsKey key = requireService();
    allowOnly(
        EnumSet.of(
            IpvsadmOption.IPV6,
            IpvsadmOption.SCHEDULER,
            IpvsadmOption.ENGINE,
            IpvsadmOption.PERSISTENT,
            IpvsadmOption.NETMASK,
            IpvsadmOption.ONE_PACKET,
            IpvsadmOption.SCHEDULER_FLAGS));
    return change(IpvsChange.ofService(operation, values.service(key)));
  }

  private ParsedIpvsadmCommand server(Operation operation) throws IpvsadmUsageException {
    IpvsKey key = requireService();
    values.requireServer(commandName());
    allowOnly(
        EnumSet.of(
            IpvsadmOption.GATEWAYING,
            IpvsadmOption.TUNNELING,
            IpvsadmOption.MASQUERADING,
            IpvsadmOption.FULL_NAT,
            IpvsadmOption.WEIGHT,
            IpvsadmOption.UPPER_THRESHOLD,
            IpvsadmOption.LOWER_THRESHOLD,
            IpvsadmOption.TUNNEL_TYPE,
            IpvsadmOption.TUNNEL_PORT,
            IpvsadmOption.TUNNEL_NO_CHECKSUM,
            IpvsadmOption.TUNNEL_CHECKSUM,
            IpvsadmOption.TUNNEL_REMOTE_CHECKSUM));
    return change(IpvsChange.ofServer(operation, key, values.server(key, commandName())));
  }

  /**
   * Builds the change of a full-NAT local address. The device option is accepted and ignored: DPVS
   * adds the address to that device, but sluice expects the host to have it.
   */
  private ParsedIpvsadmCommand localAddress(Operation operation) throws IpvsadmUsageException {
    IpvsKey key = requireService();
    allowOnly(EnumSet.of(IpvsadmOption.LOCAL_ADDRESS, IpvsadmOption.INTERFACE));
    return change(IpvsChange.ofLocalAddress(operation, key, values.localAddress(commandName())));
  }

  private ParsedIpvsadmCommand list() throws IpvsadmUsageException {
    allowOnly(LIST_OPTIONS);
    boolean connections = values.has(CONNECTION);
    boolean timeouts = values.has(TIMEOUT);
    boolean daemons = values.has(DAEMON);
    var exclusive = new ArrayList<String>();
    if (values.key() != null) {
      exclusive.add("service-address");
    }
    for (IpvsadmOption o : List.of(CONNECTION, TIMEOUT, DAEMON)) {
      if (values.has(o)) {
        exclusive.add(o.errorName());
      }
    }
    if (exclusive.size() > 1) {
      throw IpvsadmUsageException.usage(
          "The option '"
              + exclusive.get(1)
              + "' conflicts with the '"
              + exclusive.get(0)
              + "' option in the 'list' command");
    }
    boolean counters = values.has(STATS) || values.has(RATE) || values.has(THRESHOLDS);
    if (counters && (connections || timeouts || daemons)) {
      throw IpvsadmUsageException.usage("options conflicts in the list command");
    }
    return new ParsedIpvsadmCommand.List(
        connections
            ? ParsedIpvsadmCommand.Subject.CONNECTIONS
            : timeouts
                ? ParsedIpvsadmCommand.Subject.TIMEOUTS
                : daemons
                    ? ParsedIpvsadmCommand.Subject.DAEMONS
                    : ParsedIpvsadmCommand.Subject.TABLE,
        values.key(),
        columns(),
        values.has(PERSISTENT_CONN),
        values.has(NUMERIC),
        !values.has(NO_SORT),
        values.has(EXACT));
  }

  private ParsedIpvsadmCommand.Columns columns() {
    if (values.has(STATS)) {
      return ParsedIpvsadmCommand.Columns.STATISTICS;
    } else if (values.has(RATE)) {
      return ParsedIpvsadmCommand.Columns.RATES;
    } else if (values.has(THRESHOLDS)) {
      return ParsedIpvsadmCommand.Columns.THRESHOLDS;
    } else if (values.has(PERSISTENT_CONN)) {
      return ParsedIpvsadmCommand.Columns.PERSISTENT;
    }
    return values.has(TUNNEL_INFO)
        ? ParsedIpvsadmCommand.Columns.TUNNELS
        : ParsedIpvsadmCommand.Columns.PLAIN;
  }

  private ParsedIpvsadmCommand set() throws IpvsadmUsageException {
    allowOnly(EnumSet.noneOf(IpvsadmOption.class));
    refuseService();
    if (operands.size() < 3) {
      throw IpvsadmUsageException.usage("--set option requires 3 timeout values");
    }
    long[] seconds = new long[3];
    for (int i = 0; i < 3; i++) {
      OptionalInt n =
          AddressAndPort.parseNumber(operands.get(i), 0, IpvsadmOptionValues.MAX_TIMEOUT_SECONDS);
      if (n.isEmpty()) {
        throw IpvsadmUsageException.usage(
            "invalid timeout value `" + operands.get(i) + "' specified");
      }
      seconds[i] = n.getAsInt();
    }
    return change(
        IpvsChange.ofTimeouts(new IpvsChange.Timeouts(seconds[0], seconds[1], seconds[2])));
  }

  private ParsedIpvsadmCommand startDaemon() throws IpvsadmUsageException {
    IpvsDaemon.Role role = role();
    allowOnly(
        EnumSet.of(
            IpvsadmOption.MCAST_INTERFACE,
            IpvsadmOption.SYNC_ID,
            IpvsadmOption.SYNC_MAXLEN,
            IpvsadmOption.MCAST_GROUP,
            IpvsadmOption.MCAST_PORT,
            IpvsadmOption.MCAST_TTL));
    refuseService();
    int id = intOption(IpvsadmOption.SYNC_ID, 0, 255, 0, "illegal syncid specified");
    // 28 bytes of a datagram are the IPv4 and UDP headers.
    int length =
        intOption(IpvsadmOption.SYNC_MAXLEN, 1, 65535 - 28, 0, "illegal sync-maxlen specified");
    int port =
        intOption(IpvsadmOption.MCAST_PORT, 1, 65535, MCAST_PORT, "illegal mcast-port specified");
    int ttl = intOption(IpvsadmOption.MCAST_TTL, 1, 255, 1, "illegal mcast-ttl specified");
    String group = values.text(IpvsadmOption.MCAST_GROUP);
    checkGroup(group);
    String device = values.text(IpvsadmOption.MCAST_INTERFACE);
    return new ParsedIpvsadmCommand.StartDaemon(
        new IpvsDaemon(
            role,
            device == null ? "eth0" : device,
            id,
            length,
            group == null ? MCAST_GROUP : group,
            port,
            ttl));
  }

  private int intOption(
      IpvsadmOption option, int min, int max, int defaultValue, String errorMessage)
      throws IpvsadmUsageException {
    String text = values.text(option);
    OptionalInt n =
        text == null ? OptionalInt.of(defaultValue) : AddressAndPort.parseNumber(text, min, max);
    if (n.isEmpty()) {
      throw IpvsadmUsageException.usage(errorMessage);
    }
    return n.getAsInt();
  }

  private static void checkGroup(@Nullable String group) throws IpvsadmUsageException {
    if (group == null) {
      return;
    }
    String family = group.indexOf(':') < 0 ? "IPv4" : "IPv6";
    boolean good;
    try {
      good = InetAddress.ofLiteral(group).isMulticastAddress();
    } catch (IllegalArgumentException e) {
      good = false;
    }
    if (!good) {
      throw IpvsadmUsageException.usage("invalid " + family + " mcast-group `" + group + "'");
    }
  }

  private IpvsDaemon.Role role() throws IpvsadmUsageException {
    return switch (operands.getFirst()) {
      case "master" -> IpvsDaemon.Role.MASTER;
      case "backup" -> IpvsDaemon.Role.BACKUP;
      default ->
          throw IpvsadmUsageException.usage("illegal " + commandName() + " parameter specified");
    };
  }

  /** Returns the service that the command line names, or throws a usage error if it names none. */
  private IpvsKey requireService() throws IpvsadmUsageException {
    IpvsKey key = values.key();
    if (key == null) {
      throw IpvsadmUsageException.usage(
          "You need to supply the 'service-address' option for the '"
              + commandName()
              + "' command");
    }
    return key;
  }

  private void refuseService() throws IpvsadmUsageException {
    if (values.key() != null) {
      throw illegal("service-address");
    }
  }

  /**
   * Refuses all options except {@code parts}. The options that name the service and the server are
   * checked separately.
   */
  private void allowOnly(Set<IpvsadmOption> parts) throws IpvsadmUsageException {
    for (IpvsadmOption o : values.given()) {
      boolean server = o == IpvsadmOption.REAL_SERVER && takesServer();
      if (!parts.contains(o) && !server && o != IpvsadmOption.IPV6) {
        throw illegal(o.errorName());
      }
    }
  }

  private boolean takesServer() {
    return command == IpvsadmOption.ADD_SERVER
        || command == IpvsadmOption.EDIT_SERVER
        || command == IpvsadmOption.DELETE_SERVER;
  }

  private IpvsadmUsageException illegal(String option) {
    return IpvsadmUsageException.usage(
        "Illegal '" + option + "' option with the '" + commandName() + "' command");
  }
}
