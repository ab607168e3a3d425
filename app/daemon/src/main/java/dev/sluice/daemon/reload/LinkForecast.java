package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Links;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.track.FileNumber;
import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.Trackers;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Works out the {@link Links} of this director from what its instances and trackers are now. */
final class LinkForecast {
  private final Configuration running;
  private final Configuration next;
  private final Map<String, VrrpSnapshot.Instance> live = new HashMap<>();
  private final Map<Key, TrackerReading> readings = new HashMap<>();

  private record Key(EffectivePriority.Source source, String name) {}

  LinkForecast(Configuration running, Configuration next, List<VrrpSnapshot.Instance> instances) {
    this.running = running;
    this.next = next;
    for (VrrpSnapshot.Instance instance : instances) {
      live.put(instance.name(), instance);
      instance.trackers().forEach(t -> readings.put(new Key(t.source(), t.name()), t.reading()));
    }
  }

  /** The links of a machine with these addresses. */
  Links links(List<InetAddress> own) {
    List<Links.Router> before = new ArrayList<>();
    List<InstanceIdentity.Known> known = new ArrayList<>();
    Set<InetAddress> virtual = new HashSet<>();
    for (VrrpInstance config : running.vrrpInstances()) {
      VrrpSnapshot.Instance now = live.get(config.name());
      if (now != null) {
        known.add(new InstanceIdentity.Known(config, now.source()));
        now.addresses().forEach(address -> virtual.add(address.address()));
        if (now.state() == VrrpState.MASTER || now.state() == VrrpState.BACKUP) {
          before.add(router(config, now, now.effectivePriority()));
        }
      }
    }
    Map<String, VrrpSnapshot.Instance> goOn = new HashMap<>();
    InstanceIdentity.survivors(known, next.vrrpInstances())
        .forEach((name, nextName) -> goOn.put(nextName, live.get(name)));
    ConnectionSync sync = next.connectionSync();
    return new Links(
        own.stream().filter(a -> !virtual.contains(a)).map(Addresses::text).toList(),
        before,
        next.vrrpInstances().stream().flatMap(i -> after(i, goOn.get(i.name())).stream()).toList(),
        sync == null ? 0 : sync.port(),
        sync == null ? List.of() : sync.peers().stream().map(Addresses::text).toList());
  }

  /** Empty: it would be in FAULT. */
  private Optional<Links.Router> after(VrrpInstance config, VrrpSnapshot.@Nullable Instance now) {
    if (now != null
        && now.state() == VrrpState.FAULT
        && now.trackers().stream().noneMatch(VrrpSnapshot.Tracker::fault)) {
      return Optional.empty();
    }
    VrrpSyncGroup group =
        next.syncGroups().stream()
            .filter(one -> one.members().contains(config.name()))
            .findFirst()
            .orElse(null);
    var priority = EffectivePriority.of(config.election().priority());
    for (Tracked tracked : Trackers.of(config, group)) {
      Trackers.Verdict verdict = Trackers.judge(tracked, reading(tracked));
      if (verdict.fault() != null) {
        return Optional.empty();
      }
      priority = priority.with(tracked.source(), tracked.name(), verdict.term());
    }
    return Optional.of(router(config, now, priority.value()));
  }

  private TrackerReading reading(Tracked tracked) {
    if (tracked.source() == EffectivePriority.Source.FILE) {
      return next.trackers().files().stream()
          .filter(file -> file.name().equals(tracked.name()))
          .<TrackerReading>map(file -> new TrackerReading.Amount(number(file)))
          .findFirst()
          .orElse(new TrackerReading.Unknown());
    }
    var key = new Key(tracked.source(), tracked.name());
    return switch (readings.getOrDefault(key, new TrackerReading.Pending())) {
      case TrackerReading.Up up -> up;
      case TrackerReading.Down down -> down;
      case TrackerReading.Pending _ ->
          tracked.weight() == 0 ? new TrackerReading.Unknown() : new TrackerReading.Up();
      default -> new TrackerReading.Unknown();
    };
  }

  private static long number(TrackFile file) {
    Path path = Path.of(file.file());
    Integer initial = file.initialValue();
    return initial != null && !Files.exists(path) ? initial : FileNumber.read(path).value();
  }

  /**
   * An instance with this priority.
   *
   * @param now null: it starts anew
   */
  private Links.Router router(
      VrrpInstance config, VrrpSnapshot.@Nullable Instance now, int priority) {
    InetAddress source = config.transport().unicastSource();
    if (source == null && now != null) {
      source = now.source();
    }
    VrrpSnapshot.Instance former = now != null ? now : live.get(config.name());
    Links.Role role = Links.Role.NEW;
    if (now != null) {
      role = now.state() == VrrpState.MASTER ? Links.Role.MASTER : Links.Role.BACKUP;
    }
    return new Links.Router(
        config.name(),
        config.virtualRouterId(),
        config.held().addresses().stream().map(a -> Addresses.text(a.address())).toList(),
        role,
        priority,
        InstanceSettings.of(config, false).preempt() && (former == null || !isHeldBack(former)),
        source == null ? null : Addresses.text(source),
        config.transport().unicastPeers().stream().map(p -> Addresses.text(p.address())).toList(),
        config.unicast() && config.transport().checkUnicastSource());
  }

  /** Whatever keeps it from preempting now is assumed to last. */
  private static boolean isHeldBack(VrrpSnapshot.Instance now) {
    return now.election().standsBackSince() != null
        || (now.state() == VrrpState.BACKUP
            && now.preempt()
            && now.masterPriority() > 0
            && now.effectivePriority() > now.masterPriority());
  }
}
