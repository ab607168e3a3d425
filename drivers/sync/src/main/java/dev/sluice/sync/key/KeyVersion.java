package dev.sluice.sync.key;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;

/**
 * Where a key file stands in the steps of {@link KeyChange}.
 *
 * @param ids identify its keys, the newest last; empty: it is no key file
 */
public record KeyVersion(List<String> ids) {
  public KeyVersion {
    ids = List.copyOf(ids);
  }

  /** That of a file with these contents. */
  public static KeyVersion of(byte[] file) {
    try {
      return new KeyVersion(KeyFile.keys(file).stream().map(ClusterKey::id).toList());
    } catch (IOException | GeneralSecurityException _) {
      return new KeyVersion(List.of());
    }
  }

  /**
   * Whether it is the same as the other, or comes from it and still has a key in common with it.
   * Then it can replace the other without interrupting connection sync.
   */
  public boolean continues(KeyVersion other) {
    return !ids.isEmpty()
        && !other.ids.isEmpty()
        && (equals(other) || ids.getFirst().equals(other.ids.getLast()));
  }
}
