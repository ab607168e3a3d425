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
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.TrackerRules;
import dev.sluice.vrrp.machine.TrackerSpec;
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

/**
 * Predicts how this director would take part in VRRP and connection sync under a new configuration,
 * the <em>candidate</em>. The result, a {@link Links}, lists each instance's role, effective
 * priority, source address and peers, before and after the change. {@code apply --all}, which
 * installs the candidate on all directors, compares their predictions before it changes any of
 * them.
 *
 * <p>The prediction starts from the current state of the instances and of their trackers, which are
 * the scripts, files and other objects that change a priority. {@link RolloutPreview} creates one
 * forecast per request, on the main thread.
 */
final class VrrpAndSyncForecast {
  private final Configuration running;
  private final Configuration next;
  private final Map<String, VrrpSnapshot.Instance> liveInstances = new HashMap<>();
  private final Map<TrackerKey, TrackerReading> readings = new HashMap<>();

  private record TrackerKey(EffectivePriority.Source source, String name) {}

  VrrpAndSyncForecast(
      Configuration running, Configuration next, List<VrrpSnapshot.Instance> instances) {
    this.running = running;
    this.next = next;
    for (VrrpSnapshot.Instance instance : instances) {
      liveInstances.put(instance.name(), instance);
      instance
          .trackers()
          .forEach(t -> readings.put(new TrackerKey(t.source(), t.name()), t.reading()));
    }
  }

  /**
   * Returns the prediction.
   *
   * @param hostAddresses all addresses of this host; the VIPs among them are omitted from the
   *     result
   */
  Links links(List<InetAddress> hostAddresses) {
    List<Links.Router> before = new ArrayList<>();
    List<InstanceIdentity.Running> known = new ArrayList<>();
    Set<InetAddress> vips = new HashSet<>();
    for (VrrpInstance config : running.vrrpInstances()) {
      VrrpSnapshot.Instance current = liveInstances.get(config.name());
      if (current != null) {
        known.add(new InstanceIdentity.Running(config, current.source()));
        current.addresses().forEach(address -> vips.add(address.address()));
        if (current.state() == VrrpState.MASTER || current.state() == VrrpState.BACKUP) {
          before.add(toRouter(config, current, current.effectivePriority()));
        }
      }
    }
    Map<String, VrrpSnapshot.Instance> survivors = new HashMap<>();
    InstanceIdentity.matchRunningInstances(known, next.vrrpInstances())
        .forEach((name, nextName) -> survivors.put(nextName, liveInstances.get(name)));
    ConnectionSync sync = next.connectionSync();
    return new Links(
        hostAddresses.stream().filter(a -> !vips.contains(a)).map(Addresses::text).toList(),
        before,
        next.vrrpInstances().stream()
            .flatMap(i -> predictRouter(i, survivors.get(i.name())).stream())
            .toList(),
        sync == null ? 0 : sync.port(),
        sync == null ? List.of() : sync.peers().stream().map(Addresses::text).toList());
  }

  /**
   * Predicts an instance under the candidate configuration. Returns empty if the instance would be
   * in FAULT.
   *
   * @param current the running instance that continues under the candidate, or null if the instance
   *     would start from scratch
   */
  private Optional<Links.Router> predictRouter(
      VrrpInstance config, VrrpSnapshot.@Nullable Instance current) {
    if (current != null
        && current.state() == VrrpState.FAULT
        && current.trackers().stream().noneMatch(VrrpSnapshot.Tracker::fault)) {
      return Optional.empty();
    }
    VrrpSyncGroup group =
        next.syncGroups().stream()
            .filter(syncGroup -> syncGroup.members().contains(config.name()))
            .findFirst()
            .orElse(null);
    var priority = EffectivePriority.of(config.election().priority());
    for (TrackerSpec tracked : TrackerRules.trackersOf(config, group)) {
      TrackerRules.Result result = TrackerRules.evaluate(tracked, predictReading(tracked));
      if (result.fault() != null) {
        return Optional.empty();
      }
      priority = priority.with(tracked.source(), tracked.name(), result.term());
    }
    return Optional.of(toRouter(config, current, priority.value()));
  }

  private TrackerReading predictReading(TrackerSpec tracked) {
    if (tracked.source() == EffectivePriority.Source.FILE) {
      return next.trackers().files().stream()
          .filter(file -> file.name().equals(tracked.name()))
          .<TrackerReading>map(file -> new TrackerReading.FileValue(trackedFileValue(file)))
          .findFirst()
          .orElse(new TrackerReading.Unknown());
    }
    var key = new TrackerKey(tracked.source(), tracked.name());
    return switch (readings.getOrDefault(key, new TrackerReading.Pending())) {
      case TrackerReading.Up up -> up;
      case TrackerReading.Down down -> down;
      case TrackerReading.Pending _ ->
          tracked.weight() == 0 ? new TrackerReading.Unknown() : new TrackerReading.Up();
      default -> new TrackerReading.Unknown();
    };
  }

  private static long trackedFileValue(TrackFile file) {
    Path path = Path.of(file.file());
    Integer initial = file.initialValue();
    return initial != null && !Files.exists(path) ? initial : FileNumber.read(path).value();
  }

  /**
   * Describes an instance that has the given effective priority.
   *
   * @param current the running instance, or null if the instance would start from scratch
   */
  private Links.Router toRouter(
      VrrpInstance config, VrrpSnapshot.@Nullable Instance current, int priority) {
    InetAddress source = config.transport().unicastSource();
    if (source == null && current != null) {
      source = current.source();
    }
    VrrpSnapshot.Instance former = current != null ? current : liveInstances.get(config.name());
    Links.Role role = Links.Role.NEW;
    if (current != null) {
      role = current.state() == VrrpState.MASTER ? Links.Role.MASTER : Links.Role.BACKUP;
    }
    return new Links.Router(
        config.name(),
        config.virtualRouterId(),
        config.held().addresses().stream().map(a -> Addresses.text(a.address())).toList(),
        role,
        priority,
        InstanceSettings.of(config, false).preempt()
            && (former == null || !isPreemptionBlocked(former)),
        source == null ? null : Addresses.text(source),
        config.transport().unicastPeers().stream().map(p -> Addresses.text(p.address())).toList(),
        config.unicast() && config.transport().checkUnicastSource());
  }

  /**
   * Returns whether an instance is on standby (an operator has moved its VIPs away), or remains a
   * backup although it preempts and outranks the master. Whatever prevents the preemption is
   * assumed to continue after the change.
   */
  private static boolean isPreemptionBlocked(VrrpSnapshot.Instance current) {
    return current.election().standbySince() != null
        || (current.state() == VrrpState.BACKUP
            && current.preempt()
            && current.masterPriority() > 0
            && current.effectivePriority() > current.masterPriority());
  }
}
