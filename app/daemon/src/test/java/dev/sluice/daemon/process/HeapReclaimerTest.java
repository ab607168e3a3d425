package dev.sluice.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapReclaimerTest {
  private static final long SECOND = 1_000_000_000L;

  private final AtomicInteger collections = new AtomicInteger();
  private long heap = 300L << 20;
  private final HeapReclaimer care =
      new HeapReclaimer(Runnable::run, () -> heap, collections::incrementAndGet, 2L << 30);

  private static Configuration router(String lines) {
    return ConfigLoader.parse(
            "x.conf",
            "vrrp_instance VI_1 {\n  interface eth0\n  virtual_router_id 51\n  version 3\n"
                + "  virtual_ipaddress {\n    192.0.2.10\n  }\n  "
                + lines
                + "\n}\n",
            ConfigEnvironment.withEveryInterface("test"))
        .configuration();
  }

  private int after(Configuration configuration) {
    care.onReload(configuration, -3 * SECOND);
    for (int second = -3; second < 60; second++) {
      care.tick(second * SECOND);
    }
    return collections.get();
  }

  @ParameterizedTest
  @CsvSource({
    "advert_int 1, 1",
    "advert_int 3, 1",
    "advert_int 0.5, 0",
    "@sluice fast_failover, 1"
  })
  void callersAreNotBlocked(String line, int expected) {
    assertThat(after(router(line))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "advert_int 0.2, 100, 16",
    "advert_int 1, 100000, 48",
    "@sluice fast_failover, 100, 16",
    "@sluice fast_failover, 100000, 48",
    "advert_int 0.1, 100, 16",
    "advert_int 0.1, 100000, 512",
    "advert_int 0.09, 100, 512",
    "advert_int 0.01, 100, 512"
  })
  void garbageIsCollectedEarlyUnlessPeersWouldNotice(String line, long servers, int megabytes) {
    Configuration running = router(line);
    heap = 0;
    while (collections.get() == 0 && heap < 1L << 30) {
      heap += 1 << 20;
      care.limitGrowth(running, () -> servers);
    }
    assertThat(heap >> 20).isEqualTo(megabytes);
    heap += heap / 2;
    care.limitGrowth(running, () -> servers);
    assertThat(collections).as("what stays alive is not collected again and again").hasValue(1);
  }

  @ParameterizedTest
  @CsvSource({
    "advert_int 1, 10, 100000, 1",
    "advert_int 1, 10, 400000, 0",
    "advert_int 1, 1, 100000, 0",
    "advert_int 0.5, 10, 100000, 0"
  })
  void aBurstIsCollectedWhenItIsOver(
      String line, long megabytesPerSecond, long servers, int expected) {
    Configuration running = router(line);
    for (int second = 0; second < 120; second++) {
      if (second < 60) {
        heap += megabytesPerSecond << 20;
        assertThat(collections).hasValue(0);
      }
      care.collectAfterBurst(running, () -> servers, second * SECOND);
    }
    assertThat(collections).hasValue(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "300, 300, 1000, 320",
    "100, 300, 1000, 320",
    "100, 900, 1000, 120",
    "2500, 2500, 3000, 20"
  })
  void aCollectionBeginsInTheLongestGapBetweenAdverts(
      long first, long second, long interval, long delay) {
    long milli = SECOND / 1000;
    var masters =
        List.of(
            new AdvertGapExecutor.Schedule(first * milli, interval * milli),
            new AdvertGapExecutor.Schedule(second * milli, interval * milli));
    assertThat(AdvertGapExecutor.delayNanos(masters)).isEqualTo(delay * milli);
  }

  @Test
  void aSmallHeapIsLeftAlone() {
    heap = 60L << 20;
    assertThat(after(router("advert_int 1"))).isZero();
  }

  @Test
  void reloadsInARowAreOne() {
    care.onReload(router("advert_int 1"), 0);
    care.tick(4 * SECOND);
    care.onReload(router("advert_int 1"), 4 * SECOND);
    care.tick(6 * SECOND);
    assertThat(collections).hasValue(0);
    care.tick(10 * SECOND);
    care.tick(11 * SECOND);
    assertThat(collections).hasValue(1);
  }

  /** There is no collection, which takes half a second, unless it releases much. */
  @Test
  void aReloadThatLeavesLittleBehindIsLetGo() {
    assertThat(after(router("advert_int 1"))).isEqualTo(1);
    heap += 50L << 20;
    assertThat(after(router("advert_int 1"))).isEqualTo(1);
    heap += 150L << 20;
    assertThat(after(router("advert_int 1"))).isEqualTo(2);
  }
}
