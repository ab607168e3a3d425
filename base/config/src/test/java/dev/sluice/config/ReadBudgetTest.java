package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.HeapLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What is left of a main file that does not fit into the heap. */
final class ReadBudgetTest {
  private static final ConfigEnvironment SMALL = withHeap(4);

  @TempDir Path folder;

  private static ConfigEnvironment withHeap(long megabytes) {
    return new FakeEnvironment() {
      @Override
      public HeapLimit heapLimit() {
        return new HeapLimit(megabytes << 20);
      }
    };
  }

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
  void aLargeIncludeThatFitsIsNotSkippedForALaterOne() throws IOException {
    Files.writeString(folder.resolve("a.conf"), services(160));
    Files.writeString(folder.resolve("b.conf"), "~SEQ(i, 1, 900000) $V=1\n");
    Path main = Files.writeString(folder.resolve("main"), "include *.conf\n");
    LoadResult loaded = ConfigLoader.load(main, SMALL);
    assertThat(loaded.exceededLimit().orElseThrow().message()).contains("b.conf");
    assertThat(loaded.configuration().virtualServers()).hasSize(160);
  }

  /**
   * The heaps are the defaults with 512 MB and 1 GB. The last two files exceed the maxima of the
   * data plane, which must get them so that it can load a part.
   */
  @ParameterizedTest
  @Tag("rest")
  @CsvSource({
    "248, 10000, 2, ''",
    "496, 10000, 10, ''",
    "496, 10000, 10, TCP_CHECK { }",
    "496, 33000, 1, ''",
    "496, 1, 17000, ''"
  })
  void aLargeFileThatFitsIsReadWhole(int heap, int services, int servers, String check) {
    String pool =
        IntStream.range(0, servers)
            .mapToObj(
                i -> "real_server 198.18.%d.%d {\n%s\n}\n".formatted(i / 250, 1 + i % 250, check))
            .collect(Collectors.joining());
    String text =
        IntStream.rangeClosed(1, services)
            .mapToObj(i -> "virtual_server 192.0.2.10 %d {\nlb_kind DR\n%s}\n".formatted(i, pool))
            .collect(Collectors.joining());
    LoadResult loaded = ConfigLoader.parse("x", text, withHeap(heap));
    assertThat(loaded.exceededLimit()).isEmpty();
    assertThat(loaded.configuration().virtualServers().size()).isEqualTo(services);
    assertThat(loaded.configuration().virtualServers().getLast().realServers()).hasSize(servers);
  }

  @Test
  void otherLinesThatDoNotFitLeaveNoConfiguration() {
    LoadResult loaded = ConfigLoader.parse("x", "~SEQ(i, 1, 900000) $V=1\n", SMALL);
    assertThat(loaded.exceededLimit()).isPresent();
    assertThat(loaded.verdict().startable()).isFalse();
  }
}
