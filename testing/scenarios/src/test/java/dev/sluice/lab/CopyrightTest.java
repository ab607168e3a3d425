package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packages' copyright file. */
class CopyrightTest {
  private static ExternalCommand.Result copyright(Path build) {
    return ExternalCommand.run(
        List.of(
            Requirements.launcher().resolveSibling("tools/copyright").toString(),
            build.toString()));
  }

  @Test
  void namesEveryLibraryOfTheBuild() throws Exception {
    Path record = Requirements.launcher().resolveSibling(".build/app");
    Path build = record.resolveSibling(Files.readAllLines(record).getFirst());
    try (Stream<Path> files = Files.walk(build)) {
      List<String> jars =
          files
              .map(file -> file.getFileName().toString())
              .filter(name -> name.endsWith(".jar") && !name.startsWith("sluice-"))
              .toList();
      assertThat(copyright(build).orThrow()).contains(jars).contains("AWS SDK");
    }
  }

  @Test
  void refusesALibraryWithoutAKnownLicence(@TempDir Path build) throws Exception {
    Files.createFile(
        Files.createDirectories(build.resolve("plugins/new")).resolve("auth-extras-1.0.jar"));
    ExternalCommand.Result result = copyright(build);
    assertThat(result.status()).isOne();
    assertThat(result.err()).contains("auth-extras-1.0.jar is unknown");
  }
}
