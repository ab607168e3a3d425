package dev.sluice.config.pem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemTrustStoreTest {
  @Test
  void takesTheVariableElseTheFirstBundleThatExists(@TempDir Path folder) throws Exception {
    String bundle = Files.createFile(folder.resolve("bundle")).toString();
    List<String> bundles = List.of(folder + "/missing", bundle);
    assertThat(SystemTrustStore.file(Map.of("SSL_CERT_FILE", ""), bundles)).isEqualTo(bundle);
    assertThat(SystemTrustStore.file(Map.of("SSL_CERT_FILE", "/own"), bundles)).isEqualTo("/own");
    for (String useless : bundles) {
      assertThatThrownBy(() -> SystemTrustStore.read(useless))
          .hasMessageContainingAll(useless, "install ca-certificates");
    }
  }
}
