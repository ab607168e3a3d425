package dev.sluice.daemon.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.daemon.DamagedFiles;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.discovery.ServerHealth;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.state.StateFileChecksum;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The last good lists that a daemon leaves for the next one. */
class ServerDiscoveryServiceTest {
  private static final String STORED = "file /web\t192.0.2.21\nfile /web\t192.0.2.123 8080\n";
  private static final ServicePlan FILE =
      ServicePlan.of(
          ConfigLoader.parse(
                  "x",
                  "virtual_server 192.0.2.10 80 {\nlb_kind NAT\nreal_server file /web {\n}\n}\n",
                  ConfigEnvironment.ofThisHost(null))
              .configuration(),
          false,
          true);

  @TempDir Path state;

  private List<String> atTheNextStart() {
    return new ServerDiscoveryService(
            state, Runnable::run, _ -> {}, _ -> ServerHealth.UNKNOWN, () -> {})
            .withDiscoveredServers(FILE, ServicePlan.of(EmptyConfiguration.get(), false, true))
            .pools()
            .values()
            .stream()
            .flatMap(service -> service.realServers().stream())
            .map(real -> Addresses.endpoint(real.address(), real.port()))
            .toList();
  }

  @Test
  void aDamagedFileIsNeverMisread() throws Exception {
    Path file =
        Files.writeString(state.resolve("discovered"), StateFileChecksum.FIRST_LINE.add(STORED));
    DamagedFiles.areNeverMisread(file, this::atTheNextStart, List.of());
  }

  @Test
  void theFileOfAnOlderVersionIsReadUnlessALineIsCut() throws Exception {
    Path file = Files.writeString(state.resolve("discovered"), STORED);
    assertThat(atTheNextStart()).containsExactly("192.0.2.21:80", "192.0.2.123:8080");
    Path _ = Files.writeString(file, STORED.substring(0, STORED.indexOf("3 8080")));
    assertThat(atTheNextStart()).isEmpty();
  }
}
