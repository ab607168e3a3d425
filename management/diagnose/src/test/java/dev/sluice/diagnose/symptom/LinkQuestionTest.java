package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LinkQuestionTest {
  /** Commands wait for the thread that does this; the limit is far above the usual time. */
  @Test
  void manyServersInARowAreAskedForAtOnce() {
    Set<LinkFaultProbe.DirectServer> direct = new HashSet<>();
    for (int service = 0; service < 10_000; service++) {
      InetAddress vip = ip("10.97.%d.%d", service);
      for (int server = 0; server < 10; server++) {
        direct.add(
            new LinkFaultProbe.DirectServer(ip("10.96.%d.%d", (service * 10 + server) % 250), vip));
      }
    }
    long begin = System.nanoTime();
    var question = new LinkFaultProbe.Request(direct, Set.of(), Set.of());
    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(2));
    assertThat(question.direct()).hasSize(100_000);
  }

  /** As the Services of a Kubernetes pool on their nodes: runs of hashes make the copy slow. */
  @Test
  void addressesInARowHaveNoHashesInARow() {
    Set<Integer> hashes = new HashSet<>();
    for (int service = 0; service < 1_000; service++) {
      for (int node = 0; node < 100; node++) {
        hashes.add(
            new LinkFaultProbe.DirectServer(ip("10.96.%d.%d", node), ip("10.97.%d.%d", service))
                .hashCode());
      }
    }
    assertThat(hashes.size()).isGreaterThan(99_000);
    assertThat(hashes.stream().filter(hash -> hashes.contains(hash + 1)).count()).isLessThan(100);
  }

  private static InetAddress ip(String format, int number) {
    return InetAddress.ofLiteral(format.formatted(number / 250, 1 + number % 250));
  }
}
