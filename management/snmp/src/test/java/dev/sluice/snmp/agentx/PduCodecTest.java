package dev.sluice.snmp.agentx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.snmp.agentx.AgentxPdu.Body;
import dev.sluice.snmp.agentx.PduCodec.MalformedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * What Debian's keepalived 2.2.7 and snmpd 5.9.3 said to each other, in the byte order of their
 * machine: {@code >} is the subagent, {@code <} the agent.
 */
class PduCodecTest {
  /** Bytes that were sent, and what they mean. */
  private record Line(String hex, String meaning) {
    ByteBuffer bytes() {
      return ByteBuffer.wrap(raw());
    }

    byte[] raw() {
      return HexFormat.of().parseHex(hex);
    }
  }

  private static List<Line> recorded() {
    try (var text = PduCodecTest.class.getResourceAsStream("recorded.txt")) {
      String all = new String(Objects.requireNonNull(text).readAllBytes(), StandardCharsets.UTF_8);
      List<String> lines = all.lines().toList();
      var pairs = new ArrayList<Line>();
      for (int i = 0; i + 1 < lines.size(); i += 2) {
        pairs.add(new Line(lines.get(i).substring(2), lines.get(i + 1).strip()));
      }
      return pairs;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void readsWhatWasRecorded() throws MalformedException {
    assertThat(recorded()).hasSizeGreaterThan(12);
    for (Line line : recorded()) {
      assertThat(PduCodec.size(line.bytes())).isEqualTo(line.raw().length);
      assertThat(PduCodec.decode(line.bytes())).hasToString(line.meaning);
    }
  }

  @Test
  void writesWhatItReads() throws MalformedException {
    for (Line line : recorded()) {
      AgentxPdu pdu = PduCodec.decode(line.bytes());
      if (!(pdu.body() instanceof Body.Other)) {
        assertThat(PduCodec.decode(PduCodec.encode(pdu))).isEqualTo(pdu);
      }
    }
  }

  @Test
  void everyValueComesBack() throws MalformedException {
    List<SnmpValue> values =
        List.of(
            new SnmpValue.Int(-5),
            SnmpValue.text("ü"),
            SnmpValue.text(""),
            new SnmpValue.Name(Oid.of("1.3.6.1.4.1.9586")),
            new SnmpValue.Name(Oid.of("0.0")),
            new SnmpValue.Address(InetAddress.ofLiteral("192.0.2.1")),
            new SnmpValue.Counter(4_294_967_295L),
            new SnmpValue.Gauge(7),
            new SnmpValue.Ticks(100),
            new SnmpValue.Counter64(1L << 40),
            SnmpValue.None.NO_SUCH_INSTANCE);
    List<VarBind> all = values.stream().map(v -> new VarBind(Oid.of("1.3.6.1.2.1"), v)).toList();
    AgentxPdu pdu = new AgentxPdu(1, 2, 3, new Body.Response(0, 0, all));
    assertThat(PduCodec.decode(PduCodec.encode(pdu))).isEqualTo(pdu);
  }

  @Test
  void aCounterGoesRoundAndAGaugeStaysAtItsEnd() throws MalformedException {
    long large = 0x1_0000_0003L;
    AgentxPdu pdu =
        new AgentxPdu(
            0,
            0,
            0,
            new Body.Notify(
                List.of(
                    new VarBind(Oid.of(1), new SnmpValue.Counter(large)),
                    new VarBind(Oid.of(1), new SnmpValue.Gauge(large)))));
    assertThat(PduCodec.decode(PduCodec.encode(pdu)).body())
        .isEqualTo(
            new Body.Notify(
                List.of(
                    new VarBind(Oid.of(1), new SnmpValue.Counter(3)),
                    new VarBind(Oid.of(1), new SnmpValue.Gauge(0xffff_ffffL)))));
  }

  @Test
  void takesOnlyWholePdus() throws MalformedException {
    ByteBuffer two = ByteBuffer.allocate(100);
    two.put(PduCodec.encode(new AgentxPdu(1, 0, 1, new Body.Ping())));
    two.put(PduCodec.encode(new AgentxPdu(1, 0, 2, new Body.Close(5))).limit(22));
    two.flip();
    assertThat(PduCodec.decodeAll(two)).containsExactly(new AgentxPdu(1, 0, 1, new Body.Ping()));
    assertThat(two.remaining()).isEqualTo(22);
  }

  @Test
  void refusesWhatIsNone() {
    byte[] wrong = new byte[PduCodec.HEADER];
    assertThatThrownBy(() -> PduCodec.decodeAll(ByteBuffer.wrap(wrong)))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("version 0");
    for (Line line : recorded()) {
      byte[] bytes = line.raw();
      for (int cut = PduCodec.HEADER; cut < bytes.length; cut += 4) {
        byte[] less = Arrays.copyOf(bytes, cut);
        try {
          assertThat(PduCodec.decode(ByteBuffer.wrap(less))).isNotNull();
        } catch (MalformedException e) {
          assertThat(e).hasMessageContaining("cut off");
        }
      }
    }
  }
}
