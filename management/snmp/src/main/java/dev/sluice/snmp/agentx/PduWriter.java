package dev.sluice.snmp.agentx;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Writes a PDU, in network byte order. */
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

  /** The longest payload that makes sense: SNMP's own messages are shorter than 64 KiB. */
  static final int MOST = 1 << 20;

  private static final Oid INTERNET = Oid.of(1, 3, 6, 1);
  private static final long LARGEST = 0xffff_ffffL;

  private ByteBuffer out = ByteBuffer.allocate(512);

  private void room(int bytes) {
    if (out.remaining() < bytes) {
      out =
          ByteBuffer.allocate(Math.max(2 * out.capacity(), out.position() + bytes)).put(out.flip());
    }
  }

  void bytes(int a, int b, int c, int d) {
    room(4);
    out.put((byte) a).put((byte) b).put((byte) c).put((byte) d);
  }

  void number(int value) {
    room(4);
    out.putInt(value);
  }

  void pair(int a, int b) {
    room(4);
    out.putShort((short) a).putShort((short) b);
  }

  void oid(Oid oid, boolean included) {
    boolean shorter =
        oid.length() > INTERNET.length()
            && oid.isIn(INTERNET)
            && Integer.compareUnsigned(oid.at(INTERNET.length()) - 1, 255) < 0;
    int first = shorter ? INTERNET.length() + 1 : 0;
    bytes(oid.length() - first, shorter ? oid.at(first - 1) : 0, included ? 1 : 0, 0);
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
    room(bytes.length + padding);
    out.put(bytes).put(new byte[padding]);
  }

  void ranges(List<Pdu.Range> ranges) {
    for (Pdu.Range range : ranges) {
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

  private static int type(Value value) {
    return switch (value) {
      case Value.Int _ -> INTEGER;
      case Value.Octets _ -> OCTETS;
      case Value.Name _ -> NAME;
      case Value.Address _ -> ADDRESS;
      case Value.Counter _ -> COUNTER;
      case Value.Gauge _ -> GAUGE;
      case Value.Ticks _ -> TICKS;
      case Value.Counter64 _ -> COUNTER64;
      case Value.None none ->
          switch (none) {
            case NULL -> NULL;
            case NO_SUCH_OBJECT -> NO_SUCH_OBJECT;
            case NO_SUCH_INSTANCE -> NO_SUCH_INSTANCE;
            case END_OF_MIB_VIEW -> END_OF_MIB_VIEW;
          };
    };
  }

  private void value(Value value) {
    switch (value) {
      case Value.Int(int number) -> number(number);
      case Value.Octets octets -> octets(octets.toBytes());
      case Value.Name(Oid oid) -> oid(oid, false);
      case Value.Address(var address) -> octets(address.getAddress());
      case Value.Counter(long number) -> number((int) number);
      case Value.Gauge(long number) -> number((int) Math.clamp(number, 0, LARGEST));
      case Value.Ticks(long number) -> number((int) number);
      case Value.Counter64(long number) -> {
        room(8);
        out.putLong(number);
      }
      case Value.None _ -> {}
    }
  }

  /** The PDU, with its length in its header. */
  ByteBuffer finished() {
    out.putInt(PduCodec.HEADER - 4, out.position() - PduCodec.HEADER);
    return out.flip();
  }
}
