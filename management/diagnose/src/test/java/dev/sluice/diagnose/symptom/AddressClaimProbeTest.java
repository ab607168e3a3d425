package dev.sluice.diagnose.symptom;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("netns")
@Timeout(120)
class AddressClaimProbeTest {
  private static final String IP = "/usr/sbin/ip";
  private static final String NAMESPACE = "slc" + ProcessHandle.current().pid() + "claims";
  private static final InetAddress VIP = InetAddress.ofLiteral("2001:db8::10");
  private static final InetAddress OUR_VIP = InetAddress.ofLiteral("2001:db8::11");
  private static final String MASTER = "02:00:00:00:00:01";
  private static final String KILLED = "02:00:00:00:00:02";

  /** Neighbour discovery is per device, so three devices of one namespace are three machines. */
  @ParameterizedTest
  @ValueSource(strings = {"asking", "vmac"})
  void theAnswerOfAKilledMasterDoesNotDrawTheRouterBack(String device) throws Exception {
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
      ip("link add link asking name vmac type macvlan");
      ip("link set vmac addrgenmode none");
      ip("link set vmac up");
      ip("address add 2001:db8::11/64 dev vmac nodad");
      ip("neighbour add 2001:db8::10 lladdr " + MASTER + " dev neighbor nud stale");

      Map<InetAddress, Set<MacAddress>> claims = Map.of();
      // The kernel notices a carrier up to a second later.
      while (claims.isEmpty()) {
        claims = NetworkNamespace.in(NetworkNamespace.named(NAMESPACE), () -> ask(device));
      }

      assertThat(claims).isEqualTo(Map.of(VIP, Set.of(MacAddress.parse(KILLED))));
      assertThat(ip("neighbour show 2001:db8::10 dev neighbor")).contains(MASTER);
      assertThat(ip("neighbour show dev killed"))
          .as("what the asked machine has learned")
          .doesNotContain("2001:db8::11");
    } finally {
      run("netns delete " + NAMESPACE);
    }
  }

  @Test
  void aStarvedThreadReadsTheRepliesThatHaveWaited() throws Exception {
    assumeTrue(Capabilities.has(Capability.SYS_ADMIN), "network namespaces need root");
    assumeTrue(Files.isExecutable(Path.of(IP)), "needs iproute2");
    run("netns add " + NAMESPACE);
    try {
      ip("link add name asking up type veth peer name neighbor");
      ip("link set neighbor up");
      ip("address add 192.0.2.1/24 dev neighbor");
      ip("address add 192.0.2.2/24 dev neighbor");
      while (askForTwo(Set.of()).size() < 2) {
        Thread.sleep(10); // The kernel notices a carrier up to a second later.
      }
      Set<MacAddress> slow =
          new HashSet<>() {
            @Override
            public boolean contains(Object mac) {
              LockSupport.parkNanos(500_000_000L);
              return false;
            }
          };
      assertThat(askForTwo(slow)).hasSize(2);
    } finally {
      run("netns delete " + NAMESPACE);
    }
  }

  private static Map<InetAddress, Set<MacAddress>> askForTwo(Set<MacAddress> localMacs)
      throws Exception {
    var two = List.of(InetAddress.ofLiteral("192.0.2.1"), InetAddress.ofLiteral("192.0.2.2"));
    return NetworkNamespace.in(
        NetworkNamespace.named(NAMESPACE),
        () -> {
          try (var netlink = RtnetlinkClient.open()) {
            Link link =
                netlink.links().stream().filter(l -> l.name().equals("asking")).toList().getFirst();
            return AddressClaimProbe.probe(link, null, two, localMacs);
          }
        });
  }

  private static Map<InetAddress, Set<MacAddress>> ask(String device) {
    try (var netlink = RtnetlinkClient.open()) {
      Link link =
          netlink.links().stream().filter(l -> l.name().equals(device)).findFirst().orElseThrow();
      var sources = new ProbeSourceSelector(netlink.addresses(), Set.of(VIP, OUR_VIP));
      return AddressClaimProbe.probe(
          link, sources.solicitor(link, netlink.links()), List.of(VIP), Set.of());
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
