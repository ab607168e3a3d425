package dev.sluice.linux.netlink;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.netlink.RtnetlinkMonitor.Topic;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A dump of the kernel's links, addresses and neighbors, for finding the notifications that a local
 * copy has missed (see {@link KernelTableMirror}). Each object is stored as the {@link
 * RtnetlinkEvent} that would report it. {@link #missed} therefore returns the differences as
 * events, which the copy handles like real notifications. A snapshot is used once, by one thread.
 */
public final class NetworkSnapshot {
  /** The number of differences that a message lists. The others are only counted. */
  private static final int MAX_LISTED_CHANGES = 3;

  private static final int CARRIER = Link.IFF_UP | Link.IFF_RUNNING;
  private static final int LINK_FLAGS = CARRIER | Link.IFF_NOARP | Link.IFF_MULTICAST;
  private static final int ADDRESS_FLAGS =
      InterfaceAddress.TENTATIVE | InterfaceAddress.NOPREFIXROUTE | InterfaceAddress.HOME;

  private final Map<Object, RtnetlinkEvent> found = new LinkedHashMap<>();

  NetworkSnapshot(Iterable<RtnetlinkEvent> events) {
    for (RtnetlinkEvent event : events) {
      found.put(event.subject(), event);
    }
  }

  /**
   * Dumps the kernel's tables.
   *
   * @param topics selects among links, addresses and neighbors; other topics are ignored
   */
  public static NetworkSnapshot of(RtnetlinkClient netlink, Set<Topic> topics) {
    List<RtnetlinkEvent> events = new ArrayList<>();
    if (topics.contains(Topic.LINKS)) {
      netlink.links().forEach(link -> events.add(new RtnetlinkEvent.LinkChanged(link)));
    }
    if (topics.contains(Topic.ADDRESSES)) {
      netlink.addresses().forEach(a -> events.add(new RtnetlinkEvent.AddressAdded(a)));
    }
    if (topics.contains(Topic.NEIGHBOURS)) {
      netlink.neighbours().forEach(n -> events.add(new RtnetlinkEvent.NeighbourChanged(n)));
    }
    return new NetworkSnapshot(events);
  }

  /**
   * Returns the events that a copy has missed: first the new and changed objects, then the removed
   * ones. This consumes the snapshot, so call it only once.
   *
   * @param known the contents of the copy when the dump began, as the events that would report them
   */
  public List<RtnetlinkEvent> missed(Iterable<RtnetlinkEvent> known) {
    List<RtnetlinkEvent> missed = new ArrayList<>();
    List<RtnetlinkEvent> gone = new ArrayList<>();
    for (RtnetlinkEvent previous : known) {
      RtnetlinkEvent current = found.remove(previous.subject());
      if (current == null) {
        gone.add(removalOf(previous));
      } else if (!isEquivalent(previous, current)) {
        missed.add(current);
      }
    }
    for (RtnetlinkEvent current : found.values()) {
      // A neighbor without a usable MAC address is treated as absent.
      if (!isEquivalent(removalOf(current), current)) {
        missed.add(current);
      }
    }
    missed.addAll(gone.reversed());
    return missed;
  }

  private static RtnetlinkEvent removalOf(RtnetlinkEvent present) {
    return switch (present) {
      case RtnetlinkEvent.LinkChanged(Link link) -> new RtnetlinkEvent.LinkRemoved(link);
      case RtnetlinkEvent.AddressAdded(InterfaceAddress a) -> new RtnetlinkEvent.AddressRemoved(a);
      case RtnetlinkEvent.NeighbourChanged(Neighbour n) -> new RtnetlinkEvent.NeighbourRemoved(n);
      default -> throw new IllegalArgumentException("not something that is: " + present);
    };
  }

  /**
   * Returns whether two events differ only in ways that do not matter or that cause no
   * notification, such as address lifetimes or a neighbor's age.
   */
  private static boolean isEquivalent(RtnetlinkEvent before, RtnetlinkEvent current) {
    if (before instanceof RtnetlinkEvent.LinkChanged(Link a)
        && current instanceof RtnetlinkEvent.LinkChanged(Link b)) {
      return a.name().equals(b.name())
          && Objects.equals(a.mac(), b.mac())
          && a.mtu() == b.mtu()
          && a.masterIndex() == b.masterIndex()
          && (a.flags() & LINK_FLAGS) == (b.flags() & LINK_FLAGS);
    }
    if (before instanceof RtnetlinkEvent.AddressAdded(InterfaceAddress a)
        && current instanceof RtnetlinkEvent.AddressAdded(InterfaceAddress b)) {
      return a.scope() == b.scope() && (a.flags() & ADDRESS_FLAGS) == (b.flags() & ADDRESS_FLAGS);
    }
    if (current instanceof RtnetlinkEvent.NeighbourChanged(Neighbour b)) {
      MacAddress mac =
          before instanceof RtnetlinkEvent.NeighbourChanged(Neighbour a) ? usable(a) : null;
      return Objects.equals(mac, usable(b));
    }
    return false;
  }

  private static @Nullable MacAddress usable(Neighbour n) {
    return n.usable() ? n.mac() : null;
  }

  /**
   * Describes missed events for the operator, as in "eth0 is up; the kernel's notification was
   * lost".
   *
   * @param device maps an interface index to its name
   */
  public static String describe(List<RtnetlinkEvent> missed, IntFunction<String> device) {
    List<String> named =
        missed.stream().limit(MAX_LISTED_CHANGES).map(event -> describe(event, device)).toList();
    int others = missed.size() - named.size();
    return String.join(", ", named)
        + (others > 0 ? " and " + others + " changes more" : "")
        + (missed.size() == 1
            ? "; the kernel's notification was lost"
            : "; the kernel's notifications were lost");
  }

  private static String describe(RtnetlinkEvent event, IntFunction<String> device) {
    return switch (event) {
      case RtnetlinkEvent.LinkChanged(Link link) ->
          link.name() + (link.running() ? " is up" : " is down");
      case RtnetlinkEvent.LinkRemoved(Link link) -> link.name() + " is gone";
      case RtnetlinkEvent.AddressAdded(InterfaceAddress a) ->
          a.cidr() + " is on " + device.apply(a.ifindex());
      case RtnetlinkEvent.AddressRemoved(InterfaceAddress a) ->
          a.cidr() + " is gone from " + device.apply(a.ifindex());
      case RtnetlinkEvent.NeighbourChanged(Neighbour n) ->
          Addresses.text(n.address())
              + " on "
              + device.apply(n.ifindex())
              + (n.usable() ? " has the MAC address " + n.mac() : " does not answer");
      case RtnetlinkEvent.NeighbourRemoved(Neighbour n) ->
          Addresses.text(n.address())
              + " was removed from the neighbour table of "
              + device.apply(n.ifindex());
      case RtnetlinkEvent.RouteChanged _, RtnetlinkEvent.RouteRemoved _ -> "a route changed";
      case RtnetlinkEvent.RuleChanged _, RtnetlinkEvent.RuleRemoved _ -> "a rule changed";
      case RtnetlinkEvent.Overrun _ -> "kernel notifications were lost";
    };
  }
}
