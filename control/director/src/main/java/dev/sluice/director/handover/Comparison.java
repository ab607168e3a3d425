package dev.sluice.director.handover;

import dev.sluice.api.rollout.KnownRevisions.OfDirector;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.election.Masters;
import dev.sluice.director.handover.Difference.Kind;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.sync.ServiceHealth.Service;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How clients would fare if they moved from one director to another. Services and servers are
 * compared as sets, and a fault that both share is no difference. Pure.
 *
 * @param differences the losses and the unknowns
 * @param gains for each service that works only at the successor, what the other director lacks;
 *     and a newer revision
 */
record Comparison(List<Difference> differences, Set<Kind> gains) {

  static Comparison of(Standing from, Standing to, NameLookup names) {
    List<Difference> all = new ArrayList<>();
    Set<Kind> gains = EnumSet.noneOf(Kind.class);
    Map<VirtualServer.Key, Service> old = from.services();
    Map<VirtualServer.Key, Service> next = to.services();
    if (old != null && next != null) {
      for (Service service : old.values()) {
        all.addAll(ServiceComparison.of(service, from, to, names));
      }
      next.values().stream()
          .filter(service -> Standing.works(service) && Standing.isProven(service))
          .flatMap(service -> Stream.ofNullable(lack(old.get(service.key()))))
          .forEach(gains::add);
      if (old.values().stream().anyMatch(Standing::works)
          && next.values().stream().noneMatch(Standing::works)) {
        all.add(new Difference(Kind.EVERYTHING, to.name() + " has no working service"));
      }
    } else if (from.awaited() || (to.awaited() && old != null && !old.isEmpty())) {
      String name = from.awaited() ? from.name() : to.name();
      String text = name + " did not report the health of its services in time";
      all.add(new Difference(Kind.NO_REPORT, text, ""));
    }
    OfDirector ours = from.files();
    OfDirector theirs = to.files();
    if (ours != null && theirs != null && theirs.revision().lacks(ours.revision())) {
      String text = to.name() + " has missed revision " + ours.revision().number() + " of the file";
      String remedy = ": run '" + ours.command() + "' on " + theirs.director().name();
      all.add(new Difference(Kind.REVISION, text, remedy));
    } else if (ours != null && theirs != null && ours.revision().lacks(theirs.revision())) {
      gains.add(Kind.REVISION);
    }
    if (to.shortfall() != null) {
      all.add(new Difference(Kind.CONNECTIONS, to.name() + " " + to.shortfall()));
    }
    if (to.election().immovable() != null) {
      all.add(new Difference(Kind.FLOATING, to.election().immovable()));
    }
    String program = to.election().programDown();
    if (program != null && from.election().programDown() == null) {
      String text = "the priority of " + to.name() + " shows that " + program + " is down there";
      all.add(new Difference(Kind.PROGRAM, text));
    }
    if (to.election().standby() != null) {
      String remedy = ": " + to.election().undrain();
      Kind kind = to.election().standby();
      String state = kind == Kind.DRAINED ? " is drained" : " is drained after a switchover";
      all.add(new Difference(kind, to.name() + state, remedy));
    }
    if (to.election().routers().stream()
        .anyMatch(router -> Masters.isLowered(router, from.election().routers()))) {
      all.add(new Difference(Kind.LOWERED, "a tracker has lowered the priority of " + to.name()));
    }
    return new Comparison(all, gains);
  }

  /** Why a service does not work; null: it does. */
  private static @Nullable Kind lack(@Nullable Service service) {
    if (service == null) {
      return Kind.SERVICE;
    }
    return !service.forwarded() ? Kind.FORWARDING : service.quorum() ? null : Kind.QUORUM;
  }

  List<Difference> only(List<Kind> kinds) {
    return differences.stream().filter(one -> kinds.contains(one.kind())).toList();
  }
}
