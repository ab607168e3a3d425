package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable.MarkRule;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The addresses where a service takes packets to ports that no other one has. Servers with full NAT
 * must not see them: their answers would look like requests.
 *
 * @param services addresses of services of all ports, and of FTP's
 * @param rules that give packets to many ports a firewall mark
 */
record BusyAddresses(Set<InetAddress> services, List<MarkRule> rules) {
  static final BusyAddresses NONE = new BusyAddresses(Set.of(), List.of());

  private static final int FTP = 21;

  /** More ports than that are many. */
  private static final int FEW = 16;

  static BusyAddresses of(Collection<Service> services, List<MarkRule> rules) {
    Set<InetAddress> addresses = new HashSet<>();
    for (Service s : services) {
      boolean ftp =
          s.key.port() == FTP
              && s.key.protocol() == Protocol.TCP
              && s.persistence.timeoutSeconds() > 0;
      if (!s.removed && s.key.mark() == 0 && (s.key.port() == 0 || ftp)) {
        addresses.add(s.key.address());
      }
    }
    return new BusyAddresses(
        addresses,
        rules.stream()
            .filter(r -> r.destinationPorts().last() - r.destinationPorts().first() > FEW)
            .toList());
  }

  boolean contains(InetAddress address) {
    return services.contains(address)
        || rules.stream()
            .anyMatch(r ->
                (r.ipVersion() == 4) == (address.getAddress().length == 4)
                    && (r.destination() == null || r.destination().contains(address)));
  }
}
