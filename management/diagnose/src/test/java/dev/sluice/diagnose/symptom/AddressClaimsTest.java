package dev.sluice.diagnose.symptom;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteNetlink;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("netns")
@Timeout(120)
class AddressClaimsTest {
  private static final String IP = "/usr/sbin/ip";
  private static final String NAMESPACE = "slc" + ProcessHandle.current().pid() + "claims";
  private static final InetAddress VIP = InetAddress.ofLiteral("2001:db8::10");
  private static final String MASTER = "02:00:00:00:00:01";
  private static final String KILLED = "02:00:00:00:00:02";

  /** Neighbour discovery is per device, so three devices of one namespace are three machines. */
  @Test
  void theAnswerOfAKilledMasterDoesNotDrawTheRouterBack() throws Exception {
    assumeTrue(Capabilities.has(Capability.SYS_ADMIN), "network namespaces need root");
    assumeTrue(Files.isExecutable(Path.of(IP)), "needs iproute2");
    run("netns add " + NAMESPACE);
    try {
      ip("link add name asking address " + MASTER + " type veth peer name killed");
      ip("link set killed address " + KILLED + " up");
      ip("link set asking up");
      ip("link add link asking name neighbor up type macvlan");
      ip("address add fe80::1/64 dev asking nodad");
      ip("address add 2001:db8::10/64 dev killed nodad");
      ip("neighbour add 2001:db8::10 lladdr " + MASTER + " dev neighbor nud stale");

      Map<InetAddress, Set<MacAddress>> claims = Map.of();
      // The kernel notices a carrier up to a second later.
      while (claims.isEmpty()) {
        claims = NetworkNamespace.in(NetworkNamespace.named(NAMESPACE), AddressClaimsTest::ask);
      }

      assertThat(claims).isEqualTo(Map.of(VIP, Set.of(MacAddress.parse(KILLED))));
      assertThat(ip("neighbour show 2001:db8::10 dev neighbor")).contains(MASTER);
    } finally {
      run("netns delete " + NAMESPACE);
    }
  }

  private static Map<InetAddress, Set<MacAddress>> ask() {
    try (var netlink = RouteNetlink.open()) {
      Link link =
          netlink.links().stream().filter(l -> l.name().equals("asking")).findFirst().orElseThrow();
      return AddressClaims.ask(link, List.of(VIP), Set.of());
    }
  }

  private static String ip(String words) throws IOException {
    return run("-n " + NAMESPACE + " " + words);
  }

  private static String run(String words) throws IOException {
    Process process =
        new ProcessBuilder((IP + " " + words).split(" ", -1)).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.onExit().join().exitValue()).as("ip %s: %s", words, output).isZero();
    return output;
  }
}
