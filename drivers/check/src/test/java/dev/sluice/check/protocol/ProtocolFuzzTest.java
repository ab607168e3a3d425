package dev.sluice.check.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.check.conversation.CheckConversation;
import dev.sluice.check.conversation.DnsCheckProtocol;
import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.check.http.HttpConversation;
import dev.sluice.config.model.check.Checker;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * Mutations of good answers, and random bytes: no exception, always a verdict, and the same one
 * however the bytes are cut. A seed determines everything; {@code -Dsluice.check.seed=N} runs one
 * alone.
 */
class ProtocolFuzzTest {
  private static final int SEEDS = 4;
  private static final int ROUNDS = 3000;

  /** Limit of sent bytes, more than an honest exchange needs: an endless echo exceeds it. */
  private static final int MAX_SENT_BYTES = 100_000;

  private static final Checker.Connection TO =
      new Checker.Connection(InetAddress.getLoopbackAddress(), 1, null, 0, null, 0, Duration.ZERO);

  private static final Checker.Pace PACE =
      new Checker.Pace(Duration.ZERO, 0, Duration.ZERO, Duration.ZERO, false);

  /** A protocol's client, and the answers of a working server. */
  record Protocol(String name, Supplier<CheckConversation> client, List<byte[]> answers) {
    static Protocol of(String name, Supplier<CheckConversation> client, String... answers) {
      return new Protocol(name, client, Arrays.stream(answers).map(ProtocolFuzzTest::hex).toList());
    }

    @Override
    public String toString() {
      return name;
    }
  }

  static List<Protocol> protocols() {
    return List.of(
        Protocol.of(
            "MySQL",
            () -> new MysqlConversation("probe"),
            "51000000 0a 352e352e352d31302e31312e3600 05000000 3132333435363738 00 fef7 21 0200"
                + "ff81 1500000000000000000000 313233343536373839303132 00"
                + "6d7973716c5f6e61746976655f70617373776f726400",
            "07000002 00 00 00 0200 0000"),
        Protocol.of(
            "PostgreSQL",
            () -> new PostgresConversation("ann", "shop"),
            "52 00000008 00000000  53 00000007 610062 4b 0000000c 00000001 00000002",
            "5a 00000005 49"),
        Protocol.of(
            "Redis", () -> new RedisConversation("ann", "secret"), "2b4f4b0d0a", "2b504f4e470d0a"),
        Protocol.of(
            "LDAP", LdapConversation::new, "308400000010 020101 618400000007 0a0100 0400 0400"),
        Protocol.of("agent", () -> new AgentConversation("web"), "757020373525202320780d0a"),
        Protocol.of("memcached", MemcachedConversation::new, "56455253494f4e20312e362e31380d0a"),
        Protocol.of(
            "SSH",
            SshConversation::new,
            "77656c636f6d650d0a",
            "5353482d322e302d4f70656e5353485f392e320d0a"),
        Protocol.of(
            "SMTP",
            () -> new SmtpConversation("test"),
            "3232302d68690d0a32323020686f73740d0a",
            "323530206f6b0d0a",
            "323231206279650d0a"),
        Protocol.of(
            "gRPC", () -> new GrpcConversation("h:1", false, "shop"), http2("0000000002 0801")),
        Protocol.of("HTTP/2", ProtocolFuzzTest::http2Url, http2("68656c6c6f")));
  }

  private static byte[] hex(String text) {
    return HexFormat.of().parseHex(text.replace(" ", ""));
  }

  private static CheckConversation http2Url() {
    var codes = new BitSet();
    codes.set(200);
    var url = new Checker.Url("/", null, codes, null);
    var check =
        new Checker.Http(TO, PACE, null, null, Checker.HttpVersion.HTTP_2, false, List.of(url));
    return new Http2UrlConversation(check, url, HttpConversation.newParser(url));
  }

  /** Settings, a ping, a larger window, headers, a body, trailers. */
  private static String http2(String body) {
    String head =
        block(new HpackCodec.Header(":status", "200"), new HpackCodec.Header("server", "x"));
    return frame(4, 0, 0, "0004 0000ffff")
        + frame(6, 0, 0, "0102030405060708")
        + frame(8, 0, 0, "00010000")
        + frame(1, 4, 1, head)
        + frame(0, 0, 1, body)
        + frame(1, 5, 1, block(new HpackCodec.Header("grpc-status", "0")));
  }

  private static String block(HpackCodec.Header... headers) {
    return HexFormat.of().formatHex(HpackCodec.encode(List.of(headers)));
  }

  private static String frame(int type, int flags, int stream, String payload) {
    String text = payload.replace(" ", "");
    return "%06x%02x%02x%08x%s".formatted(text.length() / 2, type, flags, stream, text);
  }

  private static LongStream seeds() {
    Long only = Long.getLong("sluice.check.seed");
    return only != null
        ? LongStream.of(only)
        : LongStream.concat(
            LongStream.rangeClosed(1, SEEDS),
            LongStream.of(Long.getLong("sluice.seed", 1_000_000)));
  }

  @ParameterizedTest
  @MethodSource("protocols")
  void servers(Protocol protocol) {
    assertThat(verdict(protocol, join(protocol.answers()), 1).passed()).isTrue();
    seeds()
        .forEach(seed -> {
          var random = new Random(seed);
          for (int round = 0; round < ROUNDS; round++) {
            byte[] bytes = mutated(join(protocol.answers()), random);
            String name =
                "-Dsluice.check.seed=%d: %s".formatted(seed, HexFormat.of().formatHex(bytes));
            ResponseEvaluation whole = verdict(protocol, bytes, Math.max(1, bytes.length));
            assertThat(verdict(protocol, bytes, 1 + random.nextInt(7))).as(name).isEqualTo(whole);
            assertThat(whole.evidence()).as(name).isNotBlank().hasSizeLessThan(400);
          }
        });
  }

  private static ResponseEvaluation verdict(Protocol protocol, byte[] answer, int portion) {
    CheckConversation client = protocol.client().get();
    client.begin();
    int sent = drain(client);
    for (int from = 0; from < answer.length && client.result() == null; from += portion) {
      int length = Math.min(portion, answer.length - from);
      client.received(ByteBuffer.wrap(answer, from, length).slice());
      sent += drain(client);
    }
    assertThat(sent).isLessThan(MAX_SENT_BYTES);
    client.onEndOfStream();
    return Objects.requireNonNull(client.result());
  }

  private static int drain(CheckConversation client) {
    ByteBuffer out = client.toSend();
    int n = out.remaining();
    out.position(out.limit());
    return n;
  }

  private static byte[] join(List<byte[]> parts) {
    var all = new ByteArrayOutputStream();
    parts.forEach(all::writeBytes);
    return all.toByteArray();
  }

  private static byte[] mutated(byte[] good, Random random) {
    if (random.nextInt(20) == 0) {
      byte[] rubbish = new byte[random.nextInt(300)];
      random.nextBytes(rubbish);
      return rubbish;
    }
    byte[] bytes = good.clone();
    for (int n = random.nextInt(5); n > 0; n--) {
      int at = random.nextInt(bytes.length);
      switch (random.nextInt(4)) {
        case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
        case 1 -> bytes[at] = (byte) (random.nextBoolean() ? 0xff : 0);
        case 2 -> bytes[at] = (byte) random.nextInt(256);
        default -> {
          // Repeats a part, such as a frame or a line.
          byte[] twice = Arrays.copyOfRange(bytes, at, at + random.nextInt(bytes.length - at + 1));
          bytes =
              join(
                  List.of(
                      Arrays.copyOf(bytes, at),
                      twice,
                      Arrays.copyOfRange(bytes, at, bytes.length)));
        }
      }
    }
    return random.nextBoolean() ? bytes : Arrays.copyOf(bytes, random.nextInt(bytes.length + 1));
  }

  @Test
  void headerBlocks() {
    byte[] good =
        HpackCodec.encode(
            List.of(
                new HpackCodec.Header(":status", "302"),
                new HpackCodec.Header("location", "https://www.example.com/" + "x".repeat(130))));
    byte[] rfc = hex("4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81 66e0");
    seeds()
        .forEach(seed -> {
          var random = new Random(seed);
          for (int round = 0; round < 10 * ROUNDS; round++) {
            byte[] block = mutated(random.nextBoolean() ? good : rfc, random);
            try {
              assertThat(HpackCodec.decode(block)).hasSizeLessThanOrEqualTo(block.length);
            } catch (HpackCodec.BadBlock e) {
              assertThat(e).as("-Dsluice.check.seed=%d", seed).hasMessageMatching("\\w.+");
            }
          }
        });
  }

  @Test
  void dnsAnswers() throws Exception {
    var exchange = new DnsCheckProtocol(new Checker.Dns(TO, "A", "www.example.com", PACE), 0x1234);
    var answer = new Message(exchange.request());
    answer.getHeader().setFlag(Flags.QR);
    Name name = Name.fromString("www.example.com.");
    answer.addRecord(
        new ARecord(name, DClass.IN, 60, InetAddress.ofLiteral("192.0.2.1")), Section.ANSWER);
    answer.addRecord(
        Record.newRecord(
            name, Type.TXT, DClass.IN, 60, "\u0005hello".getBytes(StandardCharsets.US_ASCII)),
        Section.ADDITIONAL);
    byte[] good = answer.toWire();
    assertThat(exchange.received(good))
        .isEqualTo(new ResponseEvaluation(true, "NOERROR, 1 records"));
    seeds()
        .forEach(seed -> {
          var random = new Random(seed);
          for (int round = 0; round < 10 * ROUNDS; round++) {
            byte[] datagram = mutated(good, random);
            if (datagram.length >= 2 && random.nextInt(10) > 0) {
              datagram[0] = 0x12;
              datagram[1] = 0x34;
            }
            String what =
                "-Dsluice.check.seed=%d: %s".formatted(seed, HexFormat.of().formatHex(datagram));
            ResponseEvaluation verdict = exchange.received(datagram);
            if (verdict != null) {
              assertThat(verdict.evidence()).as(what).isNotBlank().hasSizeLessThan(400);
            }
          }
        });
  }
}
