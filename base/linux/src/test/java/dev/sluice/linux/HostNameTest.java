package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

class HostNameTest {
  @Test
  void theFullNameIsWhatHostnameSays() throws Exception {
    Process hostname = new ProcessBuilder("hostname", "--fqdn").start();
    String name =
        new String(hostname.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    Assumptions.assumeTrue(hostname.waitFor() == 0, "hostname --fqdn knows no name here");
    assertThat(HostName.fullyQualified()).isEqualTo(name);
  }
}
