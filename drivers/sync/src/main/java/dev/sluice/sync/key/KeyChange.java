package dev.sluice.sync.key;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes a key file, and changes its key without a gap: a new key is added, the old one is dropped
 * when every director has the new one. Directors that have one key in common find it, so it does
 * not matter in which order they get the file.
 */
public final class KeyChange {
  private KeyChange() {}

  /** Makes a file with a new key, where there is none yet. */
  public static void make(Path file) throws KeyFileException {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new KeyFileException(
          file
              + " already exists and was not changed; to rotate the key, --add adds a new one,"
              + " and --drop-old removes the old one");
    }
    KeyFile.write(file, List.of(NewKey.make(KeyFile.folder(file), 1)), null);
  }

  /** Adds a new key; the old one stays. */
  public static void add(Path file) throws KeyFileException {
    List<ClusterKey> keys = KeyFile.read(file);
    if (keys.size() >= KeyFile.MOST_KEYS) {
      throw new KeyFileException(
          file
              + " already has an old and a new key and was not changed: once every director"
              + " has this file, --drop-old removes the old one");
    }
    List<ClusterKey> both = new ArrayList<>(keys);
    both.add(NewKey.make(KeyFile.folder(file), keys.getLast().number() + 1));
    replace(file, both);
  }

  /** Leaves only the newest key. */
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
      target = file.toRealPath(); // a link stays one
      before = Files.readAttributes(target, PosixFileAttributes.class);
    } catch (IOException e) {
      throw new KeyFileException("cannot change " + file + ": " + KeyFile.why(e));
    }
    KeyFile.write(target, keys, before);
  }
}
