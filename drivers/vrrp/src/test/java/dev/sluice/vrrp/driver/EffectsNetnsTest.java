package dev.sluice.vrrp.driver;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Keywords of an instance, each by what others see of it (docs/reference/configuration.md). */
@Tag("netns")
@Timeout(180)
class EffectsNetnsTest {
  private static String instance(String name, int vrid, int priority, String vip, String more) {
    return """
    vrrp_instance %s {
      interface eth0
      virtual_router_id %d
      version 3
      priority %d
      advert_int 0.2
      %s
      virtual_ipaddress {
        %s/24
      }
    }
    """
        .formatted(name, vrid, priority, more, vip);
  }

  private static String instance(int priority, String more) {
    return instance("VI_1", 51, priority, "10.77.0.100", more);
  }

  /** Waits until a frame like that passes a host's eth0; hex from the Ethernet header on. */
  private static void awaitFrame(String what, String namespace, Predicate<String> like) {
    MemorySegment in = Arena.ofAuto().allocate(2048);
    try (PacketSocket ear =
        TestNet.in(
            namespace,
            () -> {
              try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
                return PacketSocket.listen(
                    netlink.link("eth0").orElseThrow().index(), PacketSocket.ALL);
              }
            })) {
      TestNet.await(
          what,
          () -> {
            for (int n = ear.receive(in); n > 0; n = ear.receive(in)) {
              if (like.test(HexFormat.of().formatHex(in.asSlice(0, n).toArray(JAVA_BYTE)))) {
                return true;
              }
            }
            return false;
          },
          () -> "nothing like that");
    }
  }

  /** TTL at byte 22, protocol at 23, source at 26, destination at 30. */
  private static boolean advert(String frame, String ttl, String source, String destination) {
    return frame.startsWith("0800", 24)
        && frame.startsWith(ttl + "70", 44)
        && frame.startsWith(source + destination, 52);
  }

  @Test
  void multicastGroupsAreIsolated() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter two = new TestRouter(net.host(2));
        TestRouter three = new TestRouter(net.host(3))) {
      String group = "global_defs {\n  vrrp_mcast_group4 224.0.0.77\n}\n";
      one.apply(group + instance(200, ""));
      one.await(VrrpState.MASTER);
      two.apply(group + instance(100, ""));
      two.awaitEvent("its master", e -> e instanceof VrrpEvent.MasterSeen);
      awaitFrame("adverts", two.namespace, f -> advert(f, "ff", "0a4d0001", "e000004d"));
      three.apply(instance("VI_1", 51, 50, "10.77.0.150", ""));
      three.await(VrrpState.MASTER);
      assertThat(two.state()).isEqualTo(VrrpState.BACKUP);
    }
  }

  @Test
  void sourceAndTtlAreThoseThatAreConfigured() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      String two = net.host(2);
      TestNet.ip("-n", one.namespace, "addr", "add", "10.77.0.61/24", "dev", "eth0");
      one.apply(instance(200, "mcast_src_ip 10.77.0.61"));
      one.await(VrrpState.MASTER);
      awaitFrame("its source", two, f -> advert(f, "ff", "0a4d003d", "e0000012"));
      one.apply(
          instance(200, "unicast_src_ip 10.77.0.61\nunicast_ttl 9\nunicast_peer {\n10.77.0.2\n}"));
      awaitFrame("its TTL", two, f -> advert(f, "09", "0a4d003d", "0a4d0002"));
    }
  }

  @Test
  void addressesOnAnIpvlan() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance(200, "use_ipvlan"));
      String lacking = "this kernel has no ipvlan devices";
      assumeTrue(
          one.instance().faults().stream().noneMatch(fault -> fault.contains(lacking)), lacking);
      one.await(VrrpState.MASTER);
      TestNet.await(
          "the address on an ipvlan",
          () ->
              TestNet.ip("-n", one.namespace, "-d", "addr", "show", "type", "ipvlan")
                  .contains("10.77.0.100"),
          () -> TestNet.ip("-n", one.namespace, "-d", "addr"));
      one.driver.stop().join();
      assertThat(TestNet.ip("-n", one.namespace, "link", "show", "type", "ipvlan")).isBlank();
    }
  }

  @Test
  void aMasterThatDoesNotTrackItsInterfaceStaysMaster() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance(200, "dont_track_primary") + instance("VI_2", 52, 200, "10.77.0.102", ""));
      TestNet.await(
          "both are MASTER",
          () ->
              one.driver.snapshot().instances().stream()
                  .allMatch(i -> i.state() == VrrpState.MASTER),
          () -> one.events);
      net.cable(1, false);
      TestNet.await(
          "the other notices",
          () -> one.instance("VI_2").state() == VrrpState.FAULT,
          () -> one.events);
      assertThat(one.instance("VI_1").state()).isEqualTo(VrrpState.MASTER);
      assertThat(one.has("10.77.0.100")).isTrue();
    }
  }

  /** A source address that someone takes away, and gives back. */
  @Test
  void aTrackedSourceAddressThatIsMissingIsAFault() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      TestNet.ip("-n", one.namespace, "addr", "add", "10.77.0.61/32", "dev", "eth0");
      one.apply(instance(200, "mcast_src_ip 10.77.0.61\ntrack_src_ip"));
      one.await(VrrpState.MASTER);
      TestNet.ip("-n", one.namespace, "addr", "del", "10.77.0.61/32", "dev", "eth0");
      one.await(VrrpState.FAULT);
      TestNet.ip("-n", one.namespace, "addr", "add", "10.77.0.61/32", "dev", "eth0");
      one.await(VrrpState.MASTER);
    }
  }

  @Test
  void filesAndProcessesAreTermsOfThePriority() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(
          """
          track_file number {
            file /tmp/none
            weight 2
          }
          vrrp_track_process server {
            process no-such-program
            weight 30
          }
          vrrp_track_process must {
            process no-such-program
          }
          """
              + instance(100, "track_file {\nnumber\n}\ntrack_process {\nserver\nmust\n}"));
      one.driver.onFileValue("number", 5, "5");
      one.driver.onProcessState("server", true, 1, "1 runs");
      one.driver.onProcessState("must", true, 1, "1 runs");
      one.await(VrrpState.MASTER);
      TestNet.await(
          "the sum", () -> one.instance().effectivePriority() == 140, () -> one.instance().terms());
      assertThat(one.instance().terms())
          .startsWith("base 100")
          .contains("+10 number")
          .contains("+30 server");
      assertThat(one.instance().trackers())
          .extracting(t -> t.name() + " " + t.processes())
          .contains("number 0", "server 1", "must 1");
      one.driver.onProcessState("server", false, 0, "none runs");
      TestNet.await(
          "it is less", () -> one.instance().effectivePriority() == 110, () -> one.instance());
      one.driver.onProcessState("must", false, 0, "none runs");
      one.await(VrrpState.FAULT);
      one.driver.onProcessState("must", true, 1, "1 runs");
      one.await(VrrpState.MASTER);
    }
  }

  /** Weights of a group's trackers move every member, those of a member only where allowed. */
  @Test
  void aGroupsWeightMovesAllItsMembers() {
    String file = "track_file number {\n  file /tmp/none\n  weight 1\n}\n";
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(
          file
              + """
              vrrp_sync_group all {
                group {
                  VI_1
                  VI_2
                }
                sync_group_tracking_weight
                track_file {
                  number
                }
              }
              """
              + instance(100, "")
              + instance("VI_2", 52, 100, "10.77.0.102", ""));
      one.driver.onFileValue("number", 7, "7");
      TestNet.await(
          "both count it",
          () ->
              one.driver.snapshot().instances().stream()
                  .allMatch(i -> i.effectivePriority() == 107),
          () -> one.driver.snapshot().instances());
    }
  }

  /** An owner that ignores adverts, while another router claims to own the address, too. */
  @Test
  void anOwnerMayIgnoreAdverts() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter two = new TestRouter(net.host(2))) {
      one.apply(instance(255, "state MASTER\nowner_ignore_adverts"));
      one.await(VrrpState.MASTER);
      two.apply(instance(255, "state MASTER\nowner_ignore_adverts"));
      TestNet.await(
          "the lower address to hear and not to heed it",
          () -> one.counter(VrrpCounter.OWNER_IGNORED) >= 3,
          one::instance);
      assertThat(one.state()).isEqualTo(VrrpState.MASTER);
    }
  }

  /** V-34, and what strict checking of the list would be worth nobody's while. */
  @Test
  void anotherAddressListIsHonouredAndCounted() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter two = new TestRouter(net.host(2))) {
      one.apply(instance("VI_1", 51, 200, "10.77.0.101/24\n10.77.0.100", ""));
      one.await(VrrpState.MASTER);
      two.apply(instance(100, "skip_check_adv_addr"));
      TestNet.await(
          "it heard many", () -> two.counter(VrrpCounter.ADVERT_RECEIVED) >= 5, two::instance);
      assertThat(two.state()).isEqualTo(VrrpState.BACKUP);
      assertThat(two.instance().master()).isEqualTo(InetAddress.ofLiteral("10.77.0.1"));
      assertThat(two.counter(VrrpCounter.ADDRESS_LIST))
          .as("only the first was looked at")
          .isEqualTo(1);
      two.apply(instance(100, ""));
      TestNet.await(
          "each is looked at", () -> two.counter(VrrpCounter.ADDRESS_LIST) >= 4, two::instance);
    }
  }

  /** V-34: two groups that have one id by chance. Nobody may lose its address by it. */
  @Test
  void anotherGroupWithTheSameIdIsIgnored() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter two = new TestRouter(net.host(2))) {
      one.apply(instance("web", 51, 100, "10.77.0.100", "use_vmac\nvmac_xmit_base"));
      one.await(VrrpState.MASTER);
      two.apply(instance("db", 51, 200, "10.77.0.101", ""));
      two.await(VrrpState.MASTER);
      TestNet.await("it hears", () -> one.counter(VrrpCounter.OTHER_GROUP) >= 5, one::instance);
      assertThat(one.state()).isEqualTo(VrrpState.MASTER);
      assertThat(two.state()).isEqualTo(VrrpState.MASTER);
      assertThat(one.events)
          .filteredOn(VrrpEvent.PacketRejected.class::isInstance)
          .singleElement()
          .asString()
          .contains("10.77.0.101, none of which is ours", "00:00:5e:00:01:33");
    }
  }

  @Test
  void garpIsRepeatedIndefinitely() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(
          instance(200, "garp_master_delay 0\ngarp_master_repeat 1\ngarp_master_refresh 1\n"));
      one.await(VrrpState.MASTER);
      TestNet.await("the third", () -> one.counter(VrrpCounter.ARP_SENT) >= 3, one::instance);
    }
  }

  /** Groups of devices share a rate: two addresses on it go out one after the other. */
  @Test
  void garpIsRateLimitedPerDeviceGroup() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      long begin = System.nanoTime();
      one.apply(
          """
          garp_group {
            garp_interval 0.5
            interface eth0
          }
          """
              + instance(200, "garp_master_delay 0\ngarp_master_repeat 3\n"));
      one.await(VrrpState.MASTER);
      TestNet.await("all three", () -> one.counter(VrrpCounter.ARP_SENT) == 3, one::instance);
      // 0.64 s of silence before, and two pauses.
      assertThat(System.nanoTime() - begin).isGreaterThan(1_500_000_000L);
    }
  }

  /** A router that cannot be heard yet hears nobody either, and would take over from a master. */
  @Test
  void anAddressThatIsNotUsableYetIsNoSource() {
    String unicast = "nopreempt\nunicast_src_ip fd77::%d\nunicast_peer {\n fd77::%d\n }";
    try (TestNet net = new TestNet();
        TestRouter two = new TestRouter(net.host(2))) {
      TestNet.ip("-n", two.namespace, "address", "add", "fd77::2/64", "dev", "eth0", "nodad");
      two.apply(
          instance("VI_1", 51, 100, "fd77::100", unicast.formatted(2, 1)).replace("/24", "/64"));
      two.await(VrrpState.MASTER);
      try (TestRouter one = new TestRouter(net.host(1))) {
        one.apply(
            instance("VI_1", 51, 150, "fd77::100", unicast.formatted(1, 2)).replace("/24", "/64"));
        one.await(VrrpState.FAULT);
        // Three solicitations, a second apart.
        TestNet.run(
            List.of(
                "ip",
                "netns",
                "exec",
                one.namespace,
                "sysctl",
                "-qw",
                "net.ipv6.conf.eth0.dad_transmits=3"));
        TestNet.ip("-n", one.namespace, "address", "add", "fd77::1/64", "dev", "eth0");
        TestNet.await(
            "it says why",
            () -> one.instance().faults().toString().contains("fd77::1 cannot be used yet"),
            one::instance);
        one.await(VrrpState.BACKUP);
        one.awaitEvent("it hears", e -> e instanceof VrrpEvent.MasterSeen);
        long until = System.nanoTime() + Duration.ofSeconds(2).toNanos();
        TestNet.await(
            "three elections",
            () -> {
              assertThat(one.state()).isEqualTo(VrrpState.BACKUP);
              return System.nanoTime() > until;
            },
            () -> "");
      }
    }
  }

  /** As when the network is set up again: then the kernel counts the machine's as one of ours. */
  @Test
  void aHostAddressAddedLaterIsKept() {
    try (TestNet net = new TestNet()) {
      String host = net.host(1);
      TestNet.ip("-n", host, "link", "add", "lan", "type", "bridge");
      TestNet.ip("-n", host, "link", "set", "lan", "up");
      try (TestRouter one = new TestRouter(host)) {
        one.apply(instance("VI_1", 51, 150, "10.88.0.100", "").replace("100/24", "100/24 dev lan"));
        TestNet.await("the address", () -> one.has("10.88.0.100"), one::instance);
        TestNet.ip("-n", host, "address", "add", "10.88.0.1/24", "dev", "lan");
        TestNet.await("it is sheltered", () -> promotes(host).equals("1"), () -> promotes(host));
        TestNet.ip("-n", host, "link", "delete", "lan");
        TestNet.ip("-n", host, "link", "add", "lan", "type", "bridge");
        TestNet.ip("-n", host, "link", "set", "lan", "up");
        TestNet.await("the address again", () -> one.has("10.88.0.100"), one::instance);
        TestNet.ip("-n", host, "address", "add", "10.88.0.1/24", "dev", "lan");
        TestNet.await("it is again", () -> promotes(host).equals("1"), () -> promotes(host));
      }
      assertThat(TestNet.has(host, "10.88.0.100")).isFalse();
      assertThat(TestNet.has(host, "10.88.0.1")).isTrue();
      assertThat(promotes(host)).isEqualTo("0");
    }
  }

  private static String promotes(String namespace) {
    String name = "net.ipv4.conf.lan.promote_secondaries";
    return TestNet.run(List.of("ip", "netns", "exec", namespace, "sysctl", "-n", name)).strip();
  }
}
