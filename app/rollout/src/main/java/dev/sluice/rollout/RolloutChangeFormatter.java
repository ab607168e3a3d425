package dev.sluice.rollout;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.SideEffects;
import dev.sluice.linux.Wording;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Describes what a rollout would change on each director: settings, files, the sync key, and the
 * connections that would break. {@link RolloutCoordinator} prints the description before any
 * director is changed, and includes it in the JSON result.
 */
final class RolloutChangeFormatter {
  private static final int MAX_SERVERS_SHOWN = 10;

  private RolloutChangeFormatter() {}

  static RolloutAnswer.Director of(RolloutParticipant director, RolloutGoal goal) {
    List<String> changes = new ArrayList<>(director.preview().changes());
    SideEffects effects = director.offered().effects();
    for (String file : director.offered().replaced()) {
      if (director.preview().strays().contains(file)) {
        changes.add(director.path(file) + " removed");
      } else if (director.state().running().checksums().containsKey(file)
          && !director.preview().files().contains(file)) {
        changes.add(director.path(file) + " is no longer included");
      } else if (effects.restricted().contains(file)) {
        changes.add(director.path(file) + " gets stricter permissions, like your file");
      } else if (!file.equals(FileText.MAIN) || changes.isEmpty()) {
        changes.add(director.path(file) + " differs");
      }
    }
    String action = goal.rollsBack() ? " is restored" : " is copied";
    director.copiedPaths().forEach(path -> changes.add(path + action));
    if (director.lacksKey()) {
      changes.add(director.preview().keyFile() + " added");
    } else if (director.getsNewKey()) {
      changes.add(director.preview().keyFile() + " is replaced by a newer one");
    }
    List<String> remarks = new ArrayList<>(director.preview().remarks());
    remarks.removeIf(director::isFixedByCopy);

    if (director.state().running().trial() == RunningFiles.Trial.ROLLOUT) {
      remarks.add("this compares with the trial of an interrupted command, which still runs there");
    }
    List<SideEffects.Broken> broken = effects.broken();
    broken.stream().limit(MAX_SERVERS_SHOWN).forEach(server -> remarks.add(describe(server)));
    long total = broken.stream().mapToLong(SideEffects.Broken::connections).sum();
    if (total > 0) {
      remarks.add(
          Wording.count(total, "connection")
              + " would break; to let them end first, use 'sluice drain server ADDRESS'");
    }
    return new RolloutAnswer.Director(director.name(), changes, remarks, total);
  }

  private static String describe(SideEffects.Broken broken) {
    return broken.server()
        + " in "
        + broken.service()
        + " has "
        + Wording.count(broken.connections(), "connection");
  }

  /**
   * Returns a caveat for "no connection would break" if VRRP settings change. Only forwarded
   * connections are counted, but a local proxy loses its connections when its VIP goes away.
   */
  private static String exceptionForProxies(String name, List<RolloutParticipant> all) {
    return all.stream().anyMatch(p -> p.name().equals(name) && p.preview().changesVrrp())
        ? ", except those of a proxy on the director if its VIP moves or is removed"
        : "";
  }

  /**
   * Prints the changes. Directors with the same lines share a heading.
   *
   * @param dryRun whether to mention connections even if none would break
   */
  static void print(
      List<RolloutAnswer.Director> directors,
      List<RolloutParticipant> all,
      boolean dryRun,
      Consumer<String> out) {
    Map<List<String>, List<String>> directorsByLines = new LinkedHashMap<>();
    for (RolloutAnswer.Director director : directors) {
      List<String> lines = new ArrayList<>(director.changes());
      lines.addAll(director.remarks());
      if (dryRun && !director.changes().isEmpty() && director.breakingConnections() == 0) {
        lines.add("no connection would break" + exceptionForProxies(director.name(), all));
      }
      directorsByLines.computeIfAbsent(lines, _ -> new ArrayList<>()).add(director.name());
    }
    directorsByLines.forEach((lines, names) -> {
      out.accept(String.join(", ", names) + (lines.isEmpty() ? ": no difference" : ":"));
      lines.forEach(line -> out.accept("  " + line));
    });
  }
}
