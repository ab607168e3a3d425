package dev.sluice.linux.state;

import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;

/**
 * The last two versions of a text. People copy these files and older versions compare them, so they
 * hold the text alone, and their checksums are in a third file.
 *
 * <p>That file is outdated after a crash between the writes, and after an older version has added a
 * text. Both change both files and create the current one anew, which damage does not.
 */
public record TextHistory(Path current, Path previous) {
  private static final String PERMISSIONS = "rw-------";
  private static final String ABSENT = "-";
  private static final String MISMATCH = "it does not match its checksum";

  /** The checksums of both files, and when the current one was created. */
  private record Summary(String current, String previous, String created) {
    static Summary parse(String text) {
      String[] words = text.strip().split(" ", -1);
      if (words.length != 3) {
        throw new IllegalArgumentException("it holds no checksums");
      }
      return new Summary(words[0], words[1], words[2]);
    }

    String text() {
      return current + " " + previous + " " + created + "\n";
    }
  }

  /** Those of the two files that are cut off or damaged. Changes nothing. */
  public List<Path> damaged() throws IOException {
    Summary stored;
    try {
      stored = Summary.parse(Checksum.FIRST_LINE.verify(Files.readString(checksums())));
    } catch (IOException | IllegalArgumentException _) {
      return List.of(); // Without checksums, as from an older version, nothing can be told.
    }
    return damaged(stored, summary());
  }

  private List<Path> damaged(Summary stored, Summary now) {
    boolean currentDiffers = !now.current.equals(stored.current);
    boolean previousDiffers = !now.previous.equals(stored.previous);
    if (currentDiffers && previousDiffers && !now.created.equals(stored.created)) {
      return List.of();
    }
    boolean badCurrent = currentDiffers && !now.current.equals(ABSENT);
    // Another process may look while the current text moves there.
    boolean badPrevious =
        previousDiffers && !now.previous.equals(ABSENT) && !now.previous.equals(stored.current);
    if (badCurrent) {
      return badPrevious ? List.of(current, previous) : List.of(current);
    }
    return badPrevious ? List.of(previous) : List.of();
  }

  /**
   * Makes a text the current one, unless it is. Never leaves an older text in the place of the one
   * before. Waits for the disk.
   *
   * @param loss what a damaged text means for the operator
   */
  public void add(byte[] text, String loss) throws IOException {
    add(text, loss, false);
  }

  /** Repeats the last {@link #add}, which failed, perhaps after it had moved the current text. */
  public void addAgain(byte[] text, String loss) throws IOException {
    add(text, loss, true);
  }

  private void add(byte[] text, String loss, boolean again) throws IOException {
    Optional<Summary> stored =
        StateFile.load(
            checksums(), Checksum.FIRST_LINE, "stored texts cannot be verified", Summary::parse);
    Summary found = summary();
    List<Path> damaged = stored.isEmpty() ? List.of() : damaged(stored.get(), found);
    damaged.forEach(file -> LostState.setAside(file, loss, MISMATCH));
    boolean currentLost = damaged.contains(current);
    String last = currentLost ? stored.orElseThrow().current : found.current;
    boolean same = last.equals(checksum(text));
    boolean moved = again && last.equals(ABSENT);
    if (!same && !moved && (currentLost || last.equals(ABSENT))) {
      AtomicFile.deleteSynced(previous);
    } else if (!same && !moved) {
      AtomicFile.rename(current, previous);
    }
    if (!same || currentLost) {
      AtomicFile.createFolderOf(current);
      AtomicFile.writeSynced(current, text, PERMISSIONS);
    }
    Summary now = summary();
    if (!stored.equals(Optional.of(now))) {
      byte[] line = Checksum.FIRST_LINE.add(now.text()).getBytes(StandardCharsets.UTF_8);
      AtomicFile.writeSynced(checksums(), line, PERMISSIONS);
    }
  }

  private Path checksums() {
    return current.resolveSibling(current.getFileName() + ".checksums");
  }

  private Summary summary() throws IOException {
    String ofCurrent = checksum(current);
    String ofPrevious = checksum(previous);
    try {
      var created = Files.readAttributes(current, BasicFileAttributes.class).creationTime();
      return new Summary(ofCurrent, ofPrevious, created.toString());
    } catch (NoSuchFileException _) {
      return new Summary(ofCurrent, ofPrevious, ABSENT);
    }
  }

  private static String checksum(Path file) throws IOException {
    try {
      FileError.demandRegular(file);
      return checksum(Files.readAllBytes(file));
    } catch (NoSuchFileException _) {
      return ABSENT;
    }
  }

  private static String checksum(byte[] text) {
    return text.length + ":" + Checksum.of(text);
  }
}
