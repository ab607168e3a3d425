package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.HeapLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is left of a main file that does not fit into the heap. */
final class ReadBudgetTest {
  private static final ConfigEnvironment SMALL =
      new FakeEnvironment() {
        @Override
        public HeapLimit heapLimit() {
          return new HeapLimit(4 << 20);
        }
      };

  @TempDir Path folder;

  private static String services(int count) {
    String service =
        "virtual_server 192.0.2.10 %d {\nlb_algo rr\nlb_kind DR\nprotocol TCP\nreal_server 192.0.2.21 {\nTCP_CHECK {\n}\n}\n}\n";
    return IntStream.rangeClosed(1, count)
        .mapToObj(service::formatted)
        .collect(Collectors.joining());
  }

  @Test
  void theFirstServicesAndTheInstancesAfterThemStay() {
    String instance =
        "vrrp_instance A {\ninterface eth0\nvirtual_router_id 7\nvirtual_ipaddress {\n192.0.2.10\n}\n}\n";
    LoadResult loaded = ConfigLoader.parse("x", services(1000) + instance, SMALL);
    assertThat(loaded.exceededLimit().orElseThrow().message()).contains("a Java heap of 4 MB");
    assertThat(loaded.verdict()).isEqualTo(new LoadVerdict(5, true));
    assertThat(loaded.configuration().virtualServers()).hasSizeBetween(150, 250);
    assertThat(loaded.configuration().vrrpInstances()).hasSize(1);
  }

  @Test
  void aReloadThatReusesServicesGivesTheVerdictOfAStart() throws IOException {
    Path path = folder.resolve("a.conf");
    var file = new ConfigFile(path);
    for (int count = 100; count <= 300; count += 50) {
      Files.writeString(path, services(count));
      LoadResult fresh = ConfigLoader.load(path, SMALL);
      LoadResult reloaded = file.read(SMALL);
      assertThat(reloaded.configuration()).isEqualTo(fresh.configuration());
      assertThat(reloaded.exceededLimit()).isEqualTo(fresh.exceededLimit());
    }
  }

  @Test
  void otherLinesThatDoNotFitLeaveNoConfiguration() {
    LoadResult loaded = ConfigLoader.parse("x", "~SEQ(i, 1, 900000) $V=1\n", SMALL);
    assertThat(loaded.exceededLimit()).isPresent();
    assertThat(loaded.verdict().startable()).isFalse();
  }
}
