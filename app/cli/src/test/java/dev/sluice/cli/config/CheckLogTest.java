package dev.sluice.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code sluice -tLOG}, as root in folders like /tmp. */
class CheckLogTest {
  @TempDir private Path folder = Path.of("");
  private Path configuration = Path.of("");
  private Path precious = Path.of("");

  @BeforeEach
  void write() throws IOException {
    configuration = Files.writeString(folder.resolve("keepalived.conf"), "no_such_keyword 1\n");
    precious = Files.writeString(folder.resolve("precious"), "precious\n");
  }

  @Test
  void aStrangersLinkIsReplacedAndNotFollowed() throws IOException {
    Path log = Files.createSymbolicLink(shared("rwxrwxrwx").resolve("log"), precious);
    test(log);
    assertThat(precious).hasContent("precious");
    assertThat(Files.isRegularFile(log, LinkOption.NOFOLLOW_LINKS)).isTrue();
    assertThat(log).content().contains("no_such_keyword");
  }

  /** Another name of the same file: what stands there is ours only when the file is new. */
  @Test
  void aStrangersHardLinkIsReplacedToo() throws IOException {
    Path log = Files.createLink(shared("rwxrwx---").resolve("log"), precious);
    test(log);
    assertThat(precious).hasContent("precious");
    assertThat(log).content().contains("no_such_keyword");
  }

  /** As with {@code -t/dev/stdout}, which is a link, and must stay one. */
  @Test
  void anAdministratorsLinkIsFollowed() throws IOException {
    Path log = Files.createSymbolicLink(shared("rwxr-xr-x").resolve("log"), precious);
    test(log);
    assertThat(log).isSymbolicLink();
    assertThat(precious).content().contains("no_such_keyword").doesNotContain("precious");
  }

  private Path shared(String permissions) throws IOException {
    Path shared = Files.createDirectory(folder.resolve("shared"));
    return Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString(permissions));
  }

  private void test(Path log) {
    CommandLine tested = CommandLine.run("-t" + log, "-f", configuration.toString());
    assertThat(tested.err()).isEmpty();
  }
}
