package dev.sluice.daemon.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.SuppliedFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How copied files are written, taken back and kept. */
class SuppliedFilesTest {
  private static final String NAME = "check.sh";

  @TempDir Path folder;

  private static SuppliedFile file(String text) {
    return new SuppliedFile(
        FileText.of(NAME, text.getBytes(StandardCharsets.UTF_8), false), "rwxr-x---", null, null);
  }

  @Test
  void aFileIsWrittenWithItsPermissionsAndCanBeTakenBack() throws IOException {
    Path path = folder.resolve("bin").resolve(NAME);
    SuppliedFiles.Undo added = SuppliedFiles.write(path, file("one"), Files.getOwner(folder));
    assertThat(SuppliedFiles.read(folder, "bin/" + NAME).permissions()).isEqualTo("rwxr-x---");
    var foreignGroup =
        new SuppliedFile(file("two").text(), "rwxr-x---", "no-such-user", "no-such-group");
    SuppliedFiles.Undo replaced = SuppliedFiles.write(path, foreignGroup, Files.getOwner(folder));
    assertThat(SuppliedFiles.read(folder, "bin/" + NAME).permissions()).isEqualTo("rwx------");
    replaced.run();
    assertThat(path).hasContent("one");
    added.run();
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void theWriteOfADeadAgentIsTakenBackUnlessSomebodyHasEditedTheFile() throws IOException {
    Path path = Files.writeString(folder.resolve(NAME), "one");
    SuppliedFiles.write(path, file("two"), Files.getOwner(folder));
    SuppliedFiles.recover(path);
    assertThat(path).hasContent("one");

    SuppliedFiles.write(path, file("two"), Files.getOwner(folder));
    Files.setLastModifiedTime(
        Files.writeString(path, "by hand"), FileTime.from(Instant.now().plusSeconds(9)));
    SuppliedFiles.recover(path);
    assertThat(path).hasContent("by hand");
    assertThat(folder.toFile().list()).containsExactly(NAME);
  }

  @Test
  void thePreviousVersionKeepsItsPermissionsAndSurvivesAFailedTrial() throws IOException {
    Path path = folder.resolve(NAME);
    var owner = Files.getOwner(folder);
    SuppliedFiles.write(path, file("one"), owner);
    var open = new SuppliedFile(file("two").text(), "rwxr-xr-x", null, null);
    SuppliedFiles.write(path, open, owner);
    SuppliedFiles.settle(path, true);
    SuppliedFiles.write(path, file("three"), owner).run();

    SuppliedFile previous = SuppliedFiles.readPrevious(path, NAME).orElseThrow();
    assertThat(previous.text().checksum()).isEqualTo(file("one").text().checksum());
    assertThat(previous.permissions()).isEqualTo("rwxr-x---");
    SuppliedFiles.settle(path, false);
    assertThat(folder.toFile().list()).containsExactly(NAME);
    assertThat(path).hasContent("two");
  }
}
