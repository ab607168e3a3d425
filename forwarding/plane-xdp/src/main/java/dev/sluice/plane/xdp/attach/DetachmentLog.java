package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.RepeatedRepairs;

/** Logs that another program has detached one of the plane's programs, without flooding the log. */
final class DetachmentLog {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  private final RepeatedRepairs repairs = new RepeatedRepairs();

  void onLost(String device) {
    switch (repairs.onRepair(System.nanoTime())) {
      case REPAIR ->
          LOG.log(
              System.Logger.Level.WARNING,
              "another program has detached the plane from {0}; it is attached again",
              device);
      case CONFLICT ->
          LOG.log(
              System.Logger.Level.WARNING,
              "another program keeps detaching the plane, last from {0}; it is attached again at most"
                  + " once a second: find out what else manages tc or BPF on this host",
              device);
      case NOTHING -> {}
    }
  }
}
