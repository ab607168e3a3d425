package dev.sluice.sync.key;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;

/**
 * Identifies the step of a key rotation ({@link KeyRotation}) that a key file has reached, by the
 * IDs of its keys. {@code apply --all} uses it to decide whether a director's key file can be
 * replaced safely.
 *
 * @param ids the IDs of the file's keys, the newest last; empty if the file is not a key file
 */
public record KeyFileVersion(List<String> ids) {
  public KeyFileVersion {
    ids = List.copyOf(ids);
  }

  /** Returns the version of a key file with the given contents. */
  public static KeyFileVersion of(byte[] contents) {
    try {
      return new KeyFileVersion(KeyFile.parseKeys(contents).stream().map(ClusterKey::id).toList());
    } catch (IOException | GeneralSecurityException _) {
      return new KeyFileVersion(List.of());
    }
  }

  /**
   * Returns whether this file has the same keys as the other, or succeeds it and still shares a key
   * with it. Such a file can replace the other without interrupting connection sync. For example,
   * the keys [1, 2] can replace [1], and [2] can replace [1, 2], but [2] cannot replace [1].
   */
  public boolean canReplace(KeyFileVersion other) {
    return !ids.isEmpty()
        && !other.ids.isEmpty()
        && (equals(other) || ids.getFirst().equals(other.ids.getLast()));
  }
}
