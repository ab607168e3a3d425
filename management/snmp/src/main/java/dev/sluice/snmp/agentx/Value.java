package dev.sluice.snmp.agentx;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;

/** The value of an object, or why it has none. */
public sealed interface Value {
  /** INTEGER. */
  record Int(int value) implements Value {}

  /**
   * OCTET STRING.
   *
   * @param bytes a character for each
   */
  record Octets(String bytes) implements Value {
    /** A string of these bytes. */
    public static Octets of(byte[] bytes) {
      return new Octets(new String(bytes, StandardCharsets.ISO_8859_1));
    }

    byte[] toBytes() {
      return bytes.getBytes(StandardCharsets.ISO_8859_1);
    }
  }

  /** OBJECT IDENTIFIER. */
  record Name(Oid oid) implements Value {}

  /** IpAddress, of IPv4. */
  record Address(InetAddress address) implements Value {}

  /** Counter32; larger ones begin again at 0. */
  record Counter(long value) implements Value {}

  /** Gauge32, which is Unsigned32, too; larger ones stay at the largest. */
  record Gauge(long value) implements Value {}

  /** TimeTicks: hundredths of a second. */
  record Ticks(long value) implements Value {}

  /** Counter64. */
  record Counter64(long value) implements Value {}

  /** Without a value. */
  enum None implements Value {
    NULL,
    NO_SUCH_OBJECT,
    NO_SUCH_INSTANCE,
    END_OF_MIB_VIEW
  }

  /** A text in UTF-8. */
  static Value text(String text) {
    return Octets.of(text.getBytes(StandardCharsets.UTF_8));
  }

  /** InetAddress: the bytes of an address. */
  static Value address(InetAddress address) {
    return Octets.of(address.getAddress());
  }

  /** TruthValue, and what keepalived's MIB writes like one: 1 or 2. */
  static Value truth(boolean is) {
    return new Int(is ? 1 : 2);
  }
}
