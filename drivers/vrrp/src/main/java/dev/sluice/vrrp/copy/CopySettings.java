package dev.sluice.vrrp.copy;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Which directors may exchange copies of adverts.
 *
 * @param port the UDP port of connection sync; 0: there is no connection sync
 * @param directors the addresses at which the directors of this site run connection sync; they may
 *     include this director's own
 */
public record CopySettings(int port, List<InetAddress> directors) {
  /** Without connection sync. */
  public static final CopySettings NONE = new CopySettings(0, List.of());

  public CopySettings {
    directors = List.copyOf(directors);
  }

  /** In a cluster with sites, an address counts only if the cluster block puts it in our site. */
  public static CopySettings of(Configuration configuration) {
    ConnectionSync sync = configuration.connectionSync();
    if (sync == null) {
      return NONE;
    }
    Cluster cluster = configuration.cluster();
    Cluster.Director self = cluster == null ? null : cluster.self();
    if (cluster == null || self == null) {
      return new CopySettings(sync.port(), sync.peers());
    }
    List<InetAddress> site = cluster.election().stream().map(Cluster.Director::address).toList();
    return new CopySettings(
        sync.port(),
        Stream.concat(Stream.of(self.address()), sync.peers().stream())
            .filter(address -> self.site() == null || site.contains(address))
            .distinct()
            .toList());
  }

  /**
   * Whether an instance sends its adverts through the device of its virtual MAC. Such an instance
   * has no copies: they would come from the interface's own MAC, and so keep a master in place
   * whose virtual MAC the network rejects.
   */
  public static boolean usesVirtualDevice(VrrpInstance instance) {
    VirtualMac vmac = instance.link().vmac();
    return vmac != null && !vmac.transmitOnBase();
  }

  /**
   * The directors that an instance exchanges copies with (V-90).
   *
   * @param onLink whether an address is in a subnet of the instance's interface
   */
  public List<InetAddress> peersOf(VrrpInstance instance, Predicate<InetAddress> onLink) {
    if (usesVirtualDevice(instance)) {
      return List.of();
    }
    List<InetAddress> unicastPeers =
        instance.transport().unicastPeers().stream().map(UnicastPeer::address).toList();
    return directors.stream().filter(instance.unicast() ? unicastPeers::contains : onLink).toList();
  }
}
