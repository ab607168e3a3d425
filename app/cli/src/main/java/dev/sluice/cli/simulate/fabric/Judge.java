package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.RouteClass;
import dev.sluice.cli.simulate.fabric.Outcome.Finding;
import dev.sluice.cli.simulate.fabric.Outcome.Period;
import dev.sluice.cli.simulate.fabric.Outcome.Share;
import dev.sluice.cli.simulate.fabric.Outcome.Spread;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.director.peer.TableDigest;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.scheduler.SchedulerKind;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Follows the clients of one address, and holds them against the rule: while a director could serve
 * them, they are served, but for the {@link Delays}. Routers take the best class there is, and
 * spread clients evenly over the sites that have it, and within a site over its directors.
 */
final class Judge {
  private final InetAddress address;
  private final World world;
  private final List<Period> periods = new ArrayList<>();
  private final List<Finding> findings = new ArrayList<>();
  private Spread spread = new Spread(List.of(), false, false);
  private long since;

  /** From when it is against the rule that things are as they are. */
  private long overdue = Delays.NEVER;

  private String cause = "";

  Judge(InetAddress address, World world) {
    this.address = address;
    this.world = world;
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

  /**
   * The director that the routers send a client to; null: they have no route.
   *
   * @param position the client's hash, from 0 to 1
   */
  @Nullable String director(double position) {
    double upTo = 0;
    for (Share share : spread.shares()) {
      upTo += share.part();
      if (position < upTo) {
        return share.director();
      }
    }
    return null;
  }

  /** Takes how things are from now on. */
  void look() {
    close(world.now());
    RouteClass best =
        world.nodes.stream()
            .map(d -> d.session.route(address))
            .filter(Objects::nonNull)
            .min(Comparator.comparingInt(RouteClass::metric))
            .orElse(RouteClass.UP);
    Map<String, List<Node>> sites = new LinkedHashMap<>();
    for (Node d : world.nodes) {
      if (d.session.route(address) == best) {
        sites.computeIfAbsent(d.spec.site(), _ -> new ArrayList<>()).add(d);
      }
    }
    List<Share> shares = new ArrayList<>();
    List<Node> inVain = new ArrayList<>();
    for (List<Node> site : sites.values()) {
      for (Node d : site) {
        boolean served = d.serves(address);
        shares.add(new Share(d.name(), best, 1.0 / sites.size() / site.size(), served));
        if (!served) {
          inVain.add(d);
        }
      }
    }
    List<Node> able = world.nodes.stream().filter(d -> d.could(address)).toList();
    spread = new Spread(shares, !able.isEmpty(), sites.values().stream().anyMatch(this::skewed));
    overdue = Delays.NEVER;
    if (!able.isEmpty() && (shares.isEmpty() || !inVain.isEmpty())) {
      blame(able, inVain, best);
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
    String name = world.fabric.servers().get(server);
    if (written.isEmpty()) {
      return "does not reach the sorry server " + name + ", which nothing checks";
    }
    return written.stream().anyMatch(r -> r.checkers().isEmpty() && r.bfdChecks().isEmpty())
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
