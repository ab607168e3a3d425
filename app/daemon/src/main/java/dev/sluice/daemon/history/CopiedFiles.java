package dev.sluice.daemon.history;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.StoredRevision.Copy;
import dev.sluice.api.rollout.SuppliedFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The scripts, certificates and other referenced files that one change writes on a director. The
 * daemon reads them at their real paths, so they are in place during the trial, and are taken back
 * unless the trial is confirmed.
 */
public final class CopiedFiles {
  private static final int MAX_STORED_BYTES = 1_000_000;

  private final DirectorFiles host;
  private final Map<String, SuppliedFile> supplied = new LinkedHashMap<>();

  /** The director's own versions of the supplied files. */
  private final Map<String, SuppliedFile> replaced = new HashMap<>();

  /** The files that a rollback removes, because only an undone change names them. */
  private final Map<String, SuppliedFile> obsolete = new LinkedHashMap<>();

  private final Deque<Runnable> undoAdded = new ArrayDeque<>();
  private final Deque<Runnable> undoReplaced = new ArrayDeque<>();
  private boolean restores;
  private boolean undoable = true;
  private boolean keepsSome;

  /** Begins without any file. */
  public CopiedFiles(DirectorFiles host) {
    this.host = host;
  }

  /** Returns the files that the change writes. */
  public List<String> names() {
    return List.copyOf(supplied.keySet());
  }

  /** Returns the files that would behave differently. The mode matters only for a program. */
  public List<String> replacedNames() {
    return replaced.entrySet().stream()
        .filter(old -> {
          SuppliedFile next = Objects.requireNonNull(supplied.get(old.getKey()));
          return !next.text().base64().equals(old.getValue().text().base64())
              || (next.permissions() + old.getValue().permissions()).contains("x");
        })
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns the new versions. */
  public Stream<SuppliedFile> files() {
    return supplied.values().stream();
  }

  /** Returns whether the change is a rollback. */
  public boolean restores() {
    return restores;
  }

  /** Takes the files of a change. */
  public void supply(List<SuppliedFile> files, ChangePreview change) {
    for (SuppliedFile file : files) {
      String name = file.text().name();
      Inspection.Reference reference =
          change
              .reference(name)
              .orElseThrow(() -> CommandException.failed("nothing names " + name));
      host.requireWritable(name);
      supplied.put(name, file);
      if (reference.present()) {
        replaced.put(name, host.readReferenced(name));
      }
    }
  }

  /**
   * Repeats the preview of a change. The files that nothing uses yet exist at their real paths
   * meanwhile. The others would take effect at once, and wait for the trial.
   */
  public <T> T withAddedFiles(ChangePreview change, Supplier<T> preview) {
    try {
      supplied.forEach((name, file) -> {
        if (!replaced.containsKey(name)
            && change.reference(name).filter(Inspection.Reference::inUse).isEmpty()) {
          undoAdded.push(host.writeReferenced(file));
        }
      });
      return preview.get();
    } finally {
      takeBackAdded();
    }
  }

  /**
   * Takes the contents that files had before these copies, and returns a sentence for each file
   * that stays or is removed.
   *
   * @param change the preview of the configuration that the rollback restores
   * @param undoable whether another rollback can undo this one
   */
  public List<String> restore(
      List<Copy> copies, ChangePreview change, RunningFiles running, boolean undoable) {
    this.restores = true;
    this.undoable = undoable;
    Map<Copy, SuppliedFile> current = new LinkedHashMap<>();
    for (Copy copy : copies) {
      Optional<SuppliedFile> file = find(copy.name());
      file.filter(found -> !found.text().checksum().equals(copy.before()))
          .ifPresent(found -> current.put(copy, found));
      // Only a file that sluice has removed returns.
      if (file.isEmpty() && copy.after() == null && change.reference(copy.name()).isPresent()) {
        supply(previous(copy).stream().toList(), change);
      }
    }
    // A certificate and its key are restored together, or not at all.
    boolean unpaired =
        current.entrySet().stream()
            .filter(file -> isPem(file.getValue()))
            .anyMatch(file ->
                hasChanged(file.getKey(), file.getValue())
                    || (file.getKey().before() != null && previous(file.getKey()).isEmpty()));
    List<String> notes = new ArrayList<>();
    current.forEach((copy, file) -> {
      String path = running.path(copy.name());
      Optional<SuppliedFile> previous = previous(copy);
      if (hasChanged(copy, file)) {
        String hint = "; the old contents are in ." + Path.of(path).getFileName() + ".previous";
        notes.add(stays(path, "it has changed since" + (onDisk(copy).isEmpty() ? "" : hint)));
      } else if (copy.before() != null && previous.isEmpty()) {
        notes.add(stays(path, "the copy of its previous contents is gone"));
      } else if (unpaired && isPem(file)) {
        notes.add(stays(path, "it may belong to a certificate or key that has changed since"));
      } else if (previous.isEmpty()) {
        if (change.reference(copy.name()).isEmpty()
            && (!undoable || storable(file, change) != null)) {
          obsolete.put(copy.name(), file);
          notes.add(path + " is removed");
        }
      } else if (change.inspection().vrrpKeys().contains(path)) {
        notes.add(stays(path, "with different keys of auth_hmac, each director becomes master"));
      } else {
        host.requireWritable(copy.name());
        supplied.put(copy.name(), previous.get());
        replaced.put(copy.name(), file);
      }
    });
    return notes;
  }

  private Optional<SuppliedFile> previous(Copy copy) {
    return onDisk(copy).or(() -> Optional.ofNullable(copy.replaced()));
  }

  private Optional<SuppliedFile> onDisk(Copy copy) {
    return host.readPrevious(copy.name())
        .filter(old -> old.text().checksum().equals(copy.before()));
  }

  /** Returns whether {@link #restore} has left a file as it is. */
  public boolean keepsSome() {
    return keepsSome;
  }

  private String stays(String path, String reason) {
    keepsSome = true;
    return "warning: " + path + " is not rolled back, because " + reason;
  }

  private static boolean hasChanged(Copy copy, SuppliedFile file) {
    return !file.text().checksum().equals(copy.after());
  }

  private static boolean isPem(SuppliedFile file) {
    return new String(file.text().bytes(), StandardCharsets.ISO_8859_1).contains("\n-----END ");
  }

  private Optional<SuppliedFile> find(String name) {
    try {
      return Optional.of(host.readReferenced(name));
    } catch (CommandException _) {
      return Optional.empty();
    }
  }

  /** Puts the files in place for the trial. */
  public void write() {
    supplied.forEach((name, file) ->
        (replaced.containsKey(name) ? undoReplaced : undoAdded).push(host.writeReferenced(file)));
  }

  /** Takes the files of an unconfirmed trial back, around the action that ends the trial. */
  public void takeBack(Runnable endTrial) {
    try {
      // The daemon reads its keys again when the trial ends, and uses added scripts until then.
      takeBack(undoReplaced);
    } finally {
      try {
        endTrial.run();
      } finally {
        takeBackAdded();
      }
    }
  }

  private static void takeBack(Deque<Runnable> undo) {
    while (!undo.isEmpty()) {
      undo.pop().run();
    }
  }

  private void takeBackAdded() {
    takeBack(undoAdded);
  }

  /** Returns the entries for the record of a rollout. */
  public List<LastRollout.Copy> record() {
    return files()
        .map(SuppliedFile::text)
        .map(text -> {
          SuppliedFile old = replaced.get(text.name());
          return new LastRollout.Copy(
              text.name(), old == null ? null : old.text().checksum(), text.checksum());
        })
        .toList();
  }

  /** Returns the entries for the history. */
  public List<Copy> history(ChangePreview change) {
    List<Copy> all = new ArrayList<>();
    record()
        .forEach(copy ->
            all.add(
                new Copy(
                    copy.name(),
                    copy.before(),
                    copy.after(),
                    storable(replaced.get(copy.name()), change))));
    obsolete.forEach(
        (name, old) -> all.add(new Copy(name, old.text().checksum(), null, storable(old, change))));
    return all;
  }

  /** Returns the file if the history may hold it, which outlives the rotation of a key or token. */
  private static @Nullable SuppliedFile storable(
      @Nullable SuppliedFile file, ChangePreview change) {
    if (file == null) {
      return null;
    }
    String text = new String(file.text().bytes(), StandardCharsets.ISO_8859_1);
    // The purpose of a file that the configuration does not name shows only in its contents.
    boolean harmless =
        change
            .reference(file.text().name())
            .map(named -> !named.secret())
            .orElse(text.startsWith("#!") || isPem(file));
    return harmless && text.length() <= MAX_STORED_BYTES && !file.holdsPrivateKey() ? file : null;
  }

  /** Keeps the written files. A replaced version stays only if a rollback could need it. */
  public void confirm() {
    undoAdded.clear();
    undoReplaced.clear();
    replaced.keySet().forEach(name -> host.settleReferenced(name, undoable));
  }

  /** Removes the files of an undone change, once the daemon has stopped using them. */
  public void removeObsolete() {
    obsolete.keySet().forEach(host::discard);
  }
}
