package dev.sluice.vrrp.driver;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.Sys;
import dev.sluice.linux.process.ThreadScheduling;
import dev.sluice.linux.socket.SocketSyscalls;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A reload gives the same state as a start, and does not disturb the unchanged instances. */
@Tag("netns")
@Timeout(180)
class ReloadedSettingsNetnsTest {
  private static final String VIP = "10.77.0.100";
  private static final int SO_RCVBUF = 8;

  private static String instance(int vrid, String vip, String more) {
    return """
    vrrp_instance VI_%d {
      interface eth0
      virtual_router_id %d
      version 3
      advert_int 0.05
      %s
      virtual_ipaddress {
        %s
      }
    }
    """
        .formatted(vrid, vrid, more, vip);
  }

  private static String exec(String namespace, String command) {
    return TestNet.ip("netns", "exec", namespace, "sh", "-c", command);
  }

  private static String hmac(int active, int... keys) {
    return IntStream.of(keys)
        .mapToObj(id -> "key " + id + " hex:" + ("0" + id).repeat(32) + "\n")
        .collect(Collectors.joining("", "auth_hmac {\n", "active_key " + active + "\n}"));
  }

  @Test
  void oneReloadAddsAKeyAndSignsWithIt() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter two = new TestRouter(net.host(2))) {
      one.apply(instance(51, VIP, "priority 200\n" + hmac(1, 1))).await(VrrpState.MASTER);
      one.apply(instance(51, VIP, "priority 200\n" + hmac(2, 1, 2)));
      two.apply(instance(51, VIP, hmac(2, 2)));
      TestNet.await(
          "adverts with the new key",
          () -> two.counter(VrrpCounter.ADVERT_RECEIVED) >= 3,
          two::instance);
    }
  }

  @Test
  void theReceiveBufferFollowsTheConfiguration() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      // The kernel doubles the size, to allow for its own overhead.
      one.apply(instance(51, VIP, "kernel_rx_buf_size 5000"));
      assertThat(one.onVrrpThread(() -> receiveBuffer(one))).isEqualTo(10_000);
      one.apply(instance(51, VIP, "kernel_rx_buf_size 7000"));
      assertThat(one.onVrrpThread(() -> receiveBuffer(one))).isEqualTo(14_000);
      one.apply(instance(51, VIP, ""));
      assertThat(one.onVrrpThread(() -> receiveBuffer(one))).isEqualTo(2 << 20);
      // A size above net.core.rmem_max must not leave the shared socket with less than the default.
      one.apply(instance(51, VIP, "") + instance(52, "10.77.0.101", "kernel_rx_buf_size 16777216"));
      assertThat(one.onVrrpThread(() -> receiveBuffer(one))).isEqualTo(32 << 20);
      one.apply(instance(51, VIP, ""));
      assertThat(one.onVrrpThread(() -> receiveBuffer(one))).isEqualTo(2 << 20);
    }
  }

  private static int receiveBuffer(TestRouter router) {
    int fd = ((VrrpEventLoop) router.part("engine")).instances.get("VI_51").socket.socket.fd();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment bytes = arena.allocate(JAVA_INT);
      MemorySegment length = arena.allocateFrom(JAVA_INT, Integer.BYTES);
      int _ =
          Sys.bind("getsockopt")
              .call(
                  Sys.CallState.in(arena),
                  fd,
                  SocketSyscalls.SOL_SOCKET,
                  SO_RCVBUF,
                  Sys.address(bytes),
                  Sys.address(length));
      return bytes.get(JAVA_INT, 0);
    }
  }

  /** Returns the calling thread's CPUs and real-time priority. */
  private static List<String> scheduling() {
    try {
      String stat = Files.readString(Path.of("/proc/thread-self/stat"));
      return List.of(
          Files.readAllLines(Path.of("/proc/thread-self/status")).stream()
              .filter(line -> line.startsWith("Cpus_allowed_list"))
              .findFirst()
              .orElseThrow(),
          stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[37]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void theThreadGetsItsCpusAndItsPriorityBack() {
    assumeTrue(ThreadScheduling.isSafe(), "needs two CPUs");
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      List<String> before = one.onVrrpThread(ReloadedSettingsNetnsTest::scheduling);
      String cpu = before.getFirst().split("\\D+", -1)[1];
      one.apply("global_defs {\n vrrp_rt_priority 20\n vrrp_cpu_affinity " + cpu + "\n}\n");
      assertThat(one.onVrrpThread(ReloadedSettingsNetnsTest::scheduling)).isNotEqualTo(before);
      one.apply("");
      assertThat(one.onVrrpThread(ReloadedSettingsNetnsTest::scheduling)).isEqualTo(before);
    }
  }

  @Test
  void virtualMacsAreDeletedOneByOneBetweenAdvertsAndAllAtAStop() {
    String many =
        IntStream.range(1, 5)
            .mapToObj(vrid -> instance(vrid, "10.77.0." + (200 + vrid), "use_vmac"))
            .collect(Collectors.joining());
    try (TestNet net = new TestNet()) {
      String host = net.host(1);
      try (TestRouter one = new TestRouter(host)) {
        one.apply(many);
        // The count runs on the VRRP thread, right after the reload.
        DesiredVrrpConfig none = TestRouter.desired("");
        var left =
            one.onVrrpThread(
                () -> TestRouter.submit(one.driver, none).thenApply(_ -> devices(host)));
        assertThat(left.join()).isEqualTo(3);
        TestNet.await("no device", () -> devices(host) == 0, () -> one.events);
        one.apply(many);
      }
      assertThat(devices(host)).isZero();
    }
  }

  private static long devices(String namespace) {
    return TestNet.ip("-n", namespace, "link").lines().filter(l -> l.contains("vrrp.")).count();
  }

  /** Each link may have its own fe80::1. */
  @Test
  void noAcceptDropsALinkLocalAddressOnlyOnItsOwnInterface() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      String client = net.host(2);
      TestNet.connect(one.namespace, "other", client, "other");
      TestNet.all(
          one.namespace,
          "address add fe80::11/64 dev eth0 nodad",
          "address add fe80::1/64 dev other nodad");
      TestNet.all(
          client,
          "address add fe80::2/64 dev eth0 nodad",
          "address add fe80::2/64 dev other nodad");
      one.apply(instance(51, "fe80::1/64", "accept")).await(VrrpState.MASTER);
      TestNet.await("a reply from the VIP", () -> replies(client, "fe80::1%eth0"), one::instance);
      one.apply(instance(51, "fe80::1/64", "no_accept"));
      TestNet.await("the other link", () -> replies(client, "fe80::1%other"), one::instance);
      assertThat(replies(client, "fe80::1%eth0")).isFalse();
    }
  }

  private static boolean replies(String namespace, String address) {
    return exec(namespace, "ping -c 1 -W 0.5 " + address + " || true").contains(" 1 received");
  }
}
