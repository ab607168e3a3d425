package dev.sluice.director.handover;

import dev.sluice.api.problem.Subject;
import dev.sluice.director.election.Instances;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Clients that a peer serves, and that this director would take without an order.
 *
 * @param group the instances that would preempt; null: the one address would be announced
 */
record Claim(MoveRule rule, InetAddress peer, Set<InetAddress> addresses, @Nullable Group group) {
  /** All claims of this director. */
  static List<Claim> all(Situation now) {
    List<Claim> all = new ArrayList<>();
    Instances instances = now.instances();
    if (instances.all().stream().anyMatch(instances::wouldPreempt)) {
      for (Group group : now.groups()) {
        boolean lowered = group.members().stream().anyMatch(instances.masters()::isLowered);
        // RELIEVE can only stop a director that fails to forward; no other waits for an answer.
        boolean untested =
            lowered
                && Collections.disjoint(group.addresses(), now.readiness().unforwarded().keySet());
        if (!group.hasOwner() && !untested) {
          MoveRule rule = lowered ? MoveRule.RELIEVE : MoveRule.PREEMPT;
          group.members().stream()
              .filter(instances::wouldPreempt)
              .flatMap(member -> Stream.ofNullable(instances.masters().peerOf(member)))
              .findFirst()
              .ifPresent(master -> all.add(new Claim(rule, master, group.addresses(), group)));
        }
      }
    }
    for (InetAddress address : now.announcements().pending()) {
      now.peersThat(peer -> peer.health() != null && peer.announced().contains(address))
          .forEach(peer -> all.add(new Claim(MoveRule.ANNOUNCE, peer, Set.of(address), null)));
    }
    return all;
  }

  InetAddress address() {
    return addresses.iterator().next();
  }

  Subject subject() {
    return group == null
        ? Subject.address(address())
        : Subject.of(Subject.Kind.INSTANCE, group.first().name());
  }

  Objections objections(Inquiry inquiry, Peer holder) {
    return rule.objections(
        group == null
            ? inquiry.compare(holder, null, addresses)
            : inquiry.compare(holder, null, group));
  }
}
