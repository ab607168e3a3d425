package dev.sluice.report.dump;

import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;

/**
 * Everything that a dump contains, at one moment.
 *
 * @param zone of the times in words
 */
public record DumpInput(
    Configuration configuration,
    VrrpSnapshot vrrp,
    BfdSnapshot bfd,
    List<Link> links,
    List<InterfaceAddress> addresses,
    String hostName,
    Instant now,
    ZoneId zone) {

  public DumpInput {
    links = List.copyOf(links);
    addresses = List.copyOf(addresses);
  }

  /** The state of a BFD session; Down where it does not run. */
  BfdState bfd(String name) {
    return bfd.sessions().stream()
        .filter(s -> s.party().name().equals(name))
        .map(BfdSnapshot.Session::state)
        .findFirst()
        .orElse(BfdState.DOWN);
  }

  /** The configuration of a running instance; empty: it is about to end. */
  Optional<VrrpInstance> configured(VrrpSnapshot.Instance instance) {
    return configuration.vrrpInstances().stream()
        .filter(c -> c.name().equals(instance.name()))
        .findFirst();
  }
}
