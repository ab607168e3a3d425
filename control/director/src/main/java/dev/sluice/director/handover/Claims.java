package dev.sluice.director.handover;

import dev.sluice.director.cluster.Routers;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the peers whose clients this director would take. */
final class Claims {
  private static final int OWNER = 255;

  private final Situation now;

  /** By our instance. Remembered while the same router advertises, as sync may break. */
  private Map<String, Master> masters = Map.of();

  private List<Instance> instances = List.of();
  private List<List<Router>> reported = List.of();

  /** The peer behind the adverts from {@code source}, and its priority without a tracker's loss. */
  private record Master(InetAddress peer, InetAddress source, int fullPriority) {}

  Claims(Situation now) {
    this.now = now;
  }

  List<Claim> find() {
    followMasters();
    List<Claim> all = new ArrayList<>();
    if (instances.stream().anyMatch(now.instances()::wouldPreempt)) {
      for (Group group : now.groups()) {
        boolean lowered = group.members().stream().anyMatch(this::hasLoweredMaster);
        // The address owner has to preempt (RFC 9568 6.1).
        if (group.members().stream().noneMatch(member -> member.priority() == OWNER)
            && (!lowered
                || group.addresses().stream()
                    .anyMatch(now.readiness().unforwarded()::containsKey))) {
          group.members().stream()
              .filter(now.instances()::wouldPreempt)
              .flatMap(member -> Stream.ofNullable(masters.get(member.name())))
              .findFirst()
              .ifPresent(master -> all.add(new Claim.Preemption(master.peer, group, lowered)));
        }
      }
    }
    for (InetAddress address : now.announcements().pending()) {
      for (Peer peer : now.peers().all()) {
        if (peer.summary() != null
            && peer.summary().health() != null
            && peer.summary().announced().contains(address)) {
          all.add(new Claim.Announcement(peer.address(), address));
        }
      }
    }
    return all;
  }

  private boolean hasLoweredMaster(Instance instance) {
    Master master = masters.get(instance.name());
    return master != null && now.isLowered(instance, master.fullPriority);
  }

  private void followMasters() {
    List<List<Router>> routers = new ArrayList<>();
    for (Peer peer : now.peers().all()) {
      routers.add(peer.summary() == null ? List.of() : peer.summary().routers());
    }
    if (instances.equals(now.instances().all()) && reported.equals(routers)) {
      return;
    }
    instances = now.instances().all();
    reported = routers;
    Map<String, Master> next = new HashMap<>();
    for (Instance instance : instances) {
      InetAddress source = instance.state() == VrrpState.BACKUP ? instance.master() : null;
      Master master = source == null ? null : master(instance, source);
      if (master != null) {
        next.put(instance.name(), master);
      }
    }
    masters = next;
  }

  private @Nullable Master master(Instance instance, InetAddress source) {
    Master last = masters.get(instance.name());
    Master known = last != null && last.source.equals(source) ? last : null;
    Router ours = Routers.of(instance);
    Master found = known;
    for (Peer peer : now.peers().all()) {
      Router theirs = Group.mastersAt(peer).filter(ours::isSame).findFirst().orElse(null);
      if (theirs != null && Inquiry.health(peer) != null) {
        // An older version does not say, so any drop counts as a tracker's.
        int highest = Math.max(theirs.priority(), known == null ? 0 : known.fullPriority);
        found =
            new Master(
                peer.address(),
                source,
                theirs.fullPriority() != 0 ? theirs.fullPriority() : highest);
        if (peer.address().equals(source)) {
          break;
        }
      }
    }
    return found;
  }

  /** The addresses whose clients go to a peer. */
  Set<InetAddress> servedBy(Peer peer) {
    Set<InetAddress> all = new HashSet<>(Objects.requireNonNull(peer.summary()).announced());
    for (Group group : now.groups()) {
      if (Group.mastersAt(peer).anyMatch(Routers.of(group.first())::isSame)) {
        all.addAll(group.addresses());
      }
    }
    return all;
  }
}
