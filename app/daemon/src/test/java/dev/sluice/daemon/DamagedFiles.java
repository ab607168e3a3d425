package dev.sluice.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.state.DamagedStateFiles;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.Callable;

/** Damages a stored file in every place: it is read right, or not at all and with a warning. */
public final class DamagedFiles {
  private DamagedFiles() {}

  /**
   * Cuts the file at every length, and changes each of its bytes.
   *
   * @param reader reads it as the next daemon would
   * @param nothing what that answers when the state is lost
   */
  public static void areNeverMisread(Path file, Callable<Object> reader, Object nothing)
      throws Exception {
    byte[] whole = Files.readAllBytes(file);
    Object right = reader.call();
    assertThat(right).isNotEqualTo(nothing);
    assertThat(DamagedStateFiles.warnings(Objects.requireNonNull(file.getParent())).values())
        .isEmpty();
    for (int at = 0; at < whole.length; at++) {
      expect(file, Arrays.copyOf(whole, at), reader, right, nothing);
      byte[] changed = whole.clone();
      changed[at] ^= 1;
      expect(file, changed, reader, right, nothing);
    }
    Path _ = Files.write(file, whole);
    assertThat(reader.call()).isEqualTo(right);
  }

  private static void expect(
      Path file, byte[] bytes, Callable<Object> reader, Object right, Object nothing)
      throws Exception {
    Path _ = Files.write(file, bytes);
    Object read = reader.call();
    String text = new String(bytes, StandardCharsets.UTF_8);
    if (!read.equals(right)) {
      assertThat(read).as(text).isEqualTo(nothing);
      assertThat(DamagedStateFiles.warnings(Objects.requireNonNull(file.getParent())).values())
          .as(text)
          .singleElement()
          .asString()
          .contains(file.toString(), "lost");
    }
    boolean _ = Files.deleteIfExists(file.resolveSibling(file.getFileName() + ".damaged"));
    DamagedStateFiles.forgetDeleted();
  }
}
