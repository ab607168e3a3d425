package dev.sluice.cli.ipvsadm;

import static dev.sluice.cli.ipvsadm.Option.CONNECTION;
import static dev.sluice.cli.ipvsadm.Option.DAEMON;
import static dev.sluice.cli.ipvsadm.Option.EXACT;
import static dev.sluice.cli.ipvsadm.Option.FULL;
import static dev.sluice.cli.ipvsadm.Option.NO_SORT;
import static dev.sluice.cli.ipvsadm.Option.NUMERIC;
import static dev.sluice.cli.ipvsadm.Option.PERSISTENT_CONN;
import static dev.sluice.cli.ipvsadm.Option.RATE;
import static dev.sluice.cli.ipvsadm.Option.SORT;
import static dev.sluice.cli.ipvsadm.Option.STATS;
import static dev.sluice.cli.ipvsadm.Option.THRESHOLDS;
import static dev.sluice.cli.ipvsadm.Option.TIMEOUT;
import static dev.sluice.cli.ipvsadm.Option.TUNNEL_INFO;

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
 * From words to a {@link IpvsCommand}, with the complaints and exit codes of ipvsadm 1.31
 * (docs/development/ipvs.md#ipvsadm-commands-and-errors). The command comes first; the options
 * follow in any order, except that {@code -6} stands after {@code -f}, and {@code -M} and {@code
 * -r} after the service.
 */
final class Grammar {
  /** The complaint about a line without a command. */
  static final String HINT = "Try `ipvsadm -h' or 'ipvsadm --help' for more information.";

  private static final String MCAST_GROUP = "224.0.0.81";
  private static final int MCAST_PORT = 8848;

  private static final Set<Option> PARTS_OF_LIST =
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

  private final Option command;
  private final OptionValues values;
  private final List<String> operands;

  private Grammar(Option command, OptionValues values, List<String> operands) {
    this.command = command;
    this.values = values;
    this.operands = operands;
  }

  /**
   * Reads a line.
   *
   * @param line without the program's name
   */
  static IpvsCommand parse(List<String> line, NameLookup names) throws UsageError {
    if (line.isEmpty()) {
      return new IpvsCommand.List(
          IpvsCommand.Subject.TABLE,
          /* only= */ null,
          IpvsCommand.Columns.PLAIN,
          /* engines= */ false,
          /* numeric= */ false,
          /* sorted= */ true,
          /* exact= */ false);
    }
    var words = new ArgumentCursor(line);
    Option command = words.next();
    if (command == null || !command.command()) {
      throw UsageError.refused(HINT);
    }
    String argument = words.optionalValue();
    var values = new OptionValues(names);
    for (Option o = words.next(); o != null; o = words.next()) {
      if (o.command()) {
        throw UsageError.usage("invalid option `" + o.shortest() + "'");
      }
      values.take(o, words);
    }
    var operands = new ArrayList<String>();
    if (argument != null) {
      operands.add(argument);
    }
    operands.addAll(words.leftOver());
    return new Grammar(command, values, operands).command();
  }

  private IpvsCommand command() throws UsageError {
    int wanted = command.argument() == Option.Argument.NONE ? 0 : command == Option.SET ? 3 : 1;
    if (operands.size() > wanted) {
      throw UsageError.usage("unexpected argument " + operands.get(wanted));
    }
    return switch (command) {
      case ADD_SERVICE -> service(Operation.ADD_SERVICE);
      case EDIT_SERVICE -> service(Operation.EDIT_SERVICE);
      case DELETE_SERVICE -> {
        expect(EnumSet.noneOf(Option.class));
        yield change(IpvsChange.ofKey(Operation.DELETE_SERVICE, need()));
      }
      case CLEAR -> {
        expect(EnumSet.noneOf(Option.class));
        refuseService();
        yield change(IpvsChange.ofAll(Operation.FLUSH));
      }
      case RESTORE -> {
        expect(EnumSet.noneOf(Option.class));
        refuseService();
        yield new IpvsCommand.Restore();
      }
      case SAVE -> {
        expect(EnumSet.of(NUMERIC, FULL));
        refuseService();
        yield new IpvsCommand.Save(values.has(NUMERIC), values.has(FULL));
      }
      case ADD_SERVER -> server(Operation.ADD_SERVER);
      case EDIT_SERVER -> server(Operation.EDIT_SERVER);
      case DELETE_SERVER -> {
        expect(EnumSet.noneOf(Option.class));
        IpvsKey key = need();
        yield change(
            IpvsChange.ofServer(Operation.DELETE_SERVER, key, values.server(key, called())));
      }
      case LIST -> list();
      case ZERO -> {
        expect(EnumSet.noneOf(Option.class));
        IpvsKey key = values.key();
        yield change(
            key == null
                ? IpvsChange.ofAll(Operation.ZERO_ALL)
                : IpvsChange.ofKey(Operation.ZERO, key));
      }
      case SET -> set();
      case START_DAEMON -> startDaemon();
      case STOP_DAEMON -> {
        expect(EnumSet.of(Option.SYNC_ID));
        refuseService();
        yield new IpvsCommand.StopDaemon(role());
      }
      case ADD_LOCAL_ADDRESS -> localAddress(Operation.ADD_LOCAL_ADDRESS);
      case DELETE_LOCAL_ADDRESS -> localAddress(Operation.DELETE_LOCAL_ADDRESS);
      case GET_LOCAL_ADDRESSES -> {
        expect(EnumSet.noneOf(Option.class));
        yield new IpvsCommand.LocalAddresses(values.key());
      }
      case HELP -> new IpvsCommand.Help();
      case VERSION -> new IpvsCommand.Version();
      default -> throw UsageError.refused(HINT);
    };
  }

  private String called() {
    return command.called();
  }

  private static IpvsCommand change(IpvsChange change) {
    return new IpvsCommand.Change(change);
  }

  private IpvsCommand service(Operation operation) throws UsageError {
    IpvsKey key = need();
    expect(
        EnumSet.of(
            Option.IPV6,
            Option.SCHEDULER,
            Option.ENGINE,
            Option.PERSISTENT,
            Option.NETMASK,
            Option.ONE_PACKET,
            Option.SCHEDULER_FLAGS));
    return change(IpvsChange.ofService(operation, values.service(key)));
  }

  private IpvsCommand server(Operation operation) throws UsageError {
    IpvsKey key = need();
    values.needServer(called());
    expect(
        EnumSet.of(
            Option.GATEWAYING,
            Option.TUNNELING,
            Option.MASQUERADING,
            Option.FULL_NAT,
            Option.WEIGHT,
            Option.UPPER_THRESHOLD,
            Option.LOWER_THRESHOLD,
            Option.TUNNEL_TYPE,
            Option.TUNNEL_PORT,
            Option.TUNNEL_NO_CHECKSUM,
            Option.TUNNEL_CHECKSUM,
            Option.TUNNEL_REMOTE_CHECKSUM));
    return change(IpvsChange.ofServer(operation, key, values.server(key, called())));
  }

  /** DPVS also wants the device, on which it puts the address; here the machine has it. */
  private IpvsCommand localAddress(Operation operation) throws UsageError {
    IpvsKey key = need();
    expect(EnumSet.of(Option.LOCAL_ADDRESS, Option.INTERFACE));
    return change(IpvsChange.ofLocalAddress(operation, key, values.localAddress(called())));
  }

  private IpvsCommand list() throws UsageError {
    expect(PARTS_OF_LIST);
    boolean connections = values.has(CONNECTION);
    boolean timeouts = values.has(TIMEOUT);
    boolean daemons = values.has(DAEMON);
    var exclusive = new ArrayList<String>();
    if (values.key() != null) {
      exclusive.add("service-address");
    }
    for (Option o : List.of(CONNECTION, TIMEOUT, DAEMON)) {
      if (values.has(o)) {
        exclusive.add(o.called());
      }
    }
    if (exclusive.size() > 1) {
      throw UsageError.usage(
          "The option '"
              + exclusive.get(1)
              + "' conflicts with the '"
              + exclusive.get(0)
              + "' option in the 'list' command");
    }
    boolean counters = values.has(STATS) || values.has(RATE) || values.has(THRESHOLDS);
    if (counters && (connections || timeouts || daemons)) {
      throw UsageError.usage("options conflicts in the list command");
    }
    return new IpvsCommand.List(
        connections
            ? IpvsCommand.Subject.CONNECTIONS
            : timeouts
                ? IpvsCommand.Subject.TIMEOUTS
                : daemons ? IpvsCommand.Subject.DAEMONS : IpvsCommand.Subject.TABLE,
        values.key(),
        columns(),
        values.has(PERSISTENT_CONN),
        values.has(NUMERIC),
        !values.has(NO_SORT),
        values.has(EXACT));
  }

  private IpvsCommand.Columns columns() {
    if (values.has(STATS)) {
      return IpvsCommand.Columns.STATISTICS;
    } else if (values.has(RATE)) {
      return IpvsCommand.Columns.RATES;
    } else if (values.has(THRESHOLDS)) {
      return IpvsCommand.Columns.THRESHOLDS;
    } else if (values.has(PERSISTENT_CONN)) {
      return IpvsCommand.Columns.PERSISTENT;
    }
    return values.has(TUNNEL_INFO) ? IpvsCommand.Columns.TUNNELS : IpvsCommand.Columns.PLAIN;
  }

  private IpvsCommand set() throws UsageError {
    expect(EnumSet.noneOf(Option.class));
    refuseService();
    if (operands.size() < 3) {
      throw UsageError.usage("--set option requires 3 timeout values");
    }
    long[] seconds = new long[3];
    for (int i = 0; i < 3; i++) {
      OptionalInt n = AddressAndPort.number(operands.get(i), 0, OptionValues.MOST_SECONDS);
      if (n.isEmpty()) {
        throw UsageError.usage("invalid timeout value `" + operands.get(i) + "' specified");
      }
      seconds[i] = n.getAsInt();
    }
    return change(
        IpvsChange.ofTimeouts(new IpvsChange.Timeouts(seconds[0], seconds[1], seconds[2])));
  }

  private IpvsCommand startDaemon() throws UsageError {
    IpvsDaemon.Role role = role();
    expect(
        EnumSet.of(
            Option.MCAST_INTERFACE,
            Option.SYNC_ID,
            Option.SYNC_MAXLEN,
            Option.MCAST_GROUP,
            Option.MCAST_PORT,
            Option.MCAST_TTL));
    refuseService();
    int id = within(Option.SYNC_ID, 0, 255, 0, "illegal syncid specified");
    int length = within(Option.SYNC_MAXLEN, 1, 65535 - 28, 0, "illegal sync-maxlen specified");
    int port = within(Option.MCAST_PORT, 1, 65535, MCAST_PORT, "illegal mcast-port specified");
    int ttl = within(Option.MCAST_TTL, 1, 255, 1, "illegal mcast-ttl specified");
    String group = values.text(Option.MCAST_GROUP);
    checkGroup(group);
    String device = values.text(Option.MCAST_INTERFACE);
    return new IpvsCommand.StartDaemon(
        new IpvsDaemon(
            role,
            device == null ? "eth0" : device,
            id,
            length,
            group == null ? MCAST_GROUP : group,
            port,
            ttl));
  }

  private int within(Option option, int least, int most, int standard, String complaint)
      throws UsageError {
    String text = values.text(option);
    OptionalInt n =
        text == null ? OptionalInt.of(standard) : AddressAndPort.number(text, least, most);
    if (n.isEmpty()) {
      throw UsageError.usage(complaint);
    }
    return n.getAsInt();
  }

  private static void checkGroup(@Nullable String group) throws UsageError {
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
      throw UsageError.usage("invalid " + family + " mcast-group `" + group + "'");
    }
  }

  private IpvsDaemon.Role role() throws UsageError {
    return switch (operands.getFirst()) {
      case "master" -> IpvsDaemon.Role.MASTER;
      case "backup" -> IpvsDaemon.Role.BACKUP;
      default -> throw UsageError.usage("illegal " + called() + " parameter specified");
    };
  }

  /** The service, which this command cannot do without. */
  private IpvsKey need() throws UsageError {
    IpvsKey key = values.key();
    if (key == null) {
      throw UsageError.usage(
          "You need to supply the 'service-address' option for the '" + called() + "' command");
    }
    return key;
  }

  private void refuseService() throws UsageError {
    if (values.key() != null) {
      throw illegal("service-address");
    }
  }

  /** Refuses every other option; services and servers are looked at apart. */
  private void expect(Set<Option> parts) throws UsageError {
    for (Option o : values.given()) {
      boolean server = o == Option.REAL_SERVER && takesServer();
      if (!parts.contains(o) && !server && o != Option.IPV6) {
        throw illegal(o.called());
      }
    }
  }

  private boolean takesServer() {
    return command == Option.ADD_SERVER
        || command == Option.EDIT_SERVER
        || command == Option.DELETE_SERVER;
  }

  private UsageError illegal(String option) {
    return UsageError.usage("Illegal '" + option + "' option with the '" + called() + "' command");
  }
}
