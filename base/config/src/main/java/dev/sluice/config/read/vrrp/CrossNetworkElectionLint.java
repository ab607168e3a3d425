package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.Cluster.Director;
import dev.sluice.config.model.vrrp.Notification;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.ParseContext;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Warns if directors of a cluster elect a VRRP master across different networks. The election
 * works, but a VIP that moves to another network gets no clients unless something updates the
 * routers. It also warns about a VIP that belongs to the network of another site.
 */
final class CrossNetworkElectionLint {
  /** The prefix length to assume if neither this host's addresses nor a VIP reveal the network. */
  private static final int ASSUMED_IPV4_PREFIX_LENGTH = 16;

  private static final int ASSUMED_IPV6_PREFIX_LENGTH = 64;

  private CrossNetworkElectionLint() {}

  static void run(ConfigurationBuilder config, Configuration configuration, ParseContext context) {
    Cluster cluster = configuration.cluster();
    Director self = cluster == null ? null : cluster.self();
    if (cluster == null || self == null) {
      return;
    }
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      VrrpInstanceBuilder builder = config.instances.get(instance.name());
      if (builder == null
          || !builder.onDirectorInterface
          || mayRedirectClients(instance, configuration)) {
        continue;
      }
      lintForeignVip(instance, builder, cluster, self, context);
      List<Director> peers = peers(instance, cluster, self);
      Net network = network(instance, self, peers, context);
      List<Director> apart =
          peers.stream()
              .filter(d -> network.contains(d.address()) != network.contains(self.address()))
              .toList();
      if (!apart.isEmpty()) {
        context
            .diagnostics()
            .lint(
                builder.at,
                "election-across-networks",
                "%s elects the master of %s with directors in another network: %s"
                    .formatted(
                        self,
                        instance.name(),
                        apart.stream().map(Director::toString).collect(Collectors.joining(", "))),
                "after a failover to another network, clients do not reach the VIP",
                "give each network its own site: 'director NAME ADDRESS site SITE'; if a provider"
                    + " routes the VIP, add a floating_address");
      }
    }
  }

  /**
   * Warns about a VIP in another site's network. A VIP line without an {@code @SITE} prefix gets a
   * master in every site.
   */
  private static void lintForeignVip(
      VrrpInstance instance,
      VrrpInstanceBuilder builder,
      Cluster cluster,
      Director self,
      ParseContext context) {
    for (VirtualAddress vip : instance.held().addresses()) {
      var subnet = new Net(vip.address(), vip.prefixLength());
      List<Director> neighbours =
          cluster.directors().stream().filter(d -> subnet.contains(d.address())).toList();
      if (!neighbours.isEmpty()
          && neighbours.stream().noneMatch(cluster.directorsOfLocalSite()::contains)) {
        String site = neighbours.getFirst().site();
        context
            .diagnostics()
            .lint(
                builder.at,
                "vip-of-other-site",
                "%s is in the network of site %s, but the directors of site %s also use it as a VIP"
                    .formatted(subnet, site, self.site()),
                "clients cannot reach this VIP in site " + self.site(),
                "give each site its own VIP, and begin the line with the site's name: @"
                    + site
                    + " "
                    + subnet);
      }
    }
  }

  private static List<Director> peers(VrrpInstance instance, Cluster cluster, Director self) {
    List<InetAddress> unicast =
        instance.transport().unicastPeers().stream().map(UnicastPeer::address).toList();
    return (instance.unicast()
            ? cluster.directors().stream().filter(d -> unicast.contains(d.address()))
            : cluster.directorsOfLocalSite().stream())
        .filter(d -> !d.equals(self))
        .toList();
  }

  /**
   * Returns the subnet of this director's address. If the host does not reveal it, returns the
   * subnet of a VIP that contains one of the directors, or else a network of the assumed length.
   */
  private static Net network(
      VrrpInstance instance, Director self, List<Director> peers, ParseContext context) {
    InetAddress address = self.address();
    Stream<Net> ofHost =
        context.environment().hostAddresses().stream()
            .filter(own -> own.address().equals(address))
            .map(own -> new Net(address, own.prefixLength()));
    Stream<Net> ofVips =
        instance.held().addresses().stream()
            .map(vip -> new Net(vip.address(), vip.prefixLength()))
            .filter(net ->
                net.contains(address) || peers.stream().anyMatch(d -> net.contains(d.address())));
    return Stream.concat(ofHost, ofVips)
        .filter(net -> net.bits() < Addresses.width(address))
        .findFirst()
        .orElse(
            new Net(
                address,
                address instanceof Inet4Address
                    ? ASSUMED_IPV4_PREFIX_LENGTH
                    : ASSUMED_IPV6_PREFIX_LENGTH));
  }

  /**
   * Returns whether the configuration has a way to direct clients to whichever director is master,
   * such as a floating address, a route, a notify script or an announcement.
   */
  private static boolean mayRedirectClients(VrrpInstance instance, Configuration configuration) {
    return configuration.floatingAddresses().stream()
            .anyMatch(a -> a.instance().equals(instance.name()))
        || !instance.held().routes().isEmpty()
        || notifiesOfMaster(instance.notification())
        || configuration.syncGroups().stream()
            .anyMatch(
                g -> g.members().contains(instance.name()) && notifiesOfMaster(g.notification()))
        || instance.held().addresses().stream()
            .allMatch(
                vip -> isOnOtherDevice(vip, instance) || configuration.announces(vip.address()));
  }

  private static boolean notifiesOfMaster(Notification notification) {
    return notification.scripts().master() != null || notification.scripts().any() != null;
  }

  private static boolean isOnOtherDevice(VirtualAddress vip, VrrpInstance instance) {
    String device = vip.device();
    return device != null
        && !device.equals(instance.interfaceName())
        && !device.equals(instance.ownDevice());
  }
}
