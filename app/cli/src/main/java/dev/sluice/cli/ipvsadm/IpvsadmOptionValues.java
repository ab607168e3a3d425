package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsServer.Checksum;
import dev.sluice.api.ipvs.IpvsServer.Method;
import dev.sluice.api.ipvs.IpvsServer.Tunnel;
import dev.sluice.api.ipvs.IpvsServer.TunnelType;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the options of one ipvsadm command line, and builds the service or the real server that
 * they describe. Each value is validated as soon as it is read, as ipvsadm does, so that the same
 * error is reported first. {@link IpvsadmParser} creates one instance for each line.
 */
final class IpvsadmOptionValues {
  /** The maximum of a timeout, which is 31 days. */
  static final int MAX_TIMEOUT_SECONDS = 2_678_400;

  private static final int DEFAULT_PERSISTENCE_SECONDS = 360;
  private static final long MAX_MARK = 0xffff_ffffL;

  private final NameLookup names;
  private final Set<String> seenNames = new java.util.HashSet<>();
  private final Set<IpvsadmOption> given = EnumSet.noneOf(IpvsadmOption.class);
  private final Map<IpvsadmOption, String> texts = new EnumMap<>(IpvsadmOption.class);
  private final Map<IpvsadmOption, Integer> numbers = new EnumMap<>(IpvsadmOption.class);
  private @Nullable IpvsKey key;
  private @Nullable AddressAndPort server;
  private Method method = Method.ROUTE;
  private TunnelType tunnel = TunnelType.IPIP;

  IpvsadmOptionValues(NameLookup names) {
    this.names = names;
  }

  /** Returns the options on the command line, except those that name the service. */
  Set<IpvsadmOption> given() {
    return given;
  }

  boolean has(IpvsadmOption option) {
    return given.contains(option);
  }

  @Nullable String text(IpvsadmOption option) {
    return texts.get(option);
  }

  @Nullable IpvsKey key() {
    return key;
  }

  private int intValue(IpvsadmOption option, int otherwise) {
    return numbers.getOrDefault(option, otherwise);
  }

  /** Records an option, and reads its value from the cursor. */
  void readOption(IpvsadmOption option, IpvsadmOptionTokenizer cursor)
      throws IpvsadmUsageException {
    if (!seenNames.add(option.errorName())) {
      throw IpvsadmUsageException.usage("multiple '" + option.errorName() + "' options specified");
    }
    switch (option) {
      case TCP_SERVICE -> key = address(cursor.value(), IpvsKey.Kind.TCP);
      case UDP_SERVICE -> key = address(cursor.value(), IpvsKey.Kind.UDP);
      case SCTP_SERVICE -> key = address(cursor.value(), IpvsKey.Kind.SCTP);
      case FWMARK_SERVICE -> key = mark(cursor.value());
      default -> {
        given.add(option);
        if (option.argument() != IpvsadmOption.Argument.NONE) {
          texts.put(option, cursor.value());
        }
        parseValue(option, cursor);
      }
    }
  }

  private void parseValue(IpvsadmOption option, IpvsadmOptionTokenizer cursor)
      throws IpvsadmUsageException {
    switch (option) {
      case IPV6 -> {
        IpvsKey before = key;
        if (before == null || before.kind() != IpvsKey.Kind.FWM) {
          throw IpvsadmUsageException.usage("-6 used before -f\n");
        }
        key = IpvsKey.ofMark(before.mark(), true);
      }
      case PERSISTENT -> numbers.put(option, persistence(cursor.optionalValue()));
      case NETMASK -> numbers.put(option, netmask(cursor.value()));
      case REAL_SERVER -> server = parseRealServer(cursor.value());
      case GATEWAYING -> method = Method.ROUTE;
      case TUNNELING -> method = Method.TUNNEL;
      case MASQUERADING -> method = Method.MASQ;
      case FULL_NAT -> method = Method.FULLNAT;
      case LOCAL_ADDRESS -> {
        if (!isAddress(cursor.value())) {
          throw IpvsadmUsageException.usage("illegal local address");
        }
      }
      case WEIGHT -> parseNonNegative(option, cursor, "illegal weight specified");
      case UPPER_THRESHOLD -> parseNonNegative(option, cursor, "illegal u_threshold specified");
      case LOWER_THRESHOLD -> parseNonNegative(option, cursor, "illegal l_threshold specified");
      case SCHEDULER_FLAGS -> {
        for (String flag : flags(cursor.value())) {
          if (flagBits(flag) == 0) {
            throw IpvsadmUsageException.usage("invalid scheduler flag `" + flag + "'");
          }
        }
      }
      case TUNNEL_TYPE -> tunnel = tunnelType(cursor.value());
      case TUNNEL_PORT -> {
        OptionalInt port = AddressAndPort.parseNumber(cursor.value(), 1, 65535);
        if (port.isEmpty()) {
          throw IpvsadmUsageException.usage("illegal tunnel port specified");
        }
        numbers.put(option, port.getAsInt());
      }
      default -> {
        // The other options need no parsing. Their presence and their text are already recorded.
      }
    }
  }

  private void parseNonNegative(
      IpvsadmOption option, IpvsadmOptionTokenizer cursor, String errorMessage)
      throws IpvsadmUsageException {
    OptionalInt n = AddressAndPort.parseNumber(cursor.value(), 0, Integer.MAX_VALUE);
    if (n.isEmpty()) {
      throw IpvsadmUsageException.usage(errorMessage);
    }
    numbers.put(option, n.getAsInt());
  }

  private IpvsKey address(String text, IpvsKey.Kind kind) throws IpvsadmUsageException {
    AddressAndPort endpoint =
        AddressAndPort.parse(text, kind, names)
            .orElseThrow(() ->
                IpvsadmUsageException.usage("illegal virtual server address[:port] specified"));
    return IpvsKey.of(kind, endpoint.address(), endpoint.port().orElse(0));
  }

  private static IpvsKey mark(String text) throws IpvsadmUsageException {
    boolean digits = !text.isEmpty() && text.chars().allMatch(c -> c >= '0' && c <= '9');
    long mark = digits && text.length() <= 10 ? Long.parseLong(text) : 0;
    if (mark < 1 || mark > MAX_MARK) {
      throw IpvsadmUsageException.usage("invalid fwmark value `" + text + "' specified");
    }
    return IpvsKey.ofMark(mark, false);
  }

  private static int persistence(@Nullable String text) throws IpvsadmUsageException {
    if (text == null) {
      return DEFAULT_PERSISTENCE_SECONDS;
    }
    OptionalInt seconds = AddressAndPort.parseNumber(text, 1, MAX_TIMEOUT_SECONDS);
    if (seconds.isEmpty()) {
      throw IpvsadmUsageException.usage("invalid timeout value `" + text + "' specified");
    }
    return seconds.getAsInt();
  }

  private int netmask(String text) throws IpvsadmUsageException {
    IpvsKey serviceKey = key;
    if (serviceKey == null) {
      throw IpvsadmUsageException.usage(
          "-M used before the service (-t, -u, --sctp-service or -f)");
    }
    if (serviceKey.ipv6()) {
      OptionalInt bits = AddressAndPort.parseNumber(text, 1, 128);
      if (bits.isEmpty()) {
        throw IpvsadmUsageException.usage("illegal ipv6 netmask specified");
      }
      return bits.getAsInt();
    }
    int bits = prefixLength(text);
    if (bits < 1) {
      throw IpvsadmUsageException.usage("illegal netmask specified");
    }
    return bits;
  }

  /**
   * Returns the prefix length of a dotted netmask, or 0 if the text is not a contiguous netmask.
   */
  private static int prefixLength(String text) {
    int mask = 0;
    try {
      byte[] bytes = InetAddress.ofLiteral(text).getAddress();
      if (bytes.length != 4) {
        return 0;
      }
      for (byte b : bytes) {
        mask = mask << 8 | (b & 0xff);
      }
    } catch (IllegalArgumentException e) {
      return 0;
    }
    int bits = Integer.bitCount(mask);
    return bits > 0 && mask == -1 << (32 - bits) ? bits : 0;
  }

  private AddressAndPort parseRealServer(String text) throws IpvsadmUsageException {
    IpvsKey serviceKey = key;
    if (serviceKey == null) {
      throw IpvsadmUsageException.usage(
          "-r used before the service (-t, -u, --sctp-service or -f)");
    }
    return AddressAndPort.parse(text, serviceKey.kind(), names)
        .orElseThrow(
            () -> IpvsadmUsageException.usage("illegal real server address[:port] specified"));
  }

  private static boolean isAddress(String text) {
    try {
      return InetAddress.ofLiteral(text).getAddress().length > 0;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Returns the full-NAT local address, or throws a usage error if the command line has none. */
  String localAddress(String command) throws IpvsadmUsageException {
    String text = text(IpvsadmOption.LOCAL_ADDRESS);
    if (text == null) {
      throw IpvsadmUsageException.usage(
          "You need to supply the 'local-address' option for the '" + command + "' command");
    }
    return Addresses.text(InetAddress.ofLiteral(text));
  }

  private static TunnelType tunnelType(String text) throws IpvsadmUsageException {
    return switch (text) {
      case "ipip" -> TunnelType.IPIP;
      case "gue" -> TunnelType.GUE;
      case "gre" -> TunnelType.GRE;
      default -> throw IpvsadmUsageException.usage("illegal tunnel type specified");
    };
  }

  private static List<String> flags(@Nullable String text) {
    var flags = new ArrayList<String>();
    if (text != null) {
      for (String flag : text.split(",", -1)) {
        if (!flag.isEmpty()) {
          flags.add(flag);
        }
      }
    }
    return flags;
  }

  private static int flagBits(String flag) {
    return switch (flag) {
      case "sh-fallback", "mh-fallback", "flag-1" -> IpvsService.FALLBACK;
      case "sh-port", "mh-port", "flag-2" -> IpvsService.PORT;
      case "flag-3" -> IpvsService.THIRD;
      default -> 0;
    };
  }

  /**
   * Builds the service that the options describe, and rejects combinations that ipvsadm rejects.
   */
  IpvsService service(IpvsKey serviceKey) throws IpvsadmUsageException {
    String scheduler = texts.getOrDefault(IpvsadmOption.SCHEDULER, "wlc");
    int flags = 0;
    for (String flag : flags(texts.get(IpvsadmOption.SCHEDULER_FLAGS))) {
      if (!flag.startsWith("flag-") && !flag.startsWith(scheduler + "-")) {
        throw IpvsadmUsageException.usage("incompatible scheduler flag `" + flag + "'");
      }
      flags |= flagBits(flag);
    }
    int persistent = intValue(IpvsadmOption.PERSISTENT, 0);
    if (serviceKey.kind() != IpvsKey.Kind.FWM && serviceKey.port() == 0 && persistent == 0) {
      throw IpvsadmUsageException.usage("Zero port specified for non-persistent service");
    }
    boolean stream =
        serviceKey.kind() == IpvsKey.Kind.TCP || serviceKey.kind() == IpvsKey.Kind.SCTP;
    if (has(IpvsadmOption.ONE_PACKET) && stream) {
      throw IpvsadmUsageException.usage("One-Packet Scheduling is only for UDP virtual services");
    }
    return new IpvsService(
        serviceKey,
        scheduler,
        flags,
        persistent,
        intValue(IpvsadmOption.NETMASK, serviceKey.ipv6() ? 128 : 32),
        text(IpvsadmOption.ENGINE),
        has(IpvsadmOption.ONE_PACKET));
  }

  /** Returns the real server's endpoint, or throws a usage error if the command line has none. */
  AddressAndPort requireServer(String command) throws IpvsadmUsageException {
    AddressAndPort endpoint = server;
    if (endpoint == null) {
      throw IpvsadmUsageException.usage(
          "You need to supply the 'real-server' option for the '" + command + "' command");
    }
    return endpoint;
  }

  /**
   * Builds the real server that the options describe, and rejects combinations that ipvsadm
   * rejects.
   */
  IpvsServer server(IpvsKey serviceKey, String command) throws IpvsadmUsageException {
    AddressAndPort endpoint = requireServer(command);
    Tunnel outer = tunnel();
    boolean deletes = command.equals(IpvsadmOption.DELETE_SERVER.errorName());
    if (endpoint.ipv6() != serviceKey.ipv6() && method != Method.TUNNEL && !deletes) {
      throw IpvsadmUsageException.usage(
          "Different address family is allowed only for tunneling servers");
    }
    // Direct routing and tunnels do not rewrite the port, so the server gets the service's port.
    boolean usesServicePort =
        method != Method.MASQ
            && method != Method.FULLNAT
            && !deletes
            && serviceKey.kind() != IpvsKey.Kind.FWM;
    int port = usesServicePort ? serviceKey.port() : endpoint.port().orElse(serviceKey.port());
    return new IpvsServer(
        endpoint.address(),
        port,
        method,
        intValue(IpvsadmOption.WEIGHT, 1),
        intValue(IpvsadmOption.UPPER_THRESHOLD, 0),
        intValue(IpvsadmOption.LOWER_THRESHOLD, 0),
        outer);
  }

  private Tunnel tunnel() throws IpvsadmUsageException {
    var checksums = new ArrayList<IpvsadmOption>();
    for (IpvsadmOption o :
        List.of(
            IpvsadmOption.TUNNEL_NO_CHECKSUM,
            IpvsadmOption.TUNNEL_CHECKSUM,
            IpvsadmOption.TUNNEL_REMOTE_CHECKSUM)) {
      if (has(o)) {
        checksums.add(o);
      }
    }
    boolean port = has(IpvsadmOption.TUNNEL_PORT);
    if (method != Method.TUNNEL) {
      if (has(IpvsadmOption.TUNNEL_TYPE) || port || !checksums.isEmpty()) {
        throw IpvsadmUsageException.usage("Tunnel options conflict with forward method");
      }
      return Tunnel.IPIP;
    }
    String type = tunnel.name().toLowerCase(java.util.Locale.ROOT);
    if (tunnel == TunnelType.GUE && !port) {
      throw IpvsadmUsageException.usage(
          "You need to supply the 'tun-port' option for the 'gue' tunnel type");
    }
    if (tunnel != TunnelType.GUE && port) {
      throw illegal(IpvsadmOption.TUNNEL_PORT, type);
    }
    for (IpvsadmOption o : checksums) {
      if (tunnel == TunnelType.IPIP
          || (tunnel == TunnelType.GRE && o == IpvsadmOption.TUNNEL_REMOTE_CHECKSUM)) {
        throw illegal(o, type);
      }
    }
    if (checksums.size() > 1) {
      throw IpvsadmUsageException.usage(
          "The option '"
              + checksums.get(1).longName()
              + "' conflicts with the '"
              + checksums.get(0).longName()
              + "' option in the '"
              + type
              + "' tunnel type");
    }
    Checksum checksum =
        has(IpvsadmOption.TUNNEL_CHECKSUM)
            ? Checksum.FULL
            : has(IpvsadmOption.TUNNEL_REMOTE_CHECKSUM) ? Checksum.REMOTE : Checksum.NONE;
    return new Tunnel(tunnel, intValue(IpvsadmOption.TUNNEL_PORT, 0), checksum);
  }

  private static IpvsadmUsageException illegal(IpvsadmOption option, String type) {
    return IpvsadmUsageException.usage(
        "Illegal '" + option.longName() + "' option with the '" + type + "' tunnel type");
  }
}
