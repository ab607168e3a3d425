package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdCounter;
import java.util.EnumMap;
import java.util.Map;

/**
 * The values of the {@link BfdCounter}s for one session, or for the packets that belong to no
 * session. Only a counter's first increment allocates. Used only by the BFD thread.
 */
final class BfdCounterValues {
  private static final class Cell {
    long value;
  }

  private final Map<BfdCounter, Cell> cells = new EnumMap<>(BfdCounter.class);

  void add(BfdCounter counter) {
    Cell cell = cells.get(counter);
    if (cell == null) {
      cell = new Cell();
      cells.put(counter, cell);
    }
    cell.value++;
  }

  long get(BfdCounter counter) {
    Cell cell = cells.get(counter);
    return cell == null ? 0 : cell.value;
  }

  Map<BfdCounter, Long> copy() {
    Map<BfdCounter, Long> copy = new EnumMap<>(BfdCounter.class);
    for (BfdCounter counter : BfdCounter.values()) {
      copy.put(counter, get(counter));
    }
    return copy;
  }
}
