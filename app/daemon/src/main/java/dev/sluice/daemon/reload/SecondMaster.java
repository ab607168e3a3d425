package dev.sluice.daemon.reload;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a file after which a director of the cluster would get no unicast adverts, and so become
 * a second master. It asks the network, and only if an instance gets a new source or loses a peer.
 */
final class SecondMaster {
  private SecondMaster() {}

  /** What the network says. Each call may take some seconds. */
  interface Network {
    /** The instances of those directors that answer on the sync port of a configuration. */
    Map<InetAddress, List<Router>> routers(Configuration of, List<InetAddress> directors);

    /** Which of these directors answers ARP for an address of the instance. */
    Optional<InetAddress> holder(VrrpInstance instance, List<InetAddress> directors);

    /**
     * Whether no advert, and no copy of one, arrives at the source of an instance in the time that
     * it would wait.
     */
    boolean isSilent(Configuration of, VrrpInstance instance);
  }

  /** Why {@code next} must not replace the running configuration yet; null: it may. */
  static @Nullable Diagnosis refusal(Configuration running, Configuration next, Network network) {
    Diagnosis own = next.cluster() == null ? null : unaddressed(running, next, network);
    return own != null || running.cluster() == null ? own : abandoned(running, next, network);
  }

  private static @Nullable Diagnosis unaddressed(
      Configuration running, Configuration next, Network network) {
    List<VrrpInstance> fresh =
        next.vrrpInstances().stream()
            .filter(is -> is.unicast() && source(is) != null)
            .filter(is ->
                running.vrrpInstances().stream()
                    .noneMatch(was ->
                        router(was).isSame(router(is))
                            && (source(was) == null || Objects.equals(source(was), source(is)))))
            .toList();
    if (fresh.isEmpty()) {
      return null;
    }
    Map<InetAddress, List<Router>> told =
        network.routers(next, fresh.stream().flatMap(i -> peers(i).stream()).distinct().toList());
    // A new director may not have passed the others' firewalls yet. Clouds answer ARP for all.
    boolean mayProbe = next.floatingAddresses().isEmpty();
    for (VrrpInstance instance : fresh) {
      List<InetAddress> mute = peers(instance).stream().filter(p -> !told.containsKey(p)).toList();
      Optional<InetAddress> master =
          peers(instance).stream().filter(p -> is(told, p, instance, State.MASTER)).findFirst();
      if (master.isEmpty()
          && running.vrrpInstances().stream().anyMatch(was -> router(was).isSame(router(instance)))
          && peers(instance).stream().anyMatch(p -> is(told, p, instance, State.BACKUP))) {
        return new Diagnosis(
            "vrrp_instance "
                + instance.name()
                + " would restart with another source address, and a backup would become a second master",
            "run 'sluice drain director' here, and then use 'sluice apply --all'");
      }
      if (master.isEmpty() && mayProbe && !mute.isEmpty()) {
        // Each probe takes its time, and one instance shows whether this director is known.
        mayProbe = false;
        master = network.holder(instance, mute);
      }
      if (master.isPresent() && network.isSilent(next, instance)) {
        return new Diagnosis(
            "%s gets no adverts from %s, the master of vrrp_instance %s, and would become a second master"
                .formatted(
                    Addresses.text(Objects.requireNonNull(source(instance))),
                    name(next, master.get()),
                    instance.name()),
            "apply the file on the other directors first, as 'sluice apply --all' does, and let"
                + " IP protocol 112 pass the firewalls");
      }
    }
    return null;
  }

  private static @Nullable Diagnosis abandoned(
      Configuration running, Configuration next, Network network) {
    List<InetAddress> dropped =
        running.vrrpInstances().stream()
            .flatMap(was -> dropped(was, next).stream())
            .distinct()
            .toList();
    if (dropped.isEmpty()) {
      return null;
    }
    Map<InetAddress, List<Router>> told = network.routers(running, dropped);
    for (VrrpInstance was : running.vrrpInstances()) {
      for (InetAddress peer : dropped(was, next)) {
        if (is(told, peer, was, State.BACKUP) || is(told, peer, was, State.MASTER)) {
          return new Diagnosis(
              name(running, peer) + " would get no more adverts and become a second master",
              "to remove it, run 'systemctl disable --now sluice' there first; to change its"
                  + " address, use 'sluice apply --all', or first remove the old one there");
        }
      }
    }
    return null;
  }

  /** The peers that an instance loses. Without any it sends to everybody. */
  private static List<InetAddress> dropped(VrrpInstance was, Configuration next) {
    return next.vrrpInstances().stream()
        .filter(is -> router(is).isSame(router(was)))
        .filter(is -> is.unicast() || next.cluster() != null)
        .flatMap(is -> peers(was).stream().filter(peer -> !peers(is).contains(peer)))
        .toList();
  }

  private static boolean is(
      Map<InetAddress, List<Router>> told, InetAddress peer, VrrpInstance instance, State state) {
    return told.getOrDefault(peer, List.of()).stream()
        .anyMatch(theirs -> theirs.state() == state && theirs.isSame(router(instance)));
  }

  private static Router router(VrrpInstance of) {
    return new Router(
        of.virtualRouterId(),
        State.INIT,
        0,
        of.held().addresses().stream().map(VirtualAddress::address).toList());
  }

  private static @Nullable InetAddress source(VrrpInstance of) {
    return of.transport().unicastSource();
  }

  private static List<InetAddress> peers(VrrpInstance of) {
    return of.transport().unicastPeers().stream().map(UnicastPeer::address).toList();
  }

  private static String name(Configuration in, InetAddress address) {
    return Objects.requireNonNull(in.cluster()).directors().stream()
        .filter(director -> director.address().equals(address))
        .map(Cluster.Director::toString)
        .findFirst()
        .orElse(Addresses.text(address));
  }
}
