package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.rollout.FileText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RolloutSourceFileTest {
  private static final String BLOCK =
      "cluster {\ndirector lb1 192.0.2.11\ndirector lb2 192.0.2.12\n}\n";

  @TempDir Path folder;

  private Path write(String name, String text) throws IOException {
    Files.createDirectories(folder.resolve(name).getParent());
    return Files.writeString(folder.resolve(name), text);
  }

  @Test
  void includesOfAllDirectorsStayRelativeOrAbsolute() throws IOException {
    Path absolute = write("work/absolute", "#\n");
    write("work/d/a b.conf", "include ../../above\n");
    write("above", "#\n");
    write("work/second", "#\n");
    Path file =
        write(
            "work/new.conf",
            BLOCK + "include d/*.conf\n@lb2 include ${_PWD}/second\ninclude " + absolute);
    assertThat(RolloutSourceFile.read(file).goal().files().checksums())
        .containsOnlyKeys("", "d/a b.conf", "../above", "second", absolute.toString());
  }

  @Test
  void aPrivateFolderMakesItsIncludesPrivate() throws IOException {
    for (Path file : List.of(write("open/a", "#\n"), write("closed/b", "#\n"), write("m", ""))) {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    }
    Files.setPosixFilePermissions(
        folder.resolve("open"), PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.setPosixFilePermissions(
        folder.resolve("closed"), PosixFilePermissions.fromString("rwx------"));
    Path file = write("m", BLOCK + "include open/a\ninclude closed/b\n");
    assertThat(RolloutSourceFile.read(file).goal().files().files())
        .filteredOn(FileText::secret)
        .extracting(FileText::name)
        .containsExactly("closed/b");
  }

  @Test
  void aFileWithoutTheBlockIsRefused() throws IOException {
    Path file = write("new.conf", "include block\n");
    assertThatThrownBy(() -> RolloutSourceFile.read(file)).hasMessageContaining("no cluster block");
    write("block", BLOCK);
    assertThat(RolloutSourceFile.read(file).members()).hasSize(2);
  }
}
