package dev.sluice.snmp.agentx;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** An object identifier, or the part of one that names a row. Its numbers are unsigned. */
public final class Oid implements Comparable<Oid> {
  private static final Oid EMPTY = new Oid(new int[0]);

  private final int[] numbers;

  private Oid(int[] numbers) {
    this.numbers = numbers;
  }

  /** The identifier with these numbers. */
  public static Oid of(int... numbers) {
    return numbers.length == 0 ? EMPTY : new Oid(numbers.clone());
  }

  /** The identifier that is written so: {@code 1.3.6.1}. */
  public static Oid of(String text) {
    return new Oid(
        Arrays.stream(text.split("\\.", -1)).mapToInt(Integer::parseUnsignedInt).toArray());
  }

  /** This one with further numbers. */
  public Oid then(int... more) {
    int[] all = Arrays.copyOf(numbers, numbers.length + more.length);
    System.arraycopy(more, 0, all, numbers.length, more.length);
    return new Oid(all);
  }

  /** This one with the numbers of another. */
  public Oid then(Oid more) {
    return then(more.numbers);
  }

  /** This one with an address, a number for each byte. */
  public Oid then(InetAddress address) {
    byte[] bytes = address.getAddress();
    int[] more = new int[bytes.length];
    for (int i = 0; i < more.length; i++) {
      more[i] = bytes[i] & 0xff;
    }
    return then(more);
  }

  /** So many numbers. */
  public int length() {
    return numbers.length;
  }

  /** A number of it. */
  public int at(int place) {
    return numbers[place];
  }

  /** What follows the first numbers. */
  public Oid from(int place) {
    return new Oid(Arrays.copyOfRange(numbers, place, numbers.length));
  }

  /** Whether it is {@code root}, or something below it. */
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
