package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.diagnose.symptom.VirtualMacProbe.Result;
import dev.sluice.diagnose.symptom.VirtualMacProbe.Target;
import dev.sluice.linux.MacAddress;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VirtualMacProbeTest {
  private static final InetAddress MASTER = InetAddress.ofLiteral("192.0.2.11");
  private static final InetAddress VIP = InetAddress.ofLiteral("192.0.2.10");

  @ParameterizedTest
  @CsvSource({"0,0,REACHABLE", "2,2,REACHABLE", "99,0,CANNOT_SEND", "0,99,CANNOT_RECEIVE"})
  void aFewLostRequestsAreNoFailure(int lostBroadcasts, int lostUnicasts, Result expected) {
    VirtualMacProbe.Requester network =
        (addresses, only) -> {
          Map<InetAddress, Set<MacAddress>> claims = new HashMap<>();
          if (addresses.contains(MASTER)) {
            claims.put(MASTER, Set.of(MacAddress.parse("02:00:00:00:00:07")));
          }
          int lost = only == null ? lostBroadcasts : lostUnicasts;
          if (Collections.frequency(addresses, VIP) > lost) {
            claims.put(VIP, Set.of(MacAddress.parse("00:00:5e:00:01:33")));
          }
          return claims;
        };
    assertThat(VirtualMacProbe.probe(new Target("eth0", MASTER, VIP), network)).isEqualTo(expected);
  }
}
