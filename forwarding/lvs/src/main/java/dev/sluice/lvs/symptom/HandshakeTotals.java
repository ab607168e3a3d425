package dev.sluice.lvs.symptom;

import dev.sluice.lvs.DataPlane.Handshakes;

/**
 * The handshake and packet counters of one server or of a whole service, with the arithmetic that
 * {@link HandshakeMonitor} needs. A value holds either running totals or the difference between two
 * samples. The components correspond to those of {@link Handshakes}.
 *
 * @param establishedEntries the current number of entries of established connections; it is a
 *     gauge, so {@link #since} does not subtract it
 * @param noPortDrops the packets that full NAT dropped for lack of a local port; known only for a
 *     whole service
 */
record HandshakeTotals(
    long opened,
    long completed,
    long refused,
    long clientPackets,
    long replyPackets,
    long establishedEntries,
    long retries,
    long noPortDrops) {
  static final HandshakeTotals NONE = new HandshakeTotals(0, 0, 0, 0, 0, 0, 0, 0);

  static HandshakeTotals of(Handshakes h) {
    return new HandshakeTotals(
        h.opened(),
        h.established(),
        h.refused(),
        h.clientPackets(),
        h.replyPackets(),
        h.establishedEntries(),
        h.retries(),
        0);
  }

  HandshakeTotals plus(HandshakeTotals o) {
    return new HandshakeTotals(
        opened + o.opened,
        completed + o.completed,
        refused + o.refused,
        clientPackets + o.clientPackets,
        replyPackets + o.replyPackets,
        establishedEntries + o.establishedEntries,
        retries + o.retries,
        noPortDrops + o.noPortDrops);
  }

  HandshakeTotals since(HandshakeTotals before) {
    return new HandshakeTotals(
        opened - before.opened,
        completed - before.completed,
        refused - before.refused,
        clientPackets - before.clientPackets,
        replyPackets - before.replyPackets,
        establishedEntries,
        retries - before.retries,
        noPortDrops - before.noPortDrops);
  }

  /**
   * Returns these totals with {@code completed} at least as high as in {@code before}, because the
   * data plane's count may lag behind.
   */
  HandshakeTotals notBelow(HandshakeTotals before) {
    return completed >= before.completed
        ? this
        : new HandshakeTotals(
            opened,
            before.completed,
            refused,
            clientPackets,
            replyPackets,
            establishedEntries,
            retries,
            noPortDrops);
  }

  /**
   * Returns a copy with the two values that are taken from the latest sample instead of being
   * accumulated.
   */
  HandshakeTotals withCurrent(long currentEntries, long currentDrops) {
    return new HandshakeTotals(
        opened,
        completed,
        refused,
        clientPackets,
        replyPackets,
        currentEntries,
        retries,
        currentDrops);
  }
}
