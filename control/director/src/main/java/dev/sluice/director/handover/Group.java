package dev.sluice.director.handover;

import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.director.cluster.Routers;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** VRRP instances that move together: a sync group, or one alone. */
record Group(List<Instance> members) {

  /** All instances, by what moves together. */
  static List<Group> of(List<Instance> all) {
    record Name(@Nullable String group, @Nullable String instance) {}
    Map<Name, List<Instance>> groups = new LinkedHashMap<>();
    for (Instance one : all) {
      var name = new Name(one.group(), one.group() == null ? one.name() : null);
      groups.computeIfAbsent(name, _ -> new ArrayList<>()).add(one);
    }
    return groups.values().stream().map(Group::new).toList();
  }

  /** Whether it has this name, or a member has. */
  boolean isNamed(String name) {
    return members.stream().anyMatch(i -> i.name().equals(name) || name.equals(i.group()));
  }

  /**
   * The same instances in later states; a reload may have renamed or removed them.
   *
   * @param now all instances, from {@link #byRouterId}
   */
  Group in(Map<Integer, List<Instance>> now) {
    return new Group(
        members.stream()
            .flatMap(was -> find(was, now.getOrDefault(was.virtualRouterId(), List.of())).stream())
            .toList());
  }

  static Map<Integer, List<Instance>> byRouterId(List<Instance> all) {
    return all.stream().collect(Collectors.groupingBy(Instance::virtualRouterId));
  }

  private static Optional<Instance> find(Instance was, List<Instance> candidates) {
    return candidates.stream()
        .filter(is -> is.interfaceName().equals(was.interfaceName()))
        .filter(is -> !Collections.disjoint(is.addresses(), was.addresses()))
        // Those of two VRFs may differ only by name.
        .min(Comparator.comparing(is -> !is.name().equals(was.name())))
        .or(() -> candidates.stream().filter(is -> is.name().equals(was.name())).findFirst());
  }

  Instance first() {
    return members.getFirst();
  }

  List<String> names() {
    return members.stream().map(Instance::name).toList();
  }

  Set<InetAddress> addresses() {
    return members.stream()
        .flatMap(i -> Stream.concat(i.addresses().stream(), i.excluded().stream()))
        .collect(Collectors.toSet());
  }

  List<DirectorSummary.Router> routers() {
    return members.stream().map(Routers::of).toList();
  }

  /** The advertised addresses that a peer's instances are known not to have. */
  Set<InetAddress> lackingAt(DirectorSummary peer) {
    List<DirectorSummary.Router> theirs = peer.routers();
    Set<InetAddress> lacking = new HashSet<>();
    for (Instance member : members) {
      // A longer list of addresses is cut off.
      if (theirs.stream()
          .filter(Routers.of(member)::isSame)
          .anyMatch(there -> there.addresses().size() < DirectorSummary.MOST_ADDRESSES)) {
        lacking.addAll(member.addresses());
      }
    }
    theirs.forEach(router -> router.addresses().forEach(lacking::remove));
    return lacking;
  }

  /** The addresses that a peer serves by its instances of these, and that none of ours has. */
  Set<InetAddress> onlyAt(DirectorSummary peer, List<Instance> all) {
    Set<InetAddress> own = addresses();
    return among(peer.routers()).stream()
        .filter(theirs -> theirs.state() == DirectorSummary.State.MASTER)
        .flatMap(theirs -> theirs.addresses().stream())
        .filter(address -> !own.contains(address) && !new Group(all).addresses().contains(address))
        .collect(Collectors.toSet());
  }

  /** Those of a director's instances that are the same virtual routers as these. */
  List<DirectorSummary.Router> among(List<DirectorSummary.Router> all) {
    List<DirectorSummary.Router> ours = routers();
    return all.stream().filter(one -> ours.stream().anyMatch(one::isSame)).toList();
  }

  /** Whether a peer reports itself as their MASTER. */
  boolean isMasteredBy(Peer peer) {
    DirectorSummary.Router ours = Routers.of(first());
    return peer.summary() != null
        && peer.summary().routers().stream()
            .anyMatch(its -> its.state() == DirectorSummary.State.MASTER && ours.isSame(its));
  }

  boolean outranksMaster() {
    return members.stream()
        .allMatch(i -> i.state() == VrrpState.BACKUP && i.priority() > i.masterPriority());
  }

  /** The address owner has to preempt and to stay MASTER (RFC 9568 6.1, 6.4.1). */
  boolean hasOwner() {
    return members.stream().anyMatch(i -> i.priority() == 255);
  }

  boolean hasMaster() {
    return members.stream().anyMatch(i -> i.state() == VrrpState.MASTER);
  }

  /** How often its members have become MASTER. */
  long terms() {
    long sum = 0;
    for (Instance member : members) {
      sum += member.terms();
    }
    return sum;
  }

  boolean standsBack() {
    return members.stream().anyMatch(i -> i.standsBackSince() != null);
  }

  boolean isOffering() {
    return members.stream().anyMatch(Instance::offering);
  }

  /** The router that has the addresses; null: it is not known. */
  @Nullable String master() {
    InetAddress master = first().master();
    return master == null ? null : Addresses.text(master);
  }

  /** An answer in which nothing has moved. */
  SwitchoverAnswer answer(MoveResult result, @Nullable String reason) {
    return new SwitchoverAnswer(result, names(), master(), null, reason);
  }
}
