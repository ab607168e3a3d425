package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.plane.xdp.layout.EndpointHashTable;
import dev.sluice.plane.xdp.layout.EndpointHashTable.Endpoint;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EndpointHashTableTest {
  private static final int SERVICES = 10_000;

  /** Addresses in a row crowd into few buckets: some entries must make room for others. */
  @Test
  void aPlaneForTenThousandServicesFitsTenThousandConsecutiveAddresses() {
    try (Arena arena = Arena.ofConfined()) {
      List<Endpoint> endpoints = new ArrayList<>();
      for (int i = 0; i < SERVICES; i++) {
        String address = "198.18.%d.%d".formatted(i / 256, i % 256);
        endpoints.add(new Endpoint(Rig.ip(address), 80, Protocol.TCP));
      }
      long bytes = (long) EndpointHashTable.bucketsFor(SERVICES) * Layout.ServiceBucket.SIZE;
      EndpointHashTable index =
          new EndpointHashTable(arena.allocate(bytes, 64), n -> endpoints.get(n - 1).address());
      for (int i = 0; i < SERVICES; i++) {
        index.put(endpoints.get(i), i + 1);
      }
      for (int i = 0; i < SERVICES; i++) {
        assertThat(index.get(endpoints.get(i))).isEqualTo(i + 1);
        index.remove(endpoints.get(i));
        assertThat(index.get(endpoints.get(i))).isZero();
      }
    }
  }
}
