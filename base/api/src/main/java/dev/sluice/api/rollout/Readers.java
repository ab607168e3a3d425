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
 * The users who may read a file besides its owner: everybody, one group, or nobody. A configuration
 * can contain passwords, so sluice uses this to keep a copy of a file from being readable by more
 * users than the original.
 *
 * @param group the name of the group that may read the file if not everybody may; null if there is
 *     none
 */
public record Readers(boolean everybody, @Nullable String group) {
  /** Every user may read the file. */
  public static final Readers EVERYBODY = new Readers(true, null);

  /** Only the owner may read the file. */
  public static final Readers OWNER = new Readers(false, null);

  /**
   * Returns the readers according to a file's mode. A pipe or a terminal counts as readable by
   * everybody, because its mode says nothing about the text.
   */
  public static Readers of(Path file) throws IOException {
    return Files.isRegularFile(file) ? permitted(file, OTHERS_READ, GROUP_READ) : EVERYBODY;
  }

  /**
   * Returns the readers of a file, without those who may not enter a directory between {@code top}
   * and the file.
   */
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
    var attributes = Files.readAttributes(path, PosixFileAttributes.class);
    if (attributes.permissions().contains(others)) {
      return EVERYBODY;
    }
    return attributes.permissions().contains(group)
        ? new Readers(false, attributes.group().getName())
        : OWNER;
  }

  private Readers and(Readers other) {
    if (include(other)) {
      return other;
    }
    return other.include(this) ? this : OWNER;
  }

  /** Returns whether every reader in {@code other} is also among these readers. */
  public boolean include(Readers other) {
    return everybody || (!other.everybody && (other.group == null || other.group.equals(group)));
  }

  /**
   * Removes the permissions of all users except these readers from a file. Returns false if no
   * other user could read the file, or if it does not exist.
   */
  public boolean restrict(Path file) throws IOException {
    if (!Files.isRegularFile(file) || include(of(file))) {
      return false;
    }
    var attributes = Files.readAttributes(file, PosixFileAttributes.class);
    Set<PosixFilePermission> mode = new HashSet<>(attributes.permissions());
    mode.removeAll(Set.of(OTHERS_READ, OTHERS_WRITE, OTHERS_EXECUTE));
    if (!attributes.group().getName().equals(group)) {
      mode.removeAll(Set.of(GROUP_READ, GROUP_WRITE, GROUP_EXECUTE));
    }
    Path _ = Files.setPosixFilePermissions(file, mode);
    return true;
  }
}
