package dev.sluice.vrrp.driver;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.nftables.NftTable;
import dev.sluice.linux.nftables.NftablesClient;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.testing.RequiredProgram;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Devices with virtual MACs, and the rules of nftables around them (V-80, V-81, V-82). */
@Tag("netns")
@Timeout(180)
@SuppressWarnings("try") // routers end in the middle of a test
class VmacTest {
  private static final String MAC = "00005e000133";

  private static DesiredVrrpConfig desired(String text) {
    Configuration configuration =
        ConfigLoader.parse("test.conf", text, ConfigEnvironment.withEveryInterface("test"))
            .configuration();
    return new DesiredVrrpConfig(
        configuration.vrrpInstances(),
        configuration.syncGroups(),
        configuration.trackers().scripts(),
        Duration.ZERO,
        configuration.global(),
        configuration.process(),
        configuration.garpGroups(),
        configuration.statics());
  }

  private static String instance(int priority, String vip, String more) {
    return """
    vrrp_instance VI_1 {
        interface eth0
        virtual_router_id 51
        priority %d
        advert_int 0.2
        version 3
        %s
        virtual_ipaddress {
            %s
        }
    }
    """
        .formatted(priority, more, vip);
  }

  /** Listens on a host's eth0. */
  private static final class Ear implements AutoCloseable {
    private final PacketSocket socket;
    private final MemorySegment in = Arena.ofAuto().allocate(2048);
    private final List<String> frames = new ArrayList<>();

    Ear(String namespace) {
      socket =
          TestNet.in(
              namespace,
              () -> {
                try (RtnetlinkClient netlink = RtnetlinkClient.open()) {
                  return PacketSocket.listen(
                      netlink.link("eth0").orElseThrow().index(), PacketSocket.ALL);
                }
              });
    }

    /** All frames so far, in hex. */
    List<String> heard() {
      for (int n = socket.receive(in); n > 0; n = socket.receive(in)) {
        frames.add(HexFormat.of().formatHex(in.asSlice(0, n).toArray(JAVA_BYTE)));
      }
      return frames;
    }

    List<String> from(String mac) {
      return heard().stream().filter(f -> f.startsWith(mac, 12)).toList();
    }

    @Override
    public void close() {
      socket.close();
    }
  }

  private static boolean advert(String frame) {
    return frame.startsWith("01005e000012") && frame.startsWith("70", 2 * 23);
  }

  private static String links(String namespace) {
    return TestNet.addresses(namespace);
  }

  private static String sysctl(String namespace, String name) {
    return TestNet.run(
            List.of("ip", "netns", "exec", namespace, "cat", "/proc/sys/net/ipv4/conf/" + name))
        .strip();
  }

  private static boolean pings(String namespace, String to) {
    RequiredProgram.find("ping", "iputils-ping");
    try {
      return new ProcessBuilder("ip", "netns", "exec", namespace, "ping", "-c", "1", "-W", "1", to)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor()
          == 0;
    } catch (IOException e) {
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  @Test
  void theDeviceComesIsSilentServesAndGoes() {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String two = net.host(2);
      String three = net.host(3);
      String before = sysctl(one, "eth0/arp_ignore") + sysctl(one, "all/rp_filter");
      try (Ear ear = new Ear(three);
          TestRouter a = new TestRouter(one);
          TestRouter b = new TestRouter(two)) {
        TestRouter.submit(b.driver, desired(instance(200, "10.77.0.100/24", "use_vmac"))).join();
        b.await(VrrpState.MASTER);
        TestNet.await(
            "adverts", () -> ear.from(MAC).stream().anyMatch(VmacTest::advert), ear::heard);
        assertThat(ear.heard())
            .as("adverts with another MAC")
            .noneMatch(f -> advert(f) && !f.startsWith(MAC, 12));
        assertThat(ear.from(MAC))
            .as("V-81: no reports with the virtual MAC")
            .noneMatch(f -> f.startsWith("02", 2 * 23) && f.startsWith("0800", 24));
        assertThat(links(two))
            .contains("vrrp.51@eth0")
            .contains("00:00:5e:00:01:33")
            .contains("macvlan mode private")
            .contains("inet 10.77.0.100/24 scope global vrrp.51");
        assertThat(sysctl(two, "vrrp.51/arp_ignore")).isEqualTo("1");
        assertThat(sysctl(two, "vrrp.51/accept_local")).isEqualTo("1");
        assertThat(sysctl(two, "vrrp.51/rp_filter")).isEqualTo("0");
        assertThat(sysctl(two, "eth0/arp_filter")).isEqualTo("1");
        assertThat(sysctl(two, "all/rp_filter")).isEqualTo("0");
        assertThat(pings(three, "10.77.0.100")).isTrue();

        // A backup hears adverts that carry the address of its own device, and keeps silent.
        try (Ear second = new Ear(one)) {
          TestRouter.submit(a.driver, desired(instance(100, "10.77.0.100/24", "use_vmac"))).join();
          TestNet.await("the device", () -> links(one).contains("vrrp.51@"), () -> links(one));
          a.awaitEvent("the master is seen", e -> e instanceof VrrpEvent.MasterSeen);
          assertThat(a.state()).isEqualTo(VrrpState.BACKUP);
          assertThat(links(one)).doesNotContain("10.77.0.100");
          assertThat(second.heard()).isNotEmpty();
        }
        b.close();
        a.await(VrrpState.MASTER);
        TestNet.await("the address", () -> links(one).contains("10.77.0.100"), () -> links(one));
        assertThat(pings(three, "10.77.0.100")).isTrue();
        assertThat(links(two)).doesNotContain("vrrp.51");
      }
      assertThat(links(one)).doesNotContain("vrrp.51");
      assertThat(sysctl(one, "eth0/arp_ignore") + sysctl(one, "all/rp_filter")).isEqualTo(before);
    }
  }

  @Test
  void whatOthersTakeAwayComesBack() {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      try (TestRouter a = new TestRouter(one)) {
        TestRouter.submit(a.driver, desired(instance(200, "10.77.0.100/24", "use_vmac"))).join();
        a.await(VrrpState.MASTER);
        TestNet.await("the address", () -> links(one).contains("10.77.0.100"), () -> links(one));
        TestNet.ip("-n", one, "link", "delete", "vrrp.51");
        a.awaitEvent(
            "the device is back",
            e ->
                e instanceof VrrpEvent.Restored(var _, String what, long times)
                    && what.equals("macvlan vrrp.51 on eth0")
                    && times == 1);
        TestNet.await(
            "the address is back", () -> links(one).contains("10.77.0.100"), () -> links(one));
        TestNet.ip("-n", one, "link", "set", "vrrp.51", "down");
        a.awaitEvent(
            "the device is up again",
            e ->
                e instanceof VrrpEvent.Restored(var _, String what, long times)
                    && what.equals("macvlan vrrp.51 on eth0")
                    && times == 2);
        assertThat(a.events)
            .as("the instance does not flap")
            .filteredOn(e -> e instanceof VrrpEvent.StateChanged s && s.from() == VrrpState.MASTER)
            .isEmpty();
        assertThat(a.state()).isEqualTo(VrrpState.MASTER);
      }
    }
  }

  @Test
  void onTheBaseAndUnderAnotherName() {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String three = net.host(3);
      TestNet.ip("-n", one, "link", "add", "vrrp.51", "type", "bridge");
      try (Ear ear = new Ear(three);
          TestRouter a = new TestRouter(one)) {
        TestRouter.submit(
                a.driver, desired(instance(200, "10.77.0.100/24", "use_vmac\nvmac_xmit_base")))
            .join();
        a.await(VrrpState.MASTER);
        TestNet.await(
            "an advert and a gratuitous ARP",
            () ->
                ear.heard().stream().anyMatch(VmacTest::advert)
                    && ear.from(MAC).stream().anyMatch(f -> f.startsWith("0806", 24)),
            ear::heard);
        assertThat(ear.from(MAC)).as("adverts carry the physical MAC").noneMatch(VmacTest::advert);
        assertThat(links(one)).contains("scope global vrrp.51.1");
      }
      assertThat(links(one)).contains("vrrp.51:").doesNotContain("vrrp.51.1");
    }
  }

  /**
   * As on hosts of virtual machines: the kernel puts our device on the device under the interface,
   * not on the interface.
   */
  @ParameterizedTest
  @ValueSource(strings = {"macvlan", "macvtap"})
  void onADeviceOfItsKind(String kind) {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String three = net.host(3);
      TestNet.ip("-n", one, "address", "flush", "dev", "eth0");
      TestNet.ip("-n", one, "link", "add", "mv0", "link", "eth0", "type", kind, "mode", "bridge");
      TestNet.ip("-n", one, "address", "add", "10.77.0.1/24", "dev", "mv0");
      TestNet.ip("-n", one, "link", "set", "mv0", "up");
      String before = sysctl(one, "eth0/arp_ignore") + sysctl(one, "mv0/arp_ignore");
      String conf = instance(200, "10.77.0.100/24", "use_vmac").replace("eth0", "mv0");
      try (Ear ear = new Ear(three);
          TestRouter a = new TestRouter(one)) {
        TestRouter.submit(a.driver, desired(conf)).join();
        a.await(VrrpState.MASTER);
        TestNet.await(
            "adverts", () -> ear.from(MAC).stream().anyMatch(VmacTest::advert), ear::heard);
        TestNet.await("an answer", () -> pings(three, "10.77.0.100"), () -> links(one));
        // A reload takes the device for ours.
        TestRouter.submit(a.driver, desired(conf.replace("200", "201"))).join();
        assertThat(a.state()).isEqualTo(VrrpState.MASTER);
      }
      assertThat(links(one)).doesNotContain("vrrp.51");
      assertThat(sysctl(one, "eth0/arp_ignore") + sysctl(one, "mv0/arp_ignore")).isEqualTo(before);
    }
  }

  @Test
  void ipv6() {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String three = net.host(3);
      for (String host : List.of(one, three)) {
        TestNet.await(
            "a link-local address",
            () -> links(host).contains("scope link") && !links(host).contains("tentative"),
            () -> links(host));
      }
      try (Ear ear = new Ear(three);
          TestRouter a = new TestRouter(one)) {
        TestRouter.submit(a.driver, desired(instance(200, "fe80::77:100/64", "use_vmac"))).join();
        a.await(VrrpState.MASTER);
        String mac = "00005e000233";
        TestNet.await(
            "adverts with the virtual MAC",
            () -> ear.from(mac).stream().anyMatch(f -> f.startsWith("333300000012")),
            ear::heard);
        assertThat(ear.from(mac))
            .as("no MLD reports with it")
            .noneMatch(f -> f.startsWith("333300000016"));
        TestNet.await(
            "the address",
            () -> links(one).contains("inet6 fe80::77:100/64 scope link"),
            () -> links(one));
        TestNet.await("a ping", () -> pings(three, "fe80::77:100%eth0"), () -> links(one));
      }
    }
  }

  /** V-82. */
  @Test
  void noAccept() {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String three = net.host(3);
      try (TestRouter a = new TestRouter(one)) {
        TestRouter.submit(a.driver, desired(instance(200, "10.77.0.100/24", "no_accept"))).join();
        a.await(VrrpState.MASTER);
        TestNet.await("the address", () -> links(one).contains("10.77.0.100"), () -> links(one));
        assertThat(pings(three, "10.77.0.1")).isTrue();
        assertThat(pings(three, "10.77.0.100")).isFalse();
        TestRouter.submit(a.driver, desired(instance(200, "10.77.0.100/24", "accept"))).join();
        assertThat(pings(three, "10.77.0.100")).isTrue();
        TestRouter.submit(a.driver, desired(instance(200, "10.77.0.100/24", "no_accept"))).join();
        assertThat(pings(three, "10.77.0.100")).isFalse();
      }
      TestNet.ip("-n", one, "address", "add", "10.77.0.100/24", "dev", "eth0");
      assertThat(pings(three, "10.77.0.100")).as("the table went with the daemon").isTrue();
    }
  }

  @Test
  @Tag("keepalived")
  void besideKeepalived() {
    Keepalived.assumePresent();
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String two = net.host(2);
      String text = instance(100, "10.77.0.100/24", "use_vmac");
      try (Keepalived peer = new Keepalived(two, "global_defs {\n}\n" + text)) {
        TestNet.await("keepalived is master", () -> links(two).contains("10.77.0.100"), peer::log);
        try (TestRouter a = new TestRouter(one)) {
          TestRouter.submit(a.driver, desired(instance(200, "10.77.0.100/24", "use_vmac"))).join();
          a.awaitEvent("keepalived is seen", e -> e instanceof VrrpEvent.MasterSeen);
          a.await(VrrpState.MASTER);
          TestNet.await(
              "keepalived gives way", () -> !links(two).contains("10.77.0.100"), peer::log);
        }
        TestNet.await(
            "keepalived is master again", () -> links(two).contains("10.77.0.100"), peer::log);
      }
    }
  }

  private static boolean table(String namespace) {
    return table(namespace, VrrpNftablesFirewall.DEFAULT_TABLE);
  }

  private static boolean table(String namespace, String name) {
    return TestNet.in(
        namespace,
        () -> {
          try (NftablesClient nftables = NftablesClient.open()) {
            return nftables.fingerprint(name).isPresent();
          }
        });
  }

  /** "flush ruleset", with which the firewalls of most distributions begin to load. */
  @Test
  void ourRulesOfNftablesComeBack() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      TestRouter.submit(one.driver, desired(instance(150, "10.77.0.100/24", "no_accept"))).join();
      assertThat(table(one.namespace)).isTrue();
      for (boolean copy : new boolean[] {false, true}) {
        long times = one.counter(VrrpCounter.RESTORED) + 1;
        TestNet.in(
            one.namespace,
            () -> {
              try (NftablesClient others = NftablesClient.open()) {
                if (copy) {
                  // An old copy of ours stood in the file of the firewall.
                  others.replace(
                      new NftTable(VrrpNftablesFirewall.DEFAULT_TABLE, List.of(), List.of()));
                } else {
                  others.delete(VrrpNftablesFirewall.DEFAULT_TABLE);
                }
                return true;
              }
            });
        one.awaitEvent(
            "it is back",
            e ->
                e instanceof VrrpEvent.Restored(var _, String what, long n)
                    && what.equals("nftables table inet " + VrrpNftablesFirewall.DEFAULT_TABLE)
                    && n == times);
        assertThat(table(one.namespace)).isTrue();
        assertThat(one.counter(VrrpCounter.RESTORED)).isEqualTo(times);
      }
    }
  }

  /**
   * A table that a killed daemon left, or a saved rule set brought back, when no_accept has gone.
   */
  @ParameterizedTest
  @ValueSource(strings = {"", "global_defs {\n nftables other\n}\n"})
  void aLegacyTableIsRemoved(String global) {
    String table = global.isEmpty() ? VrrpNftablesFirewall.DEFAULT_TABLE : "other";
    NftTable.Rule drop =
        NftTable.Rule.of(
            new NftTable.Expression.NetworkHeader(19, 1),
            new NftTable.Expression.EqualTo(100),
            NftTable.Expression.Verdict.DROP);
    NftTable left =
        new NftTable(
            table,
            List.of(
                new NftTable.KeySet(
                    VrrpNftablesFirewall.DEFAULT_TABLE, NftTable.KeyType.IPV4_ADDRESS, List.of())),
            List.of(new NftTable.Chain("in", NftTable.Hook.INPUT, -1, List.of(drop))));
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String three = net.host(3);
      put(one, left);
      try (TestRouter a = new TestRouter(one)) {
        a.apply(global + instance(200, "10.77.0.100/24", "")).await(VrrpState.MASTER);
        TestNet.await("an answer", () -> pings(three, "10.77.0.100"), () -> links(one));
        put(one, left);
        TestNet.await("it goes again", () -> !table(one, table), a::instance);
      }
    }
  }

  private static void put(String namespace, NftTable table) {
    boolean _ =
        TestNet.in(
            namespace,
            () -> {
              try (NftablesClient nftables = NftablesClient.open()) {
                nftables.replace(table);
              }
              return true;
            });
  }

  @Test
  void twoDaemonsOnAHostHaveATableEach() {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String three = net.host(3);
      String second =
          instance(200, "10.77.0.101/24", "no_accept").replace("51", "52").replace("VI_1", "VI_2");
      try (TestRouter a = new TestRouter(one);
          TestRouter b = new TestRouter(one, null, "sluice_vrrp_2")) {
        a.apply(instance(200, "10.77.0.100/24", "no_accept"));
        b.apply(second);
        for (TestRouter router : List.of(a, b)) {
          router.await(VrrpState.MASTER);
        }
        TestNet.await("the addresses", () -> links(one).contains("10.77.0.101"), () -> links(one));
        assertThat(pings(three, "10.77.0.100")).isFalse();
        assertThat(pings(three, "10.77.0.101")).isFalse();
        a.apply(instance(200, "10.77.0.100/24", ""));
        assertThat(pings(three, "10.77.0.100")).isTrue();
        assertThat(pings(three, "10.77.0.101")).isFalse();
      }
    }
  }

  @Test
  void whatAKilledDaemonLeftGoesWhenNobodyWantsIt() {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      // keepalived's look like ours, and it may be running.
      TestNet.ip(
          "-n", one, "link", "add", "vrrp.52", "link", "eth0", "type", "macvlan", "mode",
          "private");
      String conf = instance(200, "10.77.0.100/24", "use_vmac");
      try (DriverProcess killed = new DriverProcess(one, conf)) {
        TestNet.await("the address", () -> links(one).contains("10.77.0.100"), killed::log);
        killed.signal("KILL");
      }
      assertThat(links(one)).contains("vrrp.51@");
      try (TestRouter a = new TestRouter(one)) {
        TestRouter.submit(a.driver, desired(instance(200, "10.77.0.100/24", ""))).join();
        TestNet.await("it is gone", () -> !links(one).contains("vrrp.51@"), () -> links(one));
        assertThat(links(one)).contains("vrrp.52@");
        a.await(VrrpState.MASTER);
      }
    }
  }

  private static void sysctl(String namespace, String name, int value) {
    String setting = "net/ipv4/conf/" + name + "=" + value;
    TestNet.run(List.of("ip", "netns", "exec", namespace, "sysctl", "-w", setting));
  }

  @Test
  void aStrictReversePathFilterStaysOnAllOtherDevices() {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String client = net.host(3);
      sysctl(one, "all/rp_filter", 1);
      try (TestRouter a = new TestRouter(one)) {
        TestRouter.submit(a.driver, desired(instance(200, "10.77.0.100/24", "use_vmac"))).join();
        assertThat(sysctl(one, "vrrp.51/rp_filter")).isEqualTo("0");
        TestNet.await("an answer", () -> pings(client, "10.77.0.100"), () -> links(one));
        assertThat(sysctl(one, "eth0/rp_filter")).isEqualTo("1");
        sysctl(one, "all/rp_filter", 1); // as sysctl --system does
        TestNet.await("an answer again", () -> pings(client, "10.77.0.100"), () -> a.events);
      }
      assertThat(sysctl(one, "all/rp_filter")).isEqualTo("1");
    }
  }

  /** NetworkManager and DHCP clients give the route to the own subnet a metric. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theHostKeepsItsOwnAddressWhenItsRouteHasAMetric(boolean separateRoute) {
    try (TestNet net = new TestNet()) {
      String one = net.host(1);
      String client = net.host(3);
      List<String> commands =
          separateRoute
              ? List.of(
                  "address flush dev eth0 scope global",
                  "address add 10.77.0.1/24 dev eth0 noprefixroute",
                  "route add 10.77.0.0/24 dev eth0 metric 100")
              : List.of("address replace 10.77.0.1/24 dev eth0 metric 100");
      commands.forEach(command -> TestNet.ip(("-n " + one + " " + command).split(" ")));
      sysctl(one, "eth0/rp_filter", 1);
      try (TestRouter a = new TestRouter(one)) {
        TestRouter.submit(a.driver, desired(instance(200, "10.77.0.100/24", "use_vmac"))).join();
        TestNet.await("an answer", () -> pings(client, "10.77.0.100"), () -> links(one));
        TestNet.await(
            "an answer of the machine",
            () -> pings(client, "10.77.0.1"),
            () -> TestNet.ip("-n", one, "route"));
        assertThat(TestNet.ip("-n", one, "route", "get", "10.77.0.3"))
            .contains("dev eth0 src 10.77.0.1 ");
        // The reply makes the machine ask for the client's MAC address.
        TestNet.await(
            "an answer after a flush",
            () ->
                TestNet.ip("-n", one, "neigh", "flush", "all").isEmpty()
                    && pings(client, "10.77.0.100"),
            () -> links(one));
        assertThat(TestNet.ip("-n", client, "neigh", "show", "10.77.0.100"))
            .contains("00:00:5e:00:01:33");
      }
    }
  }

  @Test
  void aReloadChangesTheVirtualMacOfAMasterThatStaysMaster() {
    record Step(String lines, String device, String advertMac) {}
    String own = "020000000001";
    try (TestNet net = new TestNet();
        TestRouter a = new TestRouter(net.host(1))) {
      String client = net.host(3);
      for (Step step :
          List.of(
              new Step("use_vmac v1\nvmac_xmit_base", "v1", own),
              new Step("use_vmac v1", "v1", MAC),
              new Step("use_vmac v2", "v2", MAC),
              new Step("use_vmac v2 02:00:00:00:07:07", "v2", "020000000707"),
              new Step("", "eth0", own),
              new Step("use_vmac", "vrrp.51", MAC))) {
        TestRouter.submit(a.driver, desired(instance(200, "10.77.0.100/24", step.lines()))).join();
        a.await(VrrpState.MASTER);
        try (Ear ear = new Ear(client)) {
          TestNet.await(
              "adverts with " + step,
              () -> ear.from(step.advertMac()).stream().anyMatch(VmacTest::advert),
              () -> a.events);
        }
        // Adverts go first; addresses and gratuitous ARP follow.
        Pattern there =
            Pattern.compile("10.77.0.100/24 scope global (secondary )?" + step.device());
        TestNet.await(
            "the address on " + step.device() + " alone, and no other virtual MAC",
            () -> {
              String links = links(a.namespace);
              return there.matcher(links).find()
                  && links.split("10.77.0.100", -1).length == 2
                  && links.split("macvlan mode", -1).length == (step.lines().isEmpty() ? 1 : 2);
            },
            () -> links(a.namespace));
        TestNet.await("an answer with " + step, () -> pings(client, "10.77.0.100"), () -> a.events);
      }
      assertThat(a.events)
          .filteredOn(e -> e instanceof VrrpEvent.StateChanged)
          .as("to BACKUP and to MASTER, once")
          .hasSize(2);
    }
  }
}
