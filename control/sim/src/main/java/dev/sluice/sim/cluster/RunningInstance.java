package dev.sluice.sim.cluster;

import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.director.port.Effect;
import dev.sluice.vrrp.PlaneNeed;
import dev.sluice.vrrp.machine.InstanceFacts;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.Trackers;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What VRRP's driver knows of an instance, besides the state of its machine. */
final class RunningInstance {
  final Identity identity;
  VrrpInstance config;
  InstanceSettings settings;
  InstanceFacts facts;
  MachineSpec.Port port;
  List<Tracked> trackers;

  /** Those that it holds as MASTER. */
  List<InetAddress> addresses;

  /** Null: it does not need the plane. */
  @Nullable PlaneNeed need;

  @Nullable Instant toldToLeave;

  /** Whether another router was ever heard: only then its addresses have a lease. */
  boolean heard;

  /** Until when it keeps the addresses of a killed daemon; on the machine's clock. */
  long adoptedUntil = Scheduler.NEVER;

  /** By this a reload recognises an instance; its name does not count. */
  record Identity(int virtualRouterId, boolean ipv6, @Nullable String device, boolean unicast) {
    static Identity of(VrrpInstance config) {
      return new Identity(
          config.virtualRouterId(),
          config.transport().ipv6(),
          config.interfaceName(),
          config.unicast());
    }
  }

  RunningInstance(VrrpInstance config, Effect.ConfigureVrrp all, MachineSpec machine) {
    VrrpSyncGroup group =
        all.configuration().syncGroups().stream()
            .filter(one -> one.members().contains(config.name()))
            .findFirst()
            .orElse(null);
    this.identity = Identity.of(config);
    this.config = config;
    this.settings = InstanceSettings.of(config, group != null);
    this.facts = InstanceFacts.of(config, group == null ? null : group.name());
    this.port = machine.ports().apply(config);
    this.trackers = Trackers.of(config, group);
    this.addresses = Stream.concat(facts.addresses().stream(), facts.excluded().stream()).toList();
    this.need = all.planeNeeds().get(config.name());
    if (need == null
        && group != null
        && group.members().stream().anyMatch(all.planeNeeds()::containsKey)) {
      need = PlaneNeed.SOME_ADDRESSES;
    }
  }

  /** Goes on where the same instance of the last configuration was. */
  void succeed(RunningInstance before) {
    toldToLeave = before.toldToLeave;
    heard = before.heard;
    adoptedUntil = before.adoptedUntil;
  }

  String name() {
    return config.name();
  }

  /** Whether this instance's adverts are addressed to another one. */
  boolean reaches(RunningInstance to) {
    return identity.virtualRouterId == to.identity.virtualRouterId
        && identity.ipv6 == to.identity.ipv6
        && identity.unicast == to.identity.unicast
        && port.link().equals(to.port.link())
        && speaksTo(to.port.source());
  }

  boolean speaksTo(InetAddress neighbour) {
    if (!identity.unicast) {
      return identity.ipv6 == neighbour instanceof Inet6Address;
    }
    for (UnicastPeer peer : config.transport().unicastPeers()) {
      if (peer.address().equals(neighbour)) {
        return true;
      }
    }
    return false;
  }

  /** Why the decoder would drop the adverts of another instance; null: it would not. */
  @Nullable String refusal(RunningInstance from) {
    if (from.settings.version() != settings.version()) {
      return "version " + from.settings.version() + ", expected " + settings.version();
    }
    if (!from.config.adverts().authentication().equals(config.adverts().authentication())) {
      return "its authentication is another one";
    }
    long theirs = from.settings.advertIntervalNanos();
    if (settings.version() == 2 && theirs != settings.advertIntervalNanos()) {
      return "advert interval %d s, expected %d s"
          .formatted(theirs / Scheduler.SECOND, settings.advertIntervalNanos() / Scheduler.SECOND);
    }
    if (!from.addresses.isEmpty()
        && !addresses.isEmpty()
        && Collections.disjoint(from.addresses, addresses)) {
      return "none of its addresses is ours: another group";
    }
    return null;
  }

  /** Whether the end of a BFD session is the end of the master that it is with. */
  boolean goesBy(String session) {
    return config.timing().fastFailover()
        || trackers.stream().anyMatch(t -> t.fused() && t.name().equals(session));
  }

  /** Longer than an undisturbed election takes. */
  long electionNanos() {
    return Scheduler.SECOND
        + VrrpTimers.masterDownNanos(
            settings.version(), 1, settings.advertIntervalNanos(), settings.downTimerAdverts());
  }
}
