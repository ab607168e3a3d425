package dev.sluice.sync.driver;

import static dev.sluice.sync.driver.Node.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.SourceAddressSelector;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.key.KeyRotation;
import dev.sluice.sync.simulation.MemoryStore;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two directors, each in its own namespace, with a cable between them. */
@Tag("netns")
@Timeout(300)
class SyncNetnsTest {
  private static final int PORT = 5406;

  @TempDir Path folder;
  @AutoClose private TestNet net;
  private String leftHost;
  private String rightHost;
  private Path key;

  @BeforeEach
  void make() throws Exception {
    net = new TestNet();
    key = folder.resolve("key");
    KeyRotation.create(key);
    leftHost = net.namespace("l");
    rightHost = net.namespace("r");
    TestNet.connect(leftHost, "eth0", rightHost, "eth0");
    addAddresses(leftHost, 1);
    addAddresses(rightHost, 2);
  }

  private static void addAddresses(String namespace, int n) {
    TestNet.all(
        namespace,
        "address add 10.77.0." + n + "/24 dev eth0",
        "address add fd77::" + n + "/64 dev eth0 nodad");
  }

  private Node node(String namespace, String peer) {
    return TestNet.in(namespace, () -> new Node(new MemoryStore(1)).with(key, PORT, peer));
  }

  @Test
  void aCableThatBreaksIsNoticedAndWhatWasMissedComesLater() throws Exception {
    try (Node left = node(leftHost, "10.77.0.2");
        Node right = node(rightHost, "fd77::1")) {
      for (int client = 0; client < 1_000; client++) {
        left.store.packet(client, 1);
        right.store.packet(10_000 + client, 1);
      }
      until("in step", () -> left.inStep() && right.inStep());
      until("all there", () -> left.store.size() == 2_000 && right.store.size() == 2_000);
      until("seen", () -> left.peer().outbound().stage() == Stage.IN_STEP);

      TestNet.all(leftHost, "link set eth0 down");
      long cut = System.nanoTime();
      until("noticed", () -> !left.inStep() && !right.inStep());
      assertThat(System.nanoTime() - cut).isLessThan(10_000_000_000L);
      until("told", () -> !right.heard(SyncEvent.PeerLost.class).isEmpty());
      assertThat(right.heard(SyncEvent.PeerLost.class).getFirst().reason())
          .isEqualTo("it stopped responding");
      for (int client = 0; client < 10; client++) {
        left.store.packet(client, 2);
        right.store.packet(client + 10_000, 2);
      }
      TestNet.all(leftHost, "link set eth0 up");
      // The kernel takes the IPv6 address away with the link.
      TestNet.all(leftHost, "address replace fd77::1/64 dev eth0 nodad");
      until("in step again", () -> left.inStep() && right.inStep());
      assertThat(left.store.all()).isEqualTo(right.store.all());
      until("no snapshot left", () -> !left.heard(SyncEvent.InStep.class).getLast().snapshot());
      until("no snapshot right", () -> !right.heard(SyncEvent.InStep.class).getLast().snapshot());
      assertThat(left.heard(SyncEvent.Warning.class)).isEmpty();
    }
  }

  @Test
  void whatIsMissingIsSaidWhereThereAreOnlyVirtualAddresses() throws Exception {
    InetAddress virtual = InetAddress.ofLiteral("10.77.0.100");
    TestNet.all(leftHost, "address delete 10.77.0.1/24 dev eth0");
    Object _ =
        TestNet.in(
            leftHost,
            () -> {
              try (var netlink = RtnetlinkClient.open()) {
                int device = netlink.link("eth0").orElseThrow().index();
                return netlink.addAddress(InterfaceAddress.virtual(device, virtual, 24));
              }
            });
    SourceAddressSelector.avoid(Set.of(virtual));
    try (Node left = node(leftHost, "10.77.0.2")) {
      until("an attempt", () -> left.peer().connectAttempted());
      assertThat(left.peer().inbound().reason())
          .contains("only virtual addresses", "10.77.0.100/24");
    } finally {
      SourceAddressSelector.avoid(Set.of());
    }
  }
}
