package dev.sluice.lvs.symptom;

import dev.sluice.lvs.Plane.Handshakes;

/**
 * Totals of connections and of their packets.
 *
 * @param lasting completed ones that are open now: a current number, which {@link #since} keeps
 * @param noPort packets dropped for lack of a local port; known only of a whole service
 */
record HandshakeTotals(
    long opened,
    long completed,
    long refused,
    long received,
    long answered,
    long lasting,
    long retries,
    long noPort) {
  static final HandshakeTotals NONE = new HandshakeTotals(0, 0, 0, 0, 0, 0, 0, 0);

  static HandshakeTotals of(Handshakes h) {
    return new HandshakeTotals(
        h.opened(),
        h.established(),
        h.refused(),
        h.received(),
        h.answered(),
        h.lasting(),
        h.retries(),
        0);
  }

  HandshakeTotals plus(HandshakeTotals o) {
    return new HandshakeTotals(
        opened + o.opened,
        completed + o.completed,
        refused + o.refused,
        received + o.received,
        answered + o.answered,
        lasting + o.lasting,
        retries + o.retries,
        noPort + o.noPort);
  }

  HandshakeTotals since(HandshakeTotals before) {
    return new HandshakeTotals(
        opened - before.opened,
        completed - before.completed,
        refused - before.refused,
        received - before.received,
        answered - before.answered,
        lasting,
        retries - before.retries,
        noPort - before.noPort);
  }

  /** Never fewer completed ones than before: what a plane says of them may lag behind. */
  HandshakeTotals after(HandshakeTotals before) {
    return completed >= before.completed
        ? this
        : new HandshakeTotals(
            opened, before.completed, refused, received, answered, lasting, retries, noPort);
  }

  /** With the numbers that are not added up from look to look. */
  HandshakeTotals withCurrent(long lastingNow, long noPortNow) {
    return new HandshakeTotals(
        opened, completed, refused, received, answered, lastingNow, retries, noPortNow);
  }
}
