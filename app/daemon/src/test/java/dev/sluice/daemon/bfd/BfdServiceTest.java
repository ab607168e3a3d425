package dev.sluice.daemon.bfd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.election.BfdSessionPlanner;
import dev.sluice.director.testing.Eventually;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The states of sessions that VRRP and checkers get. */
@Tag("netns")
class BfdServiceTest {
  private static final InetAddress US = InetAddress.ofLiteral("127.0.0.1");
  private static final InetAddress PEER = InetAddress.ofLiteral("127.0.0.2");
  private static final int PORT = 3784;
  private static final int MULTIHOP_PORT = 4784;

  /** States as numbers in packets. */
  private static final int ADMIN_DOWN = 0;

  private static final int DOWN = 1;

  private final List<String> reported = new CopyOnWriteArrayList<>();

  /** Shortens all delays to a moment. */
  private static final class Hasty extends ScheduledThreadPoolExecutor {
    Hasty() {
      super(1);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
      return super.schedule(task, 50, TimeUnit.MILLISECONDS);
    }
  }

  private static void ip(String... words) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(words));
    command.addFirst("ip");
    assertThat(new ProcessBuilder(command).inheritIO().start().waitFor()).isZero();
  }

  /** A neighbour's first packet; Java sends it with a TTL of 64, as if it had crossed routers. */
  private static void speak() throws IOException {
    speak(DOWN, PORT);
  }

  private static void speak(int state, int port) throws IOException {
    byte[] packet =
        ByteBuffer.allocate(24)
            .putInt(0x20_00_03_18 | state << 22)
            .putInt(1)
            .putInt(0)
            .putInt(1_000_000)
            .putInt(1_000_000)
            .array();
    try (DatagramSocket socket = new DatagramSocket(0, PEER)) {
      socket.send(new DatagramPacket(packet, packet.length, US, port));
    }
  }

  @Test
  void droppedPacketsDoNotCountAsATimeout() throws Exception {
    inNamespace(this::follow);
  }

  /** RFC 5882 4.1: a director that starts while the neighbour's BFD is switched off. */
  @Test
  void aSessionThatTheNeighbourHoldsDownIsNoFailure() throws Exception {
    inNamespace(this::followHeld);
  }

  private interface Scenario {
    void run() throws IOException;
  }

  private static void inNamespace(Scenario scenario) throws Exception {
    assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
    String namespace = "slcs" + ProcessHandle.current().pid();
    ip("netns", "add", namespace);
    try {
      ip("-n", namespace, "link", "set", "lo", "up");
      NetworkNamespace.in(
          NetworkNamespace.named(namespace),
          () -> {
            scenario.run();
            return true;
          });
    } finally {
      ip("netns", "delete", namespace);
    }
  }

  private void followHeld() throws IOException {
    try (var timers = new Hasty();
        var service = service(timers)) {
      apply(service, configuration("a", "multihop"));
      assertThat(reported).containsExactly("a false: not up yet with 127.0.0.2");
      speak(ADMIN_DOWN, MULTIHOP_PORT);
      speak(ADMIN_DOWN, MULTIHOP_PORT);
      Eventually.until("that it is no failure", () -> reported.size() > 1);
      String held =
          " null: 127.0.0.2 shut the session down administratively, which is not a failure";
      assertThat(reported.getLast()).isEqualTo("a" + held);
      apply(service, configuration("b", "multihop"));
      assertThat(reported.getLast()).as("under another name").isEqualTo("b" + held);
      speak(DOWN, MULTIHOP_PORT);
      Eventually.until("that it is switched on, in vain", () -> !reported.getLast().endsWith(held));
      assertThat(reported.getLast())
          .isEqualTo("b false: 127.0.0.2 sends packets, but does not receive ours");
    }
  }

  private static Configuration configuration(String name, String more) {
    return ConfigLoader.parse(
            "test.conf",
            "bfd_instance " + name + " {\n  neighbor_ip 127.0.0.2\n  " + more + "\n}\n",
            ConfigEnvironment.ofThisHost())
        .configuration();
  }

  private BfdService service(ScheduledThreadPoolExecutor timers) {
    return new BfdService(
        timers,
        _ -> {},
        (name, up, evidence) -> reported.add(name + " " + up + ": " + evidence),
        (_, _, _, _) -> {});
  }

  private void follow() throws IOException {
    try (var timers = new Hasty();
        var service = service(timers)) {
      apply(service, configuration("a", ""));
      assertThat(reported).containsExactly("a false: not up yet with 127.0.0.2");
      speak();
      Eventually.until("why it is down", () -> reported.size() > 1);
      assertThat(reported.get(1))
          .startsWith("a false: packets from 127.0.0.2 arrive but are dropped: TTL or hop limit");
      Eventually.until(
          "the end of the packets",
          () -> reported.getLast().equals("a false: no packets from 127.0.0.2"));
      speak();
      Eventually.until("their return", () -> reported.getLast().contains("arrive but are dropped"));
    }
  }

  private static void apply(BfdService service, Configuration configuration) {
    service.configure(configuration);
    service.apply(BfdSessionPlanner.desiredSessions(configuration, Map.of()));
  }
}
