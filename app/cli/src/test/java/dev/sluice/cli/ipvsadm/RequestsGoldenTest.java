package dev.sluice.cli.ipvsadm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsServer.Checksum;
import dev.sluice.api.ipvs.IpvsServer.Method;
import dev.sluice.api.ipvs.IpvsServer.TunnelType;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.ipvs.IpvsTable;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * The requests that the original makes of the kernel (by generic netlink: its {@code
 * linux/ip_vs.h}), ours makes the daemon for: every default included.
 */
@Tag("golden")
class RequestsGoldenTest {
  // By the kernel's numbers.
  private static final List<Method> METHODS =
      List.of(Method.MASQ, Method.LOCAL, Method.TUNNEL, Method.ROUTE, Method.BYPASS);
  private static final List<TunnelType> TUNNELS =
      List.of(TunnelType.IPIP, TunnelType.GUE, TunnelType.GRE);
  private static final List<Checksum> CHECKSUMS =
      List.of(Checksum.NONE, Checksum.FULL, Checksum.REMOTE);

  @TestFactory
  Stream<DynamicTest> changes() {
    return Recordings.lines("../ipvsadm-requests.tsv").stream()
        .filter(line -> !line.startsWith("#") && !line.isBlank())
        .map(line -> line.split("\t", -1))
        .filter(f -> f[1].matches("(NEW|SET|DEL)_(SERVICE|DEST|CONFIG)|ZERO"))
        .map(f -> DynamicTest.dynamicTest(f[0], () -> check(f[0], f[1], f[4])));
  }

  private static void check(String line, String command, String payload) {
    List<IpvsChange> asked = new ArrayList<>();
    Run run =
        Run.of(noting(asked), List.of(line.split(" ", -1)).subList(1, line.split(" ", -1).length));
    assertThat(run.exitCode()).as(run.err()).isZero();
    // Behind the command's own header of four bytes.
    var attributes = new Attributes(HexFormat.of().parseHex(payload.substring(8)));
    assertThat(asked).containsExactly(change(command, attributes));
  }

  private static IpvsAccess noting(List<IpvsChange> asked) {
    var table = new MemoryTable();
    Tables.make(table, "-A -t 10.9.9.9:80\n");
    return new IpvsAccess() {
      @Override
      public IpvsTable services() {
        return table.services();
      }

      @Override
      public IpvsTable connections() {
        return table.connections();
      }

      @Override
      public List<IpvsOutcome> change(List<IpvsChange> changes) {
        asked.addAll(changes);
        return table.change(changes.stream().map(_ -> IpvsChange.ofAll(Operation.FLUSH)).toList());
      }
    };
  }

  private static IpvsChange change(String command, Attributes a) {
    return switch (command) {
      case "NEW_SERVICE" -> IpvsChange.ofService(Operation.ADD_SERVICE, service(a.nested(1)));
      case "SET_SERVICE" -> IpvsChange.ofService(Operation.EDIT_SERVICE, service(a.nested(1)));
      case "DEL_SERVICE" -> IpvsChange.ofKey(Operation.DELETE_SERVICE, key(a.nested(1)));
      case "NEW_DEST" ->
          IpvsChange.ofServer(Operation.ADD_SERVER, key(a.nested(1)), server(a.nested(2)));
      case "SET_DEST" ->
          IpvsChange.ofServer(Operation.EDIT_SERVER, key(a.nested(1)), server(a.nested(2)));
      case "SET_CONFIG" ->
          IpvsChange.ofTimeouts(new IpvsChange.Timeouts(a.word(4), a.word(5), a.word(6)));
      case "ZERO" -> IpvsChange.ofAll(Operation.ZERO_ALL);
      default -> throw new AssertionError(command);
    };
  }

  private static IpvsKey key(Attributes a) {
    IpvsKey.Kind kind =
        switch (a.half(2)) {
          case 6 -> IpvsKey.Kind.TCP;
          case 17 -> IpvsKey.Kind.UDP;
          default -> IpvsKey.Kind.SCTP;
        };
    return IpvsKey.of(kind, a.address(3, a.half(1)), a.port(4));
  }

  private static IpvsService service(Attributes a) {
    int flags = (int) a.word(7);
    int prefix = a.half(1) == 2 ? Long.bitCount(a.word(9)) : (int) a.word(9);
    return new IpvsService(
        key(a), a.text(6), flags >> 3 & 7, a.word(8), prefix, null, (flags & 4) != 0);
  }

  private static IpvsServer server(Attributes a) {
    IpvsServer.Tunnel tunnel =
        new IpvsServer.Tunnel(TUNNELS.get(a.octet(13)), a.port(14), CHECKSUMS.get(a.half(15)));
    return new IpvsServer(
        a.address(1, a.half(11)),
        a.port(2),
        METHODS.get((int) a.word(3)),
        (int) a.word(4),
        a.word(5),
        a.word(6),
        tunnel);
  }

  /** Netlink's attributes, by their numbers. */
  private record Attributes(Map<Integer, ByteBuffer> values) {
    Attributes(byte[] bytes) {
      this(new HashMap<>());
      ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
      for (int at = 0; at + 4 <= bytes.length; ) {
        int length = in.getShort(at);
        byte[] value = Arrays.copyOfRange(bytes, at + 4, at + length);
        values.put(
            in.getShort(at + 2) & 0x3fff, ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN));
        at += (length + 3) & ~3;
      }
    }

    private ByteBuffer value(int number) {
      return Objects.requireNonNull(values.get(number), "attribute " + number);
    }

    Attributes nested(int number) {
      return new Attributes(value(number).array());
    }

    int octet(int number) {
      return value(number).get(0);
    }

    int half(int number) {
      return value(number).getShort(0);
    }

    long word(int number) {
      return value(number).getInt(0) & 0xffffffffL;
    }

    int port(int number) {
      return Short.toUnsignedInt(Short.reverseBytes(value(number).getShort(0)));
    }

    String text(int number) {
      return new String(value(number).array(), java.nio.charset.StandardCharsets.US_ASCII)
          .replace("\0", "");
    }

    String address(int number, int family) {
      try {
        byte[] bytes = Arrays.copyOf(value(number).array(), family == 2 ? 4 : 16);
        return InetAddress.getByAddress(bytes).getHostAddress();
      } catch (UnknownHostException e) {
        throw new AssertionError(e);
      }
    }
  }
}
