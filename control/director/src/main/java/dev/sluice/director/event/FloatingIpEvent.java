package dev.sluice.director.event;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A journal event about a floating address, which is an address that a cloud provider moves between
 * hosts through its API. The names of these records become event types in sluice's API, and must
 * not change.
 */
public sealed interface FloatingIpEvent {
  /** Returns the floating address. */
  InetAddress address();

  /**
   * This director asks the provider to move the address here.
   *
   * @param from the host that has the address, or null if none has it
   */
  record Taking(InetAddress address, @Nullable String from) implements FloatingIpEvent {}

  /**
   * The provider reports that the address is assigned to another host than before.
   *
   * @param from the previous host, or null if there was none or this is the provider's first
   *     response
   * @param to the new host, or null if the address is unassigned
   * @param here whether the new host is this director
   */
  record HolderChanged(
      InetAddress address, @Nullable String from, @Nullable String to, boolean here)
      implements FloatingIpEvent {}

  /** The address has a problem that needs an operator. */
  record Trouble(InetAddress address, String text) implements FloatingIpEvent {}

  /** The address no longer has a problem. */
  record Recovered(InetAddress address) implements FloatingIpEvent {}
}
