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
 * Stores the current and the previous version of a text in two files. The daemon keeps the
 * configuration this way for {@code sluice rollback}. Operators copy these files and older versions
 * of sluice compare them, so they contain only the text, and their checksums are in a third file.
 * The methods block on the disk.
 *
 * <p>The checksum file is outdated after a crash between the writes, or after an older version has
 * added a text. In both cases both texts have changed and the current file has a new creation time,
 * which distinguishes these cases from damage.
 */
public record TwoVersionTextStore(Path current, Path previous) {
  private static final String PERMISSIONS = "rw-------";
  private static final String ABSENT = "-";
  private static final String MISMATCH = "it does not match its checksum";

  /** The checksums of both files, and when the current one was created. */
  private record Summary(String current, String previous, String created) {
    static Summary parse(String text) {
      String[] fields = text.strip().split(" ", -1);
      if (fields.length != 3) {
        throw new IllegalArgumentException("it holds no checksums");
      }
      return new Summary(fields[0], fields[1], fields[2]);
    }

    String text() {
      return current + " " + previous + " " + created + "\n";
    }
  }

  /** Returns which of the two files are truncated or damaged, without changing anything. */
  public List<Path> damaged() throws IOException {
    Summary stored;
    try {
      stored = Summary.parse(StateFileChecksum.FIRST_LINE.verify(Files.readString(checksums())));
    } catch (IOException | IllegalArgumentException _) {
      return List.of(); // Older versions write no checksums, so damage cannot be detected.
    }
    return damaged(stored, summary());
  }

  private List<Path> damaged(Summary stored, Summary actual) {
    boolean currentDiffers = !actual.current.equals(stored.current);
    boolean previousDiffers = !actual.previous.equals(stored.previous);
    if (currentDiffers && previousDiffers && !actual.created.equals(stored.created)) {
      return List.of();
    }
    boolean badCurrent = currentDiffers && !actual.current.equals(ABSENT);
    // Another process may run this check just after the current text has been renamed to the
    // previous one.
    boolean badPrevious =
        previousDiffers
            && !actual.previous.equals(ABSENT)
            && !actual.previous.equals(stored.current);
    if (badCurrent) {
      return badPrevious ? List.of(current, previous) : List.of(current);
    }
    return badPrevious ? List.of(previous) : List.of();
  }

  /**
   * Makes a text the current version, unless it already is, and waits for the disk. If the version
   * that it replaces is missing or damaged, the previous file is deleted, so that an even older
   * text is never taken for the previous version.
   *
   * @param loss what a damaged text means for the operator
   */
  public void add(byte[] text, String loss) throws IOException {
    add(text, loss, false);
  }

  /**
   * Retries an {@link #add} that failed, possibly after it had already renamed the current file to
   * the previous one.
   */
  public void addAgain(byte[] text, String loss) throws IOException {
    add(text, loss, true);
  }

  private void add(byte[] text, String loss, boolean again) throws IOException {
    Optional<Summary> stored =
        StateFile.load(
            checksums(),
            StateFileChecksum.FIRST_LINE,
            "stored texts cannot be verified",
            Summary::parse);
    Summary found = summary();
    List<Path> damaged = stored.isEmpty() ? List.of() : damaged(stored.get(), found);
    damaged.forEach(file -> DamagedStateFiles.setAside(file, loss, MISMATCH));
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
    Summary actual = summary();
    if (!stored.equals(Optional.of(actual))) {
      byte[] line =
          StateFileChecksum.FIRST_LINE.add(actual.text()).getBytes(StandardCharsets.UTF_8);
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
      FileError.requireRegularFile(file);
      return checksum(Files.readAllBytes(file));
    } catch (NoSuchFileException _) {
      return ABSENT;
    }
  }

  private static String checksum(byte[] text) {
    return text.length + ":" + StateFileChecksum.of(text);
  }
}
