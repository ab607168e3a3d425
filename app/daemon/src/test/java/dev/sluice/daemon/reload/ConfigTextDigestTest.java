package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Revision;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigTextDigestTest {
  @TempDir Path folder;

  private Revision.Text of(String text) throws IOException {
    Path file = Files.writeString(folder.resolve("sluice.conf"), text);
    Files.setLastModifiedTime(file, FileTime.fromMillis(7_000));
    return ConfigTextDigest.of(Map.of(file, StateFileChecksum.of(Files.readAllBytes(file))));
  }

  @Test
  void commentsAndLayoutDoNotAffectTheDigest() throws IOException {
    Revision.Text plain = of("a { b \"c #d\" }\n");
    Revision.Text dressed = of("# for lb1\na {\n\tb \"c #d\" ! why\n}");

    assertThat(dressed.words()).isEqualTo(plain.words());
    assertThat(dressed.bytes()).isNotEqualTo(plain.bytes());
    assertThat(dressed.writtenMillis()).isEqualTo(7_000);
    assertThat(of("a { b \"c #e\" }\n").words()).isNotEqualTo(plain.words());
    assertThat(of("a { b\"c #d\" }\n").words()).isNotEqualTo(plain.words());
  }
}
