package dev.sluice.sim.cluster;

/**
 * The timing and loss parameters of a simulation: network latency, thread scheduling delays, clock
 * drift and packet loss.
 *
 * @param wireNanos the minimum latency from one host to another
 * @param wireJitterNanos the maximum random addition to that latency; packets keep their order
 * @param advertLoss the fraction of VRRP adverts that is lost, from 0 to 1
 * @param queueNanos the maximum delay until a thread runs a task that another thread has posted
 * @param planeOpensNanos the time that it takes to load a data plane
 * @param clockSkew the maximum drift of a host's clock; 0.001 is 0.1%
 * @param followNanos the maximum extra time that routers, gateways and cloud providers take to
 *     follow a moved address
 */
public record SimulatedDelaysAndLoss(
    long wireNanos,
    long wireJitterNanos,
    double advertLoss,
    long queueNanos,
    long planeOpensNanos,
    double clockSkew,
    long followNanos) {

  /**
   * Parameters without randomness: a network latency of one millisecond, and no other delay, drift
   * or loss.
   */
  public static final SimulatedDelaysAndLoss EXACT =
      new SimulatedDelaysAndLoss(1_000_000, 0, 0, 0, 0, 0);

  /** Creates parameters without an extra delay for following a moved address. */
  public SimulatedDelaysAndLoss(
      long wireNanos,
      long wireJitterNanos,
      double advertLoss,
      long queueNanos,
      long planeOpensNanos,
      double clockSkew) {
    this(wireNanos, wireJitterNanos, advertLoss, queueNanos, planeOpensNanos, clockSkew, 0);
  }

  /**
   * Returns a copy in which routers, gateways and cloud providers take up to this much longer to
   * follow a moved address.
   */
  public SimulatedDelaysAndLoss withFollowDelay(long nanos) {
    return new SimulatedDelaysAndLoss(
        wireNanos, wireJitterNanos, advertLoss, queueNanos, planeOpensNanos, clockSkew, nanos);
  }
}
