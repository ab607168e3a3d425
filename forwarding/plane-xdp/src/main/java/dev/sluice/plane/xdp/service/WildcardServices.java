package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.PortRange;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.bpf.Jiffies;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes what the programs try besides an exact match: match rules of firewall marks, FTP's data
 * connections, services of all ports. Each has a bit in the programs' settings, so a plane without
 * them spends no time on them.
 */
final class WildcardServices {
  private static final int FTP_PORT = 21;
  private static final String TOO_MANY_RULES =
      "a plane holds "
          + Layout.MAX_MARK_RULES
          + " match rules of firewall marks, the first ones apply";

  private final PlaneMaps maps;
  private final RealServerRecords lines;
  private List<MarkRule> rules = List.of();
  private List<Integer> written = List.of();
  private int found;
  private final Ipsec ipsec;
  private boolean traced;
  private boolean tracked;
  private boolean published;

  WildcardServices(PlaneMaps maps, RealServerRecords lines, Ipsec ipsec) {
    this.ipsec = ipsec;
    this.maps = maps;
    this.lines = lines;
  }

  /**
   * Writes rules and bits for the services that the plane has now.
   *
   * @param blocks whether any client is blocked
   * @param capacity gets the services whose rules are too many
   */
  void write(
      Collection<Service> services, List<MarkRule> wanted, boolean blocks, CapacityCheck capacity) {
    Map<VirtualServer.Key, Integer> marks = new HashMap<>();
    int bits = services.stream().mapToInt(s -> features(s, marks)).reduce(0, (a, b) -> a | b);
    List<MarkRule> inUse =
        wanted.stream()
            .filter(r -> marks.containsKey(VirtualServer.Key.ofMark(r.mark(), r.ipVersion())))
            .toList();
    if (inUse.size() > Layout.MAX_MARK_RULES) {
      inUse.stream()
          .skip(Layout.MAX_MARK_RULES)
          .map(r -> VirtualServer.Key.ofMark(r.mark(), r.ipVersion()))
          .distinct()
          .forEach(key -> capacity.leaveOut(key, TOO_MANY_RULES));
      inUse = inUse.subList(0, Layout.MAX_MARK_RULES);
    }
    List<Integer> numbers = new ArrayList<>();
    for (MarkRule r : inUse) {
      numbers.add(marks.getOrDefault(VirtualServer.Key.ofMark(r.mark(), r.ipVersion()), 0));
      numbers.add(ifindex(r.device()));
    }
    if (!inUse.equals(rules) || !numbers.equals(written)) {
      // None while they change: a packet must not see half of one.
      SharedMemory.putInt(maps.config, Layout.Config.RULE_COUNT, 0);
      SharedMemory.letProgramsPass();
      for (int i = 0; i < inUse.size(); i++) {
        rule(i, inUse.get(i), numbers.get(2 * i), numbers.get(2 * i + 1));
      }
      SharedMemory.letProgramsPass();
      SharedMemory.putInt(maps.config, Layout.Config.RULE_COUNT, inUse.size());
      rules = inUse;
      written = List.copyOf(numbers);
    }
    bits |= inUse.isEmpty() ? 0 : Layout.FEATURE_MARK_RULES;
    services.forEach(this::writeFtp);
    found = bits | (blocks ? Layout.FEATURE_BLOCK_LIST : 0);
    write();
    writeCommon(services);
  }

  /** The bits that a service needs; one of a firewall mark is added to {@code marks}. */
  private static int features(Service s, Map<VirtualServer.Key, Integer> marks) {
    int bits = s.fullNat ? Layout.FEATURE_FNAT : 0;
    if (s.removed) {
      return bits;
    }
    if (s.key.mark() != 0) {
      marks.put(s.key, s.number);
    } else if (s.key.port() == 0) {
      bits |= Layout.FEATURE_ALL_PORTS;
    } else if (hasFtpPort(s.key) && s.persistence.timeoutSeconds() > 0) {
      bits |= Layout.FEATURE_FTP;
    }
    bits |= s.features.timeouts().equals(Timeouts.PLANE) ? 0 : Layout.FEATURE_CUSTOM_TIMEOUTS;
    bits |= s.features.connectionLog() == null ? 0 : Layout.FEATURE_LOG;
    bits |= s.features.redispatch() ? Layout.FEATURE_REDISPATCH : 0;
    return bits | (s.features.engine() == null ? 0 : Layout.FEATURE_SIP);
  }

  private static boolean hasFtpPort(VirtualServer.Key key) {
    return key.port() == FTP_PORT && key.protocol() == Protocol.TCP;
  }

  /** Writes whether it is an FTP service, by its port or by a rule for FTP's ports alone. */
  private void writeFtp(Service s) {
    if (s.key.mark() == 0 && !hasFtpPort(s.key)) {
      return;
    }
    boolean ftp =
        s.persistence.timeoutSeconds() > 0
            && (hasFtpPort(s.key) || rules.stream().anyMatch(r -> isForFtp(r, s.key)));
    long at = (long) s.number * Layout.Service.SIZE + Layout.Service.FTP;
    maps.services.set(JAVA_BYTE, at, (byte) (ftp ? 1 : 0));
  }

  private static boolean isForFtp(MarkRule r, VirtualServer.Key service) {
    return r.destinationPorts().last() == FTP_PORT
        && r.destinationPorts().first() >= FTP_PORT - 1
        && service.equals(VirtualServer.Key.ofMark(r.mark(), r.ipVersion()));
  }

  /** A service has got a server with full NAT since the last table. */
  void enableFullNat() {
    found |= Layout.FEATURE_FNAT;
    write();
  }

  /** Turns the fast path off while packets are traced. */
  void trace(boolean on) {
    traced = on;
    write();
  }

  /**
   * Goes by what the firewall does.
   *
   * @param asks conntrack is asked whose packets are that open nothing here yet
   * @param sendsOn packets for servers on this machine may be sent on to others
   */
  void firewall(boolean asks, boolean sendsOn) {
    tracked = asks;
    published = sendsOn;
    write();
  }

  /** Writes the bits again, as something else than services may have changed. */
  void write() {
    int bits =
        found
            | (traced ? Layout.FEATURE_TRACE : 0)
            | (tracked ? Layout.FEATURE_KERNEL_CT : 0)
            | (published ? Layout.FEATURE_PUBLISHED : 0)
            | (ipsec.rules().isEmpty() ? 0 : Layout.FEATURE_IPSEC);
    SharedMemory.putInt(maps.config, Layout.Config.FEATURES, bits);
    lines.fastPath((bits & Layout.NO_FAST_PATH) == 0);
  }

  /** Writes which ports full NAT may use. */
  void ports(PortRange ports) {
    maps.config.set(JAVA_SHORT, Layout.Config.LPORT_FIRST, (short) PortRange.FIRST);
    maps.config.set(JAVA_SHORT, Layout.Config.LPORT_GAP_START, (short) ports.gapFrom());
    maps.config.set(JAVA_SHORT, Layout.Config.LPORT_GAP_SIZE, (short) ports.gap());
    SharedMemory.putInt(maps.config, Layout.Config.LPORT_COUNT, ports.count());
  }

  /**
   * Writes the shortest timeout of any service: until then an entry has not expired, and
   * datapath/fast/fast_lookup.h need not look up the service's own.
   */
  void writeCommon(Collection<Service> services) {
    int common = Math.min(timeout(ConnectionState.ESTABLISHED), timeout(ConnectionState.UDP));
    int own = services.stream().mapToInt(WildcardServices::shortestTimeout).min().orElse(common);
    SharedMemory.putInt(maps.config, Layout.Config.MIN_ESTABLISHED_TIMEOUT, Math.min(common, own));
  }

  private static int shortestTimeout(Service service) {
    Timeouts own = service.features.timeouts();
    return Math.min(jiffies(own.tcp()), jiffies(own.udp()));
  }

  private static int jiffies(int seconds) {
    return seconds == 0 ? Integer.MAX_VALUE : seconds * Jiffies.perSecond();
  }

  private int timeout(ConnectionState state) {
    return maps.config.get(JAVA_INT, Layout.Config.TIMEOUT + state.number() * 4L);
  }

  /** 0: anywhere; -1: there is no such device now, so nothing fits. */
  private static int ifindex(String device) {
    if (device.isEmpty()) {
      return 0;
    }
    try {
      NetworkInterface found = NetworkInterface.getByName(device);
      return found == null ? -1 : found.getIndex();
    } catch (SocketException e) {
      return -1;
    }
  }

  private void rule(int place, MarkRule r, int service, int ifindex) {
    long at = (long) place * Layout.MarkRule.SIZE;
    MemorySegment line = maps.rules.asSlice(at, Layout.MarkRule.SIZE);
    line.fill((byte) 0);
    line.set(JAVA_INT, Layout.MarkRule.SERVICE_IDX, service);
    line.set(JAVA_INT, Layout.MarkRule.IFINDEX, ifindex);
    prefix(line, Layout.MarkRule.SOURCE, Layout.MarkRule.SOURCE_MASK, r.source());
    prefix(line, Layout.MarkRule.DESTINATION, Layout.MarkRule.DESTINATION_MASK, r.destination());
    ports(line, Layout.MarkRule.SOURCE_PORTS, r.sourcePorts());
    ports(line, Layout.MarkRule.DESTINATION_PORTS, r.destinationPorts());
    Protocol protocol = r.protocol();
    line.set(
        JAVA_BYTE, Layout.MarkRule.PROTOCOL, (byte) (protocol == null ? 0 : protocol.number()));
    line.set(JAVA_BYTE, Layout.MarkRule.FAMILY, (byte) r.ipVersion());
  }

  private static void prefix(
      MemorySegment line, long addressAt, long maskAt, @Nullable Prefix prefix) {
    if (prefix == null) {
      return;
    }
    byte[] address = prefix.address().getAddress();
    for (int i = 0; i < address.length; i++) {
      int bits = Math.clamp(prefix.bits() - i * 8L, 0, 8);
      line.set(JAVA_BYTE, addressAt + i, address[i]);
      line.set(JAVA_BYTE, maskAt + i, (byte) (0xff00 >> bits));
    }
  }

  private static void ports(MemorySegment line, long at, Ports ports) {
    line.set(JAVA_SHORT, at, (short) ports.first());
    line.set(JAVA_SHORT, at + 2, (short) ports.last());
  }
}
