package dev.sluice.director.election;

import dev.sluice.bfd.BfdDesired;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Ends;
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
 * The sessions of instances with {@code fast_failover}. With unicast peers there is one with each,
 * and each end is active. With multicast a backup is active towards the master that it hears, which
 * answers without knowing it before. Instances with the same neighbour share a session, which may
 * be that of a {@code bfd_instance} unless that is multihop.
 */
public final class FailoverSessions {
  /** Detects a dead master after 150 ms. */
  private static final BfdSettings.Pace PACE = BfdSettings.Pace.every(Duration.ofMillis(50), 3);

  private FailoverSessions() {}

  /** A multicast instance as others see it, whatever it is called here. */
  public record Router(String device, int id, boolean ipv6) {}

  private record Neighbour(InetAddress address, @Nullable String device, @Nullable String vrf) {}

  /** The masters that the instances in BACKUP follow. */
  public static Map<Router, InetAddress> masters(VrrpStatus status) {
    Map<Router, InetAddress> masters = new HashMap<>();
    for (VrrpStatus.Instance instance : status.instances()) {
      InetAddress master = instance.master();
      if (instance.state() == VrrpState.BACKUP && master != null && instance.masterPriority() > 0) {
        masters.put(
            new Router(
                instance.interfaceName(),
                instance.virtualRouterId(),
                master instanceof Inet6Address),
            master);
      }
    }
    return masters;
  }

  /** Whether the sessions depend on who is master. */
  static boolean followMasters(Configuration configuration) {
    return configuration.vrrpInstances().stream().anyMatch(FailoverSessions::calls);
  }

  private static boolean calls(VrrpInstance instance) {
    return instance.timing().fastFailover()
        && !instance.unicast()
        && instance.interfaceName() != null;
  }

  /** All sessions, those of {@code bfd_instance} first. */
  public static BfdDesired with(Configuration configuration, Map<Router, InetAddress> masters) {
    List<BfdSettings> sessions = new ArrayList<>();
    Set<InetAddress> configured = new HashSet<>();
    for (BfdInstance instance : configuration.trackers().bfdInstances()) {
      sessions.add(SessionSettings.of(instance));
      if (!instance.transport().multihop()) {
        configured.add(instance.transport().neighbour());
      }
    }
    Set<Neighbour> known = new HashSet<>();
    Set<String> callers = new HashSet<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      String device = instance.interfaceName();
      for (InetAddress neighbour : neighbours(instance, masters)) {
        if (!configured.contains(neighbour)
            && known.add(new Neighbour(neighbour, device, instance.link().vrf()))) {
          sessions.add(session(instance, neighbour));
        }
      }
      if (calls(instance) && device != null) {
        callers.add(device);
      }
    }
    return new BfdDesired(sessions, new BfdDesired.Callers(callers, PACE));
  }

  private static List<InetAddress> neighbours(
      VrrpInstance instance, Map<Router, InetAddress> masters) {
    if (!instance.timing().fastFailover()) {
      return List.of();
    }
    String device = instance.interfaceName();
    if (instance.unicast() || device == null) {
      return instance.transport().unicastPeers().stream().map(UnicastPeer::address).toList();
    }
    InetAddress master =
        masters.get(new Router(device, instance.virtualRouterId(), instance.transport().ipv6()));
    return master == null ? List.of() : List.of(master);
  }

  private static BfdSettings session(VrrpInstance instance, InetAddress neighbour) {
    VrrpInstance.Transport way = instance.transport();
    InetAddress source = instance.unicast() ? way.unicastSource() : way.multicastSource();
    return BfdSettings.of(
        instance.name() + "/" + Addresses.text(neighbour),
        new Ends(neighbour, source, instance.interfaceName(), instance.link().vrf(), false),
        PACE);
  }
}
