package dev.sluice.daemon.forwarding;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorEffect.ReadArrivals;
import dev.sluice.linux.MacAddress;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the clients whose packets the data plane forwards at XDP, where no packet socket sees them.
 * The services' counters show that packets arrive, and a trace then shows their interface and
 * sender. A trace turns the fast path off, so it runs only while counters grow that should not.
 */
final class XdpArrivalReader {
  /** For how many readings a trace goes on after the counters have stopped growing. */
  private static final int TRACE_READINGS = 20;

  /** For how many readings nothing is traced after a trace has found only local clients. */
  private static final int PAUSE_READINGS = 60;

  private static final PacketTraceBatch.Filter ALL = new PacketTraceBatch.Filter(null, 0, true);
  private static final int SOURCE_MAC = 6;

  private final Supplier<@Nullable DataPlane> plane;
  private final Supplier<ServiceTable> table;
  private Map<InetAddress, Long> packets = Map.of();
  private PacketTraceBatch.Filter filter = ALL;
  private int lastSequence = -1;
  private int traceReadingsLeft;
  private int pauseReadingsLeft;

  XdpArrivalReader(Supplier<@Nullable DataPlane> plane, Supplier<ServiceTable> table) {
    this.plane = plane;
    this.table = table;
  }

  /** Adds to the maps of {@link dev.sluice.director.port.DirectorInput.Arrivals}. */
  void read(
      ReadArrivals request, Map<InetAddress, String> senders, Map<InetAddress, String> unknown) {
    DataPlane open = plane.get();
    Set<Integer> cards = open == null ? Set.of() : xdpCards(open);
    if (open == null || cards.isEmpty()) {
      return;
    }
    Set<InetAddress> busy = growingAddresses(open, request);
    busy.stream().filter(request.own()::contains).forEach(vip -> senders.putIfAbsent(vip, ""));
    busy.retainAll(request.absent().keySet());
    InetAddress traced = traceReadingsLeft > 0 ? readTrace(open, cards, senders) : null;
    if (pauseReadingsLeft > 0) {
      pauseReadingsLeft--;
      return;
    }
    traceReadingsLeft = request.absent().isEmpty() ? 0 : Math.max(0, traceReadingsLeft - 1);
    if (traced != null && busy.contains(traced)) {
      traceReadingsLeft = TRACE_READINGS;
    } else if (!busy.isEmpty()) {
      InetAddress vip = busy.iterator().next();
      var host = new ServiceTable.Prefix(vip, 8 * vip.getAddress().length);
      filter = new PacketTraceBatch.Filter(host, 0, true);
      lastSequence = open.trace(filter, -1).lastSequence();
      traceReadingsLeft = TRACE_READINGS;
    }
    busy.stream()
        .filter(vip -> !senders.containsKey(vip))
        .forEach(vip -> unknown.put(vip, "the data plane has forwarded packets for it"));
  }

  private static Set<Integer> xdpCards(DataPlane open) {
    return open.attachmentStatus().interfaces().stream()
        .filter(card -> card.hook() != null && card.hook().startsWith("xdp"))
        .map(DataPlane.Attachment::index)
        .collect(Collectors.toSet());
  }

  private Set<InetAddress> growingAddresses(DataPlane open, ReadArrivals request) {
    Set<VirtualServer.Key> services =
        table.get().services().stream()
            .map(ServiceTable.Service::key)
            .filter(key ->
                request.absent().containsKey(key.address())
                    || request.own().contains(key.address()))
            .collect(Collectors.toSet());
    Map<InetAddress, Long> before = packets;
    packets = new HashMap<>();
    open.counters(services)
        .forEach(one -> packets.merge(one.key().address(), one.counters().inPackets(), Long::sum));
    Set<InetAddress> growing = new HashSet<>(packets.keySet());
    growing.removeIf(vip -> !before.containsKey(vip) || before.get(vip).equals(packets.get(vip)));
    return growing;
  }

  /** Returns the traced address, or null if it has had no packet from outside this host. */
  private @Nullable InetAddress readTrace(
      DataPlane open, Set<Integer> cards, Map<InetAddress, String> senders) {
    PacketTraceBatch batch = open.trace(filter, lastSequence);
    lastSequence = batch.lastSequence();
    boolean local = false;
    for (PacketTraceBatch.Packet packet : batch.packets()) {
      ServiceTable.Prefix vip = filter.host();
      if (vip == null || !vip.contains(packet.destination()) || packet.real() == null) {
        continue;
      }
      if (cards.contains(packet.ifindex()) && packet.frame() != null) {
        byte[] mac = new byte[6];
        packet.frame().bytes().get(SOURCE_MAC, mac);
        senders.put(packet.destination(), MacAddress.of(mac).toString());
        return packet.destination();
      }
      local = true;
    }
    if (local) {
      traceReadingsLeft = 0;
      pauseReadingsLeft = PAUSE_READINGS;
    }
    return null;
  }
}
