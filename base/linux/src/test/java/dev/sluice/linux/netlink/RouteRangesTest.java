package dev.sluice.linux.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RouteRangesTest {
  @ParameterizedTest
  @CsvSource({
    "10.0.0.0, 10.0.255.255, true",
    "10.0.255.255, 10.1.0.0, false",
    "10.1.0.0, 10.1.0.6, true",
    "10.1.0.6, 10.1.0.7, false",
    "10.1.0.7, 10.1.0.8, false",
    "10.1.0.8, 10.1.127.255, true",
    "10.1.127.255, 10.1.128.0, false",
    "10.255.255.255, 11.0.0.0, false",
    "9.0.0.1, 11.0.0.1, false",
    "11.0.0.1, 2001:db8::1, false"
  })
  void aRangeEndsWhereARouteBeginsOrEnds(String one, String other, boolean same) {
    var ranges = new RouteRanges();
    ranges.add(InetAddress.ofLiteral("10.0.0.0"), 8);
    ranges.add(InetAddress.ofLiteral("10.1.0.0"), 17);
    ranges.add(InetAddress.ofLiteral("10.1.0.7"), 32);
    Object range = ranges.rangeOf(InetAddress.ofLiteral(one));
    assertThat(range.equals(ranges.rangeOf(InetAddress.ofLiteral(other)))).isEqualTo(same);
  }
}
