package dev.sluice.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.ProtocolException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Answers of DNS, whole and damaged. */
class DnsMessageTest {
  /** s.test has an SRV record for W.test, port 8080; that one's address is additional. */
  private static final byte[] ANSWER =
      hex(
          "0007 8180 0001 0001 0000 0001",
          "0173 0474657374 00 0021 0001",
          "c00c 0021 0001 00000005 000a 000a 0003 1f90 0157 c00e",
          "c02a 0001 0001 00000005 0004 c0000215");

  private static byte[] hex(String... parts) {
    return HexFormat.of().parseHex(String.join("", parts).replace(" ", ""));
  }

  @Test
  void aQuestionAndItsAnswer() throws ProtocolException {
    assertThat(DnsMessage.question(7, "s.test.", DnsMessage.SRV))
        .isEqualTo(hex("0007 0100 0001 0000 0000 0000", "0173 0474657374 00 0021 0001"));
    DnsMessage answer = DnsMessage.parse(ANSWER, 7);
    assertThat(answer.services()).containsExactly(new DnsMessage.Service(10, 3, 8080, "w.test"));
    assertThat(answer.answers()).isEmpty();
    assertThat(answer.additional())
        .containsExactly(new DnsMessage.Host("w.test", InetAddress.ofLiteral("192.0.2.21")));
  }

  @Test
  void onlyTheNameThatWasAskedAndItsAliasesCount() throws ProtocolException {
    // S.test is an alias of w.test; x.test is another name.
    byte[] answer =
        hex(
            "0007 8180 0001 0003 0000 0000",
            "0153 0474657374 00 0001 0001",
            "c00c 0005 0001 00000005 0004 0177 c00e",
            "0178 c00e 0001 0001 00000005 0004 c0000263",
            "0157 c00e 0001 0001 00000005 0004 c0000215");
    assertThat(DnsMessage.parse(answer, 7).answers())
        .containsExactly(new DnsMessage.Host("w.test", InetAddress.ofLiteral("192.0.2.21")));
  }

  @Test
  void aPartIsNeverTakenForTheWhole() {
    for (int length = 0; length < ANSWER.length; length++) {
      byte[] part = Arrays.copyOf(ANSWER, length);
      assertThatThrownBy(() -> DnsMessage.parse(part, 7)).isInstanceOf(ProtocolException.class);
    }
    assertThatThrownBy(() -> DnsMessage.parse(hex("0007 8380 0000 0000 0000 0000"), 7))
        .hasMessageContaining("only a part");
    assertThatThrownBy(() -> DnsMessage.parse(ANSWER, 8)).isInstanceOf(ProtocolException.class);
  }

  @Test
  void damageIsAnErrorOfTheProtocolAtWorst() {
    assertThatThrownBy(() -> DnsMessage.parse(hex("0007 8180 0001 0000 0000 0000 c00c"), 7))
        .isInstanceOf(ProtocolException.class);
    var random = new Random(1);
    int refused = 0;
    for (int i = 0; i < 20_000; i++) {
      byte[] damaged = ANSWER.clone();
      damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
      try {
        DnsMessage _ = DnsMessage.parse(damaged, 7);
      } catch (ProtocolException _) {
        refused++;
      }
    }
    assertThat(refused).isPositive();
  }

  @Test
  void theNameServersOfTheMachine() {
    List<String> lines =
        List.of(
            "# nameserver 192.0.2.1", "search test", "nameserver\t2001:db8::53", "nameserver x");
    assertThat(DnsLookup.nameservers(lines)).containsExactly(InetAddress.ofLiteral("2001:db8::53"));
  }
}
