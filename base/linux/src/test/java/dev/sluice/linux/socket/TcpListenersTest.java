package dev.sluice.linux.socket;

import static java.net.InetAddress.ofLiteral;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.StringReader;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TcpListenersTest {
  private static final String TABLE =
      """
        sl  local_address rem_address   st tx_queue rx_queue
         0: 0B00000A:0050 00000000:0000 0A 00000000:00000000 00:00000000
         1: 00000000:01BB 00000000:0000 0A 00000000:00000002 00:00000000
         2: 00000000000000000000000000000000:C350 0:0 0A 00000000:00000000 00:00000000
         3: B80D0120000000000000000001000000:0019 0:0 0A 00000000:00000000 00:00000000
         4: 0B00000A:0051 0C00000A:9000 01 00000000:00000009 00:00000000
      """;

  @ParameterizedTest
  @CsvSource({
    "10.0.0.11, 80, true, false",
    "10.0.0.12, 80, false, false",
    "10.0.0.11, 81, false, false",
    "10.0.0.12, 443, true, true",
    "2001:db8::1, 443, false, false",
    "10.0.0.11, 50000, true, false",
    "2001:db8::1, 25, true, false",
    "2001:db8::2, 25, false, false"
  })
  void listenersAreFoundByAddressAndPort(String address, int port, boolean listens, boolean backlog)
      throws IOException {
    var all = TcpListeners.parse(new BufferedReader(new StringReader(TABLE)));
    assertThat(all.listens(ofLiteral(address), port)).isEqualTo(listens);
    assertThat(all.hasBacklog(ofLiteral(address), port)).isEqualTo(backlog);
  }
}
