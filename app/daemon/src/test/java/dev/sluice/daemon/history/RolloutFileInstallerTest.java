package dev.sluice.daemon.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Readers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A director's disk in a temporary folder. */
class RolloutFileInstallerTest {
  @TempDir Path root;

  private List<FileText> lastInstalled = List.of();
  private RolloutFileInstaller files;

  @BeforeEach
  void installThePackage() throws IOException {
    files = around(write("etc/sluice/sluice.conf", "old"));
  }

  private RolloutFileInstaller around(Path main) {
    return new RolloutFileInstaller(
        main, RuntimeDir.of(root.toString(), Map.of()), () -> lastInstalled);
  }

  private Path write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    return Files.writeString(root.resolve(name), text);
  }

  private static FileText text(String name, String text, Readers readers) {
    return FileText.of(name, text.getBytes(StandardCharsets.UTF_8), readers);
  }

  private String mode(String name) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(files.path(name)));
  }

  @ParameterizedTest
  @CsvSource({
    "rw-r--r--, everybody, rw-r--r--",
    "rw-------, everybody, rw-------",
    "rw-r--r--, its group, rw-r-----",
    "rw-r-----, its group, rw-r-----",
    "rw-r-----, another group, rw-------",
    "rw-rw-r--, owner, rw-------",
  })
  void noFileAndNoCopyHasMoreReadersThanTheSource(String before, String source, String after)
      throws IOException {
    write("etc/sluice/web", "old");
    for (String name : List.of("", "web")) {
      Path file = files.path(name);
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(before));
      String group = Files.readAttributes(file, PosixFileAttributes.class).group().getName();
      Readers readers =
          switch (source) {
            case "everybody" -> Readers.EVERYBODY;
            case "owner" -> Readers.OWNER;
            default -> new Readers(false, source.equals("its group") ? group : group + "2");
          };
      files.write(text(name, "new", readers), true);
      files.keepRejected(name);
    }
    assertThat(List.of(mode(""), mode("web"), mode("sluice.conf.previous"))).containsOnly(after);
    assertThat(List.of(mode(".web.previous"), mode(".web.rejected"), mode("sluice.conf.rejected")))
        .containsOnly("rw-------");
  }

  @Test
  void restoringAFailedEditKeepsTheCopyOfTheLastChange() throws IOException {
    write("etc/sluice/web", "old");
    for (String name : List.of("", "web")) {
      files.write(text(name, "good", Readers.EVERYBODY), true);
      Files.writeString(files.path(name), "typo");
      files.write(text(name, "good", Readers.EVERYBODY), false);
      assertThat(files.path(name)).hasContent("good");
    }
    assertThat(files.path("sluice.conf.previous")).hasContent("old");
    assertThat(files.path(".web.previous")).hasContent("old");
  }

  @Test
  void outsideItsFolderOnlyWhatItInstalledMayGo() throws IOException {
    String system = write("etc/resolv.conf", "system").toString();
    String ours = root.resolve("etc/web.conf").toString();
    write("etc/sluice/d/mine", "by hand");
    Files.createSymbolicLink(root.resolve("etc/sluice/up"), root.resolve("etc"));
    files.write(text(ours, "web", Readers.EVERYBODY), true);
    files.write(text(ours + "2", "mail", Readers.EVERYBODY), true);
    assertThat(files.mayRemove("d/mine")).isTrue();
    assertThat(files.mayRemove(ours)).isTrue();
    assertThat(files.mayRemove(system)).isFalse();
    assertThat(files.mayRemove("up/resolv.conf")).isFalse();
    assertThat(around(write("etc/sluice.conf", "")).mayRemove("resolv.conf")).isFalse();
    write("etc/web.conf", "now another program's");
    assertThat(files.mayRemove(ours)).isFalse();
  }

  @Test
  void whatAReleaseWithoutTheListInstalledMayGoButNoFileThatWasOnlyOffered() throws IOException {
    String released = write("etc/a.conf", "a").toString();
    String offered = write("etc/b.conf", "b").toString();
    lastInstalled = List.of(text(released, "a", Readers.EVERYBODY));
    assertThat(files.mayRemove(released)).isTrue();
    files.startList();
    lastInstalled = List.of(text(offered, "b", Readers.EVERYBODY));
    assertThat(files.mayRemove(released)).isTrue();
    assertThat(files.mayRemove(offered)).isFalse();
  }
}
