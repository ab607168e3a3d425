package dev.sluice.config.read.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

class AccessListLimitTest {
  @Test
  void theLimitIsTheSizeOfTheBpfMap() throws IOException {
    String root = System.getProperty("sluice.root");
    Assumptions.assumeTrue(root != null, "sluice.root is not set");
    Path maps = Path.of(root, "forwarding/plane-xdp/src/main/bpf/include/maps.h");
    assertThat(Files.readString(maps))
        .containsPattern("max_entries, " + AccessListLimit.MAX_PREFIXES + "\\);[^}]*} access SEC");
  }
}
