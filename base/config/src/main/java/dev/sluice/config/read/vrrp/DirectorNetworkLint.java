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
import dev.sluice.config.table.Context;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds directors of a cluster that elect across networks. The election works, but a VIP that moves
 * to another network gets no clients unless something tells the routers.
 */
final class DirectorNetworkLint {
  /** Where neither the machine nor a VIP tells the network, it is assumed to be no larger. */
  private static final int LARGEST_IPV4 = 16;

  private static final int LARGEST_IPV6 = 64;

  private DirectorNetworkLint() {}

  static void judge(ConfigurationBuilder config, Configuration in, Context context) {
    Cluster cluster = in.cluster();
    Director self = cluster == null ? null : cluster.self();
    if (cluster == null || self == null) {
      return;
    }
    for (VrrpInstance instance : in.vrrpInstances()) {
      InstanceBuilder builder = config.instances.get(instance.name());
      if (builder == null || !builder.onDirectorInterface || isExplained(instance, in)) {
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

  /** A VIP that lacks its site's prefix gets a master in every site. */
  private static void lintForeignVip(
      VrrpInstance instance,
      InstanceBuilder builder,
      Cluster cluster,
      Director self,
      Context context) {
    for (VirtualAddress vip : instance.held().addresses()) {
      var subnet = new Net(vip.address(), vip.prefixLength());
      List<Director> neighbours =
          cluster.directors().stream().filter(d -> subnet.contains(d.address())).toList();
      if (!neighbours.isEmpty() && neighbours.stream().noneMatch(cluster.election()::contains)) {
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
            : cluster.election().stream())
        .filter(d -> !d.equals(self))
        .toList();
  }

  /** The subnet of this director, else that of a VIP which has some director. */
  private static Net network(
      VrrpInstance instance, Director self, List<Director> peers, Context context) {
    InetAddress address = self.address();
    Stream<Net> ofMachine =
        context.environment().ownAddresses().stream()
            .filter(own -> own.address().equals(address))
            .map(own -> new Net(address, own.prefixLength()));
    Stream<Net> ofVips =
        instance.held().addresses().stream()
            .map(vip -> new Net(vip.address(), vip.prefixLength()))
            .filter(net ->
                net.contains(address) || peers.stream().anyMatch(d -> net.contains(d.address())));
    return Stream.concat(ofMachine, ofVips)
        .filter(net -> net.bits() < Addresses.width(address))
        .findFirst()
        .orElse(new Net(address, address instanceof Inet4Address ? LARGEST_IPV4 : LARGEST_IPV6));
  }

  /** Whether something may lead the clients to whichever director is master. */
  private static boolean isExplained(VrrpInstance instance, Configuration in) {
    return in.floatingAddresses().stream().anyMatch(a -> a.instance().equals(instance.name()))
        || !instance.held().routes().isEmpty()
        || notifiesOfMaster(instance.notification())
        || in.syncGroups().stream()
            .anyMatch(
                g -> g.members().contains(instance.name()) && notifiesOfMaster(g.notification()))
        || instance.held().addresses().stream()
            .allMatch(vip -> isOnOtherDevice(vip, instance) || in.announces(vip.address()));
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
