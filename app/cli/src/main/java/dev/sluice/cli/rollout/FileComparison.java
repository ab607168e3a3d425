package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Step;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares offered files with those that a director runs, has on its disk, and remembers. */
final class FileComparison {
  private final Machine machine;
  private final Step.State state;
  private final FileSet files;
  private final List<String> strays;
  private final Map<String, String> offered;
  private final Map<String, String> running;
  private final Map<String, String> disk = new TreeMap<>();
  private final List<FileSet> remembered = new ArrayList<>();

  /** Names with checksums that this command or the last one knows: replacing them loses nothing. */
  private final Set<Map.Entry<String, String>> known = new HashSet<>();

  FileComparison(Machine machine, Step.State state, FileSet sent, List<String> strays) {
    this.machine = machine;
    this.state = state;
    this.strays = strays;
    Path main = Path.of(state.running().configFile());
    files =
        new FileSet(
            sent.files().stream()
                .map(f ->
                    new FileText(
                        FileText.nameOf(Path.of(f.name()), main),
                        f.base64(),
                        f.secret(),
                        f.group()))
                .toList());
    offered = files.checksums();
    running = state.running().checksums();
    Stream.concat(offered.keySet().stream(), strays.stream())
        .forEach(name -> machine.read(name).ifPresent(file -> disk.put(name, file.checksum())));
    LastRollout last = state.last();
    if (last != null) {
      remembered.add(last.after());
      Stream.ofNullable(last.before()).forEach(remembered::add);
    }
    known.addAll(offered.entrySet());
    remembered.forEach(set -> known.addAll(set.checksums().entrySet()));
  }

  /** The offered files that the disk lacks now; the main one last, as it may need the others. */
  List<FileText> outdated() {
    return files.files().stream()
        .filter(file ->
            machine.read(file.name()).filter(is -> is.base64().equals(file.base64())).isEmpty())
        .sorted(Comparator.comparing(FileText::name).reversed())
        .toList();
  }

  /** The offered files whose copies on the disk have more readers than their sources. */
  List<FileText> tooReadable() {
    return files.files().stream()
        .filter(file ->
            machine
                .read(file.name())
                .filter(is -> !file.readers().include(is.readers()))
                .isPresent())
        .toList();
  }

  /** The files that would be removed or overwritten, and are not sluice's, or are its key. */
  List<String> foreign() {
    Stream<String> overwritten =
        lacking(disk, known).stream().filter(name -> !running.containsKey(name));
    return Stream.concat(strays.stream(), overwritten)
        .distinct()
        .filter(name -> !mayRemove(name))
        .toList();
  }

  private boolean mayRemove(String name) {
    return machine.mayRemove(name) && !state.running().path(name).equals(state.running().keyFile());
  }

  /** The new files, their drafts, and the record with the old and the new ones, roughly. */
  long bytesToWrite() {
    return 4 * files.files().stream().mapToLong(file -> file.bytes().length).sum();
  }

  List<String> replaced() {
    return Stream.of(
            lacking(offered, disk.entrySet()),
            lacking(running, offered.entrySet()),
            strays,
            tooReadable().stream().map(FileText::name).toList())
        .flatMap(List::stream)
        .distinct()
        .sorted()
        .toList();
  }

  List<String> edited() {
    return lacking(disk, known).stream()
        .filter(name -> !Objects.equals(disk.get(name), running.get(name)))
        .toList();
  }

  /**
   * The running files with edits that the change would destroy. If the disk already holds the
   * offered file, the operator has replaced the edit there, and the change loses nothing more.
   */
  List<String> unrecorded() {
    return runningUnknown().stream()
        .filter(name -> !Objects.equals(disk.get(name), offered.get(name)))
        .toList();
  }

  private List<String> runningUnknown() {
    return lacking(running, known).stream().filter(disk::containsKey).toList();
  }

  /** Takes back what the operator has edited in place: a reboot must not load a failed file. */
  List<String> rejectEditsInPlace() {
    List<String> notes = new ArrayList<>();
    List<String> added = state.running().added();
    for (String name : Stream.concat(running.keySet().stream(), added.stream()).toList()) {
      String now = machine.read(name).map(FileText::checksum).orElse(null);
      if (!Objects.equals(now, offered.get(name)) || Objects.equals(now, running.get(name))) {
        continue;
      }
      Optional<FileText> text = runningText(name);
      if (text.isEmpty() && !added.contains(name)) {
        notes.add(
            state.running().path(name)
                + " cannot be restored, because sluice has no copy of the active version: undo your edit, or a restart will load the file that failed the trial");
      } else if (text.isEmpty() && !mayRemove(name)) {
        notes.add(
            state.running().path(name)
                + " was not installed by sluice, and stays: remove it, or a restart will load it");
      } else {
        String copy = now == null ? "" : "; your edit is in " + machine.keepRejected(name);
        text.ifPresentOrElse(machine::restore, () -> machine.discard(name));
        notes.add(
            state.running().path(name)
                + (text.isPresent() ? " was restored" : " was removed")
                + copy);
      }
    }
    return notes;
  }

  /** What to remember. A repeated command keeps the way back of the first attempt. */
  LastRollout record(Step.Begin begin) {
    LastRollout last = state.last();
    if (last != null
        && last.number() == begin.number() - 1
        && last.after().checksums().equals(offered)
        && runningUnknown().isEmpty()) {
      return new LastRollout(
          begin.number(), begin.members(), files, last.before(), last.membersBefore());
    }
    // What a director ran that had missed changes is no way back for the others.
    boolean missed = (last == null ? 0 : last.number()) < begin.number() - 1;
    return new LastRollout(
        begin.number(),
        begin.members(),
        files,
        running.equals(offered) ? null : runningTexts(),
        missed ? List.of() : state.running().members());
  }

  /** Null: one was edited in place, and there is no copy. */
  private @Nullable FileSet runningTexts() {
    List<FileText> texts =
        running.keySet().stream().flatMap(name -> runningText(name).stream()).toList();
    return texts.size() == running.size() ? new FileSet(texts) : null;
  }

  private Optional<FileText> runningText(String name) {
    Predicate<FileText> fits =
        file -> file.name().equals(name) && file.checksum().equals(running.get(name));
    return machine
        .read(name)
        .filter(fits)
        .or(() -> remembered.stream().flatMap(set -> set.files().stream()).filter(fits).findFirst())
        .or(() -> machine.loadedCopy().filter(fits));
  }

  private static List<String> lacking(Map<String, String> of, Set<Map.Entry<String, String>> in) {
    return of.entrySet().stream()
        .filter(file -> !in.contains(file))
        .map(Map.Entry::getKey)
        .toList();
  }
}
