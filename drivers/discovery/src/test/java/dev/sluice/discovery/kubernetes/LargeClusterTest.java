package dev.sluice.discovery.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.sluice.linux.HeapLimit;
import dev.sluice.linux.testing.CappedJvm;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster that grows beyond a small heap. */
@Tag("rest")
class LargeClusterTest {
  @Test
  void neitherManyServersNorManyNodesFillTheHeap() throws Exception {
    assertThat(CappedJvm.run(128, Growth.class))
        .containsSubsequence(
            "one port: 5002 {}",
            "1000 ports: 5002 {ns/web=5002000}",
            "restarted: 0 {ns/web=5002000}");
  }

  /** Prints the number of servers after each step, and the Services that do not fit. */
  static final class Growth {
    private final TestCluster cluster = new TestCluster();

    private Growth() {}

    public static void main(String[] arguments) {
      new Growth().run();
    }

    private void run() {
      TestCluster.Draft web = cluster.service("web").has("192.0.2.100");
      addNodes(5_000);
      KubernetesPlan small = plan("one port", null);
      web.ports(1_000);
      KubernetesPlan _ = plan("1000 ports", small);
      KubernetesPlan _ = plan("restarted", null);
      assertThatIllegalStateException().isThrownBy(() -> addNodes(1 << 24));
    }

    private void addNodes(int count) {
      IntStream.range(0, count)
          .forEach(i -> {
            var address = TestCluster.ip("10.%d.%d.%d".formatted(i >> 16, (i >> 8) & 255, i & 255));
            cluster.mirror.setNode(
                "node" + i,
                new KubernetesNode(
                    "node" + i, List.of(address), KubernetesNode.Exclusion.NONE, false, true));
          });
    }

    private KubernetesPlan plan(String step, @Nullable KubernetesPlan before) {
      long room = HeapLimit.OF_PROCESS.serviceBytes();
      var plan =
          new KubernetesPlan(TestCluster.SCOPE, cluster.mirror.snapshot(), Set.of(), room, before);
      int servers = plan.services().stream().mapToInt(s -> s.realServers().size()).sum();
      System.out.println(step + ": " + servers + " " + plan.oversized());
      return plan;
    }
  }
}
