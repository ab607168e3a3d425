package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Revision;
import dev.sluice.linux.LimitedFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Computes two FNV-1a digests of a configuration's main file and includes. The byte digest changes
 * with any edit. The token digest ignores comments and layout. Directors exchange the digests as
 * part of their {@link Revision}, the version of their configuration files, to find out whether
 * they have the same files. All versions of sluice must therefore compute the same values.
 */
public final class ConfigTextDigest {
  private static final long FNV_OFFSET_BASIS = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private long byteDigest = FNV_OFFSET_BASIS;
  private long tokenDigest = FNV_OFFSET_BASIS;
  private long lastModifiedMillis;

  private ConfigTextDigest() {}

  /**
   * Returns the digests of the files that a configuration was loaded from. Reads the files again.
   *
   * @param checksums the checksum of each file when it was loaded, in the order of loading
   */
  public static Revision.Text of(Map<Path, String> checksums) {
    var digest = new ConfigTextDigest();
    checksums.forEach(digest::add);
    return new Revision.Text(digest.byteDigest, digest.tokenDigest, digest.lastModifiedMillis);
  }

  private void add(Path file, String checksum) {
    long sum = Long.parseLong(checksum, 16);
    byteDigest = mix(byteDigest, sum);
    try {
      byte[] text = Files.isRegularFile(file) ? LimitedFile.read(file) : new byte[0];
      if (StateFileChecksum.of(text).equals(checksum)) {
        lastModifiedMillis =
            Math.max(lastModifiedMillis, Files.getLastModifiedTime(file).toMillis());
        addTokens(text);
        return;
      }
    } catch (IOException _) {
      // Treat the file like one that was edited since it was loaded: only its checksum is known, so
      // the token digest uses that.
    }
    tokenDigest = mix(tokenDigest, sum);
  }

  /**
   * Adds the text's tokens to the token digest. Comments are skipped, and any whitespace between
   * tokens counts as one space.
   */
  private void addTokens(byte[] text) {
    boolean inToken = false;
    boolean quoted = false;
    boolean comment = false;
    for (byte next : text) {
      if (next == '\n') {
        quoted = false;
        comment = false;
      }
      comment |= !inToken && (next == '#' || next == '!');
      if (comment || (!quoted && Character.isWhitespace(next))) {
        inToken = false;
      } else {
        tokenDigest = mix(inToken ? tokenDigest : mix(tokenDigest, ' '), next);
        inToken = true;
        quoted ^= next == '"';
      }
    }
  }

  private static long mix(long digest, long value) {
    return (digest ^ value) * FNV_PRIME;
  }
}
