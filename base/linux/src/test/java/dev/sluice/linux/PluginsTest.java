package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PluginsTest {
  @Test
  void aPluginOfAnotherVersionIsRefused(@TempDir Path plugins) throws IOException {
    Path folder = Files.createDirectory(plugins.resolve("cloud"));
    assertThatIOException()
        .isThrownBy(() -> Plugins.requireVersion(folder, "0.3.0"))
        .withMessageEndingWith("reinstall sluice");
    try (var jar = new ZipOutputStream(Files.newOutputStream(folder.resolve("sluice-cloud.jar")))) {
      jar.putNextEntry(new ZipEntry("META-INF/maven/dev.sluice/sluice-cloud/pom.properties"));
      jar.write("version=0.3.0\n".getBytes(StandardCharsets.US_ASCII));
    }

    Plugins.requireVersion(folder, "0.3.0");
    assertThatIOException()
        .isThrownBy(() -> Plugins.requireVersion(folder, "0.2.0"))
        .withMessageContaining("has version 0.3.0, but this process has 0.2.0; restart sluice");
  }
}
