package dev.sluice.api.rollout;

import static java.nio.file.attribute.PosixFilePermission.GROUP_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.GROUP_READ;
import static java.nio.file.attribute.PosixFilePermission.GROUP_WRITE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who may read a file besides its owner, so that a copy need not have more readers.
 *
 * @param group the name of the one group that may, if not everybody; null: none
 */
public record Readers(boolean everybody, @Nullable String group) {
  /** No limit. */
  public static final Readers EVERYBODY = new Readers(true, null);

  /** The owner alone. */
  public static final Readers OWNER = new Readers(false, null);

  /** By the mode of a file. That of a pipe or a terminal says nothing about the text. */
  public static Readers of(Path file) throws IOException {
    return Files.isRegularFile(file) ? permitted(file, OTHERS_READ, GROUP_READ) : EVERYBODY;
  }

  /** The same, less those whom a folder between {@code top} and the file keeps out. */
  public static Readers of(Path file, Path top) throws IOException {
    Readers readers = of(file);
    Path start = top.toAbsolutePath().normalize();
    for (Path folder = file.toAbsolutePath().normalize().getParent();
        folder != null && folder.startsWith(start) && !folder.equals(start);
        folder = folder.getParent()) {
      readers = readers.and(permitted(folder, OTHERS_EXECUTE, GROUP_EXECUTE));
    }
    return readers;
  }

  private static Readers permitted(Path path, PosixFilePermission others, PosixFilePermission group)
      throws IOException {
    var is = Files.readAttributes(path, PosixFileAttributes.class);
    if (is.permissions().contains(others)) {
      return EVERYBODY;
    }
    return is.permissions().contains(group) ? new Readers(false, is.group().getName()) : OWNER;
  }

  private Readers and(Readers other) {
    if (include(other)) {
      return other;
    }
    return other.include(this) ? this : OWNER;
  }

  /** Whether all of those are among these. */
  public boolean include(Readers other) {
    return everybody || (!other.everybody && (other.group == null || other.group.equals(group)));
  }

  /** Takes the permissions of all other users from a file; false: they had none, or it is gone. */
  public boolean restrict(Path file) throws IOException {
    if (!Files.isRegularFile(file) || include(of(file))) {
      return false;
    }
    var is = Files.readAttributes(file, PosixFileAttributes.class);
    Set<PosixFilePermission> mode = new HashSet<>(is.permissions());
    mode.removeAll(Set.of(OTHERS_READ, OTHERS_WRITE, OTHERS_EXECUTE));
    if (!is.group().getName().equals(group)) {
      mode.removeAll(Set.of(GROUP_READ, GROUP_WRITE, GROUP_EXECUTE));
    }
    Path _ = Files.setPosixFilePermissions(file, mode);
    return true;
  }
}
