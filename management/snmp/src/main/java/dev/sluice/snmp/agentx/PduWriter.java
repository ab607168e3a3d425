package dev.sluice.snmp.agentx;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Writes the fields of one AgentX PDU (RFC 2741, section 5) into a growing buffer, in network byte
 * order. {@link PduCodec} creates a writer for each PDU. The first constants are the type codes of
 * variable bindings.
 */
final class PduWriter {
  static final int INTEGER = 2;
  static final int OCTETS = 4;
  static final int NULL = 5;
  static final int NAME = 6;
  static final int ADDRESS = 64;
  static final int COUNTER = 65;
  static final int GAUGE = 66;
  static final int TICKS = 67;
  static final int OPAQUE = 68;
  static final int COUNTER64 = 70;
  static final int NO_SUCH_OBJECT = 128;
  static final int NO_SUCH_INSTANCE = 129;
  static final int END_OF_MIB_VIEW = 130;

  /**
   * The maximum accepted payload size. It is generous, because SNMP messages are shorter than 64
   * KiB.
   */
  static final int MAX_PAYLOAD_BYTES = 1 << 20;

  private static final Oid INTERNET = Oid.of(1, 3, 6, 1);
  private static final long MAX_UINT32 = 0xffff_ffffL;

  private ByteBuffer out = ByteBuffer.allocate(512);

  private void ensureCapacity(int bytes) {
    if (out.remaining() < bytes) {
      out =
          ByteBuffer.allocate(Math.max(2 * out.capacity(), out.position() + bytes)).put(out.flip());
    }
  }

  void bytes(int a, int b, int c, int d) {
    ensureCapacity(4);
    out.put((byte) a).put((byte) b).put((byte) c).put((byte) d);
  }

  void number(int value) {
    ensureCapacity(4);
    out.putInt(value);
  }

  void pair(int a, int b) {
    ensureCapacity(4);
    out.putShort((short) a).putShort((short) b);
  }

  void oid(Oid oid, boolean included) {
    boolean abbreviated =
        oid.length() > INTERNET.length()
            && oid.isIn(INTERNET)
            && Integer.compareUnsigned(oid.at(INTERNET.length()) - 1, 255) < 0;
    int first = abbreviated ? INTERNET.length() + 1 : 0;
    bytes(oid.length() - first, abbreviated ? oid.at(first - 1) : 0, included ? 1 : 0, 0);
    for (int i = first; i < oid.length(); i++) {
      number(oid.at(i));
    }
  }

  void text(String text) {
    octets(text.getBytes(StandardCharsets.UTF_8));
  }

  private void octets(byte[] bytes) {
    number(bytes.length);
    int padding = -bytes.length & 3;
    ensureCapacity(bytes.length + padding);
    out.put(bytes).put(new byte[padding]);
  }

  void ranges(List<AgentxPdu.Range> ranges) {
    for (AgentxPdu.Range range : ranges) {
      oid(range.start(), range.included());
      oid(range.end(), false);
    }
  }

  void varBinds(List<VarBind> all) {
    for (VarBind one : all) {
      pair(type(one.value()), 0);
      oid(one.name(), false);
      value(one.value());
    }
  }

  private static int type(SnmpValue value) {
    return switch (value) {
      case SnmpValue.Int _ -> INTEGER;
      case SnmpValue.Octets _ -> OCTETS;
      case SnmpValue.Name _ -> NAME;
      case SnmpValue.Address _ -> ADDRESS;
      case SnmpValue.Counter _ -> COUNTER;
      case SnmpValue.Gauge _ -> GAUGE;
      case SnmpValue.Ticks _ -> TICKS;
      case SnmpValue.Counter64 _ -> COUNTER64;
      case SnmpValue.None none ->
          switch (none) {
            case NULL -> NULL;
            case NO_SUCH_OBJECT -> NO_SUCH_OBJECT;
            case NO_SUCH_INSTANCE -> NO_SUCH_INSTANCE;
            case END_OF_MIB_VIEW -> END_OF_MIB_VIEW;
          };
    };
  }

  private void value(SnmpValue value) {
    switch (value) {
      case SnmpValue.Int(int number) -> number(number);
      case SnmpValue.Octets octets -> octets(octets.toBytes());
      case SnmpValue.Name(Oid oid) -> oid(oid, false);
      case SnmpValue.Address(var address) -> octets(address.getAddress());
      case SnmpValue.Counter(long number) -> number((int) number);
      case SnmpValue.Gauge(long number) -> number((int) Math.clamp(number, 0, MAX_UINT32));
      case SnmpValue.Ticks(long number) -> number((int) number);
      case SnmpValue.Counter64(long number) -> {
        ensureCapacity(8);
        out.putLong(number);
      }
      case SnmpValue.None _ -> {}
    }
  }

  /** Writes the payload length into the header, and returns the finished PDU. */
  ByteBuffer finished() {
    out.putInt(PduCodec.HEADER - 4, out.position() - PduCodec.HEADER);
    return out.flip();
  }
}
