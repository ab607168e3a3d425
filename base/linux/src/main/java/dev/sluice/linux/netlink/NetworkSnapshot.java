package dev.sluice.linux.netlink;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.netlink.RouteMonitor.Topic;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The kernel's links, addresses and neighbours as one reading found them, each as the event that
 * would report it. So a copy takes in what it lacks in the same way as news.
 */
public final class NetworkSnapshot {
  /** So many differences are named, the others counted. */
  private static final int MOST_NAMED = 3;

  private static final int CARRIER = Link.IFF_UP | Link.IFF_RUNNING;
  private static final int LINK_FLAGS = CARRIER | Link.IFF_NOARP | Link.IFF_MULTICAST;
  private static final int ADDRESS_FLAGS =
      InterfaceAddress.TENTATIVE | InterfaceAddress.NOPREFIXROUTE | InterfaceAddress.HOME;

  private final Map<Object, RouteEvent> found = new LinkedHashMap<>();

  NetworkSnapshot(Iterable<RouteEvent> events) {
    for (RouteEvent event : events) {
      found.put(event.subject(), event);
    }
  }

  /**
   * Reads.
   *
   * @param topics of which links, addresses and neighbours are read, the others are not
   */
  public static NetworkSnapshot of(RouteNetlink netlink, Set<Topic> topics) {
    List<RouteEvent> events = new ArrayList<>();
    if (topics.contains(Topic.LINKS)) {
      netlink.links().forEach(link -> events.add(new RouteEvent.LinkChanged(link)));
    }
    if (topics.contains(Topic.ADDRESSES)) {
      netlink.addresses().forEach(a -> events.add(new RouteEvent.AddressAdded(a)));
    }
    if (topics.contains(Topic.NEIGHBOURS)) {
      netlink.neighbours().forEach(n -> events.add(new RouteEvent.NeighbourChanged(n)));
    }
    return new NetworkSnapshot(events);
  }

  /**
   * The news that a copy has not had: first what is, then what is gone. To be asked once.
   *
   * @param known all that the copy held when the reading began, as the events that would report it
   */
  public List<RouteEvent> missed(Iterable<RouteEvent> known) {
    List<RouteEvent> missed = new ArrayList<>();
    List<RouteEvent> gone = new ArrayList<>();
    for (RouteEvent one : known) {
      RouteEvent now = found.remove(one.subject());
      if (now == null) {
        gone.add(end(one));
      } else if (!alike(one, now)) {
        missed.add(now);
      }
    }
    for (RouteEvent now : found.values()) {
      // A neighbour without an address is as good as none.
      if (!alike(end(now), now)) {
        missed.add(now);
      }
    }
    missed.addAll(gone.reversed());
    return missed;
  }

  private static RouteEvent end(RouteEvent present) {
    return switch (present) {
      case RouteEvent.LinkChanged(Link link) -> new RouteEvent.LinkRemoved(link);
      case RouteEvent.AddressAdded(InterfaceAddress a) -> new RouteEvent.AddressRemoved(a);
      case RouteEvent.NeighbourChanged(Neighbour n) -> new RouteEvent.NeighbourRemoved(n);
      default -> throw new IllegalArgumentException("not something that is: " + present);
    };
  }

  /** Whether the difference means nothing, or comes without news: lifetimes, a neighbour's age. */
  private static boolean alike(RouteEvent before, RouteEvent now) {
    if (before instanceof RouteEvent.LinkChanged(Link a)
        && now instanceof RouteEvent.LinkChanged(Link b)) {
      return a.name().equals(b.name())
          && Objects.equals(a.mac(), b.mac())
          && a.mtu() == b.mtu()
          && a.masterIndex() == b.masterIndex()
          && (a.flags() & LINK_FLAGS) == (b.flags() & LINK_FLAGS);
    }
    if (before instanceof RouteEvent.AddressAdded(InterfaceAddress a)
        && now instanceof RouteEvent.AddressAdded(InterfaceAddress b)) {
      return a.scope() == b.scope() && (a.flags() & ADDRESS_FLAGS) == (b.flags() & ADDRESS_FLAGS);
    }
    if (now instanceof RouteEvent.NeighbourChanged(Neighbour b)) {
      MacAddress mac =
          before instanceof RouteEvent.NeighbourChanged(Neighbour a) ? usable(a) : null;
      return Objects.equals(mac, usable(b));
    }
    return false;
  }

  private static @Nullable MacAddress usable(Neighbour n) {
    return n.usable() ? n.mac() : null;
  }

  /**
   * A sentence for an operator: "eth0 is up; the kernel's notification was lost".
   *
   * @param device names an interface by its number
   */
  public static String words(List<RouteEvent> missed, IntFunction<String> device) {
    List<String> named =
        missed.stream().limit(MOST_NAMED).map(event -> words(event, device)).toList();
    int others = missed.size() - named.size();
    return String.join(", ", named)
        + (others > 0 ? " and " + others + " changes more" : "")
        + (missed.size() == 1
            ? "; the kernel's notification was lost"
            : "; the kernel's notifications were lost");
  }

  private static String words(RouteEvent event, IntFunction<String> device) {
    return switch (event) {
      case RouteEvent.LinkChanged(Link link) ->
          link.name() + (link.running() ? " is up" : " is down");
      case RouteEvent.LinkRemoved(Link link) -> link.name() + " is gone";
      case RouteEvent.AddressAdded(InterfaceAddress a) ->
          a.cidr() + " is on " + device.apply(a.ifindex());
      case RouteEvent.AddressRemoved(InterfaceAddress a) ->
          a.cidr() + " is gone from " + device.apply(a.ifindex());
      case RouteEvent.NeighbourChanged(Neighbour n) ->
          Addresses.text(n.address())
              + " on "
              + device.apply(n.ifindex())
              + (n.usable() ? " has the MAC address " + n.mac() : " does not answer");
      case RouteEvent.NeighbourRemoved(Neighbour n) ->
          Addresses.text(n.address())
              + " was removed from the neighbour table of "
              + device.apply(n.ifindex());
      case RouteEvent.RouteChanged _, RouteEvent.RouteRemoved _ -> "a route changed";
      case RouteEvent.RuleChanged _, RouteEvent.RuleRemoved _ -> "a rule changed";
      case RouteEvent.Overrun _ -> "kernel notifications were lost";
    };
  }
}
