package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.DataPlane.Handshakes;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Three servers that are looked at once a second. */
class PassiveCheckTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int LIMIT = 10;

  private final long[] opened = new long[3];
  private final long[] established = new long[3];
  private PassiveCheck check = PassiveCheck.initial();
  private long now = -5 * SECOND;

  private static RealKey real(int n) {
    return new RealKey(InetAddress.ofLiteral("10.0.0." + n), 80);
  }

  /** A second with so many new connections, and so many that were established, per server. */
  private String second(int[] begun, int[] answered) {
    now += SECOND;
    var totals = new ArrayList<Handshakes>();
    for (int i = 0; i < opened.length; i++) {
      opened[i] += begun[i];
      established[i] += answered[i];
      totals.add(new Handshakes(real(i + 1), opened[i], established[i], 0, opened[i], 0, 0, 0, 0));
    }
    PassiveCheck.Step step = check.onCounters(totals, LIMIT, now);
    check = step.next();
    return step.findings().stream()
        .map(f ->
            switch (f) {
              case PassiveCheck.Finding.Silent s ->
                  "silent" + number(s.real()) + " " + s.ejectionNanos() / SECOND;
              case PassiveCheck.Finding.Trial t -> "trial" + number(t.real());
            })
        .collect(Collectors.joining(" "));
  }

  private static int number(RealKey key) {
    return key.address().getAddress()[3];
  }

  private static int[] of(int... n) {
    return n;
  }

  /** The findings, each with its second; servers that are out get no connections. */
  private List<String> seconds(int count, int[] begun, int[] answered) {
    var found = new ArrayList<String>();
    for (int i = 1; i <= count; i++) {
      int[] b = begun.clone();
      int[] a = answered.clone();
      for (int r = 0; r < 3; r++) {
        if (check.isEjected(real(r + 1))) {
          b[r] = 0;
          a[r] = 0;
        }
      }
      String findings = second(b, a);
      if (!findings.isEmpty()) {
        found.add(i + ": " + findings);
      }
    }
    return found;
  }

  @Test
  void aSilentServerIsPausedWithIncreasingBackoff() {
    assertThat(seconds(10, of(5, 5, 5), of(5, 5, 5))).isEmpty();
    assertThat(seconds(60, of(5, 5, 5), of(5, 0, 5)))
        .containsExactly(
            "4: silent2 5",
            "9: trial2",
            "13: silent2 10",
            "23: trial2",
            "27: silent2 20",
            "47: trial2",
            "51: silent2 40");
  }

  @Test
  void aServerThatRepliesAgainIsTrustedAgain() {
    seconds(2, of(5, 5, 5), of(5, 5, 5));
    assertThat(seconds(30, of(9, 9, 9), of(9, 0, 9))).hasSizeGreaterThan(3);
    assertThat(seconds(200, of(9, 9, 9), of(9, 9, 9))).hasSizeLessThanOrEqualTo(1);
    // From the shortest time on again.
    assertThat(seconds(10, of(9, 9, 9), of(9, 0, 9)).getFirst()).endsWith("silent2 5");
  }

  @Test
  void aFloodOrNetworkOutageAffectsAllServersAlike() {
    assertThat(seconds(100, of(1000, 1000, 1000), of(0, 0, 0))).isEmpty();
    // One in a thousand is honest: ten honest ones are to be expected before it counts.
    assertThat(seconds(9, of(1000, 1000, 1000), of(1, 0, 1))).isEmpty();
    assertThat(seconds(9, of(1000, 1000, 1000), of(1, 1, 1))).isEmpty();
  }

  @Test
  void fewConnectionsTakeTheirTime() {
    seconds(1, of(100, 100, 100), of(100, 100, 100));
    assertThat(seconds(1, of(100, 8, 100), of(100, 0, 100))).isEmpty();
    assertThat(seconds(100, of(100, 0, 100), of(100, 0, 100))).isEmpty();
    assertThat(seconds(1, of(100, 1, 100), of(100, 0, 100))).isEmpty();
    assertThat(seconds(1, of(100, 1, 100), of(100, 0, 100))).hasSize(1);
  }

  /** Whatever the plane says: who answers within a second is never taken out, and never all are. */
  @Test
  void healthyServersStayAndNeverAllAreRemoved() {
    var random = new Random(11);
    for (int round = 0; round < 200; round++) {
      check = PassiveCheck.initial();
      int dead = random.nextInt(3);
      int late = 0;
      for (int i = 0; i < 100; i++) {
        int[] begun = random.ints(3, 0, 1 + random.nextInt(50)).toArray();
        int[] answered = begun.clone();
        // Some of the last ones are still under way, and are counted a second later.
        int lag = Math.min(answered[(dead + 1) % 3], random.nextInt(5));
        answered[(dead + 1) % 3] += late - lag;
        late = lag;
        answered[dead] = 0;
        String found = second(begun, answered);
        assertThat(found)
            .as(() -> Arrays.toString(begun))
            .doesNotContain("silent" + ((dead + 1) % 3 + 1), "silent" + ((dead + 2) % 3 + 1));
      }
    }
  }

  @Test
  void resetCountersDoNotCountAsReplies() {
    seconds(5, of(5, 5, 5), of(5, 5, 5));
    Arrays.fill(opened, 0);
    Arrays.fill(established, -7);
    assertThat(seconds(5, of(5, 5, 5), of(5, 5, 5))).isEmpty();
    assertThat(seconds(5, of(5, 5, 5), of(5, 0, 5))).hasSize(1);
  }

  @Test
  void synsWithoutALocalPortDoNotCountAgainstAServer() {
    assertThat(isTakenOut(0)).isTrue();
    assertThat(isTakenOut(10)).isFalse();
  }

  /** Two servers get ten connections a second each, and one of them completes none. */
  private static boolean isTakenOut(long dropsPerSecond) {
    var good = new RealKey(InetAddress.ofLiteral("10.0.0.1"), 80);
    var full = new RealKey(InetAddress.ofLiteral("10.0.0.2"), 80);
    PassiveCheck passive = PassiveCheck.initial();
    for (long second = 0; second < 7; second++) {
      long n = 10 * second;
      long drops = dropsPerSecond * second;
      var totals =
          List.of(
              new Handshakes(good, n, n, 0, n, n, 0, 0, drops),
              new Handshakes(full, n, 0, 0, n, 0, 0, 0, drops));
      passive = passive.onCounters(totals, 5, second * 1_000_000_000L).next();
    }
    return passive.isEjected(full);
  }
}
