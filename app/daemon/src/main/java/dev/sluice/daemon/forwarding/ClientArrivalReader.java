package dev.sluice.daemon.forwarding;

import dev.sluice.director.port.DirectorEffect.ReadArrivals;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.socket.DestinationTap;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which VIPs have had clients' packets, and who sent them. A {@link DestinationTap} on
 * each interface sees them with every data plane and without one, unless XDP forwards them first.
 * Used only on the core thread.
 */
public final class ClientArrivalReader {
  private static final int ANY_DEVICE = 0;

  private final XdpArrivalReader xdp;
  private final Map<Integer, Tap> taps = new HashMap<>();
  private ReadArrivals previous = ReadArrivals.NONE;

  /** The MAC addresses from which the other directors have sent frames, by their IP addresses. */
  private final Map<InetAddress, MacAddress> directorMacs = new HashMap<>();

  /** It stays open between readings, because closing one interrupts every thread of the JVM. */
  private @Nullable RtnetlinkClient netlink;

  /** An open tap, and what its filter selects. */
  private record Tap(DestinationTap socket, Set<InetAddress> vips, Set<MacAddress> ignored) {}

  /** Creates a reader that watches nothing yet. */
  public ClientArrivalReader(Supplier<@Nullable DataPlane> plane, Supplier<ServiceTable> table) {
    xdp = new XdpArrivalReader(plane, table);
  }

  /** Returns what has arrived since the previous call, and watches the requested addresses. */
  public DirectorInput.Arrivals read(ReadArrivals request) {
    Map<InetAddress, String> senders = new HashMap<>();
    Map<InetAddress, String> unknown = new HashMap<>();
    try {
      directorMacs.keySet().retainAll(request.directors());
      taps.forEach((ifindex, tap) -> collect(ifindex, tap, request.directors(), senders));
      retune(request);
      xdp.read(request, senders, unknown);
    } catch (SyscallException | PlaneException e) {
      String reason = "sluice cannot watch for them: " + e.getMessage();
      request.absent().keySet().forEach(vip -> unknown.put(vip, reason));
      closeNetlink();
    }
    // What arrived at a backup is no client of the master that it has just become.
    senders.keySet().removeIf(vip -> request.own().contains(vip) && !previous.own().contains(vip));
    previous = request;
    return new DirectorInput.Arrivals(senders, unknown);
  }

  private void collect(
      int ifindex, Tap tap, Set<InetAddress> directors, Map<InetAddress, String> senders) {
    List<DestinationTap.Frame> frames = tap.socket.read();
    if (!frames.isEmpty()) {
      learnMacs(ifindex, directors);
    }
    frames.stream()
        .filter(frame -> tap.vips.contains(frame.destination()))
        .filter(frame -> !directorMacs.containsValue(frame.sender()))
        .forEach(frame -> senders.put(frame.destination(), frame.sender().toString()));
  }

  /** A director that sends packets here has resolved this host's address, and so is a neighbor. */
  private void learnMacs(int ifindex, Set<InetAddress> directors) {
    for (InetAddress director : directors) {
      int device =
          ifindex != ANY_DEVICE
              ? ifindex
              : netlink().routeTo(director, 0).map(Route::outInterface).orElse(ANY_DEVICE);
      if (device != ANY_DEVICE) {
        netlink()
            .neighbour(device, director)
            .map(Neighbour::mac)
            .ifPresent(mac -> directorMacs.put(director, mac));
      }
    }
  }

  /** Opens, changes and closes taps. No frame can arrive on an interface that does not exist. */
  private void retune(ReadArrivals request) {
    Map<Integer, Set<InetAddress>> wanted = new HashMap<>();
    request.absent().entrySet().stream()
        .collect(
            Collectors.groupingBy(
                Map.Entry::getValue, Collectors.mapping(Map.Entry::getKey, Collectors.toSet())))
        .forEach((device, vips) -> indexOf(device).forEach(ifindex -> add(wanted, ifindex, vips)));
    add(wanted, ANY_DEVICE, request.own());
    for (Integer ifindex : Set.copyOf(taps.keySet())) {
      Tap unused = wanted.containsKey(ifindex) ? null : taps.remove(ifindex);
      if (unused != null) {
        Thread.ofPlatform().name("sluice-tap").daemon().start(unused.socket::close);
      }
    }
    Set<MacAddress> ignored = Set.copyOf(directorMacs.values());
    wanted.forEach((ifindex, vips) -> {
      Tap tap =
          taps.computeIfAbsent(
              ifindex, _ -> new Tap(DestinationTap.open(ifindex), Set.of(), Set.of()));
      if (!tap.vips.equals(vips) || !tap.ignored.equals(ignored)) {
        tap.socket.select(vips, ignored);
        taps.put(ifindex, new Tap(tap.socket, vips, ignored));
      }
    });
  }

  private static void add(
      Map<Integer, Set<InetAddress>> wanted, int ifindex, Set<InetAddress> vips) {
    for (InetAddress vip : vips) {
      wanted.computeIfAbsent(ifindex, _ -> new HashSet<>()).add(vip);
    }
  }

  private Stream<Integer> indexOf(String device) {
    return device.isEmpty()
        ? Stream.of(ANY_DEVICE)
        : netlink().link(device).map(Link::index).stream();
  }

  private RtnetlinkClient netlink() {
    RtnetlinkClient open = netlink == null ? RtnetlinkClient.open() : netlink;
    netlink = open;
    return open;
  }

  private void closeNetlink() {
    if (netlink != null) {
      netlink.close();
      netlink = null;
    }
  }
}
