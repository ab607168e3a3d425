package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;

/** Indexes that count from 1. */
final class Ordinal {
  private Ordinal() {}

  /**
   * The first number at a place of an index, which is the last place of a row's, that is not before
   * what was asked for.
   *
   * @param included whether the row that has just this index counts
   */
  static long after(Oid index, int place, boolean included) {
    if (index.length() <= place) {
      return 1;
    }
    long asked = Integer.toUnsignedLong(index.at(place));
    boolean itself = included && index.length() == place + 1;
    return Math.max(1, itself ? asked : asked + 1);
  }
}
