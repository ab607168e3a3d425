package dev.sluice.daemon.forwarding;

import dev.sluice.director.port.DirectorEffect.ReadArrivals;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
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
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which VIPs have had clients' packets, and who sent them. A {@link DestinationTap} on
 * each interface sees them with every data plane and without one, unless XDP forwards them first.
 * Used only on the core thread.
 */
public final class ClientArrivalReader {
  static final int ANY_DEVICE = 0;
  private static final String UNKNOWN_DIRECTORS =
      "they look like the master's packets for this machine's server, because no other director's"
          + " address is a neighbor on that interface";

  private final XdpArrivalReader xdp;
  private final NatReplyReader replies = new NatReplyReader();
  private final Map<Place, Tap> taps = new HashMap<>();
  private ReadArrivals previous = ReadArrivals.NONE;

  /** The MAC addresses from which the other directors have sent frames, by their IP addresses. */
  private final Map<InetAddress, MacAddress> directorMacs = new HashMap<>();

  /** It stays open between readings, because closing one interrupts every thread of the JVM. */
  private @Nullable RtnetlinkClient netlink;

  /** Where a tap listens, whether it ignores the other directors, and its number there. */
  private record Place(int ifindex, boolean ignoresDirectors, int number) {}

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
      directorMacs.keySet().retainAll(previous.directors());
      taps.forEach((place, tap) -> collect(place, tap, senders, unknown));
      retune(request);
      Set<InetAddress> own = request.natServers().isEmpty() ? Set.of() : hostAddresses();
      replies.read(request.natServers(), own, senders, unknown);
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

  private Set<InetAddress> hostAddresses() {
    return netlink().addresses().stream()
        .map(InterfaceAddress::address)
        .collect(Collectors.toSet());
  }

  private void collect(
      Place place, Tap tap, Map<InetAddress, String> senders, Map<InetAddress, String> unknown) {
    List<DestinationTap.Frame> frames = tap.socket.read();
    if (place.ignoresDirectors && !frames.isEmpty()) {
      learnMacs(place.ifindex, previous.directors());
    }
    for (DestinationTap.Frame frame : frames) {
      if (!tap.vips.contains(frame.destination())) {
        continue;
      }
      if (place.ignoresDirectors && directorMacs.isEmpty()) {
        unknown.put(frame.destination(), UNKNOWN_DIRECTORS);
      } else if (!place.ignoresDirectors || !directorMacs.containsValue(frame.sender())) {
        senders.put(frame.destination(), frame.sender().toString());
      }
    }
    if (tap.socket.hasOverflowed()) {
      tap.vips.stream()
          .filter(vip -> !senders.containsKey(vip))
          .forEach(vip -> unknown.putIfAbsent(vip, "other packets have crowded them out"));
    }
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

  /** Opens, changes and closes taps. */
  private void retune(ReadArrivals request) {
    Map<Place, Set<InetAddress>> wanted = new HashMap<>();
    Map<String, Optional<Integer>> indexes = new HashMap<>();
    request
        .absent()
        .forEach((vip, device) ->
            indexes
                .computeIfAbsent(device, this::indexOf)
                .ifPresent(ifindex -> add(wanted, ifindex, request, vip)));
    request.own().forEach(vip -> add(wanted, ANY_DEVICE, request, vip));
    for (Place place : Set.copyOf(taps.keySet())) {
      Tap unused = wanted.containsKey(place) ? null : taps.remove(place);
      if (unused != null) {
        Thread.ofPlatform().name("sluice-tap").daemon().start(unused.socket::close);
      }
    }
    wanted.forEach((place, vips) -> {
      Set<MacAddress> ignored =
          place.ignoresDirectors ? Set.copyOf(directorMacs.values()) : Set.of();
      Tap tap =
          taps.computeIfAbsent(
              place, _ -> new Tap(DestinationTap.open(place.ifindex), Set.of(), Set.of()));
      if (!tap.vips.equals(vips) || !tap.ignored.equals(ignored)) {
        tap.socket.select(vips, ignored);
        taps.put(place, new Tap(tap.socket, vips, ignored));
      }
    });
  }

  private static void add(
      Map<Place, Set<InetAddress>> wanted, int ifindex, ReadArrivals request, InetAddress vip) {
    boolean ignoresDirectors = request.servedHere().contains(vip);
    int number = 0;
    while (wanted.getOrDefault(new Place(ifindex, ignoresDirectors, number), Set.of()).size()
        >= DestinationTap.MAX_ADDRESSES) {
      number++;
    }
    wanted
        .computeIfAbsent(new Place(ifindex, ignoresDirectors, number), _ -> new HashSet<>())
        .add(vip);
  }

  /**
   * Returns where the clients of an address on this device arrive. That is nowhere if the device
   * does not exist, and anywhere if it only holds addresses.
   */
  private Optional<Integer> indexOf(String device) {
    return device.isEmpty() || device.equals("lo")
        ? Optional.of(ANY_DEVICE)
        : netlink()
            .link(device)
            .map(link -> "dummy".equals(link.kind()) ? ANY_DEVICE : link.index());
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
