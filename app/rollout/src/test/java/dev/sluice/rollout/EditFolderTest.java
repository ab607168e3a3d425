package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Readers;
import dev.sluice.api.rollout.RunningFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EditFolderTest {
  private static final String BLOCK =
      "cluster {\ndirector lb1 192.0.2.11\ndirector lb2 192.0.2.12\n}\n";

  @TempDir Path folder;

  private Path installed;
  private EditFolder edit;
  private FileSet active;

  @BeforeEach
  void checkOut() throws IOException {
    installed = Files.createDirectory(folder.resolve("sluice"));
    Path outside = Files.writeString(folder.resolve("outside.conf"), "# outside\n");
    String main =
        BLOCK + "include d/*.conf\n@lb2 include ${_PWD}/second\ninclude " + outside + "\n";
    List<FileText> files =
        new ArrayList<>(
            FakeMachine.set(
                    Map.of("", main, "second", "# second\n", outside.toString(), "# outside\n"))
                .files());
    files.add(FileText.of("d/web.conf", new byte[] {'#'}, new Readers(false, "staff")));
    active = new FileSet(files);
    var running =
        new RunningFiles(
            installed.resolve("sluice.conf").toString(),
            List.of(),
            List.of(),
            RunningFiles.Trial.NONE,
            RolloutRig.MEMBERS,
            true,
            List.of(),
            null,
            Map.of());
    edit = EditFolder.create(folder.resolve("state"), running, active);
  }

  private FileSet offered() {
    return RolloutSourceFile.read(edit.copy().file()).goal().files();
  }

  @Test
  void anUneditedCopyHasTheActiveFilesWithTheirPermissions() {
    assertThat(edit.changedNames()).isEmpty();
    assertThat(offered().files()).containsExactlyInAnyOrderElementsOf(active.files());
  }

  @Test
  void editingAnAbsoluteIncludeLeavesTheInstalledFileAlone() throws IOException {
    Path outside = folder.resolve("outside.conf");
    Files.writeString(edit.copyForEditing(outside), "# edited\n");
    assertThat(offered().find(outside.toString()).orElseThrow().bytes())
        .asString()
        .contains("edited");
    assertThat(outside).hasContent("# outside\n");
  }

  @Test
  void aNewIncludeLineFindsAFileOfThisHostAndKeepsItPrivate() throws IOException {
    Path extra = Files.writeString(installed.resolve("extra.conf"), "# extra\n");
    Files.setPosixFilePermissions(extra, PosixFilePermissions.fromString("rw-------"));
    Files.writeString(
        edit.copy().file(), Files.readString(edit.copy().file()) + "include extra.conf\n");
    assertThat(offered().find(FileText.MAIN).orElseThrow().secret()).isFalse();
    assertThat(offered().find("extra.conf").orElseThrow().secret()).isTrue();
  }

  @Test
  void aFileThatNothingIncludesIsNotDroppedSilently() throws IOException {
    Files.writeString(edit.copyForEditing(Path.of("d/mail.conf")), "# mail\n");
    Files.writeString(edit.copyForEditing(Path.of("d/mail.conf~")), "# a backup\n");
    assertThat(offered().checksums()).containsKey("d/mail.conf");
    Files.writeString(edit.copyForEditing(Path.of("d/mail.cnf")), "# mail\n");
    assertThatThrownBy(this::offered).hasMessageContaining("no include line matches");
  }

  @Test
  void anEditorsBackupIsNotInstalledThroughAnInclude() throws IOException {
    Path main = edit.copy().file();
    Files.writeString(main, Files.readString(main).replace("d/*.conf", "d/*"));
    for (String backup : List.of("web.conf~", "#web.conf#", "web.conf.bak", "web.conf.save.1")) {
      Files.writeString(edit.copyForEditing(Path.of("d", backup)), "# a backup\n");
    }
    assertThat(offered().checksums()).containsOnlyKeys(active.checksums().keySet());
  }

  @Test
  void onlyAChangedCopyCountsAsAKeptEdit() throws IOException {
    Path main = installed.resolve("sluice.conf");
    assertThat(EditFolder.keptEdits(folder.resolve("state"), main.toString())).isEmpty();
    Files.writeString(edit.copy().file(), "# edited\n");
    assertThat(EditFolder.keptEdits(folder.resolve("state"), main.toString()))
        .containsExactly(edit.copy().file());
  }

  @Test
  void aCopyAtAnotherPathIsNoWorkingCopy() throws IOException {
    Path main = edit.copy().file();
    String base = ".sluice/.sluice.conf.base";
    Files.createDirectory(folder.resolve(".sluice"));
    Files.copy(main.resolveSibling(base), folder.resolve(base));
    assertThat(WorkingCopy.at(main)).isPresent();
    assertThat(WorkingCopy.at(Files.copy(main, folder.resolve("sluice.conf")))).isEmpty();
  }
}
