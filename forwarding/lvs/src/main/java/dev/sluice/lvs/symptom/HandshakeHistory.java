package dev.sluice.lvs.symptom;

import java.util.ArrayList;
import java.util.List;

/**
 * The connections of a server or of a whole service since the last completed one. An immutable
 * value.
 *
 * @param begin before the first of them
 * @param middle the new beginning when a history without a symptom is a minute old
 * @param marks the newest, by age: attempts younger than {@link #PATIENCE} may still be under way
 * @param symptom there is one: the history goes on until a connection is completed
 */
record HandshakeHistory(Mark begin, Mark middle, List<Mark> marks, boolean symptom) {
  private static final long SECOND = 1_000_000_000L;

  /** A client that has no answer asks again after a second. */
  private static final long PATIENCE = 2 * SECOND;

  /** A history without a symptom is between this and twice as long. */
  private static final long HALF = 30 * SECOND;

  /** So long after the last try of a client nothing is known any more. */
  private static final long MEMORY = 600 * SECOND;

  /**
   * Totals at a moment.
   *
   * @param nanos when the last of the connections was seen first
   * @param all those of the whole service
   */
  record Mark(long nanos, HandshakeTotals count, HandshakeTotals all) {}

  static HandshakeHistory from(HandshakeTotals count, HandshakeTotals all, long now) {
    var mark = new Mark(now, count, all);
    return new HandshakeHistory(mark, mark, List.of(mark), false);
  }

  /** Goes on with new totals, or begins again when a connection was completed. */
  HandshakeHistory next(HandshakeTotals count, HandshakeTotals all, long now) {
    Mark last = marks.getLast();
    boolean news = count.opened() != last.count.opened();
    boolean idle = count.opened() == begin.count.opened();
    boolean forgotten = !news && now - last.nanos >= MEMORY;
    if (count.completed() > last.count.completed() || idle || forgotten) {
      return from(count, all, now);
    }
    List<Mark> next = new ArrayList<>(marks);
    if (!news) {
      next.removeLast();
    }
    next.add(new Mark(news ? now : last.nanos, count, all));
    while (next.size() > 2 && now - next.get(1).nanos >= PATIENCE) {
      next.removeFirst();
    }
    return symptom || now - middle.nanos < HALF
        ? new HandshakeHistory(begin, middle, List.copyOf(next), symptom)
        : new HandshakeHistory(middle, new Mark(now, count, all), List.copyOf(next), false);
  }

  /** Whether the history has just begun, so that it is empty. */
  boolean idle() {
    return !symptom && marks.size() == 1 && marks.getFirst().equals(begin);
  }

  /**
   * Whether no older connection went on meanwhile, whose packets would be taken for those of the
   * new ones.
   */
  boolean alone() {
    return begin.count.lasting() == 0 && marks.stream().allMatch(m -> m.count.lasting() == 0);
  }

  /** The totals since the beginning. */
  HandshakeTotals sum() {
    return marks.getLast().count.since(begin.count);
  }

  /** The totals of the whole service since the beginning. */
  HandshakeTotals sumOfAll() {
    return marks.getLast().all.since(begin.all);
  }

  /** Packets of the servers' since the newest tries: not what was under way when answers ended. */
  long answeredLately() {
    return marks.getLast().count.answered() - marks.getFirst().count.answered();
  }

  /** Connections that should have been completed by now. */
  long overdue(long now) {
    long opened = begin.count.opened();
    for (Mark mark : marks) {
      if (now - mark.nanos >= PATIENCE) {
        opened = mark.count.opened();
      }
    }
    return Math.max(0, opened - begin.count.opened());
  }

  /** The history's length. */
  long nanos(long now) {
    return now - begin.nanos;
  }

  HandshakeHistory withSymptom(boolean now) {
    return now == symptom ? this : new HandshakeHistory(begin, middle, marks, now);
  }
}
