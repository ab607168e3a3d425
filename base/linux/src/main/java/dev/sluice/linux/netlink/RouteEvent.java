package dev.sluice.linux.netlink;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** A change in the kernel's network configuration, as rtnetlink(7) reports it. */
public sealed interface RouteEvent {
  /** A link is new, or something about it changed. */
  record LinkChanged(Link link) implements RouteEvent {}

  /** A link is gone, or has left this namespace. */
  record LinkRemoved(Link link) implements RouteEvent {}

  /** An address is new, or its flags or lifetimes changed. */
  record AddressAdded(InterfaceAddress address) implements RouteEvent {}

  /** An address is gone. */
  record AddressRemoved(InterfaceAddress address) implements RouteEvent {}

  /** A neighbour is new, or its state or hardware address changed. */
  record NeighbourChanged(Neighbour neighbour) implements RouteEvent {}

  /** A neighbour was forgotten. */
  record NeighbourRemoved(Neighbour neighbour) implements RouteEvent {}

  /** A route is new or was replaced. */
  record RouteChanged(Route route) implements RouteEvent {}

  /** A route is gone. */
  record RouteRemoved(Route route) implements RouteEvent {}

  /** A rule is new. */
  record RuleChanged(RuleRequest rule) implements RouteEvent {}

  /** A rule is gone. */
  record RuleRemoved(RuleRequest rule) implements RouteEvent {}

  /**
   * The kernel dropped messages as we did not keep up: {@link KernelMirror} reads everything again.
   */
  record Overrun() implements RouteEvent {}

  /**
   * Identifies the thing that an event is about.
   *
   * @param ifindex 0 where it has no meaning
   * @param prefixLength -1 where it has no meaning
   */
  record Subject(
      RouteMonitor.Topic topic, int ifindex, @Nullable InetAddress address, int prefixLength) {}

  /** The thing that this is about; all routes are one subject, and all rules. */
  default Subject subject() {
    return switch (this) {
      case LinkChanged(Link link) -> of(link);
      case LinkRemoved(Link link) -> of(link);
      case AddressAdded(InterfaceAddress address) -> of(address);
      case AddressRemoved(InterfaceAddress address) -> of(address);
      case NeighbourChanged(Neighbour neighbour) -> of(neighbour);
      case NeighbourRemoved(Neighbour neighbour) -> of(neighbour);
      case RouteChanged _, RouteRemoved _ -> new Subject(RouteMonitor.Topic.ROUTES, 0, null, -1);
      case RuleChanged _, RuleRemoved _ -> new Subject(RouteMonitor.Topic.RULES, 0, null, -1);
      case Overrun _ -> throw new IllegalStateException("an overrun is about everything");
    };
  }

  private static Subject of(Link link) {
    return new Subject(RouteMonitor.Topic.LINKS, link.index(), null, -1);
  }

  private static Subject of(InterfaceAddress a) {
    return new Subject(RouteMonitor.Topic.ADDRESSES, a.ifindex(), a.address(), a.prefixLength());
  }

  private static Subject of(Neighbour n) {
    return new Subject(RouteMonitor.Topic.NEIGHBOURS, n.ifindex(), n.address(), -1);
  }
}
