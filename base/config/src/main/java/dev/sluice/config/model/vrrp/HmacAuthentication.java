package dev.sluice.config.model.vrrp;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/** {@code auth_hmac}: adverts carry an HMAC-SHA256 trailer (keepalived 2.4). */
public record HmacAuthentication(
    List<Key> keys, int activeKey, Duration timeWindow, boolean antiReplayByTime, Mode mode) {
  public HmacAuthentication {
    keys = List.copyOf(keys);
  }

  /**
   * A key.
   *
   * @param material as written: text, {@code hex:…} or {@code file:PATH}
   */
  public record Key(int id, String material) {
    @Override
    public String toString() {
      return "Key[" + id + ", ********]";
    }
  }

  /** How adverts without an HMAC trailer are treated. */
  public enum Mode {
    ENFORCE,
    PERMISSIVE,
    RECEIVE_ONLY
  }

  /** Returns the key that a key file holds: its bytes without the trailing line breaks. */
  public static byte[] keyInFile(byte[] file) {
    int length = file.length;
    while (length > 0 && (file[length - 1] == '\n' || file[length - 1] == '\r')) {
      length--;
    }
    return Arrays.copyOf(file, length);
  }
}
