package dev.sluice.linux.netlink;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A notification from rtnetlink(7) that a link, address, neighbor, route or rule has changed.
 * {@link RtnetlinkMonitor} produces these events, and {@link NetworkSnapshot} reconstructs those
 * that were lost.
 */
public sealed interface RtnetlinkEvent {
  /** A link is new, or something about it changed. */
  record LinkChanged(Link link) implements RtnetlinkEvent {}

  /** A link is gone, or has left this namespace. */
  record LinkRemoved(Link link) implements RtnetlinkEvent {}

  /** An address is new, or its flags or lifetimes changed. */
  record AddressAdded(InterfaceAddress address) implements RtnetlinkEvent {}

  /** An address is gone. */
  record AddressRemoved(InterfaceAddress address) implements RtnetlinkEvent {}

  /** A neighbour is new, or its state or hardware address changed. */
  record NeighbourChanged(Neighbour neighbour) implements RtnetlinkEvent {}

  /** A neighbor entry was removed. */
  record NeighbourRemoved(Neighbour neighbour) implements RtnetlinkEvent {}

  /** A route is new or was replaced. */
  record RouteChanged(Route route) implements RtnetlinkEvent {}

  /** A route is gone. */
  record RouteRemoved(Route route) implements RtnetlinkEvent {}

  /** A rule is new. */
  record RuleChanged(PolicyRoutingRule rule) implements RtnetlinkEvent {}

  /** A rule is gone. */
  record RuleRemoved(PolicyRoutingRule rule) implements RtnetlinkEvent {}

  /**
   * Notifications were lost because the socket was not read fast enough. {@link KernelTableMirror}
   * responds with a full dump.
   */
  record Overrun() implements RtnetlinkEvent {}

  /**
   * Identifies the object that an event is about.
   *
   * @param ifindex the interface index, or 0 if it does not apply
   * @param prefixLength the prefix length, or -1 if it does not apply
   */
  record Subject(
      RtnetlinkMonitor.Topic topic, int ifindex, @Nullable InetAddress address, int prefixLength) {}

  /**
   * Returns a key for the object that this event is about. All routes share one key, and all rules
   * share another.
   */
  default Subject subject() {
    return switch (this) {
      case LinkChanged(Link link) -> of(link);
      case LinkRemoved(Link link) -> of(link);
      case AddressAdded(InterfaceAddress address) -> of(address);
      case AddressRemoved(InterfaceAddress address) -> of(address);
      case NeighbourChanged(Neighbour neighbour) -> of(neighbour);
      case NeighbourRemoved(Neighbour neighbour) -> of(neighbour);
      case RouteChanged _, RouteRemoved _ ->
          new Subject(RtnetlinkMonitor.Topic.ROUTES, 0, null, -1);
      case RuleChanged _, RuleRemoved _ -> new Subject(RtnetlinkMonitor.Topic.RULES, 0, null, -1);
      case Overrun _ -> throw new IllegalStateException("an overrun is about everything");
    };
  }

  private static Subject of(Link link) {
    return new Subject(RtnetlinkMonitor.Topic.LINKS, link.index(), null, -1);
  }

  private static Subject of(InterfaceAddress a) {
    return new Subject(
        RtnetlinkMonitor.Topic.ADDRESSES, a.ifindex(), a.address(), a.prefixLength());
  }

  private static Subject of(Neighbour n) {
    return new Subject(RtnetlinkMonitor.Topic.NEIGHBOURS, n.ifindex(), n.address(), -1);
  }
}
