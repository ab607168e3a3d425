package dev.sluice.cli.text;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.ProblemListSorter;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Merges the problems that several directors report alike, to show each only once. */
public final class SharedProblems {
  /**
   * A problem of at least one peer.
   *
   * @param peers the names of the peers that report it
   * @param isAlsoHere whether this director has it too
   */
  public record Entry(ProblemGroup group, List<String> peers, boolean isAlsoHere) {
    public boolean isShared() {
      return isAlsoHere || peers.size() > 1;
    }
  }

  private record Key(Severity severity, String line) {
    static Key of(ProblemGroup group) {
      return new Key(group.problem().severity(), group.line());
    }
  }

  private final Map<Key, Entry> entries = new LinkedHashMap<>();

  /** Merges the peers' problems, and compares them with this director's own. */
  public SharedProblems(List<StatusReport.Peer> peers, List<Problem> own) {
    Set<Key> here = ProblemListSorter.fold(own).stream().map(Key::of).collect(Collectors.toSet());
    for (StatusReport.Peer peer : peers) {
      PeerState state = peer.state();
      for (ProblemGroup group : state == null ? List.<ProblemGroup>of() : state.problemGroups()) {
        entries
            .computeIfAbsent(
                Key.of(group), it -> new Entry(group, new ArrayList<>(), here.contains(it)))
            .peers
            .add(Objects.requireNonNullElse(Objects.requireNonNull(state).name(), peer.address()));
      }
    }
  }

  /** Returns whether another director has this problem of a peer too. */
  public boolean isShared(ProblemGroup group) {
    Entry entry = entries.get(Key.of(group));
    return entry != null && entry.isShared();
  }

  /** Returns each problem of the peers once. */
  public Collection<Entry> all() {
    return entries.values();
  }
}
