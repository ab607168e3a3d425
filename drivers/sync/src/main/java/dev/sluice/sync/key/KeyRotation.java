package dev.sluice.sync.key;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates a cluster's key file, and rotates its key without interrupting connection sync. The
 * command line calls it, for example for {@code sluice sync-key}.
 *
 * <p>A rotation has two steps: {@link #add} adds a new key, and {@link #dropOld} removes the old
 * key once every director has the new one. Directors can connect as long as they have one key in
 * common, so the order in which they get the file does not matter.
 */
public final class KeyRotation {
  private KeyRotation() {}

  /** Creates a key file with a new key. Fails if the file already exists. */
  public static void create(Path file) throws KeyFileException {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new KeyFileException(
          file
              + " already exists and was not changed; to rotate the key, --add adds a new one,"
              + " and --drop-old removes the old one");
    }
    KeyFile.write(
        file, List.of(ClusterKeyGenerator.generate(KeyFile.parentDirectory(file), 1)), null);
  }

  /** Adds a new key to the file, and keeps the old key. */
  public static void add(Path file) throws KeyFileException {
    List<ClusterKey> keys = KeyFile.read(file);
    if (keys.size() >= KeyFile.MAX_KEYS) {
      throw new KeyFileException(
          file
              + " already has an old and a new key and was not changed: once every director"
              + " has this file, --drop-old removes the old one");
    }
    List<ClusterKey> both = new ArrayList<>(keys);
    both.add(
        ClusterKeyGenerator.generate(KeyFile.parentDirectory(file), keys.getLast().number() + 1));
    replace(file, both);
  }

  /** Removes all keys but the newest from the file. */
  public static void dropOld(Path file) throws KeyFileException {
    List<ClusterKey> keys = KeyFile.read(file);
    if (keys.size() == 1) {
      throw new KeyFileException(
          file + " has only one key and was not changed: --add adds a new one");
    }
    replace(file, List.of(keys.getLast()));
  }

  private static void replace(Path file, List<ClusterKey> keys) throws KeyFileException {
    Path target;
    PosixFileAttributes before;
    try {
      target = file.toRealPath(); // so that a symbolic link is preserved
      before = Files.readAttributes(target, PosixFileAttributes.class);
    } catch (IOException e) {
      throw new KeyFileException("cannot change " + file + ": " + KeyFile.describeFailure(e));
    }
    KeyFile.write(target, keys, before);
  }
}
