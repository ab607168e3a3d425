package dev.sluice.config.read.track;

import static dev.sluice.config.read.vrrp.SyncGroupKeywords.MEMBERS;
import static dev.sluice.config.read.vrrp.SyncGroupKeywords.SYNC_GROUP_TRACKING_WEIGHT;

import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.TrackedScript;
import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.script.Scripts;
import dev.sluice.config.read.vrrp.SyncGroupBuilder;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Types.Weight;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.Word;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The trackers of instances and groups, their weights resolved. */
public final class TrackerCompletion {
  private static final Weight NONE = new Weight(0, false);

  private final ConfigurationBuilder config;
  private final Diagnostics diagnostics;
  private final Scripts scripts;
  private final Map<String, SyncGroupBuilder> groupOf = new HashMap<>();
  private final Set<String> trackedScripts = new HashSet<>();

  public TrackerCompletion(ConfigurationBuilder config, Context context, Scripts scripts) {
    this.config = config;
    this.diagnostics = context.diagnostics();
    this.scripts = scripts;
    for (SyncGroupBuilder group : config.syncGroups) {
      for (Word member : group.concat(MEMBERS)) {
        groupOf.putIfAbsent(member.text(), group);
      }
    }
  }

  /**
   * The meaning of weights for an instance or a group. Where they do not count (measured with
   * keepalived 2.2.7), an object with a weight is not tracked: it was never meant to be a fault.
   * But a file of weight 1, the default, is tracked without it, and a process stays as it is.
   */
  public enum Rule {
    /** They count. */
    COUNT,
    /** A member of a sync group without sync_group_tracking_weight: an interface's is zero. */
    MEMBER,
    /** An address owner: an interface with a weight is not tracked either. */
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

    final String words;

    Kind(String words) {
      this.words = words;
    }
  }

  /** The group an instance is a member of; null: none. */
  public @Nullable SyncGroupBuilder groupOf(String instance) {
    return groupOf.get(instance);
  }

  public Rule ruleFor(String instance, int priority) {
    SyncGroupBuilder group = groupOf.get(instance);
    if (group != null && !group.get(SYNC_GROUP_TRACKING_WEIGHT)) {
      return Rule.MEMBER;
    }
    return priority == 255 ? Rule.OWNER : Rule.COUNT;
  }

  /** The trackers of a sync group. */
  public Tracking ofGroup(Trackers trackers) {
    return new Tracking(
        interfaces(trackers, null, Rule.COUNT),
        scripts(trackers, Rule.COUNT),
        files(trackers, Rule.COUNT),
        processes(trackers, Rule.COUNT),
        bfds(trackers, Rule.COUNT),
        programs(trackers, Rule.COUNT));
  }

  public List<TrackedInterface> interfaces(Trackers trackers, @Nullable String own, Rule rule) {
    List<TrackedInterface> result = new ArrayList<>();
    for (Trackers.Tracked tracked : trackers.interfaces) {
      if (tracked.name().equals(own)) {
        diagnostics.error(
            tracked.at(),
            "tracks-itself",
            trackers.owner + " tracks its own interface " + own,
            "ignored: that interface is always tracked",
            "remove the line");
        continue;
      }
      Weight weight =
          weight(tracked, tracked.weight() == null ? NONE : tracked.weight(), rule, Kind.INTERFACE);
      if (weight != null) {
        result.add(new TrackedInterface(tracked.name(), weight.value(), weight.reverse()));
      }
    }
    return result;
  }

  /** As keepalived does, without the scripts that are disabled: they neither help nor harm. */
  public List<TrackedScript> scripts(Trackers trackers, Rule rule) {
    List<TrackedScript> result = new ArrayList<>();
    for (Trackers.Tracked tracked : trackers.scripts) {
      ScriptBuilder script = config.trackers.scripts.get(tracked.name());
      if (script == null) {
        continue;
      }
      Weight own = script.weight();
      Weight weight =
          weight(tracked, tracked.weight() == null ? own : tracked.weight(), rule, Kind.SCRIPT);
      if (weight != null) {
        trackedScripts.add(tracked.name());
      }
      if (weight != null && !scripts.disabled(script)) {
        result.add(new TrackedScript(tracked.name(), weight.value(), weight.reverse()));
      }
    }
    return result;
  }

  /** Whether anybody tracks a script, of those that have been completed. */
  public boolean tracks(String script) {
    return trackedScripts.contains(script);
  }

  public List<TrackedObject> files(Trackers trackers, Rule rule) {
    return objects(trackers.files, rule, Kind.FILE, config.trackers.files);
  }

  public List<TrackedObject> processes(Trackers trackers, Rule rule) {
    return objects(trackers.processes, rule, Kind.PROCESS, config.trackers.processes);
  }

  public List<TrackedObject> programs(Trackers trackers, Rule rule) {
    return objects(trackers.programs, rule, Kind.PROGRAM, config.trackers.programs);
  }

  public List<TrackedObject> bfds(Trackers trackers, Rule rule) {
    List<TrackedObject> sessions = objects(trackers.bfds, rule, Kind.BFD, config.trackers.bfds);
    return sessions.stream()
        .map(s ->
            new TrackedObject(s.name(), s.weight(), s.reverse(), trackers.fused.contains(s.name())))
        .toList();
  }

  private List<TrackedObject> objects(
      List<Trackers.Tracked> all,
      Rule rule,
      Kind kind,
      Map<String, ? extends TrackerBuilder> defined) {
    List<TrackedObject> result = new ArrayList<>();
    for (Trackers.Tracked tracked : all) {
      Weight own = Objects.requireNonNull(defined.get(tracked.name())).weight();
      Weight weight =
          weight(tracked, tracked.weight() == null ? own : tracked.weight(), rule, kind);
      if (weight != null) {
        result.add(new TrackedObject(tracked.name(), weight.value(), weight.reverse()));
      }
    }
    return result;
  }

  /** The weight that counts; null where the tracker is dropped. */
  private @Nullable Weight weight(Trackers.Tracked tracked, Weight weight, Rule rule, Kind kind) {
    if (weight.value() == 0 || rule == Rule.COUNT || kind == Kind.PROCESS) {
      return weight;
    }
    boolean stays =
        kind == Kind.FILE ? weight.value() == 1 : kind == Kind.INTERFACE && rule == Rule.MEMBER;
    String what = kind.words + " " + tracked.name();
    diagnostics.error(
        tracked.at(),
        "weight-ignored",
        rule == Rule.OWNER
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

  private static String remedy(Rule rule, boolean stays) {
    String meant = stays ? "write weight 0 if that is intended" : "";
    if (rule == Rule.OWNER) {
      return meant;
    }
    return (stays ? meant + ", else " : "")
        + "track it in the group, or add sync_group_tracking_weight to the group";
  }
}
