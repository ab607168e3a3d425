package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.copy.SecondPathRule.Verdict;
import java.net.InetAddress;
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
        all.add(fault(i, abandoned.test(i)));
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
      VrrpSnapshot.SecondPath path = i.adverts().copies().secondPath();
      if (path != null && path.verdict() == Verdict.CONTINUES && i.state() != VrrpState.FAULT) {
        all.add(linkLost(i, path));
      } else if (path != null && path.verdict() == Verdict.LINKED && !path.onlyFrom().isEmpty()) {
        all.add(linkSilent(i, path));
      } else if (!i.adverts().copies().onlyCopiesFrom().isEmpty()) {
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
                list(copies.onlyCopiesFrom()),
                copies.port(),
                i.adverts().unicast() ? "" : " or multicast"));
  }

  private static Problem linkLost(VrrpSnapshot.Instance i, VrrpSnapshot.SecondPath path) {
    String peers =
        path.answering().isEmpty()
            ? "no other director sends adverts on %s, so the peer is off, is stopped, or has an older version and is in FAULT"
                .formatted(path.device())
            : "the election with %s continues on %s, but a failover would break connections"
                .formatted(list(path.answering()), path.device());
    return onSecondPath(
        i,
        "%s has lost %s, which carries its adverts: %s"
            .formatted(i.name(), i.interfaceName(), peers));
  }

  private static Problem linkSilent(VrrpSnapshot.Instance i, VrrpSnapshot.SecondPath path) {
    return onSecondPath(
        i,
        "%s gets the adverts of %s only as copies on %s: %s has a link, but delivers neither adverts nor their copies"
            .formatted(i.name(), list(path.onlyFrom()), path.device(), i.interfaceName()));
  }

  private static Problem onSecondPath(VrrpSnapshot.Instance i, String summary) {
    return ProblemCode.ADVERTS_FILTERED
        .of(
            Subject.of(Subject.Kind.INSTANCE, i.name()),
            summary,
            "check that the peer has power, and the cable, switch ports and firewalls of "
                + i.interfaceName())
        .with(Severity.WARNING);
  }

  private static String list(List<InetAddress> addresses) {
    return String.join(", ", addresses.stream().map(Addresses::text).toList());
  }

  private static Problem fault(VrrpSnapshot.Instance i, boolean abandoned) {
    Subject subject = Subject.of(Subject.Kind.INSTANCE, i.name());
    String summary =
        i.name()
            + " is "
            + i.state()
            + (i.faults().isEmpty() ? "" : ": " + String.join("; ", i.faults()));
    VrrpSnapshot.SecondPath path = i.adverts().copies().secondPath();
    if (path != null
        && path.verdict() == Verdict.UNPROVEN
        && i.trackers().stream().noneMatch(VrrpSnapshot.Tracker::fault)) {
      // A peer that fell silent together with this link may have lost its power.
      return ProblemCode.INSTANCE_FAULT.of(
          subject,
          "%s; no other master is seen on %s, so the VIPs may have no director, but that network is not known to reach the peer"
              .formatted(summary, path.device()),
          "restore the link of %s; if the peer stays off, write 'interface %s' in the instance, and use that file on the peer before it starts"
              .formatted(i.interfaceName(), path.device()));
    }
    boolean yields = path != null && path.verdict() == Verdict.YIELDS;
    return ProblemCode.INSTANCE_FAULT
        .of(
            subject,
            summary + (yields ? "; another machine has the VIPs" : ""),
            "fix the interface or the tracker; 'sluice why instance " + i.name() + "' has details")
        .criticalIf(abandoned && !yields);
  }
}
