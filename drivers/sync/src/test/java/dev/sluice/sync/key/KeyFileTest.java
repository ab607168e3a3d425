package dev.sluice.sync.key;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The key file on disk: who may read it, what a change leaves, what cannot be read. */
final class KeyFileTest {
  @TempDir static Path once;
  private static Path made;

  @TempDir Path folder;
  private Path file;

  /** Once, because each new key starts a JVM. */
  @BeforeAll
  static void make() throws IOException {
    made = once.resolve("sync.key");
    KeyRotation.create(made);
  }

  @BeforeEach
  void name() {
    file = folder.resolve("sync.key");
  }

  private static String mode(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  @Test
  void aNewFileIsItsOwnersAlone() throws IOException {
    assertThat(mode(made)).isEqualTo("rw-------");
    assertThat(once.toFile().list()).containsExactly("sync.key");
    assertThat(ClusterKeys.read(made).warning()).isEmpty();
  }

  @Test
  void whatIsThereStays() throws IOException {
    Files.writeString(file, "mine");
    assertThatThrownBy(() -> KeyRotation.create(file))
        .isInstanceOf(KeyFileException.class)
        .hasMessageContainingAll(file.toString(), "--add", "--drop-old");
    assertThatThrownBy(() -> KeyRotation.add(file))
        .hasMessageContaining("is damaged, or not a key");
    assertThat(file).hasContent("mine");
    assertThat(folder.toFile().list()).containsExactly("sync.key");
  }

  @Test
  void aChangeKeepsOwnerGroupModeAndLink() throws IOException {
    Path real = folder.resolve("real.key");
    Files.copy(made, real);
    Files.createSymbolicLink(file, real);
    Files.setPosixFilePermissions(real, PosixFilePermissions.fromString("rw-r--r--"));
    try {
      Files.setAttribute(real, "unix:uid", 65534);
      Files.setAttribute(real, "unix:gid", 12);
    } catch (IOException e) {
      Assumptions.abort("not root: no file can be given away");
    }
    KeyRotation.add(file);
    assertThat(file).isSymbolicLink();
    assertThat(mode(real)).isEqualTo("rw-r-----");
    assertThat(Files.getAttribute(real, "unix:uid")).isEqualTo(65534);
    assertThat(Files.getAttribute(real, "unix:gid")).isEqualTo(12);
    assertThat(ClusterKeys.read(file).keys()).hasSize(2);
  }

  @Test
  void theNewestKeyIsTheOneThatStays() throws IOException {
    Files.copy(made, file);
    ClusterKey first = ClusterKeys.read(file).keys().getFirst();
    assertThatThrownBy(() -> KeyRotation.dropOld(file)).hasMessageContaining("only one key");
    KeyRotation.add(file);
    ClusterKeys both = ClusterKeys.read(file);
    assertThat(both.keys().getFirst()).isEqualTo(first);
    assertThatThrownBy(() -> KeyRotation.add(file)).hasMessageContaining("--drop-old");
    assertThat(ClusterKeys.read(file)).isEqualTo(both);
    KeyRotation.dropOld(file);
    assertThat(ClusterKeys.read(file).keys()).containsExactly(both.keys().getLast());
  }

  @Test
  void aFileThatAllMayReadIsUsedWithAWarning() throws IOException {
    Files.copy(made, file);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(ClusterKeys.read(file).warning()).endsWith("chmod 600 " + file);
  }

  @Test
  void whatCannotBeReadIsNamedWithItsRemedy() throws IOException {
    assertThatThrownBy(() -> ClusterKeys.read(file))
        .isInstanceOf(KeyFileException.class)
        .hasMessageContainingAll("there is no such file", "'sluice sync-key " + file + "'");
    assertThatThrownBy(() -> ClusterKeys.read(folder)).hasMessageContaining("it is a directory");
    assertThatThrownBy(() -> ClusterKeys.read(Path.of("/dev/zero")))
        .hasMessageContaining("/dev/zero is damaged, or not a key file");
    Files.createFile(file);
    assertThatThrownBy(() -> ClusterKeys.read(file)).hasMessageContaining("is damaged");
    assertThatThrownBy(() -> KeyRotation.create(folder.resolve("none/sync.key")))
        .hasMessageContaining("the directory does not exist");
  }

  @Test
  void halfAFileIsDamaged() throws IOException {
    byte[] whole = Files.readAllBytes(made);
    for (int length = 0; length < whole.length; length += 97) {
      Files.write(file, java.util.Arrays.copyOf(whole, length));
      assertThatThrownBy(() -> ClusterKeys.read(file)).isInstanceOf(KeyFileException.class);
    }
  }
}
