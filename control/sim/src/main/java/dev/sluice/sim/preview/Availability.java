package dev.sluice.sim.preview;

import dev.sluice.announce.RouteClass;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.director.peer.TableDigest;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.sim.preview.Outcome.Finding;
import dev.sluice.sim.preview.Outcome.Period;
import dev.sluice.sim.preview.Outcome.Share;
import dev.sluice.sim.preview.Outcome.Spread;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Routers;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Follows the clients of one address, and holds them against the rule: while a director could serve
 * them, they are served, but for the {@link Delays}.
 */
final class Availability {
  private final InetAddress address;
  private final FabricRun run;
  private final List<Period> periods = new ArrayList<>();
  private final List<Finding> findings = new ArrayList<>();
  private Spread spread = new Spread(List.of(), /* possible= */ false, /* skewed= */ false);
  private long since;

  /** From when it is against the rule that things are as they are. */
  private long overdue = Time.NEVER;

  private String cause = "";

  Availability(InetAddress address, FabricRun run) {
    this.address = address;
    this.run = run;
  }

  InetAddress address() {
    return address;
  }

  List<Period> periods() {
    return periods;
  }

  List<Finding> findings() {
    return findings;
  }

  /** Takes how things are from now on. */
  void look() {
    close(run.now());
    Map<String, List<Node>> sites = new LinkedHashMap<>();
    List<Share> shares = new ArrayList<>();
    List<Node> inVain = new ArrayList<>();
    for (Routers.Share share : run.world.routers().shares(address)) {
      Node d = run.node(share.director());
      sites.computeIfAbsent(d.spec.site(), _ -> new ArrayList<>()).add(d);
      boolean served = d.serves(address);
      shares.add(new Share(d.name(), share.of(), share.part(), served));
      if (!served) {
        inVain.add(d);
      }
    }
    List<Node> able = run.nodes.stream().filter(d -> d.could(address)).toList();
    spread = new Spread(shares, !able.isEmpty(), sites.values().stream().anyMatch(this::skewed));
    overdue = Time.NEVER;
    if (!able.isEmpty() && (shares.isEmpty() || !inVain.isEmpty())) {
      blame(able, inVain, shares.isEmpty() ? RouteClass.UP : shares.getFirst().of());
    }
  }

  private boolean skewed(Collection<Node> site) {
    return site.stream()
            .filter(d -> d.serves(address))
            .map(d -> maglevDigests(d.table(address)))
            .distinct()
            .count()
        > 1;
  }

  /** What peers compare of these services: equal where {@code maglev} chooses alike. */
  private static Set<Long> maglevDigests(List<ServiceTable.Service> services) {
    return services.stream()
        .filter(s -> s.scheduler().equals(SchedulerKind.MAGLEV.label()))
        .map(s -> TableDigest.ofChoice(s) + s.key().toString().hashCode())
        .collect(Collectors.toSet());
  }

  private void blame(List<Node> able, List<Node> inVain, RouteClass routed) {
    Node first = able.stream().min(Comparator.comparingLong(Node::dueAt)).orElseThrow();
    overdue = first.dueAt();
    cause = first.name() + " could serve, and does not announce it";
    inVain.stream()
        .min(Comparator.comparingLong(d -> d.excusedUntil(routed)))
        .ifPresent(d -> {
          overdue = Math.max(overdue, d.excusedUntil(routed));
          cause =
              "%s could serve, but %s announces it as %s and %s"
                  .formatted(first.name(), d.name(), RouteClass.word(routed), whyInVain(d));
        });
  }

  private String whyInVain(Node d) {
    InetAddress server =
        d.table(address).stream()
            .flatMap(service -> service.reals().stream())
            .filter(real -> real.weight() > 0)
            .map(ServiceTable.Real::key)
            .map(ServiceTable.RealKey::address)
            .findFirst()
            .orElse(null);
    if (server == null) {
      return "has no server";
    }
    List<RealServer> written =
        d.spec
            .file()
            .pools(address)
            .flatMap(pool -> pool.realServers().stream())
            .filter(real -> real.address().equals(server))
            .toList();
    String name = run.fabric.servers().get(server);
    if (written.isEmpty()) {
      return "does not reach the sorry server " + name + ", which has no health check";
    }
    return written.stream().anyMatch(r -> r.healthChecks().isEmpty() && r.bfdChecks().isEmpty())
        ? "does not reach " + name + ", which has no check"
        : "sends clients to " + name + ", which it does not reach";
  }

  /** Enters the time since the last look. */
  void close(long until) {
    if (until == since) {
      return;
    }
    boolean same = !periods.isEmpty() && periods.getLast().spread().equals(spread);
    long from = same ? periods.removeLast().from() : since;
    periods.add(new Period(from, until, spread));
    if (overdue < until) {
      long begins = Math.max(overdue, since);
      Finding last = findings.isEmpty() ? null : findings.getLast();
      if (last != null
          && last.until() == begins
          && last.nobody() == spread.nobody()
          && last.cause().equals(cause)) {
        begins = findings.removeLast().from();
      }
      findings.add(new Finding(address, begins, until, spread.nobody(), cause));
    }
    since = until;
  }
}
