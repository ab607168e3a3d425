package dev.sluice.http.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OriginPolicyTest {
  private static final List<String> NAMES = List.of("director1", "*.example.com");

  private static boolean admitted(@Nullable String host, @Nullable String origin, String here) {
    return OriginPolicy.checkOrigin(host, origin, "http", InetAddress.ofLiteral(here), NAMES)
        == null;
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:9180, 127.0.0.1, true",
    "localhost:9180, 127.0.0.1, true",
    "localhost, 192.0.2.1, false",
    "[::1]:9180, ::1, true",
    "[0:0:0:0:0:0:0:1], ::1, true",
    "192.0.2.1, 192.0.2.1, true",
    "192.0.2.2, 192.0.2.1, false",
    "Director1., 192.0.2.1, true",
    "a.example.com:9180, 192.0.2.1, true",
    "example.com, 192.0.2.1, false",
    "a.b.example.com, 192.0.2.1, false",
    "director1.evil.example, 192.0.2.1, false",
    "[::1, ::1, false",
    "'', 192.0.2.1, false"
  })
  void onlyItsOwnNamesLeadHere(String host, String here, boolean admitted) {
    assertThat(admitted(host, null, here)).isEqualTo(admitted);
  }

  @Test
  void onlyItsOwnPagesMayAsk() {
    assertThat(admitted("127.0.0.1:9180", "http://127.0.0.1:9180", "127.0.0.1")).isTrue();
    assertThat(admitted("127.0.0.1:9180", "http://127.0.0.1:8080", "127.0.0.1")).isFalse();
    assertThat(admitted("127.0.0.1:9180", "https://127.0.0.1:9180", "127.0.0.1")).isFalse();
    assertThat(admitted("127.0.0.1:9180", "null", "127.0.0.1")).isFalse();
  }

  /** Scripts with HTTP/1.0; every browser sends a host. */
  @Test
  void noHostIsNoPage() {
    assertThat(admitted(null, null, "127.0.0.1")).isTrue();
    assertThat(admitted(null, "http://127.0.0.1", "127.0.0.1")).isFalse();
  }
}
