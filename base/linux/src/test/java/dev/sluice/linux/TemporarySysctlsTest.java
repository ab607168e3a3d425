package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.sluice.linux.state.DamagedStateFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test has a network namespace of its own, whose settings are nobody else's. */
@Tag("netns")
class TemporarySysctlsTest {
  private static final String ONE = "net.ipv4.conf.lo.accept_local";
  private static final String RANGE = "net.ipv4.ping_group_range";

  private static void alone(Callable<Void> test) throws Exception {
    try (var namespaces = TwoNamespaces.make()) {
      Void _ = namespaces.inLeft(test);
    }
  }

  @Test
  void theSuccessorOfAKilledProcessGivesBack(@TempDir Path folder) throws Exception {
    alone(() -> {
      Path file = folder.resolve("sysctls");
      String range = Sysctl.read(RANGE).orElseThrow();
      Sysctl.write(ONE, "0");
      TemporarySysctls.persistTo(file);
      TemporarySysctls.set(ONE, "1");
      TemporarySysctls.set(RANGE, "0 7");
      String left = Files.readString(file);
      TemporarySysctls.revertAll();
      assertThat(Sysctl.read(ONE)).contains("0");
      assertThat(Sysctl.read(RANGE)).contains(range);
      assertThat(file).doesNotExist();

      // As after a kill.
      Sysctl.write(ONE, "1");
      Files.writeString(file, left);
      TemporarySysctls.persistTo(file);
      TemporarySysctls.set(ONE, "1");
      TemporarySysctls.revert(ONE);
      assertThat(Sysctl.read(ONE)).contains("0");
      TemporarySysctls.revertAll();
      return null;
    });
  }

  @Test
  void aSpoiltLineCostsNoOther(@TempDir Path folder) throws Exception {
    alone(() -> {
      Path file = folder.resolve("sysctls");
      String here = NetworkNamespace.currentInode() + "\t";
      Sysctl.write(ONE, "1");
      Files.write(
          file,
          List.of(
              "sluice sysctls 1 " + Sysctl.read("kernel.random.boot_id").orElseThrow(),
              here + "/x\t0\t1",
              "x" + here + ONE + "\t0\t1",
              here + ONE + "\t0\t1"));
      TemporarySysctls.persistTo(file);
      TemporarySysctls.revertAll();
      assertThat(Sysctl.read(ONE)).contains("0");
      return null;
    });
  }

  @Test
  void aCutFileIsNeverMisread(@TempDir Path folder) throws Exception {
    alone(() -> {
      Path file = folder.resolve("sysctls");
      Sysctl.write(ONE, "0");
      TemporarySysctls.persistTo(file);
      TemporarySysctls.set(ONE, "1");
      String whole = Files.readString(file);
      TemporarySysctls.revertAll();
      for (int length = 0; length < whole.length(); length++) {
        Files.writeString(file, whole.substring(0, length));
        TemporarySysctls.persistTo(file);
        assertThat(DamagedStateFiles.warnings(folder)).as("%d bytes", length).hasSize(1);
        Files.delete(folder.resolve("sysctls.damaged"));
      }
      return null;
    });
  }

  @Test
  void aPipeInPlaceOfTheFileIsNotWaitedFor(@TempDir Path folder) throws Exception {
    Path pipe = folder.resolve("sysctls");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    assertTimeoutPreemptively(Duration.ofSeconds(30), () -> TemporarySysctls.persistTo(pipe));
  }

  /** A folder in its place stands for a full disk: the new file cannot take its name. */
  @Test
  void whatCannotBeWrittenYetIsWrittenLater(@TempDir Path folder) throws Exception {
    alone(() -> {
      Path file = folder.resolve("sysctls");
      Path obstacle = Files.createDirectories(file.resolve("obstacle"));
      Sysctl.write(ONE, "0");
      TemporarySysctls.persistTo(file);
      TemporarySysctls.set(ONE, "1");
      assertThat(folder).isDirectoryNotContaining("glob:**.new");
      Files.delete(obstacle);
      Files.delete(file);
      TemporarySysctls.tick();
      assertThat(file).content().contains(ONE);
      TemporarySysctls.revertAll();
      return null;
    });
  }

  @Test
  void whatTheAdministratorSetIsHis(@TempDir Path folder) throws Exception {
    alone(() -> {
      TemporarySysctls.persistTo(folder.resolve("sysctls"));
      Sysctl.write(ONE, "1");
      TemporarySysctls.set(ONE, "1");
      TemporarySysctls.revert(ONE);
      assertThat(Sysctl.read(ONE)).as("had the value before").contains("1");
      TemporarySysctls.set(ONE, "0");
      Sysctl.write(ONE, "1");
      TemporarySysctls.set(ONE, "1");
      TemporarySysctls.revertAll();
      assertThat(Sysctl.read(ONE)).as("set meanwhile").contains("1");
      return null;
    });
  }

  @Test
  void oneThatIsRefusedDoesNotKeepTheOthers(@TempDir Path folder) throws Exception {
    alone(() -> {
      Path file = folder.resolve("sysctls");
      TemporarySysctls.persistTo(file);
      Sysctl.write(ONE, "0");
      String range = Sysctl.read(RANGE).orElseThrow();
      Map<String, String> values = new LinkedHashMap<>();
      values.put(RANGE, "no range");
      values.put(ONE, "1");
      assertThatThrownBy(() -> TemporarySysctls.set(values))
          .isInstanceOf(SyscallException.class)
          .hasMessageContaining("ping_group_range");
      assertThat(Sysctl.read(ONE)).contains("1");
      TemporarySysctls.revert(List.of(ONE, RANGE));
      assertThat(Sysctl.read(ONE)).contains("0");
      assertThat(Sysctl.read(RANGE)).contains(range);
      assertThat(file).doesNotExist();
      return null;
    });
  }
}
