package dev.sluice.director.election;

import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes the BFD sessions that should run: those of the {@code bfd_instance} blocks, and those
 * that VRRP instances with {@code fast_failover} need to detect a dead master quickly. {@link
 * VrrpController} calls it after a reload, and when the masters change.
 *
 * <p>An instance with unicast peers has a session with each peer, and both ends are active. With
 * multicast, a backup opens a session to the master whose adverts it receives, and the master
 * responds without knowing the backup in advance. Instances with the same neighbor share a session,
 * which may be that of a {@code bfd_instance} unless that session is multihop.
 */
public final class BfdSessionPlanner {
  /** Three missed packets at intervals of 50 ms, which detects a dead master after 150 ms. */
  private static final BfdSettings.Timing TIMING =
      BfdSettings.Timing.every(Duration.ofMillis(50), 3);

  private BfdSessionPlanner() {}

  /**
   * Identifies a multicast VRRP instance as it appears on the network, independently of its local
   * name.
   *
   * @param id the virtual router ID
   */
  public record RouterKey(String device, int id, boolean ipv6) {}

  private record Neighbor(InetAddress address, @Nullable String device, @Nullable String vrf) {}

  /** Returns the address of the current master of each instance that is BACKUP. */
  public static Map<RouterKey, InetAddress> masters(VrrpStatus status) {
    Map<RouterKey, InetAddress> masters = new HashMap<>();
    for (VrrpStatus.Instance instance : status.instances()) {
      InetAddress master = instance.master();
      if (instance.state() == VrrpState.BACKUP && master != null && instance.masterPriority() > 0) {
        masters.put(
            new RouterKey(
                instance.interfaceName(),
                instance.virtualRouterId(),
                master instanceof Inet6Address),
            master);
      }
    }
    return masters;
  }

  /**
   * Returns whether the set of sessions depends on which router is master, as it does with
   * multicast.
   */
  static boolean dependOnMasters(Configuration configuration) {
    return configuration.vrrpInstances().stream()
        .anyMatch(BfdSessionPlanner::usesMulticastFastFailover);
  }

  private static boolean usesMulticastFastFailover(VrrpInstance instance) {
    return instance.timing().fastFailover()
        && !instance.unicast()
        && instance.interfaceName() != null;
  }

  /**
   * Returns all sessions that should run, beginning with those of the {@code bfd_instance} blocks.
   * The result also names the interfaces on which sessions from unknown backups are accepted.
   */
  public static BfdDesiredState desiredSessions(
      Configuration configuration, Map<RouterKey, InetAddress> masters) {
    List<BfdSettings> sessions = new ArrayList<>();
    Set<InetAddress> configuredNeighbors = new HashSet<>();
    for (BfdInstance instance : configuration.trackers().bfdInstances()) {
      sessions.add(BfdSettingsConverter.convert(instance));
      if (!instance.transport().multihop()) {
        configuredNeighbors.add(instance.transport().neighbour());
      }
    }
    Set<Neighbor> seen = new HashSet<>();
    Set<String> passiveInterfaces = new HashSet<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      String device = instance.interfaceName();
      for (InetAddress neighbor : neighbors(instance, masters)) {
        if (!configuredNeighbors.contains(neighbor)
            && seen.add(new Neighbor(neighbor, device, instance.link().vrf()))) {
          sessions.add(session(instance, neighbor));
        }
      }
      if (usesMulticastFastFailover(instance) && device != null) {
        passiveInterfaces.add(device);
      }
    }
    return new BfdDesiredState(
        sessions, new BfdDesiredState.UnsolicitedPolicy(passiveInterfaces, TIMING));
  }

  private static List<InetAddress> neighbors(
      VrrpInstance instance, Map<RouterKey, InetAddress> masters) {
    if (!instance.timing().fastFailover()) {
      return List.of();
    }
    String device = instance.interfaceName();
    if (instance.unicast() || device == null) {
      return instance.transport().unicastPeers().stream().map(UnicastPeer::address).toList();
    }
    InetAddress master =
        masters.get(new RouterKey(device, instance.virtualRouterId(), instance.transport().ipv6()));
    return master == null ? List.of() : List.of(master);
  }

  private static BfdSettings session(VrrpInstance instance, InetAddress neighbor) {
    VrrpInstance.Transport transport = instance.transport();
    InetAddress source =
        instance.unicast() ? transport.unicastSource() : transport.multicastSource();
    return BfdSettings.of(
        instance.name() + "/" + Addresses.text(neighbor),
        new Endpoints(neighbor, source, instance.interfaceName(), instance.link().vrf(), false),
        TIMING);
  }
}
