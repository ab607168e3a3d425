package dev.sluice.cli.realserver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RealServerCommandTest {
  private static final String LAUNCHER = "sluice.launcher";

  @TempDir private Path folder;

  @BeforeEach
  void startedByTheLauncher() {
    System.setProperty(LAUNCHER, "/opt/sluice/sluice");
  }

  @AfterEach
  void forget() {
    System.clearProperty(LAUNCHER);
  }

  /** In a namespace, so that a failure harms nothing but the test. */
  @Test
  @Tag("netns")
  void anImageIsPreparedAndTheHostLeftAlone() throws Exception {
    Assumptions.assumeTrue(
        ProcessHandle.current().info().user().filter("root"::equals).isPresent(),
        "needs root: ./dev test");
    Path image = Files.createDirectories(folder.resolve("image"));
    Path units = Files.createDirectories(image.resolve("etc/systemd/system"));
    String runtime = folder.resolve("run").toString();
    String name = "slcri" + ProcessHandle.current().pid();
    ip("netns", "add", name);
    try {
      List<String> before = inside(name, RealServerCommandTest::machine);
      CommandLine add = inside(name, () -> realserver(runtime, image, "add"));
      assertThat(add.err()).isEmpty();
      assertThat(add.exitCode()).isZero();
      assertThat(inside(name, RealServerCommandTest::machine)).isEqualTo(before);
      assertThat(units.resolve("sluice-realserver-192-0-2-10.service")).exists();

      assertThat(inside(name, () -> realserver(runtime, image, "remove")).exitCode()).isZero();
      assertThat(units.resolve("sluice-realserver-192-0-2-10.service")).doesNotExist();
      assertThat(inside(name, RealServerCommandTest::machine)).isEqualTo(before);
      assertThat(folder.resolve("run")).doesNotExist();
    } finally {
      ip("netns", "delete", name);
    }
  }

  @Test
  void aLinkOutOfTheImageIsNotFollowed() throws IOException {
    Path image = Files.createDirectories(folder.resolve("image"));
    Path ours = Files.createDirectories(folder.resolve("ours/systemd/system"));
    Files.createSymbolicLink(image.resolve("etc"), folder.resolve("ours"));
    CommandLine add = realserver(folder.resolve("run").toString(), image, "add");
    assertThat(add.err()).contains("points outside " + image);
    assertThat(add.exitCode()).isEqualTo(1);
    assertThat(ours).isEmptyDirectory();
  }

  private static CommandLine realserver(String runtime, Path image, String action) {
    return CommandLine.run(
        "realserver", action, "192.0.2.10", "--root", image.toString(), "--runtime-dir", runtime);
  }

  /** What 'realserver add' would change. */
  private static List<String> machine() {
    try (var machine = new LiveKernelSettings()) {
      List<String> all = new ArrayList<>();
      machine.addresses().forEach(held -> all.add(held.toString()));
      all.add("lo up " + machine.linkUp("lo"));
      for (String setting : List.of("all.arp_ignore", "all.arp_announce", "lo.arp_ignore")) {
        all.add(setting + " " + machine.sysctl("net.ipv4.conf." + setting));
      }
      return all;
    }
  }

  private static <T> T inside(String name, Callable<T> task) throws Exception {
    return NetworkNamespace.in(NetworkNamespace.named(name), task);
  }

  private static void ip(String... words) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("ip"));
    command.addAll(List.of(words));
    assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
  }
}
