package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the problems of the VRRP instances from a snapshot: instances in FAULT, VIPs that could
 * not be added, adverts that a firewall filters, failed trackers and missing routes. {@link
 * StatusReports} calls it.
 */
final class VrrpProblems {
  /**
   * The time within which connection sync notices a dead link. A fault and the loss of a peer that
   * are this close together probably have the same cause.
   */
  private static final Duration SAME_CAUSE = Duration.ofSeconds(15);

  private VrrpProblems() {}

  /**
   * Returns the problems in a VRRP snapshot.
   *
   * @param abandoned tests whether no other director can take over the addresses of an instance
   */
  static List<Problem> of(VrrpSnapshot states, Predicate<VrrpSnapshot.Instance> abandoned) {
    List<Problem> all = new ArrayList<>();
    for (VrrpSnapshot.Instance i : states.instances()) {
      if (i.state() == VrrpState.FAULT) {
        all.add(fault(i).criticalIf(abandoned.test(i)));
      }
      Stream.concat(i.addresses().stream(), i.excluded().stream())
          .filter(a -> i.state() == VrrpState.MASTER && !a.present() && !a.failure().isEmpty())
          .map(a ->
              ProblemCode.ADDRESS_NOT_ADDED.of(
                  Subject.address(a.address()),
                  i.name()
                      + " is MASTER without "
                      + Addresses.text(a.address())
                      + ": "
                      + a.failure()))
          .forEach(all::add);
      if (!i.adverts().copies().onlyCopiesFrom().isEmpty()) {
        all.add(filtered(i));
      }
    }
    all.addAll(TrackerProblems.of(states.instances()));
    for (VrrpSnapshot.MissingObject missing : states.missing()) {
      all.add(
          ProblemCode.ROUTE_MISSING.of(
              Subject.of(Subject.Kind.SETTING, missing.object()), missing.message()));
    }
    return all;
  }

  /**
   * Returns whether every peer of a virtual router that is in FAULT here is also in FAULT, or gone.
   */
  static boolean isAbandoned(
      DirectorSummary.Router local, Instant since, List<SyncSnapshot.Peer> peers) {
    Set<Boolean> unable = new HashSet<>();
    for (SyncSnapshot.Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      if (summary == null) {
        unable.add(isGone(peer.absence(), since));
      } else {
        summary.routers().stream()
            .filter(local::isSameVirtualRouter)
            .forEach(r -> unable.add(r.state() == DirectorSummary.State.FAULT));
      }
    }
    return unable.equals(Set.of(true));
  }

  /**
   * Returns whether an absent peer is really gone. A peer that fell silent at the same time as our
   * fault began is probably MASTER behind our dead link.
   */
  static boolean isGone(SyncSnapshot.@Nullable Absence absence, Instant fault) {
    return absence != null
        && !absence.refused()
        && Duration.between(fault, absence.since()).abs().compareTo(SAME_CAUSE) > 0;
  }

  private static Problem filtered(VrrpSnapshot.Instance i) {
    VrrpSnapshot.Copies copies = i.adverts().copies();
    return ProblemCode.ADVERTS_FILTERED.of(
        Subject.of(Subject.Kind.INSTANCE, i.name()),
        "%s gets the adverts of %s only as copies on UDP port %d: probably a firewall or the network drops IP protocol 112 (VRRP)%s"
            .formatted(
                i.name(),
                String.join(", ", copies.onlyCopiesFrom().stream().map(Addresses::text).toList()),
                copies.port(),
                i.adverts().unicast() ? "" : " or multicast"));
  }

  private static Problem fault(VrrpSnapshot.Instance i) {
    return ProblemCode.INSTANCE_FAULT.of(
        Subject.of(Subject.Kind.INSTANCE, i.name()),
        i.name()
            + " is "
            + i.state()
            + (i.faults().isEmpty() ? "" : ": " + String.join("; ", i.faults())),
        "fix the interface or the tracker; 'sluice why instance " + i.name() + "' has details");
  }
}
