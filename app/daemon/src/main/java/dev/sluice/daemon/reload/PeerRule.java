package dev.sluice.daemon.reload;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.config.diff.VrrpAgreement;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Refuses files that are valid by themselves, but would break the running pair. */
final class PeerRule {
  private PeerRule() {}

  /**
   * Why a file must not replace the running one without {@code --force}; null: it may.
   *
   * @param isOwn whether this machine has an address
   * @param verb {@code reload} or {@code apply}
   */
  static @Nullable Diagnosis refusal(
      Configuration running, Configuration next, Predicate<InetAddress> isOwn, String verb) {
    Map<String, VrrpInstance> before = new HashMap<>();
    running.vrrpInstances().forEach(instance -> before.put(instance.name(), instance));
    for (VrrpInstance instance : next.vrrpInstances()) {
      VrrpInstance old = before.get(instance.name());
      String evidence = foreignLine(old, instance, next, isOwn);
      if (evidence != null) {
        return foreignFile("in vrrp_instance " + instance.name() + ", " + evidence, verb);
      }
    }
    return replacesPeerWithSelf(syncPeers(running), syncPeers(next), isOwn)
        ? foreignFile("connection_sync lists this machine instead of its peer", verb)
        : null;
  }

  /** Why one director of a cluster must not get this file before the others; null: it may. */
  static @Nullable Diagnosis disagreement(Configuration running, Configuration next, String verb) {
    if (!involvesCluster(running, next)) {
      return null;
    }
    // The interface follows the director's address, as when that moves to a bond.
    List<String> settings =
        VrrpAgreement.brokenExceptInterface(running.vrrpInstances(), next.vrrpInstances());
    if (settings.isEmpty()) {
      return null;
    }
    Set<String> lines = new LinkedHashSet<>();
    for (VrrpInstance old : running.vrrpInstances()) {
      next.vrrpInstances().stream()
          .filter(instance -> instance.name().equals(old.name()))
          .forEach(instance -> lines.addAll(linesThatKeep(old, instance)));
    }
    return new Diagnosis(
        "all directors must agree on " + String.join(", ", settings) + ", or two become master",
        (lines.isEmpty() ? "" : "add " + String.join(" and ", lines) + " to the instance; or ")
            + "stop sluice on the directors that still differ, use "
            + ReloadAnswer.forceCommand(verb)
            + " here, and start them with the new file");
  }

  private static Diagnosis foreignFile(String evidence, String verb) {
    return new Diagnosis(
        "this looks like another director's file: " + evidence,
        "use this machine's file, or one file with a cluster block; if it is intended, "
            + ReloadAnswer.forceCommand(verb));
  }

  private static @Nullable String foreignLine(
      @Nullable VrrpInstance old,
      VrrpInstance instance,
      Configuration next,
      Predicate<InetAddress> isOwn) {
    if (old != null && old.transport().equals(instance.transport())) {
      return null;
    }
    List<InetAddress> oldPeers = old == null ? List.of() : peers(old);
    InetAddress source = source(instance);
    if (source == null) {
      return replacesPeerWithSelf(oldPeers, peers(instance), isOwn)
          ? "unicast_peer lists this machine instead of its peer"
          : null;
    }
    if (isOwn.test(source)
        || next.statics().addresses().stream().anyMatch(a -> a.address().equals(source))) {
      return null;
    }
    // Without one of these signs, it may be an address that this machine is about to get.
    boolean swapped =
        instance.unicast()
            ? oldPeers.contains(source) || peers(instance).stream().anyMatch(isOwn)
            : old != null && Stream.ofNullable(source(old)).anyMatch(isOwn);
    return swapped
        ? "the source address " + Addresses.text(source) + " is not on this machine"
        : null;
  }

  /** A list of all directors, this one included, is common and works. */
  private static boolean replacesPeerWithSelf(
      List<InetAddress> before, List<InetAddress> after, Predicate<InetAddress> isOwn) {
    return after.stream().filter(peer -> !before.contains(peer)).anyMatch(isOwn)
        && (!after.containsAll(before) || after.stream().allMatch(isOwn));
  }

  /**
   * Files without the block reload as in keepalived, and a lone director has nobody to agree with.
   */
  private static boolean involvesCluster(Configuration running, Configuration next) {
    List<Cluster> blocks =
        Stream.concat(Stream.ofNullable(running.cluster()), Stream.ofNullable(next.cluster()))
            .toList();
    return !blocks.isEmpty() && blocks.stream().allMatch(block -> block.election().size() > 1);
  }

  private static List<String> linesThatKeep(VrrpInstance old, VrrpInstance next) {
    List<String> lines = new ArrayList<>();
    if (old.adverts().version() != next.adverts().version()) {
      lines.add("'version " + old.adverts().version() + "'");
    }
    if (old.unicast() != next.unicast()) {
      lines.add(
          old.unicast()
              ? "unicast_peer"
              : "'mcast_dst_ip " + Addresses.text(old.transport().multicastGroup()) + "'");
    }
    return lines;
  }

  private static @Nullable InetAddress source(VrrpInstance instance) {
    InetAddress unicast = instance.transport().unicastSource();
    return unicast != null ? unicast : instance.transport().multicastSource();
  }

  private static List<InetAddress> peers(VrrpInstance instance) {
    return instance.transport().unicastPeers().stream().map(UnicastPeer::address).toList();
  }

  private static List<InetAddress> syncPeers(Configuration configuration) {
    ConnectionSync sync = configuration.connectionSync();
    return sync == null ? List.of() : sync.peers();
  }
}
