package dev.sluice.plane.xdp.transfer;

import dev.sluice.plane.xdp.transfer.ConnectionWriter.Clash;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/** Remembers the last clashes of local ports: a peer sends the same connection again and again. */
final class PortClashes {
  private static final int MOST = 1 << 16;

  private final SequencedSet<Clash> known = new LinkedHashSet<>();

  /** Remembers these, and returns how many of them are new. */
  int countNew(List<Clash> clashes) {
    int fresh = 0;
    for (Clash clash : clashes) {
      fresh += known.add(clash) ? 1 : 0;
      if (known.size() > MOST) {
        known.removeFirst();
      }
    }
    return fresh;
  }
}
