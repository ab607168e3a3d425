package dev.sluice.snmp.agentx;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * An immutable SNMP object identifier (OID), or the suffix of one that indexes a table row.
 * Sub-identifiers are unsigned, and OIDs compare in the lexicographic order of an SNMP walk.
 */
public final class Oid implements Comparable<Oid> {
  private static final Oid EMPTY = new Oid(new int[0]);

  private final int[] numbers;

  private Oid(int[] numbers) {
    this.numbers = numbers;
  }

  /** Returns the OID with these sub-identifiers. */
  public static Oid of(int... numbers) {
    return numbers.length == 0 ? EMPTY : new Oid(numbers.clone());
  }

  /** Parses an OID in dotted form, such as {@code 1.3.6.1}. */
  public static Oid of(String text) {
    return new Oid(
        Arrays.stream(text.split("\\.", -1)).mapToInt(Integer::parseUnsignedInt).toArray());
  }

  /** Returns this OID with the given sub-identifiers appended. */
  public Oid append(int... more) {
    int[] all = Arrays.copyOf(numbers, numbers.length + more.length);
    System.arraycopy(more, 0, all, numbers.length, more.length);
    return new Oid(all);
  }

  /** Returns this OID with another one appended. */
  public Oid append(Oid more) {
    return append(more.numbers);
  }

  /** Returns this OID with one sub-identifier appended for each byte of the address. */
  public Oid append(InetAddress address) {
    byte[] bytes = address.getAddress();
    int[] more = new int[bytes.length];
    for (int i = 0; i < more.length; i++) {
      more[i] = bytes[i] & 0xff;
    }
    return append(more);
  }

  /** Returns the number of sub-identifiers. */
  public int length() {
    return numbers.length;
  }

  /** Returns the sub-identifier at an index. */
  public int at(int index) {
    return numbers[index];
  }

  /** Returns the suffix that begins at an index. */
  public Oid from(int index) {
    return new Oid(Arrays.copyOfRange(numbers, index, numbers.length));
  }

  /** Returns whether this OID is {@code root} or lies in its subtree. */
  public boolean isIn(Oid root) {
    return numbers.length >= root.numbers.length
        && Arrays.mismatch(numbers, 0, root.numbers.length, root.numbers, 0, root.numbers.length)
            < 0;
  }

  @Override
  public int compareTo(Oid other) {
    return Arrays.compareUnsigned(numbers, other.numbers);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Oid oid && Arrays.equals(numbers, oid.numbers);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(numbers);
  }

  @Override
  public String toString() {
    var text = new StringJoiner(".");
    for (int number : numbers) {
      text.add(Integer.toUnsignedString(number));
    }
    return text.toString();
  }
}
