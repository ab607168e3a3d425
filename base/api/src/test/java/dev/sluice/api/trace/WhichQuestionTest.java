package dev.sluice.api.trace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WhichQuestionTest {
  @Test
  void addressesAreReadAsPeopleWriteThem() {
    assertThat(WhichQuestion.of("198.51.100.7", "192.0.2.10:53/UDP", null, "eth0"))
        .isEqualTo(new WhichQuestion("198.51.100.7", 0, "192.0.2.10", 53, "udp", "eth0"));
    assertThat(WhichQuestion.of("[2001:db8::7]:51000", "[2001:db8::10]:80", "tcp", null))
        .isEqualTo(new WhichQuestion("2001:db8::7", 51000, "2001:db8::10", 80, "tcp", null));
    assertThat(WhichQuestion.of("2001:db8::7", "[2001:db8::10]:80", null, null).clientPort())
        .isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "198.51.100     | 192.0.2.10:80     | expected the client's address",
        "198.51.100.700 | 192.0.2.10:80     | expected the client's address",
        "198.51.100.7:0 | 192.0.2.10:80     | expected the client's address",
        "localhost      | 192.0.2.10:80     | expected the client's address",
        "198.51.100.7   | 192.0.2.10        | has no port",
        "198.51.100.7   | 192.0.2.10:99999  | expected the service's address and port",
        "198.51.100.7   | 192.0.2.10:80/x   | expected tcp, udp or sctp",
        "198.51.100.7   | 192.0.2.10:80/tcp | is not of udp",
        "198.51.100.7   | [2001:db8::9]:80  | one address is IPv4 and the other is IPv6",
        "198.51.100.7   | [2001:db8:::9]:80 | expected the service's address and port"
      })
  void othersAreRefusedWithTheReason(String client, String service, String reason) {
    String protocol = reason.contains("udp") && !reason.contains("tcp") ? "udp" : null;
    assertThatThrownBy(() -> WhichQuestion.of(client, service, protocol, null))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }
}
