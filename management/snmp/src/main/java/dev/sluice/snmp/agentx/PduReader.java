package dev.sluice.snmp.agentx;

import dev.sluice.snmp.agentx.PduCodec.MalformedException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the fields of one AgentX payload (RFC 2741, section 5), such as OIDs, octet strings and
 * variable bindings. {@link PduCodec} creates a reader for each PDU, after it has set the buffer's
 * byte order.
 */
final class PduReader {
  /** RFC 2741, 5.1: a nonzero prefix byte x abbreviates 1.3.6.1.x. */
  private static final int[] INTERNET = {1, 3, 6, 1};

  private final ByteBuffer in;

  PduReader(ByteBuffer in) {
    this.in = in;
  }

  /**
   * An OID with its "include" flag, which says whether a range that starts at the OID contains it.
   */
  record Bound(Oid name, boolean included) {}

  int oneByte() {
    return in.get() & 0xff;
  }

  int twoBytes() {
    return in.getShort() & 0xffff;
  }

  /** Reads one byte, and skips three reserved bytes. */
  int paddedByte() {
    int value = oneByte();
    skip(3);
    return value;
  }

  void skip(int bytes) {
    in.position(in.position() + bytes);
  }

  Bound oid() {
    int count = oneByte();
    int prefix = oneByte();
    boolean included = oneByte() != 0;
    skip(1);
    int before = prefix == 0 ? 0 : INTERNET.length + 1;
    int[] numbers = new int[before + count];
    if (prefix != 0) {
      System.arraycopy(INTERNET, 0, numbers, 0, INTERNET.length);
      numbers[INTERNET.length] = prefix;
    }
    for (int i = before; i < numbers.length; i++) {
      numbers[i] = in.getInt();
    }
    return new Bound(Oid.of(numbers), included);
  }

  byte[] octets() {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException("a string of " + length + " bytes");
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    skip(-length & 3);
    return bytes;
  }

  String text() {
    return new String(octets(), StandardCharsets.UTF_8);
  }

  private InetAddress address() throws MalformedException {
    try {
      return InetAddress.getByAddress(octets());
    } catch (UnknownHostException e) {
      throw new MalformedException("an invalid address: " + e.getMessage());
    }
  }

  List<AgentxPdu.Range> ranges() {
    var ranges = new ArrayList<AgentxPdu.Range>();
    while (in.hasRemaining()) {
      Bound start = oid();
      ranges.add(new AgentxPdu.Range(start.name(), start.included(), oid().name()));
    }
    return ranges;
  }

  List<VarBind> varBinds() throws MalformedException {
    var all = new ArrayList<VarBind>();
    while (in.hasRemaining()) {
      int type = twoBytes();
      skip(2);
      Oid name = oid().name();
      all.add(new VarBind(name, value(type)));
    }
    return all;
  }

  private SnmpValue value(int type) throws MalformedException {
    return switch (type) {
      case PduWriter.INTEGER -> new SnmpValue.Int(in.getInt());
      case PduWriter.OCTETS, PduWriter.OPAQUE -> SnmpValue.Octets.of(octets());
      case PduWriter.NAME -> new SnmpValue.Name(oid().name());
      case PduWriter.ADDRESS -> new SnmpValue.Address(address());
      case PduWriter.COUNTER -> new SnmpValue.Counter(in.getInt() & 0xffff_ffffL);
      case PduWriter.GAUGE -> new SnmpValue.Gauge(in.getInt() & 0xffff_ffffL);
      case PduWriter.TICKS -> new SnmpValue.Ticks(in.getInt() & 0xffff_ffffL);
      case PduWriter.COUNTER64 -> new SnmpValue.Counter64(in.getLong());
      case PduWriter.NULL -> SnmpValue.None.NULL;
      case PduWriter.NO_SUCH_OBJECT -> SnmpValue.None.NO_SUCH_OBJECT;
      case PduWriter.NO_SUCH_INSTANCE -> SnmpValue.None.NO_SUCH_INSTANCE;
      case PduWriter.END_OF_MIB_VIEW -> SnmpValue.None.END_OF_MIB_VIEW;
      default -> throw new MalformedException("a value of type " + type);
    };
  }
}
