package dev.sluice.sim.cluster;

/**
 * The delays of a simulated world.
 *
 * @param wireNanos the least time from one machine to another
 * @param wireJitterNanos the most that is added to it; packets keep their order
 * @param advertLoss the share of adverts that is lost, 0 to 1
 * @param queueNanos the most that a thread takes to get to a task of another thread
 * @param planeOpensNanos the time to load a plane
 * @param clockSkew the most that a machine's clock runs fast or slow; 0.001 is 0.1 %
 * @param followNanos the most that routers, gateways and providers add to their usual time to
 *     follow a move
 */
public record Physics(
    long wireNanos,
    long wireJitterNanos,
    double advertLoss,
    long queueNanos,
    long planeOpensNanos,
    double clockSkew,
    long followNanos) {

  /** A millisecond on the wire, and no other delay. */
  public static final Physics EXACT = new Physics(1_000_000, 0, 0, 0, 0, 0);

  /** Of a world that follows a move at once. */
  public Physics(
      long wireNanos,
      long wireJitterNanos,
      double advertLoss,
      long queueNanos,
      long planeOpensNanos,
      double clockSkew) {
    this(wireNanos, wireJitterNanos, advertLoss, queueNanos, planeOpensNanos, clockSkew, 0);
  }

  /** The same in a world that takes this long to follow a move. */
  public Physics following(long nanos) {
    return new Physics(
        wireNanos, wireJitterNanos, advertLoss, queueNanos, planeOpensNanos, clockSkew, nanos);
  }
}
