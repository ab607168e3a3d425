package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.FullNatPortRange;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.bpf.Jiffies;
import dev.sluice.lvs.DataPlane.FirewallNat;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.TimeoutJiffies;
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
 * Writes the plane-wide settings of the BPF programs that depend on the set of services: the
 * feature bits, the match rules of firewall-mark services, the local port range of full NAT, and
 * the shortest connection timeout.
 *
 * <p>The programs run the code of an optional feature only while its bit is set, so a plane spends
 * no time on features that no service uses. Examples are the service lookups beyond an exact match
 * of address and port: match rules, FTP data connections, and services for all ports. Match rules
 * take the place of netfilter's marks, which do not exist yet when a packet reaches XDP or tc.
 * Tracing disables the fast path.
 *
 * <p>{@link ServiceMapWriter} calls the writer on the core thread.
 */
final class PlaneFeatureWriter {
  private static final int FTP_PORT = 21;
  private static final String TOO_MANY_RULES_REASON =
      "a plane holds "
          + Layout.MAX_MARK_RULES
          + " match rules of firewall marks, the first ones apply";

  private final PlaneMaps maps;
  private final RealServerRecords realRecords;
  private List<MarkRule> writtenRules = List.of();

  /** The service index and the interface index of each written rule, in pairs. */
  private List<Integer> writtenIndexes = List.of();

  /** The feature bits that the services, rules and blocks of the last table need. */
  private int serviceFeatureBits;

  private final IpsecListWriter ipsec;
  private boolean tracing;
  private int firewallFeatureBits;

  PlaneFeatureWriter(PlaneMaps maps, RealServerRecords realRecords, IpsecListWriter ipsec) {
    this.ipsec = ipsec;
    this.maps = maps;
    this.realRecords = realRecords;
  }

  /**
   * Writes the match rules and the feature bits for the plane's current services.
   *
   * @param hasBlocks whether any client network is blocked
   * @param capacity receives the services whose rules exceed the limit
   */
  void write(
      Collection<PlaneService> services,
      List<MarkRule> desiredRules,
      boolean hasBlocks,
      CapacityCheck capacity) {
    Map<VirtualServer.Key, Integer> markServices = new HashMap<>();
    int bits =
        services.stream().mapToInt(s -> featureBits(s, markServices)).reduce(0, (a, b) -> a | b);
    List<MarkRule> inUse =
        desiredRules.stream()
            .filter(
                r -> markServices.containsKey(VirtualServer.Key.ofMark(r.mark(), r.ipVersion())))
            .toList();
    if (inUse.size() > Layout.MAX_MARK_RULES) {
      inUse.stream()
          .skip(Layout.MAX_MARK_RULES)
          .map(r -> VirtualServer.Key.ofMark(r.mark(), r.ipVersion()))
          .distinct()
          .forEach(key -> capacity.leaveOut(key, TOO_MANY_RULES_REASON));
      inUse = inUse.subList(0, Layout.MAX_MARK_RULES);
    }
    List<Integer> indexes = new ArrayList<>();
    for (MarkRule r : inUse) {
      indexes.add(markServices.getOrDefault(VirtualServer.Key.ofMark(r.mark(), r.ipVersion()), 0));
      indexes.add(ifindex(r.device()));
    }
    if (!inUse.equals(writtenRules) || !indexes.equals(writtenIndexes)) {
      // Disable all rules while they are rewritten, so that no packet sees a half-written rule.
      SharedMemory.putInt(maps.config, Layout.Config.RULE_COUNT, 0);
      SharedMemory.awaitInFlightPackets();
      for (int i = 0; i < inUse.size(); i++) {
        writeRule(i, inUse.get(i), indexes.get(2 * i), indexes.get(2 * i + 1));
      }
      SharedMemory.awaitInFlightPackets();
      SharedMemory.putInt(maps.config, Layout.Config.RULE_COUNT, inUse.size());
      writtenRules = inUse;
      writtenIndexes = List.copyOf(indexes);
    }
    bits |= inUse.isEmpty() ? 0 : Layout.FEATURE_MARK_RULES;
    services.forEach(this::writeFtp);
    serviceFeatureBits = bits | (hasBlocks ? Layout.FEATURE_BLOCK_LIST : 0);
    write();
    writeShortestTimeout(services);
  }

  /**
   * Returns the feature bits that a service needs. A firewall-mark service is also added to {@code
   * markServices}.
   */
  private static int featureBits(PlaneService s, Map<VirtualServer.Key, Integer> markServices) {
    int bits = s.fullNat ? Layout.FEATURE_FNAT : 0;
    if (s.removed) {
      return bits;
    }
    if (s.key.mark() != 0) {
      markServices.put(s.key, s.index);
    } else if (s.key.port() == 0) {
      bits |= Layout.FEATURE_ALL_PORTS;
    } else if (hasFtpPort(s.key) && s.persistence.timeoutSeconds() > 0) {
      bits |= Layout.FEATURE_FTP;
    }
    bits |=
        s.features.timeouts().equals(Timeouts.PLANE_DEFAULTS) ? 0 : Layout.FEATURE_CUSTOM_TIMEOUTS;
    bits |= s.features.connectionLog() == null ? 0 : Layout.FEATURE_LOG;
    bits |= s.features.redispatch() ? Layout.FEATURE_REDISPATCH : 0;
    return bits | (s.features.engine() == null ? 0 : Layout.FEATURE_SIP);
  }

  private static boolean hasFtpPort(VirtualServer.Key key) {
    return key.port() == FTP_PORT && key.protocol() == Protocol.TCP;
  }

  /**
   * Writes the service's FTP flag. A persistent service is an FTP service if it has port 21, or a
   * match rule that covers only FTP's ports.
   */
  private void writeFtp(PlaneService s) {
    if (s.key.mark() == 0 && !hasFtpPort(s.key)) {
      return;
    }
    boolean ftp =
        s.persistence.timeoutSeconds() > 0
            && (hasFtpPort(s.key) || writtenRules.stream().anyMatch(r -> isForFtp(r, s.key)));
    long offset = (long) s.index * Layout.Service.SIZE + Layout.Service.FTP;
    maps.services.set(JAVA_BYTE, offset, (byte) (ftp ? 1 : 0));
  }

  private static boolean isForFtp(MarkRule r, VirtualServer.Key service) {
    return r.destinationPorts().last() == FTP_PORT
        && r.destinationPorts().first() >= FTP_PORT - 1
        && service.equals(VirtualServer.Key.ofMark(r.mark(), r.ipVersion()));
  }

  /** Sets the feature bit for full NAT, because a full-NAT server was added between two tables. */
  void enableFullNat() {
    serviceFeatureBits |= Layout.FEATURE_FNAT;
    write();
  }

  /** Turns packet tracing on or off. The fast path is disabled while packets are traced. */
  void setTracing(boolean on) {
    tracing = on;
    write();
  }

  /**
   * Adapts the programs to the address translation that the host's firewall performs.
   *
   * @param queryConntrack whether the programs ask conntrack about a packet without a connection
   *     entry, because the firewall may be translating its connection
   */
  void setFirewallFeatures(FirewallNat translation, boolean queryConntrack) {
    boolean mayReset = queryConntrack || translation.equals(FirewallNat.NONE);
    firewallFeatureBits =
        (queryConntrack ? Layout.FEATURE_KERNEL_CT : 0)
            | (translation.destinations() ? Layout.FEATURE_PUBLISHED : 0)
            | (mayReset ? Layout.FEATURE_RESETS : 0);
    write();
  }

  /**
   * Writes the feature bits, including those that do not depend on services, and enables the fast
   * path if the bits allow it.
   */
  void write() {
    int bits =
        serviceFeatureBits
            | (tracing ? Layout.FEATURE_TRACE : 0)
            | firewallFeatureBits
            | (ipsec.rules().isEmpty() ? 0 : Layout.FEATURE_IPSEC);
    SharedMemory.putInt(maps.config, Layout.Config.FEATURES, bits);
    realRecords.fastPathEnabled((bits & Layout.NO_FAST_PATH) == 0);
  }

  /** Writes the range of local ports that full NAT may use. */
  void writePorts(FullNatPortRange ports) {
    maps.config.set(JAVA_SHORT, Layout.Config.LPORT_FIRST, (short) FullNatPortRange.FIRST);
    maps.config.set(JAVA_SHORT, Layout.Config.LPORT_GAP_START, (short) ports.gapFrom());
    maps.config.set(JAVA_SHORT, Layout.Config.LPORT_GAP_SIZE, (short) ports.gap());
    SharedMemory.putInt(maps.config, Layout.Config.LPORT_COUNT, ports.count());
  }

  /**
   * Writes the shortest timeout for established TCP connections and UDP flows over all services. An
   * entry that has been idle for less than that cannot have expired, so datapath/fast/fast_lookup.h
   * need not look up its service's timeout.
   */
  void writeShortestTimeout(Collection<PlaneService> services) {
    int planeTimeout = Math.min(timeout(ConnectionState.ESTABLISHED), timeout(ConnectionState.UDP));
    int serviceTimeout =
        services.stream().mapToInt(PlaneFeatureWriter::shortestTimeout).min().orElse(planeTimeout);
    SharedMemory.putInt(
        maps.config, Layout.Config.MIN_ESTABLISHED_TIMEOUT, Math.min(planeTimeout, serviceTimeout));
  }

  private static int shortestTimeout(PlaneService service) {
    Timeouts timeouts = service.features.timeouts();
    return Math.min(timeoutJiffies(timeouts.tcp()), timeoutJiffies(timeouts.udp()));
  }

  private static int timeoutJiffies(int seconds) {
    return seconds == 0 ? Integer.MAX_VALUE : TimeoutJiffies.of(seconds, Jiffies.perSecond());
  }

  private int timeout(ConnectionState state) {
    return maps.config.get(JAVA_INT, Layout.Config.TIMEOUT + state.number() * 4L);
  }

  /**
   * Returns the interface index for a rule: 0, which matches any interface, if no device is named,
   * and -1, which matches none, if the device does not exist.
   */
  private static int ifindex(String device) {
    if (device.isEmpty()) {
      return 0;
    }
    try {
      NetworkInterface networkInterface = NetworkInterface.getByName(device);
      return networkInterface == null ? -1 : networkInterface.getIndex();
    } catch (SocketException e) {
      return -1;
    }
  }

  private void writeRule(int slot, MarkRule r, int service, int ifindex) {
    long offset = (long) slot * Layout.MarkRule.SIZE;
    MemorySegment record = maps.rules.asSlice(offset, Layout.MarkRule.SIZE);
    record.fill((byte) 0);
    record.set(JAVA_INT, Layout.MarkRule.SERVICE_IDX, service);
    record.set(JAVA_INT, Layout.MarkRule.IFINDEX, ifindex);
    writePrefix(record, Layout.MarkRule.SOURCE, Layout.MarkRule.SOURCE_MASK, r.source());
    writePrefix(
        record, Layout.MarkRule.DESTINATION, Layout.MarkRule.DESTINATION_MASK, r.destination());
    writePorts(record, Layout.MarkRule.SOURCE_PORTS, r.sourcePorts());
    writePorts(record, Layout.MarkRule.DESTINATION_PORTS, r.destinationPorts());
    Protocol protocol = r.protocol();
    record.set(
        JAVA_BYTE, Layout.MarkRule.PROTOCOL, (byte) (protocol == null ? 0 : protocol.number()));
    record.set(JAVA_BYTE, Layout.MarkRule.FAMILY, (byte) r.ipVersion());
  }

  private static void writePrefix(
      MemorySegment record, long addressOffset, long maskOffset, @Nullable Prefix prefix) {
    if (prefix == null) {
      return;
    }
    byte[] address = prefix.address().getAddress();
    for (int i = 0; i < address.length; i++) {
      int bits = Math.clamp(prefix.bits() - i * 8L, 0, 8);
      record.set(JAVA_BYTE, addressOffset + i, address[i]);
      record.set(JAVA_BYTE, maskOffset + i, (byte) (0xff00 >> bits));
    }
  }

  private static void writePorts(MemorySegment record, long offset, Ports ports) {
    record.set(JAVA_SHORT, offset, (short) ports.first());
    record.set(JAVA_SHORT, offset + 2, (short) ports.last());
  }
}
