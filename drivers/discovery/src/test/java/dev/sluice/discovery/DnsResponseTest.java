package dev.sluice.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/** Answers of DNS, whole and damaged. */
class DnsResponseTest {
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

  private static Message query(int id, int type) {
    Message query =
        Message.newQuery(Record.newRecord(Name.fromConstantString("s.test."), type, DClass.IN));
    query.getHeader().setID(id);
    return query;
  }

  @Test
  void aServiceAndTheAddressOfItsTarget() throws ProtocolException {
    DnsResponse answer = DnsResponse.parse(ANSWER, query(7, Type.SRV));
    assertThat(answer.srvRecords()).map(Record::rdataToString).containsExactly("10 3 8080 W.test.");
    assertThat(DnsResponse.addresses(answer.additional()))
        .containsExactly(InetAddress.ofLiteral("192.0.2.21"));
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
    assertThat(DnsResponse.addresses(DnsResponse.parse(answer, query(7, Type.A)).records()))
        .containsExactly(InetAddress.ofLiteral("192.0.2.21"));
  }

  @Test
  void aPartIsNeverTakenForTheWhole() {
    for (int length = 0; length < ANSWER.length; length++) {
      byte[] part = Arrays.copyOf(ANSWER, length);
      assertThatThrownBy(() -> DnsResponse.parse(part, query(7, Type.SRV)))
          .isInstanceOf(ProtocolException.class);
    }
    assertThatThrownBy(
            () -> DnsResponse.parse(hex("0007 8380 0000 0000 0000 0000"), query(7, Type.SRV)))
        .hasMessageContaining("only a part");
    assertThatThrownBy(() -> DnsResponse.parse(ANSWER, query(8, Type.SRV)))
        .isInstanceOf(ProtocolException.class);
  }

  @Test
  void damageIsAnErrorOfTheProtocolAtWorst() {
    assertThatThrownBy(
            () -> DnsResponse.parse(hex("0007 8180 0001 0000 0000 0000 c00c"), query(7, Type.SRV)))
        .isInstanceOf(ProtocolException.class);
    var random = new Random(1);
    int refused = 0;
    for (int i = 0; i < 20_000; i++) {
      byte[] damaged = ANSWER.clone();
      damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
      try {
        DnsResponse _ = DnsResponse.parse(damaged, query(7, Type.SRV));
      } catch (ProtocolException _) {
        refused++;
      }
    }
    assertThat(refused).isPositive();
  }

  @Test
  void theNameServersOfTheHost(@TempDir Path folder) throws IOException {
    List<String> lines =
        List.of(
            "# Z\u00fcrich", "# nameserver 192.0.2.1", "nameserver\t2001:db8::53", "nameserver x");
    Path file = Files.write(folder.resolve("resolv.conf"), lines, StandardCharsets.ISO_8859_1);
    assertThat(DnsServerResolver.nameservers(file))
        .containsExactly(InetAddress.ofLiteral("2001:db8::53"));
  }
}
