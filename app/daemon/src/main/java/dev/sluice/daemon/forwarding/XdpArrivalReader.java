package dev.sluice.daemon.forwarding;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.FirewallMarkRules;
import dev.sluice.director.port.DirectorEffect.ReadArrivals;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the clients whose packets the data plane forwards at XDP, where no packet socket sees them.
 * The services' counters show that packets arrive. A trace then shows whether they come from a
 * network card or from this host's containers, and names their sender. A trace turns the fast path
 * off, so it covers one VIP at a time, and its result is reused. Times are counted in readings.
 */
final class XdpArrivalReader {
  /** Packets that are under way at a move are not worth a trace. */
  private static final int READINGS_BEFORE_TRACE = 2;

  /** For how long a trace waits for a packet, and for how long its result is then reused. */
  private static final int TRACE_READINGS = 20;

  /** A trace that finds only local packets lasts long enough for a drain to succeed. */
  private static final int LOCAL_READINGS = 5;

  /** The verdicts of packets that are for no service, such as the replies to health checks. */
  private static final Set<String> UNRELATED =
      Set.of("no_service", "not_ip", "other_host", "other_protocol", "icmp", "unsolicited");

  private static final int SOURCE_MAC = 6;

  private final Supplier<@Nullable DataPlane> plane;
  private final Supplier<ServiceTable> table;
  private final Map<InetAddress, Watch> watches = new LinkedHashMap<>();
  private Map<String, Long> verdicts = Map.of();
  private Set<InetAddress> counted = Set.of();
  private Map<VirtualServer.Key, Long> packets = Map.of();
  private Map<VirtualServer.Key, List<DataPlane.RealCounters>> servers = Map.of();
  private long reading;

  private @Nullable InetAddress traced;
  private int lastSequence;
  private long traceEnd;

  /** What is known about one address that another director should serve. */
  private static final class Watch {
    long nextTrace;
    @Nullable String sender;

    Watch(long nextTrace) {
      this.nextTrace = nextTrace;
    }
  }

  XdpArrivalReader(Supplier<@Nullable DataPlane> plane, Supplier<ServiceTable> table) {
    this.plane = plane;
    this.table = table;
  }

  /** Adds to the maps of {@link dev.sluice.director.port.DirectorInput.Arrivals}. */
  void read(
      ReadArrivals request, Map<InetAddress, String> senders, Map<InetAddress, String> unknown) {
    reading++;
    watches.keySet().retainAll(request.absent().keySet());
    DataPlane open = plane.get();
    Set<Integer> cards = open == null ? Set.of() : xdpCards(open);
    if (open == null || cards.isEmpty()) {
      return;
    }
    request
        .absent()
        .keySet()
        .forEach(vip -> watches.putIfAbsent(vip, new Watch(reading + READINGS_BEFORE_TRACE)));
    Set<InetAddress> busy = growingAddresses(open, request, senders);
    InetAddress covered = readTrace(open, cards, busy);
    for (InetAddress vip : busy) {
      Watch watch = watches.get(vip);
      if (watch == null) {
        senders.putIfAbsent(vip, "");
        continue;
      }
      if (watch.sender != null) {
        senders.put(vip, watch.sender);
      } else if (!vip.equals(covered) && !senders.containsKey(vip)) {
        unknown.put(vip, "the data plane has forwarded packets for it");
      }
    }
    if (traced == null) {
      watches.entrySet().stream()
          .filter(watch -> busy.contains(watch.getKey()) && reading >= watch.getValue().nextTrace)
          .min(Comparator.comparingLong(watch -> watch.getValue().nextTrace))
          .ifPresent(watch -> {
            traced = watch.getKey();
            traceEnd = reading + TRACE_READINGS;
            lastSequence = open.trace(filterOf(watch.getKey()), -1).lastSequence();
          });
    }
  }

  private static PacketTraceBatch.Filter filterOf(InetAddress vip) {
    return new PacketTraceBatch.Filter(new ServiceTable.Prefix(vip, Addresses.width(vip)), 0, true);
  }

  private static Set<Integer> xdpCards(DataPlane open) {
    return open.attachmentStatus().interfaces().stream()
        .filter(card -> card.hook() != null && card.hook().startsWith("xdp"))
        .map(DataPlane.Attachment::index)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the VIPs that have had packets, and adds the replying servers to {@code senders}. A
   * mark service that is not limited to single addresses may be for any VIP.
   */
  private Set<InetAddress> growingAddresses(
      DataPlane open, ReadArrivals request, Map<InetAddress, String> senders) {
    Set<InetAddress> vips = new HashSet<>(request.own());
    vips.addAll(request.absent().keySet());
    Map<String, Long> current = new HashMap<>(open.status().verdicts());
    current.keySet().removeAll(UNRELATED);
    Set<InetAddress> growing = new HashSet<>();
    // The counters of all servers take long to read, and a backup usually forwards nothing.
    if (current.equals(verdicts) && vips.equals(counted)) {
      return growing;
    }
    verdicts = current;
    counted = vips;
    ServiceTable active = table.get();
    Map<VirtualServer.Key, Set<InetAddress>> services = new HashMap<>();
    for (ServiceTable.Service service : active.services()) {
      Set<InetAddress> of = FirewallMarkRules.addressesOf(active.rules(), service.key());
      if (of.isEmpty() || !Collections.disjoint(vips, of)) {
        services.put(service.key(), of.isEmpty() ? vips : of);
      }
    }
    Map<VirtualServer.Key, Long> before = packets;
    packets = new HashMap<>();
    Map<VirtualServer.Key, List<DataPlane.RealCounters>> serversBefore = servers;
    servers = new HashMap<>();
    for (DataPlane.ServiceCounters service : open.counters(services.keySet())) {
      long count = service.counters().inPackets();
      packets.put(service.key(), count);
      if (!request.natServers().isEmpty()) {
        servers.put(service.key(), service.reals());
        replying(serversBefore.getOrDefault(service.key(), List.of()), service.reals())
            .filter(request.natServers()::contains)
            .forEach(server -> senders.put(server, ""));
      }
      if (before.getOrDefault(service.key(), count) != count) {
        growing.addAll(services.getOrDefault(service.key(), Set.of()));
      }
    }
    growing.retainAll(vips);
    return growing;
  }

  /**
   * Returns the servers that have replied without a request from here. Replies to forwarded
   * requests may be for this host's containers, and the VIP's watch covers those for other clients.
   */
  private static Stream<InetAddress> replying(
      List<DataPlane.RealCounters> before, List<DataPlane.RealCounters> now) {
    Map<ServiceTable.RealKey, DataPlane.Counters> earlier = new HashMap<>();
    before.forEach(real -> earlier.put(real.key(), real.counters()));
    return now.stream()
        .filter(real -> {
          DataPlane.Counters then = earlier.getOrDefault(real.key(), real.counters());
          return real.counters().outPackets() > then.outPackets()
              && real.counters().inPackets() == then.inPackets();
        })
        .map(real -> real.key().address());
  }

  /**
   * Looks for a packet that came from a card, and ends the trace when it has a result. Returns the
   * address of which all packets were seen, or null.
   */
  private @Nullable InetAddress readTrace(
      DataPlane open, Set<Integer> cards, Set<InetAddress> busy) {
    InetAddress vip = traced;
    Watch watch = vip == null ? null : watches.get(vip);
    if (vip == null || watch == null) {
      traced = null;
      return null;
    }
    PacketTraceBatch batch = open.trace(filterOf(vip), lastSequence);
    lastSequence = batch.lastSequence();
    String sender =
        batch.packets().stream()
            .filter(p -> p.destination().equals(vip) && p.real() != null)
            .filter(p -> cards.contains(p.ifindex()))
            .flatMap(p -> Stream.ofNullable(p.frame()))
            .map(XdpArrivalReader::senderOf)
            .findFirst()
            .orElse(null);
    boolean grew = busy.contains(vip);
    if (grew) {
      watch.sender = sender;
      traceEnd = Math.min(traceEnd, reading + (sender == null ? LOCAL_READINGS : 0));
    }
    if (reading >= traceEnd) {
      watch.nextTrace = reading + (grew ? TRACE_READINGS : 0);
      traced = null;
    }
    return batch.missed() == 0 ? vip : null;
  }

  private static String senderOf(PacketTraceBatch.Frame frame) {
    byte[] mac = new byte[6];
    frame.bytes().get(SOURCE_MAC, mac);
    return MacAddress.of(mac).toString();
  }
}
