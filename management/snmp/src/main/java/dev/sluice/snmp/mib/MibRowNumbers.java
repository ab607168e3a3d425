package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;

/**
 * Index arithmetic for SNMP tables whose rows are numbered consecutively from 1. It lets GetNext
 * find the next row without building a map of all rows.
 */
final class MibRowNumbers {
  private MibRowNumbers() {}

  /**
   * Returns the first row number that follows a requested index. For example, the index {@code 3}
   * yields 4, or 3 if {@code included} is set, and {@code 3.1} always yields 4.
   *
   * @param position the position of the row number, which is the last part of a row's index
   * @param included whether a row with exactly the requested index qualifies
   */
  static long after(Oid index, int position, boolean included) {
    if (index.length() <= position) {
      return 1;
    }
    long asked = Integer.toUnsignedLong(index.at(position));
    boolean itself = included && index.length() == position + 1;
    return Math.max(1, itself ? asked : asked + 1);
  }
}
