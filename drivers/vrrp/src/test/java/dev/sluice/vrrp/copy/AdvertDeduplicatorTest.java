package dev.sluice.vrrp.copy;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** V-94. */
class AdvertDeduplicatorTest {
  private static final InetAddress MASTER = InetAddress.ofLiteral("192.0.2.1");
  private static final long INTERVAL = 100;

  private final AdvertDeduplicator arrivals = new AdvertDeduplicator();

  /**
   * Plays arrivals like "direct:150:0" (path, priority, time); returns the priorities passed on.
   */
  private String play(String sequence) {
    List<String> passed = new ArrayList<>();
    for (String arrival : sequence.split(" ", -1)) {
      String[] parts = arrival.split(":", -1);
      int priority = Integer.parseInt(parts[1]);
      long at = Long.parseLong(parts[2]);
      if (parts[0].equals("direct")) {
        if (!arrivals.matchDirect(MASTER, priority, at)) {
          arrivals.onDirect(MASTER, priority, at, INTERVAL);
          passed.add(parts[1]);
        }
      } else if (!arrivals.matchCopy(MASTER, priority, at)) {
        arrivals.onCopy(MASTER, priority, at, INTERVAL);
        passed.add(parts[1]);
      }
    }
    return String.join(" ", passed);
  }

  @ParameterizedTest
  @CsvSource({
    "direct:150:0 copy:150:1 direct:150:100 copy:150:101, 150 150",
    "copy:150:0 direct:150:1 copy:150:100 direct:150:101, 150 150",
    "direct:150:0 copy:150:1 copy:150:101 direct:150:200, 150 150 150",
    "direct:150:0 direct:0:1 copy:150:2 copy:0:3, 150 0",
    "copy:150:0 copy:0:1 direct:150:2 direct:0:3, 150 0",
    "copy:150:0 copy:150:1 copy:0:2, 150 150 0",
    "copy:150:0 direct:0:10 copy:0:11, 150 0",
    "copy:150:0 direct:150:30 copy:150:31, 150 150",
    "copy:0:1 direct:150:2 direct:0:3, 0 150 0",
    "direct:0:1 copy:150:2 copy:0:3, 0 150 0",
    "direct:150:0 copy:0:40, 150 0",
    "direct:150:0 copy:150:1 copy:150:40, 150 150",
    "direct:0:500 copy:150:100, 0"
  })
  void eachAdvertIsPassedOnOnceAndInOrder(String sequence, String passed) {
    assertThat(play(sequence)).isEqualTo(passed);
  }

  @Test
  void anotherRoutersAdvertHidesNoCopy() {
    arrivals.onDirect(InetAddress.ofLiteral("192.0.2.2"), 150, 0, INTERVAL);
    assertThat(play("copy:150:1")).isEqualTo("150");
  }

  @Test
  void aFilterIsReportedAfterFourIntervalsUntilAnAdvertArrivesOrTheCopiesEnd() {
    play("copy:150:0 copy:150:100 copy:150:200 copy:150:300");
    assertThat(arrivals.onlyCopiesFrom(350)).isEmpty();
    play("copy:150:400");
    assertThat(arrivals.onlyCopiesFrom(450)).containsExactly(MASTER);
    assertThat(arrivals.onlyCopiesFrom(900)).isEmpty();
    play("copy:150:500 direct:150:501 copy:150:600");
    assertThat(arrivals.onlyCopiesFrom(650)).isEmpty();
  }
}
