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
 * A snapshot of everything that keepalived's dump files contain: the configuration, the VRRP and
 * BFD state, and the host's interfaces. The daemon collects it, and {@link KeepalivedDumpWriter}
 * formats it.
 *
 * @param zone the time zone in which calendar times are written
 */
public record KeepalivedDumpSnapshot(
    Configuration configuration,
    VrrpSnapshot vrrp,
    BfdSnapshot bfd,
    List<Link> links,
    List<InterfaceAddress> addresses,
    String hostName,
    Instant now,
    ZoneId zone) {

  public KeepalivedDumpSnapshot {
    links = List.copyOf(links);
    addresses = List.copyOf(addresses);
  }

  /** Returns the state of a BFD session, or Down if the session is not running. */
  BfdState bfd(String name) {
    return bfd.sessions().stream()
        .filter(s -> s.party().name().equals(name))
        .map(BfdSnapshot.Session::state)
        .findFirst()
        .orElse(BfdState.DOWN);
  }

  /** Returns the configuration of a running instance, or empty if the instance is being removed. */
  Optional<VrrpInstance> configured(VrrpSnapshot.Instance instance) {
    return configuration.vrrpInstances().stream()
        .filter(c -> c.name().equals(instance.name()))
        .findFirst();
  }
}
