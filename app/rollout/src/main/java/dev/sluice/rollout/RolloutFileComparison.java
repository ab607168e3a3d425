package dev.sluice.rollout;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.daemon.history.ConfigEdit;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the new files that a rollout offers with three versions on one director: the files that
 * the daemon runs, those on disk, and those in the record of the last rollout. Each version is a
 * map from file name to checksum.
 *
 * <p>From the checksums, {@link RolloutAgent} learns which files must be written, and which manual
 * edits would be lost. A <em>stray</em> is a file on the director that an include pattern matches,
 * but that is not among the offered files. The class also builds the record that a later rollback
 * needs. If the new files fail their <em>trial</em>, in which they run without being installed, it
 * reverts the edits that the operator made directly on disk. It is used only within the agent's
 * steps.
 */
final class RolloutFileComparison {
  private final RolloutAgentHost host;
  private final Step.State state;
  private final FileSet files;
  private final List<String> strays;
  private final List<StoredRevision> history;
  private final boolean changedLocally;
  private final Map<String, String> offered;
  private final Map<String, String> running;
  private final Map<String, String> disk = new TreeMap<>();

  /** The files from after and from before the last rollout, as its record has them. */
  private final List<FileSet> recordedFileSets = new ArrayList<>();

  /**
   * The file names and checksums that this rollout or the last one knows. Replacing such a file
   * loses nothing.
   */
  private final Set<Map.Entry<String, String>> knownVersions = new HashSet<>();

  RolloutFileComparison(
      RolloutAgentHost host, Step.State state, FileSet sent, List<String> strays) {
    this.host = host;
    this.state = state;
    this.strays = strays;
    files = sent.namedFor(Path.of(state.running().configFile()));
    offered = files.checksums();
    running = state.running().checksums();
    Stream.concat(offered.keySet().stream(), strays.stream())
        .forEach(name -> host.read(name).ifPresent(file -> disk.put(name, file.checksum())));
    LastRollout last = state.last();
    if (last != null) {
      recordedFileSets.add(last.after());
      Stream.ofNullable(last.before()).forEach(recordedFileSets::add);
    }
    knownVersions.addAll(offered.entrySet());
    history = host.history();
    // Whatever has left the last rollout's files on this director alone is a change of its own.
    // An unfinished rollout may leave a mixture of both sets, which the next start then loads.
    changedLocally =
        !history.isEmpty()
            && history.getFirst().isLocal()
            && (history.getFirst().isRollback() || host.warning().isEmpty());
    (changedLocally ? rolledOut().stream().toList() : recordedFileSets)
        .forEach(set -> knownVersions.addAll(set.checksums().entrySet()));
  }

  /** Returns the names that the offered files have on this director. */
  List<String> names() {
    return List.copyOf(offered.keySet());
  }

  /** Returns the files that the change replaces or removes, and whose text is in no revision. */
  List<String> unacceptedOnDisk() {
    return namesNotIn(disk, running.entrySet()).stream()
        .filter(name -> !Objects.equals(disk.get(name), offered.get(name)))
        .filter(name ->
            !knownVersions.contains(Map.entry(name, Objects.requireNonNull(disk.get(name)))))
        .toList();
  }

  /**
   * Returns the offered files that are missing or different on disk. The main file comes last,
   * because it may include the others. Its name is the empty string, so the reverse sort puts it at
   * the end.
   */
  List<FileText> outdated() {
    return files.files().stream()
        .filter(file ->
            host.read(file.name())
                .filter(onDisk -> onDisk.base64().equals(file.base64()))
                .isEmpty())
        .sorted(Comparator.comparing(FileText::name).reversed())
        .toList();
  }

  /**
   * Returns the offered files whose copies on disk can be read by more users than the operator's
   * originals.
   */
  List<FileText> withLoosePermissions() {
    return files.files().stream()
        .filter(file ->
            host.read(file.name())
                .filter(onDisk -> !file.readers().include(onDisk.readers()))
                .isPresent())
        .toList();
  }

  /**
   * Returns the files that the change would remove or overwrite, but that sluice must leave alone:
   * files that it has not installed, and its sync key.
   */
  List<String> foreign() {
    Stream<String> overwritten =
        namesNotIn(disk, knownVersions).stream().filter(name -> !running.containsKey(name));
    return Stream.concat(strays.stream(), overwritten)
        .distinct()
        .filter(name -> !mayRemove(name))
        .toList();
  }

  private boolean mayRemove(String name) {
    return host.mayRemove(name) && !state.running().isKey(name);
  }

  /**
   * Estimates the disk space that the change needs. It is four times the size of the files: the new
   * files, their temporary copies, and the rollback record, which holds both the old and the new
   * files.
   */
  long bytesToWrite() {
    return 4 * files.files().stream().mapToLong(file -> file.bytes().length).sum();
  }

  /**
   * Returns the names of all files that the change writes, removes or restricts, or that the daemon
   * runs in another version.
   */
  List<String> replaced() {
    return Stream.of(
            namesNotIn(offered, disk.entrySet()),
            namesNotIn(running, offered.entrySet()),
            strays,
            withLoosePermissions().stream().map(FileText::name).toList())
        .flatMap(List::stream)
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns the files that were edited on disk by hand and not reloaded: their content is neither
   * running nor known to a rollout, and the offered files lack some of the edits.
   */
  List<String> editedOnDisk() {
    return namesNotIn(disk, knownVersions).stream()
        .filter(name -> !Objects.equals(disk.get(name), running.get(name)))
        .filter(name ->
            !keepsEdits(
                name,
                running.containsKey(name) ? runningText(name) : Optional.of(empty(name)),
                host.read(name)))
        .toList();
  }

  /**
   * Returns the files that were edited or removed by hand and reloaded, and whose edits the change
   * would destroy. If the disk already holds the offered file, the operator has replaced the edit
   * there, and the change loses nothing more.
   */
  List<String> editedAndLoaded() {
    Stream<String> removed =
        rolledOut().filter(_ -> changedLocally).stream()
            .flatMap(set -> set.files().stream().map(FileText::name))
            .filter(name ->
                offered.containsKey(name) && !running.containsKey(name) && !disk.containsKey(name));
    Stream<String> edited =
        runningUnknownVersions().stream()
            .filter(name -> !Objects.equals(disk.get(name), offered.get(name)))
            .filter(name -> !keepsEdits(name, rolledOutText(name), runningText(name)));
    return Stream.concat(edited, removed).toList();
  }

  /** Returns whether the offered file has every edit. An unknown version leaves that in doubt. */
  private boolean keepsEdits(String name, Optional<FileText> original, Optional<FileText> edited) {
    return original.isPresent()
        && edited.isPresent()
        && offered.containsKey(name)
        && ConfigEdit.missingFrom(
                files, new FileSet(List.of(original.get())), new FileSet(List.of(edited.get())))
            .isEmpty();
  }

  /** Returns the files as the last rollout, or the rollback of that rollout, left them. */
  private Optional<FileSet> rolledOut() {
    return history.stream()
        .filter(revision -> !revision.isLocal())
        .flatMap(revision ->
            recordedFileSets.stream()
                .filter(set ->
                    set.checksums()
                        .entrySet()
                        .containsAll(revision.files().checksums().entrySet())))
        .findFirst()
        .or(() -> recordedFileSets.stream().findFirst());
  }

  private Optional<FileText> rolledOutText(String name) {
    return rolledOut().map(set -> set.find(name).orElse(empty(name)));
  }

  private static FileText empty(String name) {
    return FileText.of(name, new byte[0], true);
  }

  /**
   * Returns the running files whose content neither this rollout nor the last one knows, and that
   * this rollout would write or remove on disk.
   */
  private List<String> runningUnknownVersions() {
    return namesNotIn(running, knownVersions).stream().filter(disk::containsKey).toList();
  }

  /**
   * Reverts the files that the operator has edited in place, so that a reboot does not load a file
   * that failed its trial. Returns a message for each file.
   */
  List<String> revertEditsInPlace() {
    List<String> notes = new ArrayList<>();
    List<String> added = state.running().added();
    for (String name : Stream.concat(running.keySet().stream(), added.stream()).toList()) {
      String diskChecksum = host.read(name).map(FileText::checksum).orElse(null);
      if (!Objects.equals(diskChecksum, offered.get(name))
          || Objects.equals(diskChecksum, running.get(name))) {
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
        String copy = "";
        if (diskChecksum != null) {
          // The next failed trial replaces the rejected file.
          host.keepEdit(name);
          copy = "; your edit is in " + host.keepRejected(name);
        }
        text.ifPresentOrElse(host::restore, () -> host.discard(name));
        notes.add(
            state.running().path(name)
                + (text.isPresent() ? " was restored" : " was removed")
                + copy);
      }
    }
    return notes;
  }

  /**
   * Builds the record from which this change can be rolled back. A repeated command keeps the
   * previous files that the first attempt stored.
   */
  LastRollout record(Step.Begin begin, List<LastRollout.Copy> copies) {
    LastRollout last = state.last();
    if (last != null
        && !begin.onlyCopies()
        && last.number() == begin.number() - 1
        && last.after().checksums().equals(offered)
        && runningUnknownVersions().isEmpty()) {
      Map<String, LastRollout.Copy> all = new TreeMap<>();
      Stream.concat(last.copies().stream(), copies.stream()).forEach(c -> all.put(c.name(), c));
      return new LastRollout(
          begin.number(),
          begin.members(),
          files,
          last.before(),
          last.membersBefore(),
          List.copyOf(all.values()));
    }
    // The old files of a director that has missed changes must not become the rollback target of
    // the others.
    boolean missed = (last == null ? 0 : last.number()) < begin.number() - 1;
    return new LastRollout(
        begin.number(),
        begin.members(),
        files,
        running.equals(offered) && !begin.onlyCopies() ? null : runningTexts(),
        missed ? List.of() : state.running().members(),
        copies);
  }

  /**
   * Returns the contents of the running files, or null if one was edited in place and no copy
   * exists.
   */
  private @Nullable FileSet runningTexts() {
    List<FileText> texts =
        running.keySet().stream().flatMap(name -> runningText(name).stream()).toList();
    return texts.size() == running.size() ? new FileSet(texts) : null;
  }

  private Optional<FileText> runningText(String name) {
    return host.readVersion(name, running.get(name))
        .or(() ->
            recordedFileSets.stream()
                .flatMap(set -> set.find(name).stream())
                .filter(file -> file.checksum().equals(running.get(name)))
                .findFirst());
  }

  /**
   * Returns the names of the files whose pair of name and checksum is not among {@code versions}.
   */
  private static List<String> namesNotIn(
      Map<String, String> checksums, Set<Map.Entry<String, String>> versions) {
    return checksums.entrySet().stream()
        .filter(file -> !versions.contains(file))
        .map(Map.Entry::getKey)
        .toList();
  }
}
