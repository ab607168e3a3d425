package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The problems of VRRP instances, and of what they track and hold. */
final class VrrpProblems {
  private VrrpProblems() {}

  /**
   * The problems in a snapshot.
   *
   * @param abandoned whether no other director can hold the addresses of an instance, by its name
   */
  static List<Problem> of(VrrpSnapshot states, Predicate<String> abandoned) {
    List<Problem> all = new ArrayList<>();
    for (VrrpSnapshot.Instance i : states.instances()) {
      if (!i.faults().isEmpty()) {
        all.add(fault(i).criticalIf(i.state() == VrrpState.FAULT && abandoned.test(i.name())));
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
    }
    for (VrrpSnapshot.Missing missing : states.missing()) {
      all.add(
          ProblemCode.ROUTE_MISSING.of(
              Subject.of(Subject.Kind.SETTING, missing.object()), missing.sentence()));
    }
    return all;
  }

  /** Whether the peers report FAULT for a router, too. One that is silent may be its master. */
  static boolean isInFaultAtPeers(DirectorSummary.Router ours, List<SyncSnapshot.Peer> peers) {
    Set<DirectorSummary.State> states = new HashSet<>();
    for (SyncSnapshot.Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      if (summary == null) {
        return false;
      }
      summary.routers().stream().filter(ours::isSame).forEach(r -> states.add(r.state()));
    }
    return states.equals(Set.of(DirectorSummary.State.FAULT));
  }

  private static Problem fault(VrrpSnapshot.Instance i) {
    return ProblemCode.INSTANCE_FAULT.of(
        Subject.of(Subject.Kind.INSTANCE, i.name()),
        i.name() + " is " + i.state() + ": " + String.join("; ", i.faults()),
        "fix the interface or the tracker; 'sluice why instance " + i.name() + "' has details");
  }
}
