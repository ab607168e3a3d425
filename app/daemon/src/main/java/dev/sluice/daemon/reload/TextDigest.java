package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Revision;
import dev.sluice.linux.state.Checksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Digests of a configuration's files, in FNV-1a. Directors of all versions must agree on them. */
public final class TextDigest {
  private static final long OFFSET = 0xcbf29ce484222325L;
  private static final long PRIME = 0x100000001b3L;

  private long bytes = OFFSET;
  private long words = OFFSET;
  private long writtenMillis;

  private TextDigest() {}

  /** Of the files that were read, given in that order with their checksums. */
  public static Revision.Text of(Map<Path, String> checksums) {
    var digest = new TextDigest();
    checksums.forEach(digest::add);
    return new Revision.Text(digest.bytes, digest.words, digest.writtenMillis);
  }

  private void add(Path file, String checksum) {
    long sum = Long.parseLong(checksum, 16);
    bytes = mix(bytes, sum);
    try {
      byte[] text = Files.isRegularFile(file) ? Files.readAllBytes(file) : new byte[0];
      if (Checksum.of(text).equals(checksum)) {
        writtenMillis = Math.max(writtenMillis, Files.getLastModifiedTime(file).toMillis());
        addWords(text);
        return;
      }
    } catch (IOException _) {
      // Like a file that was edited since it was read: only its checksum is known.
    }
    words = mix(words, sum);
  }

  private void addWords(byte[] text) {
    boolean inWord = false;
    boolean quoted = false;
    boolean comment = false;
    for (byte next : text) {
      if (next == '\n') {
        quoted = false;
        comment = false;
      }
      comment |= !inWord && (next == '#' || next == '!');
      if (comment || (!quoted && Character.isWhitespace(next))) {
        inWord = false;
      } else {
        words = mix(inWord ? words : mix(words, ' '), next);
        inWord = true;
        quoted ^= next == '"';
      }
    }
  }

  private static long mix(long digest, long value) {
    return (digest ^ value) * PRIME;
  }
}
