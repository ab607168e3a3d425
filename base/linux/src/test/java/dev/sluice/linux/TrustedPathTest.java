package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.TrustedPath.ForeignPathException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrustedPathTest {
  private static final int NOBODY = 65534;

  @TempDir private Path temporary;
  private Path folder;

  @BeforeEach
  void withoutLinks() throws IOException {
    folder = temporary.toRealPath();
  }

  private static Path give(Path path) throws IOException {
    assumeTrue(UnixAccounts.effectiveUid() == 0, "gives files away: needs root");
    return Files.setAttribute(path, "unix:uid", NOBODY, LinkOption.NOFOLLOW_LINKS);
  }

  private static void refused(Path path, Path because) {
    assertThatThrownBy(() -> TrustedPath.of(path))
        .isInstanceOf(ForeignPathException.class)
        .hasMessageContaining(because.toString());
  }

  @Test
  void whatIsOursIsFollowed() throws IOException {
    Path to = Files.createDirectory(folder.resolve("to"));
    Path link = Files.createSymbolicLink(folder.resolve("link"), Path.of("./x/../to"));
    assertThat(TrustedPath.of(to)).isEqualTo(to);
    assertThat(TrustedPath.of(link.resolve("not/yet"))).isEqualTo(to.resolve("not/yet"));
    assertThat(TrustedPath.of(Path.of("/etc/passwd"))).isEqualTo(Path.of("/etc/passwd"));
  }

  @Test
  void aFolderOfSomebodyElseAndAllInIt() throws IOException {
    Path theirs = Files.createDirectory(folder.resolve("theirs"));
    Path ours = Files.createDirectory(theirs.resolve("ours"));
    give(theirs);
    refused(theirs, theirs);
    refused(ours, theirs);
    refused(theirs.resolve("not-yet"), theirs);
  }

  @Test
  void aLinkOfSomebodyElseToOurFolder() throws IOException {
    Path ours = Files.createDirectory(folder.resolve("ours"));
    Path link = give(Files.createSymbolicLink(folder.resolve("link"), ours));
    refused(link, link);
  }

  /** A sticky folder like /tmp: a folder in it is safe, itself is not. */
  @Test
  void aFolderForEverybody() throws IOException {
    Path open = Files.createDirectory(folder.resolve("open"));
    Path ours = Files.createDirectory(open.resolve("ours"));
    Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxrwxrwx"));
    refused(ours, open);
    Files.setAttribute(open, "unix:mode", 01777);
    assertThat(TrustedPath.of(ours)).isEqualTo(ours);
    refused(open, open);
  }

  /** A user's umask may let his own group write; in another group there are others. */
  @Test
  void aFolderForAGroup() throws IOException {
    Path shared = Files.createDirectory(folder.resolve("shared"));
    Path ours = Files.createDirectory(shared.resolve("ours"));
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxr-x"));
    assumeTrue(UnixAccounts.effectiveUid() == 0, "gives folders to groups: needs root");
    assertThat(TrustedPath.of(ours)).isEqualTo(ours);
    Files.setAttribute(shared, "unix:gid", UnixAccounts.group("users").orElseThrow());
    refused(shared, shared);
    refused(ours, shared);
    Files.setAttribute(shared, "unix:mode", 02755);
    assertThat(TrustedPath.of(ours)).isEqualTo(ours);
  }

  @Test
  void aSymlinkLoop() throws IOException {
    Path link = folder.resolve("link");
    Files.createSymbolicLink(link, link);
    assertThatThrownBy(() -> TrustedPath.of(link)).isInstanceOf(IOException.class);
  }

  /** Links of a container lead to places in it. */
  @Test
  void belowAnotherRoot() throws IOException {
    Path file = Files.createFile(Files.createDirectory(folder.resolve("etc")).resolve("file"));
    Files.createSymbolicLink(folder.resolve("link"), Path.of("/../etc"));
    assertThat(TrustedPath.of(folder, Path.of("/link/file"))).isEqualTo(file);
  }
}
