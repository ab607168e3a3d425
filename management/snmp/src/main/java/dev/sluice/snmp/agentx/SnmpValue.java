package dev.sluice.snmp.agentx;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;

/**
 * The value of an SNMP variable, with one record for each SMI type. {@link None} stands for a
 * missing value, and gives the reason.
 */
public sealed interface SnmpValue {
  /** INTEGER. */
  record Int(int value) implements SnmpValue {}

  /**
   * OCTET STRING.
   *
   * @param bytes the bytes, one in each character (ISO 8859-1)
   */
  record Octets(String bytes) implements SnmpValue {
    /** A string of these bytes. */
    public static Octets of(byte[] bytes) {
      return new Octets(new String(bytes, StandardCharsets.ISO_8859_1));
    }

    byte[] toBytes() {
      return bytes.getBytes(StandardCharsets.ISO_8859_1);
    }
  }

  /** OBJECT IDENTIFIER. */
  record Name(Oid oid) implements SnmpValue {}

  /** IpAddress, which holds only IPv4 addresses. */
  record Address(InetAddress address) implements SnmpValue {}

  /** Counter32. Larger values wrap around. */
  record Counter(long value) implements SnmpValue {}

  /** Gauge32, which is also Unsigned32. Larger values are clamped to the maximum. */
  record Gauge(long value) implements SnmpValue {}

  /** TimeTicks: hundredths of a second. */
  record Ticks(long value) implements SnmpValue {}

  /** Counter64. */
  record Counter64(long value) implements SnmpValue {}

  /** A missing value. The constant gives the reason. */
  enum None implements SnmpValue {
    NULL,
    NO_SUCH_OBJECT,
    NO_SUCH_INSTANCE,
    END_OF_MIB_VIEW
  }

  /** Returns an OCTET STRING with the text in UTF-8. */
  static SnmpValue text(String text) {
    return Octets.of(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns an InetAddress value, which is an OCTET STRING with the address's bytes. */
  static SnmpValue address(InetAddress address) {
    return Octets.of(address.getAddress());
  }

  /**
   * Returns a TruthValue: 1 for true and 2 for false. keepalived's MIB encodes other two-valued
   * objects in the same way.
   */
  static SnmpValue truth(boolean is) {
    return new Int(is ? 1 : 2);
  }
}
