package dev.sluice.config.read.track;

import dev.sluice.config.table.Types.Weight;
import dev.sluice.config.text.TextSpan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What an instance or a sync group tracks. */
public final class Trackers {
  /** A tracked thing with the weight of its line; null weight: the thing's own. */
  public record Tracked(String name, @Nullable Weight weight, TextSpan at) {}

  final DefinedTrackers defined;
  final String owner;
  public final List<Tracked> interfaces = new ArrayList<>();
  public final List<Tracked> scripts = new ArrayList<>();
  final List<Tracked> files = new ArrayList<>();
  public final List<Tracked> processes = new ArrayList<>();
  public final List<Tracked> programs = new ArrayList<>();
  public final List<Tracked> bfds = new ArrayList<>();

  /** Names of those whose time-out ends the wait for the master. */
  final Set<String> fused = new HashSet<>();

  final Map<String, TextSpan> seen = new HashMap<>();

  public Trackers(DefinedTrackers defined, String owner) {
    this.defined = defined;
    this.owner = owner;
  }
}
