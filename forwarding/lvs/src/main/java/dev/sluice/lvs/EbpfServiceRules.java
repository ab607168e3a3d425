package dev.sluice.lvs;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.DataPlane.Unsupported;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.scheduler.SchedulerKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The rules for which services the eBPF data plane can implement, with a reason and a fix for the
 * others. The data plane applies them to its table, and {@code sluice check} to a configuration.
 */
public final class EbpfServiceRules {
  /** The maximum number of servers through which a scheduler in the BPF programs can iterate. */
  public static final int MAX_SERVERS = 16_384;

  private EbpfServiceRules() {}

  private record Server(RealKey key, ForwardingMethod method) {}

  private record Options(
      String scheduler, @Nullable String engine, boolean persistent, boolean onePacket) {}

  /** Returns why a service of the table is not supported, or empty if it is supported. */
  public static Optional<Unsupported> check(ServiceTable.Service s) {
    return check(
        s.key(),
        new Options(
            s.scheduler(),
            s.features().engine(),
            s.persistence().timeoutSeconds() != 0,
            s.features().onePacket()),
        s.reals().stream().map(real -> new Server(real.key(), real.method())).toList());
  }

  /** Returns why a configured service is not supported once its servers are up, or empty. */
  public static Optional<Unsupported> check(VirtualServer s) {
    List<Server> servers = new ArrayList<>();
    s.realServers()
        .forEach(real ->
            servers.add(
                new Server(new RealKey(real.address(), real.port()), real.forwarding().method())));
    VirtualServer.SorryServer sorry = s.pool().sorryServer();
    if (sorry != null) {
      servers.add(
          new Server(new RealKey(sorry.address(), sorry.port()), sorry.forwarding().method()));
    }
    if (!s.sources().isEmpty()) {
      // The servers are not known yet, so the service's own address stands in for theirs.
      servers.add(new Server(new RealKey(s.address(), s.port()), s.forwarding().method()));
    }
    VirtualServer.Scheduling scheduling = s.scheduling();
    return check(
        s.key(),
        new Options(
            scheduling.scheduler(),
            scheduling.persistenceEngine(),
            !scheduling.persistenceTimeout().isZero(),
            scheduling.onePacket()),
        servers);
  }

  private static Optional<Unsupported> check(
      VirtualServer.Key key, Options options, List<Server> servers) {
    String engine = options.engine;
    if (engine != null && !engine.equals("sip")) {
      return unsupported(key, "there is no persistence engine " + engine, "sip, or none");
    }
    if (engine != null && (key.protocol() != Protocol.UDP || !options.persistent)) {
      return unsupported(
          key,
          "SIP persistence works only with UDP, and needs a timeout",
          "protocol UDP and persistence_timeout SECONDS");
    }
    if (key.mark() == 0 && key.port() == 0 && !options.persistent) {
      return unsupported(
          key, "a service of all ports needs persistence", "persistence_timeout SECONDS");
    }
    if (SchedulerKind.named(options.scheduler).isEmpty()) {
      return unsupported(
          key, "the scheduler " + options.scheduler + " is not supported yet", "another lb_algo");
    }
    if (servers.size() > MAX_SERVERS) {
      return unsupported(
          key,
          servers.size() + " real servers are more than a service can have",
          "at most " + MAX_SERVERS);
    }
    for (Server r : servers) {
      if (r.method == ForwardingMethod.FULLNAT && options.onePacket) {
        return unsupported(
            key,
            "ops does not track connections, so replies to a local address cannot be"
                + " matched to a client",
            "lb_kind FNAT without ops, or another lb_kind");
      }
      if (r.method == ForwardingMethod.FULLNAT && key.protocol() == Protocol.SCTP) {
        return unsupported(
            key, "lb_kind FNAT is for TCP and UDP, not SCTP", "lb_kind DR, NAT or TUN");
      }
      if (!r.method.crossesFamilies()
          && Addresses.width(r.key.address()) != Addresses.width(key.address())) {
        return unsupported(
            key,
            "the server " + r.key + " is of another address family than the service",
            "use a server of the same family, or lb_kind TUN or FNAT (" + FullNat.CAVEAT + ")");
      }
    }
    return Optional.empty();
  }

  private static Optional<Unsupported> unsupported(
      VirtualServer.Key key, String reason, String remedy) {
    return Optional.of(new Unsupported(key, reason, remedy));
  }
}
