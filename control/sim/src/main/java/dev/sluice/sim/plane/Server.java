package dev.sluice.sim.plane;

import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.connection.SharedConnection;

/** A real server of a service. It is kept after its removal, for its connections. */
final class Server {
  final Service service;
  Real real;
  boolean removed;

  /** While removed: when it last had a connection. */
  long neededAt;

  /** Its last weight above 0, by which {@code mh} keeps its slots. */
  int lastWeight;

  long opened;
  long established;
  long packets;

  /** SYNs since a handshake last succeeded. */
  int unanswered;

  private boolean overloaded;

  Server(Service service, Real real) {
    this.service = service;
    this.real = real;
    this.lastWeight = real.weight();
  }

  /** Whether a scheduler may choose it while it has so many connections. */
  boolean takesClients(int connections) {
    long upper = real.upperThreshold();
    long lower = real.lowerThreshold() == 0 ? upper * 3 / 4 : real.lowerThreshold();
    overloaded = upper != 0 && connections >= (overloaded ? Math.max(1, lower) : upper);
    return real.weight() > 0 && !overloaded;
  }

  SharedConnection.Server shared() {
    return new SharedConnection.Server(service.key, real.key(), real.method(), removed);
  }
}
