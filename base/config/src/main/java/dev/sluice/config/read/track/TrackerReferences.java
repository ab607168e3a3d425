package dev.sluice.config.read.track;

import dev.sluice.config.table.ValueTypes.Weight;
import dev.sluice.config.text.TextSpan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the {@code track_*} lines of one VRRP instance or sync group during parsing. {@link
 * TrackerWeightResolver} later resolves their weights and builds the model.
 */
public final class TrackerReferences {
  /**
   * One reference to a tracker. The weight is null if the line has none, and then the tracker's own
   * weight applies.
   */
  public record Tracked(String name, @Nullable Weight weight, TextSpan at) {}

  final DefinedTrackers defined;
  final String owner;
  public final List<Tracked> interfaces = new ArrayList<>();
  public final List<Tracked> scripts = new ArrayList<>();
  final List<Tracked> files = new ArrayList<>();
  public final List<Tracked> processes = new ArrayList<>();
  public final List<Tracked> programs = new ArrayList<>();
  public final List<Tracked> bfds = new ArrayList<>();

  /**
   * The names of the BFD sessions marked {@code fused}, whose timeout makes a backup take over
   * immediately.
   */
  final Set<String> fused = new HashSet<>();

  /** The location of each reference, by the tracker's kind and name, for detecting duplicates. */
  final Map<String, TextSpan> seen = new HashMap<>();

  public TrackerReferences(DefinedTrackers defined, String owner) {
    this.defined = defined;
    this.owner = owner;
  }
}
