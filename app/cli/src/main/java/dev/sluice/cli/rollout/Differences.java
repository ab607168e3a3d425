package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RunningFiles;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Words what a change does to each director. */
final class Differences {
  private Differences() {}

  static RolloutAnswer.Director of(Participant director) {
    List<String> changes = new ArrayList<>(director.preview().changes());
    for (String file : director.offered().replaced()) {
      if (director.preview().strays().contains(file)) {
        changes.add(director.path(file) + " removed");
      } else if (!file.equals(FileText.MAIN) || changes.isEmpty()) {
        changes.add(director.path(file) + " differs");
      }
    }
    if (director.lacksKey()) {
      changes.add(director.preview().keyFile() + " added");
    } else if (director.getsNewKey()) {
      changes.add(director.preview().keyFile() + " is replaced by a newer one");
    }
    List<String> remarks = new ArrayList<>(director.preview().remarks());
    if (director.state().running().trial() == RunningFiles.Trial.ROLLOUT) {
      remarks.add("this compares with the trial of an interrupted command, which still runs there");
    }
    return new RolloutAnswer.Director(director.name(), changes, remarks, null);
  }

  /** Directors with the same lines share a heading. */
  static void print(List<RolloutAnswer.Director> directors, Consumer<String> out) {
    Map<List<String>, List<String>> alike = new LinkedHashMap<>();
    for (RolloutAnswer.Director director : directors) {
      List<String> lines = new ArrayList<>(director.changes());
      lines.addAll(director.remarks());
      alike.computeIfAbsent(lines, _ -> new ArrayList<>()).add(director.name());
    }
    alike.forEach((lines, names) -> {
      out.accept(String.join(", ", names) + (lines.isEmpty() ? ": no difference" : ":"));
      lines.forEach(line -> out.accept("  " + line));
    });
  }
}
