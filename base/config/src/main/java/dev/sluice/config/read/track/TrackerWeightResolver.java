package dev.sluice.config.read.track;

import static dev.sluice.config.read.vrrp.SyncGroupKeywords.MEMBERS;
import static dev.sluice.config.read.vrrp.SyncGroupKeywords.SYNC_GROUP_TRACKING_WEIGHT;

import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.TrackedScript;
import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.script.ScriptValidator;
import dev.sluice.config.read.vrrp.SyncGroupBuilder;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.ValueTypes.Weight;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds the tracker lists of VRRP instances and sync groups after the whole file has been read. It
 * resolves each tracker's weight, which is its effect on the priority, and applies keepalived's
 * rules for the cases in which weights are not allowed. {@code VrrpConfigResolver} creates one
 * instance for each load.
 */
public final class TrackerWeightResolver {
  private static final Weight NO_WEIGHT = new Weight(0, false);

  private final ConfigurationBuilder config;
  private final DiagnosticCollector diagnostics;
  private final ScriptValidator scripts;
  private final Map<String, SyncGroupBuilder> groupOf = new HashMap<>();
  private final Set<String> trackedScripts = new HashSet<>();

  public TrackerWeightResolver(
      ConfigurationBuilder config, ParseContext context, ScriptValidator scripts) {
    this.config = config;
    this.diagnostics = context.diagnostics();
    this.scripts = scripts;
    for (SyncGroupBuilder group : config.syncGroups) {
      for (ConfigToken member : group.concat(MEMBERS)) {
        groupOf.putIfAbsent(member.text(), group);
      }
    }
  }

  /**
   * How the weights of trackers are treated for an instance or a group.
   *
   * <p>Where weights do not apply, a tracker with a weight is dropped, because its failure was
   * never meant to be a FAULT. There are two exceptions: a file with the default weight 1 is
   * tracked without a weight, and a process keeps its weight. This was measured with keepalived
   * 2.2.7.
   */
  public enum WeightRule {
    /** Weights apply. */
    COUNT,
    /**
     * The instance is in a sync group without sync_group_tracking_weight. Weights do not apply, and
     * an interface is tracked with weight 0.
     */
    MEMBER,
    /**
     * The instance is the address owner (priority 255). Weights do not apply, and an interface with
     * a weight is dropped too.
     */
    OWNER
  }

  /** The kind of tracker, as messages call it. */
  private enum Kind {
    INTERFACE("interface"),
    SCRIPT("script"),
    FILE("file"),
    PROCESS("process"),
    PROGRAM("program"),
    BFD("bfd_instance");

    final String label;

    Kind(String label) {
      this.label = label;
    }
  }

  /** Returns the sync group of an instance, or null if it is in none. */
  public @Nullable SyncGroupBuilder groupOf(String instance) {
    return groupOf.get(instance);
  }

  public WeightRule ruleFor(String instance, int priority) {
    SyncGroupBuilder group = groupOf.get(instance);
    if (group != null && !group.get(SYNC_GROUP_TRACKING_WEIGHT)) {
      return WeightRule.MEMBER;
    }
    return priority == 255 ? WeightRule.OWNER : WeightRule.COUNT;
  }

  /** Builds the tracker lists of a sync group. */
  public Tracking ofGroup(TrackerReferences trackers) {
    return new Tracking(
        interfaces(trackers, null, WeightRule.COUNT),
        scripts(trackers, WeightRule.COUNT),
        files(trackers, WeightRule.COUNT),
        processes(trackers, WeightRule.COUNT),
        bfds(trackers, WeightRule.COUNT),
        programs(trackers, WeightRule.COUNT));
  }

  public List<TrackedInterface> interfaces(
      TrackerReferences trackers, @Nullable String primaryInterface, WeightRule rule) {
    List<TrackedInterface> result = new ArrayList<>();
    for (TrackerReferences.Tracked tracked : trackers.interfaces) {
      if (tracked.name().equals(primaryInterface)) {
        diagnostics.error(
            tracked.at(),
            "tracks-itself",
            trackers.owner + " tracks its own interface " + primaryInterface,
            "ignored: that interface is always tracked",
            "remove the line");
        continue;
      }
      Weight weight =
          effectiveWeight(
              tracked,
              tracked.weight() == null ? NO_WEIGHT : tracked.weight(),
              rule,
              Kind.INTERFACE);
      if (weight != null) {
        result.add(new TrackedInterface(tracked.name(), weight.value(), weight.reverse()));
      }
    }
    return result;
  }

  /**
   * Builds the list of tracked scripts. As in keepalived, disabled scripts are omitted, so they
   * have no effect on the priority or the state.
   */
  public List<TrackedScript> scripts(TrackerReferences trackers, WeightRule rule) {
    List<TrackedScript> result = new ArrayList<>();
    for (TrackerReferences.Tracked tracked : trackers.scripts) {
      VrrpScriptBuilder script = config.trackers.scripts.get(tracked.name());
      if (script == null) {
        continue;
      }
      Weight own = script.weight();
      Weight weight =
          effectiveWeight(
              tracked, tracked.weight() == null ? own : tracked.weight(), rule, Kind.SCRIPT);
      if (weight != null) {
        trackedScripts.add(tracked.name());
      }
      if (weight != null && !scripts.isDisabled(script)) {
        result.add(new TrackedScript(tracked.name(), weight.value(), weight.reverse()));
      }
    }
    return result;
  }

  /** Returns whether any of the instances and groups resolved so far tracks the script. */
  public boolean isScriptTracked(String script) {
    return trackedScripts.contains(script);
  }

  public List<TrackedObject> files(TrackerReferences trackers, WeightRule rule) {
    return objects(trackers.files, rule, Kind.FILE, config.trackers.files);
  }

  public List<TrackedObject> processes(TrackerReferences trackers, WeightRule rule) {
    return objects(trackers.processes, rule, Kind.PROCESS, config.trackers.processes);
  }

  public List<TrackedObject> programs(TrackerReferences trackers, WeightRule rule) {
    return objects(trackers.programs, rule, Kind.PROGRAM, config.trackers.programs);
  }

  public List<TrackedObject> bfds(TrackerReferences trackers, WeightRule rule) {
    List<TrackedObject> sessions = objects(trackers.bfds, rule, Kind.BFD, config.trackers.bfds);
    return sessions.stream()
        .map(s ->
            new TrackedObject(s.name(), s.weight(), s.reverse(), trackers.fused.contains(s.name())))
        .toList();
  }

  private List<TrackedObject> objects(
      List<TrackerReferences.Tracked> all,
      WeightRule rule,
      Kind kind,
      Map<String, ? extends TrackerBuilder> defined) {
    List<TrackedObject> result = new ArrayList<>();
    for (TrackerReferences.Tracked tracked : all) {
      Weight own = Objects.requireNonNull(defined.get(tracked.name())).weight();
      Weight weight =
          effectiveWeight(tracked, tracked.weight() == null ? own : tracked.weight(), rule, kind);
      if (weight != null) {
        result.add(new TrackedObject(tracked.name(), weight.value(), weight.reverse()));
      }
    }
    return result;
  }

  /**
   * Returns the weight that applies under the rule, or null if the tracker is dropped. A weight
   * that is not allowed is reported.
   */
  private @Nullable Weight effectiveWeight(
      TrackerReferences.Tracked tracked, Weight weight, WeightRule rule, Kind kind) {
    if (weight.value() == 0 || rule == WeightRule.COUNT || kind == Kind.PROCESS) {
      return weight;
    }
    boolean stays =
        kind == Kind.FILE
            ? weight.value() == 1
            : kind == Kind.INTERFACE && rule == WeightRule.MEMBER;
    String what = kind.label + " " + tracked.name();
    diagnostics.error(
        tracked.at(),
        "weight-ignored",
        rule == WeightRule.OWNER
            ? "an address owner, priority 255, has no weights"
            : "members of a sync group fail over together, so their own weights are ignored",
        !stays
            ? what + " is not tracked"
            : kind == Kind.FILE
                ? what + " is tracked without weight: a number other than 0 is a FAULT"
                : what + " is tracked without weight: its failure is a FAULT",
        remedy(rule, stays));
    return stays ? new Weight(0, weight.reverse()) : null;
  }

  private static String remedy(WeightRule rule, boolean stays) {
    String meant = stays ? "write weight 0 if that is intended" : "";
    if (rule == WeightRule.OWNER) {
      return meant;
    }
    return (stays ? meant + ", else " : "")
        + "track it in the group, or add sync_group_tracking_weight to the group";
  }
}
