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
 * Defines with which other load balancers (directors) this one may exchange copies of its VRRP
 * adverts. A copy is an advert that is sent a second time as a UDP datagram, in case the network
 * filters VRRP. Copies go to the port of connection sync, which replicates connections between
 * directors, so the settings are derived from the configuration of connection sync.
 *
 * @param port the UDP port of connection sync, or 0 without connection sync
 * @param directors the addresses at which the directors of this site (data center) run connection
 *     sync; may include this director's own address, which in a cluster is the first
 */
public record AdvertCopySettings(int port, List<InetAddress> directors) {
  /** The settings without connection sync, in which no copies are sent. */
  public static final AdvertCopySettings NONE = new AdvertCopySettings(0, List.of());

  public AdvertCopySettings {
    directors = List.copyOf(directors);
  }

  /**
   * Derives the settings from a configuration. In a cluster with sites, only addresses that the
   * {@code cluster} block puts into this director's site are included.
   */
  public static AdvertCopySettings of(Configuration configuration) {
    ConnectionSync sync = configuration.connectionSync();
    if (sync == null) {
      return NONE;
    }
    Cluster cluster = configuration.cluster();
    Cluster.Director self = cluster == null ? null : cluster.self();
    if (cluster == null || self == null) {
      return new AdvertCopySettings(sync.port(), sync.peers());
    }
    List<InetAddress> site =
        cluster.directorsOfLocalSite().stream().map(Cluster.Director::address).toList();
    return new AdvertCopySettings(
        sync.port(),
        Stream.concat(Stream.of(self.address()), sync.peers().stream())
            .filter(address -> self.site() == null || site.contains(address))
            .distinct()
            .toList());
  }

  /**
   * Returns whether an instance sends its adverts through the device of its virtual MAC. Such an
   * instance sends no copies, because they would come from the interface's own MAC. If the network
   * rejected the virtual MAC, the copies would still arrive, so no backup would replace a master
   * that clients cannot reach.
   */
  public static boolean usesVirtualDevice(VrrpInstance instance) {
    VirtualMac vmac = instance.link().vmac();
    return vmac != null && !vmac.transmitOnBase();
  }

  /**
   * Returns the directors with which an instance exchanges copies (V-90): its unicast peers or,
   * with multicast, the directors on its link.
   *
   * @param onLink tests whether an address is in a subnet of the instance's interface
   */
  public List<InetAddress> peersOf(VrrpInstance instance, Predicate<InetAddress> onLink) {
    if (usesVirtualDevice(instance)) {
      return List.of();
    }
    List<InetAddress> unicastPeers =
        instance.transport().unicastPeers().stream().map(UnicastPeer::address).toList();
    return directors.stream().filter(instance.unicast() ? unicastPeers::contains : onLink).toList();
  }

  /**
   * Returns the directors with which an instance of a cluster has a second path (V-97). There are
   * none if one of its unicast peers is no director, because that router could be master unnoticed.
   */
  public List<InetAddress> secondPathPeersOf(VrrpInstance instance) {
    List<InetAddress> peers =
        peersOf(instance, _ -> true).stream().filter(a -> !a.equals(directors.getFirst())).toList();
    return peers.size() < instance.transport().unicastPeers().size() ? List.of() : peers;
  }
}
