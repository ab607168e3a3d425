package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Every recorded name is a setting, and what acts has the recorded default. */
@Tag("golden")
class SysctlGoldenTest {
  @TempDir Path folder;

  @TestFactory
  Stream<DynamicTest> everyRecordedSetting() throws IOException {
    // Another folder than the repository's need not have them.
    String other = System.getProperty("sluice.recordings");
    Path recordings = Path.of(other == null ? "../../testdata/recordings" : other, "ipvs");
    Assumptions.assumeTrue(
        other == null || Files.exists(recordings), () -> "there is no " + recordings);
    List<String> lines;
    try (Stream<Path> files = Files.list(recordings)) {
      lines =
          files
              .filter(f -> String.valueOf(f.getFileName()).matches("sysctl-.*\\.tsv"))
              .flatMap(SysctlGoldenTest::lines)
              .distinct()
              .sorted()
              .toList();
    }
    return lines.stream()
        .map(line -> line.split("\t", -1))
        .map(f -> DynamicTest.dynamicTest(String.join(" ", f), () -> check(f[0], f[1])));
  }

  private static Stream<String> lines(Path file) {
    try {
      return Files.readAllLines(file).stream().filter(l -> !l.startsWith("#") && !l.isBlank());
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  private List<String> complaints(String name, String value) throws IOException {
    Path file = folder.resolve(name + ".conf");
    Files.writeString(file, "lvs_settings {\n    " + name + " " + value + "\n}\n");
    LoadResult loaded = ConfigLoader.load(file, ConfigEnvironment.ofThisHost());
    return loaded.diagnostics().stream().map(Diagnostic::code).toList();
  }

  private void check(String name, String value) throws IOException {
    assertThat(complaints(name, value)).isSubsetOf("no-effect");
    if (complaints(name, "12345").contains("no-effect")) {
      return; // it is for the kernel's IPVS alone
    }
    int number = Integer.parseInt(value);
    IpvsSysctls.Builder kernel = IpvsSysctls.IPVS.toBuilder();
    assertThat(kernel.set(name, number)).isTrue();
    assertThat(kernel.build()).isEqualTo(IpvsSysctls.IPVS);
    IpvsSysctls.Builder ours = IpvsSysctls.SLUICE.toBuilder();
    assertThat(ours.set(name, number)).isTrue();
    // The one that is better on purpose: connections end with their server.
    assertThat(ours.build().equals(IpvsSysctls.SLUICE))
        .isEqualTo(!name.equals("expire_nodest_conn"));
  }
}
